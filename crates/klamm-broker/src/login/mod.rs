//! Client authentication on SASL listeners (`SaslServerAuthenticator`).
//!
//! A client may send ApiVersions, then selects a mechanism and exchanges that mechanism's tokens
//! until authentication succeeds or fails. Any other request before then closes the connection.

mod exchange;
#[cfg(feature = "oauth")]
mod oauth;
mod plain;
mod scram;

use std::time::Duration;

use klamm_metadata::answers::api_versions::is_valid;
use klamm_node::config::{PrincipalRules, SSL_PRINCIPAL_MAPPING_RULES, broker};
use klamm_node::{
    ConnectionId, Ctx, Effect, Incoming, Origin, Principal, ReplyTo, Timestamp, TraceKind, WallTime,
};
use klamm_sorted::SortedMap;
use klamm_wire::error_response::error_response;
use klamm_wire::messages::{
    ResponseKind, SaslAuthenticateRequest, SaslAuthenticateResponse, SaslHandshakeRequest,
    SaslHandshakeResponse,
};
use klamm_wire::{Api, ApiError, ErrorCode, Request, Response, StrBytes};

use self::exchange::{Exchange, Mechanism, Progress, Refusal};
#[cfg(feature = "oauth")]
pub use self::oauth::signing_keys;
use crate::base::Base;

/// The minimum interval between re-authentications (`KafkaChannel`).
const BETWEEN_LOGINS: Duration = Duration::from_secs(1);
/// The maximum session lifetime in milliseconds: the largest value that fits a Java `long` when
/// converted to nanoseconds.
const LONGEST: i64 = i64::MAX / 1_000_000;

/// The SASL state of a connection, which determines what the client sends next.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum LoginStage {
    /// The client sends SaslHandshake and SaslAuthenticate requests.
    Requests,
    /// The client sends a raw SASL token, because it used version 0 of SaslHandshake.
    Token,
    /// The client may send any request: it is authenticated, or does not need to be.
    Over,
}

/// The authentication state of all connections that use SASL or a client certificate.
#[derive(Debug, Clone, Default)]
pub(crate) struct Logins {
    clients: SortedMap<ConnectionId, Login>,
    /// JSON Web Key Sets (JWKS) for verifying OAuth tokens, keyed by URL.
    keys: SortedMap<StrBytes, StrBytes>,
}

impl Logins {
    /// Creates the state with these key sets and no connections.
    pub(crate) fn of(keys: SortedMap<StrBytes, StrBytes>) -> Self {
        Self { clients: SortedMap::new(), keys }
    }

    /// Sets the JWKS for `url`.
    pub(crate) fn set_keys(&mut self, url: StrBytes, keys: StrBytes) {
        self.keys.insert(url, keys);
    }

    /// Registers a connection that must authenticate with the mechanisms of `listener`.
    pub(crate) fn expect(&mut self, connection: ConnectionId, listener: StrBytes) {
        let stage = Some(Stage::Greeting { has_versions: false });
        self.clients.insert(connection, Login { listener, stage, session: None });
    }

    /// Authenticates a client by its TLS certificate, on a listener without SASL
    /// (`DefaultKafkaPrincipalBuilder`).
    pub(crate) fn take_certificate(
        &mut self,
        base: &Base,
        connection: ConnectionId,
        listener: &str,
        name: &str,
    ) -> Result<Principal, String> {
        let rules = base.config.layers().get_for(listener, "", SSL_PRINCIPAL_MAPPING_RULES);
        let name = PrincipalRules::read(&rules).map_err(|error| error.to_string())?.apply(name)?;
        let principal = Principal::user(StrBytes::from(name));
        let session =
            Session { principal: principal.clone(), mechanism: None, ends: None, began_again: None };
        let known = Login { listener: listener.to_owned().into(), stage: None, session: Some(session) };
        self.clients.insert(connection, known);
        Ok(principal)
    }

    /// Discards the state of a closed connection.
    pub(crate) fn drop_connection(&mut self, connection: ConnectionId) {
        self.clients.remove(&connection);
    }

