//! Determines why members have been removed from their groups, and reports the evictions.

use std::time::Duration;

use klamm_common::state::GroupType;
use klamm_common::trace::cause::RemovalCause;
use klamm_history::{ClosedBy, FaultRef, Group, LeaveReason, Member, Moment, Outcome, RemovedMember};
use klamm_sorted::{SortedMap, SortedSet};
use klamm_wire::StrBytes;

use super::handover::SilentLeave;
use crate::cause::{Cause, Departure};
use crate::finding::{Finding, FindingKind, Severity};
use crate::fix::Fix;
use crate::library::Library;
use crate::observer::Model;

/// Returns the departure that a cause of removal stands for.
fn departure(model: &Model, member: &Member, cause: RemovalCause) -> Departure {
    let announced = member.leave_reason.map(|reason| match reason {
        LeaveReason::PollTimeout => Departure::PollTimeout,
        LeaveReason::Other => Departure::Left,
    });
    let timeout = match cause {
        RemovalCause::Left => return announced.unwrap_or(Departure::Left),
        RemovalCause::Other(_) => return Departure::Replaced,
        RemovalCause::LeftBeforeJoining => return Departure::Left,
        RemovalCause::RemovedByInstanceId | RemovalCause::PendingIdExpired => {
            return announced.unwrap_or(Departure::Unknown);
        }
        RemovalCause::SessionExpired | RemovalCause::ShareSessionExpired if is_silent(model, member) => {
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
    if is_gone(model, member) { Departure::Disconnected } else { timeout }
}

fn is_gone(model: &Model, member: &Member) -> bool {
    member.closed(&model.history).is_some()
}

/// Returns the time since a member last joined, which restarts its poll timer.
fn time_since_join(model: &Model, member: &Member) -> Duration {
    model.now().time.since(member.admitted.unwrap_or(member.joined).time)
}

/// Returns `true` if only the member itself can have stopped its heartbeats.
fn is_silent(model: &Model, member: &Member) -> bool {
    // A member that does not leave its group stops its heartbeats after a poll timeout.
    let may_have_timed_out = !member.leaves && time_since_join(model, member) > member.rebalance_wait();
    !may_have_timed_out
        && model.history.closed_by(member.heartbeat_connection).is_none()
        && !model.history.has_request_in_flight(member.heartbeat_connection)
        && !model.faults.has_fired_since(member.last_heartbeat)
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

/// A group that has had a member.
#[derive(Debug, Clone, Copy)]
pub(super) struct JoinedGroup<'a> {
    pub(super) history: &'a Group,
    pub(super) removals: &'a [Removal],
}

impl<'a> JoinedGroup<'a> {
    /// Returns `true` if every member has left or disconnected.
    pub(super) fn has_stopped(self, model: &Model) -> bool {
        self.history.current(&model.history).all(|member| is_gone(model, member))
    }

    pub(super) fn removals_since(self, since: Moment) -> &'a [Removal] {
        &self.removals[self.removals.partition_point(|removal| removal.at <= since)..]
    }
}

/// The removals from all groups.
#[derive(Debug, Default)]
pub(super) struct Members {
    removals: SortedMap<StrBytes, Vec<Removal>>,
    /// The clients that have sent the name of their library (KIP-511). Those that have a poll timer
    /// use its interval as their rebalance timeout. aiokafka does neither.
    pub(super) named_clients: SortedSet<StrBytes>,
}

impl Members {
    pub(super) fn group<'a>(&'a self, model: &'a Model, id: &StrBytes) -> Option<JoinedGroup<'a>> {
        let history = model.history.group(id).filter(|group| group.last_arrival.is_some())?;
        Some(JoinedGroup { history, removals: self.removals.get(id).map_or(&[], Vec::as_slice) })
    }

    pub(super) fn on_removal(&mut self, model: &Model, removed: RemovedMember, fault: Option<FaultRef>) {
        let RemovedMember { group, member, cause } = removed;
        let departure = departure(model, &member, cause);
        let may_have_timed_out = departure == Departure::Left
            && member.leave_reason.is_none()
            && model.library(member.client()) != Library::KafkaJs;
        let leave = SilentLeave {
            connection: member.heartbeat_connection,
            membership: time_since_join(model, &member),
            rebalance_timeout: member.rebalance_wait(),
            is_poll_interval: self.named_clients.contains(member.client()),
            may_be_late: member.protocol == Some(GroupType::Consumer),
        };
        self.removals.entry(group).or_default().push(Removal {
            at: model.now(),
            fault,
            departure,
            disconnected: member.closed(&model.history),
            has_lost_heartbeat: departure == Departure::Disconnected
                && member.heartbeat_outcome == Outcome::NoResponse
                && model.faults.has_fired_since(member.last_heartbeat),
            has_failed_heartbeat: member.has_failed_heartbeat()
                || model.history.closed_by(member.heartbeat_connection) == Some(ClosedBy::Broker),
            leave: may_have_timed_out.then_some(leave),
            is_expected: is_gone(model, &member) && !member.leaves,
            client: member.client().clone(),
            member: member.id,
        });
    }

    pub(super) fn findings(&self, model: &Model) -> Vec<Finding> {
        let mut merged: SortedMap<_, Vec<&Removal>> = SortedMap::new();
        for (id, removals) in &self.removals {
            for eviction in removals.iter().filter(|removal| removal.is_unexpected_eviction()) {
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
