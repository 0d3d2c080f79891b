//! Metadata log replication: handling fetches as the leader, and fetching as a follower.

use klamm_common::trace::cause::TruncationCause;
use klamm_common::{Ctx, NodeId, Rejection, ReplyTo, TopicPartition, TraceKind};
use klamm_log::LogError;
use klamm_metadata::{METADATA_TOPIC, METADATA_TOPIC_ID};
use klamm_wire::messages::fetch_request::{
    FetchPartition as Requested, FetchTopic, ReplicaState as FetchReplicaState,
};
use klamm_wire::messages::fetch_response::EpochEndOffset;
use klamm_wire::messages::{BrokerId, FetchRequest, TopicName};
use klamm_wire::{ErrorCode, FetchPartition, FetchResponse, StrBytes, Uuid};

use super::Raft;
use super::quorum_state::State;
use super::request_manager::RequestKind;

/// The maximum time that the leader may delay a fetch, in milliseconds
/// (`KafkaRaftClient.MAX_FETCH_WAIT_MS`).
pub(super) const MAX_FETCH_WAIT_MS: i32 = 500;
/// The Fetch version for the metadata log. Version 18 carries the fetcher's high watermark
/// (KIP-1166).
const FETCH_VERSION: i16 = 18;

/// The parameters of a fetch from a voter or an observer.
#[derive(Debug, Clone, Copy)]
pub(crate) struct FetchParams {
    pub(crate) from: NodeId,
    pub(crate) directory_id: Uuid,
    pub(crate) offset: i64,
    pub(crate) last_fetched_epoch: i32,
    pub(crate) current_leader_epoch: i32,
    pub(crate) max_bytes: usize,
    /// The fetcher's high watermark (KIP-1166). If the request omits it, a higher high watermark
    /// alone does not complete the fetch.
    pub(crate) high_watermark: i64,
}

/// The result of validating a fetch offset and epoch against the local log.
enum OffsetValidation {
    Valid,
    Diverging { epoch: i32, end_offset: i64 },
    Snapshot { end_offset: i64, epoch: i32 },
}

impl Raft {
    /// Advances the high watermark to the offset that a majority has reached, once that covers a
    /// record of this epoch. Returns `true` if it advanced.
    pub(super) fn update_leader_high_watermark(&mut self) -> bool {
        let State::Leader(leader) = &self.state else { return false };
        let Some(offset) = leader.majority_offset(self.me, self.log.recovery_point()) else { return false };
        if offset <= leader.epoch_start || self.high_watermark.is_some_and(|known| offset <= known) {
            return false;
        }
        debug_assert!(
            offset <= self.log.log_end_offset(),
            "the majority offset {offset} must not exceed the leader's log end offset {}",
            self.log.log_end_offset()
        );
        self.high_watermark = Some(offset);
        self.log.update_high_watermark(offset);
        true
    }

    /// Returns the error for a leader-only request with the given leader epoch, or `None` if this
    /// controller can handle it (`validateLeaderOnlyRequest`).
    pub(super) fn leader_only_error(&self, epoch: i32) -> Option<Rejection> {
        if epoch == self.epoch {
            return (!self.is_leader()).then(|| self.not_leader_error());
        }
        let code =
            if epoch < self.epoch { ErrorCode::FencedLeaderEpoch } else { ErrorCode::UnknownLeaderEpoch };
        let reason =
            format!("the request has the leader epoch {epoch}, and the quorum's epoch is {}", self.epoch);
        Some(Rejection::new(code, reason))
    }

    /// Returns the error of a controller that is not the quorum's leader.
    #[cold]
    pub(crate) fn not_leader_error(&self) -> Rejection {
        let (me, epoch) = (self.me, self.epoch);
        let reason = match self.leader().filter(|leader| *leader != me) {
            Some(leader) => {
                format!("controller {leader} leads the quorum in epoch {epoch}, not controller {me}")
            }
            None => format!("controller {me} knows no leader of the quorum in epoch {epoch}"),
        };
        Rejection::new(ErrorCode::NotLeaderOrFollower, reason)
    }

