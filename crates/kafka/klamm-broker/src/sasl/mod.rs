//! Client authentication on SASL listeners (`SaslServerAuthenticator`).
//!
//! A client may send ApiVersions, then selects a mechanism and exchanges that mechanism's tokens
//! until authentication succeeds or fails. Any other request before then closes the connection.

mod mechanism;
#[cfg(feature = "oauth")]
mod oauthbearer;
mod plain;
mod scram;

use std::time::Duration;

use klamm_common::config::{PrincipalRules, SSL_PRINCIPAL_MAPPING_RULES, broker};
use klamm_common::sasl_outcome::{AuthenticationError, Progress};
use klamm_common::trace::phrases::List;
use klamm_common::{
    ConnectionId, Ctx, Effect, Incoming, Origin, Principal, Rejection, Removed, ReplyTo, Timestamp,
    TraceKind, WallTime,
};
use klamm_metadata::handlers::api_versions::validate;
use klamm_sorted::SortedMap;
use klamm_wire::error_response::error_response;
use klamm_wire::messages::{
    ResponseKind, SaslAuthenticateRequest, SaslAuthenticateResponse, SaslHandshakeRequest,
    SaslHandshakeResponse,
};
use klamm_wire::{Api, ErrorCode, Request, Response, StrBytes};

use self::mechanism::{Exchange, Mechanism};
#[cfg(feature = "oauth")]
pub use self::oauthbearer::signing_keys;
use crate::services::BrokerServices;

/// The minimum interval between re-authentications (`KafkaChannel`).
const MIN_REAUTH_INTERVAL: Duration = Duration::from_secs(1);
/// The maximum session lifetime in milliseconds: the largest value that fits a Java `long` when
/// converted to nanoseconds.
const MAX_SESSION_LIFETIME_MS: i64 = i64::MAX / 1_000_000;

/// The SASL state of a connection, which determines what the client sends next.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum SaslState {
    /// The client sends SaslHandshake and SaslAuthenticate requests.
    Requests,
    /// The client sends a raw SASL token, because it used version 0 of SaslHandshake.
    Token,
    /// The client may send any request: it is authenticated, or does not need to be.
    Over,
}

/// The authentication state of all connections that use SASL or a client certificate.
#[derive(Debug, Clone, Default)]
pub(crate) struct Authentication {
    clients: SortedMap<ConnectionId, SaslServerAuthenticator>,
    /// JSON Web Key Sets (JWKS) for verifying OAuth tokens, keyed by URL.
    jwks: SortedMap<StrBytes, StrBytes>,
}

impl Authentication {
    /// Creates the state with these key sets and no connections.
    pub(crate) fn new(jwks: SortedMap<StrBytes, StrBytes>) -> Self {
        Self { clients: SortedMap::new(), jwks }
    }

    /// Sets the JWKS for `url`.
    pub(crate) fn set_jwks(&mut self, url: StrBytes, jwks: StrBytes) {
        self.jwks.insert(url, jwks);
    }

    /// Registers a connection that must authenticate with the mechanisms of `listener`.
    pub(crate) fn require_sasl(&mut self, connection: ConnectionId, listener: StrBytes) {
        let phase = Some(Phase::Handshake { has_versions: false });
        self.clients.insert(
            connection,
            SaslServerAuthenticator { listener, phase, session: None, token_error: None },
        );
    }

    /// Authenticates a client by its TLS certificate, on a listener without SASL
    /// (`DefaultKafkaPrincipalBuilder`).
    pub(crate) fn authenticate_certificate(
        &mut self,
        services: &BrokerServices,
        connection: ConnectionId,
        listener: &str,
        name: &str,
    ) -> Result<Principal, String> {
        let rules = services.config.layers().get_for_listener(listener, "", SSL_PRINCIPAL_MAPPING_RULES);
        let name = PrincipalRules::read(&rules).map_err(|error| error.to_string())?.apply(name)?;
        let principal = Principal::user(StrBytes::from(name));
        let session =
            Session { principal: principal.clone(), mechanism: None, expires_at: None, last_reauth: None };
        let user = SaslServerAuthenticator {
            listener: listener.to_owned().into(),
            phase: None,
            session: Some(session),
            token_error: None,
        };
        self.clients.insert(connection, user);
        Ok(principal)
    }

    /// Discards the state of a closed connection.
    pub(crate) fn drop_connection(&mut self, connection: ConnectionId) {
        self.clients.remove(&connection);
    }

    /// Returns the authenticated principal of a request's connection, or the anonymous principal.
    pub(crate) fn principal(&self, reply_to: ReplyTo) -> Principal {
        let ReplyTo::Client { connection, .. } = reply_to else { return Principal::ANONYMOUS };
        let session = self.clients.get(&connection).and_then(|authenticator| authenticator.session.as_ref());
        session.map_or(Principal::ANONYMOUS, |session| session.principal.clone())
    }

