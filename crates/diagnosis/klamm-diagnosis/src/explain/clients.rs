//! Finds the faults that have fired at the requests of clients.

use std::time::Duration;

use klamm_common::{EventKind, NodeId, TopicPartition, TraceKind};
use klamm_sorted::SortedSet;
use klamm_wire::ApiKey;
use klamm_world::World;
use klamm_world::fault::{Fault, FaultId, Hit, NodeFault, Path, RequestAction, Sender};

use super::routes::{names, stops_all};
use super::{Explainer, Explanation, Fact, Scope};

/// The requests with which a client opens a connection.
const HANDSHAKE: [ApiKey; 3] = [ApiKey::ApiVersions, ApiKey::SaslHandshake, ApiKey::SaslAuthenticate];

/// The number of recent faults that are named. Many steps can run at the same instant.
const MAX_RECENT: usize = 3;

/// The requests that a client needs for one purpose.
#[derive(Debug, Clone, Copy)]
pub(super) struct ClientRequests<'a> {
    /// The APIs that only one broker can serve.
    pub(super) apis: &'a [ApiKey],
    /// The APIs with which the client finds that broker. Any broker can serve them.
    pub(super) discovery: &'a [ApiKey],
    pub(super) partition: Option<&'a TopicPartition>,
    pub(super) group: Option<&'a str>,
    pub(super) transactional_id: Option<&'a str>,
}

impl<'a> ClientRequests<'a> {
    pub(super) const fn for_partition(apis: &'a [ApiKey], at: &'a TopicPartition) -> Self {
        Self {
            apis,
            discovery: &[ApiKey::Metadata],
            partition: Some(at),
            group: None,
            transactional_id: None,
        }
    }
}

/// Names the latest faults that have hit a request or a message of a client within `window`,
/// including those that have ended. Returns `None` if there are none.
pub fn recent_client_faults(world: &World, window: Duration) -> Option<Explanation> {
    let mut recent = SortedSet::new();
    for (id, path, hit) in world.fault_registry().hits().rev() {
        if matches!(path.sender, Sender::Client(_)) && world.now().since(hit.last) <= window {
            recent.insert(id);
        }
        if recent.len() == MAX_RECENT {
            break;
        }
    }
    let mut explainer = Explainer::new(world, Scope::default());
    for id in recent {
        explainer.name_last_firing(id);
    }
    (!explainer.reasons.is_empty()).then(|| explainer.finish())
}

impl<'a> Explainer<'a> {
    /// Names a fault, which may have ended, by the last thing that it did.
    pub(super) fn name_last_firing(&mut self, id: FaultId) {
        let firing = self.last(
            EventKind::FaultFired,
            |event| matches!(event.kind, TraceKind::FaultFired { fault, .. } if fault == id.0),
        );
        if firing.is_none() {
            return self.name_fault(id);
        }
        self.add_event(firing);
        self.state_fact(Fact::Fault { fault: id.0 });
    }

    /// Returns the `candidates` that have fired at these requests, including those for finding the
    /// broker, which any other broker can serve.
    pub(super) fn client_hits(
        &self,
        broker: NodeId,
        requests: ClientRequests<'_>,
        candidates: impl Iterator<Item = (FaultId, &'a Path, &'a Hit)>,
    ) -> Vec<(FaultId, &'a Path, &'a Hit)> {
        let mut hits = Vec::new();
        for (id, path, hit) in candidates {
            let Sender::Client(client_id) = &path.sender else { continue };
            let is_of_client =
                client_id.is_empty() || self.scope.client_id.is_none_or(|own| *client_id == *own);
            let is_needed = match path.api {
                Some(api) if requests.discovery.contains(&api) => true,
                Some(api) => {
                    path.receiver == broker && (requests.apis.contains(&api) || HANDSHAKE.contains(&api))
                }
                None => path.receiver == broker,
            };
            let is_selected = hit.rule.as_ref().is_none_or(|(on, _)| {
                let differs = |own: Option<&str>, asked: Option<&str>| {
                    own.zip(asked).is_some_and(|(own, asked)| !klamm_types::matches_glob(own, asked))
                };
                (requests.partition.is_none() || names(on, requests.partition))
                    && !differs(on.group.as_deref(), requests.group)
                    && !differs(on.transactional_id.as_deref(), requests.transactional_id)
            });
            if is_of_client && is_needed && is_selected {
                hits.push((id, path, hit));
            }
        }
        hits
    }

