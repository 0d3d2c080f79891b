//! The client side of SASL authentication: PLAIN (RFC 4616) and SCRAM (RFC 5802,
//! `ScramSaslClient`). SCRAM also authenticates the broker to the client.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;

use crate::Rng;
use crate::scram::{ITERATIONS, ScramMechanism, constant_time_eq};

/// The nonce length in base-36 digits, which gives more than 130 bits.
const NONCE_LEN: usize = 26;
/// The maximum accepted SCRAM iteration count, so that a broker cannot keep the client hashing. No
/// legitimate broker uses more.
const MAX_ITERATIONS: i32 = 1_000_000;

/// A SASL mechanism.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Mechanism {
    /// PLAIN, which sends the user name and password in clear text.
    Plain,
    /// SCRAM, which sends a proof of the password.
    Scram(ScramMechanism),
}

impl Mechanism {
    /// All supported mechanisms.
    pub const ALL: [Self; 3] =
        [Self::Plain, Self::Scram(ScramMechanism::Sha256), Self::Scram(ScramMechanism::Sha512)];

    /// Returns the mechanism's name, such as `PLAIN`.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Plain => "PLAIN",
            Self::Scram(mechanism) => mechanism.name(),
        }
    }

    /// Returns the mechanism with this name, if it is supported.
    pub fn of(name: &str) -> Option<Self> {
        Self::ALL.into_iter().find(|mechanism| mechanism.name() == name)
    }
}

/// Generates a random nonce. It is unpredictable without the seed.
pub fn nonce(rng: &mut Rng) -> String {
    (0..NONCE_LEN).filter_map(|_| char::from_digit(rng.below(36) as u32, 36)).collect()
}

/// The client's state in a SASL exchange.
#[derive(Debug, Clone)]
pub struct SaslClientExchange {
    /// `None` for PLAIN, which needs only the initial message.
    scram: Option<Scram>,
}

#[derive(Debug, Clone)]
struct Scram {
    mechanism: ScramMechanism,
    nonce: String,
    /// The `client-first-message-bare`, which is part of the signed `AuthMessage`.
    client_first_bare: String,
    /// The server signature expected in the broker's final message.
    expected: Option<Vec<u8>>,
}

impl SaslClientExchange {
    /// Starts an exchange and returns it with the client's initial message. `nonce` must be fresh.
    /// With `token_auth`, the user and password are those of a delegation token (KIP-48).
    pub fn start(
        mechanism: Mechanism,
        user: &str,
        password: &str,
        token_auth: bool,
        nonce: String,
    ) -> (Self, Vec<u8>) {
        let Mechanism::Scram(mechanism) = mechanism else {
            return (Self { scram: None }, format!("\0{user}\0{password}").into_bytes());
        };
        let user = user.replace('=', "=3D").replace(',', "=2C");
        let extension = if token_auth { ",tokenauth=true" } else { "" };
        let client_first_bare = format!("n={user},r={nonce}{extension}");
        let initial_message = format!("n,,{client_first_bare}").into_bytes();
        (Self { scram: Some(Scram { mechanism, nonce, client_first_bare, expected: None }) }, initial_message)
    }

    /// Evaluates the broker's next message and returns the response, or `None` if the exchange is
    /// complete.
    ///
    /// # Errors
    ///
    /// Returns a human-readable message if the broker's message is invalid or the broker cannot be
    /// authenticated.
    pub fn evaluate_challenge(&mut self, password: &str, message: &[u8]) -> Result<Option<Vec<u8>>, String> {
        self.scram.as_mut().map_or(Ok(None), |scram| scram.evaluate_challenge(password, message))
    }
}

