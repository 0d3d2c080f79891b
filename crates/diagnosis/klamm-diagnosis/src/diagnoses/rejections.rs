//! Diagnoses about requests that were rejected, and did not succeed later.

use std::time::Duration;

use klamm_common::is_internal_topic;
use klamm_common::trace::phrases::seconds;
use klamm_common::{ConnectionId, TopicPartition, TraceKind};
use klamm_sorted::{SortedMap, SortedSet};
use klamm_wire::api::api_of;
use klamm_wire::messages::ResponseKind;
use klamm_wire::{ErrorCode, Request, Response, StrBytes, Uuid};
use klamm_world::World;

use super::{Case, Diagnosis, Rank, between, note};
use crate::finding::{Finding, FindingKind};
use crate::fix::Fix;
use crate::observer::{Model, error_of, partition_of};
use crate::producers::Attempt;
use crate::text::count;
use klamm_history::Moment;
use klamm_history::Sent;

/// The number of rejections from which a retriable error is more than a step of a normal startup.
const PERSISTENT: usize = 3;
/// The number of rejections from which their interval matters.
const MANY_RETRIES: u32 = 50;
/// An average interval below which a client cannot have a backoff.
const MIN_BACKOFF: Duration = Duration::from_millis(10);
/// The key type of a transactional id in a FindCoordinator request.
const TRANSACTION_KEY: i8 = 1;
/// The nonexistent topic with which `klamm doctor` checks its permissions.
const DOCTOR_PROBE: &str = "klamm-doctor-authorization-probe";

/// What a request is about.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
enum Resource {
    Topic(StrBytes),
    Partition(StrBytes, i32),
    Group(StrBytes),
    TransactionalId(StrBytes),
    Cluster,
}

impl Resource {
    const fn topic(&self) -> Option<&StrBytes> {
        match self {
            Self::Topic(topic) | Self::Partition(topic, _) => Some(topic),
            _ => None,
        }
    }
}

impl std::fmt::Display for Resource {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self {
            Self::Topic(topic) => write!(f, "topic {topic}"),
            // A request can name a topic by an id that the cluster no longer has.
            Self::Partition(topic, index) if topic.is_empty() => {
                write!(f, "partition {index} of an unknown topic")
            }
            Self::Partition(topic, index) => write!(f, "{topic}-{index}"),
            Self::Group(group) => write!(f, "group {group}"),
            Self::TransactionalId(id) => write!(f, "transactional id {id}"),
            Self::Cluster => f.write_str("the cluster"),
        }
    }
}

/// The rejections of one kind of request since it last succeeded.
#[derive(Debug, Clone)]
struct Streak {
    error: ErrorCode,
    message: Option<StrBytes>,
    connection: ConnectionId,
    first: Moment,
    last: Moment,
    count: usize,
}

impl Streak {
    fn lacks_backoff(&self) -> bool {
        let retries = u32::try_from(self.count).unwrap_or(u32::MAX);
        retries >= MANY_RETRIES && between(self.first, self.last) < MIN_BACKOFF * retries
    }
}

