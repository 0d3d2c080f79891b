//! The client side of SASL authentication, without I/O (`SaslClientAuthenticator`).

use std::hash::{BuildHasher as _, RandomState};
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use klamm_node::sasl::Exchange;
use klamm_wire::api::{decode_response, encode_request};
use klamm_wire::messages::{
    ApiVersionsRequest, ApiVersionsResponse, ResponseKind, SaslAuthenticateRequest, SaslAuthenticateResponse,
    SaslHandshakeRequest, SaslHandshakeResponse,
};
use klamm_wire::{ApiKey, ErrorCode, Request, RequestHeader, StrBytes};

use crate::credentials::Credentials;

/// The first SaslHandshake version with which tokens are sent in SaslAuthenticate requests
/// (KIP-152).
const HANDSHAKE: i16 = 1;
/// The latest supported SaslAuthenticate version.
const AUTHENTICATE: i16 = 2;
/// Start of the correlation id range reserved for SASL requests, as in the Java client.
const FIRST_CORRELATION_ID: i32 = i32::MAX - 7;

/// The next step of a SASL exchange.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Turn {
    /// Send this size-prefixed frame and pass the response to `handle_response`.
    Send(Bytes),
    /// Authentication succeeded. Contains the session lifetime, or `None` if the session lasts as
    /// long as the connection.
    In(Option<Duration>),
}

/// The SASL state machine of one connection.
#[derive(Debug)]
pub struct Login {
    credentials: Arc<Credentials>,
    stage: Stage,
    /// The API and version of the last request.
    asked: (ApiKey, i16),
    correlation_id: i32,
    /// The negotiated SaslAuthenticate version.
    version: i16,
}

#[derive(Debug)]
enum Stage {
    /// Waiting for the ApiVersions response.
    Versions,
    /// Waiting for the SaslHandshake response.
    Handshake,
    Tokens(Exchange),
}

impl Login {
    /// Starts authentication on a new connection. Also returns the first frame to send.
    pub fn begin(credentials: Arc<Credentials>) -> (Self, Bytes) {
        let (stage, asked) = (Stage::Versions, (ApiKey::ApiVersions, 0));
        let mut login = Self { credentials, stage, asked, correlation_id: FIRST_CORRELATION_ID, version: 0 };
        // A broker would treat any other first frame as a GSSAPI token. Use version 0, because the
        // broker's versions are not known yet.
        let first = login.ask(ApiKey::ApiVersions, 0, Request::ApiVersions(ApiVersionsRequest::default()));
        (login, first)
    }

    /// Starts re-authentication on the same connection (KIP-368) and returns the frame to send.
    pub fn again(&mut self) -> Bytes {
        self.correlation_id = FIRST_CORRELATION_ID;
        self.shake_hands()
    }

    /// Handles the response to the last request. `response` has no size prefix.
    ///
    /// # Errors
    ///
    /// Returns a human-readable reason if authentication fails.
    pub fn take(&mut self, answer: Bytes) -> Result<Turn, String> {
        let (api, version) = self.asked;
        let (id, answer) = decode_response(api, version, answer).map_err(|error| error.to_string())?;
        if id != self.correlation_id {
            return Err("the response has an unexpected correlation id".to_owned());
        }
        match answer {
            ResponseKind::ApiVersions(answer) => self.choose_version(&answer).map(Turn::Send),
            ResponseKind::SaslHandshake(answer) => self.hello(&answer).map(Turn::Send),
            ResponseKind::SaslAuthenticate(answer) => self.go_on(&answer),
            _ => Err("the response has an unexpected type".to_owned()),
        }
    }

    fn choose_version(&mut self, answer: &ApiVersionsResponse) -> Result<Bytes, String> {
        let max = |api: ApiKey| {
            let served = answer.api_keys.iter().find(|served| served.api_key == api as i16);
            served.map(|served| served.max_version)
        };
        match (max(ApiKey::SaslHandshake), max(ApiKey::SaslAuthenticate)) {
            (Some(HANDSHAKE..), Some(version)) => {
                self.version = version.min(AUTHENTICATE);
                Ok(self.shake_hands())
            }
            _ => Err("the broker is older than Kafka 1.0, which klamm requires for SASL".to_owned()),
        }
    }

    fn shake_hands(&mut self) -> Bytes {
        self.stage = Stage::Handshake;
        let mechanism = StrBytes::from_static_str(self.credentials.mechanism.name());
        let request = SaslHandshakeRequest::default().with_mechanism(mechanism);
        self.ask(ApiKey::SaslHandshake, HANDSHAKE, Request::SaslHandshake(request))
    }

