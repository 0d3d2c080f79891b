//! Group-level configuration keys (`GroupConfig`), and their validation against the broker's
//! limits.

use klamm_sorted::SortedMap;

use super::def::{ConfigError, ConfigKey, Key, Synonym, Valid, config_keys};
use super::view::{BrokerConfig, ConfigEntry, ConfigEntrySynonym, ConfigSource};
use super::{find, group, share, streams};

const fn same(name: &'static str) -> Synonym {
    Synonym::same(name)
}

config_keys! {
    /// The group-level configuration keys, sorted by name.
    GROUP_KEYS {
        /// The minimum interval between target assignment updates of the consumer group, in
        /// milliseconds.
        CONSUMER_ASSIGNMENT_INTERVAL_MS: i32 = "consumer.assignment.interval.ms", default "1000", Valid::AtLeast(0), Medium, ClusterWide,
            synonyms &[same("group.consumer.assignment.interval.ms")];
        /// The heartbeat interval for members of the consumer group, in milliseconds.
        CONSUMER_HEARTBEAT_INTERVAL_MS: i32 = "consumer.heartbeat.interval.ms", default "5000", Valid::AtLeast(1), Medium, ClusterWide,
            synonyms &[same("group.consumer.heartbeat.interval.ms")];
        /// The session timeout for members of the consumer group, in milliseconds.
        CONSUMER_SESSION_TIMEOUT_MS: i32 = "consumer.session.timeout.ms", default "45000", Valid::AtLeast(1), Medium, ClusterWide,
            synonyms &[same("group.consumer.session.timeout.ms")];
        /// Whether the share group's dead-letter queue receives each record's key and value in
        /// addition to its location.
        ERRORS_DEADLETTERQUEUE_COPY_RECORD_ENABLE: bool = "errors.deadletterqueue.copy.record.enable", default "false", Valid::Any, Medium, ClusterWide;
        /// The share group's dead-letter queue topic, for records that were rejected or exceeded
        /// the delivery count limit.
        ERRORS_DEADLETTERQUEUE_TOPIC_NAME: String = "errors.deadletterqueue.topic.name", default "", Valid::Any, Medium, ClusterWide;
        /// The minimum interval between target assignment updates of the share group, in
        /// milliseconds.
        SHARE_ASSIGNMENT_INTERVAL_MS: i32 = "share.assignment.interval.ms", default "1000", Valid::AtLeast(0), Medium, ClusterWide,
            synonyms &[same("group.share.assignment.interval.ms")];
        /// The start offset for a partition that the share group has not read yet: `earliest`,
        /// `latest`, or `by_duration:` followed by the maximum record age.
        SHARE_AUTO_OFFSET_RESET: String = "share.auto.offset.reset", default "latest", Valid::ShareOffsetReset, Medium, ClusterWide;
        /// The maximum number of delivery attempts for a record in the share group.
        SHARE_DELIVERY_COUNT_LIMIT: i32 = "share.delivery.count.limit", default "5", Valid::AtLeast(2), Medium, ClusterWide,
            synonyms &[same("group.share.delivery.count.limit")];
        /// The heartbeat interval for members of the share group, in milliseconds.
        SHARE_HEARTBEAT_INTERVAL_MS: i32 = "share.heartbeat.interval.ms", default "5000", Valid::AtLeast(1), Medium, ClusterWide,
            synonyms &[same("group.share.heartbeat.interval.ms")];
        /// The share group's isolation level. `read_committed` excludes the records of aborted and
        /// open transactions.
        SHARE_ISOLATION_LEVEL: String = "share.isolation.level", default "read_uncommitted",
            Valid::OneOf(&["read_committed", "read_uncommitted"]), Medium, ClusterWide;
        /// The maximum number of in-flight records per partition for the share group.
        SHARE_PARTITION_MAX_RECORD_LOCKS: i32 = "share.partition.max.record.locks", default "2000", Valid::AtLeast(100), Medium, ClusterWide,
            synonyms &[same("group.share.partition.max.record.locks")];
        /// The duration of a record's acquisition lock in the share group, after which the record
        /// can be delivered to another member, in milliseconds.
        SHARE_RECORD_LOCK_DURATION_MS: i32 = "share.record.lock.duration.ms", default "30000", Valid::AtLeast(1_000), Medium, ClusterWide,
            synonyms &[same("group.share.record.lock.duration.ms")];
        /// Whether members of the share group can renew the acquisition lock of a record.
        SHARE_RENEW_ACKNOWLEDGE_ENABLE: bool = "share.renew.acknowledge.enable", default "true", Valid::Any, Medium, ClusterWide;
        /// The session timeout for members of the share group, in milliseconds.
        SHARE_SESSION_TIMEOUT_MS: i32 = "share.session.timeout.ms", default "45000", Valid::AtLeast(1), Medium, ClusterWide,
            synonyms &[same("group.share.session.timeout.ms")];
        /// The maximum changelog lag, in records, at which a member counts as caught up for a task.
        STREAMS_ACCEPTABLE_RECOVERY_LAG: i64 = "streams.acceptable.recovery.lag", default "10000", Valid::AtLeast(0), Medium, ClusterWide,
            synonyms &[same("group.streams.acceptable.recovery.lag")];
        /// The minimum interval between target assignment updates of the streams group, in
        /// milliseconds.
        STREAMS_ASSIGNMENT_INTERVAL_MS: i32 = "streams.assignment.interval.ms", default "1000", Valid::AtLeast(0), Medium, ClusterWide,
            synonyms &[same("group.streams.assignment.interval.ms")];
        /// The task assignor of the streams group. Only `sticky` is available.
        STREAMS_ASSIGNOR_NAME: String = "streams.assignor.name", default "sticky", Valid::Any, Medium, ClusterWide,
            synonyms &[same("group.streams.assignors")];
        /// The heartbeat interval for members of the streams group, in milliseconds.
        STREAMS_HEARTBEAT_INTERVAL_MS: i32 = "streams.heartbeat.interval.ms", default "5000", Valid::AtLeast(1), Medium, ClusterWide,
            synonyms &[same("group.streams.heartbeat.interval.ms")];
        /// The time that the first assignment of the streams group waits for more members, in
        /// milliseconds.
        STREAMS_INITIAL_REBALANCE_DELAY_MS: i32 = "streams.initial.rebalance.delay.ms", default "0", Valid::AtLeast(0), Medium, ClusterWide,
            synonyms &[same("group.streams.initial.rebalance.delay.ms")];
        /// The number of standby replicas for each task of the streams group.
        STREAMS_NUM_STANDBY_REPLICAS: i32 = "streams.num.standby.replicas", default "0", Valid::AtLeast(0), Medium, ClusterWide,
            synonyms &[same("group.streams.num.standby.replicas")];
        /// The client tags that members of the streams group must have.
        STREAMS_RACK_AWARE_ASSIGNMENT_TAGS: Vec<String> = "streams.rack.aware.assignment.tags", default "", Valid::ListOf(&[]), Low, ClusterWide,
            synonyms &[same("group.streams.rack.aware.assignment.tags")];
        /// The session timeout for members of the streams group, in milliseconds.
        STREAMS_SESSION_TIMEOUT_MS: i32 = "streams.session.timeout.ms", default "45000", Valid::AtLeast(1), Medium, ClusterWide,
            synonyms &[same("group.streams.session.timeout.ms")];
        /// The interval at which members of the streams group report their changelog offsets, in
        /// milliseconds.
        STREAMS_TASK_OFFSET_INTERVAL_MS: i32 = "streams.task.offset.interval.ms", default "60000", Valid::AtLeast(1), Medium, ClusterWide,
            synonyms &[same("group.streams.task.offset.interval.ms")];
    }
}

