//! Wraps a backend so that clients with credentials complete SASL authentication before their first
//! request, as Kafka's clients do.

use std::ops::{Deref, DerefMut};

use klamm_common::{NodeId, Rng, Timestamp};
use klamm_sorted::{SortedMap, SortedSet};
use klamm_wire::messages::{ResponseKind, SaslAuthenticateResponse};
use klamm_wire::{ApiKey, ErrorCode, Request, Response};
use klamm_world::Fault;
use klamm_world::sasl::{Authenticator, Credentials, Progress, VersionedRequest, renew_after};

use super::ADMIN_CLIENT;
use super::connection_limit::has_connection_limit;
use crate::backend::{Backend, RequestOutcome, SendConditions, Ticket, Transport};

/// The first ticket for requests of authenticating clients. They need their own tickets because a
/// request may be queued before it reaches the backend.
const FIRST_TICKET: u64 = 1 << 62;

/// A backend, with the SASL state of its clients.
#[derive(Debug)]
pub(super) struct SaslBackend<T> {
    inner_backend: T,
    users: SortedMap<u32, Credentials>,
    /// The clients of administrative steps, other than `ADMIN_CLIENT`.
    admin_clients: SortedSet<u32>,
    sessions: SortedMap<(u32, NodeId), SaslSession>,
    requests: SortedMap<Ticket, RequestState>,
    /// The connections on which authentication failed.
    failed_connections: SortedMap<(u32, NodeId), u64>,
    next: u64,
    rng: Rng,
}

/// The SASL state of a client's connection to a broker.
#[derive(Debug, Clone)]
struct SaslSession {
    /// The number of the connection that was last authenticated.
    connection: Option<u64>,
    /// The time to re-authenticate.
    reauthenticate_at: Timestamp,
    authenticator: Option<(Authenticator, Ticket)>,
    waiting: Vec<(Ticket, VersionedRequest)>,
}

/// The state of a request from an authenticating client.
#[derive(Debug, Clone)]
enum RequestState {
    Queued((u32, NodeId)),
    InFlight(Ticket),
    Complete(RequestOutcome),
}

impl<T> SaslBackend<T> {
    /// Returns a copy of the SASL state, on top of a copy of the inner backend.
    pub(super) fn clone_onto(&self, inner_backend: T) -> Self {
        Self {
            inner_backend,
            users: self.users.clone(),
            admin_clients: self.admin_clients.clone(),
            sessions: self.sessions.clone(),
            requests: self.requests.clone(),
            failed_connections: self.failed_connections.clone(),
            next: self.next,
            rng: self.rng.clone(),
        }
    }
}

impl<T> Deref for SaslBackend<T> {
    type Target = T;

    fn deref(&self) -> &T {
        &self.inner_backend
    }
}

impl<T> DerefMut for SaslBackend<T> {
    fn deref_mut(&mut self) -> &mut T {
        &mut self.inner_backend
    }
}

impl<T: Backend> SaslBackend<T> {
    pub(super) fn new(inner_backend: T) -> Self {
        Self {
            inner_backend,
            users: SortedMap::new(),
            admin_clients: SortedSet::new(),
            sessions: SortedMap::new(),
            requests: SortedMap::new(),
            failed_connections: SortedMap::new(),
            next: FIRST_TICKET,
            rng: Rng::stream(0, "logins"),
        }
    }

    /// Makes a client authenticate before its first request.
    ///
    /// # Errors
    ///
    /// Returns an error if the cluster has no SASL listener.
    pub(super) fn set_credentials(&mut self, client: u32, credentials: Credentials) -> Result<(), String> {
        if !self.inner_backend.use_sasl_listener(client) {
            return Err("this cluster has no SASL listener".to_owned());
        }
        self.users.insert(client, credentials);
        Ok(())
    }

    /// Marks a client as one that sends the request of an administrative step.
    pub(super) fn add_admin_client(&mut self, client: u32) {
        self.admin_clients.insert(client);
    }

    /// Closes all connections.
    pub(super) fn disconnect_all(&mut self) {
        self.inner_backend.disconnect_all();
        self.sessions.clear();
        self.requests.clear();
        self.users.clear();
        self.admin_clients.clear();
    }

