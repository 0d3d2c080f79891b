//! Tracks the links and wall clocks that commands have changed. They are not faults, so healing
//! does not undo them.

use klamm_common::NodeId;
use klamm_sorted::SortedSet;
use klamm_world::Command;

use super::State;

/// The links and wall clocks that may differ from the startup settings.
#[derive(Default)]
pub(super) struct Overrides {
    links: SortedSet<(NodeId, NodeId)>,
    wall_clocks: SortedSet<NodeId>,
}

impl Overrides {
    pub(super) fn track(&mut self, command: &Command) {
        if let Command::SetLink { from, to, .. } = *command {
            self.links.insert((from, to));
        } else if let Command::SetWallSkew { node, .. } = *command {
            self.wall_clocks.insert(node);
        }
    }
}

impl State {
    /// Heals all faults, and returns the links and wall clocks to their startup settings.
    pub(crate) fn heal_everything(&mut self) {
        self.command(Command::HealAll);
        let Overrides { links, wall_clocks } = std::mem::take(&mut self.overrides);
        let link = self.world.settings().link;
        for &(from, to) in links.iter() {
            self.command(Command::SetLink { from, to, link });
        }
        for &node in wall_clocks.iter() {
            self.command(Command::SetWallSkew { node, millis: 0 });
        }
        self.overrides = Overrides::default();
    }
}
