//! The follower side of replication: one fetcher per leader, each with one incremental session and
//! one in-flight fetch (`ReplicaFetcherThread`, `AbstractFetcherThread`, `FetchSessionHandler`).
//!
//! A partition's fetch offset is the replica's log end offset. A fetch includes only the partitions
//! whose offset or epoch changed since they were last sent, and the response only those that
//! changed on the leader.

use bytes::Bytes;
use klamm_log::AppendError;
use klamm_node::pause::PausePoint;
use klamm_node::{CallId, Ctx, Era, NodeId, SendError, TopicIdPartition, TopicPartition, TraceKind};
use klamm_wire::messages::list_offsets_request::{ListOffsetsPartition, ListOffsetsTopic};
use klamm_wire::messages::{BrokerId, ListOffsetsRequest, ResponseKind, TopicName};
use klamm_wire::{ErrorCode, FetchPartition, Response};
use smallvec::SmallVec;

use super::Replication;
use super::calls::{Call, Timer};
use super::fetch_session::{FINAL_EPOCH, INITIAL_EPOCH, INVALID_SESSION_ID};
use super::next_fetch::{NextFetch, Told};
use super::partition::fetch::PartitionFetch;
use super::partition::{Changes, Slot};
use crate::base::Base;

/// The ListOffsets version that followers use.
const LIST_OFFSETS_VERSION: i16 = 9;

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

impl Replication {
    /// Sends all fetches that are ready. Returns `true` if any was sent.
    pub(crate) fn send_fetches(&mut self, base: &mut Base, ctx: &mut Ctx<'_>) -> bool {
        if base.control.epoch() < 0 {
            // Fetches carry the follower's broker epoch (KIP-903), so it must be registered first.
            return false;
        }
        let mut sent = false;
        while let Some(leader) = self.fetchers.ready.pop_first() {
            sent |= self.send_fetch(base, ctx, leader);
        }
        sent
    }

    fn send_fetch(&mut self, base: &mut Base, ctx: &mut Ctx<'_>, leader: NodeId) -> bool {
        let Some(next) = self.next_fetch(base, ctx, leader) else { return false };
        self.calls.insert(next.call, Call::FollowerFetch { leader });
        ctx.effects.push(next.into_effect());
        true
    }

