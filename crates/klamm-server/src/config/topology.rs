//! Derives a cluster's topology (ids, listeners, racks) from one broker's server properties.

use klamm_sorted::SortedMap;

use crate::config::listener_properties::{
    self, ListenerEntry, broker_listeners, is_controller_only, listeners,
};
use crate::config::sasl_config::{has_tls, is_sasl_configured, listener_requires_sasl, protocol};
use crate::config::settings::{ListenerSpec, ServerSettings, StartError};
use crate::net::bind::{HostKind, classify_host};
use crate::net::tls::Keyring;

/// Topology settings given outside the server properties, which they override.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct TopologyOverrides {
    /// Overrides [`ServerSettings::host`].
    pub host: Option<String>,
    /// Overrides [`ServerSettings::advertise`].
    pub advertise: Option<String>,
    /// Overrides [`ServerSettings::port`].
    pub port: Option<u16>,
    /// Overrides [`ServerSettings::first_broker_id`].
    pub first_broker_id: Option<i32>,
    /// Overrides [`ServerSettings::racks`], unless it is empty.
    pub racks: Vec<String>,
}

/// Sets the topology in `settings`. `given` takes precedence over the properties, and those over
/// the existing settings. Adds anything that may surprise the user to `notes`.
pub(crate) fn apply(
    settings: &mut ServerSettings,
    properties: &SortedMap<String, String>,
    given: &TopologyOverrides,
    notes: &mut Vec<String>,
) -> Result<(), StartError> {
    let brokers = settings.brokers;
    listener_properties::validate_configs(properties, &settings.listeners)?;
    let mut first_broker_keys = Vec::new();

    let is_controller = is_controller_only(properties);
    if is_controller {
        notes.push("process.roles: brokers are started too".to_owned());
    }
    // Ignore a controller's id. In Kafka, -1 means that the id is generated.
    let id = ["node.id", "broker.id"].into_iter().filter(|_| !is_controller).find_map(|key| {
        let id: i32 = properties.get(key)?.trim().parse().ok()?;
        (id >= 0).then_some((key, id))
    });
    match (given.first_broker_id, id) {
        (Some(id), _) => settings.first_broker_id = id,
        (None, Some((key, id))) => {
            settings.first_broker_id = id;
            first_broker_keys.push(key);
        }
        (None, None) => {}
    }

    let addresses = BrokerListeners::read(properties, given, settings, notes)?;
    if given.port.is_none() && addresses.port.is_some() {
        first_broker_keys.push(addresses.key);
    }
    settings.port = given.port.or(addresses.port).unwrap_or(settings.port);
    if let Some(host) = given.host.clone().or(addresses.host) {
        settings.host = host;
    }
    if let Some(advertised) = given.advertise.clone().or(addresses.advertise) {
        settings.advertise = Some(advertised);
    }
    if let Some(name) = addresses.name {
        settings.listener_name = name;
    }
    let is_given = |name: &str| settings.listeners.iter().any(|given| given.name.eq_ignore_ascii_case(name));
    let extra_listeners: Vec<_> = addresses
        .extra_listeners
        .into_iter()
        .filter(|extra_listeners| !is_given(&extra_listeners.name))
        .collect();
    settings.listeners.extend(extra_listeners);
    if brokers > 1 && !first_broker_keys.is_empty() {
        let (check_keys, are) =
            (first_broker_keys.join(" and "), if first_broker_keys.len() == 1 { "is" } else { "are" });
        notes.push(format!(
            "{check_keys} {are} applied to the first broker, and further brokers get consecutive values"
        ));
    }

    match properties.get("broker.rack").map(|rack| rack.trim()) {
        _ if !given.racks.is_empty() => {
            settings.racks.clone_from(&given.racks);
            notes.extend(without_rack(settings));
        }
        Some(rack) if !rack.is_empty() => {
            settings.racks = vec![rack.to_owned(); usize::from(brokers)];
            if brokers > 1 {
                notes.push(format!("broker.rack: all {brokers} brokers are in rack {rack}"));
            }
        }
        _ => {}
    }
    Ok(())
}

