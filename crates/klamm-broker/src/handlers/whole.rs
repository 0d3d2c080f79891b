//! Authorization checks that apply to a request as a whole (`KafkaApis`).
//!
//! Checks for individual topics, groups or transactions are in each request's handler.

use klamm_metadata::{AclOperation, Authorizer, ResourceType};
use klamm_node::RequestContext;
use klamm_wire::messages::TopicName;
use klamm_wire::{ErrorCode, Request};

use super::group::{consumer_group_heartbeat, find_coordinator, streams_group_heartbeat};
use super::share;
use crate::base::Base;
use crate::rights::sees_topic;

/// Returns the authorization error for the request as a whole, or `None` if it is authorized.
pub(super) fn refusal(base: &Base, rc: &RequestContext, request: &Request) -> Option<ErrorCode> {
    use AclOperation::{Alter, ClusterAction, Delete, Describe, DescribeConfigs, Read};
    let rights = &base.authorizer(rc);
    if !rights.is_on() {
        return None;
    }
    match request {
        // Version 0 accesses offsets in ZooKeeper, which do not exist here.
        Request::OffsetCommit(_) | Request::OffsetFetch(_) if rc.api_version == 0 => None,
        Request::OffsetCommit(r) => group(rights, Read, &r.group_id),
        // Newer versions batch several groups.
        Request::OffsetFetch(r) if rc.api_version < 8 => group(rights, Describe, &r.group_id),
        Request::OffsetDelete(r) => group(rights, Delete, &r.group_id),
        Request::JoinGroup(r) => group(rights, Read, &r.group_id),
        // A request without its protocol is invalid regardless of the principal.
        Request::SyncGroup(r)
            if rc.api_version < 5 || r.protocol_type.is_some() && r.protocol_name.is_some() =>
        {
            group(rights, Read, &r.group_id)
        }
        Request::Heartbeat(r) => group(rights, Read, &r.group_id),
        Request::LeaveGroup(r) => group(rights, Read, &r.group_id),
        Request::ConsumerGroupHeartbeat(r) if consumer_group_heartbeat::is_enabled(base) => {
            let topics = r.subscribed_topic_names.as_deref().unwrap_or_default();
            group(rights, Read, &r.group_id).or_else(|| subscription(rights, topics))
        }
        Request::StreamsGroupHeartbeat(r) if streams_group_heartbeat::is_enabled(base) => {
            group(rights, Read, &r.group_id)
        }
        Request::StreamsGroupTopologyDescriptionUpdate(r) if streams_group_heartbeat::is_enabled(base) => {
            group(rights, Read, &r.group_id)
        }
        Request::FindCoordinator(r) if find_coordinator::is_about_shares(r, rc.api_version) => {
            cluster(rights, ClusterAction)
        }

        Request::ShareGroupHeartbeat(r) if share::enabled(base) => {
            let topics = r.subscribed_topic_names.as_deref().unwrap_or_default();
            let topics = if share::is_member_id(&r.member_id) { topics } else { &[] };
            group(rights, Read, &r.group_id).or_else(|| subscription(rights, topics))
        }
        Request::ShareFetch(r) if share::enabled(base) => group(rights, Read, r.group_id.as_ref()?),
        Request::ShareAcknowledge(r) if share::enabled(base) => group(rights, Read, r.group_id.as_ref()?),
        Request::AlterShareGroupOffsets(r) if share::enabled(base) => group(rights, Read, &r.group_id),
        Request::DeleteShareGroupOffsets(r) if share::enabled(base) => group(rights, Delete, &r.group_id),

        Request::InitProducerId(r) => match &r.transactional_id {
            Some(id) => transaction(rights, id),
            None => {
                let may = rights.allows_cluster(AclOperation::IdempotentWrite)
                    || rights.allows_some(AclOperation::Write, ResourceType::Topic);
                (!may).then_some(ErrorCode::ClusterAuthorizationFailed)
            }
        },
        // Newer versions are sent by brokers.
        Request::AddPartitionsToTxn(r) if rc.api_version <= 3 => {
            transaction(rights, &r.v3_and_below_transactional_id)
        }
        Request::AddPartitionsToTxn(_) => cluster(rights, ClusterAction),
        Request::AddOffsetsToTxn(r) => {
            transaction(rights, &r.transactional_id).or_else(|| group(rights, Read, &r.group_id))
        }
        Request::TxnOffsetCommit(r) => {
            transaction(rights, &r.transactional_id).or_else(|| group(rights, Read, &r.group_id))
        }
        Request::EndTxn(r) => transaction(rights, &r.transactional_id),
        Request::WriteTxnMarkers(_) if rights.allows_cluster(Alter) => None,
        Request::WriteTxnMarkers(_) => cluster(rights, ClusterAction),

        Request::AlterReplicaLogDirs(_) => cluster(rights, Alter),
        Request::DescribeLogDirs(_) | Request::DescribeUserScramCredentials(_) => cluster(rights, Describe),
        Request::DescribeClientQuotas(_) | Request::ListConfigResources(_) => {
            cluster(rights, DescribeConfigs)
        }
        _ => None,
    }
}

fn cluster(rights: &Authorizer, operation: AclOperation) -> Option<ErrorCode> {
    (!rights.allows_cluster(operation)).then_some(ErrorCode::ClusterAuthorizationFailed)
}

fn group(rights: &Authorizer, operation: AclOperation, group: &str) -> Option<ErrorCode> {
    (!rights.allows(operation, ResourceType::Group, group)).then_some(ErrorCode::GroupAuthorizationFailed)
}

fn transaction(rights: &Authorizer, id: &str) -> Option<ErrorCode> {
    let may = rights.allows(AclOperation::Write, ResourceType::TransactionalId, id);
    (!may).then_some(ErrorCode::TransactionalIdAuthorizationFailed)
}

/// Checks that the principal may describe every subscribed topic.
fn subscription(rights: &Authorizer, topics: &[TopicName]) -> Option<ErrorCode> {
    let may = topics.iter().all(|topic| sees_topic(rights, topic));
    (!may).then_some(ErrorCode::TopicAuthorizationFailed)
}
