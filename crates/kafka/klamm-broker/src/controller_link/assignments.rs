//! Reports a replica's log directory to the controller when it differs from the one in the metadata
//! (`AssignmentsManager`, KIP-858).

use std::time::Duration;

use klamm_common::{Ctx, SendError, TopicIdPartition};
use klamm_metadata::MetadataImage;
use klamm_sorted::SortedMap;
use klamm_wire::messages::assign_replicas_to_dirs_request::{DirectoryData, PartitionData, TopicData};
use klamm_wire::messages::{AssignReplicasToDirsRequest, BrokerId, ResponseKind};
use klamm_wire::{Response, Uuid};

use super::controller_channel::{Call, ControllerChannel, Timer};
use crate::config::BrokerConfig;

/// The maximum number of replicas per request
/// (`AssignReplicasToDirsRequest.MAX_ASSIGNMENTS_PER_REQUEST`).
const MAX_PER_REQUEST: usize = 2250;
/// The initial and maximum delay of the exponential backoff (`AssignmentsManager.STANDARD_BACKOFF`,
/// without jitter).
const BACKOFF: (Duration, Duration) = (Duration::from_millis(100), Duration::from_secs(10));

/// Directory assignments that the controller has not acknowledged yet.
#[derive(Debug, Clone, Default)]
pub(crate) struct AssignmentsManager {
    /// Assignments waiting to be sent: the directory ID of each replica.
    ready: SortedMap<TopicIdPartition, Uuid>,
    in_flight: SortedMap<TopicIdPartition, Uuid>,
    /// The number of consecutive failed requests.
    failures: u32,
    backing_off: bool,
}

impl AssignmentsManager {
    fn backoff(&self) -> Duration {
        BACKOFF.0.saturating_mul(1 << self.failures.min(10)).min(BACKOFF.1)
    }

    /// Queues a report of the directory that a replica is in or is moving to.
    pub(crate) fn enqueue(&mut self, key: TopicIdPartition, dir: Uuid) {
        self.ready.insert(key, dir);
    }

    /// Sends the queued assignments, unless a request is in flight or backing off. Returns `true`
    /// if a request was sent.
    pub(super) fn send(
        &mut self,
        config: &BrokerConfig,
        epoch: i64,
        image: &MetadataImage,
        channel: &mut ControllerChannel,
        ctx: &mut Ctx<'_>,
    ) -> bool {
        if self.ready.is_empty() || !self.in_flight.is_empty() || self.backing_off || epoch < 0 {
            return false;
        }
        while self.in_flight.len() < MAX_PER_REQUEST
            && let Some((key, dir)) = self.ready.pop_first()
        {
            // Skip assignments that a metadata change has made obsolete.
            let registration = image.topics.partition(key.topic_id, key.partition);
            let me = config.settings.node;
            if registration.is_some_and(|r| r.has_replica(me) && r.directory(me) != Some(dir)) {
                self.in_flight.insert(key, dir);
            }
        }
        if self.in_flight.is_empty() {
            return false;
        }
        let mut by_dir: SortedMap<Uuid, Vec<TopicData>> = SortedMap::new();
        for (key, dir) in &self.in_flight {
            let topics = by_dir.entry(*dir).or_default();
            if topics.last().is_none_or(|topic| topic.topic_id != key.topic_id) {
                topics.push(TopicData::default().with_topic_id(key.topic_id));
            }
            if let Some(topic) = topics.last_mut() {
                topic.partitions.push(PartitionData::default().with_partition_index(key.partition));
            }
        }
        let directories =
            by_dir.into_iter().map(|(id, topics)| DirectoryData::default().with_id(id).with_topics(topics));
        let request = AssignReplicasToDirsRequest::default()
            .with_broker_id(BrokerId(config.settings.node.0))
            .with_broker_epoch(epoch)
            .with_directories(directories.collect());
        let timeout = config.hot.session_timeout_ms;
        channel.send_tracked(ctx, 0, request.into(), timeout, Call::AssignReplicasToDirs);
        true
    }

    /// Handles the controller's response or a send failure. Assignments that were not accepted are
    /// retried after a backoff.
    pub(super) fn on_response(
        &mut self,
        channel: &mut ControllerChannel,
        ctx: &Ctx<'_>,
        result: Result<Response, SendError>,
    ) {
        let mut sent = std::mem::take(&mut self.in_flight);
        let response = match result {
            Ok(Response::Other(kind)) => match *kind {
                ResponseKind::AssignReplicasToDirs(response) => Some(response),
                _ => None,
            },
            _ => None,
        };
        let succeeded = match response {
            Some(response) if response.error_code == 0 => {
                for topic in response.directories.iter().flat_map(|dir| &dir.topics) {
                    for partition in topic.partitions.iter().filter(|partition| partition.error_code == 0) {
                        let key = TopicIdPartition {
                            topic_id: topic.topic_id,
                            partition: partition.partition_index,
                        };
                        sent.remove(&key);
                    }
                }
                true
            }
            _ => false,
        };
        self.failures = if succeeded { 0 } else { self.failures + 1 };
        if !sent.is_empty() {
            self.backing_off = true;
            channel.timers.set(Timer::Assignments, ctx.now + self.backoff());
        }
        for (key, dir) in sent {
            self.ready.entry(key).or_insert(dir);
        }
    }

    /// Ends the backoff after a failure.
    pub(super) const fn retry(&mut self) {
        self.backing_off = false;
    }
}
