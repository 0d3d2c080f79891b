//! The OAUTHBEARER token validation settings of a listener.

use super::jaas::token_options;
use super::{BrokerConfig, ConfigError, broker};

/// The name of the SASL mechanism.
pub const OAUTHBEARER: &str = "OAUTHBEARER";

const HANDLER: &str = "oauthbearer.sasl.server.callback.handler.class";
const UNSECURED: &str = "org.apache.kafka.common.security.oauthbearer.internals.unsecured.OAuthBearerUnsecuredValidatorCallbackHandler";
const SIGNED: &str = "org.apache.kafka.common.security.oauthbearer.OAuthBearerValidatorCallbackHandler";
const SIGNED_BEFORE_4_0: &str =
    "org.apache.kafka.common.security.oauthbearer.secured.OAuthBearerValidatorCallbackHandler";

/// The token validation settings of a listener.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum JwtValidatorConfig {
    /// Unsecured (unsigned) JWTs (`OAuthBearerUnsecuredValidatorCallbackHandler`).
    Unsecured(UnsecuredJwtConfig),
    /// JWTs signed by an OAuth issuer (`OAuthBearerValidatorCallbackHandler`).
    Signed(SignedJwtConfig),
}

/// The validation settings for unsecured JWTs.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct UnsecuredJwtConfig {
    /// The name of the claim that contains the principal.
    pub principal_claim: String,
    /// The name of the claim that contains the scopes.
    pub scope_claim: String,
    /// The required scopes.
    pub required_scope: Vec<String>,
    /// The allowed clock skew in milliseconds.
    pub clock_skew_ms: i32,
}

/// The validation settings for signed JWTs.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct SignedJwtConfig {
    /// The URL of the issuer's JWKS.
    pub jwks_url: String,
    /// The JWKS refresh interval in milliseconds.
    pub refresh_ms: i64,
    /// The initial and maximum backoff between attempts to fetch the JWKS, in milliseconds.
    pub retry_backoff_ms: (i64, i64),
    /// The accepted audiences. If empty, any audience is accepted.
    pub audiences: Vec<String>,
    /// The expected issuer, or `None` to accept any issuer.
    pub issuer: Option<String>,
    /// The allowed clock skew in seconds.
    pub clock_skew_seconds: i32,
    /// The name of the claim that contains the scopes.
    pub scope_claim: String,
    /// The name of the claim that contains the subject.
    pub sub_claim: String,
}

impl JwtValidatorConfig {
    /// Reads the settings of a listener.
    ///
    /// # Errors
    ///
    /// Returns an error if Kafka would not start with this configuration, or if it names a callback
    /// handler class that is not one of Kafka's.
    pub fn read(config: &BrokerConfig, listener: &str) -> Result<Self, ConfigError> {
        match config.listener_property(listener, HANDLER).map(str::trim) {
            None | Some(UNSECURED) => {
                UnsecuredJwtConfig::read(config.listener_property(listener, "oauthbearer.sasl.jaas.config"))
                    .map(Self::Unsecured)
            }
            Some(SIGNED | SIGNED_BEFORE_4_0) => SignedJwtConfig::read(config, listener).map(Self::Signed),
            Some(other) => Err(ConfigError::Rule(format!(
                "listener.name.{}.{HANDLER}={other}: unsupported class; use {SIGNED} for signed JWTs, or leave it unset for unsecured JWTs",
                listener.to_lowercase()
            ))),
        }
    }
}

