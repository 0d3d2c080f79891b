//! The follower side of replication: one fetcher per leader, each with one incremental session and
//! one in-flight fetch (`ReplicaFetcherThread`, `AbstractFetcherThread`, `FetchSessionHandler`).
//!
//! A partition's fetch offset is the replica's log end offset. A fetch includes only the partitions
//! whose offset or epoch changed since they were last sent, and the response only those that
//! changed on the leader.

use std::time::Duration;

use bytes::Bytes;
use klamm_common::breakpoint::BreakpointKind;
use klamm_common::trace::cause::TruncationCause;
use klamm_common::trace::{ComparedEpochs, EventDetail};
use klamm_common::{
    CallId, Ctx, LegacyBehavior, NodeId, SendError, TopicIdPartition, TopicPartition, TraceKind,
};
use klamm_log::AppendError;
use klamm_wire::messages::list_offsets_request::{ListOffsetsPartition, ListOffsetsTopic};
use klamm_wire::messages::{BrokerId, ListOffsetsRequest, ResponseKind, TopicName};
use klamm_wire::{ErrorCode, FetchPartition, Response};
use smallvec::SmallVec;

use super::ReplicaManager;
use super::fetch_session::{FINAL_EPOCH, INITIAL_EPOCH, INVALID_SESSION_ID};
use super::follower_fetch_request::{ChangedPartition, FollowerFetchRequest};
use super::partition::fetch::PartitionFetch;
use super::partition::{Changes, Slot};
use super::timers::{Call, Timer};
use crate::services::BrokerServices;

/// The ListOffsets version that followers use.
const LIST_OFFSETS_VERSION: i16 = 9;

/// The delay before a rejected full fetch is sent again. Kafka has none
/// (`RemoteLeaderEndPoint.fetch`), but on a link without latency that would stop the clock.
const REJECTED_FETCH_DELAY: Duration = Duration::from_millis(1);

/// One partition's data in a leader's fetch response.
#[derive(Debug, Clone, Copy)]
pub(super) struct Fetched<'a> {
    pub(super) records: &'a [Bytes],
    pub(super) high_watermark: i64,
    pub(super) log_start_offset: i64,
}

impl Fetched<'_> {
    fn len(self) -> usize {
        self.records.iter().map(Bytes::len).sum()
    }
}

impl ReplicaManager {
    /// Sends all fetches that are ready. Returns `true` if any was sent.
    pub(crate) fn send_fetches(&mut self, services: &mut BrokerServices, ctx: &mut Ctx<'_>) -> bool {
        if services.controller_link.epoch() < 0 {
            // Fetches carry the follower's broker epoch (KIP-903), so it must be registered first.
            return false;
        }
        let mut sent = false;
        while let Some(leader) = self.fetchers.ready.pop_first() {
            sent |= self.send_fetch(services, ctx, leader);
        }
        sent
    }

    fn send_fetch(&mut self, services: &mut BrokerServices, ctx: &mut Ctx<'_>, leader: NodeId) -> bool {
        let Some(next) = self.next_fetch(services, ctx, leader) else { return false };
        self.calls.insert(next.call, Call::FollowerFetch { leader });
        ctx.effects.push(next.into_effect());
        true
    }

