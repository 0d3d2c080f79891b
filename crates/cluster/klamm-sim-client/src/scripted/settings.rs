//! The configuration of scripted clients. Names and defaults are those of Kafka's client
//! configuration.

use std::time::Duration;

use klamm_wire::StrBytes;

use super::group::Assignor;
use crate::rules::offsets;
use crate::sasl::Credentials;

/// The settings common to all scripted clients.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ClientSettings {
    /// `client.id`, which identifies the client in requests, the trace and reports.
    pub client_id: StrBytes,
    /// `request.timeout.ms`.
    pub request_timeout: Duration,
    /// `retry.backoff.ms`.
    pub retry_backoff: Duration,
    /// `retry.backoff.max.ms`.
    pub retry_backoff_max: Duration,
    /// `metadata.max.age.ms`.
    pub metadata_max_age: Duration,
    /// The SASL credentials, or `None` for a client that does not authenticate.
    pub login: Option<Credentials>,
}

impl Default for ClientSettings {
    fn default() -> Self {
        Self {
            client_id: StrBytes::from_static_str("client"),
            request_timeout: Duration::from_secs(30),
            retry_backoff: Duration::from_millis(100),
            retry_backoff_max: Duration::from_secs(1),
            metadata_max_age: Duration::from_secs(300),
            login: None,
        }
    }
}

impl ClientSettings {
    /// Returns the default settings with the given `client.id`.
    pub fn named(client_id: impl Into<StrBytes>) -> Self {
        Self { client_id: client_id.into(), ..Self::default() }
    }
}

/// The configuration of a scripted producer.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ScriptedProducerSpec {
    /// The common client settings.
    pub client: ClientSettings,
    /// `acks`: 0, 1 or -1 (all).
    pub acks: i16,
    /// `enable.idempotence`. As in Kafka, it requires `acks=all`, `retries` above 0 and at most 5
    /// in-flight requests.
    pub idempotent: bool,
    /// `retries`.
    pub retries: u32,
    /// `max.in.flight.requests.per.connection`.
    pub max_in_flight: usize,
    /// `delivery.timeout.ms`.
    pub delivery_timeout: Duration,
    /// `max.block.ms`: how long a send waits for its partition to appear in the metadata.
    pub max_block: Duration,
}

impl Default for ScriptedProducerSpec {
    fn default() -> Self {
        Self {
            client: ClientSettings::named("producer"),
            acks: -1,
            idempotent: true,
            retries: i32::MAX as u32,
            max_in_flight: 5,
            delivery_timeout: Duration::from_secs(120),
            max_block: Duration::from_secs(60),
        }
    }
}

impl ScriptedProducerSpec {
    /// Returns the reason why Kafka's producer would reject this configuration, or `None` if it is
    /// valid.
    pub fn contradiction(&self) -> Option<&'static str> {
        if !(-1..=1).contains(&self.acks) {
            return Some("acks must be 0, 1 or -1 (all)");
        }
        if self.max_in_flight == 0 {
            return Some("max.in.flight.requests.per.connection must be at least 1");
        }
        if !self.idempotent {
            return None;
        }
        if self.acks != -1 {
            Some("enable.idempotence requires acks=all")
        } else if self.retries == 0 {
            Some("enable.idempotence requires retries greater than 0")
        } else if self.max_in_flight > 5 {
            Some("enable.idempotence requires max.in.flight.requests.per.connection to be at most 5")
        } else {
            None
        }
    }
}

/// The configuration of a scripted consumer.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ScriptedConsumerSpec {
    /// The common client settings.
    pub client: ClientSettings,
    /// Whether `isolation.level` is `read_committed`.
    pub read_committed: bool,
    /// `auto.offset.reset`.
    pub auto_offset_reset: OffsetReset,
    /// `fetch.max.wait.ms`.
    pub fetch_max_wait: Duration,
    /// `fetch.min.bytes`.
    pub fetch_min_bytes: i32,
    /// `fetch.max.bytes`.
    pub fetch_max_bytes: i32,
    /// `max.partition.fetch.bytes`.
    pub max_partition_fetch_bytes: i32,
    /// `max.poll.records`.
    pub max_poll_records: usize,
    /// `client.rack`. If set, a broker may redirect the consumer to a closer replica (KIP-392).
    pub rack: Option<StrBytes>,
    /// The group settings, if the consumer has a group.
    pub group: Option<Box<GroupSettings>>,
}

impl Default for ScriptedConsumerSpec {
    fn default() -> Self {
        Self {
            client: ClientSettings::named("consumer"),
            read_committed: false,
            auto_offset_reset: OffsetReset::Latest,
            fetch_max_wait: Duration::from_millis(500),
            fetch_min_bytes: 1,
            fetch_max_bytes: 50 << 20,
            max_partition_fetch_bytes: 1 << 20,
            max_poll_records: 500,
            rack: None,
            group: None,
        }
    }
}

/// `group.protocol`.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub enum GroupProtocol {
    /// The group leader computes the assignment.
    #[default]
    Classic,
    /// The coordinator computes the assignment (KIP-848). It also sets the session timeout and
    /// heartbeat interval.
    Consumer,
}

/// The group settings of a consumer.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct GroupSettings {
    /// `group.id`.
    pub group_id: StrBytes,
    /// `group.protocol`.
    pub protocol: GroupProtocol,
    /// `group.instance.id`, which makes the consumer a static member (KIP-345).
    pub instance_id: Option<StrBytes>,
    /// `session.timeout.ms` (classic protocol).
    pub session_timeout: Duration,
    /// `heartbeat.interval.ms` (classic protocol).
    pub heartbeat_interval: Duration,
    /// `max.poll.interval.ms`, which is also the rebalance timeout.
    pub max_poll_interval: Duration,
    /// `partition.assignment.strategy` (classic protocol), in order of preference. Kafka defaults
    /// to both assignors; klamm defaults to range only.
    pub assignors: Vec<Assignor>,
    /// `group.remote.assignor` (consumer protocol): `uniform` or `range`, or `None` for the
    /// coordinator's default.
    pub remote_assignor: Option<StrBytes>,
}

impl GroupSettings {
    /// Returns the default settings for the given group.
    pub fn new(group_id: impl Into<StrBytes>) -> Self {
        Self {
            group_id: group_id.into(),
            protocol: GroupProtocol::Classic,
            instance_id: None,
            session_timeout: Duration::from_secs(45),
            heartbeat_interval: Duration::from_secs(3),
            max_poll_interval: Duration::from_secs(300),
            assignors: vec![Assignor::Range],
            remote_assignor: None,
        }
    }
}

/// `auto.offset.reset`: the policy for a missing or out-of-range position.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub enum OffsetReset {
    /// Fail the poll.
    None,
    /// Reset to the earliest offset.
    Earliest,
    /// Reset to the latest offset.
    #[default]
    Latest,
}

impl OffsetReset {
    /// Returns the ListOffsets timestamp for this policy.
    pub(super) const fn timestamp(self) -> Option<i64> {
        match self {
            Self::None => None,
            Self::Earliest => Some(offsets::EARLIEST),
            Self::Latest => Some(offsets::LATEST),
        }
    }
}

/// The configuration of an admin client, which sends raw requests: to create topics, alter configs,
/// elect leaders and so on.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct AdminSpec {
    /// The common client settings.
    pub client: ClientSettings,
}