    /// Builds the next fetch to a leader, or returns `None` if there is nothing to send.
    pub(super) fn next_fetch(
        &mut self,
        base: &mut Base,
        ctx: &mut Ctx<'_>,
        leader: NodeId,
    ) -> Option<NextFetch> {
        let fetcher = self.fetchers.by_leader.get(&leader)?;
        if fetcher.in_flight || fetcher.backoff_until.is_some() {
            return None;
        }
        if fetcher.holding || base.quotas.replication.follower.is_set() {
            self.hold_back(base, ctx, leader);
        }
        let fetcher = self.fetchers.by_leader.get_mut(&leader)?;
        let full = fetcher.session_epoch == INITIAL_EPOCH;
        let anything = !fetcher.to_tell.is_empty() || fetcher.partitions.values().any(|f| f.in_session);
        if !anything {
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
        let eras = base.config.settings.eras;
        let mut told = SmallVec::new();
        while let Some(slot) = fetcher.to_tell.pop_first() {
            let Some(following) = fetcher.partitions.get_mut(&slot) else { continue };
            if following.held_back {
                continue;
            }
            let Some(partition) = self.replicas.get(slot) else { continue };
            let offset = partition.log.log_end_offset();
            following.in_session = true;
            following.asked = Some((offset, following.leader_epoch));
            let tells = following.tells_epoch(eras);
            let fetch = PartitionFetch {
                fetch_offset: offset,
                log_start_offset: partition.log.log_start_offset(),
                max_bytes: base.config.hot.replica_fetch_max_bytes,
                current_leader_epoch: Some(following.leader_epoch),
                last_fetched_epoch: partition.log.latest_epoch().filter(|_| tells),
            };
            let dir = base.storage.dirs.id(partition.dir).unwrap_or_default();
            told.push(Told { key: following.key, dir, fetch });
        }
        let forgotten = match full || fetcher.to_forget.is_empty() {
            true => Vec::new(),
            false => std::mem::take(&mut fetcher.to_forget).into_iter().collect(),
        };
        fetcher.in_flight = true;
        let wait =
            if fetcher.session_epoch == FINAL_EPOCH { 0 } else { base.config.hot.replica_fetch_wait_max_ms };
        let call = CallId(*ctx.next_call);
        *ctx.next_call += 1;
        Some(NextFetch {
            leader,
            call,
            timeout_ms: base.config.hot.request_timeout_ms,
            follower: base.config.settings.node,
            epoch: if eras.on(Era::NoBrokerEpoch) { -1 } else { base.control.epoch() },
            max_wait_ms: wait,
            min_bytes: base.config.hot.replica_fetch_min_bytes,
            max_bytes: base.config.hot.replica_fetch_response_max_bytes,
            session_id: fetcher.session_id,
            session_epoch: fetcher.session_epoch,
            told,
            forgotten,
        })
    }

    /// Excludes throttled out-of-sync partitions from the next fetch while the quota is exceeded,
    /// and includes the others again (`RemoteLeaderEndPoint.shouldFollowerThrottle`).
    fn hold_back(&mut self, base: &mut Base, ctx: &Ctx<'_>, leader: NodeId) {
        let Some(fetcher) = self.fetchers.by_leader.get_mut(&leader) else { return };
        let exceeded = base.quotas.replication.follower.is_exceeded(ctx.wall.millis());
        let mut changed = Vec::new();
        fetcher.holding = false;
        for (slot, following) in &mut fetcher.partitions {
            let in_sync = following.lag.is_some_and(|lag| lag <= 0);
            let throttled = self.replicas.get(*slot).is_some_and(|p| p.throttled.as_follower);
            let hold = exceeded && throttled && !in_sync;
            fetcher.holding |= hold;
            if hold != following.held_back {
                following.held_back = hold;
                changed.push((*slot, hold));
            }
        }
        for (slot, hold) in changed {
            if hold {
                fetcher.drop_from_session(slot);
            } else {
                fetcher.take_in(slot);
            }
        }
        let again = ctx.now + base.config.hot.replica_fetch_backoff;
        let timer = Timer::FollowDelay(leader);
        if fetcher.holding && self.timers.deadline(&timer).is_none_or(|at| at > again) {
            self.timers.set(timer, again);
        }
    }

    /// Handles a leader's fetch response, or the failure of the request.
    pub(crate) fn on_follower_fetch(
        &mut self,
        base: &mut Base,
        ctx: &mut Ctx<'_>,
        leader: NodeId,
        result: Result<Response, SendError>,
    ) {
        let Some(fetcher) = self.fetchers.by_leader.get_mut(&leader) else { return };
        fetcher.in_flight = false;
        let ending = fetcher.session_epoch == FINAL_EPOCH;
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
            let until = ctx.now + base.config.hot.replica_fetch_backoff;
            fetcher.backoff_until = Some(until);
            self.timers.set(Timer::FetcherBackoff(leader), until);
            return;
        };
        if ending {
            fetcher.restart_session(INVALID_SESSION_ID);
        } else if !fetcher.follow_session(&response) {
            self.fetchers.ready.insert(leader);
            return;
        }
        for topic in response.topics {
            for answer in topic.partitions {
                let key = TopicIdPartition { topic_id: topic.topic_id, partition: answer.partition };
                self.on_fetched_partition(base, ctx, leader, key, answer);
            }
        }
        self.fetchers.ready.insert(leader);
    }

