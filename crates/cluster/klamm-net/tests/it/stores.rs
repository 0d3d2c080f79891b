//! Tests of the supported store formats, and of the errors for invalid stores.

use std::fs;
use std::path::Path;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use klamm_net::tls::Stores;
use p12_keystore::{Certificate, KeyStore, KeyStoreEntry, PrivateKey, PrivateKeyChain};
use pkcs8::PrivateKeyInfoRef;
use pkcs8::pkcs5::pbes2::Parameters;

use crate::authority::{Authority, Signed, settings};

/// Decodes PEM text that has a single entry.
fn der(pem: &str) -> Vec<u8> {
    let base64: String = pem.lines().filter(|line| !line.starts_with('-')).collect();
    STANDARD.decode(base64).unwrap()
}

/// Builds a PKCS12 store with a private key and a trusted certificate.
fn pkcs12(signed: &Signed, trusted: &str, password: &str) -> Vec<u8> {
    let certificate = |pem| Certificate::from_der(&der(pem)).unwrap();
    let key = PrivateKey::from_der(&der(&signed.key)).unwrap();
    let mut store = KeyStore::new();
    let chain = PrivateKeyChain::new("broker", key, [certificate(&signed.pem)]);
    store.add_entry("broker", KeyStoreEntry::PrivateKeyChain(chain));
    store.add_entry("ca", KeyStoreEntry::Certificate(certificate(trusted)));
    store.writer(password).write().unwrap()
}

/// Loads the stores, and returns the length of the certificate chain and the number of trusted
/// certificates.
fn read(pairs: &[(&str, &str)]) -> Result<(Option<usize>, Option<usize>), String> {
    let stores = Stores::read(&settings(pairs)).map_err(|error| error.to_string())?;
    Ok((stores.identity.map(|identity| identity.chain.len()), stores.trusted.map(|trusted| trusted.len())))
}

#[test]
fn stores_load_from_inline_pem_and_from_files() {
    let ca = Authority::new();
    let broker = ca.sign("broker", &["localhost"]);
    let dir = tempfile::tempdir().unwrap();
    let file = |name: &str, content: &[u8]| {
        fs::write(dir.path().join(name), content).unwrap();
        dir.path().join(name).to_str().unwrap().to_owned()
    };
    let chain = format!("{}{}", broker.pem, ca.pem);
    let pem = file("broker.pem", format!("Bag Attributes\n  x: y\n{}{chain}", broker.key).as_bytes());
    let p12 = file("broker.p12", &pkcs12(&broker, &ca.pem, "secret"));

    assert_eq!(read(&[]).unwrap(), (None, None));
    let text = [("ssl.keystore.type", "PEM"), ("ssl.keystore.key", &broker.key)];
    let chained = [&text[..], &[("ssl.keystore.certificate.chain", &chain)]].concat();
    assert_eq!(read(&chained).unwrap(), (Some(2), None));
    assert_eq!(
        read(&[("ssl.keystore.type", "PEM"), ("ssl.keystore.location", &pem)]).unwrap(),
        (Some(2), None)
    );
    let trusted = [("ssl.truststore.type", "PEM"), ("ssl.truststore.location", &pem)];
    assert_eq!(read(&trusted).unwrap(), (None, Some(2)));
    // A PKCS12 file also loads with Kafka's default store type.
    for kind in [&[("ssl.keystore.type", "PKCS12")][..], &[]] {
        let store = [kind, &[("ssl.keystore.location", &p12), ("ssl.keystore.password", "secret")]].concat();
        assert_eq!(read(&store).unwrap(), (Some(1), None));
    }
    // Java also trusts the leaf certificate of a private key entry.
    let trusted = [("ssl.truststore.location", &*p12), ("ssl.truststore.password", "secret")];
    assert_eq!(read(&trusted).unwrap(), (None, Some(2)));

    let jceks = file("old.jceks", &[0xce, 0xce, 0xce, 0xce, 0, 0, 0, 2]);
    let keystore = "ssl.keystore.location";
    for (pairs, expected) in [
        (&text[..], "ssl.keystore.key: requires a certificate in ssl.keystore.certificate.chain"),
        (&text[1..], "ssl.keystore.key: an inline value requires ssl.keystore.type=PEM"),
        (
            &[("ssl.keystore.certificate.chain", &*chain)],
            "ssl.keystore.certificate.chain: requires a private key in ssl.keystore.key",
        ),
        (
            &[&chained[..], &[(keystore, &pem)]].concat(),
            "ssl.keystore.key: conflicts with ssl.keystore.location: set only one of them",
        ),
        (&[("ssl.keystore.password", "x")], "ssl.keystore.password: a password is set without a store"),
        (&[(keystore, "broker.p12")], "broker.p12 requires a password in ssl.keystore.password"),
        (&[("ssl.keystore.type", "BKS"), (keystore, "x")], "ssl.keystore.type: unsupported store type BKS"),
        (&[(keystore, &p12), ("ssl.keystore.password", "Secret")], "broker.p12: incorrect password"),
        (&[(keystore, &pem), ("ssl.keystore.password", "x")], "broker.pem: not a PKCS12 store"),
        (&[(keystore, &jceks), ("ssl.keystore.password", "x")], "old.jceks: JCEKS stores are not supported"),
        (&[("ssl.keystore.type", "PEM"), (keystore, &p12)], "broker.p12: not PEM text"),
        (
            &[(keystore, &p12), ("ssl.keystore.password", "secret"), ("ssl.key.password", "other")],
            "ssl.key.password differs from ssl.keystore.password",
        ),
        (&[("ssl.truststore.type", "PEM"), ("ssl.truststore.certificates", "x")], "no CERTIFICATE found"),
    ] {
        let error = read(pairs).unwrap_err();
        assert!(error.contains(expected) && !error.contains("ecret"), "{expected}: {error}");
    }
    let error = read(&[("ssl.keystore.type", "PEM"), (keystore, "missing/broker.pem")]).unwrap_err();
    let here = std::env::current_dir().unwrap();
    let wanted = format!("ssl.keystore.location: missing/broker.pem (in {}): No such file", here.display());
    assert!(error.starts_with(&wanted), "{error}");
    assert!(Path::new(&p12).is_absolute());
}

