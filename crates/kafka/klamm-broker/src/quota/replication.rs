//! Replication throttles, which limit how fast selected replicas catch up
//! (`ReplicationQuotaManager`, KIP-73).
//!
//! A broker has one quota as a leader and one as a follower. Both count all traffic of the selected
//! replicas but throttle only those that are out of sync, so a throttle never causes a follower to
//! leave the ISR.

use std::time::Duration;

use klamm_common::{NodeId, Samples, Timestamp};
use klamm_log::LogConfig;
use klamm_sorted::SortedMap;

use crate::config::BrokerConfig;
use klamm_common::config::broker;

/// The roles in which a partition's replication is throttled on this broker.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub(crate) struct Throttled {
    /// Whether sending to followers is throttled.
    pub(crate) as_leader: bool,
    /// Whether fetching from the leader is throttled.
    pub(crate) as_follower: bool,
}

impl Throttled {
    /// Reads the throttles of one partition on broker `me` from the topic configuration.
    pub(crate) fn of(config: &LogConfig, partition: i32, me: NodeId) -> Self {
        let is_throttled =
            |list: &[String]| list.iter().any(|replica| matches_replica(replica, partition, me));
        Self {
            as_leader: is_throttled(&config.leader_replication_throttled_replicas),
            as_follower: is_throttled(&config.follower_replication_throttled_replicas),
        }
    }
}

/// The time without a delayed fetch after which a throttle no longer counts as delaying a replica.
/// It is longer than the default window of a quota.
const THROTTLE_PAUSE: Duration = Duration::from_secs(15);

/// An uninterrupted period in which a throttle has delayed a replica's fetches. Its times are on
/// the broker's monotonic clock.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct ThrottleDelay {
    /// The limit in bytes per second.
    pub rate: i64,
    pub first: Timestamp,
    pub last: Timestamp,
    /// The number of records that the replica lacked at the start, if that was known.
    pub first_lag: Option<i64>,
}

/// The latest delay of each replica of one partition. The broker's own id is that of its throttle
/// as a follower.
#[derive(Debug, Clone, Default)]
pub(crate) struct ThrottleDelays(SortedMap<NodeId, ThrottleDelay>);

impl ThrottleDelays {
    /// Records that an exceeded quota has kept records from a replica.
    pub(crate) fn record(
        &mut self,
        replica: NodeId,
        quota: &ReplicationQuota,
        lag: Option<i64>,
        now: Timestamp,
    ) {
        let Some(rate) = quota.bound else { return };
        let new = ThrottleDelay { rate, first: now, last: now, first_lag: lag };
        let delay = self.current(replica, quota, now).unwrap_or(new);
        self.0.insert(replica, ThrottleDelay { last: now, ..delay });
    }

    /// Returns a replica's delay, unless it has ended or the limit has changed.
    pub(crate) fn current(
        &self,
        replica: NodeId,
        quota: &ReplicationQuota,
        now: Timestamp,
    ) -> Option<ThrottleDelay> {
        let delay = *self.0.get(&replica)?;
        (quota.bound == Some(delay.rate) && now.since(delay.last) <= THROTTLE_PAUSE).then_some(delay)
    }
}

/// Whether `*` or `partition:broker` matches a replica.
fn matches_replica(text: &str, partition: i32, broker: NodeId) -> bool {
    let text = text.trim();
    if text == "*" {
        return true;
    }
    let Some((of, at)) = text.split_once(':') else { return false };
    of.trim().parse() == Ok(partition) && at.trim().parse() == Ok(broker.0)
}

/// A broker's replication quotas.
#[derive(Debug, Clone)]
pub(crate) struct ReplicationQuotas {
    /// The quota for sending to followers.
    pub(crate) leader: ReplicationQuota,
    /// The quota for fetching from leaders.
    pub(crate) follower: ReplicationQuota,
    /// The quota for moving replicas between log directories.
    pub(crate) alter_log_dirs: ReplicationQuota,
}

