//! Diagnoses about clients that could not connect.

use klamm_common::TopicPartition;
use klamm_common::trace::phrases::List;
use klamm_history::{Host, Moment, Sent};
use klamm_sorted::{SortedMap, SortedSet};
use klamm_wire::messages::ResponseKind;
use klamm_wire::request_topics::any_topic_matches;
use klamm_wire::{ErrorCode, Request, Response, StrBytes};
use klamm_world::World;

use super::{Case, Diagnosis, Rank, note};
use crate::finding::{Finding, FindingKind, Severity};
use crate::observer::{Model, error_of, topic_name};
use crate::text::count;

/// The names of the loopback interface that every client on the same host can reach.
const LOOPBACK: [&str; 3] = ["localhost", "127.0.0.1", "::1"];

/// What the connections with one `client.id` did in the current test.
#[derive(Debug, Default)]
pub(super) struct Client {
    pub(super) first_request: Moment,
    /// Whether it sent a request that a client does not send to its bootstrap server.
    pub(super) is_past_bootstrap: bool,
    is_remote: bool,
    /// The topics whose metadata it has requested by name.
    pub(super) looked_up: SortedSet<StrBytes>,
    /// The topics that did not exist when it requested them without creating them, as consumers do.
    pub(super) missed: SortedSet<StrBytes>,
    needs_coordinator: bool,
    /// The partitions that did not exist when it requested their committed offsets. A client that
    /// knows the metadata sends no other request for them.
    pub(super) missing_partitions: SortedMap<TopicPartition, Moment>,
}

/// The external clients of the current test.
#[derive(Debug, Default)]
pub(crate) struct Clients {
    pub(super) by_id: SortedMap<StrBytes, Client>,
    pub(crate) has_simulated: bool,
    test_start: Moment,
    /// The topics that did not exist when a Metadata request allowed their creation, and that no
    /// client has tried to create since.
    pub(super) auto_created: SortedSet<StrBytes>,
    /// The times at which connections have failed, by reason.
    handshakes: SortedMap<StrBytes, Vec<Moment>>,
    /// The number of the world's failed handshakes that have been observed.
    known_handshakes: usize,
    /// The host and the port in the latest Metadata response, for each broker.
    advertised: Vec<(StrBytes, i32)>,
}

impl Clients {
    pub(crate) fn on_instant(&mut self, model: &Model, world: &World) {
        if self.test_start != model.test_start {
            self.test_start = model.test_start;
            (self.by_id, self.handshakes) = Default::default();
        }
        for reason in world.failed_handshakes().iter().skip(self.known_handshakes) {
            self.handshakes.entry(reason.clone()).or_default().push(model.now());
            self.known_handshakes += 1;
        }
    }

    pub(crate) fn on_request(&mut self, model: &Model, world: &World, sent: &Sent) {
        if let Request::CreateTopics(request) = &sent.request {
            self.auto_created.retain(|name| request.topics.iter().all(|topic| topic.name.0 != *name));
        }
        let Some(host) = model.external_host(sent.connection) else { return };
        let new = || Client { first_request: sent.at, ..Client::default() };
        let client = self.by_id.entry(sent.client.clone()).or_insert_with(new);
        client.is_remote = matches!(host, Host::Other(_));
        match &sent.request {
            Request::Metadata(request) => {
                let names = request.topics.iter().flatten().filter_map(|topic| topic.name.as_ref());
                for name in names {
                    client.looked_up.insert(name.0.clone());
                    if request.allow_auto_topic_creation && !model.logs.has_existed_since(name, model.now()) {
                        self.auto_created.insert(name.0.clone());
                    }
                }
            }
            Request::FindCoordinator(_) => client.needs_coordinator = true,
            Request::ApiVersions(_)
            | Request::SaslHandshake(_)
            | Request::SaslAuthenticate(_)
            | Request::GetTelemetrySubscriptions(_) => {}
            Request::InitProducerId(request) if request.transactional_id.is_none() => {}
            _ => client.is_past_bootstrap = true,
        }
        if matches!(sent.request, Request::OffsetFetch(_)) {
            any_topic_matches(&sent.request, &mut |topic, index| {
                let partition = TopicPartition::new(topic_name(world, topic), index.unwrap_or_default());
                client
                    .missing_partitions
                    .extend(model.logs.find(&partition).is_none().then_some((partition, sent.at)));
                false
            });
        }
    }

