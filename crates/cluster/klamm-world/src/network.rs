//! The network between nodes: directed links with latency, and messages that are passed as values.

use std::collections::VecDeque;
use std::fmt;
use std::time::Duration;

use klamm_common::{CallId, ClientIdentity, ConnectionId, EventId, NodeId, Rng, SendError, Timestamp};
use klamm_sorted::SortedSet;
use klamm_wire::{Request, Response};
use rustc_hash::FxHashMap;

use crate::requests::ActiveRequest;
use crate::settings::LinkSettings;

/// A message in transit between two nodes.
#[derive(Debug, Clone)]
pub(crate) struct Message {
    pub(crate) from: NodeId,
    pub(crate) to: NodeId,
    pub(crate) body: Body,
}

/// The content of a message.
#[derive(Debug, Clone)]
pub(crate) enum Body {
    Request {
        /// The sender's id for the call.
        call: CallId,
        /// The receiver's incarnation when the message was sent, if it was up. The connection does
        /// not exist in a later incarnation.
        incarnation: Option<u32>,
        api_version: i16,
        /// The client on whose behalf the request is forwarded.
        identity: Option<Box<ClientIdentity>>,
        request: Box<Request>,
    },
    /// A response to one of the receiver's calls.
    Response {
        /// The receiver's id for the call.
        call: CallId,
        response: Response,
    },
    /// A notification that the connection for one of the receiver's calls has failed.
    Failure {
        /// The receiver's id for the call.
        call: CallId,
        error: SendError,
    },
}

/// The node id that represents all external clients (those on real sockets) in the network.
pub const OUTSIDE: NodeId = NodeId(i32::MIN);

/// Returns the node id that represents a connection's client in the network.
pub(crate) fn client_of(connection: ConnectionId) -> NodeId {
    klamm_sim_client::owner(connection).map_or(OUTSIDE, klamm_sim_client::node_of)
}

/// Displays a network node id as a node or a client.
pub(crate) struct PeerName(pub(crate) NodeId);

impl fmt::Display for PeerName {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.0 {
            OUTSIDE => f.write_str("clients"),
            node if klamm_sim_client::is_client(node) => write!(f, "client {}", -1 - node.0),
            node => node.fmt(f),
        }
    }
}

/// All directed links between nodes.
#[derive(Debug, Clone)]
pub struct Network {
    seed: u64,
    default: LinkSettings,
    /// A hash map, because it is accessed for every message and never iterated.
    links: FxHashMap<(NodeId, NodeId), Link>,
    sent: u64,
}

#[derive(Debug, Clone)]
struct Link {
    settings: LinkSettings,
    rng: Rng,
    last_arrival: Timestamp,
}

impl Network {
    /// Creates a network in which every link has the settings `default`.
    pub(crate) fn new(seed: u64, default: LinkSettings) -> Self {
        Self { seed, default, links: FxHashMap::default(), sent: 0 }
    }

    /// Changes a link's settings for future messages.
    pub(crate) fn set(&mut self, from: NodeId, to: NodeId, settings: LinkSettings) {
        self.link(from, to).settings = settings;
    }

    /// Returns the total number of messages sent.
    pub(crate) const fn sent(&self) -> u64 {
        self.sent
    }

    /// Returns `true` if all messages arrive without delay.
    pub(crate) fn is_direct(&self) -> bool {
        self.links.is_empty() && self.default == LinkSettings::default()
    }

    /// Returns a link's latency, or `None` if it has jitter.
    pub(crate) fn latency(&self, from: NodeId, to: NodeId) -> Option<Duration> {
        let settings = self.links.get(&(from, to)).map_or(self.default, |link| link.settings);
        settings.jitter.is_zero().then_some(settings.latency)
    }

    /// Returns the round-trip time, or `None` if either direction has jitter.
    pub fn round_trip(&self, from: NodeId, to: NodeId) -> Option<Duration> {
        Some(self.latency(from, to)? + self.latency(to, from)?)
    }

