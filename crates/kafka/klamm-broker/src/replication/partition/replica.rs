//! The leader's state for a follower (`Replica`, `ReplicaState`).

use klamm_common::NodeId;

/// The offset of a follower that has not fetched yet (`UnifiedLog.UNKNOWN_OFFSET`).
pub(crate) const UNKNOWN_OFFSET: i64 = -1;

/// A remote replica's state, derived from its fetches. Times are on the leader's wall clock, in
/// milliseconds.
#[derive(Debug, Clone)]
pub(crate) struct Replica {
    pub(crate) id: NodeId,
    pub(crate) log_start_offset: i64,
    /// The follower's last fetch offset.
    pub(crate) log_end_offset: i64,
    /// The leader's log end offset at the last fetch.
    pub(crate) last_fetch_leader_log_end_offset: i64,
    pub(crate) last_fetch_time_ms: i64,
    /// The latest time at which the follower is known to have been caught up.
    pub(crate) last_caught_up_time_ms: i64,
    /// The broker epoch in the last fetch.
    pub(crate) broker_epoch: Option<i64>,
    /// The fetch session that contains this partition, or 0 for none. An incremental fetch that
    /// omits the partition implicitly repeats its last offset, which
    /// [`Replica::record_session_fetch`] accounts for.
    pub(crate) session_id: i32,
}

impl Replica {
    /// Creates the state of a follower that has not fetched.
    pub(crate) const fn new(id: NodeId) -> Self {
        Self {
            id,
            log_start_offset: UNKNOWN_OFFSET,
            log_end_offset: UNKNOWN_OFFSET,
            last_fetch_leader_log_end_offset: 0,
            last_fetch_time_ms: 0,
            last_caught_up_time_ms: 0,
            broker_epoch: None,
            session_id: 0,
        }
    }

    /// Resets the state for a new leader epoch. `is_new_leader` is `false` if the same leader was
    /// re-elected.
    pub(crate) const fn reset(
        &mut self,
        now_ms: i64,
        leader_end_offset: i64,
        is_new_leader: bool,
        in_sync: bool,
    ) {
        let time = if in_sync { now_ms } else { 0 };
        if is_new_leader {
            *self = Self {
                last_fetch_leader_log_end_offset: UNKNOWN_OFFSET,
                last_caught_up_time_ms: time,
                ..Self::new(self.id)
            };
        } else {
            self.last_fetch_leader_log_end_offset = leader_end_offset;
            self.last_fetch_time_ms = time;
            self.last_caught_up_time_ms = time;
        }
    }

    /// Records a fetch at `offset`. The follower is caught up now if that is the leader's log end
    /// offset, and was caught up at its previous fetch if it is the log end offset from that time.
    pub(crate) fn update_fetch_state(
        &mut self,
        offset: i64,
        follower_start_offset: i64,
        now_ms: i64,
        leader_end_offset: i64,
        broker_epoch: i64,
    ) {
        if offset >= leader_end_offset {
            self.last_caught_up_time_ms = self.last_caught_up_time_ms.max(now_ms);
        } else if offset >= self.last_fetch_leader_log_end_offset {
            self.last_caught_up_time_ms = self.last_caught_up_time_ms.max(self.last_fetch_time_ms);
        }
        self.log_start_offset = follower_start_offset;
        self.log_end_offset = offset;
        self.last_fetch_leader_log_end_offset = self.last_fetch_leader_log_end_offset.max(leader_end_offset);
        self.last_fetch_time_ms = now_ms;
        self.broker_epoch = Some(broker_epoch);
    }

    /// Called before the leader's log grows. A caught-up follower remained caught up until its
    /// session's last fetch, even if that fetch omitted this partition. Kafka updates every
    /// partition of a session on each fetch; this gives the same result while touching only the
    /// changed ones.
    pub(crate) fn record_session_fetch(&mut self, leader_end_offset: i64, session_fetch_ms: i64) {
        if self.log_end_offset >= leader_end_offset {
            self.last_caught_up_time_ms = self.last_caught_up_time_ms.max(session_fetch_ms);
            self.last_fetch_time_ms = self.last_fetch_time_ms.max(session_fetch_ms);
            self.last_fetch_leader_log_end_offset =
                self.last_fetch_leader_log_end_offset.max(leader_end_offset);
        }
    }

    /// Whether the follower is in sync: it is at the leader's log end offset, or was within the
    /// last `max_lag_ms`.
    pub(crate) const fn is_caught_up(&self, leader_end_offset: i64, now_ms: i64, max_lag_ms: i64) -> bool {
        leader_end_offset == self.log_end_offset || now_ms - self.last_caught_up_time_ms <= max_lag_ms
    }
}
