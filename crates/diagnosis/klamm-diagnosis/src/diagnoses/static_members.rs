//! Diagnoses about static members that were fenced (KIP-345), which is fatal for a consumer.

use klamm_common::GroupEvent;
use klamm_common::trace::phrases::seconds;
use klamm_sorted::SortedMap;
use klamm_wire::api::api_of;
use klamm_wire::messages::ResponseKind;
use klamm_wire::{ErrorCode, Request, Response, StrBytes};

use super::{Case, Diagnosis, Rank, between, note};
use crate::finding::{Finding, FindingKind};
use crate::fix::Fix;
use crate::observer::{Model, error_of};
use klamm_history::FaultRef;
use klamm_history::Moment;
use klamm_history::Sent;

/// A JoinGroup request that has a `group.instance.id`, but no member id.
#[derive(Debug)]
struct Join {
    client: StrBytes,
    group: StrBytes,
    instance: StrBytes,
    sent: Moment,
    fault: Option<FaultRef>,
    /// Whether the coordinator has handled it.
    is_handled: bool,
}

/// The replacement of a member by another with the same `group.instance.id`.
#[derive(Debug, Clone, Copy)]
struct Replacement {
    /// The index of the request that caused it.
    join: usize,
    at: Moment,
}

/// A client's first request in a group that failed with `FENCED_INSTANCE_ID`.
#[derive(Debug)]
struct Fencing {
    api: &'static str,
    at: Moment,
    replacement: Option<Replacement>,
}

/// The static members of all groups.
#[derive(Debug, Default)]
pub(super) struct StaticMembers {
    /// The requests in the order in which they were sent.
    joins: Vec<Join>,
    /// The replacements, by the id of the old member.
    replacements: SortedMap<StrBytes, Replacement>,
    /// The fencings in the latest test that had one, by group and client.
    fencings: SortedMap<(StrBytes, StrBytes), Fencing>,
}

/// A request of a group member, and its result.
struct MemberResult<'a> {
    group: &'a StrBytes,
    member: &'a StrBytes,
    error_code: i16,
}

fn member_result<'a>(request: &'a Request, response: &'a Response) -> Option<MemberResult<'a>> {
    let Response::Other(response) = response else { return None };
    let (group, member, error_code) = match (request, &**response) {
        (Request::JoinGroup(request), ResponseKind::JoinGroup(response)) => {
            // A member that is replaced during its first join learns its id only from the error.
            let member = if request.member_id.is_empty() { &response.member_id } else { &request.member_id };
            (&request.group_id, member, response.error_code)
        }
        (Request::SyncGroup(request), ResponseKind::SyncGroup(response)) => {
            (&request.group_id, &request.member_id, response.error_code)
        }
        (Request::Heartbeat(request), ResponseKind::Heartbeat(response)) => {
            (&request.group_id, &request.member_id, response.error_code)
        }
        (Request::OffsetCommit(request), ResponseKind::OffsetCommit(response)) => {
            (&request.group_id, &request.member_id, response.topics.first()?.partitions.first()?.error_code)
        }
        (Request::TxnOffsetCommit(request), ResponseKind::TxnOffsetCommit(response)) => {
            (&request.group_id, &request.member_id, response.topics.first()?.partitions.first()?.error_code)
        }
        (Request::ConsumerGroupHeartbeat(request), ResponseKind::ConsumerGroupHeartbeat(response)) => {
            (&request.group_id, &request.member_id, response.error_code)
        }
        _ => return None,
    };
    Some(MemberResult { group, member, error_code })
}

impl StaticMembers {
    pub(super) fn on_request(&mut self, sent: &Sent) {
        if let Request::JoinGroup(request) = &sent.request
            && let Some(instance) = &request.group_instance_id
            && request.member_id.is_empty()
        {
            self.joins.push(Join {
                client: sent.client.clone(),
                group: request.group_id.0.clone(),
                instance: instance.clone(),
                sent: sent.at,
                fault: None,
                is_handled: false,
            });
        }
    }

    pub(super) fn on_outcome(&mut self, model: &Model, sent: &Sent, response: Option<&Response>) {
        if let Ok(index) = self.joins.binary_search_by_key(&sent.at, |join| join.sent) {
            self.joins[index].fault = sent.fault;
            self.joins[index].is_handled |= response.is_some();
        }
        let Some(result) = response.and_then(|response| member_result(&sent.request, response)) else {
            return;
        };
        let replacement = self.replacements.get(result.member).copied();
        // An injected error is listed as a fault.
        let is_injected = sent.fault.is_some() && replacement.is_none();
        if error_of(result.error_code) == Some(ErrorCode::FencedInstanceId) && !is_injected {
            self.fencings.retain(|_, fencing| fencing.at >= model.test_start);
            let fencing = Fencing { api: api_of(&sent.request).name, at: model.now(), replacement };
            self.fencings.entry((result.group.clone(), sent.client.clone())).or_insert(fencing);
        }
    }

    pub(super) fn on_event(&mut self, model: &Model, event: &GroupEvent) {
        match event {
            GroupEvent::MemberJoined { group, .. } => {
                let is_current =
                    |join: &&mut Join| join.group == *group && join.sent.time == model.now().time;
                if let Some(join) = self.joins.last_mut().filter(is_current) {
                    join.is_handled = true;
                }
            }
            GroupEvent::MemberReplaced { group, instance, from, .. } => {
                let is_candidate =
                    |join: &Join| !join.is_handled && join.group == *group && join.instance == *instance;
                if let Some(index) = self.joins.iter().rposition(is_candidate) {
                    self.joins[index].is_handled = true;
                    self.replacements.insert(from.clone(), Replacement { join: index, at: model.now() });
                }
            }
            _ => {}
        }
    }
}

impl Case<'_> {
    pub(super) fn static_member_diagnoses(&self) -> Vec<Diagnosis> {
        let StaticMembers { joins, fencings, .. } = &self.evidence.static_members;
        let mut diagnoses: Vec<Diagnosis> = Vec::new();
        for ((group, client), fencing) in fencings.iter().filter(|(_, fencing)| self.is_in_test(fencing.at)) {
            let error = ErrorCode::FencedInstanceId.name();
            let message =
                format!("the {} request of {client} for group {group} failed with {error}", fencing.api);
            let mut cause = "another member of the group has its group.instance.id".to_owned();
            let mut fix = (!self.model.has_faults()).then_some(Fix::OwnInstanceId);
            let mut fault = None;
            if let Some(Replacement { join, at }) = fencing.replacement {
                let Join { client: sender, instance, sent, .. } = &joins[join];
                let is_retry = |later: &Join| {
                    later.sent < at
                        && later.client == *client
                        && later.group == *group
                        && later.instance == *instance
                };
                fault = self.model.faults.get(joins[join].fault);
                if sender == client && joins[join + 1..].iter().any(is_retry) {
                    cause = format!(
                        "an earlier JoinGroup request of the same client reached the coordinator {} late, after its \
                         retry, and replaced the member with group.instance.id {instance}",
                        seconds(between(*sent, at))
                    );
                    fix = None;
                } else {
                    cause = format!(
                        "a JoinGroup request of {sender} with the same group.instance.id, {instance}, replaced its member"
                    );
                }
            }
            let finding = note(FindingKind::RequestRejected, fencing.at, &message, &cause, fix);
            diagnoses.push((
                Rank::Rejected,
                Finding { fault, ..finding.with_client(client).with_group(Some(group)) },
            ));
        }
        diagnoses
    }
}
