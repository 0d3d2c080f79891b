//! Client-side SASL authentication, with the same requests as Kafka's clients
//! (`SaslClientAuthenticator`).
//!
//! An [`Authenticator`] does no I/O. The caller sends the requests that [`Authenticator::begin`]
//! and [`Authenticator::take`] return, and passes in the responses.

use std::fmt;
use std::time::Duration;

use klamm_common::Rng;
pub use klamm_common::sasl::Mechanism;
use klamm_common::sasl::{SaslClientExchange, nonce};
use klamm_common::scram::ITERATIONS;
use klamm_common::secrets::is_masked;
use klamm_wire::messages::{
    ResponseKind, SaslAuthenticateRequest, SaslAuthenticateResponse, SaslHandshakeRequest,
};
use klamm_wire::{ApiKey, ErrorCode, Request, Response, StrBytes};

/// A client's SASL credentials.
#[derive(Clone, PartialEq, Eq)]
pub struct Credentials {
    /// `sasl.mechanism`.
    pub mechanism: Mechanism,
    /// `sasl.username`.
    pub user: StrBytes,
    /// `sasl.password`.
    pub password: StrBytes,
    /// Whether the client re-authenticates before its session expires, as clients do since Kafka
    /// 2.2 (KIP-368).
    pub renews: bool,
}

/// Omits the password.
impl fmt::Debug for Credentials {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { mechanism, user, renews, password: _ } = self;
        f.debug_struct("Credentials")
            .field("mechanism", mechanism)
            .field("user", user)
            .field("renews", renews)
            .finish_non_exhaustive()
    }
}

/// A request with its API key and version.
pub type VersionedRequest = (ApiKey, i16, Request);

/// The next step of the authentication after a response.
#[derive(Debug)]
#[expect(clippy::large_enum_variant, reason = "the value is destructured immediately")]
pub enum Progress {
    /// The client must send this request.
    Ask(VersionedRequest),
    /// Authentication succeeded. Contains the session lifetime, or `None` if the session does not
    /// expire.
    Done(Option<Duration>),
    /// Authentication failed. The connection is no longer usable.
    Refused(ErrorCode),
}

/// Returns the time after which a client re-authenticates: 85% to 95% of the session lifetime, so
/// that clients do not all do it at the same time (`SaslClientAuthenticator.ReauthInfo`). The
/// second argument is a random number below 1000.
pub fn renew_after(lifetime: Duration, random: u64) -> Duration {
    lifetime.mul_f64(0.85 + random as f64 / 10_000.0)
}

/// The SASL authentication state of one connection.
#[derive(Debug, Clone)]
pub struct Authenticator {
    credentials: Credentials,
    nonce: String,
    /// `None` until the broker has accepted the mechanism.
    exchange: Option<SaslClientExchange>,
}

impl Authenticator {
    /// Starts authentication and returns the SaslHandshake request.
    pub fn begin(credentials: Credentials, rng: &mut Rng) -> (Self, VersionedRequest) {
        let mechanism = StrBytes::from_static_str(credentials.mechanism.name());
        let request = SaslHandshakeRequest::default().with_mechanism(mechanism);
        let authenticator = Self { credentials, nonce: nonce(rng), exchange: None };
        (authenticator, (ApiKey::SaslHandshake, 1, Request::SaslHandshake(request)))
    }

    /// Handles the response to the last request.
    pub fn take(&mut self, response: &Response) -> Progress {
        let Response::Other(kind) = response else { return failed() };
        match (&**kind, &mut self.exchange) {
            (ResponseKind::SaslHandshake(body), _) if body.error_code != 0 => rejected(body.error_code),
            (ResponseKind::SaslAuthenticate(body), _) if body.error_code != 0 => rejected(body.error_code),
            (ResponseKind::SaslHandshake(_), None) => self.send_initial_response(),
            (ResponseKind::SaslAuthenticate(body), Some(_))
                if is_masked(self.credentials.password.as_bytes()) && is_masked(&body.auth_bytes) =>
            {
                self.replay_scram(body)
            }
            (ResponseKind::SaslAuthenticate(body), Some(exchange)) => {
                match exchange.evaluate_challenge(&self.credentials.password, &body.auth_bytes) {
                    Ok(Some(token)) => authenticate_request(token),
                    Ok(None) => Progress::Done(lifetime(body)),
                    Err(_) => failed(),
                }
            }
            _ => failed(),
        }
    }

    /// Sends the mechanism's initial response, which for PLAIN is the only message.
    fn send_initial_response(&mut self) -> Progress {
        let Credentials { mechanism, user, password, .. } = &self.credentials;
        let (exchange, token) =
            SaslClientExchange::start(*mechanism, user, password, false, self.nonce.clone());
        self.exchange = Some(exchange);
        authenticate_request(token)
    }

    /// Continues a SCRAM exchange in a replay, where the password and the broker's messages are
    /// masked. The broker takes the outcome from the recording, so only the proof's size matters.
    fn replay_scram(&mut self, response: &SaslAuthenticateResponse) -> Progress {
        let nonce = std::mem::take(&mut self.nonce);
        let has_sent_proof = nonce.is_empty();
        let Some(exchange) = self.exchange.as_mut().filter(|_| !has_sent_proof) else {
            return Progress::Done(lifetime(response));
        };
        let challenge = format!("r={nonce}{nonce},s=,i={ITERATIONS}");
        match exchange.evaluate_challenge(&self.credentials.password, challenge.as_bytes()) {
            Ok(Some(proof)) => authenticate_request(proof),
            _ => failed(),
        }
    }

    /// Returns `true` if the client re-authenticates before its session expires.
    pub const fn renews(&self) -> bool {
        self.credentials.renews
    }
}

fn authenticate_request(token: Vec<u8>) -> Progress {
    let request = SaslAuthenticateRequest::default().with_auth_bytes(token.into());
    Progress::Ask((ApiKey::SaslAuthenticate, 2, Request::SaslAuthenticate(request)))
}

const fn failed() -> Progress {
    Progress::Refused(ErrorCode::SaslAuthenticationFailed)
}

fn rejected(code: i16) -> Progress {
    Progress::Refused(ErrorCode::from_code(code).unwrap_or(ErrorCode::UnknownServerError))
}

/// Returns the session lifetime, or `None` if the session lasts as long as the connection.
fn lifetime(body: &SaslAuthenticateResponse) -> Option<Duration> {
    u64::try_from(body.session_lifetime_ms).ok().filter(|millis| *millis > 0).map(Duration::from_millis)
}
