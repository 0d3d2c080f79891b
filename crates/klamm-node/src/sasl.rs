//! The client side of SASL authentication: PLAIN (RFC 4616) and SCRAM (RFC 5802,
//! `ScramSaslClient`). SCRAM also authenticates the broker to the client.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;

use crate::Rng;
use crate::scram::{ITERATIONS, ScramMechanism, is_same};

/// The nonce length in base-36 digits, which gives more than 130 bits.
const NONCE: usize = 26;
/// The maximum accepted SCRAM iteration count, so that a broker cannot keep the client hashing. No
/// legitimate broker uses more.
const MOST_ITERATIONS: i32 = 1_000_000;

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
    (0..NONCE).filter_map(|_| char::from_digit(rng.below(36) as u32, 36)).collect()
}

/// The client's state in a SASL exchange.
#[derive(Debug, Clone)]
pub struct Exchange {
    /// `None` for PLAIN, which needs only the initial message.
    scram: Option<Scram>,
}

#[derive(Debug, Clone)]
struct Scram {
    mechanism: ScramMechanism,
    nonce: String,
    /// The `client-first-message-bare`, which is part of the signed `AuthMessage`.
    first: String,
    /// The server signature expected in the broker's final message.
    expected: Option<Vec<u8>>,
}

impl Exchange {
    /// Starts an exchange and returns it with the client's initial message. `nonce` must be fresh.
    /// With `token_auth`, the user and password are those of a delegation token (KIP-48).
    pub fn begin(
        mechanism: Mechanism,
        user: &str,
        password: &str,
        by_token: bool,
        nonce: String,
    ) -> (Self, Vec<u8>) {
        let Mechanism::Scram(mechanism) = mechanism else {
            return (Self { scram: None }, format!("\0{user}\0{password}").into_bytes());
        };
        let user = user.replace('=', "=3D").replace(',', "=2C");
        let extension = if by_token { ",tokenauth=true" } else { "" };
        let first = format!("n={user},r={nonce}{extension}");
        let hello = format!("n,,{first}").into_bytes();
        (Self { scram: Some(Scram { mechanism, nonce, first, expected: None }) }, hello)
    }

    /// Evaluates the broker's next message and returns the response, or `None` if the exchange is
    /// complete.
    ///
    /// # Errors
    ///
    /// Returns a human-readable message if the broker's message is invalid or the broker cannot be
    /// authenticated.
    pub fn answer(&mut self, password: &str, message: &[u8]) -> Result<Option<Vec<u8>>, String> {
        self.scram.as_mut().map_or(Ok(None), |scram| scram.answer(password, message))
    }
}

impl Scram {
    fn answer(&mut self, password: &str, message: &[u8]) -> Result<Option<Vec<u8>>, String> {
        let text =
            str::from_utf8(message).map_err(|_| "the broker sent a malformed SCRAM message".to_owned())?;
        let part = |name: &str| text.split(',').find_map(|part| part.strip_prefix(name));
        if let Some(error) = part("e=") {
            return Err(error.to_owned());
        }
        if let Some(expected) = &self.expected {
            let signature = part("v=").and_then(|text| STANDARD.decode(text).ok()).unwrap_or_default();
            return match is_same(&signature, expected) {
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
        let can_be = ITERATIONS..=MOST_ITERATIONS;
        let iterations = iterations.parse().ok().filter(|count| can_be.contains(count)).ok_or_else(|| {
            format!(
                "the broker requested {iterations} SCRAM iterations; expected {ITERATIONS} to \
                 {MOST_ITERATIONS}"
            )
        })?;
        let salted = self.mechanism.salt(password, &salt, iterations);
        // "biws" is the base64 of the GS2 header "n,,", which means no channel binding.
        let last = format!("c=biws,r={nonce}");
        let said = format!("{},{text},{last}", self.first);
        let (proof, signature) = self.mechanism.prove(&salted, &said);
        self.expected = Some(signature);
        Ok(Some(format!("{last},p={}", STANDARD.encode(proof)).into_bytes()))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const CHALLENGE: &str =
        "r=rOprNGfwEbeRWgbNEkqO%hvYDpWUa2RaTCAfuxFIlj)hNlF$k0,s=W22ZaJ0SNY7soEsUEjb6gQ==,i=4096";

    fn begun() -> (Exchange, Vec<u8>) {
        let mechanism = Mechanism::Scram(ScramMechanism::Sha256);
        Exchange::begin(mechanism, "user", "pencil", false, "rOprNGfwEbeRWgbNEkqO".to_owned())
    }

    /// The exchange in RFC 7677, section 3.
    #[test]
    fn says_what_the_standard_says() {
        let (mut exchange, hello) = begun();
        assert_eq!(hello, b"n,,n=user,r=rOprNGfwEbeRWgbNEkqO");
        let answer = exchange.answer("pencil", CHALLENGE.as_bytes()).unwrap().unwrap();
        let expected = "c=biws,r=rOprNGfwEbeRWgbNEkqO%hvYDpWUa2RaTCAfuxFIlj)hNlF$k0,\
                        p=dHzbZapWIk4jUhN+Ute9ytag9zjfMHgsqmmiz7AndVQ=";
        assert_eq!(String::from_utf8(answer).unwrap(), expected);
        let signature = b"v=6rriTRBi23WpRR/wtup+mMhUZUn/dB5nLTJRsjl95G4=";
        assert_eq!(exchange.answer("pencil", signature), Ok(None));
    }

    #[test]
    fn a_broker_has_to_know_the_password_too() {
        for wrong in ["v=6rriTRBi23WpRR/wtup+mMhUZUn/dB5nLTJRsjl95G5=", "v=", ""] {
            let (mut exchange, _) = begun();
            exchange.answer("pencil", CHALLENGE.as_bytes()).unwrap();
            assert!(
                exchange.answer("pencil", wrong.as_bytes()).unwrap_err().contains("signature is invalid")
            );
        }
    }

    #[test]
    fn a_broker_cannot_have_a_client_count_for_ever_nor_hardly_at_all() {
        let error = |challenge: &[u8]| begun().0.answer("pencil", challenge).unwrap_err();
        for count in ["0", "4095", "1000001", "99999999999", "-1", "many"] {
            let error = error(CHALLENGE.replace("4096", count).as_bytes());
            assert!(error.contains(&format!("requested {count} SCRAM iterations")), "{error}");
        }
        assert!(error(b"r=another,s=W22Z,i=4096").contains("client's nonce"));
        assert_eq!(error(b"\xff"), "the broker sent a malformed SCRAM message");
        assert_eq!(error(b"e=unknown-user"), "unknown-user");
    }

    #[test]
    fn names_are_written_so_that_commas_stay_theirs() {
        let mechanism = Mechanism::Scram(ScramMechanism::Sha512);
        let (_, hello) = Exchange::begin(mechanism, "a=b,c", "", true, "abc".to_owned());
        assert_eq!(hello, b"n,,n=a=3Db=2Cc,r=abc,tokenauth=true");
    }
}
