//! Derives a cluster's topology (ids, listeners, racks) from one broker's server properties.

use klamm_sorted::SortedMap;

use crate::config::broker_listeners;
use crate::config::listener_properties::{self, is_controller_only};
use crate::config::quorum::Roles;
use crate::config::settings::{ServerSettings, StartError};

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
    /// The number of brokers, if the user has set it. Otherwise, each combined voter gets a broker.
    pub brokers: Option<u16>,
    /// The number of controllers, if the user has set it. The properties' voters are then ignored.
    pub controllers: Option<u16>,
    /// Where the controllers of combined nodes run.
    pub roles: Roles,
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

    settings.port = given.port.unwrap_or(settings.port);
    if let Some(host) = &given.host {
        settings.host.clone_from(host);
    }
    if given.advertise.is_some() {
        settings.advertise.clone_from(&given.advertise);
    }
    first_broker_keys.extend(broker_listeners::apply(settings, properties, given, notes)?);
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
    let ids = settings.broker_nodes();
    let id = |place: usize| ids.get(place).map_or(i32::MAX, |id| id.0);
    let subject = match brokers.checked_sub(given)? {
        0 => return None,
        1 => format!("broker {} has", id(given)),
        _ => format!("brokers {} to {} have", id(given), id(brokers - 1)),
    };
    let racks = if given == 1 { "1 rack".to_owned() } else { format!("{given} racks") };
    Some(format!("broker.rack: {racks} for {brokers} brokers, so {subject} no rack"))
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
                "listeners: port 3 belongs to TLS, so OUT uses port 2 on the first broker and free ports on \
                 the others; listeners: port 2 belongs to OUT, so IN uses port 1 on the first broker and \
                 free ports on the others"
                    .to_owned(),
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
            ..TopologyOverrides::default()
        };
        let notes = "broker.rack: 1 rack for 3 brokers, so brokers 1 to 2 have no rack".to_owned();
        let expected = ("0, 127.0.0.1, localhost, 0".to_owned(), vec!["a".to_owned()], notes);
        assert_eq!(applied(&properties, &given).unwrap(), expected);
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
