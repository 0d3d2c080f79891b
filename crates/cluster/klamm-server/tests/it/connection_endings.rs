//! Tests of what a client's socket sees when a fault ends or stalls its connection.

use std::io::{ErrorKind, Read, Write};
use std::net::{SocketAddr, TcpStream};
use std::time::Duration;

use klamm_common::NodeId;
use klamm_net::tls::rustls::ClientConnection;
use klamm_server::{Server, ServerSettings, block_on};
use klamm_wire::ApiKey;
use klamm_wire::messages::ApiVersionsRequest;
use klamm_world::fault::{Link, NetworkFault, NodeFault, Peer};
use klamm_world::{Fault, FaultId, World};

use crate::client::{Client, TIMEOUT, socket, wait_until};
use crate::generated_ca::{config_with, secured};

/// The time for which a socket is watched to show that nothing arrives.
const SILENCE: Duration = Duration::from_millis(200);

fn clients() -> Link {
    Link::between(Peer::Clients, 1)
}

fn inject(server: &Server, fault: impl Into<Fault>) -> FaultId {
    server.inject(fault.into()).unwrap()
}

const fn node(fault: NodeFault) -> Fault {
    Fault::Node { node: NodeId(1), fault }
}

/// Sends a request, so that the broker knows the connection, and returns the stream.
fn used<S: Read + Write>(mut client: Client<S>) -> S {
    client.send(ApiKey::ApiVersions, 0, ApiVersionsRequest::default()).unwrap();
    client.0
}

fn read(stream: &mut impl Read) -> Result<usize, ErrorKind> {
    stream.read(&mut [0]).map_err(|error| error.kind())
}

fn plaintext() -> (Server, TcpStream) {
    let server = Server::start(ServerSettings { brokers: 1, ..ServerSettings::default() }).unwrap();
    let stream = used(Client(socket(server.brokers()[0].port)));
    (server, stream)
}

#[test]
fn each_fault_ends_a_connection_as_on_a_real_broker() {
    // rustls reports a FIN without `close_notify` as an unexpected end.
    for (fault, without_tls, with_tls) in [
        (node(NodeFault::Stop), Ok(0), Ok(0)),
        (node(NodeFault::Crash), Ok(0), Err(ErrorKind::UnexpectedEof)),
        (node(NodeFault::PowerLoss), Ok(0), Err(ErrorKind::UnexpectedEof)),
        (
            NetworkFault::Reset { link: clients() }.into(),
            Err(ErrorKind::ConnectionReset),
            Err(ErrorKind::ConnectionReset),
        ),
    ] {
        let (server, mut stream) = plaintext();
        inject(&server, fault.clone());
        assert_eq!(read(&mut stream), without_tls, "{fault}");

        let (server, certificates) = secured(&[]);
        let mut stream =
            used(Client::connect(server.brokers()[0].port, &config_with(&certificates)).unwrap());
        inject(&server, fault.clone());
        assert_eq!(read(&mut stream), with_tls, "{fault} with TLS");
    }
}

#[test]
fn crash_during_a_cut_sends_no_close_notify_after_healing() {
    let (server, certificates) = secured(&[]);
    let mut stream = used(Client::connect(server.brokers()[0].port, &config_with(&certificates)).unwrap());
    let cut = inject(&server, NetworkFault::cut(clients()));
    inject(&server, node(NodeFault::Crash));
    server.heal(cut).unwrap();
    assert_eq!(read(&mut stream), Err(ErrorKind::UnexpectedEof));
}

#[test]
fn paused_or_cut_off_broker_completes_no_handshake_until_healed() {
    let (server, certificates) = secured(&[]);
    let config = config_with(&certificates);
    let held_handshake = |fault: Fault| {
        let mut stream = socket(server.brokers()[0].port);
        let id = inject(&server, fault);
        let mut session = ClientConnection::new(config.clone(), "localhost".try_into().unwrap()).unwrap();
        session.write_tls(&mut stream).unwrap();
        wait_until("the fault fires", || server.inspect(World::faults).iter().all(|fault| fault.fired > 0));
        stream.set_read_timeout(Some(SILENCE)).unwrap();
        assert_eq!(read(&mut stream), Err(ErrorKind::WouldBlock));
        stream.set_read_timeout(Some(TIMEOUT)).unwrap();
        (id, session, stream)
    };
    for fault in [node(NodeFault::Pause), NetworkFault::cut(clients()).into()] {
        let (id, mut session, mut stream) = held_handshake(fault);
        server.heal(id).unwrap();
        session.complete_io(&mut stream).unwrap();
        assert!(!session.is_handshaking());
    }
    let (_, _, mut stream) = held_handshake(NetworkFault::cut(clients()).into());
    inject(&server, NetworkFault::Reset { link: clients() });
    assert_eq!(read(&mut stream), Err(ErrorKind::ConnectionReset));
}

#[test]
fn silent_power_loss_leaves_clients_waiting_until_the_broker_starts() {
    let (server, mut stream) = plaintext();
    let address: SocketAddr = stream.peer_addr().unwrap();
    let connect = || TcpStream::connect_timeout(&address, SILENCE).map(drop).map_err(|error| error.kind());
    block_on(server.silent_power_loss(1)).unwrap();
    assert!(server.inspect(World::faults).iter().all(|fault| fault.fired > 0));
    stream.set_read_timeout(Some(SILENCE)).unwrap();
    assert_eq!(read(&mut stream), Err(ErrorKind::WouldBlock));
    assert_eq!(connect(), if cfg!(target_os = "linux") { Err(ErrorKind::TimedOut) } else { Ok(()) });

    // macOS rejects socket options after the connection is reset.
    stream.set_read_timeout(Some(TIMEOUT)).unwrap();
    block_on(server.start_node(1)).unwrap();
    assert_eq!(read(&mut stream), Err(ErrorKind::ConnectionReset));
    server.advance_clock(Duration::from_secs(30));
    assert!(server.inspect(World::is_ready));
    used(Client(socket(address.port())));

    // Healing ends the silence, and the broker stays down.
    block_on(server.silent_power_loss(1)).unwrap();
    server.heal(server.inspect(|world| world.silencing_fault(NodeId(1))).unwrap()).unwrap();
    wait_until("the port is closed", || connect() == Err(ErrorKind::ConnectionRefused));
}
