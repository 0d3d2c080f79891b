//! Fast path for the common follower fetch: new records, no errors, no divergence, no throttling.
//! It must produce the same response as the general path in `fetch_messages.rs`.

use klamm_log::{Disk, FetchIsolation};
use klamm_node::{CallId, Ctx, NodeId, ReplyTo, TopicIdPartition};
use klamm_wire::ErrorCode;
use klamm_wire::fetch_response::{FetchPartition, FetchResponse, FetchTopic};
use smallvec::SmallVec;

use super::Replication;
use super::fetch_session::{CachedPartition, FetchSession};
use super::partition::Slot;
use super::partition::fetch::{FetchParams, ReadInfo, TopicRef};
use super::purgatory::OpId;
use super::purgatory::fetch::FetchScope;
use super::replicas::Replicas;
use super::subscriptions::subscribe;
use crate::base::Base;
use crate::control::lifecycle::LifecycleState;

/// A fetch response to a follower, in the fast path's compact form.
#[derive(Debug, Clone)]
pub struct News {
    /// The follower that receives the response.
    pub follower: NodeId,
    /// The call that this responds to.
    pub call: CallId,
    pub(crate) session_id: i32,
    pub(crate) partitions: SmallVec<[PartitionNews; 1]>,
}

/// One partition of a fast-path response.
#[derive(Debug, Clone)]
pub(crate) struct PartitionNews {
    pub(crate) key: TopicIdPartition,
    /// The replica's slot, and the partition's index in the session.
    place: (Slot, u32),
    pub(crate) read: ReadInfo,
}

impl News {
    /// Converts this into the equivalent fetch response.
    #[must_use]
    pub fn into_response(self) -> FetchResponse {
        let mut response = FetchResponse { session_id: self.session_id, ..FetchResponse::default() };
        for PartitionNews { key, read, .. } in self.partitions {
            let answer = FetchPartition {
                high_watermark: read.high_watermark,
                last_stable_offset: read.last_stable_offset,
                log_start_offset: read.log_start_offset,
                records: read.data.records,
                ..FetchPartition::error(key.partition, ErrorCode::None)
            };
            match response.topics.last_mut() {
                Some(last) if last.topic_id == key.topic_id => last.partitions.push(answer),
                _ => {
                    let (topic_id, partitions) = (key.topic_id, vec![answer]);
                    response.topics.push(FetchTopic { topic_id, partitions, ..FetchTopic::default() });
                }
            }
        }
        response
    }
}

impl Replication {
    /// Completes a follower's delayed fetch if it has new records and nothing else to report.
    /// Otherwise returns `false` without changing anything.
    pub(super) fn tell_news(&mut self, base: &Base, ctx: &mut Ctx<'_>, id: OpId) -> bool {
        let Some(op) = self.fetch_ops.get_mut(id) else { return false };
        let FetchScope::Session { id: session_id, epoch } = op.scope else { return false };
        let (ReplyTo::Node { node: follower, call }, params) = (op.asker.reply_to, op.asker.params) else {
            return false;
        };
        let is_plain = params.is_from_follower()
            && params.min_bytes == 1
            && params.isolation == FetchIsolation::LogEnd
            && op.asker.reads.is_none()
            && !base.quotas.replication.leader.is_set();
        let Self { sessions, replicas, .. } = self;
        let session = sessions.get_mut(session_id).filter(|session| is_plain && session.epoch == epoch);
        let Some(session) = session else { return false };
        let places = session.take_places();
        let Some(mut partitions) = read_news(session, replicas, &*base.storage.disk, &params, &places) else {
            places.into_iter().for_each(|index| session.touch(index));
            return false;
        };
        partitions.retain(|news| note_told(session, replicas, &params, news));
        session.parked = None;
        self.fetch_ops.take(id);
        self.parked_followers.remove(&params.replica);
        let news = News { follower, call, session_id, partitions };
        if self.at_once.is_open && matches!(base.control.lifecycle.state, LifecycleState::Running) {
            self.at_once.news.push_back(news);
            // This placeholder preserves the response's position among the effects.
            ctx.reply(ReplyTo::Node { node: follower, call }, FetchResponse::default());
        } else {
            ctx.reply(ReplyTo::Node { node: follower, call }, news.into_response());
        }
        true
    }
}

/// Reads the partitions at these indexes of a follower's session. Returns `None` if there are no
/// records, or if anything other than records must be reported.
fn read_news(
    session: &FetchSession,
    replicas: &Replicas,
    disk: &dyn Disk,
    params: &FetchParams,
    places: &[u32],
) -> Option<SmallVec<[PartitionNews; 1]>> {
    let mut left = usize::try_from(params.max_bytes).ok()?;
    let mut is_first = true;
    let mut news = SmallVec::new();
    for index in places {
        let CachedPartition { target, fetch, slot, .. } = session.get(*index)?;
        let slot = (*slot)?;
        let partition = replicas.get(slot).filter(|partition| target.names(partition))?;
        let TopicRef::Id(topic_id) = target.topic else { return None };
        let limit = left.min(usize::try_from(fetch.max_bytes).ok()?);
        let read = partition.read(disk, params, fetch, limit, is_first).ok()?;
        if read.diverging.is_some() || partition.throttled.as_leader {
            return None;
        }
        left = left.saturating_sub(read.data.size);
        is_first &= read.data.size == 0;
        let key = TopicIdPartition { topic_id, partition: target.partition };
        news.push(PartitionNews { key, place: (slot, *index), read });
    }
    (!is_first).then_some(news)
}

/// Records a partition's result in the follower's session. Returns `false` if the result contains
/// nothing new.
fn note_told(
    session: &mut FetchSession,
    replicas: &mut Replicas,
    params: &FetchParams,
    news: &PartitionNews,
) -> bool {
    let PartitionNews { place: (slot, index), read, .. } = news;
    if read.data.size > 0 {
        session.move_to_end(*index);
    }
    let Some(cached) = session.get_mut(*index) else { return false };
    let told = (read.high_watermark, read.log_start_offset);
    let is_new = read.data.size > 0 || (cached.high_watermark, cached.log_start_offset) != told;
    (cached.high_watermark, cached.log_start_offset) = told;
    if read.more || !replicas.get(*slot).is_some_and(|p| p.follower_is_settled(params.replica)) {
        session.touch(*index);
    } else {
        subscribe(session, replicas, *index, Some(*slot));
    }
    if is_new {
        replicas.counts_at(Some(*slot)).note_sent(read.data.size, true);
    }
    is_new
}