    /// Builds the response to a fetch, and returns whether it can be sent immediately
    /// (`tryCompleteFetchRequest`). If `update_state` is true, also updates the fetcher's replica
    /// state.
    pub(super) fn try_complete_fetch(
        &mut self,
        ctx: &mut Ctx<'_>,
        to: ReplyTo,
        params: FetchParams,
        update_state: bool,
    ) -> (FetchResponse, bool) {
        // An epoch of -1 matches any leader epoch.
        let request_epoch =
            if params.current_leader_epoch == -1 { self.epoch } else { params.current_leader_epoch };
        if let Some(error) = self.leader_only_error(request_epoch) {
            return (self.fetch_response(FetchPartition::error(0, ctx.reject(to, &error))), true);
        }
        let mut partition = FetchPartition::error(0, ErrorCode::None);
        let mut can_complete;
        match self.validate_offset(params.offset, params.last_fetched_epoch) {
            OffsetValidation::Valid => {
                let leader_end = self.log.log_end_offset();
                if let State::Leader(leader) = &mut self.state
                    && update_state
                    && params.from.0 >= 0
                    && params.from != self.me
                {
                    leader.update_replica_state(
                        ctx,
                        params.from,
                        params.directory_id,
                        params.offset,
                        leader_end,
                    );
                }
                self.update_leader_high_watermark();
                match self.read_log(params.offset, params.max_bytes) {
                    Ok(records) => {
                        can_complete = !records.is_empty();
                        partition.records = records;
                    }
                    Err(error) => {
                        can_complete = true;
                        let reason = format!("the metadata log cannot be read: {error}");
                        partition.error_code = ctx.reject(to, &Rejection::new(error.code(), reason));
                    }
                }
            }
            OffsetValidation::Diverging { epoch, end_offset } => {
                can_complete = true;
                let end = EpochEndOffset::default().with_epoch(epoch).with_end_offset(end_offset);
                partition.diverging_epoch = Some(end);
            }
            OffsetValidation::Snapshot { end_offset, epoch } => {
                can_complete = true;
                let id = klamm_wire::messages::fetch_response::SnapshotId::default();
                partition.snapshot_id = Some(id.with_end_offset(end_offset).with_epoch(epoch));
            }
        }
        let high_watermark = self.high_watermark.unwrap_or(-1);
        can_complete |= params.high_watermark < high_watermark;
        partition.log_start_offset = self.log.log_start_offset();
        partition.high_watermark = high_watermark;
        (self.fetch_response(partition), can_complete)
    }

    /// Checks for divergence from a fetcher whose last record, at `offset - 1`, has the given epoch
    /// (`RaftLog.validateOffsetAndEpoch`).
    fn validate_offset(&self, offset: i64, epoch: i32) -> OffsetValidation {
        let latest = self.snapshots.latest();
        if offset == 0 && latest.is_some() || self.needs_snapshot(offset, epoch) {
            return match latest {
                Some(id) => OffsetValidation::Snapshot { end_offset: id.end_offset, epoch: id.epoch },
                None => OffsetValidation::Valid,
            };
        }
        if self.log.log_start_offset() == 0 && offset == 0 {
            return OffsetValidation::Valid;
        }
        let end = self.end_offset_for_epoch(epoch);
        if end.1 == epoch && end.0 >= offset {
            OffsetValidation::Valid
        } else {
            OffsetValidation::Diverging { epoch: end.1, end_offset: end.0 }
        }
    }

    fn needs_snapshot(&self, offset: i64, epoch: i32) -> bool {
        let start = self.log.log_start_offset();
        self.snapshots.earliest().is_some_and(|earliest| {
            offset < start || (offset == start && epoch != earliest.epoch) || epoch < earliest.epoch
        })
    }