    fn on_fetched_partition(
        &mut self,
        base: &mut Base,
        ctx: &mut Ctx<'_>,
        leader: NodeId,
        key: TopicIdPartition,
        answer: FetchPartition,
    ) {
        let Some(fetcher) = self.fetchers.by_leader.get_mut(&leader) else { return };
        let Some(slot) = self.replicas.slot_by_id(key.topic_id, key.partition) else { return };
        let Some(following) = fetcher.partitions.get_mut(&slot) else { return };
        let Some(partition) = self.replicas.get(slot) else { return };
        let position = (partition.log.log_end_offset(), following.leader_epoch);
        // The partition was reassigned to this fetcher or truncated while the fetch was in flight.
        if following.asked != Some(position) || following.delayed_until.is_some() || following.resetting {
            return;
        }
        match answer.error_code {
            ErrorCode::None => {
                let eras = base.config.settings.eras;
                let (high_watermark, diverges) = (answer.high_watermark, answer.diverging_epoch.is_some());
                let result = match &answer.diverging_epoch {
                    Some(end) => self.truncate_to_epoch(base, ctx, slot, end.epoch, end.end_offset),
                    None => {
                        let (records, log_start_offset) = (&answer.records[..], answer.log_start_offset);
                        let told = Fetched { records, high_watermark, log_start_offset };
                        self.append_fetched(base, ctx, slot, told)
                    }
                };
                let is_reconciled = !diverges || eras.on(Era::Kip101Only);
                self.note_fetched(base, ctx, leader, slot, (high_watermark, is_reconciled), result);
            }
            ErrorCode::OffsetOutOfRange => {
                following.resetting = true;
                fetcher.drop_from_session(slot);
                self.ask_offset(base, ctx, leader, slot, -1);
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
                self.delay_partition(base, ctx, leader, slot);
            }
        }
    }

    /// Updates a partition's fetch state after a response, given the leader's high watermark and
    /// whether the logs are known not to diverge. A changed offset is sent in the next fetch.
    pub(super) fn note_fetched(
        &mut self,
        base: &mut Base,
        ctx: &mut Ctx<'_>,
        leader: NodeId,
        slot: Slot,
        (high_watermark, is_reconciled): (i64, bool),
        result: Result<bool, AppendError>,
    ) {
        let Some(fetcher) = self.fetchers.by_leader.get_mut(&leader) else { return };
        let Some(partition) = self.replicas.get(slot) else { return };
        if let Some(following) = fetcher.partitions.get_mut(&slot) {
            following.lag = Some(high_watermark - partition.log.log_end_offset());
            following.reconciled = is_reconciled;
        }
        let error = match result {
            Ok(true) => {
                fetcher.to_tell.insert(slot);
                return;
            }
            Ok(false) => return,
            Err(error) => error,
        };
        let (dir, partition, cause) = (partition.dir, partition.name.clone(), error.to_string());
        ctx.trace(TraceKind::FetchNotAppended { partition, leader, cause });
        match (&error.storage, error.code) {
            (Some(storage), _) => self.on_log_failure(base, ctx, dir, storage),
            // A retry may return valid data.
            (None, ErrorCode::CorruptMessage | ErrorCode::InvalidRecord) => {
                self.delay_partition(base, ctx, leader, slot);
            }
            // A retry would fail the same way, so stop fetching the partition until its leader
            // changes (`AbstractFetcherThread.markPartitionFailed`).
            (None, _) => self.fetchers.remove(slot),
        }
    }

    fn delay_partition(&mut self, base: &mut Base, ctx: &Ctx<'_>, leader: NodeId, slot: Slot) {
        let Some(fetcher) = self.fetchers.by_leader.get_mut(&leader) else { return };
        let until = ctx.now + base.config.hot.replica_fetch_backoff;
        fetcher.delay(slot, until);
        if self.timers.deadline(&Timer::FollowDelay(leader)).is_none_or(|at| at > until) {
            self.timers.set(Timer::FollowDelay(leader), until);
        }
    }

