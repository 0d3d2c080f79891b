//! Diagnoses about connections: clients that could not connect, and those that connect too often.

use klamm_common::trace::phrases::List;
use klamm_common::{ConnectionId, TraceKind};
use klamm_sorted::{SortedMap, SortedSet};
use klamm_wire::messages::ResponseKind;
use klamm_wire::{ErrorCode, Request, Response, StrBytes};
use klamm_world::World;
use klamm_world::recording::HandshakeFailure;

use super::{Case, Diagnosis, Rank, note};
use crate::finding::FindingKind;
use crate::fix::Fix;
use crate::library::KLAMM_CLIENT;
use crate::library::has_version_setting;
use crate::observer::{Model, error_of};
use crate::text::count;
use klamm_history::Moment;
use klamm_history::{Host, Sent};

/// The names of the loopback interface that every client on the same host can reach.
const LOOPBACK: [&str; 3] = ["localhost", "127.0.0.1", "::1"];
/// The number of connections from which one Produce request for each is wasteful.
const MANY_CONNECTIONS: usize = 10;

/// What the connections with one `client.id` did in the current test.
#[derive(Debug, Default)]
pub(super) struct Client {
    pub(super) first_request: Moment,
    /// Whether it sent a request that a client does not send to its bootstrap server.
    pub(super) is_past_bootstrap: bool,
    is_remote: bool,
    /// Whether it has named its library (KIP-511), and so uses the protocol of Kafka 2.4 or later.
    has_recent_protocol: bool,
    /// The number of times that it has requested each topic's metadata by name.
    pub(super) looked_up: SortedMap<StrBytes, usize>,
    /// The topics that did not exist when it requested them without creating them, as consumers do.
    pub(super) missed: SortedSet<StrBytes>,
    needs_coordinator: bool,
    produce_requests: usize,
    produce_connections: SortedSet<ConnectionId>,
}

/// The attempts to connect that failed for one reason.
#[derive(Debug, Clone, Copy)]
struct Failures {
    first: Moment,
    count: usize,
}

/// The external clients of the current test.
#[derive(Debug, Default)]
pub(super) struct Clients {
    pub(super) by_id: SortedMap<StrBytes, Client>,
    pub(super) has_simulated: bool,
    has_earlier_clients: bool,
    test_start: Moment,
    /// The client and the connection of the latest request.
    latest: Option<(StrBytes, ConnectionId)>,
    principals: SortedMap<ConnectionId, String>,
    /// The failures since each client last authenticated, by client and reason.
    logins: SortedMap<(StrBytes, String), Failures>,
    handshakes: SortedMap<StrBytes, Failures>,
    /// The number of the world's failed handshakes that have been observed.
    known_handshakes: usize,
    /// The host and the port in the latest Metadata response, for each broker.
    advertised: Vec<(StrBytes, i32)>,
}

impl Clients {
    pub(super) fn on_instant(&mut self, model: &Model, world: &World) {
        if self.test_start != model.test_start {
            self.test_start = model.test_start;
            self.has_earlier_clients |= !self.by_id.is_empty();
            (self.by_id, self.logins, self.handshakes) = Default::default();
        }
        for reason in world.failed_handshakes().iter().skip(self.known_handshakes) {
            self.handshakes
                .entry(reason.clone())
                .or_insert(Failures { first: model.now(), count: 0 })
                .count += 1;
            self.known_handshakes += 1;
        }
    }

    pub(super) fn on_request(&mut self, model: &Model, sent: &Sent) {
        self.latest = Some((sent.client.clone(), sent.connection));
        let Some(host) = model.external_host(sent.connection) else { return };
        let new = || Client { first_request: sent.at, ..Client::default() };
        let client = self.by_id.entry(sent.client.clone()).or_insert_with(new);
        client.is_remote = matches!(host, Host::Other(_));
        match &sent.request {
            Request::Metadata(request) => {
                let names = request.topics.iter().flatten().filter_map(|topic| topic.name.as_ref());
                for name in names {
                    *client.looked_up.entry(name.0.clone()).or_default() += 1;
                }
            }
            Request::FindCoordinator(_) => client.needs_coordinator = true,
            Request::ApiVersions(request) => {
                client.has_recent_protocol |= !request.client_software_name.is_empty()
            }
            Request::SaslHandshake(_)
            | Request::SaslAuthenticate(_)
            | Request::GetTelemetrySubscriptions(_) => {}
            Request::InitProducerId(request) if request.transactional_id.is_none() => {}
            Request::Produce(_) => {
                client.is_past_bootstrap = true;
                client.produce_requests += 1;
                client.produce_connections.insert(sent.connection);
            }
            _ => client.is_past_bootstrap = true,
        }
    }

