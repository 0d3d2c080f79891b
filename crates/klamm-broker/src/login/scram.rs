//! The SCRAM mechanism: two client messages prove knowledge of a password without sending it (RFC
//! 5802, `ScramSaslServer`). The password belongs to a user or a delegation token
//! (`ScramServerCallbackHandler`).

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use klamm_metadata::tokens::TokenKey;
use klamm_node::scram::{ITERATIONS, ScramCredential, ScramMechanism, is_same, xor};
use klamm_node::{Principal, Rng, WallTime, sasl};

use super::exchange::{Known, Progress, Refusal};
use crate::base::Base;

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
    known: Known,
    credential: ScramCredential,
    nonce: String,
    /// The messages exchanged so far, which form the start of the `AuthMessage`.
    said: String,
}

impl Exchange {
    pub(super) const fn begin(mechanism: ScramMechanism) -> Self {
        Self { mechanism, challenge: None }
    }

    /// Evaluates the client's next token.
    pub(super) fn take(&mut self, base: &Base, rng: &mut Rng, token: &[u8]) -> Result<Progress, Refusal> {
        let text =
            str::from_utf8(token).ok().filter(|text| text.bytes().all(|byte| (1..0x80).contains(&byte)));
        match self.challenge.take() {
            None => self.challenge(base, rng, text),
            Some(challenge) => self.verify(challenge, text),
        }
    }

    /// Handles the client's first message and returns the server's challenge.
    fn challenge(&mut self, base: &Base, rng: &mut Rng, text: Option<&str>) -> Result<Progress, Refusal> {
        let malformed = || Refusal::Kept("Invalid SCRAM client first message format".to_owned());
        let First { acts_as, user, nonce, by_token, bare } =
            text.and_then(First::read).ok_or_else(malformed)?;
        let (known, credential) = match by_token {
            true => self.token(base, rng, &user)?,
            false => self.user(base, &user)?,
        };
        if !acts_as.is_empty() && acts_as != user {
            let why =
                "Authentication failed: Client requested an authorization id that is different from username";
            return Err(Refusal::Told(why.to_owned()));
        }
        let nonce = nonce.to_owned() + &sasl::nonce(rng);
        let salt = STANDARD.encode(&credential.salt);
        let on = format!("r={nonce},s={salt},i={}", credential.iterations);
        let said = format!("{bare},{on}");
        self.challenge = Some(Challenge { known, credential, nonce, said });
        Ok(Progress::Goes { on: on.into_bytes() })
    }

    /// Looks up a user and their stored credential.
    fn user(&self, base: &Base, name: &str) -> Result<(Known, ScramCredential), Refusal> {
        let credential = base.image().scram.get(name, self.mechanism);
        let unknown = || Refusal::Kept("Authentication failed: Invalid user credentials".to_owned());
        Ok((Known::user(name), credential.cloned().ok_or_else(unknown)?))
    }

    /// Looks up the owner of a delegation token and derives its credential. An expired token is
    /// accepted until it is removed, but its session has a lifetime of zero.
    fn token(&self, base: &Base, rng: &mut Rng, id: &str) -> Result<(Known, ScramCredential), Refusal> {
        let key = TokenKey::read(base.config.layers());
        let (token, key) = base.image().tokens.get(id).zip(key).ok_or_else(|| {
            Refusal::Kept(format!("Token Authentication failed: Invalid tokenId : {}", shortened(id)))
        })?;
        let (password, salt) = (STANDARD.encode(key.hmac(id)), sasl::nonce(rng));
        let salted = self.mechanism.salt(&password, salt.as_bytes(), ITERATIONS);
        let principal = Principal { by_token: true, ..Principal::user(token.owner.name.clone()) };
        let known = Known { principal, until: Some(WallTime(token.expires_ms)) };
        Ok((known, self.mechanism.credential(&salted, salt.into(), ITERATIONS)))
    }

