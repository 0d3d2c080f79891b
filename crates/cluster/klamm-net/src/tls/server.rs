//! The TLS configuration of a listener.

use std::sync::Arc;

use klamm_sorted::SortedMap;
use rustls::ServerConfig;
use rustls::crypto::CryptoProvider;
use rustls::sign::{CertifiedKey, SingleCertAndKey};

use crate::tls::describe::{describe, describe_certificate_error};
use crate::tls::error::Error;
use crate::tls::protocols::{provider, versions};
use crate::tls::stores::{Identity, Stores};
use crate::tls::trust::{ClientVerifier, Trust};
use crate::tls::version1::parsable;

/// The value of `ssl.client.auth`.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum ClientAuth {
    /// No client certificate is requested.
    None,
    /// A client certificate is optional.
    Requested,
    /// A client certificate is required.
    Required,
}

impl ClientAuth {
    /// Reads `ssl.client.auth`.
    ///
    /// # Errors
    ///
    /// Returns an error if the value is invalid.
    pub fn read(properties: &SortedMap<String, String>) -> Result<Self, Error> {
        let key = "ssl.client.auth";
        match properties.get(key).map_or("none", String::as_str) {
            "none" => Ok(Self::None),
            "requested" => Ok(Self::Requested),
            "required" => Ok(Self::Required),
            other => {
                Err(Error::new(key, format!("invalid value {other}: expected none, requested or required")))
            }
        }
    }
}

/// Builds a listener's TLS configuration.
///
/// # Errors
///
/// Returns an error if the private key is missing or does not match the certificate, or if a
/// setting is invalid.
pub fn server_config(properties: &SortedMap<String, String>, stores: &Stores) -> Result<ServerConfig, Error> {
    let provider = provider(properties)?;
    let builder = ServerConfig::builder_with_provider(Arc::clone(&provider));
    let builder = builder.with_protocol_versions(&versions(properties)?).map_err(|_| {
        Error::new("ssl.cipher.suites", "no cipher suite is compatible with ssl.enabled.protocols")
    })?;
    let auth = ClientAuth::read(properties)?;
    let builder = if auth == ClientAuth::None {
        builder.with_no_client_auth()
    } else {
        let trusted = stores.trusted.as_deref().unwrap_or_default();
        let key = "ssl.truststore.location";
        if trusted.is_empty() && auth == ClientAuth::Required {
            let reason = "ssl.client.auth=required needs a truststore, but none is configured";
            return Err(Error::new(key, reason));
        }
        let trust = Trust::new(trusted, Arc::clone(&provider)).map_err(|reason| Error::new(key, reason))?;
        let trust = ClientVerifier::new(trust, auth == ClientAuth::Required);
        builder.with_client_cert_verifier(Arc::new(trust))
    };
    let Some(identity) = &stores.identity else {
        return Err(Error::new(
            "ssl.keystore.location",
            "TLS requires a private key and a certificate, but none is configured",
        ));
    };
    Ok(builder.with_cert_resolver(resolver(identity, &provider)?))
}

/// Loads a private key, and checks that it matches its certificate.
pub(crate) fn resolver(
    identity: &Identity,
    provider: &CryptoProvider,
) -> Result<Arc<SingleCertAndKey>, Error> {
    let leaf = identity.chain.first().map(parsable).into_iter().collect();
    let checked = CertifiedKey::from_der(leaf, identity.key.clone_key().into(), provider);
    let key = checked.map_err(|error| key_error(&error))?.key;
    Ok(Arc::new(CertifiedKey::new(identity.chain.clone(), key).into()))
}

/// Converts an error about a private key and its certificate.
fn key_error(error: &rustls::Error) -> Error {
    let reason = match error {
        rustls::Error::InconsistentKeys(_) => {
            "the private key does not match the first certificate".to_owned()
        }
        rustls::Error::InvalidCertificate(reason) => {
            format!("invalid certificate: {}", describe_certificate_error(reason))
        }
        other => format!("invalid private key: {}", describe(other)),
    };
    Error::new("ssl.keystore.location", reason)
}
