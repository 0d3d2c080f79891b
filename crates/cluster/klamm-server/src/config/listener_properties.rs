//! Parses `listeners` and `advertised.listeners`, and validates the listener names
//! (`KafkaConfig.validateValues`).

use klamm_sorted::SortedMap;

use crate::config::sasl_config::{PLAINTEXT, client_protocol, protocol};
use crate::config::secure_mode::SecurityProtocol;
use crate::config::settings::{ListenerSpec, StartError};

const LISTENERS: &str = "listeners";
const ADVERTISED: &str = "advertised.listeners";
/// The property that names the inter-broker listener.
const INTER_BROKER_LISTENER: &str = "inter.broker.listener.name";

/// One entry of `listeners` or `advertised.listeners`.
#[derive(Debug, Clone, Copy)]
pub(crate) struct ListenerEntry<'a> {
    pub(crate) name: &'a str,
    pub(crate) host: &'a str,
    pub(crate) port: u16,
}

impl ListenerEntry<'_> {
    /// Returns whether the listener has this name, ignoring case.
    pub(crate) fn has_name(&self, name: &str) -> bool {
        self.name.eq_ignore_ascii_case(name.trim())
    }
}

/// Parses the entries of `listeners` or `advertised.listeners`.
pub(crate) fn listeners<'a>(
    properties: &'a SortedMap<String, String>,
    key: &str,
) -> Result<Vec<ListenerEntry<'a>>, StartError> {
    let value = properties.get(key).map_or("", String::as_str);
    let entries = value.split(',').map(str::trim).filter(|entry| !entry.is_empty());
    let read = |entry: &'a str| {
        let (name, address) = entry.split_once("://")?;
        let (host, port) = address.rsplit_once(':')?;
        let host = host.strip_prefix('[').and_then(|host| host.strip_suffix(']')).unwrap_or(host);
        Some(ListenerEntry { name, host, port: port.parse().ok()? })
    };
    entries
        .map(|entry| {
            read(entry).ok_or_else(|| {
                StartError::Settings(format!("{key}={value}: {entry} is not of the form NAME://HOST:PORT"))
            })
        })
        .collect()
}

/// Returns the listeners that are not controller listeners.
pub(crate) fn broker_listeners<'a>(
    all: &[ListenerEntry<'a>],
    properties: &SortedMap<String, String>,
) -> Vec<ListenerEntry<'a>> {
    let names = properties.get("controller.listener.names").map_or("", String::as_str);
    all.iter().filter(|entry| !names.split(',').any(|name| entry.has_name(name))).copied().collect()
}

/// Returns whether the properties describe a controller-only node.
pub(crate) fn is_controller_only(properties: &SortedMap<String, String>) -> bool {
    properties.get("process.roles").is_some_and(|roles| roles.trim() == "controller")
}

/// Rejects properties that refer to an undefined listener. `extra` are the listeners defined
/// outside the properties.
pub(crate) fn validate_configs(
    properties: &SortedMap<String, String>,
    extra: &[ListenerSpec],
) -> Result<(), StartError> {
    let invalid = |key: &str, reason: String| {
        let value = properties.get(key).map_or("", String::as_str);
        Err(StartError::Settings(format!("{key}={value}: {reason}")))
    };
    let (all, advertised) = (listeners(properties, LISTENERS)?, listeners(properties, ADVERTISED)?);
    if advertised.iter().any(|listener| listener.host == "0.0.0.0") {
        return invalid(
            ADVERTISED,
            "clients cannot connect to 0.0.0.0; advertise a host name, such as localhost".to_owned(),
        );
    }
    let is_defined = |advertised: &&ListenerEntry<'_>| {
        all.is_empty() || all.iter().any(|entry| entry.has_name(advertised.name))
    };
    if let Some(stray) = advertised.iter().find(|advertised| !is_defined(advertised)) {
        let names: Vec<_> = all.iter().map(|listener| listener.name).collect();
        return invalid(
            ADVERTISED,
            format!("{} is not defined in {LISTENERS}; expected one of: {}", stray.name, names.join(", ")),
        );
    }
    // A listener without a protocol is plaintext, unless its name or any key suggests otherwise.
    let (key, opened) = if all.is_empty() { (ADVERTISED, &advertised) } else { (LISTENERS, &all) };
    let has_protocol = |name: &str| protocol(properties, name) == client_protocol(properties, name);
    if let Some(listener) = broker_listeners(opened, properties).iter().find(|entry| {
        !has_protocol(entry.name)
            && (mentions_security(entry.name) || properties.keys().any(|key| mentions_security(key)))
    }) {
        let name = listener.name;
        return invalid(
            key,
            format!(
                "no security protocol is defined for listener {name}; add it to \
                 listener.security.protocol.map, such as {name}:SASL_SSL or {name}:PLAINTEXT"
            ),
        );
    }
    let Some(inter_broker) =
        properties.get(INTER_BROKER_LISTENER).filter(|_| !is_controller_only(properties))
    else {
        return Ok(());
    };
    let inter_broker = inter_broker.trim();
    if properties.contains_key("security.inter.broker.protocol") {
        return invalid(
            INTER_BROKER_LISTENER,
            "security.inter.broker.protocol is also set; set only one of them".to_owned(),
        );
    }
    let listed = broker_listeners(if advertised.is_empty() { &all } else { &advertised }, properties);
    // If no property names the listener, it is named after its security protocol.
    let is_unnamed = listed.is_empty() && inter_broker.parse::<SecurityProtocol>().is_ok();
    let mut names: Vec<_> = listed.iter().map(|listener| listener.name).collect();
    if names.is_empty() {
        names.push(PLAINTEXT);
    }
    names.extend(extra.iter().map(|listener| &*listener.name));
    if is_unnamed || names.iter().any(|name| name.eq_ignore_ascii_case(inter_broker)) {
        return Ok(());
    }
    invalid(
        INTER_BROKER_LISTENER,
        format!("no broker listener has this name; expected one of: {}", names.join(", ")),
    )
}

/// Returns `true` if a listener name or a configuration key refers to TLS or authentication.
fn mentions_security(name: &str) -> bool {
    let name = name.to_ascii_lowercase();
    ["ssl", "tls", "sasl", "scram", "oauth", "secure"].iter().any(|word| name.contains(word))
}
