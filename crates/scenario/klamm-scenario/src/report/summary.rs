//! The losses, stalls and leaders at the end of a run.

use std::time::Duration;

use klamm_common::{NodeId, TopicPartition};
use klamm_diagnosis::explain::Outage;
use klamm_sorted::SortedMap;

use super::{ChangedRecord, LogDifference, RecordStatus};

/// The facts about a whole run.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Summary {
    /// The acknowledged records that are lost at the end, or were duplicated.
    pub records: Vec<AffectedRecords>,
    /// The acknowledged records that a group has passed without reading them.
    pub skipped: Vec<SkippedRecords>,
    /// A sentence on each request that was rejected for good, unless another entry has it.
    pub rejected: Vec<String>,
    /// The results of each producer that has run a load.
    pub loads: Vec<LoadSummary>,
    /// The partitions whose in-sync replicas have different logs at the end.
    pub log_differences: SortedMap<TopicPartition, LogDifference>,
    /// The distribution of the leaders, if it is known.
    pub leaders: Option<LeaderBalance>,
    /// Whether the cluster is known to have no active controller at the end.
    pub lacks_controller: bool,
    /// The explanations of the first partitions that are blocked at the end.
    pub blocked: SortedMap<TopicPartition, String>,
    /// Whether further partitions are blocked.
    pub has_more_blocked: bool,
    /// All partitions that are blocked at the end, by cause, starting with the worst outage.
    pub outages: Vec<BlockedAlike>,
    /// The explanations of the groups that are blocked at the end.
    pub blocked_groups: SortedMap<String, String>,
    /// The explanations of the other clients that are stalled at the end, by name.
    pub stalled_clients: SortedMap<String, String>,
    /// The explanations of the consumers that receive nothing although nothing blocks them.
    pub idle_consumers: SortedMap<String, String>,
}

/// The partitions that have the same outage for the same causes.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct BlockedAlike {
    /// It is `None` if they serve clients, but their replication or their reassignment is blocked.
    pub outage: Option<Outage>,
    /// There is at least one.
    pub partitions: Vec<TopicPartition>,
    /// The explanation of the first partition. With very many causes, only the first have one.
    pub explanation: Option<String>,
}

/// The acknowledged records of one producer and partition that are lost, or those that are
/// duplicated.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct AffectedRecords {
    pub status: RecordStatus,
    /// The producer's name.
    pub producer: String,
    pub partition: TopicPartition,
    /// The records, in the order of their acknowledgement. There is at least one.
    pub records: Vec<ChangedRecord>,
}

/// The acknowledged records of one partition that a group has skipped.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct SkippedRecords {
    pub group: String,
    pub partition: TopicPartition,
    /// The records, by offset. There is at least one.
    pub records: Vec<ChangedRecord>,
    /// The number of them that the leader still has, if it is running.
    pub still_in_log: Option<usize>,
    /// The change of a consumer's position that passed the last of them, such as `reset to latest`.
    pub cause: Option<&'static str>,
}

/// The combined results of a producer's loads.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct LoadSummary {
    /// The producer's name.
    pub producer: String,
    /// The number of records that were due, including the unsent ones.
    pub scheduled: u64,
    /// The number of records that were skipped because too many others were pending.
    pub unsent: u64,
    /// The number of records that have failed.
    pub failed: u64,
    /// The longest stall, if any has lasted for [`Stall::MIN_DURATION`].
    pub longest_stall: Option<Stall>,
}

/// A period in which a load had records for a partition, and none of them succeeded.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Stall {
    pub partition: TopicPartition,
    /// The start, relative to the first step.
    pub from: Duration,
    pub duration: Duration,
    /// Whether the load is still waiting.
    pub is_ongoing: bool,
}

impl Stall {
    /// The duration from which a wait counts as a stall.
    pub const MIN_DURATION: Duration = Duration::from_secs(1);
}

/// The distribution of the leaders of all non-internal partitions.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct LeaderBalance {
    /// The number of partitions, including those without a leader.
    pub partitions: usize,
    pub brokers: SortedMap<NodeId, BrokerLeaders>,
    /// Whether an election or a reassignment has changed the distribution that the topics were
    /// created with.
    pub has_changed: bool,
    /// The reason for an imbalance, one sentence per line, if klamm has one.
    pub explanation: Option<String>,
}

/// The partitions that a broker leads.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct BrokerLeaders {
    /// Whether the broker's process is running.
    pub up: bool,
    /// The number of partitions that the broker leads.
    pub leads: usize,
    /// The number of partitions whose preferred leader it is.
    pub preferred: usize,
}

impl LeaderBalance {
    /// Returns `true` if each broker leads as many partitions as it is the preferred leader of.
    pub(crate) fn is_as_assigned(&self) -> bool {
        self.brokers.values().all(|broker| broker.leads == broker.preferred)
    }

    /// Returns `true` if a running broker leads at least two partitions more than another one. A
    /// few partitions that all have their preferred leader do not count.
    pub fn is_unbalanced(&self) -> bool {
        if self.is_as_assigned() && self.partitions < 2 * self.brokers.len() {
            return false;
        }
        let counts = || self.brokers.values().filter(|broker| broker.up).map(|broker| broker.leads);
        counts().max().zip(counts().min()).is_some_and(|(max, min)| max > min + 1)
    }
}
