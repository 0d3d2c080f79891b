//! A broker's listener. It accepts connections while the broker is up, and keeps the port reserved
//! while the broker is down.

use std::io;
use std::net::{Shutdown, SocketAddr};
use std::sync::Arc;
use std::time::{Duration, Instant};

use klamm_common::{ClientAddress, NodeId};
use klamm_wire::StrBytes;
use klamm_world::NodeState;
use socket2::{Domain, Protocol, SockRef, Socket, Type};
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::{mpsc, watch};

use crate::driver::{Driver, State};
use crate::net::advertised_addresses::AdvertisedAddresses;
use crate::net::connection::{self, AcceptedConnection, Limits};
use crate::net::stream::Stream;
use crate::net::tls::Keyring;
use crate::os_error::explain;
use crate::platform;

/// The listen backlog.
const BACKLOG: i32 = 1024;
/// The minimum time between two warnings about connections that cannot be accepted.
const ACCEPT_WARNING_INTERVAL: Duration = Duration::from_secs(10);
/// The incarnation of a node that has been started once.
const FIRST_INCARNATION: u32 = 1;

/// The desired state of a listener.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum ListenerState {
    /// The node is running, and connections are accepted.
    Open,
    /// The node is down, and the kernel rejects connections.
    Closed,
    /// The node's machine is off, and connection attempts get no response.
    Silent,
}

/// A port that stays reserved whether or not it is being listened on.
#[derive(Debug)]
pub(crate) struct Port {
    /// A socket that is bound but never listens. It keeps other processes from taking the port, and
    /// connections are refused unless another socket listens.
    reservation: Option<Arc<Socket>>,
    /// The bound address, with the actual port.
    pub(crate) address: SocketAddr,
}

impl Port {
    /// Binds `address`. With port 0, the kernel chooses a port.
    pub(crate) fn bind(address: SocketAddr) -> io::Result<Self> {
        let reservation = socket(address)?;
        let address = reservation.local_addr()?.as_socket().ok_or(io::ErrorKind::Unsupported)?;
        Ok(Self { reservation: Some(Arc::new(reservation)), address })
    }

    /// Returns a handle that keeps the port reserved after this value is dropped. Only on Linux,
    /// where a second socket can bind the address meanwhile.
    pub(crate) fn reservation(&self) -> Option<Arc<Socket>> {
        self.reservation.clone().filter(|_| platform::CAN_SHARE_BOUND_PORT)
    }

    /// Starts listening. From now on the kernel completes incoming connections.
    pub(crate) fn open(mut self, config: ListenerConfig) -> io::Result<Listening> {
        let socket = self.listen()?;
        Ok(Listening { port: self, socket, config })
    }

    /// Returns a socket that listens on the port.
    pub(crate) fn listen(&mut self) -> io::Result<Socket> {
        // Linux lets a second socket bind the address as long as no socket is listening. Other
        // systems require releasing the port briefly.
        if !platform::CAN_SHARE_BOUND_PORT {
            self.reservation = None;
        }
        let listening = socket(self.address)?;
        listening.listen(BACKLOG)?;
        Ok(listening)
    }

    /// Reserves the port while nothing listens on it, unless that would make clients hang.
    fn reserve(&mut self) {
        if self.reservation.is_none() && platform::BOUND_PORT_REJECTS_CONNECTIONS {
            self.reservation = socket(self.address).ok().map(Arc::new);
        }
    }
}

/// The settings that a listener applies to its connections.
#[derive(Debug, Clone, Default)]
pub(crate) struct ListenerConfig {
    /// The addresses to advertise. `None` keeps the cluster's own.
    pub(crate) advertised: Option<Arc<AdvertisedAddresses>>,
    /// The listener's name, if it requires SASL.
    pub(crate) sasl_listener: Option<StrBytes>,
    /// The listener's name.
    pub(crate) listener: StrBytes,
    pub(crate) has_tls: bool,
    /// The TLS keys of all listeners.
    pub(crate) keyring: Arc<Keyring>,
}

/// A listening socket from which no connections are accepted yet.
#[derive(Debug)]
pub(crate) struct Listening {
    port: Port,
    socket: Socket,
    config: ListenerConfig,
}

fn socket(address: SocketAddr) -> io::Result<Socket> {
    let socket = Socket::new(Domain::for_address(address), Type::STREAM, Some(Protocol::TCP))?;
    // Connections from the broker's previous incarnation may linger in TIME_WAIT.
    platform::allow_rebinding(&socket)?;
    socket.set_nonblocking(true)?;
    socket.bind(&address.into())?;
    Ok(socket)
}

