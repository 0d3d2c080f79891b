//! Back-off between nodes after a throttled response.
//!
//! Kafka's nodes also use `NetworkClient` to talk to each other, and it sends nothing on a
//! connection for the throttle time given in the response (KIP-219).

use klamm_common::{NodeId, Timestamp};
use klamm_sorted::SortedMap;
use klamm_wire::ApiKey;

/// The end of each back-off, keyed by sender, receiver and connection.
#[derive(Debug, Clone, Default)]
pub(crate) struct ThrottledLinks {
    until: SortedMap<(NodeId, NodeId, i16), Timestamp>,
}

impl ThrottledLinks {
    /// Blocks requests from `from` to `to` until `until`, on the connection that carries `api`.
    pub(crate) fn throttle(&mut self, from: NodeId, to: NodeId, api: ApiKey, until: Timestamp) {
        let end = self.until.entry((from, to, connection(api) as i16)).or_default();
        *end = until.max(*end);
    }

    /// Returns `true` if no node is backing off.
    pub(crate) fn is_empty(&self) -> bool {
        self.until.is_empty()
    }

    /// Returns the time until which a request must wait, or `None` if it can be sent now.
    pub(crate) fn until(
        &mut self,
        from: NodeId,
        to: NodeId,
        api: impl FnOnce() -> ApiKey,
        now: Timestamp,
    ) -> Option<Timestamp> {
        if self.until.is_empty() {
            return None;
        }
        self.until.retain(|_, end| *end > now);
        self.until.get(&(from, to, connection(api()) as i16)).copied()
    }

    /// Removes the back-offs of a node whose process has exited, which closed its connections.
    pub(crate) fn remove_node(&mut self, node: NodeId) {
        self.until.retain(|(from, to, _), _| *from != node && *to != node);
    }
}

/// Returns the connection that carries an inter-node request, identified by one of the APIs that
/// share it.
///
/// Fetchers have their own connection (`BrokerBlockingSender`). There are also separate connections
/// for a broker's registration and heartbeats, its ISR changes, its directory assignments and its
/// forwarded requests (`NodeToControllerChannelManager`), and for the coordinators' senders.
const fn connection(api: ApiKey) -> ApiKey {
    match api {
        ApiKey::ListOffsets | ApiKey::OffsetForLeaderEpoch => ApiKey::Fetch,
        ApiKey::BrokerRegistration => ApiKey::BrokerHeartbeat,
        ApiKey::Fetch
        | ApiKey::BrokerHeartbeat
        | ApiKey::AlterPartition
        | ApiKey::AssignReplicasToDirs
        | ApiKey::AddPartitionsToTxn
        | ApiKey::WriteTxnMarkers => api,
        ApiKey::FetchSnapshot | ApiKey::Vote | ApiKey::BeginQuorumEpoch | ApiKey::EndQuorumEpoch => {
            ApiKey::Fetch
        }
        ApiKey::InitializeShareGroupState
        | ApiKey::ReadShareGroupState
        | ApiKey::WriteShareGroupState
        | ApiKey::DeleteShareGroupState
        | ApiKey::ReadShareGroupStateSummary => ApiKey::WriteShareGroupState,
        _ => ApiKey::Envelope,
    }
}