    /// Explains which armed fault has stopped the requests of clients to a broker. Adds nothing if
    /// none has, and otherwise starts with `prefix`, and calls the broker `role`, such as `its
    /// leader`.
    pub(super) fn explain_client_route(
        &mut self,
        broker: NodeId,
        role: &str,
        requests: ClientRequests<'_>,
        prefix: &str,
    ) -> Option<()> {
        let blocks_all = |(_, path, hit): &(FaultId, &Path, &Hit)| {
            let selects_one_client = hit.rule.as_ref().is_some_and(|(on, _)| {
                on.connection.is_some()
                    || (on.client_id.is_some() && self.scope.client_id.is_none())
                    || (on.transactional_id.is_some() && requests.transactional_id.is_none())
            });
            let is_essential = path.api.is_none_or(|api| requests.apis.contains(&api));
            stops_all(hit) && is_essential && !selects_one_client
        };
        let armed = self.world.fault_registry().armed_hits();
        let (id, path, hit) = self.client_hits(broker, requests, armed).into_iter().find(blocks_all)?;
        let cause = match (path.api, &hit.rule) {
            (None, _) => "clients cannot reach".to_owned(),
            (Some(api), Some((_, RequestAction::Error(error)))) => {
                format!("fault {id} returns {} for the {api:?} requests to", error.name())
            }
            (Some(api), _) => format!("fault {id} stops the {api:?} requests to"),
        };
        self.add_block(format!("{prefix}, because {cause} {role} (broker {broker})."), None);
        self.name_client_faults(broker, requests);
        Some(())
    }

    /// Names the faults that have disturbed the requests of clients to a broker, unless they have
    /// been named.
    pub(super) fn explain_client_delays(&mut self, broker: NodeId, role: &str, requests: ClientRequests<'_>) {
        let faults = self.draft(|draft| draft.name_client_faults(broker, requests));
        if self.adds_cause(&faults) {
            self.add(format!(
                "Requests of the clients that need {role} (broker {broker}) have been delayed or have failed."
            ));
            self.reasons.extend(faults);
        }
    }

    /// Names the armed faults that have fired at the requests of clients to a broker.
    pub(super) fn name_client_faults(&mut self, broker: NodeId, requests: ClientRequests<'_>) {
        for (id, ..) in self.client_hits(broker, requests, self.world.fault_registry().armed_hits()) {
            self.name_fault(id);
        }
        self.name_node_faults(broker);
        let registry = self.world.fault_registry();
        for (id, fault) in registry.armed().filter(|(id, _)| registry.has_fired(*id)) {
            if matches!(fault, Fault::Node { node, fault: NodeFault::Certificate { .. } } if *node == broker)
            {
                self.name_fault(id);
            }
        }
    }

    /// Names the brokers that would send a client to a former leader.
    pub(super) fn explain_stale_metadata(&mut self, at: &TopicPartition, leader: NodeId) {
        for (id, broker) in self.world.running_brokers() {
            let known = broker.image().topics.partition_by_name(&at.topic, at.partition);
            if known.is_some_and(|partition| partition.leader == leader) || !self.is_serving(id) {
                continue;
            }
            let obstacles = self.draft(|draft| draft.explain_controller_route(id, ApiKey::Fetch, None));
            if !obstacles.is_empty() {
                self.add(format!("A client that gets its metadata from broker {id} does not learn that broker {leader} leads {at}."));
                self.reasons.extend(obstacles);
            }
        }
    }
}
