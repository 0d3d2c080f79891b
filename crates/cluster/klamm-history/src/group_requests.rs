//! Applies the requests and responses of the group protocols to the members.

use klamm_broker::{GroupLookup, assigned_partitions, owned_partitions};
use klamm_common::{ConnectionId, TopicPartition};
use klamm_sorted::{SortedMap, SortedSet};
use klamm_wire::messages::{
    ConsumerGroupHeartbeatRequest, ConsumerGroupHeartbeatResponse, FindCoordinatorRequest, JoinGroupRequest,
    LeaveGroupRequest, SyncGroupResponse,
};
use klamm_wire::{Request, StrBytes, Uuid};

use crate::event::ClientRequest;
use crate::members::{Ownership, is_join};
use crate::nodes::Nodes;
use crate::partitions::Topics;
use crate::{
    History, Host, LeaveReason, Member, MemberKey, Moment, Sequence, copy, is_poll_timeout, session_timeout,
};

/// `FindCoordinatorRequest.CoordinatorType.GROUP`.
const GROUP_KEY_TYPE: i8 = 0;

/// Adds those of a topic's partitions that exist.
fn add_partitions(partitions: &mut Vec<TopicPartition>, topics: Topics<'_>, topic_id: Uuid, indexes: &[i32]) {
    let Some(topic) = topics.find(&StrBytes::default(), topic_id) else { return };
    for &index in indexes.iter().filter(|index| topic.partition(**index).is_some()) {
        partitions.push(TopicPartition::new(topic.name.clone(), index));
    }
}

impl History {
    pub(crate) fn on_find_coordinator(&mut self, id: ConnectionId, request: &FindCoordinatorRequest) {
        let Some(connection) = self.connections.get_mut(&id).filter(|_| request.key_type == GROUP_KEY_TYPE)
        else {
            return;
        };
        for group in request.coordinator_keys.iter().chain([&request.key]) {
            connection.add_group(group);
            self.members.update_group(group, |member| member.last_coordinator_lookup = self.now.sequence);
        }
    }

    /// Records a request if it belongs to a group protocol.
    pub(crate) fn on_group_request(&mut self, nodes: &dyn Nodes, request: &ClientRequest) {
        let id = request.connection;
        if let Request::LeaveGroup(leave) = &request.request {
            return self.on_leave(id, leave);
        }
        let Some(key) = MemberKey::of(&request.request) else { return };
        let now = self.now;
        if is_join(&request.request) {
            self.renew_member(&key, now);
        }
        if let Some(member) = self.connect_member(id, &key) {
            member.on_request(&request.request, now);
        }
        match &request.request {
            Request::JoinGroup(join) => self.on_join(request, &key, join),
            Request::SyncGroup(_) => self.await_assignment(id, key),
            Request::Heartbeat(_) => self.resume_member(nodes, id, &key),
            Request::ConsumerGroupHeartbeat(heartbeat) => {
                self.on_consumer_heartbeat(nodes, id, key, heartbeat)
            }
            _ => {}
        }
    }

    /// Starts a new member for a request to join, if the latest one with its id has ended.
    pub(crate) fn renew_member(&mut self, key: &MemberKey, joined: Moment) {
        if let Some(ended) = self.members.get(key).filter(|member| member.has_ended()) {
            self.members.add(&key.group, ended.successor(joined));
            self.growth.add(1);
        }
    }

    /// Releases the partitions that a joining member no longer owns. An eager consumer has given up
    /// all of its partitions and positions.
    fn on_join(&mut self, request: &ClientRequest, key: &MemberKey, join: &JoinGroupRequest) {
        let Some(connection) = self.connections.get_mut(&request.connection) else { return };
        connection.session_timeout = session_timeout(&request.request);
        let kept = join.protocols.first().map(|protocol| owned_partitions(&protocol.metadata));
        let kept = SortedSet::from_iter(kept.unwrap_or_default());
        // A client that joins without an id is the one that has used the connection before.
        let is_sender =
            |other: &&MemberKey| other.group == key.group && (key.id.is_empty() || other.id == key.id);
        for sender in connection.members.keys().filter(is_sender) {
            if let Some(member) = self.members.get_mut(sender) {
                member.release(self.now.sequence, |partition, _| !kept.contains(partition));
            }
        }
    }