    /// Returns the end of an epoch in the local log, as `(offset, epoch)`
    /// (`KafkaRaftLog.endOffsetForEpoch`).
    fn end_offset_for_epoch(&self, epoch: i32) -> (i64, i32) {
        match self.log.end_offset_for_epoch(epoch) {
            Some(end) => match self.snapshots.earliest() {
                // The epoch is older than any in the log, so use the epoch of the snapshot at the
                // log start.
                Some(earliest) if end.end_offset == earliest.end_offset && end.epoch == epoch => {
                    (earliest.end_offset, earliest.epoch)
                }
                _ => (end.end_offset, end.epoch),
            },
            None => (self.log.log_end_offset(), self.last_epoch()),
        }
    }

    fn fetch_response(&self, mut partition: FetchPartition) -> FetchResponse {
        partition.current_leader = Some(
            klamm_wire::messages::fetch_response::LeaderIdAndEpoch::default()
                .with_leader_id(BrokerId(self.leader_or_none()))
                .with_leader_epoch(self.epoch),
        );
        let topic = klamm_wire::FetchTopic {
            topic: StrBytes::from_static_str(METADATA_TOPIC),
            topic_id: METADATA_TOPIC_ID,
            partitions: vec![partition],
        };
        FetchResponse { topics: vec![topic], ..FetchResponse::default() }
    }

    /// Fetches from the leader, or from another controller to discover the leader, unless a fetch
    /// is in flight (`maybeSendFetchToBestNode`).
    pub(super) fn send_fetch(&mut self, ctx: &mut Ctx<'_>) {
        // Appended records must be durable before the leader counts them as replicated.
        if self.request_manager.is_fetching() || self.log.recovery_point() < self.log.log_end_offset() {
            return;
        }
        let leader = match &self.state {
            State::Follower(follower) => Some(follower.leader),
            State::Unattached { .. } => None,
            _ => return,
        };
        let to = leader
            .filter(|leader| self.request_manager.is_ready(*leader, ctx.now))
            .or_else(|| self.find_ready_bootstrap_server(ctx));
        let Some(to) = to else { return };
        if let State::Follower(follower) = &self.state
            && let Some(download) = &follower.download
            && to == follower.leader
        {
            let request = self.fetch_snapshot_request(download);
            return self.send(ctx, to, 1, request.into(), RequestKind::FetchSnapshot);
        }
        let fetch_partition = Requested::default()
            .with_partition(0)
            .with_current_leader_epoch(self.epoch)
            .with_fetch_offset(self.log.log_end_offset())
            .with_last_fetched_epoch(self.last_epoch())
            .with_log_start_offset(self.log.log_start_offset())
            .with_partition_max_bytes(self.config.fetch_max_bytes)
            .with_replica_directory_id(self.directory_id)
            .with_high_watermark(self.high_watermark.unwrap_or(-1));
        let topic = FetchTopic::default()
            .with_topic(TopicName(StrBytes::from_static_str(METADATA_TOPIC)))
            .with_topic_id(METADATA_TOPIC_ID)
            .with_partitions(vec![fetch_partition]);
        let request = FetchRequest::default()
            .with_cluster_id(Some(self.cluster_id.clone()))
            .with_replica_state(FetchReplicaState::default().with_replica_id(BrokerId(self.me.0)))
            .with_max_wait_ms(MAX_FETCH_WAIT_MS)
            .with_min_bytes(0)
            .with_max_bytes(self.config.fetch_max_bytes)
            .with_session_epoch(0)
            .with_topics(vec![topic]);
        self.send(ctx, to, FETCH_VERSION, request.into(), RequestKind::Fetch);
    }

    /// Picks a random other controller that is ready for a request (`findReadyBootstrapServer`).
    fn find_ready_bootstrap_server(&mut self, ctx: &Ctx<'_>) -> Option<NodeId> {
        let contacts = self.bootstrap_controllers.iter().filter(|contact| !self.voters.contains(contact));
        let others = self.voters.iter().chain(contacts).copied().filter(|other| *other != self.me);
        let others: Vec<NodeId> = others.collect();
        let ready = |voter: &NodeId| self.request_manager.is_ready(*voter, ctx.now);
        if !others.iter().any(ready) {
            return None;
        }
        let first = usize::try_from(self.rng.below(others.len() as u64)).unwrap_or(0);
        let (before, from) = others.split_at(first);
        from.iter().chain(before).copied().find(ready)
    }

