//! Generates a cluster's certificates with its own CA.

use std::path::Path;
use std::sync::Arc;
use std::time::SystemTime;

use klamm_tls::authority::{Authority, AuthorityError, DAYS, Issued, Validity};

use crate::logins::User;
use crate::secured::{ClientCertificates, SecurityProtocol};
use crate::settings::{ServerSettings, StartError};

/// The property for the brokers' certificate chain.
pub(crate) const CHAIN: &str = "ssl.keystore.certificate.chain";
/// The property for the brokers' private key.
pub(crate) const KEY: &str = "ssl.keystore.key";
/// The property for the trusted certificates.
pub(crate) const TRUSTED: &str = "ssl.truststore.certificates";
const CLIENT_AUTH: &str = "ssl.client.auth";

/// The generated CA that issued the brokers' certificate, and can reissue it with a different
/// validity period.
#[derive(Debug)]
pub struct OwnAuthority {
    pub(crate) authority: Authority,
    /// The host names and addresses by which clients reach the brokers.
    pub(crate) hosts: Vec<String>,
    /// The brokers' initial certificate.
    pub(crate) first: Issued,
    /// The time at which the certificates were issued.
    pub(crate) begun: SystemTime,
    /// The time at which they expire.
    pub(crate) until: SystemTime,
    /// The validity period of a certificate, in days.
    pub(crate) days: u32,
    /// The first user's certificates.
    pub(crate) client: ClientCertificates,
}

/// Issues a certificate for the brokers and one for each user.
pub(crate) fn make_certificates(
    settings: &mut ServerSettings,
    protocol: SecurityProtocol,
    folder: Option<&Path>,
    users: &[User],
) -> Result<std::vec::IntoIter<ClientCertificates>, StartError> {
    if !protocol.has_tls() {
        return Ok(Vec::new().into_iter());
    }
    let (now, days) = (SystemTime::now(), DAYS);
    let validity = Validity::days(now, days);
    let wrong = |error: AuthorityError| StartError::Settings(error.to_string());
    let authority = match folder {
        Some(folder) => Authority::keep(folder, now),
        None => Authority::new(now),
    };
    let authority = authority.map_err(wrong)?;
    let hosts = hosts(settings);
    let first = authority.server(&hosts, validity).map_err(wrong)?;
    let trusted = authority.certificate().to_owned();
    let make = |name: &str| {
        let Issued { certificate, key } = authority.client(name, validity).map_err(wrong)?;
        Ok(ClientCertificates { authority: trusted.clone(), certificate, key })
    };
    let certificates = users.iter().map(|user| make(&user.name)).collect::<Result<Vec<_>, StartError>>()?;
    let client = certificates.first().cloned().map_or_else(|| make("klamm"), Ok)?;
    set(settings, protocol, &first, &trusted);
    settings.authority = Some(Arc::new(OwnAuthority {
        authority,
        hosts,
        first,
        begun: now,
        until: validity.until,
        days,
        client,
    }));
    Ok(certificates.into_iter())
}

/// Replaces the configured keystore and truststore. If users authenticate only by certificate, also
/// requires client certificates, unless `ssl.client.auth` is set.
fn set(settings: &mut ServerSettings, protocol: SecurityProtocol, own: &Issued, trusted: &str) {
    let of_first = format!("listener.name.{}.", protocol.name().to_lowercase());
    let is_replaced = |key: &str| {
        let key = key.strip_prefix(&of_first).unwrap_or(key);
        key.starts_with("ssl.keystore.") || key.starts_with("ssl.truststore.") || key == "ssl.key.password"
    };
    settings.config.retain(|key, _| !is_replaced(key));
    let of_first = format!("{of_first}{CLIENT_AUTH}");
    let is_said = [CLIENT_AUTH, &of_first].iter().any(|key| settings.config.contains_key(*key));
    if !protocol.has_login() && !settings.users.is_empty() && !is_said {
        settings.config.insert(of_first, "required".to_owned());
    }
    for (key, value) in [
        ("ssl.keystore.type", "PEM"),
        (CHAIN, &own.certificate),
        (KEY, &own.key),
        ("ssl.truststore.type", "PEM"),
        (TRUSTED, trusted),
    ] {
        settings.config.insert(key.to_owned(), value.to_owned());
    }
}

/// Returns the host names and addresses by which clients reach the brokers.
fn hosts(settings: &ServerSettings) -> Vec<String> {
    let listeners = settings.listeners.iter().flat_map(|one| [Some(&one.host), one.advertise.as_ref()]);
    let told = [Some(&settings.host), settings.advertise.as_ref()].into_iter().chain(listeners).flatten();
    let mut hosts = ["localhost", "127.0.0.1", "::1"].map(str::to_owned).to_vec();
    for host in told {
        let is_everywhere = host.parse::<std::net::IpAddr>().is_ok_and(|ip| ip.is_unspecified());
        if !is_everywhere && !hosts.contains(host) {
            hosts.push(host.clone());
        }
    }
    hosts
}
