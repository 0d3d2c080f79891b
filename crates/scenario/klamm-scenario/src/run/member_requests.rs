//! Raw requests with a member's identity that its own client would not send, such as a commit with
//! a stale generation.

use klamm_sim_client::rules::metadata::CoordinatorType;
use klamm_sim_client::rules::{errors, offsets};
use klamm_wire::messages::{GroupId, HeartbeatRequest, OffsetCommitRequest};
use klamm_wire::{ApiKey, ErrorCode, Request};
use klamm_world::scripted::GroupProtocol;

use super::result_lines::outcome;
use super::step_error::StepError;
use super::txn::find_coordinator;
use super::wait::Timeouts;
use super::{ADMIN_CLIENT, Runner};
use crate::backend::{Backend, RequestOutcome};
use crate::report::{ClientOutcome, ClientResult, Failure, Operation};
use crate::step::MemberRequest;

impl<T: Backend> Runner<T> {
    pub(super) fn member_request(&mut self, step: &MemberRequest) -> Vec<Failure> {
        let Some(actual) = self.send_member_request(step) else { return Vec::new() };
        let request = if step.offset.is_some() { "offset commit" } else { "heartbeat" };
        let summary = format!("{request} {}", outcome(&actual));
        self.client_results.push(ClientResult {
            text: format!("{}: {summary}", step.client),
            outcome: Some(ClientOutcome::new(&step.client, Operation::Other, summary).with_error(&actual)),
        });
        if actual.is_named(&step.error) {
            return Vec::new();
        }
        vec![Failure::of_result(format!("the response to {}", step.client), &step.error, &actual)]
    }

    /// Sends the request. Returns its error, or `None` if the step does not wait.
    fn send_member_request(&mut self, step: &MemberRequest) -> Option<StepError> {
        let failed = |error: ErrorCode| Some(error.into());
        let Some((client, spec)) = self.member_and_spec(&step.client) else {
            return failed(ErrorCode::UnknownMemberId);
        };
        let Some(group) = spec.member.group.clone() else { return failed(ErrorCode::InvalidGroupId) };
        let timeouts: Timeouts = Timeouts::per_request(spec.request_timeout);
        let member = self.backend.client_member(client);
        let generation = step.generation.or_else(|| member.as_ref().map(|member| member.generation));
        let generation = generation.unwrap_or(-1);
        let member_id = member.map(|member| member.member_id).unwrap_or_default();
        let group_id = GroupId(group.group_id.clone());
        let (key, version, request) = match &step.offset {
            None => {
                let request = HeartbeatRequest::default()
                    .with_group_id(group_id)
                    .with_generation_id(generation)
                    .with_member_id(member_id)
                    .with_group_instance_id(group.instance_id);
                (ApiKey::Heartbeat, 4, Request::Heartbeat(request))
            }
            Some((partition, offset)) => {
                let request = OffsetCommitRequest::default()
                    .with_group_id(group_id)
                    .with_generation_id_or_member_epoch(generation)
                    .with_member_id(member_id)
                    .with_group_instance_id(group.instance_id)
                    .with_topics(offsets::offset_commit_topics([(partition, *offset, -1)]));
                // From version 9 on a generation may be a member epoch (KIP-848).
                let max_version = if group.protocol == GroupProtocol::Consumer { 9 } else { 8 };
                let version =
                    match self.negotiate_version(ADMIN_CLIENT, ApiKey::OffsetCommit, max_version, timeouts) {
                        Ok(version) => version,
                        Err(error) => return failed(error),
                    };
                (ApiKey::OffsetCommit, version, Request::OffsetCommit(request))
            }
        };
        let find = find_coordinator(CoordinatorType::Group, &group.group_id);
        let coordinator = match self.coordinator_of(ADMIN_CLIENT, find, timeouts) {
            Ok(coordinator) => coordinator,
            Err(error) => return failed(error),
        };
        if !step.wait {
            let client = self.temporary_client();
            self.backend.send(client, coordinator, key, version, request);
            return None;
        }
        let ticket = self.backend.send(ADMIN_CLIENT, coordinator, key, version, request);
        Some(match self.await_response_within(ticket, timeouts) {
            Some(RequestOutcome::Response(response)) => errors::first_error(&response).into(),
            _ => StepError::Disconnected,
        })
    }
}
