//! Tracks the members of groups, and reports their evictions.

use std::time::Duration;

use klamm_common::state::GroupState;
use klamm_common::trace::cause::RemovalCause;
use klamm_common::{ConnectionId, GroupEvent};
use klamm_sorted::{SortedMap, SortedSet};
use klamm_wire::messages::ResponseKind;
use klamm_wire::{ErrorCode, Request, StrBytes};
use klamm_world::clients::{MemberKey, is_coordinator_error, is_poll_timeout};

use super::handover::SilentLeave;
use crate::cause::{Cause, Departure};
use crate::connections::{ClosedBy, Sent};
use crate::faults::FaultRef;
use crate::finding::{Finding, FindingKind, Severity};
use crate::fix::Fix;
use crate::library::Library;
use crate::observer::{Model, Moment, error_of};

#[derive(Debug)]
struct Member {
    client: StrBytes,
    /// The latest connection to the coordinator.
    connection: ConnectionId,
    /// Whether the member leaves its group when it is closed. Static members and Kafka Streams
    /// clients let their sessions expire instead.
    leaves: bool,
    /// The time of the latest successful join.
    joined: Moment,
    rebalance_timeout: Duration,
    /// Whether it uses the consumer protocol (KIP-848).
    is_modern: bool,
    /// The time of the latest request that extends the session.
    last_heartbeat: Moment,
    /// Whether that request has no response.
    awaits_response: bool,
    /// Whether the last response to such a request reported that the coordinator is unavailable.
    lacks_coordinator: bool,
    /// The reason that the member sent when it left.
    announced: Option<Departure>,
}

impl Member {
    /// Returns the departure that a cause of removal stands for.
    fn departure(&self, model: &Model, cause: RemovalCause) -> Departure {
        let timeout = match cause {
            RemovalCause::Left => return self.announced.unwrap_or(Departure::Left),
            RemovalCause::Other(_) => return Departure::Replaced,
            RemovalCause::LeftBeforeJoining => return Departure::Left,
            RemovalCause::RemovedByInstanceId | RemovalCause::PendingIdExpired => {
                return self.announced.unwrap_or(Departure::Unknown);
            }
            RemovalCause::SessionExpired | RemovalCause::ShareSessionExpired if self.is_silent(model) => {
                Departure::Frozen
            }
            RemovalCause::SessionExpired | RemovalCause::ShareSessionExpired => Departure::SessionTimeout,
            RemovalCause::SessionExpiredByFault => Departure::ExpiredByFault,
            RemovalCause::DisconnectedInFastMode => Departure::Disconnected,
            RemovalCause::JoinTimeout
            | RemovalCause::SyncTimeout
            | RemovalCause::PartitionRevocationTimeout
            | RemovalCause::TaskRevocationTimeout => Departure::RebalanceTimeout,
        };
        if self.is_gone(model) { Departure::Disconnected } else { timeout }
    }

    fn is_gone(&self, model: &Model) -> bool {
        model.connections.closed_by(self.connection) == Some(ClosedBy::Client)
    }

    /// Returns `true` if only the member itself can have stopped its heartbeats.
    fn is_silent(&self, model: &Model) -> bool {
        // A member that does not leave its group stops its heartbeats after a poll timeout.
        let may_have_timed_out =
            !self.leaves && model.now.time.since(self.joined.time) > self.rebalance_timeout;
        !may_have_timed_out
            && model.connections.closed_by(self.connection).is_none()
            && !model.connections.is_waiting(self.connection)
            && !model.faults.has_fired_since(self.last_heartbeat)
    }
}

/// Returns the error in the response to a request that extends a session.
fn error_of_heartbeat(response: &ResponseKind) -> Option<ErrorCode> {
    match response {
        ResponseKind::JoinGroup(response) => error_of(response.error_code),
        ResponseKind::Heartbeat(response) => error_of(response.error_code),
        ResponseKind::ConsumerGroupHeartbeat(response) => error_of(response.error_code),
        ResponseKind::StreamsGroupHeartbeat(response) => error_of(response.error_code),
        _ => None,
    }
}

/// The removal of a member from its group.
#[derive(Debug)]
pub(super) struct Removal {
    pub(super) member: StrBytes,
    pub(super) client: StrBytes,
    pub(super) at: Moment,
    pub(super) fault: Option<FaultRef>,
    pub(super) departure: Departure,
    /// The time at which the client had closed its connection to the coordinator.
    pub(super) disconnected: Option<Moment>,
    /// Whether it had closed that connection after a fault had kept a heartbeat from completing.
    pub(super) has_lost_heartbeat: bool,
    /// Whether its last heartbeat got no response, a closed connection or no coordinator.
    pub(super) has_failed_heartbeat: bool,
    /// Set if the member left without a reason, and its library may have a poll timer.
    pub(super) leave: Option<SilentLeave>,
    /// Whether an eviction is part of the member's normal shutdown.
    is_expected: bool,
}

