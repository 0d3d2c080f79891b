//! Extends the listeners in one broker's server properties to all brokers. Each listener is opened
//! with its own security protocol, and keeps its own port.

use std::net::SocketAddr;

use klamm_sorted::SortedMap;

use crate::config::listener_properties::{ListenerEntry, broker_listeners, listeners};
use crate::config::sasl_config::{has_tls, is_secured, listener_requires_sasl};
use crate::config::settings::{ListenerSpec, ServerSettings, StartError};
use crate::config::topology::TopologyOverrides;
use crate::net::bind::{HostKind, classify_host, resolve_bind_and_advertised};
use crate::net::listener::Port;

const LOOPBACK: &str = "127.0.0.1";

/// The listeners in the server properties.
struct BrokerListeners<'a> {
    properties: &'a SortedMap<String, String>,
    given: &'a TopologyOverrides,
    /// The property that the listeners come from.
    key: &'static str,
    /// The controller listeners too.
    all: Vec<ListenerEntry<'a>>,
    advertised: Vec<ListenerEntry<'a>>,
}

/// Sets the listeners in `settings`, and adds anything that may surprise the user to `notes`.
/// Returns the property that the brokers' consecutive ports come from, if there is one.
pub(crate) fn apply(
    settings: &mut ServerSettings,
    properties: &SortedMap<String, String>,
    given: &TopologyOverrides,
    notes: &mut Vec<String>,
) -> Result<Option<&'static str>, StartError> {
    let advertised = listeners(properties, "advertised.listeners")?;
    let (key, all) = match listeners(properties, "listeners")? {
        all if all.is_empty() => ("advertised.listeners", advertised.clone()),
        all => ("listeners", all),
    };
    let mut others = broker_listeners(&all, properties);
    let file = BrokerListeners { properties, given, key, all, advertised };
    let Some(first) = file.position_of_first(&others).map(|at| others.remove(at)) else { return Ok(None) };
    file.set_first(settings, first, notes);
    settings.requests_controller_listener |= file.has_controller_listener(&settings.host);
    let from_options = settings.listeners.len();
    for listener in others {
        if !settings.listeners[..from_options].iter().any(|given| listener.has_name(&given.name)) {
            let spec = file.additional(listener, notes);
            settings.listeners.push(spec);
        }
    }
    file.separate_ports(settings, from_options, notes)?;
    Ok((given.port.is_none() && settings.ports.is_empty()).then_some(key))
}

