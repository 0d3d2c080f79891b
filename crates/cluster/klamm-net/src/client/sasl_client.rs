//! The client side of SASL authentication, without I/O (`SaslClientAuthenticator`).

use std::hash::{BuildHasher as _, RandomState};
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use klamm_common::sasl::SaslClientExchange;
use klamm_wire::api::{decode_response, encode_request};
use klamm_wire::messages::{
    ApiVersionsRequest, ApiVersionsResponse, ResponseKind, SaslAuthenticateRequest, SaslAuthenticateResponse,
    SaslHandshakeRequest, SaslHandshakeResponse,
};
use klamm_wire::{ApiKey, ErrorCode, Request, RequestHeader, StrBytes};

use crate::client::credentials::{Credentials, Password, Secret};

/// The first SaslHandshake version with which tokens are sent in SaslAuthenticate requests
/// (KIP-152).
const HANDSHAKE_VERSION: i16 = 1;
/// The latest supported SaslAuthenticate version.
const MAX_AUTHENTICATE_VERSION: i16 = 2;
/// Start of the correlation id range reserved for SASL requests, as in the Java client.
const FIRST_CORRELATION_ID: i32 = i32::MAX - 7;

/// The next step of a SASL exchange.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum SaslStep {
    /// Send this size-prefixed frame and pass the response to `handle_response`.
    Send(Bytes),
    /// Authentication succeeded. Contains the session lifetime, or `None` if the session lasts as
    /// long as the connection.
    Authenticated(Option<Duration>),
}

/// The SASL state machine of one connection.
#[derive(Debug)]
pub struct SaslClientAuthenticator {
    credentials: Arc<Credentials>,
    state: SaslState,
    /// The API and version of the last request.
    last_request: (ApiKey, i16),
    correlation_id: i32,
    /// The negotiated SaslAuthenticate version.
    version: i16,
}

#[derive(Debug)]
enum SaslState {
    /// Waiting for the ApiVersions response.
    Versions,
    /// Waiting for the SaslHandshake response.
    Handshake,
    Tokens(SaslClientExchange),
    /// Waiting for the broker to validate an OAuth token.
    Bearer,
}

impl SaslClientAuthenticator {
    /// Starts authentication on a new connection. Also returns the first frame to send.
    pub fn start(credentials: Arc<Credentials>) -> (Self, Bytes) {
        let (state, last_request) = (SaslState::Versions, (ApiKey::ApiVersions, 0));
        let mut authenticator =
            Self { credentials, state, last_request, correlation_id: FIRST_CORRELATION_ID, version: 0 };
        // A broker would treat any other first frame as a GSSAPI token. Use version 0, because the
        // broker's versions are not known yet.
        let first =
            authenticator.encode(ApiKey::ApiVersions, 0, Request::ApiVersions(ApiVersionsRequest::default()));
        (authenticator, first)
    }

    /// Starts re-authentication on the same connection (KIP-368) and returns the frame to send.
    pub fn reauthenticate(&mut self) -> Bytes {
        self.correlation_id = FIRST_CORRELATION_ID;
        self.handshake_request()
    }

    /// Handles the response to the last request. `response` has no size prefix.
    ///
    /// # Errors
    ///
    /// Returns a human-readable reason if authentication fails.
    pub fn handle_response(&mut self, response: Bytes) -> Result<SaslStep, String> {
        let (api, version) = self.last_request;
        let (id, response) = decode_response(api, version, response).map_err(|error| error.to_string())?;
        if id != self.correlation_id {
            return Err("the response has an unexpected correlation id".to_owned());
        }
        match response {
            ResponseKind::ApiVersions(response) => self.choose_version(&response).map(SaslStep::Send),
            ResponseKind::SaslHandshake(response) => {
                self.handle_handshake_response(&response).map(SaslStep::Send)
            }
            ResponseKind::SaslAuthenticate(response) => self.handle_authenticate_response(&response),
            _ => Err("the response has an unexpected type".to_owned()),
        }
    }

    fn choose_version(&mut self, response: &ApiVersionsResponse) -> Result<Bytes, String> {
        let max = |api: ApiKey| {
            let supported = response.api_keys.iter().find(|supported| supported.api_key == api as i16);
            supported.map(|supported| supported.max_version)
        };
        match (max(ApiKey::SaslHandshake), max(ApiKey::SaslAuthenticate)) {
            (Some(HANDSHAKE_VERSION..), Some(version)) => {
                self.version = version.min(MAX_AUTHENTICATE_VERSION);
                Ok(self.handshake_request())
            }
            _ => Err("the broker is older than Kafka 1.0, which klamm requires for SASL".to_owned()),
        }
    }

    fn handshake_request(&mut self) -> Bytes {
        self.state = SaslState::Handshake;
        let mechanism = StrBytes::from_static_str(self.credentials.mechanism());
        let request = SaslHandshakeRequest::default().with_mechanism(mechanism);
        self.encode(ApiKey::SaslHandshake, HANDSHAKE_VERSION, Request::SaslHandshake(request))
    }

