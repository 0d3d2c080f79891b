//! Tests of a cluster with generated certificates.

use std::sync::Arc;
use std::time::Duration;

use klamm_common::NodeId;
use klamm_net::tls::rustls::ClientConfig;
use klamm_net::tls::{Stores, client_config};
use klamm_server::{ClientCertificates, SecurityProtocol, Server, ServerSettings, block_on};
use klamm_wire::ApiKey;
use klamm_wire::messages::MetadataRequest;
use klamm_world::fault::{NodeFault, WrongCertificate};
use klamm_world::{Fault, FaultId};

use crate::authority::settings;
use crate::client::{Client, socket};

const DAY: Duration = Duration::from_secs(24 * 60 * 60);

/// Starts a TLS cluster and returns its first user's certificates.
pub(crate) fn secured(users: &[&str]) -> (Server, ClientCertificates) {
    let users = users.iter().map(|user| user.parse().unwrap()).collect();
    let mut cluster = ServerSettings { brokers: 1, users, ..ServerSettings::default() };
    let clients = cluster.secure(SecurityProtocol::Ssl, None).unwrap();
    (Server::start(cluster).unwrap(), clients[0].certificates.clone().unwrap())
}

/// Returns a client TLS configuration with these certificates.
pub(crate) fn config_with(
    ClientCertificates { ca_certificate, certificate, key }: &ClientCertificates,
) -> Arc<ClientConfig> {
    let properties = settings(&[
        ("ssl.truststore.type", "PEM"),
        ("ssl.truststore.certificates", ca_certificate),
        ("ssl.keystore.type", "PEM"),
        ("ssl.keystore.certificate.chain", certificate),
        ("ssl.keystore.key", key),
    ]);
    Arc::new(client_config(&properties, &Stores::read(&properties).unwrap()).unwrap())
}

/// Connects and sends a Metadata request.
fn fetch_metadata(server: &Server, config: &Arc<ClientConfig>) -> Result<(), String> {
    let result = Client::connect(server.brokers()[0].port, config)
        .and_then(|mut client| client.send(ApiKey::Metadata, 12, MetadataRequest::default()));
    result.map(drop).map_err(|error| error.to_string())
}

#[test]
fn broker_certificate_expires_on_the_cluster_clock() {
    let (server, client) = secured(&[]);
    let client = config_with(&client);
    fetch_metadata(&server, &client).unwrap();
    server.advance_clock(DAY * 364);
    fetch_metadata(&server, &client).unwrap();
    server.advance_clock(DAY * 2);
    let error = fetch_metadata(&server, &client).unwrap_err();
    assert!(error.to_lowercase().contains("expired"), "{error}");

    // A restarted broker gets a new certificate.
    restart(&server);
    fetch_metadata(&server, &client).unwrap();
}

fn restart(server: &Server) {
    block_on(server.stop_node(1)).unwrap();
    block_on(server.start_node(1)).unwrap();
}

#[test]
fn client_certificate_expires_on_the_cluster_clock() {
    let (server, alice) = secured(&["alice:secret"]);
    let alice = config_with(&alice);
    server.advance_clock(DAY * 364);
    restart(&server);
    fetch_metadata(&server, &alice).unwrap();
    server.advance_clock(DAY * 2);
    let error = fetch_metadata(&server, &alice).unwrap_err();
    assert!(error.contains("received fatal alert: CertificateExpired"), "{error}");
}

#[test]
fn invalid_certificate_is_presented_until_healed() {
    let (server, client) = secured(&[]);
    let client = config_with(&client);
    // Connect once first: resuming this session must not bypass the certificate.
    fetch_metadata(&server, &client).unwrap();
    let fired = |id: FaultId| server.inspect(|world| world.fault(id).unwrap().fired);
    for (invalid, expected) in [
        (WrongCertificate::UnknownAuthority, "UnknownIssuer"),
        (WrongCertificate::OtherHost, "not valid for name \"localhost\""),
    ] {
        let fault = Fault::Node { node: NodeId(1), fault: NodeFault::Certificate { wrong: invalid } };
        let fault = server.inject(fault).unwrap();
        for times in 1..=2 {
            let error = fetch_metadata(&server, &client).unwrap_err();
            assert!(error.contains(expected), "{error}");
            assert_eq!(fired(fault), times);
        }
        // A bare TCP connection does not count as firing the fault.
        drop(socket(server.brokers()[0].port));
        server.heal(fault).unwrap();
        fetch_metadata(&server, &client).unwrap();
        assert_eq!(fired(fault), 2);
    }
}

#[test]
fn every_client_gets_the_same_invalid_certificate() {
    let (server, ClientCertificates { ca_certificate, .. }) = secured(&[]);
    let fault = NodeFault::Certificate { wrong: WrongCertificate::OtherHost };
    server.inject(Fault::Node { node: NodeId(1), fault }).unwrap();
    let presented = || {
        let properties = settings(&[
            ("ssl.truststore.type", "PEM"),
            ("ssl.truststore.certificates", &ca_certificate),
            ("ssl.endpoint.identification.algorithm", ""),
        ]);
        let config = client_config(&properties, &Stores::read(&properties).unwrap()).unwrap();
        let client = Client::connect(server.brokers()[0].port, &Arc::new(config)).unwrap();
        client.0.conn.peer_certificates().unwrap()[0].to_vec()
    };
    assert_eq!(presented(), presented());
}