    /// Builds the next fetch to a leader, or returns `None` if there is nothing to send.
    pub(super) fn next_fetch(
        &mut self,
        services: &mut BrokerServices,
        ctx: &mut Ctx<'_>,
        leader: NodeId,
    ) -> Option<FollowerFetchRequest> {
        let fetcher = self.fetchers.by_leader.get(&leader)?;
        if fetcher.in_flight || fetcher.backoff_until.is_some() {
            return None;
        }
        if fetcher.has_throttled || services.quotas.replication.follower.is_set() {
            self.apply_throttle(services, ctx, leader);
        }
        let fetcher = self.fetchers.by_leader.get_mut(&leader)?;
        let full = fetcher.session_epoch == INITIAL_EPOCH;
        let has_partitions = !fetcher.to_send.is_empty() || fetcher.partitions.values().any(|f| f.in_session);
        if !has_partitions {
            if fetcher.session_id == INVALID_SESSION_ID && fetcher.partitions.is_empty() {
                self.fetchers.by_leader.remove(&leader);
                return None;
            }
            if fetcher.session_id == INVALID_SESSION_ID {
                return None;
            }
            // No partitions remain, so close the leader's session.
            fetcher.session_epoch = FINAL_EPOCH;
        }
        let legacy = services.config.settings.legacy;
        let mut data = SmallVec::new();
        while let Some(slot) = fetcher.to_send.pop_first() {
            let Some(fetch_state) = fetcher.partitions.get_mut(&slot) else { continue };
            if fetch_state.throttled {
                continue;
            }
            let Some(partition) = self.replicas.get(slot) else { continue };
            let offset = partition.log.log_end_offset();
            fetch_state.in_session = true;
            fetch_state.requested_position = Some((offset, fetch_state.leader_epoch));
            let sends_epoch = fetch_state.sends_last_fetched_epoch(legacy);
            let fetch = PartitionFetch {
                fetch_offset: offset,
                log_start_offset: partition.log.log_start_offset(),
                max_bytes: services.config.hot.replica_fetch_max_bytes,
                current_leader_epoch: Some(fetch_state.leader_epoch),
                last_fetched_epoch: partition.log.latest_epoch().filter(|_| sends_epoch),
            };
            let dir = services.storage.dirs.id(partition.dir).unwrap_or_default();
            data.push(ChangedPartition { key: fetch_state.key, dir, fetch });
        }
        let forgotten = match full || fetcher.to_forget.is_empty() {
            true => Vec::new(),
            false => std::mem::take(&mut fetcher.to_forget).into_iter().collect(),
        };
        fetcher.in_flight = true;
        let wait = if fetcher.session_epoch == FINAL_EPOCH {
            0
        } else {
            services.config.hot.replica_fetch_wait_max_ms
        };
        let call = CallId(*ctx.next_call);
        *ctx.next_call += 1;
        Some(FollowerFetchRequest {
            leader,
            call,
            timeout_ms: services.config.hot.request_timeout_ms,
            follower: services.config.settings.node,
            epoch: if legacy.on(LegacyBehavior::NoBrokerEpoch) {
                -1
            } else {
                services.controller_link.epoch()
            },
            max_wait_ms: wait,
            min_bytes: services.config.hot.replica_fetch_min_bytes,
            max_bytes: services.config.hot.replica_fetch_response_max_bytes,
            session_id: fetcher.session_id,
            session_epoch: fetcher.session_epoch,
            changed: data,
            forgotten,
        })
    }

    /// Excludes throttled out-of-sync partitions from the next fetch while the quota is exceeded,
    /// and includes the others again (`RemoteLeaderEndPoint.shouldFollowerThrottle`).
    fn apply_throttle(&mut self, services: &mut BrokerServices, ctx: &Ctx<'_>, leader: NodeId) {
        let Some(fetcher) = self.fetchers.by_leader.get_mut(&leader) else { return };
        let exceeded = services.quotas.replication.follower.is_exceeded(ctx.wall.millis());
        let mut changed = Vec::new();
        fetcher.has_throttled = false;
        for (slot, fetch_state) in &mut fetcher.partitions {
            let in_sync = fetch_state.lag.is_some_and(|lag| lag <= 0);
            let throttled = self.replicas.get(*slot).is_some_and(|p| p.throttled.as_follower);
            let throttle = exceeded && throttled && !in_sync;
            fetcher.has_throttled |= throttle;
            if throttle && let Some(partition) = self.replicas.get_mut(*slot) {
                let (me, quota) = (services.config.settings.node, &services.quotas.replication.follower);
                partition.throttle_delays.record(me, quota, fetch_state.lag, ctx.now);
            }
            if throttle != fetch_state.throttled {
                fetch_state.throttled = throttle;
                changed.push((*slot, throttle));
            }
        }
        for (slot, throttle) in changed {
            if throttle {
                fetcher.drop_from_session(slot);
            } else {
                fetcher.unthrottle(slot);
            }
        }
        let retry_at = ctx.now + services.config.hot.replica_fetch_backoff;
        let timer = Timer::PartitionDelay(leader);
        if fetcher.has_throttled && self.timers.deadline(&timer).is_none_or(|at| at > retry_at) {
            self.timers.set(timer, retry_at);
        }
    }