    /// Handles the SaslHandshake response and returns the request with the initial token.
    fn handle_handshake_response(&mut self, response: &SaslHandshakeResponse) -> Result<Bytes, String> {
        let mechanism = self.credentials.mechanism();
        match ErrorCode::from_code(response.error_code) {
            Some(ErrorCode::None) => {}
            Some(ErrorCode::UnsupportedSaslMechanism) => {
                let enabled = names(response);
                return Err(format!(
                    "{mechanism} is not enabled on this listener: set sasl.mechanism to {enabled}"
                ));
            }
            Some(ErrorCode::IllegalSaslState) => return Err(SASL_NOT_ENABLED.to_owned()),
            other => {
                return Err(other.map_or_else(|| response.error_code.to_string(), |code| code.to_string()));
            }
        }
        let token = match &self.credentials.0 {
            Secret::Password(Password { mechanism, user, password, is_token }) => {
                let (exchange, token) =
                    SaslClientExchange::start(*mechanism, user, password, *is_token, random_nonce());
                self.state = SaslState::Tokens(exchange);
                token
            }
            Secret::OAuth(login) => {
                self.state = SaslState::Bearer;
                login.initial_response()?
            }
        };
        Ok(self.authenticate_request(token))
    }

    fn handle_authenticate_response(
        &mut self,
        response: &SaslAuthenticateResponse,
    ) -> Result<SaslStep, String> {
        if response.error_code != 0 {
            let code = ErrorCode::from_code(response.error_code);
            let code = code.map_or_else(|| response.error_code.to_string(), |code| code.to_string());
            return Err(response.error_message.as_ref().map_or(code, ToString::to_string));
        }
        // The challenge to a bearer token is the reason for rejecting it.
        if matches!(self.state, SaslState::Bearer) && !response.auth_bytes.is_empty() {
            return Err(format!(
                "the broker rejected the token: {}",
                String::from_utf8_lossy(&response.auth_bytes)
            ));
        }
        if let SaslState::Tokens(exchange) = &mut self.state
            && let Secret::Password(Password { password, .. }) = &self.credentials.0
            && let Some(token) = exchange.evaluate_challenge(password, &response.auth_bytes)?
        {
            return Ok(SaslStep::Send(self.authenticate_request(token)));
        }
        let lifetime = u64::try_from(response.session_lifetime_ms).ok().filter(|millis| *millis > 0);
        Ok(SaslStep::Authenticated(lifetime.map(Duration::from_millis)))
    }

    fn authenticate_request(&mut self, token: Vec<u8>) -> Bytes {
        let request = SaslAuthenticateRequest::default().with_auth_bytes(token.into());
        self.encode(ApiKey::SaslAuthenticate, self.version, Request::SaslAuthenticate(request))
    }

    fn encode(&mut self, api: ApiKey, version: i16, request: Request) -> Bytes {
        self.last_request = (api, version);
        self.correlation_id = self.correlation_id.checked_add(1).unwrap_or(FIRST_CORRELATION_ID);
        encode(api, version, self.correlation_id, &request)
    }
}

/// Returns a random nonce. Each `RandomState` has a different key, seeded by the operating system.
fn random_nonce() -> String {
    let random = || RandomState::new().hash_one("klamm");
    format!("{:016x}{:016x}", random(), random())
}

/// The error for a listener that does not use SASL.
pub(crate) const SASL_NOT_ENABLED: &str = "the listener does not use SASL: change security.protocol from \
     SASL_PLAINTEXT to PLAINTEXT, or from SASL_SSL to SSL";

/// A probe for the SASL mechanisms that a listener has enabled.
pub(crate) struct MechanismProbe;

impl MechanismProbe {
    pub(crate) fn request() -> Bytes {
        let request = SaslHandshakeRequest::default().with_mechanism(StrBytes::from_static_str("PLAIN"));
        encode(
            ApiKey::SaslHandshake,
            HANDSHAKE_VERSION,
            FIRST_CORRELATION_ID,
            &Request::SaslHandshake(request),
        )
    }

    /// Returns the mechanisms listed in the response, or `None` if the listener does not use SASL.
    pub(crate) fn parse_response(response: Bytes) -> Option<String> {
        match decode_response(ApiKey::SaslHandshake, HANDSHAKE_VERSION, response) {
            Ok((FIRST_CORRELATION_ID, ResponseKind::SaslHandshake(response))) => {
                Some(names(&response)).filter(|names| !names.is_empty())
            }
            _ => None,
        }
    }
}

fn encode(api_key: ApiKey, api_version: i16, correlation_id: i32, request: &Request) -> Bytes {
    let client_id = Some(StrBytes::from_static_str("klamm"));
    let header = RequestHeader { api_key, api_version, correlation_id, client_id };
    encode_request(&header, request).expect("a SASL request is small enough to encode")
}

fn names(response: &SaslHandshakeResponse) -> String {
    let names: Vec<&str> = response.mechanisms.iter().map(|name| &**name).collect();
    match &names[..] {
        [] => String::new(),
        [one] => (*one).to_owned(),
        [most @ .., last] => format!("{} or {last}", most.join(", ")),
    }
}
