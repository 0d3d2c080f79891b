//! Decides whether armed faults could fire on traffic that is skipped as idle.

use klamm_common::{NodeId, ReplyTo};
use klamm_metadata::METADATA_TOPIC;
use klamm_wire::ApiKey;

use crate::fault::LinkExt as _;
use crate::fault::armed::PeerExt as _;
use crate::fault::armed::RequestRule;
use crate::fault::{DiskFault, DiskScope, Fault, FaultStatus, MatchedRequest, NetworkFault, NodeFault};
use crate::world::World;

impl World {
    /// Returns `true` if a fault could fire on a node's steps or on the files that its periodic
    /// tasks access while there is nothing to do.
    pub(in crate::world) fn faults_affect_idle_nodes(&self) -> bool {
        self.faults.registry.armed().any(|(_, fault)| affects_idle_node(fault))
            || self.slots.iter().flat_map(|slot| self.volumes(slot.id)).any(|volume| volume.is_full())
    }

    /// Returns `true` if a fault could count or fire on the periodic `api` requests that `from`
    /// sends to `to`, or on their responses.
    pub(in crate::world) fn faults_affect_cycle(&self, api: ApiKey, from: NodeId, to: NodeId) -> bool {
        let has_pending_response_fault = self.faults.responses.iter().any(|(caller, pending)| {
            (pending.api, pending.node) == (api, to)
                && matches!(caller, ReplyTo::Node { node, .. } if *node == from)
        });
        has_pending_response_fault
            || self.faults.selections.values().any(|pending| (pending.api, pending.node) == (api, to))
            || self.faults.requests.iter().any(|rule| self.rule_matches_cycle(rule, api, from, to))
            || self.faults.registry.armed().any(|(_, fault)| match fault {
                Fault::Network(fault) => affects_link(&self.settings.combined, fault, from, to),
                _ => false,
            })
    }

    /// Returns the armed faults that keep idle time from being skipped.
    pub fn faults_preventing_idle_skip(&self) -> Vec<FaultStatus> {
        let mut faults = self.faults();
        faults.retain(|fault| fault.armed && self.prevents_idle_skip(fault));
        faults
    }

    fn prevents_idle_skip(&self, info: &FaultStatus) -> bool {
        let rule = self.faults.requests.iter().find(|rule| rule.id == info.id);
        let affects_pair = |from: NodeId, to: NodeId| match (rule, &info.fault) {
            (Some(rule), _) => [ApiKey::Fetch, ApiKey::BrokerHeartbeat]
                .into_iter()
                .any(|api| self.rule_matches_cycle(rule, api, from, to)),
            (None, Fault::Network(fault)) => affects_link(&self.settings.combined, fault, from, to),
            _ => false,
        };
        for from in &self.slots {
            if self.slots.iter().any(|to| to.id != from.id && affects_pair(from.id, to.id)) {
                return true;
            }
        }
        match &info.fault {
            Fault::Node { fault: NodeFault::Pause, .. } => true,
            Fault::Node {
                node,
                fault:
                    NodeFault::WallClock { .. } | NodeFault::MonotonicClock { .. } | NodeFault::Drift { .. },
            } => self.slot(*node).is_some_and(|slot| !self.slots[slot].clocks.matches_world_time()),
            fault => affects_idle_node(fault),
        }
    }

    fn rule_matches_cycle(&self, rule: &RequestRule, api: ApiKey, from: NodeId, to: NodeId) -> bool {
        // A rule that matches responses fires only on those with records.
        if rule.is_exhausted() || rule.extra_filter.matches_responses() || rule.on.names_coordinator_key() {
            return false;
        }
        let request =
            MatchedRequest { api: Some(api), client_id: None, connection: None, from: Some(from), to };
        let may_include_topic = match &rule.on.topic {
            _ if !rule.on.names_topics() => true,
            _ if api != ApiKey::Fetch => false,
            Some(topic) if self.settings.controllers.contains(&to) => topic.as_str() == METADATA_TOPIC,
            Some(topic) => self.metadata().is_none_or(|image| image.topics.id(topic).is_some()),
            None => true,
        };
        may_include_topic && request.fits(&rule.on, rule.id_syntax)
    }
}

const fn affects_idle_node(fault: &Fault) -> bool {
    match fault {
        Fault::Node { fault, .. } => matches!(fault, NodeFault::Slow { .. }),
        Fault::Disk { fault, .. } => match fault {
            DiskFault::Full { scope, .. }
            | DiskFault::Error { scope, .. }
            | DiskFault::Slow { scope, .. }
            | DiskFault::LostDirectory { scope } => !matches!(scope, DiskScope::Partition(_)),
            DiskFault::AtPowerLoss { .. } | DiskFault::BitRot { .. } => false,
        },
        _ => false,
    }
}

/// Returns `true` if a network fault applies to messages between two nodes, in either direction.
fn affects_link(combined: &crate::CombinedNodes, fault: &NetworkFault, a: NodeId, b: NodeId) -> bool {
    let (a, b) = (combined.seen_by(fault, a), combined.seen_by(fault, b));
    match fault {
        NetworkFault::Cut { link, .. }
        | NetworkFault::Latency { link, .. }
        | NetworkFault::Jitter { link, .. }
        | NetworkFault::Bandwidth { link, .. }
        | NetworkFault::Reset { link } => link.joins(a, b),
        NetworkFault::Partition { groups, .. } => {
            let group = |node| groups.iter().position(|group| group.iter().any(|peer| peer.matches(node)));
            group(a).zip(group(b)).is_some_and(|(a, b)| a != b)
        }
    }
}