    /// Handles a leader's fetch response, or the failure of the request.
    pub(crate) fn on_follower_fetch(
        &mut self,
        services: &mut BrokerServices,
        ctx: &mut Ctx<'_>,
        leader: NodeId,
        result: Result<Response, SendError>,
    ) {
        let Some(fetcher) = self.fetchers.by_leader.get_mut(&leader) else { return };
        fetcher.in_flight = false;
        let closing_session = fetcher.session_epoch == FINAL_EPOCH;
        let was_full = fetcher.session_epoch == INITIAL_EPOCH;
        let Ok(Response::Fetch(response)) = result else {
            if fetcher.partitions.is_empty() {
                // No partitions remain, and the leader is unreachable, so skip closing the session.
                self.fetchers.by_leader.remove(&leader);
                return;
            }
            // The leader may or may not have seen this fetch. Start a new session, which also
            // closes the old one.
            let id = fetcher.session_id;
            fetcher.restart_session(id);
            let until = ctx.now + services.config.hot.replica_fetch_backoff;
            fetcher.backoff_until = Some(until);
            self.timers.set(Timer::FetcherBackoff(leader), until);
            return;
        };
        if closing_session {
            fetcher.restart_session(INVALID_SESSION_ID);
        } else if !fetcher.update_session(&response) {
            if was_full {
                let until = ctx.now + REJECTED_FETCH_DELAY;
                fetcher.backoff_until = Some(until);
                self.timers.set(Timer::FetcherBackoff(leader), until);
            } else {
                self.fetchers.ready.insert(leader);
            }
            return;
        }
        for topic in response.topics {
            for partition_data in topic.partitions {
                let key = TopicIdPartition { topic_id: topic.topic_id, partition: partition_data.partition };
                self.on_fetched_partition(services, ctx, leader, key, partition_data);
            }
        }
        self.fetchers.ready.insert(leader);
    }

    fn on_fetched_partition(
        &mut self,
        services: &mut BrokerServices,
        ctx: &mut Ctx<'_>,
        leader: NodeId,
        key: TopicIdPartition,
        partition_data: FetchPartition,
    ) {
        let Some(fetcher) = self.fetchers.by_leader.get_mut(&leader) else { return };
        let Some(slot) = self.replicas.slot_by_id(key.topic_id, key.partition) else { return };
        let Some(fetch_state) = fetcher.partitions.get_mut(&slot) else { return };
        let Some(partition) = self.replicas.get(slot) else { return };
        let position = (partition.log.log_end_offset(), fetch_state.leader_epoch);
        // The partition was reassigned to this fetcher or truncated while the fetch was in flight.
        if fetch_state.requested_position != Some(position)
            || fetch_state.delayed_until.is_some()
            || fetch_state.resetting
        {
            return;
        }
        match partition_data.error_code {
            ErrorCode::None => {
                let legacy = services.config.settings.legacy;
                let (high_watermark, diverges) =
                    (partition_data.high_watermark, partition_data.diverging_epoch.is_some());
                let result = match &partition_data.diverging_epoch {
                    Some(end) => self.truncate_to_epoch(services, ctx, slot, end.epoch, end.end_offset),
                    None => {
                        let (records, log_start_offset) =
                            (&partition_data.records[..], partition_data.log_start_offset);
                        let data = Fetched { records, high_watermark, log_start_offset };
                        self.append_fetched(services, ctx, slot, data)
                    }
                };
                let is_reconciled = !diverges || legacy.on(LegacyBehavior::Kip101Only);
                self.update_fetch_state(services, ctx, leader, slot, (high_watermark, is_reconciled), result);
            }
            ErrorCode::OffsetOutOfRange => {
                fetch_state.resetting = true;
                fetcher.drop_from_session(slot);
                self.send_list_offsets(services, ctx, leader, slot, -1);
            }
            // The local leader epoch is stale. Wait for new metadata.
            error @ ErrorCode::FencedLeaderEpoch => {
                if ctx.tracing() {
                    let partition = partition.name.clone();
                    ctx.trace(TraceKind::FetchRefused { partition, leader, error: error.name() });
                }
                self.fetchers.remove(slot);
            }
            error => {
                if ctx.tracing() {
                    let partition = partition.name.clone();
                    ctx.trace(TraceKind::FetchRefused { partition, leader, error: error.name() });
                }
                self.delay_partition(services, ctx, leader, slot);
            }
        }
    }

