//! Validates unsecured (unsigned) JWTs, which are for testing
//! (`OAuthBearerUnsecuredValidatorCallbackHandler`, `OAuthBearerUnsecuredJws`).

use klamm_common::WallTime;
use klamm_common::config::UnsecuredJwtConfig;
use serde_json::Value;

use super::{JwtValidationError, Token, json};

/// A claim as Kafka reads it: array elements become strings, and an object becomes an empty string.
#[derive(Debug, PartialEq)]
enum Claim {
    Text(String),
    Number(f64),
    List(Vec<String>),
}

/// Validates an unsecured token's claims.
pub(super) fn validate(
    rules: &UnsecuredJwtConfig,
    now: WallTime,
    token: &str,
) -> Result<Token, JwtValidationError> {
    let invalid = |reason: &str| JwtValidationError::Invalid(reason.to_owned());
    let parts: Vec<&str> = token.split('.').take(4).collect();
    let [header, payload, signature] = parts[..] else {
        return Err(invalid("JWT does not have three segments"));
    };
    if payload.is_empty() {
        return Err(invalid("JWT has an empty payload"));
    }
    let header = parse_object(header)?;
    let payload = parse_object(payload)?;
    let algorithm = header.get("alg").map(text);
    match algorithm.as_deref() {
        Some("none") => {}
        Some(_) => {
            return Err(invalid("JWT is signed, but only unsecured tokens (\"alg\":\"none\") are accepted"));
        }
        None => return Err(JwtValidationError::Fatal("JWT header has no \"alg\"".to_owned())),
    }
    if !signature.is_empty() {
        return Err(invalid("an unsecured JWT must not have a signature"));
    }
    let claim = |name: &str| payload.get(name).map(to_claim);
    let scopes = match claim(&rules.scope_claim) {
        None => Vec::new(),
        // A string is a single scope, even if it contains spaces.
        Some(Claim::Text(scope)) => vec![scope],
        Some(Claim::List(scopes)) => scopes,
        Some(Claim::Number(_)) => return Err(invalid("JWT scope claim is a number")),
    };
    let scopes: Vec<&str> =
        scopes.iter().map(|scope| scope.trim()).filter(|scope| !scope.is_empty()).collect();
    let seconds = |name: &str| match claim(name) {
        None => Ok(None),
        Some(Claim::Number(seconds)) => Ok(Some(seconds)),
        Some(_) => Err(JwtValidationError::Invalid(format!("JWT claim {name} is not a number"))),
    };
    let expires = seconds("exp")?.ok_or_else(|| invalid("JWT has no \"exp\" claim"))?;
    let user = match claim(&rules.principal_claim) {
        Some(Claim::Text(user)) if !user.trim().is_empty() => user,
        _ => {
            return Err(JwtValidationError::Invalid(format!(
                "JWT claim {} is missing or empty",
                rules.principal_claim
            )));
        }
    };
    let (now, skew) = (now.millis() as f64, f64::from(rules.clock_skew_ms));
    if let Some(issued) = seconds("iat")? {
        if 1000.0 * issued > now + skew {
            return Err(invalid("JWT was issued in the future (\"iat\")"));
        }
        if expires <= issued {
            return Err(invalid("JWT \"exp\" is not after its \"iat\""));
        }
    }
    if now - skew >= 1000.0 * expires {
        return Err(invalid("JWT has expired (\"exp\")"));
    }
    if let Some(missing) = rules.required_scope.iter().find(|scope| !scopes.contains(&&***scope)) {
        let required = format!("[{}]", rules.required_scope.join(", "));
        return Err(JwtValidationError::InsufficientScope {
            reason: format!("JWT lacks the required scope {missing}"),
            required,
        });
    }
    // The conversion saturates on overflow, as in Java.
    Ok(Token { user, expires: WallTime((1000.0 * expires).round() as i64) })
}

/// Parses the members of a JSON object. As in Kafka, any other JSON value has no members.
fn parse_object(part: &str) -> Result<serde_json::Map<String, Value>, JwtValidationError> {
    match json::value(part) {
        Some(Value::Object(object)) => Ok(object),
        Some(_) => Ok(serde_json::Map::new()),
        None if part.is_empty() => Ok(serde_json::Map::new()),
        None => Err(JwtValidationError::Invalid("JWT segment is not base64url-encoded JSON".to_owned())),
    }
}

fn to_claim(value: &Value) -> Claim {
    match value {
        Value::Array(values) => Claim::List(values.iter().map(text).collect()),
        Value::Number(number) => Claim::Number(number.as_f64().unwrap_or(f64::MAX)),
        other => Claim::Text(text(other)),
    }
}

fn text(value: &Value) -> String {
    match value {
        Value::String(text) => text.clone(),
        Value::Array(_) | Value::Object(_) => String::new(),
        other => other.to_string(),
    }
}
