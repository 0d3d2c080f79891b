//! SASL authentication.

use anyhow::{Context as _, bail, ensure};
use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use klamm_common::scram::ScramMechanism;
use klamm_wire::messages::{SaslAuthenticateRequest, SaslAuthenticateResponse, SaslHandshakeRequest};

use crate::connection::{Connection, Outcome};
use crate::session::text;

/// SASL credentials.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Credentials {
    /// A PLAIN user whose password equals the user name.
    User(String),
    /// A delegation token, used with SCRAM-SHA-256.
    Token { id: String, hmac: Vec<u8> },
}

impl Credentials {
    /// Authenticates the connection. Returns an error if authentication fails.
    pub(crate) fn authenticate(&self, connection: &mut Connection) -> anyhow::Result<()> {
        let response = self.try_authenticate(connection)?;
        ensure!(response.error_code == 0, "authentication failed: {response:?}");
        Ok(())
    }

    /// Attempts to authenticate the connection and returns the last response.
    pub(crate) fn try_authenticate(
        &self,
        connection: &mut Connection,
    ) -> anyhow::Result<SaslAuthenticateResponse> {
        let (mechanism, id, hmac) = match self {
            Self::User(name) => {
                handshake(connection, "PLAIN")?;
                return send_token(connection, &format!("\0{name}\0{name}"));
            }
            Self::Token { id, hmac } => (ScramMechanism::Sha256, id, hmac),
        };
        handshake(connection, mechanism.name())?;
        let first = format!("n={id},r=nonce,tokenauth=true");
        let response = send_token(connection, &format!("n,,{first}"))?;
        if response.error_code != 0 {
            return Ok(response);
        }
        let challenge = String::from_utf8(response.auth_bytes.to_vec())?;
        let mut parts = challenge.split(',');
        let mut part = || parts.next().and_then(|part| part.get(2..)).context("incomplete SCRAM challenge");
        let (nonce, salt, iterations) = (part()?, STANDARD.decode(part()?)?, part()?.parse()?);
        let salted = mechanism.salt(&STANDARD.encode(hmac), &salt, iterations);
        let last = format!("c=biws,r={nonce}");
        let (proof, _) = mechanism.prove(&salted, &format!("{first},{challenge},{last}"));
        send_token(connection, &format!("{last},p={}", STANDARD.encode(proof)))
    }
}

fn handshake(connection: &mut Connection, mechanism: &str) -> anyhow::Result<()> {
    let request = SaslHandshakeRequest::default().with_mechanism(text(mechanism));
    match connection.call(1, &request)? {
        Outcome::Response(response) if response.error_code == 0 => Ok(()),
        other => bail!("{mechanism}: {other:?}"),
    }
}

fn send_token(connection: &mut Connection, token: &str) -> anyhow::Result<SaslAuthenticateResponse> {
    let request = SaslAuthenticateRequest::default().with_auth_bytes(token.as_bytes().to_vec().into());
    match connection.call(2, &request)? {
        Outcome::Response(response) => Ok(response),
        other => bail!("no response to SaslAuthenticate: {other:?}"),
    }
}
