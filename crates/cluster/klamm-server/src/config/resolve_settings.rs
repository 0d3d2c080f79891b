//! Derives the properties, legacy behaviors, node ids and limits from a server's settings.

use std::time::Duration;

use klamm_common::config::{self, validate_enforceable, validate_static_broker_config};
use klamm_common::secrets::is_secret_config;
use klamm_common::{LegacyBehaviors, NodeId};
use klamm_sorted::SortedMap;
use klamm_wire::release::UnknownRelease;
use klamm_wire::{KafkaVersion, StrBytes};
use klamm_world::BrokerSpec;

use crate::config::settings::{ServerSettings, StartError};
use crate::net::connection::Limits;
use crate::net::endpoint::BrokerEndpoint;

/// Returns the user's server properties, on top of the defaults for a cluster of this size.
pub(crate) fn properties(
    settings: &ServerSettings,
    release: KafkaVersion,
) -> Result<SortedMap<String, String>, StartError> {
    for (key, value) in &settings.config {
        validate_static_broker_config(release, key, value).map_err(|error| {
            StartError::Settings(match validate_static_broker_config(KafkaVersion::V3_9, key, value) {
                Ok(()) => format!("{error}; raise it, or select Kafka 3.9 or older (--kafka-version 3.9)"),
                Err(_) => error.to_string(),
            })
        })?;
        validate_enforceable(key, value).map_err(|error| StartError::Settings(error.to_string()))?;
    }
    let mut properties: SortedMap<_, _> = config::defaults_for_cluster_size(usize::from(settings.brokers))
        .into_iter()
        .map(|(key, value)| (key.to_owned(), value))
        .collect();
    properties.extend(settings.config.iter().map(|(key, value)| (key.clone(), value.clone())));
    Ok(properties)
}

/// Hides the listeners' private keys and passwords from the world, which does not handle TLS.
pub(crate) fn hide_tls_secrets(properties: &mut SortedMap<String, String>) {
    for (_, value) in
        properties.iter_mut().filter(|(name, _)| config::is_tls_property(name) && is_secret_config(name))
    {
        "[hidden]".clone_into(value);
    }
}

/// Returns the Kafka release and its legacy behaviors, with the user's overrides applied.
pub(crate) fn profile(settings: &ServerSettings) -> Result<(KafkaVersion, LegacyBehaviors), StartError> {
    let invalid = |error: &dyn std::error::Error| StartError::Settings(error.to_string());
    let version = match settings.kafka_version.as_deref() {
        None => KafkaVersion::NEWEST,
        Some(text) => text.parse().map_err(|error: UnknownRelease| invalid(&error))?,
    };
    let mut legacy = LegacyBehaviors::of(version);
    for text in &settings.legacy_behaviors {
        legacy.set(text).map_err(|error| invalid(&error))?;
    }
    Ok((version, legacy))
}

pub(crate) fn broker_specs(settings: &ServerSettings, endpoints: &[BrokerEndpoint]) -> Vec<BrokerSpec> {
    let racks = settings.racks.iter().map(|rack| (!rack.is_empty()).then(|| StrBytes::from(rack.clone())));
    endpoints
        .iter()
        .zip(racks.chain(std::iter::repeat(None)))
        .map(|(endpoint, rack)| BrokerSpec {
            node: NodeId(endpoint.id),
            host: StrBytes::from(endpoint.host.clone()),
            port: endpoint.port,
            rack,
        })
        .collect()
}

pub(crate) fn limits(properties: &SortedMap<String, String>, release: KafkaVersion) -> Limits {
    Limits {
        max_request: number(properties, "socket.request.max.bytes")
            .and_then(|bytes| usize::try_from(bytes).ok())
            .unwrap_or(100 << 20),
        max_sasl_receive: number(properties, "sasl.server.max.receive.size")
            .and_then(|bytes| usize::try_from(bytes).ok())
            .unwrap_or(512 << 10),
        max_idle: number(properties, "connections.max.idle.ms").map(Duration::from_millis),
        release,
        is_controller: false,
    }
}

/// Returns a numeric broker property or its default, or `None` if it is negative.
pub(crate) fn number(properties: &SortedMap<String, String>, key: &str) -> Option<u64> {
    let value = properties.get(key).map(String::as_str);
    value.or_else(|| config::broker_key(key)?.default)?.parse().ok()
}
