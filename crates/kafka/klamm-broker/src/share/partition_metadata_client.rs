//! Looks up partition end offsets from their leaders (`NetworkPartitionMetadataClient`). The group
//! coordinator uses them to compute a share group's lag.

use std::collections::VecDeque;
use std::time::Duration;

use klamm_common::{CallId, Ctx, NodeId, SendError, TimerTable, TopicPartition};
use klamm_log::special_timestamp;
use klamm_sorted::{SortedMap, SortedSet};
use klamm_wire::messages::list_offsets_request::{ListOffsetsPartition, ListOffsetsTopic};
use klamm_wire::messages::{BrokerId, ListOffsetsRequest, ResponseKind, TopicName};
use klamm_wire::{Api, ApiKey, ErrorCode, Response};
use rustc_hash::FxHashMap;

use crate::services::BrokerServices;
use klamm_coordinator::group::{PendingDescribeOffsets, PersisterResults};

/// The base of the exponential backoff. The first retry waits twice this long
/// (`REQUEST_BACKOFF_MS`).
const BACKOFF_MS: u64 = 1_000;
/// The maximum retry backoff (`REQUEST_BACKOFF_MAX_MS`).
const BACKOFF_MAX_MS: u64 = 30_000;
/// The maximum number of retries (`MAX_RETRY_ATTEMPTS`).
const MAX_RETRIES: u32 = 5;
/// The request timeout.
const TIMEOUT_MS: u32 = 30_000;
/// Requests use the consumer replica ID, so the end offset is the high watermark.
const CONSUMER: BrokerId = BrokerId(-1);

/// The high watermark of each partition, or the lookup error.
pub(crate) type EndOffsets = SortedMap<TopicPartition, Result<i64, ErrorCode>>;

/// A pending lookup of end offsets.
#[derive(Debug, Clone)]
struct Lookup {
    /// The number of leaders that have not responded yet.
    missing: usize,
    end_offsets: EndOffsets,
    requested: PendingDescribeOffsets,
    responses: PersisterResults,
}

/// The request to one leader.
#[derive(Debug, Clone)]
struct LeaderRequest {
    lookup: u64,
    leader: NodeId,
    partitions: SortedSet<TopicPartition>,
    retries: u32,
}

/// The pending end offset lookups and their requests.
#[derive(Debug, Clone, Default)]
pub(crate) struct PartitionMetadataClient {
    next: u64,
    lookups: SortedMap<u64, Lookup>,
    requests: SortedMap<u64, LeaderRequest>,
    /// Completed lookups that have not been delivered to the group coordinator yet.
    pub(crate) completed: VecDeque<(PendingDescribeOffsets, PersisterResults, EndOffsets)>,
    /// Retry timers.
    pub(crate) timers: TimerTable<u64>,
    /// The in-flight requests.
    pub(crate) calls: FxHashMap<CallId, u64>,
}

impl PartitionMetadataClient {
    /// Returns the number of pending lookups.
    pub(crate) fn len(&self) -> usize {
        self.lookups.len()
    }

    fn take_id(&mut self) -> u64 {
        self.next += 1;
        self.next
    }

    /// Looks up the partitions' end offsets, with one request per leader. The result is queued in
    /// [`PartitionMetadataClient::completed`], together with the other arguments.
    pub(crate) fn list_latest_offsets(
        &mut self,
        services: &BrokerServices,
        ctx: &mut Ctx<'_>,
        partitions: SortedSet<TopicPartition>,
        requested: PendingDescribeOffsets,
        responses: PersisterResults,
    ) {
        let mut end_offsets = EndOffsets::new();
        let mut by_leader: SortedMap<NodeId, SortedSet<TopicPartition>> = SortedMap::new();
        for partition in partitions {
            match services.metadata().leader_endpoint(&partition.topic, partition.partition) {
                Some((leader, ..)) => drop(by_leader.entry(leader).or_default().insert(partition)),
                None => drop(end_offsets.insert(partition, Err(ErrorCode::LeaderNotAvailable))),
            }
        }
        if by_leader.is_empty() {
            return self.completed.push_back((requested, responses, end_offsets));
        }
        let lookup = self.take_id();
        let missing = by_leader.len();
        self.lookups.insert(lookup, Lookup { missing, end_offsets, requested, responses });
        for (leader, partitions) in by_leader {
            let id = self.take_id();
            let leader_request = LeaderRequest { lookup, leader, partitions, retries: 0 };
            self.requests.insert(id, leader_request);
            self.send(services, ctx, id);
        }
    }

