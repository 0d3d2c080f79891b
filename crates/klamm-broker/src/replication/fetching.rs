//! Decides whether a fetch completes immediately or is delayed (`ReplicaManager.fetchMessages`,
//! `DelayedFetch`, `FetchContext`).

use std::time::Duration;

use klamm_node::{Ctx, NodeId, ReplyTo};
use klamm_wire::{ErrorCode, FetchResponse};

use super::Replication;
use super::fetch_answer::{answer_size, count_throttled, over_quota, push};
use super::fetch_session::{FetchSession, INVALID_SESSION_ID};
use super::partition::Slot;
use super::partition::fetch::FetchParams;
use super::purgatory::OpId;
use super::purgatory::fetch::{Asker, FetchItem, FetchOp, FetchScope};
use super::reading::{Look, Occasion, PartitionRead};
use super::replicas::Replicas;
use super::subscriptions::{note_found, subscribe, unsubscribe};
use crate::base::Base;
use crate::control::metadata::Metadata;
use crate::quota::counts_fetched;

/// The result of reading one partition of a session.
struct Looked {
    /// The partition's index in the session.
    index: u32,
    item: FetchItem,
    read: PartitionRead,
}

impl Replication {
    /// Responds to a fetch immediately, or parks it for up to `max_wait_ms`.
    pub(crate) fn start_fetch(
        &mut self,
        base: &mut Base,
        ctx: &mut Ctx<'_>,
        mut op: FetchOp,
        max_wait_ms: i32,
    ) {
        let came = Occasion { is_first: true, is_last: max_wait_ms <= 0 };
        if let Some(response) = self.try_fetch(base, ctx, &mut op, came) {
            ctx.reply(op.asker.reply_to, response);
            return;
        }
        if op.asker.params.min_bytes > 1 && self.is_fetch_ready(base, &op) {
            let ready = Occasion { is_first: false, is_last: true };
            if let Some(response) = self.try_fetch(base, ctx, &mut op, ready) {
                ctx.reply(op.asker.reply_to, response);
            }
            return;
        }
        let deadline = ctx.now + Duration::from_millis(max_wait_ms.max(0).unsigned_abs().into());
        let (reply_to, params) = (op.asker.reply_to, op.asker.params);
        let (keys, session) = match &op.scope {
            FetchScope::Full { items, .. } => (items.iter().filter_map(|item| item.slot).collect(), None),
            FetchScope::Session { id, .. } => (Vec::new(), Some(*id)),
        };
        let id = self.fetch_ops.insert(op, keys, deadline, ctx.trace.effect());
        if let Some(session) = session.and_then(|id| self.sessions.get_mut(id)) {
            session.parked = Some(id);
        }
        if let ReplyTo::Client { connection, .. } = reply_to {
            self.parked_fetches.insert(connection, id);
        }
        if params.is_from_follower() {
            self.parked_followers.insert(params.replica, id);
        }
    }

    /// Completes the delayed fetches of followers that were just assigned a partition led by this
    /// broker. A follower has one fetch in flight, and would add the new partition only in the
    /// next. Kafka leaves them waiting for `replica.fetch.wait.max.ms`.
    pub(super) fn release_followers(&mut self, base: &mut Base, ctx: &mut Ctx<'_>, followers: &[NodeId]) {
        for follower in followers {
            if let Some(id) = self.parked_followers.get(follower).copied() {
                self.check_fetch(base, ctx, id, true);
            }
        }
    }

    /// Rechecks a parked fetch. If `is_last` is set, the fetch has timed out and completes
    /// regardless.
    pub(super) fn check_fetch(&mut self, base: &mut Base, ctx: &mut Ctx<'_>, id: OpId, mut is_last: bool) {
        if !is_last && self.tell_news(base, ctx, id) {
            return;
        }
        let Some(mut op) = self.fetch_ops.lend(id) else { return };
        // With `min_bytes` of at most 1 any data is enough, so a separate readiness check would
        // duplicate the read.
        if !is_last && op.asker.params.min_bytes > 1 {
            if !self.is_fetch_ready(base, &op) {
                self.wait_on(&op);
                return self.fetch_ops.give_back(id, op);
            }
            is_last = true;
        }
        match self.try_fetch(base, ctx, &mut op, Occasion { is_first: false, is_last }) {
            Some(response) => {
                self.drop_fetch(id, &op);
                ctx.reply(op.asker.reply_to, response);
            }
            None => self.fetch_ops.give_back(id, op),
        }
    }

