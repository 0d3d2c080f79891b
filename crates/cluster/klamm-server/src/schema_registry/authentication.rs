//! HTTP Basic authentication (RFC 7617) with the cluster's users.

use base64::Engine as _;
use base64::prelude::BASE64_STANDARD;
use klamm_common::config::plain_users;
use klamm_common::scram::{ScramMechanism, constant_time_eq};
use klamm_sorted::SortedMap;

use crate::config::sasl_config::{User, enabled, has_tls, listener_requires_sasl};
use crate::config::schema_registry::SchemaRegistryAccess;
use crate::config::settings::{ServerSettings, StartError};
use crate::driver::Driver;

/// The passwords that the registry accepts.
pub(super) struct Authenticator {
    /// The users who were configured, in order.
    users: Vec<User>,
    /// The fixed passwords, by user name.
    passwords: SortedMap<String, String>,
    /// The mechanisms whose current credentials in the cluster are accepted too.
    scram: Vec<ScramMechanism>,
}

impl Authenticator {
    /// Returns `None` if any client may use the registry, and an error if clients must
    /// authenticate but none could.
    pub(super) fn new(
        access: &SchemaRegistryAccess,
        server: &ServerSettings,
        properties: &SortedMap<String, String>,
    ) -> Result<Option<Self>, StartError> {
        let listener = &server.listener_name;
        let own_key = |key: &str| format!("listener.name.{}.{key}", listener.to_lowercase());
        let without_passwords = |method: &str, remedy: &str| {
            StartError::Settings(format!(
                "listener {listener} authenticates clients only with {method}, but the Schema Registry \
                 supports only Basic authentication; {remedy}, or disable the registry"
            ))
        };
        match access {
            SchemaRegistryAccess::Open => Ok(None),
            SchemaRegistryAccess::Users(users) => Ok(Some(Self::with_passwords(users))),
            SchemaRegistryAccess::Cluster if listener_requires_sasl(properties, listener) => {
                let mechanisms = enabled(properties, listener);
                let is_enabled = |name: &str| mechanisms.split(',').any(|it| it.trim() == name);
                let scram: Vec<_> =
                    ScramMechanism::ALL.into_iter().filter(|it| is_enabled(it.name())).collect();
                if scram.is_empty() && !is_enabled("PLAIN") {
                    return Err(without_passwords("OAUTHBEARER", "enable PLAIN or SCRAM too"));
                }
                let jaas = properties.get(&own_key("plain.sasl.jaas.config")).filter(|_| is_enabled("PLAIN"));
                let passwords = jaas.map(|jaas| plain_users(jaas)).transpose();
                let passwords = passwords.map_err(|error| StartError::Settings(error.to_string()))?;
                Ok(Some(Self {
                    users: server.users.clone(),
                    passwords: passwords.unwrap_or_default(),
                    scram,
                }))
            }
            SchemaRegistryAccess::Cluster if !server.users.is_empty() && has_tls(properties, listener) => {
                Ok(Some(Self::with_passwords(&server.users)))
            }
            SchemaRegistryAccess::Cluster => {
                let client_auth =
                    properties.get(&own_key("ssl.client.auth")).or_else(|| properties.get("ssl.client.auth"));
                if has_tls(properties, listener)
                    && client_auth.is_some_and(|value| value.trim().eq_ignore_ascii_case("required"))
                {
                    return Err(without_passwords("certificates", "add a user with a password"));
                }
                Ok(None)
            }
        }
    }

    fn with_passwords(users: &[User]) -> Self {
        let passwords = users.iter().map(|user| (user.name.clone(), user.password.clone())).collect();
        Self { users: users.to_vec(), passwords, scram: Vec::new() }
    }

    pub(super) fn first_user(&self) -> Option<&User> {
        self.users.first()
    }

    /// Returns whether the credentials are valid. Checking a SCRAM credential takes milliseconds.
    pub(super) fn accepts(&self, driver: &Driver, User { name, password }: &User) -> bool {
        let expected = self.passwords.get(name).map_or("", String::as_str);
        if password.is_empty() {
            return false;
        }
        if constant_time_eq(password.as_bytes(), expected.as_bytes()) {
            return true;
        }
        self.scram.iter().any(|mechanism| {
            let stored = driver
                .inspect("schemas", |state| state.world.scram_credentials()?.get(name, *mechanism).cloned());
            stored.is_some_and(|stored| {
                let salted = mechanism.salt(password, &stored.salt, stored.iterations);
                let given = mechanism.credential(&salted, stored.salt, stored.iterations);
                constant_time_eq(&given.stored_key, &stored.stored_key)
            })
        })
    }
}

/// Parses the value of an `Authorization` header. Returns `None` unless it has Basic credentials.
pub(super) fn basic_credentials(header: &str) -> Option<User> {
    let (_, encoded) = header.split_once(' ').filter(|(scheme, _)| scheme.eq_ignore_ascii_case("basic"))?;
    let decoded = String::from_utf8(BASE64_STANDARD.decode(encoded.trim()).ok()?).ok()?;
    let (name, password) = decoded.split_once(':')?;
    Some(User { name: name.to_owned(), password: password.to_owned() })
}