impl ReplicationQuotas {
    pub(crate) fn new(config: &BrokerConfig) -> Self {
        let samples = config.get(broker::REPLICATION_QUOTA_WINDOW_NUM).unsigned_abs() as usize;
        let window_ms = i64::from(config.get(broker::REPLICATION_QUOTA_WINDOW_SIZE_SECONDS)) * 1_000;
        let quota = || ReplicationQuota { bound: None, rate: SimpleRate::new(samples, window_ms) };
        let samples = config.get(broker::ALTER_LOG_DIRS_REPLICATION_QUOTA_WINDOW_NUM).unsigned_abs() as usize;
        let window_ms =
            i64::from(config.get(broker::ALTER_LOG_DIRS_REPLICATION_QUOTA_WINDOW_SIZE_SECONDS)) * 1_000;
        let moves = ReplicationQuota { bound: None, rate: SimpleRate::new(samples, window_ms) };
        let mut quotas = Self { leader: quota(), follower: quota(), alter_log_dirs: moves };
        quotas.update_limits(config);
        quotas
    }

    /// Updates the limits from the configuration.
    pub(crate) const fn update_limits(&mut self, config: &BrokerConfig) {
        self.leader.bound = config.hot.leader_replication_throttled_rate;
        self.follower.bound = config.hot.follower_replication_throttled_rate;
        self.alter_log_dirs.bound = config.hot.replica_alter_log_dirs_io_max_bytes_per_second;
    }
}

/// One quota in bytes per second, and its usage.
#[derive(Debug, Clone)]
pub(crate) struct ReplicationQuota {
    bound: Option<i64>,
    rate: SimpleRate,
}

impl ReplicationQuota {
    /// Whether a limit is configured. Usage is not recorded without one.
    pub(crate) const fn is_set(&self) -> bool {
        self.bound.is_some()
    }

    /// Whether transfers for out-of-sync replicas must pause. `now_ms` is the wall-clock time.
    pub(crate) fn is_exceeded(&mut self, now_ms: i64) -> bool {
        let Some(bound) = self.bound else { return false };
        self.rate.measure(now_ms) > bound as f64
    }

    /// Records a transfer, even if it exceeds the quota.
    pub(crate) fn record(&mut self, bytes: usize, now_ms: i64) {
        self.rate.record(bytes as f64, now_ms);
    }
}

/// A rate over the recent samples: their total divided by the time since the oldest one started,
/// but at least one window (`SimpleRate`).
#[derive(Debug, Clone)]
struct SimpleRate {
    samples: Samples,
    window_ms: i64,
}

impl SimpleRate {
    const fn new(max_samples: usize, window_ms: i64) -> Self {
        Self { samples: Samples::new(max_samples, window_ms), window_ms }
    }

    fn record(&mut self, value: f64, now_ms: i64) {
        self.samples.record(value, now_ms);
    }

    /// Returns the rate per second.
    fn measure(&mut self, now_ms: i64) -> f64 {
        let (total, elapsed) = self.samples.measure(now_ms);
        total * 1_000.0 / elapsed.max(self.window_ms) as f64
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn throttled_replicas_match_by_partition_and_broker_or_wildcard() {
        let config = |list: &[&str]| LogConfig {
            leader_replication_throttled_replicas: list.iter().map(|text| (*text).to_owned()).collect(),
            ..LogConfig::default()
        };
        let is_throttled = |list: &[&str]| Throttled::of(&config(list), 1, NodeId(2)).as_leader;
        assert!(is_throttled(&["*"]) && is_throttled(&["0:2", "1:2"]));
        assert!(!is_throttled(&[]) && !is_throttled(&["1:3", "2:2"]) && !is_throttled(&["2:1"]));
    }

    #[test]
    fn simple_rate_spans_between_one_window_and_all_windows() {
        let mut rate = SimpleRate::new(3, 1_000);
        assert_eq!(rate.measure(0), 0.0);
        rate.record(500.0, 10_000);
        assert_eq!(rate.measure(10_000), 500.0);
        assert_eq!(rate.measure(10_500), 500.0);
        assert_eq!(rate.measure(12_000), 250.0);
        rate.record(700.0, 12_000);
        assert_eq!(rate.measure(12_000), 600.0);
        // A sample expires three seconds after its last event.
        assert_eq!(rate.measure(13_000), 700.0);
        assert_eq!(rate.measure(14_000), 350.0);
        assert_eq!(rate.measure(15_000), 0.0);
    }
}