    /// Removes a parked fetch that has completed or whose connection has closed.
    pub(super) fn drop_fetch(&mut self, id: OpId, op: &FetchOp) {
        self.fetch_ops.take(id);
        if let FetchScope::Session { id: session, .. } = op.scope
            && let Some(session) = self.sessions.get_mut(session)
            && session.parked == Some(id)
        {
            session.parked = None;
        }
        if let ReplyTo::Client { connection, .. } = op.asker.reply_to {
            self.parked_fetches.remove(&connection);
        }
        if self.parked_followers.get(&op.asker.params.replica) == Some(&id) {
            self.parked_followers.remove(&op.asker.params.replica);
        }
    }

    /// Returns the response to a fetch, or `None` if it must keep waiting.
    fn try_fetch(
        &mut self,
        base: &mut Base,
        ctx: &mut Ctx<'_>,
        op: &mut FetchOp,
        occasion: Occasion,
    ) -> Option<FetchResponse> {
        let FetchOp { asker, scope } = op;
        let response = match scope {
            FetchScope::Full { items, wants_session } => {
                self.try_full(base, ctx, asker, items, *wants_session, occasion)
            }
            FetchScope::Session { id, epoch } => self.try_session(base, ctx, asker, (*id, *epoch), occasion),
        };
        if let Some(response) = &response
            && asker.params.is_from_follower()
            && base.quotas.replication.leader.is_set()
        {
            let quota = &mut base.quotas.replication.leader;
            count_throttled(&self.replicas, quota, ctx, asker.api_version, response);
        }
        response
    }

    /// Reads the partitions of a full fetch.
    fn try_full(
        &mut self,
        base: &mut Base,
        ctx: &mut Ctx<'_>,
        asker: &Asker,
        items: &mut Vec<FetchItem>,
        wants_session: bool,
        occasion: Occasion,
    ) -> Option<FetchResponse> {
        let mut look = Look::new(asker, INVALID_SESSION_ID, occasion);
        let reads: Vec<_> = items.iter_mut().map(|item| self.read_item(base, ctx, &mut look, item)).collect();
        if occasion.is_first {
            for item in items.iter().filter(|item| !item.unknown) {
                self.replicas.counts_at(item.slot).fetch_requests += 1;
            }
        }
        if !look.is_enough(items.len()) {
            return None;
        }
        let mut looked: Vec<_> = std::mem::take(items).into_iter().zip(reads).collect();
        looked.sort_by_key(|(_, read)| read.turn(&asker.params));
        if is_counted(base, asker) {
            let told = looked.iter().map(|(item, read)| (item, &read.answer));
            let bytes = answer_size(&base.control.metadata, asker.api_version, told);
            if let Some(throttled) = over_quota(base, ctx, asker, bytes, INVALID_SESSION_ID) {
                return Some(throttled);
            }
        }
        let created = if wants_session { self.create_session(ctx, asker, looked.len()) } else { None };
        let Self { sessions, replicas, .. } = self;
        let mut session = created.and_then(|id| sessions.get_mut(id));
        if let Some(session) = &mut session {
            session.read_with(asker.params.isolation);
        }
        let mut response = FetchResponse::default();
        let to_follower = asker.params.is_from_follower();
        for (item, read) in looked {
            replicas.counts_at(item.slot).note_sent(read.answer.records_len(), to_follower);
            if let Some(session) = &mut session {
                let index = session.upsert(item.target.clone(), item.fetch);
                if let Some(cached) = session.get_mut(index) {
                    cached.note_answer(&read.answer);
                }
                note_found(session, replicas, index, &item, &asker.params);
            }
            push(&mut response, &base.control.metadata, asker, &item, read.answer);
        }
        if let Some(id) = created {
            response.session_id = id;
            sessions.note_use(id, ctx.now.as_millis());
        }
        Some(response)
    }

