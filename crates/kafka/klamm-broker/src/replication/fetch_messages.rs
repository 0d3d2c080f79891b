//! Decides whether a fetch completes immediately or is delayed (`ReplicaManager.fetchMessages`,
//! `DelayedFetch`, `FetchContext`).

use std::time::Duration;

use klamm_common::{Ctx, NodeId, Removed, ReplyTo, WaitReason};
use klamm_wire::{ErrorCode, FetchResponse};

use super::ReplicaManager;
use super::fetch_response::{add_partition, record_throttled_bytes, response_size, throttled_response};
use super::fetch_session::{FetchSession, INVALID_SESSION_ID};
use super::partition::Slot;
use super::partition::fetch::FetchParams;
use super::purgatory::OpId;
use super::purgatory::fetch::{DelayedFetch, FetchItem, FetchRequester, FetchScope};
use super::read_from_log::{FetchAttempt, PartitionRead, ReadPass};
use super::replicas::Replicas;
use super::subscriptions::{subscribe, unsubscribe, update_resolved};
use crate::controller_link::metadata::Metadata;
use crate::quota::has_fetch_quota;
use crate::services::BrokerServices;

/// The result of reading one partition of a session.
struct SessionRead {
    /// The partition's index in the session.
    index: u32,
    item: FetchItem,
    read: PartitionRead,
}

impl ReplicaManager {
    /// Responds to a fetch immediately, or parks it for up to `max_wait_ms`.
    pub(crate) fn start_fetch(
        &mut self,
        services: &mut BrokerServices,
        ctx: &mut Ctx<'_>,
        mut op: DelayedFetch,
        max_wait_ms: i32,
    ) {
        let first_attempt = FetchAttempt { is_first: true, is_last: max_wait_ms <= 0 };
        if let Some(response) = self.try_fetch(services, ctx, &mut op, first_attempt) {
            ctx.reply(op.requester.reply_to, response);
            return;
        }
        if op.requester.params.min_bytes > 1 && self.is_fetch_ready(services, &op) {
            let ready = FetchAttempt { is_first: false, is_last: true };
            if let Some(response) = self.try_fetch(services, ctx, &mut op, ready) {
                ctx.reply(op.requester.reply_to, response);
            }
            return;
        }
        let deadline = ctx.now + Duration::from_millis(max_wait_ms.max(0).unsigned_abs().into());
        let (reply_to, params) = (op.requester.reply_to, op.requester.params);
        let (keys, session) = match &op.scope {
            FetchScope::Full { items, .. } => (items.iter().filter_map(|item| item.slot).collect(), None),
            FetchScope::Session { id, .. } => (Vec::new(), Some(*id)),
        };
        let id = self.fetch_purgatory.insert(op, keys, deadline, ctx.trace.effect());
        if let Some(session) = session.and_then(|id| self.sessions.get_mut(id)) {
            session.parked = Some(id);
        }
        if let ReplyTo::Client { connection, .. } = reply_to {
            self.parked_fetches.insert(connection, id);
            ctx.wait(WaitReason::Records { min_bytes: params.min_bytes });
        }
        if params.is_from_follower() {
            self.parked_followers.insert(params.replica, id);
        }
    }

    /// Completes the delayed fetches of followers that were just assigned a partition led by this
    /// broker. A follower has one fetch in flight, and would add the new partition only in the
    /// next. Kafka leaves them waiting for `replica.fetch.wait.max.ms`.
    pub(super) fn complete_follower_fetches(
        &mut self,
        services: &mut BrokerServices,
        ctx: &mut Ctx<'_>,
        followers: &[NodeId],
    ) {
        for follower in followers {
            if let Some(id) = self.parked_followers.get(follower).copied() {
                self.check_fetch(services, ctx, id, true);
            }
        }
    }

