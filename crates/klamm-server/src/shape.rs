//! Derives a cluster's topology (ids, listeners, racks) from one broker's server properties.

use klamm_sorted::SortedMap;

use crate::bind::{Place, place};
use crate::listed::{self, Listener, are_controllers, listeners, of_brokers};
use crate::logins::{are_needed, can_log_in, has_tls, protocol};
use crate::settings::{ListenerSpec, ServerSettings, StartError};
use crate::tls::Keyring;

/// Topology settings given outside the server properties, which they override.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Shape {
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
pub(crate) fn settle(
    settings: &mut ServerSettings,
    properties: &SortedMap<String, String>,
    given: &Shape,
    notes: &mut Vec<String>,
) -> Result<(), StartError> {
    let brokers = settings.brokers;
    listed::check(properties, &settings.listeners)?;
    let mut first_brokers = Vec::new();

    let is_controller = are_controllers(properties);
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
            first_brokers.push(key);
        }
        (None, None) => {}
    }

    let addresses = Addresses::read(properties, given, settings, notes)?;
    if given.port.is_none() && addresses.port.is_some() {
        first_brokers.push(addresses.key);
    }
    settings.port = given.port.or(addresses.port).unwrap_or(settings.port);
    if let Some(host) = given.host.clone().or(addresses.host) {
        settings.host = host;
    }
    if let Some(told) = given.advertise.clone().or(addresses.advertise) {
        settings.advertise = Some(told);
    }
    if let Some(name) = addresses.name {
        settings.listener_name = name;
    }
    let is_given = |name: &str| settings.listeners.iter().any(|given| given.name.eq_ignore_ascii_case(name));
    let further: Vec<_> = addresses.further.into_iter().filter(|further| !is_given(&further.name)).collect();
    settings.listeners.extend(further);
    if brokers > 1 && !first_brokers.is_empty() {
        let (keys, are) = (first_brokers.join(" and "), if first_brokers.len() == 1 { "is" } else { "are" });
        notes.push(format!(
            "{keys} {are} applied to the first broker, and further brokers get consecutive values"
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
    let who = match brokers.checked_sub(given)? {
        0 => return None,
        1 => format!("broker {} has", id(given)),
        _ => format!("brokers {} to {} have", id(given), id(brokers - 1)),
    };
    let racks = if given == 1 { "1 rack".to_owned() } else { format!("{given} racks") };
    Some(format!("broker.rack: {racks} for {brokers} brokers, so {who} no rack"))
}

/// The first broker's listeners.
#[derive(Debug, Default)]
struct Addresses {
    host: Option<String>,
    advertise: Option<String>,
    port: Option<u16>,
    /// The listener's name, if it uses SASL or TLS.
    name: Option<String>,
    /// Additional listeners that use SASL or TLS.
    further: Vec<ListenerSpec>,
    /// The property that the listeners come from.
    key: &'static str,
}

impl Addresses {
    fn read(
        properties: &SortedMap<String, String>,
        given: &Shape,
        settings: &ServerSettings,
        notes: &mut Vec<String>,
    ) -> Result<Self, StartError> {
        let told = listeners(properties, "advertised.listeners")?;
        let mut key = "listeners";
        let mut all = listeners(properties, key)?;
        if all.is_empty() {
            key = "advertised.listeners";
            all.clone_from(&told);
        }
        let Some(chosen) = choose(&all, key, properties, given)? else { return Ok(Self::default()) };
        let has_users = |listener: &str| !settings.users.is_empty() || can_log_in(properties, listener);
        let mut further = further(&all, chosen, &told, properties, settings.brokers);
        further.retain(|listener| !are_needed(properties, &listener.name) || has_users(&listener.name));
        further.retain(|listener| match keys(properties, &listener.name) {
            Ok(()) => true,
            Err(why) => {
                notes.push(format!("{key}: {why}"));
                false
            }
        });
        let opened: Vec<_> = [chosen.name].into_iter().chain(further.iter().map(|one| &*one.name)).collect();
        if of_brokers(&all, properties).len() > opened.len() {
            let are = if opened.len() == 1 { "is" } else { "are" };
            notes.push(format!("{key}: only {} {are} opened", opened.join(" and ")));
        }
        // Without an explicit port, a SASL listener that has no users is rejected later.
        let needs_login = are_needed(properties, chosen.name);
        let is_usable = (!needs_login || given.port.is_none() || has_users(chosen.name))
            && keys(properties, chosen.name).is_ok();
        let is_secure = is_usable && (needs_login || has_tls(properties, chosen.name));
        if !is_usable {
            notes.push(format!("{key}: using PLAINTEXT instead of {}", protocol(properties, chosen.name)));
        }
        let name = is_secure.then(|| chosen.name.to_owned());
        let told = told.into_iter().find(|listener| listener.is(chosen.name));
        if let Some(told) = told.filter(|told| told.port != chosen.port && given.port.is_none()) {
            let (other, port) = (told.port, chosen.port);
            notes.push(format!("advertised.listeners: advertising port {port} instead of {other}"));
        }
        // A listener that is bound to one address cannot be reached at another.
        let one_address = given.host.as_deref().is_some_and(|host| place(host) != Place::Everywhere);
        let mut advertise = told.map(|told| told.host).filter(|host| !host.is_empty() && !one_address);
        let mut reach = Place::Loopback;
        if let Some(host) = advertise.filter(|_| given.advertise.is_none()) {
            reach = place(host);
            if reach == Place::Elsewhere {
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
            "" => (reach == Place::Here).then(|| "0.0.0.0".to_owned()),
            host if place(host) == Place::Elsewhere => {
                notes.push(format!("listeners: {host} is not an address of this machine"));
                None
            }
            host => Some(host.to_owned()),
        };
        let advertise = advertise.map(str::to_owned);
        Ok(Self { host, advertise, port: Some(chosen.port), name, further, key })
    }
}

/// Checks that a listener has the keys that it needs, if it uses TLS.
fn keys(properties: &SortedMap<String, String>, listener: &str) -> Result<(), StartError> {
    let with_tls: &[&str] = if has_tls(properties, listener) { &[listener] } else { &[] };
    Keyring::read(properties, with_tls, &[]).map(drop)
}

/// Chooses the listener for clients. It is never a controller listener, and is the inter-broker
/// listener only if there is no alternative. Listeners without TLS and SASL are preferred.
fn choose<'a>(
    all: &[Listener<'a>],
    key: &str,
    properties: &SortedMap<String, String>,
    given: &Shape,
) -> Result<Option<Listener<'a>>, StartError> {
    let property = |key: &str| properties.get(key).map_or("", String::as_str);
    let of_brokers = of_brokers(all, properties);
    let own = property("inter.broker.listener.name");
    let open: Vec<_> = of_brokers.iter().filter(|listener| !has_tls(properties, listener.name)).collect();
    let is_plain = |listener: &&&Listener<'a>| !are_needed(properties, listener.name);
    let chosen = (open.iter().find(|one| is_plain(one) && !one.is(own)))
        .or_else(|| open.iter().find(is_plain))
        .or_else(|| open.iter().find(|one| !one.is(own)))
        .or_else(|| open.first())
        .copied()
        .or_else(|| of_brokers.iter().find(|one| !one.is(own) && keys(properties, one.name).is_ok()))
        .or_else(|| of_brokers.iter().find(|one| keys(properties, one.name).is_ok()))
        .or_else(|| of_brokers.first().filter(|_| given.port.is_some()));
    match (chosen, of_brokers.first()) {
        (Some(chosen), _) => Ok(Some(*chosen)),
        (None, None) => Ok(None),
        (None, Some(first)) => {
            let why = keys(properties, first.name).map_or_else(|why| why.to_string(), |()| String::new());
            Err(StartError::Settings(format!(
                "{key}={}: {why}; to listen without TLS, set the port option or {key}=PLAINTEXT://:{}",
                property(key),
                first.port
            )))
        }
    }
}

/// Returns the SASL and TLS listeners other than `chosen`, except those whose port ranges would
/// overlap another's.
fn further(
    all: &[Listener<'_>],
    chosen: Listener<'_>,
    told: &[Listener<'_>],
    properties: &SortedMap<String, String>,
    brokers: u16,
) -> Vec<ListenerSpec> {
    let mut ports = vec![chosen.port];
    let mut further = Vec::new();
    for listener in of_brokers(all, properties) {
        let has_room = ports.iter().all(|port| listener.port == 0 || port.abs_diff(listener.port) >= brokers);
        let is_secure = are_needed(properties, listener.name) || has_tls(properties, listener.name);
        if !has_room || listener.is(chosen.name) || !is_secure {
            continue;
        }
        ports.push(listener.port);
        let told = told.iter().find(|told| told.is(listener.name));
        let is_near = |host: &&str| !host.is_empty() && place(host) != Place::Elsewhere;
        further.push(ListenerSpec {
            name: listener.name.to_owned(),
            host: Some(listener.host).filter(is_near).unwrap_or("127.0.0.1").to_owned(),
            port: listener.port,
            ports: Vec::new(),
            advertise: told.map(|told| told.host).filter(is_near).map(str::to_owned),
            advertised_port: told.map(|told| told.port).filter(|port| *port != 0),
        });
    }
    further
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::properties::Properties;

    /// Applies the properties to a three-broker cluster on port 9000. Returns
    /// `first id, host, advertised host, port`, the racks, and the notes.
    fn settled(properties: &[(&str, &str)], given: &Shape) -> Result<(String, Vec<String>, String), String> {
        let mut all = Properties::default();
        for (name, value) in properties {
            all.set(*name, *value).map_err(|error| error.to_string())?;
        }
        let mut settings = ServerSettings { port: 9000, ..ServerSettings::default() };
        let notes = settings.take_properties(all, given).map_err(|error| error.to_string())?;
        let ServerSettings { first_broker_id, host, advertise, port, racks, config, .. } = settings;
        assert!(!config.contains_key("listeners") && !config.contains_key("node.id"), "{config:?}");
        let told = advertise.unwrap_or_default();
        Ok((format!("{first_broker_id}, {host}, {told}, {port}"), racks, notes.unwrap_or_default()))
    }

    const FOLLOW: &str = "applied to the first broker, and further brokers get consecutive values";

    #[test]
    fn one_brokers_properties_shape_a_cluster() {
        for (properties, shape, notes) in [
            (&[][..], "1, 127.0.0.1, , 9000", String::new()),
            (&[("node.id", "0")], "0, 127.0.0.1, , 9000", format!("node.id is {FOLLOW}")),
            (&[("broker.id", "7")], "7, 127.0.0.1, , 9000", format!("broker.id is {FOLLOW}")),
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
            (&[("listeners", "PLAINTEXT://:9092")], "1, 127.0.0.1, , 9092", format!("listeners is {FOLLOW}")),
            (
                &[
                    ("listeners", "plaintext://0.0.0.0:9092"),
                    ("advertised.listeners", "PLAINTEXT://localhost:9092"),
                ],
                "1, 0.0.0.0, localhost, 9092",
                format!("listeners is {FOLLOW}"),
            ),
            (&[("listeners", "PLAINTEXT://[::1]:9092")], "1, ::1, , 9092", format!("listeners is {FOLLOW}")),
            (
                &[("advertised.listeners", "PLAINTEXT://localhost:9094")],
                "1, 127.0.0.1, localhost, 9094",
                format!("advertised.listeners is {FOLLOW}"),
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
                     is {FOLLOW}"
                ),
            ),
            (
                &[
                    ("listeners", "IN://:1,OUT://:2,TLS://:3"),
                    ("listener.security.protocol.map", "IN:PLAINTEXT, out:PLAINTEXT,TLS:SSL"),
                    ("inter.broker.listener.name", "IN"),
                ],
                "1, 127.0.0.1, , 2",
                format!("listeners: only OUT is opened; listeners is {FOLLOW}"),
            ),
        ] {
            let (settled, racks, said) = settled(properties, &Shape::default()).unwrap();
            assert_eq!((settled.as_str(), said), (shape, notes), "{properties:?}");
            assert!(racks.is_empty());
        }
        let (_, racks, notes) = settled(&[("broker.rack", "a")], &Shape::default()).unwrap();
        assert_eq!(
            (racks, notes.as_str()),
            (vec!["a".to_owned(); 3], "broker.rack: all 3 brokers are in rack a")
        );
    }

    #[test]
    fn what_is_given_wins() {
        let properties = [
            ("node.id", "5"),
            ("broker.rack", "z"),
            ("listeners", "PLAINTEXT://203.0.113.1:9092"),
            ("advertised.listeners", "PLAINTEXT://203.0.113.1:9092"),
        ];
        let given = Shape {
            host: Some("127.0.0.1".to_owned()),
            advertise: Some("localhost".to_owned()),
            port: Some(0),
            first_broker_id: Some(0),
            racks: vec!["a".to_owned()],
        };
        let notes = "broker.rack: 1 rack for 3 brokers, so brokers 1 to 2 have no rack".to_owned();
        let expected = ("0, 127.0.0.1, localhost, 0".to_owned(), vec!["a".to_owned()], notes);
        assert_eq!(settled(&properties, &given).unwrap(), expected);
    }

    #[test]
    fn a_listener_that_clients_cannot_use_is_refused() {
        let only = [("listeners", "SASL_SSL://:9093")];
        let error = settled(&only, &Shape::default()).unwrap_err();
        // The rest of the reason depends on the `tls` feature.
        assert!(error.starts_with("listeners=SASL_SSL://:9093: listener SASL_SSL uses TLS"), "{error}");
        assert!(error.ends_with("set the port option or listeners=PLAINTEXT://:9093"), "{error}");
        let given = Shape { port: Some(1), ..Shape::default() };
        let (settled, _, notes) = settled(&only, &given).unwrap();
        assert_eq!(
            (settled.as_str(), notes.as_str()),
            ("1, 127.0.0.1, , 1", "listeners: using PLAINTEXT instead of SASL_SSL")
        );
    }

    #[test]
    fn what_cannot_be_read_is_refused() {
        let error = |name, value| settled(&[(name, value)], &Shape::default()).unwrap_err();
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