    fn create_session(&mut self, ctx: &mut Ctx<'_>, asker: &Asker, partitions: usize) -> Option<i32> {
        let created = self.sessions.create(
            ctx.rng,
            ctx.now.as_millis(),
            ctx.wall.millis(),
            asker.params.is_from_follower(),
            partitions,
            asker.api_version >= 13,
        )?;
        if let Some(evicted) = created.evicted {
            self.unsubscribe_all(&evicted);
        }
        Some(created.id)
    }

    /// Reads the dirty partitions of a session.
    fn try_session(
        &mut self,
        base: &mut Base,
        ctx: &mut Ctx<'_>,
        asker: &Asker,
        (id, epoch): (i32, i32),
        occasion: Occasion,
    ) -> Option<FetchResponse> {
        let Some(session) = self.sessions.get_mut(id).filter(|session| session.epoch == epoch) else {
            // The fetcher sent a newer fetch, or the session was evicted, while this fetch was
            // waiting.
            return Some(FetchResponse {
                error_code: ErrorCode::InvalidFetchSessionEpoch,
                session_id: id,
                ..FetchResponse::default()
            });
        };
        session.read_with(asker.params.isolation);
        if (asker.rack.is_some() || asker.reads.is_some()) && occasion.is_first {
            // A preferred read replica may have caught up, or ACLs may have changed. Neither marks
            // the partition as dirty.
            session.touch_all();
        }
        let (partitions, queue) = (session.len(), session.take_queue());
        let mut look = Look::new(asker, id, occasion);
        let mut looked = Vec::with_capacity(queue.len());
        for (index, mut item) in queue {
            let read = self.read_item(base, ctx, &mut look, &mut item);
            looked.push(Looked { index, item, read });
        }
        let is_enough = look.is_enough(partitions);

        let Self { sessions, replicas, .. } = self;
        let session = sessions.get_mut(id)?;
        for Looked { index, item, .. } in &looked {
            note_found(session, replicas, *index, item, &asker.params);
        }
        if !is_enough {
            keep_waiting(session, replicas, &asker.params, &looked);
            return None;
        }
        looked.sort_by_key(|looked| looked.read.turn(&asker.params));
        if is_counted(base, asker) {
            let told = looked.iter().filter_map(|Looked { index, item, read }| {
                session.get(*index)?.must_answer(&read.answer).then_some((item, &read.answer))
            });
            let bytes = answer_size(&base.control.metadata, asker.api_version, told);
            if let Some(throttled) = over_quota(base, ctx, asker, bytes, id) {
                // The results were not sent, so all of these partitions stay dirty.
                looked.iter().for_each(|looked| session.touch(looked.index));
                return Some(throttled);
            }
        }
        Some(tell(session, replicas, &base.control.metadata, asker, looked))
    }

    /// Whether a delayed fetch can complete: `min_bytes` are available, or one of its partitions
    /// requires an immediate response (`DelayedFetch.tryComplete`). Bytes are computed from log
    /// positions, without reading.
    fn is_fetch_ready(&self, base: &Base, op: &FetchOp) -> bool {
        let params = &op.asker.params;
        let wanted = u64::from(params.min_bytes.max(0).unsigned_abs());
        let mut bytes = 0;
        let mut add = |available: Option<u64>| {
            bytes += available?;
            Some(())
        };
        let waits = match &op.scope {
            FetchScope::Full { items, .. } => {
                items.iter().try_for_each(|item| add(self.available(base, params, item)))
            }
            FetchScope::Session { id, epoch } => {
                let session = self.sessions.get(*id).filter(|session| session.epoch == *epoch);
                session.and_then(|session| {
                    let mut queued = session.queued();
                    queued.try_for_each(|(_, p)| add(self.available(base, params, &p.item())))
                })
            }
        };
        waits.is_none() || bytes >= wanted
    }