/// Returns the definition of a group-level configuration key.
pub fn group_key(name: &str) -> Option<&'static ConfigKey> {
    find(GROUP_KEYS, name)
}

/// A group-level key, and the broker keys for its minimum and maximum.
type Bounded = (Key<i32>, Key<i32>, Key<i32>);

const BOUNDED: &[Bounded] = &[
    (
        CONSUMER_HEARTBEAT_INTERVAL_MS,
        group::GROUP_CONSUMER_MIN_HEARTBEAT_INTERVAL_MS,
        group::GROUP_CONSUMER_MAX_HEARTBEAT_INTERVAL_MS,
    ),
    (
        CONSUMER_SESSION_TIMEOUT_MS,
        group::GROUP_CONSUMER_MIN_SESSION_TIMEOUT_MS,
        group::GROUP_CONSUMER_MAX_SESSION_TIMEOUT_MS,
    ),
    (
        CONSUMER_ASSIGNMENT_INTERVAL_MS,
        group::GROUP_CONSUMER_MIN_ASSIGNMENT_INTERVAL_MS,
        group::GROUP_CONSUMER_MAX_ASSIGNMENT_INTERVAL_MS,
    ),
    (
        SHARE_HEARTBEAT_INTERVAL_MS,
        share::GROUP_SHARE_MIN_HEARTBEAT_INTERVAL_MS,
        share::GROUP_SHARE_MAX_HEARTBEAT_INTERVAL_MS,
    ),
    (
        SHARE_SESSION_TIMEOUT_MS,
        share::GROUP_SHARE_MIN_SESSION_TIMEOUT_MS,
        share::GROUP_SHARE_MAX_SESSION_TIMEOUT_MS,
    ),
    (
        SHARE_RECORD_LOCK_DURATION_MS,
        share::GROUP_SHARE_MIN_RECORD_LOCK_DURATION_MS,
        share::GROUP_SHARE_MAX_RECORD_LOCK_DURATION_MS,
    ),
    (
        SHARE_DELIVERY_COUNT_LIMIT,
        share::GROUP_SHARE_MIN_DELIVERY_COUNT_LIMIT,
        share::GROUP_SHARE_MAX_DELIVERY_COUNT_LIMIT,
    ),
    (
        SHARE_PARTITION_MAX_RECORD_LOCKS,
        share::GROUP_SHARE_MIN_PARTITION_MAX_RECORD_LOCKS,
        share::GROUP_SHARE_MAX_PARTITION_MAX_RECORD_LOCKS,
    ),
    (
        SHARE_ASSIGNMENT_INTERVAL_MS,
        share::GROUP_SHARE_MIN_ASSIGNMENT_INTERVAL_MS,
        share::GROUP_SHARE_MAX_ASSIGNMENT_INTERVAL_MS,
    ),
    (
        STREAMS_HEARTBEAT_INTERVAL_MS,
        streams::GROUP_STREAMS_MIN_HEARTBEAT_INTERVAL_MS,
        streams::GROUP_STREAMS_MAX_HEARTBEAT_INTERVAL_MS,
    ),
    (
        STREAMS_SESSION_TIMEOUT_MS,
        streams::GROUP_STREAMS_MIN_SESSION_TIMEOUT_MS,
        streams::GROUP_STREAMS_MAX_SESSION_TIMEOUT_MS,
    ),
    (
        STREAMS_ASSIGNMENT_INTERVAL_MS,
        streams::GROUP_STREAMS_MIN_ASSIGNMENT_INTERVAL_MS,
        streams::GROUP_STREAMS_MAX_ASSIGNMENT_INTERVAL_MS,
    ),
];

