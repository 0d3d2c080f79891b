//! Explains why the requests of clients do not reach a broker, or fail there.

use std::time::Duration;

use klamm_common::{NodeId, TopicPartition, TraceKind};
use klamm_wire::ApiKey;

use super::obstacles::{Impact, Obstacle, names, worst};
use super::routes::Route;
use super::{Explainer, Explanation, Fact, Scope};
use klamm_world::World;
use klamm_world::fault::OUTSIDE;
use klamm_world::fault::{ExtraFilter, RequestRule};
use klamm_world::fault::{Fault, FaultId, RequestAction, RequestOrigin};

/// The requests with which a client opens a connection.
const HANDSHAKE: [ApiKey; 3] = [ApiKey::ApiVersions, ApiKey::SaslHandshake, ApiKey::SaslAuthenticate];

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

/// Names the faults that have hit a request or a message of a client within `window`, including
/// those that have ended. Returns `None` if there are none.
pub fn recent_client_faults(world: &World, window: Duration) -> Option<Explanation> {
    let mut explainer = Explainer::new(world, Scope::default());
    let mut named = Vec::new();
    for event in world.trace().events().rev().take_while(|event| world.now().since(event.at) <= window) {
        let TraceKind::FaultFired { fault, .. } = event.kind else { continue };
        let crosses_client_link = |broker: &klamm_world::BrokerSpec| {
            let route = Route { api: ApiKey::Fetch, from: OUTSIDE, to: broker.node, partition: None };
            matches!(world.fault_registry().get(FaultId(fault)), Some(Fault::Network(fault)) if route.crosses(fault))
        };
        let has_hit_client = world.fired_request(event.id).is_some()
            || world.settings().brokers.iter().any(crosses_client_link);
        if has_hit_client && !named.contains(&fault) {
            named.push(fault);
            explainer.add_event(Some(event));
            explainer.state_fact(Fact::Fault(FaultId(fault)));
        }
    }
    explainer.reasons.reverse();
    (!named.is_empty()).then(|| explainer.finish())
}