    /// Rechecks a parked fetch. If `is_last` is set, the fetch has timed out and completes
    /// regardless.
    pub(super) fn check_fetch(
        &mut self,
        services: &mut BrokerServices,
        ctx: &mut Ctx<'_>,
        id: OpId,
        mut is_last: bool,
    ) {
        if !is_last && self.try_complete_fetch_fast(services, ctx, id) {
            return;
        }
        let Some(mut op) = self.fetch_purgatory.check_out(id) else { return };
        // With `min_bytes` of at most 1 any data is enough, so a separate readiness check would
        // duplicate the read.
        if !is_last && op.requester.params.min_bytes > 1 {
            if !self.is_fetch_ready(services, &op) {
                self.resubscribe(&op);
                return self.fetch_purgatory.check_in(id, op);
            }
            is_last = true;
        }
        match self.try_fetch(services, ctx, &mut op, FetchAttempt { is_first: false, is_last }) {
            Some(response) => {
                self.drop_fetch(id, &op);
                ctx.reply(op.requester.reply_to, response);
            }
            None => self.fetch_purgatory.check_in(id, op),
        }
    }

    /// Removes a parked fetch that has completed or whose connection has closed.
    pub(super) fn drop_fetch(&mut self, id: OpId, op: &DelayedFetch) {
        self.fetch_purgatory.take(id);
        if let FetchScope::Session { id: session, .. } = op.scope
            && let Some(session) = self.sessions.get_mut(session)
            && session.parked == Some(id)
        {
            session.parked = None;
        }
        if let ReplyTo::Client { connection, .. } = op.requester.reply_to {
            self.parked_fetches.remove(&connection);
        }
        if self.parked_followers.get(&op.requester.params.replica) == Some(&id) {
            self.parked_followers.remove(&op.requester.params.replica);
        }
    }

    /// Returns the response to a fetch, or `None` if it must keep waiting.
    fn try_fetch(
        &mut self,
        services: &mut BrokerServices,
        ctx: &mut Ctx<'_>,
        op: &mut DelayedFetch,
        attempt: FetchAttempt,
    ) -> Option<FetchResponse> {
        let DelayedFetch { requester, scope } = op;
        let response = match scope {
            FetchScope::Full { items, wants_session } => {
                self.try_full(services, ctx, requester, items, *wants_session, attempt)
            }
            FetchScope::Session { id, epoch } => {
                self.try_session(services, ctx, requester, (*id, *epoch), attempt)
            }
        };
        if let Some(response) = &response
            && requester.params.is_from_follower()
            && services.quotas.replication.leader.is_set()
        {
            let quota = &mut services.quotas.replication.leader;
            record_throttled_bytes(&self.replicas, quota, ctx, requester.api_version, response);
        }
        response
    }

    /// Reads the partitions of a full fetch.
    fn try_full(
        &mut self,
        services: &mut BrokerServices,
        ctx: &mut Ctx<'_>,
        requester: &FetchRequester,
        items: &mut Vec<FetchItem>,
        wants_session: bool,
        attempt: FetchAttempt,
    ) -> Option<FetchResponse> {
        let mut pass = ReadPass::new(requester, INVALID_SESSION_ID, attempt);
        let reads: Vec<_> =
            items.iter_mut().map(|item| self.read_item(services, ctx, &mut pass, item)).collect();
        if attempt.is_first {
            for item in items.iter().filter(|item| !item.unknown) {
                self.replicas.metrics_mut(item.slot).fetch_requests += 1;
            }
        }
        if !pass.can_complete(items.len()) {
            return None;
        }
        let mut results: Vec<_> = std::mem::take(items).into_iter().zip(reads).collect();
        results.sort_by_key(|(_, read)| read.sort_key(&requester.params));
        if has_client_quota(services, requester) {
            let included = results.iter().map(|(item, read)| (item, &read.data));
            let bytes = response_size(&services.controller_link.metadata, requester.api_version, included);
            if let Some(throttled) = throttled_response(services, ctx, requester, bytes, INVALID_SESSION_ID) {
                return Some(throttled);
            }
        }
        let created = if wants_session { self.create_session(ctx, requester, results.len()) } else { None };
        let Self { sessions, replicas, .. } = self;
        let mut session = created.and_then(|id| sessions.get_mut(id));
        if let Some(session) = &mut session {
            session.set_isolation(requester.params.isolation);
        }
        let mut response = FetchResponse::default();
        let to_follower = requester.params.is_from_follower();
        for (item, read) in results {
            replicas.metrics_mut(item.slot).record_bytes_out(read.data.records_len(), to_follower);
            if let Some(session) = &mut session {
                let index = session.upsert(item.target.clone(), item.fetch);
                if let Some(cached) = session.get_mut(index) {
                    cached.record_sent(&read.data);
                }
                update_resolved(session, replicas, index, &item, &requester.params);
            }
            add_partition(&mut response, &services.controller_link.metadata, requester, &item, read.data);
        }
        if let Some(id) = created {
            response.session_id = id;
            sessions.touch(id, ctx.now.as_millis());
        }
        Some(response)
    }

