//! Connection management as in Kafka's clients (`NetworkClient`, `ClusterConnectionStates`). A
//! connection is opened on first use. The client sends ApiVersions first, then authenticates if it
//! has credentials. After a failure it backs off before reconnecting.

use std::time::Duration;

use klamm_common::{NodeId, Timestamp};
use klamm_sorted::SortedMap;
use klamm_wire::messages::{ApiVersionsRequest, ResponseKind};
use klamm_wire::{ApiKey, ErrorCode, Request, Response, StrBytes};

use super::backoff::Backoff;
use crate::ctx::{ClientCtx, ClientResponse};
use crate::sasl::{Authenticator, Credentials, Progress, renew_after};

/// `socket.connection.setup.timeout.ms`.
const SETUP_TIMEOUT: Duration = Duration::from_secs(10);
/// `reconnect.backoff.ms` and `reconnect.backoff.max.ms`.
const RECONNECT_BACKOFF: (Duration, Duration) = (Duration::from_millis(50), Duration::from_secs(1));
/// The ApiVersions version to use before the broker's versions are known. Every broker since Kafka
/// 2.4 supports it (KIP-511), which matters because these clients also run against Apache Kafka.
const API_VERSIONS_VERSION: i16 = 3;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum State {
    /// Disconnected, and backing off until the given time.
    Disconnected(Timestamp),
    /// Waiting for the ApiVersions response with this correlation id.
    CheckingApiVersions(i32),
    /// Waiting for the SASL response with this correlation id.
    Authenticating(i32),
    Ready,
}

#[derive(Debug, Clone)]
struct Channel {
    state: State,
    /// The time of the last connection attempt.
    opened_at: Timestamp,
    failures: u32,
    /// The broker's highest supported version of each API.
    versions: SortedMap<i16, i16>,
    /// The SASL exchange in progress.
    authenticator: Option<Authenticator>,
    /// The time from which the client re-authenticates before sending another request.
    reauthenticate_at: Timestamp,
}

impl Channel {
    /// Starts SASL authentication.
    fn start_authentication(
        &mut self,
        ctx: &mut ClientCtx<'_>,
        broker: NodeId,
        credentials: &Credentials,
        timeout: Duration,
    ) {
        let (authenticator, (key, version, request)) = Authenticator::begin(credentials.clone(), ctx.rng);
        self.authenticator = Some(authenticator);
        self.state = State::Authenticating(ctx.send_with_timeout(broker, key, version, request, timeout));
    }

    /// Handles a SASL response. Returns the error if authentication failed.
    fn on_sasl_response(
        &mut self,
        ctx: &mut ClientCtx<'_>,
        broker: NodeId,
        response: &Response,
        timeout: Duration,
    ) -> Option<ErrorCode> {
        match self.authenticator.as_mut()?.take(response) {
            Progress::Ask((key, version, request)) => {
                self.state =
                    State::Authenticating(ctx.send_with_timeout(broker, key, version, request, timeout));
            }
            Progress::Done(lifetime) => {
                let renews = self.authenticator.take().is_some_and(|authenticator| authenticator.renews());
                let reauthenticate_at = lifetime
                    .filter(|_| renews)
                    .map(|lifetime| ctx.now + renew_after(lifetime, ctx.rng.below(1_000)));
                (self.state, self.failures) = (State::Ready, 0);
                self.reauthenticate_at = reauthenticate_at.unwrap_or(Timestamp::MAX);
            }
            // The broker closes the connection, which `on_disconnect` handles.
            Progress::Refused(error) => return Some(error),
        }
        None
    }
}

/// A client's connections, by broker.
#[derive(Debug, Clone)]
pub(super) struct NetworkClient {
    by_broker: SortedMap<NodeId, Channel>,
    timeout: Duration,
    credentials: Option<Credentials>,
    /// The last authentication error, until it is reported to an operation.
    authentication_error: Option<ErrorCode>,
}