    /// Sends or resends a request.
    pub(crate) fn send(&mut self, services: &BrokerServices, ctx: &mut Ctx<'_>, id: u64) {
        let Some(leader_request) = self.requests.get(&id) else { return };
        let mut topics: Vec<ListOffsetsTopic> = Vec::new();
        for partition in &leader_request.partitions {
            let requested = ListOffsetsPartition::default()
                .with_partition_index(partition.partition)
                .with_timestamp(special_timestamp::LATEST);
            match topics.last_mut().filter(|topic| topic.name.0 == partition.topic) {
                Some(topic) => topic.partitions.push(requested),
                None => topics.push(
                    ListOffsetsTopic::default()
                        .with_name(TopicName(partition.topic.clone()))
                        .with_partitions(vec![requested]),
                ),
            }
        }
        let request = ListOffsetsRequest::default().with_replica_id(CONSUMER).with_topics(topics);
        let versions = Api::of(ApiKey::ListOffsets).versions_in(services.config.settings.kafka_version);
        let version = versions.map_or(1, |(_, max)| max);
        let call = ctx.send(leader_request.leader, version, request.into(), TIMEOUT_MS);
        self.calls.insert(call, id);
    }

    /// Handles a leader's response, or the failure of the request.
    pub(crate) fn on_response(&mut self, ctx: &Ctx<'_>, id: u64, result: Result<Response, SendError>) {
        let listed = match result {
            Ok(Response::Other(kind)) => match *kind {
                ResponseKind::ListOffsets(response) => Ok(response),
                _ => Err(ErrorCode::UnknownServerError),
            },
            Ok(Response::Fetch(_)) => Err(ErrorCode::UnknownServerError),
            Err(failure) => {
                let Some(leader_request) = self.requests.get_mut(&id) else { return };
                if leader_request.retries < MAX_RETRIES {
                    leader_request.retries += 1;
                    let wait = (BACKOFF_MS << leader_request.retries).min(BACKOFF_MAX_MS);
                    let at = ctx.now + Duration::from_millis(wait);
                    return self.timers.set(id, at);
                }
                Err(match failure {
                    SendError::Disconnected => ErrorCode::NetworkException,
                    SendError::TimedOut => ErrorCode::RequestTimedOut,
                })
            }
        };
        let Some(leader_request) = self.requests.remove(&id) else { return };
        let Some(lookup) = self.lookups.get_mut(&leader_request.lookup) else { return };
        let default_error = listed.as_ref().err().copied().unwrap_or(ErrorCode::UnknownTopicOrPartition);
        lookup
            .end_offsets
            .extend(leader_request.partitions.into_iter().map(|partition| (partition, Err(default_error))));
        for topic in listed.into_iter().flat_map(|response| response.topics) {
            for listed in topic.partitions {
                let partition = TopicPartition::new(topic.name.0.clone(), listed.partition_index);
                let end = match ErrorCode::from_code(listed.error_code) {
                    Some(ErrorCode::None) => Ok(listed.offset),
                    error => Err(error.unwrap_or(ErrorCode::UnknownServerError)),
                };
                lookup.end_offsets.insert(partition, end);
            }
        }
        lookup.missing -= 1;
        if lookup.missing == 0
            && let Some(Lookup { requested, responses, end_offsets, .. }) =
                self.lookups.remove(&leader_request.lookup)
        {
            self.completed.push_back((requested, responses, end_offsets));
        }
    }
}