    /// Updates a partition's fetch state after a response, given the leader's high watermark and
    /// whether the logs are known not to diverge. A changed offset is sent in the next fetch.
    pub(super) fn update_fetch_state(
        &mut self,
        services: &mut BrokerServices,
        ctx: &mut Ctx<'_>,
        leader: NodeId,
        slot: Slot,
        (high_watermark, is_reconciled): (i64, bool),
        result: Result<bool, AppendError>,
    ) {
        let Some(fetcher) = self.fetchers.by_leader.get_mut(&leader) else { return };
        let Some(partition) = self.replicas.get(slot) else { return };
        if let Some(fetch_state) = fetcher.partitions.get_mut(&slot) {
            fetch_state.lag = Some(high_watermark - partition.log.log_end_offset());
            fetch_state.reconciled = is_reconciled;
        }
        let error = match result {
            Ok(true) => {
                fetcher.to_send.insert(slot);
                return;
            }
            Ok(false) => return,
            Err(error) => error,
        };
        let (dir, partition, cause) = (partition.dir, partition.name.clone(), error.to_string());
        ctx.trace(TraceKind::FetchNotAppended { partition, leader, cause });
        match (&error.storage, error.code) {
            (Some(storage), _) => self.on_log_failure(services, ctx, dir, storage),
            // A retry may return valid data.
            (None, ErrorCode::CorruptMessage | ErrorCode::InvalidRecord) => {
                self.delay_partition(services, ctx, leader, slot);
            }
            // A retry would fail the same way, so stop fetching the partition until its leader
            // changes (`AbstractFetcherThread.markPartitionFailed`).
            (None, _) => self.fetchers.remove(slot),
        }
    }

    fn delay_partition(&mut self, services: &mut BrokerServices, ctx: &Ctx<'_>, leader: NodeId, slot: Slot) {
        let Some(fetcher) = self.fetchers.by_leader.get_mut(&leader) else { return };
        let until = ctx.now + services.config.hot.replica_fetch_backoff;
        fetcher.delay(slot, until);
        if self.timers.deadline(&Timer::PartitionDelay(leader)).is_none_or(|at| at > until) {
            self.timers.set(Timer::PartitionDelay(leader), until);
        }
    }

    /// Appends the fetched records, and updates the high watermark and log start offset from the
    /// leader's. Returns `true` if the next fetch must send new offsets.
    pub(super) fn append_fetched(
        &mut self,
        services: &mut BrokerServices,
        ctx: &mut Ctx<'_>,
        slot: Slot,
        data: Fetched<'_>,
    ) -> Result<bool, AppendError> {
        let Some(partition) = self.replicas.get_mut(slot) else { return Ok(false) };
        let before = (partition.log.log_end_offset(), partition.log.log_start_offset());
        if !data.records.is_empty() {
            let epoch = partition.leader_epoch;
            let result = partition.append_as_follower(
                &mut *services.storage.disk,
                data.records,
                epoch,
                ctx.wall.millis(),
            );
            if let Err(error) = result {
                self.replicas.enqueue_if_changed(slot);
                return Err(error);
            }
            partition.metrics.replication_bytes_in += data.len() as u64;
        }
        if partition.throttled.as_follower && services.quotas.replication.follower.is_set() {
            // The bytes count whether or not the replica is in sync.
            services.quotas.replication.follower.record(data.len(), ctx.wall.millis());
        }
        partition.update_follower_high_watermark(data.high_watermark);
        if data.log_start_offset > partition.log.log_start_offset() {
            // This is capped at the local high watermark, which may still lag. The next fetch tries
            // again.
            let _ = partition
                .log
                .maybe_increment_log_start_offset(&mut *services.storage.disk, data.log_start_offset);
            if partition.log.log_start_offset() != before.1 {
                partition.changes.add(Changes::LOG_START);
            }
        }
        let after = (partition.log.log_end_offset(), partition.log.log_start_offset());
        self.replicas.enqueue_if_changed(slot);
        Ok(before != after)
    }

