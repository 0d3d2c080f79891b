//! FindCoordinator (key 10), versions 0–6. Corresponds to `KafkaApis.handleFindCoordinatorRequest`.
//!
//! * v1 key type, throttle time · v3 flexible · v4 batched keys (KIP-699) · v5
//!   `TRANSACTION_ABORTABLE` (KIP-890)
//! * v6 share groups (KIP-932)
//!
//! Differences from Kafka: the first lookup of a group creates `__consumer_offsets`, of a
//! transactional ID `__transaction_state`, and of a share-partition `__share_group_state`. Kafka
//! responds with `COORDINATOR_NOT_AVAILABLE` and the client retries after its backoff. Here the
//! response waits up to one second for the topic.

use std::time::Duration;

use klamm_common::{Blocker, Ctx, Rejection, RequestContext, Timestamp, TopicPartition, WaitReason};
use klamm_metadata::{AclOperation, Authorizer, ResourceType};
use klamm_wire::messages::find_coordinator_response::Coordinator;
use klamm_wire::messages::{BrokerId, FindCoordinatorRequest, FindCoordinatorResponse, ResponseKind};
use klamm_wire::{ApiKey, ErrorCode, StrBytes};

use crate::components::BrokerComponents;
use crate::controller_link::auto_topic_creation::replication_factor_of;
use crate::handlers::pending_requests::{PendingRequests, Timer};
use crate::services::BrokerServices;
use klamm_coordinator::host::{GROUP_METADATA_TOPIC, SHARE_GROUP_STATE_TOPIC, TRANSACTION_STATE_TOPIC};
use klamm_coordinator::partition_for;
use klamm_coordinator::share_coordinator::key::SharePartitionKey;

/// Key types (`FindCoordinatorRequest.CoordinatorType`).
const GROUP: i8 = 0;
const TRANSACTION: i8 = 1;
const SHARE: i8 = 2;

/// The maximum time that a response waits for the internal topic to be created.
const TOPIC_WAIT: Duration = Duration::from_secs(1);

/// The coordinator's ID, host and port, or the rejection with its message for a batched response.
type Lookup = Result<(BrokerId, StrBytes, i32), Rejection>;

/// Responds from this broker's metadata.
pub(crate) fn handle(
    broker: &mut BrokerComponents,
    pending_requests: &mut PendingRequests,
    ctx: &mut Ctx<'_>,
    rc: RequestContext,
    request: FindCoordinatorRequest,
) {
    if let Some(topic) = topic_of(request.key_type, rc.api_version)
        && broker.services.metadata().partition_count(topic).is_none()
        && may_find_any(&broker.services.authorizer(&rc), &rc, &request)
    {
        broker.services.controller_link.ensure_internal_topic(&broker.services.config, ctx, topic);
        let deadline = ctx.now + TOPIC_WAIT;
        if pending_requests.find_coordinators.is_empty() {
            pending_requests.timers.set(Timer::FindCoordinator, deadline);
        }
        ctx.wait(WaitReason::Controller(ApiKey::CreateTopics));
        pending_requests.find_coordinators.push_back((deadline, rc, request));
        return;
    }
    respond(&broker.services, ctx, &rc, request);
}

impl PendingRequests {
    /// Completes the pending FindCoordinator requests whose internal topic now exists.
    #[inline]
    pub(crate) fn complete_find_coordinators(&mut self, services: &BrokerServices, ctx: &mut Ctx<'_>) {
        if !self.find_coordinators.is_empty() {
            self.complete_ready_find_coordinators(services, ctx);
        }
    }

    fn complete_ready_find_coordinators(&mut self, services: &BrokerServices, ctx: &mut Ctx<'_>) {
        let is_ready = |(_, rc, request): &(Timestamp, RequestContext, FindCoordinatorRequest)| {
            topic_of(request.key_type, rc.api_version)
                .is_none_or(|topic| services.metadata().partition_count(topic).is_some())
        };
        if !self.find_coordinators.iter().any(is_ready) {
            return;
        }
        let (ready, still_pending): (Vec<_>, Vec<_>) =
            std::mem::take(&mut self.find_coordinators).into_iter().partition(is_ready);
        self.find_coordinators = still_pending.into();
        match self.find_coordinators.front() {
            Some((deadline, ..)) => self.timers.set(Timer::FindCoordinator, *deadline),
            None => drop(self.timers.cancel(&Timer::FindCoordinator)),
        }
        for (_, rc, request) in ready {
            respond(services, ctx, &rc, request);
        }
    }

    /// Completes the pending FindCoordinator requests that have timed out.
    pub(crate) fn expire_find_coordinators(&mut self, services: &BrokerServices, ctx: &mut Ctx<'_>) {
        while self.find_coordinators.front().is_some_and(|(deadline, ..)| *deadline <= ctx.now) {
            if let Some((_, rc, request)) = self.find_coordinators.pop_front() {
                respond(services, ctx, &rc, request);
            }
        }
        if let Some((deadline, ..)) = self.find_coordinators.front() {
            self.timers.set(Timer::FindCoordinator, *deadline);
        }
    }
}

fn respond(
    services: &BrokerServices,
    ctx: &mut Ctx<'_>,
    rc: &RequestContext,
    request: FindCoordinatorRequest,
) {
    let (key_type, authorizer) = (request.key_type, &services.authorizer(rc));
    let mut lookup = |key: &str| {
        find(services, rc, authorizer, key_type, key)
            .inspect_err(|rejection| _ = ctx.reject(rc.reply_to, rejection))
    };
    let response = if rc.api_version < 4 {
        unbatched_response(lookup(&request.key))
    } else {
        let coordinators =
            request.coordinator_keys.into_iter().map(|key| batched_entry(lookup(&key)).with_key(key));
        FindCoordinatorResponse::default().with_coordinators(coordinators.collect())
    };
    ctx.reply(rc.reply_to, ResponseKind::FindCoordinator(response));
}

