//! The history of a cluster's clients: their connections, their group members, and their fetches,
//! writes and commits.
//!
//! The history has the clients' view. A request counts when its client sends it, and a result when
//! it reaches the client. It is a fold over the world's [`ClientEvent`]s, and changes no request,
//! response or trace event. Every world has a bounded one. The reader of a replay builds a
//! complete one from the same events, with [`History::follow_client`].
//!
//! - `connections.rs`, `group_requests.rs`, `fetches.rs`, `offsets.rs`, `commits.rs`, `writes.rs`
//!   and `setbacks.rs` record the latest facts, and `prune.rs` bounds them.
//! - `reasons.rs` pairs each error with the reason that its node has given, and `rejected.rs`
//!   keeps the latest of those.
//! - `requests.rs` and `groups.rs` record what only a complete history keeps.
//! - A Fetch request names no group, and clients send it on another connection than their
//!   heartbeats. `origin.rs` finds the request that a fetch follows from, `readers.rs` the groups
//!   to which it can belong, and `consuming.rs` whether a member has fetched since its assignment.
//! - `fate.rs` decides whether a record is lost. `lag.rs` and [`wait`] derive a group's progress.

mod commits;
mod connections;
mod consuming;
mod event;
mod fate;
mod fetches;
mod group_requests;
mod groups;
mod lag;
mod matching;
mod member_table;
mod members;
mod nodes;
mod offsets;
mod origin;
mod partitions;
mod prune;
mod readers;
mod reasons;
mod rejected;
mod requests;
mod setbacks;
pub mod wait;
mod writes;

use std::net::IpAddr;

use klamm_common::{ClientAddress, ConnectionId, IN_PROCESS_HOST, Timestamp, TopicPartition};
use klamm_sorted::{SortedMap, SortedSet};
use klamm_wire::messages::ResponseKind;
use klamm_wire::{ErrorCode, Request, Response, StrBytes};

pub use self::commits::{Commit, is_coordinator_error, is_membership_error};
use self::connections::Finished;
pub use self::connections::{Close, ClosedBy, Connection, ConsumerUse, MAX_QUEUED, SentRequest};
pub use self::consuming::{Attribution, PartitionFacts};
pub use self::event::{ClientEvent, ClientRequest, Clients, Event, Instant, Subscription};
pub use self::fate::{ElectedLog, Fate, Presence};
pub use self::fetches::Fetch;
pub use self::groups::{Group, RemovedMember};
pub use self::lag::{GroupLag, PartitionLag, group_lag};
use self::member_table::MemberTable;
pub use self::members::{LeaveReason, Member, MemberKey, is_poll_timeout, session_timeout};
pub use self::nodes::{Cluster, Nodes};
pub use self::origin::{FetchOrigin, FetchStart, Move};
pub use self::partitions::{Activity, PartitionId};
use self::partitions::{Partitions, Topics};
use self::prune::Growth;
pub use self::readers::{PartitionReaders, Reach, Reader, ReaderOf};
pub use self::reasons::Removal;
use self::reasons::{Reasons, describes_failed_partition, retain_returned};
use self::rejected::Rejected;
pub use self::rejected::RejectedRequests;
use self::requests::Derived;
pub use self::requests::{Ending, FaultRef, RequestChanges, Sent};
use self::setbacks::first_error;
pub use self::setbacks::{Setback, Wait};
pub use self::writes::Write;

/// The `client.id` with which klamm empties topics for a test, which then expects no consumer to
/// read their records.
pub const CLEARING_CLIENT: &str = "klamm-clear";

/// The position of an event among all that the history has recorded.
pub type Sequence = u64;

/// A point in a history.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct Moment {
    /// It is unique, unlike the time.
    pub sequence: Sequence,
    pub time: Timestamp,
    /// The id of the latest trace event that the history has followed.
    pub event: u64,
}

/// What all connections of a client have in common. Several clients can have the same identity.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct Identity {
    pub client_id: StrBytes,
    pub host: Host,
}

impl Identity {
    /// Returns the `client.id`, or a description if there is none.
    pub fn name(&self) -> &StrBytes {
        static UNNAMED: StrBytes = StrBytes::from_static_str("(no client.id)");
        if self.client_id.is_empty() { &UNNAMED } else { &self.client_id }
    }
}

