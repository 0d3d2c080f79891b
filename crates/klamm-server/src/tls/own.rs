//! Certificates from the cluster's generated CA, which expire according to the cluster's clock.
//!
//! Clients validate certificates against their own clock. A broker whose clock was advanced
//! therefore presents a certificate that is backdated by the same amount. A restarted broker gets a
//! new certificate. Client certificates are validated against the cluster's time.

use std::fmt;
use std::sync::Arc;
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use klamm_node::{NodeId, Timestamp};
use klamm_sorted::SortedMap;
use klamm_tls::authority::{Issued, Validity};
use klamm_tls::rustls::ServerConfig;
use klamm_tls::rustls::pki_types::UnixTime;
use klamm_tls::rustls::time_provider::TimeProvider;
use klamm_tls::{Stores, server_config};
use parking_lot::Mutex;

use super::keys::Key;
use super::wrong::Made;
use crate::certificates::{CHAIN, KEY, OwnAuthority, TRUSTED};
use crate::driver::Driver;

/// Certificate dates within this tolerance need no adjustment.
const NEAR: Duration = Duration::from_secs(60 * 60);

/// The generated certificates that the brokers present on one listener.
pub(super) struct Own {
    authority: Arc<OwnAuthority>,
    by_broker: Mutex<SortedMap<NodeId, Shown>>,
    wrong: Made,
}

/// The certificate that one broker presents.
#[derive(Default)]
struct Shown {
    /// The cluster time at which the broker got its certificate. `None` after a restart.
    since: Option<Timestamp>,
    /// The redated certificate, with its expiry on the clients' clock.
    dated: Option<(SystemTime, Arc<ServerConfig>)>,
}

/// A fixed time for validating client certificates.
#[derive(Debug)]
struct Now(UnixTime);

impl TimeProvider for Now {
    fn current_time(&self) -> Option<UnixTime> {
        Some(self.0)
    }
}

impl fmt::Debug for Own {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Own").finish_non_exhaustive()
    }
}

impl Own {
    pub(super) fn new(authority: Arc<OwnAuthority>, brokers: impl Iterator<Item = NodeId>) -> Self {
        let first = |broker| (broker, Shown { since: Some(Timestamp(0)), dated: None });
        Self { authority, by_broker: Mutex::new(brokers.map(first).collect()), wrong: Made::default() }
    }

    /// Gives a restarted broker a new certificate.
    pub(super) fn start_again(&self, broker: NodeId) {
        self.by_broker.lock().insert(broker, Shown::default());
    }

    /// Returns the TLS configuration for a client that connects now to a broker with the keys
    /// `key`.
    pub(super) fn shown(&self, key: &Key, driver: &Arc<Driver>, broker: NodeId) -> Arc<ServerConfig> {
        let (now, wrong) =
            driver.with("certificate", |state| (state.present(), state.world.wrong_certificate(broker)));
        let mut instead = None;
        if key.properties.get(CHAIN) == Some(&self.authority.first.certificate) {
            let made = match wrong {
                Some(fault) => self.wrong.instead_of(key, &self.authority, fault, driver).map(Some),
                None => self.dated(key, now, broker),
            };
            instead = made.unwrap_or_else(|why| {
                tracing::error!(
                    broker = broker.0,
                    why,
                    "cannot issue a certificate; presenting the broker's initial one"
                );
                None
            });
        }
        self.at(now, key, instead.unwrap_or_else(|| key.config.clone()))
    }

    /// Returns the broker's certificate with its dates adjusted to the cluster's clock, or `None`
    /// if the initial dates are still correct.
    fn dated(&self, key: &Key, now: Timestamp, broker: NodeId) -> Result<Option<Arc<ServerConfig>>, String> {
        let mut all = self.by_broker.lock();
        let Some(shown) = all.get_mut(&broker) else { return Ok(None) };
        let age = now.since(*shown.since.get_or_insert(now));
        let Some(begun) = SystemTime::now().checked_sub(age) else { return Ok(None) };
        let validity = Validity::days(begun, self.authority.days);
        let is_near = |until: SystemTime| {
            until.duration_since(validity.until).unwrap_or_else(|error| error.duration()) < NEAR
        };
        if let Some((until, config)) = &shown.dated
            && is_near(*until)
        {
            return Ok(Some(config.clone()));
        }
        if is_near(self.authority.until) {
            return Ok(None);
        }
        let OwnAuthority { authority, hosts, .. } = &*self.authority;
        let issued = authority.server(hosts, validity).map_err(|error| error.to_string())?;
        let config = Arc::new(with(key, issued)?);
        shown.dated = Some((validity.until, config.clone()));
        Ok(Some(config))
    }

    /// Validates client certificates against the cluster's clock, if the generated CA is the
    /// trusted one.
    fn at(&self, now: Timestamp, key: &Key, config: Arc<ServerConfig>) -> Arc<ServerConfig> {
        let now = self.authority.begun + now.since(Timestamp::ZERO);
        let is_ahead = now.duration_since(SystemTime::now()).is_ok_and(|ahead| ahead > NEAR);
        if !is_ahead
            || key.properties.get(TRUSTED).is_none_or(|own| own != self.authority.authority.certificate())
        {
            return config;
        }
        let now = UnixTime::since_unix_epoch(now.duration_since(UNIX_EPOCH).unwrap_or_default());
        let mut config = ServerConfig::clone(&config);
        config.time_provider = Arc::new(Now(now));
        Arc::new(config)
    }
}

/// Builds a TLS configuration like that of `key`, but with a different certificate.
pub(super) fn with(key: &Key, Issued { certificate, key: secret }: Issued) -> Result<ServerConfig, String> {
    let mut properties = key.properties.clone();
    properties.insert(CHAIN.to_owned(), certificate);
    properties.insert(KEY.to_owned(), secret);
    let stores = Stores::read(&properties).map_err(|error| error.to_string())?;
    server_config(&properties, &stores).map_err(|error| error.to_string())
}
