//! Loads the keystore and truststore named by the settings (Kafka's `DefaultSslEngineFactory`).

use std::path::Path;

use klamm_sorted::SortedMap;
use rustls::pki_types::{CertificateDer, PrivatePkcs8KeyDer};

use crate::tls::error::Error;
use crate::tls::{ec_key, jks, pem, pkcs12};

/// Maximum size of a store file.
const MAX_BYTES: u64 = 16 << 20;

/// A loaded keystore and truststore.
#[derive(Debug, Default, PartialEq, Eq)]
pub struct Stores {
    /// The key and certificates from `ssl.keystore.*`.
    pub identity: Option<Identity>,
    /// The certificates from `ssl.truststore.*`.
    pub trusted: Option<Vec<CertificateDer<'static>>>,
}

/// A private key and its certificate chain. `Debug` output omits the key.
#[derive(Debug, PartialEq, Eq)]
pub struct Identity {
    /// The leaf certificate, followed by any intermediate certificates.
    pub chain: Vec<CertificateDer<'static>>,
    pub key: PrivatePkcs8KeyDer<'static>,
}

impl Stores {
    /// Loads the stores configured by `ssl.keystore.*`, `ssl.key.password` and `ssl.truststore.*`,
    /// from inline PEM, or from PEM, PKCS12 or JKS files. Relative paths are resolved against the
    /// working directory.
    ///
    /// # Errors
    ///
    /// Fails in the same cases as Kafka: conflicting settings, and unreadable files.
    pub fn read(properties: &SortedMap<String, String>) -> Result<Self, Error> {
        Ok(Self { identity: identity(properties)?.map(ec_key::complete), trusted: trusted(properties)? })
    }
}

fn identity(properties: &SortedMap<String, String>) -> Result<Option<Identity>, Error> {
    let get = |key: &str| properties.get(key).map(String::as_str);
    let [key, chain] = ["ssl.keystore.key", "ssl.keystore.certificate.chain"];
    let key_password = get("ssl.key.password");
    if get(key).is_none() && get(chain).is_some() {
        return Err(Error::new(chain, format!("requires a private key in {key}")));
    }
    let Some(text) = get(key) else {
        let store = StoreFile::open(properties, "keystore")?;
        return store.map(|store| store.read(|store| store.identity(key_password))).transpose();
    };
    StoreFile::check_inline(properties, "keystore", key)?;
    let certificates =
        get(chain).ok_or_else(|| Error::new(key, format!("requires a certificate in {chain}")))?;
    let certificates = pem::certificates(certificates).map_err(|reason| Error::new(chain, reason))?;
    let text = pem::private_key(text, key_password).map_err(|reason| Error::new(key, reason))?;
    Ok(Some(Identity { chain: certificates, key: text }))
}

fn trusted(properties: &SortedMap<String, String>) -> Result<Option<Vec<CertificateDer<'static>>>, Error> {
    let key = "ssl.truststore.certificates";
    let Some(text) = properties.get(key) else {
        let store = StoreFile::open(properties, "truststore")?;
        return store.map(|store| store.read(StoreFile::trusted)).transpose();
    };
    StoreFile::check_inline(properties, "truststore", key)?;
    Ok(Some(pem::certificates(text).map_err(|reason| Error::new(key, reason))?))
}

/// A keystore or truststore file.
struct StoreFile<'a> {
    location: String,
    path: &'a str,
    is_pem: bool,
    password: Option<&'a str>,
    bytes: Vec<u8>,
}

