//! The partitions that each group member owns, as far as its client knows. An evicted member owns
//! its partitions until it notices the eviction, because it fetches them until then.

use klamm_common::{ConnectionId, TopicPartition};
use klamm_sorted::{SortedMap, SortedSet};
use klamm_wire::messages::{
    ConsumerGroupHeartbeatRequest, ConsumerGroupHeartbeatResponse, SyncGroupResponse,
};
use klamm_wire::{Request, StrBytes};
use klamm_world::{ClientRequest, GroupLookup, World, assigned_partitions, owned_partitions};

use super::{AwaitedAssignment, Consumers, Identity, Sequence, Topic, copy};

/// The number of members below which the departed ones are kept.
const MIN_MEMBERS_TO_CLEAN: usize = 64;

/// The maximum number of a connection's requests that wait for an assignment.
const MAX_AWAITED: usize = 16;

/// Identifies a member of a classic or consumer group.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct MemberKey {
    pub(crate) group: StrBytes,
    pub(crate) id: StrBytes,
}

impl MemberKey {
    fn new(group: &str, id: &str) -> Self {
        Self { group: copy(group), id: copy(id) }
    }
}

/// A member's current or past ownership of a partition.
#[derive(Debug, Clone, Copy)]
pub(super) struct Ownership {
    /// The member's first assignment of the partition. It has not fetched the partition before.
    pub(super) first_assigned: Sequence,
    /// The assignment since which the member has kept the partition and its position.
    pub(super) assigned: Sequence,
    /// The first OffsetFetch since then from a client with the member's identity and group.
    pub(super) offset_fetched: Option<Sequence>,
    /// The first successful ListOffsets after that from a client with the member's identity.
    pub(super) offsets_listed: Option<Sequence>,
    /// Whether the member's last assignment lacks the partition.
    is_revoked: bool,
    /// The request with which the member gave the partition up.
    pub(super) released: Option<Sequence>,
}

/// A member of a classic or consumer group.
#[derive(Debug)]
pub(super) struct Member {
    pub(super) identity: Identity,
    /// The open connections on which it has sent its member id.
    connections: SortedSet<ConnectionId>,
    /// The close of its last connection, unless it has reconnected.
    pub(super) disconnected: Option<Sequence>,
    pub(super) partitions: SortedMap<TopicPartition, Ownership>,
}

impl Member {
    pub(super) fn disconnect(&mut self, connection: ConnectionId, now: Sequence) {
        self.connections.remove(&connection);
        if self.connections.is_empty() {
            self.disconnected = Some(now);
        }
    }

    /// Returns the ownership of a partition that the member has not given up.
    pub(super) fn owned_mut(&mut self, partition: &TopicPartition) -> Option<&mut Ownership> {
        self.partitions.get_mut(partition).filter(|ownership| ownership.released.is_none())
    }

    fn assign(&mut self, assignment: &[TopicPartition], keeps_positions: bool, now: Sequence) {
        let assigned = SortedSet::from_iter(assignment);
        for &partition in &assigned {
            if self.owned_mut(partition).is_some() {
                continue;
            }
            let past = self.partitions.get(partition);
            let kept = past.filter(|past| keeps_positions && !past.is_revoked);
            let ownership = Ownership {
                first_assigned: past.map_or(now, |past| past.first_assigned),
                assigned: now,
                offset_fetched: kept.and_then(|kept| kept.offset_fetched).map(|_| now),
                offsets_listed: kept.and_then(|kept| kept.offsets_listed).map(|_| now),
                is_revoked: false,
                released: None,
            };
            self.partitions
                .insert(TopicPartition::new(copy(&partition.topic), partition.partition), ownership);
        }
        for (partition, ownership) in self.partitions.iter_mut() {
            ownership.is_revoked = !assigned.contains(&partition);
        }
    }

    fn release(&mut self, now: Sequence, is_released: impl Fn(&TopicPartition, &Ownership) -> bool) {
        for (partition, ownership) in self.partitions.iter_mut() {
            if ownership.released.is_none() && is_released(partition, ownership) {
                ownership.released = Some(now);
            }
        }
    }

    fn release_all(&mut self, now: Sequence) {
        self.release(now, |_, _| true);
    }
}

