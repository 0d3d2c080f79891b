//! Generates a cluster's certificates with its own CA.

use std::path::Path;
use std::sync::Arc;
use std::time::SystemTime;

use klamm_net::tls::ca::recognize::is_generated_ca;
use klamm_net::tls::ca::{
    CERTIFICATE_FILE, CaError, CertificateAuthority, DEFAULT_VALIDITY_DAYS, IssuedCertificate, KEY_FILE,
    Validity,
};

use crate::check_replaceable;
use crate::config::properties::is_store_property;
use crate::config::sasl_config::User;
use crate::config::secure_mode::{ClientCertificates, SecurityProtocol};
use crate::config::settings::{ServerSettings, StartError};

/// The property for the brokers' certificate chain.
pub(crate) const CERTIFICATE_CHAIN: &str = "ssl.keystore.certificate.chain";
/// The property for the brokers' private key.
pub(crate) const KEYSTORE_KEY: &str = "ssl.keystore.key";
/// The property for the trusted certificates.
pub(crate) const TRUSTED_CERTIFICATES: &str = "ssl.truststore.certificates";
const CLIENT_AUTH: &str = "ssl.client.auth";

/// The generated CA that issued the brokers' certificate, and can reissue it with a different
/// validity period.
#[derive(Debug)]
pub struct GeneratedCa {
    pub(crate) ca: CertificateAuthority,
    /// The host names and addresses by which clients reach the brokers.
    pub(crate) hosts: Vec<String>,
    /// The brokers' initial certificate.
    pub(crate) first: IssuedCertificate,
    /// The time at which the certificates were issued.
    pub(crate) issued_at: SystemTime,
    /// The time at which they expire.
    pub(crate) expires_at: SystemTime,
    /// The validity period of a certificate, in days.
    pub(crate) days: u32,
    /// The first user's certificates.
    pub(crate) client: ClientCertificates,
}

/// Issues a certificate for the brokers and one for each user.
pub(crate) fn issue_certificates(
    settings: &mut ServerSettings,
    protocol: SecurityProtocol,
    dir: Option<&Path>,
    users: &[User],
) -> Result<std::vec::IntoIter<ClientCertificates>, StartError> {
    if !protocol.has_tls() {
        return Ok(Vec::new().into_iter());
    }
    let (now, days) = (SystemTime::now(), DEFAULT_VALIDITY_DAYS);
    let validity = Validity::days(now, days);
    let settings_error = |error: CaError| StartError::Settings(error.to_string());
    let ca = match dir {
        Some(dir) => check_ca_files(dir).and_then(|()| CertificateAuthority::load_or_create(dir, now)),
        None => CertificateAuthority::new(now),
    };
    let ca = ca.map_err(settings_error)?;
    let hosts = hosts(settings);
    let first = ca.issue_server(&hosts, validity).map_err(settings_error)?;
    let trusted = ca.certificate().to_owned();
    let issue = |name: &str| {
        let IssuedCertificate { certificate, key } =
            ca.issue_client(name, validity).map_err(settings_error)?;
        Ok(ClientCertificates { ca_certificate: trusted.clone(), certificate, key })
    };
    let certificates = users.iter().map(|user| issue(&user.name)).collect::<Result<Vec<_>, StartError>>()?;
    let client = certificates.first().cloned().map_or_else(|| issue("klamm"), Ok)?;
    configure_stores(settings, protocol, &first, &trusted);
    settings.generated_ca = Some(Arc::new(GeneratedCa {
        ca,
        hosts,
        first,
        issued_at: now,
        expires_at: validity.until,
        days,
        client,
    }));
    Ok(certificates.into_iter())
}

/// Checks that a directory has a CA's key, or else no certificate of the user that a new CA would
/// replace.
fn check_ca_files(dir: &Path) -> Result<(), CaError> {
    if dir.join(KEY_FILE).exists() {
        return Ok(());
    }
    let path = dir.join(CERTIFICATE_FILE);
    check_replaceable(&path, "a CA certificate", is_generated_ca)
        .map_err(|source| CaError::File { path, source })
}

/// Replaces the keystores and truststores of all listeners. If users authenticate only by
/// certificate, also requires client certificates, unless `ssl.client.auth` is set.
fn configure_stores(
    settings: &mut ServerSettings,
    protocol: SecurityProtocol,
    issued: &IssuedCertificate,
    trusted: &str,
) {
    settings.config.retain(|key, _| !is_store_property(key));
    let listener_key = format!("listener.name.{}.{CLIENT_AUTH}", settings.listener_name.to_lowercase());
    let is_configured = [CLIENT_AUTH, &listener_key].iter().any(|key| settings.config.contains_key(*key));
    if !protocol.has_sasl() && !settings.users.is_empty() && !is_configured {
        settings.config.insert(listener_key, "required".to_owned());
    }
    for (key, value) in [
        ("ssl.keystore.type", "PEM"),
        (CERTIFICATE_CHAIN, &issued.certificate),
        (KEYSTORE_KEY, &issued.key),
        ("ssl.truststore.type", "PEM"),
        (TRUSTED_CERTIFICATES, trusted),
    ] {
        settings.config.insert(key.to_owned(), value.to_owned());
    }
}

/// Returns the host names and addresses by which clients reach the brokers.
fn hosts(settings: &ServerSettings) -> Vec<String> {
    let listeners =
        settings.listeners.iter().flat_map(|listener| [Some(&listener.host), listener.advertise.as_ref()]);
    let configured =
        [Some(&settings.host), settings.advertise.as_ref()].into_iter().chain(listeners).flatten();
    let mut hosts = ["localhost", "127.0.0.1", "::1"].map(str::to_owned).to_vec();
    for host in configured {
        let is_wildcard = host.parse::<std::net::IpAddr>().is_ok_and(|ip| ip.is_unspecified());
        if !is_wildcard && !hosts.contains(host) {
            hosts.push(host.clone());
        }
    }
    hosts
}
