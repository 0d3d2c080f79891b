//! Error responses for requests from brokers to controllers, and between controllers.

use super::response_error::ResponseError;
use crate::Request;
use crate::messages::{
    AllocateProducerIdsResponse, AlterPartitionResponse, AssignReplicasToDirsResponse,
    BeginQuorumEpochResponse, BrokerHeartbeatResponse, BrokerRegistrationResponse,
    ControllerRegistrationResponse, EndQuorumEpochResponse, FetchSnapshotResponse, ResponseKind,
    UpdateRaftVoterResponse, VoteResponse,
};

pub(super) fn build(request: &Request, error: &ResponseError) -> Option<ResponseKind> {
    Some(match request {
        Request::AlterPartition(_) => {
            ResponseKind::AlterPartition(AlterPartitionResponse::default().with_error_code(error.code))
        }
        Request::BrokerRegistration(_) => ResponseKind::BrokerRegistration(
            BrokerRegistrationResponse::default().with_error_code(error.code).with_broker_epoch(-1),
        ),
        Request::BrokerHeartbeat(_) => {
            let response = BrokerHeartbeatResponse::default().with_error_code(error.code);
            ResponseKind::BrokerHeartbeat(response.with_is_caught_up(false).with_is_fenced(true))
        }
        Request::AllocateProducerIds(_) => ResponseKind::AllocateProducerIds(
            AllocateProducerIdsResponse::default().with_error_code(error.code),
        ),
        Request::ControllerRegistration(_) => ResponseKind::ControllerRegistration(
            ControllerRegistrationResponse::default()
                .with_error_code(error.code)
                .with_error_message(error.default_message()),
        ),
        Request::AssignReplicasToDirs(_) => ResponseKind::AssignReplicasToDirs(
            AssignReplicasToDirsResponse::default().with_error_code(error.code),
        ),
        Request::Vote(_) => ResponseKind::Vote(VoteResponse::default().with_error_code(error.code)),
        Request::BeginQuorumEpoch(_) => {
            ResponseKind::BeginQuorumEpoch(BeginQuorumEpochResponse::default().with_error_code(error.code))
        }
        Request::EndQuorumEpoch(_) => {
            ResponseKind::EndQuorumEpoch(EndQuorumEpochResponse::default().with_error_code(error.code))
        }
        Request::UpdateRaftVoter(_) => {
            ResponseKind::UpdateRaftVoter(UpdateRaftVoterResponse::default().with_error_code(error.code))
        }
        Request::FetchSnapshot(_) => {
            ResponseKind::FetchSnapshot(FetchSnapshotResponse::default().with_error_code(error.code))
        }
        _ => return None,
    })
}
