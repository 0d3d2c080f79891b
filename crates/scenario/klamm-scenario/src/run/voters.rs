//! Removes voters from the metadata quorum (KIP-853).

use klamm_common::NodeId;
use klamm_sim_client::rules::response_kind;
use klamm_wire::messages::describe_quorum_request::{PartitionData, TopicData};
use klamm_wire::messages::describe_quorum_response::ReplicaState;
use klamm_wire::messages::{DescribeQuorumRequest, RemoveRaftVoterRequest, ResponseKind, TopicName};
use klamm_wire::{ApiKey, ErrorCode, Request};

use super::step_error::{AdminResult, StepError};
use super::{ADMIN_CLIENT, Runner};
use crate::backend::{Backend, RequestOutcome};

impl<T: Backend> Runner<T> {
    /// Looks up a voter's directory id and removes the voter.
    pub(super) fn remove_voter(&mut self, controller: NodeId) -> AdminResult {
        let voters = match self.describe_voters() {
            Ok(voters) => voters,
            Err(error) => return AdminResult::failed(error, "the quorum could not be described"),
        };
        let Some(voter) = voters.iter().find(|voter| voter.replica_id.0 == controller.0) else {
            let message = format!("controller {controller} is not a voter");
            return AdminResult::failed(ErrorCode::VoterNotFound, message);
        };
        if voter.replica_directory_id.is_nil() {
            let message = "the voters are static; run `upgrade-feature kraft.version 1` first";
            return AdminResult::failed(ErrorCode::UnsupportedVersion, message);
        }
        let request = RemoveRaftVoterRequest::default()
            .with_cluster_id(None)
            .with_voter_id(controller.0)
            .with_voter_directory_id(voter.replica_directory_id);
        self.send_admin_to(
            self.backend.brokers(),
            (ApiKey::RemoveRaftVoter, 0, Request::RemoveRaftVoter(request)),
        )
    }

    /// Returns the voters from the first broker that responds.
    fn describe_voters(&mut self) -> Result<Vec<ReplicaState>, StepError> {
        let topic = TopicData::default()
            .with_topic_name(TopicName("__cluster_metadata".into()))
            .with_partitions(vec![PartitionData::default()]);
        let request = Request::DescribeQuorum(DescribeQuorumRequest::default().with_topics(vec![topic]));
        for broker in self.backend.brokers() {
            let ticket = self.backend.send(ADMIN_CLIENT, broker, ApiKey::DescribeQuorum, 2, request.clone());
            let Some(RequestOutcome::Response(response)) = self.await_admin_response(ticket) else {
                continue;
            };
            let Some(ResponseKind::DescribeQuorum(response)) = response_kind(&response) else { continue };
            return match response.topics.first().and_then(|topic| topic.partitions.first()) {
                Some(quorum) if quorum.error_code == 0 => Ok(quorum.current_voters.clone()),
                Some(quorum) => Err(StepError::from_code(quorum.error_code)),
                None => Err(StepError::from_code(response.error_code)),
            };
        }
        Err(StepError::Disconnected)
    }
}
