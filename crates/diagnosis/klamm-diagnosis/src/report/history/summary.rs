//! One-line summaries of requests and responses.

use std::ops::Range;

use klamm_common::TopicPartition;
use klamm_sorted::DynSort as _;
use klamm_wire::messages::ResponseKind;
use klamm_wire::request_topics::{TopicRef, any_topic_matches};
use klamm_wire::{BatchIter, FetchResponse, Request, Response, StrBytes, Uuid};
use klamm_world::World;
use serde::Serialize;

use super::decoded::{DecodedPayloads, Part};
use super::fields::error_name;
use super::record::Content;
use super::{partition_of, topic_name};

/// The maximum number of partitions or topics in a summary.
const MAX_PARTS: usize = 4;

/// An offset that a group commits.
#[derive(Debug, Serialize)]
pub(super) struct CommitRow {
    group: String,
    topic: String,
    partition: i32,
    offset: i64,
}

/// Returns the offsets of an OffsetCommit request.
pub(super) fn commits(world: &World, request: &Request) -> Vec<CommitRow> {
    let Request::OffsetCommit(request) = request else { return Vec::new() };
    let mut commits = Vec::new();
    for topic in &request.topics {
        let name = topic_name(world, &topic.name, topic.topic_id);
        commits.extend(topic.partitions.iter().map(|data| CommitRow {
            group: request.group_id.to_string(),
            topic: name.to_string(),
            partition: data.partition_index,
            offset: data.committed_offset,
        }));
    }
    commits
}

/// Consecutive records of one leader epoch.
#[derive(Debug, Serialize)]
pub(super) struct Span {
    topic: String,
    partition: i32,
    from: i64,
    /// The offset after the last record.
    to: i64,
    leader_epoch: i32,
}

impl Span {
    pub(super) fn new(of: &TopicPartition, offsets: Range<i64>, leader_epoch: i32) -> Self {
        Self {
            topic: of.topic.to_string(),
            partition: of.partition,
            from: offsets.start,
            to: offsets.end,
            leader_epoch,
        }
    }
}

/// The summary of a response.
#[derive(Debug, Default)]
pub(super) struct Summary {
    pub(super) text: String,
    pub(super) errors: Vec<String>,
    pub(super) fetched: Vec<Span>,
}

/// Returns the number of offsets that batches take.
pub(super) fn count(batches: BatchIter) -> i64 {
    batches.map_while(Result::ok).map(|batch| i64::from(batch.header.last_offset_delta) + 1).sum()
}

fn list(mut parts: Vec<String>) -> String {
    if parts.len() > MAX_PARTS {
        let more = parts.drain(MAX_PARTS - 1..).count();
        parts.push(format!("{more} more"));
    }
    parts.join(", ")
}

/// Returns `true` for a request that only keeps a client running, unless it returns records.
pub(super) const fn is_routine(request: &Request) -> bool {
    matches!(
        request,
        Request::ApiVersions(_)
            | Request::Metadata(_)
            | Request::FindCoordinator(_)
            | Request::Fetch(_)
            | Request::ShareFetch(_)
            | Request::Heartbeat(_)
            | Request::ConsumerGroupHeartbeat(_)
            | Request::ShareGroupHeartbeat(_)
            | Request::SaslHandshake(_)
            | Request::SaslAuthenticate(_)
            | Request::GetTelemetrySubscriptions(_)
            | Request::PushTelemetry(_)
    )
}

pub(super) fn request(world: &World, request: &Request, decoded: &DecodedPayloads) -> String {
    let mut parts = Vec::new();
    let context = match request {
        Request::Produce(request) => {
            for topic in &request.topic_data {
                for data in &topic.partition_data {
                    let partition = partition_of(world, &topic.name, topic.topic_id, data.index);
                    let batches = data.records.clone().unwrap_or_default();
                    let first = Content::decode(&batches, 1).pop().and_then(|it| {
                        decoded.preview(&it, Part::Key).or_else(|| decoded.preview(&it, Part::Value))
                    });
                    let first = first.unwrap_or_else(|| "null".to_owned());
                    parts.push(match count(BatchIter::new(batches)) {
                        1 => format!("{first} to {partition}"),
                        count => format!("{first} and {} more to {partition}", count - 1),
                    });
                }
            }
            if request.acks < 0 { "acks=all".to_owned() } else { format!("acks={}", request.acks) }
        }
        Request::Fetch(request) => {
            for topic in &request.topics {
                for data in &topic.partitions {
                    let partition = partition_of(world, &topic.topic, topic.topic_id, data.partition);
                    parts.push(format!("{partition} from offset {}", data.fetch_offset));
                }
            }
            if parts.is_empty() { "same offsets as before".to_owned() } else { String::new() }
        }
        Request::OffsetCommit(request) => {
            for topic in &request.topics {
                for data in &topic.partitions {
                    let partition = partition_of(world, &topic.name, topic.topic_id, data.partition_index);
                    parts.push(format!("{partition} offset {}", data.committed_offset));
                }
            }
            group(&request.group_id)
        }
        Request::TxnOffsetCommit(request) => {
            for topic in &request.topics {
                for data in &topic.partitions {
                    let partition = partition_of(world, &topic.name, topic.topic_id, data.partition_index);
                    parts.push(format!("{partition} offset {}", data.committed_offset));
                }
            }
            group(&request.group_id)
        }
        _ => {
            any_topic_matches(request, &mut |topic, index| {
                let name = match topic {
                    TopicRef::Name(name) => name.clone(),
                    TopicRef::Id(id) => topic_name(world, &StrBytes::default(), id),
                };
                parts.push(index.map_or_else(|| name.to_string(), |index| format!("{name}-{index}")));
                false
            });
            context(request)
        }
    };
    match (list(parts), context) {
        (parts, context) if parts.is_empty() || context.is_empty() => parts + &context,
        (parts, context) => format!("{parts} ({context})"),
    }
}

