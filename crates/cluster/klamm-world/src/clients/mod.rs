//! The table of clients: their connections, their group members, and their latest fetch, write and
//! commit in each partition.
//!
//! The table has the clients' view. A request counts when its client sends it, and a result when it
//! reaches the client. The world updates the table for external and simulated clients alike, so a
//! replay has the same table as the run. The table changes no request, response or trace event.
//!
//! - `connections.rs`, `group_requests.rs`, `fetches.rs`, `offsets.rs`, `commits.rs`, `writes.rs`
//!   and `setbacks.rs` record the facts, and `prune.rs` bounds them.
//! - A Fetch request names no group, and clients send it on another connection than their
//!   heartbeats. `origin.rs` finds the request that a fetch follows from, `readers.rs` the groups
//!   to which it can belong, and `consuming.rs` whether a member has fetched since its assignment.

mod commits;
mod connections;
mod consuming;
mod fetches;
mod group_requests;
mod matching;
mod members;
mod offsets;
mod origin;
mod partitions;
mod prune;
mod readers;
mod setbacks;
mod writes;

use std::net::IpAddr;

use klamm_common::{ClientAddress, ConnectionId, NodeId, Timestamp};
use klamm_sorted::{SortedMap, SortedSet};
use klamm_wire::messages::ResponseKind;
use klamm_wire::{ErrorCode, Request, Response, StrBytes};

pub use self::commits::{Commit, is_coordinator_error, is_membership_error};
use self::connections::Finished;
pub use self::connections::{Close, ClosedBy, Connection, ConsumerUse, SentRequest};
pub use self::consuming::{Attribution, PartitionFacts};
pub use self::fetches::Fetch;
pub use self::members::{Member, MemberKey, is_poll_timeout, session_timeout};
pub use self::origin::{FetchOrigin, FetchStart, Move};
pub use self::partitions::{Activity, PartitionId};
use self::partitions::{Partitions, Topics};
use self::prune::Growth;
pub use self::readers::{PartitionReaders, Reach, Reader, ReaderOf};
pub use self::setbacks::{Setback, Wait};
pub use self::writes::Write;
use crate::input::{ClientRequest, Output, ResponseCorruption};
use crate::nodes::Nodes;

/// The position of a request, a response or a close among all that the table has recorded.
pub type Sequence = u64;

/// A point in the history of the table.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct Moment {
    /// It is unique, unlike the time.
    pub sequence: Sequence,
    pub time: Timestamp,
}

/// What all connections of a client have in common. Several clients can have the same identity.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct Identity {
    pub client_id: StrBytes,
    pub host: Host,
}

/// The place from which a client connects.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub enum Host {
    /// Any loopback address, because a client may use both IPv4 and IPv6.
    Loopback,
    /// The client runs inside the world.
    Simulated,
    Other(StrBytes),
}

impl Host {
    pub(crate) fn of(address: &ClientAddress) -> Self {
        let is_loopback = address.host.parse::<IpAddr>().is_ok_and(|ip| ip.to_canonical().is_loopback());
        if is_loopback { Self::Loopback } else { Self::Other(address.host.clone()) }
    }
}

/// The result of a request for one partition, as far as its client knows.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Outcome {
    /// No response has arrived. None will if the connection is closed, or with `acks=0`.
    NoResponse,
    Succeeded,
    Failed(ErrorCode),
}

impl Outcome {
    fn of(code: i16) -> Self {
        match code {
            0 => Self::Succeeded,
            code => Self::Failed(ErrorCode::from_code(code).unwrap_or(ErrorCode::UnknownServerError)),
        }
    }
}

type Connections = SortedMap<ConnectionId, Connection>;

/// What the clients of a world have done. See the [module](self).
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct ClientTable {
    now: Moment,
    /// The open connections, and the latest closed ones.
    connections: Connections,
    members: SortedMap<MemberKey, Member>,
    partitions: Partitions,
    /// The topics that each group's external members have been assigned. A coordinator forgets them
    /// when the members leave.
    assigned_topics: SortedMap<StrBytes, SortedSet<StrBytes>>,
    /// The latest response with the result of an OffsetFetch.
    last_lookup_result: Sequence,
    unexplained_waits: SortedSet<i16>,
    growth: Growth,
    starts: origin::StartLog,
}

/// Queries.
impl ClientTable {
    /// Returns the latest point in the table's history.
    pub const fn now(&self) -> Moment {
        self.now
    }

    /// Returns a connection that is open, or was closed recently.
    pub fn connection(&self, id: ConnectionId) -> Option<&Connection> {
        self.connections.get(&id)
    }

    /// Iterates over the connections that are open, or were closed recently.
    pub fn connections(&self) -> impl Iterator<Item = (ConnectionId, &Connection)> {
        self.connections.iter().map(|(id, connection)| (*id, connection))
    }

    /// Returns a member that is in its group, or was recently.
    pub fn member(&self, key: &MemberKey) -> Option<&Member> {
        self.members.get(key)
    }

    /// Iterates over the members that are in their groups, or were recently.
    pub fn members(&self) -> impl Iterator<Item = (&MemberKey, &Member)> {
        self.members.iter()
    }

