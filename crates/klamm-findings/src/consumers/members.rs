//! Tracks the members of groups, and reports their evictions.

use klamm_common::trace::cause::RemovalCause;
use klamm_common::{ConnectionId, GroupEvent};
use klamm_sorted::SortedMap;
use klamm_wire::messages::ResponseKind;
use klamm_wire::{Request, StrBytes};

use crate::connections::{ClosedBy, Sent};
use crate::faults::FaultRef;
use crate::finding::{Finding, FindingKind, Severity};
use crate::fix::Fix;
use crate::observer::{Model, Moment};

/// The reasons for leaving that the Java client (`AbstractCoordinator`) and a simulated consumer
/// send after `max.poll.interval.ms`.
const POLL_TIMEOUT_REASONS: [&str; 2] = ["poll timeout has expired", "the time between polls exceeded"];

#[derive(Debug)]
struct Member {
    client: StrBytes,
    /// The latest connection to the coordinator.
    connection: ConnectionId,
    /// Whether the member leaves its group when it is closed. Static members and Kafka Streams
    /// clients let their sessions expire instead.
    leaves: bool,
    /// Whether the member announced that it exceeded `max.poll.interval.ms`.
    poll_timed_out: bool,
}

/// The reason for an eviction.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Timeout {
    Session,
    /// A fault ended the session before its time.
    Injected,
    Rebalance,
    Poll,
    /// The session expired after the client had disconnected.
    Disconnected,
}

impl Timeout {
    /// Returns the timeout that a removal is due to, or `None` if it is not an eviction.
    const fn of(cause: RemovalCause) -> Option<Self> {
        match cause {
            RemovalCause::SessionExpired | RemovalCause::ShareSessionExpired => Some(Self::Session),
            RemovalCause::SessionExpiredByFault => Some(Self::Injected),
            RemovalCause::DisconnectedInFastMode => Some(Self::Disconnected),
            RemovalCause::JoinTimeout
            | RemovalCause::SyncTimeout
            | RemovalCause::PartitionRevocationTimeout
            | RemovalCause::TaskRevocationTimeout => Some(Self::Rebalance),
            RemovalCause::Left
            | RemovalCause::LeftBeforeJoining
            | RemovalCause::RemovedByInstanceId
            | RemovalCause::PendingIdExpired => None,
        }
    }
}

/// The removal of a member because of a timeout.
#[derive(Debug)]
pub(super) struct Eviction {
    pub(super) client: StrBytes,
    pub(super) at: Moment,
    pub(super) fault: Option<FaultRef>,
    /// Whether the eviction is part of the member's normal shutdown.
    pub(super) is_expected: bool,
    timeout: Timeout,
}

impl Eviction {
    /// Returns `true` if the member had not disconnected.
    pub(super) fn was_running(&self) -> bool {
        self.timeout != Timeout::Disconnected
    }
}

/// The membership of one group.
#[derive(Debug, Default)]
pub(super) struct Group {
    members: SortedMap<StrBytes, Member>,
    pub(super) evictions: Vec<Eviction>,
    #[cfg(feature = "activity")]
    pub(super) departures: Vec<super::activity::Departure>,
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
        self.members
            .values()
            .all(|member| model.connections.closed_by(member.connection) == Some(ClosedBy::Client))
    }
}

/// The membership of all groups that have had members.
#[derive(Debug, Default)]
pub(super) struct Members(SortedMap<StrBytes, Group>);

impl Members {
    pub(super) fn group(&self, id: &StrBytes) -> Option<&Group> {
        self.0.get(id)
    }

    fn find(&mut self, group: &StrBytes, member: &StrBytes) -> Option<&mut Member> {
        self.0.get_mut(group)?.members.get_mut(member)
    }

    pub(super) fn on_request(&mut self, sent: &Sent) {
        let (group, member) = match &sent.request {
            Request::Heartbeat(request) => (&request.group_id, &request.member_id),
            Request::JoinGroup(request) => (&request.group_id, &request.member_id),
            Request::ConsumerGroupHeartbeat(request) => (&request.group_id, &request.member_id),
            Request::StreamsGroupHeartbeat(request) => (&request.group_id, &request.member_id),
            Request::LeaveGroup(request) => {
                for leaving in &request.members {
                    let timed_out = leaving
                        .reason
                        .as_ref()
                        .is_some_and(|it| POLL_TIMEOUT_REASONS.iter().any(|reason| it.contains(reason)));
                    if let Some(member) = self.find(&request.group_id, &leaving.member_id) {
                        member.poll_timed_out = timed_out;
                    }
                }
                return;
            }
            _ => return,
        };
        if let Some(member) = self.find(group, member) {
            member.connection = sent.connection;
        }
    }

