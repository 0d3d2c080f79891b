//! Finds the group members that disconnected without leaving. Their groups wait for them until
//! their sessions expire.
//!
//! A running client also closes its connection to the coordinator, if that has failed or moved. It
//! may then stay silent for seconds. Such a member is not tracked until its next request.

use std::collections::VecDeque;
use std::time::Duration;

use klamm_common::{ConnectionId, Timestamp};
use klamm_history::{Close, ClosedBy, Connection, History, MemberKey, Moment};
use klamm_sorted::SortedMap;
use klamm_wire::{Response, StrBytes};
use klamm_world::World;

use super::failures::{has_coordinator_error, may_have_timed_out, was_late};

/// The time that a member has to reconnect. Some clients open a new connection for each rebalance.
const RECONNECT_TIMEOUT: Duration = Duration::from_millis(500);

/// The time after a failure in which a client may still react to it, for example to a response that
/// it handles late. It is also the time that such a member has to reconnect, after its backoff.
const RECOVERY_TIME: Duration = Duration::from_secs(5);

/// The time after an error in which requests may arrive that the client sent before it read the
/// error.
const IN_FLIGHT_TIME: Duration = Duration::from_millis(50);

/// The longest time between the closes that are attributed to one exit.
const EXIT_DURATION: Duration = Duration::from_millis(500);

/// The number of disconnected members that are tracked. Older ones expire as in Kafka.
const MAX_DISCONNECTED: usize = 1_000;

/// Returns whether a member is still in its group. A static member does not count, because it must
/// keep its partitions across a restart.
fn can_expire(world: &World, key: &MemberKey) -> bool {
    let is_static = world.history().member(key).is_some_and(|member| member.is_static);
    !is_static && world.has_dynamic_member(&key.group, &key.id)
}

/// A member that has closed its last connection to the coordinator.
#[derive(Debug)]
pub(super) struct Disconnected {
    pub(super) member: MemberKey,
    connection: ConnectionId,
    at: Moment,
    /// The time by which it must reconnect.
    deadline: Timestamp,
}

impl Disconnected {
    fn has_reconnected(&self, table: &History) -> bool {
        table.member(&self.member).is_some_and(|member| member.last_request > self.at)
    }

    /// Returns whether the client has closed only a connection that it used for its coordinator. A
    /// process that exits closes all of its connections together. Other clients may share its
    /// identity.
    fn is_still_running(&self, table: &History) -> bool {
        let Some(closed) = table.connection(self.connection).filter(|closed| !closed.has_fetched) else {
            return false;
        };
        let mut has_other_connection = false;
        for (_, other) in table.connections() {
            if other.identity != closed.identity || other.has_member {
                continue;
            }
            match other.closed {
                Some(Close { by: ClosedBy::Client, at, .. })
                    if at.time.since(self.at.time).max(self.at.time.since(at.time)) <= EXIT_DURATION =>
                {
                    return false;
                }
                Some(_) => {}
                None => {
                    has_other_connection |= other.first_request.is_some_and(|first| first <= self.at.time)
                }
            }
        }
        has_other_connection
    }

    /// Returns whether the member's client has exited.
    pub(super) fn has_exited(&self, table: &History) -> bool {
        !self.has_reconnected(table) && !self.is_still_running(table)
    }
}

/// The failures and the disconnects of members.
#[derive(Debug, Default)]
pub(super) struct Members {
    /// For each open connection, the time of the last response that makes a client close it.
    failed_connections: SortedMap<ConnectionId, Timestamp>,
    /// The last failure of each member that is connected, or has failed recently.
    last_failure: SortedMap<MemberKey, Moment>,
    /// Ordered by deadline.
    disconnected: VecDeque<Disconnected>,
}

