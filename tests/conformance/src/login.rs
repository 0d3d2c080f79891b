//! SASL authentication.

use anyhow::{Context as _, bail, ensure};
use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use klamm_node::scram::ScramMechanism;
use klamm_wire::messages::{SaslAuthenticateRequest, SaslAuthenticateResponse, SaslHandshakeRequest};

use crate::connection::{Connection, Outcome};
use crate::session::text;

/// SASL credentials.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Login {
    /// A PLAIN user whose password equals the user name.
    User(String),
    /// A delegation token, used with SCRAM-SHA-256.
    Token { id: String, hmac: Vec<u8> },
}

impl Login {
    /// Authenticates the connection. Returns an error if authentication fails.
    pub(crate) fn over(&self, connection: &mut Connection) -> anyhow::Result<()> {
        let answer = self.try_over(connection)?;
        ensure!(answer.error_code == 0, "authentication failed: {answer:?}");
        Ok(())
    }

    /// Attempts to authenticate the connection and returns the last response.
    pub(crate) fn try_over(&self, connection: &mut Connection) -> anyhow::Result<SaslAuthenticateResponse> {
        let (mechanism, id, hmac) = match self {
            Self::User(name) => {
                choose(connection, "PLAIN")?;
                return say(connection, &format!("\0{name}\0{name}"));
            }
            Self::Token { id, hmac } => (ScramMechanism::Sha256, id, hmac),
        };
        choose(connection, mechanism.name())?;
        let first = format!("n={id},r=nonce,tokenauth=true");
        let answer = say(connection, &format!("n,,{first}"))?;
        if answer.error_code != 0 {
            return Ok(answer);
        }
        let asked = String::from_utf8(answer.auth_bytes.to_vec())?;
        let mut parts = asked.split(',');
        let mut part = || parts.next().and_then(|part| part.get(2..)).context("incomplete SCRAM challenge");
        let (nonce, salt, iterations) = (part()?, STANDARD.decode(part()?)?, part()?.parse()?);
        let salted = mechanism.salt(&STANDARD.encode(hmac), &salt, iterations);
        let last = format!("c=biws,r={nonce}");
        let (proof, _) = mechanism.prove(&salted, &format!("{first},{asked},{last}"));
        say(connection, &format!("{last},p={}", STANDARD.encode(proof)))
    }
}

fn choose(connection: &mut Connection, mechanism: &str) -> anyhow::Result<()> {
    let request = SaslHandshakeRequest::default().with_mechanism(text(mechanism));
    match connection.ask(1, &request)? {
        Outcome::Answer(answer) if answer.error_code == 0 => Ok(()),
        other => bail!("{mechanism}: {other:?}"),
    }
}

fn say(connection: &mut Connection, token: &str) -> anyhow::Result<SaslAuthenticateResponse> {
    let request = SaslAuthenticateRequest::default().with_auth_bytes(token.as_bytes().to_vec().into());
    match connection.ask(2, &request)? {
        Outcome::Answer(answer) => Ok(answer),
        other => bail!("no response to SaslAuthenticate: {other:?}"),
    }
}