impl<'a> StoreFile<'a> {
    /// Reads the file configured for `kind` (`keystore` or `truststore`), if there is one.
    fn open(properties: &'a SortedMap<String, String>, kind: &str) -> Result<Option<Self>, Error> {
        let [location, password_key] = ["location", "password"].map(|what| format!("ssl.{kind}.{what}"));
        let password = properties.get(&password_key).map(String::as_str);
        let Some(path) = properties.get(&location).map(String::as_str) else {
            let no_store =
                || Error::new(&password_key, format!("a password is set without a store: set {location}"));
            return if password.is_some() { Err(no_store()) } else { Ok(None) };
        };
        let is_pem = is_pem(properties, kind)?;
        if is_pem && password.is_some() {
            return Err(Error::new(
                &password_key,
                "a PEM file has no store password; use ssl.key.password for an encrypted key",
            ));
        }
        if !is_pem && password.is_none() && kind == "keystore" {
            return Err(Error::new(&location, format!("{path} requires a password in {password_key}")));
        }
        let bytes = read(path).map_err(|reason| Error::new(&location, reason))?;
        Ok(Some(Self { location, path, is_pem, password, bytes }))
    }

    /// Checks that no conflicting setting accompanies an inline PEM store.
    fn check_inline(properties: &SortedMap<String, String>, kind: &str, key: &str) -> Result<(), Error> {
        if !is_pem(properties, kind)? {
            return Err(Error::new(key, format!("an inline value requires ssl.{kind}.type=PEM")));
        }
        for other in [format!("ssl.{kind}.location"), format!("ssl.{kind}.password")] {
            if properties.contains_key(&other) {
                return Err(Error::new(key, format!("conflicts with {other}: set only one of them")));
            }
        }
        Ok(())
    }

    fn read<T>(&self, read: impl FnOnce(&Self) -> Result<T, String>) -> Result<T, Error> {
        read(self).map_err(|reason| Error::new(&self.location, format!("{}: {reason}", self.path)))
    }

    fn text(&self) -> Result<&str, String> {
        let text = std::str::from_utf8(&self.bytes);
        text.map_err(|_| "not PEM text; for a PKCS12 store, set the type to PKCS12".to_owned())
    }

    fn identity(&self, key_password: Option<&str>) -> Result<Identity, String> {
        if self.is_pem {
            let text = self.text()?;
            return Ok(Identity {
                chain: pem::certificates(text)?,
                key: pem::private_key(text, key_password)?,
            });
        }
        let password = self.password.unwrap_or_default();
        if self.bytes.starts_with(&jks::MAGIC) {
            return jks::identity(&self.bytes, password, key_password);
        }
        if key_password.is_some_and(|own| own != password) {
            return Err("ssl.key.password differs from ssl.keystore.password, but a PKCS12 store uses one \
                 password for both"
                .to_owned());
        }
        pkcs12::identity(&self.bytes, password)
    }

    fn trusted(&self) -> Result<Vec<CertificateDer<'static>>, String> {
        if self.is_pem {
            return pem::certificates(self.text()?);
        }
        if self.bytes.starts_with(&jks::MAGIC) {
            return jks::trusted(&self.bytes, self.password);
        }
        pkcs12::trusted(&self.bytes, self.password.unwrap_or_default())
    }
}

/// Returns whether a store's type is PEM. In Java, the types JKS and PKCS12 both accept files of
/// either format.
fn is_pem(properties: &SortedMap<String, String>, kind: &str) -> Result<bool, Error> {
    let key = format!("ssl.{kind}.type");
    let value = properties.get(&key).map_or("JKS", String::as_str);
    match value.to_uppercase().as_str() {
        // Kafka compares this type case-sensitively.
        "PEM" if value == "PEM" => Ok(true),
        "PKCS12" | "JKS" => Ok(false),
        _ => Err(Error::new(&key, format!("unsupported store type {value}: expected PEM, PKCS12 or JKS"))),
    }
}

fn read(path: &str) -> Result<Vec<u8>, String> {
    let with_path = |reason: String| match std::env::current_dir() {
        Ok(dir) if Path::new(path).is_relative() => format!("{path} (in {}): {reason}", dir.display()),
        _ => format!("{path}: {reason}"),
    };
    let metadata = std::fs::metadata(path).map_err(|error| with_path(error.to_string()))?;
    if !metadata.is_file() || metadata.len() > MAX_BYTES {
        return Err(with_path("not a regular file, or too large for a keystore or truststore".to_owned()));
    }
    std::fs::read(path).map_err(|error| with_path(error.to_string()))
}