impl Members {
    /// Returns the members that have used a connection since their last failure. After a failure, a
    /// client may close its other connections too, as franz-go does with an idle one.
    fn tracked<'a>(&self, id: ConnectionId, connection: &'a Connection) -> Vec<&'a MemberKey> {
        let mut tracked = Vec::new();
        for (member, request) in &connection.members {
            let may_precede_error =
                self.failed_connections.get(&id).is_some_and(|at| request.time < *at + IN_FLIGHT_TIME);
            if !may_precede_error && self.last_failure.get(member).is_none_or(|failure| failure < request) {
                tracked.push(member);
            }
        }
        tracked
    }

    pub(super) fn on_response(
        &mut self,
        world: &World,
        id: ConnectionId,
        correlation_id: i32,
        response: &Response,
    ) {
        let Some(connection) = world.history().connection(id).filter(|open| open.has_member) else {
            return;
        };
        if was_late(connection, correlation_id) || has_coordinator_error(response) {
            self.on_failure(world, id);
        }
    }

    /// Records that a client gets a response after which it may close the connection.
    pub(super) fn on_failure(&mut self, world: &World, id: ConnectionId) {
        self.forget_members(world, id);
        self.failed_connections.insert(id, world.now());
    }

    pub(super) fn on_close_by_broker(&mut self, world: &World, id: ConnectionId) {
        self.forget_members(world, id);
        self.failed_connections.remove(&id);
    }

    pub(super) fn on_close_by_client(&mut self, world: &World, id: ConnectionId) {
        let table = world.history();
        let Some(connection) = table.connection(id) else { return };
        let members = self.tracked(id, connection);
        if members.is_empty() || has_reason_to_close(world, connection, &members) {
            return self.on_close_by_broker(world, id);
        }
        self.failed_connections.remove(&id);
        for member in members {
            if self.is_connected(table, member) || !can_expire(world, member) {
                continue;
            }
            if self.disconnected.len() == MAX_DISCONNECTED {
                self.disconnected.pop_front();
            }
            let failure = self.last_failure.get(member);
            let is_recovering =
                failure.is_some_and(|failure| world.now().since(failure.time) < RECOVERY_TIME);
            let deadline = world.now() + if is_recovering { RECOVERY_TIME } else { RECONNECT_TIMEOUT };
            let index = self.disconnected.partition_point(|other| other.deadline <= deadline);
            let disconnected =
                Disconnected { member: member.clone(), connection: id, at: table.now(), deadline };
            self.disconnected.insert(index, disconnected);
        }
    }

    /// Returns whether a member is tracked on an open connection.
    fn is_connected(&self, table: &History, key: &MemberKey) -> bool {
        let mut open = table.member(key).into_iter().flat_map(|member| &member.connections);
        open.any(|id| {
            table.connection(*id).is_some_and(|connection| self.tracked(*id, connection).contains(&key))
        })
    }

    /// Stops tracking the members of a connection, which are expected to reconnect.
    fn forget_members(&mut self, world: &World, id: ConnectionId) {
        let table = world.history();
        let members = table.connection(id).map(|connection| self.tracked(id, connection)).unwrap_or_default();
        if members.is_empty() {
            return;
        }
        self.last_failure.retain(|member, failure| {
            let is_connected = table.member(member).is_some_and(|member| member.disconnected.is_none());
            is_connected || world.now().since(failure.time) < RECOVERY_TIME
        });
        let failure = Moment { time: world.now(), ..table.now() };
        self.last_failure.extend(members.into_iter().map(|member| (member.clone(), failure)));
    }

    /// Returns whether a member that is not tracked yet finds another one in its group that has
    /// disconnected.
    pub(super) fn joins_disconnected(&mut self, world: &World, joining: &MemberKey) -> bool {
        let table = world.history();
        let is_other = |other: &Disconnected| is_in_group(other, &joining.group) && other.member != *joining;
        if !self.disconnected.iter().any(is_other) || self.is_connected(table, joining) {
            return false;
        }
        self.disconnected.retain(|other| {
            !is_in_group(other, &joining.group)
                || (!other.has_reconnected(table) && can_expire(world, &other.member))
        });
        self.disconnected.iter().any(is_other)
    }

    pub(super) fn next_expiry(&self) -> Option<Timestamp> {
        self.disconnected.front().map(|disconnected| disconnected.deadline)
    }

    pub(super) fn pop_disconnected(&mut self) -> Option<Disconnected> {
        self.disconnected.pop_front()
    }
}

fn is_in_group(disconnected: &Disconnected, group: &StrBytes) -> bool {
    disconnected.member.group == *group
}

/// Returns whether a running client could have closed the connection of these members.
fn has_reason_to_close(world: &World, connection: &Connection, members: &[&MemberKey]) -> bool {
    let broker = connection.broker;
    let is_fenced = world.last_known_metadata().is_some_and(|image| !image.cluster.is_unfenced(broker));
    let last_request = connection.members.values().map(|request| request.sequence).max().unwrap_or(0);
    let has_lookup = |key: &&MemberKey| {
        world.history().member(key).is_some_and(|member| member.last_coordinator_lookup > last_request)
    };
    let has_moved = |key: &&MemberKey| world.group_coordinator(&key.group) != Ok(broker);
    let knows_of_move = members.iter().any(has_lookup) && members.iter().any(has_moved);
    is_fenced || knows_of_move || may_have_timed_out(connection, world.now())
}
