//! The members of groups, and the partitions that each owns, as far as its client knows. An evicted
//! member owns its partitions until it notices the eviction, because it fetches them until then.

use std::time::Duration;

use klamm_common::state::GroupType;
use klamm_common::{ConnectionId, Timestamp, TopicPartition};
use klamm_sim_client::rules::POLL_TIMEOUT_REASON;
use klamm_sorted::{SortedMap, SortedSet};
use klamm_wire::{Request, StrBytes};

use crate::{Close, Connection, History, Identity, Moment, Outcome, Sequence, copy, is_coordinator_error};

/// The default of `group.consumer.session.timeout.ms`, which the members of KIP-848 do not send.
const CONSUMER_SESSION_TIMEOUT: Duration = Duration::from_secs(45);

/// Identifies a member of a group of any type.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct MemberKey {
    pub group: StrBytes,
    pub id: StrBytes,
}

impl MemberKey {
    /// Returns the member that sends a request to its coordinator. The id is empty in a member's
    /// first request to join. The strings are slices of the request.
    pub fn of(request: &Request) -> Option<Self> {
        let (group, id) = match request {
            Request::JoinGroup(request) => (&request.group_id, &request.member_id),
            Request::SyncGroup(request) => (&request.group_id, &request.member_id),
            Request::Heartbeat(request) => (&request.group_id, &request.member_id),
            Request::OffsetCommit(request) if !request.member_id.is_empty() => {
                (&request.group_id, &request.member_id)
            }
            Request::ConsumerGroupHeartbeat(request) => (&request.group_id, &request.member_id),
            Request::ShareGroupHeartbeat(request) => (&request.group_id, &request.member_id),
            Request::StreamsGroupHeartbeat(request) => (&request.group_id, &request.member_id),
            _ => return None,
        };
        Some(Self { group: group.0.clone(), id: id.clone() })
    }

    pub(crate) fn copy(&self) -> Self {
        Self { group: copy(&self.group), id: copy(&self.id) }
    }
}

/// Returns the session timeout of the sender of a JoinGroup or ConsumerGroupHeartbeat request.
pub fn session_timeout(request: &Request) -> Option<Duration> {
    match request {
        Request::JoinGroup(join) => {
            Some(Duration::from_millis(join.session_timeout_ms.unsigned_abs().into()))
        }
        Request::ConsumerGroupHeartbeat(_) => Some(CONSUMER_SESSION_TIMEOUT),
        _ => None,
    }
}

/// Returns whether a reason for leaving is the one that the Java client (`AbstractCoordinator`) or
/// a simulated consumer sends after `max.poll.interval.ms`.
pub fn is_poll_timeout(reason: &str) -> bool {
    ["poll timeout has expired", POLL_TIMEOUT_REASON].iter().any(|known| reason.contains(known))
}

/// Returns whether a request asks to join a classic, consumer or streams group.
pub(crate) fn is_join(request: &Request) -> bool {
    match request {
        Request::JoinGroup(_) => true,
        Request::ConsumerGroupHeartbeat(heartbeat) => heartbeat.member_epoch == 0,
        Request::StreamsGroupHeartbeat(heartbeat) => heartbeat.member_epoch == 0,
        _ => false,
    }
}

/// Returns the protocol that a member's request belongs to, unless all protocols use it.
const fn protocol(request: &Request) -> Option<GroupType> {
    match request {
        Request::JoinGroup(_) | Request::SyncGroup(_) | Request::Heartbeat(_) => Some(GroupType::Classic),
        Request::ConsumerGroupHeartbeat(_) => Some(GroupType::Consumer),
        Request::ShareGroupHeartbeat(_) => Some(GroupType::Share),
        Request::StreamsGroupHeartbeat(_) => Some(GroupType::Streams),
        _ => None,
    }
}

/// A member's current or past ownership of a partition.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Ownership {
    /// The member's first assignment of the partition. It has not fetched the partition before.
    pub(crate) first_assigned: Sequence,
    /// The assignment since which the member has kept the partition and its position.
    pub(crate) assigned: Sequence,
    /// The first OffsetFetch since then from a client with the member's identity and group.
    pub(crate) offset_fetched: Option<Sequence>,
    /// The first successful ListOffsets after that from a client with the member's identity.
    pub(crate) offsets_listed: Option<Sequence>,
    /// Whether the member's last assignment lacks the partition.
    pub(crate) is_revoked: bool,
    /// The request with which the member gave the partition up.
    pub(crate) released: Option<Sequence>,
    /// The same, unless that was a leave after `max.poll.interval.ms`. The consumer can then fetch
    /// again in its next poll, until it rejoins.
    pub(crate) last_possible_fetch: Option<Sequence>,
}