    /// Iterates over the partitions that consumers have used. Some may have been deleted.
    pub fn partitions(&self) -> impl Iterator<Item = PartitionId> {
        self.partitions.ids()
    }

    /// Iterates over the consumers that have used a partition.
    pub fn activities(&self, partition: PartitionId) -> impl Iterator<Item = (&Identity, &Activity)> {
        self.partitions.clients(partition)
    }

    /// Iterates over the topics of which a group's external members have ever been assigned a
    /// partition.
    pub fn assigned_topics(&self, group: &StrBytes) -> impl Iterator<Item = &StrBytes> {
        self.assigned_topics.get(group).into_iter().flatten()
    }
}

/// Updates.
impl ClientTable {
    const fn advance(&mut self, time: Timestamp) {
        self.now = Moment { sequence: self.now.sequence + 1, time };
    }

    pub(crate) fn on_connect(&mut self, nodes: Nodes<'_>, id: ConnectionId, broker: NodeId, host: Host) {
        self.prune_if_grown(nodes);
        self.growth.add(1);
        self.connections.insert(id, Connection::new(broker, host));
    }

    /// Records a request that a client sends.
    pub(crate) fn on_request(&mut self, nodes: Nodes<'_>, time: Timestamp, request: &ClientRequest) {
        self.prune_if_grown(nodes);
        self.advance(time);
        let id = request.connection;
        let Some(connection) = self.connections.get_mut(&id) else { return };
        connection.on_request(request, self.now);
        match &request.request {
            Request::Produce(produce) => {
                self.growth.add(connection.writes.on_request(nodes, id, self.now, produce));
            }
            Request::Fetch(fetch) => self.on_fetch(nodes, request, fetch),
            Request::ListOffsets(list) => self.on_list_offsets(Topics::of(nodes), id, list),
            Request::OffsetFetch(fetch) => self.on_offset_fetch(Topics::of(nodes), id, fetch),
            Request::FindCoordinator(find) => self.on_find_coordinator(id, find),
            _ => {
                self.on_group_request(nodes, request);
                self.on_commit(Topics::of(nodes), id, &request.request);
            }
        }
    }

    /// Records an output that reaches an external client.
    #[inline(always)]
    pub(crate) fn on_output(&mut self, nodes: Nodes<'_>, time: Timestamp, output: &Output) {
        match output {
            Output::Response { connection, correlation_id, response, .. } => {
                self.on_response(nodes, time, *connection, *correlation_id, Some(response));
            }
            // A client cannot be assumed to have understood a damaged response.
            Output::Damaged { connection, correlation_id, damage, .. } => {
                self.on_response(nodes, time, *connection, *correlation_id, None);
                if let ResponseCorruption::Truncate { .. } = damage {
                    self.on_close(time, *connection, ClosedBy::Broker);
                }
            }
            Output::Close { connection } => self.on_close(time, *connection, ClosedBy::Broker),
            _ => {}
        }
    }

    /// Records the response that a client receives for a connection and a correlation id.
    pub(crate) fn on_response(
        &mut self,
        nodes: Nodes<'_>,
        time: Timestamp,
        id: ConnectionId,
        correlation_id: i32,
        response: Option<&Response>,
    ) {
        self.advance(time);
        let Some(connection) = self.connections.get_mut(&id).filter(|open| open.closed.is_none()) else {
            return;
        };
        let Some(Finished { api, sent }) = connection.finish(correlation_id, time) else { return };
        if let Some(response) = response {
            connection.setbacks.on_response(time, api, response);
        }
        let response = match response {
            Some(Response::Other(response)) => &**response,
            Some(Response::Fetch(response)) => {
                return self.on_fetched(Topics::of(nodes), id, sent, response);
            }
            None => return drop(connection.awaited_assignments.remove(&sent)),
        };
        match response {
            ResponseKind::Produce(response) => {
                connection.writes.on_response(sent, response);
            }
            ResponseKind::ListOffsets(response) => {
                self.on_offsets_listed(Topics::of(nodes), id, sent, response)
            }
            ResponseKind::OffsetFetch(response) => {
                self.on_offsets_fetched(Topics::of(nodes), id, sent, response)
            }
            ResponseKind::OffsetCommit(_) | ResponseKind::TxnOffsetCommit(_) => {
                self.on_committed(Topics::of(nodes), id, sent, response);
            }
            ResponseKind::SyncGroup(response) => self.on_synced(id, sent, response),
            ResponseKind::ConsumerGroupHeartbeat(response) => {
                self.on_consumer_heartbeat_response(Topics::of(nodes), id, sent, response);
            }
            _ => {}
        }
    }

    /// Records that a client has closed a connection, or has learned that its broker did.
    pub(crate) fn on_close(&mut self, time: Timestamp, id: ConnectionId, by: ClosedBy) {
        self.advance(time);
        if let Some(connection) = self.connections.get_mut(&id).filter(|open| open.closed.is_none()) {
            let close =
                Close { by, at: self.now, had_pending_request: connection.pending().next().is_some() };
            connection.close(close);
            for key in connection.members.keys() {
                if let Some(member) = self.members.get_mut(key) {
                    member.disconnect(id, close);
                }
            }
        }
    }
}

/// Copies a string. A slice of a request would keep the connection's read buffer alive.
fn copy(string: &str) -> StrBytes {
    string.to_owned().into()
}