    fn create_session(
        &mut self,
        ctx: &mut Ctx<'_>,
        requester: &FetchRequester,
        partitions: usize,
    ) -> Option<i32> {
        let created = self.sessions.create(
            ctx.rng,
            ctx.now.as_millis(),
            ctx.wall.millis(),
            requester.params.is_from_follower(),
            partitions,
            requester.api_version >= 13,
        )?;
        if let Some((evicted, reason)) = created.evicted {
            ctx.report_removal(Removed::FetchSession(evicted.id), reason);
            self.unsubscribe_all(&evicted);
        }
        Some(created.id)
    }

    /// Reads the dirty partitions of a session.
    fn try_session(
        &mut self,
        services: &mut BrokerServices,
        ctx: &mut Ctx<'_>,
        requester: &FetchRequester,
        (id, epoch): (i32, i32),
        attempt: FetchAttempt,
    ) -> Option<FetchResponse> {
        let Some(session) = self.sessions.get_mut(id).filter(|session| session.epoch == epoch) else {
            let code = ErrorCode::InvalidFetchSessionEpoch;
            return Some(FetchResponse {
                error_code: requester.reject(ctx, code, || self.sessions.superseded(id)),
                session_id: id,
                ..FetchResponse::default()
            });
        };
        session.set_isolation(requester.params.isolation);
        if (requester.rack.is_some() || requester.read_access.is_some()) && attempt.is_first {
            // A preferred read replica may have caught up, or ACLs may have changed. Neither marks
            // the partition as dirty.
            session.mark_all_dirty();
        }
        let (partitions, queue) = (session.len(), session.take_dirty());
        let mut pass = ReadPass::new(requester, id, attempt);
        let mut results = Vec::with_capacity(queue.len());
        for (index, mut item) in queue {
            let read = self.read_item(services, ctx, &mut pass, &mut item);
            results.push(SessionRead { index, item, read });
        }
        let is_enough = pass.can_complete(partitions);

        let Self { sessions, replicas, .. } = self;
        let session = sessions.get_mut(id)?;
        for SessionRead { index, item, .. } in &results {
            update_resolved(session, replicas, *index, item, &requester.params);
        }
        if !is_enough {
            keep_waiting(session, replicas, &requester.params, &results);
            return None;
        }
        results.sort_by_key(|results| results.read.sort_key(&requester.params));
        if has_client_quota(services, requester) {
            let included = results.iter().filter_map(|SessionRead { index, item, read }| {
                session.get(*index)?.must_respond(&read.data).then_some((item, &read.data))
            });
            let bytes = response_size(&services.controller_link.metadata, requester.api_version, included);
            if let Some(throttled) = throttled_response(services, ctx, requester, bytes, id) {
                // The results were not sent, so all of these partitions stay dirty.
                results.iter().for_each(|results| session.mark_dirty(results.index));
                return Some(throttled);
            }
        }
        Some(build_session_response(
            session,
            replicas,
            &services.controller_link.metadata,
            requester,
            results,
        ))
    }

