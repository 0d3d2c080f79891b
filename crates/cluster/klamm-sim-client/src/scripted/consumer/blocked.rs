//! Tracks whether every assigned partition waits for a response.
//!
//! Each partition's position is reset or validated with a request of its own. A scan of all
//! partitions after each of those responses would take quadratic time, so a poll omits the scans
//! that cannot find any work.

use klamm_common::TopicPartition;

use super::Consumer;
use super::subscription_state::{FetchState, TopicPartitionState};

/// Whether every assigned partition is known to wait for a response.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Blocked {
    No,
    /// They all waited at the end of the last step.
    Yes,
    /// The event of this step has concerned only one partition, which still waits.
    Confirmed,
}

impl Blocked {
    /// Requires a scan, unless the event of this step is known to need none.
    pub(super) const fn start_step(&mut self) {
        *self = match self {
            Self::Confirmed => Self::Yes,
            Self::No | Self::Yes => Self::No,
        };
    }
}

impl Consumer {
    /// Records the result of a scan.
    pub(super) fn check_if_blocked(&mut self) {
        let awaits_position = !self.resets.is_empty() || !self.validations.is_empty();
        if awaits_position && self.assigned.values().all(|assigned| self.is_blocked(assigned)) {
            self.blocked = Blocked::Yes;
        }
    }

    /// Records the effect of a response that has changed only the partition `name`.
    pub(super) fn check_if_still_blocked(&mut self, name: &TopicPartition) {
        let still_waits = self.assigned.get(name).is_some_and(|assigned| self.is_blocked(assigned));
        let is_confirmed = self.blocked == Blocked::Yes && still_waits;
        self.blocked = if is_confirmed { Blocked::Confirmed } else { Blocked::No };
    }

    /// Returns whether a partition waits for its own response, or for the end of another fetch from
    /// its leader.
    fn is_blocked(&self, assigned: &TopicPartitionState) -> bool {
        let fetches_from_leader = assigned.state == FetchState::Fetching
            && assigned.preferred.is_none()
            && self.fetch_from.is_none();
        let leader = assigned.position.and_then(|position| position.leader?.leader);
        let is_leader_busy = self.fetches.values().any(|fetch| Some(fetch.to) == leader);
        !assigned.is_buffered() && (assigned.in_flight || (fetches_from_leader && is_leader_busy))
    }
}
