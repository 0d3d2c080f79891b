//! Finds a client's requests that are rejected or late, in the history.

use std::time::Duration;

use klamm_common::trace::phrases::seconds;
use klamm_common::{ConnectionId, NodeId, Timestamp, TopicPartition, TraceKind, WaitReason};
use klamm_wire::{ApiKey, ErrorCode};

use super::client::Client;
use super::clients::ClientRequests;
use super::routes::Route;
use super::{Explainer, Fact, Scope, ago};
use klamm_history::{ClosedBy, Connection, Fetch, Outcome, SentRequest, Setback};
use klamm_world::fault::OUTSIDE;
use klamm_world::fault::{Fault, FaultId};

/// The time without progress from which a client is stalled. A setback stays relevant for as long.
pub(super) const MIN_STALL: Duration = Duration::from_secs(10);
/// The time by which a response must be late to be mentioned.
pub(super) const MIN_LATENESS: Duration = Duration::from_secs(2);

/// The consecutive requests of a connection that got the same error.
#[derive(Clone, Copy)]
struct Rejection<'a> {
    connection: &'a Connection,
    api: ApiKey,
    error: ErrorCode,
    setback: &'a Setback,
}

impl Client<'_> {
    /// Returns `true` if a later request of the same API has succeeded or gone to the same broker.
    fn has_moved_past(&self, rejection: Rejection<'_>) -> bool {
        let Rejection { connection: rejecting, api, setback, .. } = rejection;
        let is_later = |request: &SentRequest| request.api == api && request.responded > Some(setback.last);
        self.connections.values().any(|connection| {
            let replaces_error = connection.broker == rejecting.broker || error_of(connection, api).is_none();
            replaces_error && connection.finished().any(is_later)
        })
    }
}

/// Returns the error of a connection's latest request of an API.
pub(super) fn error_of(connection: &Connection, api: ApiKey) -> Option<ErrorCode> {
    connection.setbacks().iter().find_map(|setback| match setback.reason {
        WaitReason::Rejected { api: own, error } if own == api => Some(error),
        _ => None,
    })
}

