//! Fault validation.

use klamm_common::{NodeId, TopicPartition};
use klamm_sorted::DynSort as _;
use klamm_wire::{Api, StrBytes};

use crate::fault::{
    Breakpoint, DiskFault, DiskScope, FaultError, Link, NetworkFault, NodeFault, Peer, RequestMatch,
    RequestOrigin,
};
use crate::world::World;

impl World {
    pub(super) fn check_breakpoint(&self, breakpoint: &Breakpoint) -> Result<(), FaultError> {
        if breakpoint.nth == 0 {
            return Err(FaultError::Invalid("a breakpoint's arrival number must be at least 1".to_owned()));
        }
        breakpoint.node.map_or(Ok(()), |node| self.check_node(node))?;
        breakpoint.partition.as_ref().map_or(Ok(()), |partition| self.check_partition(partition))
    }

    pub(super) fn check_match(&self, on: &RequestMatch) -> Result<(), FaultError> {
        if let Some(api) = on.api
            && !Api::of(api).served
        {
            return Err(FaultError::UnsupportedApi(api));
        }
        if on.count == Some(0) {
            return Err(FaultError::Invalid(
                "the request count must be at least 1; with 0 the fault would never fire".to_owned(),
            ));
        }
        if let Some(RequestOrigin::Node(node)) = on.from {
            self.check_node(node)?;
        }
        on.to.map_or(Ok(()), |node| self.check_node(node))
    }

    pub(super) fn check_node(&self, node: NodeId) -> Result<(), FaultError> {
        if self.slot(node).is_some() {
            return Ok(());
        }
        let ids: Vec<_> = self.slots.iter().map(|slot| slot.id.to_string()).collect();
        Err(FaultError::NoNode { node, known: format!("known nodes: {}", ids.join(", ")) })
    }

    pub(super) fn check_node_fault(&self, node: NodeId, fault: NodeFault) -> Result<(), FaultError> {
        self.check_node(node)?;
        let up = self.is_up(node);
        let paused = self.slot(node).is_some_and(|slot| self.slots[slot].inbox.paused.is_some());
        let must_be_up = |label| if up { Ok(()) } else { Err(FaultError::Down(node, label)) };
        let broker = |label| {
            let is_controller = self.settings.controllers.contains(&node);
            if is_controller { Err(FaultError::NotABroker(node, label)) } else { Ok(()) }
        };
        match fault {
            NodeFault::Start if up => Err(FaultError::Up(node)),
            NodeFault::Stop => must_be_up("stopped"),
            NodeFault::Crash => must_be_up("crashed"),
            NodeFault::PowerLoss => must_be_up("powered off"),
            NodeFault::Pause => {
                must_be_up("paused")?;
                if paused { Err(FaultError::Paused(node)) } else { Ok(()) }
            }
            NodeFault::Resume if !paused => Err(FaultError::NotPaused(node)),
            NodeFault::Fence | NodeFault::ExpireSession => {
                broker("fenced")?;
                self.check_controller("fenced").map(|_| ())
            }
            NodeFault::Certificate { .. } => {
                broker("given an invalid certificate")?;
                if self.settings.own_certificates { Ok(()) } else { Err(FaultError::NoCertificate) }
            }
            NodeFault::Drift { ppm } if ppm <= -1_000_000 => Err(FaultError::Invalid(
                "clock drift must be greater than -1,000,000 ppm, or the clock would stop or run \
                 backwards"
                    .to_owned(),
            )),
            NodeFault::Start
            | NodeFault::Restart
            | NodeFault::Resume
            | NodeFault::Slow { .. }
            | NodeFault::WallClock { .. }
            | NodeFault::MonotonicClock { .. }
            | NodeFault::Drift { .. } => Ok(()),
        }
    }

    pub(super) fn check_network_fault(&self, fault: &NetworkFault) -> Result<(), FaultError> {
        match fault {
            NetworkFault::Cut { link, .. }
            | NetworkFault::Latency { link, .. }
            | NetworkFault::Jitter { link, .. }
            | NetworkFault::Reset { link } => self.check_link(link),
            NetworkFault::Bandwidth { link, bytes_per_second } => {
                if *bytes_per_second == 0 {
                    let reason = "bandwidth must be at least 1 byte per second; use a cut to block the link"
                        .to_owned();
                    return Err(FaultError::Invalid(reason));
                }
                self.check_link(link)
            }
            NetworkFault::Partition { groups, .. } => {
                let mut peers: Vec<_> = groups.iter().flatten().copied().collect();
                for peer in &peers {
                    self.check_peer(*peer)?;
                }
                let count = peers.len();
                peers.dyn_sort();
                peers.dedup();
                if peers.len() < count {
                    return Err(FaultError::NotAPartition("a peer is in more than one group".to_owned()));
                }
                if groups.iter().filter(|group| !group.is_empty()).count() < 2 {
                    return Err(FaultError::NotAPartition(
                        "it needs at least two non-empty groups".to_owned(),
                    ));
                }
                Ok(())
            }
        }
    }

    fn check_link(&self, link: &Link) -> Result<(), FaultError> {
        self.check_peer(link.from)?;
        self.check_peer(link.to)?;
        if link.from == link.to && link.from != Peer::Anyone {
            return Err(FaultError::SamePeer(link.from.to_string()));
        }
        Ok(())
    }

    fn check_peer(&self, peer: Peer) -> Result<(), FaultError> {
        match peer {
            Peer::Node(node) => self.check_node(node),
            Peer::Client(client) if !self.has_client(client) => Err(FaultError::NoClient(client.0)),
            Peer::Client(_) | Peer::Clients | Peer::Anyone => Ok(()),
        }
    }

    pub(super) fn check_disk_fault(&self, node: NodeId, fault: &DiskFault) -> Result<(), FaultError> {
        self.check_node(node)?;
        match fault {
            DiskFault::Full { scope, .. }
            | DiskFault::Error { scope, .. }
            | DiskFault::Slow { scope, .. }
            | DiskFault::AtPowerLoss { scope, .. }
            | DiskFault::LostDirectory { scope } => match scope {
                DiskScope::Partition(partition) => self.check_partition(partition),
                DiskScope::Everything | DiskScope::Path(_) => Ok(()),
            },
            DiskFault::BitRot { .. } => Ok(()),
        }
    }

    /// Checks that the cluster has this partition.
    pub(super) fn check_partition(&self, partition: &TopicPartition) -> Result<(), FaultError> {
        let metadata = self.metadata().ok_or(FaultError::NoController("looked up in the topic metadata"))?;
        let Some(topic) = metadata.topics.by_name(&partition.topic) else {
            return Err(FaultError::NoTopic {
                topic: partition.topic.clone(),
                known: list_known("topics", metadata.topics.iter().map(|topic| &topic.name)),
            });
        };
        let count = topic.iter().len();
        if topic.iter().any(|(id, _)| id == partition.partition) {
            return Ok(());
        }
        Err(FaultError::NoPartition { partition: partition.clone(), count })
    }
}

/// Formats up to 20 names for an error message, as in `known topics: a, b`.
pub(super) fn list_known<'a>(label: &str, names: impl Iterator<Item = &'a StrBytes>) -> String {
    let names: Vec<_> = names.take(20).map(|name| &**name).collect();
    if names.is_empty() {
        format!("there are no {label}")
    } else {
        format!("known {label}: {}", names.join(", "))
    }
}