/// The reason that a member has sent when it left (KIP-800).
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum LeaveReason {
    PollTimeout,
    Other,
}

/// A client's time in a group under one member id. If it joins again after it has left or has been
/// removed, it is a new member, which inherits its partitions.
#[derive(Debug, Clone, PartialEq)]
pub struct Member {
    /// It is empty until the coordinator has generated it.
    pub id: StrBytes,
    pub identity: Identity,
    /// It is unknown while the member has only committed.
    pub protocol: Option<GroupType>,
    /// Whether it subscribes to topics, unlike a worker of Kafka Connect, for example.
    pub is_consumer: bool,
    /// Whether it has sent a `group.instance.id`.
    pub is_static: bool,
    /// Whether it leaves its group when it is closed. Static members and Kafka Streams clients let
    /// their sessions expire instead.
    pub leaves: bool,
    /// It is known for the classic and the consumer protocol.
    pub session_timeout: Option<Duration>,
    /// JoinGroup version 0 has only the session timeout.
    pub rebalance_timeout: Option<Duration>,
    /// The open connections on which it has sent its member id.
    pub connections: SortedSet<ConnectionId>,
    pub last_connection: ConnectionId,
    pub last_request: Moment,
    /// The latest FindCoordinator request for its group, from any client.
    pub last_coordinator_lookup: Sequence,
    /// The close of its last connection, unless it has reconnected.
    pub disconnected: Option<Close>,
    /// Its first request to join, or else its first request.
    pub joined: Moment,
    /// The time of its latest assignment. Only the classic and the consumer protocol have these.
    pub assigned: Option<Timestamp>,
    pub left: Option<Moment>,
    pub leave_reason: Option<LeaveReason>,
    /// Whether it has joined its group in this world.
    pub(crate) has_joined: bool,
    pub(crate) partitions: SortedMap<TopicPartition, Ownership>,

    // Only a complete history maintains the remaining fields.
    pub topics: SortedSet<StrBytes>,
    /// The latest successful response to a request to join.
    pub admitted: Option<Moment>,
    /// Each assignment, with the time at which the member received it.
    pub assignments: Vec<(Moment, Vec<TopicPartition>)>,
    /// The latest request that extends the session, with its connection and its outcome.
    pub last_heartbeat: Moment,
    pub heartbeat_connection: ConnectionId,
    pub heartbeat_outcome: Outcome,
    pub removed: Option<Moment>,
}

impl Member {
    pub(crate) fn new(id: &StrBytes, number: ConnectionId, connection: &Connection, now: Moment) -> Self {
        Self {
            id: copy(id),
            identity: connection.identity.clone(),
            protocol: None,
            is_consumer: false,
            is_static: false,
            leaves: false,
            session_timeout: connection.session_timeout,
            rebalance_timeout: None,
            connections: SortedSet::new(),
            last_connection: number,
            last_request: now,
            last_coordinator_lookup: 0,
            disconnected: None,
            joined: now,
            assigned: None,
            left: None,
            leave_reason: None,
            has_joined: false,
            partitions: SortedMap::new(),
            topics: SortedSet::new(),
            admitted: None,
            assignments: Vec::new(),
            last_heartbeat: now,
            heartbeat_connection: number,
            heartbeat_outcome: Outcome::NoResponse,
            removed: None,
        }
    }

    /// Returns the member that the same client becomes with a request to join.
    pub(crate) fn successor(&self, joined: Moment) -> Self {
        Self {
            joined,
            left: None,
            leave_reason: None,
            admitted: None,
            assignments: Vec::new(),
            last_heartbeat: joined,
            heartbeat_connection: self.last_connection,
            heartbeat_outcome: Outcome::NoResponse,
            removed: None,
            ..self.clone()
        }
    }

    pub(crate) const fn has_ended(&self) -> bool {
        self.left.is_some() || self.removed.is_some()
    }

    /// See [`Identity::name`].
    pub fn client(&self) -> &StrBytes {
        self.identity.name()
    }

    /// Returns the time for which a rebalance waits for it.
    pub fn rebalance_wait(&self) -> Duration {
        self.rebalance_timeout.or(self.session_timeout).unwrap_or_default()
    }

    /// Returns the moment at which the client closed its connection to the coordinator.
    pub fn closed(&self, history: &History) -> Option<Moment> {
        history.closed_by_client(self.heartbeat_connection)
    }

    /// Returns the moment at which the member stopped, or the current one.
    pub fn end(&self, history: &History) -> Moment {
        let ends = [self.left, self.removed, self.closed(history)];
        ends.into_iter().flatten().min().unwrap_or(history.now)
    }

    /// Returns the assignment at a moment, and when it was received.
    pub fn assignment_at(&self, moment: Moment) -> Option<&(Moment, Vec<TopicPartition>)> {
        self.assignments.iter().rfind(|(at, _)| *at <= moment)
    }