/// For each group type, the (group key, broker key) of the session timeout and of the heartbeat
/// interval. The session timeout must be the larger one.
const SESSIONS: &[[(Key<i32>, Key<i32>); 2]] = &[
    [
        (CONSUMER_SESSION_TIMEOUT_MS, group::GROUP_CONSUMER_SESSION_TIMEOUT_MS),
        (CONSUMER_HEARTBEAT_INTERVAL_MS, group::GROUP_CONSUMER_HEARTBEAT_INTERVAL_MS),
    ],
    [
        (SHARE_SESSION_TIMEOUT_MS, share::GROUP_SHARE_SESSION_TIMEOUT_MS),
        (SHARE_HEARTBEAT_INTERVAL_MS, share::GROUP_SHARE_HEARTBEAT_INTERVAL_MS),
    ],
    [
        (STREAMS_SESSION_TIMEOUT_MS, streams::GROUP_STREAMS_SESSION_TIMEOUT_MS),
        (STREAMS_HEARTBEAT_INTERVAL_MS, streams::GROUP_STREAMS_HEARTBEAT_INTERVAL_MS),
    ],
];

/// Validates a group's configuration, as `GroupConfig.validate` does on the controller.
///
/// # Errors
///
/// Returns the first violation. Kafka responds to all of them with `INVALID_CONFIG`.
pub fn validate_group_configs(
    broker: &BrokerConfig,
    configs: &SortedMap<String, String>,
) -> Result<(), ConfigError> {
    for (name, value) in configs {
        let Some(key) = group_key(name) else {
            return Err(ConfigError::Rule(format!("Unknown group config name: {name}")));
        };
        key.parse(value)?;
    }
    let own = |key: &Key<i32>| configs.get(key.name()).and_then(|value| value.trim().parse::<i32>().ok());
    for (key, min, max) in BOUNDED {
        let (min, max) = (broker.get(*min), broker.get(*max));
        let value = own(key);
        if value.is_some_and(|value| !(min..=max).contains(&value)) {
            let name = key.name();
            return Err(ConfigError::Rule(format!("{name} must be in the range {min} to {max} inclusive.")));
        }
    }
    validate_streams(broker, configs)?;
    for [session, heartbeat] in SESSIONS {
        let either = [session, heartbeat].into_iter().any(|(key, _)| own(key).is_some());
        let [timeout, interval] =
            [session, heartbeat].map(|(key, default)| own(key).unwrap_or_else(|| broker.get(*default)));
        if either && timeout <= interval {
            let (session, heartbeat) = (session.0.name(), heartbeat.0.name());
            return Err(ConfigError::Rule(format!("{session} must be greater than {heartbeat}")));
        }
    }
    let dlq_topic_key = ERRORS_DEADLETTERQUEUE_TOPIC_NAME.name();
    if configs.get(dlq_topic_key).is_some_and(|topic| topic.trim().starts_with("__")) {
        let text = format!("{dlq_topic_key}: DLQ topic name must not start with '__'");
        return Err(ConfigError::Rule(text));
    }
    Ok(())
}

