//! The security protocol of each listener, its SASL mechanisms, and its users.

use std::fmt;
use std::str::FromStr;
use std::sync::Arc;

#[cfg(feature = "oauth")]
use klamm_common::config::JwtValidatorConfig;
use klamm_common::config::{self, OAUTHBEARER, plain_jaas_config, plain_users};
use klamm_common::scram::ScramMechanism;
use klamm_sorted::SortedMap;
use klamm_wire::messages::{AlterUserScramCredentialsRequest, ResponseKind};
use klamm_wire::{ApiKey, Request, Response};
use klamm_world::World;

use crate::config::secure_mode::SecurityProtocol;
use crate::config::settings::{ListenerSpec, ServerSettings, StartError};
use crate::driver::Driver;
#[cfg(feature = "oauth")]
use crate::jwks::JwksSources;
use crate::net::local_request::send_request;

/// The security protocol for SASL without TLS, which is also a listener name.
pub(crate) const SASL_PLAINTEXT: &str = "SASL_PLAINTEXT";
/// The security protocol for SASL over TLS.
const SASL_SSL: &str = "SASL_SSL";
/// The security protocol for TLS without SASL.
const SSL: &str = "SSL";
/// The security protocol without TLS or SASL, which is also the default listener name.
pub(crate) const PLAINTEXT: &str = "PLAINTEXT";
/// The password-based SASL mechanisms.
const PASSWORD_MECHANISMS: [&str; 3] = ["PLAIN", "SCRAM-SHA-256", "SCRAM-SHA-512"];
const ENABLED_MECHANISMS: &str = "sasl.enabled.mechanisms";
const PROTOCOL_MAP: &str = "listener.security.protocol.map";

/// A SASL user.
#[derive(Clone, PartialEq, Eq)]
pub struct User {
    pub name: String,
    pub password: String,
}

/// Omits the password.
impl fmt::Debug for User {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("User").field("name", &self.name).finish_non_exhaustive()
    }
}

impl FromStr for User {
    type Err = String;

    /// Parses `NAME:PASSWORD`. The password may contain colons.
    fn from_str(text: &str) -> Result<Self, String> {
        match text.split_once(':') {
            Some((name, password)) if !name.is_empty() && !password.is_empty() => {
                Ok(Self { name: name.to_owned(), password: password.to_owned() })
            }
            _ => Err("expected NAME:PASSWORD, such as alice:secret".to_owned()),
        }
    }
}

/// Returns a listener's security protocol from `listener.security.protocol.map`. An unmapped
/// listener yields its own name.
pub(crate) fn protocol(properties: &SortedMap<String, String>, listener: &str) -> String {
    let map = properties.get(PROTOCOL_MAP).map_or("", String::as_str);
    let mut pairs = map.split(',').filter_map(|pair| pair.split_once(':'));
    let mapped = pairs.find(|(name, _)| name.trim().eq_ignore_ascii_case(listener));
    mapped.map_or(listener, |(_, protocol)| protocol.trim()).to_ascii_uppercase()
}

/// Returns the `security.protocol` for a listener's clients. An unrecognized name means
/// `PLAINTEXT`.
pub(crate) fn client_protocol(properties: &SortedMap<String, String>, listener: &str) -> &'static str {
    let protocol = protocol(properties, listener);
    [SASL_PLAINTEXT, SASL_SSL, SSL].into_iter().find(|known| *known == protocol).unwrap_or(PLAINTEXT)
}

/// Adds any missing listeners to `listener.security.protocol.map`, because Kafka requires an entry
/// for each.
pub(crate) fn complete_protocol_map<'a>(
    properties: &mut SortedMap<String, String>,
    listeners: impl IntoIterator<Item = &'a str>,
) {
    let map = protocol_map(properties);
    let is_mapped = |name: &str| {
        let mut names = map.split(',').filter_map(|pair| pair.split_once(':'));
        names.any(|(mapped, _)| mapped.trim().eq_ignore_ascii_case(name))
    };
    let missing: Vec<_> = listeners.into_iter().filter(|name| !is_mapped(name)).collect();
    let missing = missing.iter().map(|name| format!("{name}:{}", client_protocol(properties, name)));
    let all: Vec<_> = [map.clone()].into_iter().chain(missing).filter(|part| !part.is_empty()).collect();
    if all.len() > 1 {
        properties.insert(PROTOCOL_MAP.to_owned(), all.join(","));
    }
}

/// Returns whether a listener requires SASL.
pub(crate) fn listener_requires_sasl(properties: &SortedMap<String, String>, listener: &str) -> bool {
    [SASL_PLAINTEXT, SASL_SSL].contains(&&*protocol(properties, listener))
}

/// Returns whether a listener uses TLS.
pub(crate) fn has_tls(properties: &SortedMap<String, String>, listener: &str) -> bool {
    [SSL, SASL_SSL].contains(&&*protocol(properties, listener))
}

