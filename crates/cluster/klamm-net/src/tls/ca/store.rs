//! Converts certificates and keys to PKCS#12 stores for Java clients.

use p12_keystore::{Certificate, KeyStore, KeyStoreEntry, PrivateKey, PrivateKeyChain};
use rustls::pki_types::pem::PemObject as _;
use rustls::pki_types::{CertificateDer, PrivatePkcs8KeyDer};

use super::CaError;

/// Creates a truststore with one trusted certificate.
///
/// # Errors
///
/// Returns an error if `certificate` is not a valid certificate.
pub fn trust_store(certificate: &str, password: &str) -> Result<Vec<u8>, CaError> {
    let certificate = read_certificate(certificate)?;
    encode_store("ca", KeyStoreEntry::Certificate(certificate), password)
}

/// Creates a keystore with a private key and its certificate chain.
///
/// # Errors
///
/// Returns an error if the key or a certificate is invalid.
pub fn key_store(
    certificate: &str,
    key: &str,
    ca_certificate: &str,
    password: &str,
) -> Result<Vec<u8>, CaError> {
    let key = PrivatePkcs8KeyDer::from_pem_slice(key.as_bytes()).map_err(store_error)?;
    let key = PrivateKey::from_der(key.secret_pkcs8_der()).map_err(store_error)?;
    let chain = [read_certificate(certificate)?, read_certificate(ca_certificate)?];
    // Use a fixed alias: Java identifies entries by alias, and a user name may not be a valid one.
    let chain = PrivateKeyChain::new(vec![1], key, chain);
    encode_store("client", KeyStoreEntry::PrivateKeyChain(chain), password)
}

fn read_certificate(pem: &str) -> Result<Certificate, CaError> {
    let der = CertificateDer::from_pem_slice(pem.as_bytes()).map_err(store_error)?;
    Certificate::from_der(&der).map_err(store_error)
}

fn encode_store(alias: &str, entry: KeyStoreEntry, password: &str) -> Result<Vec<u8>, CaError> {
    let mut store = KeyStore::new();
    store.add_entry(alias, entry);
    store.writer(password).write().map_err(store_error)
}

fn store_error(error: impl std::fmt::Display) -> CaError {
    CaError::certificate("a PKCS#12 store", &error)
}
