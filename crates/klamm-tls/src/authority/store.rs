//! Converts certificates and keys to PKCS#12 stores for Java clients.

use p12_keystore::{Certificate, KeyStore, KeyStoreEntry, PrivateKey, PrivateKeyChain};
use rustls::pki_types::pem::PemObject as _;
use rustls::pki_types::{CertificateDer, PrivatePkcs8KeyDer};

use super::AuthorityError;

/// Creates a truststore with one trusted certificate.
///
/// # Errors
///
/// Returns an error if `certificate` is not a valid certificate.
pub fn trust_store(certificate: &str, password: &str) -> Result<Vec<u8>, AuthorityError> {
    let certificate = read_certificate(certificate)?;
    written("ca", KeyStoreEntry::Certificate(certificate), password)
}

/// Creates a keystore with a private key and its certificate chain.
///
/// # Errors
///
/// Returns an error if the key or a certificate is invalid.
pub fn key_store(
    certificate: &str,
    key: &str,
    authority: &str,
    password: &str,
) -> Result<Vec<u8>, AuthorityError> {
    let key = PrivatePkcs8KeyDer::from_pem_slice(key.as_bytes()).map_err(wrong)?;
    let key = PrivateKey::from_der(key.secret_pkcs8_der()).map_err(wrong)?;
    let chain = [read_certificate(certificate)?, read_certificate(authority)?];
    // Use a fixed alias: Java identifies entries by alias, and a user name may not be a valid one.
    let chain = PrivateKeyChain::new(vec![1], key, chain);
    written("client", KeyStoreEntry::PrivateKeyChain(chain), password)
}

fn read_certificate(pem: &str) -> Result<Certificate, AuthorityError> {
    let der = CertificateDer::from_pem_slice(pem.as_bytes()).map_err(wrong)?;
    Certificate::from_der(&der).map_err(wrong)
}

fn written(alias: &str, entry: KeyStoreEntry, password: &str) -> Result<Vec<u8>, AuthorityError> {
    let mut store = KeyStore::new();
    store.add_entry(alias, entry);
    store.writer(password).write().map_err(wrong)
}

fn wrong(error: impl std::fmt::Display) -> AuthorityError {
    AuthorityError::of("a PKCS#12 store", &error)
}
