//! Finds the group members that disconnected without leaving. Their groups wait for them until
//! their sessions expire.

use std::collections::VecDeque;
use std::time::Duration;

use klamm_common::{ConnectionId, Timestamp};
use klamm_sorted::{SortedMap, SortedSet};
use klamm_wire::{Request, StrBytes};
use klamm_world::World;

/// The time that a member has to reconnect. Some clients open a new connection for each rebalance.
const RECONNECT_TIMEOUT: Duration = Duration::from_millis(500);

/// The number of disconnected members that are tracked. Older ones expire as in Kafka.
const MAX_DISCONNECTED: usize = 1_000;

/// A member of a group of any type.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Member {
    pub(super) group: StrBytes,
    pub(super) id: StrBytes,
}

impl Member {
    /// Returns the member whose session a request extends.
    pub(super) fn of(request: &Request) -> Option<Self> {
        let (group, id) = match request {
            Request::JoinGroup(request) => (&request.group_id, &request.member_id),
            Request::SyncGroup(request) => (&request.group_id, &request.member_id),
            Request::Heartbeat(request) => (&request.group_id, &request.member_id),
            Request::ConsumerGroupHeartbeat(request) => (&request.group_id, &request.member_id),
            Request::ShareGroupHeartbeat(request) => (&request.group_id, &request.member_id),
            Request::StreamsGroupHeartbeat(request) if request.instance_id.is_none() => {
                (&request.group_id, &request.member_id)
            }
            _ => return None,
        };
        // Slices of the request would keep the connection's read buffer alive.
        Some(Self { group: group.to_string().into(), id: id.to_string().into() })
    }

    /// Whether the member is still in its group. A static member does not count, because it must
    /// keep its partitions across a restart.
    fn can_expire(&self, world: &World) -> bool {
        !self.id.is_empty() && world.has_dynamic_member(&self.group, &self.id)
    }
}

/// The connections of all members.
#[derive(Debug, Default)]
pub(super) struct Members {
    connected: SortedMap<ConnectionId, SortedSet<Member>>,
    /// The members that closed their last connection, each with its deadline to reconnect.
    disconnected: VecDeque<(Timestamp, Member)>,
}

impl Members {
    /// Records a member's request. Returns `true` if it is the member's first on this connection.
    pub(super) fn connect(&mut self, connection: ConnectionId, member: &Member) -> bool {
        let is_first = self.connected.entry(connection).or_default().insert(member.clone());
        if is_first {
            self.disconnected.retain(|(_, other)| other != member);
        }
        is_first
    }

    pub(super) fn disconnect(&mut self, world: &World, connection: ConnectionId, is_by_client: bool) {
        for member in self.connected.remove(&connection).filter(|_| is_by_client).unwrap_or_default() {
            if self.connected.values().all(|members| !members.contains(&member)) && member.can_expire(world) {
                if self.disconnected.len() == MAX_DISCONNECTED {
                    self.disconnected.pop_front();
                }
                self.disconnected.push_back((world.now() + RECONNECT_TIMEOUT, member));
            }
        }
    }

    /// Returns whether a group still has a member that disconnected.
    pub(super) fn has_disconnected(&mut self, world: &World, group: &StrBytes) -> bool {
        self.disconnected.retain(|(_, member)| member.group != *group || member.can_expire(world));
        self.disconnected.iter().any(|(_, member)| member.group == *group)
    }

    pub(super) fn next_expiry(&self) -> Option<Timestamp> {
        self.disconnected.front().map(|(deadline, _)| *deadline)
    }

    pub(super) fn pop_disconnected(&mut self) -> Option<Member> {
        self.disconnected.pop_front().map(|(_, member)| member)
    }
}