    /// Handles a Fetch response (`handleFetchResponse`). Returns `false` to back off from that
    /// node.
    pub(super) fn on_fetch_response(
        &mut self,
        ctx: &mut Ctx<'_>,
        mut response: FetchResponse,
    ) -> Result<bool, LogError> {
        let received = response.topics.pop().and_then(|mut topic| topic.partitions.pop());
        let Some(received) = received.filter(|_| response.error_code == ErrorCode::None) else {
            return Ok(false);
        };
        let (leader, epoch) = received
            .current_leader
            .as_ref()
            .map_or((-1, -1), |leader| (leader.leader_id.0, leader.leader_epoch));
        let handled = self.on_common_response(ctx, received.error_code.code(), leader, epoch)?;
        if let Some(handled) = handled {
            return Ok(handled);
        }
        if received.error_code != ErrorCode::None || !matches!(self.state, State::Follower(_)) {
            return Ok(false);
        }
        let now_ms = ctx.wall.millis();
        if let Some(end) = &received.diverging_epoch {
            self.truncate_to_divergence(ctx, end.end_offset, end.epoch)?;
        } else if let Some(id) = &received.snapshot_id {
            self.start_download(id.end_offset, id.epoch);
        } else {
            if !received.records.is_empty() {
                let info = self
                    .log
                    .append_as_follower(self.disk.as_mut(), &received.records, self.epoch, now_ms)
                    .map_err(super::storage_error)?;
                self.metrics.record_fetch(now_ms, info.records);
                self.flush(now_ms)?;
                self.update_voters_after_append(&received.records, ctx.now)?;
            }
            self.update_follower_high_watermark(received.high_watermark);
        }
        self.reset_fetch_timeout(ctx);
        Ok(true)
    }

    /// Resets the fetch timeout after a successful fetch from the leader.
    pub(super) fn reset_fetch_timeout(&mut self, ctx: &Ctx<'_>) {
        let timeout = self.config.fetch_timeout;
        if let State::Follower(follower) = &mut self.state {
            follower.fetch_deadline = ctx.now + timeout;
            follower.has_fetched = true;
        }
    }

    /// Adopts the leader's high watermark, capped at the local log end offset.
    fn update_follower_high_watermark(&mut self, high_watermark: i64) {
        let offset = high_watermark.min(self.log.log_end_offset());
        if offset >= 0 && self.high_watermark.is_none_or(|known| known < offset) {
            self.high_watermark = Some(offset);
            self.log.update_high_watermark(offset);
        }
    }

    /// Truncates the log where it diverges from the leader's (`RaftLog.truncateToEndOffset`). Fails
    /// if that would remove committed records.
    fn truncate_to_divergence(
        &mut self,
        ctx: &mut Ctx<'_>,
        end_offset: i64,
        epoch: i32,
    ) -> Result<(), LogError> {
        let log_end = self.log.log_end_offset();
        let target = if epoch == 0 {
            end_offset.min(log_end)
        } else {
            let (own_offset, own_epoch) = self.end_offset_for_epoch(epoch);
            if own_epoch == epoch { own_offset.min(end_offset) } else { own_offset }
        };
        if self.high_watermark.is_some_and(|committed| target < committed) {
            return Err(LogError::Invalid(format!(
                "cannot truncate the metadata log to offset {target}, which is below the high watermark"
            )));
        }
        self.log.truncate_to(self.disk.as_mut(), target, ctx.wall.millis())?;
        self.update_voters_after_truncation(ctx.now);
        if target < log_end {
            ctx.trace(TraceKind::LogTruncated {
                partition: TopicPartition::new(StrBytes::from_static_str(METADATA_TOPIC), 0),
                from: log_end,
                to: self.log.log_end_offset(),
                cause: TruncationCause::DivergedFromQuorum,
            });
        }
        Ok(())
    }
}