fn group(id: &StrBytes) -> String {
    format!("group {id}")
}

/// Returns the group or the transaction that a request is about.
fn context(request: &Request) -> String {
    match request {
        Request::JoinGroup(request) => group(&request.group_id),
        Request::SyncGroup(request) => group(&request.group_id),
        Request::Heartbeat(request) => group(&request.group_id),
        Request::LeaveGroup(request) => group(&request.group_id),
        Request::ConsumerGroupHeartbeat(request) => group(&request.group_id),
        Request::AddOffsetsToTxn(request) => group(&request.group_id),
        Request::OffsetFetch(request) => {
            group(request.groups.first().map_or(&request.group_id, |it| &it.group_id))
        }
        Request::FindCoordinator(request) => {
            request.coordinator_keys.first().unwrap_or(&request.key).to_string()
        }
        Request::EndTxn(request) => {
            format!("{} {}", if request.committed { "commit" } else { "abort" }, request.transactional_id.0)
        }
        _ => String::new(),
    }
}

pub(super) fn response(world: &World, request: &Request, response: &Response) -> Summary {
    let (parts, codes, fetched) = match response {
        Response::Fetch(response) => fetch(world, request, response),
        Response::Other(response) => (results(world, response), response.error_codes(), Vec::new()),
    };
    let mut errors: Vec<_> = codes.into_iter().filter_map(error_name).collect();
    errors.dyn_sort();
    errors.dedup();
    Summary { text: list(parts), errors, fetched }
}

fn fetch(world: &World, request: &Request, response: &FetchResponse) -> (Vec<String>, Vec<i16>, Vec<Span>) {
    let (mut parts, mut codes, mut fetched) =
        (Vec::new(), vec![response.error_code.code()], Vec::<Span>::new());
    let requested = if let Request::Fetch(request) = request { &request.topics[..] } else { &[] };
    for topic in &response.topics {
        let requested = requested.iter().filter(|it| {
            it.topic_id == topic.topic_id && (it.topic.0 == topic.topic || !it.topic_id.is_nil())
        });
        for data in &topic.partitions {
            codes.push(data.error_code.code());
            let partition = partition_of(world, &topic.topic, topic.topic_id, data.partition);
            // The first batch can start before the fetch offset.
            let position = requested
                .clone()
                .flat_map(|topic| &topic.partitions)
                .find(|position| position.partition == data.partition);
            let first = fetched.len();
            for batch in BatchIter::new(data.records.concat().into()).map_while(Result::ok) {
                let (epoch, end) = (batch.header.partition_leader_epoch, batch.header.next_offset());
                let start = batch.header.base_offset.max(position.map_or(0, |it| it.fetch_offset));
                match fetched[first..].last_mut() {
                    Some(span) if span.leader_epoch == epoch && span.to == start => span.to = end,
                    _ => fetched.push(Span::new(&partition, start..end, epoch)),
                }
            }
            if let (Some(Span { from, .. }), Some(Span { to, .. })) = (fetched.get(first), fetched.last()) {
                parts.push(match to - from {
                    1 => format!("{partition} offset {from}"),
                    _ => format!("{partition} offsets {from}-{}", to - 1),
                });
            }
        }
    }
    (parts, codes, fetched)
}

/// Returns the most useful values of a successful response.
fn results(world: &World, response: &ResponseKind) -> Vec<String> {
    let mut parts = Vec::new();
    let mut add = |name: &StrBytes, id: Uuid, index: i32, offset: i64| {
        if offset >= 0 {
            parts.push(format!("{} offset {offset}", partition_of(world, name, id, index)));
        }
    };
    match response {
        ResponseKind::Produce(response) => {
            for topic in &response.responses {
                for data in topic.partition_responses.iter().filter(|data| data.error_code == 0) {
                    add(&topic.name, topic.topic_id, data.index, data.base_offset);
                }
            }
        }
        ResponseKind::ListOffsets(response) => {
            for topic in &response.topics {
                for data in &topic.partitions {
                    add(&topic.name, Uuid::nil(), data.partition_index, data.offset);
                }
            }
        }
        ResponseKind::OffsetFetch(response) => {
            for topic in &response.topics {
                for data in &topic.partitions {
                    add(&topic.name, Uuid::nil(), data.partition_index, data.committed_offset);
                }
            }
            for topic in response.groups.iter().flat_map(|group| &group.topics) {
                for data in &topic.partitions {
                    add(&topic.name, topic.topic_id, data.partition_index, data.committed_offset);
                }
            }
        }
        ResponseKind::JoinGroup(response) if response.error_code == 0 => {
            parts.push(format!("generation {}", response.generation_id));
        }
        ResponseKind::InitProducerId(response) if response.error_code == 0 => {
            parts.push(format!("producer id {}, epoch {}", response.producer_id.0, response.producer_epoch));
        }
        _ => {}
    }
    parts
}
