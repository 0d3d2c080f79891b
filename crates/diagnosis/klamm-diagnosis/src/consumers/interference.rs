//! Finds what has kept a group's latest commit from being its committed offset, if that was not the
//! consumer's own doing.
//!
//! Only an event that is enough to make the commit fail counts. A fault that merely fired in the
//! same period does not.

use std::time::Duration;

use klamm_common::{GroupEvent, TopicPartition};
use klamm_history::{Host, MemberKey, is_coordinator_error, is_membership_error};
use klamm_sorted::SortedSet;
use klamm_wire::request_groups::any_group_matches;
use klamm_wire::{ErrorCode, Request, StrBytes};
use klamm_world::{GroupLookup, World, coordinator_partition};

use super::members::Removal;
use super::progress::Progress;
use super::{Consumers, Owner};
use crate::cause::Departure;
use crate::logs::LogId;
use crate::observer::Model;
use klamm_history::Commit;
use klamm_history::FaultRef;
use klamm_history::Moment;
use klamm_history::{ClosedBy, Sent};

/// The time after which a healthy coordinator has responded to a commit.
const RESPONSE_TIME: Duration = Duration::from_secs(1);

/// The origin of something that has made a commit fail, or has replaced its offset.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Interference {
    /// A fault, an unavailable or new coordinator, or a change of a topic or an ACL.
    Cluster,
    /// A simulated member has joined or left the group.
    SimulatedMember,
    /// The admin client with this `client.id` has changed the group.
    Client(StrBytes),
}

#[derive(Debug)]
struct Change {
    at: Moment,
    origin: Interference,
}

/// The changes of a group that its consumers have not made.
#[derive(Debug, Default)]
pub(super) struct Changes {
    /// The changes that can end a member's generation.
    of_members: Vec<Change>,
    /// The changes that can replace or remove a committed offset.
    of_offsets: Vec<Change>,
}

/// Returns the origin of the latest change in a period.
fn latest(changes: &[Change], is_in_period: impl Fn(Moment) -> bool) -> Option<Interference> {
    changes.iter().rfind(|change| is_in_period(change.at)).map(|change| change.origin.clone())
}

impl Removal {
    /// Returns whether a fault or the cluster has ended the member's session.
    fn is_by_cluster(&self) -> bool {
        match self.departure {
            Departure::ExpiredByFault => true,
            Departure::SessionTimeout | Departure::Disconnected => self.has_failed_heartbeat,
            _ => false,
        }
    }
}

impl Consumers {
    /// Returns what has kept the latest commit of a group's consumers from being its offset.
    pub(crate) fn interference(
        &self,
        model: &Model,
        group: &StrBytes,
        partition: &TopicPartition,
    ) -> Option<Interference> {
        let progress = self.progress.get(&(Owner::Group(group.clone()), model.logs.find(partition)?))?;
        match &progress.unconfirmed {
            Some(commit) => self.cause_of_failure(model, group, progress, commit),
            None => {
                let accepted = progress.commits.last()?;
                latest(&self.changes.get(group)?.of_offsets, |at| at > accepted.at)
            }
        }
    }

    fn cause_of_failure(
        &self,
        model: &Model,
        group: &StrBytes,
        progress: &Progress,
        commit: &Commit,
    ) -> Option<Interference> {
        let is_by_cluster = match commit.outcome.error() {
            _ if commit.own_fault.is_some() => true,
            None => {
                let has_ended = commit.ended > commit.sent;
                let waited = if has_ended { commit.ended } else { model.now() }.time.since(commit.sent.time);
                let is_closed = model.history.closed_by(commit.connection) == Some(ClosedBy::Broker);
                is_closed || waited >= RESPONSE_TIME
            }
            Some(error) if is_coordinator_error(error) => true,
            // The partition exists, so the coordinator's metadata was stale.
            Some(ErrorCode::UnknownTopicOrPartition | ErrorCode::UnknownTopicId) => true,
            // Joining and fetching need the same permissions as committing, so an ACL has changed.
            Some(ErrorCode::GroupAuthorizationFailed) => {
                commit.is_by_member() || !progress.commits.is_empty()
            }
            Some(ErrorCode::TopicAuthorizationFailed) => progress.deliveries.is_some(),
            Some(ErrorCode::FencedInstanceId | ErrorCode::GroupIdNotFound) => {
                return self.cause_of_lost_membership(model, group, commit);
            }
            Some(error) if is_membership_error(error) => {
                return self.cause_of_lost_membership(model, group, commit);
            }
            Some(_) => false,
        };
        is_by_cluster.then_some(Interference::Cluster)
    }

