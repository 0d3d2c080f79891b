//! Cluster-level authorization of controller requests (`ControllerApis`). Topic and config
//! permissions are checked by the individual handlers.

use klamm_metadata::authorizer::cluster_authorization_error;
use klamm_metadata::handlers::acls::has_unknown_elements;
use klamm_metadata::{AclOperation, Authorizer};
use klamm_wire::{ApiError, Request};

/// Returns the authorization error for the request, or `None` if it is authorized.
pub(super) fn authorize_request(authorizer: &Authorizer, request: &Request) -> Option<ApiError> {
    if !authorizer.is_enforced() {
        return None;
    }
    let required_operation =
        required_operation(request).filter(|operation| !authorizer.allows_cluster(*operation))?;
    Some(cluster_authorization_error(request, required_operation))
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
