//! Opens the listeners of a broker in a container exactly as Kafka would. Outside a container,
//! klamm replaces addresses that do not belong to the machine.

use klamm_import::compose::{Container, ContainerListener, StringMap};
use klamm_server::{ListenerSpec, Properties, ServerSettings, TopologyOverrides};
use klamm_sorted::DynSort as _;

const LOOPBACK: &str = "127.0.0.1";
const PROTOCOL_MAP: &str = "listener.security.protocol.map";
/// The name of the listener that is added if every listener advertises another port than it binds.
const ADDED: &str = "KLAMM";

/// Applies `properties`, which are the known keys of `values`, and returns the server's notes.
pub(super) fn apply(
    container: &Container,
    values: &StringMap,
    mut properties: Properties,
    settings: &mut ServerSettings,
    given: &TopologyOverrides,
) -> Result<Option<String>, String> {
    check_port_ranges(&container.listeners, settings.brokers)?;
    // The server's first listener must advertise the port that it binds.
    let mut listeners = container.listeners.clone();
    listeners.dyn_sort_by_key(|it| (it.port != it.advertised_port, it.protocol != "PLAINTEXT"));
    if listeners[0].port != listeners[0].advertised_port {
        listeners.insert(0, add_loopback_copy(&listeners, values, &mut properties)?);
    }
    // The server validates the listeners' names and security. Their addresses are set below.
    let names: Vec<_> = listeners.iter().map(|it| format!("{}://{LOOPBACK}:0", it.name)).collect();
    for key in ["listeners", "advertised.listeners"] {
        properties.set(key, names.join(",")).map_err(|error| error.to_string())?;
    }
    let from_options = settings.listeners.clone();
    let free_ports = TopologyOverrides { port: Some(0), ..given.clone() };
    let notes = settings.apply_properties(properties, &free_ports).map_err(|error| error.to_string())?;

    let first = listeners.remove(0);
    (settings.listener_name, settings.host) = (first.name, first.host);
    (settings.advertise, settings.port) = (Some(first.advertised_host), first.port);
    settings.listeners = listeners.into_iter().map(listener_spec).chain(from_options).collect();
    // Further nodes use consecutive ports, which usually include the controller's.
    if (settings.brokers, settings.controllers, settings.controller_port) == (1, 1, 0) {
        settings.controller_port = container.controller_port.unwrap_or(0);
        settings.requests_controller_listener |= container.exposes_controller;
    }
    Ok(notes)
}

/// Checks that the consecutive ports of the brokers do not run into another listener's.
fn check_port_ranges(listeners: &[ContainerListener], brokers: u16) -> Result<(), String> {
    let mut listeners = Vec::from_iter(listeners.iter().filter(|listener| listener.port != 0));
    listeners.dyn_sort_by_key(|listener| listener.port);
    match listeners.windows(2).find(|pair| (1..brokers).contains(&(pair[1].port - pair[0].port))) {
        Some([low, high]) => Err(format!(
            "the ports of listeners {} (from {}) and {} (from {}) overlap, because {brokers} brokers use \
             consecutive ports; choose ports that are at least {brokers} apart",
            low.name, low.port, high.name, high.port
        )),
        _ => Ok(()),
    }
}

fn listener_spec(listener: ContainerListener) -> ListenerSpec {
    ListenerSpec {
        name: listener.name,
        host: listener.host,
        port: listener.port,
        ports: Vec::new(),
        advertise: Some(listener.advertised_host),
        advertised_port: Some(listener.advertised_port).filter(|port| ![0, listener.port].contains(port)),
    }
}

/// Returns a listener on a free loopback port, and gives it the security of the first listener.
fn add_loopback_copy(
    listeners: &[ContainerListener],
    values: &StringMap,
    properties: &mut Properties,
) -> Result<ContainerListener, String> {
    let mut copy = listeners[0].clone();
    let prefix = format!("listener.name.{}.", copy.name.to_lowercase());
    for (key, value) in values {
        if let Some(key) = key.strip_prefix(&prefix) {
            // The original key has been validated, and is ignored with a warning if it is unknown.
            let _ = properties.set(format!("listener.name.{}.{key}", ADDED.to_lowercase()), value);
        }
    }
    // A listener that is not in the map is named after its protocol.
    let map = values.get(PROTOCOL_MAP).cloned().unwrap_or_else(|| {
        ["PLAINTEXT", "SSL", "SASL_PLAINTEXT", "SASL_SSL"].map(|name| format!("{name}:{name}")).join(",")
    });
    let is_secured = copy.protocol.contains("SSL") || copy.protocol.contains("SASL");
    let protocol = if is_secured { &copy.protocol } else { "PLAINTEXT" };
    properties.set(PROTOCOL_MAP, format!("{ADDED}:{protocol},{map}")).map_err(|error| error.to_string())?;
    (copy.name, copy.port, copy.advertised_port) = (ADDED.to_owned(), 0, 0);
    (copy.host, copy.advertised_host) = (LOOPBACK.to_owned(), LOOPBACK.to_owned());
    Ok(copy)
}
