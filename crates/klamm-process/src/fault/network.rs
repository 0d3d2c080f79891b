//! Network faults.

use std::time::Duration;

use super::handle::{FaultHandle, inject};
use crate::cluster_handle::ClusterHandle;
use crate::error::Error;
use crate::ids::Peer;
use crate::line::{Line, nodes, peer, time};
use crate::or_panic;

/// The network between a cluster's nodes, and between nodes and clients. A peer is a node id,
/// [`Peer::Clients`] or [`Peer::Anyone`].
///
/// # Errors
///
/// The methods that inject a fault return [`Error::Refused`] if a node does not exist, or if both
/// ends of a link are the same node.
#[derive(Debug, Clone, Copy)]
pub struct Network<'a> {
    pub(super) handle: &'a ClusterHandle,
}

#[expect(clippy::missing_errors_doc, reason = "errors are documented on the type")]
impl<'a> Network<'a> {
    /// Cuts the link between two peers. Connections stay open, messages are held until the fault is
    /// healed, and requests time out.
    #[track_caller]
    pub fn cut(self, a: impl Into<Peer>, b: impl Into<Peer>) -> Result<FaultHandle<'a>, Error> {
        inject(self.handle, link("cut", a, b).text())
    }

    /// Like [`Network::cut`], but only in the direction from `from` to `to`.
    #[track_caller]
    pub fn cut_one_way(self, from: impl Into<Peer>, to: impl Into<Peer>) -> Result<FaultHandle<'a>, Error> {
        inject(self.handle, link("cut", from, to).prop("one-way", &"#true").text())
    }

    /// Partitions the network so that no messages are delivered between the groups of nodes. A peer
    /// that is in no group can reach all others.
    #[track_caller]
    pub fn partition(self, groups: &[&[i32]]) -> Result<FaultHandle<'a>, Error> {
        let line = Line::new("partition-network");
        inject(self.handle, groups.iter().fold(line, |line, group| line.arg(&nodes(group))).text())
    }

    /// Adds a fixed delay to each message between two peers.
    #[track_caller]
    pub fn latency(
        self,
        a: impl Into<Peer>,
        b: impl Into<Peer>,
        by: Duration,
    ) -> Result<FaultHandle<'a>, Error> {
        inject(self.handle, link("delay-link", a, b).prop("latency", &time(by)).text())
    }

    /// Adds a random delay of at most `up_to` to each message between two peers.
    #[track_caller]
    pub fn jitter(
        self,
        a: impl Into<Peer>,
        b: impl Into<Peer>,
        up_to: Duration,
    ) -> Result<FaultHandle<'a>, Error> {
        inject(self.handle, link("delay-link", a, b).prop("jitter", &time(up_to)).text())
    }

    /// Limits the bandwidth between two peers to `bytes_per_second` in each direction.
    #[track_caller]
    pub fn bandwidth(
        self,
        a: impl Into<Peer>,
        b: impl Into<Peer>,
        bytes_per_second: u64,
    ) -> Result<FaultHandle<'a>, Error> {
        inject(self.handle, link("delay-link", a, b).prop("bytes-per-second", &bytes_per_second).text())
    }

    /// Resets all connections between two peers, once.
    #[track_caller]
    pub fn reset(self, a: impl Into<Peer>, b: impl Into<Peer>) -> Result<FaultHandle<'a>, Error> {
        inject(self.handle, link("reset", a, b).text())
    }

    /// Heals all network faults, except those injected with [`Cluster::run`].
    ///
    /// [`Cluster::run`]: crate::Cluster::run
    #[track_caller]
    pub fn heal(self) {
        or_panic(self.handle.heal_network());
    }
}

fn link(keyword: &str, a: impl Into<Peer>, b: impl Into<Peer>) -> Line {
    Line::new(keyword).arg(&peer(a.into())).arg(&peer(b.into()))
}