/// Whether the request looks up share coordinators, which only brokers do.
pub(crate) fn is_share_lookup(request: &FindCoordinatorRequest, version: i16) -> bool {
    version >= 6 && request.key_type == SHARE && !request.coordinator_keys.is_empty()
}

/// Whether the principal may look up at least one of the keys. The internal topic is created only
/// in that case.
fn may_find_any(authorizer: &Authorizer, rc: &RequestContext, request: &FindCoordinatorRequest) -> bool {
    let may_find = |key: &str| authorize(authorizer, request.key_type, key).is_ok();
    match rc.api_version {
        ..4 => may_find(&request.key),
        _ => !authorizer.is_enforced() || request.coordinator_keys.iter().any(|key| may_find(key)),
    }
}

/// Checks that the principal may look up `key`.
fn authorize(authorizer: &Authorizer, key_type: i8, key: &str) -> Result<(), Rejection> {
    match key_type {
        GROUP => authorizer.check(AclOperation::Describe, ResourceType::Group, key),
        TRANSACTION => authorizer.check(AclOperation::Describe, ResourceType::TransactionalId, key),
        _ => Ok(()),
    }
}

/// Returns the internal topic whose partition leaders are the coordinators for this key type.
const fn topic_of(key_type: i8, version: i16) -> Option<&'static str> {
    match key_type {
        GROUP => Some(GROUP_METADATA_TOPIC),
        TRANSACTION => Some(TRANSACTION_STATE_TOPIC),
        SHARE if version >= 6 => Some(SHARE_GROUP_STATE_TOPIC),
        _ => None,
    }
}

fn find(
    services: &BrokerServices,
    rc: &RequestContext,
    authorizer: &Authorizer,
    key_type: i8,
    key: &str,
) -> Lookup {
    authorize(authorizer, key_type, key)?;
    let invalid = |reason| Rejection::new(ErrorCode::InvalidRequest, reason);
    let (topic, share_partition) = match key_type {
        GROUP => (GROUP_METADATA_TOPIC, None),
        TRANSACTION => (TRANSACTION_STATE_TOPIC, None),
        SHARE if rc.api_version < 6 => {
            let version = rc.api_version;
            return Err(invalid(format!(
                "finding a share coordinator needs version 6, and the request has {version}"
            )));
        }
        SHARE => match SharePartitionKey::parse(key) {
            Some(parsed) => (SHARE_GROUP_STATE_TOPIC, Some(parsed)),
            None => {
                return Err(invalid(format!("the key {key} does not have the form group:topicId:partition")));
            }
        },
        // In batched responses Kafka sets an error message only for an unsupported key type.
        _ => return Err(invalid(format!("the key type {key_type} is unknown")).with_default_message()),
    };
    let Some(partitions) = services.metadata().partition_count(topic) else {
        return Err(not_created(services, topic));
    };
    let partition = match share_partition {
        Some(parsed) => parsed.coordinator_partition(partitions),
        None => partition_for(key, partitions),
    };
    match services.metadata().leader_endpoint(topic, partition) {
        Some((node, host, port)) => Ok((BrokerId(node.0), host, port)),
        None => Err(no_coordinator(topic, partition, key)),
    }
}

/// Returns `COORDINATOR_NOT_AVAILABLE` for a key whose partition of an internal topic has no
/// leader.
#[cold]
pub(crate) fn no_coordinator(topic: &'static str, partition: i32, key: &str) -> Rejection {
    let name = TopicPartition::new(StrBytes::from_static_str(topic), partition);
    let reason = format!("the coordinator of {key} is the leader of {name}, which has no available leader");
    Rejection::new(ErrorCode::CoordinatorNotAvailable, reason).blocked_by(Blocker::Partition(name))
}

/// Returns `COORDINATOR_NOT_AVAILABLE` for an internal topic that does not exist.
#[cold]
fn not_created(services: &BrokerServices, topic: &'static str) -> Rejection {
    let error = ErrorCode::CoordinatorNotAvailable;
    let name = StrBytes::from_static_str(topic);
    let rejection = services.controller_link.auto_topics.not_created_yet(&name, error);
    match replication_factor_of(&services.config, services.image(), topic) {
        Some((setting, factor)) => {
            rejection.in_context(format_args!("coordinators need the topic {topic}, with {setting}={factor}"))
        }
        None => rejection,
    }
}

fn unbatched_response(found: Lookup) -> FindCoordinatorResponse {
    match found {
        Ok((node, host, port)) => FindCoordinatorResponse::default()
            .with_node_id(node)
            .with_host(host)
            .with_port(port)
            .with_error_message(Some(StrBytes::from_static_str("NONE"))),
        Err(rejection) => FindCoordinatorResponse::default()
            .with_node_id(BrokerId(-1))
            .with_port(-1)
            .with_error_code(rejection.code.code())
            .with_error_message(rejection.with_default_message().message()),
    }
}

fn batched_entry(found: Lookup) -> Coordinator {
    match found {
        Ok((node, host, port)) => Coordinator::default().with_node_id(node).with_host(host).with_port(port),
        Err(rejection) => Coordinator::default()
            .with_node_id(BrokerId(-1))
            .with_port(-1)
            .with_error_code(rejection.code.code())
            .with_error_message(Some(rejection.message().unwrap_or_default())),
    }
}
