//! The lag of a group, as `klamm lag` and the web UI show it.
//!
//! `klamm lag` gets the offsets from Kafka's responses, and the web UI from the world. The Kafka
//! Exporter's metrics have another definition, in which deleted records count.

use std::ops::Range;

use crate::state::GroupState;

/// Returns the number of offsets that a group has yet to read in a log, which spans from its log
/// start offset to its high watermark. Deleted records do not count.
///
/// Returns `None` if that depends on the consumer's `auto.offset.reset`, because the group has no
/// committed offset or one after the end of the log.
pub fn partition_lag(committed: Option<i64>, log: Range<i64>) -> Option<i64> {
    match committed {
        Some(committed) if committed > log.end => None,
        Some(committed) => Some(log.end.saturating_sub(committed.max(log.start)).max(0)),
        None => (log.start == log.end).then_some(0),
    }
}

/// Returns `true` if a topic that is in no member's subscription or assignment counts as
/// unsubscribed. A topic that matches a regular expression shows only in the assignments of a
/// stable group.
pub fn reveals_unsubscribed_topics(state: Option<GroupState>, members: usize) -> bool {
    state == Some(GroupState::Stable) && members > 0
}

/// The sum of a group's lag over the partitions that are assigned or have a committed offset.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct TotalLag {
    known: i64,
    has_partitions: bool,
    has_unknown_lag: bool,
}

impl TotalLag {
    /// Adds a partition. Its lag does not count if the group has unsubscribed from its topic.
    pub const fn add_partition(&mut self, lag: Option<i64>, is_unsubscribed: bool) {
        self.has_partitions = true;
        match lag {
            _ if is_unsubscribed => {}
            Some(lag) => self.known = self.known.saturating_add(lag),
            None => self.has_unknown_lag = true,
        }
    }

    /// Returns the total, or `None` if there is no partition or the lag of one is unknown.
    pub fn exact(self) -> Option<i64> {
        (self.has_partitions && !self.has_unknown_lag).then_some(self.known)
    }

    /// Returns the sum of the lags that are known, which is a lower bound of the total.
    pub const fn known(self) -> i64 {
        self.known
    }
}
