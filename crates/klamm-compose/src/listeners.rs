//! Determines the brokers' listeners, and their ports on this machine.

use std::collections::BTreeSet;

use crate::StringMap;
use crate::cluster::Broker;
use crate::image::Image;

pub(crate) const LISTENERS: &str = "listeners";
pub(crate) const ADVERTISED: &str = "advertised.listeners";
pub(crate) const PROTOCOL_MAP: &str = "listener.security.protocol.map";
const CONTROLLER_NAMES: &str = "controller.listener.names";

/// A listener of all brokers, as clients on this machine see it.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct Listener {
    /// The name, in upper case.
    pub name: String,
    /// The host to advertise: `localhost` or `127.0.0.1`.
    pub advertised_host: String,
    /// The port of each broker, or 0 for a free port.
    pub ports: Vec<u16>,
    /// Whether the compose file makes it reachable from outside the containers' network.
    pub is_published: bool,
}

/// An entry of `listeners` or `advertised.listeners`.
#[derive(Clone)]
pub(crate) struct Endpoint {
    pub(crate) name: String,
    pub(crate) host: String,
    pub(crate) port: u16,
}

impl Endpoint {
    fn is_loopback(&self) -> bool {
        matches!(&*self.host, "localhost" | "127.0.0.1")
    }
}

pub(crate) fn parse(properties: &StringMap, key: &str) -> Result<Vec<Endpoint>, String> {
    let endpoint = |entry: &str| {
        let (name, address) = entry.split_once("://")?;
        let (host, port) = address.rsplit_once(':')?;
        Some(Endpoint { name: name.to_uppercase(), host: host.to_owned(), port: port.parse().ok()? })
    };
    let entries = properties.get(key).into_iter().flat_map(|value| value.split(',')).map(str::trim);
    let invalid = |entry: &str| format!("{key}: {entry} is invalid; use the form NAME://HOST:PORT");
    entries
        .filter(|entry| !entry.is_empty())
        .map(|entry| endpoint(entry).ok_or_else(|| invalid(entry)))
        .collect()
}

/// Returns the security protocol of a listener. That of an unmapped listener is its name.
pub(crate) fn protocol(properties: &StringMap, listener: &str) -> String {
    let entries = properties.get(PROTOCOL_MAP).into_iter().flat_map(|map| map.split(','));
    let mut entries = entries.filter_map(|entry| entry.split_once(':'));
    let entry = entries.find(|(name, _)| name.trim().eq_ignore_ascii_case(listener));
    entry.map_or(listener, |(_, protocol)| protocol.trim()).to_uppercase()
}

/// Sets `listeners` if it is absent. Replaces the keys that Kafka 3.0 removed: `port`, `host.name`,
/// `advertised.port` and `advertised.host.name`.
pub(crate) fn set_defaults(properties: &mut StringMap, image: Image) -> Result<(), String> {
    let (listeners, advertised) = (parse(properties, LISTENERS)?, parse(properties, ADVERTISED)?);
    let mut take = |key: &str| properties.remove(key).filter(|value| !value.is_empty());
    // The images of Apache and Confluent derive the listeners from the advertised ones.
    let has_default = matches!(image, Image::Bitnami | Image::Wurstmeister)
        && advertised.iter().all(|endpoint| endpoint.name == "PLAINTEXT");
    let mut derived = Vec::new();
    if listeners.is_empty() && (advertised.is_empty() || has_default) {
        let port = take("port").unwrap_or_else(|| "9092".to_owned());
        derived.push((LISTENERS, format!("PLAINTEXT://{}:{port}", take("host.name").unwrap_or_default())));
        if advertised.is_empty() {
            let host = take("advertised.host.name").unwrap_or_else(|| "localhost".to_owned());
            derived.push((
                ADVERTISED,
                format!("PLAINTEXT://{host}:{}", take("advertised.port").unwrap_or(port)),
            ));
        }
    } else if listeners.is_empty() {
        let entries: Vec<_> = advertised.iter().map(|it| format!("{}://:{}", it.name, it.port)).collect();
        derived.push((LISTENERS, entries.join(",")));
    } else if let ([only], []) = (&*listeners, &*advertised)
        && let Some(host) = take("advertised.host.name")
    {
        let port = take("advertised.port").unwrap_or_else(|| only.port.to_string());
        derived.push((ADVERTISED, format!("{}://{host}:{port}", only.name)));
    }
    properties.extend(derived.into_iter().map(|(key, value)| (key.to_owned(), value)));
    // Bitnami's own properties file names this listener.
    if image == Image::Bitnami && listeners.iter().any(|endpoint| endpoint.name == "CONTROLLER") {
        properties.entry(CONTROLLER_NAMES.to_owned()).or_insert_with(|| "CONTROLLER".to_owned());
    }
    Ok(())
}