    /// Returns the arrival time of a message that is sent now. Messages on one link are never
    /// reordered.
    pub(crate) fn arrival(&mut self, now: Timestamp, from: NodeId, to: NodeId) -> Timestamp {
        self.sent += 1;
        if self.is_direct() {
            return now;
        }
        let link = self.link(from, to);
        let jitter = u64::try_from(link.settings.jitter.as_nanos()).unwrap_or(u64::MAX);
        let extra = if jitter == 0 { 0 } else { link.rng.below(jitter.saturating_add(1)) };
        let at = now + link.settings.latency + Duration::from_nanos(extra);
        link.last_arrival = link.last_arrival.max(at);
        link.last_arrival
    }

    /// Like [`Network::arrival`], for a message with an `extra` delay.
    pub(crate) fn arrival_after(
        &mut self,
        now: Timestamp,
        from: NodeId,
        to: NodeId,
        extra: Duration,
    ) -> Timestamp {
        // Create the link's state, so that later messages do not overtake this one.
        self.link(from, to);
        self.arrival(now + extra, from, to)
    }

    /// Records that no message is in transit on a link any more.
    pub(crate) fn drain(&mut self, from: NodeId, to: NodeId) {
        if let Some(link) = self.links.get_mut(&(from, to)) {
            link.last_arrival = Timestamp::ZERO;
        }
    }

    fn link(&mut self, from: NodeId, to: NodeId) -> &mut Link {
        let (seed, settings) = (self.seed, self.default);
        self.links.entry((from, to)).or_insert_with(|| Link {
            settings,
            // Seeded per link, so that traffic on other links does not shift this link's random
            // sequence.
            rng: Rng::stream(seed, &format!("link {from}->{to}")),
            last_arrival: Timestamp::ZERO,
        })
    }
}

/// A node's outgoing calls that are waiting for a response.
#[derive(Debug, Clone)]
pub(crate) struct Calls {
    /// Sorted by id, which is almost always the order in which they were sent. There are only a
    /// few.
    open: VecDeque<(CallId, Call)>,
    /// A lower bound on the timeouts. It is not updated when a call completes, because almost all
    /// calls complete quickly.
    earliest: Timestamp,
}

#[derive(Debug, Clone, Copy)]
struct Call {
    to: NodeId,
    times_out: Timestamp,
    /// The trace event in which the call was sent. It becomes the cause of a timeout.
    cause: Option<EventId>,
    /// The receiver's state for the request metrics, once the request has arrived.
    received: Option<ActiveRequest>,
}

impl Default for Calls {
    fn default() -> Self {
        Self { open: VecDeque::new(), earliest: Timestamp::MAX }
    }
}

impl Calls {
    /// Registers a call.
    pub(crate) fn open(&mut self, call: CallId, to: NodeId, times_out: Timestamp, cause: Option<EventId>) {
        let opened = Call { to, times_out, cause, received: None };
        match self.find(call) {
            Ok(at) => self.open[at].1 = opened,
            Err(at) => self.open.insert(at, (call, opened)),
        }
        self.earliest = self.earliest.min(times_out);
    }

    /// Completes a call. Returns `false` if it was already completed.
    pub(crate) fn close(&mut self, call: CallId) -> bool {
        self.find(call).is_ok_and(|at| self.open.remove(at).is_some())
    }

    /// Returns the receiver's state for an open call.
    pub(crate) fn received(&mut self, call: CallId) -> Option<&mut Option<ActiveRequest>> {
        let at = self.find(call).ok()?;
        Some(&mut self.open.get_mut(at)?.1.received)
    }

    fn find(&self, call: CallId) -> Result<usize, usize> {
        self.open.binary_search_by_key(&call, |(id, _)| *id)
    }

    /// Returns a lower bound on the calls' timeouts.
    pub(crate) const fn earliest_timeout(&self) -> Timestamp {
        self.earliest
    }

    /// Returns the earliest timeout of the calls not in `excluded`, or [`Timestamp::MAX`] if there
    /// is none.
    pub(crate) fn earliest_timeout_except(&self, excluded: &SortedSet<CallId>) -> Timestamp {
        let others =
            self.open.iter().filter(|(id, _)| !excluded.contains(id)).map(|(_, call)| call.times_out);
        others.min().unwrap_or(Timestamp::MAX)
    }

    /// Postpones a call's timeout, as if the call had completed and been sent again.
    pub(crate) fn delay(&mut self, call: CallId, by: Duration) {
        if let Ok(at) = self.find(call) {
            self.open[at].1.times_out += by;
        }
        self.earliest = self.open.iter().map(|(_, call)| call.times_out).min().unwrap_or(Timestamp::MAX);
    }

