//! Tests of a cluster with generated certificates.

use std::sync::Arc;
use std::time::Duration;

use klamm_node::NodeId;
use klamm_server::{ClientCertificates, SecurityProtocol, Server, ServerSettings, block_on};
use klamm_tls::rustls::ClientConfig;
use klamm_tls::{Stores, client_config};
use klamm_wire::ApiKey;
use klamm_wire::messages::MetadataRequest;
use klamm_world::fault::{NodeFault, WrongCertificate};
use klamm_world::{Fault, FaultId};

use crate::authority::settings;
use crate::client::{Client, socket};

const DAY: Duration = Duration::from_secs(24 * 60 * 60);

/// Starts a TLS cluster and returns its first user's certificates.
fn secured(users: &[&str]) -> (Server, ClientCertificates) {
    let users = users.iter().map(|user| user.parse().unwrap()).collect();
    let mut cluster = ServerSettings { brokers: 1, users, ..ServerSettings::default() };
    let clients = cluster.secure(SecurityProtocol::Ssl, None).unwrap();
    (Server::start(cluster).unwrap(), clients[0].certificates.clone().unwrap())
}

/// Returns a client TLS configuration with these certificates.
fn having(ClientCertificates { authority, certificate, key }: &ClientCertificates) -> Arc<ClientConfig> {
    let properties = settings(&[
        ("ssl.truststore.type", "PEM"),
        ("ssl.truststore.certificates", authority),
        ("ssl.keystore.type", "PEM"),
        ("ssl.keystore.certificate.chain", certificate),
        ("ssl.keystore.key", key),
    ]);
    Arc::new(client_config(&properties, &Stores::read(&properties).unwrap()).unwrap())
}

/// Connects and sends a Metadata request.
fn ask(server: &Server, config: &Arc<ClientConfig>) -> Result<(), String> {
    let asked = Client::connect(server.brokers()[0].port, config)
        .and_then(|mut client| client.ask(ApiKey::Metadata, 12, MetadataRequest::default()));
    asked.map(drop).map_err(|error| error.to_string())
}

#[test]
fn a_certificate_ends_on_the_clusters_clock() {
    let (server, client) = secured(&[]);
    let client = having(&client);
    ask(&server, &client).unwrap();
    server.advance_clock(DAY * 364);
    ask(&server, &client).unwrap();
    server.advance_clock(DAY * 2);
    let error = ask(&server, &client).unwrap_err();
    assert!(error.to_lowercase().contains("expired"), "{error}");

    // A restarted broker gets a new certificate.
    restart(&server);
    ask(&server, &client).unwrap();
}

fn restart(server: &Server) {
    block_on(server.stop_node(1)).unwrap();
    block_on(server.start_node(1)).unwrap();
}

#[test]
fn a_users_certificate_ends_on_the_clusters_clock() {
    let (server, alice) = secured(&["alice:secret"]);
    let alice = having(&alice);
    server.advance_clock(DAY * 364);
    restart(&server);
    ask(&server, &alice).unwrap();
    server.advance_clock(DAY * 2);
    let error = ask(&server, &alice).unwrap_err();
    assert!(error.contains("received fatal alert: CertificateExpired"), "{error}");
}

#[test]
fn a_wrong_certificate_is_shown_until_healed() {
    let (server, client) = secured(&[]);
    let client = having(&client);
    // Connect once first: resuming this session must not bypass the certificate.
    ask(&server, &client).unwrap();
    let fired = |id: FaultId| server.look(|world| world.fault(id).unwrap().fired);
    for (wrong, why) in [
        (WrongCertificate::UnknownAuthority, "UnknownIssuer"),
        (WrongCertificate::OtherHost, "not valid for name \"localhost\""),
    ] {
        let fault = Fault::Node { node: NodeId(1), fault: NodeFault::Certificate { wrong } };
        let fault = server.inject(fault).unwrap();
        for times in 1..=2 {
            let error = ask(&server, &client).unwrap_err();
            assert!(error.contains(why), "{error}");
            assert_eq!(fired(fault), times);
        }
        // A bare TCP connection does not count as firing the fault.
        drop(socket(server.brokers()[0].port));
        server.heal(fault).unwrap();
        ask(&server, &client).unwrap();
        assert_eq!(fired(fault), 2);
    }
}

#[test]
fn every_client_is_shown_the_same_wrong_certificate() {
    let (server, ClientCertificates { authority, .. }) = secured(&[]);
    let fault = NodeFault::Certificate { wrong: WrongCertificate::OtherHost };
    server.inject(Fault::Node { node: NodeId(1), fault }).unwrap();
    let shown = || {
        let properties = settings(&[
            ("ssl.truststore.type", "PEM"),
            ("ssl.truststore.certificates", &authority),
            ("ssl.endpoint.identification.algorithm", ""),
        ]);
        let config = client_config(&properties, &Stores::read(&properties).unwrap()).unwrap();
        let client = Client::connect(server.brokers()[0].port, &Arc::new(config)).unwrap();
        client.0.conn.peer_certificates().unwrap()[0].to_vec()
    };
    assert_eq!(shown(), shown());
}
