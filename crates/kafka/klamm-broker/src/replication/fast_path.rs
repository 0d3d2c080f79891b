//! The replication fast path, used when the link between a leader and a follower has no faults or
//! latency. Fetches and responses are passed as values, without building or parsing messages.
//!
//! The resulting state must be identical to that of the general path, in every field.
//! [`ReplicaManager::apply_fast_fetch_response`] and [`ReplicaManager::try_park_fast`] leave
//! anything but the common case to the regular handlers.

use std::collections::VecDeque;
use std::time::Duration;

use klamm_common::trace::cause::ProposalCause;
use klamm_common::{Ctx, Principal, ReplyTo};
use klamm_log::FetchIsolation;
use smallvec::SmallVec;

use super::ReplicaManager;
use super::fast_fetch_response::{FastFetchPartition, FastFetchResponse};
use super::fetch_session::{INITIAL_EPOCH, next_epoch};
use super::follower_fetch_request::{ChangedPartition, FETCH_VERSION, FollowerFetchRequest};
use super::partition::fetch::{FetchParams, PartitionFetch, PartitionRef, TopicRef};
use super::partition::{LeaderEnv, Partition, Slot};
use super::purgatory::fetch::{DelayedFetch, FetchRequester, FetchScope};
use super::replica_fetcher::Fetched;
use super::subscriptions::subscribe;
use super::timers::Call;
use crate::services::BrokerServices;

/// The fetch responses that a leader passes to its followers in this step without a message.
#[derive(Debug, Clone, Default)]
pub(crate) struct FastPath {
    /// Whether the caller collects these responses.
    pub(crate) enabled: bool,
    pub(crate) responses: VecDeque<FastFetchResponse>,
}

impl ReplicaManager {
    /// Applies a fast-path response that `can_apply_fast` accepted, and returns the follower's next
    /// fetch. Returns `None` on any failure, in which case the caller must drain the step's pending
    /// actions.
    pub(crate) fn apply_fast_fetch_response(
        &mut self,
        services: &mut BrokerServices,
        ctx: &mut Ctx<'_>,
        response: FastFetchResponse,
    ) -> Option<FollowerFetchRequest> {
        let Some(Call::FollowerFetch { leader }) = self.calls.remove(&response.call) else { return None };
        let fetcher = self.fetchers.by_leader.get_mut(&leader)?;
        fetcher.in_flight = false;
        fetcher.session_epoch = next_epoch(fetcher.session_epoch);
        let mut failed = false;
        for FastFetchPartition { key, read, .. } in &response.partitions {
            let Some(slot) = self.replicas.slot_by_id(key.topic_id, key.partition) else { continue };
            let high_watermark = read.high_watermark;
            let (records, log_start_offset) = (&read.data.records[..], read.log_start_offset);
            let fetched = Fetched { records, high_watermark, log_start_offset };
            let result = self.append_fetched(services, ctx, slot, fetched);
            failed |= result.is_err();
            self.update_fetch_state(services, ctx, leader, slot, (high_watermark, true), result);
        }
        if failed {
            self.fetchers.ready.insert(leader);
            return None;
        }
        while let Some((slot, changes)) = self.replicas.next_changed() {
            self.on_partition_changed(services, ctx, slot, changes);
        }
        let next = self.next_fetch(services, ctx, leader)?;
        self.calls.insert(next.call, Call::FollowerFetch { leader });
        Some(next)
    }

    /// Parks a follower's fetch in its session, as the equivalent request would. Returns `false`
    /// without changing anything if the fetch needs an immediate response or is not the common
    /// case.
    pub(crate) fn try_park_fast(
        &mut self,
        services: &BrokerServices,
        ctx: &mut Ctx<'_>,
        reply_to: ReplyTo,
        next: &FollowerFetchRequest,
    ) -> bool {
        let max_bytes = next.max_bytes.min(services.config.hot.fetch_max_bytes);
        let params = FetchParams {
            replica: next.follower,
            replica_epoch: next.epoch,
            only_leader: true,
            isolation: FetchIsolation::LogEnd,
            min_bytes: next.min_bytes.min(max_bytes),
            max_bytes,
        };
        let env = LeaderEnv::new(&services.config, &services.controller_link, ctx);
        let waits = params.min_bytes == 1 && next.max_wait_ms > 0 && next.forgotten.is_empty();
        if !waits || env.is_stale_broker_epoch(&params) || !self.has_no_data_for(&params, next) {
            return false;
        }
        let id = next.session_id;
        let Self { sessions, replicas, alter_partition, fetch_purgatory, parked_followers, .. } = self;
        let Some(session) = sessions.get_mut(id) else { return false };
        for ChangedPartition { key, fetch, .. } in &next.changed {
            session
                .upsert(PartitionRef { topic: TopicRef::Id(key.topic_id), partition: key.partition }, *fetch);
        }
        session.fetches += 1;
        session.epoch = next_epoch(next.session_epoch);
        session.last_fetch_ms = ctx.wall.millis();
        let epoch = session.epoch;

        // Process every partition before subscribing to any of them again.
        let mut processed: SmallVec<(u32, Slot, bool), 4> = SmallVec::new();
        for index in session.take_dirty_indexes() {
            let Some(cached) = session.get(index) else { continue };
            let Some((slot, partition)) = cached.slot.and_then(|slot| Some((slot, replicas.get_mut(slot)?)))
            else {
                continue;
            };
            let offsets = partition.log.offsets();
            let is_up_to_date = cached.high_watermark == offsets.high_watermark
                && cached.log_start_offset == offsets.log_start_offset;
            let update = partition.update_follower_fetch_state(
                &params,
                &cached.fetch,
                offsets.log_end_offset,
                id,
                env,
            );
            if let Ok(Some(proposal)) = update {
                alter_partition.propose(ctx, partition, proposal, ProposalCause::FollowerCaughtUp);
            }
            replicas.enqueue_if_changed(slot);
            processed.push((index, slot, is_up_to_date));
        }
        for (index, slot, is_up_to_date) in processed {
            let is_stable = replicas.get(slot).is_some_and(|p| p.is_follower_stable(params.replica));
            if !is_up_to_date || !is_stable {
                session.mark_dirty(index);
            }
            subscribe(session, replicas, index, Some(slot));
        }

        let deadline = ctx.now + Duration::from_millis(next.max_wait_ms.unsigned_abs().into());
        let requester = FetchRequester {
            reply_to,
            api_version: FETCH_VERSION,
            params,
            user: Principal::ANONYMOUS.name,
            client_id: None,
            rack: None,
            read_access: None,
        };
        let op = DelayedFetch { requester, scope: FetchScope::Session { id, epoch } };
        let op = fetch_purgatory.insert(op, Vec::new(), deadline, ctx.trace.effect());
        session.parked = Some(op);
        parked_followers.insert(params.replica, op);
        sessions.touch(id, ctx.now.as_millis());
        true
    }

