//! A listener's TLS keys, and their reloading at run time (`SslFactory`).

use std::fmt;
use std::sync::Arc;
use std::time::SystemTime;

use klamm_common::NodeId;
use klamm_common::config::is_tls_property;
use klamm_net::tls::rustls::ServerConfig;
use klamm_net::tls::{Error, Stores, Subject, listener_settings, server_config};
use klamm_sorted::SortedMap;
use parking_lot::Mutex;

use crate::config::properties::is_reference;
use crate::config::sasl_config::listener_requires_sasl;
use crate::driver::Driver;

const CLIENT_AUTH: &str = "ssl.client.auth";

type Properties = SortedMap<String, String>;

/// The TLS keys of one listener, for each broker.
pub(super) struct ListenerKeys {
    pub(super) listener: String,
    /// The listener's static properties.
    properties: Properties,
    by_broker: SortedMap<NodeId, Mutex<Current>>,
    /// The generated certificates, which expire according to the cluster's clock.
    #[cfg(feature = "authority")]
    pub(super) generated: Option<super::generated::GeneratedCertificates>,
}

/// A broker's current keys.
struct Current {
    key: Arc<KeyMaterial>,
    /// The broker's config change count at the last check. `None` after a restart, which forces a
    /// reload.
    changes: Option<u64>,
}

/// A loaded keystore and truststore.
pub(super) struct KeyMaterial {
    pub(super) config: Arc<ServerConfig>,
    /// The properties that it was loaded from.
    pub(super) properties: Properties,
    /// The modification times of the keystore and truststore files when they were read.
    modified_times: [Option<SystemTime>; 2],
    /// The certificate's subject.
    subject: Subject,
}

impl fmt::Debug for ListenerKeys {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Keys").field("listener", &self.listener).finish_non_exhaustive()
    }
}

/// Returns whether a property can be changed while a listener is open
/// (`SslConfigs.RECONFIGURABLE_CONFIGS`).
pub(super) fn is_reconfigurable(key: &str) -> bool {
    ["ssl.key.", "ssl.keystore.", "ssl.truststore."].iter().any(|family| key.starts_with(family))
}

impl ListenerKeys {
    pub(super) fn read(config: &Properties, listener: &str, brokers: &[NodeId]) -> Result<Self, Error> {
        let mut properties = listener_settings(config, listener);
        // On a SASL listener, `ssl.client.auth` applies only with the listener's prefix
        // (`ChannelBuilders`).
        let generated = format!("listener.name.{}.{CLIENT_AUTH}", listener.to_lowercase());
        if listener_requires_sasl(config, listener) && !config.contains_key(&generated) {
            properties.remove(CLIENT_AUTH);
        }
        let reference = properties.iter().find(|(key, value)| is_tls_property(key) && is_reference(value));
        if let Some((key, value)) = reference {
            let reason = format!(
                "cannot resolve {value}, because klamm does not support config.providers; set \
                     {key} to the actual value"
            );
            return Err(Error { key: key.clone(), reason });
        }
        let key = Arc::new(KeyMaterial::read(properties.clone())?);
        let current = || Mutex::new(Current { key: key.clone(), changes: Some(0) });
        let by_broker = brokers.iter().map(|broker| (*broker, current())).collect();
        Ok(Self {
            listener: listener.to_owned(),
            properties,
            by_broker,
            #[cfg(feature = "authority")]
            generated: None,
        })
    }

    pub(super) fn reload_on_restart(&self, broker: NodeId) {
        if let Some(current) = self.by_broker.get(&broker) {
            current.lock().changes = None;
        }
        #[cfg(feature = "authority")]
        if let Some(generated) = &self.generated {
            generated.reload_on_restart(broker);
        }
    }

    /// Returns the TLS configuration for a new connection to `broker`.
    pub(super) fn server_config(&self, driver: &Arc<Driver>, broker: NodeId) -> Option<Arc<ServerConfig>> {
        let key = self.current(driver, broker)?;
        #[cfg(feature = "authority")]
        if let Some(generated) = &self.generated {
            return Some(generated.server_config(&key, driver, broker));
        }
        Some(key.config.clone())
    }

