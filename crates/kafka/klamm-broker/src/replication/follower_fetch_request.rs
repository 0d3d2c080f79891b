//! A follower's next fetch. It is normally converted to a request, but the fast path passes it as a
//! value (`broker/fast_path.rs`).

use klamm_common::{CallId, Effect, NodeId, TopicIdPartition};
use klamm_wire::Uuid;
use klamm_wire::messages::fetch_request::{FetchPartition, FetchTopic, ForgottenTopic};
use klamm_wire::messages::{BrokerId, FetchRequest};
use smallvec::SmallVec;

use super::partition::fetch::PartitionFetch;

/// The Fetch version that followers use. It has broker epochs (KIP-903), node endpoints and
/// directory IDs.
pub const FETCH_VERSION: i16 = 17;

/// A partition whose fetch offset or epoch has changed since it was last sent to the leader.
#[derive(Debug, Clone)]
pub(crate) struct ChangedPartition {
    pub(crate) key: TopicIdPartition,
    /// The ID of the replica's log directory.
    pub(crate) dir: Uuid,
    pub(crate) fetch: PartitionFetch,
}

/// A follower's fetch.
#[derive(Debug, Clone)]
pub struct FollowerFetchRequest {
    /// The leader to fetch from.
    pub leader: NodeId,
    /// The follower's ID for the call.
    pub call: CallId,
    /// The request timeout in milliseconds.
    pub timeout_ms: u32,
    pub(crate) follower: NodeId,
    /// The follower's broker epoch.
    pub(crate) epoch: i64,
    pub(crate) max_wait_ms: i32,
    pub(crate) min_bytes: i32,
    pub(crate) max_bytes: i32,
    pub(crate) session_id: i32,
    pub(crate) session_epoch: i32,
    pub(crate) changed: SmallVec<ChangedPartition, 2>,
    /// Partitions to remove from the leader's session.
    pub(crate) forgotten: Vec<TopicIdPartition>,
}

impl FollowerFetchRequest {
    /// Converts this into the effect that sends it as a request.
    #[must_use]
    pub fn into_effect(self) -> Effect {
        Effect::Send {
            to: self.leader,
            call: self.call,
            api_version: FETCH_VERSION,
            timeout_ms: self.timeout_ms,
            request: Box::new(self.into_request().into()),
            client: None,
        }
    }

    /// Converts this into the equivalent fetch request.
    pub(crate) fn into_request(self) -> FetchRequest {
        let mut topics: Vec<FetchTopic> = Vec::new();
        for ChangedPartition { key, dir, fetch } in self.changed {
            let partition = FetchPartition::default()
                .with_partition(key.partition)
                .with_current_leader_epoch(fetch.current_leader_epoch.unwrap_or(-1))
                .with_fetch_offset(fetch.fetch_offset)
                .with_last_fetched_epoch(fetch.last_fetched_epoch.unwrap_or(-1))
                .with_log_start_offset(fetch.log_start_offset)
                .with_partition_max_bytes(fetch.max_bytes)
                .with_replica_directory_id(dir);
            match topics.last_mut() {
                Some(topic) if topic.topic_id == key.topic_id => topic.partitions.push(partition),
                _ => topics
                    .push(FetchTopic::default().with_topic_id(key.topic_id).with_partitions(vec![partition])),
            }
        }
        let mut forgotten: Vec<ForgottenTopic> = Vec::new();
        for key in self.forgotten {
            match forgotten.last_mut() {
                Some(topic) if topic.topic_id == key.topic_id => topic.partitions.push(key.partition),
                _ => forgotten.push(
                    ForgottenTopic::default()
                        .with_topic_id(key.topic_id)
                        .with_partitions(vec![key.partition]),
                ),
            }
        }
        // Set the fields directly, because each `with_` call moves the whole request.
        let mut request = FetchRequest::default();
        request.replica_state.replica_id = BrokerId(self.follower.0);
        request.replica_state.replica_epoch = self.epoch;
        request.max_wait_ms = self.max_wait_ms;
        request.min_bytes = self.min_bytes;
        request.max_bytes = self.max_bytes;
        request.session_id = self.session_id;
        request.session_epoch = self.session_epoch;
        request.topics = topics;
        request.forgotten_topics_data = forgotten;
        request
    }
}