/// Validates the keys specific to streams groups, which have only one bound.
fn validate_streams(broker: &BrokerConfig, configs: &SortedMap<String, String>) -> Result<(), ConfigError> {
    let own = |name: &str| configs.get(name).map(|value| value.trim());
    let number = |key: &Key<i32>| own(key.name()).and_then(|value| value.parse::<i32>().ok());
    let reject = |text: String| Err(ConfigError::Rule(text));
    let max = broker.get(streams::GROUP_STREAMS_MAX_STANDBY_REPLICAS);
    if number(&STREAMS_NUM_STANDBY_REPLICAS).is_some_and(|value| value > max) {
        return reject(format!(
            "{} must be less than or equal to {max}",
            STREAMS_NUM_STANDBY_REPLICAS.name()
        ));
    }
    let min = broker.get(streams::GROUP_STREAMS_MIN_TASK_OFFSET_INTERVAL_MS);
    if number(&STREAMS_TASK_OFFSET_INTERVAL_MS).is_some_and(|value| value < min) {
        let name = STREAMS_TASK_OFFSET_INTERVAL_MS.name();
        return reject(format!("{name} must be greater than or equal to {min}"));
    }
    let assignors = broker.get(streams::GROUP_STREAMS_ASSIGNORS);
    match own(STREAMS_ASSIGNOR_NAME.name()) {
        Some(name) if !assignors.iter().any(|assignor| assignor == name) => reject(format!(
            "{} '{name}' is not a registered task assignor. Registered assignors are: [{}].",
            STREAMS_ASSIGNOR_NAME.name(),
            assignors.join(", ")
        )),
        _ => Ok(()),
    }
}

/// Validates a broker's group defaults against their limits, as `GroupCoordinatorConfig` does at
/// startup and on dynamic updates.
///
/// # Errors
///
/// Returns an error if a default is out of range, or a session timeout is not greater than the
/// heartbeat interval.
pub fn validate_group_defaults(broker: &BrokerConfig) -> Result<(), ConfigError> {
    let reject = |name: &str, relation: &str, other: &str| {
        Err(ConfigError::Rule(format!("{name} must be {relation} {other}")))
    };
    for (key, min, max) in BOUNDED {
        let default = group_key(key.name()).and_then(|key| key.synonyms.first()).map_or("", |s| s.name);
        let value = broker.value(default).and_then(|value| value.to_string().parse().ok()).unwrap_or(0);
        if broker.get(*max) < broker.get(*min) {
            return reject(max.name(), "greater than or equal to", min.name());
        }
        if value < broker.get(*min) {
            return reject(default, "greater than or equal to", min.name());
        }
        if value > broker.get(*max) {
            return reject(default, "less than or equal to", max.name());
        }
    }
    for [(_, session), (_, heartbeat)] in SESSIONS {
        if broker.get(*heartbeat) >= broker.get(*session) {
            return reject(heartbeat.name(), "less than", session.name());
        }
    }
    Ok(())
}