/// Runs one broker's listener until the `desired` channel is closed. `is_listening` reports whether
/// it accepts connections.
pub(crate) async fn run(
    driver: Arc<Driver>,
    broker: NodeId,
    Listening { mut port, socket, config }: Listening,
    mut desired: watch::Receiver<ListenerState>,
    is_listening: watch::Sender<bool>,
    limits: Limits,
    alive: mpsc::Sender<()>,
) {
    let mut socket = Ok(socket);
    loop {
        match socket.and_then(|socket| TcpListener::from_std(socket.into())) {
            Ok(listener) => {
                is_listening.send_replace(true);
                accept(&driver, broker, &listener, &config, &mut desired, limits, &alive).await;
                if *desired.borrow() == ListenerState::Silent {
                    platform::drop_incoming_packets(&listener);
                    is_listening.send_replace(false);
                    // An error means that the server is shutting down, which is detected below.
                    let _ = desired.wait_for(|state| *state != ListenerState::Silent).await;
                }
                // A child that another thread has just forked would keep the socket listening. Only
                // Linux supports this call on a listener.
                let _ = SockRef::from(&listener).shutdown(Shutdown::Both);
            }
            Err(error) => {
                let message = format!("cannot listen on {}: {}", port.address, explain(&error));
                driver.with("listen", |state| state.fail_listener(broker, message));
            }
        }
        // The listener is closed now.
        port.reserve();
        is_listening.send_replace(false);
        let is_open = |state: &ListenerState| *state == ListenerState::Open;
        if desired.has_changed().is_err() || desired.wait_for(is_open).await.is_err() {
            return;
        }
        socket = port.listen();
        config.keyring.reload_on_restart(broker);
    }
}

/// Returns a broker's incarnation if it has started but the controller has not unfenced it yet.
pub(crate) fn awaiting_unfence(state: &State, broker: NodeId) -> Option<u32> {
    let nodes = state.world.nodes();
    let found = nodes.iter().find(|node| node.node == broker && node.state == NodeState::Waiting);
    found.map(|node| node.incarnation)
}

/// Waits until a broker is unfenced for the first time.
///
/// Kafka opens its port only then, but here it is open from the start. Early clients wait, because
/// no other broker could serve them sooner.
async fn wait_until_first_unfenced(driver: &Driver, broker: NodeId) {
    driver
        .wait_for("listener", |state| {
            (awaiting_unfence(state, broker) != Some(FIRST_INCARNATION)).then_some(())
        })
        .await;
}

/// Sets up an accepted socket, including the TLS handshake if the listener uses TLS. Runs in the
/// connection's own task.
async fn handshake(
    driver: &Arc<Driver>,
    broker: NodeId,
    socket: TcpStream,
    peer: SocketAddr,
    config: &ListenerConfig,
    limits: Limits,
) -> Option<AcceptedConnection> {
    if let Err(error) = socket.set_nodelay(true) {
        tracing::debug!(%error, "cannot set TCP_NODELAY");
    }
    // Detect clients whose host has disappeared, as Kafka's `SocketServer` does.
    if let Err(error) = SockRef::from(&socket).set_keepalive(true) {
        tracing::debug!(%error, "cannot set SO_KEEPALIVE");
    }
    let source = ClientAddress {
        host: StrBytes::from(peer.ip().to_string()),
        port: Some(peer.port()),
        // The controllers' listener has no name.
        listener: Some(config.listener.clone()).filter(|name| !name.is_empty()),
    };
    if !config.has_tls {
        return Some(AcceptedConnection { stream: Stream::Plain(socket), source, certificate: None });
    }
    match config.keyring.handshake(driver, (broker, &config.listener), socket, limits).await {
        Ok((stream, certificate)) => {
            Some(AcceptedConnection { stream: Stream::Tls(Box::new(stream)), source, certificate })
        }
        Err(reason) => {
            tracing::warn!(client = %peer, broker = broker.0, reason, "TLS handshake failed");
            driver
                .with("handshake", |state| state.fail_handshake(&format!("TLS handshake failed: {reason}")));
            None
        }
    }
}

/// Accepts connections until the broker goes down.
async fn accept(
    driver: &Arc<Driver>,
    broker: NodeId,
    listener: &TcpListener,
    config: &ListenerConfig,
    desired: &mut watch::Receiver<ListenerState>,
    limits: Limits,
    alive: &mpsc::Sender<()>,
) {
    let mut last_warning: Option<Instant> = None;
    loop {
        let accepted = tokio::select! {
            biased;
            _ = desired.wait_for(|state| *state != ListenerState::Open) => return,
            accepted = listener.accept() => accepted,
        };
        match accepted {
            Ok((stream, peer)) => {
                let (driver, config, alive) = (driver.clone(), config.clone(), alive.clone());
                let mut desired = desired.clone();
                // The task is spawned on the server's own runtime, where this loop runs.
                tokio::spawn(async move {
                    tokio::select! {
                        biased;
                        () = wait_until_first_unfenced(&driver, broker) => {}
                        _ = desired.wait_for(|state| *state != ListenerState::Open) => {}
                    }
                    let established = tokio::select! {
                        biased;
                        _ = desired.wait_for(|state| *state == ListenerState::Closed), if config.has_tls => None,
                        established = handshake(&driver, broker, stream, peer, &config, limits) => established,
                    };
                    if let Some(established) = established {
                        connection::serve(driver, established, broker, limits, config).await;
                    }
                    drop(alive);
                });
            }
            Err(error) => {
                // Running out of file descriptors, or a connection that failed before it was
                // accepted, must not stop the listener.
                if last_warning.is_none_or(|at| at.elapsed() >= ACCEPT_WARNING_INTERVAL) {
                    last_warning = Some(Instant::now());
                    tracing::warn!("node {broker} cannot accept a connection: {}", explain(&error));
                }
                tokio::time::sleep(Duration::from_millis(20)).await;
            }
        }
    }
}
