//! Tests of JKS stores that `keytool` wrote. They contain one self-signed certificate for
//! `localhost`.

use klamm_net::tls::Stores;

use crate::authority::settings;
use crate::handshake::handshake;

const KEYSTORE: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/fixtures/keystore.jks");
const TRUSTSTORE: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/fixtures/truststore.jks");
const LOCATION: (&str, &str) = ("ssl.keystore.location", KEYSTORE);
const PASSWORD: (&str, &str) = ("ssl.keystore.password", "store-password");
const KEY_PASSWORD: (&str, &str) = ("ssl.key.password", "key-password");

fn error(pairs: &[(&str, &str)]) -> String {
    Stores::read(&settings(pairs)).unwrap_err().to_string()
}

#[test]
fn handshake_succeeds_with_jks_stores() {
    let server = settings(&[LOCATION, PASSWORD, KEY_PASSWORD]);
    for client in [
        &[("ssl.truststore.location", TRUSTSTORE), ("ssl.truststore.password", "trüst-password")][..],
        &[("ssl.truststore.location", TRUSTSTORE)],
        &[("ssl.truststore.location", KEYSTORE)],
    ] {
        handshake(&server, &settings(client), "localhost").unwrap();
    }
}

#[test]
fn wrong_password_is_reported_with_file_and_remedy() {
    for (pairs, expected) in [
        (
            &[LOCATION, ("ssl.keystore.password", "x"), KEY_PASSWORD][..],
            "keystore.jks: incorrect password; set",
        ),
        (&[LOCATION, PASSWORD], "keystore.jks: the private key has a different password than the store"),
        (&[LOCATION, PASSWORD, ("ssl.key.password", "x")], "keystore.jks: cannot decrypt the private key"),
        (
            &[("ssl.truststore.location", TRUSTSTORE), ("ssl.truststore.password", "x")],
            "truststore.jks: incorrect password",
        ),
        (
            &[("ssl.keystore.location", TRUSTSTORE), ("ssl.keystore.password", "trüst-password")],
            "truststore.jks: the store contains no private key",
        ),
    ] {
        let error = error(pairs);
        assert!(error.contains(expected), "{expected}: {error}");
    }
}

#[test]
fn truncated_or_modified_store_is_rejected() {
    let bytes = std::fs::read(KEYSTORE).unwrap();
    let file = tempfile::NamedTempFile::new().unwrap();
    let pairs = [("ssl.keystore.location", file.path().to_str().unwrap()), PASSWORD, KEY_PASSWORD];
    for at in 4..bytes.len() {
        std::fs::write(&file, &bytes[..at]).unwrap();
        assert!(error(&pairs).contains("truncated or damaged"), "{at}");
        let mut modified = bytes.clone();
        modified[at] ^= 0xff;
        std::fs::write(&file, modified).unwrap();
        let error = error(&pairs);
        assert!(
            error.contains("truncated or damaged") || error.contains("incorrect password"),
            "{at}: {error}"
        );
    }
}
