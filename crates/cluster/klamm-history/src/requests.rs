//! The requests of a complete history, from their sending to their end.

use std::sync::Arc;

use klamm_common::{ConnectionId, EventId, NodeId, Rejection, TopicPartition};
use klamm_sorted::{SortedMap, SortedSet};
use klamm_wire::{Request, StrBytes};

use crate::reasons::retain_returned;
use crate::{ClientEvent, ClientRequest, ClosedBy, Cluster, Commit, FetchStart, History, Moment};

/// A fault that can be the cause of what happened to a request or a member.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum FaultRef {
    /// The injected fault with this id.
    Injected(u32),
    /// The crash, power loss or shutdown of a node in this event.
    Stop(EventId),
}

/// A request of a client, with what the history has derived from it.
#[derive(Debug, Clone, PartialEq)]
pub struct Sent {
    pub connection: ConnectionId,
    pub broker: NodeId,
    pub correlation_id: i32,
    /// See [`Identity::name`](crate::Identity::name).
    pub client: StrBytes,
    pub request: Request,
    pub version: i16,
    pub at: Moment,
    /// The fault that affected the request or its response.
    pub fault: Option<FaultRef>,
    /// The reasons that nodes have given for the errors in its response.
    pub rejections: Vec<Rejection>,
    /// The partitions that it fetches from a new offset.
    pub fetch_starts: Vec<FetchStart>,
    /// The offsets that it commits. They have their outcomes once it has ended.
    pub commits: SortedMap<TopicPartition, Commit>,
}

/// What the history has derived from the request that it is recording.
#[derive(Debug, Clone, Default, PartialEq)]
pub(crate) struct Derived {
    pub(crate) fetch_starts: Vec<FetchStart>,
    pub(crate) commits: SortedMap<TopicPartition, Commit>,
}

/// How a request has ended.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Ending {
    Responded,
    /// A fault truncated or corrupted the response.
    Damaged,
    /// The broker sent no response, as for `acks=0`.
    NoResponse,
    Closed(ClosedBy),
}

/// The effect of an event on the requests in flight.
#[derive(Debug, Default)]
pub struct RequestChanges {
    pub sent: Option<Arc<Sent>>,
    pub ended: Vec<(Sent, Ending)>,
}

/// Returns whether a request waits for records or for a rebalance.
const fn waits_for_others(request: &Request) -> bool {
    matches!(
        request,
        Request::Fetch(_) | Request::ShareFetch(_) | Request::JoinGroup(_) | Request::SyncGroup(_)
    )
}

impl History {
    /// Records a client event in a complete history. `cluster` is the state after the event's
    /// instant, and `fault` the one that may have closed the connection.
    pub fn follow_client(
        &mut self,
        cluster: &dyn Cluster,
        id: ConnectionId,
        event: &ClientEvent<'_>,
        fault: Option<FaultRef>,
    ) -> RequestChanges {
        self.apply(cluster, cluster.now(), id, event);
        let mut changes = RequestChanges::default();
        if let ClientEvent::Request(request) = event {
            changes.sent = self.start_request(request);
        }
        let Some(connection) = self.connections.get_mut(&id) else { return changes };
        let completion = match *event {
            ClientEvent::Response { correlation_id, is_damaged, .. } => {
                Some((correlation_id, if is_damaged { Ending::Damaged } else { Ending::Responded }))
            }
            ClientEvent::NoResponse { correlation_id } => Some((correlation_id, Ending::NoResponse)),
            _ => None,
        };
        let in_flight = &mut connection.in_flight;
        if let ClientEvent::Rejecting { correlation_id, rejection } = event
            && let Some(sent) = in_flight.iter_mut().find(|sent| sent.correlation_id == *correlation_id)
        {
            Arc::make_mut(sent).rejections.push(rejection.clone());
        }
        if let Some((correlation_id, ending)) = completion
            && let Some(index) = in_flight.iter().position(|sent| sent.correlation_id == correlation_id)
        {
            changes.ended.extend(in_flight.remove(index).map(|sent| (Arc::unwrap_or_clone(sent), ending)));
        }
        // This includes a request that has raced with a close by the broker.
        if let Some(close) = connection.closed {
            let fault = fault.filter(|_| close.at == self.now);
            for sent in std::mem::take(in_flight) {
                let mut sent = Arc::unwrap_or_clone(sent);
                sent.fault = sent.fault.or(fault);
                changes.ended.push((sent, Ending::Closed(close.by)));
            }
        }
        if changes.ended.iter().any(|(sent, _)| matches!(sent.request, Request::Fetch(_))) {
            connection.fetch_ended = self.now;
        }
        for (sent, _) in &mut changes.ended {
            if let Some(response) = event.intact_response() {
                retain_returned(&mut sent.rejections, response);
            }
            self.end_commits(cluster, sent, event.intact_response());
            self.end_member_request(sent, event.intact_response());
        }
        changes
    }

