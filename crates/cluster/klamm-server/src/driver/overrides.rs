//! Tracks the effects of commands that healing all faults does not undo.

use klamm_common::NodeId;
use klamm_sorted::SortedSet;
use klamm_wire::ApiKey;
use klamm_world::fault::{CutMode, Link, NetworkFault};
use klamm_world::{Command, Fault};

use super::State;
use crate::scopes::Disturbances;

/// The links and wall clocks that may differ from the startup settings.
#[derive(Default)]
pub(crate) struct Overrides {
    pub(crate) links: SortedSet<(NodeId, NodeId)>,
    pub(crate) wall_clocks: SortedSet<NodeId>,
    /// Whether a node may be waiting for a response that a fault has dropped.
    may_have_lost_messages: bool,
}

impl Overrides {
    pub(super) fn track(&mut self, command: &Command) {
        if let Command::SetLink { from, to, .. } = *command {
            self.links.insert((from, to));
        } else if let Command::SetWallSkew { node, .. } = *command {
            self.wall_clocks.insert(node);
        } else if let Command::Inject { fault, .. } = command {
            self.may_have_lost_messages |= can_stall_replication(fault);
        }
    }
}

/// Returns whether a fault can drop a follower's request or its response.
fn can_stall_replication(fault: &Fault) -> bool {
    if let Fault::Request(request) = fault {
        return matches!(request.on.api, None | Some(ApiKey::Fetch | ApiKey::OffsetForLeaderEpoch));
    }
    matches!(
        fault,
        Fault::Network(
            NetworkFault::Cut { fate: CutMode::Lost, .. }
                | NetworkFault::Partition { fate: CutMode::Lost, .. }
        )
    )
}

impl State {
    /// Heals all faults, and returns the links and wall clocks to their startup settings, except
    /// for the `kept` ones.
    ///
    /// A follower whose Fetch request was lost stays in the ISR, but replicates nothing until the
    /// request times out. If that may have happened, this resets the connections between the nodes
    /// and returns `true`.
    pub(crate) fn heal_except(&mut self, kept: &Disturbances) -> bool {
        let armed = Vec::from_iter(self.world.fault_registry().armed().map(|(id, _)| id));
        let (older, own): (Vec<_>, Vec<_>) =
            armed.into_iter().partition(|id| kept.next_fault.is_some_and(|next| *id < next));
        if older.is_empty() {
            self.command(Command::HealAll);
        } else {
            for id in own {
                self.command(Command::Heal(id));
            }
        }
        let has_had_faults = self.world.fault_registry().infos().next().is_some();
        if older.is_empty() && has_had_faults {
            self.input(klamm_world::Input::ReleaseClients);
        }
        let Overrides { links, wall_clocks, may_have_lost_messages } = std::mem::take(&mut self.overrides);
        let link = self.world.settings().link;
        for &(from, to) in links.iter().filter(|link| !kept.links.contains(link)) {
            self.command(Command::SetLink { from, to, link });
        }
        for &node in wall_clocks.iter().filter(|node| !kept.wall_clocks.contains(node)) {
            self.command(Command::SetWallSkew { node, millis: 0 });
        }
        self.overrides = Overrides {
            links: kept.links.iter().copied().collect(),
            wall_clocks: kept.wall_clocks.iter().copied().collect(),
            may_have_lost_messages: may_have_lost_messages && !older.is_empty(),
        };
        if may_have_lost_messages {
            self.reset_node_connections();
        }
        may_have_lost_messages
    }

    fn reset_node_connections(&mut self) {
        let nodes = self.world.nodes();
        for (at, a) in nodes.iter().enumerate() {
            for b in &nodes[at + 1..] {
                // The fault is valid for any two nodes.
                let _ =
                    self.inject(Fault::Network(NetworkFault::Reset { link: Link::between(a.node, b.node) }));
            }
        }
    }
}
