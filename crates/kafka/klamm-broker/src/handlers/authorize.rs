//! Authorization checks that apply to a request as a whole (`KafkaApis`).
//!
//! Checks for individual topics, groups or transactions are in each request's handler.

use klamm_common::RequestContext;
use klamm_metadata::{AclOperation, Authorizer, ResourceType};
use klamm_wire::messages::TopicName;
use klamm_wire::{ErrorCode, Request};

use super::group::{consumer_group_heartbeat, find_coordinator, streams_group_heartbeat};
use super::share;
use crate::auth_helper::can_describe_topic;
use crate::services::BrokerServices;

/// Returns the authorization error for the request as a whole, or `None` if it is authorized.
pub(super) fn authorize_request(
    services: &BrokerServices,
    rc: &RequestContext,
    request: &Request,
) -> Option<ErrorCode> {
    use AclOperation::{Alter, ClusterAction, Delete, Describe, DescribeConfigs, Read};
    let authorizer = &services.authorizer(rc);
    if !authorizer.is_enforced() {
        return None;
    }
    match request {
        // Version 0 accesses offsets in ZooKeeper, which do not exist here.
        Request::OffsetCommit(_) | Request::OffsetFetch(_) if rc.api_version == 0 => None,
        Request::OffsetCommit(r) => group(authorizer, Read, &r.group_id),
        // Newer versions batch several groups.
        Request::OffsetFetch(r) if rc.api_version < 8 => group(authorizer, Describe, &r.group_id),
        Request::OffsetDelete(r) => group(authorizer, Delete, &r.group_id),
        Request::JoinGroup(r) => group(authorizer, Read, &r.group_id),
        // A request without its protocol is invalid regardless of the principal.
        Request::SyncGroup(r)
            if rc.api_version < 5 || r.protocol_type.is_some() && r.protocol_name.is_some() =>
        {
            group(authorizer, Read, &r.group_id)
        }
        Request::Heartbeat(r) => group(authorizer, Read, &r.group_id),
        Request::LeaveGroup(r) => group(authorizer, Read, &r.group_id),
        Request::ConsumerGroupHeartbeat(r) if consumer_group_heartbeat::is_enabled(services) => {
            let topics = r.subscribed_topic_names.as_deref().unwrap_or_default();
            group(authorizer, Read, &r.group_id).or_else(|| subscription(authorizer, topics))
        }
        Request::StreamsGroupHeartbeat(r) if streams_group_heartbeat::is_enabled(services) => {
            group(authorizer, Read, &r.group_id)
        }
        Request::StreamsGroupTopologyDescriptionUpdate(r)
            if streams_group_heartbeat::is_enabled(services) =>
        {
            group(authorizer, Read, &r.group_id)
        }
        Request::FindCoordinator(r) if find_coordinator::is_share_lookup(r, rc.api_version) => {
            cluster(authorizer, ClusterAction)
        }

        Request::ShareGroupHeartbeat(r) if share::enabled(services) => {
            let topics = r.subscribed_topic_names.as_deref().unwrap_or_default();
            let topics = if share::is_member_id_valid(&r.member_id) { topics } else { &[] };
            group(authorizer, Read, &r.group_id).or_else(|| subscription(authorizer, topics))
        }
        Request::ShareFetch(r) if share::enabled(services) => group(authorizer, Read, r.group_id.as_ref()?),
        Request::ShareAcknowledge(r) if share::enabled(services) => {
            group(authorizer, Read, r.group_id.as_ref()?)
        }
        Request::AlterShareGroupOffsets(r) if share::enabled(services) => {
            group(authorizer, Read, &r.group_id)
        }
        Request::DeleteShareGroupOffsets(r) if share::enabled(services) => {
            group(authorizer, Delete, &r.group_id)
        }

        Request::InitProducerId(r) => match &r.transactional_id {
            Some(id) => transaction(authorizer, id),
            None => {
                let allowed = authorizer.allows_cluster(AclOperation::IdempotentWrite)
                    || authorizer.allows_by_resource_type(AclOperation::Write, ResourceType::Topic);
                (!allowed).then_some(ErrorCode::ClusterAuthorizationFailed)
            }
        },
        // Newer versions are sent by brokers.
        Request::AddPartitionsToTxn(r) if rc.api_version <= 3 => {
            transaction(authorizer, &r.v3_and_below_transactional_id)
        }
        Request::AddPartitionsToTxn(_) => cluster(authorizer, ClusterAction),
        Request::AddOffsetsToTxn(r) => {
            transaction(authorizer, &r.transactional_id).or_else(|| group(authorizer, Read, &r.group_id))
        }
        Request::TxnOffsetCommit(r) => {
            transaction(authorizer, &r.transactional_id).or_else(|| group(authorizer, Read, &r.group_id))
        }
        Request::EndTxn(r) => transaction(authorizer, &r.transactional_id),
        Request::WriteTxnMarkers(_) if authorizer.allows_cluster(Alter) => None,
        Request::WriteTxnMarkers(_) => cluster(authorizer, ClusterAction),

        Request::AlterReplicaLogDirs(_) => cluster(authorizer, Alter),
        Request::DescribeLogDirs(_) | Request::DescribeUserScramCredentials(_) => {
            cluster(authorizer, Describe)
        }
        Request::DescribeClientQuotas(_) | Request::ListConfigResources(_) => {
            cluster(authorizer, DescribeConfigs)
        }
        _ => None,
    }
}

fn cluster(authorizer: &Authorizer, operation: AclOperation) -> Option<ErrorCode> {
    (!authorizer.allows_cluster(operation)).then_some(ErrorCode::ClusterAuthorizationFailed)
}

fn group(authorizer: &Authorizer, operation: AclOperation, group: &str) -> Option<ErrorCode> {
    (!authorizer.allows(operation, ResourceType::Group, group)).then_some(ErrorCode::GroupAuthorizationFailed)
}

fn transaction(authorizer: &Authorizer, id: &str) -> Option<ErrorCode> {
    let allowed = authorizer.allows(AclOperation::Write, ResourceType::TransactionalId, id);
    (!allowed).then_some(ErrorCode::TransactionalIdAuthorizationFailed)
}

/// Checks that the principal may describe every subscribed topic.
fn subscription(authorizer: &Authorizer, topics: &[TopicName]) -> Option<ErrorCode> {
    let allowed = topics.iter().all(|topic| can_describe_topic(authorizer, topic));
    (!allowed).then_some(ErrorCode::TopicAuthorizationFailed)
}