    /// Returns the connection's SASL state.
    pub(crate) fn sasl_state(&self, connection: ConnectionId) -> SaslState {
        match self.clients.get(&connection).and_then(|authenticator| authenticator.phase.as_ref()) {
            None => SaslState::Over,
            Some(Phase::Authenticate { raw: true, .. } | Phase::ReauthBadMechanism { raw: true }) => {
                SaslState::Token
            }
            Some(_) => SaslState::Requests,
        }
    }

    /// Handles SASL requests, and returns any other permitted request with its principal set.
    pub(crate) fn intercept(
        &mut self,
        services: &BrokerServices,
        ctx: &mut Ctx<'_>,
        mut incoming: Incoming,
    ) -> Option<Incoming> {
        let Origin::Client { connection, host, principal, .. } = &mut incoming.origin else {
            return Some(incoming);
        };
        let Some(authenticator) = self.clients.get_mut(connection) else { return Some(incoming) };
        let (to, version) = (incoming.reply_to, incoming.api_version);
        if authenticator.phase.is_none()
            && let Some(session) = &mut authenticator.session
        {
            if matches!(*incoming.request, Request::SaslHandshake(_)) && session.can_reauthenticate(ctx.now) {
                session.last_reauth = Some(ctx.now);
                authenticator.phase = Some(Phase::Handshake { has_versions: true });
            } else if session.expires_at.is_some_and(|end| ctx.now > end) {
                let reason = format!(
                    "the SASL session of {} had expired without a re-authentication (connections.max.reauth.ms, \
                     or the lifetime of its credential)",
                    session.principal
                );
                ctx.report_removal(Removed::Connection(*connection), reason);
                ctx.close(to);
                return None;
            } else {
                *principal = session.principal.clone();
                return Some(incoming);
            }
        }
        let mut sasl = SaslContext { services, jwks: &self.jwks, ctx, to, connection: *connection, host };
        match (&mut authenticator.phase, &*incoming.request) {
            (Some(Phase::Handshake { has_versions }), Request::ApiVersions(request)) if !*has_versions => {
                *has_versions = validate(version, request).is_ok();
                return Some(incoming);
            }
            (Some(Phase::Handshake { .. }), Request::SaslHandshake(request)) => {
                authenticator.handle_handshake(&mut sasl, version, request);
            }
            (
                Some(Phase::Authenticate { .. } | Phase::ReauthBadMechanism { .. }),
                Request::SaslAuthenticate(request),
            ) => {
                authenticator.handle_token(&mut sasl, request);
            }
            (Some(Phase::Authenticate { .. }), request) => {
                let reason = format!(
                    "Unexpected Kafka request of type {} during SASL authentication.",
                    Api::of(klamm_wire::api::api_of(request).key).name
                );
                let rejection = Rejection::from_message(ErrorCode::IllegalSaslState, reason.clone());
                sasl.ctx.reject(to, &rejection);
                sasl.fail_authentication(error_response(request, version, &rejection), Some(reason));
            }
            (_, request) => sasl.close_immediately(format!(
                "Unexpected Kafka request of type {} during SASL handshake.",
                Api::of(klamm_wire::api::api_of(request).key).name
            )),
        }
        None
    }
}

/// The authentication state of one connection.
#[derive(Debug, Clone)]
struct SaslServerAuthenticator {
    /// The listener that accepted the connection.
    listener: StrBytes,
    /// `None` once the client is authenticated.
    phase: Option<Phase>,
    /// The most recently authenticated session.
    session: Option<Session>,
    /// The reason for which the latest OAUTHBEARER token was rejected.
    token_error: Option<String>,
}

/// The progress of an authentication.
#[derive(Debug, Clone)]
enum Phase {
    /// Waiting for SaslHandshake. The client may send one ApiVersions request first.
    Handshake { has_versions: bool },
    /// Exchanging tokens, which are raw after version 0 of SaslHandshake.
    Authenticate { mechanism: Mechanism, exchange: Box<Exchange>, raw: bool },
    /// The client is re-authenticating with a different mechanism, so its next token is rejected.
    ReauthBadMechanism { raw: bool },
}

/// An authenticated session.
#[derive(Debug, Clone)]
struct Session {
    principal: Principal,
    /// `None` if the client authenticated with a certificate.
    mechanism: Option<Mechanism>,
    /// The time by which the client must re-authenticate.
    expires_at: Option<Timestamp>,
    /// The start of the most recent re-authentication.
    last_reauth: Option<Timestamp>,
}

impl Session {
    /// Whether the client may re-authenticate now
    /// (`KafkaChannel.maybeBeginServerReauthentication`).
    fn can_reauthenticate(&self, now: Timestamp) -> bool {
        self.expires_at.is_some()
            && self.last_reauth.is_none_or(|final_message| now.since(final_message) >= MIN_REAUTH_INTERVAL)
    }
}

