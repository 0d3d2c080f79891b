//! Determines the brokers' listeners, and their ports on this machine.

use klamm_sorted::{DynSort as _, SortedSet};

use crate::compose::cluster::Broker;
use crate::compose::image::Image;
use crate::compose::{ContainerAccess, StringMap};

pub(crate) const LISTENERS: &str = "listeners";
pub(crate) const ADVERTISED: &str = "advertised.listeners";
pub(crate) const PROTOCOL_MAP: &str = "listener.security.protocol.map";
pub(crate) const CONTROLLER_NAMES: &str = "controller.listener.names";

/// A listener of all brokers, as clients on this machine see it.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct Listener {
    /// The name, in upper case.
    pub name: String,
    /// The host to advertise: `localhost` or `127.0.0.1`, unless the listener is for containers.
    pub advertised_host: String,
    /// The port of each broker, or 0 for a free port.
    pub ports: Vec<u16>,
    /// Whether the compose file makes it reachable from outside the containers' network.
    pub is_published: bool,
    /// Whether it keeps its address in the containers' network; see [`ContainerAccess`].
    pub is_for_containers: bool,
    /// The port in the first broker's container.
    pub container_port: u16,
}

/// An entry of `listeners` or `advertised.listeners`.
#[derive(Clone)]
pub(crate) struct Endpoint {
    pub(crate) name: String,
    pub(crate) host: String,
    pub(crate) port: u16,
}

impl Endpoint {
    pub(crate) fn is_loopback(&self) -> bool {
        matches!(&*self.host, "localhost" | "127.0.0.1")
    }

    /// Returns whether other containers reach this endpoint by the name `host`.
    fn is_named(&self, host: &str) -> bool {
        self.host.eq_ignore_ascii_case(host) && !self.is_loopback() && !matches!(host, "" | "0.0.0.0")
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
    // The images' own properties files name this listener.
    if matches!(image, Image::Bitnami | Image::Debezium | Image::Plain)
        && listeners.iter().any(|endpoint| endpoint.name == "CONTROLLER")
    {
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
    let is_defined =
        |advertised: &Endpoint| listeners.iter().any(|listener| listener.name == advertised.name);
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
    let mut advertised = advertised.unwrap_or_else(|| listener.clone());
    let published = broker.service.ports.iter().filter_map(|mapping| mapping.host_port(listener.port));
    let mut host_port = match broker.service.uses_host_network {
        true => Some(listener.port),
        false => published.min_by_key(|port| *port != advertised.port),
    };
    if broker.service.testcontainers_image.is_some() {
        (advertised.host, advertised.port) = ("localhost".to_owned(), *host_port.get_or_insert(0));
    }
    Ok(Placement { advertised, host_port })
}

/// Returns the listeners of the cluster, starting with the one that clients on this machine use.
pub(crate) fn resolve(
    brokers: &[Broker<'_>],
    access: &ContainerAccess,
    warnings: &mut Vec<String>,
) -> Result<Vec<Listener>, String> {
    let Some(first) = brokers.first() else { return Ok(Vec::new()) };
    let describe = |broker: &Broker<'_>| {
        let entry = |it: &Endpoint| format!("{}:{}", it.name, protocol(&broker.node.properties, &it.name));
        Vec::from_iter(broker.node.listeners.iter().map(entry).collect::<SortedSet<_>>()).join(",")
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
    for Endpoint { name, port, .. } in &first.node.listeners {
        let of_brokers = brokers.iter().filter_map(|broker| {
            Some(place(broker, broker.node.listeners.iter().find(|listener| listener.name == *name)?))
        });
        all.push((name, *port, of_brokers.collect::<Result<Vec<_>, _>>()?));
    }
    let properties = &first.node.properties;
    all.dyn_sort_by_key(|(name, _, placements)| {
        let protocol = protocol(properties, name);
        (
            placements.iter().all(|placement| placement.host_port.is_none()),
            !placements[0].advertised.is_loopback(),
            (protocol.contains("SSL"), protocol.contains("SASL")),
            properties.get("inter.broker.listener.name").is_some_and(|it| it.eq_ignore_ascii_case(name)),
        )
    });

    let (mut listeners, mut taken) = (Vec::new(), SortedSet::new());
    for (name, container_port, placements) in all {
        let mut listener = Listener {
            name: name.clone(),
            advertised_host: placements[0].advertised.host.clone(),
            ports: Vec::new(),
            is_published: placements.iter().any(|placement| placement.host_port.is_some()),
            is_for_containers: placements.iter().any(|Placement { advertised, .. }| match access {
                ContainerAccess::None => false,
                ContainerAccess::Host(host) => !listeners.is_empty() && advertised.is_named(host),
                ContainerAccess::All => advertised.is_named(&advertised.host),
            }),
            container_port,
        };
        if listener.is_for_containers {
            if let ContainerAccess::Host(host) = access {
                listener.advertised_host.clone_from(host);
            }
            // The brokers share one address, so only one of them can have each port.
            for (index, Placement { advertised, .. }) in placements.iter().enumerate() {
                listener.ports.push(if taken.insert(advertised.port) || index == 0 {
                    advertised.port
                } else {
                    0
                });
            }
        } else {
            listener.place_on_host(&placements, listeners.is_empty(), &mut taken, warnings)?;
        }
        listeners.push(listener);
    }
    Ok(listeners)
}

impl Listener {
    /// Sets the addresses for clients on this machine. `taken` has the ports that are in use.
    fn place_on_host(
        &mut self,
        placements: &[Placement],
        is_first: bool,
        taken: &mut SortedSet<u16>,
        warnings: &mut Vec<String>,
    ) -> Result<(), String> {
        for Placement { advertised, host_port } in placements {
            self.ports.push(match *host_port {
                Some(port) if port != 0 && !taken.insert(port) => {
                    return Err(format!(
                        "port {port} is published twice; give each listener its own host port"
                    ));
                }
                Some(port) => port,
                // If nothing is published, the advertised port is the most predictable one.
                None if !self.is_published && is_first && taken.insert(advertised.port) => advertised.port,
                None => 0,
            });
        }
        let first = &placements[0].advertised;
        if !first.is_loopback() {
            "localhost".clone_into(&mut self.advertised_host);
        }
        let (name, host) = (&self.name, &self.advertised_host);
        let is_changed = |(Placement { advertised, .. }, port): &(&Placement, &u16)| {
            !advertised.is_loopback() || advertised.port != **port
        };
        if !self.is_published {
            let ports = if is_first { "localhost" } else { "free ports of localhost" };
            let mut warning = format!("listener {name} is not published, so it uses {ports}");
            if first.is_named(&first.host) {
                warning += &format!("; for containers, add --host 0.0.0.0 --advertise {}", first.host);
            }
            warnings.push(warning);
        } else if let Some((Placement { advertised, .. }, port)) =
            placements.iter().zip(&self.ports).find(is_changed)
        {
            let address =
                if *port == 0 { format!("a free port of {host}") } else { format!("{host}:{port}") };
            let Endpoint { host, port, .. } = advertised;
            warnings.push(format!("listener {name} advertises {address} instead of {host}:{port}"));
        }
        Ok(())
    }
}
