//! The high watermark on leaders and followers, and the low watermark that DeleteRecords waits for.

use klamm_common::LegacyBehavior;
use klamm_metadata::ClusterImage;

use crate::replication::partition::isr::is_eligible;
use crate::replication::partition::replica::Replica;
use crate::replication::partition::{Changes, LeaderEnv, Partition};

impl Partition {
    /// Advances the leader's high watermark (`Partition.maybeIncrementLeaderHW`) to the smallest
    /// log end offset among the maximal ISR and the caught-up replicas that are eligible to join
    /// it. It does not advance while the committed ISR is below `min.insync.replicas`
    /// (KAFKA-15583).
    pub(crate) fn maybe_increment_high_watermark(&mut self, env: LeaderEnv<'_>) -> bool {
        let Some(state) = &self.leader_state else { return false };
        if self.is_high_watermark_stalled() {
            return false;
        }
        let log_end = self.log.log_end_offset();
        let mut new = log_end;
        for replica in &state.remotes {
            if replica.log_end_offset < new && self.should_wait_for_replica(replica, log_end, env) {
                new = replica.log_end_offset;
            }
        }
        if new <= self.log.high_watermark() {
            return false;
        }
        let moved = self.log.maybe_increment_high_watermark(new).is_some();
        if moved {
            self.changes.add(Changes::HIGH_WATERMARK);
        }
        debug_assert!(
            self.log.high_watermark() <= log_end,
            "the high watermark of {} is above the leader's log end offset",
            self.name
        );
        moved
    }

    /// Whether the high watermark cannot advance because too few replicas are in sync.
    pub(crate) fn is_high_watermark_stalled(&self) -> bool {
        self.is_under_min_isr() && self.legacy.on(LegacyBehavior::StrictMinIsr)
    }

    /// Whether the high watermark must wait for this follower. `log_end` is the leader's log end
    /// offset.
    pub(crate) fn should_wait_for_replica(
        &self,
        replica: &Replica,
        log_end: i64,
        env: LeaderEnv<'_>,
    ) -> bool {
        self.in_maximal_isr(replica.id)
            || (replica.is_caught_up(log_end, env.now_ms, env.max_lag_ms)
                && is_eligible(env.cluster, replica, self.legacy))
    }

    /// Sets a follower's high watermark to the leader's, capped at its own log end offset. It may
    /// decrease.
    pub(crate) fn update_follower_high_watermark(&mut self, leader_high_watermark: i64) {
        debug_assert!(!self.is_leader(), "follower high watermark update on the leader of {}", self.name);
        let before = self.log.high_watermark();
        if self.log.update_high_watermark(leader_high_watermark) != before {
            self.changes.add(Changes::HIGH_WATERMARK);
        }
    }

    /// Returns the smallest log start offset among the live replicas and the local future log
    /// (`Partition.lowWatermarkIfLeader`).
    pub(crate) fn low_watermark(&self, cluster: &ClusterImage) -> Option<i64> {
        let state = self.leader_state.as_ref()?;
        let live = state.remotes.iter().filter(|r| cluster.is_unfenced(r.id)).map(|r| r.log_start_offset);
        let copy = self.future.iter().map(|future| future.log.log_start_offset());
        Some(live.chain(copy).fold(self.log.log_start_offset(), i64::min))
    }
}