impl NetworkClient {
    /// Creates a client with the given `request.timeout.ms`, which also applies to ApiVersions.
    pub(super) const fn new(timeout: Duration, credentials: Option<Credentials>) -> Self {
        Self { by_broker: SortedMap::new(), timeout, credentials, authentication_error: None }
    }

    /// Returns the last authentication error, unless an authentication has succeeded since.
    pub(super) const fn authentication_error(&self) -> Option<ErrorCode> {
        self.authentication_error
    }

    /// Clears the authentication error after it was reported.
    pub(super) const fn clear_authentication_error(&mut self) {
        self.authentication_error = None;
    }

    /// Returns `true` if a request can be sent to the broker now. Starts connecting if there is no
    /// connection and the backoff has elapsed.
    pub(super) fn ready(&mut self, ctx: &mut ClientCtx<'_>, broker: NodeId) -> bool {
        let state = self.by_broker.get(&broker).map(|channel| channel.state);
        match state {
            Some(State::Ready) => !self.maybe_reauthenticate(ctx, broker),
            Some(State::Disconnected(until)) if until > ctx.now => false,
            Some(State::CheckingApiVersions(_) | State::Authenticating(_)) => false,
            Some(State::Disconnected(_)) | None => {
                self.open(ctx, broker);
                false
            }
        }
    }

    /// Returns `true` if a connection has failed, and cannot be opened again yet.
    pub(super) fn is_backing_off(&self, broker: NodeId, now: Timestamp) -> bool {
        let state = self.by_broker.get(&broker).map(|channel| channel.state);
        matches!(state, Some(State::Disconnected(until)) if until > now)
    }

    fn open(&mut self, ctx: &mut ClientCtx<'_>, broker: NodeId) {
        let request = ApiVersionsRequest::default()
            .with_client_software_name(StrBytes::from_static_str("klamm"))
            .with_client_software_version(StrBytes::from_static_str(env!("CARGO_PKG_VERSION")));
        let handshake = ctx.send_first(
            broker,
            ApiKey::ApiVersions,
            API_VERSIONS_VERSION,
            Request::ApiVersions(request),
            (SETUP_TIMEOUT, self.timeout),
        );
        let channel = self.by_broker.entry(broker).or_insert_with(|| Channel {
            state: State::CheckingApiVersions(handshake),
            opened_at: ctx.now,
            failures: 0,
            versions: SortedMap::new(),
            authenticator: None,
            reauthenticate_at: Timestamp::MAX,
        });
        (channel.state, channel.opened_at) = (State::CheckingApiVersions(handshake), ctx.now);
    }

    /// Starts re-authentication if the session is about to expire, and returns `true` if so
    /// (`KafkaChannel.maybeBeginClientReauthentication`).
    fn maybe_reauthenticate(&mut self, ctx: &mut ClientCtx<'_>, broker: NodeId) -> bool {
        let is_due = |channel: &&mut Channel| channel.reauthenticate_at <= ctx.now;
        let Some(channel) = self.by_broker.get_mut(&broker).filter(is_due) else { return false };
        if let Some(credentials) = &self.credentials {
            channel.start_authentication(ctx, broker, credentials, self.timeout);
        }
        true
    }