    /// Returns the authenticated principal of a request's connection, or the anonymous principal.
    pub(crate) fn principal(&self, asker: ReplyTo) -> Principal {
        let ReplyTo::Client { connection, .. } = asker else { return Principal::ANONYMOUS };
        let session = self.clients.get(&connection).and_then(|login| login.session.as_ref());
        session.map_or(Principal::ANONYMOUS, |session| session.principal.clone())
    }

    /// Returns the connection's SASL state.
    pub(crate) fn stage(&self, connection: ConnectionId) -> LoginStage {
        match self.clients.get(&connection).and_then(|login| login.stage.as_ref()) {
            None => LoginStage::Over,
            Some(Stage::Tokens { bare: true, .. } | Stage::OtherMechanism { bare: true }) => {
                LoginStage::Token
            }
            Some(_) => LoginStage::Requests,
        }
    }

    /// Handles SASL requests, and returns any other permitted request with its principal set.
    pub(crate) fn pass(
        &mut self,
        base: &Base,
        ctx: &mut Ctx<'_>,
        mut incoming: Incoming,
    ) -> Option<Incoming> {
        let Origin::Client { connection, host, principal, .. } = &mut incoming.origin else {
            return Some(incoming);
        };
        let Some(login) = self.clients.get_mut(connection) else { return Some(incoming) };
        let (to, version) = (incoming.reply_to, incoming.api_version);
        if login.stage.is_none()
            && let Some(session) = &mut login.session
        {
            if matches!(*incoming.request, Request::SaslHandshake(_)) && session.can_begin_again(ctx.now) {
                session.began_again = Some(ctx.now);
                login.stage = Some(Stage::Greeting { has_versions: true });
            } else if session.ends.is_some_and(|end| ctx.now > end) {
                ctx.close(to);
                return None;
            } else {
                *principal = session.principal.clone();
                return Some(incoming);
            }
        }
        let mut step = Step { base, keys: &self.keys, ctx, to, host };
        match (&mut login.stage, &*incoming.request) {
            (Some(Stage::Greeting { has_versions }), Request::ApiVersions(request)) if !*has_versions => {
                *has_versions = is_valid(version, request);
                return Some(incoming);
            }
            (Some(Stage::Greeting { .. }), Request::SaslHandshake(request)) => {
                login.choose(&mut step, version, request);
            }
            (
                Some(Stage::Tokens { .. } | Stage::OtherMechanism { .. }),
                Request::SaslAuthenticate(request),
            ) => {
                login.take(&mut step, request);
            }
            (Some(Stage::Tokens { .. }), request) => {
                let why = format!(
                    "Unexpected Kafka request of type {} during SASL authentication.",
                    Api::of(klamm_wire::api::api_of(request).key).name
                );
                let error = ApiError::new(ErrorCode::IllegalSaslState, why.clone());
                step.refuse(error_response(request, version, error), Some(why));
            }
            (_, request) => step.turn_away(format!(
                "Unexpected Kafka request of type {} during SASL handshake.",
                Api::of(klamm_wire::api::api_of(request).key).name
            )),
        }
        None
    }
}

/// The authentication state of one connection.
#[derive(Debug, Clone)]
struct Login {
    /// The listener that accepted the connection.
    listener: StrBytes,
    /// `None` once the client is authenticated.
    stage: Option<Stage>,
    /// The most recently authenticated session.
    session: Option<Session>,
}

/// The progress of an authentication.
#[derive(Debug, Clone)]
enum Stage {
    /// Waiting for SaslHandshake. The client may send one ApiVersions request first.
    Greeting { has_versions: bool },
    /// Exchanging tokens, which are raw after version 0 of SaslHandshake.
    Tokens { mechanism: Mechanism, exchange: Box<Exchange>, bare: bool },
    /// The client is re-authenticating with a different mechanism, so its next token is rejected.
    OtherMechanism { bare: bool },
}

/// An authenticated session.
#[derive(Debug, Clone)]
struct Session {
    principal: Principal,
    /// `None` if the client authenticated with a certificate.
    mechanism: Option<Mechanism>,
    /// The time by which the client must re-authenticate.
    ends: Option<Timestamp>,
    /// The start of the most recent re-authentication.
    began_again: Option<Timestamp>,
}

