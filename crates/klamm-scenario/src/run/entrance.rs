//! Wraps a backend so that clients with credentials complete SASL authentication before their first
//! request, as Kafka's clients do.

use std::ops::{Deref, DerefMut};

use klamm_node::{NodeId, Rng, Timestamp};
use klamm_sorted::SortedMap;
use klamm_wire::messages::{ResponseKind, SaslAuthenticateResponse};
use klamm_wire::{ApiKey, ErrorCode, Request, Response};
use klamm_world::login::{Asked, Credentials, Login, Progress, renew_after};

use crate::theatre::{Answer, Theatre, Ticket, Wire};

/// The first ticket for requests of authenticating clients. They need their own tickets because a
/// request may be queued before it reaches the backend.
const FIRST: u64 = 1 << 62;

/// A backend, with the SASL state of its clients.
#[derive(Debug)]
pub(super) struct Entrance<T> {
    theatre: T,
    users: SortedMap<u32, Credentials>,
    doors: SortedMap<(u32, NodeId), Door>,
    requests: SortedMap<Ticket, Sent>,
    /// The connections on which authentication failed.
    refused: SortedMap<(u32, NodeId), u64>,
    next: u64,
    rng: Rng,
}

/// The SASL state of a client's connection to a broker.
#[derive(Debug)]
struct Door {
    /// The number of the connection that was last authenticated.
    connection: Option<u64>,
    /// The time to re-authenticate.
    renew_at: Timestamp,
    login: Option<(Login, Ticket)>,
    waiting: Vec<(Ticket, Asked)>,
}

/// The state of a request from an authenticating client.
#[derive(Debug)]
enum Sent {
    Waits((u32, NodeId)),
    Asked(Ticket),
    Over(Answer),
}

impl<T> Deref for Entrance<T> {
    type Target = T;

    fn deref(&self) -> &T {
        &self.theatre
    }
}

impl<T> DerefMut for Entrance<T> {
    fn deref_mut(&mut self) -> &mut T {
        &mut self.theatre
    }
}

impl<T: Theatre> Entrance<T> {
    pub(super) fn new(theatre: T) -> Self {
        Self {
            theatre,
            users: SortedMap::new(),
            doors: SortedMap::new(),
            requests: SortedMap::new(),
            refused: SortedMap::new(),
            next: FIRST,
            rng: Rng::stream(0, "logins"),
        }
    }

    /// Makes a client authenticate before its first request.
    ///
    /// # Errors
    ///
    /// Returns an error if the cluster has no SASL listener.
    pub(super) fn admit(&mut self, client: u32, credentials: Credentials) -> Result<(), String> {
        if !self.theatre.let_log_in(client) {
            return Err("this cluster has no SASL listener".to_owned());
        }
        self.users.insert(client, credentials);
        Ok(())
    }

    /// Closes all connections.
    pub(super) fn hang_up(&mut self) {
        self.theatre.hang_up();
        self.doors.clear();
        self.requests.clear();
        self.users.clear();
    }

    /// Advances the authentication, and sends the queued requests once it succeeds.
    fn go_on(&mut self, at: (u32, NodeId)) {
        while let Some(door) = self.doors.get_mut(&at)
            && let Some((login, ticket)) = &mut door.login
            && let Some(answer) = self.theatre.answer(*ticket)
        {
            let progress = match answer {
                Answer::Response(response) => login.take(&response),
                // Fail the queued requests. The next request starts a new authentication.
                Answer::Nothing | Answer::Closed => {
                    self.end(at, || Answer::Closed);
                    return;
                }
            };
            match progress {
                Progress::Ask((key, version, request)) => {
                    *ticket = self.theatre.ask(at.0, at.1, key, version, request);
                }
                Progress::Done(lifetime) => {
                    let renews = login.renews();
                    let lifetime = lifetime.filter(|_| renews);
                    let renew_at = lifetime
                        .map(|lifetime| self.theatre.now() + renew_after(lifetime, self.rng.below(1_000)));
                    door.renew_at = renew_at.unwrap_or(Timestamp::MAX);
                    door.connection = self.theatre.connection(at.0, at.1);
                    door.login = None;
                    for (own, (key, version, request)) in std::mem::take(&mut door.waiting) {
                        let ticket = self.theatre.ask(at.0, at.1, key, version, request);
                        self.requests.insert(own, Sent::Asked(ticket));
                    }
                }
                Progress::Refused(error) => {
                    let connection = self.theatre.connection(at.0, at.1);
                    self.refused.extend(connection.map(|connection| (at, connection)));
                    self.end(at, || refused(error));
                    return;
                }
            }
        }
    }

    /// Ends a failed authentication and completes its queued requests.
    fn end(&mut self, at: (u32, NodeId), answer: impl Fn() -> Answer) {
        let Some(door) = self.doors.remove(&at) else { return };
        for (own, _) in door.waiting {
            self.requests.insert(own, Sent::Over(answer()));
        }
    }

