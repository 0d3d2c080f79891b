//! The observed state of a cluster.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::{self, Display};
use std::time::Duration;

/// A cluster's state, as reported by its brokers.
#[derive(Debug, Clone, Default, PartialEq)]
pub struct Observed {
    /// The first bootstrap address, used in the suggested commands.
    pub bootstrap: String,
    pub cluster_id: Option<String>,
    /// The brokers in the cluster metadata, sorted by id.
    pub brokers: Vec<Broker>,
    /// Brokers that have replicas or are registered, but are not live.
    pub offline_brokers: BTreeSet<i32>,
    /// All topics, sorted by name, with internal topics last.
    pub topics: Vec<Topic>,
    /// The group samples, oldest first.
    pub groups: Vec<GroupsSample>,
    /// Long-running and hanging transactions.
    pub transactions: Vec<Transaction>,
    pub quorum: Quorum,
    /// The parts that could not be inspected.
    pub gaps: Vec<Gap>,
}

impl Observed {
    /// Returns the groups of the latest sample.
    pub fn latest_groups(&self) -> &[Group] {
        self.groups.last().map_or(&[], |sample| &sample.groups)
    }

    /// Returns a group's lag growth in records per second, in total or for one partition. Returns
    /// `None` if the group was sampled only once.
    pub fn growth(&self, group: &Group, partition: Option<&PartitionId>) -> Option<f64> {
        let last = self.groups.last()?;
        let (first, earlier) = self.groups.iter().find_map(|sample| {
            Some((sample, sample.groups.iter().find(|earlier| earlier.name == group.name)?))
        })?;
        let lag = |group: &Group| match partition {
            Some(partition) => group.positions.get(partition)?.lag,
            None => group.lag(),
        };
        let seconds = last.elapsed.saturating_sub(first.elapsed).as_secs_f64();
        (seconds > 0.0).then_some(())?;
        Some((lag(group)? - lag(earlier)?) as f64 / seconds)
    }

    /// Returns every partition with its topic.
    pub fn partitions(&self) -> impl Iterator<Item = (&Topic, &Partition)> {
        self.topics.iter().flat_map(|topic| topic.partitions.iter().map(move |partition| (topic, partition)))
    }
}

/// A part of the cluster that could not be inspected.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct Gap {
    pub what: String,
    pub reason: String,
}

#[derive(Debug, Clone, Default, PartialEq)]
pub struct Broker {
    pub id: i32,
    /// The advertised address, as `host:port`.
    pub address: String,
    /// The connection error, or `None` if the broker is reachable.
    pub unreachable: Option<String>,
    /// Empty if the broker did not report its log directories.
    pub directories: Vec<Directory>,
}

impl Broker {
    /// Returns the total size of the broker's logs, in bytes.
    pub fn size(&self) -> i64 {
        self.directories.iter().map(|directory| directory.size).sum()
    }
}

/// A log directory of a broker.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Directory {
    pub path: String,
    /// The error that the broker reports for the directory.
    pub error: Option<String>,
    /// The total size of its logs, in bytes.
    pub size: i64,
    /// The number of replicas in the directory.
    pub replicas: usize,
    /// The disk's capacity in bytes, if reported.
    pub total: Option<i64>,
    /// The disk's free space in bytes, if reported.
    pub usable: Option<i64>,
}

#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Topic {
    pub name: String,
    pub is_internal: bool,
    /// `min.insync.replicas`, if reported.
    pub min_isr: Option<usize>,
    /// Sorted by index.
    pub partitions: Vec<Partition>,
}

#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Partition {
    pub index: i32,
    pub leader: Option<i32>,
    /// The replicas, preferred leader first. Excludes those that a reassignment is adding.
    pub replicas: Vec<i32>,
    pub isr: Vec<i32>,
    /// For a leaderless partition, the replicas known to have every acknowledged record.
    pub eligible: Vec<i32>,
}

impl Partition {
    /// Returns the ISR size that `acks=all` requires. Kafka caps it at the number of replicas.
    pub fn effective_min_isr(&self, topic: &Topic) -> usize {
        topic.min_isr.unwrap_or(1).min(self.replicas.len())
    }
}

/// A topic name and partition index.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct PartitionId {
    pub topic: String,
    pub index: i32,
}

impl Display for PartitionId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}-{}", self.topic, self.index)
    }
}

/// A sample of all groups.
#[derive(Debug, Clone, Default, PartialEq)]
pub struct GroupsSample {
    /// The time since the first sample.
    pub elapsed: Duration,
    /// Sorted by name.
    pub groups: Vec<Group>,
}

/// A group's state in one sample.
#[derive(Debug, Clone, Default, PartialEq)]
pub struct Group {
    pub name: String,
    /// The group type: `classic`, `consumer`, `share` or `streams`.
    pub kind: String,
    /// Kafka's name for the group state.
    pub state: String,
    /// The coordinator's broker id.
    pub coordinator: i32,
    /// Maps each member id to its client id and host. Empty for streams groups.
    pub members: BTreeMap<String, String>,
    /// A value that changes with every completed rebalance.
    pub generation: u64,
    /// The group's position in each partition that is assigned or has a committed offset.
    pub positions: BTreeMap<PartitionId, GroupPosition>,
}

impl Group {
    /// Returns the total lag, or `None` if no partition's lag is known.
    pub fn lag(&self) -> Option<i64> {
        let known = self.positions.values().filter_map(|position| position.lag);
        known.fold(None, |sum, lag| Some(sum.unwrap_or(0) + lag))
    }

    pub fn is_rebalancing(&self) -> bool {
        matches!(
            self.state.as_str(),
            "PreparingRebalance" | "CompletingRebalance" | "Assigning" | "Reconciling"
        )
    }
}

/// A group's position in a partition.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct GroupPosition {
    /// The committed offset, which is the next offset to consume.
    pub committed: Option<i64>,
    /// The partition's end offset.
    pub end: Option<i64>,
    /// The number of records between the two.
    pub lag: Option<i64>,
    /// The assigned member.
    pub member: Option<String>,
}

/// A transaction that should have completed.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Transaction {
    /// A transaction known to its coordinator that has been open for longer than the threshold.
    LongRunning {
        /// The transactional id.
        id: String,
        /// Kafka's name for the transaction state.
        state: String,
        /// The start time in milliseconds since the Unix epoch.
        since: Option<i64>,
        /// The partitions that it blocks.
        partitions: Vec<PartitionId>,
    },
    /// A transaction whose coordinator does not know that it wrote to this partition, and so will
    /// never write its marker there.
    Hanging {
        partition: PartitionId,
        /// The producer id.
        producer: i64,
        start_offset: i64,
        /// The timestamp of its last record, in milliseconds since the Unix epoch.
        since: Option<i64>,
    },
}

/// The state of the controller quorum.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub enum Quorum {
    /// The quorum could not be inspected.
    #[default]
    Unknown,
    /// The broker could not reach a controller. Contains the error.
    Unavailable(String),
    /// The quorum responded.
    Available {
        leader: i32,
        /// Sorted by id.
        voters: Vec<Voter>,
    },
}

/// A voter in the controller quorum.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Voter {
    pub id: i32,
    /// The lag in metadata records.
    pub lag_records: i64,
    /// The last caught-up timestamp, in milliseconds since the Unix epoch.
    pub caught_up: Option<i64>,
    /// The time from `caught_up` to the leader's own timestamp, in milliseconds.
    pub lag_ms: Option<i64>,
}
