//! Finds a client's requests that are rejected or late, in the history.

use std::time::Duration;

use klamm_common::trace::phrases::seconds;
use klamm_common::{ConnectionId, NodeId, Timestamp, WaitReason};
use klamm_history::{ClosedBy, Connection, SentRequest};
use klamm_wire::ApiKey;

use super::client::Client;
use super::clients::ClientRequests;
use super::{Explainer, Fact, Scope, ago};

/// The time without progress from which a client is stalled. A setback stays relevant for as long.
pub(super) const MIN_STALL: Duration = Duration::from_secs(10);
/// The time by which a response must be late to be mentioned.
pub(super) const MIN_LATENESS: Duration = Duration::from_secs(2);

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
                    WaitReason::Rejected { .. } if age <= max_age => {
                        _ = self.explain_rejection(client, *id, setback)
                    }
                    _ => {}
                }
            }
            if !is_muted && self.explain_queue(client, connection).is_none() {
                self.explain_late_response(client, *id, connection);
                self.explain_min_bytes(client, *id, connection);
            }
        }
        self.explain_read_replica(client);
        self.explain_closed_connection(client);
    }

    /// Adds a sentence, unless another connection of the client has led to the same fact.
    pub(super) fn add_new_fact(&mut self, fact: Fact, sentence: String) -> bool {
        let is_new = !self.states(&fact);
        if is_new {
            self.add_fact(fact, sentence);
        }
        is_new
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
        // A reason ends when the client succeeds. Its broker may not have noticed the reconnect.
        let has_succeeded = |other: &&Connection| {
            let is_later = |later: &SentRequest| {
                later.api == api && later.responded > connection.closed.map(|close| close.at.time)
            };
            let may_replace = connection.closed.is_some() || other.first_request > Some(sent);
            other.broker == broker && may_replace && other.finished().any(is_later)
        };
        if client.connections.values().any(has_succeeded) {
            return None;
        }
        let ending = match connection.closed {
            None => "has had no response".to_owned(),
            Some(close) if now.since(close.at.time) > MIN_STALL => return None,
            Some(close) => {
                let closer = if close.by == ClosedBy::Client { "it" } else { "the broker" };
                format!("had no response when {closer} closed the connection after {}", seconds(waited))
            }
        };
        let sentence = format!(
            "Client {} sent broker {broker} a request ({api:?}) {}, and {ending}.",
            client.id,
            ago(now.since(sent))
        );
        self.add_new_fact(
            Fact::NoResponse { client_id: client.id.to_string(), api, broker: broker.0 },
            sentence,
        )
        .then_some(())?;
        self.explain_wait(client, id, connection);
        self.name_faults_of(client, broker, api, Some(sent));
        self.explain_backlog(broker);
        for (at, _) in self.fetches_of(client).into_iter().filter(|(_, fetch)| fetch.connection == id) {
            let status = self.world.last_known_partition(&at)?;
            if status.leader.is_some_and(|leader| leader != broker) && status.replicas.contains(&broker) {
                self.add(format!("It fetches {at} from broker {broker}, which is not the leader."));
            }
        }
        Some(())
    }

    /// Explains the first partition whose leader sends a client to a replica that it cannot use.
    fn explain_read_replica(&mut self, client: &Client<'_>) {
        for (at, fetch) in self.fetches_of(client) {
            let Some(replica) = fetch.redirected_to else { continue };
            let obstacles = self.draft(|draft| {
                draft.explain_process(replica);
                draft.name_faults_of(client, replica, ApiKey::Fetch, None);
            });
            if !obstacles.is_empty() {
                let sentence = format!(
                    "Broker {} has sent client {} to its preferred read replica of {at}, broker {replica}, which does not serve it.",
                    fetch.broker, client.id
                );
                let fact = Fact::Redirected {
                    client_id: client.id.to_string(),
                    partition: at.to_string(),
                    broker: replica.0,
                };
                self.add_fact(fact, sentence);
                return self.reasons.extend(obstacles);
            }
        }
    }

    /// Names the armed faults that have fired at a client's requests of an API, and the others that
    /// have fired `since` a time. As in TCP, nothing arrives after a message that was dropped.
    pub(super) fn name_faults_of(
        &mut self,
        client: &Client<'_>,
        broker: NodeId,
        api: ApiKey,
        since: Option<Timestamp>,
    ) {
        let requests = ClientRequests {
            apis: &[api],
            discovery: &[],
            partition: None,
            group: None,
            transactional_id: None,
        };
        let mut own = Explainer::new(self.world, Scope { client_id: Some(client.id), ..self.scope });
        own.name_client_faults(broker, requests);
        for (id, _, hit) in own.client_hits(broker, requests, self.world.fault_registry().hits()) {
            if !self.is_armed(id) && since.is_some_and(|since| hit.last >= since) {
                own.name_last_firing(id);
            }
        }
        self.reasons.extend(own.reasons);
    }
}
