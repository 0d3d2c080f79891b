//! The keys of all TLS listeners.

use std::sync::Arc;

use klamm_common::NodeId;
use klamm_net::tls::Subject;
use klamm_sorted::SortedMap;
use klamm_wire::messages::incremental_alter_configs_request::AlterableConfig;
use klamm_wire::{Request, StrBytes};
use klamm_world::ClientRequest;
use tokio::net::TcpStream;

use super::gate::HandshakeGate;
use super::keys::{ListenerKeys, is_reconfigurable};
use super::reload_error::ReloadError;
use super::stream::TlsStream;
use crate::config::properties::is_store_property;
use crate::config::settings::StartError;
use crate::driver::Driver;
use crate::net::connection::Limits;

/// The `ConfigResource.Type` id of a broker.
pub(super) const BROKER_RESOURCE: i8 = 4;
const DELETE_OPERATION: i8 = 1;
/// The alternatives to fixing a listener's keystore or truststore.
const STORE_REMEDY: &str = "; alternatively, generate certificates with the secure option (ssl or sasl_ssl), \
    or turn TLS off for this listener in listener.security.protocol.map";

/// The keys of all TLS listeners.
#[derive(Debug, Default)]
pub(crate) struct Keyring(Vec<ListenerKeys>);

impl Keyring {
    /// Loads the keys of the given listeners for these brokers.
    ///
    /// # Errors
    ///
    /// Returns an error if the keys are missing or invalid.
    pub(crate) fn read(
        config: &SortedMap<String, String>,
        listeners: &[&str],
        brokers: &[NodeId],
    ) -> Result<Self, StartError> {
        let read = |listener: &&str| {
            ListenerKeys::read(config, listener, brokers).map_err(|error| {
                let remedy = if is_store_property(&error.key) { STORE_REMEDY } else { "" };
                StartError::Settings(format!("listener {listener} uses TLS: {error}{remedy}"))
            })
        };
        listeners.iter().map(read).collect::<Result<_, _>>().map(Self)
    }

    /// Makes the certificates issued by `ca` expire according to the cluster's clock.
    #[cfg(feature = "authority")]
    pub(crate) fn follow_cluster_clock(
        &mut self,
        ca: &Arc<crate::config::certificates::GeneratedCa>,
        brokers: &[NodeId],
    ) {
        for keys in &mut self.0 {
            keys.generated =
                Some(super::generated::GeneratedCertificates::new(ca.clone(), brokers.iter().copied()));
        }
    }

    /// Performs the TLS handshake with a client. Also returns the distinguished name of the
    /// client's certificate, if it presented one.
    ///
    /// # Errors
    ///
    /// Returns a human-readable reason if the handshake fails.
    pub(crate) async fn handshake(
        &self,
        driver: &Arc<Driver>,
        (broker, listener): (NodeId, &str),
        socket: TcpStream,
        limits: Limits,
    ) -> Result<(TlsStream, Option<StrBytes>), String> {
        let keys = self.0.iter().find(|keys| keys.listener == listener).ok_or("the listener has no keys")?;
        let config = keys.server_config(driver, broker).ok_or("the broker is down")?;
        let stream =
            TlsStream::accept(socket, config, limits.max_idle, HandshakeGate::new(driver, broker)).await?;
        let presented = stream.session().peer_certificates().and_then(<[_]>::first);
        let subject = presented.map(Subject::parse).transpose()?;
        Ok((stream, subject.map(|subject| subject.name.into())))
    }

    /// Reloads a broker's keys when it restarts.
    pub(crate) fn reload_on_restart(&self, broker: NodeId) {
        for keys in &self.0 {
            keys.reload_on_restart(broker);
        }
    }

    /// Returns whether a request may change keystores, so that it must go through
    /// [`Self::validate_configs`].
    pub(crate) fn may_reload(&self, request: &ClientRequest) -> bool {
        let alters =
            matches!(request.request, Request::IncrementalAlterConfigs(_) | Request::AlterConfigs(_));
        alters && !self.0.is_empty()
    }

    /// Validates the keystores that a request sets for a broker, as a Kafka broker does before
    /// forwarding it. Invalid changes are removed from the request and returned as errors for the
    /// response. Reads files.
    pub(crate) fn validate_configs(
        &self,
        driver: &Driver,
        broker: NodeId,
        request: &mut ClientRequest,
    ) -> Vec<ReloadError> {
        let (correlation_id, name) = (request.correlation_id, StrBytes::from(broker.0.to_string()));
        let is_this_broker = |kind: i8, resource: &StrBytes| kind == BROKER_RESOURCE && *resource == name;
        let mut errors = Vec::new();
        let mut reject = |index: usize, reason: String| {
            errors.push(ReloadError { correlation_id, broker: name.clone(), index, reason });
        };
        match &mut request.request {
            Request::IncrementalAlterConfigs(alteration) => {
                for (index, resource) in alteration.resources.iter_mut().enumerate() {
                    let value = |config: &AlterableConfig| {
                        config.value.clone().filter(|_| config.config_operation != DELETE_OPERATION)
                    };
                    let changes = resource.configs.iter().map(|config| (config.name.clone(), value(config)));
                    if is_this_broker(resource.resource_type, &resource.resource_name)
                        && let Err(reason) =
                            self.validate(driver, broker, &changes.collect::<Vec<_>>(), false)
                    {
                        resource.configs.clear();
                        reject(index, reason);
                    }
                }
            }
            Request::AlterConfigs(alteration) => {
                let mut indexes = 0..;
                alteration.resources.retain(|resource| {
                    let index = indexes.next().unwrap_or_default();
                    let all =
                        resource.configs.iter().map(|config| (config.name.clone(), config.value.clone()));
                    if is_this_broker(resource.resource_type, &resource.resource_name)
                        && let Err(reason) = self.validate(driver, broker, &all.collect::<Vec<_>>(), true)
                    {
                        reject(index, reason);
                        return false;
                    }
                    true
                });
            }
            _ => {}
        }
        errors
    }

    /// Validates a broker's new configs. `replaces` means that they replace all of its dynamic
    /// configs.
    fn validate(
        &self,
        driver: &Driver,
        broker: NodeId,
        configs: &[(StrBytes, Option<StrBytes>)],
        replaces: bool,
    ) -> Result<(), String> {
        self.0.iter().try_for_each(|keys| validate(keys, driver, broker, configs, replaces))
    }
}

/// Validates the new configs for one listener.
fn validate(
    keys: &ListenerKeys,
    driver: &Driver,
    broker: NodeId,
    configs: &[(StrBytes, Option<StrBytes>)],
    replaces: bool,
) -> Result<(), String> {
    let prefix = format!("listener.name.{}.", keys.listener.to_lowercase());
    let set = driver.inspect("keys", |state| state.world.listener_config(broker, &keys.listener));
    let Some((_, mut set)) = set else { return Ok(()) };
    let mut is_changed = false;
    if replaces {
        is_changed = set.keys().any(|key| is_reconfigurable(key));
        set.clear();
    }
    for (name, value) in configs {
        let Some(key) = name.strip_prefix(&prefix).filter(|key| is_reconfigurable(key)) else { continue };
        is_changed = true;
        match value {
            Some(value) => drop(set.insert(key.to_owned(), value.to_string())),
            None => drop(set.remove(key)),
        }
    }
    let current = if is_changed { keys.current(driver, broker) } else { None };
    current.map_or(Ok(()), |current| current.reloaded(keys.with_dynamic(&set)).map(drop))
}
