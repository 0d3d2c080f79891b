//! The state of network faults: the links that each one slows or cuts, and the messages that it
//! holds.

use std::time::Duration;

use klamm_common::{NodeId, Rng, Timestamp};
use klamm_sim_client::{is_client, node_of};
use klamm_sorted::SortedMap;

use crate::CombinedNodes;
use crate::event::Event;
use crate::fault::{CutMode, FaultId, Link, MessageFilter, NetworkFault, Peer};
use crate::network::OUTSIDE;

/// The armed network faults and the messages that they hold.
#[derive(Debug, Clone, Default)]
pub(crate) struct NetworkFaults {
    rules: NetworkRules,
    held: Vec<HeldMessage>,
    /// Whether a network fault has ever been armed. This stays set because later messages must not
    /// overtake one that was delayed.
    ever_armed: bool,
}

/// The armed network faults, which decide whether and when each message arrives.
#[derive(Debug, Clone, Default)]
pub struct NetworkRules {
    armed: Vec<Rule>,
    combined: CombinedNodes,
}

#[derive(Debug, Clone)]
struct Rule {
    id: FaultId,
    fault: NetworkFault,
    links: SortedMap<(NodeId, NodeId), LinkState>,
}

/// A rule's state for one direction of one link.
#[derive(Debug, Clone)]
struct LinkState {
    /// Seeded per fault and link, so that other faults and traffic on other links do not shift the
    /// random sequence.
    rng: Rng,
    /// The time at which the last queued byte has been transmitted.
    free_at: Timestamp,
}

impl LinkState {
    fn new(seed: u64, id: FaultId, from: NodeId, to: NodeId) -> Self {
        let rng = Rng::stream(seed, &format!("fault {} {from}->{to}", id.0));
        Self { rng, free_at: Timestamp::ZERO }
    }
}

#[derive(Debug, Clone)]
pub(crate) struct HeldMessage {
    pub(crate) by: FaultId,
    pub(crate) from: NodeId,
    pub(crate) to: NodeId,
    pub(crate) kind: MessageFilter,
    pub(crate) event: Event,
}

/// The result of applying the network faults to a message.
#[derive(Debug)]
pub enum Passage {
    /// The message arrives, delayed by each of these faults for the given duration.
    Arrives(Vec<(FaultId, Duration)>),
    /// A fault holds or drops the message.
    Stopped(FaultId, CutMode),
}

/// The nodes that a [`Peer`] stands for.
pub trait PeerExt {
    fn matches(self, node: NodeId) -> bool;
}

impl PeerExt for Peer {
    fn matches(self, node: NodeId) -> bool {
        match self {
            Self::Node(id) => id == node,
            Self::Client(id) => node_of(id) == node,
            Self::Clients => is_client(node) || node == OUTSIDE,
            Self::Anyone => true,
        }
    }
}

/// The messages that a [`Link`] stands for.
pub trait LinkExt {
    fn carries(&self, from: NodeId, to: NodeId) -> bool;

    /// Returns `true` if the link connects `a` and `b`, in either direction.
    fn joins(&self, a: NodeId, b: NodeId) -> bool;
}

impl LinkExt for Link {
    fn carries(&self, from: NodeId, to: NodeId) -> bool {
        from != to
            && (self.from.matches(from) && self.to.matches(to)
                || self.both_ways && self.from.matches(to) && self.to.matches(from))
    }

    fn joins(&self, a: NodeId, b: NodeId) -> bool {
        a != b && (self.from.matches(a) && self.to.matches(b) || self.from.matches(b) && self.to.matches(a))
    }
}

impl NetworkFaults {
    pub(crate) fn new(combined: CombinedNodes) -> Self {
        Self { rules: NetworkRules { armed: Vec::new(), combined }, ..Self::default() }
    }

    /// Returns `true` if messages must be checked against network faults.
    pub(crate) const fn is_armed(&self) -> bool {
        self.ever_armed
    }

    pub(crate) fn held(&self, id: FaultId) -> usize {
        self.held.iter().filter(|held| held.by == id).count()
    }

    pub(crate) fn arm(&mut self, id: FaultId, fault: NetworkFault) {
        self.ever_armed = true;
        self.rules.arm(id, fault);
    }

    /// Disarms a fault and returns the messages that it held.
    pub(crate) fn disarm(&mut self, id: FaultId) -> Vec<HeldMessage> {
        self.rules.disarm(id);
        self.held.extract_if(.., |held| held.by == id).collect()
    }

