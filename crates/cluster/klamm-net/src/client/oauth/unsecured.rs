//! Unsigned JWTs, which brokers accept for testing (`OAuthBearerUnsecuredLoginCallbackHandler`).

use std::time::{SystemTime, UNIX_EPOCH};

use base64::Engine as _;
use base64::prelude::BASE64_URL_SAFE_NO_PAD;
use serde_json::{Map, Value};

use super::Properties;

const DEFAULT_LIFETIME_SECONDS: u32 = 3_600;

/// The claims and lifetime of the tokens that a client issues to itself.
pub(super) struct UnsecuredToken {
    claims: Map<String, Value>,
    lifetime_seconds: u32,
}

impl UnsecuredToken {
    /// Reads the `unsecuredLogin` options of the Java client.
    pub(super) fn from_jaas(options: &Properties) -> Result<Self, String> {
        let mut claims = Map::new();
        for (option, value) in options.iter() {
            let (name, value) = match option.split_once('_') {
                Some(("unsecuredLoginStringClaim", name)) => (name, value.as_str().into()),
                Some(("unsecuredLoginNumberClaim", name)) => {
                    (name, value.parse::<f64>().map_err(|_| format!("{option} must be a number"))?.into())
                }
                Some(("unsecuredLoginListClaim", name)) => {
                    // The first character is the delimiter.
                    let delimiter = value.chars().next().unwrap_or(',');
                    (name, value.split(delimiter).skip(1).collect())
                }
                _ => continue,
            };
            claims.insert(name.to_owned(), value);
        }
        Ok(Self { claims, lifetime_seconds: lifetime(options, "unsecuredLoginLifetimeSeconds")? })
    }

    /// Reads the settings in librdkafka's `sasl.oauthbearer.config`.
    pub(super) fn from_librdkafka(config: &Properties) -> Result<Self, String> {
        let principal = config.get("principal").ok_or("principal is missing: expected principal=NAME")?;
        let claim =
            |setting: &str, default: &str| config.get(setting).map_or(default, String::as_str).to_owned();
        let mut claims = Map::new();
        claims.insert(claim("principalClaimName", "sub"), principal.as_str().into());
        if let Some(scope) = config.get("scope") {
            claims.insert(claim("scopeClaimName", "scope"), scope.split(',').collect());
        }
        Ok(Self { claims, lifetime_seconds: lifetime(config, "lifeSeconds")? })
    }

    /// Returns a token whose lifetime starts now.
    pub(super) fn issue(&self) -> String {
        let now = SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default().as_secs();
        let mut claims = self.claims.clone();
        claims.insert("iat".to_owned(), now.into());
        claims.insert("exp".to_owned(), (now + u64::from(self.lifetime_seconds)).into());
        let header = BASE64_URL_SAFE_NO_PAD.encode(r#"{"alg":"none"}"#);
        format!("{header}.{}.", BASE64_URL_SAFE_NO_PAD.encode(Value::Object(claims).to_string()))
    }
}

fn lifetime(settings: &Properties, name: &str) -> Result<u32, String> {
    let seconds = settings.get(name).map_or(Ok(DEFAULT_LIFETIME_SECONDS), |seconds| seconds.parse());
    seconds.map_err(|_| format!("{name} must be a number of seconds"))
}
