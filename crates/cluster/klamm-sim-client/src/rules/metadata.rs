//! Discovery of partition leaders and coordinators: Metadata and FindCoordinator.

use klamm_common::NodeId;
use klamm_wire::messages::metadata_request::MetadataRequestTopic;
use klamm_wire::messages::{BrokerId, FindCoordinatorRequest, MetadataRequest, ResponseKind, TopicName};
use klamm_wire::{ErrorCode, Request, Response, StrBytes};

use super::{errors, response_kind};

/// The first FindCoordinator version that carries a list of keys (KIP-699).
pub const BATCHED_FIND_COORDINATOR_VERSION: i16 = 4;

/// The kind of a coordinator (`FindCoordinatorRequest.CoordinatorType`).
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum CoordinatorType {
    Group = 0,
    Transaction = 1,
}

/// Builds a Metadata request for these topics.
pub fn request<'a>(topics: impl IntoIterator<Item = &'a StrBytes>, auto_create: bool) -> Request {
    let topic = |name: &StrBytes| MetadataRequestTopic::default().with_name(Some(TopicName(name.clone())));
    let request = MetadataRequest::default()
        .with_allow_auto_topic_creation(auto_create)
        .with_topics(Some(topics.into_iter().map(topic).collect()));
    Request::Metadata(request)
}

/// Returns the leader that a response names, or `None` if the partition has none.
pub fn leader(leader_id: BrokerId) -> Option<NodeId> {
    (leader_id.0 >= 0).then_some(NodeId(leader_id.0))
}

/// Builds a FindCoordinator request for a group id or a transactional id.
pub fn find_coordinator(kind: CoordinatorType, key: StrBytes, version: i16) -> Request {
    let request = FindCoordinatorRequest::default().with_key_type(kind as i8);
    Request::FindCoordinator(if version >= BATCHED_FIND_COORDINATOR_VERSION {
        request.with_coordinator_keys(vec![key])
    } else {
        request.with_key(key)
    })
}

/// Returns the coordinator from a FindCoordinator response of any version.
///
/// # Errors
///
/// Returns the error that the response reports.
pub fn coordinator(response: &Response) -> Result<NodeId, ErrorCode> {
    let Some(ResponseKind::FindCoordinator(body)) = response_kind(response) else {
        return errors::first_error(response).into_result().and(Err(ErrorCode::UnknownServerError));
    };
    let (code, node) = match body.coordinators.first() {
        Some(coordinator) => (coordinator.error_code, coordinator.node_id),
        None => (body.error_code, body.node_id),
    };
    errors::for_code(code).into_result().map(|()| NodeId(node.0))
}