/// Returns a note that lists the brokers without a rack, if only some were given one.
fn without_rack(settings: &ServerSettings) -> Option<String> {
    let (given, brokers) = (settings.racks.len(), usize::from(settings.brokers));
    let id = |place: usize| settings.first_broker_id.saturating_add(i32::try_from(place).unwrap_or(i32::MAX));
    let subject = match brokers.checked_sub(given)? {
        0 => return None,
        1 => format!("broker {} has", id(given)),
        _ => format!("brokers {} to {} have", id(given), id(brokers - 1)),
    };
    let racks = if given == 1 { "1 rack".to_owned() } else { format!("{given} racks") };
    Some(format!("broker.rack: {racks} for {brokers} brokers, so {subject} no rack"))
}

/// The first broker's listeners.
#[derive(Debug, Default)]
struct BrokerListeners {
    host: Option<String>,
    advertise: Option<String>,
    port: Option<u16>,
    /// The listener's name, if it uses SASL or TLS.
    name: Option<String>,
    /// Additional listeners that use SASL or TLS.
    extra_listeners: Vec<ListenerSpec>,
    /// The property that the listeners come from.
    key: &'static str,
}

impl BrokerListeners {
    fn read(
        properties: &SortedMap<String, String>,
        given: &TopologyOverrides,
        settings: &ServerSettings,
        notes: &mut Vec<String>,
    ) -> Result<Self, StartError> {
        let advertised = listeners(properties, "advertised.listeners")?;
        let mut key = "listeners";
        let mut all = listeners(properties, key)?;
        if all.is_empty() {
            key = "advertised.listeners";
            all.clone_from(&advertised);
        }
        let Some(chosen) = choose(&all, key, properties, given)? else { return Ok(Self::default()) };
        let has_users =
            |listener: &str| !settings.users.is_empty() || is_sasl_configured(properties, listener);
        let mut extra_listeners = extra_listeners(&all, chosen, &advertised, properties, settings.brokers);
        extra_listeners.retain(|listener| {
            !listener_requires_sasl(properties, &listener.name) || has_users(&listener.name)
        });
        extra_listeners.retain(|listener| match check_keys(properties, &listener.name) {
            Ok(()) => true,
            Err(reason) => {
                notes.push(format!("{key}: {reason}"));
                false
            }
        });
        let opened: Vec<_> =
            [chosen.name].into_iter().chain(extra_listeners.iter().map(|entry| &*entry.name)).collect();
        if broker_listeners(&all, properties).len() > opened.len() {
            let are = if opened.len() == 1 { "is" } else { "are" };
            notes.push(format!("{key}: only {} {are} opened", opened.join(" and ")));
        }
        // Without an explicit port, a SASL listener that has no users is rejected later.
        let requires_sasl = listener_requires_sasl(properties, chosen.name);
        let is_usable = (!requires_sasl || given.port.is_none() || has_users(chosen.name))
            && check_keys(properties, chosen.name).is_ok();
        let is_secure = is_usable && (requires_sasl || has_tls(properties, chosen.name));
        if !is_usable {
            notes.push(format!("{key}: using PLAINTEXT instead of {}", protocol(properties, chosen.name)));
        }
        let name = is_secure.then(|| chosen.name.to_owned());
        let advertised = advertised.into_iter().find(|listener| listener.has_name(chosen.name));
        if let Some(advertised) =
            advertised.filter(|advertised| advertised.port != chosen.port && given.port.is_none())
        {
            let (other, port) = (advertised.port, chosen.port);
            notes.push(format!("advertised.listeners: advertising port {port} instead of {other}"));
        }
        // A listener that is bound to one address cannot be reached at another.
        let one_address = given.host.as_deref().is_some_and(|host| classify_host(host) != HostKind::Wildcard);
        let mut advertise =
            advertised.map(|advertised| advertised.host).filter(|host| !host.is_empty() && !one_address);
        let mut advertised_kind = HostKind::Loopback;
        if let Some(host) = advertise.filter(|_| given.advertise.is_none()) {
            advertised_kind = classify_host(host);
            if advertised_kind == HostKind::Remote {
                notes.push(format!(
                    "advertised.listeners: {host} is not an address of this machine, so it is not \
                     advertised"
                ));
                advertise = None;
            }
        }
        let host = match chosen.host {
            _ if given.host.is_some() || key != "listeners" => None,
            // Kafka binds all interfaces for an empty host. klamm does so only if it advertises an
            // external address of this machine.
            "" => (advertised_kind == HostKind::Local).then(|| "0.0.0.0".to_owned()),
            host if classify_host(host) == HostKind::Remote => {
                notes.push(format!("listeners: {host} is not an address of this machine"));
                None
            }
            host => Some(host.to_owned()),
        };
        let advertise = advertise.map(str::to_owned);
        Ok(Self { host, advertise, port: Some(chosen.port), name, extra_listeners, key })
    }
}