    fn on_leave(&mut self, id: ConnectionId, leave: &LeaveGroupRequest) {
        let Some(connection) = self.connections.get(&id) else { return };
        let leaving = leave.members.iter().map(|member| (&member.member_id, member.reason.as_deref()));
        for (member_id, reason) in leaving.chain([(&leave.member_id, None)]) {
            let key = MemberKey { group: leave.group_id.0.clone(), id: member_id.clone() };
            let Some(member) = self.members.get_mut(&key) else { continue };
            let reason =
                reason.filter(|reason| !reason.is_empty()).map(|reason| match is_poll_timeout(reason) {
                    true => LeaveReason::PollTimeout,
                    false => LeaveReason::Other,
                });
            member.leave(self.now, reason);
            // A member that an administrator removes keeps fetching.
            if member.identity != connection.identity {
                continue;
            }
            if reason == Some(LeaveReason::PollTimeout) {
                for ownership in member.partitions.values_mut() {
                    ownership.released.get_or_insert(self.now.sequence);
                }
            } else {
                member.release_all(self.now.sequence);
            }
        }
    }

    fn on_consumer_heartbeat(
        &mut self,
        nodes: &dyn Nodes,
        id: ConnectionId,
        key: MemberKey,
        heartbeat: &ConsumerGroupHeartbeatRequest,
    ) {
        let is_joining_or_leaving = heartbeat.member_epoch <= 0;
        if !is_joining_or_leaving {
            self.resume_member(nodes, id, &key);
        }
        if let Some(member) = self.members.get_mut(&key) {
            if is_joining_or_leaving {
                member.release_all(self.now.sequence);
            } else if let Some(owned) = &heartbeat.topic_partitions {
                let mut kept = Vec::new();
                for owned in owned {
                    add_partitions(&mut kept, Topics::of(nodes), owned.topic_id, &owned.partitions);
                }
                let kept = SortedSet::from_iter(kept);
                // The list also lacks the partitions that the member has yet to acknowledge.
                member.release(self.now.sequence, |partition, ownership| {
                    ownership.is_revoked && !kept.contains(partition)
                });
            }
        }
        self.await_assignment(id, key);
    }

    pub(crate) fn on_synced(&mut self, id: ConnectionId, sent: Sequence, response: &SyncGroupResponse) {
        if let Some(key) = self.take_awaited(id, sent).filter(|_| response.error_code == 0) {
            self.assign(id, &key, &assigned_partitions(&response.assignment));
        }
    }

    pub(crate) fn on_consumer_heartbeat_response(
        &mut self,
        topics: Topics<'_>,
        id: ConnectionId,
        sent: Sequence,
        response: &ConsumerGroupHeartbeatResponse,
    ) {
        let Some(mut key) = self.take_awaited(id, sent) else { return };
        let Some(assignment) = response.assignment.as_ref().filter(|_| response.error_code == 0) else {
            return;
        };
        // Before KIP-1082, the coordinator generates the member id.
        if let Some(member_id) = response.member_id.as_ref().filter(|_| key.id.is_empty()) {
            key.id = member_id.clone();
            self.name_member(&key, id);
            self.connect_member(id, &key);
        }
        let mut partitions = Vec::new();
        for assigned in &assignment.topic_partitions {
            add_partitions(&mut partitions, topics, assigned.topic_id, &assigned.partitions);
        }
        self.assign(id, &key, &partitions);
    }

    fn await_assignment(&mut self, id: ConnectionId, member: MemberKey) {
        if let Some(connection) = self.connections.get_mut(&id) {
            connection.awaited_assignments.insert(self.now.sequence, member);
        }
    }

