//! Raw requests with a member's identity that its own client would not send, such as a commit with
//! a stale generation.

use klamm_wire::messages::offset_commit_request::{OffsetCommitRequestPartition, OffsetCommitRequestTopic};
use klamm_wire::messages::{GroupId, HeartbeatRequest, OffsetCommitRequest, ResponseKind, TopicName};
use klamm_wire::{ApiKey, ErrorCode, Request, Response, StrBytes};
use klamm_world::scripted::GroupProtocol;

use super::txn::find_coordinator;
use super::{ADMINISTRATOR, Runner, ask};
use crate::report::Failure;
use crate::step::Claim;
use crate::theatre::{Answer, Theatre};

impl<T: Theatre> Runner<T> {
    pub(super) fn claim(&mut self, claim: &Claim) -> Vec<Failure> {
        let Some(actual) = self.claimed(claim) else { return Vec::new() };
        self.told.push(format!("{} received {actual}", claim.client));
        if actual == claim.error {
            return Vec::new();
        }
        vec![Failure::new(format!("the response to {}", claim.client), claim.error.clone(), actual)]
    }

    /// Sends the request. Returns the error name, or `None` if the step does not wait.
    fn claimed(&mut self, claim: &Claim) -> Option<String> {
        let refused = |error: ErrorCode| Some(error.name().to_owned());
        let Some((client, spec)) = self.member_and_spec(&claim.client) else {
            return refused(ErrorCode::UnknownMemberId);
        };
        let Some(group) = spec.member.group.clone() else { return refused(ErrorCode::InvalidGroupId) };
        let member = self.stage.client_member(client);
        let generation = claim.generation.or_else(|| member.as_ref().map(|member| member.generation));
        let generation = generation.unwrap_or(-1);
        let member_id = member.map(|member| member.member_id).unwrap_or_default();
        let group_id = GroupId(group.group_id.clone());
        let (key, version, request) = match &claim.offset {
            None => {
                let request = HeartbeatRequest::default()
                    .with_group_id(group_id)
                    .with_generation_id(generation)
                    .with_member_id(member_id)
                    .with_group_instance_id(group.instance_id);
                (ApiKey::Heartbeat, 4, Request::Heartbeat(request))
            }
            Some((partition, offset)) => {
                let position = OffsetCommitRequestPartition::default()
                    .with_partition_index(partition.partition)
                    .with_committed_offset(*offset)
                    .with_committed_leader_epoch(-1)
                    .with_committed_metadata(Some(StrBytes::default()));
                let topic = OffsetCommitRequestTopic::default()
                    .with_name(TopicName(partition.topic.clone()))
                    .with_partitions(vec![position]);
                let request = OffsetCommitRequest::default()
                    .with_group_id(group_id)
                    .with_generation_id_or_member_epoch(generation)
                    .with_member_id(member_id)
                    .with_group_instance_id(group.instance_id)
                    .with_topics(vec![topic]);
                // From version 9 on a generation may be a member epoch (KIP-848).
                let newest = if group.protocol == GroupProtocol::Consumer { 9 } else { 8 };
                let version = match self.bounded(ADMINISTRATOR, ApiKey::OffsetCommit, newest) {
                    Ok(version) => version,
                    Err(error) => return refused(error),
                };
                (ApiKey::OffsetCommit, version, Request::OffsetCommit(request))
            }
        };
        let coordinator = match self.coordinator_of(ADMINISTRATOR, find_coordinator(&group.group_id, false)) {
            Ok(coordinator) => coordinator,
            Err(error) => return refused(error),
        };
        if !claim.wait {
            let client = self.passer_by();
            self.stage.ask(client, coordinator, key, version, request);
            return None;
        }
        let ticket = self.stage.ask(ADMINISTRATOR, coordinator, key, version, request);
        Some(match self.answer(ticket) {
            Some(Answer::Response(answer)) => error(&answer),
            _ => "DISCONNECTED".to_owned(),
        })
    }
}

fn error(answer: &Response) -> String {
    let Response::Other(kind) = answer else { return ask::error_name(-1) };
    ask::error_name(match &**kind {
        ResponseKind::Heartbeat(answer) => answer.error_code,
        ResponseKind::OffsetCommit(answer) => {
            let partition = answer.topics.first().and_then(|topic| topic.partitions.first());
            partition.map_or(-1, |partition| partition.error_code)
        }
        _ => -1,
    })
}