/// Returns whether a listener uses TLS or SASL.
pub(crate) fn is_secured(properties: &SortedMap<String, String>, listener: &str) -> bool {
    client_protocol(properties, listener) != PLAINTEXT
}

/// Makes the first listener, which is called `name`, use `wanted`. A plaintext listener is named
/// after its new protocol if possible. A secured one keeps its name, and so its own properties.
///
/// # Errors
///
/// Returns an error if the listener would lose TLS or SASL.
pub(crate) fn secure_first_listener(
    name: &mut String,
    others: &[ListenerSpec],
    properties: &mut SortedMap<String, String>,
    wanted: SecurityProtocol,
) -> Result<(), StartError> {
    match protocol(properties, name).parse::<SecurityProtocol>() {
        Ok(current) if current != wanted && wanted != SecurityProtocol::SaslSsl => {
            return Err(StartError::Settings(format!(
                "the secure option is {wanted}, but listener {name} is configured for {current} and would \
                 lose that protection; set the option to {current}, or remove it"
            )));
        }
        Err(_) if !others.iter().any(|other| other.name.eq_ignore_ascii_case(wanted.name())) => {
            wanted.name().clone_into(name);
        }
        _ => {}
    }
    if protocol(properties, name) != wanted.name() {
        let is_other = |entry: &&str| {
            entry.split_once(':').is_some_and(|(listener, _)| !listener.trim().eq_ignore_ascii_case(name))
        };
        let (map, own) = (protocol_map(properties), format!("{name}:{wanted}"));
        let entries: Vec<_> = map.split(',').filter(is_other).chain([&*own]).collect();
        properties.insert(PROTOCOL_MAP.to_owned(), entries.join(","));
    }
    Ok(())
}

/// Returns `listener.security.protocol.map`, or its default.
fn protocol_map(properties: &SortedMap<String, String>) -> String {
    let default_map = || config::broker_key(PROTOCOL_MAP)?.default;
    properties.get(PROTOCOL_MAP).map(String::as_str).or_else(default_map).unwrap_or_default().to_owned()
}

/// Returns whether a listener accepts OAUTHBEARER.
fn accepts_oauthbearer(properties: &SortedMap<String, String>, listener: &str) -> bool {
    listener_requires_sasl(properties, listener)
        && enabled(properties, listener).split(',').any(|name| name.trim() == OAUTHBEARER)
}

/// Returns the `sasl.mechanism` that clients of a SASL listener should use.
pub(crate) fn mechanism(properties: &SortedMap<String, String>, listener: &str) -> &'static str {
    let enabled = enabled(properties, listener);
    let is_enabled = |known: &&str| enabled.split(',').any(|name| name.trim() == *known);
    PASSWORD_MECHANISMS.into_iter().chain([OAUTHBEARER]).find(is_enabled).unwrap_or(PASSWORD_MECHANISMS[0])
}

/// Returns the first password-based mechanism that a listener has enabled, or PLAIN if there is
/// none.
pub(crate) fn password_mechanism(properties: &SortedMap<String, String>, listener: &str) -> &'static str {
    let found = mechanism(properties, listener);
    if found == OAUTHBEARER { PASSWORD_MECHANISMS[0] } else { found }
}

/// Returns the JWKS sources of all listeners that accept signed JWTs.
///
/// # Errors
///
/// Returns an error if the OAUTHBEARER configuration is invalid.
#[cfg(feature = "oauth")]
pub(crate) fn jwks_sources(
    settings: &ServerSettings,
    properties: &SortedMap<String, String>,
) -> Result<JwksSources, StartError> {
    let extra = settings.listeners.iter().map(|listener| &listener.name);
    let invalid = |error: String| StartError::Settings(error);
    let mut jwks_sources = JwksSources::default();
    for name in [&settings.listener_name].into_iter().chain(extra) {
        if !accepts_oauthbearer(properties, name) {
            continue;
        }
        let config =
            config::BrokerConfig::new(properties.clone()).map_err(|error| invalid(error.to_string()))?;
        match JwtValidatorConfig::read(&config, name).map_err(|error| invalid(error.to_string()))? {
            JwtValidatorConfig::Signed(rules) => jwks_sources.add(&rules).map_err(invalid)?,
            JwtValidatorConfig::Unsecured(_) => {
                let url = config::broker::SASL_OAUTHBEARER_JWKS_ENDPOINT_URL;
                if config.get_for_listener(name, OAUTHBEARER, url).is_some() {
                    tracing::warn!(
                        "listener {name} accepts unsigned tokens and ignores {}, as in Kafka; to verify \
                         signatures, set listener.name.{}.oauthbearer.sasl.server.callback.handler.class",
                        url.name(),
                        name.to_lowercase()
                    );
                }
            }
        }
    }
    Ok(jwks_sources)
}

