//! TLS versions and cipher suites, by their Java names.

use std::sync::Arc;

use klamm_sorted::SortedMap;
use rustls::crypto::{CryptoProvider, ring};
use rustls::{CipherSuite, SupportedProtocolVersion, version};

use crate::tls::error::Error;
use crate::tls::settings::list;

const ENABLED: &str = "ssl.enabled.protocols";
const SUITES: &str = "ssl.cipher.suites";
/// Protocols that Java recognizes but disables.
const DISABLED_PROTOCOLS: [&str; 4] = ["SSLv2Hello", "SSLv3", "TLSv1", "TLSv1.1"];

/// Returns the versions in `ssl.enabled.protocols`. As in Java, `ssl.protocol` applies only if that
/// list is empty.
pub(crate) fn versions(
    properties: &SortedMap<String, String>,
) -> Result<Vec<&'static SupportedProtocolVersion>, Error> {
    let protocol = properties.get("ssl.protocol").map_or("TLSv1.3", String::as_str);
    if !["TLS", "SSL", "TLSv1.2", "TLSv1.3"].contains(&protocol)
        && !DISABLED_PROTOCOLS[1..].contains(&protocol)
    {
        let reason = format!("unknown protocol {protocol}: expected TLSv1.2 or TLSv1.3");
        return Err(Error::new("ssl.protocol", reason));
    }
    let mut names = list(properties, ENABLED, "TLSv1.2,TLSv1.3");
    if names.is_empty() {
        names = if protocol == "TLSv1.2" { vec!["TLSv1.2"] } else { vec!["TLSv1.2", "TLSv1.3"] };
    }
    let mut versions = Vec::new();
    for name in &names {
        match *name {
            "TLSv1.2" => versions.push(&version::TLS12),
            "TLSv1.3" => versions.push(&version::TLS13),
            old if DISABLED_PROTOCOLS.contains(&old) => {}
            _ => {
                return Err(Error::new(
                    ENABLED,
                    format!("unknown protocol {name}: expected TLSv1.2 or TLSv1.3"),
                ));
            }
        }
    }
    if versions.is_empty() {
        let names = names.join(",");
        return Err(Error::new(
            ENABLED,
            format!("{names} is insecure and not supported: use TLSv1.2 or TLSv1.3"),
        ));
    }
    Ok(versions)
}

/// Returns the crypto provider, restricted to `ssl.cipher.suites`. Suites that only Java supports
/// are ignored.
pub(crate) fn provider(properties: &SortedMap<String, String>) -> Result<Arc<CryptoProvider>, Error> {
    #[expect(deprecated, reason = "post-quantum algorithms would need aws-lc, which needs cmake")]
    let mut provider = ring::default_provider();
    let names = list(properties, SUITES, "");
    if !names.is_empty() {
        let known: Vec<String> =
            provider.cipher_suites.iter().map(|suite| java_name(suite.suite())).collect();
        provider.cipher_suites.retain(|suite| names.contains(&java_name(suite.suite()).as_str()));
        if provider.cipher_suites.is_empty() {
            let reason = format!(
                "no supported cipher suite in {}; klamm supports {}",
                names.join(", "),
                known.join(", ")
            );
            return Err(Error::new(SUITES, reason));
        }
    }
    Ok(Arc::new(provider))
}

/// Returns a suite's Java name. rustls uses the prefix `TLS13_` for TLS 1.3 suites, where Java and
/// the standard use `TLS_`.
fn java_name(suite: CipherSuite) -> String {
    format!("{suite:?}").replace("TLS13_", "TLS_")
}
