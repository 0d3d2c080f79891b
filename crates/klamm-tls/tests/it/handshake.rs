//! Tests of which handshakes succeed and which fail.

use std::sync::Arc;

use klamm_sorted::SortedMap;
use klamm_tls::rustls::pki_types::ServerName;
use klamm_tls::rustls::{ClientConnection, ServerConnection};
use klamm_tls::{Stores, client_config, server_config};

use crate::authority::{Authority, settings};

type Settings = SortedMap<String, String>;

/// Runs a handshake in which the client connects to `name`. Returns the negotiated version and
/// cipher suite.
fn meet(server: &Settings, client: &Settings, name: &'static str) -> Result<String, String> {
    let server = server_config(server, &Stores::read(server).unwrap()).map_err(|error| error.to_string())?;
    let client = client_config(client, &Stores::read(client).unwrap()).map_err(|error| error.to_string())?;
    let mut server = ServerConnection::new(Arc::new(server)).unwrap();
    let mut client = ClientConnection::new(Arc::new(client), ServerName::try_from(name).unwrap()).unwrap();
    while server.is_handshaking() || client.is_handshaking() {
        let mut wire = Vec::new();
        client.write_tls(&mut wire).unwrap();
        server.read_tls(&mut wire.as_slice()).unwrap();
        server.process_new_packets().map_err(|error| format!("server: {error}"))?;
        wire.clear();
        server.write_tls(&mut wire).unwrap();
        client.read_tls(&mut wire.as_slice()).unwrap();
        client.process_new_packets().map_err(|error| format!("client: {error}"))?;
    }
    let suite = client.negotiated_cipher_suite().unwrap();
    Ok(format!("{:?} {:?}", client.protocol_version().unwrap(), suite.suite()))
}

fn with(mut settings: Settings, pairs: &[(&str, &str)]) -> Settings {
    settings.extend(pairs.iter().map(|(key, value)| ((*key).to_owned(), (*value).to_owned())));
    settings
}

#[test]
fn versions_and_suites_are_those_of_the_settings() {
    let authority = Authority::new();
    let server = authority.sign("broker", &["localhost"]).settings(&authority.pem);
    let trusting =
        settings(&[("ssl.truststore.type", "PEM"), ("ssl.truststore.certificates", &authority.pem)]);
    let spoken = |pairs: &[(&str, &str)]| meet(&with(server.clone(), pairs), &trusting, "localhost");

    assert!(spoken(&[]).unwrap().starts_with("TLSv1_3"));
    assert!(spoken(&[("ssl.enabled.protocols", "TLSv1.2, TLSv1.1")]).unwrap().starts_with("TLSv1_2"));
    let java = "TLS_RSA_WITH_AES_128_CBC_SHA,TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256";
    let suite = "TLSv1_2 TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256";
    assert_eq!(spoken(&[("ssl.cipher.suites", java)]).unwrap(), suite);
    let suite = "TLSv1_3 TLS13_AES_128_GCM_SHA256";
    assert_eq!(spoken(&[("ssl.cipher.suites", "TLS_AES_128_GCM_SHA256")]).unwrap(), suite);

    for (key, value, why) in [
        ("ssl.enabled.protocols", "TLSv1.1", "TLSv1.1 is insecure and not supported: use TLSv1.2 or TLSv1.3"),
        ("ssl.enabled.protocols", "TLSv1.4", "unknown protocol TLSv1.4"),
        ("ssl.protocol", "TLSv1.4", "unknown protocol TLSv1.4"),
        (
            "ssl.cipher.suites",
            "TLS_RSA_WITH_AES_128_CBC_SHA",
            "no supported cipher suite in TLS_RSA_WITH_AES_128_CBC_SHA",
        ),
        ("ssl.client.auth", "yes", "invalid value yes: expected none, requested or required"),
    ] {
        let error = spoken(&[(key, value)]).unwrap_err();
        assert!(error.starts_with(&format!("{key}: {why}")), "{error}");
    }
    let pairs = [("ssl.cipher.suites", "TLS_AES_128_GCM_SHA256"), ("ssl.enabled.protocols", "TLSv1.2")];
    assert!(spoken(&pairs).unwrap_err().contains("no cipher suite is compatible with ssl.enabled.protocols"));
}

#[test]
fn a_server_is_trusted_if_its_authority_and_its_name_are_right() {
    let (authority, other) = (Authority::new(), Authority::new());
    let named = authority.sign("broker", &["localhost", "127.0.0.1"]);
    let server = named.settings(&authority.pem);
    let trusting =
        |pem: &str| settings(&[("ssl.truststore.type", "PEM"), ("ssl.truststore.certificates", pem)]);
    for name in ["localhost", "127.0.0.1"] {
        meet(&server, &trusting(&authority.pem), name).unwrap();
    }
    let error = meet(&server, &trusting(&other.pem), "localhost").unwrap_err();
    assert!(error.contains("invalid peer certificate"), "{error}");
    // A certificate that is itself in the truststore is trusted too.
    meet(&server, &trusting(&named.pem), "localhost").unwrap();

    let error = meet(&server, &trusting(&authority.pem), "example.org").unwrap_err();
    assert!(error.contains("not valid for name"), "{error}");
    let unchecked = with(trusting(&authority.pem), &[("ssl.endpoint.identification.algorithm", "")]);
    meet(&server, &unchecked, "example.org").unwrap();
    // Without DNS names, the common name is used as the host name.
    let server = authority.sign("Localhost", &[]).settings(&authority.pem);
    meet(&server, &trusting(&authority.pem), "localhost").unwrap();
    meet(&server, &trusting(&authority.pem), "example.org").unwrap_err();
    let server = authority.sign("localhost", &["example.org"]).settings(&authority.pem);
    meet(&server, &trusting(&authority.pem), "localhost").unwrap_err();
}

#[test]
fn clients_show_a_certificate_where_they_have_to() {
    let (authority, other) = (Authority::new(), Authority::new());
    let server = authority.sign("broker", &["localhost"]).settings(&authority.pem);
    let alice = authority.sign("alice", &[]).settings(&authority.pem);
    let mallory = other.sign("alice", &[]).settings(&authority.pem);
    let nobody = settings(&[("ssl.truststore.type", "PEM"), ("ssl.truststore.certificates", &authority.pem)]);
    for (auth, who, is_let_in) in [
        ("none", &nobody, true),
        ("none", &mallory, true),
        ("requested", &nobody, true),
        ("requested", &alice, true),
        ("requested", &mallory, false),
        ("required", &nobody, false),
        ("required", &alice, true),
        ("required", &mallory, false),
    ] {
        let server = with(server.clone(), &[("ssl.client.auth", auth)]);
        let met = meet(&server, who, "localhost");
        assert_eq!(met.is_ok(), is_let_in, "{auth}: {met:?}");
    }
    let mut blind = with(server, &[("ssl.client.auth", "required")]);
    blind.retain(|key, _| !key.starts_with("ssl.truststore."));
    let error = meet(&blind, &alice, "localhost").unwrap_err();
    assert!(error.contains("needs a truststore, but none is configured"), "{error}");
}