    /// Appends the fetched records, and updates the high watermark and log start offset from the
    /// leader's. Returns `true` if the next fetch must send new offsets.
    pub(super) fn append_fetched(
        &mut self,
        base: &mut Base,
        ctx: &mut Ctx<'_>,
        slot: Slot,
        told: Fetched<'_>,
    ) -> Result<bool, AppendError> {
        let Some(partition) = self.replicas.get_mut(slot) else { return Ok(false) };
        let before = (partition.log.log_end_offset(), partition.log.log_start_offset());
        if !told.records.is_empty() {
            let epoch = partition.leader_epoch;
            let result =
                partition.append_as_follower(&mut *base.storage.disk, told.records, epoch, ctx.wall.millis());
            if let Err(error) = result {
                self.replicas.note(slot);
                return Err(error);
            }
            partition.counts.replication_bytes_in += told.len() as u64;
        }
        if partition.throttled.as_follower && base.quotas.replication.follower.is_set() {
            // The bytes count whether or not the replica is in sync.
            base.quotas.replication.follower.record(told.len(), ctx.wall.millis());
        }
        partition.follow_high_watermark(told.high_watermark);
        if told.log_start_offset > partition.log.log_start_offset() {
            // This is capped at the local high watermark, which may still lag. The next fetch tries
            // again.
            let _ = partition
                .log
                .maybe_increment_log_start_offset(&mut *base.storage.disk, told.log_start_offset);
            if partition.log.log_start_offset() != before.1 {
                partition.changes.add(Changes::LOG_START);
            }
        }
        let after = (partition.log.log_end_offset(), partition.log.log_start_offset());
        self.replicas.note(slot);
        Ok(before != after)
    }

