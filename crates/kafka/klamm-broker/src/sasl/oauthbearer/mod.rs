//! The OAUTHBEARER mechanism, which authenticates with a bearer token (RFC 7628, KIP-255,
//! `OAuthBearerSaslServer`).

mod initial_response;
mod json;
mod jwks;
mod jwt_validator;
mod unsecured;

use klamm_common::WallTime;
use klamm_common::config::JwtValidatorConfig;
use klamm_common::sasl_outcome::{AuthenticatedUser, AuthenticationError, Progress};
use klamm_sorted::SortedMap;
use klamm_wire::StrBytes;

use self::initial_response::InitialResponse;
use crate::services::BrokerServices;

/// The message with which a client acknowledges an error challenge.
const ERROR_ACK: &[u8] = b"\x01";

/// The state of an OAUTHBEARER exchange.
#[derive(Debug, Clone, Default)]
pub(in crate::sasl) struct Exchange {
    /// The error challenge sent for the last token, if that was rejected.
    error_challenge: Option<String>,
}

/// The claims of a valid token.
#[derive(Debug)]
struct Token {
    user: String,
    expires: WallTime,
}

/// The reason that a token failed validation.
#[derive(Debug)]
enum JwtValidationError {
    /// The token is invalid.
    Invalid(String),
    /// No key in the JWKS matches the token's key ID.
    UnknownKey { key: Option<String> },
    /// The token lacks one of the required scopes.
    InsufficientScope { reason: String, required: String },
    /// Kafka throws an unexpected exception for this token, which closes the connection.
    Fatal(String),
}

impl Exchange {
    /// Evaluates the client's next message.
    pub(in crate::sasl) fn evaluate_response(
        &mut self,
        services: &BrokerServices,
        listener: &str,
        keys: &SortedMap<StrBytes, StrBytes>,
        now: WallTime,
        message: &[u8],
    ) -> Result<Progress, AuthenticationError> {
        if let Some(challenge) = self.error_challenge.take()
            && message == ERROR_ACK
        {
            return Err(AuthenticationError::Acknowledged(challenge));
        }
        let InitialResponse { authorization_id, token } = InitialResponse::parse(message)?;
        let (checked, source) = match JwtValidatorConfig::read(services.config.layers(), listener) {
            Ok(JwtValidatorConfig::Unsecured(rules)) => (unsecured::validate(&rules, now, &token), None),
            Ok(JwtValidatorConfig::Signed(rules)) => {
                let source = StrBytes::from(rules.jwks_url.clone());
                let keys = keys.get(&source).map(|keys| &**keys);
                (jwt_validator::validate(&rules, keys, now, &token), Some(source))
            }
            Err(error) => return Err(AuthenticationError::Fatal(error.to_string())),
        };
        let (reason, challenge, missing_key) = match checked {
            Ok(Token { user, expires }) if authorization_id.is_empty() || authorization_id == user => {
                let authenticated =
                    AuthenticatedUser { expires_at: Some(expires), ..AuthenticatedUser::user(&user) };
                return Ok(Progress::Done { user: authenticated, final_message: Vec::new() });
            }
            Ok(Token { user, .. }) => {
                return Err(AuthenticationError::Public(format!(
                    "Authentication failed: Client requested an authorization id ({authorization_id}) that is different from \
                     the token's principal name ({user})"
                )));
            }
            Err(JwtValidationError::Fatal(reason)) => return Err(AuthenticationError::Fatal(reason)),
            Err(JwtValidationError::Invalid(reason)) => {
                (reason, r#"{"status":"invalid_token"}"#.to_owned(), None)
            }
            Err(JwtValidationError::UnknownKey { key }) => {
                let named = key.as_deref().map_or_else(String::new, |key| format!(" {}", quote_for_log(key)));
                let reason = format!("no matching signing key{named} in the JWKS");
                (reason, r#"{"status":"invalid_token"}"#.to_owned(), source.zip(key.map(StrBytes::from)))
            }
            Err(JwtValidationError::InsufficientScope { reason, required }) => {
                (reason, format!(r#"{{"status":"insufficient_scope", "scope":"{required}"}}"#), None)
            }
        };
        self.error_challenge = Some(challenge.clone());
        Ok(Progress::Rejected {
            message: challenge,
            cause: format!("OAuth token rejected: {reason}"),
            missing_key,
        })
    }
}

/// Returns the number of signing keys in a JSON Web Key Set, or `None` if `text` is not a key set.
pub fn signing_keys(text: &str) -> Option<usize> {
    jwks::parse(text).map(|keys| keys.iter().filter(|key| key.is_for_signatures).count())
}

/// Truncates and quotes client input for a log message.
fn quote_for_log(text: &str) -> String {
    let short: String = text.chars().take(100).collect();
    format!("{short:?}")
}