    fn take_awaited(&mut self, id: ConnectionId, sent: Sequence) -> Option<MemberKey> {
        self.connections.get_mut(&id)?.awaited_assignments.remove(&sent)
    }

    fn assign(&mut self, id: ConnectionId, key: &MemberKey, assignment: &[TopicPartition]) {
        let inherited = self.take_partitions_of_previous_id(id, key);
        let (Some(connection), Some(member)) = (self.connections.get(&id), self.members.get_mut(key)) else {
            return;
        };
        if let Some(partitions) = inherited {
            member.partitions = partitions;
            member.release_all(self.now.sequence);
        }
        member.assigned = Some(self.now.time);
        member.assign(assignment, connection.keeps_positions, self.now.sequence);
        for partition in member.partitions.keys() {
            let owners = self.owners.entry((partition.clone(), member.identity.clone())).or_default();
            if !owners.contains(key) {
                owners.insert(key.copy());
            }
        }
        if member.identity.host == Host::Simulated {
            return;
        }
        let topics = self.assigned_topics.entry(copy(&key.group)).or_default();
        for partition in assignment {
            if !topics.contains(&partition.topic) {
                topics.insert(copy(&partition.topic));
            }
        }
    }

    /// Takes the partitions of the member id that a client has used before its new one. The client
    /// keeps the connections on which it has fetched them.
    fn take_partitions_of_previous_id(
        &mut self,
        id: ConnectionId,
        key: &MemberKey,
    ) -> Option<SortedMap<TopicPartition, Ownership>> {
        let is_assigned =
            |key: &MemberKey| self.members.get(key).is_some_and(|member| member.assigned.is_some());
        if is_assigned(key) {
            return None;
        }
        let members = self.connections.get(&id)?.members.iter();
        let earlier = members.filter(|(other, _)| other.group == key.group && is_assigned(other));
        let (previous, _) = earlier.max_by_key(|(_, last_request)| **last_request)?;
        Some(std::mem::take(&mut self.members.get_mut(previous)?.partitions))
    }

    /// Records a member's request. Returns the member, unless it has no id yet.
    fn connect_member(&mut self, id: ConnectionId, key: &MemberKey) -> Option<&mut Member> {
        let connection = self.connections.get_mut(&id)?;
        connection.has_member = true;
        connection.add_group(&key.group);
        if key.id.is_empty() {
            return None;
        }
        match connection.members.get_mut(key) {
            Some(last_request) => *last_request = self.now,
            None => {
                connection.members.insert(key.copy(), self.now);
                if self.members.get(key).is_none() {
                    self.members.add(&key.group, Member::new(&key.id, id, connection, self.now));
                }
                self.growth.add(1);
            }
        }
        let member = self.members.get_mut(key)?;
        (member.last_connection, member.last_request) = (id, self.now);
        // A request can race with a close by the broker.
        if connection.closed.is_none() {
            member.connections.insert(id);
        }
        member.disconnected = connection.closed.filter(|_| member.connections.is_empty());
        Some(member)
    }

    /// Records a heartbeat. A member that has received no assignment from this world, but has one,
    /// has outlived a previous cluster with the same data directory, and has kept its positions.
    fn resume_member(&mut self, nodes: &dyn Nodes, id: ConnectionId, key: &MemberKey) {
        let is_new = |member: &Member| member.assigned.is_none() && !member.has_joined;
        if !self.members.get(key).is_some_and(is_new) {
            return;
        }
        let GroupLookup::Found(group) = nodes.look_up_group(&key.group) else { return };
        let Some(assignment) = group.view.assigned.get(&key.id) else { return };
        self.assign(id, key, assignment);
        let Some(member) = self.members.get_mut(key) else { return };
        for ownership in member.partitions.values_mut() {
            ownership.first_assigned = 0;
            ownership.offset_fetched = Some(self.now.sequence);
            ownership.offsets_listed = Some(self.now.sequence);
        }
    }
}