/// Adds the users of `settings` to every SASL listener.
///
/// If there are users but no SASL listener, the first listener becomes one, unless it uses TLS,
/// where users can authenticate by certificate.
///
/// # Errors
///
/// Returns an error if no client could authenticate on one of the listeners, or no listener would
/// authenticate the users.
pub(crate) fn prepare(
    settings: &mut ServerSettings,
    properties: &mut SortedMap<String, String>,
) -> Result<(), StartError> {
    let mut names: Vec<String> = settings.listeners.iter().map(|listener| listener.name.clone()).collect();
    names.push(settings.listener_name.clone());
    names.retain(|name| listener_requires_sasl(properties, name));
    if !settings.users.is_empty() && names.is_empty() && !has_tls(properties, &settings.listener_name) {
        let sasl = SecurityProtocol::SaslPlaintext;
        secure_first_listener(&mut settings.listener_name, &settings.listeners, properties, sasl)?;
        names.push(settings.listener_name.clone());
    }
    if !settings.users.is_empty() && names.is_empty() {
        check_certificates_identify_users(settings, properties)?;
    }
    if is_secured(properties, &settings.listener_name) {
        for open in settings.listeners.iter().filter(|listener| !is_secured(properties, &listener.name)) {
            tracing::warn!(
                "listener {} accepts unauthenticated clients; to secure it too, map it to {} in {PROTOCOL_MAP}",
                open.name,
                protocol(properties, &settings.listener_name)
            );
        }
    }
    for name in names {
        let listener_key = |key: &str| format!("listener.name.{}.{key}", name.to_lowercase());
        if !settings.users.is_empty() && !properties.contains_key(&listener_key(ENABLED_MECHANISMS)) {
            properties.entry(ENABLED_MECHANISMS.to_owned()).or_insert_with(|| PASSWORD_MECHANISMS.join(","));
        }
        let enabled = enabled(properties, &name);
        let accepts_oauthbearer = accepts_oauthbearer(properties, &name);
        if accepts_oauthbearer && cfg!(not(feature = "oauth")) {
            return Err(StartError::Settings(format!(
                "listener {name} enables OAUTHBEARER ({ENABLED_MECHANISMS}={enabled}), which requires the \
                 `oauth` feature of the klamm crate"
            )));
        }
        if !accepts_oauthbearer
            && !PASSWORD_MECHANISMS.iter().any(|known| enabled.split(',').any(|name| name.trim() == *known))
        {
            return Err(StartError::Settings(format!(
                "listener {name} requires SASL, but {ENABLED_MECHANISMS}={enabled} contains no supported \
                 mechanism: set it to one of {}, {OAUTHBEARER}",
                PASSWORD_MECHANISMS.join(", ")
            )));
        }
        let key = listener_key("plain.sasl.jaas.config");
        let mut users = properties.get(&key).map_or_else(|| Ok(SortedMap::new()), |value| plain_users(value));
        let users =
            users.as_mut().map_err(|error| StartError::Settings(format!("listener {name}: {error}")))?;
        users.extend(settings.users.iter().map(|user| (user.name.clone(), user.password.clone())));
        if users.is_empty() && enabled.trim() == PASSWORD_MECHANISMS[0] {
            return Err(StartError::Settings(format!(
                "listener {name} requires SASL but has no users: add a user, such as alice:secret, or \
                 set {key}"
            )));
        }
        let users = users.iter().map(|(name, password)| (name.as_str(), password.as_str()));
        properties.insert(key, plain_jaas_config(users));
    }
    Ok(())
}

/// Rejects users on a TLS listener that checks neither their passwords nor their certificates.
fn check_certificates_identify_users(
    settings: &ServerSettings,
    properties: &SortedMap<String, String>,
) -> Result<(), StartError> {
    let name = &settings.listener_name;
    let own_key = format!("listener.name.{}.ssl.client.auth", name.to_lowercase());
    if properties.contains_key(&own_key) || properties.contains_key("ssl.client.auth") {
        return Ok(());
    }
    Err(StartError::Settings(format!(
        "users are configured, but listener {name} uses SSL and does not authenticate clients; map it to \
         SASL_SSL in {PROTOCOL_MAP}, or set ssl.client.auth=required"
    )))
}