impl Session {
    /// Whether the client may re-authenticate now
    /// (`KafkaChannel.maybeBeginServerReauthentication`).
    fn can_begin_again(&self, now: Timestamp) -> bool {
        self.ends.is_some() && self.began_again.is_none_or(|last| now.since(last) >= BETWEEN_LOGINS)
    }
}

/// The context for handling one SASL request.
struct Step<'a, 'b> {
    base: &'a Base,
    keys: &'a SortedMap<StrBytes, StrBytes>,
    ctx: &'a mut Ctx<'b>,
    to: ReplyTo,
    /// The client's address.
    host: &'a StrBytes,
}

impl Step<'_, '_> {
    /// Fails the authentication and closes the connection after
    /// `connection.failed.authentication.delay.ms`. `cause` is `None` if it was already reported.
    fn refuse(&mut self, response: Option<Response>, cause: Option<String>) {
        let delay = self.base.config.get(broker::CONNECTION_FAILED_AUTHENTICATION_DELAY_MS);
        self.end(response, Duration::from_millis(delay.unsigned_abs().into()), cause);
    }

    /// Closes the connection immediately, without a response.
    fn turn_away(&mut self, cause: String) {
        self.end(None, Duration::ZERO, Some(cause));
    }

    fn end(&mut self, response: Option<Response>, after: Duration, cause: Option<String>) {
        if let Some(cause) = &cause {
            self.trace(cause);
        }
        self.ctx.effects.push(Effect::Refuse { to: self.to, response, after, cause });
    }

    fn trace(&mut self, cause: &str) {
        self.ctx.trace(TraceKind::LoginRefused { host: self.host.clone(), cause: cause.to_owned() });
    }
}

impl Login {
    /// Handles the SaslHandshake request, which selects the mechanism.
    fn choose(&mut self, step: &mut Step<'_, '_>, version: i16, request: &SaslHandshakeRequest) {
        let enabled = Mechanism::enabled(&step.base.config, &self.listener);
        let names = enabled.iter().map(|mechanism| StrBytes::from_static_str(mechanism.name())).collect();
        let response = SaslHandshakeResponse::default().with_mechanisms(names);
        let Some(mechanism) = enabled.into_iter().find(|known| known.name() == &*request.mechanism) else {
            let response = response.with_error_code(ErrorCode::UnsupportedSaslMechanism.code());
            let named: String = request.mechanism.chars().take(100).collect();
            let cause = format!("Unsupported SASL mechanism {named}");
            return step.refuse(Some(ResponseKind::SaslHandshake(response).into()), Some(cause));
        };
        let bare = version == 0;
        let is_other = self.session.as_ref().is_some_and(|session| session.mechanism != Some(mechanism));
        self.stage = Some(match is_other {
            true => Stage::OtherMechanism { bare },
            false => Stage::Tokens { mechanism, exchange: Box::new(Exchange::begin(mechanism)), bare },
        });
        step.ctx.reply(step.to, ResponseKind::SaslHandshake(response));
    }

