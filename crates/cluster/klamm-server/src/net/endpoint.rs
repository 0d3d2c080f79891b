//! The brokers' advertised endpoints.

use klamm_common::{NodeId, host_port};
use klamm_sorted::SortedMap;
use klamm_wire::StrBytes;

use crate::config::sasl_config::PLAINTEXT;

/// A broker's advertised endpoint.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct BrokerEndpoint {
    /// The broker id.
    pub id: i32,
    /// The advertised host.
    pub host: String,
    /// The advertised port.
    pub port: u16,
}

/// An additional listener on every broker.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Listener {
    pub name: String,
    /// The brokers' advertised endpoints, sorted by id.
    pub brokers: Vec<BrokerEndpoint>,
    /// Whether clients must authenticate with SASL.
    pub requires_sasl: bool,
    /// The `security.protocol` for clients, such as `SASL_SSL`.
    pub protocol: String,
}

impl Listener {
    /// Returns the endpoints as a `bootstrap.servers` value.
    pub fn bootstrap_servers(&self) -> String {
        to_bootstrap_servers(&self.brokers)
    }
}

/// Returns each broker's `listeners` value. Empty if the only listener is `PLAINTEXT`.
pub(crate) fn listeners_config(
    first: &str,
    endpoints: &[BrokerEndpoint],
    extra: &[&Listener],
) -> SortedMap<NodeId, StrBytes> {
    if first == PLAINTEXT && extra.is_empty() {
        return SortedMap::new();
    }
    let all = |(i, endpoint): (usize, &BrokerEndpoint)| {
        let extra = extra.iter().filter_map(|listener| Some((&*listener.name, listener.brokers.get(i)?)));
        let all = [(first, endpoint)].into_iter().chain(extra);
        let all = all.map(|(name, at)| format!("{name}://{}", host_port(&at.host, at.port)));
        (NodeId(endpoint.id), StrBytes::from(all.collect::<Vec<_>>().join(",")))
    };
    endpoints.iter().enumerate().map(all).collect()
}

/// Formats endpoints as a `bootstrap.servers` value.
pub(crate) fn to_bootstrap_servers(endpoints: &[BrokerEndpoint]) -> String {
    let addresses: Vec<_> =
        endpoints.iter().map(|endpoint| host_port(&endpoint.host, endpoint.port)).collect();
    addresses.join(",")
}