    /// Advances the authentication, and sends the queued requests once it succeeds.
    fn poll(&mut self, at: (u32, NodeId)) {
        while let Some(session) = self.sessions.get_mut(&at)
            && let Some((authenticator, ticket)) = &mut session.authenticator
            && let Some(outcome) = self.inner_backend.poll_response(*ticket)
        {
            let progress = match outcome {
                RequestOutcome::Response(response) => authenticator.take(&response),
                // Fail the queued requests. The next request starts a new authentication.
                RequestOutcome::NoResponse | RequestOutcome::Disconnected => {
                    self.fail_queued(at, || RequestOutcome::Disconnected);
                    return;
                }
            };
            match progress {
                Progress::Ask((key, version, request)) => {
                    *ticket = self.inner_backend.send(at.0, at.1, key, version, request);
                }
                Progress::Done(lifetime) => {
                    let renews = authenticator.renews();
                    let lifetime = lifetime.filter(|_| renews);
                    let reauthenticate_at = lifetime.map(|lifetime| {
                        self.inner_backend.now() + renew_after(lifetime, self.rng.below(1_000))
                    });
                    session.reauthenticate_at = reauthenticate_at.unwrap_or(Timestamp::MAX);
                    session.connection = self.inner_backend.connection(at.0, at.1);
                    session.authenticator = None;
                    for (own_ticket, (key, version, request)) in std::mem::take(&mut session.waiting) {
                        let ticket = self.inner_backend.send(at.0, at.1, key, version, request);
                        self.requests.insert(own_ticket, RequestState::InFlight(ticket));
                    }
                }
                Progress::Refused(error) => {
                    let connection = self.inner_backend.connection(at.0, at.1);
                    self.failed_connections.extend(connection.map(|connection| (at, connection)));
                    self.fail_queued(at, || authentication_failure(error));
                    return;
                }
            }
        }
    }

    /// Ends a failed authentication and completes its queued requests.
    fn fail_queued(&mut self, at: (u32, NodeId), outcome: impl Fn() -> RequestOutcome) {
        let Some(session) = self.sessions.remove(&at) else { return };
        for (own_ticket, _) in session.waiting {
            self.requests.insert(own_ticket, RequestState::Complete(outcome()));
        }
    }

    /// Waits until the broker has closed the connection on which authentication failed. In real
    /// time, that happens slightly later.
    fn await_close(&mut self, at: (u32, NodeId)) {
        let Some(failed_connection) = self.failed_connections.remove(&at) else { return };
        let until = self.inner_backend.now() + self.inner_backend.tolerance();
        while self.inner_backend.connection(at.0, at.1) == Some(failed_connection)
            && self.inner_backend.step(until)
        {}
    }

    /// Starts authentication if it is needed.
    fn authenticate(&mut self, at: (u32, NodeId)) {
        self.await_close(at);
        let Some(credentials) = self.users.get(&at.0) else { return };
        let connection = self.inner_backend.connection(at.0, at.1);
        let session = self.sessions.entry(at).or_insert_with(|| SaslSession {
            connection: None,
            reauthenticate_at: Timestamp::MAX,
            authenticator: None,
            waiting: Vec::new(),
        });
        let is_authenticated = connection.is_some() && connection == session.connection;
        if session.authenticator.is_some()
            || is_authenticated && self.inner_backend.now() < session.reauthenticate_at
        {
            return;
        }
        let (authenticator, (key, version, request)) =
            Authenticator::begin(credentials.clone(), &mut self.rng);
        session.authenticator =
            Some((authenticator, self.inner_backend.send(at.0, at.1, key, version, request)));
    }
}

/// Returns the result for a request whose client failed to authenticate: a SaslAuthenticate error
/// response.
fn authentication_failure(error: ErrorCode) -> RequestOutcome {
    let outcome = SaslAuthenticateResponse::default().with_error_code(error.code());
    RequestOutcome::Response(Box::new(Response::from(ResponseKind::SaslAuthenticate(outcome))))
}

