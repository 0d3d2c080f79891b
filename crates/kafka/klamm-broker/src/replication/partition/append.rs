//! Appends to a partition: as leader for clients and coordinators, and as follower for fetched
//! records.

use bytes::Bytes;
use klamm_common::{Blocker, LegacyBehavior, Rejection, Removed, TopicPartition};
use klamm_log::{AppendError, AppendOptions, Disk, LogAppendInfo, LogError, RecordError};
use klamm_wire::ErrorCode;
use klamm_wire::record::inspect::InspectedBatch;

use crate::replication::fetch_session::FetchSessionCache;
use crate::replication::partition::{Changes, LeaderEnv, Partition};
use crate::replication::rejections::log_failure;

/// A failed append as the leader.
#[derive(Debug, Clone)]
pub(crate) struct AppendFailure {
    /// The rejection. It has an error message only if there are `record_errors`, as in Kafka.
    pub(crate) rejection: Rejection,
    pub(crate) record_errors: Vec<RecordError>,
    /// The storage failure that must take the log directory offline, if any.
    pub(crate) storage: Option<Box<LogError>>,
}

impl AppendFailure {
    /// Converts the error of the log of `name`, for a batch of this producer.
    #[cold]
    pub(crate) fn from_log(name: &TopicPartition, producer_id: i64, error: AppendError) -> Self {
        let AppendError { code, message, invalid_records, storage } = error;
        let mut rejection = match &storage {
            Some(error) => log_failure(name, error),
            None => Rejection::new(code, format!("in {name}, {message}")),
        };
        if code == ErrorCode::OutOfOrderSequenceNumber {
            let state = Removed::Producer { partition: name.clone(), producer_id };
            rejection = rejection.blocked_by(Blocker::Removal(state));
        }
        match invalid_records {
            Some(invalid) => Self {
                rejection: rejection.with_message(invalid.message),
                record_errors: invalid.errors,
                storage,
            },
            None => Self { rejection, record_errors: Vec::new(), storage },
        }
    }
}

impl From<Rejection> for AppendFailure {
    fn from(rejection: Rejection) -> Self {
        Self { rejection, record_errors: Vec::new(), storage: None }
    }
}

impl Partition {
    /// Checks that this broker is the leader and, for acks=all, that the committed ISR is large
    /// enough.
    pub(crate) fn check_append(&self, acks_all: bool) -> Result<(), Rejection> {
        self.check_leader()?;
        if acks_all && self.isr.len() < self.effective_min_isr() {
            return Err(self.below_min_isr(ErrorCode::NotEnoughReplicas));
        }
        Ok(())
    }

    /// Checks that the ISR is still large enough to acknowledge the acks=all appends that the high
    /// watermark has passed (`Partition.checkEnoughReplicasReachOffset`).
    pub(crate) fn check_replicated(&self) -> Result<(), Rejection> {
        self.check_leader()?;
        if self.maximal_isr_len() < self.effective_min_isr() {
            return Err(self.below_min_isr(ErrorCode::NotEnoughReplicasAfterAppend));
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
    ) -> Result<LogAppendInfo, AppendFailure> {
        self.check_append(acks_all)?;
        let log_end = self.log.log_end_offset();
        let remotes = self.leader_state.iter_mut().flat_map(|state| &mut state.remotes);
        for replica in remotes.filter(|r| r.session_id != 0) {
            if let Some(at) = sessions.last_fetch_ms(replica.session_id) {
                replica.record_session_fetch(log_end, at);
            }
        }
        let appended = self.log.append_as_leader(disk, batches, self.leader_epoch, env.now_ms, append_as);
        let info = appended.map_err(|error| {
            let producer_id = batches.first().map_or(-1, |first| first.batch.header.producer_id);
            AppendFailure::from_log(&self.name, producer_id, error)
        })?;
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
