//! Tests of storing a CA and of the certificates that it issues.

use std::time::SystemTime;

use super::*;

#[test]
fn a_folder_keeps_its_authority() {
    let folder = tempfile::tempdir().unwrap();
    let path = folder.path().join("tls");
    let now = SystemTime::now();
    let first = Authority::keep(&path, now).unwrap();
    let again = Authority::keep(&path, now).unwrap();
    assert_eq!(first.certificate(), again.certificate());
    assert_ne!(first.certificate(), Authority::new(now).unwrap().certificate());
    assert!(!format!("{first:?}").contains("PRIVATE"));

    let other = Authority::new(now).unwrap();
    fs::write(path.join(CERTIFICATE_FILE), other.certificate()).unwrap();
    let error = Authority::keep(&path, now).unwrap_err().to_string();
    assert!(error.contains("the certificate does not match ca.key; remove ca.key and ca.pem"), "{error}");
    fs::write(path.join(KEY_FILE), "nonsense").unwrap();
    let error = Authority::keep(&path, now).unwrap_err().to_string();
    assert!(error.contains("not a supported PKCS#8 signing key"), "{error}");
}

#[cfg(unix)]
#[test]
fn only_its_owner_reads_a_secret() {
    use std::os::unix::fs::PermissionsExt as _;
    let folder = tempfile::tempdir().unwrap();
    let mode = |name: &str| fs::metadata(folder.path().join(name)).unwrap().permissions().mode() & 0o077;
    // A file that existed before must not pass on its permissions.
    fs::write(folder.path().join(KEY_FILE), "").unwrap();
    fs::remove_file(folder.path().join(KEY_FILE)).unwrap();
    Authority::keep(folder.path(), SystemTime::now()).unwrap();
    assert_eq!(mode(KEY_FILE), 0);
    fs::write(folder.path().join("open"), "").unwrap();
    write(&folder.path().join("open"), b"secret", Readers::Owner).unwrap();
    assert_eq!(mode("open"), 0);
    let names = fs::read_dir(folder.path()).unwrap().count();
    assert_eq!(names, 3, "a temporary file was left behind");
}

#[test]
fn a_server_has_names_and_addresses() {
    let authority = Authority::new(SystemTime::now()).unwrap();
    let validity = Validity::days(SystemTime::now(), DAYS);
    let hosts = |hosts: &[&str]| hosts.iter().map(|host| (*host).to_owned()).collect::<Vec<_>>();
    authority.server(&hosts(&["localhost", "127.0.0.1", "::1", "kafka_1.test"]), validity).unwrap();
    let error = authority.server(&hosts(&["bücher.test"]), validity).unwrap_err().to_string();
    assert!(error.contains("bücher.test") && error.contains("ASCII"), "{error}");
}

#[test]
fn stores_open_with_their_password_only() {
    use p12_keystore::{KeyStore, Pkcs12ImportPolicy};
    let authority = Authority::new(SystemTime::now()).unwrap();
    let alice = authority.client("Älice, \"the\" 𝄞=x", Validity::days(SystemTime::now(), 1)).unwrap();
    let store = key_store(&alice.certificate, &alice.key, authority.certificate(), "changeit").unwrap();
    let read = KeyStore::from_pkcs12(&store, "changeit", Pkcs12ImportPolicy::Strict).unwrap();
    assert_eq!(read.private_key_chain().unwrap().1.certs().len(), 2);
    KeyStore::from_pkcs12(&store, "guess", Pkcs12ImportPolicy::Strict).unwrap_err();
    let store = trust_store(authority.certificate(), "changeit").unwrap();
    assert_eq!(
        KeyStore::from_pkcs12(&store, "changeit", Pkcs12ImportPolicy::Strict).unwrap().entries_len(),
        1
    );
}
