//! The TLS configuration of a client.

use std::sync::Arc;

use klamm_sorted::SortedMap;
use rustls::ClientConfig;

use crate::tls::error::Error;
use crate::tls::protocols::{provider, versions};
use crate::tls::server::resolver;
use crate::tls::stores::Stores;
use crate::tls::trust::{ServerVerifier, Trust};

/// Builds a client's TLS configuration. Without a truststore, it uses the system's root
/// certificates.
///
/// # Errors
///
/// Returns an error if a setting is invalid.
pub fn client_config(properties: &SortedMap<String, String>, stores: &Stores) -> Result<ClientConfig, Error> {
    let key = "ssl.endpoint.identification.algorithm";
    let verify_hostname = match properties.get(key).map_or("https", String::as_str) {
        "" => false,
        https if https.eq_ignore_ascii_case("https") => true,
        other => {
            return Err(Error::new(
                key,
                format!(
                    "invalid value {other}: expected https, or an empty value to disable hostname verification"
                ),
            ));
        }
    };
    let provider = provider(properties)?;
    let builder = ClientConfig::builder_with_provider(Arc::clone(&provider));
    let builder = builder.with_protocol_versions(&versions(properties)?).map_err(|_| {
        Error::new("ssl.cipher.suites", "no cipher suite is compatible with ssl.enabled.protocols")
    })?;
    let trust = match &stores.trusted {
        Some(trusted) => Trust::new(trusted, Arc::clone(&provider)),
        None => Trust::system_roots(Arc::clone(&provider)),
    };
    let trust = trust.map_err(|reason| Error::new("ssl.truststore.location", reason))?;
    let verifier = Arc::new(ServerVerifier { trust, verify_hostname });
    let builder = builder.dangerous().with_custom_certificate_verifier(verifier);
    match &stores.identity {
        Some(identity) => Ok(builder.with_client_cert_resolver(resolver(identity, &provider)?)),
        None => Ok(builder.with_no_client_auth()),
    }
}
