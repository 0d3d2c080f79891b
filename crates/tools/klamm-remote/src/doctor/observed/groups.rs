//! The observed state of groups, and their lag.

use std::time::Duration;

use klamm_common::lag::TotalLag;
use klamm_common::state::{GroupState, GroupType};
use klamm_sorted::SortedMap;

use super::PartitionId;

/// A lag of one in a partition is ignored: the last record may be a transaction marker, which
/// consumers never receive.
pub(crate) const MARKER_LAG: i64 = 1;

/// A sample of all groups.
#[derive(Debug, Clone, Default, PartialEq)]
pub struct GroupsSample {
    /// The time since the first sample.
    pub elapsed: Duration,
    /// Sorted by name.
    pub groups: Vec<Group>,
}

impl GroupsSample {
    /// Returns the group with this name.
    pub fn group(&self, name: &str) -> Option<&Group> {
        self.groups.get(self.groups.binary_search_by(|group| group.name.as_str().cmp(name)).ok()?)
    }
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
    /// Maps each member id to its client id and host. `None` if the group could not be described.
    pub members: Option<SortedMap<String, String>>,
    /// A value that changes with every completed rebalance.
    pub generation: u64,
    /// The group's position in each partition that is assigned or has a committed offset.
    pub positions: SortedMap<PartitionId, GroupPosition>,
    /// The first error that left the members, an offset or a lag unknown.
    pub error: Option<String>,
}

impl Group {
    /// Returns the total lag, or `None` if the lag of any partition is unknown or there is no
    /// partition.
    pub fn lag(&self) -> Option<i64> {
        self.total_lag().exact().filter(|_| self.error.is_none())
    }

    /// Returns the lag of the partitions for which it is known: a lower bound of the total.
    pub fn known_lag(&self) -> i64 {
        self.total_lag().known()
    }

    fn total_lag(&self) -> TotalLag {
        let mut total = TotalLag::default();
        for position in self.positions.values() {
            total.add_partition(position.lag, position.is_unsubscribed);
        }
        total
    }

    /// Returns the positions, without those in topics that the group no longer subscribes to.
    pub fn consumed(&self) -> impl Iterator<Item = (&PartitionId, &GroupPosition)> {
        self.positions.iter().filter(|(_, position)| !position.is_unsubscribed)
    }

    /// Returns whether the group is known to have members.
    pub fn has_members(&self) -> bool {
        self.members.as_ref().is_some_and(|members| !members.is_empty())
    }

    /// Returns the group's type, or `None` if the cluster reported one that klamm does not know.
    pub fn group_type(&self) -> Option<GroupType> {
        GroupType::from_name(&self.kind)
    }

    /// Returns the group's state, or `None` if the cluster reported none or an unknown one.
    pub fn group_state(&self) -> Option<GroupState> {
        GroupState::from_name(&self.state)
    }

    pub fn is_rebalancing(&self) -> bool {
        self.group_state().is_some_and(GroupState::is_rebalancing)
    }

    /// Returns whether the group's consumers commit offsets. In a share group, the broker does.
    pub fn commits_offsets(&self) -> bool {
        self.group_type() != Some(GroupType::Share)
    }
}

/// A group's position in a partition.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct GroupPosition {
    /// The committed offset, which is the next offset to consume.
    pub committed: Option<i64>,
    /// The partition's offsets, or `None` if they could not be fetched.
    pub log: Option<LogOffsets>,
    /// The number of unread offsets in the log, or `None` if it is unknown.
    pub lag: Option<i64>,
    /// The assigned member.
    pub member: Option<String>,
    /// Whether the group has members, of which none subscribes to the topic.
    pub is_unsubscribed: bool,
    pub status: PositionStatus,
    pub backlog: Backlog,
}

/// What a partition has between a group's committed offset and the last stable offset.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub enum Backlog {
    /// The records were not read.
    #[default]
    Unknown,
    /// At least one record that every consumer receives.
    Visible,
    /// At most transaction markers and aborted records.
    Invisible,
}

/// The offsets of a partition's log.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct LogOffsets {
    pub start: i64,
    /// The last stable offset. It is before `end` if a transaction is open.
    pub last_stable: i64,
    /// The high watermark.
    pub end: i64,
}

/// How a committed offset relates to the partition's log.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub enum PositionStatus {
    /// The committed offset or the log's offsets could not be fetched.
    #[default]
    Unknown,
    InRange,
    NoCommit,
    /// The records at the committed offset have been deleted.
    BeforeStart,
    /// The log ends before the committed offset.
    AfterEnd,
}

impl GroupPosition {
    /// Returns the lag without a backlog of transaction markers and aborted records.
    pub(crate) fn visible_lag(&self) -> Option<i64> {
        match (self.backlog, self.log) {
            (Backlog::Invisible, Some(log)) => self.lag.map(|lag| lag.min(log.end - log.last_stable)),
            _ => self.lag,
        }
    }

    /// Returns the status as `klamm lag` reports it.
    pub const fn status_name(&self) -> &'static str {
        match self.status {
            _ if self.is_unsubscribed => "unsubscribed",
            PositionStatus::Unknown => "unknown",
            PositionStatus::InRange => "ok",
            PositionStatus::NoCommit => "no-commit",
            PositionStatus::BeforeStart => "before-start",
            PositionStatus::AfterEnd => "after-end",
        }
    }
}