    pub(super) fn on_response(&mut self, sent: &Sent, response: &ResponseKind) {
        let (group, member, leaves) = match (&sent.request, response) {
            (Request::JoinGroup(request), ResponseKind::JoinGroup(response)) if response.error_code == 0 => {
                let is_streams = request.protocols.iter().any(|protocol| &*protocol.name == "stream");
                (&request.group_id, &response.member_id, request.group_instance_id.is_none() && !is_streams)
            }
            (Request::ConsumerGroupHeartbeat(request), ResponseKind::ConsumerGroupHeartbeat(response))
                if request.member_epoch == 0 && response.error_code == 0 =>
            {
                let member = response.member_id.as_ref().unwrap_or(&request.member_id);
                (&request.group_id, member, request.instance_id.is_none())
            }
            (Request::StreamsGroupHeartbeat(request), ResponseKind::StreamsGroupHeartbeat(response))
                if request.member_epoch == 0 && response.error_code == 0 =>
            {
                (&request.group_id, &request.member_id, false)
            }
            _ => return,
        };
        let joined = Member {
            client: sent.client.clone(),
            connection: sent.connection,
            leaves,
            poll_timed_out: false,
        };
        let group = self.0.entry(group.0.clone()).or_default();
        group.members.insert(member.clone(), joined);
        group.emptied = None;
    }

    pub(super) fn on_event(&mut self, model: &Model, event: &GroupEvent, fault: Option<FaultRef>) {
        if let GroupEvent::GroupState { group, .. } | GroupEvent::GroupEpochBumped { group, .. } = event
            && let Some(group) = self.0.get_mut(group)
        {
            group.rebalanced = model.now;
        }
        match event {
            GroupEvent::GroupState { group, to: "PreparingRebalance", .. }
            | GroupEvent::GroupEpochBumped { group, .. } => {
                if let Some(group) = self.0.get_mut(group) {
                    group.rebalance_fault = fault;
                }
            }
            GroupEvent::MemberReplaced { group, from, .. } => {
                self.0.get_mut(group).and_then(|group| group.members.remove(from));
            }
            GroupEvent::MemberRemoved { group, member, cause } => {
                let Some(group) = self.0.get_mut(group) else { return };
                let Some(member) = group.members.remove(member) else { return };
                group.emptied = group.members.is_empty().then_some(model.now);
                #[cfg(feature = "activity")]
                group.departures.push(super::activity::Departure {
                    client: member.client.clone(),
                    at: model.now,
                    disconnected: model.connections.closed_by_client(member.connection),
                    poll_timed_out: member.poll_timed_out,
                });
                let timeout = RemovalCause::from_text(cause).and_then(Timeout::of);
                let Some(timeout) = member.poll_timed_out.then_some(Timeout::Poll).or(timeout) else {
                    return;
                };
                let is_gone = model.connections.closed_by(member.connection) == Some(ClosedBy::Client);
                group.evictions.push(Eviction {
                    client: member.client,
                    at: model.now,
                    fault,
                    is_expected: is_gone && !member.leaves,
                    timeout: if is_gone { Timeout::Disconnected } else { timeout },
                });
            }
            _ => {}
        }
    }

    pub(super) fn findings(&self, model: &Model) -> Vec<Finding> {
        let mut merged: SortedMap<_, Vec<&Eviction>> = SortedMap::new();
        for (id, group) in &self.0 {
            for eviction in group.evictions.iter().filter(|eviction| !eviction.is_expected) {
                merged.entry((id, &eviction.client, eviction.timeout)).or_default().push(eviction);
            }
        }
        let finding =
            |((group, client, timeout), same): ((&StrBytes, &StrBytes, Timeout), Vec<&Eviction>)| {
                let (severity, cause, fix) = match timeout {
                    Timeout::Session => (
                        Severity::Warning,
                        "the coordinator received no heartbeat from it for session.timeout.ms",
                        Some(Fix::SessionTimeout),
                    ),
                    Timeout::Injected => (
                        Severity::Warning,
                        "a fault ended its session, as a long pause or a network problem does",
                        None,
                    ),
                    Timeout::Rebalance => (
                        Severity::Warning,
                        "it did not complete a rebalance in time",
                        Some(Fix::PollInterval),
                    ),
                    Timeout::Poll => {
                        (Severity::Warning, "it exceeded max.poll.interval.ms", Some(Fix::PollInterval))
                    }
                    Timeout::Disconnected => (
                        Severity::Note,
                        "it disconnected without leaving the group",
                        Some(Fix::CloseConsumer),
                    ),
                };
                // A fault can keep any request from the coordinator, but it cannot delay a poll.
                let fix = fix.filter(|_| timeout == Timeout::Poll || !model.has_faults());
                let message = format!("{client} was evicted from group {group}");
                Finding::new(FindingKind::MemberEvicted, severity, same[0].at, &message, fix)
                    .with_client(client)
                    .with_group(Some(group))
                    .with_count(same.len())
                    .with_cause(cause, model.faults.get(same[0].fault))
            };
        merged.into_iter().map(finding).collect()
    }
}
