//! Binds the nodes' ports and determines their advertised addresses.

use std::net::{IpAddr, SocketAddr, ToSocketAddrs};

use klamm_common::NodeId;

use crate::config::settings::{ListenerSpec, ServerSettings, StartError};
use crate::net::endpoint::{BrokerEndpoint, Listener};
use crate::net::listener::Port;

/// Binds a port for each broker, without listening on it yet.
pub(crate) fn bind(settings: &ServerSettings) -> Result<Vec<(BrokerEndpoint, Port)>, StartError> {
    let ServerSettings { host, advertise, port, ports, .. } = settings;
    let brokers = brokers(settings);
    let port = |i| port_of(&brokers, ports, *port, i);
    bind_each(&brokers, host, advertise.as_ref(), port)
}

/// Binds a port for each controller, on the brokers' host. Call this after binding the brokers,
/// which may need specific ports.
pub(crate) fn bind_controllers(
    settings: &ServerSettings,
    controllers: &[NodeId],
) -> Result<Vec<(BrokerEndpoint, Port)>, StartError> {
    let ServerSettings { host, advertise, controller_port, controller_ports, .. } = settings;
    let nodes = Nodes { kind: "controllers", ids: controllers.iter().map(|id| id.0).collect() };
    let port = |i| port_of(&nodes, controller_ports, *controller_port, i);
    bind_each(&nodes, host, advertise.as_ref(), port)
}

/// The nodes of one kind, in port order.
struct Nodes {
    kind: &'static str,
    ids: Vec<i32>,
}

fn brokers(settings: &ServerSettings) -> Nodes {
    Nodes { kind: "brokers", ids: settings.broker_nodes().iter().map(|id| id.0).collect() }
}

/// Binds a port for each broker on each additional listener.
pub(crate) fn bind_extra_listeners(
    settings: &ServerSettings,
) -> Result<Vec<(Listener, Vec<Port>)>, StartError> {
    let mut bound: Vec<(Listener, Vec<Port>)> = Vec::new();
    let nodes = brokers(settings);
    for ListenerSpec { name, host, port, ports, advertise, advertised_port } in &settings.listeners {
        let is_taken = |taken: &str| taken.eq_ignore_ascii_case(name);
        let first = &settings.listener_name;
        if is_taken(first) || bound.iter().any(|(listener, _)| is_taken(&listener.name)) {
            return Err(StartError::Settings(format!(
                "duplicate listener name {name}: names must be unique, and the first listener is \
                 {first}"
            )));
        }
        let each = bind_each(&nodes, host, advertise.as_ref(), |i| port_of(&nodes, ports, *port, i))?;
        let (mut brokers, ports): (Vec<_>, Vec<_>) = each.into_iter().unzip();
        if let Some(first) = advertised_port {
            for (i, broker) in (0..).zip(&mut brokers) {
                broker.port = nth_port(&nodes, *first, i)?;
            }
        }
        let listener =
            Listener { name: name.clone(), brokers, requires_sasl: false, protocol: String::new() };
        bound.push((listener, ports));
    }
    Ok(bound)
}

/// Returns the port of the node at index `i`: its entry in `ports` if there is one, or else the
/// next consecutive port.
fn port_of(nodes: &Nodes, ports: &[u16], first: u16, i: u16) -> Result<u16, StartError> {
    ports.get(usize::from(i)).map_or_else(|| nth_port(nodes, first, i), |port| Ok(*port))
}

/// Returns `first + i`, or 0 (any free port) if `first` is 0.
fn nth_port(nodes: &Nodes, first: u16, i: u16) -> Result<u16, StartError> {
    if first == 0 {
        return Ok(0);
    }
    first.checked_add(i).ok_or_else(|| {
        let (count, kind) = (nodes.ids.len(), nodes.kind);
        StartError::Settings(format!(
            "{count} {kind} need consecutive ports from {first}, which exceeds port 65535"
        ))
    })
}

fn bind_each(
    nodes: &Nodes,
    host: &str,
    advertise: Option<&String>,
    port: impl Fn(u16) -> Result<u16, StartError>,
) -> Result<Vec<(BrokerEndpoint, Port)>, StartError> {
    let (ip, host) = resolve_bind_and_advertised(host, advertise.map(String::as_str))?;
    let bind = |(i, id): (u16, &i32)| {
        let address = SocketAddr::new(ip, port(i)?);
        let bound = Port::bind(address).map_err(|source| StartError::Bind { address, source })?;
        let endpoint = BrokerEndpoint { id: *id, host: host.clone(), port: bound.address.port() };
        Ok((endpoint, bound))
    };
    (0..).zip(&nodes.ids).map(bind).collect()
}

/// Returns the IP address to bind and the host to advertise.
///
/// # Errors
///
/// Returns an error if `host` does not resolve, or `advertise` is not a valid host.
pub fn resolve_bind_and_advertised(
    host: &str,
    advertise: Option<&str>,
) -> Result<(IpAddr, String), StartError> {
    let ip = resolve(host)?;
    let advertised = match advertise {
        Some(host) if is_host(host) => host,
        Some(other) => {
            return Err(StartError::Settings(format!(
                "cannot advertise {other:?}: expected a host name or IP address without a port"
            )));
        }
        // Clients cannot connect to the wildcard address.
        None if ip.is_unspecified() => "localhost",
        None => host,
    };
    Ok((ip, advertised.to_owned()))
}

fn resolve(host: &str) -> Result<IpAddr, StartError> {
    let host_error = |source| StartError::Host { host: host.to_owned(), source };
    let mut addresses = (host, 0).to_socket_addrs().map_err(host_error)?;
    addresses.next().map(|address| address.ip()).ok_or_else(|| {
        host_error(std::io::Error::new(
            std::io::ErrorKind::NotFound,
            "the host name resolves to no addresses",
        ))
    })
}

/// The location of a host relative to this machine.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum HostKind {
    /// A loopback address.
    Loopback,
    /// The wildcard address.
    Wildcard,
    /// Another address of this machine.
    Local,
    /// A different machine, or a name that does not resolve.
    Remote,
}

/// Classifies a host by resolving it and trying to bind to it. Nothing is sent to the host.
pub(crate) fn classify_host(host: &str) -> HostKind {
    match resolve(host) {
        Ok(ip) if ip.is_loopback() => HostKind::Loopback,
        Ok(ip) if ip.is_unspecified() => HostKind::Wildcard,
        Ok(ip) if Port::bind(SocketAddr::new(ip, 0)).is_ok() => HostKind::Local,
        _ => HostKind::Remote,
    }
}

/// Returns whether `text` is a host name or IP address without a port.
fn is_host(text: &str) -> bool {
    let is_name_char = |c: char| c.is_alphanumeric() || matches!(c, '.' | '-' | '_');
    text.parse::<IpAddr>().is_ok() || (!text.is_empty() && text.chars().all(is_name_char))
}