    fn cause_of_lost_membership(
        &self,
        model: &Model,
        group: &StrBytes,
        commit: &Commit,
    ) -> Option<Interference> {
        let changes = self.changes.get(group).map_or(&[][..], |changes| &changes.of_members);
        let mut removals = self.members.group(model, group)?.removals.iter();
        let is_of_sender = |removal: &&Removal| removal.member == commit.member && removal.at < commit.ended;
        let Some(removal) =
            removals.rfind(is_of_sender).filter(|removal| Some(removal.at.time) >= commit.assigned)
        else {
            return latest(changes, |at| Some(at.time) >= commit.assigned && at < commit.ended);
        };
        match removal.departure {
            _ if removal.is_by_cluster() => Some(Interference::Cluster),
            // Only another client's request removes a member in these ways.
            Departure::Replaced | Departure::Unknown => {
                latest(changes, |at| Some(at.time) >= commit.assigned && at.time <= removal.at.time)
            }
            _ => None,
        }
    }

    /// Observes a request with which an admin client can change a group.
    pub(super) fn on_admin_request(&mut self, sent: &Sent) {
        let is_about_members = match &sent.request {
            Request::OffsetCommit(commit) if commit.member_id.is_empty() => false,
            Request::DeleteGroups(_) | Request::OffsetDelete(_) => false,
            Request::LeaveGroup(leave) if leave.members.iter().any(|it| it.group_instance_id.is_some()) => {
                true
            }
            _ => return,
        };
        any_group_matches(&sent.request, &mut |group| {
            let changes = self.changes.entry(group.clone()).or_default();
            let list = if is_about_members { &mut changes.of_members } else { &mut changes.of_offsets };
            list.push(Change { at: sent.at, origin: Interference::Client(sent.client.clone()) });
            false
        });
    }

    /// Observes an event of a coordinator, after the members have.
    pub(super) fn on_group_change(
        &mut self,
        model: &Model,
        world: &World,
        event: &GroupEvent,
        fault: Option<FaultRef>,
    ) {
        let (group, member) = match event {
            GroupEvent::GroupsLoaded { partition, .. } => {
                return self.on_new_coordinator(model, world, partition);
            }
            GroupEvent::GroupState { group, .. } | GroupEvent::GroupEpochBumped { group, .. }
                if fault.is_some_and(|fault| model.faults.has_fired_at(fault, model.now().time)) =>
            {
                return self.on_cluster_change_of_members(model, group);
            }
            GroupEvent::MemberJoined { group, member }
            | GroupEvent::MemberRemoved { group, member, .. }
            | GroupEvent::MemberReplaced { group, to: member, .. } => (group, member),
            _ => return,
        };
        let removal = self.members.group(model, group).and_then(|group| group.removals.last());
        let origin = if is_simulated(world, group, member) {
            Interference::SimulatedMember
        } else if removal.is_some_and(|removal| removal.at == model.now() && removal.is_by_cluster()) {
            Interference::Cluster
        } else {
            return;
        };
        self.changes.entry(group.clone()).or_default().of_members.push(Change { at: model.now(), origin });
    }

    /// Observes that a coordinator has loaded its groups. It may lack their latest records.
    fn on_new_coordinator(&mut self, model: &Model, world: &World, partition: &TopicPartition) {
        let Some(&partitions) = world.topics().get(&partition.topic) else { return };
        for group in
            self.groups_where(|group, _| coordinator_partition(group, partitions) == partition.partition)
        {
            self.on_cluster_change_of_members(model, &group);
            self.on_cluster_change_of_offsets(model, &group);
        }
    }

    /// Observes that a topic has been deleted or has new partitions, which rebalances its groups.
    pub(crate) fn on_topic_change(&mut self, model: &Model, topic: &StrBytes) {
        for group in self.groups_where(|_, log| model.logs[log].partition.topic == *topic) {
            self.on_cluster_change_of_members(model, &group);
        }
    }

    /// Returns the groups that have used a log, if both match.
    fn groups_where(&self, is_match: impl Fn(&StrBytes, LogId) -> bool) -> SortedSet<StrBytes> {
        let mut groups = SortedSet::new();
        for (owner, log) in self.progress.keys() {
            groups.extend(owner.group().filter(|group| is_match(group, *log)).cloned());
        }
        groups
    }

    fn on_cluster_change_of_members(&mut self, model: &Model, group: &StrBytes) {
        let change = Change { at: model.now(), origin: Interference::Cluster };
        self.changes.entry(group.clone()).or_default().of_members.push(change);
    }

    pub(super) fn on_cluster_change_of_offsets(&mut self, model: &Model, group: &StrBytes) {
        let change = Change { at: model.now(), origin: Interference::Cluster };
        self.changes.entry(group.clone()).or_default().of_offsets.push(change);
    }
}

/// Returns whether a member runs inside the world.
fn is_simulated(world: &World, group: &StrBytes, member: &StrBytes) -> bool {
    let table = world.history();
    if let Some(member) = table.member(&MemberKey { group: group.clone(), id: member.clone() }) {
        return member.identity.host == Host::Simulated;
    }
    // A static member joins before it knows its id.
    let GroupLookup::Found(group) = world.look_up_group(group) else { return false };
    let Some(client_id) = group.view.members.get(member) else { return false };
    let mut clients = table.connections().map(|(_, connection)| &connection.identity);
    clients.any(|client| client.host == Host::Simulated && client.client_id == *client_id)
}
