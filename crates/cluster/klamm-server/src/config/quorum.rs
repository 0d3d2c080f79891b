//! Converts the controller quorum of a properties file or a compose file to klamm's controllers.

use klamm_sorted::SortedMap;
use klamm_world::CombinedNodes;

use crate::config::settings::ServerSettings;
use crate::config::topology::TopologyOverrides;

/// The properties that list the voters of a static and of a dynamic quorum (KIP-853).
const VOTER_KEYS: [&str; 2] = ["controller.quorum.voters", "controller.quorum.bootstrap.servers"];

/// The user's choice of where the controllers of combined nodes run.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub enum Roles {
    /// In their brokers' processes, if the quorum has several voters.
    #[default]
    AsConfigured,
    /// In their brokers' processes.
    Combined,
    /// In nodes of their own.
    Dedicated,
}

impl ServerSettings {
    /// Sets the controllers for a quorum of `voters` nodes. `combined` has the indexes of the
    /// brokers that are among them. Returns a note if the cluster differs from that.
    pub fn apply_quorum(&mut self, voters: u16, combined: &[usize], roles: Roles) -> Option<String> {
        let brokers = self.broker_nodes();
        let combined = Vec::from_iter(combined.iter().filter_map(|index| brokers.get(*index).copied()));
        let stays_combined = roles == Roles::Combined || roles == Roles::AsConfigured && voters > 1;
        if stays_combined && !combined.is_empty() {
            (self.controllers, self.combined) = (voters, combined);
            return None;
        }
        self.controllers = if voters >= 3 { 3 } else { 1 };
        if voters > 1 && voters != self.controllers {
            return Some(other_size(self.controllers, voters));
        }
        let broker = combined.first().filter(|_| roles == Roles::AsConfigured && brokers.len() > 1)?;
        Some(format!(
            "the only controller keeps running when broker {broker} fails; add --combined to end both"
        ))
    }

    /// Like [`ServerSettings::apply_quorum`], for voters that are all brokers.
    pub(super) fn apply_combined_voters(&mut self, voters: u16, roles: Roles) -> Option<String> {
        let size = match roles {
            Roles::Dedicated => voters,
            Roles::AsConfigured | Roles::Combined => voters.min(self.brokers).min(CombinedNodes::MAX_VOTERS),
        };
        self.apply_quorum(size, &Vec::from_iter(0..usize::from(size)), roles);
        (self.controllers != voters).then(|| other_size(self.controllers, voters))
    }
}

fn other_size(actual: u16, configured: u16) -> String {
    format!("the controller quorum has size {actual} instead of {configured}")
}

/// Removes the list of voters from the properties of a combined node, and returns their number.
/// Returns `None` if there are not several, or if `given` sets the number of controllers.
pub(super) fn take_combined_voters(
    properties: &mut SortedMap<String, String>,
    given: &TopologyOverrides,
) -> Option<u16> {
    let roles = properties.get("process.roles")?;
    if !roles.contains("broker") || !roles.contains("controller") || given.controllers.is_some() {
        return None;
    }
    for key in VOTER_KEYS {
        let listed = properties.get(key).into_iter().flat_map(|voters| voters.split(','));
        let voters = listed.filter(|voter| !voter.trim().is_empty()).count();
        if voters > 1 {
            properties.remove(key);
            return u16::try_from(voters).ok();
        }
    }
    None
}