    /// Truncates the records that the leader does not have
    /// (`AbstractFetcherThread.truncateOnFetchResponse`). The partition is always included in the
    /// next fetch.
    fn truncate_to_epoch(
        &mut self,
        services: &mut BrokerServices,
        ctx: &mut Ctx<'_>,
        slot: Slot,
        leader_epoch: i32,
        leader_end: i64,
    ) -> Result<bool, AppendError> {
        let Some(partition) = self.replicas.get(slot) else { return Ok(false) };
        let log_end = partition.log.log_end_offset();
        let target = if leader_epoch < 0 {
            // The leader knows none of the local epochs, so only committed records are safe to
            // keep.
            partition.log.high_watermark()
        } else {
            match partition.log.end_offset_for_epoch(leader_epoch) {
                None => leader_end.min(log_end),
                Some(_) if services.config.settings.legacy.on(LegacyBehavior::Kip101Only) => {
                    leader_end.min(log_end)
                }
                Some(own) if own.epoch != leader_epoch => own.end_offset.min(log_end),
                Some(own) => own.end_offset.min(leader_end).min(log_end),
            }
        };
        let last_fetched = partition.log.latest_epoch().filter(|_| leader_epoch >= 0);
        let epochs = last_fetched.map(|last_fetched| ComparedEpochs {
            last_fetched,
            common: leader_epoch,
            end_offset: leader_end,
        });
        self.truncate(services, ctx, slot, target, TruncationCause::Diverged, epochs)?;
        Ok(true)
    }

    /// Truncates to the high watermark, as a new follower did before KIP-101.
    pub(crate) fn truncate_to_high_watermark(
        &mut self,
        services: &mut BrokerServices,
        ctx: &mut Ctx<'_>,
        slot: Slot,
    ) {
        let Some(partition) = self.replicas.get(slot) else { return };
        let (dir, target) = (partition.dir, partition.log.high_watermark());
        if let Err(error) = self.truncate(services, ctx, slot, target, TruncationCause::ToHighWatermark, None)
            && let Some(storage) = error.storage
        {
            self.on_log_failure(services, ctx, dir, &storage);
        }
    }

    fn truncate(
        &mut self,
        services: &mut BrokerServices,
        ctx: &mut Ctx<'_>,
        slot: Slot,
        target: i64,
        cause: TruncationCause,
        epochs: Option<ComparedEpochs>,
    ) -> Result<(), AppendError> {
        let Some(partition) = self.replicas.get_mut(slot) else { return Ok(()) };
        let from = partition.log.log_end_offset();
        // Truncate even if no records are removed: an epoch in which this replica led without
        // appending must be dropped, or the leader reports divergence forever.
        if partition.log.truncate_to(&mut *services.storage.disk, target, ctx.wall.millis())? {
            self.on_truncated(ctx, slot, from, cause, epochs);
        }
        Ok(())
    }

    fn on_truncated(
        &mut self,
        ctx: &mut Ctx<'_>,
        slot: Slot,
        from: i64,
        cause: TruncationCause,
        epochs: Option<ComparedEpochs>,
    ) {
        let Some(partition) = self.replicas.get_mut(slot) else { return };
        let to = partition.log.log_end_offset();
        partition.seen_log_end = to;
        partition.changes.add(Changes::LOG_END);
        if partition.log.high_watermark() != partition.seen_high_watermark {
            partition.changes.add(Changes::HIGH_WATERMARK);
        }
        ctx.trace(TraceKind::LogTruncated { partition: partition.name.clone(), from, to, cause });
        let high_watermark = partition.seen_high_watermark;
        ctx.trace.add_detail(EventDetail::Truncation { leader: partition.leader, high_watermark, epochs });
        if !self.breakpoints.is_empty() {
            self.breakpoints.check_and_report(ctx, BreakpointKind::BetweenTruncateAndFetch, &partition.name);
        }
        self.replicas.enqueue_if_changed(slot);
    }

    fn send_list_offsets(
        &mut self,
        services: &mut BrokerServices,
        ctx: &mut Ctx<'_>,
        leader: NodeId,
        slot: Slot,
        timestamp: i64,
    ) {
        let Some(partition) = self.replicas.get(slot) else { return };
        let topic = ListOffsetsTopic::default()
            .with_name(TopicName(partition.name.topic.clone()))
            .with_partitions(vec![
                ListOffsetsPartition::default()
                    .with_partition_index(partition.name.partition)
                    .with_current_leader_epoch(partition.leader_epoch)
                    .with_timestamp(timestamp),
            ]);
        let request = ListOffsetsRequest::default()
            .with_replica_id(BrokerId(services.config.settings.node.0))
            .with_topics(vec![topic]);
        let name = partition.name.clone();
        let timeout = services.config.hot.request_timeout_ms;
        let id = ctx.send(leader, LIST_OFFSETS_VERSION, request.into(), timeout);
        self.calls.insert(id, Call::FollowerOffset { leader, partition: name, timestamp });
    }

