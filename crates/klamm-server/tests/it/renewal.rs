//! Tests of replacing a running listener's keystore, as `kafka-configs` does.

use std::fs;

use klamm_server::Server;
use klamm_tls::rustls::pki_types::CertificateDer;
use klamm_wire::messages::incremental_alter_configs_request::{AlterConfigsResource, AlterableConfig};
use klamm_wire::messages::{
    AlterConfigsRequest, IncrementalAlterConfigsRequest, ResponseKind, alter_configs_request,
};
use klamm_wire::{ApiKey, Request, StrBytes};

use crate::authority::{Authority, Signed, settings};
use crate::client::{Client, start, trusting, until};

const KEY: &str = "listener.name.ssl.ssl.keystore.location";

/// Returns the certificate presented to a new client.
fn shown(server: &Server, authority: &Authority) -> CertificateDer<'static> {
    let client = Client::connect(server.brokers()[0].port, &trusting(authority, None)).unwrap();
    client.0.conn.peer_certificates().unwrap()[0].clone().into_owned()
}

/// Sets the keystore location with IncrementalAlterConfigs. The error is the broker's message.
fn alter(server: &Server, authority: &Authority, location: &str) -> Result<(), String> {
    let config = AlterableConfig::default()
        .with_name(StrBytes::from_static_str(KEY))
        .with_value(Some(StrBytes::from(location.to_owned())));
    let broker = AlterConfigsResource::default().with_resource_type(4).with_resource_name("1".into());
    let request =
        IncrementalAlterConfigsRequest::default().with_resources(vec![broker.with_configs(vec![config])]);
    let answer = ask(server, authority, ApiKey::IncrementalAlterConfigs, 1, request);
    let ResponseKind::IncrementalAlterConfigs(answer) = answer else { panic!("{answer:?}") };
    let [answer] = &*answer.responses else { panic!("{answer:?}") };
    outcome(answer.error_code, answer.error_message.as_ref())
}

/// Like `alter`, with the legacy AlterConfigs API, which replaces all dynamic configs.
fn replace(server: &Server, authority: &Authority, location: &str) -> Result<(), String> {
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
    let answer = ask(server, authority, ApiKey::AlterConfigs, 2, request);
    let ResponseKind::AlterConfigs(answer) = answer else { panic!("{answer:?}") };
    let [broker, topic] = &*answer.responses else { panic!("{answer:?}") };
    assert_eq!((&*broker.resource_name, &*topic.resource_name, topic.error_code), ("1", "t", 0));
    outcome(broker.error_code, broker.error_message.as_ref())
}

fn ask(
    server: &Server,
    authority: &Authority,
    key: ApiKey,
    version: i16,
    request: impl Into<Request>,
) -> ResponseKind {
    let mut client = Client::connect(server.brokers()[0].port, &trusting(authority, None)).unwrap();
    client.ask(key, version, request).unwrap()
}

fn outcome(error: i16, message: Option<&StrBytes>) -> Result<(), String> {
    match error {
        0 => Ok(()),
        42 => Err(message.unwrap().to_string()),
        _ => panic!("{error}: {message:?}"),
    }
}

#[test]
fn new_clients_are_shown_the_new_certificate() {
    let authority = Authority::new();
    let folder = tempfile::tempdir().unwrap();
    let file = |name: &str, signed: &Signed| {
        let path = folder.path().join(name);
        fs::write(&path, format!("{}{}", signed.key, signed.pem)).unwrap();
        path.to_str().unwrap().to_owned()
    };
    let sign = |name, hosts| authority.sign(name, hosts);
    let first = file("first.pem", &sign("broker", &["localhost"]));
    let server = start(settings(&[("ssl.keystore.type", "PEM"), (KEY, &first)]), &[]);
    let before = shown(&server, &authority);

    let second = file("second.pem", &sign("broker", &["localhost", "example.org"]));
    alter(&server, &authority, &second).unwrap();
    until("the second certificate is presented", || shown(&server, &authority) != before);
    let before = shown(&server, &authority);

    // Replace the file's contents but keep its path.
    file("second.pem", &sign("broker", &["localhost", "example.org"]));
    assert_eq!(shown(&server, &authority), before, "no reload has been requested yet");
    alter(&server, &authority, &second).unwrap();
    until("the third certificate is presented", || shown(&server, &authority) != before);
    let before = shown(&server, &authority);

    let other = file("other.pem", &sign("another", &["localhost", "example.org"]));
    let fewer = file("fewer.pem", &sign("broker", &["localhost"]));
    for (location, why) in [
        (&*other, "Keystore DistinguishedName does not match:  existing={DN=CN=broker}, new={DN=CN=another}"),
        (&fewer, "Keystore SubjectAltNames do not match:  existing={SAN=DNS:example.org, DNS:localhost}"),
        ("/missing.pem", "ssl.keystore.location: /missing.pem: No such file"),
    ] {
        for alter in [alter, replace] {
            let said = alter(&server, &authority, location).unwrap_err();
            assert!(said.contains(why), "{said}");
        }
    }
    assert_eq!(shown(&server, &authority), before);

    file("second.pem", &sign("broker", &["localhost", "example.org"]));
    replace(&server, &authority, &second).unwrap();
    until("the fourth certificate is presented", || shown(&server, &authority) != before);
}