/// Checks that a listener has the keys that it needs, if it uses TLS.
fn check_keys(properties: &SortedMap<String, String>, listener: &str) -> Result<(), StartError> {
    let with_tls: &[&str] = if has_tls(properties, listener) { &[listener] } else { &[] };
    Keyring::read(properties, with_tls, &[]).map(drop)
}

/// Chooses the listener for clients. It is never a controller listener, and is the inter-broker
/// listener only if there is no alternative. Listeners without TLS and SASL are preferred.
fn choose<'a>(
    all: &[ListenerEntry<'a>],
    key: &str,
    properties: &SortedMap<String, String>,
    given: &TopologyOverrides,
) -> Result<Option<ListenerEntry<'a>>, StartError> {
    let property = |key: &str| properties.get(key).map_or("", String::as_str);
    let of_brokers = broker_listeners(all, properties);
    let inter_broker = property("inter.broker.listener.name");
    let without_tls: Vec<_> =
        of_brokers.iter().filter(|listener| !has_tls(properties, listener.name)).collect();
    let is_plain = |listener: &&&ListenerEntry<'a>| !listener_requires_sasl(properties, listener.name);
    let chosen = (without_tls.iter().find(|entry| is_plain(entry) && !entry.has_name(inter_broker)))
        .or_else(|| without_tls.iter().find(is_plain))
        .or_else(|| without_tls.iter().find(|entry| !entry.has_name(inter_broker)))
        .or_else(|| without_tls.first())
        .copied()
        .or_else(|| {
            of_brokers
                .iter()
                .find(|entry| !entry.has_name(inter_broker) && check_keys(properties, entry.name).is_ok())
        })
        .or_else(|| of_brokers.iter().find(|entry| check_keys(properties, entry.name).is_ok()))
        .or_else(|| of_brokers.first().filter(|_| given.port.is_some()));
    match (chosen, of_brokers.first()) {
        (Some(chosen), _) => Ok(Some(*chosen)),
        (None, None) => Ok(None),
        (None, Some(first)) => {
            let reason = check_keys(properties, first.name)
                .map_or_else(|reason| reason.to_string(), |()| String::new());
            Err(StartError::Settings(format!(
                "{key}={}: {reason}; to listen without TLS, set the port option or {key}=PLAINTEXT://:{}",
                property(key),
                first.port
            )))
        }
    }
}