impl UnsecuredJwtConfig {
    fn read(jaas: Option<&str>) -> Result<Self, ConfigError> {
        let options = jaas.map(token_options).transpose()?.unwrap_or_default();
        let option = |name: &str| {
            let value = options.get(&format!("unsecuredValidator{name}")).map(|value| value.trim());
            value.filter(|value| !value.is_empty())
        };
        let skew = option("AllowableClockSkewMs").unwrap_or("0");
        let clock_skew_ms = skew.parse().ok().filter(|millis| *millis >= 0).ok_or_else(|| {
            ConfigError::Rule(format!(
                "unsecuredValidatorAllowableClockSkewMs={skew} must be a non-negative number of milliseconds"
            ))
        })?;
        let scopes = option("RequiredScope").unwrap_or_default().split(' ').filter(|scope| !scope.is_empty());
        Ok(Self {
            principal_claim: option("PrincipalClaimName").unwrap_or("sub").to_owned(),
            scope_claim: option("ScopeClaimName").unwrap_or("scope").to_owned(),
            required_scope: scopes.map(valid_scope).collect::<Result<_, _>>()?,
            clock_skew_ms,
        })
    }
}

/// Validates a scope as `OAuthBearerScopeUtils` does.
fn valid_scope(scope: &str) -> Result<String, ConfigError> {
    if scope.bytes().all(|byte| byte.is_ascii_graphic() && !matches!(byte, b'"' | b'\\')) {
        return Ok(scope.to_owned());
    }
    Err(ConfigError::Rule(format!("unsecuredValidatorRequiredScope: {scope:?} is not a valid scope")))
}