    /// Handles an ApiVersions or SASL response. Returns `false` for any other response.
    pub(super) fn on_response(
        &mut self,
        ctx: &mut ClientCtx<'_>,
        correlation_id: i32,
        client_response: &ClientResponse,
    ) -> bool {
        let is_authenticating =
            |(_, channel): &(&NodeId, &mut Channel)| channel.state == State::Authenticating(correlation_id);
        if let Some((broker, channel)) = self.by_broker.iter_mut().find(is_authenticating) {
            if let ClientResponse::Response(response) = client_response {
                match channel.on_sasl_response(ctx, *broker, response, self.timeout) {
                    Some(error) => self.authentication_error = Some(error),
                    None if channel.state == State::Ready => self.authentication_error = None,
                    None => {}
                }
            }
            return true;
        }
        let opening = |(_, channel): &(&NodeId, &mut Channel)| {
            channel.state == State::CheckingApiVersions(correlation_id)
        };
        let Some((broker, channel)) = self.by_broker.iter_mut().find(opening) else { return false };
        // A failed ApiVersions request means a lost connection, which `on_disconnect` handles.
        let ClientResponse::Response(Response::Other(response)) = client_response else { return true };
        let ResponseKind::ApiVersions(response) = &**response else { return true };
        channel.versions = response.api_keys.iter().map(|api| (api.api_key, api.max_version)).collect();
        match &self.credentials {
            Some(credentials) => channel.start_authentication(ctx, *broker, credentials, self.timeout),
            None => (channel.state, channel.failures) = (State::Ready, 0),
        }
        true
    }

    /// Handles a connection that was lost or timed out.
    pub(super) fn on_disconnect(&mut self, ctx: &mut ClientCtx<'_>, broker: NodeId) {
        if let Some(channel) = self.by_broker.get_mut(&broker) {
            let wait =
                Backoff::new(RECONNECT_BACKOFF.0, RECONNECT_BACKOFF.1).delay(ctx.rng, channel.failures);
            channel.failures += 1;
            channel.state = State::Disconnected(ctx.now + wait);
        }
    }

    /// Returns the highest version of an API that both sides support.
    pub(super) fn version(&self, broker: NodeId, key: ApiKey, max_version: i16) -> i16 {
        let broker_max = self.by_broker.get(&broker).and_then(|channel| channel.versions.get(&(key as i16)));
        broker_max.map_or(max_version, |broker_max| max_version.min(*broker_max))
    }

    /// Returns `true` if the broker advertised the API.
    pub(super) fn supports(&self, broker: NodeId, key: ApiKey) -> bool {
        self.by_broker.get(&broker).is_some_and(|channel| channel.versions.contains_key(&(key as i16)))
    }

    /// Returns the ready broker with the fewest in-flight requests, breaking ties at random. If
    /// none is ready, starts connecting to one (`NetworkClient.leastLoadedNode`).
    pub(super) fn least_loaded(&mut self, ctx: &mut ClientCtx<'_>) -> Option<NodeId> {
        let count = ctx.brokers.len();
        if count == 0 {
            return None;
        }
        let start = ctx.rng.below(count as u64) as usize;
        let order: Vec<NodeId> = (0..count).map(|i| ctx.brokers[(start + i) % count]).collect();
        let state = |broker: &NodeId| self.by_broker.get(broker).map(|channel| channel.state);
        let ready = order.iter().filter(|broker| state(broker) == Some(State::Ready));
        if let Some(broker) = ready.min_by_key(|broker| ctx.in_flight(**broker)) {
            let broker = *broker;
            return self.ready(ctx, broker).then_some(broker);
        }
        let is_opening = |state| matches!(state, State::CheckingApiVersions(_) | State::Authenticating(_));
        if order.iter().any(|broker| state(broker).is_some_and(is_opening)) {
            return None;
        }
        let free = order
            .iter()
            .filter(|broker| !matches!(state(broker), Some(State::Disconnected(until)) if until > ctx.now));
        // Pick the least recently tried broker, so that an unresponsive one is not retried first.
        let free = free.min_by_key(|broker| self.by_broker.get(broker).map(|channel| channel.opened_at));
        if let Some(broker) = free.copied() {
            self.open(ctx, broker);
        }
        None
    }

    pub(super) fn next_deadlines(&self) -> impl Iterator<Item = Timestamp> {
        self.by_broker.values().filter_map(|channel| match channel.state {
            State::Disconnected(until) => Some(until),
            State::CheckingApiVersions(_) | State::Authenticating(_) | State::Ready => None,
        })
    }
}
