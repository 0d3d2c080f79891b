//! Tests of replacing a running listener's keystore, as `kafka-configs` does.

use std::fs;

use klamm_net::tls::rustls::pki_types::CertificateDer;
use klamm_server::Server;
use klamm_wire::messages::incremental_alter_configs_request::{AlterConfigsResource, AlterableConfig};
use klamm_wire::messages::{
    AlterConfigsRequest, IncrementalAlterConfigsRequest, ResponseKind, alter_configs_request,
};
use klamm_wire::{ApiKey, Request, StrBytes};

use crate::authority::{Authority, Signed, settings};
use crate::client::{Client, start, trusting, wait_until};

const KEY: &str = "listener.name.ssl.ssl.keystore.location";

/// Returns the certificate presented to a new client.
fn presented(server: &Server, ca: &Authority) -> CertificateDer<'static> {
    let client = Client::connect(server.brokers()[0].port, &trusting(ca, None)).unwrap();
    client.0.conn.peer_certificates().unwrap()[0].clone().into_owned()
}

/// Sets the keystore location with IncrementalAlterConfigs. The error is the broker's message.
fn alter(server: &Server, ca: &Authority, location: &str) -> Result<(), String> {
    let config = AlterableConfig::default()
        .with_name(StrBytes::from_static_str(KEY))
        .with_value(Some(StrBytes::from(location.to_owned())));
    let broker = AlterConfigsResource::default().with_resource_type(4).with_resource_name("1".into());
    let request =
        IncrementalAlterConfigsRequest::default().with_resources(vec![broker.with_configs(vec![config])]);
    let response = send(server, ca, ApiKey::IncrementalAlterConfigs, 1, request);
    let ResponseKind::IncrementalAlterConfigs(response) = response else { panic!("{response:?}") };
    let [response] = &*response.responses else { panic!("{response:?}") };
    outcome(response.error_code, response.error_message.as_ref())
}

/// Like `alter`, with the legacy AlterConfigs API, which replaces all dynamic configs.
fn replace(server: &Server, ca: &Authority, location: &str) -> Result<(), String> {
    let config = alter_configs_request::AlterableConfig::default()
        .with_name(StrBytes::from_static_str(KEY))
        .with_value(Some(StrBytes::from(location.to_owned())));
    let resource = |kind, name: &'static str| {
        alter_configs_request::AlterConfigsResource::default()
            .with_resource_type(kind)
            .with_resource_name(name.into())
    };
    let resources = vec![resource(4, "1").with_configs(vec![config]), resource(2, "t")];
    let request = AlterConfigsRequest::default().with_resources(resources);
    let response = send(server, ca, ApiKey::AlterConfigs, 2, request);
    let ResponseKind::AlterConfigs(response) = response else { panic!("{response:?}") };
    let [broker, topic] = &*response.responses else { panic!("{response:?}") };
    assert_eq!((&*broker.resource_name, &*topic.resource_name, topic.error_code), ("1", "t", 0));
    outcome(broker.error_code, broker.error_message.as_ref())
}

fn send(
    server: &Server,
    ca: &Authority,
    key: ApiKey,
    version: i16,
    request: impl Into<Request>,
) -> ResponseKind {
    let mut client = Client::connect(server.brokers()[0].port, &trusting(ca, None)).unwrap();
    client.send(key, version, request).unwrap()
}

fn outcome(error: i16, message: Option<&StrBytes>) -> Result<(), String> {
    match error {
        0 => Ok(()),
        42 => Err(message.unwrap().to_string()),
        _ => panic!("{error}: {message:?}"),
    }
}

#[test]
fn new_connections_get_the_reloaded_certificate() {
    let ca = Authority::new();
    let dir = tempfile::tempdir().unwrap();
    let file = |name: &str, signed: &Signed| {
        let path = dir.path().join(name);
        fs::write(&path, format!("{}{}", signed.key, signed.pem)).unwrap();
        path.to_str().unwrap().to_owned()
    };
    let sign = |name, hosts| ca.sign(name, hosts);
    let first = file("first.pem", &sign("broker", &["localhost"]));
    let server = start(settings(&[("ssl.keystore.type", "PEM"), (KEY, &first)]), &[]);
    let before = presented(&server, &ca);

    let second = file("second.pem", &sign("broker", &["localhost", "example.org"]));
    alter(&server, &ca, &second).unwrap();
    wait_until("the second certificate is presented", || presented(&server, &ca) != before);
    let before = presented(&server, &ca);

    // Replace the file's contents but keep its path.
    file("second.pem", &sign("broker", &["localhost", "example.org"]));
    assert_eq!(presented(&server, &ca), before, "no reload has been requested yet");
    alter(&server, &ca, &second).unwrap();
    wait_until("the third certificate is presented", || presented(&server, &ca) != before);
    let before = presented(&server, &ca);

    let other = file("other.pem", &sign("another", &["localhost", "example.org"]));
    let fewer = file("fewer.pem", &sign("broker", &["localhost"]));
    for (location, expected) in [
        (&*other, "Keystore DistinguishedName does not match:  existing={DN=CN=broker}, new={DN=CN=another}"),
        (&fewer, "Keystore SubjectAltNames do not match:  existing={SAN=DNS:example.org, DNS:localhost}"),
        ("/missing.pem", "ssl.keystore.location: /missing.pem: No such file"),
    ] {
        for alter in [alter, replace] {
            let message = alter(&server, &ca, location).unwrap_err();
            assert!(message.contains(expected), "{message}");
        }
    }
    assert_eq!(presented(&server, &ca), before);

    file("second.pem", &sign("broker", &["localhost", "example.org"]));
    replace(&server, &ca, &second).unwrap();
    wait_until("the fourth certificate is presented", || presented(&server, &ca) != before);
}