#[test]
fn encrypted_private_key_is_decrypted_with_its_password() {
    let ca = Authority::new();
    let broker = ca.sign("broker", &["localhost"]);
    let key = der(&broker.key);
    let scheme = Parameters::generate_pbkdf2_sha256_aes256cbc(2048, &[7; 16], [9; 16]).unwrap();
    let encrypted =
        PrivateKeyInfoRef::try_from(&*key).unwrap().encrypt_with_params(scheme, "secret").unwrap();
    let encrypted = STANDARD.encode(encrypted.as_bytes());
    let encrypted =
        format!("-----BEGIN ENCRYPTED PRIVATE KEY-----\n{encrypted}\n-----END ENCRYPTED PRIVATE KEY-----");
    let with = |key: &str, password: Option<&str>| {
        let mut pairs = vec![
            ("ssl.keystore.type", "PEM"),
            ("ssl.keystore.key", key),
            ("ssl.keystore.certificate.chain", &broker.pem),
        ];
        pairs.extend(password.map(|password| ("ssl.key.password", password)));
        let stores = Stores::read(&settings(&pairs)).map_err(|error| error.to_string())?;
        assert!(!format!("{stores:?}").contains("48, 129"), "{stores:?}");
        Ok::<_, String>(stores.identity.unwrap().key.secret_pkcs8_der().to_vec())
    };
    assert_eq!(with(&encrypted, Some("secret")).unwrap(), key);
    assert_eq!(with(&broker.key, None).unwrap(), key);
    let old = broker.key.replace("PRIVATE", "EC PRIVATE");
    for (key, password, expected) in [
        (&*encrypted, None, "the private key is encrypted: set ssl.key.password"),
        (&encrypted, Some("wrong"), "cannot decrypt the private key with ssl.key.password"),
        (&broker.key, Some("secret"), "ssl.key.password is set, but the private key is not encrypted"),
        (&old, None, "unsupported key format EC PRIVATE KEY: Kafka reads only PKCS#8"),
        (&broker.key.repeat(2), None, "expected one private key in the PEM data, but found 2"),
    ] {
        let error = with(key, password).unwrap_err();
        assert!(error.starts_with("ssl.keystore.key: ") && error.contains(expected), "{error}");
    }
}
