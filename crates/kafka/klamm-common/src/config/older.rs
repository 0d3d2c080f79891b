//! The configuration keys and values that only older Kafka releases accept.

use klamm_wire::KafkaVersion;

use super::{ConfigKey, ConfigKind, Importance, Scope, Valid, find, topic_key};

/// Minimum values of older releases, as (key, first release with a higher minimum, minimum).
pub static OLDER_MINIMUMS: &[(&str, KafkaVersion, i64)] =
    &[("log.segment.bytes", KafkaVersion::V4_0, 14), ("segment.bytes", KafkaVersion::V4_1, 14)];

/// The predecessor of `message.timestamp.before.max.ms` and `message.timestamp.after.max.ms`.
pub(super) const TIMESTAMP_DIFFERENCE_MAX_MS: &str = "message.timestamp.difference.max.ms";

/// The topic keys that Kafka 4.0 removed, sorted by name. They are described only if they are set.
pub static REMOVED_TOPIC_KEYS: &[ConfigKey] = &[
    removed(
        "message.downconversion.enable",
        ConfigKind::Boolean,
        "true",
        Valid::Any,
        "Has no effect, because klamm does not support message formats 0 and 1.",
    ),
    removed(
        "message.format.version",
        ConfigKind::String,
        "3.0-IV1",
        Valid::NonEmpty,
        "Has no effect, as in Kafka 3.0 and later.",
    ),
    removed(
        TIMESTAMP_DIFFERENCE_MAX_MS,
        ConfigKind::Long,
        "9223372036854775807",
        Valid::AtLeast(0),
        "The default for `message.timestamp.before.max.ms` and `message.timestamp.after.max.ms`.",
    ),
];

const fn removed(
    name: &'static str,
    kind: ConfigKind,
    default: &'static str,
    valid: Valid,
    doc: &'static str,
) -> ConfigKey {
    let (importance, scope) = (Importance::Low, Scope::ClusterWide);
    ConfigKey {
        name,
        kind,
        default: Some(default),
        valid,
        importance,
        scope,
        synonyms: &[],
        internal: true,
        doc,
    }
}

/// Returns the definition of a topic key that exists in `release`.
pub fn topic_key_of(release: KafkaVersion, name: &str) -> Option<&'static ConfigKey> {
    topic_key(name).or_else(|| find(REMOVED_TOPIC_KEYS, name).filter(|_| release < KafkaVersion::V4_0))
}

impl ConfigKey {
    /// Returns this key with the valid values of `release`.
    #[must_use]
    pub fn in_release(&self, release: KafkaVersion) -> Self {
        let older = OLDER_MINIMUMS.iter().find(|(name, since, _)| release < *since && *name == self.name);
        Self { valid: older.map_or(self.valid, |(.., minimum)| Valid::AtLeast(*minimum)), ..*self }
    }
}

#[cfg(test)]
mod tests {
    use klamm_sorted::SortedMap;

    use super::*;
    use crate::config::{BrokerConfig, topic, validate_topic_configs};

    fn map(entries: &[(&str, &str)]) -> SortedMap<String, String> {
        entries.iter().map(|(key, value)| ((*key).to_owned(), (*value).to_owned())).collect()
    }

    fn validate(release: KafkaVersion, entries: &[(&str, &str)]) -> Result<(), String> {
        let broker = BrokerConfig::for_release(release, [].into()).unwrap();
        validate_topic_configs(&broker, &[].into(), &map(entries)).map_err(|error| error.to_string())
    }

    #[test]
    fn small_segments_are_valid_only_in_older_releases() {
        assert_eq!(validate(KafkaVersion::V4_0, &[("segment.bytes", "200")]), Ok(()));
        assert!(validate(KafkaVersion::V4_0, &[("segment.bytes", "13")]).unwrap_err().ends_with("least 14"));
        let error = validate(KafkaVersion::V4_1, &[("segment.bytes", "200")]).unwrap_err();
        assert!(error.ends_with("at least 1048576"), "{error}");

        let small = map(&[("log.segment.bytes", "300")]);
        assert!(BrokerConfig::for_release(KafkaVersion::V4_0, small.clone()).is_err());
        let broker = BrokerConfig::for_release(KafkaVersion::V3_9, small).unwrap();
        assert_eq!(broker.topic(&[].into()).get(topic::SEGMENT_BYTES), 300);
        assert_eq!(broker.topic(&map(&[("segment.bytes", "200")])).get(topic::SEGMENT_BYTES), 200);
    }

    #[test]
    fn removed_topic_keys_are_valid_only_before_kafka_4() {
        assert!(REMOVED_TOPIC_KEYS.is_sorted_by_key(|key| key.name));
        for key in REMOVED_TOPIC_KEYS {
            let entries = [(key.name, key.default.unwrap())];
            assert_eq!(validate(KafkaVersion::V3_9, &entries), Ok(()));
            assert_eq!(
                validate(KafkaVersion::V4_0, &entries),
                Err(format!("Unknown topic config name: {}", key.name))
            );
        }
    }

    #[test]
    fn timestamp_difference_is_the_default_for_both_directions() {
        let broker = BrokerConfig::for_release(KafkaVersion::V3_9, [].into()).unwrap();
        let overrides = map(&[(TIMESTAMP_DIFFERENCE_MAX_MS, "5"), ("message.timestamp.after.max.ms", "7")]);
        let topic = broker.topic(&overrides);
        assert_eq!(topic.get(topic::MESSAGE_TIMESTAMP_BEFORE_MAX_MS), 5);
        assert_eq!(topic.get(topic::MESSAGE_TIMESTAMP_AFTER_MAX_MS), 7);
        assert!(topic.describe_all().iter().any(|entry| entry.name == TIMESTAMP_DIFFERENCE_MAX_MS));
    }
}