    /// Returns a broker's keys after applying any config changes since the last call. If the new
    /// keys are invalid, the old ones are kept.
    pub(super) fn current(&self, driver: &Driver, broker: NodeId) -> Option<Arc<KeyMaterial>> {
        let (changes, dynamic) =
            driver.inspect("keys", |state| state.world.listener_config(broker, &self.listener))?;
        let mut current = self.by_broker.get(&broker)?.lock();
        let before = current.changes.replace(changes);
        if before != Some(changes) {
            let properties = self.with_dynamic(&dynamic);
            let reloaded = match before {
                None => KeyMaterial::read(properties).map_err(|error| error.to_string()).map(Some),
                Some(_) if current.key.is_up_to_date(&properties) => Ok(None),
                Some(_) => current.key.reloaded(properties).map(Some),
            };
            let (broker, listener) = (broker.0, &self.listener);
            match reloaded {
                Ok(None) => {}
                Ok(Some(key)) => {
                    tracing::info!(broker, listener, "reloaded the listener's TLS keys");
                    current.key = Arc::new(key);
                }
                Err(reason) => tracing::error!(
                    broker,
                    listener,
                    reason,
                    "cannot reload the listener's TLS keys; keeping the previous ones"
                ),
            }
        }
        Some(current.key.clone())
    }

    /// Returns the static properties, overridden by the reconfigurable ones in `dynamic`.
    pub(super) fn with_dynamic(&self, dynamic: &Properties) -> Properties {
        let mut properties = self.properties.clone();
        let dynamic = dynamic.iter().filter(|(key, _)| is_reconfigurable(key));
        properties.extend(dynamic.map(|(key, value)| (key.clone(), value.clone())));
        properties
    }
}

impl KeyMaterial {
    fn read(properties: Properties) -> Result<Self, Error> {
        // Take the modification times first, so that a concurrent write causes another reload.
        let modified_times = modified_times(&properties);
        let stores = Stores::read(&properties)?;
        let config = Arc::new(server_config(&properties, &stores)?);
        let leaf = stores.identity.as_ref().and_then(|identity| identity.chain.first());
        let subject =
            leaf.map_or_else(|| Err("the keystore contains no certificate".to_owned()), Subject::parse);
        let subject = subject.map_err(|reason| Error { key: "ssl.keystore.location".to_owned(), reason })?;
        Ok(Self { config, properties, modified_times, subject })
    }

    /// Returns whether reloading from `properties` would give the same keys.
    fn is_up_to_date(&self, properties: &Properties) -> bool {
        self.properties == *properties && self.modified_times == modified_times(properties)
    }

    /// Loads replacement keys for a running listener. The new certificate must keep the identity
    /// that clients know: its distinguished name and subject alternative names.
    pub(super) fn reloaded(&self, properties: Properties) -> Result<Self, String> {
        let is_allowed =
            |key: &str| properties.get(key).is_some_and(|value| value.eq_ignore_ascii_case("true"));
        let [allow_dn_changes, allow_san_changes] =
            ["ssl.allow.dn.changes", "ssl.allow.san.changes"].map(is_allowed);
        let had_trust = self.has_truststore();
        let key = Self::read(properties).map_err(|error| error.to_string())?;
        if !had_trust && key.has_truststore() {
            return Err(
                "Cannot add SSL truststore to an existing listener for which no truststore was configured."
                    .to_owned(),
            );
        }
        let (old, new) = (&self.subject, &key.subject);
        if !allow_dn_changes && !old.name.eq_ignore_ascii_case(&new.name) {
            return Err(format!(
                "Keystore DistinguishedName does not match:  existing={{DN={}}}, new={{DN={}}}",
                old.name, new.name
            ));
        }
        let is_kept = |name: &String| new.alternative_names.contains(name);
        if !allow_san_changes && !old.alternative_names.iter().all(is_kept) {
            return Err(format!(
                "Keystore SubjectAltNames do not match:  existing={{SAN={}}}, new={{SAN={}}}",
                old.alternative_names.join(", "),
                new.alternative_names.join(", ")
            ));
        }
        Ok(key)
    }

    fn has_truststore(&self) -> bool {
        ["ssl.truststore.location", "ssl.truststore.certificates"]
            .iter()
            .any(|key| self.properties.contains_key(*key))
    }
}

/// Returns the modification times of the keystore and truststore, if they are files.
fn modified_times(properties: &Properties) -> [Option<SystemTime>; 2] {
    ["ssl.keystore.location", "ssl.truststore.location"]
        .map(|key| std::fs::metadata(properties.get(key)?).ok()?.modified().ok())
}
