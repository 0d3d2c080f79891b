//! Reads PKCS12 stores in the same way as Java.

use p12_keystore::{KeyStore, KeyStoreEntry, Pkcs12ImportPolicy};
use rustls::pki_types::{CertificateDer, PrivatePkcs8KeyDer};

use crate::tls::stores::Identity;

/// The first bytes of a store in Java's JCEKS format.
const JCEKS_MAGIC: [u8; 4] = [0xce; 4];

fn read(bytes: &[u8], password: &str) -> Result<KeyStore, String> {
    if bytes.starts_with(&JCEKS_MAGIC) {
        return Err("JCEKS stores are not supported; convert it to PKCS12 with `keytool -importkeystore \
             -srckeystore OLD -destkeystore NEW -deststoretype PKCS12`"
            .to_owned());
    }
    KeyStore::from_pkcs12(bytes, password, Pkcs12ImportPolicy::Strict).map_err(|error| match error {
        p12_keystore::error::Error::MacError(_) => "incorrect password".to_owned(),
        p12_keystore::error::Error::DerError(_) => "not a PKCS12 store or a JKS store".to_owned(),
        other => format!("cannot read the PKCS12 store: {other}"),
    })
}

/// Returns the first private key in alias order, with its certificate chain.
pub(crate) fn identity(bytes: &[u8], password: &str) -> Result<Identity, String> {
    let store = read(bytes, password)?;
    let Some((_, entry)) = store.private_key_chain() else {
        return Err("the store contains no private key with a certificate".to_owned());
    };
    let chain = entry.certs().iter().map(|cert| CertificateDer::from(cert.as_der().to_vec()));
    Ok(Identity { chain: chain.collect(), key: PrivatePkcs8KeyDer::from(entry.key().as_der().to_vec()) })
}

/// Returns the certificates that Java trusts in a store: those marked as trusted, and the leaf
/// certificate of each private key.
pub(crate) fn trusted(bytes: &[u8], password: &str) -> Result<Vec<CertificateDer<'static>>, String> {
    let store = read(bytes, password)?;
    let trusted = store.entries().filter_map(|(_, entry)| match entry {
        KeyStoreEntry::Certificate(cert) => Some(cert),
        KeyStoreEntry::PrivateKeyChain(chain) => chain.certs().first(),
        KeyStoreEntry::Secret(_) => None,
    });
    let trusted: Vec<_> = trusted.map(|cert| CertificateDer::from(cert.as_der().to_vec())).collect();
    if trusted.is_empty() {
        return Err(
            "no certificate in the store is marked as trusted, so Java would trust none; create the \
             store with `keytool -importcert -file ca.pem -keystore NEW -storetype PKCS12`"
                .to_owned(),
        );
    }
    Ok(trusted)
}
