//! In-flight requests to other controllers (`RequestManager`): at most one per controller, with a
//! backoff after a failure.

use std::time::Duration;

use klamm_common::{CallId, NodeId, Rng, Timestamp};
use klamm_sorted::SortedMap;

/// The initial reconnect backoff (`KafkaRaftManager.buildNetworkClient`).
const RECONNECT_BACKOFF: Duration = Duration::from_millis(50);
const RECONNECT_BACKOFF_MAX: Duration = Duration::from_millis(500);

/// The type of an in-flight request.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum RequestKind {
    Vote {
        pre_vote: bool,
    },
    BeginQuorumEpoch,
    EndQuorumEpoch,
    Fetch,
    FetchSnapshot,
    /// Sent to a controller that is being added as a voter.
    ApiVersions,
}

#[derive(Debug, Clone, Copy)]
enum ConnectionState {
    Awaiting(CallId, RequestKind),
    BackingOff(Timestamp),
}

/// The connection state for each other controller. A controller without an entry is ready.
#[derive(Debug, Clone, Default)]
pub(super) struct RequestManager {
    open: SortedMap<NodeId, ConnectionState>,
    /// The number of consecutive connection failures, by node.
    unreachable: SortedMap<NodeId, u32>,
}

impl RequestManager {
    /// Whether a request may be sent to a node now.
    pub(super) fn is_ready(&self, node: NodeId, now: Timestamp) -> bool {
        match self.open.get(&node) {
            None => true,
            Some(ConnectionState::Awaiting(..)) => false,
            Some(ConnectionState::BackingOff(until)) => *until <= now,
        }
    }

    /// Whether a Fetch or FetchSnapshot request is in flight to any node.
    pub(super) fn is_fetching(&self) -> bool {
        let fetching = |connection: &ConnectionState| {
            matches!(
                connection,
                ConnectionState::Awaiting(_, RequestKind::Fetch | RequestKind::FetchSnapshot)
            )
        };
        self.open.values().any(fetching)
    }

    /// Returns the in-flight Fetch request to a node.
    pub(super) fn fetching_from(&self, node: NodeId) -> Option<CallId> {
        match self.open.get(&node) {
            Some(ConnectionState::Awaiting(call, RequestKind::Fetch)) => Some(*call),
            _ => None,
        }
    }

    pub(super) fn on_request_sent(&mut self, node: NodeId, call: CallId, request_kind: RequestKind) {
        self.open.insert(node, ConnectionState::Awaiting(call, request_kind));
    }

    /// Completes an in-flight request, and returns its destination and type. Returns `None` if the
    /// response is no longer expected.
    pub(super) fn complete(&mut self, call: CallId) -> Option<(NodeId, RequestKind)> {
        let waiting = self.open.iter().find_map(|(node, connection)| match connection {
            ConnectionState::Awaiting(id, request_kind) if *id == call => Some((*node, *request_kind)),
            _ => None,
        });
        if let Some((node, _)) = waiting {
            self.open.remove(&node);
        }
        waiting
    }

    /// Resets a node's failure count after any response from it.
    pub(super) fn on_node_reached(&mut self, node: NodeId) {
        self.unreachable.remove(&node);
    }

    /// Whether the last request to a node failed to reach it.
    pub(super) fn is_unreachable(&self, node: NodeId) -> bool {
        self.unreachable.contains_key(&node)
    }

    /// Blocks requests to a node until the given time.
    pub(super) fn back_off(&mut self, node: NodeId, until: Timestamp) {
        self.open.insert(node, ConnectionState::BackingOff(until));
    }

    /// Backs off exponentially, with 20% jitter, after a failure to reach a node.
    pub(super) fn on_disconnect(&mut self, node: NodeId, now: Timestamp, rng: &mut Rng) {
        let failures = self.unreachable.entry(node).or_default();
        let backoff = RECONNECT_BACKOFF.saturating_mul(1 << (*failures).min(4)).min(RECONNECT_BACKOFF_MAX);
        *failures += 1;
        let permille = 800 + u32::try_from(rng.below(401)).unwrap_or(0);
        let backoff = backoff * permille / 1000;
        self.back_off(node, now + backoff);
    }

    /// Drops all in-flight requests and backoffs. Responses to those requests will be ignored.
    pub(super) fn reset(&mut self) {
        self.open.clear();
    }

    /// Returns when the next backoff ends.
    pub(super) fn next_ready(&self, now: Timestamp) -> Option<Timestamp> {
        let backoffs = self.open.values().filter_map(|connection| match connection {
            ConnectionState::BackingOff(until) if *until > now => Some(*until),
            _ => None,
        });
        backoffs.min()
    }
}