/// The place from which a client connects.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub enum Host {
    /// Any loopback address, because a client may use both IPv4 and IPv6.
    Loopback,
    /// The client runs inside the world.
    Simulated,
    /// The client is klamm itself, which uses no socket.
    InProcess,
    Other(StrBytes),
}

impl Host {
    pub fn of(address: &ClientAddress) -> Self {
        let is_loopback = address.host.parse::<IpAddr>().is_ok_and(|ip| ip.to_canonical().is_loopback());
        match &*address.host {
            IN_PROCESS_HOST => Self::InProcess,
            host if is_loopback || host == "localhost" => Self::Loopback,
            _ => Self::Other(address.host.clone()),
        }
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

    pub const fn error(self) -> Option<ErrorCode> {
        if let Self::Failed(error) = self { Some(error) } else { None }
    }
}

type Connections = SortedMap<ConnectionId, Connection>;

/// How much a history keeps.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Retention {
    /// The current connections and members, and a fixed number of past ones.
    Bounded,
    /// All connections and members, and the requests that are in flight.
    Complete,
}

/// What the clients of a cluster have done. See the [crate].
#[derive(Debug, Clone, PartialEq)]
pub struct History {
    retention: Retention,
    now: Moment,
    /// The open connections, and the latest closed ones.
    connections: Connections,
    /// The connections by the `client.id` of their latest request.
    by_client_id: SortedSet<(StrBytes, ConnectionId)>,
    members: MemberTable,
    /// The members that own or have owned each partition, by their identity.
    owners: SortedMap<(TopicPartition, Identity), SortedSet<MemberKey>>,
    groups: SortedMap<StrBytes, Group>,
    partitions: Partitions,
    /// The topics that each group's external members have been assigned. A coordinator forgets them
    /// when the members leave.
    assigned_topics: SortedMap<StrBytes, SortedSet<StrBytes>>,
    /// The latest response with the result of an OffsetFetch.
    last_lookup_result: Sequence,
    unexplained_waits: SortedSet<i16>,
    reasons: Reasons,
    rejected: Rejected,
    growth: Growth,
    derived: Derived,
}

/// Queries.
impl History {
    /// Returns the latest point in the history.
    pub const fn now(&self) -> Moment {
        self.now
    }

    /// Returns a connection that is open, or was closed recently.
    pub fn connection(&self, id: ConnectionId) -> Option<&Connection> {
        self.connections.get(&id)
    }

    /// Returns the side that has closed a connection, or `None` if it is open or unknown.
    pub fn closed_by(&self, id: ConnectionId) -> Option<ClosedBy> {
        Some(self.connections.get(&id)?.closed?.by)
    }

    /// Returns the moment at which a client has closed its connection.
    pub fn closed_by_client(&self, id: ConnectionId) -> Option<Moment> {
        let close = self.connections.get(&id)?.closed?;
        (close.by == ClosedBy::Client).then_some(close.at)
    }

    /// Iterates over the connections that are open, or were closed recently.
    pub fn connections(&self) -> impl Iterator<Item = (ConnectionId, &Connection)> {
        self.connections.iter().map(|(id, connection)| (*id, connection))
    }

    /// Like [`History::connections`], for those whose latest request has this `client.id`.
    pub fn connections_of(&self, client_id: &StrBytes) -> impl Iterator<Item = (ConnectionId, &Connection)> {
        let key = |id| (client_id.clone(), ConnectionId(id));
        self.by_client_id.range(key(0)..=key(u64::MAX)).map(|(_, id)| (*id, &self.connections[id]))
    }

    /// Like [`History::members`], for one group.
    pub fn members_of(&self, group: &StrBytes) -> impl Iterator<Item = (&MemberKey, &Member)> {
        self.members.of_group(group)
    }

    /// Returns a member that is in its group, or was recently.
    pub fn member(&self, key: &MemberKey) -> Option<&Member> {
        self.members.get(key)
    }

    /// Iterates over the members that are in their groups, or were recently.
    pub fn members(&self) -> impl Iterator<Item = (&MemberKey, &Member)> {
        self.members.iter()
    }

    /// Iterates over a client's members that own or have owned a partition.
    fn owners(
        &self,
        partition: &TopicPartition,
        client: &Identity,
    ) -> impl Iterator<Item = (&MemberKey, &Member)> {
        let keys = self.owners.get(&(partition.clone(), client.clone())).into_iter().flatten();
        keys.filter_map(|key| Some((key, self.members.get(key)?)))
    }

