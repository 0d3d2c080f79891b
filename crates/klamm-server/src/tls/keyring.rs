//! The keys of all TLS listeners.

use std::sync::Arc;

use klamm_node::NodeId;
use klamm_sorted::SortedMap;
use klamm_tls::Subject;
use klamm_wire::messages::incremental_alter_configs_request::AlterableConfig;
use klamm_wire::{Request, StrBytes};
use klamm_world::ClientRequest;
use tokio::net::TcpStream;

use super::keys::{Keys, is_renewable};
use super::refused::Refused;
use super::stream::TlsStream;
use crate::connection::Limits;
use crate::driver::Driver;
use crate::settings::StartError;

/// The `ConfigResource.Type` id of a broker.
pub(super) const BROKER: i8 = 4;
const DELETE: i8 = 1;

/// The keys of all TLS listeners.
#[derive(Debug, Default)]
pub(crate) struct Keyring(Vec<Keys>);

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
            Keys::read(config, listener, brokers)
                .map_err(|error| StartError::Settings(format!("listener {listener} uses TLS: {error}")))
        };
        listeners.iter().map(read).collect::<Result<_, _>>().map(Self)
    }

    /// Makes the certificates issued by `ca` expire according to the cluster's clock.
    #[cfg(feature = "authority")]
    pub(crate) fn age(&mut self, authority: &Arc<crate::certificates::OwnAuthority>, brokers: &[NodeId]) {
        for keys in &mut self.0 {
            keys.own = Some(super::own::Own::new(authority.clone(), brokers.iter().copied()));
        }
    }

    /// Performs the TLS handshake with a client. Also returns the distinguished name of the
    /// client's certificate, if it presented one.
    ///
    /// # Errors
    ///
    /// Returns a human-readable reason if the handshake fails.
    pub(crate) async fn welcome(
        &self,
        driver: &Arc<Driver>,
        (broker, listener): (NodeId, &str),
        socket: TcpStream,
        limits: Limits,
    ) -> Result<(TlsStream, Option<StrBytes>), String> {
        let keys = self.0.iter().find(|keys| keys.listener == listener).ok_or("the listener has no keys")?;
        let config = keys.shown(driver, broker).ok_or("the broker is down")?;
        let stream = TlsStream::accept(socket, config, limits.max_idle).await?;
        let shown = stream.session().peer_certificates().and_then(<[_]>::first);
        let subject = shown.map(Subject::of).transpose()?;
        Ok((stream, subject.map(|subject| subject.name.into())))
    }

    /// Reloads a broker's keys when it restarts.
    pub(crate) fn start_again(&self, broker: NodeId) {
        for keys in &self.0 {
            keys.start_again(broker);
        }
    }

    /// Returns whether a request may change keystores, so that it must go through
    /// [`Self::validate_configs`].
    pub(crate) fn may_be_renewed(&self, request: &ClientRequest) -> bool {
        let alters =
            matches!(request.request, Request::IncrementalAlterConfigs(_) | Request::AlterConfigs(_));
        alters && !self.0.is_empty()
    }

    /// Validates the keystores that a request sets for a broker, as a Kafka broker does before
    /// forwarding it. Invalid changes are removed from the request and returned as errors for the
    /// response. Reads files.
    pub(crate) fn check(&self, driver: &Driver, broker: NodeId, request: &mut ClientRequest) -> Vec<Refused> {
        let (correlation_id, name) = (request.correlation_id, StrBytes::from(broker.0.to_string()));
        let is_its = |kind: i8, resource: &StrBytes| kind == BROKER && *resource == name;
        let mut refused = Vec::new();
        let mut refuse = |at: usize, why: String| {
            refused.push(Refused { correlation_id, broker: name.clone(), at, why });
        };
        match &mut request.request {
            Request::IncrementalAlterConfigs(alteration) => {
                for (at, resource) in alteration.resources.iter_mut().enumerate() {
                    let value = |config: &AlterableConfig| {
                        config.value.clone().filter(|_| config.config_operation != DELETE)
                    };
                    let changes = resource.configs.iter().map(|config| (config.name.clone(), value(config)));
                    if is_its(resource.resource_type, &resource.resource_name)
                        && let Err(why) = self.try_out(driver, broker, &changes.collect::<Vec<_>>(), false)
                    {
                        resource.configs.clear();
                        refuse(at, why);
                    }
                }
            }
            Request::AlterConfigs(alteration) => {
                let mut places = 0..;
                alteration.resources.retain(|resource| {
                    let at = places.next().unwrap_or_default();
                    let all =
                        resource.configs.iter().map(|config| (config.name.clone(), config.value.clone()));
                    if is_its(resource.resource_type, &resource.resource_name)
                        && let Err(why) = self.try_out(driver, broker, &all.collect::<Vec<_>>(), true)
                    {
                        refuse(at, why);
                        return false;
                    }
                    true
                });
            }
            _ => {}
        }
        refused
    }

    /// Validates a broker's new configs. `replaces` means that they replace all of its dynamic
    /// configs.
    fn try_out(
        &self,
        driver: &Driver,
        broker: NodeId,
        configs: &[(StrBytes, Option<StrBytes>)],
        replaces: bool,
    ) -> Result<(), String> {
        self.0.iter().try_for_each(|keys| try_out(keys, driver, broker, configs, replaces))
    }
}

/// Validates the new configs for one listener.
fn try_out(
    keys: &Keys,
    driver: &Driver,
    broker: NodeId,
    configs: &[(StrBytes, Option<StrBytes>)],
    replaces: bool,
) -> Result<(), String> {
    let prefix = format!("listener.name.{}.", keys.listener.to_lowercase());
    let set = driver.look("keys", |state| state.world.listener_config(broker, &keys.listener));
    let Some((_, mut set)) = set else { return Ok(()) };
    let mut is_renewed = false;
    if replaces {
        is_renewed = set.keys().any(|key| is_renewable(key));
        set.clear();
    }
    for (name, value) in configs {
        let Some(key) = name.strip_prefix(&prefix).filter(|key| is_renewable(key)) else { continue };
        is_renewed = true;
        match value {
            Some(value) => drop(set.insert(key.to_owned(), value.to_string())),
            None => drop(set.remove(key)),
        }
    }
    let now = if is_renewed { keys.now(driver, broker) } else { None };
    now.map_or(Ok(()), |now| now.renewed(keys.with(&set)).map(drop))
}
