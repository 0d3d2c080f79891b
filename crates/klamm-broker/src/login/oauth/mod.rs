//! The OAUTHBEARER mechanism, which authenticates with a bearer token (RFC 7628, KIP-255,
//! `OAuthBearerSaslServer`).

mod first_message;
mod json;
mod keys;
mod signed;
mod unsecured;

use klamm_node::config::TokenRules;
use klamm_node::{Ctx, WallTime};
use klamm_sorted::SortedMap;
use klamm_wire::StrBytes;

use self::first_message::FirstMessage;
use super::exchange::{Known, Progress, Refusal};
use crate::base::Base;

/// The message with which a client acknowledges an error challenge.
const CONFIRMED: &[u8] = b"\x01";

/// The state of an OAUTHBEARER exchange.
#[derive(Debug, Clone, Default)]
pub(in crate::login) struct Exchange {
    /// The error challenge sent for the last token, if that was rejected.
    refused: Option<String>,
}

/// The claims of a valid token.
#[derive(Debug)]
struct Token {
    user: String,
    expires: WallTime,
}

/// The reason that a token failed validation.
#[derive(Debug)]
enum Wrong {
    /// The token is invalid.
    Invalid(String),
    /// No key in the JWKS matches the token's key ID.
    Unsigned { key: Option<String> },
    /// The token lacks one of the required scopes.
    Scope { why: String, required: String },
    /// Kafka throws an unexpected exception for this token, which closes the connection.
    Fatal(String),
}

impl Exchange {
    /// Evaluates the client's next message.
    pub(in crate::login) fn take(
        &mut self,
        base: &Base,
        listener: &str,
        keys: &SortedMap<StrBytes, StrBytes>,
        ctx: &Ctx<'_>,
        message: &[u8],
    ) -> Result<Progress, Refusal> {
        if let Some(told) = self.refused.take()
            && message == CONFIRMED
        {
            return Err(Refusal::Confirmed(told));
        }
        let FirstMessage { acts_as, token } = FirstMessage::read(message)?;
        let (checked, source) = match TokenRules::read(base.config.layers(), listener) {
            Ok(TokenRules::Unsecured(rules)) => (unsecured::check(&rules, ctx.wall, &token), None),
            Ok(TokenRules::Signed(rules)) => {
                let source = StrBytes::from(rules.keys.clone());
                let keys = keys.get(&source).map(|keys| &**keys);
                (signed::check(&rules, keys, ctx.wall, &token), Some(source))
            }
            Err(error) => return Err(Refusal::Unheard(error.to_string())),
        };
        let (why, told, missing) = match checked {
            Ok(Token { user, expires }) if acts_as.is_empty() || acts_as == user => {
                let known = Known { until: Some(expires), ..Known::user(&user) };
                return Ok(Progress::Done { known, last: Vec::new() });
            }
            Ok(Token { user, .. }) => {
                return Err(Refusal::Told(format!(
                    "Authentication failed: Client requested an authorization id ({acts_as}) that is different from \
                     the token's principal name ({user})"
                )));
            }
            Err(Wrong::Fatal(why)) => return Err(Refusal::Unheard(why)),
            Err(Wrong::Invalid(why)) => (why, r#"{"status":"invalid_token"}"#.to_owned(), None),
            Err(Wrong::Unsigned { key }) => {
                let named = key.as_deref().map_or_else(String::new, |key| format!(" {}", shown(key)));
                let why = format!("there is no key{named} that it could be signed with");
                (why, r#"{"status":"invalid_token"}"#.to_owned(), source.zip(key.map(StrBytes::from)))
            }
            Err(Wrong::Scope { why, required }) => {
                (why, format!(r#"{{"status":"insufficient_scope", "scope":"{required}"}}"#), None)
            }
        };
        self.refused = Some(told.clone());
        Ok(Progress::Refused { told, cause: format!("its token is refused: {why}"), missing })
    }
}

/// Returns the number of signing keys in a JSON Web Key Set, or `None` if `text` is not a key set.
pub fn signing_keys(text: &str) -> Option<usize> {
    keys::read(text).map(|keys| keys.iter().filter(|key| key.is_for_signatures).count())
}

/// Truncates and quotes client input for a log message.
fn shown(text: &str) -> String {
    let short: String = text.chars().take(100).collect();
    format!("{short:?}")
}