/// The context for handling one SASL request.
struct SaslContext<'a, 'b> {
    services: &'a BrokerServices,
    jwks: &'a SortedMap<StrBytes, StrBytes>,
    ctx: &'a mut Ctx<'b>,
    to: ReplyTo,
    connection: ConnectionId,
    /// The client's address.
    host: &'a StrBytes,
}

impl SaslContext<'_, '_> {
    /// Fails the authentication and closes the connection after
    /// `connection.failed.authentication.delay.ms`. `cause` is `None` if it was already reported.
    fn fail_authentication(&mut self, response: Option<Response>, cause: Option<String>) {
        let delay = self.services.config.get(broker::CONNECTION_FAILED_AUTHENTICATION_DELAY_MS);
        self.close(response, Duration::from_millis(delay.unsigned_abs().into()), cause);
    }

    /// Closes the connection immediately, without a response.
    fn close_immediately(&mut self, cause: String) {
        self.close(None, Duration::ZERO, Some(cause));
    }

    fn close(&mut self, response: Option<Response>, after: Duration, cause: Option<String>) {
        if let Some(cause) = &cause {
            self.trace(cause);
            self.report_close(cause);
        }
        self.ctx.effects.push(Effect::FailAuthentication { to: self.to, response, after, cause });
    }

    fn report_close(&mut self, cause: &str) {
        let reason = format!("it could not authenticate ({})", cause.trim_end_matches('.'));
        self.ctx.report_removal(Removed::Connection(self.connection), reason);
    }

    fn trace(&mut self, cause: &str) {
        self.ctx.trace(TraceKind::LoginRefused { host: self.host.clone(), cause: cause.to_owned() });
    }
}

impl SaslServerAuthenticator {
    /// Handles the SaslHandshake request, which selects the mechanism.
    fn handle_handshake(
        &mut self,
        sasl: &mut SaslContext<'_, '_>,
        version: i16,
        request: &SaslHandshakeRequest,
    ) {
        let enabled = Mechanism::enabled(&sasl.services.config, &self.listener);
        let names = enabled.iter().map(|mechanism| StrBytes::from_static_str(mechanism.name())).collect();
        let response = SaslHandshakeResponse::default().with_mechanisms(names);
        let Some(mechanism) = enabled.into_iter().find(|user| user.name() == &*request.mechanism) else {
            let requested: String = request.mechanism.chars().take(100).collect();
            let reason = format!(
                "the client requested {requested}, and sasl.enabled.mechanisms of listener {} has {}",
                self.listener,
                List(&response.mechanisms)
            );
            let error =
                sasl.ctx.reject(sasl.to, &Rejection::new(ErrorCode::UnsupportedSaslMechanism, reason));
            let response = response.with_error_code(error.code());
            let cause = format!("Unsupported SASL mechanism {requested}");
            return sasl.fail_authentication(Some(ResponseKind::SaslHandshake(response).into()), Some(cause));
        };
        let raw = version == 0;
        let mechanism_changed =
            self.session.as_ref().is_some_and(|session| session.mechanism != Some(mechanism));
        self.phase = Some(match mechanism_changed {
            true => Phase::ReauthBadMechanism { raw },
            false => Phase::Authenticate { mechanism, exchange: Box::new(Exchange::new(mechanism)), raw },
        });
        sasl.ctx.reply(sasl.to, ResponseKind::SaslHandshake(response));
    }