    /// Handles the leader's log end or start offset, requested after `OFFSET_OUT_OF_RANGE`
    /// (`fetchOffsetAndTruncate`).
    pub(crate) fn on_follower_offset(
        &mut self,
        services: &mut BrokerServices,
        ctx: &mut Ctx<'_>,
        leader: NodeId,
        name: &TopicPartition,
        timestamp: i64,
        result: Result<Response, SendError>,
    ) {
        let Some(slot) = self.replicas.slot_by_name(name) else { return };
        if self.fetchers.leaders.get(&slot) != Some(&leader) {
            return;
        }
        let partition_data = match result {
            Ok(Response::Other(kind)) => match *kind {
                ResponseKind::ListOffsets(partition_data) => partition_data,
                _ => return,
            },
            _ => return self.finish_reset(services, ctx, leader, slot, false),
        };
        let Some(partition_data) = partition_data.topics.first().and_then(|topic| topic.partitions.first())
        else {
            return;
        };
        if partition_data.error_code != 0 {
            return self.finish_reset(services, ctx, leader, slot, false);
        }
        let Some(partition) = self.replicas.get_mut(slot) else { return };
        let (dir, log_end) = (partition.dir, partition.log.log_end_offset());
        let done = if timestamp == -1 {
            if partition_data.offset >= log_end {
                return self.send_list_offsets(services, ctx, leader, slot, -2);
            }
            self.truncate(
                services,
                ctx,
                slot,
                partition_data.offset,
                TruncationCause::LeaderLogIsShorter,
                None,
            )
        } else if partition_data.offset > log_end {
            let (offset, now) = (partition_data.offset, ctx.wall.millis());
            let done =
                partition.log.truncate_fully_and_start_at(&mut *services.storage.disk, offset, None, now);
            self.on_truncated(ctx, slot, log_end, TruncationCause::LeaderLogStartsLater, None);
            done.map_err(AppendError::from)
        } else {
            Ok(())
        };
        match done {
            Err(AppendError { storage: Some(error), .. }) => self.on_log_failure(services, ctx, dir, &error),
            done => self.finish_reset(services, ctx, leader, slot, done.is_ok()),
        }
    }

    fn finish_reset(
        &mut self,
        services: &mut BrokerServices,
        ctx: &Ctx<'_>,
        leader: NodeId,
        slot: Slot,
        done: bool,
    ) {
        let Some(fetcher) = self.fetchers.by_leader.get_mut(&leader) else { return };
        let Some(fetch_state) = fetcher.partitions.get_mut(&slot) else { return };
        fetch_state.resetting = false;
        if done {
            fetcher.to_send.insert(slot);
            self.fetchers.ready.insert(leader);
        } else {
            self.delay_partition(services, ctx, leader, slot);
        }
    }

    /// Resumes fetching from a leader after a backoff.
    pub(crate) fn end_fetcher_backoff(&mut self, leader: NodeId) {
        if let Some(fetcher) = self.fetchers.by_leader.get_mut(&leader) {
            fetcher.backoff_until = None;
            self.fetchers.ready.insert(leader);
        }
    }

    /// Resumes fetching the partitions whose delay has ended.
    pub(crate) fn end_partition_delays(&mut self, ctx: &Ctx<'_>, leader: NodeId) {
        let Some(fetcher) = self.fetchers.by_leader.get_mut(&leader) else { return };
        for (slot, fetch_state) in &mut fetcher.partitions {
            if fetch_state.delayed_until.is_some_and(|until| until <= ctx.now) {
                fetch_state.delayed_until = None;
                fetcher.to_send.insert(*slot);
                fetch_state.in_session |= fetcher.to_forget.remove(&fetch_state.key);
            }
        }
        if let Some(next) = fetcher.next_delay() {
            self.timers.set(Timer::PartitionDelay(leader), next);
        }
        self.fetchers.ready.insert(leader);
    }
}
