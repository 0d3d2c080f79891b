//! Appends to a partition: as leader for clients and coordinators, and as follower for fetched
//! records.

use bytes::Bytes;
use klamm_common::{LegacyBehavior, NodeId};
use klamm_log::{AppendError, AppendOptions, Disk, LogAppendInfo};
use klamm_wire::ErrorCode;
use klamm_wire::record::inspect::InspectedBatch;

use crate::replication::fetch_session::FetchSessionCache;
use crate::replication::partition::{Changes, LeaderEnv, Partition};

impl Partition {
    /// Checks that this broker is the leader and, for acks=all, that the committed ISR is large
    /// enough.
    pub(crate) fn check_append(&self, me: NodeId, acks_all: bool) -> Result<(), AppendError> {
        if !self.is_leader() {
            return Err(AppendError::new(
                ErrorCode::NotLeaderOrFollower,
                format!("Leader not local for partition {} on broker {me}", self.name),
            ));
        }
        let min_isr = self.effective_min_isr();
        if acks_all && self.isr.len() < min_isr {
            let isr: Vec<String> = self.isr.iter().map(ToString::to_string).collect();
            return Err(AppendError::new(
                ErrorCode::NotEnoughReplicas,
                format!(
                    "The size of the current ISR : {} is insufficient to satisfy the min.isr requirement of {min_isr} for \
                     partition {}, live replica(s) broker.id are : {}",
                    isr.len(),
                    self.name,
                    isr.join(", ")
                ),
            ));
        }
        Ok(())
    }

    /// Appends for a client or coordinator (`Partition.appendRecordsToLeader`). With `acks_all`,
    /// the committed ISR must have at least `min.insync.replicas` members, which is checked before
    /// the records are validated.
    pub(crate) fn append_as_leader(
        &mut self,
        disk: &mut dyn Disk,
        batches: &[InspectedBatch],
        append_as: AppendOptions,
        acks_all: bool,
        sessions: &FetchSessionCache,
        env: LeaderEnv<'_>,
    ) -> Result<LogAppendInfo, AppendError> {
        self.check_append(env.me, acks_all)?;
        let log_end = self.log.log_end_offset();
        let remotes = self.leader_state.iter_mut().flat_map(|state| &mut state.remotes);
        for replica in remotes.filter(|r| r.session_id != 0) {
            if let Some(at) = sessions.last_fetch_ms(replica.session_id) {
                replica.record_session_fetch(log_end, at);
            }
        }
        let info = self.log.append_as_leader(disk, batches, self.leader_epoch, env.now_ms, append_as)?;
        if self.log.log_end_offset() != log_end {
            self.changes.add(Changes::LOG_END);
        }
        if !acks_all && let Some(state) = &mut self.leader_state {
            state.acknowledged_end = state.acknowledged_end.max(info.last_offset + 1);
        }
        // The leader may be the only ISR member.
        self.maybe_increment_high_watermark(env);
        Ok(info)
    }

    /// Appends records fetched from the leader
    /// (`Partition.appendRecordsToFollowerOrFutureReplica`).
    pub(crate) fn append_as_follower(
        &mut self,
        disk: &mut dyn Disk,
        records: &[Bytes],
        leader_epoch: i32,
        now_ms: i64,
    ) -> Result<LogAppendInfo, AppendError> {
        let log_end = self.log.log_end_offset();
        // Before fetches carried a leader epoch, followers accepted batches from any epoch.
        let newest_epoch =
            if self.legacy.on(LegacyBehavior::NoFetchFencing) { i32::MAX } else { leader_epoch };
        let info = self.log.append_as_follower(disk, records, newest_epoch, now_ms)?;
        if self.log.log_end_offset() != log_end {
            self.changes.add(Changes::LOG_END);
        }
        Ok(info)
    }
}