    /// Handles a SASL token from the client.
    fn take(&mut self, step: &mut Step<'_, '_>, request: &SaslAuthenticateRequest) {
        let Some(Stage::Tokens { mechanism, exchange, bare }) = &mut self.stage else {
            // Kafka does not send a response either.
            return step.refuse(None, Some("it logs in again with another SASL mechanism".to_owned()));
        };
        let (mechanism, bare) = (*mechanism, *bare);
        let progress = exchange
            .take(step.base, &self.listener, step.keys, step.ctx, &request.auth_bytes)
            .and_then(|progress| self.check_principal(progress));
        match progress {
            Ok(Progress::Goes { on }) => {
                let response = SaslAuthenticateResponse::default().with_auth_bytes(on.into());
                step.ctx.reply(step.to, ResponseKind::SaslAuthenticate(response));
            }
            Ok(Progress::Refused { told, cause, missing }) => {
                step.trace(&cause);
                step.ctx.effects.push(Effect::TokenRefused { to: step.to, cause, missing });
                let response = SaslAuthenticateResponse::default().with_auth_bytes(told.into_bytes().into());
                step.ctx.reply(step.to, ResponseKind::SaslAuthenticate(response));
            }
            Ok(Progress::Done { known, last }) => {
                let lifetime = self.lifetime(step, mechanism, known.until);
                if lifetime.is_some_and(|millis| millis > LONGEST) {
                    return step.turn_away("its token is good for longer than Kafka can count".to_owned());
                }
                self.begin_session(step, known.principal, mechanism, lifetime);
                let lifetime = lifetime.unwrap_or(0);
                let response = SaslAuthenticateResponse::default()
                    .with_auth_bytes(last.into())
                    .with_session_lifetime_ms(lifetime);
                step.ctx.reply(step.to, ResponseKind::SaslAuthenticate(response));
            }
            // In Kafka this is an I/O error, which closes the connection without a delay.
            Err(Refusal::Kept(cause)) if bare => step.turn_away(cause),
            Err(Refusal::Unheard(cause)) => step.turn_away(cause),
            Err(refusal) => {
                let (told, cause) = match refusal {
                    Refusal::Told(cause) | Refusal::Unheard(cause) => (cause.clone(), Some(cause)),
                    Refusal::Confirmed(told) => (told, None),
                    Refusal::Kept(cause) => (self.vaguely(mechanism), Some(cause)),
                };
                let response = SaslAuthenticateResponse::default()
                    .with_error_code(ErrorCode::SaslAuthenticationFailed.code())
                    .with_error_message(Some(told.into()));
                step.refuse((!bare).then(|| ResponseKind::SaslAuthenticate(response).into()), cause);
            }
        }
    }

    /// Checks that re-authentication does not change the principal.
    fn check_principal(&self, progress: Progress) -> Result<Progress, Refusal> {
        let (Progress::Done { known, .. }, Some(session)) = (&progress, &self.session) else {
            return Ok(progress);
        };
        let (before, now) = (&session.principal, &known.principal);
        if before == now {
            return Ok(progress);
        }
        Err(Refusal::Told(format!(
            "Cannot change principals during re-authentication from {}.{}: {}.{}",
            before.kind, before.name, now.kind, now.name
        )))
    }

    /// Returns the generic authentication error, which does not reveal which users exist.
    fn vaguely(&self, mechanism: Mechanism) -> String {
        let again = if self.session.is_some() { "re-" } else { "" };
        let name = mechanism.name();
        format!(
            "Authentication failed during {again}authentication due to invalid credentials with SASL mechanism {name}"
        )
    }

    /// Returns the session lifetime in milliseconds for a credential that expires at `until`, or
    /// `None` for no limit (`SaslServerAuthenticator.ReauthInfo`).
    fn lifetime(&self, step: &Step<'_, '_>, mechanism: Mechanism, until: Option<WallTime>) -> Option<i64> {
        let layers = step.base.config.layers();
        let most = layers.get_for(&self.listener, mechanism.name(), broker::CONNECTIONS_MAX_REAUTH_MS);
        let left = until.map(|at| at.millis().saturating_sub(step.ctx.wall.millis()).max(0));
        (most > 0).then_some(most).into_iter().chain(left).min()
    }

    /// Starts the session of a client that has authenticated.
    fn begin_session(
        &mut self,
        step: &mut Step<'_, '_>,
        principal: Principal,
        mechanism: Mechanism,
        lifetime: Option<i64>,
    ) {
        if step.ctx.tracing() {
            let principal = principal.clone();
            step.ctx.trace(TraceKind::ClientLoggedIn { principal, mechanism: mechanism.name() });
        }
        self.stage = None;
        self.session = Some(Session {
            principal,
            mechanism: Some(mechanism),
            ends: lifetime.map(|millis| match millis.unsigned_abs() {
                0 => Timestamp::ZERO,
                millis => step.ctx.now + Duration::from_millis(millis),
            }),
            began_again: self.session.as_ref().and_then(|session| session.began_again),
        });
    }
}
