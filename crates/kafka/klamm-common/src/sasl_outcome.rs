//! The outcome of a SASL token. A recording has these outcomes instead of the tokens and the
//! credentials that they are checked against.

use klamm_wire::StrBytes;

use crate::secrets::MASK;
use crate::{ConnectionId, Principal, WallTime};

/// The result of evaluating a client token.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Progress {
    /// The exchange continues with this challenge.
    Continue { challenge: Vec<u8> },
    /// The token is rejected with an error challenge. The client must acknowledge it or send
    /// another token.
    Rejected {
        message: String,
        cause: String,
        /// The JWKS URL and key ID, if the token's signing key is unknown.
        missing_key: Option<(StrBytes, StrBytes)>,
    },
    /// The client is authenticated, and receives this final message.
    Done { user: AuthenticatedUser, final_message: Vec<u8> },
}

/// The identity that a client has proved.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct AuthenticatedUser {
    pub principal: Principal,
    /// The expiry time of the credential, or `None` if it does not expire.
    pub expires_at: Option<WallTime>,
}

impl AuthenticatedUser {
    /// Returns a password-authenticated user.
    pub fn user(name: &str) -> Self {
        Self { principal: Principal::user(name.to_owned().into()), expires_at: None }
    }
}

/// The reason that authentication failed.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum AuthenticationError {
    /// The message is sent to the client.
    Public(String),
    /// The message is not sent to the client, because it could reveal which users exist.
    Private(String),
    /// The client acknowledged [`Progress::Rejected`], and is sent the same error again.
    Acknowledged(String),
    /// The connection closes immediately without a response, because Kafka throws an unexpected
    /// exception here.
    Fatal(String),
}

/// What a broker concluded from one token. The broker's own SCRAM messages are masked.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct SaslOutcome {
    pub connection: ConnectionId,
    /// The number of nonces that the broker took from its random number generator.
    pub nonces: u8,
    pub result: Result<Progress, AuthenticationError>,
}

/// The outcomes on their way into a recording, or out of one.
#[derive(Debug, Clone, Default)]
pub struct SaslOutcomes {
    /// The outcomes that have yet to be recorded. `None` until the first [`Self::take_evaluated`].
    evaluated: Option<Vec<SaslOutcome>>,
    /// The recorded outcomes of the tokens that the brokers handle next, in order.
    replayed: Vec<SaslOutcome>,
}

impl SaslOutcomes {
    /// Keeps the outcome of a token for the recording, if there is one.
    pub fn push_evaluated(
        &mut self,
        connection: ConnectionId,
        nonces: u8,
        result: &Result<Progress, AuthenticationError>,
    ) {
        let Some(evaluated) = &mut self.evaluated else { return };
        let mut result = result.clone();
        match &mut result {
            Ok(Progress::Continue { challenge: message } | Progress::Done { final_message: message, .. }) => {
                message.fill(MASK);
            }
            Ok(Progress::Rejected { missing_key: Some((url, _)), .. }) => {
                *url = crate::secrets::mask_within(url).into();
            }
            _ => {}
        }
        evaluated.push(SaslOutcome { connection, nonces, result });
    }

    /// Returns the outcomes since the last call. The first call starts collecting them.
    pub fn take_evaluated(&mut self) -> Vec<SaslOutcome> {
        self.evaluated.replace(Vec::new()).unwrap_or_default()
    }

    /// Queues a recorded outcome for the next token of its connection.
    pub fn push_replayed(&mut self, outcome: SaslOutcome) {
        self.replayed.push(outcome);
    }

    /// Returns the recorded outcome of a connection's next token, if this is a replay that has one.
    pub fn take_replayed(&mut self, connection: ConnectionId) -> Option<SaslOutcome> {
        let index = self.replayed.iter().position(|outcome| outcome.connection == connection)?;
        Some(self.replayed.remove(index))
    }
}
