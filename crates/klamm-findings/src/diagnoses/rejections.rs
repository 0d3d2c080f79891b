//! Diagnoses about requests that were rejected, and did not succeed later.

use std::collections::BTreeMap;
use std::time::Duration;

use klamm_common::trace::phrases::seconds;
use klamm_common::{ConnectionId, TraceKind};
use klamm_wire::api::api_of;
use klamm_wire::messages::ResponseKind;
use klamm_wire::{ErrorCode, Request, Response, StrBytes, Uuid};
use klamm_world::World;

use super::{Case, Diagnosis, Rank, between, note};
use crate::connections::Sent;
use crate::finding::{Finding, FindingKind};
use crate::observer::{Model, Moment, error_of, partition_of};
use crate::text::count;

/// The number of rejections from which a retriable error is more than a step of a normal startup.
const PERSISTENT: usize = 3;
/// The number of rejections from which their interval matters.
const MANY_RETRIES: u32 = 50;
/// An average interval below which a client cannot have a backoff.
const MIN_BACKOFF: Duration = Duration::from_millis(10);
/// The key type of a transactional id in a FindCoordinator request.
const TRANSACTION_KEY: i8 = 1;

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
    streaks: BTreeMap<Key, Streak>,
    /// The streaks without a backoff, including those that ended.
    hurried: BTreeMap<Key, Streak>,
    /// The controller's message for each topic that could not be created automatically.
    not_created: BTreeMap<StrBytes, String>,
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
            | ErrorCode::DuplicateSequenceNumber
            | ErrorCode::ProducerFenced
            | ErrorCode::InvalidProducerEpoch
    )
}