    /// Whether a delayed fetch can complete: `min_bytes` are available, or one of its partitions
    /// requires an immediate response (`DelayedFetch.tryComplete`). Bytes are computed from log
    /// positions, without reading.
    fn is_fetch_ready(&self, services: &BrokerServices, op: &DelayedFetch) -> bool {
        let params = &op.requester.params;
        let wanted = u64::from(params.min_bytes.max(0).unsigned_abs());
        let mut bytes = 0;
        let mut add = |available: Option<u64>| {
            bytes += available?;
            Some(())
        };
        let waits = match &op.scope {
            FetchScope::Full { items, .. } => {
                items.iter().try_for_each(|item| add(self.available(services, params, item)))
            }
            FetchScope::Session { id, epoch } => {
                let session = self.sessions.get(*id).filter(|session| session.epoch == *epoch);
                session.and_then(|session| {
                    let mut queued = session.dirty();
                    queued.try_for_each(|(_, p)| add(self.available(services, params, &p.item())))
                })
            }
        };
        waits.is_none() || bytes >= wanted
    }

    /// Returns the bytes available in one partition, or `None` if it requires an immediate
    /// response.
    fn available(&self, services: &BrokerServices, params: &FetchParams, item: &FetchItem) -> Option<u64> {
        let FetchItem { target, fetch, .. } = item;
        let found = item.slot.and_then(|slot| self.replicas.get(slot)).filter(|p| target.matches(p));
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
        let available =
            partition.log.available(&*services.storage.disk, fetch.fetch_offset, params.isolation);
        // Disk errors are handled by the subsequent read.
        Some(available.ok()??.min(u64::from(fetch.max_bytes.max(0).unsigned_abs())))
    }

    /// Subscribes the session of a fetch that keeps waiting to its partitions' next changes.
    fn resubscribe(&mut self, op: &DelayedFetch) {
        let FetchScope::Session { id, .. } = op.scope else { return };
        let Some(session) = self.sessions.get_mut(id) else { return };
        let unsubscribed: Vec<_> =
            session.dirty().filter(|(_, p)| !p.subscribed).map(|(index, p)| (index, p.slot)).collect();
        for (index, slot) in unsubscribed {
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
fn has_client_quota(services: &BrokerServices, requester: &FetchRequester) -> bool {
    !requester.params.is_from_follower() && has_fetch_quota(&services.image().client_quotas)
}

/// Builds an incremental fetch response from the partitions that changed since the last one.
fn build_session_response(
    session: &mut FetchSession,
    replicas: &mut Replicas,
    metadata: &Metadata,
    requester: &FetchRequester,
    results: Vec<SessionRead>,
) -> FetchResponse {
    let mut response = FetchResponse { session_id: session.id, ..FetchResponse::default() };
    for SessionRead { index, item, read } in results {
        let is_pending = read.is_pending(replicas, &requester.params, &item);
        if !read.data.records.is_empty() {
            session.move_to_end(index);
        }
        let is_new =
            session.get_mut(index).is_some_and(|cached| cached.maybe_update_response_data(&read.data));
        if is_pending {
            session.mark_dirty(index);
        } else {
            subscribe(session, replicas, index, item.slot);
        }
        if is_new {
            let sent = read.data.records_len();
            replicas.metrics_mut(item.slot).record_bytes_out(sent, requester.params.is_from_follower());
            add_partition(&mut response, metadata, requester, &item, read.data);
        }
    }
    response
}

/// Subscribes a session whose fetch keeps waiting to changes in these partitions.
fn keep_waiting(
    session: &mut FetchSession,
    replicas: &mut Replicas,
    params: &FetchParams,
    results: &[SessionRead],
) {
    for SessionRead { index, item, read } in results {
        let is_pending = read.is_pending(replicas, params, item);
        if is_pending || session.get(*index).is_some_and(|cached| cached.must_respond(&read.data)) {
            session.mark_dirty(*index);
        }
        subscribe(session, replicas, *index, item.slot);
    }
}