    /// Returns whether the member's latest assignment at a moment has a partition.
    pub fn has_at(&self, partition: &TopicPartition, moment: Moment) -> bool {
        self.assignment_at(moment).is_some_and(|(_, partitions)| partitions.contains(partition))
    }

    /// Returns whether its latest heartbeat has no response, or did not reach the coordinator.
    pub const fn has_failed_heartbeat(&self) -> bool {
        match self.heartbeat_outcome {
            Outcome::NoResponse => true,
            Outcome::Succeeded => false,
            Outcome::Failed(error) => is_coordinator_error(error),
        }
    }

    /// Iterates over the partitions that it has been assigned, and has not given up.
    pub fn owned(&self) -> impl Iterator<Item = &TopicPartition> {
        self.partitions
            .iter()
            .filter(|(_, ownership)| ownership.released.is_none())
            .map(|(partition, _)| partition)
    }

    /// Iterates over the partitions of its latest assignment.
    pub(crate) fn assignment(&self) -> impl Iterator<Item = &TopicPartition> {
        self.partitions.iter().filter(|(_, ownership)| !ownership.is_revoked).map(|(partition, _)| partition)
    }

    /// Iterates over the partitions that it owns or has owned.
    pub fn ever_owned(&self) -> impl Iterator<Item = &TopicPartition> {
        self.partitions.keys()
    }

    pub(crate) fn on_request(&mut self, request: &Request, now: Moment) {
        self.protocol = protocol(request).or(self.protocol);
        self.session_timeout = session_timeout(request).or(self.session_timeout);
        let timeout = |millis: i32| u64::try_from(millis).ok().map(Duration::from_millis);
        match request {
            Request::JoinGroup(join) => {
                let is_streams = join.protocols.iter().any(|protocol| &*protocol.name == "stream");
                self.is_static |= join.group_instance_id.is_some();
                self.is_consumer = &*join.protocol_type == "consumer";
                self.leaves = !self.is_static && !is_streams;
                self.rebalance_timeout = timeout(join.rebalance_timeout_ms);
            }
            Request::SyncGroup(sync) => self.is_static |= sync.group_instance_id.is_some(),
            Request::ConsumerGroupHeartbeat(heartbeat) => {
                self.is_static |= heartbeat.instance_id.is_some();
                self.is_consumer = true;
                self.leaves = !self.is_static;
                self.rebalance_timeout = timeout(heartbeat.rebalance_timeout_ms).or(self.rebalance_timeout);
                if heartbeat.member_epoch < 0 {
                    self.leave(now, None);
                }
            }
            Request::StreamsGroupHeartbeat(heartbeat) => {
                self.is_static |= heartbeat.instance_id.is_some();
                self.rebalance_timeout = timeout(heartbeat.rebalance_timeout_ms).or(self.rebalance_timeout);
            }
            _ => return,
        }
        self.has_joined |= is_join(request) || matches!(request, Request::SyncGroup(_));
    }

    /// Records a request to leave, unless the coordinator has removed the member before.
    pub(crate) fn leave(&mut self, now: Moment, reason: Option<LeaveReason>) {
        if self.removed.is_none() {
            self.left.get_or_insert(now);
            self.leave_reason = reason.or(self.leave_reason);
        }
    }

    pub(crate) fn disconnect(&mut self, connection: ConnectionId, close: Close) {
        self.connections.remove(&connection);
        if self.connections.is_empty() {
            self.disconnected = Some(close);
        }
    }

    /// Returns the ownership of a partition that the member has not given up.
    pub(crate) fn owned_mut(&mut self, partition: &TopicPartition) -> Option<&mut Ownership> {
        self.partitions.get_mut(partition).filter(|ownership| ownership.released.is_none())
    }

    pub(crate) fn assign(&mut self, assignment: &[TopicPartition], keeps_positions: bool, now: Sequence) {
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
                last_possible_fetch: None,
            };
            self.partitions
                .insert(TopicPartition::new(copy(&partition.topic), partition.partition), ownership);
        }
        for (partition, ownership) in self.partitions.iter_mut() {
            ownership.is_revoked = !assigned.contains(&partition);
        }
    }

    pub(crate) fn release(
        &mut self,
        now: Sequence,
        is_released: impl Fn(&TopicPartition, &Ownership) -> bool,
    ) {
        for (partition, ownership) in self.partitions.iter_mut() {
            if ownership.last_possible_fetch.is_none() && is_released(partition, ownership) {
                ownership.released.get_or_insert(now);
                ownership.last_possible_fetch = Some(now);
            }
        }
    }

    pub(crate) fn release_all(&mut self, now: Sequence) {
        self.release(now, |_, _| true);
    }
}