impl Scram {
    fn evaluate_challenge(&mut self, password: &str, message: &[u8]) -> Result<Option<Vec<u8>>, String> {
        let text =
            str::from_utf8(message).map_err(|_| "the broker sent a malformed SCRAM message".to_owned())?;
        let part = |name: &str| text.split(',').find_map(|part| part.strip_prefix(name));
        if let Some(error) = part("e=") {
            return Err(error.to_owned());
        }
        if let Some(expected) = &self.expected {
            let signature = part("v=").and_then(|text| STANDARD.decode(text).ok()).unwrap_or_default();
            return match constant_time_eq(&signature, expected) {
                true => Ok(None),
                false => Err("the broker's SCRAM signature is invalid: it does not know this user's \
                     credentials and may be impersonating the cluster"
                    .to_owned()),
            };
        }
        let parts = (part("r="), part("s=").and_then(|text| STANDARD.decode(text).ok()), part("i="));
        let (Some(nonce), Some(salt), Some(iterations)) = parts else {
            return Err("the broker sent a malformed SCRAM message".to_owned());
        };
        if !nonce.starts_with(&self.nonce) {
            return Err("the broker's SCRAM nonce does not start with the client's nonce".to_owned());
        }
        // Too few iterations would make it cheap to brute-force the password.
        let valid_range = ITERATIONS..=MAX_ITERATIONS;
        let iterations =
            iterations.parse().ok().filter(|count| valid_range.contains(count)).ok_or_else(|| {
                format!(
                    "the broker requested {iterations} SCRAM iterations; expected {ITERATIONS} to \
                 {MAX_ITERATIONS}"
                )
            })?;
        let salted = self.mechanism.salt(password, &salt, iterations);
        // "biws" is the base64 of the GS2 header "n,,", which means no channel binding.
        let last = format!("c=biws,r={nonce}");
        let auth_message = format!("{},{text},{last}", self.client_first_bare);
        let (proof, signature) = self.mechanism.prove(&salted, &auth_message);
        self.expected = Some(signature);
        Ok(Some(format!("{last},p={}", STANDARD.encode(proof)).into_bytes()))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const CHALLENGE: &str =
        "r=rOprNGfwEbeRWgbNEkqO%hvYDpWUa2RaTCAfuxFIlj)hNlF$k0,s=W22ZaJ0SNY7soEsUEjb6gQ==,i=4096";

    fn start_exchange() -> (SaslClientExchange, Vec<u8>) {
        let mechanism = Mechanism::Scram(ScramMechanism::Sha256);
        SaslClientExchange::start(mechanism, "user", "pencil", false, "rOprNGfwEbeRWgbNEkqO".to_owned())
    }

    /// The exchange in RFC 7677, section 3.
    #[test]
    fn scram_exchange_matches_rfc_7677_vector() {
        let (mut exchange, initial_message) = start_exchange();
        assert_eq!(initial_message, b"n,,n=user,r=rOprNGfwEbeRWgbNEkqO");
        let response = exchange.evaluate_challenge("pencil", CHALLENGE.as_bytes()).unwrap().unwrap();
        let expected = "c=biws,r=rOprNGfwEbeRWgbNEkqO%hvYDpWUa2RaTCAfuxFIlj)hNlF$k0,\
                        p=dHzbZapWIk4jUhN+Ute9ytag9zjfMHgsqmmiz7AndVQ=";
        assert_eq!(String::from_utf8(response).unwrap(), expected);
        let signature = b"v=6rriTRBi23WpRR/wtup+mMhUZUn/dB5nLTJRsjl95G4=";
        assert_eq!(exchange.evaluate_challenge("pencil", signature), Ok(None));
    }

    #[test]
    fn invalid_server_signature_is_rejected() {
        for invalid in ["v=6rriTRBi23WpRR/wtup+mMhUZUn/dB5nLTJRsjl95G5=", "v=", ""] {
            let (mut exchange, _) = start_exchange();
            exchange.evaluate_challenge("pencil", CHALLENGE.as_bytes()).unwrap();
            assert!(
                exchange
                    .evaluate_challenge("pencil", invalid.as_bytes())
                    .unwrap_err()
                    .contains("signature is invalid")
            );
        }
    }

    #[test]
    fn invalid_server_first_message_is_rejected() {
        let error =
            |challenge: &[u8]| start_exchange().0.evaluate_challenge("pencil", challenge).unwrap_err();
        for count in ["0", "4095", "1000001", "99999999999", "-1", "many"] {
            let error = error(CHALLENGE.replace("4096", count).as_bytes());
            assert!(error.contains(&format!("requested {count} SCRAM iterations")), "{error}");
        }
        assert!(error(b"r=another,s=W22Z,i=4096").contains("client's nonce"));
        assert_eq!(error(b"\xff"), "the broker sent a malformed SCRAM message");
        assert_eq!(error(b"e=unknown-user"), "unknown-user");
    }

    #[test]
    fn user_name_escapes_commas_and_equals_signs() {
        let mechanism = Mechanism::Scram(ScramMechanism::Sha512);
        let (_, initial_message) = SaslClientExchange::start(mechanism, "a=b,c", "", true, "abc".to_owned());
        assert_eq!(initial_message, b"n,,n=a=3Db=2Cc,r=abc,tokenauth=true");
    }
}