impl Removal {
    /// Returns `true` if the member was evicted although it had not disconnected.
    pub(super) fn is_eviction_while_running(&self) -> bool {
        self.departure.is_eviction() && self.departure != Departure::Disconnected
    }

    pub(super) const fn is_unexpected_eviction(&self) -> bool {
        self.departure.is_eviction() && !self.is_expected
    }
}

/// The membership of one group.
#[derive(Debug, Default)]
pub(super) struct Group {
    members: SortedMap<StrBytes, Member>,
    pub(super) removals: Vec<Removal>,
    /// The times at which rebalances started.
    rebalances: Vec<Moment>,
    /// The time at which a new member last joined.
    pub(super) last_arrival: Moment,
    /// The fault that started the latest rebalance.
    pub(super) rebalance_fault: Option<FaultRef>,
    /// The time of the latest change of the group's state or epoch.
    pub(super) rebalanced: Moment,
    /// The time at which the last member was removed, if none has joined since.
    pub(super) emptied: Option<Moment>,
}

impl Group {
    /// Returns `true` if every member has left or disconnected.
    pub(super) fn has_stopped(&self, model: &Model) -> bool {
        self.members.values().all(|member| member.is_gone(model))
    }

    pub(super) fn removals_since(&self, since: Moment) -> &[Removal] {
        &self.removals[self.removals.partition_point(|removal| removal.at <= since)..]
    }

    pub(super) fn first_rebalance_since(&self, since: Moment) -> Option<Moment> {
        self.rebalances.get(self.rebalances.partition_point(|at| *at <= since)).copied()
    }

    /// Returns the time at which the member that uses a connection has joined.
    pub(super) fn join_on(&self, connection: ConnectionId) -> Option<Moment> {
        self.members.values().find(|member| member.connection == connection).map(|member| member.joined)
    }
}

/// The membership of all groups that have had members.
#[derive(Debug, Default)]
pub(super) struct Members {
    groups: SortedMap<StrBytes, Group>,
    /// The clients that have sent the name of their library (KIP-511). Those that have a poll timer
    /// use its interval as their rebalance timeout. aiokafka does neither.
    named_clients: SortedSet<StrBytes>,
}

impl Members {
    pub(super) fn group(&self, id: &StrBytes) -> Option<&Group> {
        self.groups.get(id)
    }

    fn find(&mut self, group: &StrBytes, member: &StrBytes) -> Option<&mut Member> {
        self.groups.get_mut(group)?.members.get_mut(member)
    }

    /// Returns the member that sent a request which extends its session.
    fn sender_of_heartbeat(&mut self, request: &Request) -> Option<&mut Member> {
        let key = MemberKey::of(request)
            .filter(|_| !matches!(request, Request::SyncGroup(_) | Request::OffsetCommit(_)))?;
        self.find(&key.group, &key.id)
    }

    pub(super) fn on_request(&mut self, sent: &Sent) {
        if let Some(member) = self.sender_of_heartbeat(&sent.request) {
            (member.connection, member.last_heartbeat, member.awaits_response) =
                (sent.connection, sent.at, true);
        }
        match &sent.request {
            Request::LeaveGroup(request) => {
                for leaving in &request.members {
                    if let Some(reason) = leaving.reason.as_ref().filter(|reason| !reason.is_empty())
                        && let Some(member) = self.find(&request.group_id, &leaving.member_id)
                    {
                        let timed_out = is_poll_timeout(reason);
                        member.announced =
                            Some(if timed_out { Departure::PollTimeout } else { Departure::Left });
                    }
                }
            }
            Request::ApiVersions(request) if !request.client_software_name.is_empty() => {
                self.named_clients.insert(sent.client.clone());
            }
            _ => {}
        }
    }

    pub(super) fn on_response(&mut self, model: &Model, sent: &Sent, response: &ResponseKind) {
        if let Some(member) = self.sender_of_heartbeat(&sent.request) {
            member.awaits_response = false;
            member.lacks_coordinator = error_of_heartbeat(response).is_some_and(is_coordinator_error);
        }
        let (group, member, leaves, timeout_ms) = match (&sent.request, response) {
            (Request::JoinGroup(request), ResponseKind::JoinGroup(response)) if response.error_code == 0 => {
                let is_streams = request.protocols.iter().any(|protocol| &*protocol.name == "stream");
                let leaves = request.group_instance_id.is_none() && !is_streams;
                // Version 0 has only the session timeout.
                let has_timeout = request.rebalance_timeout_ms >= 0;
                let timeout_ms =
                    if has_timeout { request.rebalance_timeout_ms } else { request.session_timeout_ms };
                (&request.group_id, &response.member_id, leaves, timeout_ms)
            }
            (Request::ConsumerGroupHeartbeat(request), ResponseKind::ConsumerGroupHeartbeat(response))
                if request.member_epoch == 0 && response.error_code == 0 =>
            {
                let member = response.member_id.as_ref().unwrap_or(&request.member_id);
                (&request.group_id, member, request.instance_id.is_none(), request.rebalance_timeout_ms)
            }
            (Request::StreamsGroupHeartbeat(request), ResponseKind::StreamsGroupHeartbeat(response))
                if request.member_epoch == 0 && response.error_code == 0 =>
            {
                (&request.group_id, &request.member_id, false, request.rebalance_timeout_ms)
            }
            _ => return,
        };
        let joined = Member {
            client: sent.client.clone(),
            connection: sent.connection,
            leaves,
            joined: model.now,
            rebalance_timeout: Duration::from_millis(timeout_ms.unsigned_abs().into()),
            is_modern: matches!(sent.request, Request::ConsumerGroupHeartbeat(_)),
            last_heartbeat: model.now,
            awaits_response: false,
            lacks_coordinator: false,
            announced: None,
        };
        let group = self.groups.entry(group.0.clone()).or_default();
        if group.members.insert(member.clone(), joined).is_none() {
            group.last_arrival = sent.at;
        }
        group.emptied = None;
    }

