//! Network faults.

use std::time::Duration;

use klamm_types::Error;
use klamm_types::fault::{CutMode, Link, MessageFilter, NetworkFault, Peer};

use super::{FaultHandle, FaultTarget, inject};

/// The network between a cluster's nodes, and between nodes and clients. A peer is a node id,
/// [`Peer::Clients`] or [`Peer::Anyone`].
///
/// # Errors
///
/// The methods that inject a fault return an error if a node does not exist, or if both
/// ends of a link are the same node.
#[derive(Debug, Clone, Copy)]
pub struct Network<'a> {
    pub(super) target: &'a dyn FaultTarget,
}

#[expect(clippy::missing_errors_doc, reason = "errors are documented on the type")]
impl<'a> Network<'a> {
    /// Cuts the link between two peers. Connections stay open, messages are held until the fault is
    /// healed, and requests time out.
    #[track_caller]
    pub fn cut(self, a: impl Into<Peer>, b: impl Into<Peer>) -> Result<FaultHandle<'a>, Error> {
        inject(self.target, NetworkFault::cut(Link::between(a, b)))
    }

    /// Like [`Network::cut`], but only in the direction from `from` to `to`.
    #[track_caller]
    pub fn cut_one_way(self, from: impl Into<Peer>, to: impl Into<Peer>) -> Result<FaultHandle<'a>, Error> {
        inject(self.target, NetworkFault::cut(Link::one_way(from, to)))
    }

    /// Drops the given kinds of messages between two peers. They are not delivered when the fault
    /// is healed.
    #[track_caller]
    pub fn lose(
        self,
        a: impl Into<Peer>,
        b: impl Into<Peer>,
        messages: MessageFilter,
    ) -> Result<FaultHandle<'a>, Error> {
        inject(self.target, NetworkFault::Cut { link: Link::between(a, b), messages, fate: CutMode::Lost })
    }

    /// Partitions the network so that no messages are delivered between the groups. A peer that is
    /// in no group can reach all others.
    #[track_caller]
    pub fn partition<P: Into<Peer> + Clone>(self, groups: &[&[P]]) -> Result<FaultHandle<'a>, Error> {
        let groups = groups.iter().map(|group| group.iter().cloned().map(Into::into).collect()).collect();
        inject(self.target, NetworkFault::Partition { groups, fate: CutMode::Held })
    }

    /// Adds a fixed delay to each message between two peers.
    #[track_caller]
    pub fn latency(
        self,
        a: impl Into<Peer>,
        b: impl Into<Peer>,
        by: Duration,
    ) -> Result<FaultHandle<'a>, Error> {
        inject(self.target, NetworkFault::Latency { link: Link::between(a, b), by })
    }

    /// Adds a random delay of at most `up_to` to each message between two peers.
    #[track_caller]
    pub fn jitter(
        self,
        a: impl Into<Peer>,
        b: impl Into<Peer>,
        up_to: Duration,
    ) -> Result<FaultHandle<'a>, Error> {
        inject(self.target, NetworkFault::Jitter { link: Link::between(a, b), up_to })
    }

    /// Limits the bandwidth between two peers to `bytes_per_second` in each direction.
    #[track_caller]
    pub fn bandwidth(
        self,
        a: impl Into<Peer>,
        b: impl Into<Peer>,
        bytes_per_second: u64,
    ) -> Result<FaultHandle<'a>, Error> {
        inject(self.target, NetworkFault::Bandwidth { link: Link::between(a, b), bytes_per_second })
    }

    /// Resets all connections between two peers, once.
    #[track_caller]
    pub fn reset(self, a: impl Into<Peer>, b: impl Into<Peer>) -> Result<FaultHandle<'a>, Error> {
        inject(self.target, NetworkFault::Reset { link: Link::between(a, b) })
    }

    /// Heals all network faults.
    #[track_caller]
    pub fn heal(self) {
        self.target.heal_network();
    }
}