impl BrokerListeners<'_> {
    /// Chooses the listener whose addresses are the bootstrap servers. Listeners without TLS are
    /// preferred, then those without SASL, then those that are not the inter-broker listener.
    fn position_of_first(&self, listeners: &[ListenerEntry<'_>]) -> Option<usize> {
        let inter_broker = self.properties.get("inter.broker.listener.name").map_or("", String::as_str);
        let rank = |listener: &ListenerEntry<'_>| {
            let tls = has_tls(self.properties, listener.name);
            (
                tls,
                !tls && listener_requires_sasl(self.properties, listener.name),
                listener.has_name(inter_broker),
            )
        };
        (0..listeners.len()).min_by_key(|at| rank(&listeners[*at]))
    }

    /// Returns whether the properties open a controller listener that `host` would not expose more
    /// widely.
    fn has_controller_listener(&self, host: &str) -> bool {
        let of_brokers = broker_listeners(&self.all, self.properties);
        let is_loopback = |host: &str| !host.is_empty() && classify_host(host) == HostKind::Loopback;
        self.all.iter().any(|entry| {
            let is_controller = !of_brokers.iter().any(|broker| broker.has_name(entry.name));
            is_controller && (is_loopback(host) || !is_loopback(entry.host))
        })
    }

    fn advertised(&self, listener: ListenerEntry<'_>) -> Option<&ListenerEntry<'_>> {
        self.advertised.iter().find(|advertised| advertised.has_name(listener.name))
    }

    /// Sets the name and addresses of the first listener.
    fn set_first(&self, settings: &mut ServerSettings, first: ListenerEntry<'_>, notes: &mut Vec<String>) {
        let (given, advertised) = (self.given, self.advertised(first));
        first.name.clone_into(&mut settings.listener_name);
        settings.port = given.port.unwrap_or(first.port);
        if let Some(advertised) =
            advertised.filter(|advertised| advertised.port != first.port && given.port.is_none())
        {
            let (other, port) = (advertised.port, first.port);
            notes.push(format!("advertised.listeners: advertising port {port} instead of {other}"));
        }
        // A listener that is bound to one address cannot be reached at another.
        let one_address = given.host.as_deref().is_some_and(|host| classify_host(host) != HostKind::Wildcard);
        let advertise = advertised.map(|advertised| advertised.host);
        let advertise =
            advertise.filter(|host| !host.is_empty() && !one_address && given.advertise.is_none());
        let advertised_kind = advertise.map(classify_host);
        match advertise {
            Some(host) if advertised_kind == Some(HostKind::Remote) => notes.push(format!(
                "advertised.listeners: {host} is not an address of this machine, so it is not advertised"
            )),
            Some(host) => settings.advertise = Some(host.to_owned()),
            None => {}
        }
        match first.host {
            _ if given.host.is_some() || self.key != "listeners" => {}
            // Kafka binds all interfaces for an empty host. klamm does so only if it advertises an
            // external address of this machine.
            "" if advertised_kind == Some(HostKind::Local) => "0.0.0.0".clone_into(&mut settings.host),
            "" => {}
            host if classify_host(host) == HostKind::Remote => {
                notes.push(format!("listeners: {host} is not an address of this machine"));
            }
            host => host.clone_into(&mut settings.host),
        }
    }

    /// Returns the settings of a listener other than the first.
    fn additional(&self, listener: ListenerEntry<'_>, notes: &mut Vec<String>) -> ListenerSpec {
        let advertised = self.advertised(listener);
        let kind = |host: &str| if host.is_empty() { HostKind::Remote } else { classify_host(host) };
        let advertise =
            advertised.map(|advertised| advertised.host).filter(|host| kind(host) != HostKind::Remote);
        let host = match (kind(listener.host), self.given.host.as_deref()) {
            (HostKind::Wildcard | HostKind::Remote, Some(given)) => given,
            (HostKind::Remote, None) if advertise.map(kind) == Some(HostKind::Local) => "0.0.0.0",
            (HostKind::Remote, None) => LOOPBACK,
            _ => listener.host,
        };
        // Clusters that use free ports can run side by side. A secured listener still prefers its
        // own port, because it is not interchangeable with the first listener.
        let mut port = listener.port;
        if self.given.port == Some(0) && !is_secured(self.properties, listener.name) {
            port = 0;
        } else if self.given.port == Some(0) && is_in_use(host, port) {
            notes.push(format!("{}: port {port} is in use, so {} uses free ports", self.key, listener.name));
            port = 0;
        }
        let advertised_port = advertised.map(|advertised| advertised.port);
        ListenerSpec {
            name: listener.name.to_owned(),
            host: host.to_owned(),
            port,
            ports: Vec::new(),
            advertise: advertise.map(str::to_owned),
            advertised_port: advertised_port.filter(|other| port != 0 && ![0, port].contains(other)),
        }
    }

    /// Gives the further brokers of a listener free ports, if consecutive ones would include the
    /// port of another listener. `from_options` counts the listeners that options added.
    fn separate_ports(
        &self,
        settings: &mut ServerSettings,
        from_options: usize,
        notes: &mut Vec<String>,
    ) -> Result<(), StartError> {
        let (key, brokers) = (self.key, settings.brokers);
        let mut taken = vec![(settings.listener_name.clone(), settings.port)];
        taken.extend(settings.listeners.iter().map(|listener| (listener.name.clone(), listener.port)));
        if let Some((name, port)) =
            taken[1 + from_options..].iter().find(|(_, port)| *port != 0 && self.given.port == Some(*port))
        {
            return Err(StartError::Settings(format!(
                "the port option gives listener {} port {port}, which {key} assigns to {name}; choose \
                 another port, or 0 for free ports",
                settings.listener_name
            )));
        }
        // The port of a secured controller listener must not serve clients without its security.
        let of_brokers = broker_listeners(&self.all, self.properties);
        let controllers =
            self.all.iter().filter(|entry| !of_brokers.iter().any(|broker| broker.has_name(entry.name)));
        let controllers = controllers.filter(|entry| is_secured(self.properties, entry.name));
        taken.extend(controllers.map(|entry| (entry.name.to_owned(), entry.port)));

        let mut ports_of = |name: &str, first: u16| {
            let is_in_range = |port: u16| first != 0 && port > first && port - first < brokers;
            let (other, port) = taken.iter().find(|(_, port)| is_in_range(*port))?;
            notes.push(format!(
                "{key}: port {port} belongs to {other}, so {name} uses port {first} on the first broker \
                 and free ports on the others"
            ));
            Some((0..brokers).map(|i| if i == 0 { first } else { 0 }).collect())
        };
        if let Some(ports) = ports_of(&settings.listener_name, settings.port) {
            settings.ports = ports;
        }
        for listener in &mut settings.listeners[from_options..] {
            if let Some(ports) = ports_of(&listener.name, listener.port) {
                // Nothing forwards other ports to free ones.
                (listener.ports, listener.advertised_port) = (ports, None);
            }
        }
        Ok(())
    }
}

/// Returns whether another socket listens on this address.
fn is_in_use(host: &str, port: u16) -> bool {
    resolve_bind_and_advertised(host, None).is_ok_and(|(ip, _)| {
        Port::bind(SocketAddr::new(ip, port))
            .is_err_and(|error| error.kind() == std::io::ErrorKind::AddrInUse)
    })
}