/// Returns the SASL and TLS listeners other than `chosen`, except those whose port ranges would
/// overlap another's.
fn extra_listeners(
    all: &[ListenerEntry<'_>],
    chosen: ListenerEntry<'_>,
    advertised: &[ListenerEntry<'_>],
    properties: &SortedMap<String, String>,
    brokers: u16,
) -> Vec<ListenerSpec> {
    let mut ports = vec![chosen.port];
    let mut extra_listeners = Vec::new();
    for listener in broker_listeners(all, properties) {
        let has_free_ports =
            ports.iter().all(|port| listener.port == 0 || port.abs_diff(listener.port) >= brokers);
        let is_secure =
            listener_requires_sasl(properties, listener.name) || has_tls(properties, listener.name);
        if !has_free_ports || listener.has_name(chosen.name) || !is_secure {
            continue;
        }
        ports.push(listener.port);
        let advertised = advertised.iter().find(|advertised| advertised.has_name(listener.name));
        let is_local = |host: &&str| !host.is_empty() && classify_host(host) != HostKind::Remote;
        extra_listeners.push(ListenerSpec {
            name: listener.name.to_owned(),
            host: Some(listener.host).filter(is_local).unwrap_or("127.0.0.1").to_owned(),
            port: listener.port,
            ports: Vec::new(),
            advertise: advertised.map(|advertised| advertised.host).filter(is_local).map(str::to_owned),
            advertised_port: advertised.map(|advertised| advertised.port).filter(|port| *port != 0),
        });
    }
    extra_listeners
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::config::properties::Properties;

    /// Applies the properties to a three-broker cluster on port 9000. Returns
    /// `first id, host, advertised host, port`, the racks, and the notes.
    fn applied(
        properties: &[(&str, &str)],
        given: &TopologyOverrides,
    ) -> Result<(String, Vec<String>, String), String> {
        let mut all = Properties::default();
        for (name, value) in properties {
            all.set(*name, *value).map_err(|error| error.to_string())?;
        }
        let mut settings = ServerSettings { port: 9000, ..ServerSettings::default() };
        let notes = settings.apply_properties(all, given).map_err(|error| error.to_string())?;
        let ServerSettings { first_broker_id, host, advertise, port, racks, config, .. } = settings;
        assert!(!config.contains_key("listeners") && !config.contains_key("node.id"), "{config:?}");
        let advertised = advertise.unwrap_or_default();
        Ok((format!("{first_broker_id}, {host}, {advertised}, {port}"), racks, notes.unwrap_or_default()))
    }

    const CONSECUTIVE_NOTE: &str = "applied to the first broker, and further brokers get consecutive values";

    #[test]
    fn topology_is_derived_from_one_brokers_properties() {
        for (properties, topology, notes) in [
            (&[][..], "1, 127.0.0.1, , 9000", String::new()),
            (&[("node.id", "0")], "0, 127.0.0.1, , 9000", format!("node.id is {CONSECUTIVE_NOTE}")),
            (&[("broker.id", "7")], "7, 127.0.0.1, , 9000", format!("broker.id is {CONSECUTIVE_NOTE}")),
            (&[("broker.id", "-1")], "1, 127.0.0.1, , 9000", String::new()),
            (
                &[
                    ("node.id", "3"),
                    ("process.roles", "controller"),
                    ("listeners", "C://:1"),
                    ("controller.listener.names", "C"),
                ],
                "1, 127.0.0.1, , 9000",
                "process.roles: brokers are started too".to_owned(),
            ),
            (
                &[("listeners", "PLAINTEXT://:9092")],
                "1, 127.0.0.1, , 9092",
                format!("listeners is {CONSECUTIVE_NOTE}"),
            ),
            (
                &[
                    ("listeners", "plaintext://0.0.0.0:9092"),
                    ("advertised.listeners", "PLAINTEXT://localhost:9092"),
                ],
                "1, 0.0.0.0, localhost, 9092",
                format!("listeners is {CONSECUTIVE_NOTE}"),
            ),
            (
                &[("listeners", "PLAINTEXT://[::1]:9092")],
                "1, ::1, , 9092",
                format!("listeners is {CONSECUTIVE_NOTE}"),
            ),
            (
                &[("advertised.listeners", "PLAINTEXT://localhost:9094")],
                "1, 127.0.0.1, localhost, 9094",
                format!("advertised.listeners is {CONSECUTIVE_NOTE}"),
            ),
            (
                &[
                    ("listeners", "PLAINTEXT://203.0.113.1:9092"),
                    ("advertised.listeners", "PLAINTEXT://203.0.113.2:9094"),
                ],
                "1, 127.0.0.1, , 9092",
                format!(
                    "advertised.listeners: advertising port 9092 instead of 9094; \
                     advertised.listeners: 203.0.113.2 is not an address of this machine, so it is not \
                     advertised; listeners: 203.0.113.1 is not an address of this machine; listeners \
                     is {CONSECUTIVE_NOTE}"
                ),
            ),
            (
                &[
                    ("listeners", "IN://:1,OUT://:2,TLS://:3"),
                    ("listener.security.protocol.map", "IN:PLAINTEXT, out:PLAINTEXT,TLS:SSL"),
                    ("inter.broker.listener.name", "IN"),
                ],
                "1, 127.0.0.1, , 2",
                format!("listeners: only OUT is opened; listeners is {CONSECUTIVE_NOTE}"),
            ),
        ] {
            let (settled, racks, actual_notes) = applied(properties, &TopologyOverrides::default()).unwrap();
            assert_eq!((settled.as_str(), actual_notes), (topology, notes), "{properties:?}");
            assert!(racks.is_empty());
        }
        let (_, racks, notes) = applied(&[("broker.rack", "a")], &TopologyOverrides::default()).unwrap();
        assert_eq!(
            (racks, notes.as_str()),
            (vec!["a".to_owned(); 3], "broker.rack: all 3 brokers are in rack a")
        );
    }

    #[test]
    fn overrides_take_precedence_over_properties() {
        let properties = [
            ("node.id", "5"),
            ("broker.rack", "z"),
            ("listeners", "PLAINTEXT://203.0.113.1:9092"),
            ("advertised.listeners", "PLAINTEXT://203.0.113.1:9092"),
        ];
        let given = TopologyOverrides {
            host: Some("127.0.0.1".to_owned()),
            advertise: Some("localhost".to_owned()),
            port: Some(0),
            first_broker_id: Some(0),
            racks: vec!["a".to_owned()],
        };
        let notes = "broker.rack: 1 rack for 3 brokers, so brokers 1 to 2 have no rack".to_owned();
        let expected = ("0, 127.0.0.1, localhost, 0".to_owned(), vec!["a".to_owned()], notes);
        assert_eq!(applied(&properties, &given).unwrap(), expected);
    }

    #[test]
    fn unusable_listener_is_rejected() {
        let only = [("listeners", "SASL_SSL://:9093")];
        let error = applied(&only, &TopologyOverrides::default()).unwrap_err();
        // The rest of the reason depends on the `tls` feature.
        assert!(error.starts_with("listeners=SASL_SSL://:9093: listener SASL_SSL uses TLS"), "{error}");
        assert!(error.ends_with("set the port option or listeners=PLAINTEXT://:9093"), "{error}");
        let given = TopologyOverrides { port: Some(1), ..TopologyOverrides::default() };
        let (settled, _, notes) = applied(&only, &given).unwrap();
        assert_eq!(
            (settled.as_str(), notes.as_str()),
            ("1, 127.0.0.1, , 1", "listeners: using PLAINTEXT instead of SASL_SSL")
        );
    }

    #[test]
    fn invalid_properties_are_rejected() {
        let error = |name, value| applied(&[(name, value)], &TopologyOverrides::default()).unwrap_err();
        assert_eq!(
            error("listeners", "PLAINTEXT:9092"),
            "listeners=PLAINTEXT:9092: PLAINTEXT:9092 is not of the form NAME://HOST:PORT"
        );
        assert_eq!(
            error("num.partitions", "${env:PARTITIONS}"),
            "num.partitions=${env:PARTITIONS}: klamm does not support config.providers; set \
             num.partitions to the actual value"
        );
        assert!(error("listeners", "PLAINTEXT://:99999").contains("NAME://HOST:PORT"));
        assert_eq!(
            error("node.id", "-2"),
            "Invalid value -2 for configuration node.id: Value must be at least 0"
        );
        assert_eq!(
            error("num.partition", "1"),
            "unknown config key num.partition; did you mean num.partitions?"
        );
    }
}
