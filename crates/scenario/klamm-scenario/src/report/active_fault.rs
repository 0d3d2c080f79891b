//! The faults that are active after a step.

use klamm_common::NodeId;
use klamm_wire::ApiKey;
use klamm_world::fault::{
    Link, NetworkFault, NodeFault, Peer, RequestAction, RequestFault, RequestMatch, RequestOrigin,
};
use klamm_world::{Fault, FaultId, World};
use serde_json::{Value, json};

/// The maximum number of faults that a snapshot lists.
const MAX_FAULTS: usize = 100;

/// The faults that are neither healed nor exhausted.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct ActiveFaults {
    /// The latest faults, in the order of their ids.
    latest: Vec<(FaultId, Fault)>,
    /// The number of earlier faults.
    pub(super) omitted: usize,
}

impl ActiveFaults {
    pub(crate) fn of(world: &World) -> Self {
        let omitted = world.armed_faults().count().saturating_sub(MAX_FAULTS);
        let latest = world.armed_faults().skip(omitted).map(|(id, spec)| (id, spec.clone()));
        Self { latest: latest.collect(), omitted }
    }

    pub(super) fn to_json(&self) -> Value {
        let mut faults = Vec::new();
        for (id, spec) in &self.latest {
            let mut fault = fields(spec).unwrap_or_else(|| json!({ "kind": "other" }));
            fault["id"] = json!(id.0);
            fault["text"] = json!(spec.to_string());
            faults.push(fault);
        }
        faults.into()
    }
}

/// Returns the kind and the fields of a fault that the web UI draws.
fn fields(fault: &Fault) -> Option<Value> {
    match fault {
        Fault::Node { node, fault: NodeFault::Pause } => Some(json!({ "kind": "pause", "node": node.0 })),
        Fault::Node { node, fault: NodeFault::WallClock { millis } } => {
            Some(json!({ "kind": "wall-clock", "node": node.0, "offset_ms": millis }))
        }
        Fault::Network(NetworkFault::Cut { link, .. }) => {
            Some(json!({ "kind": "cut", "links": Vec::from_iter(node_link(*link)) }))
        }
        Fault::Network(NetworkFault::Partition { groups, .. }) => {
            Some(json!({ "kind": "cut", "links": links_between(groups) }))
        }
        Fault::Request(fault) if !fault.on.names_coordinator_key() => held_fetches(fault),
        _ => None,
    }
}

/// Renders a link, if both of its ends are nodes.
fn node_link(link: Link) -> Option<Value> {
    let (Peer::Node(NodeId(from)), Peer::Node(NodeId(to))) = (link.from, link.to) else { return None };
    Some(json!({ "from": from, "to": to, "one_way": !link.both_ways }))
}

/// Renders the links between nodes that are in different groups of a network partition.
fn links_between(groups: &[Vec<Peer>]) -> Vec<Value> {
    let mut links = Vec::new();
    for (index, group) in groups.iter().enumerate() {
        for from in group {
            for to in groups[index + 1..].iter().flatten() {
                links.extend(node_link(Link::between(*from, *to)));
            }
        }
    }
    links
}

/// Renders a fault that holds every Fetch request of one follower to one leader, or every response.
fn held_fetches(RequestFault { on, action, .. }: &RequestFault) -> Option<Value> {
    let (Some(RequestOrigin::Node(follower)), Some(leader)) = (on.from, on.to) else { return None };
    let holds_all = action.holds() && *on == RequestMatch::api(ApiKey::Fetch).from_node(follower).to(leader);
    let holds = if *action == RequestAction::Hold { "requests" } else { "responses" };
    holds_all.then(
        || json!({ "kind": "hold-fetches", "follower": follower.0, "leader": leader.0, "holds": holds }),
    )
}
