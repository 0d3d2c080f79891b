//! Authorization checks that apply to a request as a whole (`KafkaApis`).
//!
//! Checks for individual topics, groups or transactions are in each request's handler.

use klamm_common::{Rejection, RequestContext};
use klamm_metadata::{AclOperation, Authorizer, ResourceType};
use klamm_wire::Request;
use klamm_wire::messages::TopicName;

use super::group::{consumer_group_heartbeat, find_coordinator, streams_group_heartbeat};
use super::share;
use crate::services::BrokerServices;

/// Checks that the principal may send the request as a whole.
pub(super) fn authorize_request(
    services: &BrokerServices,
    rc: &RequestContext,
    request: &Request,
) -> Result<(), Rejection> {
    use AclOperation::{Alter, ClusterAction, Delete, Describe, DescribeConfigs, Read};
    let authorizer = &services.authorizer(rc);
    if !authorizer.is_enforced() {
        return Ok(());
    }
    match request {
        // Version 0 accesses offsets in ZooKeeper, which do not exist here.
        Request::OffsetCommit(_) | Request::OffsetFetch(_) if rc.api_version == 0 => Ok(()),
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
            group(authorizer, Read, &r.group_id).and_then(|()| subscription(authorizer, topics))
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
            authorizer.check_cluster(ClusterAction)
        }

        Request::ShareGroupHeartbeat(r) if share::enabled(services) => {
            let topics = r.subscribed_topic_names.as_deref().unwrap_or_default();
            let topics = if share::is_member_id_valid(&r.member_id) { topics } else { &[] };
            group(authorizer, Read, &r.group_id).and_then(|()| subscription(authorizer, topics))
        }
        Request::ShareFetch(r) if share::enabled(services) => {
            r.group_id.as_ref().map_or(Ok(()), |id| group(authorizer, Read, id))
        }
        Request::ShareAcknowledge(r) if share::enabled(services) => {
            r.group_id.as_ref().map_or(Ok(()), |id| group(authorizer, Read, id))
        }
        Request::AlterShareGroupOffsets(r) if share::enabled(services) => {
            group(authorizer, Read, &r.group_id)
        }
        Request::DeleteShareGroupOffsets(r) if share::enabled(services) => {
            group(authorizer, Delete, &r.group_id)
        }

        Request::InitProducerId(r) => match &r.transactional_id {
            Some(id) => transaction(authorizer, id),
            None if authorizer.allows_by_resource_type(AclOperation::Write, ResourceType::Topic) => Ok(()),
            None => authorizer.check_cluster(AclOperation::IdempotentWrite).map_err(|rejection| {
                rejection.in_context(format_args!("{} may not write to any topic", rc.principal()))
            }),
        },
        // Newer versions are sent by brokers.
        Request::AddPartitionsToTxn(r) if rc.api_version <= 3 => {
            transaction(authorizer, &r.v3_and_below_transactional_id)
        }
        Request::AddPartitionsToTxn(_) => authorizer.check_cluster(ClusterAction),
        Request::AddOffsetsToTxn(r) => {
            transaction(authorizer, &r.transactional_id).and_then(|()| group(authorizer, Read, &r.group_id))
        }
        Request::TxnOffsetCommit(r) => {
            transaction(authorizer, &r.transactional_id).and_then(|()| group(authorizer, Read, &r.group_id))
        }
        Request::EndTxn(r) => transaction(authorizer, &r.transactional_id),
        Request::WriteTxnMarkers(_) if authorizer.allows_cluster(Alter) => Ok(()),
        Request::WriteTxnMarkers(_) => authorizer.check_cluster(ClusterAction),

        Request::AlterReplicaLogDirs(_) => authorizer.check_cluster(Alter),
        Request::DescribeLogDirs(_) | Request::DescribeUserScramCredentials(_) => {
            authorizer.check_cluster(Describe)
        }
        Request::DescribeClientQuotas(_) | Request::ListConfigResources(_) => {
            authorizer.check_cluster(DescribeConfigs)
        }
        _ => Ok(()),
    }
}

fn group(authorizer: &Authorizer, operation: AclOperation, group: &str) -> Result<(), Rejection> {
    authorizer.check(operation, ResourceType::Group, group)
}

fn transaction(authorizer: &Authorizer, id: &str) -> Result<(), Rejection> {
    authorizer.check(AclOperation::Write, ResourceType::TransactionalId, id)
}

/// Checks that the principal may describe every subscribed topic.
fn subscription(authorizer: &Authorizer, topics: &[TopicName]) -> Result<(), Rejection> {
    topics.iter().try_for_each(|topic| authorizer.check(AclOperation::Describe, ResourceType::Topic, topic))
}