    /// Waits until the broker has closed the connection on which authentication failed. In real
    /// time, that happens slightly later.
    fn leave(&mut self, at: (u32, NodeId)) {
        let Some(refused) = self.refused.remove(&at) else { return };
        let until = self.theatre.now() + self.theatre.leeway();
        while self.theatre.connection(at.0, at.1) == Some(refused) && self.theatre.step(until) {}
    }

    /// Starts authentication if it is needed.
    fn log_in(&mut self, at: (u32, NodeId)) {
        self.leave(at);
        let Some(credentials) = self.users.get(&at.0) else { return };
        let connection = self.theatre.connection(at.0, at.1);
        let door = self.doors.entry(at).or_insert_with(|| Door {
            connection: None,
            renew_at: Timestamp::MAX,
            login: None,
            waiting: Vec::new(),
        });
        let is_in = connection.is_some() && connection == door.connection;
        if door.login.is_some() || is_in && self.theatre.now() < door.renew_at {
            return;
        }
        let (login, (key, version, request)) = Login::begin(credentials.clone(), &mut self.rng);
        door.login = Some((login, self.theatre.ask(at.0, at.1, key, version, request)));
    }
}

/// Returns the result for a request whose client failed to authenticate: a SaslAuthenticate error
/// response.
fn refused(error: ErrorCode) -> Answer {
    let answer = SaslAuthenticateResponse::default().with_error_code(error.code());
    Answer::Response(Box::new(Response::from(ResponseKind::SaslAuthenticate(answer))))
}

/// Inherent versions of the [`Wire`] methods. They take precedence over the backend's methods,
/// which are reachable through `Deref`.
impl<T: Theatre> Entrance<T> {
    pub(super) fn ask(
        &mut self,
        client: u32,
        broker: NodeId,
        key: ApiKey,
        version: i16,
        request: Request,
    ) -> Ticket {
        if !self.users.contains_key(&client) {
            match self.theatre.anybody() {
                Some(anybody) if self.theatre.let_log_in(client) => drop(self.users.insert(client, anybody)),
                _ => return self.theatre.ask(client, broker, key, version, request),
            }
        }
        let at = (client, broker);
        self.go_on(at);
        self.log_in(at);
        let own = Ticket(self.next);
        self.next += 1;
        match self.doors.get_mut(&at) {
            Some(door) if door.login.is_some() => {
                door.waiting.push((own, (key, version, request)));
                self.requests.insert(own, Sent::Waits(at));
                self.go_on(at);
            }
            _ => {
                let ticket = self.theatre.ask(client, broker, key, version, request);
                self.requests.insert(own, Sent::Asked(ticket));
            }
        }
        own
    }

    pub(super) fn answer(&mut self, ticket: Ticket) -> Option<Answer> {
        if let Some(Sent::Waits(at)) = self.requests.get(&ticket) {
            let at = *at;
            self.go_on(at);
        }
        match self.requests.get(&ticket) {
            None => self.theatre.answer(ticket),
            Some(Sent::Waits(_)) => None,
            Some(Sent::Asked(asked)) => {
                let answer = self.theatre.answer(*asked)?;
                self.requests.remove(&ticket);
                Some(answer)
            }
            Some(Sent::Over(_)) => match self.requests.remove(&ticket) {
                Some(Sent::Over(answer)) => Some(answer),
                _ => None,
            },
        }
    }

    pub(super) fn give_up(&mut self, ticket: Ticket) {
        match self.requests.remove(&ticket) {
            None => self.theatre.give_up(ticket),
            Some(Sent::Asked(asked)) => self.theatre.give_up(asked),
            Some(Sent::Waits(at)) => {
                if let Some((_, login)) = self.doors.get(&at).and_then(|door| door.login.as_ref()) {
                    self.theatre.give_up(*login);
                }
                self.end(at, || Answer::Closed);
                self.requests.remove(&ticket);
            }
            Some(Sent::Over(_)) => {}
        }
    }
}

impl<T: Theatre> Wire for Entrance<T> {
    fn now(&self) -> Timestamp {
        self.theatre.now()
    }

    fn wall_millis(&self) -> i64 {
        self.theatre.wall_millis()
    }

    fn ask(&mut self, client: u32, broker: NodeId, key: ApiKey, version: i16, request: Request) -> Ticket {
        Self::ask(self, client, broker, key, version, request)
    }

    fn answer(&mut self, ticket: Ticket) -> Option<Answer> {
        Self::answer(self, ticket)
    }

    fn give_up(&mut self, ticket: Ticket) {
        Self::give_up(self, ticket);
    }

    fn connection(&mut self, client: u32, broker: NodeId) -> Option<u64> {
        self.theatre.connection(client, broker)
    }

    fn brokers(&self) -> Vec<NodeId> {
        self.theatre.brokers()
    }
}
