//! Certificates from the cluster's generated CA, which expire according to the cluster's clock.
//!
//! Clients validate certificates against their own clock. A broker whose clock was advanced
//! therefore presents a certificate that is backdated by the same amount. A restarted broker gets a
//! new certificate. Client certificates are validated against the cluster's time.

use std::fmt;
use std::sync::Arc;
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use klamm_common::{NodeId, Timestamp};
use klamm_net::tls::ca::{IssuedCertificate, Validity};
use klamm_net::tls::rustls::ServerConfig;
use klamm_net::tls::rustls::pki_types::UnixTime;
use klamm_net::tls::rustls::time_provider::TimeProvider;
use klamm_net::tls::{Stores, server_config};
use klamm_sorted::SortedMap;
use parking_lot::Mutex;

use super::fault::InvalidCertificates;
use super::keys::KeyMaterial;
use crate::config::certificates::{CERTIFICATE_CHAIN, GeneratedCa, KEYSTORE_KEY, TRUSTED_CERTIFICATES};
use crate::driver::Driver;

/// Certificate dates within this tolerance need no adjustment.
const TOLERANCE: Duration = Duration::from_secs(60 * 60);

/// The generated certificates that the brokers present on one listener.
pub(super) struct GeneratedCertificates {
    ca: Arc<GeneratedCa>,
    by_broker: Mutex<SortedMap<NodeId, BrokerCertificate>>,
    faulty: InvalidCertificates,
}

/// The certificate that one broker presents.
#[derive(Default)]
struct BrokerCertificate {
    /// The cluster time at which the broker got its certificate. `None` after a restart.
    since: Option<Timestamp>,
    /// The redated certificate, with its expiry on the clients' clock.
    redated: Option<(SystemTime, Arc<ServerConfig>)>,
}

/// A fixed time for validating client certificates.
#[derive(Debug)]
struct FixedTime(UnixTime);

impl TimeProvider for FixedTime {
    fn current_time(&self) -> Option<UnixTime> {
        Some(self.0)
    }
}

impl fmt::Debug for GeneratedCertificates {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Own").finish_non_exhaustive()
    }
}

impl GeneratedCertificates {
    pub(super) fn new(ca: Arc<GeneratedCa>, brokers: impl Iterator<Item = NodeId>) -> Self {
        let first = |broker| (broker, BrokerCertificate { since: Some(Timestamp(0)), redated: None });
        Self {
            ca,
            by_broker: Mutex::new(brokers.map(first).collect()),
            faulty: InvalidCertificates::default(),
        }
    }

    /// Gives a restarted broker a new certificate.
    pub(super) fn reload_on_restart(&self, broker: NodeId) {
        self.by_broker.lock().insert(broker, BrokerCertificate::default());
    }

    /// Returns the TLS configuration for a client that connects now to a broker with the keys
    /// `key`.
    pub(super) fn server_config(
        &self,
        key: &KeyMaterial,
        driver: &Arc<Driver>,
        broker: NodeId,
    ) -> Arc<ServerConfig> {
        let (now, certificate_fault) =
            driver.with("certificate", |state| (state.current_time(), state.world.wrong_certificate(broker)));
        let mut replacement = None;
        if key.properties.get(CERTIFICATE_CHAIN) == Some(&self.ca.first.certificate) {
            let built = match certificate_fault {
                Some(fault) => self.faulty.server_config(key, &self.ca, fault, driver).map(Some),
                None => self.redated(key, now, broker),
            };
            replacement = built.unwrap_or_else(|reason| {
                tracing::error!(
                    broker = broker.0,
                    reason,
                    "cannot issue a certificate; presenting the broker's initial one"
                );
                None
            });
        }
        self.with_cluster_time(now, key, replacement.unwrap_or_else(|| key.config.clone()))
    }

    /// Returns the broker's certificate with its dates adjusted to the cluster's clock, or `None`
    /// if the initial dates are still correct.
    fn redated(
        &self,
        key: &KeyMaterial,
        now: Timestamp,
        broker: NodeId,
    ) -> Result<Option<Arc<ServerConfig>>, String> {
        let mut all = self.by_broker.lock();
        let Some(certificate) = all.get_mut(&broker) else { return Ok(None) };
        let age = now.since(*certificate.since.get_or_insert(now));
        let Some(issued_at) = SystemTime::now().checked_sub(age) else { return Ok(None) };
        let validity = Validity::days(issued_at, self.ca.days);
        let is_near = |until: SystemTime| {
            until.duration_since(validity.until).unwrap_or_else(|error| error.duration()) < TOLERANCE
        };
        if let Some((until, config)) = &certificate.redated
            && is_near(*until)
        {
            return Ok(Some(config.clone()));
        }
        if is_near(self.ca.expires_at) {
            return Ok(None);
        }
        let GeneratedCa { ca, hosts, .. } = &*self.ca;
        let issued = ca.issue_server(hosts, validity).map_err(|error| error.to_string())?;
        let config = Arc::new(config_with_certificate(key, issued)?);
        certificate.redated = Some((validity.until, config.clone()));
        Ok(Some(config))
    }

    /// Validates client certificates against the cluster's clock, if the generated CA is the
    /// trusted one.
    fn with_cluster_time(
        &self,
        now: Timestamp,
        key: &KeyMaterial,
        config: Arc<ServerConfig>,
    ) -> Arc<ServerConfig> {
        let now = self.ca.issued_at + now.since(Timestamp::ZERO);
        let is_ahead = now.duration_since(SystemTime::now()).is_ok_and(|ahead| ahead > TOLERANCE);
        if !is_ahead
            || key
                .properties
                .get(TRUSTED_CERTIFICATES)
                .is_none_or(|trusted| trusted != self.ca.ca.certificate())
        {
            return config;
        }
        let now = UnixTime::since_unix_epoch(now.duration_since(UNIX_EPOCH).unwrap_or_default());
        let mut config = ServerConfig::clone(&config);
        config.time_provider = Arc::new(FixedTime(now));
        Arc::new(config)
    }
}

/// Builds a TLS configuration like that of `key`, but with a different certificate.
pub(super) fn config_with_certificate(
    key: &KeyMaterial,
    IssuedCertificate { certificate, key: secret }: IssuedCertificate,
) -> Result<ServerConfig, String> {
    let mut properties = key.properties.clone();
    properties.insert(CERTIFICATE_CHAIN.to_owned(), certificate);
    properties.insert(KEYSTORE_KEY.to_owned(), secret);
    let stores = Stores::read(&properties).map_err(|error| error.to_string())?;
    server_config(&properties, &stores).map_err(|error| error.to_string())
}