    /// Handles the SaslHandshake response and returns the request with the initial token.
    fn hello(&mut self, answer: &SaslHandshakeResponse) -> Result<Bytes, String> {
        let mechanism = self.credentials.mechanism;
        match ErrorCode::from_code(answer.error_code) {
            Some(ErrorCode::None) => {}
            Some(ErrorCode::UnsupportedSaslMechanism) => {
                let enabled = names(answer);
                return Err(format!(
                    "{} is not enabled on this listener: set sasl.mechanism to {enabled}",
                    mechanism.name()
                ));
            }
            Some(ErrorCode::IllegalSaslState) => return Err(NO_LOGIN.to_owned()),
            other => return Err(other.map_or_else(|| answer.error_code.to_string(), |code| code.to_string())),
        }
        let Credentials { user, password, is_token, .. } = &*self.credentials;
        let (exchange, token) = Exchange::begin(mechanism, user, password, *is_token, random_text());
        self.stage = Stage::Tokens(exchange);
        Ok(self.send(token))
    }

    fn go_on(&mut self, answer: &SaslAuthenticateResponse) -> Result<Turn, String> {
        if answer.error_code != 0 {
            let code = ErrorCode::from_code(answer.error_code);
            let code = code.map_or_else(|| answer.error_code.to_string(), |code| code.to_string());
            return Err(answer.error_message.as_ref().map_or(code, ToString::to_string));
        }
        if let Stage::Tokens(exchange) = &mut self.stage
            && let Some(token) = exchange.answer(&self.credentials.password, &answer.auth_bytes)?
        {
            return Ok(Turn::Send(self.send(token)));
        }
        let lifetime = u64::try_from(answer.session_lifetime_ms).ok().filter(|millis| *millis > 0);
        Ok(Turn::In(lifetime.map(Duration::from_millis)))
    }

    fn send(&mut self, token: Vec<u8>) -> Bytes {
        let request = SaslAuthenticateRequest::default().with_auth_bytes(token.into());
        self.ask(ApiKey::SaslAuthenticate, self.version, Request::SaslAuthenticate(request))
    }

    fn ask(&mut self, api: ApiKey, version: i16, request: Request) -> Bytes {
        self.asked = (api, version);
        self.correlation_id = self.correlation_id.checked_add(1).unwrap_or(FIRST_CORRELATION_ID);
        ask(api, version, self.correlation_id, &request)
    }
}

/// Returns a random nonce. Each `RandomState` has a different key, seeded by the operating system.
fn random_text() -> String {
    let random = || RandomState::new().hash_one("klamm");
    format!("{:016x}{:016x}", random(), random())
}

/// The error for a listener that does not use SASL.
pub(crate) const NO_LOGIN: &str = "the listener does not use SASL: change security.protocol from \
     SASL_PLAINTEXT to PLAINTEXT, or from SASL_SSL to SSL";

/// A probe for the SASL mechanisms that a listener has enabled.
pub(crate) struct Question;

impl Question {
    pub(crate) fn ask() -> Bytes {
        let request = SaslHandshakeRequest::default().with_mechanism(StrBytes::from_static_str("PLAIN"));
        ask(ApiKey::SaslHandshake, HANDSHAKE, FIRST_CORRELATION_ID, &Request::SaslHandshake(request))
    }

    /// Returns the mechanisms listed in the response, or `None` if the listener does not use SASL.
    pub(crate) fn take(answer: Bytes) -> Option<String> {
        match decode_response(ApiKey::SaslHandshake, HANDSHAKE, answer) {
            Ok((FIRST_CORRELATION_ID, ResponseKind::SaslHandshake(answer))) => {
                Some(names(&answer)).filter(|names| !names.is_empty())
            }
            _ => None,
        }
    }
}

fn ask(api_key: ApiKey, api_version: i16, correlation_id: i32, request: &Request) -> Bytes {
    let client_id = Some(StrBytes::from_static_str("klamm"));
    let header = RequestHeader { api_key, api_version, correlation_id, client_id };
    encode_request(&header, request).expect("a SASL request is small enough to encode")
}

fn names(answer: &SaslHandshakeResponse) -> String {
    let names: Vec<&str> = answer.mechanisms.iter().map(|name| &**name).collect();
    match &names[..] {
        [] => String::new(),
        [one] => (*one).to_owned(),
        [most @ .., last] => format!("{} or {last}", most.join(", ")),
    }
}
