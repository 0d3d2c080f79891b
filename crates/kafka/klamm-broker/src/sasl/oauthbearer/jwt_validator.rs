//! Validates signed JWTs (`BrokerJwtValidator`, and the defaults of jose4j, which it uses).

use klamm_common::WallTime;
use klamm_common::config::SignedJwtConfig;
use klamm_sorted::DynSort as _;
use serde_json::{Map, Value};

use super::jwks::{Algorithm, Key};
use super::{JwtValidationError, Token, json, jwks, quote_for_log};

/// Verifies a JWT's signature and validates its claims. `jwks` is the issuer's key set, or `None`
/// if it has not been fetched yet.
pub(super) fn validate(
    rules: &SignedJwtConfig,
    jwks: Option<&str>,
    now: WallTime,
    token: &str,
) -> Result<Token, JwtValidationError> {
    let invalid = |reason: &str| JwtValidationError::Invalid(reason.to_owned());
    let parts: Vec<&str> = token.split('.').take(4).collect();
    let [head, payload, signature] = parts[..] else {
        return Err(invalid("JWT does not have three segments"));
    };
    let header = json::object(head).ok_or_else(|| invalid("JWT header is not base64url-encoded JSON"))?;
    let algorithm = match header.get("alg") {
        Some(Value::String(name)) => Algorithm::of(name).ok_or_else(|| {
            JwtValidationError::Invalid(format!("unsupported JWT algorithm {}", quote_for_log(name)))
        })?,
        _ => return Err(invalid("JWT header has no \"alg\"")),
    };
    if header.contains_key("crit") {
        return Err(invalid("JWT header has unsupported critical extensions (\"crit\")"));
    }
    let id = match header.get("kid") {
        None | Some(Value::Null) => None,
        Some(Value::String(id)) => Some(&**id),
        Some(_) => return Err(invalid("JWT header \"kid\" is not a string")),
    };
    let jwks = jwks.ok_or_else(|| invalid("the issuer's JWKS has not been fetched yet"))?;
    let jwks = jwks::parse(jwks).unwrap_or_default();
    let key = Key::select(&jwks, algorithm, id)
        .ok_or_else(|| JwtValidationError::UnknownKey { key: id.map(str::to_owned) })?;
    let signature = json::decode(signature).unwrap_or_default();
    let signed = &token.as_bytes()[..head.len() + 1 + payload.len()];
    if !key.verify(algorithm, signed, &signature) {
        return Err(invalid("invalid JWT signature"));
    }
    let claims = json::object(payload).ok_or_else(|| invalid("JWT payload is not base64url-encoded JSON"))?;
    Claims(claims).validate(rules, now)
}

struct Claims(Map<String, Value>);

impl Claims {
    fn validate(&self, rules: &SignedJwtConfig, now: WallTime) -> Result<Token, JwtValidationError> {
        let invalid = |reason: &str| JwtValidationError::Invalid(reason.to_owned());
        self.check_audience(rules)?;
        let issuer = self.string("iss")?;
        if let Some(expected) = &rules.issuer
            && issuer != Some(&**expected)
        {
            let issuer = issuer.map_or_else(|| "missing".to_owned(), quote_for_log);
            return Err(JwtValidationError::Invalid(format!(
                "JWT issuer (\"iss\") is {issuer}, expected {expected}"
            )));
        }
        self.string("sub")?;
        self.string("jti")?;
        let expires = self.seconds("exp")?.ok_or_else(|| invalid("JWT has no \"exp\" claim"))?;
        let issued = self.seconds("iat")?.ok_or_else(|| invalid("JWT has no \"iat\" claim"))?;
        let not_before = self.seconds("nbf")?;
        let (now, skew) = (now.millis().div_euclid(1000), i64::from(rules.clock_skew_seconds));
        if now.saturating_sub(skew) >= expires {
            return Err(invalid("JWT has expired (\"exp\")"));
        }
        if expires < issued || not_before.is_some_and(|from| expires < from) {
            return Err(invalid("JWT \"exp\" is before its \"iat\" or \"nbf\""));
        }
        if not_before.is_some_and(|from| now.saturating_add(skew) < from) {
            return Err(invalid("JWT is not valid yet (\"nbf\")"));
        }
        if expires < 0 || issued < 0 {
            return Err(invalid("JWT \"exp\" or \"iat\" is negative"));
        }
        self.check_scopes(&rules.scope_claim)?;
        let user = self.string(&rules.sub_claim)?.unwrap_or_default().trim();
        if user.is_empty() {
            return Err(JwtValidationError::Invalid(format!(
                "JWT claim {} is missing or empty",
                rules.sub_claim
            )));
        }
        Ok(Token { user: user.to_owned(), expires: WallTime(expires.saturating_mul(1000)) })
    }

    fn check_audience(&self, rules: &SignedJwtConfig) -> Result<(), JwtValidationError> {
        if rules.audiences.is_empty() {
            return Ok(());
        }
        let is_expected = |value: &Value| rules.audiences.iter().any(|one| value.as_str() == Some(one));
        let found = match self.0.get("aud") {
            Some(Value::Array(all)) => all.iter().all(Value::is_string) && all.iter().any(is_expected),
            Some(one) => is_expected(one),
            None => false,
        };
        if found {
            return Ok(());
        }
        let audience =
            self.0.get("aud").map_or_else(|| "missing".to_owned(), |aud| quote_for_log(&aud.to_string()));
        Err(JwtValidationError::Invalid(format!(
            "JWT audience (\"aud\") is {audience}, expected {}",
            rules.audiences.join(" or ")
        )))
    }

    /// Checks that the scopes are well-formed. They are not otherwise used.
    fn check_scopes(&self, name: &str) -> Result<(), JwtValidationError> {
        let scopes = match self.0.get(name) {
            Some(Value::String(scope)) => vec![&**scope],
            Some(Value::Array(scopes)) => scopes
                .iter()
                .map(|scope| match scope {
                    Value::String(scope) => Ok(&**scope),
                    Value::Null => Ok(""),
                    _ => {
                        Err(JwtValidationError::Fatal(format!("a scope in JWT claim {name} is not a string")))
                    }
                })
                .collect::<Result<_, _>>()?,
            _ => return Ok(()),
        };
        let mut scopes: Vec<_> = scopes.into_iter().map(str::trim).collect();
        scopes.dyn_sort();
        if scopes.first().is_some_and(|scope| scope.is_empty())
            || scopes.windows(2).any(|two| two[0] == two[1])
        {
            return Err(JwtValidationError::Invalid(format!(
                "JWT claim {name} has an empty or duplicate scope"
            )));
        }
        Ok(())
    }

    fn string(&self, name: &str) -> Result<Option<&str>, JwtValidationError> {
        match self.0.get(name) {
            None | Some(Value::Null) => Ok(None),
            Some(Value::String(text)) => Ok(Some(text)),
            Some(_) => Err(JwtValidationError::Invalid(format!("JWT claim {name} is not a string"))),
        }
    }

    /// Returns a numeric date claim in seconds, dropping any fractional part.
    fn seconds(&self, name: &str) -> Result<Option<i64>, JwtValidationError> {
        match self.0.get(name) {
            None | Some(Value::Null) => Ok(None),
            Some(Value::Number(number)) => {
                let whole = number.as_i64().or_else(|| number.as_f64().map(|seconds| seconds as i64));
                Ok(Some(whole.unwrap_or(i64::MAX)))
            }
            Some(_) => Err(JwtValidationError::Invalid(format!("JWT claim {name} is not a number"))),
        }
    }
}