    pub(super) fn on_response(&mut self, sent: &Sent, response: &Response) {
        let (Request::Metadata(request), Response::Other(response)) = (&sent.request, response) else {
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

    pub(super) fn on_event(&mut self, model: &Model, event: &TraceKind) {
        // A broker authenticates a client while it handles that client's request.
        let Some((client, connection)) = &self.latest else { return };
        match event {
            TraceKind::ClientLoggedIn { principal, .. } => {
                self.principals.insert(*connection, principal.to_string());
                self.logins.retain(|(other, _), _| other != client);
            }
            TraceKind::LoginRefused { cause, .. } => {
                let failures = self.logins.entry((client.clone(), cause.clone()));
                failures.or_insert(Failures { first: model.now(), count: 0 }).count += 1;
            }
            _ => {}
        }
    }

    /// Returns whether a setting can change the version of a rejected request. Its sender is
    /// unknown, so each client with an old protocol must have such a setting.
    fn can_configure_version(&self) -> bool {
        let is_suspect =
            |id: &StrBytes, client: &Client| !client.has_recent_protocol && **id != *KLAMM_CLIENT;
        let mut suspects = self.by_id.iter().filter(|(id, client)| is_suspect(id, client)).peekable();
        suspects.peek().is_some() && suspects.all(|(id, _)| has_version_setting(id))
    }

    /// Returns the principal of a connection that has authenticated.
    pub(super) fn principal(&self, connection: ConnectionId) -> Option<&str> {
        self.principals.get(&connection).map(String::as_str)
    }
}

impl Case<'_> {
    pub(super) fn connection_diagnoses(&self) -> Vec<Diagnosis> {
        let Clients { logins, handshakes, by_id, has_simulated, .. } = &self.evidence.clients;
        let mut diagnoses = Vec::new();
        // A fault can replace a certificate or expire a credential.
        let is_misconfigured = !self.model.has_faults();
        for (reason, Failures { first, count: times }) in handshakes {
            let message = format!("{} failed: {reason}", count(*times, "connection"));
            let (cause, fix) = match HandshakeFailure::of(reason) {
                HandshakeFailure::UnsupportedVersion => (
                    "a broker closes the connection on a request version that it does not support; \
                     the client library lacks a supported one, or is configured for another Kafka version",
                    self.evidence.clients.can_configure_version().then_some(Fix::ClientVersion),
                ),
                HandshakeFailure::Tls => (
                    "the security settings of the client and of the listener do not match",
                    is_misconfigured.then_some(Fix::SecurityProtocol),
                ),
            };
            let finding = note(FindingKind::HandshakeFailed, *first, &message, cause, fix);
            diagnoses.push((Rank::Rejected, finding.with_count(*times)));
        }
        for ((client, reason), Failures { first, count: times }) in logins {
            let message = format!("{} of {client} to authenticate failed", count(*times, "attempt"));
            let fix = is_misconfigured.then_some(Fix::Credentials);
            let finding = note(FindingKind::AuthenticationFailed, *first, &message, reason, fix);
            diagnoses.push((Rank::Rejected, finding.with_client(client).with_count(*times)));
        }
        if diagnoses.is_empty() && by_id.is_empty() && !has_simulated {
            // A test that only uses klamm's own API has no client either, and a fault can keep one
            // away.
            let is_used = self.model.has_faults()
                || self.model.logs.latest().any(|log| self.written(log).next().is_some());
            let period = if self.evidence.clients.has_earlier_clients {
                "since the previous test ended"
            } else {
                "to the cluster"
            };
            let finding = note(
                FindingKind::NoClient,
                self.model.now(),
                &format!("no client has sent a request {period}"),
                "possibly the application has other bootstrap servers, or has not started",
                Some(Fix::BootstrapServers),
            );
            diagnoses.push((if is_used { Rank::Weak } else { Rank::Likely }, finding));
        } else if diagnoses.is_empty() {
            diagnoses.extend(self.unreachable_address());
        }
        diagnoses
    }

    /// A client that only asks for addresses may also have had nothing to do. So this needs an
    /// address that is not the client's own loopback interface.
    fn unreachable_address(&self) -> Option<Diagnosis> {
        let Clients { by_id, advertised, .. } = &self.evidence.clients;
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
            Some(Fix::AdvertisedAddress),
        );
        Some((Rank::Rejected, finding.with_client(id)))
    }

    pub(super) fn waste_diagnoses(&self) -> Vec<Diagnosis> {
        let is_wasteful = |(_, client): &(&StrBytes, &Client)| {
            let connections = client.produce_connections.len();
            connections >= MANY_CONNECTIONS && client.produce_requests < 2 * connections
        };
        let diagnosis = |(id, client): (&StrBytes, &Client)| {
            let (connections, requests) = (client.produce_connections.len(), client.produce_requests);
            let finding = note(
                FindingKind::ConnectionPerRecord,
                client.first_request,
                &format!("{id} opened {connections} connections for {requests} Produce requests"),
                "possibly it creates a new producer for each record",
                None,
            );
            (Rank::Weak, finding.with_client(id).with_count(connections))
        };
        self.evidence.clients.by_id.iter().filter(is_wasteful).map(diagnosis).collect()
    }
}
