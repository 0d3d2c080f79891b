//! The observed state of a cluster.

mod groups;

use std::fmt::{self, Display};

use klamm_sorted::{SortedMap, SortedSet};

pub(crate) use self::groups::MARKER_LAG;
pub use self::groups::{Backlog, Group, GroupPosition, GroupsSample, LogOffsets, PositionStatus};
use crate::doctor::findings::Area;

/// A cluster's state, as reported by its brokers.
#[derive(Debug, Clone, Default, PartialEq)]
pub struct Observed {
    /// The bootstrap address that responded, used in the suggested commands.
    pub bootstrap: String,
    /// The client properties file, used in the suggested commands.
    pub command_config: Option<String>,
    pub cluster_id: Option<String>,
    /// The brokers in the cluster metadata, sorted by id.
    pub brokers: Vec<Broker>,
    /// Brokers that have replicas or are registered, but are not live.
    pub offline_brokers: SortedSet<i32>,
    /// All topics, sorted by name, with internal topics last.
    pub topics: Vec<Topic>,
    /// Whether there may be topics that the client lacks permission to see. Brokers omit them, and
    /// the groups' offsets in them, without an error.
    pub has_hidden_topics: bool,
    pub adding_replicas: Vec<AddingReplica>,
    /// The group samples, oldest first.
    pub groups: Vec<GroupsSample>,
    /// The requested groups that were not found but may exist, each with the reason.
    pub unavailable_groups: SortedMap<String, String>,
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
    /// `None` if the group was sampled only once, or its lag is unknown.
    pub fn growth(&self, group: &Group, partition: Option<&PartitionId>) -> Option<f64> {
        let last = self.groups.last()?;
        let (first, earlier) =
            self.groups.iter().find_map(|sample| Some((sample, sample.group(&group.name)?)))?;
        let lag = |group: &Group| match partition {
            Some(partition) => group.positions.get(partition)?.lag,
            None => group.lag(),
        };
        let seconds = last.elapsed.saturating_sub(first.elapsed).as_secs_f64();
        (seconds > 0.0).then_some(())?;
        Some((lag(group)? - lag(earlier)?) as f64 / seconds)
    }

    /// Returns the topic with this name.
    pub fn topic(&self, name: &str) -> Option<&Topic> {
        self.topics.iter().find(|topic| topic.name == name)
    }

    /// Returns every partition with its topic.
    pub fn partitions(&self) -> impl Iterator<Item = (&Topic, &Partition)> {
        self.topics.iter().flat_map(|topic| topic.partitions.iter().map(move |partition| (topic, partition)))
    }
}

/// A part of the cluster that could not be inspected.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct Gap {
    pub area: Area,
    pub what: String,
    pub reason: String,
}

impl Gap {
    pub(crate) fn new(area: Area, what: impl Into<String>, reason: impl Display) -> Self {
        Self { area, what: what.into(), reason: format!("{reason:#}") }
    }
}

#[derive(Debug, Clone, Default, PartialEq)]
pub struct Broker {
    pub id: i32,
    /// The advertised address, as `host:port`.
    pub address: String,
    /// The connection error, or `None` if the broker is reachable.
    pub unreachable: Option<String>,
    /// Whether the error is that nothing listens at the address.
    pub is_refused: bool,
    /// Empty if the broker did not report its log directories.
    pub directories: Vec<Directory>,
}

impl Broker {
    /// Returns the total size of the broker's logs in bytes, or `None` if the size of any log
    /// directory is unknown.
    pub fn size(&self) -> Option<i64> {
        let sizes =
            self.directories.iter().map(|directory| directory.error.is_none().then_some(directory.size));
        sizes.reduce(|a, b| Some(a?.saturating_add(b?)))?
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
    /// `max.message.bytes`, if reported.
    pub max_message_bytes: Option<i64>,
    /// Sorted by index.
    pub partitions: Vec<Partition>,
}

impl Topic {
    pub(crate) fn partition_mut(&mut self, index: i32) -> Option<&mut Partition> {
        let at = self.partitions.binary_search_by_key(&index, |partition| partition.index).ok()?;
        self.partitions.get_mut(at)
    }
}

#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Partition {
    pub index: i32,
    pub leader: Option<i32>,
    /// The replicas, preferred leader first. Excludes those that a reassignment is still copying.
    pub replicas: Vec<i32>,
    pub isr: Vec<i32>,
    /// For a leaderless partition, the replicas known to have every acknowledged record.
    pub eligible: Vec<i32>,
    /// For a leaderless partition, the last leader. Unless it is also eligible, it shut down
    /// uncleanly and may have lost records.
    pub last_known_leader: Vec<i32>,
}

impl Partition {
    /// Returns the ISR size that `acks=all` requires, or `None` if it is unknown. Kafka caps it at
    /// the number of replicas.
    pub fn effective_min_isr(&self, topic: &Topic) -> Option<usize> {
        Some(topic.min_isr?.min(self.replicas.len()))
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

/// A replica that a reassignment is adding, and that is not in sync yet.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct AddingReplica {
    pub partition: PartitionId,
    pub broker: i32,
    /// The partition's leader, from which the replica copies.
    pub leader: Option<i32>,
    /// The bytes left to copy in each sample, or `None` if they could not be measured.
    pub remaining: Vec<Option<i64>>,
    /// The throttles that apply to the copy.
    pub throttles: Vec<Throttle>,
}

/// A replication throttle of a broker.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct Throttle {
    pub broker: i32,
    /// The name of the broker config.
    pub key: &'static str,
    /// The rate in bytes per second, or `None` if the broker hides it.
    pub rate: Option<i64>,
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
    /// The lag in metadata records, or `None` if the voter has not fetched from this leader.
    pub lag_records: Option<i64>,
    /// The last caught-up timestamp, in milliseconds since the Unix epoch.
    pub caught_up: Option<i64>,
    /// The time from `caught_up` to the leader's own timestamp, in milliseconds.
    pub lag_ms: Option<i64>,
}