/// Inherent versions of the [`Transport`] methods. They take precedence over the backend's methods,
/// which are reachable through `Deref`.
impl<T: Backend> SaslBackend<T> {
    pub(super) fn send(
        &mut self,
        client: u32,
        broker: NodeId,
        key: ApiKey,
        version: i16,
        request: Request,
    ) -> Ticket {
        let is_admin = client == ADMIN_CLIENT || self.admin_clients.contains(&client);
        let is_limited = is_admin && has_connection_limit(&self.inner_backend, &request);
        if is_admin && self.inner_backend.use_admin_access(client, is_limited) {
            return self.inner_backend.send(client, broker, key, version, request);
        }
        if !self.users.contains_key(&client) {
            match self.inner_backend.default_credentials() {
                Some(default_credentials) if self.inner_backend.use_sasl_listener(client) => {
                    drop(self.users.insert(client, default_credentials))
                }
                _ => return self.inner_backend.send(client, broker, key, version, request),
            }
        }
        let at = (client, broker);
        self.poll(at);
        self.authenticate(at);
        let own_ticket = Ticket(self.next);
        self.next += 1;
        match self.sessions.get_mut(&at) {
            Some(session) if session.authenticator.is_some() => {
                session.waiting.push((own_ticket, (key, version, request)));
                self.requests.insert(own_ticket, RequestState::Queued(at));
                self.poll(at);
            }
            _ => {
                let ticket = self.inner_backend.send(client, broker, key, version, request);
                self.requests.insert(own_ticket, RequestState::InFlight(ticket));
            }
        }
        own_ticket
    }

    pub(super) fn poll_response(&mut self, ticket: Ticket) -> Option<RequestOutcome> {
        if let Some(RequestState::Queued(at)) = self.requests.get(&ticket) {
            let at = *at;
            self.poll(at);
        }
        match self.requests.get(&ticket) {
            None => self.inner_backend.poll_response(ticket),
            Some(RequestState::Queued(_)) => None,
            Some(RequestState::InFlight(inner)) => {
                let outcome = self.inner_backend.poll_response(*inner)?;
                self.requests.remove(&ticket);
                Some(outcome)
            }
            Some(RequestState::Complete(_)) => match self.requests.remove(&ticket) {
                Some(RequestState::Complete(outcome)) => Some(outcome),
                _ => None,
            },
        }
    }

    pub(super) fn cancel(&mut self, ticket: Ticket) {
        match self.requests.remove(&ticket) {
            None => self.inner_backend.cancel(ticket),
            Some(RequestState::InFlight(inner)) => self.inner_backend.cancel(inner),
            Some(RequestState::Queued(at)) => {
                if let Some((_, authenticator)) =
                    self.sessions.get(&at).and_then(|session| session.authenticator.as_ref())
                {
                    self.inner_backend.cancel(*authenticator);
                }
                self.fail_queued(at, || RequestOutcome::Disconnected);
                self.requests.remove(&ticket);
            }
            Some(RequestState::Complete(_)) => {}
        }
    }
}

impl<T: Backend> Transport for SaslBackend<T> {
    fn now(&self) -> Timestamp {
        self.inner_backend.now()
    }

    fn wall_millis(&self) -> i64 {
        self.inner_backend.wall_millis()
    }

    fn send(&mut self, client: u32, broker: NodeId, key: ApiKey, version: i16, request: Request) -> Ticket {
        Self::send(self, client, broker, key, version, request)
    }

    fn poll_response(&mut self, ticket: Ticket) -> Option<RequestOutcome> {
        Self::poll_response(self, ticket)
    }

    fn cancel(&mut self, ticket: Ticket) {
        Self::cancel(self, ticket);
    }

    fn connection(&mut self, client: u32, broker: NodeId) -> Option<u64> {
        self.inner_backend.connection(client, broker)
    }

    fn brokers(&self) -> Vec<NodeId> {
        self.inner_backend.brokers()
    }

    fn send_conditions(&mut self, client: u32, broker: NodeId) -> SendConditions {
        let is_connected = self.inner_backend.connection(client, broker).is_some();
        let fails_after_handling = |spec: &Fault| match spec {
            Fault::Request(fault) => fault.errors_after_handling,
            _ => false,
        };
        let conditions = self.inner_backend.with_world(|world| {
            if !is_connected && !world.is_up(broker) {
                SendConditions::ConnectionRefused
            } else if world.armed_faults().any(|(_, spec)| fails_after_handling(spec)) {
                SendConditions::ErrorAfterHandling
            } else {
                SendConditions::Normal
            }
        });
        conditions.unwrap_or(SendConditions::Normal)
    }
}
