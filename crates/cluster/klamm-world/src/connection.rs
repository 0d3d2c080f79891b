//! Client connections. Requests on a connection are handled one at a time and in order, because
//! Kafka mutes the channel while a request is in flight.

use std::collections::VecDeque;

use klamm_common::{ClientAddress, ConnectionId, NodeId, Timestamp};
use klamm_sorted::{SortedMap, SortedSet};
use klamm_wire::{ApiKey, StrBytes};

use crate::input::ClientRequest;
use crate::requests::Timing;

/// A client's connection to a broker.
#[derive(Debug, Clone)]
pub(crate) struct Connection {
    pub(crate) broker: NodeId,
    /// The client's address.
    pub(crate) source: ClientAddress,
    /// The listener whose limits apply, or `None` if the connection does not count towards
    /// `max.connections`.
    pub(crate) listener: Option<StrBytes>,
    /// Whether the broker has yet to accept the connection, because of `max.connections`.
    pub(crate) is_waiting: bool,
    /// The time at which the connection was accepted, or its latest request started.
    pub(crate) last_used: Timestamp,
    /// The request that the broker is handling.
    pub(crate) in_flight: Option<InFlight>,
    /// The next request does not start before this time, because the client was throttled
    /// (KIP-219).
    pub(crate) muted_until: Timestamp,
    /// The requests queued after the one in flight.
    pub(crate) queue: VecDeque<ClientRequest>,
    /// Whether a fault has dropped a request. As in TCP, nothing is delivered after such a gap.
    pub(crate) has_lost_request: bool,
    /// Like `has_lost_request`, for the other direction.
    pub(crate) has_lost_response: bool,
    next_ordinal: u64,
}

/// The state needed to send the response to an in-flight request.
#[derive(Debug, Clone, Copy)]
pub struct InFlight {
    pub(crate) ordinal: u64,
    pub(crate) correlation_id: i32,
    pub(crate) api_key: ApiKey,
    pub(crate) api_version: i16,
    pub timing: Timing,
}

impl Connection {
    /// Marks `request` as in flight and returns its ordinal.
    pub(crate) fn start_request(&mut self, request: &ClientRequest, now: Timestamp) -> u64 {
        let ordinal = self.next_ordinal;
        self.next_ordinal += 1;
        self.last_used = now;
        self.in_flight = Some(InFlight {
            ordinal,
            correlation_id: request.correlation_id,
            api_key: request.api_key,
            api_version: request.api_version,
            timing: Timing::new(now),
        });
        ordinal
    }

    /// Completes the request `ordinal`. Returns `None` if it is not the one in flight.
    pub(crate) fn finish_request(&mut self, ordinal: u64) -> Option<InFlight> {
        self.in_flight.take_if(|request| request.ordinal == ordinal)
    }
}

/// All open connections.
#[derive(Debug, Clone, Default)]
pub(crate) struct Connections {
    by_id: SortedMap<ConnectionId, Connection>,
    by_broker: SortedMap<NodeId, SortedSet<ConnectionId>>,
    /// The connections that [are waiting](Connection::is_waiting), oldest first.
    waiting: Vec<ConnectionId>,
}

impl Connections {
    pub(crate) fn open(
        &mut self,
        id: ConnectionId,
        broker: NodeId,
        source: ClientAddress,
        listener: Option<StrBytes>,
        now: Timestamp,
    ) {
        let connection = Connection {
            broker,
            source,
            listener,
            is_waiting: false,
            last_used: now,
            in_flight: None,
            muted_until: Timestamp::ZERO,
            queue: VecDeque::new(),
            has_lost_request: false,
            has_lost_response: false,
            next_ordinal: 0,
        };
        self.by_id.insert(id, connection);
        self.by_broker.entry(broker).or_default().insert(id);
    }

    pub(crate) fn get(&mut self, id: ConnectionId) -> Option<&mut Connection> {
        self.by_id.get_mut(&id)
    }

    /// Returns the request that a connection's broker has started and not completed.
    pub(crate) fn in_flight(&self, id: ConnectionId) -> Option<&InFlight> {
        self.by_id.get(&id)?.in_flight.as_ref()
    }

    pub(crate) fn close(&mut self, id: ConnectionId) -> Option<Connection> {
        let connection = self.by_id.remove(&id)?;
        self.waiting.retain(|waiting| *waiting != id);
        if let Some(of_broker) = self.by_broker.get_mut(&connection.broker) {
            of_broker.remove(&id);
        }
        Some(connection)
    }

    /// Closes all connections of a broker and returns their ids in order.
    pub(crate) fn close_all(&mut self, broker: NodeId) -> SortedSet<ConnectionId> {
        let ids = self.by_broker.remove(&broker).unwrap_or_default();
        for id in &ids {
            self.by_id.remove(id);
        }
        self.waiting.retain(|waiting| !ids.contains(waiting));
        ids
    }

    /// Iterates over all connections and their brokers, ordered by connection id.
    pub(crate) fn iter(&self) -> impl Iterator<Item = (ConnectionId, NodeId)> {
        self.by_id.iter().map(|(id, connection)| (*id, connection.broker))
    }

    /// Iterates over the connections to a broker, ordered by connection id.
    pub(crate) fn to(&self, broker: NodeId) -> impl Iterator<Item = (ConnectionId, &Connection)> {
        let ids = self.by_broker.get(&broker).into_iter().flatten();
        ids.filter_map(|id| Some((*id, self.by_id.get(id)?)))
    }

    /// Returns the connections that their nodes have yet to accept, oldest first.
    pub(crate) fn waiting(&self) -> &[ConnectionId] {
        &self.waiting
    }

    /// Makes a connection wait for its node to accept it, or ends that wait.
    pub(crate) fn set_waiting(&mut self, id: ConnectionId, is_waiting: bool) {
        let Some(connection) = self.by_id.get_mut(&id) else { return };
        connection.is_waiting = is_waiting;
        self.waiting.retain(|waiting| *waiting != id);
        self.waiting.extend(is_waiting.then_some(id));
    }

    /// Returns the number of open connections to a broker.
    pub(crate) fn count_for(&self, broker: NodeId) -> usize {
        self.by_broker.get(&broker).map_or(0, SortedSet::len)
    }

    pub(crate) fn is_open(&self, id: ConnectionId) -> bool {
        self.by_id.contains_key(&id)
    }

    pub(crate) fn len(&self) -> usize {
        self.by_id.len()
    }
}