    /// Returns the bytes available in one partition, or `None` if it requires an immediate
    /// response.
    fn available(&self, base: &Base, params: &FetchParams, item: &FetchItem) -> Option<u64> {
        let FetchItem { target, fetch, .. } = item;
        let found = item.slot.and_then(|slot| self.replicas.get(slot)).filter(|p| target.names(p));
        let Some(partition) = found else {
            // A partition that never existed does not complete the fetch early.
            return item.unknown.then_some(0);
        };
        partition.check_fetch(params, fetch).ok()?;
        if let Some(epoch) = fetch.last_fetched_epoch {
            let end = partition.log.end_offset_for_epoch(epoch)?;
            if end.epoch < epoch || end.end_offset < fetch.fetch_offset {
                return None;
            }
        }
        let available = partition.log.available(&*base.storage.disk, fetch.fetch_offset, params.isolation);
        // Disk errors are handled by the subsequent read.
        Some(available.ok()??.min(u64::from(fetch.max_bytes.max(0).unsigned_abs())))
    }

    /// Subscribes the session of a fetch that keeps waiting to its partitions' next changes.
    fn wait_on(&mut self, op: &FetchOp) {
        let FetchScope::Session { id, .. } = op.scope else { return };
        let Some(session) = self.sessions.get_mut(id) else { return };
        let silent: Vec<_> =
            session.queued().filter(|(_, p)| !p.subscribed).map(|(index, p)| (index, p.slot)).collect();
        for (index, slot) in silent {
            subscribe(session, &mut self.replicas, index, slot);
        }
    }

    /// Unsubscribes a session from a partition, and adds `fetches` to the partition's metrics.
    pub(crate) fn unsubscribe(&mut self, slot: Slot, session_id: i32, index: u32, fetches: u64) {
        unsubscribe(&mut self.replicas, slot, session_id, index, fetches);
    }

    /// Unsubscribes a closed session from all of its partitions.
    pub(crate) fn unsubscribe_all(&mut self, session: &FetchSession) {
        for (index, cached) in session.iter() {
            if let Some(slot) = cached.slot {
                unsubscribe(&mut self.replicas, slot, session.id, index, session.uncounted(cached));
            }
        }
        if let Some(parked) = session.parked {
            self.fetch_checks.insert(parked);
        }
    }
}

/// Whether this fetch counts against a client quota.
fn is_counted(base: &Base, asker: &Asker) -> bool {
    !asker.params.is_from_follower() && counts_fetched(&base.image().client_quotas)
}

/// Builds an incremental fetch response from the partitions that changed since the last one.
fn tell(
    session: &mut FetchSession,
    replicas: &mut Replicas,
    metadata: &Metadata,
    asker: &Asker,
    looked: Vec<Looked>,
) -> FetchResponse {
    let mut response = FetchResponse { session_id: session.id, ..FetchResponse::default() };
    for Looked { index, item, read } in looked {
        let is_pending = read.is_pending(replicas, &asker.params, &item);
        if !read.answer.records.is_empty() {
            session.move_to_end(index);
        }
        let is_new = session.get_mut(index).is_some_and(|cached| cached.tell(&read.answer));
        if is_pending {
            session.touch(index);
        } else {
            subscribe(session, replicas, index, item.slot);
        }
        if is_new {
            let sent = read.answer.records_len();
            replicas.counts_at(item.slot).note_sent(sent, asker.params.is_from_follower());
            push(&mut response, metadata, asker, &item, read.answer);
        }
    }
    response
}

/// Subscribes a session whose fetch keeps waiting to changes in these partitions.
fn keep_waiting(
    session: &mut FetchSession,
    replicas: &mut Replicas,
    params: &FetchParams,
    looked: &[Looked],
) {
    for Looked { index, item, read } in looked {
        let is_pending = read.is_pending(replicas, params, item);
        if is_pending || session.get(*index).is_some_and(|cached| cached.must_answer(&read.answer)) {
            session.touch(*index);
        }
        subscribe(session, replicas, *index, item.slot);
    }
}