    pub(super) fn on_event(&mut self, model: &Model, event: &GroupEvent, fault: Option<FaultRef>) {
        if let GroupEvent::GroupState { group, .. } | GroupEvent::GroupEpochBumped { group, .. } = event
            && let Some(group) = self.groups.get_mut(group)
        {
            group.rebalanced = model.now;
        }
        match event {
            GroupEvent::GroupState { to, .. }
                if GroupState::from_name(to) != Some(GroupState::PreparingRebalance) => {}
            GroupEvent::GroupState { group, .. } | GroupEvent::GroupEpochBumped { group, .. } => {
                if let Some(group) = self.groups.get_mut(group) {
                    group.rebalance_fault = fault;
                    group.rebalances.push(model.now);
                }
            }
            GroupEvent::MemberReplaced { group, from, .. } => {
                self.remove(model, group, from, RemovalCause::Other("replaced"), fault)
            }
            GroupEvent::MemberRemoved { group, member, cause } => {
                self.remove(model, group, member, *cause, fault);
                if let Some(group) = self.groups.get_mut(group) {
                    group.emptied = group.members.is_empty().then(|| group.emptied.unwrap_or(model.now));
                }
            }
            _ => {}
        }
    }

    /// Removes a member. One that is replaced has no cause.
    fn remove(
        &mut self,
        model: &Model,
        group: &StrBytes,
        id: &StrBytes,
        cause: RemovalCause,
        fault: Option<FaultRef>,
    ) {
        let Some(group) = self.groups.get_mut(group) else { return };
        let Some(member) = group.members.remove(id) else { return };
        let departure = member.departure(model, cause);
        let may_have_timed_out = departure == Departure::Left
            && member.announced.is_none()
            && model.connections.library(&member.client) != Library::KafkaJs;
        let leave = SilentLeave {
            connection: member.connection,
            membership: model.now.time.since(member.joined.time),
            rebalance_timeout: member.rebalance_timeout,
            is_poll_interval: self.named_clients.contains(&member.client),
            may_be_late: member.is_modern,
        };
        group.removals.push(Removal {
            member: id.clone(),
            at: model.now,
            fault,
            departure,
            disconnected: model.connections.closed_by_client(member.connection),
            has_lost_heartbeat: departure == Departure::Disconnected
                && member.awaits_response
                && model.faults.has_fired_since(member.last_heartbeat),
            has_failed_heartbeat: member.awaits_response
                || member.lacks_coordinator
                || model.connections.closed_by(member.connection) == Some(ClosedBy::Broker),
            leave: may_have_timed_out.then_some(leave),
            is_expected: member.is_gone(model) && !member.leaves,
            client: member.client,
        });
    }

    pub(super) fn findings(&self, model: &Model) -> Vec<Finding> {
        let mut merged: SortedMap<_, Vec<&Removal>> = SortedMap::new();
        for (id, group) in &self.groups {
            for eviction in group.removals.iter().filter(|removal| removal.is_unexpected_eviction()) {
                merged.entry((id, &eviction.client, eviction.departure)).or_default().push(eviction);
            }
        }
        let mut findings = Vec::new();
        for ((group, client, departure), same) in merged {
            let fix = match departure {
                Departure::PollTimeout => Some(Fix::PollInterval),
                // A fault can keep any request from the coordinator, but it cannot delay a poll.
                _ if model.has_faults() => None,
                Departure::SessionTimeout | Departure::Frozen => Some(Fix::SessionTimeout),
                Departure::RebalanceTimeout => Some(Fix::PollInterval),
                Departure::Disconnected => Some(Fix::CloseConsumer),
                _ => None,
            };
            let severity =
                if departure == Departure::Disconnected { Severity::Note } else { Severity::Warning };
            let message = format!("{client} was evicted from group {group}");
            findings.push(
                Finding::new(FindingKind::MemberEvicted, severity, same[0].at, &message, fix)
                    .with_client(client)
                    .with_group(Some(group))
                    .with_count(same.len())
                    .with_cause(Cause::Evicted { departure }, model.faults.get(same[0].fault)),
            );
        }
        findings
    }
}