/// Describes all keys of a group as DescribeConfigs reports them. `overrides` contains the group's
/// explicit values.
pub fn describe_group(broker: &BrokerConfig, overrides: &SortedMap<String, String>) -> Vec<ConfigEntry> {
    let describe = |key: &'static ConfigKey| {
        let own = overrides.get(key.name).and_then(|value| key.parse(value).ok());
        let mut synonyms: Vec<ConfigEntrySynonym> = Vec::new();
        synonyms.extend(own.as_ref().map(|value| ConfigEntrySynonym {
            name: key.name.to_owned(),
            value: Some(value.to_string()),
            source: ConfigSource::Group,
        }));
        let broker_default = key.synonyms.first().and_then(|synonym| broker.describe(synonym.name));
        let inherited = broker_default.as_ref().and_then(|described| described.value.clone());
        synonyms.extend(broker_default.map_or_else(
            || {
                let value = key.default.map(str::to_owned);
                vec![ConfigEntrySynonym { name: key.name.to_owned(), value, source: ConfigSource::Default }]
            },
            |described| described.synonyms,
        ));
        ConfigEntry {
            name: key.name.to_owned(),
            value: own
                .map(|value| value.to_string())
                .or(inherited)
                .or_else(|| key.default.map(str::to_owned)),
            source: synonyms.first().map_or(ConfigSource::Default, |synonym| synonym.source),
            read_only: false,
            sensitive: false,
            kind: Some(key.kind),
            documentation: Some(key.documentation()),
            synonyms,
        }
    };
    GROUP_KEYS.iter().map(describe).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn map(entries: &[(&str, &str)]) -> SortedMap<String, String> {
        entries.iter().map(|(k, v)| ((*k).to_owned(), (*v).to_owned())).collect()
    }

    #[test]
    fn group_config_is_validated_against_broker_limits() {
        let broker = BrokerConfig::new([].into()).unwrap();
        let check = |entries: &[(&str, &str)]| {
            validate_group_configs(&broker, &map(entries)).map_err(|error| error.to_string())
        };
        assert_eq!(check(&[("consumer.session.timeout.ms", "50000")]), Ok(()));
        for reset in ["earliest", "latest", "by_duration:PT1H"] {
            assert_eq!(check(&[("share.auto.offset.reset", reset)]), Ok(()));
        }
        for reset in ["", "none", "Earliest", "by_duration:", "by_duration:PT-1H", "by_duration:1h"] {
            assert!(check(&[("share.auto.offset.reset", reset)]).is_err(), "{reset}");
        }
        for (entries, message) in [
            (
                ("consumer.session.timeout.ms", "44999"),
                "consumer.session.timeout.ms must be in the range 45000 to 60000 inclusive.",
            ),
            (
                ("consumer.heartbeat.interval.ms", "15001"),
                "consumer.heartbeat.interval.ms must be in the range 5000 to 15000 inclusive.",
            ),
            (
                ("share.record.lock.duration.ms", "14999"),
                "share.record.lock.duration.ms must be in the range 15000 to 60000 inclusive.",
            ),
            (
                ("streams.num.standby.replicas", "3"),
                "streams.num.standby.replicas must be less than or equal to 2",
            ),
            (
                ("streams.assignor.name", "mine"),
                "streams.assignor.name 'mine' is not a registered task assignor. Registered assignors are: [sticky].",
            ),
            (("retention.ms", "1"), "Unknown group config name: retention.ms"),
        ] {
            assert_eq!(check(&[entries]), Err(message.to_owned()));
        }
    }

    #[test]
    fn session_timeout_must_exceed_heartbeat_interval() {
        let bounds = [
            ("group.consumer.min.session.timeout.ms", "6000"),
            ("group.share.min.session.timeout.ms", "6000"),
            ("group.consumer.max.heartbeat.interval.ms", "60000"),
        ];
        let broker = BrokerConfig::new(map(&bounds)).unwrap();
        let check = |entries: &[(&str, &str)]| {
            validate_group_configs(&broker, &map(entries)).map_err(|error| error.to_string())
        };
        let rejection =
            Err("consumer.session.timeout.ms must be greater than consumer.heartbeat.interval.ms".to_owned());
        let heartbeat = ("consumer.heartbeat.interval.ms", "7000");
        assert_eq!(check(&[heartbeat, ("consumer.session.timeout.ms", "7000")]), rejection);
        assert_eq!(check(&[heartbeat, ("consumer.session.timeout.ms", "7001")]), Ok(()));
        assert_eq!(
            check(&[("consumer.heartbeat.interval.ms", "45000")]),
            rejection,
            "the broker's default session timeout applies"
        );
        assert_eq!(
            check(&[heartbeat, ("share.session.timeout.ms", "6000")]),
            Ok(()),
            "the share session timeout is independent"
        );
    }

    #[test]
    fn broker_group_defaults_must_be_within_limits() {
        let rejection = |entries: &[(&str, &str)]| BrokerConfig::new(map(entries)).unwrap_err().to_string();
        assert_eq!(
            rejection(&[("group.consumer.heartbeat.interval.ms", "100")]),
            "group.consumer.heartbeat.interval.ms must be greater than or equal to \
             group.consumer.min.heartbeat.interval.ms"
        );
        assert_eq!(
            rejection(&[("group.consumer.max.session.timeout.ms", "1")]),
            "group.consumer.max.session.timeout.ms must be greater than or equal to \
             group.consumer.min.session.timeout.ms"
        );
    }

    #[test]
    fn describe_group_falls_back_to_broker_defaults() {
        let broker = BrokerConfig::new(map(&[("group.consumer.session.timeout.ms", "46000")])).unwrap();
        let overrides =
            map(&[("consumer.heartbeat.interval.ms", "6000"), ("share.auto.offset.reset", "earliest")]);
        let described: Vec<_> = describe_group(&broker, &overrides)
            .into_iter()
            .map(|described| (described.name, described.value.unwrap(), described.source))
            .collect();
        let expected = [
            ("consumer.assignment.interval.ms", "1000", ConfigSource::Default),
            ("consumer.heartbeat.interval.ms", "6000", ConfigSource::Group),
            ("consumer.session.timeout.ms", "46000", ConfigSource::StaticBroker),
            ("errors.deadletterqueue.copy.record.enable", "false", ConfigSource::Default),
            ("errors.deadletterqueue.topic.name", "", ConfigSource::Default),
            ("share.assignment.interval.ms", "1000", ConfigSource::Default),
            ("share.auto.offset.reset", "earliest", ConfigSource::Group),
            ("share.delivery.count.limit", "5", ConfigSource::Default),
            ("share.heartbeat.interval.ms", "5000", ConfigSource::Default),
            ("share.isolation.level", "read_uncommitted", ConfigSource::Default),
            ("share.partition.max.record.locks", "2000", ConfigSource::Default),
            ("share.record.lock.duration.ms", "30000", ConfigSource::Default),
            ("share.renew.acknowledge.enable", "true", ConfigSource::Default),
            ("share.session.timeout.ms", "45000", ConfigSource::Default),
            ("streams.acceptable.recovery.lag", "10000", ConfigSource::Default),
            ("streams.assignment.interval.ms", "1000", ConfigSource::Default),
            ("streams.assignor.name", "sticky", ConfigSource::Default),
            ("streams.heartbeat.interval.ms", "5000", ConfigSource::Default),
            ("streams.initial.rebalance.delay.ms", "0", ConfigSource::Default),
            ("streams.num.standby.replicas", "0", ConfigSource::Default),
            ("streams.rack.aware.assignment.tags", "", ConfigSource::Default),
            ("streams.session.timeout.ms", "45000", ConfigSource::Default),
            ("streams.task.offset.interval.ms", "60000", ConfigSource::Default),
        ];
        assert_eq!(described, expected.map(|(n, v, s)| (n.to_owned(), v.to_owned(), s)));
    }
}