    /// Iterates over the partitions that consumers have used. Some may have been deleted.
    pub fn partitions(&self) -> impl Iterator<Item = PartitionId> {
        self.partitions.ids()
    }

    /// Iterates over the consumers that have used a partition.
    pub fn activities(&self, partition: PartitionId) -> impl Iterator<Item = (&Identity, &Activity)> {
        self.partitions.clients(partition)
    }

    /// Returns what the consumers with one identity have done in a partition.
    pub fn activity(&self, partition: PartitionId, client: &Identity) -> Option<&Activity> {
        self.partitions.get(partition, client)
    }

    /// Returns a connection's latest fetch of a partition.
    pub fn fetch(&self, id: ConnectionId, partition: PartitionId) -> Option<&Fetch> {
        let activity = self.partitions.get(partition, &self.connections.get(&id)?.identity)?;
        activity.fetches.iter().find(|fetch| fetch.connection == id)
    }

    /// Iterates over the topics of which a group's external members have ever been assigned a
    /// partition.
    pub fn assigned_topics(&self, group: &StrBytes) -> impl Iterator<Item = &StrBytes> {
        self.assigned_topics.get(group).into_iter().flatten()
    }
}

/// Updates.
impl History {
    pub fn new(retention: Retention) -> Self {
        Self {
            retention,
            now: Moment::default(),
            connections: Connections::new(),
            by_client_id: SortedSet::new(),
            members: MemberTable::default(),
            owners: SortedMap::new(),
            groups: SortedMap::new(),
            partitions: Partitions::default(),
            assigned_topics: SortedMap::new(),
            last_lookup_result: 0,
            unexplained_waits: SortedSet::new(),
            reasons: Reasons::default(),
            rejected: Rejected::default(),
            growth: Growth::default(),
            derived: Derived::default(),
        }
    }

    /// Moves on to a new moment.
    pub const fn advance(&mut self, time: Timestamp) {
        self.now = Moment { sequence: self.now.sequence + 1, time, event: self.now.event };
    }

    /// Records an event of a connection.
    #[inline(always)]
    pub fn apply(&mut self, nodes: &dyn Nodes, time: Timestamp, id: ConnectionId, event: &ClientEvent<'_>) {
        match event {
            ClientEvent::Connected { broker, host } => {
                self.prune_if_grown(nodes);
                self.growth.add(1);
                self.connections.insert(id, Connection::new(*broker, host.clone()));
            }
            ClientEvent::Request(request) => self.on_request(nodes, time, request),
            ClientEvent::Response { correlation_id, .. } => {
                self.on_response(nodes, time, id, *correlation_id, event.intact_response());
            }
            ClientEvent::NoResponse { .. } => self.advance(time),
            ClientEvent::Waiting { reason, delay } => self.on_wait(time, id, reason.clone(), *delay),
            ClientEvent::Rejecting { correlation_id, rejection } => {
                self.on_rejecting(id, *correlation_id, rejection);
            }
            ClientEvent::Closed(by) => self.on_close(time, id, *by),
        }
    }

    /// Records a request that a client sends.
    fn on_request(&mut self, nodes: &dyn Nodes, time: Timestamp, request: &ClientRequest) {
        self.prune_if_grown(nodes);
        self.advance(time);
        let id = request.connection;
        let Some(connection) = self.connections.get_mut(&id) else { return };
        let client_id = request.client_id.as_deref().unwrap_or_default();
        if connection.first_request.is_none() || *connection.identity.client_id != *client_id {
            let earlier = std::mem::replace(&mut connection.identity.client_id, copy(client_id));
            self.by_client_id.remove(&(earlier, id));
            self.by_client_id.insert((connection.identity.client_id.clone(), id));
        }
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

    /// Records the response that a client receives for a connection and a correlation id.
    fn on_response(
        &mut self,
        nodes: &dyn Nodes,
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
        let mut rejections = connection.rejections.take(correlation_id);
        if let Some(response) = response {
            retain_returned(&mut rejections, response);
            let code = first_error(response);
            if code != 0 || describes_failed_partition(response) {
                self.reasons.check(api, response, &rejections);
                self.rejected.add(time, connection, api, &rejections);
            }
            connection.setbacks.on_response(time, api, code, rejections);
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
    fn on_close(&mut self, time: Timestamp, id: ConnectionId, by: ClosedBy) {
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
