//! Finds the group members that disconnected without leaving. Their groups wait for them until
//! their sessions expire.
//!
//! A running client also closes its connection to the coordinator, if that has failed or moved. It
//! may then stay silent for seconds. Such a member is not tracked until its next request.

use std::collections::VecDeque;
use std::time::Duration;

use klamm_common::{ConnectionId, NodeId, Timestamp};
use klamm_sorted::{SortedMap, SortedSet};
use klamm_wire::request_groups::names_group;
use klamm_wire::{Request, Response, StrBytes};
use klamm_world::{ClientRequest, World};

use super::clients::CoordinatorClose;
use super::failures::{PendingRequests, has_coordinator_error};
use crate::clock::Clock;

/// The time that a member has to reconnect. Some clients open a new connection for each rebalance.
const RECONNECT_TIMEOUT: Duration = Duration::from_millis(500);

/// The time after a failure in which a client may still react to it, for example to a response that
/// it handles late. It is also the time that such a member has to reconnect, after its backoff.
const RECOVERY_TIME: Duration = Duration::from_secs(5);

/// The time after an error in which requests may arrive that the client sent before it read the
/// error.
const IN_FLIGHT_TIME: Duration = Duration::from_millis(50);

/// The number of disconnected members that are tracked. Older ones expire as in Kafka.
const MAX_DISCONNECTED: usize = 1_000;

/// A member of a group of any type.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Member {
    pub(super) group: StrBytes,
    pub(super) id: StrBytes,
}

