//! SASL credentials, from `sasl.mechanism` and either `sasl.jaas.config` or librdkafka's
//! `sasl.username` and `sasl.password`.

use std::fmt;

use klamm_common::config::LoginModule;
use klamm_common::sasl::Mechanism;
use klamm_sorted::SortedMap;

use crate::client::oauth::{OAUTHBEARER, OAuthLogin};
use crate::client::security_config::SecurityConfigError;

const PLAIN: &str = "org.apache.kafka.common.security.plain.PlainLoginModule";
const SCRAM: &str = "org.apache.kafka.common.security.scram.ScramLoginModule";
const MECHANISM: &str = "sasl.mechanism";
pub(crate) const JAAS: &str = "sasl.jaas.config";

/// A SASL mechanism and the client's secret for it.
pub struct Credentials(pub(crate) Secret);

pub(crate) enum Secret {
    Password(Password),
    OAuth(OAuthLogin),
}

/// The credentials for PLAIN or SCRAM.
pub(crate) struct Password {
    pub(crate) mechanism: Mechanism,
    pub(crate) user: String,
    pub(crate) password: String,
    /// Whether the credentials are a delegation token (KIP-48).
    pub(crate) is_token: bool,
}

/// Omits the secret.
impl fmt::Debug for Credentials {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Credentials").field("mechanism", &self.mechanism()).finish_non_exhaustive()
    }
}

impl Credentials {
    /// Reads the credentials from a client's properties.
    pub(crate) fn read(properties: &SortedMap<String, String>) -> Result<Self, SecurityConfigError> {
        const SUPPORTED: &str = "PLAIN, SCRAM-SHA-256, SCRAM-SHA-512 or OAUTHBEARER";
        let set = |key: &'static str| Some((key, properties.get(key).filter(|value| !value.is_empty())?));
        let Some((key, name)) = set(MECHANISM).or_else(|| set("sasl.mechanisms")) else {
            return Err(SecurityConfigError::key(MECHANISM, format!("not set: set it to {SUPPORTED}")));
        };
        if name == OAUTHBEARER {
            return Ok(Self(Secret::OAuth(OAuthLogin::read(properties)?)));
        }
        let Some(mechanism) = Mechanism::of(name) else {
            let reason = format!("unsupported mechanism {name}: use {SUPPORTED}");
            return Err(SecurityConfigError::key(key, reason));
        };
        Ok(Self(Secret::Password(Password::read(mechanism, properties)?)))
    }

    /// Returns the name of the mechanism.
    pub(crate) const fn mechanism(&self) -> &'static str {
        match &self.0 {
            Secret::Password(password) => password.mechanism.name(),
            Secret::OAuth(_) => OAUTHBEARER,
        }
    }

    #[cfg(test)]
    pub(crate) fn password(&self) -> &Password {
        let Secret::Password(password) = &self.0 else { panic!("{self:?} has no password") };
        password
    }
}

impl Password {
    fn read(
        mechanism: Mechanism,
        properties: &SortedMap<String, String>,
    ) -> Result<Self, SecurityConfigError> {
        let get = |name: &str| properties.get(name).map(String::as_str).filter(|value| !value.is_empty());
        if let Some(config) = get(JAAS) {
            return Self::from_jaas_config(mechanism, config)
                .map_err(|reason| SecurityConfigError::key(JAAS, reason));
        }
        let missing = |key| {
            SecurityConfigError::key(
                key,
                format!("not set: set it, or put the username and password in {JAAS}"),
            )
        };
        let user = get("sasl.username").ok_or_else(|| missing("sasl.username"))?.to_owned();
        let password = get("sasl.password").ok_or_else(|| missing("sasl.password"))?.to_owned();
        Ok(Self { mechanism, user, password, is_token: false })
    }

    fn from_jaas_config(mechanism: Mechanism, config: &str) -> Result<Self, String> {
        let expected = if mechanism == Mechanism::Plain { PLAIN } else { SCRAM };
        let form = format!("{expected} required username=\"NAME\" password=\"PASSWORD\";");
        let module = LoginModule::read(config).ok_or_else(|| {
            format!("invalid value (not shown): expected {form} (including the final semicolon)")
        })?;
        // Java's PLAIN client accepts the username and password from either `LoginModule`.
        if module.class != expected && !(mechanism == Mechanism::Plain && module.class == SCRAM) {
            return Err(format!("{} does not support {}: use {form}", module.class, mechanism.name()));
        }
        let option = |name: &str| {
            let value = module.options.get(name).filter(|value| !value.is_empty()).cloned();
            value.ok_or_else(|| format!("option {name} is missing: expected {form}"))
        };
        let is_token =
            module.options.get("tokenauth").is_some_and(|value| value.eq_ignore_ascii_case("true"));
        Ok(Self { mechanism, user: option("username")?, password: option("password")?, is_token })
    }
}

#[cfg(test)]
mod tests {
    use klamm_common::scram::ScramMechanism;

    use super::*;

    fn read(properties: &[(&str, &str)]) -> Result<Credentials, String> {
        let properties =
            properties.iter().map(|(name, value)| ((*name).to_owned(), (*value).to_owned())).collect();
        Credentials::read(&properties).map_err(|error| error.to_string())
    }

    #[test]
    fn reads_java_and_librdkafka_credentials() {
        let jaas = format!("{PLAIN} required username=\"alice\" password=\"a \\\"b\\\" ;=\\\\\";");
        let alice = read(&[(MECHANISM, "PLAIN"), (JAAS, &jaas)]).unwrap();
        assert_eq!((&*alice.password().user, &*alice.password().password), ("alice", "a \"b\" ;=\\"));
        assert_eq!(format!("{alice:?}"), "Credentials { mechanism: \"PLAIN\", .. }");
        let jaas = format!("{SCRAM} required\n username=id password='hmac' tokenauth=true;");
        assert!(read(&[(MECHANISM, "SCRAM-SHA-256"), (JAAS, &jaas)]).unwrap().password().is_token);
        let both = [("sasl.mechanisms", "SCRAM-SHA-512"), ("sasl.username", "alice"), ("sasl.password", "p")];
        assert_eq!(read(&both).unwrap().password().mechanism, Mechanism::Scram(ScramMechanism::Sha512));
    }

    #[test]
    fn errors_name_the_key_and_omit_the_password() {
        let error = |properties: &[(&str, &str)]| {
            let error = read(properties).unwrap_err();
            assert!(!error.contains("secret"), "{error}");
            error
        };
        assert!(error(&[]).starts_with("sasl.mechanism: not set"));
        assert!(
            error(&[(MECHANISM, "GSSAPI")]).starts_with("sasl.mechanism: unsupported mechanism GSSAPI: ")
        );
        assert!(error(&[(MECHANISM, "PLAIN")]).starts_with("sasl.username: not set"));
        let plain = format!("{PLAIN} required username=alice password=secret");
        let no_semicolon = error(&[(MECHANISM, "PLAIN"), (JAAS, &plain)]);
        assert!(
            no_semicolon.starts_with("sasl.jaas.config: ") && no_semicolon.contains("semicolon"),
            "{no_semicolon}"
        );
        let other = error(&[(MECHANISM, "SCRAM-SHA-256"), (JAAS, &format!("{plain};"))]);
        assert!(other.contains("PlainLoginModule does not support SCRAM-SHA-256"), "{other}");
        let no_username =
            error(&[(MECHANISM, "PLAIN"), (JAAS, &format!("{PLAIN} required password=secret;"))]);
        assert!(no_username.contains("option username is missing"), "{no_username}");
    }
}
