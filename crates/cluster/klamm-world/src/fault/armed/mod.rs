//! The state of injected faults. While no fault of a kind is armed, each of its injection points
//! costs a single branch.

mod batches;
mod capacity;
mod faulty_disk;
mod network;
mod registry;
mod request;
mod selection;
mod throttled;

use klamm_common::{Incoming, NodeId, ReplyTo, TopicIdPartition};
use klamm_sorted::{SortedMap, SortedSet};
use klamm_wire::{ApiKey, StrBytes};

pub use self::capacity::Capacity;
pub(crate) use self::faulty_disk::FaultyDisk;
pub(crate) use self::network::{HeldMessage, NetworkFaults};
pub use self::network::{LinkExt, NetworkRules, Passage, PeerExt};
pub use self::registry::Registry;
pub use self::request::ExtraFilter;
pub use self::request::{Aim, RequestRule};
pub(crate) use self::request::{Held, Matches, PendingResponseFault};
pub use self::selection::{Arrival, Selection, prepare_throttled};
use self::throttled::ThrottledLinks;
use super::FaultId;

/// All fault state of a world.
#[derive(Debug, Clone, Default)]
pub(crate) struct Faults {
    pub(crate) registry: Registry,
    /// The armed request faults, ordered by id.
    pub(crate) requests: Vec<RequestRule>,
    /// The faults to apply to the responses of requests that are being handled.
    pub(crate) responses: SortedMap<ReplyTo, PendingResponseFault>,
    /// The errors to put into the responses of requests that are being handled.
    pub(crate) selections: SortedMap<ReplyTo, PendingSelection>,
    /// The warnings about faults that applied to requests which they were probably not meant for.
    pub(crate) warnings: Vec<String>,
    /// The faults that have a warning.
    pub(crate) warned: SortedSet<FaultId>,
    /// The faults whose topic or group did not exist when they were injected.
    pub(crate) with_unknown_names: SortedSet<FaultId>,
    /// See [`World::use_uncorrected_faults`](crate::World::use_uncorrected_faults).
    pub(crate) is_uncorrected: bool,
    /// Whether the faults that were corrected after 0.4.0 have their former effects.
    pub(crate) acts_as_in_0_4: bool,
    pub(crate) id_syntax: super::matching::IdSyntax,
    /// The transactions that a fault has timed out, until their coordinators have written the
    /// abort.
    pub(crate) aborting: Vec<AbortingTransaction>,
    /// The armed faults that have a [`Trigger`](super::Trigger), each with the number of requests
    /// until it fires.
    pub(crate) waiting: SortedMap<FaultId, u32>,
    /// The final progress of the faults that were healed while they waited for requests.
    pub(crate) healed_matches: SortedMap<FaultId, Matches>,
    /// The broker whose responses to other nodes are discarded during the current step, because it
    /// crashes right after it.
    pub(crate) unreplicated: Option<NodeId>,
    /// The partition of each fault that has removed a leader, including the healed faults.
    pub(crate) leader_removals: SortedMap<FaultId, TopicIdPartition>,
    pub(crate) frozen_replicas: SortedMap<FaultId, FrozenReplica>,
    /// The armed limits on API versions.
    pub(crate) version_limits: Vec<VersionLimit>,
    /// The nodes that are backing off after a throttled response.
    pub(crate) throttled: ThrottledLinks,
    /// Whether any fault has ever matched on responses, regardless of their requests.
    pub(crate) matches_responses: bool,
    pub(crate) network: NetworkFaults,
    /// Whether any disk has ever had a fault.
    pub(crate) disks: bool,
    /// Whether stored or transmitted bytes may have been corrupted. If so, followers validate the
    /// batches that they fetch.
    pub(crate) may_be_corrupt: bool,
    /// Whether any node's inbox has ever been blocked.
    pub(crate) inboxes: bool,
}

/// A replica whose fetches fail until its situation changes.
#[derive(Debug, Clone)]
pub(crate) struct FrozenReplica {
    pub(crate) broker: NodeId,
    pub(crate) partition: klamm_common::TopicPartition,
    /// Its situation at the broker's first fetch after the partition had a leader.
    pub(crate) situation: Option<ReplicaSituation>,
}

/// What an operator changes to repair a lagging replica.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct ReplicaSituation {
    /// The incarnation of the replica's broker.
    pub(crate) incarnation: u32,
    pub(crate) leader: NodeId,
    pub(crate) replicas: Vec<NodeId>,
    pub(crate) throttles: Vec<(klamm_wire::StrBytes, klamm_wire::StrBytes)>,
}

/// The faults that were selected for a request which a node is handling.
#[derive(Debug, Clone)]
pub(crate) struct PendingSelection {
    pub(crate) node: NodeId,
    pub(crate) api: ApiKey,
    /// See [`Incoming::client_request`](klamm_common::Incoming::client_request).
    pub(crate) client_request: ReplyTo,
    pub(crate) selection: Selection,
}

/// A transaction that a fault has timed out.
#[derive(Debug, Clone)]
pub(crate) struct AbortingTransaction {
    pub(crate) transactional_id: StrBytes,
    pub(crate) coordinator: NodeId,
    /// The coordinator's incarnation.
    pub(crate) incarnation: u32,
    /// The producer's EndTxn requests that wait for the abort.
    pub(crate) held: Vec<Incoming>,
}

/// The highest version of an API that a broker supports while a fault is armed.
#[derive(Debug, Clone, Copy)]
pub(crate) struct VersionLimit {
    pub(crate) id: FaultId,
    pub(crate) broker: NodeId,
    pub(crate) api: ApiKey,
    pub(crate) version: i16,
}

impl Faults {
    pub(crate) fn new(combined: crate::CombinedNodes) -> Self {
        Self { network: NetworkFaults::new(combined), ..Self::default() }
    }

    /// Returns `true` if outgoing responses must be checked against faults.
    pub(crate) fn intercepts_responses(&self) -> bool {
        self.matches_responses
            || !self.responses.is_empty()
            || !self.selections.is_empty()
            || self.unreplicated.is_some()
            || !self.version_limits.is_empty()
    }
}