impl Consumers {
    /// Tracks a request if it belongs to a group protocol.
    pub(super) fn on_group_request(&mut self, world: &World, request: &ClientRequest) {
        let (connection, now) = (request.connection, self.now);
        match &request.request {
            Request::JoinGroup(join) => {
                // An eager consumer has given up all of its partitions and positions.
                let kept = join.protocols.first().map(|protocol| owned_partitions(&protocol.metadata));
                let kept = SortedSet::from_iter(kept.unwrap_or_default());
                if let Some(member) =
                    self.connect_member(connection, &MemberKey::new(&join.group_id, &join.member_id))
                {
                    member.release(now, |partition, _| !kept.contains(partition));
                }
            }
            Request::SyncGroup(sync) => {
                self.await_assignment(request, MemberKey::new(&sync.group_id, &sync.member_id))
            }
            Request::Heartbeat(heartbeat) => {
                self.resume_member(
                    world,
                    connection,
                    &MemberKey::new(&heartbeat.group_id, &heartbeat.member_id),
                );
            }
            Request::LeaveGroup(leave) => {
                let ids = leave.members.iter().map(|member| &member.member_id).chain([&leave.member_id]);
                for id in ids {
                    let member = self.members.get_mut(&MemberKey::new(&leave.group_id, id));
                    // A member that an administrator removes keeps fetching.
                    let identity = self.connections.get(&connection).map(|open| &open.identity);
                    if let Some(member) = member.filter(|member| Some(&member.identity) == identity) {
                        member.release_all(now);
                    }
                }
            }
            Request::ConsumerGroupHeartbeat(heartbeat) => {
                self.on_consumer_heartbeat(world, request, heartbeat)
            }
            _ => {}
        }
    }

    fn on_consumer_heartbeat(
        &mut self,
        world: &World,
        request: &ClientRequest,
        heartbeat: &ConsumerGroupHeartbeatRequest,
    ) {
        let key = MemberKey::new(&heartbeat.group_id, &heartbeat.member_id);
        let is_joining_or_leaving = heartbeat.member_epoch <= 0;
        if !is_joining_or_leaving {
            self.resume_member(world, request.connection, &key);
        }
        if let Some(member) = self.members.get_mut(&key) {
            if is_joining_or_leaving {
                member.release_all(self.now);
            } else if let Some(owned) = &heartbeat.topic_partitions {
                let mut kept = SortedSet::new();
                for owned in owned {
                    if let Some(topic) = Topic::find(world, "", owned.topic_id) {
                        kept.extend(topic.existing(owned.partitions.iter().copied()));
                    }
                }
                // The list also lacks the partitions that the member has yet to acknowledge.
                member.release(self.now, |partition, ownership| {
                    ownership.is_revoked && !kept.contains(partition)
                });
            }
        }
        self.await_assignment(request, key);
    }

    pub(super) fn on_synced(
        &mut self,
        connection: ConnectionId,
        correlation_id: i32,
        response: &SyncGroupResponse,
    ) {
        let key = self.take_awaited(connection, correlation_id);
        if let Some(key) = key.filter(|_| response.error_code == 0) {
            self.assign(connection, &key, &assigned_partitions(&response.assignment));
        }
    }

    pub(super) fn on_consumer_heartbeat_response(
        &mut self,
        world: &World,
        connection: ConnectionId,
        correlation_id: i32,
        response: &ConsumerGroupHeartbeatResponse,
    ) {
        let Some(mut key) = self.take_awaited(connection, correlation_id) else { return };
        let Some(assignment) = response.assignment.as_ref().filter(|_| response.error_code == 0) else {
            return;
        };
        // Before KIP-1082, the coordinator generates the member id.
        if let Some(id) = response.member_id.as_ref().filter(|_| key.id.is_empty()) {
            key.id = copy(id);
        }
        let mut partitions = Vec::new();
        for assigned in &assignment.topic_partitions {
            let Some(topic) = Topic::find(world, "", assigned.topic_id) else { continue };
            partitions.extend(topic.existing(assigned.partitions.iter().copied()));
        }
        self.assign(connection, &key, &partitions);
    }

    fn await_assignment(&mut self, request: &ClientRequest, member: MemberKey) {
        let Some(connection) = self.connections.get_mut(&request.connection) else { return };
        // A fault may have dropped the responses.
        if connection.awaited_assignments.len() == MAX_AWAITED {
            connection.awaited_assignments.pop_front();
        }
        connection
            .awaited_assignments
            .push_back(AwaitedAssignment { correlation_id: request.correlation_id, member });
    }