impl Explainer<'_> {
    /// Returns the faults of the link between the clients and a broker.
    pub(super) fn client_link(&self, broker: NodeId, partition: Option<&TopicPartition>) -> Vec<Obstacle> {
        self.link_obstacles(Route { api: ApiKey::Produce, from: OUTSIDE, to: broker, partition })
    }

    /// Returns the request faults that affect one API of a broker.
    fn client_rules(&self, broker: NodeId, api: ApiKey, requests: ClientRequests<'_>) -> Vec<Obstacle> {
        let mut obstacles = Vec::new();
        for rule in self.world.request_rules().iter().filter(|rule| selects(rule, broker, api, requests)) {
            let has_unknown_filter = rule.on.connection.is_some()
                || (rule.on.client_id.is_some() && self.scope.client_id.is_none())
                || (rule.on.transactional_id.is_some() && requests.transactional_id.is_none())
                // Only some clients send these requests.
                || (rule.on.api.is_some() && HANDSHAKE.contains(&api));
            let selects_other_client = rule
                .on
                .client_id
                .as_deref()
                .zip(self.scope.client_id)
                .is_some_and(|(own, asked)| own != asked);
            if selects_other_client || (has_unknown_filter && !self.has_fired(rule.id)) {
                continue;
            }
            let limit = if has_unknown_filter { Impact::Disturbs } else { Impact::Stops };
            obstacles.push(Obstacle { fault: rule.id, impact: Impact::of_rule(rule).min(limit) });
        }
        obstacles
    }

    /// Returns `true` if the requests of an API suffer at least this impact at every running
    /// broker.
    fn is_affected_everywhere(&self, api: ApiKey, requests: ClientRequests<'_>, least: Impact) -> bool {
        self.world.running_brokers().all(|(broker, _)| {
            let impact =
                worst(&self.client_link(broker, None)).max(worst(&self.client_rules(broker, api, requests)));
            !self.is_serving(broker) || impact >= Some(least)
        })
    }

    /// Explains what stops the requests of clients to a broker. Adds nothing if they can succeed,
    /// and otherwise starts with `prefix`, and calls the broker `role`, such as `its leader`.
    pub(super) fn explain_client_route(
        &mut self,
        broker: NodeId,
        role: &str,
        requests: ClientRequests<'_>,
        prefix: &str,
    ) {
        let is_total = |obstacles: &[Obstacle]| worst(obstacles).is_some_and(Impact::is_total);
        let stopped = |api: &ApiKey| {
            let obstacle = self
                .client_rules(broker, *api, requests)
                .into_iter()
                .find(|obstacle| obstacle.impact.is_total())?;
            Some((*api, obstacle.fault))
        };
        let undiscoverable = requests
            .discovery
            .iter()
            .find(|api| self.is_affected_everywhere(**api, requests, Impact::LosesResponses));
        if is_total(&self.client_link(broker, requests.partition)) {
            self.add_block(format!("{prefix}, because clients cannot reach {role} (broker {broker})."), None);
        } else if let Some((api, id)) = requests.apis.iter().find_map(stopped) {
            let rule = self.world.request_rules().iter().find(|rule| rule.id == id);
            let effect = match rule.map(|rule| rule.action) {
                Some(RequestAction::Error(error)) => format!("returns {} for", error.name()),
                _ => "stops".to_owned(),
            };
            self.add_block(
                format!(
                    "{prefix}, because fault {id} {effect} the {api:?} requests to {role} (broker {broker})."
                ),
                None,
            );
        } else if let Some(api) = undiscoverable {
            self.add_block(
                format!(
                    "New clients cannot find {role} (broker {broker}), because every {api:?} request fails."
                ),
                None,
            );
        } else {
            return;
        }
        self.name_client_faults(broker, requests);
    }

    /// Names the faults that disturb the requests of clients to a broker, unless they have been
    /// named.
    pub(super) fn explain_client_delays(&mut self, broker: NodeId, role: &str, requests: ClientRequests<'_>) {
        let faults = self.draft(|draft| draft.name_client_faults(broker, requests));
        if self.adds_cause(&faults) {
            self.add(format!("Requests to {role} (broker {broker}) can be delayed or fail."));
            self.reasons.extend(faults);
        }
        if !self.has_trouble() {
            self.explain_failed_discovery(requests);
        }
    }

    /// Names the faults that have failed the lookups at some brokers. A client can keep asking one.
    fn explain_failed_discovery(&mut self, requests: ClientRequests<'_>) {
        for (broker, _) in self.world.running_brokers() {
            for api in requests.discovery {
                let mut obstacles = self.client_rules(broker, *api, requests);
                obstacles.retain(|obstacle| {
                    obstacle.impact.is_total()
                        && self.has_fired(obstacle.fault)
                        && !self.states(&Fact::Fault(obstacle.fault))
                });
                if !obstacles.is_empty() {
                    self.add(format!(
                        "A client that sends its {api:?} requests to broker {broker} must try another broker."
                    ));
                    self.name_obstacles(obstacles);
                }
            }
        }
    }

    /// Names the faults that affect the requests of clients to a broker.
    pub(super) fn name_client_faults(&mut self, broker: NodeId, requests: ClientRequests<'_>) {
        self.name_obstacles(self.client_link(broker, requests.partition));
        let mut discovery = requests.discovery.to_vec();
        discovery.retain(|api| self.is_affected_everywhere(*api, requests, Impact::Slight));
        for api in requests.apis.iter().chain(&discovery).chain(&HANDSHAKE) {
            self.name_obstacles(self.client_rules(broker, *api, requests));
        }
    }

    /// Names the brokers that would send a client to a former leader.
    pub(super) fn explain_stale_metadata(&mut self, at: &TopicPartition, leader: NodeId) {
        for (id, broker) in self.world.running_brokers() {
            let known = broker
                .image()
                .topics
                .partition_by_name(&at.topic, at.partition)
                .map(|partition| partition.leader);
            if known != Some(leader)
                && self.is_serving(id)
                && !self.reaches_controller(id, ApiKey::Fetch, None)
            {
                self.add(format!("A client that gets its metadata from broker {id} does not learn that broker {leader} leads {at}."));
                self.explain_controller_route(id, ApiKey::Fetch, None);
            }
        }
    }
}

/// Returns `true` if a rule's filters, except those for the client, accept these requests.
fn selects(rule: &RequestRule, broker: NodeId, api: ApiKey, requests: ClientRequests<'_>) -> bool {
    let RequestRule { on, .. } = rule;
    // A client's Metadata request names its topics, but no partition.
    let partition = requests.partition.filter(|_| api != ApiKey::Metadata || on.partition.is_none());
    // The question does not say which partitions a group commits.
    let names_offsets = matches!(api, ApiKey::OffsetCommit | ApiKey::OffsetFetch);
    matches!(rule.extra_filter, ExtraFilter::All | ExtraFilter::AcksAll)
        && matches!(on.from, None | Some(RequestOrigin::Clients | RequestOrigin::Any))
        && on.api.is_none_or(|own| own == api)
        && on.to.is_none_or(|to| to == broker)
        && (names(rule, partition) || names_offsets)
        && on.group.as_deref().is_none_or(|own| requests.group == Some(own))
        && on
            .transactional_id
            .as_deref()
            .is_none_or(|own| requests.transactional_id.map_or(api == ApiKey::Produce, |id| id == own))
}