    pub(crate) fn on_response(&mut self, sent: &Sent, response: Option<&Response>) {
        let (Request::Metadata(request), Some(Response::Other(response))) = (&sent.request, response) else {
            return;
        };
        let ResponseKind::Metadata(response) = &**response else { return };
        self.advertised = response.brokers.iter().map(|broker| (broker.host.clone(), broker.port)).collect();
        if let Some(client) = self.by_id.get_mut(&sent.client).filter(|_| !request.allow_auto_topic_creation)
        {
            let is_unknown = |code| error_of(code) == Some(ErrorCode::UnknownTopicOrPartition);
            let unknown = response.topics.iter().filter(|topic| is_unknown(topic.error_code));
            client.missed.extend(unknown.filter_map(|topic| Some(topic.name.clone()?.0)));
        }
    }
}

impl Case<'_> {
    pub(super) fn connection_diagnoses(&self) -> Vec<Diagnosis> {
        let mut diagnoses = Vec::new();
        for (reason, times) in &self.clients.handshakes {
            let message = format!("{} failed: {reason}", count(times.len(), "connection"));
            let finding =
                Finding::new(FindingKind::HandshakeFailed, Severity::Note, times[0], &message, None);
            diagnoses.push((Rank::Rejected, finding.with_count(times.len())));
        }
        if diagnoses.is_empty() {
            diagnoses.extend(self.no_client().or_else(|| self.unreachable_address()));
        }
        diagnoses
    }

    fn no_client(&self) -> Option<Diagnosis> {
        let Clients { by_id, has_simulated, .. } = self.clients;
        // A test that only uses klamm's own API has no client either, and a fault can keep one
        // away.
        let is_used =
            self.model.has_faults() || self.model.logs.latest().any(|log| self.written(log).next().is_some());
        if !by_id.is_empty() || *has_simulated || is_used {
            return None;
        }
        let message = "no client has sent a request in this test";
        let cause = "possibly the application has other bootstrap servers, or has not started";
        Some((Rank::Likely, note(FindingKind::NoClient, self.model.now(), message, cause, None)))
    }

    /// A client that only asks for addresses may also have had nothing to do. So this needs an
    /// address that is not the client's own loopback interface.
    fn unreachable_address(&self) -> Option<Diagnosis> {
        let Clients { by_id, advertised, .. } = self.clients;
        let is_local = advertised.iter().all(|(host, _)| LOOPBACK.contains(&&**host));
        let (id, client) = by_id.iter().find(|(_, client)| {
            let others = by_id.values().filter(|other| other.is_remote == client.is_remote);
            (client.needs_coordinator || !client.looked_up.is_empty())
                && (client.is_remote || !is_local)
                && others.into_iter().all(|other| !other.is_past_bootstrap)
        })?;
        let addresses = Vec::from_iter(advertised.iter().map(|(host, port)| format!("{host}:{port}")));
        let addresses = if self.model.has_several_listeners {
            "the address that its listener advertises".to_owned()
        } else {
            format!("the advertised address {}", List(&addresses))
        };
        let finding = note(
            FindingKind::AddressUnreachable,
            client.first_request,
            &format!("{id} reached the bootstrap server, but possibly cannot reach {addresses}"),
            "it requested metadata, and then sent nothing to the brokers that the response names",
            None,
        );
        Some((Rank::Likely, finding.with_client(id)))
    }
}