impl Explainer<'_> {
    /// Explains the requests that are delayed or rejected. An error that is older than `max_age` is
    /// left out.
    pub(super) fn explain_requests(&mut self, client: &Client<'_>, max_age: Duration) {
        let now = self.world.now();
        for (id, connection) in client.connections.iter().rev() {
            let mut is_muted = false;
            for setback in connection.setbacks().iter().rev() {
                let age = now.since(setback.until);
                match &setback.reason {
                    WaitReason::Quota(quota) if age <= MIN_STALL => {
                        is_muted = true;
                        self.explain_quota(client, connection.broker, quota, setback);
                    }
                    WaitReason::ShareLocks { group, partition } => {
                        self.explain_share_locks(client, connection.broker, group, partition);
                    }
                    WaitReason::Rejected { api, error } => {
                        let rejection = Rejection { connection, api: *api, error: *error, setback };
                        let is_current =
                            !client.has_moved_past(rejection) || self.has_failed_partition(client, *id, *api);
                        if age <= max_age && is_current {
                            self.explain_rejection(client, rejection);
                        }
                    }
                    _ => {}
                }
            }
            if !is_muted {
                self.explain_late_response(client, *id, connection);
                self.explain_min_bytes(client, *id, connection);
            }
        }
        self.explain_read_replica(client);
    }

    /// Returns `true` if a client's latest write or fetch of a partition is on this connection, and
    /// has not succeeded. Other brokers can meanwhile serve its other partitions.
    fn has_failed_partition(&self, client: &Client<'_>, id: ConnectionId, api: ApiKey) -> bool {
        let table = self.world.history();
        let is_latest = |at: &TopicPartition| {
            let topic = self.world.last_known_metadata()?.topics.by_name(&at.topic)?;
            Some(table.latest_write(&table.connection(id)?.identity, at, topic.id)?.connection == id)
        };
        let has_failed = |fetch: &Fetch| fetch.connection == id && fetch.outcome != Outcome::Succeeded;
        match api {
            ApiKey::Produce => {
                table.unacknowledged_writes(self.world, id).iter().any(|at| is_latest(at) == Some(true))
            }
            ApiKey::Fetch => self.fetches_of(client).iter().any(|(_, fetch)| has_failed(fetch)),
            _ => false,
        }
    }

    /// Adds a sentence, unless another connection of the client has led to the same fact.
    pub(super) fn add_new_fact(&mut self, fact: Fact, sentence: String) -> bool {
        let is_new = !self.states(&fact);
        if is_new {
            self.add_fact(fact, sentence);
        }
        is_new
    }

    fn explain_rejection(&mut self, client: &Client<'_>, rejection: Rejection<'_>) {
        let Rejection { connection, api, error, setback } = rejection;
        let broker = connection.broker;
        let (id, name, when) = (client.id, error.name(), ago(self.world.now().since(setback.last)));
        let sentence = match setback.requests {
            1 => format!(
                "Broker {broker} returned {name} for the last {api:?} request of client {id}, {when}."
            ),
            requests => format!(
                "Broker {broker} returned {name} for the last {requests} {api:?} requests of client {id}, most recently {when}."
            ),
        };
        let is_same = |fact: &Fact| matches!(fact, Fact::Rejected { client_id, api: own, error: code, .. } if (client_id, *own, *code) == (id, api, error));
        if self.facts().any(is_same) {
            return;
        }
        self.add_fact(
            Fact::Rejected { client_id: id.clone(), api, error, requests: setback.requests },
            sentence,
        );
        // These errors can end a wait.
        if matches!(error, ErrorCode::RequestTimedOut | ErrorCode::CoordinatorNotAvailable) {
            self.explain_failed_wait(client, connection, api);
        }
        self.name_faults_of(client, connection.broker, api, None);
        if error == ErrorCode::InconsistentGroupProtocol {
            let requirement =
                connection.only_group().and_then(|group| super::protocol_requirement(self.world, group));
            self.reasons.extend(requirement.into_iter().flat_map(|explanation| explanation.reasons));
        }
    }

    /// Explains a connection's oldest request without a response, if that is late.
    fn explain_late_response(
        &mut self,
        client: &Client<'_>,
        id: ConnectionId,
        connection: &Connection,
    ) -> Option<()> {
        let (now, request, broker) = (self.world.now(), connection.pending().next()?, connection.broker);
        let (api, sent) = (request.api, request.sent.time);
        let waited = connection.closed.map_or(now, |close| close.at.time).since(sent);
        if waited < request.max_wait.saturating_add(MIN_LATENESS) {
            return None;
        }
        let ending = match connection.closed {
            None => "has had no response".to_owned(),
            Some(close) => {
                let is_later =
                    |other: &SentRequest| other.api == api && other.responded > Some(close.at.time);
                let has_recovered =
                    client.connections.values().any(|it| it.broker == broker && it.finished().any(is_later));
                if has_recovered || now.since(close.at.time) > MIN_STALL {
                    return None;
                }
                let closer = if close.by == ClosedBy::Client { "it" } else { "the broker" };
                format!("had no response when {closer} closed the connection after {}", seconds(waited))
            }
        };
        let sentence = format!(
            "Client {} sent broker {broker} a request ({api:?}) {}, and {ending}.",
            client.id,
            ago(now.since(sent))
        );
        self.add_new_fact(Fact::NoResponse { client_id: client.id.clone(), api, broker }, sentence)
            .then_some(())?;
        self.explain_wait(client, id, connection);
        self.name_faults_of(client, broker, api, None);
        if api == ApiKey::Produce {
            for at in self.world.history().unacknowledged_writes(self.world, id) {
                self.name_faults_of(client, broker, api, Some(&at));
            }
        }
        for (at, _) in self.fetches_of(client).into_iter().filter(|(_, fetch)| fetch.connection == id) {
            let status = self.world.last_known_partition(&at)?;
            if status.leader.is_some_and(|leader| leader != broker) && status.replicas.contains(&broker) {
                self.add(format!("It fetches {at} from broker {broker}, which is not the leader."));
            }
            self.name_faults_of(client, broker, api, Some(&at));
        }
        self.name_ended_fault(id, broker, sent);
        Some(())
    }

    /// Names a fault that is no longer armed, but has hit a connection's request or its link since
    /// `sent`. As in TCP, nothing arrives after a message that was dropped.
    fn name_ended_fault(&mut self, id: ConnectionId, broker: NodeId, sent: Timestamp) {
        let link = Route { api: ApiKey::Fetch, from: OUTSIDE, to: broker, partition: None };
        for event in self.history().take_while(|event| event.at >= sent) {
            let (TraceKind::FaultFired { fault, .. } | TraceKind::FaultHealed { fault }) = event.kind else {
                continue;
            };
            let fault = FaultId(fault);
            let has_hit_request =
                self.world.fired_request(event.id).is_some_and(|request| request.connection == id);
            let has_hit_link = matches!(self.world.fault_registry().get(fault), Some(Fault::Network(fault)) if link.crosses(fault));
            if (has_hit_request || has_hit_link) && !self.states(&Fact::Fault(fault)) {
                self.add_event(Some(event));
                return self.state_fact(Fact::Fault(fault));
            }
        }
    }

    /// Explains the first partition whose leader sends a client to a replica that it cannot use.
    fn explain_read_replica(&mut self, client: &Client<'_>) {
        for (at, fetch) in self.fetches_of(client) {
            let Some(replica) = fetch.redirected_to else { continue };
            let obstacles = self.draft(|draft| {
                draft.explain_process(replica);
                draft.name_faults_of(client, replica, ApiKey::Fetch, Some(&at));
            });
            if !obstacles.is_empty() {
                let sentence = format!(
                    "Broker {} has sent client {} to its preferred read replica of {at}, broker {replica}, which does not serve it.",
                    fetch.broker, client.id
                );
                let fact = Fact::Redirected { client_id: client.id.clone(), partition: at, broker: replica };
                self.add_fact(fact, sentence);
                return self.reasons.extend(obstacles);
            }
        }
    }

    fn name_faults_of(
        &mut self,
        client: &Client<'_>,
        broker: NodeId,
        api: ApiKey,
        partition: Option<&TopicPartition>,
    ) {
        let group = client.group.map(|group| &**group);
        let requests =
            ClientRequests { apis: &[api], discovery: &[], partition, group, transactional_id: None };
        let mut own = Explainer::new(self.world, Scope { client_id: Some(client.id), ..self.scope });
        own.name_client_faults(broker, requests);
        own.reasons.retain(|reason| matches!(reason.fact, Some(Fact::Fault(id)) if self.has_fired(id)));
        self.reasons.extend(own.reasons);
    }
}
