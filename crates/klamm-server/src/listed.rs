//! Parses `listeners` and `advertised.listeners`, and validates the listener names
//! (`KafkaConfig.validateValues`).

use klamm_sorted::SortedMap;

use crate::logins::PLAINTEXT;
use crate::secured::SecurityProtocol;
use crate::settings::{ListenerSpec, StartError};

const LISTENERS: &str = "listeners";
const ADVERTISED: &str = "advertised.listeners";
/// The property that names the inter-broker listener.
const OWN: &str = "inter.broker.listener.name";

/// One entry of `listeners` or `advertised.listeners`.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Listener<'a> {
    pub(crate) name: &'a str,
    pub(crate) host: &'a str,
    pub(crate) port: u16,
}

impl Listener<'_> {
    /// Returns whether the listener has this name, ignoring case.
    pub(crate) fn is(&self, name: &str) -> bool {
        self.name.eq_ignore_ascii_case(name.trim())
    }
}

/// Parses the entries of `listeners` or `advertised.listeners`.
pub(crate) fn listeners<'a>(
    properties: &'a SortedMap<String, String>,
    key: &str,
) -> Result<Vec<Listener<'a>>, StartError> {
    let value = properties.get(key).map_or("", String::as_str);
    let entries = value.split(',').map(str::trim).filter(|entry| !entry.is_empty());
    let read = |entry: &'a str| {
        let (name, address) = entry.split_once("://")?;
        let (host, port) = address.rsplit_once(':')?;
        let host = host.strip_prefix('[').and_then(|host| host.strip_suffix(']')).unwrap_or(host);
        Some(Listener { name, host, port: port.parse().ok()? })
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
pub(crate) fn of_brokers<'a>(
    all: &[Listener<'a>],
    properties: &SortedMap<String, String>,
) -> Vec<Listener<'a>> {
    let names = properties.get("controller.listener.names").map_or("", String::as_str);
    all.iter().filter(|one| !names.split(',').any(|name| one.is(name))).copied().collect()
}

/// Returns whether the properties describe a controller-only node.
pub(crate) fn are_controllers(properties: &SortedMap<String, String>) -> bool {
    properties.get("process.roles").is_some_and(|roles| roles.trim() == "controller")
}

/// Rejects properties that refer to an undefined listener. `extra` are the listeners defined
/// outside the properties.
pub(crate) fn check(
    properties: &SortedMap<String, String>,
    further: &[ListenerSpec],
) -> Result<(), StartError> {
    let wrong = |key: &str, why: String| {
        let value = properties.get(key).map_or("", String::as_str);
        Err(StartError::Settings(format!("{key}={value}: {why}")))
    };
    let (all, told) = (listeners(properties, LISTENERS)?, listeners(properties, ADVERTISED)?);
    if told.iter().any(|listener| listener.host == "0.0.0.0") {
        return wrong(
            ADVERTISED,
            "clients cannot connect to 0.0.0.0; advertise a host name, such as localhost".to_owned(),
        );
    }
    let is_opened = |told: &&Listener<'_>| all.is_empty() || all.iter().any(|one| one.is(told.name));
    if let Some(stray) = told.iter().find(|told| !is_opened(told)) {
        let names: Vec<_> = all.iter().map(|listener| listener.name).collect();
        return wrong(
            ADVERTISED,
            format!("{} is not defined in {LISTENERS}; expected one of: {}", stray.name, names.join(", ")),
        );
    }
    let Some(own) = properties.get(OWN).filter(|_| !are_controllers(properties)) else { return Ok(()) };
    let own = own.trim();
    if properties.contains_key("security.inter.broker.protocol") {
        return wrong(OWN, "security.inter.broker.protocol is also set; set only one of them".to_owned());
    }
    let listed = of_brokers(if told.is_empty() { &all } else { &told }, properties);
    // If no property names the listener, it is named after its security protocol.
    let is_unnamed = listed.is_empty() && own.parse::<SecurityProtocol>().is_ok();
    let mut names: Vec<_> = listed.iter().map(|listener| listener.name).collect();
    if names.is_empty() {
        names.push(PLAINTEXT);
    }
    names.extend(further.iter().map(|listener| &*listener.name));
    if is_unnamed || names.iter().any(|name| name.eq_ignore_ascii_case(own)) {
        return Ok(());
    }
    wrong(OWN, format!("no broker listener has this name; expected one of: {}", names.join(", ")))
}