    /// Truncates the records that the leader does not have
    /// (`AbstractFetcherThread.truncateOnFetchResponse`). The partition is always included in the
    /// next fetch.
    fn truncate_to_epoch(
        &mut self,
        base: &mut Base,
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
                Some(_) if base.config.settings.eras.on(Era::Kip101Only) => leader_end.min(log_end),
                Some(own) if own.epoch != leader_epoch => own.end_offset.min(log_end),
                Some(own) => own.end_offset.min(leader_end).min(log_end),
            }
        };
        self.truncate(base, ctx, slot, target, "diverged from the leader")?;
        Ok(true)
    }

    /// Truncates to the high watermark, as a new follower did before KIP-101.
    pub(crate) fn truncate_to_high_watermark(&mut self, base: &mut Base, ctx: &mut Ctx<'_>, slot: Slot) {
        let Some(partition) = self.replicas.get(slot) else { return };
        let (dir, target) = (partition.dir, partition.log.high_watermark());
        if let Err(error) =
            self.truncate(base, ctx, slot, target, "follows, and trusts its high watermark only")
            && let Some(storage) = error.storage
        {
            self.on_log_failure(base, ctx, dir, &storage);
        }
    }

    fn truncate(
        &mut self,
        base: &mut Base,
        ctx: &mut Ctx<'_>,
        slot: Slot,
        target: i64,
        cause: &'static str,
    ) -> Result<(), AppendError> {
        let Some(partition) = self.replicas.get_mut(slot) else { return Ok(()) };
        let from = partition.log.log_end_offset();
        // Truncate even if no records are removed: an epoch in which this replica led without
        // appending must be dropped, or the leader reports divergence forever.
        if partition.log.truncate_to(&mut *base.storage.disk, target, ctx.wall.millis())? {
            self.note_truncation(ctx, slot, from, cause);
        }
        Ok(())
    }

    fn note_truncation(&mut self, ctx: &mut Ctx<'_>, slot: Slot, from: i64, cause: &'static str) {
        let Some(partition) = self.replicas.get_mut(slot) else { return };
        let to = partition.log.log_end_offset();
        partition.seen_log_end = to;
        partition.changes.add(Changes::LOG_END);
        if partition.log.high_watermark() != partition.seen_high_watermark {
            partition.changes.add(Changes::HIGH_WATERMARK);
        }
        ctx.trace(TraceKind::LogTruncated { partition: partition.name.clone(), from, to, cause });
        if !self.pauses.is_empty() {
            self.pauses.tell(ctx, PausePoint::BetweenTruncateAndFetch, &partition.name);
        }
        self.replicas.note(slot);
    }

    fn ask_offset(&mut self, base: &mut Base, ctx: &mut Ctx<'_>, leader: NodeId, slot: Slot, timestamp: i64) {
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
            .with_replica_id(BrokerId(base.config.settings.node.0))
            .with_topics(vec![topic]);
        let name = partition.name.clone();
        let timeout = base.config.hot.request_timeout_ms;
        let id = ctx.send(leader, LIST_OFFSETS_VERSION, request.into(), timeout);
        self.calls.insert(id, Call::FollowerOffset { leader, partition: name, timestamp });
    }

    /// Handles the leader's log end or start offset, requested after `OFFSET_OUT_OF_RANGE`
    /// (`fetchOffsetAndTruncate`).
    pub(crate) fn on_follower_offset(
        &mut self,
        base: &mut Base,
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
        let answer = match result {
            Ok(Response::Other(kind)) => match *kind {
                ResponseKind::ListOffsets(answer) => answer,
                _ => return,
            },
            _ => return self.finish_reset(base, ctx, leader, slot, false),
        };
        let Some(answer) = answer.topics.first().and_then(|topic| topic.partitions.first()) else { return };
        if answer.error_code != 0 {
            return self.finish_reset(base, ctx, leader, slot, false);
        }
        let Some(partition) = self.replicas.get_mut(slot) else { return };
        let (dir, log_end) = (partition.dir, partition.log.log_end_offset());
        let done = if timestamp == -1 {
            if answer.offset >= log_end {
                return self.ask_offset(base, ctx, leader, slot, -2);
            }
            self.truncate(base, ctx, slot, answer.offset, "the leader's log ends before")
        } else if answer.offset > log_end {
            let (offset, now) = (answer.offset, ctx.wall.millis());
            let done = partition.log.truncate_fully_and_start_at(&mut *base.storage.disk, offset, None, now);
            self.note_truncation(ctx, slot, log_end, "the leader's log starts after");
            done.map_err(AppendError::from)
        } else {
            Ok(())
        };
        match done {
            Err(AppendError { storage: Some(error), .. }) => self.on_log_failure(base, ctx, dir, &error),
            done => self.finish_reset(base, ctx, leader, slot, done.is_ok()),
        }
    }

    fn finish_reset(&mut self, base: &mut Base, ctx: &Ctx<'_>, leader: NodeId, slot: Slot, done: bool) {
        let Some(fetcher) = self.fetchers.by_leader.get_mut(&leader) else { return };
        let Some(following) = fetcher.partitions.get_mut(&slot) else { return };
        following.resetting = false;
        if done {
            fetcher.to_tell.insert(slot);
            self.fetchers.ready.insert(leader);
        } else {
            self.delay_partition(base, ctx, leader, slot);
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
    pub(crate) fn end_follow_delays(&mut self, ctx: &Ctx<'_>, leader: NodeId) {
        let Some(fetcher) = self.fetchers.by_leader.get_mut(&leader) else { return };
        for (slot, following) in &mut fetcher.partitions {
            if following.delayed_until.is_some_and(|until| until <= ctx.now) {
                following.delayed_until = None;
                fetcher.to_tell.insert(*slot);
                fetcher.to_forget.remove(&following.key);
            }
        }
        if let Some(next) = fetcher.next_delay() {
            self.timers.set(Timer::FollowDelay(leader), next);
        }
        self.fetchers.ready.insert(leader);
    }
}
