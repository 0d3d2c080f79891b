//! Cluster-level authorization of controller requests (`ControllerApis`). Topic and config
//! permissions are checked by the individual handlers.

use klamm_common::Rejection;
use klamm_metadata::handlers::acls::has_unknown_elements;
use klamm_metadata::{AclOperation, Authorizer};
use klamm_wire::Request;

/// Checks that the principal has the permission on the cluster that the request needs.
pub(super) fn authorize_request(authorizer: &Authorizer, request: &Request) -> Result<(), Rejection> {
    if authorizer.is_enforced()
        && let Some(operation) = required_operation(request)
    {
        authorizer.check_cluster_request(operation, request)?;
    }
    Ok(())
}

fn required_operation(request: &Request) -> Option<AclOperation> {
    Some(match request {
        Request::Fetch(_)
        | Request::FetchSnapshot(_)
        | Request::Vote(_)
        | Request::BeginQuorumEpoch(_)
        | Request::EndQuorumEpoch(_)
        | Request::AlterPartition(_)
        | Request::BrokerRegistration(_)
        | Request::BrokerHeartbeat(_)
        | Request::AllocateProducerIds(_)
        | Request::AssignReplicasToDirs(_) => AclOperation::ClusterAction,
        Request::DescribeQuorum(_) | Request::ListPartitionReassignments(_) => AclOperation::Describe,
        Request::AlterClientQuotas(_) => AclOperation::AlterConfigs,
        Request::ElectLeaders(_)
        | Request::UnregisterBroker(_)
        | Request::AlterPartitionReassignments(_)
        | Request::AlterUserScramCredentials(_)
        | Request::UpdateFeatures(_)
        | Request::AddRaftVoter(_)
        | Request::RemoveRaftVoter(_)
        | Request::DescribeCluster(_) => AclOperation::Alter,
        // Kafka fails to parse such a request, so it never reaches authorization.
        request if has_unknown_elements(request) => return None,
        Request::DescribeAcls(_) => AclOperation::Describe,
        Request::CreateAcls(_) | Request::DeleteAcls(_) => AclOperation::Alter,
        _ => return None,
    })
}