    /// Handles a SASL token from the client.
    fn handle_token(&mut self, sasl: &mut SaslContext<'_, '_>, request: &SaslAuthenticateRequest) {
        let Some(Phase::Authenticate { mechanism, exchange, raw }) = &mut self.phase else {
            // Kafka does not send a response either.
            return sasl.fail_authentication(
                None,
                Some("the client re-authenticated with a different SASL mechanism".to_owned()),
            );
        };
        let (mechanism, raw) = (*mechanism, *raw);
        let progress = exchange
            .outcome(sasl.services, &self.listener, sasl.jwks, sasl.ctx, sasl.connection, &request.auth_bytes)
            .and_then(|progress| self.check_principal(progress));
        match progress {
            Ok(Progress::Continue { challenge }) => {
                let response = SaslAuthenticateResponse::default().with_auth_bytes(challenge.into());
                sasl.ctx.reply(sasl.to, ResponseKind::SaslAuthenticate(response));
            }
            Ok(Progress::Rejected { message, cause, missing_key: unknown_key }) => {
                sasl.trace(&cause);
                self.token_error = Some(cause.clone());
                sasl.ctx.effects.push(Effect::TokenRejected { to: sasl.to, cause, unknown_key });
                let response =
                    SaslAuthenticateResponse::default().with_auth_bytes(message.into_bytes().into());
                sasl.ctx.reply(sasl.to, ResponseKind::SaslAuthenticate(response));
            }
            Ok(Progress::Done { user, final_message }) => {
                let lifetime = self.lifetime(sasl, mechanism, user.expires_at);
                if lifetime.is_some_and(|millis| millis > MAX_SESSION_LIFETIME_MS) {
                    return sasl.close_immediately(
                        "the token's lifetime exceeds Kafka's maximum session lifetime".to_owned(),
                    );
                }
                self.start_session(sasl, user.principal, mechanism, lifetime);
                let lifetime = lifetime.unwrap_or(0);
                let response = SaslAuthenticateResponse::default()
                    .with_auth_bytes(final_message.into())
                    .with_session_lifetime_ms(lifetime);
                sasl.ctx.reply(sasl.to, ResponseKind::SaslAuthenticate(response));
            }
            // In Kafka this is an I/O error, which closes the connection without a delay.
            Err(AuthenticationError::Private(cause)) if raw => sasl.close_immediately(cause),
            Err(AuthenticationError::Fatal(cause)) => sasl.close_immediately(cause),
            Err(error) => {
                let (message, cause) = match error {
                    AuthenticationError::Public(cause) | AuthenticationError::Fatal(cause) => {
                        (cause.clone(), Some(cause))
                    }
                    AuthenticationError::Acknowledged(message) => (message, None),
                    AuthenticationError::Private(cause) => {
                        (self.generic_error_message(mechanism), Some(cause))
                    }
                };
                let reason =
                    cause.clone().or_else(|| self.token_error.take()).unwrap_or_else(|| message.clone());
                if cause.is_none() {
                    sasl.report_close(&reason);
                }
                let error =
                    sasl.ctx.reject(sasl.to, &Rejection::new(ErrorCode::SaslAuthenticationFailed, reason));
                let response = SaslAuthenticateResponse::default()
                    .with_error_code(error.code())
                    .with_error_message(Some(message.into()));
                sasl.fail_authentication(
                    (!raw).then(|| ResponseKind::SaslAuthenticate(response).into()),
                    cause,
                );
            }
        }
    }

    /// Checks that re-authentication does not change the principal.
    fn check_principal(&self, progress: Progress) -> Result<Progress, AuthenticationError> {
        let (Progress::Done { user, .. }, Some(session)) = (&progress, &self.session) else {
            return Ok(progress);
        };
        let (before, now) = (&session.principal, &user.principal);
        if before == now {
            return Ok(progress);
        }
        Err(AuthenticationError::Public(format!(
            "Cannot change principals during re-authentication from {}.{}: {}.{}",
            before.kind, before.name, now.kind, now.name
        )))
    }

    /// Returns the generic authentication error, which does not reveal which users exist.
    fn generic_error_message(&self, mechanism: Mechanism) -> String {
        let prefix = if self.session.is_some() { "re-" } else { "" };
        let name = mechanism.name();
        format!(
            "Authentication failed during {prefix}authentication due to invalid credentials with SASL mechanism {name}"
        )
    }

    /// Returns the session lifetime in milliseconds for a credential that expires at `until`, or
    /// `None` for no limit (`SaslServerAuthenticator.ReauthInfo`).
    fn lifetime(
        &self,
        sasl: &SaslContext<'_, '_>,
        mechanism: Mechanism,
        until: Option<WallTime>,
    ) -> Option<i64> {
        let layers = sasl.services.config.layers();
        let max_reauth_ms =
            layers.get_for_listener(&self.listener, mechanism.name(), broker::CONNECTIONS_MAX_REAUTH_MS);
        let remaining_ms = until.map(|at| at.millis().saturating_sub(sasl.ctx.wall.millis()).max(0));
        (max_reauth_ms > 0).then_some(max_reauth_ms).into_iter().chain(remaining_ms).min()
    }

    /// Starts the session of a client that has authenticated.
    fn start_session(
        &mut self,
        sasl: &mut SaslContext<'_, '_>,
        principal: Principal,
        mechanism: Mechanism,
        lifetime: Option<i64>,
    ) {
        if sasl.ctx.tracing() {
            let principal = principal.clone();
            sasl.ctx.trace(TraceKind::ClientLoggedIn { principal, mechanism: mechanism.name() });
        }
        self.phase = None;
        self.session = Some(Session {
            principal,
            mechanism: Some(mechanism),
            expires_at: lifetime.map(|millis| match millis.unsigned_abs() {
                0 => Timestamp::ZERO,
                millis => sasl.ctx.now + Duration::from_millis(millis),
            }),
            last_reauth: self.session.as_ref().and_then(|session| session.last_reauth),
        });
    }
}
