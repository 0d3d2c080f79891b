//! Describes the background traffic of an idle cluster, so that the world can skip idle time in one
//! step.
//!
//! Idle traffic is periodic: a fetch times out with an empty response and is sent again, and a
//! heartbeat is sent and acknowledged. After each cycle the state is the same, only one period
//! later. Each node reports the traffic that may be idle, the world matches the two ends of each
//! cycle, and both ends are then advanced by the number of skipped cycles.

use std::time::Duration;

use klamm_sorted::SortedSet;

use crate::effect::CallId;
use crate::ids::NodeId;
use crate::time::{Timestamp, WallTime};

/// A delayed fetch that is waiting on this node and will get an empty response.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct ParkedFetch {
    /// The fetching node.
    pub from: NodeId,
    /// The fetching node's id for the request.
    pub call: CallId,
    /// The time of the response, on this node's monotonic clock.
    pub until: Timestamp,
}

/// A fetch sent by this node, which it will repeat unchanged after an empty response.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct RepeatedFetch {
    /// The id of the in-flight request.
    pub call: CallId,
    /// The node being fetched from.
    pub to: NodeId,
    /// The fetch's maximum wait time.
    pub wait: Duration,
}

/// A broker's next heartbeat, which has the same contents as the last one.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct IdleHeartbeat {
    /// The destination controller.
    pub controller: NodeId,
    /// The broker epoch.
    pub epoch: i64,
    /// The broker's current metadata offset.
    pub metadata_offset: i64,
    /// The time at which the heartbeat is due, on the broker's monotonic clock.
    pub at: Timestamp,
    /// The delay between a response and the next heartbeat.
    pub interval: Duration,
}

/// A node's traffic that is idle if it is also idle at the other end.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct IdleTraffic {
    /// Delayed fetches waiting on this node.
    pub parked: Vec<ParkedFetch>,
    /// This node's in-flight fetches.
    pub fetches: Vec<RepeatedFetch>,
    /// A broker's next heartbeat.
    pub heartbeat: Option<IdleHeartbeat>,
}

/// The subset of a node's traffic that is idle at both ends.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct IdlePeers {
    /// Delayed fetches waiting on this node, by fetching node and request id.
    pub parked: SortedSet<(NodeId, CallId)>,
    /// This node's in-flight fetches.
    pub fetches: SortedSet<CallId>,
    /// The brokers whose idle heartbeats keep their sessions on this node alive, by broker id and
    /// epoch.
    pub sessions: SortedSet<(NodeId, i64)>,
    /// Whether this broker's heartbeats are idle.
    pub heartbeat: bool,
}

/// Simultaneous readings of a node's two clocks, used to convert between them.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct IdleClock {
    /// The monotonic clock.
    pub now: Timestamp,
    /// The wall clock.
    pub wall: WallTime,
}

impl IdleClock {
    /// Returns the wall-clock time at the monotonic time `at`.
    pub const fn wall_at(&self, at: Timestamp) -> i64 {
        self.wall.millis() + (at.as_millis() - self.now.as_millis())
    }

    /// Returns the earliest monotonic time, not before now, at which the wall clock is at least
    /// `millis`.
    pub fn monotonic_time_of(&self, millis: i64) -> Timestamp {
        let ahead = millis.saturating_sub(self.wall.millis());
        if ahead <= 0 {
            return self.now;
        }
        let at = i128::from(self.now.as_millis()) + i128::from(ahead);
        u64::try_from(at * 1_000_000).map_or(Timestamp::MAX, Timestamp)
    }
}

/// Returns the first occurrence at or after `until` of an event that recurs every `period`,
/// starting at `at`.
pub fn next_occurrence(at: Timestamp, period: Duration, until: Timestamp) -> Timestamp {
    let period = u64::try_from(period.as_nanos()).unwrap_or(u64::MAX).max(1);
    let gap = until.0.saturating_sub(at.0);
    Timestamp(at.0.saturating_add(gap.div_ceil(period).saturating_mul(period)))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn next_occurrence_is_at_or_after_the_given_time() {
        let second = Duration::from_secs(1);
        let at = Timestamp::from_millis;
        assert_eq!(next_occurrence(at(500), second, at(400)), at(500), "never before the first occurrence");
        assert_eq!(next_occurrence(at(500), second, at(500)), at(500));
        assert_eq!(next_occurrence(at(500), second, at(501)), at(1_500));
        assert_eq!(next_occurrence(at(500), second, at(9_500)), at(9_500));
    }

    #[test]
    fn wall_time_converts_to_whole_millisecond_boundary() {
        let clock = IdleClock { now: Timestamp(1_999_999), wall: WallTime(50) };
        assert_eq!(clock.monotonic_time_of(50), clock.now);
        let at = clock.monotonic_time_of(52);
        assert_eq!((clock.wall_at(at), clock.wall_at(Timestamp(at.0 - 1))), (52, 51));
        assert_eq!(clock.monotonic_time_of(i64::MIN), clock.now);
        assert!(clock.monotonic_time_of(i64::MAX) > Timestamp::from_millis(1 << 40));
    }
}
