//! Share group configuration: the broker's defaults, overridden by the group's own
//! (`ShareGroupConfigProvider`).

use klamm_common::config::{Key, duration_ms, group_resource as own, share};
use klamm_log::FetchIsolation;
use klamm_metadata::features::SHARE_VERSION;
use klamm_metadata::{ConfigResource, ConfigsImage, MetadataImage};
use klamm_wire::StrBytes;

use super::partition::Limits;
use crate::config::BrokerConfig;

/// The broker-level settings. They do not change while the broker runs.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct ShareConfig {
    limits: Limits,
    /// `group.share.max.share.sessions`
    pub(crate) max_sessions: usize,
}

/// The initial start offset of a new share-partition (`ShareGroupAutoOffsetResetStrategy`).
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum OffsetReset {
    /// At the first record.
    Earliest,
    /// After the last record.
    Latest,
    /// At the first record that is no older than this many milliseconds.
    ByDuration(i64),
}

impl ShareConfig {
    pub(crate) fn new(config: &BrokerConfig) -> Self {
        Self {
            limits: Limits {
                max_in_flight: config.get(share::GROUP_SHARE_PARTITION_MAX_RECORD_LOCKS),
                max_deliveries: i16::try_from(config.get(share::GROUP_SHARE_DELIVERY_COUNT_LIMIT))
                    .unwrap_or(i16::MAX),
                lock_ms: u64::try_from(config.get(share::GROUP_SHARE_RECORD_LOCK_DURATION_MS)).unwrap_or(0),
                renews: true,
                dead_letters: false,
            },
            max_sessions: usize::try_from(config.get(share::GROUP_SHARE_MAX_SHARE_SESSIONS)).unwrap_or(0),
        }
    }

    /// Returns the effective limits of a group.
    pub(crate) fn limits(&self, image: &MetadataImage, group: &StrBytes) -> Limits {
        let configs = &image.configs;
        let number = |key: Key<i32>| {
            group_config(configs, group, key.name()).and_then(|value| value.trim().parse::<i32>().ok())
        };
        let mut limits = self.limits;
        if let Some(value) = number(own::SHARE_PARTITION_MAX_RECORD_LOCKS) {
            limits.max_in_flight = value;
        }
        if let Some(value) = number(own::SHARE_DELIVERY_COUNT_LIMIT).and_then(|v| i16::try_from(v).ok()) {
            limits.max_deliveries = value;
        }
        if let Some(value) = number(own::SHARE_RECORD_LOCK_DURATION_MS).and_then(|v| u64::try_from(v).ok()) {
            limits.lock_ms = value;
        }
        if let Some(value) = group_config(configs, group, own::SHARE_RENEW_ACKNOWLEDGE_ENABLE.name()) {
            limits.renews = !value.trim().eq_ignore_ascii_case("false");
        }
        limits.dead_letters = image.features.level(SHARE_VERSION) >= FIRST_DLQ_SHARE_VERSION
            && dead_letter_topic(configs, group).is_some();
        limits
    }
}

/// The first `share.version` with dead-letter queues (KIP-1191).
const FIRST_DLQ_SHARE_VERSION: i16 = 2;

/// Returns the group's dead-letter queue topic, or `None` if it has none.
pub(super) fn dead_letter_topic(configs: &ConfigsImage, group: &StrBytes) -> Option<StrBytes> {
    let name = group_config(configs, group, own::ERRORS_DEADLETTERQUEUE_TOPIC_NAME.name())?;
    // Kafka trims whitespace from every configuration value.
    match name.trim() {
        "" => None,
        trimmed if trimmed.len() == name.len() => Some(name),
        trimmed => Some(StrBytes::from_string(trimmed.to_owned())),
    }
}

/// Whether dead-letter records include the original key and value, not only the record's position.
pub(super) fn copies_records(configs: &ConfigsImage, group: &StrBytes) -> bool {
    let key = own::ERRORS_DEADLETTERQUEUE_COPY_RECORD_ENABLE.name();
    group_config(configs, group, key).is_some_and(|value| value.trim().eq_ignore_ascii_case("true"))
}

/// Returns the name of the setting that applies to a group: its own key if that is set, or else the
/// broker's.
pub(super) fn applied_key(
    configs: &ConfigsImage,
    group: &StrBytes,
    own: Key<i32>,
    broker: Key<i32>,
) -> &'static str {
    if group_config(configs, group, own.name()).is_some() { own.name() } else { broker.name() }
}

/// Returns a group-level configuration value.
fn group_config(configs: &ConfigsImage, group: &StrBytes, key: &str) -> Option<StrBytes> {
    configs.value(&ConfigResource::group(group.clone()), key).cloned()
}

/// Returns the group's `share.isolation.level`.
pub(crate) fn isolation(configs: &ConfigsImage, group: &StrBytes) -> FetchIsolation {
    match group_config(configs, group, own::SHARE_ISOLATION_LEVEL.name()).as_deref() {
        Some("read_committed") => FetchIsolation::TxnCommitted,
        _ => FetchIsolation::HighWatermark,
    }
}

/// Returns the group's `share.auto.offset.reset`.
pub(super) fn offset_reset(configs: &ConfigsImage, group: &StrBytes) -> OffsetReset {
    match group_config(configs, group, own::SHARE_AUTO_OFFSET_RESET.name()).as_deref() {
        Some("earliest") => OffsetReset::Earliest,
        Some(text) => text
            .strip_prefix("by_duration:")
            .and_then(duration_ms)
            .map_or(OffsetReset::Latest, OffsetReset::ByDuration),
        None => OffsetReset::Latest,
    }
}
