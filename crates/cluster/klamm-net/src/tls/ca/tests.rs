//! Tests of storing a CA and of the certificates that it issues.

use std::time::SystemTime;

use super::*;

#[test]
fn ca_is_reloaded_from_its_directory() {
    let dir = tempfile::tempdir().unwrap();
    let path = dir.path().join("tls");
    let now = SystemTime::now();
    let first = CertificateAuthority::load_or_create(&path, now).unwrap();
    let again = CertificateAuthority::load_or_create(&path, now).unwrap();
    assert_eq!(first.certificate(), again.certificate());
    assert_ne!(first.certificate(), CertificateAuthority::new(now).unwrap().certificate());
    assert!(!format!("{first:?}").contains("PRIVATE"));

    let other = CertificateAuthority::new(now).unwrap();
    fs::write(path.join(CERTIFICATE_FILE), other.certificate()).unwrap();
    let error = CertificateAuthority::load_or_create(&path, now).unwrap_err().to_string();
    assert!(error.contains("the certificate does not match ca.key; remove ca.key and ca.pem"), "{error}");
    fs::write(path.join(KEY_FILE), "nonsense").unwrap();
    let error = CertificateAuthority::load_or_create(&path, now).unwrap_err().to_string();
    assert!(error.contains("not a supported PKCS#8 signing key"), "{error}");
}

#[cfg(unix)]
#[test]
fn secret_files_are_readable_only_by_the_owner() {
    use std::os::unix::fs::PermissionsExt as _;
    let dir = tempfile::tempdir().unwrap();
    let mode = |name: &str| fs::metadata(dir.path().join(name)).unwrap().permissions().mode() & 0o077;
    // A file that existed before must not pass on its permissions.
    fs::write(dir.path().join(KEY_FILE), "").unwrap();
    fs::remove_file(dir.path().join(KEY_FILE)).unwrap();
    CertificateAuthority::load_or_create(dir.path(), SystemTime::now()).unwrap();
    assert_eq!(mode(KEY_FILE), 0);
    fs::write(dir.path().join("open"), "").unwrap();
    write(&dir.path().join("open"), b"secret", Readers::Owner).unwrap();
    assert_eq!(mode("open"), 0);
    let names = fs::read_dir(dir.path()).unwrap().count();
    assert_eq!(names, 3, "a temporary file was left behind");
}

#[test]
fn ca_that_was_created_in_the_future_is_already_valid() {
    use x509_cert::der::Decode as _;
    let ca = CertificateAuthority::new(SystemTime::now() + 30 * DAY).unwrap();
    let certificate = x509_cert::Certificate::from_der(&pem_certificate(ca.certificate()).unwrap()).unwrap();
    let not_before = certificate.tbs_certificate().validity().not_before.to_unix_duration();
    assert!(SystemTime::UNIX_EPOCH + not_before < SystemTime::now());
}

#[test]
fn server_certificate_accepts_ascii_names_and_ip_addresses() {
    let ca = CertificateAuthority::new(SystemTime::now()).unwrap();
    let validity = Validity::days(SystemTime::now(), DEFAULT_VALIDITY_DAYS);
    let hosts = |hosts: &[&str]| hosts.iter().map(|host| (*host).to_owned()).collect::<Vec<_>>();
    ca.issue_server(&hosts(&["localhost", "127.0.0.1", "::1", "kafka_1.test"]), validity).unwrap();
    let error = ca.issue_server(&hosts(&["bücher.test"]), validity).unwrap_err().to_string();
    assert!(error.contains("bücher.test") && error.contains("ASCII"), "{error}");
}

#[test]
fn stores_open_only_with_their_password() {
    use p12_keystore::{KeyStore, Pkcs12ImportPolicy};
    let ca = CertificateAuthority::new(SystemTime::now()).unwrap();
    let alice = ca.issue_client("Älice, \"the\" 𝄞=x", Validity::days(SystemTime::now(), 1)).unwrap();
    let store = key_store(&alice.certificate, &alice.key, ca.certificate(), "changeit").unwrap();
    let read = KeyStore::from_pkcs12(&store, "changeit", Pkcs12ImportPolicy::Strict).unwrap();
    assert_eq!(read.private_key_chain().unwrap().1.certs().len(), 2);
    KeyStore::from_pkcs12(&store, "guess", Pkcs12ImportPolicy::Strict).unwrap_err();
    let store = trust_store(ca.certificate(), "changeit").unwrap();
    assert_eq!(
        KeyStore::from_pkcs12(&store, "changeit", Pkcs12ImportPolicy::Strict).unwrap().entries_len(),
        1
    );
}
