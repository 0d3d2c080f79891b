//! Fast path for the common follower fetch: new records, no errors, no divergence, no throttling.
//! It must produce the same response as the general path in `fetch_messages.rs`.

use klamm_common::{CallId, Ctx, NodeId, ReplyTo, TopicIdPartition};
use klamm_log::{Disk, FetchIsolation};
use klamm_wire::ErrorCode;
use klamm_wire::fetch_response::{FetchPartition, FetchResponse, FetchTopic};
use smallvec::SmallVec;

use super::ReplicaManager;
use super::fetch_session::{CachedPartition, FetchSession};
use super::partition::Slot;
use super::partition::fetch::{FetchParams, ReadInfo, TopicRef};
use super::purgatory::OpId;
use super::purgatory::fetch::FetchScope;
use super::replicas::Replicas;
use super::subscriptions::subscribe;
use crate::controller_link::lifecycle::LifecycleState;
use crate::services::BrokerServices;

/// A fetch response to a follower, in the fast path's compact form.
#[derive(Debug, Clone)]
pub struct FastFetchResponse {
    /// The follower that receives the response.
    pub follower: NodeId,
    /// The call that this responds to.
    pub call: CallId,
    pub(crate) session_id: i32,
    pub(crate) partitions: SmallVec<FastFetchPartition, 1>,
}

/// One partition of a fast-path response.
#[derive(Debug, Clone)]
pub(crate) struct FastFetchPartition {
    pub(crate) key: TopicIdPartition,
    /// The replica's slot, and the partition's index in the session.
    location: (Slot, u32),
    pub(crate) read: ReadInfo,
}

impl FastFetchResponse {
    /// Converts this into the equivalent fetch response.
    #[must_use]
    pub fn into_response(self) -> FetchResponse {
        let mut response = FetchResponse { session_id: self.session_id, ..FetchResponse::default() };
        for FastFetchPartition { key, read, .. } in self.partitions {
            let data = FetchPartition {
                high_watermark: read.high_watermark,
                last_stable_offset: read.last_stable_offset,
                log_start_offset: read.log_start_offset,
                records: read.data.records,
                ..FetchPartition::error(key.partition, ErrorCode::None)
            };
            match response.topics.last_mut() {
                Some(last) if last.topic_id == key.topic_id => last.partitions.push(data),
                _ => {
                    let (topic_id, partitions) = (key.topic_id, vec![data]);
                    response.topics.push(FetchTopic { topic_id, partitions, ..FetchTopic::default() });
                }
            }
        }
        response
    }
}

impl ReplicaManager {
    /// Completes a follower's delayed fetch if it has new records and nothing else to report.
    /// Otherwise returns `false` without changing anything.
    pub(super) fn try_complete_fetch_fast(
        &mut self,
        services: &BrokerServices,
        ctx: &mut Ctx<'_>,
        id: OpId,
    ) -> bool {
        let Some(op) = self.fetch_purgatory.get_mut(id) else { return false };
        let FetchScope::Session { id: session_id, epoch } = op.scope else { return false };
        let (ReplyTo::Node { node: follower, call }, params) = (op.requester.reply_to, op.requester.params)
        else {
            return false;
        };
        let is_eligible = params.is_from_follower()
            && params.min_bytes == 1
            && params.isolation == FetchIsolation::LogEnd
            && op.requester.read_access.is_none()
            && !services.quotas.replication.leader.is_set();
        let Self { sessions, replicas, .. } = self;
        let session = sessions.get_mut(session_id).filter(|session| is_eligible && session.epoch == epoch);
        let Some(session) = session else { return false };
        let indexes = session.take_dirty_indexes();
        let Some(mut partitions) =
            read_partitions(session, replicas, &*services.storage.disk, &params, &indexes)
        else {
            indexes.into_iter().for_each(|index| session.mark_dirty(index));
            return false;
        };
        partitions.retain(|fetched| update_cached_partition(session, replicas, &params, fetched));
        session.parked = None;
        self.fetch_purgatory.take(id);
        self.parked_followers.remove(&params.replica);
        let fetched = FastFetchResponse { follower, call, session_id, partitions };
        if self.fast_path.enabled
            && matches!(services.controller_link.lifecycle.state, LifecycleState::Running)
        {
            self.fast_path.responses.push_back(fetched);
            // This placeholder preserves the response's position among the effects.
            ctx.reply(ReplyTo::Node { node: follower, call }, FetchResponse::default());
        } else {
            ctx.reply(ReplyTo::Node { node: follower, call }, fetched.into_response());
        }
        true
    }
}

/// Reads the partitions at these indexes of a follower's session. Returns `None` if there are no
/// records, or if anything other than records must be reported.
fn read_partitions(
    session: &FetchSession,
    replicas: &Replicas,
    disk: &dyn Disk,
    params: &FetchParams,
    indexes: &[u32],
) -> Option<SmallVec<FastFetchPartition, 1>> {
    let mut remaining_bytes = usize::try_from(params.max_bytes).ok()?;
    let mut is_first = true;
    let mut fetched = SmallVec::new();
    for index in indexes {
        let CachedPartition { target, fetch, slot, .. } = session.get(*index)?;
        let slot = (*slot)?;
        let partition = replicas.get(slot).filter(|partition| target.matches(partition))?;
        let TopicRef::Id(topic_id) = target.topic else { return None };
        let limit = remaining_bytes.min(usize::try_from(fetch.max_bytes).ok()?);
        let read = partition.read(disk, params, fetch, limit, is_first).ok()?;
        if read.diverging.is_some() || partition.throttled.as_leader {
            return None;
        }
        remaining_bytes = remaining_bytes.saturating_sub(read.data.size);
        is_first &= read.data.size == 0;
        let key = TopicIdPartition { topic_id, partition: target.partition };
        fetched.push(FastFetchPartition { key, location: (slot, *index), read });
    }
    (!is_first).then_some(fetched)
}

/// Records a partition's result in the follower's session. Returns `false` if the result contains
/// nothing new.
fn update_cached_partition(
    session: &mut FetchSession,
    replicas: &mut Replicas,
    params: &FetchParams,
    fetched: &FastFetchPartition,
) -> bool {
    let FastFetchPartition { location: (slot, index), read, .. } = fetched;
    if read.data.size > 0 {
        session.move_to_end(*index);
    }
    let Some(cached) = session.get_mut(*index) else { return false };
    let offsets = (read.high_watermark, read.log_start_offset);
    let is_new = read.data.size > 0 || (cached.high_watermark, cached.log_start_offset) != offsets;
    (cached.high_watermark, cached.log_start_offset) = offsets;
    if read.more || !replicas.get(*slot).is_some_and(|p| p.is_follower_stable(params.replica)) {
        session.mark_dirty(*index);
    } else {
        subscribe(session, replicas, *index, Some(*slot));
    }
    if is_new {
        replicas.metrics_mut(Some(*slot)).record_bytes_out(read.data.size, true);
    }
    is_new
}
