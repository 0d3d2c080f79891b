//! The SCRAM mechanism: two client messages prove knowledge of a password without sending it (RFC
//! 5802, `ScramSaslServer`). The password belongs to a user or a delegation token
//! (`ScramServerCallbackHandler`).

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use klamm_common::sasl_outcome::{AuthenticatedUser, AuthenticationError, Progress};
use klamm_common::scram::{ITERATIONS, ScramCredential, ScramMechanism, constant_time_eq, xor};
use klamm_common::{Principal, WallTime};
use klamm_metadata::tokens::TokenKey;
use klamm_wire::KafkaVersion;

use crate::services::BrokerServices;

/// The state of a SCRAM exchange.
#[derive(Debug, Clone)]
pub(super) struct Exchange {
    mechanism: ScramMechanism,
    /// `None` until the client's first message has been received.
    challenge: Option<Challenge>,
}

/// The state needed to verify the client's proof.
#[derive(Debug, Clone)]
struct Challenge {
    /// The client's identity if the proof is valid.
    identity: AuthenticatedUser,
    credential: ScramCredential,
    nonce: String,
    /// The messages exchanged so far, which form the start of the `AuthMessage`.
    auth_message: String,
}

impl Exchange {
    pub(super) const fn new(mechanism: ScramMechanism) -> Self {
        Self { mechanism, challenge: None }
    }

    /// Evaluates the client's next token.
    pub(super) fn evaluate_response(
        &mut self,
        services: &BrokerServices,
        next_nonce: &mut dyn FnMut() -> String,
        token: &[u8],
    ) -> Result<Progress, AuthenticationError> {
        let text =
            str::from_utf8(token).ok().filter(|text| text.bytes().all(|byte| (1..0x80).contains(&byte)));
        match self.challenge.take() {
            None => self.challenge(services, next_nonce, text),
            Some(challenge) => self.verify(services.config.settings.kafka_version, challenge, text),
        }
    }

    /// Handles the client's first message and returns the server's challenge.
    fn challenge(
        &mut self,
        services: &BrokerServices,
        next_nonce: &mut dyn FnMut() -> String,
        text: Option<&str>,
    ) -> Result<Progress, AuthenticationError> {
        let malformed =
            || AuthenticationError::Private("Invalid SCRAM client first message format".to_owned());
        let ClientFirstMessage { authorization_id, user, nonce, by_token, bare } =
            text.and_then(ClientFirstMessage::parse).ok_or_else(malformed)?;
        let (identity, credential) = match by_token {
            true => self.token(services, next_nonce, &user)?,
            false => self.user(services, &user)?,
        };
        if !authorization_id.is_empty() && authorization_id != user {
            let reason =
                "Authentication failed: Client requested an authorization id that is different from username";
            return Err(AuthenticationError::Public(reason.to_owned()));
        }
        let nonce = nonce.to_owned() + &next_nonce();
        let salt = STANDARD.encode(&credential.salt);
        let server_first = format!("r={nonce},s={salt},i={}", credential.iterations);
        let auth_message = format!("{bare},{server_first}");
        self.challenge = Some(Challenge { identity, credential, nonce, auth_message });
        Ok(Progress::Continue { challenge: server_first.into_bytes() })
    }

    /// Looks up a user and their stored credential.
    fn user(
        &self,
        services: &BrokerServices,
        name: &str,
    ) -> Result<(AuthenticatedUser, ScramCredential), AuthenticationError> {
        let credential = services.image().scram.get(name, self.mechanism);
        let unknown =
            || AuthenticationError::Private("Authentication failed: Invalid user credentials".to_owned());
        Ok((AuthenticatedUser::user(name), credential.cloned().ok_or_else(unknown)?))
    }

    /// Looks up the owner of a delegation token and derives its credential. An expired token is
    /// accepted until it is removed, but its session has a lifetime of zero.
    fn token(
        &self,
        services: &BrokerServices,
        next_nonce: &mut dyn FnMut() -> String,
        id: &str,
    ) -> Result<(AuthenticatedUser, ScramCredential), AuthenticationError> {
        let key = TokenKey::read(services.config.layers());
        let (token, key) = services.image().tokens.get(id).zip(key).ok_or_else(|| {
            AuthenticationError::Private(format!(
                "Token Authentication failed: Invalid tokenId : {}",
                truncate_for_log(id)
            ))
        })?;
        let (password, salt) = (STANDARD.encode(key.hmac(id)), next_nonce());
        let salted = self.mechanism.salt(&password, salt.as_bytes(), ITERATIONS);
        let principal = Principal { by_token: true, ..Principal::user(token.owner.name.clone()) };
        let identity = AuthenticatedUser { principal, expires_at: Some(WallTime(token.expires_ms)) };
        Ok((identity, self.mechanism.credential(&salted, salt.into(), ITERATIONS)))
    }