    /// Whether the follower can apply this response on the fast path: no operations are waiting on
    /// these partitions, and it has no other changes to send to the leader.
    pub(crate) fn can_apply_fast(&self, services: &BrokerServices, response: &FastFetchResponse) -> bool {
        let Some(Call::FollowerFetch { leader }) = self.calls.get(&response.call) else { return false };
        let Some(fetcher) = self.fetchers.by_leader.get(leader) else { return false };
        services.controller_link.epoch() >= 0
            && fetcher.session_epoch > INITIAL_EPOCH
            && fetcher.backoff_until.is_none()
            && !fetcher.has_throttled
            && fetcher.to_send.is_empty()
            && fetcher.to_forget.is_empty()
            && !services.quotas.replication.follower.is_set()
            && !self.has_share_listeners
            && self.breakpoints.is_empty()
            && self.fetch_purgatory.watched() == 0
            && response.partitions.iter().all(|FastFetchPartition { key, .. }| {
                let slot = self.replicas.slot_by_id(key.topic_id, key.partition);
                let found =
                    slot.and_then(|slot| Some((fetcher.partitions.get(&slot)?, self.replicas.get(slot)?)));
                found.is_some_and(|(fetch_state, partition)| {
                    fetch_state.requested_position
                        == Some((partition.log.log_end_offset(), fetch_state.leader_epoch))
                        && fetch_state.delayed_until.is_none()
                        && !fetch_state.resetting
                        && partition.subscribers.is_empty()
                        && partition.future.is_none()
                })
            })
    }

    /// Whether any action is pending in the current step.
    pub(crate) fn has_pending_actions(&self) -> bool {
        self.replicas.has_changed() || self.alter_partition.has_pending()
    }

    /// Whether this fetch continues its session and has no data that would complete it immediately.
    fn has_no_data_for(&self, params: &FetchParams, next: &FollowerFetchRequest) -> bool {
        let Some(session) = self.sessions.get(next.session_id) else { return false };
        if session.epoch != next.session_epoch || !session.uses_topic_ids {
            return false;
        }
        let has_no_data = |slot, fetch: &PartitionFetch| {
            let partition = self.replicas.get(slot);
            partition.is_some_and(|partition| partition.has_no_data_for(params, fetch))
        };
        let fetched = next.changed.iter().all(|ChangedPartition { key, fetch, .. }| {
            let target = PartitionRef { topic: TopicRef::Id(key.topic_id), partition: key.partition };
            let cached = session.index_of(&target).and_then(|index| session.get(index));
            cached.and_then(|cached| cached.slot).is_some_and(|slot| has_no_data(slot, fetch))
        });
        // The partitions in this request may also be in the queue, with their previous fetch state.
        let is_up_to_date = |cached: &PartitionRef| {
            next.changed.iter().any(|fetched| {
                cached.partition == fetched.key.partition
                    && cached.topic == TopicRef::Id(fetched.key.topic_id)
            })
        };
        fetched
            && session.dirty().all(|(_, cached)| {
                is_up_to_date(&cached.target)
                    || cached.slot.is_some_and(|slot| has_no_data(slot, &cached.fetch))
            })
    }
}

impl Partition {
    /// Whether a follower's fetch would find neither records nor a diverging epoch.
    fn has_no_data_for(&self, params: &FetchParams, fetch: &PartitionFetch) -> bool {
        let offsets = self.log.offsets();
        fetch.fetch_offset == offsets.log_end_offset
            && fetch.fetch_offset >= offsets.log_start_offset
            && (fetch.last_fetched_epoch.is_none() || fetch.last_fetched_epoch == self.log.latest_epoch())
            && self.check_fetch(params, fetch).is_ok()
    }
}