    /// Verifies the proof in the client's final message.
    fn verify(&self, challenge: Challenge, text: Option<&str>) -> Result<Progress, Refusal> {
        let refuse = |why: &str| Refusal::Kept(why.to_owned());
        let Challenge { known, credential, nonce, said } = challenge;
        let Last { channel, nonce: repeated, proof } =
            text.and_then(Last::read).ok_or_else(|| refuse("Invalid SCRAM client final message format"))?;
        if repeated != nonce {
            return Err(refuse("Invalid client nonce in the final client message."));
        }
        let said = format!("{said},c={channel},r={nonce}");
        let mut client_key = self.mechanism.hmac(&credential.stored_key, said.as_bytes());
        let is_whole = proof.len() == client_key.len();
        xor(&mut client_key, &proof);
        if !is_same(&self.mechanism.hash(&client_key), &credential.stored_key) || !is_whole {
            return Err(refuse("Invalid client credentials"));
        }
        let signature = self.mechanism.hmac(&credential.server_key, said.as_bytes());
        let last = format!("v={}", STANDARD.encode(signature)).into_bytes();
        Ok(Progress::Done { known, last })
    }
}

/// A client's first message: `n,[a=AUTHZID],n=USER,r=NONCE[,EXTENSIONS]`.
struct First<'a> {
    acts_as: &'a str,
    user: String,
    nonce: &'a str,
    /// Whether the username is a delegation token ID.
    by_token: bool,
    /// The message from the username onwards (`client-first-message-bare`), which is signed.
    bare: &'a str,
}

impl<'a> First<'a> {
    fn read(text: &'a str) -> Option<Self> {
        let (header, bare) = text.strip_prefix("n,")?.split_once(',')?;
        let acts_as = if header.is_empty() { "" } else { name_in(header, "a=")? };
        let mut parts = bare.split(',');
        let user = name_in(parts.next()?, "n=")?;
        let nonce = nonce_in(parts.next()?)?;
        let user = user.replace("=2C", ",").replace("=3D", "=");
        let mut by_token = false;
        for part in parts {
            let (key, value) = extension(part)?;
            if key == "tokenauth" {
                by_token = value.eq_ignore_ascii_case("true");
            }
        }
        Some(Self { acts_as, user, nonce, by_token, bare })
    }
}

/// A client's final message: `c=CHANNEL,r=NONCE[,EXTENSIONS],p=PROOF`.
struct Last<'a> {
    channel: &'a str,
    nonce: &'a str,
    proof: Vec<u8>,
}

impl<'a> Last<'a> {
    fn read(text: &'a str) -> Option<Self> {
        let (rest, proof) = text.rsplit_once(",p=")?;
        let mut parts = rest.split(',');
        let channel = parts.next()?.strip_prefix("c=")?;
        STANDARD.decode(channel).ok()?;
        let nonce = nonce_in(parts.next()?)?;
        let proof = STANDARD.decode(proof).ok()?;
        parts.all(|part| extension(part).is_some()).then_some(Self { channel, nonce, proof })
    }
}

/// Returns the SASL name after `key`, checking that `,` is escaped as `=2C` and `=` as `=3D`.
fn name_in<'a>(part: &'a str, key: &str) -> Option<&'a str> {
    let name = part.strip_prefix(key).filter(|name| !name.is_empty())?;
    let is_escaped = name.split('=').skip(1).all(|rest| rest.starts_with("2C") || rest.starts_with("3D"));
    is_escaped.then_some(name)
}

fn nonce_in(part: &str) -> Option<&str> {
    part.strip_prefix("r=")
        .filter(|nonce| !nonce.is_empty() && nonce.bytes().all(|byte| byte.is_ascii_graphic()))
}

/// Parses an extension into its key and value.
fn extension(part: &str) -> Option<(&str, &str)> {
    let is_word = |key: &str| !key.is_empty() && key.bytes().all(|byte| byte.is_ascii_alphabetic());
    part.split_once('=').filter(|(key, value)| is_word(key) && !value.is_empty())
}

/// Truncates a client-supplied name for a log message.
fn shortened(name: &str) -> String {
    name.chars().take(100).collect()
}