impl Member {
    /// Returns the member that sends a request over its connection to the coordinator.
    pub(super) fn of(request: &Request) -> Option<Self> {
        let (group, id) = match request {
            Request::JoinGroup(request) => (&request.group_id, &request.member_id),
            Request::SyncGroup(request) => (&request.group_id, &request.member_id),
            Request::Heartbeat(request) => (&request.group_id, &request.member_id),
            Request::OffsetCommit(request) if !request.member_id.is_empty() => {
                (&request.group_id, &request.member_id)
            }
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

/// A connection on which a member has sent a request.
#[derive(Debug, Default)]
struct Connection {
    members: SortedSet<Member>,
    pending: PendingRequests,
    /// The time of the last response that makes a client close the connection.
    failed_at: Option<Timestamp>,
    /// Whether a client has looked up a member's coordinator since the last request of a member.
    has_coordinator_lookup: bool,
}

impl Connection {
    /// Returns whether a running client could have closed this connection to `broker`.
    fn has_reason_to_close(&self, world: &World, broker: NodeId) -> bool {
        let is_fenced = world.last_known_metadata().is_some_and(|image| !image.cluster.is_unfenced(broker));
        let has_moved = |member: &Member| world.group_coordinator(&member.group) != Ok(broker);
        let knows_of_move = self.has_coordinator_lookup && self.members.iter().any(has_moved);
        is_fenced || knows_of_move || self.pending.may_have_timed_out(world.now())
    }
}

/// A member that has closed its last connection to the coordinator.
#[derive(Debug)]
pub(super) struct Disconnected {
    pub(super) member: Member,
    pub(super) close: Option<CoordinatorClose>,
    /// The time by which it must reconnect.
    deadline: Timestamp,
}

/// The connections of all members.
#[derive(Debug, Default)]
pub(super) struct Members {
    connected: SortedMap<ConnectionId, Connection>,
    /// Ordered by deadline.
    disconnected: VecDeque<Disconnected>,
    /// The time of each member's last failure, if it is recent.
    last_failure: SortedMap<Member, Timestamp>,
}

impl Members {
    /// Records a member's request. Returns `true` if it is the member's first on this connection.
    pub(super) fn connect(&mut self, now: Timestamp, id: ConnectionId, member: &Member) -> bool {
        let connection = self.connected.entry(id).or_default();
        connection.has_coordinator_lookup = false;
        let may_precede_error = connection.failed_at.is_some_and(|at| now < at + IN_FLIGHT_TIME);
        let is_first = !may_precede_error && connection.members.insert(member.clone());
        if is_first || may_precede_error {
            self.disconnected.retain(|other| other.member != *member);
        }
        is_first
    }

    pub(super) fn on_request(&mut self, clock: &Clock, request: &ClientRequest) {
        if let Some(connection) = self.connected.get_mut(&request.connection) {
            connection.pending.push(clock.now(), request);
        }
        if let Request::FindCoordinator(_) = request.request {
            for connection in self.connected.values_mut() {
                let mut members = connection.members.iter();
                connection.has_coordinator_lookup |=
                    members.any(|member| names_group(&request.request, &member.group));
            }
        }
    }

    pub(super) fn on_response(
        &mut self,
        now: Timestamp,
        id: ConnectionId,
        correlation_id: i32,
        response: &Response,
    ) {
        let Some(connection) = self.connected.get_mut(&id) else { return };
        let is_late = connection.pending.complete(now, correlation_id);
        if is_late || has_coordinator_error(response) {
            self.on_failure(now, id);
        }
    }

    /// Records that a client gets a response after which it may close the connection.
    pub(super) fn on_failure(&mut self, now: Timestamp, id: ConnectionId) {
        let Some(connection) = self.connected.get_mut(&id) else { return };
        connection.failed_at = Some(now);
        let members = std::mem::take(&mut connection.members);
        self.forget(now, &members);
    }

    pub(super) fn on_close_by_broker(&mut self, now: Timestamp, id: ConnectionId) {
        if let Some(connection) = self.connected.remove(&id) {
            self.forget(now, &connection.members);
        }
    }

    pub(super) fn on_close_by_client(
        &mut self,
        world: &World,
        id: ConnectionId,
        broker: NodeId,
        close: Option<&CoordinatorClose>,
    ) {
        let Some(connection) = self.connected.remove(&id) else { return };
        if connection.has_reason_to_close(world, broker) {
            return self.forget(world.now(), &connection.members);
        }
        for member in connection.members {
            let is_connected = self.connected.values().any(|other| other.members.contains(&member));
            if !is_connected && member.can_expire(world) {
                if self.disconnected.len() == MAX_DISCONNECTED {
                    self.disconnected.pop_front();
                }
                let failed_at = self.last_failure.get(&member);
                let is_recovering = failed_at.is_some_and(|at| world.now().since(*at) < RECOVERY_TIME);
                let deadline = world.now() + if is_recovering { RECOVERY_TIME } else { RECONNECT_TIMEOUT };
                let index = self.disconnected.partition_point(|other| other.deadline <= deadline);
                self.disconnected.insert(index, Disconnected { member, close: close.cloned(), deadline });
            }
        }
    }

    /// Stops tracking members that are expected to reconnect. Meanwhile, they may close their other
    /// connections too, as franz-go does with an idle one.
    fn forget(&mut self, now: Timestamp, members: &SortedSet<Member>) {
        self.last_failure.retain(|_, at| now.since(*at) < RECOVERY_TIME);
        self.last_failure.extend(members.iter().map(|member| (member.clone(), now)));
        for connection in self.connected.values_mut() {
            connection.members.retain(|member| !members.contains(member));
        }
    }

    /// Returns whether a group still has a member that disconnected.
    pub(super) fn has_disconnected(&mut self, world: &World, group: &StrBytes) -> bool {
        self.disconnected
            .retain(|Disconnected { member, .. }| member.group != *group || member.can_expire(world));
        self.disconnected.iter().any(|disconnected| disconnected.member.group == *group)
    }

    pub(super) fn next_expiry(&self) -> Option<Timestamp> {
        self.disconnected.front().map(|disconnected| disconnected.deadline)
    }

    pub(super) fn pop_disconnected(&mut self) -> Option<Disconnected> {
        self.disconnected.pop_front()
    }
}