    /// Verifies the proof in the client's final message.
    fn verify(
        &self,
        release: KafkaVersion,
        challenge: Challenge,
        text: Option<&str>,
    ) -> Result<Progress, AuthenticationError> {
        let reject = |reason: &str| AuthenticationError::Private(reason.to_owned());
        let Challenge { identity, credential, nonce, auth_message } = challenge;
        let ClientFinalMessage { channel, nonce: repeated, proof } = text
            .and_then(ClientFinalMessage::parse)
            .ok_or_else(|| reject("Invalid SCRAM client final message format"))?;
        // Before 2.6.1, librdkafka puts its own nonce in front again.
        if repeated != nonce && !(release < KafkaVersion::V4_0 && repeated.ends_with(&nonce)) {
            return Err(reject("Invalid client nonce in the final client message."));
        }
        let auth_message = format!("{auth_message},c={channel},r={repeated}");
        let mut client_key = self.mechanism.hmac(&credential.stored_key, auth_message.as_bytes());
        let length_matches = proof.len() == client_key.len();
        xor(&mut client_key, &proof);
        if !constant_time_eq(&self.mechanism.hash(&client_key), &credential.stored_key) || !length_matches {
            return Err(reject("Invalid client credentials"));
        }
        let signature = self.mechanism.hmac(&credential.server_key, auth_message.as_bytes());
        let server_final = format!("v={}", STANDARD.encode(signature)).into_bytes();
        Ok(Progress::Done { user: identity, final_message: server_final })
    }
}

/// A client's first message: `n,[a=AUTHZID],n=USER,r=NONCE[,EXTENSIONS]`.
struct ClientFirstMessage<'a> {
    authorization_id: &'a str,
    user: String,
    nonce: &'a str,
    /// Whether the username is a delegation token ID.
    by_token: bool,
    /// The message from the username onwards (`client-first-message-bare`), which is signed.
    bare: &'a str,
}

impl<'a> ClientFirstMessage<'a> {
    fn parse(text: &'a str) -> Option<Self> {
        let (header, bare) = text.strip_prefix("n,")?.split_once(',')?;
        let authorization_id = if header.is_empty() { "" } else { parse_name(header, "a=")? };
        let mut parts = bare.split(',');
        let user = parse_name(parts.next()?, "n=")?;
        let nonce = parse_nonce(parts.next()?)?;
        let user = user.replace("=2C", ",").replace("=3D", "=");
        let mut by_token = false;
        for part in parts {
            let (key, value) = extension(part)?;
            if key == "tokenauth" {
                by_token = value.eq_ignore_ascii_case("true");
            }
        }
        Some(Self { authorization_id, user, nonce, by_token, bare })
    }
}

/// A client's final message: `c=CHANNEL,r=NONCE[,EXTENSIONS],p=PROOF`.
struct ClientFinalMessage<'a> {
    channel: &'a str,
    nonce: &'a str,
    proof: Vec<u8>,
}

impl<'a> ClientFinalMessage<'a> {
    fn parse(text: &'a str) -> Option<Self> {
        let (rest, proof) = text.rsplit_once(",p=")?;
        let mut parts = rest.split(',');
        let channel = parts.next()?.strip_prefix("c=")?;
        STANDARD.decode(channel).ok()?;
        let nonce = parse_nonce(parts.next()?)?;
        let proof = STANDARD.decode(proof).ok()?;
        parts.all(|part| extension(part).is_some()).then_some(Self { channel, nonce, proof })
    }
}

/// Returns the SASL name after `key`, checking that `,` is escaped as `=2C` and `=` as `=3D`.
fn parse_name<'a>(part: &'a str, key: &str) -> Option<&'a str> {
    let name = part.strip_prefix(key).filter(|name| !name.is_empty())?;
    let is_escaped = name.split('=').skip(1).all(|rest| rest.starts_with("2C") || rest.starts_with("3D"));
    is_escaped.then_some(name)
}

fn parse_nonce(part: &str) -> Option<&str> {
    part.strip_prefix("r=")
        .filter(|nonce| !nonce.is_empty() && nonce.bytes().all(|byte| byte.is_ascii_graphic()))
}

/// Parses an extension into its key and value.
fn extension(part: &str) -> Option<(&str, &str)> {
    let is_word = |key: &str| !key.is_empty() && key.bytes().all(|byte| byte.is_ascii_alphabetic());
    part.split_once('=').filter(|(key, value)| is_word(key) && !value.is_empty())
}

/// Truncates a client-supplied name for a log message.
fn truncate_for_log(name: &str) -> String {
    name.chars().take(100).collect()
}