impl SignedJwtConfig {
    /// Reads the settings used by `BrokerJwtValidator` and `RefreshingHttpsJwks`.
    fn read(config: &BrokerConfig, listener: &str) -> Result<Self, ConfigError> {
        let text = |key| {
            let value: Option<String> = config.get_for_listener(listener, OAUTHBEARER, key);
            value.map(|value| value.trim().to_owned()).filter(|value| !value.is_empty())
        };
        let missing_key = |key: &str, what: &str, or: &str| {
            ConfigError::Rule(format!(
                "to validate signed JWTs, set {key} to {what}{or} (listener {listener})"
            ))
        };
        let jwks_url = text(broker::SASL_OAUTHBEARER_JWKS_ENDPOINT_URL).ok_or_else(|| {
            missing_key(broker::SASL_OAUTHBEARER_JWKS_ENDPOINT_URL.name(), "the URL of the issuer's JWKS", "")
        })?;
        let audiences =
            config.get_for_listener(listener, OAUTHBEARER, broker::SASL_OAUTHBEARER_EXPECTED_AUDIENCE);
        let any_audience = config.get_for_listener(
            listener,
            OAUTHBEARER,
            broker::SASL_OAUTHBEARER_ALLOW_UNVERIFIED_AUDIENCE,
        );
        if audiences.is_empty() && !any_audience {
            return Err(missing_key(
                broker::SASL_OAUTHBEARER_EXPECTED_AUDIENCE.name(),
                "the accepted audiences",
                ", or set sasl.oauthbearer.allow.unverified.audience=true",
            ));
        }
        let issuer = text(broker::SASL_OAUTHBEARER_EXPECTED_ISSUER);
        let any_issuer =
            config.get_for_listener(listener, OAUTHBEARER, broker::SASL_OAUTHBEARER_ALLOW_UNVERIFIED_ISSUER);
        if issuer.is_none() && !any_issuer {
            return Err(missing_key(
                broker::SASL_OAUTHBEARER_EXPECTED_ISSUER.name(),
                "the expected issuer",
                ", or set sasl.oauthbearer.allow.unverified.issuer=true",
            ));
        }
        let number = |key| config.get_for_listener(listener, OAUTHBEARER, key);
        let refresh_ms = number(broker::SASL_OAUTHBEARER_JWKS_ENDPOINT_REFRESH_MS);
        if refresh_ms <= 0 {
            let key = broker::SASL_OAUTHBEARER_JWKS_ENDPOINT_REFRESH_MS.name();
            return Err(ConfigError::Rule(format!("{key}={refresh_ms} must be greater than 0")));
        }
        let claim = |key| {
            let name: String = config.get_for_listener(listener, OAUTHBEARER, key);
            match name.trim() {
                "" => Err(ConfigError::Rule(format!("{} must not be empty", key.name()))),
                name => Ok(name.to_owned()),
            }
        };
        Ok(Self {
            jwks_url,
            refresh_ms,
            retry_backoff_ms: (
                number(broker::SASL_OAUTHBEARER_JWKS_ENDPOINT_RETRY_BACKOFF_MS),
                number(broker::SASL_OAUTHBEARER_JWKS_ENDPOINT_RETRY_BACKOFF_MAX_MS),
            ),
            audiences,
            issuer,
            clock_skew_seconds: config.get_for_listener(
                listener,
                OAUTHBEARER,
                broker::SASL_OAUTHBEARER_CLOCK_SKEW_SECONDS,
            ),
            scope_claim: claim(broker::SASL_OAUTHBEARER_SCOPE_CLAIM_NAME)?,
            sub_claim: claim(broker::SASL_OAUTHBEARER_SUB_CLAIM_NAME)?,
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const MODULE: &str = "org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule required";

    fn read(set: &[(&str, &str)]) -> Result<JwtValidatorConfig, String> {
        let set = set.iter().map(|(key, value)| ((*key).to_owned(), (*value).to_owned())).collect();
        let config = BrokerConfig::new(set).unwrap();
        JwtValidatorConfig::read(&config, "OUT").map_err(|error| error.to_string())
    }

    fn unsecured(jaas: &str) -> Result<JwtValidatorConfig, String> {
        read(&[("listener.name.out.oauthbearer.sasl.jaas.config", jaas)])
    }

    #[test]
    fn unsecured_tokens_need_no_configuration() {
        let Ok(JwtValidatorConfig::Unsecured(defaults)) = read(&[]) else {
            panic!("expected unsecured JWT settings")
        };
        assert_eq!(
            (&*defaults.principal_claim, &*defaults.scope_claim, defaults.clock_skew_ms),
            ("sub", "scope", 0)
        );
        let set = format!(
            "{MODULE} unsecuredValidatorPrincipalClaimName=\"email\" unsecuredValidatorRequiredScope=\" a  b \" \
             unsecuredValidatorAllowableClockSkewMs=\"3000\";"
        );
        let Ok(JwtValidatorConfig::Unsecured(rules)) = unsecured(&set) else {
            panic!("expected unsecured JWT settings")
        };
        assert_eq!(rules.principal_claim, "email");
        assert_eq!((rules.required_scope, rules.clock_skew_ms), (vec!["a".to_owned(), "b".to_owned()], 3000));
        for (option, expected) in [
            ("unsecuredValidatorAllowableClockSkewMs=\"-1\"", "non-negative number"),
            ("unsecuredValidatorRequiredScope=\"a\\\\b\"", "not a valid scope"),
        ] {
            let error = unsecured(&format!("{MODULE} {option};")).unwrap_err();
            assert!(error.contains(expected), "{error}");
        }
        assert!(unsecured("alice").unwrap_err().contains("expected the form"));
    }

    #[test]
    fn signed_jwts_require_jwks_audience_and_issuer() {
        let mut set = vec![("listener.name.out.oauthbearer.sasl.server.callback.handler.class", SIGNED)];
        for (key, value) in [
            ("sasl.oauthbearer.jwks.endpoint.url", "file:///keys.json"),
            ("listener.name.out.sasl.oauthbearer.expected.audience", "kafka,klamm"),
            ("sasl.oauthbearer.expected.issuer", "https://issuer"),
        ] {
            let missing = key.strip_prefix("listener.name.out.").unwrap_or(key);
            let error = read(&set).unwrap_err();
            assert!(error.contains(missing), "{error}");
            set.push((key, value));
        }
        let Ok(JwtValidatorConfig::Signed(rules)) = read(&set) else {
            panic!("expected signed JWT settings")
        };
        assert_eq!(rules.audiences, ["kafka", "klamm"]);
        assert_eq!((rules.clock_skew_seconds, rules.refresh_ms), (30, 3_600_000));
        set[0].1 = "com.example.Validator";
        assert!(read(&set).unwrap_err().contains("com.example.Validator: unsupported class; use org.apache"));
    }
}