/// Creates the users' SCRAM credentials through the admin API, and waits until every broker has
/// them.
///
/// # Errors
///
/// Returns an error if the cluster rejects a credential.
pub(crate) async fn create_scram_credentials(driver: &Arc<Driver>, users: &[User]) -> Result<(), StartError> {
    if users.is_empty() {
        return Ok(());
    }
    let (broker, cluster_id) = driver
        .inspect("users", |state| (state.world.settings().brokers[0].node, state.world.cluster_id().clone()));
    let mut results = Vec::new();
    // Send one request per mechanism, because a request may list each user only once.
    for mechanism in ScramMechanism::ALL {
        let upsertions = users
            .iter()
            .map(|user| mechanism.upsertion(&user.name, &user.password, cluster_id.as_bytes()))
            .collect();
        let request = AlterUserScramCredentialsRequest::default().with_upsertions(upsertions);
        let request = Request::AlterUserScramCredentials(request);
        let response = send_request(driver, broker, ApiKey::AlterUserScramCredentials, 0, request).await;
        let Some(Response::Other(response)) = response else {
            return Err(StartError::Settings(
                "cannot create the SCRAM credentials: the broker went down".to_owned(),
            ));
        };
        if let ResponseKind::AlterUserScramCredentials(response) = *response {
            results.extend(response.results);
        }
    }
    if let Some(rejected) = results.iter().find(|result| result.error_code != 0) {
        let (user, reason) =
            (&rejected.user, rejected.error_message.as_deref().unwrap_or("the request was rejected"));
        return Err(StartError::Settings(format!(
            "cannot create SCRAM credentials for user {user}: {reason}"
        )));
    }
    let is_known = |world: &World| users.iter().all(|user| world.is_user_known(&user.name));
    driver.wait_for("users", |state| is_known(&state.world).then_some(())).await;
    Ok(())
}

/// Returns a listener's `sasl.enabled.mechanisms`.
pub(crate) fn enabled(properties: &SortedMap<String, String>, listener: &str) -> String {
    let listener_key = format!("listener.name.{}.{ENABLED_MECHANISMS}", listener.to_lowercase());
    let set =
        properties.get(&listener_key).or_else(|| properties.get(ENABLED_MECHANISMS)).map(String::as_str);
    set.or_else(|| config::broker_key(ENABLED_MECHANISMS)?.default).unwrap_or_default().to_owned()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn prepared(settings: ServerSettings) -> Result<(String, SortedMap<String, String>), String> {
        let (mut settings, mut properties) = (settings.clone(), settings.config);
        prepare(&mut settings, &mut properties).map_err(|error| error.to_string())?;
        Ok((settings.listener_name, properties))
    }

    fn with(config: &[(&str, &str)], users: &[&str]) -> ServerSettings {
        ServerSettings {
            config: config.iter().map(|(key, value)| ((*key).to_owned(), (*value).to_owned())).collect(),
            users: users.iter().map(|user| user.parse().unwrap()).collect(),
            ..ServerSettings::default()
        }
    }

    #[test]
    fn users_are_added_to_the_sasl_listeners() {
        let (name, properties) = prepared(with(&[], &["alice:se:cret"])).unwrap();
        assert_eq!(name, "SASL_PLAINTEXT");
        let users = plain_users(&properties["listener.name.sasl_plaintext.plain.sasl.jaas.config"]).unwrap();
        assert_eq!(users.get("alice").map(String::as_str), Some("se:cret"));

        let mut settings =
            with(&[("listener.security.protocol.map", "Out:SASL_PLAINTEXT")], &["alice:secret"]);
        settings.listeners = vec!["OUT=127.0.0.1:0".parse().unwrap()];
        let (name, properties) = prepared(settings).unwrap();
        assert_eq!(name, "PLAINTEXT");
        assert!(properties.contains_key("listener.name.out.plain.sasl.jaas.config"));
        // Without users or SASL listeners, nothing changes.
        assert_eq!(prepared(with(&[], &[])).unwrap(), ("PLAINTEXT".to_owned(), SortedMap::new()));
    }

    #[test]
    fn sasl_listener_without_usable_mechanism_or_users_is_rejected() {
        let secure =
            |config| ServerSettings { listener_name: SASL_PLAINTEXT.to_owned(), ..with(config, &[]) };
        assert!(prepared(secure(&[])).unwrap_err().contains("=GSSAPI contains no supported mechanism"));
        assert!(prepared(secure(&[(ENABLED_MECHANISMS, "PLAIN")])).unwrap_err().contains("add a user"));
        prepared(secure(&[(ENABLED_MECHANISMS, "SCRAM-SHA-256")])).unwrap();
        let key = "listener.name.sasl_plaintext.plain.sasl.jaas.config";
        let error = prepared(secure(&[(ENABLED_MECHANISMS, "PLAIN"), (key, "alice=secret")])).unwrap_err();
        assert!(error.contains("expected the form") && !error.contains("secret"), "{error}");
    }

    #[test]
    fn user_requires_a_name_and_a_password() {
        for invalid in ["", "alice", "alice:", ":secret"] {
            invalid.parse::<User>().unwrap_err();
        }
        assert_eq!(format!("{:?}", "alice:secret".parse::<User>().unwrap()), "User { name: \"alice\", .. }");
    }
}