/// The client, the resource and the API.
type Key = (StrBytes, Resource, &'static str);

#[derive(Debug, Default)]
pub(super) struct Rejections {
    streaks: SortedMap<Key, Streak>,
    /// The streaks without a backoff, including those that ended.
    hurried: SortedMap<Key, Streak>,
    /// The topics that could not be created automatically.
    not_created: SortedMap<StrBytes, NotCreated>,
}

/// The controller's reason for not creating a topic.
#[derive(Debug)]
struct NotCreated {
    /// The name of the error code.
    error: &'static str,
    message: String,
}

/// Returns the resources in a response, with their error codes and messages.
fn results(world: &World, request: &Request, response: &Response) -> Vec<(Resource, i16, Option<StrBytes>)> {
    let mut all = Vec::new();
    let mut add = |resource, code, message: Option<&StrBytes>| all.push((resource, code, message.cloned()));
    let partition =
        |name: &StrBytes, id, index| Resource::Partition(partition_of(world, name, id, index).topic, index);
    let response = match response {
        Response::Other(response) => &**response,
        Response::Fetch(response) => {
            for (topic, data) in response
                .topics
                .iter()
                .flat_map(|topic| topic.partitions.iter().map(move |data| (topic, data)))
            {
                add(partition(&topic.topic, topic.topic_id, data.partition), data.error_code.code(), None);
            }
            return all;
        }
    };
    match (request, response) {
        (_, ResponseKind::Metadata(response)) => {
            for (name, code) in
                response.topics.iter().filter_map(|topic| Some((topic.name.clone()?, topic.error_code)))
            {
                add(Resource::Topic(name.0), code, None);
            }
        }
        (_, ResponseKind::Produce(response)) => {
            for topic in &response.responses {
                for data in &topic.partition_responses {
                    add(
                        partition(&topic.name, topic.topic_id, data.index),
                        data.error_code,
                        data.error_message.as_ref(),
                    );
                }
            }
        }
        (_, ResponseKind::ListOffsets(response)) => {
            for topic in &response.topics {
                for data in &topic.partitions {
                    add(partition(&topic.name, Uuid::nil(), data.partition_index), data.error_code, None);
                }
            }
        }
        (_, ResponseKind::CreateTopics(response)) => {
            for topic in &response.topics {
                add(Resource::Topic(topic.name.0.clone()), topic.error_code, topic.error_message.as_ref());
            }
        }
        (_, ResponseKind::CreatePartitions(response)) => {
            for topic in &response.results {
                add(Resource::Topic(topic.name.0.clone()), topic.error_code, topic.error_message.as_ref());
            }
        }
        (Request::FindCoordinator(request), ResponseKind::FindCoordinator(response)) => {
            let of =
                if request.key_type == TRANSACTION_KEY { Resource::TransactionalId } else { Resource::Group };
            if response.coordinators.is_empty() {
                add(of(request.key.clone()), response.error_code, None);
            }
            response.coordinators.iter().for_each(|found| add(of(found.key.clone()), found.error_code, None));
        }
        (Request::JoinGroup(request), ResponseKind::JoinGroup(response)) => {
            add(Resource::Group(request.group_id.0.clone()), response.error_code, None);
        }
        (Request::ConsumerGroupHeartbeat(request), ResponseKind::ConsumerGroupHeartbeat(response)) => {
            add(
                Resource::Group(request.group_id.0.clone()),
                response.error_code,
                response.error_message.as_ref(),
            );
        }
        (Request::InitProducerId(request), ResponseKind::InitProducerId(response)) => {
            let id = request.transactional_id.clone();
            add(
                id.map_or(Resource::Cluster, |id| Resource::TransactionalId(id.0)),
                response.error_code,
                None,
            );
        }
        (_, ResponseKind::SaslHandshake(response))
            if error_of(response.error_code) == Some(ErrorCode::IllegalSaslState) =>
        {
            add(Resource::Cluster, response.error_code, None);
        }
        _ => {}
    }
    all
}

/// Returns whether an error is a normal step of a protocol, or has findings of its own.
const fn is_routine(error: ErrorCode) -> bool {
    matches!(
        error,
        ErrorCode::MemberIdRequired
            | ErrorCode::RebalanceInProgress
            | ErrorCode::UnknownMemberId
            | ErrorCode::FencedMemberEpoch
            | ErrorCode::FencedInstanceId
            | ErrorCode::DuplicateSequenceNumber
            | ErrorCode::ProducerFenced
            | ErrorCode::InvalidProducerEpoch
    )
}

impl Rejections {
    pub(super) fn on_response(&mut self, model: &Model, world: &World, sent: &Sent, response: &Response) {
        // The fault itself is listed, and klamm's own API returns its errors to the test.
        if sent.fault.is_some() || model.external_host(sent.connection).is_none() {
            return;
        }
        for (resource, code, message) in results(world, &sent.request, response) {
            if resource.topic().is_some_and(|topic| &**topic == DOCTOR_PROBE) {
                continue;
            }
            let key = (sent.client.clone(), resource, api_of(&sent.request).name);
            let Some(error) = error_of(code).filter(|error| !is_routine(*error)) else {
                self.streaks.remove(&key);
                continue;
            };
            let (connection, now) = (sent.connection, model.now());
            let new = Streak { error, message, connection, first: now, last: now, count: 0 };
            let streak = self.streaks.entry(key.clone()).or_insert_with(|| new.clone());
            let (first, count) =
                if streak.error == error { (streak.first, streak.count + 1) } else { (now, 1) };
            *streak = Streak { first, count, ..new };
            if streak.lacks_backoff() {
                self.hurried.insert(key, streak.clone());
            }
        }
    }

    pub(super) fn on_event(&mut self, event: &TraceKind) {
        match event {
            TraceKind::TopicNotCreated { topic, error, message }
                if *error != ErrorCode::TopicAlreadyExists.name() =>
            {
                self.not_created.insert(topic.clone(), NotCreated { error, message: message.clone() });
            }
            TraceKind::TopicCreated { topic, .. } => drop(self.not_created.remove(topic)),
            _ => {}
        }
    }
}

impl Case<'_> {
    pub(super) fn rejection_diagnoses(&self) -> Vec<Diagnosis> {
        let Rejections { streaks, hurried, .. } = &self.evidence.rejections;
        let mut diagnoses: Vec<Diagnosis> = Vec::new();
        // A client gets one diagnosis for each cause and error.
        let mut reported: SortedSet<(&StrBytes, String, i16)> = SortedSet::new();
        for (key, streak) in streaks.iter().filter(|(_, streak)| self.is_in_test(streak.last)) {
            let Some((rank, cause, fix)) = self.explain_rejection(key, streak) else { continue };
            let (client, resource, api) = key;
            let times = if streak.count == 1 { String::new() } else { format!(" {} times", streak.count) };
            let message = format!(
                "the {api} request of {client} for {resource} failed{times} with {}",
                streak.error.name()
            );
            let mut finding =
                about(key, note(FindingKind::RequestRejected, streak.first, &message, &cause, fix));
            finding.cause.take_if(|cause| cause.is_empty());
            if reported.insert((client, cause, streak.error.code())) {
                diagnoses.push((rank, finding.with_count(streak.count)));
            }
        }
        for (key, streak) in hurried.iter().filter(|(_, streak)| self.is_in_test(streak.last)) {
            let (client, resource, api) = key;
            let (requests, time) =
                (count(streak.count, &format!("{api} request")), between(streak.first, streak.last));
            let message = format!("{client} sent {requests} for {resource} in {}", seconds(time));
            let cause = format!("it retries immediately after {}", streak.error.name());
            let finding = note(FindingKind::NoBackoff, streak.first, &message, &cause, None);
            diagnoses.push((Rank::Weak, about(key, finding).with_count(streak.count)));
        }
        diagnoses
    }

    /// Returns the rank, the cause and the fix, or `None` if the rejection was harmless. The cause
    /// is empty if nothing is known beyond the error.
    fn explain_rejection(&self, key: &Key, streak: &Streak) -> Option<(Rank, String, Option<Fix>)> {
        let (client, resource, api) = key;
        let not_created = |topic: &str| self.evidence.rejections.not_created.get(topic.as_bytes());
        let detail = streak.message.as_deref().filter(|message| !message.is_empty());
        let detail = detail.or_else(|| streak.error.message()).unwrap_or_default().to_owned();
        let (cause, fix) = match (streak.error, resource) {
            (
                ErrorCode::TopicAuthorizationFailed
                | ErrorCode::GroupAuthorizationFailed
                | ErrorCode::TransactionalIdAuthorizationFailed
                | ErrorCode::ClusterAuthorizationFailed,
                _,
            ) => {
                let principal =
                    self.evidence.clients.principal(streak.connection).unwrap_or("the client's principal");
                let (operation, resource) = needed_acl(api, resource);
                (format!("the ACLs do not allow {principal} {operation} on {resource}"), Some(Fix::Acl))
            }
            (ErrorCode::CoordinatorNotAvailable, Resource::Group(_) | Resource::TransactionalId(_)) => {
                let (topic, replication_fix, segment_fix) = match resource {
                    Resource::Group(_) => {
                        ("__consumer_offsets", Fix::OffsetsReplicationFactor, Fix::OffsetsSegmentBytes)
                    }
                    _ => (
                        "__transaction_state",
                        Fix::TransactionsReplicationFactor,
                        Fix::TransactionsSegmentBytes,
                    ),
                };
                match not_created(topic) {
                    Some(NotCreated { error, message }) => {
                        let fix = if *error == ErrorCode::InvalidReplicationFactor.name() {
                            // After a fault, the cluster may have enough brokers, with some down.
                            (!self.model.has_faults()).then_some(replication_fix)
                        } else {
                            // Of the topic's configs, only `segment.bytes` has a stricter limit
                            // than the broker setting from which it is copied.
                            (*error == ErrorCode::InvalidConfig.name()).then_some(segment_fix)
                        };
                        (format!("{topic} cannot be created: {message}"), fix)
                    }
                    None if streak.count >= PERSISTENT => (detail, None),
                    None => return None,
                }
            }
            (ErrorCode::UnknownTopicOrPartition | ErrorCode::LeaderNotAvailable, Resource::Topic(topic)) => {
                // The rejection of the FindCoordinator request explains a missing internal topic.
                if is_internal_topic(topic) || self.model.logs.has_existed_since(topic, self.model.test_start)
                {
                    return None;
                }
                let (cause, fix) = match (not_created(topic), self.similar_topic(topic)) {
                    (Some(reason), _) => (format!("{topic} cannot be created: {}", reason.message), None),
                    (None, Some(other)) => {
                        (format!("{topic} does not exist, but {other} does"), Some(Fix::CorrectOrCreateTopic))
                    }
                    (None, None) => (format!("{topic} does not exist"), Some(Fix::CreateTopic)),
                };
                // Applications also look for optional topics.
                let rank = match (self.has_deliveries(), streak.count >= PERSISTENT) {
                    (false, _) => Rank::Rejected,
                    (true, true) => Rank::Possible,
                    (true, false) => Rank::Weak,
                };
                return Some((rank, cause, fix));
            }
            (ErrorCode::UnknownTopicOrPartition, Resource::Partition(topic, index)) => {
                let partitions = self.model.logs.of_topic(topic).count();
                if partitions == 0 || usize::try_from(*index).is_ok_and(|index| index < partitions) {
                    return None;
                }
                (format!("{topic} has {}", count(partitions, "partition")), Some(Fix::ExistingPartition))
            }
            (ErrorCode::OutOfOrderSequenceNumber, Resource::Partition(topic, index)) => {
                let gap = self.sequence_gap(client, &TopicPartition::new(topic.clone(), *index));
                (gap.unwrap_or(detail), Some(Fix::ReplaceProducer))
            }
            (ErrorCode::TopicAlreadyExists, _) => return Some((Rank::Weak, detail, None)),
            (ErrorCode::MessageTooLarge, _) => {
                ("the record batch is larger than the broker accepts".to_owned(), Some(Fix::RecordSize))
            }
            (ErrorCode::InvalidReplicationFactor, _) => {
                (detail, (!self.model.has_faults()).then_some(Fix::ReplicationFactor))
            }
            (ErrorCode::IllegalSaslState, _) => {
                ("the listener does not use SASL".to_owned(), Some(Fix::SecurityProtocol))
            }
            (error, _)
                if (error.is_retriable() || error == ErrorCode::OffsetOutOfRange)
                    && streak.count < PERSISTENT =>
            {
                return None;
            }
            // A client that has moved to another request does not show that it recovered.
            (error, _) if error.is_retriable() && *api != "Produce" => {
                return Some((Rank::Possible, detail, None));
            }
            _ => (detail, None),
        };
        Some((Rank::Rejected, cause, fix))
    }

    /// Describes the sequence number of a client's last batch for a partition, and the expected
    /// one.
    fn sequence_gap(&self, client: &StrBytes, partition: &TopicPartition) -> Option<String> {
        let attempts = self.producers.attempts().iter();
        let attempts =
            attempts.filter(|attempt| attempt.client == *client && attempt.partition == *partition);
        let is_rejected = |attempt: &&Attempt| attempt.error() == Some(ErrorCode::OutOfOrderSequenceNumber);
        let rejected = attempts.clone().rfind(is_rejected)?.header.as_ref()?;
        let mut written = attempts
            .filter(|attempt| !attempt.appended.is_empty())
            .filter_map(|attempt| attempt.header.as_ref());
        let previous = written.rfind(|header| header.producer_id == rejected.producer_id)?;
        let is_same_epoch = previous.producer_epoch == rejected.producer_epoch;
        let expected =
            if is_same_epoch { previous.base_sequence.checked_add(previous.records_count)? } else { 0 };
        let received = rejected.base_sequence;
        (received > expected).then(|| {
            format!(
                "the broker expected sequence number {expected}, but received {received}: the producer gave up a batch in \
                 between, and its later batches fail too"
            )
        })
    }
}

/// Returns the operation that a request needs, and the resource that the ACL must name.
fn needed_acl(api: &str, resource: &Resource) -> (&'static str, Resource) {
    let operation = match (api, resource) {
        ("Produce", _) | (_, Resource::TransactionalId(_)) => "Write",
        ("Fetch", _) | (_, Resource::Group(_)) => "Read",
        ("CreateTopics", _) => "Create",
        ("CreatePartitions", _) => "Alter",
        (_, Resource::Cluster) => "IdempotentWrite",
        _ => "Read or Write",
    };
    (operation, resource.topic().cloned().map_or_else(|| resource.clone(), Resource::Topic))
}

fn about((client, resource, _): &Key, finding: Finding) -> Finding {
    let mut finding = finding.with_client(client);
    finding.topic = resource.topic().map(ToString::to_string);
    match resource {
        Resource::Partition(_, index) => finding.partition = Some(*index),
        Resource::Group(group) => finding.group = Some(group.to_string()),
        Resource::TransactionalId(id) => finding.transactional_id = Some(id.to_string()),
        Resource::Topic(_) | Resource::Cluster => {}
    }
    finding
}