/// Returns the listeners that are not controller listeners.
pub(crate) fn broker_listeners(properties: &StringMap) -> Result<Vec<Endpoint>, String> {
    let controllers = properties.get(CONTROLLER_NAMES).map_or("", String::as_str);
    let is_broker =
        |it: &Endpoint| !controllers.split(',').any(|name| name.trim().eq_ignore_ascii_case(&it.name));
    let listeners: Vec<_> = parse(properties, LISTENERS)?.into_iter().filter(is_broker).collect();
    let is_defined = |advertised: &Endpoint| listeners.iter().any(|it| it.name == advertised.name);
    match parse(properties, ADVERTISED)?.into_iter().filter(is_broker).find(|it| !is_defined(it)) {
        Some(stray) => {
            Err(format!("{ADVERTISED} has {}, but {LISTENERS} does not; add it there", stray.name))
        }
        None if listeners.is_empty() => {
            Err(format!("{LISTENERS} has no broker listener; add PLAINTEXT://:9092"))
        }
        None => Ok(listeners),
    }
}

/// One listener of one broker.
struct Placement {
    advertised: Endpoint,
    /// The published port, or 0 for a free one.
    host_port: Option<u16>,
}

fn place(broker: &Broker<'_>, listener: &Endpoint) -> Result<Placement, String> {
    let advertised =
        parse(&broker.node.properties, ADVERTISED)?.into_iter().find(|it| it.name == listener.name);
    let advertised = advertised.unwrap_or_else(|| listener.clone());
    let published = broker.service.ports.iter().filter_map(|mapping| mapping.host_port(listener.port));
    let host_port = match broker.service.uses_host_network {
        true => Some(listener.port),
        false => published.min_by_key(|port| *port != advertised.port),
    };
    Ok(Placement { advertised, host_port })
}

/// Returns the listeners of the cluster, starting with the one that clients on this machine use.
pub(crate) fn resolve(brokers: &[Broker<'_>], warnings: &mut Vec<String>) -> Result<Vec<Listener>, String> {
    let Some(first) = brokers.first() else { return Ok(Vec::new()) };
    let describe = |broker: &Broker<'_>| {
        let entry = |it: &Endpoint| format!("{}:{}", it.name, protocol(&broker.node.properties, &it.name));
        Vec::from_iter(broker.node.listeners.iter().map(entry).collect::<BTreeSet<_>>()).join(",")
    };
    if let Some(other) = brokers.iter().find(|broker| describe(broker) != describe(first)) {
        return Err(format!(
            "service {} has the listeners {}, but service {} has {}; give all brokers the same listener names \
             and security protocols",
            first.name,
            describe(first),
            other.name,
            describe(other)
        ));
    }
    let mut all = Vec::new();
    for Endpoint { name, .. } in &first.node.listeners {
        let of_brokers = brokers.iter().filter_map(|broker| {
            Some(place(broker, broker.node.listeners.iter().find(|listener| listener.name == *name)?))
        });
        all.push((name, of_brokers.collect::<Result<Vec<_>, _>>()?));
    }
    let properties = &first.node.properties;
    all.sort_by_key(|(name, placements)| {
        let protocol = protocol(properties, name);
        (
            placements.iter().all(|placement| placement.host_port.is_none()),
            !placements[0].advertised.is_loopback(),
            (protocol.contains("SSL"), protocol.contains("SASL")),
            properties.get("inter.broker.listener.name").is_some_and(|it| it.eq_ignore_ascii_case(name)),
        )
    });

    let (mut listeners, mut taken) = (Vec::new(), BTreeSet::new());
    for (name, placements) in all {
        let is_published = placements.iter().any(|placement| placement.host_port.is_some());
        let mut ports = Vec::new();
        for Placement { advertised, host_port } in &placements {
            ports.push(match *host_port {
                Some(port) if port != 0 && !taken.insert(port) => {
                    return Err(format!(
                        "port {port} is published twice; give each listener its own host port"
                    ));
                }
                Some(port) => port,
                // If nothing is published, the advertised port is the most predictable one.
                None if !is_published && listeners.is_empty() && taken.insert(advertised.port) => {
                    advertised.port
                }
                None => 0,
            });
        }
        let first = &placements[0].advertised;
        let host = if first.is_loopback() { &first.host } else { "localhost" };
        let is_changed =
            |(it, port): &(&Placement, &u16)| !it.advertised.is_loopback() || it.advertised.port != **port;
        if !is_published {
            let ports = if listeners.is_empty() { "localhost" } else { "free ports of localhost" };
            warnings.push(format!("listener {name} is not published, so it uses {ports}"));
        } else if let Some((Placement { advertised, .. }, port)) =
            placements.iter().zip(&ports).find(is_changed)
        {
            let address =
                if *port == 0 { format!("a free port of {host}") } else { format!("{host}:{port}") };
            let Endpoint { host, port, .. } = advertised;
            warnings.push(format!("listener {name} advertises {address} instead of {host}:{port}"));
        }
        listeners.push(Listener {
            name: name.clone(),
            advertised_host: host.to_owned(),
            ports,
            is_published,
        });
    }
    Ok(listeners)
}