    fn start_request(&mut self, request: &ClientRequest) -> Option<Arc<Sent>> {
        let Derived { fetch_starts, commits } = std::mem::take(&mut self.derived);
        let connection = self.connections.get_mut(&request.connection)?;
        let sent = Arc::new(Sent {
            connection: request.connection,
            broker: connection.broker,
            correlation_id: request.correlation_id,
            client: connection.identity.name().clone(),
            request: request.request.clone(),
            version: request.api_version,
            at: self.now,
            fault: None,
            rejections: Vec::new(),
            fetch_starts,
            commits,
        });
        connection.in_flight.push_back(Arc::clone(&sent));
        self.start_member_request(&sent);
        Some(sent)
    }

    /// Records that a fault has fired at a request in flight, and returns the request.
    pub fn follow_fault(&mut self, id: ConnectionId, correlation_id: i32, fault: FaultRef) -> Option<&Sent> {
        let in_flight = &mut self.connections.get_mut(&id)?.in_flight;
        let sent = Arc::make_mut(in_flight.iter_mut().find(|sent| sent.correlation_id == correlation_id)?);
        sent.fault = Some(fault);
        Some(sent)
    }

    /// Iterates over a connection's requests that have not ended, in a complete history.
    pub fn in_flight(&self, id: ConnectionId) -> impl Iterator<Item = &Sent> {
        self.connections.get(&id).into_iter().flat_map(|open| &open.in_flight).map(|sent| &**sent)
    }

    /// Returns whether a connection has a request that has not ended, in a complete history.
    pub fn has_request_in_flight(&self, id: ConnectionId) -> bool {
        self.in_flight(id).next().is_some()
    }

    /// Returns the clients that have no open connection, and have closed their last one themselves,
    /// in a complete history. A client that was disconnected by a broker may be about to reconnect.
    ///
    /// It ignores the connections of waiting consumers, which often share the default `client.id`
    /// with a producer. A broker notices their disconnects only after it has responded.
    pub fn exited_clients(&self) -> SortedSet<StrBytes> {
        let (mut connected, mut last_closes) = (SortedSet::new(), SortedMap::new());
        for connection in self.connections.values().filter(|connection| connection.first_request.is_some()) {
            let client = connection.identity.name().clone();
            match connection.closed {
                None if connection.in_flight.iter().any(|sent| waits_for_others(&sent.request)) => {}
                None => drop(connected.insert(client)),
                Some(close) => {
                    let last = last_closes.entry(client).or_insert(close);
                    if last.at < close.at {
                        *last = close;
                    }
                }
            }
        }
        last_closes.retain(|client, close| close.by == ClosedBy::Client && !connected.contains(client));
        last_closes.into_keys().collect()
    }

    /// Returns the last moment at which a connection had a Fetch request in flight, in a complete
    /// history.
    pub fn last_fetching(&self, id: ConnectionId) -> Moment {
        if self.in_flight(id).any(|sent| matches!(sent.request, Request::Fetch(_))) {
            return self.now;
        }
        self.connections.get(&id).map_or_else(Moment::default, |connection| connection.fetch_ended)
    }
}