    fn take_awaited(&mut self, connection: ConnectionId, correlation_id: i32) -> Option<MemberKey> {
        let awaited = &mut self.connections.get_mut(&connection)?.awaited_assignments;
        let index = awaited.iter().position(|awaited| awaited.correlation_id == correlation_id)?;
        Some(awaited.remove(index)?.member)
    }

    fn assign(&mut self, connection: ConnectionId, key: &MemberKey, assignment: &[TopicPartition]) {
        let now = self.now;
        let keeps_positions = self.connections.get(&connection).is_some_and(|open| open.keeps_positions);
        let Some(member) = self.add_member(connection, key) else { return };
        member.assign(assignment, keeps_positions, now);
        let topics = self.assigned_topics.entry(key.group.clone()).or_default();
        for partition in assignment {
            if !topics.contains(&partition.topic) {
                topics.insert(copy(&partition.topic));
            }
        }
    }

    /// Adds a connection to a member, which is created if it is new.
    fn add_member(&mut self, id: ConnectionId, key: &MemberKey) -> Option<&mut Member> {
        if !self.members.contains_key(key) {
            let connection = self.connections.get(&id)?;
            // A client that gets a new member id keeps the connections on which it has fetched.
            let previous_id = connection.members.get(&key.group).cloned();
            let previous =
                previous_id.and_then(|id| self.members.remove(&MemberKey { group: key.group.clone(), id }));
            let mut member = Member {
                identity: connection.identity.clone(),
                connections: SortedSet::new(),
                disconnected: None,
                partitions: previous.map(|previous| previous.partitions).unwrap_or_default(),
            };
            member.release_all(self.now);
            self.members.insert(key.clone(), member);
        }
        self.connect_member(id, key)
    }

    /// Adds a connection to a member, if it is known.
    fn connect_member(&mut self, id: ConnectionId, key: &MemberKey) -> Option<&mut Member> {
        let connection = self.connections.get_mut(&id)?;
        connection.add_group(&key.group);
        let member = self.members.get_mut(key)?;
        connection.members.insert(key.group.clone(), key.id.clone());
        member.connections.insert(id);
        member.disconnected = None;
        Some(member)
    }

    /// Tracks a heartbeat. A member that has received no assignment from this server, but has one,
    /// has outlived a previous server with the same data directory, and has kept its positions.
    fn resume_member(&mut self, world: &World, connection: ConnectionId, key: &MemberKey) {
        if self.connect_member(connection, key).is_some() {
            return;
        }
        let GroupLookup::Found(group) = world.look_up_group(&key.group) else { return };
        let Some(assignment) = group.view.assigned.get(&key.id) else { return };
        self.assign(connection, key, assignment);
        let Some(member) = self.members.get_mut(key) else { return };
        for ownership in member.partitions.values_mut() {
            ownership.first_assigned = 0;
            ownership.offset_fetched = Some(self.now);
            ownership.offsets_listed = Some(self.now);
        }
    }

    /// Removes the members that cannot return and explain no connection's fetches, whenever the
    /// number of members has doubled.
    pub(super) fn remove_departed_members(&mut self, world: &World) {
        if self.members.len() < MIN_MEMBERS_TO_CLEAN.max(2 * self.retained_members) {
            return;
        }
        let mut groups = SortedMap::new();
        let connections = &self.connections;
        self.members.retain(|key, member| {
            let Some(disconnected) = member.disconnected else { return true };
            let can_return =
                match groups.entry(key.group.clone()).or_insert_with(|| world.look_up_group(&key.group)) {
                    GroupLookup::NoCoordinator => true,
                    GroupLookup::NotFound => false,
                    GroupLookup::Found(group) => group.view.members.contains_key(&key.id),
                };
            if can_return {
                return true;
            }
            for connection in connections.values().filter(|connection| connection.identity == member.identity)
            {
                for (partition, ownership) in &member.partitions {
                    let first_fetch = connection.fetches.first(world, partition);
                    if first_fetch
                        .is_some_and(|first| (ownership.first_assigned..disconnected).contains(&first))
                    {
                        return true;
                    }
                }
            }
            false
        });
        self.retained_members = self.members.len();
    }
}
