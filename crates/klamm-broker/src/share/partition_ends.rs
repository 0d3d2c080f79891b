//! Looks up partition end offsets from their leaders (`NetworkPartitionMetadataClient`). The group
//! coordinator uses them to compute a share group's lag.

use std::collections::VecDeque;
use std::time::Duration;

use klamm_log::special_timestamp;
use klamm_node::{CallId, Ctx, NodeId, SendError, TimerTable, TopicPartition};
use klamm_sorted::{SortedMap, SortedSet};
use klamm_wire::messages::list_offsets_request::{ListOffsetsPartition, ListOffsetsTopic};
use klamm_wire::messages::{BrokerId, ListOffsetsRequest, ResponseKind, TopicName};
use klamm_wire::{Api, ApiKey, ErrorCode, Response};
use rustc_hash::FxHashMap;

use crate::base::Base;
use klamm_coordinator::group::{Answers, OffsetsAsked};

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
pub(crate) type Ends = SortedMap<TopicPartition, Result<i64, ErrorCode>>;

/// A pending lookup of end offsets.
#[derive(Debug, Clone)]
struct Lookup {
    /// The number of leaders that have not responded yet.
    missing: usize,
    ends: Ends,
    asked: OffsetsAsked,
    answers: Answers,
}

/// The request to one leader.
#[derive(Debug, Clone)]
struct Question {
    lookup: u64,
    leader: NodeId,
    partitions: SortedSet<TopicPartition>,
    retries: u32,
}

/// The pending end offset lookups and their requests.
#[derive(Debug, Clone, Default)]
pub(crate) struct PartitionEnds {
    next: u64,
    lookups: SortedMap<u64, Lookup>,
    questions: SortedMap<u64, Question>,
    /// Completed lookups that have not been delivered to the group coordinator yet.
    pub(crate) answered: VecDeque<(OffsetsAsked, Answers, Ends)>,
    /// Retry timers.
    pub(crate) timers: TimerTable<u64>,
    /// The in-flight requests.
    pub(crate) calls: FxHashMap<CallId, u64>,
}

impl PartitionEnds {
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
    pub(crate) fn ask(
        &mut self,
        base: &Base,
        ctx: &mut Ctx<'_>,
        partitions: SortedSet<TopicPartition>,
        asked: OffsetsAsked,
        answers: Answers,
    ) {
        let mut ends = Ends::new();
        let mut by_leader: SortedMap<NodeId, SortedSet<TopicPartition>> = SortedMap::new();
        for partition in partitions {
            match base.metadata().leader_endpoint(&partition.topic, partition.partition) {
                Some((leader, ..)) => drop(by_leader.entry(leader).or_default().insert(partition)),
                None => drop(ends.insert(partition, Err(ErrorCode::LeaderNotAvailable))),
            }
        }
        if by_leader.is_empty() {
            return self.answered.push_back((asked, answers, ends));
        }
        let lookup = self.take_id();
        let missing = by_leader.len();
        self.lookups.insert(lookup, Lookup { missing, ends, asked, answers });
        for (leader, partitions) in by_leader {
            let id = self.take_id();
            let question = Question { lookup, leader, partitions, retries: 0 };
            self.questions.insert(id, question);
            self.send(base, ctx, id);
        }
    }

    /// Sends or resends a request.
    pub(crate) fn send(&mut self, base: &Base, ctx: &mut Ctx<'_>, id: u64) {
        let Some(question) = self.questions.get(&id) else { return };
        let mut topics: Vec<ListOffsetsTopic> = Vec::new();
        for partition in &question.partitions {
            let asked = ListOffsetsPartition::default()
                .with_partition_index(partition.partition)
                .with_timestamp(special_timestamp::LATEST);
            match topics.last_mut().filter(|topic| topic.name.0 == partition.topic) {
                Some(topic) => topic.partitions.push(asked),
                None => topics.push(
                    ListOffsetsTopic::default()
                        .with_name(TopicName(partition.topic.clone()))
                        .with_partitions(vec![asked]),
                ),
            }
        }
        let request = ListOffsetsRequest::default().with_replica_id(CONSUMER).with_topics(topics);
        let served = Api::of(ApiKey::ListOffsets).versions_in(base.config.settings.kafka_version);
        let version = served.map_or(1, |(_, max)| max);
        let call = ctx.send(question.leader, version, request.into(), TIMEOUT_MS);
        self.calls.insert(call, id);
    }

    /// Handles a leader's response, or the failure of the request.
    pub(crate) fn on_answer(&mut self, ctx: &Ctx<'_>, id: u64, result: Result<Response, SendError>) {
        let told = match result {
            Ok(Response::Other(kind)) => match *kind {
                ResponseKind::ListOffsets(response) => Ok(response),
                _ => Err(ErrorCode::UnknownServerError),
            },
            Ok(Response::Fetch(_)) => Err(ErrorCode::UnknownServerError),
            Err(failure) => {
                let Some(question) = self.questions.get_mut(&id) else { return };
                if question.retries < MAX_RETRIES {
                    question.retries += 1;
                    let wait = (BACKOFF_MS << question.retries).min(BACKOFF_MAX_MS);
                    let at = ctx.now + Duration::from_millis(wait);
                    return self.timers.set(id, at);
                }
                Err(match failure {
                    SendError::Disconnected => ErrorCode::NetworkException,
                    SendError::TimedOut => ErrorCode::RequestTimedOut,
                })
            }
        };
        let Some(question) = self.questions.remove(&id) else { return };
        let Some(lookup) = self.lookups.get_mut(&question.lookup) else { return };
        let untold = told.as_ref().err().copied().unwrap_or(ErrorCode::UnknownTopicOrPartition);
        lookup.ends.extend(question.partitions.into_iter().map(|partition| (partition, Err(untold))));
        for topic in told.into_iter().flat_map(|response| response.topics) {
            for told in topic.partitions {
                let partition = TopicPartition::new(topic.name.0.clone(), told.partition_index);
                let end = match ErrorCode::from_code(told.error_code) {
                    Some(ErrorCode::None) => Ok(told.offset),
                    error => Err(error.unwrap_or(ErrorCode::UnknownServerError)),
                };
                lookup.ends.insert(partition, end);
            }
        }
        lookup.missing -= 1;
        if lookup.missing == 0
            && let Some(Lookup { asked, answers, ends, .. }) = self.lookups.remove(&question.lookup)
        {
            self.answered.push_back((asked, answers, ends));
        }
    }
}