    /// Returns the fault that blocks requests from `from` to `to`, or their responses.
    pub(crate) fn blocking_fault(&self, from: NodeId, to: NodeId) -> Option<FaultId> {
        let stopped = self.rules.stopped(from, to, MessageFilter::Requests);
        stopped.or_else(|| self.rules.stopped(to, from, MessageFilter::Responses)).map(|(fault, _)| fault)
    }

    /// Holds a message until its fault is healed.
    pub(crate) fn hold(&mut self, message: HeldMessage) {
        self.held.push(message);
    }

    /// Removes and returns the messages held between the nodes that `joins` accepts.
    pub(crate) fn take(&mut self, joins: &dyn Fn(NodeId, NodeId) -> bool) -> Vec<HeldMessage> {
        self.ever_armed = true;
        self.held.extract_if(.., |held| joins(held.from, held.to)).collect()
    }

    /// Applies the faults to a message that is sent now. `now_and_seed` includes the seed for
    /// jitter.
    pub(crate) fn passage(
        &mut self,
        now_and_seed: (Timestamp, u64),
        direction: (NodeId, NodeId),
        kind: MessageFilter,
        event: &Event,
    ) -> Passage {
        self.rules.passage(now_and_seed, direction, kind, || event.approximate_size())
    }
}

impl NetworkRules {
    /// Arms a fault. A `Reset` has no effect here: it is a one-time action that the caller
    /// performs.
    pub fn arm(&mut self, id: FaultId, fault: NetworkFault) {
        let at = self.armed.partition_point(|other| other.id < id);
        self.armed.insert(at, Rule { id, fault, links: SortedMap::new() });
    }

    /// Disarms a fault.
    pub fn disarm(&mut self, id: FaultId) {
        self.armed.retain(|rule| rule.id != id);
    }

    fn stopped(&self, from: NodeId, to: NodeId, kind: MessageFilter) -> Option<(FaultId, CutMode)> {
        self.armed.iter().find_map(|rule| {
            let [from, to] = [from, to].map(|node| self.combined.seen_by(&rule.fault, node));
            match &rule.fault {
                NetworkFault::Cut { link, messages, fate } => {
                    let matches_kind = *messages == MessageFilter::All || *messages == kind;
                    (matches_kind && link.carries(from, to)).then_some((rule.id, *fate))
                }
                NetworkFault::Partition { groups, fate } => {
                    let group =
                        |node| groups.iter().position(|group| group.iter().any(|peer| peer.matches(node)));
                    let partitioned = group(from).zip(group(to)).is_some_and(|(a, b)| a != b);
                    partitioned.then_some((rule.id, *fate))
                }
                _ => None,
            }
        })
    }

    /// Applies the faults to a message that is sent now.
    ///
    /// `weight` returns the message's size in bytes, and `seed` seeds the jitter. Use [`OUTSIDE`]
    /// for clients that are not simulated.
    pub fn passage(
        &mut self,
        (now, seed): (Timestamp, u64),
        (from, to): (NodeId, NodeId),
        kind: MessageFilter,
        weight: impl Fn() -> u64,
    ) -> Passage {
        if let Some((id, fate)) = self.stopped(from, to, kind) {
            return Passage::Stopped(id, fate);
        }
        let mut delays = Vec::new();
        for Rule { id, fault, links } in &mut self.armed {
            let id = *id;
            let [from, to] = [from, to].map(|node| self.combined.seen_by(fault, node));
            let by = match fault {
                NetworkFault::Latency { link, by } if link.carries(from, to) => *by,
                NetworkFault::Jitter { link: of, up_to } if of.carries(from, to) => {
                    let up_to = u64::try_from(up_to.as_nanos()).unwrap_or(u64::MAX);
                    let state = links.entry((from, to)).or_insert_with(|| LinkState::new(seed, id, from, to));
                    Duration::from_nanos(state.rng.below(up_to.saturating_add(1)))
                }
                NetworkFault::Bandwidth { link: of, bytes_per_second } if of.carries(from, to) => {
                    let nanos = u128::from(weight()) * 1_000_000_000 / u128::from(*bytes_per_second);
                    let takes = Duration::from_nanos(u64::try_from(nanos).unwrap_or(u64::MAX));
                    let state = links.entry((from, to)).or_insert_with(|| LinkState::new(seed, id, from, to));
                    state.free_at = state.free_at.max(now) + takes;
                    Duration::from_nanos(state.free_at.0 - now.0)
                }
                _ => continue,
            };
            delays.push((id, by));
        }
        Passage::Arrives(delays)
    }
}