    /// Removes and returns the calls that have timed out, each with its cause.
    pub(crate) fn expire(&mut self, now: Timestamp) -> Vec<(CallId, Option<EventId>)> {
        let mut expired = Vec::new();
        let mut earliest = Timestamp::MAX;
        self.open.retain(|(id, call)| {
            if call.times_out <= now {
                expired.push((*id, call.cause));
                return false;
            }
            earliest = earliest.min(call.times_out);
            true
        });
        self.earliest = earliest;
        expired
    }

    /// Iterates over the open calls to a node.
    pub(crate) fn to(&self, node: NodeId) -> impl Iterator<Item = CallId> {
        self.open.iter().filter(move |(_, call)| call.to == node).map(|(id, _)| *id)
    }

    /// Moves all timeouts earlier, after the caller's clock jumped forward.
    pub(crate) fn advance_timeouts(&mut self, by: Duration) {
        let earlier =
            |at: Timestamp| Timestamp(at.0.saturating_sub(u64::try_from(by.as_nanos()).unwrap_or(u64::MAX)));
        for (_, call) in &mut self.open {
            call.times_out = earlier(call.times_out);
        }
        if self.earliest != Timestamp::MAX {
            self.earliest = earlier(self.earliest);
        }
    }

    /// Returns the number of open calls.
    pub(crate) fn len(&self) -> usize {
        self.open.len()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const fn millis(n: u64) -> Duration {
        Duration::from_millis(n)
    }

    #[test]
    fn messages_on_one_link_do_not_overtake() {
        let mut network = Network::new(7, LinkSettings { latency: millis(1), jitter: millis(50) });
        let mut last = Timestamp::ZERO;
        let mut spread = false;
        for i in 0..200 {
            let now = Timestamp::from_millis(i);
            let arrival = network.arrival(now, NodeId(1), NodeId(2));
            assert!(arrival >= last && arrival >= now + millis(1));
            spread |= arrival > now + millis(2);
            last = arrival;
        }
        assert!(spread, "no jitter was applied");
    }

    #[test]
    fn extra_delays_do_not_accumulate() {
        let mut network = Network::new(7, LinkSettings::default());
        for i in 0..200 {
            let now = Timestamp::from_millis(i);
            let arrival = network.arrival_after(now, NodeId(1), NodeId(2), millis(100));
            assert_eq!(arrival, now + millis(100));
        }
    }

    #[test]
    fn link_jitter_is_independent_of_other_links() {
        let settings = LinkSettings { latency: millis(0), jitter: millis(50) };
        let arrivals = |noise: bool| {
            let mut network = Network::new(7, settings);
            (0..50)
                .map(|i| {
                    if noise {
                        network.arrival(Timestamp::from_millis(i * 100), NodeId(3), NodeId(1));
                    }
                    network.arrival(Timestamp::from_millis(i * 100), NodeId(1), NodeId(2))
                })
                .collect::<Vec<_>>()
        };
        assert_eq!(arrivals(false), arrivals(true));
    }

    #[test]
    fn calls_expire_once_and_only_without_response() {
        let mut calls = Calls::default();
        calls.open(CallId(1), NodeId(2), Timestamp(10), Some(EventId(7)));
        calls.open(CallId(2), NodeId(2), Timestamp(20), Some(EventId(7)));
        calls.open(CallId(3), NodeId(3), Timestamp(10), Some(EventId(7)));
        assert!(calls.close(CallId(3)) && !calls.close(CallId(3)));
        assert_eq!(calls.earliest_timeout(), Timestamp(10));
        assert_eq!(calls.expire(Timestamp(10)), [(CallId(1), Some(EventId(7)))]);
        assert_eq!(calls.earliest_timeout(), Timestamp(20));
        assert_eq!(calls.to(NodeId(2)).collect::<Vec<_>>(), [CallId(2)]);
        assert_eq!(calls.expire(Timestamp(30)), [(CallId(2), Some(EventId(7)))]);
        assert_eq!((calls.len(), calls.earliest_timeout()), (0, Timestamp::MAX));
    }
}
