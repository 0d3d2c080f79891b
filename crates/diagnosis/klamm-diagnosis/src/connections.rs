//! The connections of external clients, and their requests that have no response yet.

use std::collections::VecDeque;

use klamm_common::{ConnectionId, IN_PROCESS_HOST, NodeId};
use klamm_sorted::SortedMap;
use klamm_wire::api::api_of;
use klamm_wire::{Request, StrBytes};
use klamm_world::FaultedRequest;

use crate::faults::FaultRef;
use crate::library::Library;
use crate::observer::Moment;

/// The `client.id` of klamm's own requests.
pub(crate) const KLAMM_CLIENT: &str = "klamm";

/// A request of a client.
#[derive(Debug, Clone)]
pub(crate) struct Sent {
    pub(crate) connection: ConnectionId,
    pub(crate) broker: NodeId,
    pub(crate) correlation_id: i32,
    pub(crate) client: StrBytes,
    pub(crate) request: Request,
    pub(crate) version: i16,
    pub(crate) at: Moment,
    /// The fault that affected the request or its response.
    pub(crate) fault: Option<FaultRef>,
}

/// The side that closed a connection.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum ClosedBy {
    Client,
    Broker,
}

#[derive(Debug)]
struct Connection {
    broker: NodeId,
    host: StrBytes,
    client: Option<StrBytes>,
    /// The version of its latest ApiVersions request.
    handshake_version: Option<i16>,
    closed: Option<(ClosedBy, Moment)>,
    pending: VecDeque<Sent>,
    /// The time at which the latest Fetch request ended.
    fetch_ended: Moment,
}

impl Connection {
    /// Returns `true` if a consumer is waiting for records or for a rebalance.
    fn has_waiting_consumer(&self) -> bool {
        self.pending.iter().any(|sent| {
            matches!(
                sent.request,
                Request::Fetch(_) | Request::ShareFetch(_) | Request::JoinGroup(_) | Request::SyncGroup(_)
            )
        })
    }
}

/// All connections, including closed ones.
#[derive(Debug, Default)]
pub(crate) struct Connections {
    all: SortedMap<ConnectionId, Connection>,
    libraries: SortedMap<StrBytes, Library>,
}

impl Connections {
    pub(crate) fn open(&mut self, id: ConnectionId, broker: NodeId, host: StrBytes) {
        let (pending, fetch_ended) = Default::default();
        self.all.insert(
            id,
            Connection {
                broker,
                host,
                client: None,
                handshake_version: None,
                closed: None,
                pending,
                fetch_ended,
            },
        );
    }

    /// Marks a connection as closed, and returns the requests that will get no response.
    pub(crate) fn close(&mut self, id: ConnectionId, by: ClosedBy, at: Moment) -> VecDeque<Sent> {
        let Some(connection) = self.all.get_mut(&id) else { return VecDeque::new() };
        connection.closed.get_or_insert((by, at));
        std::mem::take(&mut connection.pending)
    }

    pub(crate) fn broker(&self, id: ConnectionId) -> Option<NodeId> {
        self.all.get(&id).map(|connection| connection.broker)
    }

    /// Returns the client's host, unless the connection is from klamm's own process.
    pub(crate) fn external_host(&self, id: ConnectionId) -> Option<&StrBytes> {
        Some(&self.all.get(&id)?.host).filter(|host| ***host != *IN_PROCESS_HOST)
    }

    /// Returns the time at which the client closed a connection.
    pub(crate) fn closed_by_client(&self, id: ConnectionId) -> Option<Moment> {
        self.all.get(&id)?.closed.filter(|(by, _)| *by == ClosedBy::Client).map(|(_, at)| at)
    }

    /// Returns the side that closed a connection, or `None` if it is open.
    pub(crate) fn closed_by(&self, id: ConnectionId) -> Option<ClosedBy> {
        Some(self.all.get(&id)?.closed?.0)
    }

    /// Returns `true` if no connection with this `client.id` is open, and the client closed the
    /// last one. A client that was disconnected by a broker may be about to reconnect.
    ///
    /// Ignores the connections of waiting consumers, which often share the default `client.id` with
    /// a producer. A broker notices their disconnects only after it has responded.
    pub(crate) fn has_exited(&self, client: &StrBytes) -> bool {
        let own = self.all.values().filter(|connection| connection.client.as_ref() == Some(client));
        let observable = own.filter(|connection| !connection.has_waiting_consumer());
        let closes: Option<Vec<_>> = observable.map(|connection| connection.closed).collect();
        let last = closes.and_then(|closes| closes.into_iter().max_by_key(|(_, at)| *at));
        matches!(last, Some((ClosedBy::Client, _)))
    }

    /// Returns the library of the clients with this `client.id`.
    pub(crate) fn library(&self, client: &StrBytes) -> Library {
        self.libraries.get(client).copied().unwrap_or_default()
    }

    /// Returns `true` if a connection has a request without a response.
    pub(crate) fn is_waiting(&self, id: ConnectionId) -> bool {
        self.all.get(&id).is_some_and(|connection| !connection.pending.is_empty())
    }

    /// Returns the last time at which a connection had a Fetch request in flight.
    pub(crate) fn last_fetching(&self, id: ConnectionId, now: Moment) -> Moment {
        let Some(connection) = self.all.get(&id) else { return Moment::default() };
        let is_fetching = connection.pending.iter().any(|sent| matches!(sent.request, Request::Fetch(_)));
        if is_fetching { now } else { connection.fetch_ended }
    }

    /// Observes the end of a request, with or without a response.
    pub(crate) fn on_outcome(&mut self, sent: &Sent, now: Moment) {
        if let (Request::Fetch(_), Some(connection)) = (&sent.request, self.all.get_mut(&sent.connection)) {
            connection.fetch_ended = now;
        }
    }

    pub(crate) fn push(&mut self, sent: Sent) {
        let Some(connection) = self.all.get_mut(&sent.connection) else { return };
        if matches!(sent.request, Request::ApiVersions(_)) {
            connection.handshake_version = Some(sent.version);
        }
        if let Some(library) = Library::of(&sent, connection.handshake_version) {
            self.libraries.insert(sent.client.clone(), library);
        }
        connection.client = Some(sent.client.clone());
        connection.pending.push_back(sent);
    }

    /// Removes and returns the request that a response belongs to.
    pub(crate) fn complete(&mut self, id: ConnectionId, correlation_id: i32) -> Option<Sent> {
        let pending = &mut self.all.get_mut(&id)?.pending;
        pending.remove(pending.iter().position(|sent| sent.correlation_id == correlation_id)?)
    }

    /// Attributes a request fault to its request.
    pub(crate) fn attribute(&mut self, fired: FaultedRequest, fault: FaultRef) -> Option<&Sent> {
        let pending = &mut self.all.get_mut(&fired.connection)?.pending;
        let sent = pending.iter_mut().find(|sent| api_of(&sent.request).key == fired.api)?;
        sent.fault = Some(fault);
        Some(sent)
    }
}
