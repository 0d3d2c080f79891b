//! The members of groups, and the partitions that each owns, as far as its client knows. An evicted
//! member owns its partitions until it notices the eviction, because it fetches them until then.

use std::time::Duration;

use klamm_common::state::GroupType;
use klamm_common::{ConnectionId, Timestamp, TopicPartition};
use klamm_sim_client::rules::POLL_TIMEOUT_REASON;
use klamm_sorted::{SortedMap, SortedSet};
use klamm_wire::{Request, StrBytes};

use crate::{Close, Identity, Moment, Sequence, copy};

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

/// A client that has sent a member id.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Member {
    pub identity: Identity,
    /// It is unknown while the member has only committed.
    pub protocol: Option<GroupType>,
    /// Whether it has sent a `group.instance.id`.
    pub is_static: bool,
    /// It is known for the classic and the consumer protocol.
    pub session_timeout: Option<Duration>,
    /// The open connections on which it has sent its member id.
    pub connections: SortedSet<ConnectionId>,
    pub last_connection: ConnectionId,
    pub last_request: Moment,
    /// The latest FindCoordinator request for its group, from any client.
    pub last_coordinator_lookup: Sequence,
    /// The close of its last connection, unless it has reconnected.
    pub disconnected: Option<Close>,
    /// The time of its latest assignment. Only the classic and the consumer protocol have these.
    pub assigned: Option<Timestamp>,
    /// Whether it has left with the reason that it exceeded `max.poll.interval.ms`.
    pub has_poll_timeout: bool,
    /// Whether it has joined its group in this world.
    pub(crate) has_joined: bool,
    pub(crate) partitions: SortedMap<TopicPartition, Ownership>,
}

impl Member {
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

    pub(crate) fn on_request(&mut self, request: &Request) {
        self.protocol = protocol(request).or(self.protocol);
        self.session_timeout = session_timeout(request).or(self.session_timeout);
        let (is_joining, instance_id) = match request {
            Request::JoinGroup(join) => (true, &join.group_instance_id),
            Request::SyncGroup(sync) => (true, &sync.group_instance_id),
            Request::ConsumerGroupHeartbeat(heartbeat) => {
                (heartbeat.member_epoch == 0, &heartbeat.instance_id)
            }
            Request::StreamsGroupHeartbeat(heartbeat) => {
                (heartbeat.member_epoch == 0, &heartbeat.instance_id)
            }
            _ => return,
        };
        self.has_joined |= is_joining;
        self.is_static |= instance_id.is_some();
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

/// Iterates over the members of a group.
pub(crate) fn members_of_mut<'a>(
    members: &'a mut SortedMap<MemberKey, Member>,
    group: &'a StrBytes,
) -> impl Iterator<Item = &'a mut Member> {
    let first = MemberKey { group: group.clone(), id: StrBytes::default() };
    members.range_mut(first..).take_while(move |(key, _)| key.group == *group).map(|(_, member)| member)
}