impl Rejections {
    pub(super) fn on_response(&mut self, model: &Model, world: &World, sent: &Sent, response: &Response) {
        // The fault itself is listed, and klamm's own API returns its errors to the test.
        if sent.fault.is_some() || model.connections.external_host(sent.connection).is_none() {
            return;
        }
        for (resource, code, message) in results(world, &sent.request, response) {
            let key = (sent.client.clone(), resource, api_of(&sent.request).name);
            let Some(error) = error_of(code).filter(|error| !is_routine(*error)) else {
                self.streaks.remove(&key);
                continue;
            };
            let (connection, now) = (sent.connection, model.now);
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
                self.not_created.insert(topic.clone(), message.clone());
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
        for (key, streak) in streaks.iter().filter(|(_, streak)| self.is_in_test(streak.last)) {
            let Some((rank, cause, fix)) = self.explain_rejection(key, streak) else { continue };
            let (client, resource, api) = key;
            let times = if streak.count == 1 { String::new() } else { format!(" {} times", streak.count) };
            let message = format!(
                "the {api} request of {client} for {resource} failed{times} with {}",
                streak.error.name()
            );
            let finding =
                about(key, note(FindingKind::RequestRejected, streak.first, &message, &cause, &fix));
            let is_same =
                |(_, other): &Diagnosis| (&other.client, &other.cause) == (&finding.client, &finding.cause);
            if !diagnoses.iter().any(is_same) {
                diagnoses.push((rank, finding.with_count(streak.count)));
            }
        }
        for (key, streak) in hurried.iter().filter(|(_, streak)| self.is_in_test(streak.last)) {
            let (client, resource, api) = key;
            let (requests, time) =
                (count(streak.count, &format!("{api} request")), between(streak.first, streak.last));
            let message = format!("{client} sent {requests} for {resource} in {}", seconds(time));
            let cause = format!("it retries immediately after {}", streak.error.name());
            let finding = note(
                FindingKind::NoBackoff,
                streak.first,
                &message,
                &cause,
                "wait between retries, as retry.backoff.ms does",
            );
            diagnoses.push((Rank::Weak, about(key, finding).with_count(streak.count)));
        }
        diagnoses
    }

    /// Returns the rank, the cause and the fix, or `None` if the rejection was harmless.
    fn explain_rejection(&self, (_, resource, api): &Key, streak: &Streak) -> Option<(Rank, String, String)> {
        let not_created = |topic: &str| self.evidence.rejections.not_created.get(topic.as_bytes());
        let detail = streak.message.as_deref().filter(|message| !message.is_empty());
        let detail =
            detail.or_else(|| streak.error.message()).unwrap_or("no later request succeeded").to_owned();
        let (cause, fix) = match (streak.error, resource) {
            (
                ErrorCode::TopicAuthorizationFailed
                | ErrorCode::GroupAuthorizationFailed
                | ErrorCode::TransactionalIdAuthorizationFailed
                | ErrorCode::ClusterAuthorizationFailed,
                _,
            ) => {
                let principal =
                    self.evidence.clients.principal(streak.connection).unwrap_or("User:ANONYMOUS");
                let (operation, resource) = needed_acl(api, resource);
                (
                    format!("no ACL authorizes {principal} for {resource}"),
                    format!("allow {principal} {operation} on {resource}"),
                )
            }
            (ErrorCode::CoordinatorNotAvailable, Resource::Group(_) | Resource::TransactionalId(_)) => {
                let (topic, key) = match resource {
                    Resource::Group(_) => ("__consumer_offsets", "offsets.topic.replication.factor"),
                    _ => ("__transaction_state", "transaction.state.log.replication.factor"),
                };
                match not_created(topic) {
                    Some(reason) => (
                        format!("{topic} cannot be created: {reason}"),
                        format!("set {key} to at most the number of brokers"),
                    ),
                    None if streak.count >= PERSISTENT => {
                        (detail, format!("keep a replica of {topic} running"))
                    }
                    None => return None,
                }
            }
            (ErrorCode::UnknownTopicOrPartition | ErrorCode::LeaderNotAvailable, Resource::Topic(topic)) => {
                // The rejection of the FindCoordinator request explains a missing internal topic.
                if topic.starts_with("__") || self.model.logs.has_existed_since(topic, self.model.test_start)
                {
                    return None;
                }
                let cause = not_created(topic).map_or_else(
                    || format!("{topic} does not exist"),
                    |it| format!("{topic} cannot be created: {it}"),
                );
                let fix = match self.similar_topic(topic) {
                    Some(other) => format!("check whether {other} was meant, or create the topic"),
                    None => "create the topic before the client uses it".to_owned(),
                };
                // Applications also look for optional topics.
                return Some((
                    if streak.count >= PERSISTENT { Rank::Likely } else { Rank::Possible },
                    cause,
                    fix,
                ));
            }
            (ErrorCode::UnknownTopicOrPartition, Resource::Partition(topic, index)) => {
                let partitions = self.model.logs.of_topic(topic).count();
                if partitions == 0 || usize::try_from(*index).is_ok_and(|index| index < partitions) {
                    return None;
                }
                (
                    format!("{topic} has {}", count(partitions, "partition")),
                    "use a partition that exists, or create the topic with more".to_owned(),
                )
            }
            (ErrorCode::TopicAlreadyExists, _) => {
                let fix = "give each test its own topics, or accept this error when you create one";
                return Some((Rank::Weak, detail, fix.to_owned()));
            }
            (ErrorCode::MessageTooLarge | ErrorCode::RecordListTooLarge, _) => (
                "the record batch is larger than the broker accepts".to_owned(),
                "send smaller records, or increase the topic's max.message.bytes".to_owned(),
            ),
            (ErrorCode::InvalidReplicationFactor, _) => {
                (detail, "use at most as many replicas as there are brokers".to_owned())
            }
            (ErrorCode::IllegalSaslState, _) => (
                "the listener does not use SASL".to_owned(),
                "set the client's security.protocol to PLAINTEXT or SSL".to_owned(),
            ),
            (error, _)
                if (error.is_retriable() || error == ErrorCode::OffsetOutOfRange)
                    && streak.count < PERSISTENT =>
            {
                return None;
            }
            // A client that has moved to another request does not show that it recovered.
            (error, _) if error.is_retriable() => {
                return Some((
                    Rank::Possible,
                    detail,
                    "find out why the error lasts, or wait longer".to_owned(),
                ));
            }
            _ => (
                detail,
                "correct the request or the configuration, and check the result of every call".to_owned(),
            ),
        };
        Some((Rank::Rejected, cause, fix))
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
