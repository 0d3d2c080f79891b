//! Binds all ports of a starting server, and opens them once its world exists.

use std::net::IpAddr;
use std::sync::Arc;

use klamm_common::{Address, NodeId};
use klamm_sorted::SortedMap;
use klamm_wire::StrBytes;
use socket2::Socket;

use super::config::ResolvedConfig;
use super::security::Security;
use crate::config::settings::{ServerSettings, StartError};
use crate::net::advertised_addresses::AdvertisedAddresses;
use crate::net::bind::{bind, bind_controllers, bind_extra_listeners, resolve_bind_and_advertised};
use crate::net::connection::Limits;
use crate::net::endpoint::{self, BrokerEndpoint, Listener};
use crate::net::listener::{ListenerConfig, Listening, Port};
use crate::schema_registry::BoundRegistry;

/// The ports of a server that does not accept connections yet.
pub(super) struct BoundPorts {
    /// The brokers' addresses on the first listener.
    pub(super) endpoints: Vec<BrokerEndpoint>,
    /// The ports of `endpoints`.
    broker_ports: Vec<Port>,
    extra_listeners: Vec<(Listener, Vec<Port>)>,
    schema_registry: Option<BoundRegistry>,
    controllers: Vec<(BrokerEndpoint, Port)>,
    ip: IpAddr,
    host: String,
}

/// The ports of a server once the kernel completes their connections.
pub(super) struct OpenPorts {
    /// The brokers' addresses on the first listener.
    pub(super) endpoints: Vec<BrokerEndpoint>,
    pub(super) extra_listeners: Vec<Listener>,
    pub(super) schema_registry: Option<BoundRegistry>,
    /// The sockets of all nodes.
    pub(super) sockets: Vec<(NodeId, Listening, Limits)>,
    /// The sockets that keep a port bound while its node is down.
    pub(super) reservations: Vec<Arc<Socket>>,
    /// The address that the first listener binds.
    pub(super) ip: IpAddr,
    /// The host that the first listener advertises.
    pub(super) host: String,
}

impl BoundPorts {
    pub(super) fn bind(settings: &ServerSettings, config: &ResolvedConfig) -> Result<Self, StartError> {
        let (endpoints, broker_ports) = bind(settings)?.into_iter().unzip();
        let extra_listeners = bind_extra_listeners(settings)?;
        let schema_registry = BoundRegistry::bind(settings, &config.properties)?;
        let controllers = bind_controllers(settings, &config.controllers)?;
        let (ip, host) = resolve_bind_and_advertised(&settings.host, settings.advertise.as_deref())?;
        Ok(Self { endpoints, broker_ports, extra_listeners, schema_registry, controllers, ip, host })
    }

    /// Returns each broker's value of `listeners`.
    pub(super) fn listeners_config(&self, first_listener: &str) -> SortedMap<NodeId, StrBytes> {
        let extra = Vec::from_iter(self.extra_listeners.iter().map(|(listener, _)| listener));
        endpoint::listeners_config(first_listener, &self.endpoints, &extra)
    }

    pub(super) fn controller_addresses(&self) -> SortedMap<NodeId, Address> {
        let mut addresses = SortedMap::new();
        for (BrokerEndpoint { id, host, port }, _) in &self.controllers {
            addresses.insert(NodeId(*id), Address { host: host.clone().into(), port: *port });
        }
        addresses
    }

    pub(super) fn open(self, config: &ResolvedConfig, security: &Security) -> Result<OpenPorts, StartError> {
        let mut open = OpenPorts {
            endpoints: self.endpoints.clone(),
            extra_listeners: Vec::new(),
            schema_registry: self.schema_registry,
            sockets: Vec::new(),
            reservations: Vec::new(),
            ip: self.ip,
            host: self.host,
        };
        for (endpoint, port) in self.endpoints.iter().zip(self.broker_ports) {
            open.add(endpoint, port, &security.first.config, config.limits)?;
        }
        for (endpoint, port) in self.controllers {
            if config.opens_controllers {
                open.add(&endpoint, port, &ListenerConfig::default(), config.controller_limits())?;
            } else {
                open.reservations.extend(port.reservation());
            }
        }
        for ((mut listener, ports), security) in self.extra_listeners.into_iter().zip(&security.extra) {
            let advertised = Some(Arc::new(AdvertisedAddresses::new(&listener.brokers)));
            let listener_config = ListenerConfig { advertised, ..security.config.clone() };
            listener.requires_sasl = listener_config.sasl_listener.is_some();
            security.protocol.clone_into(&mut listener.protocol);
            for (endpoint, port) in listener.brokers.iter().zip(ports) {
                open.add(endpoint, port, &listener_config, config.limits)?;
            }
            open.extra_listeners.push(listener);
        }
        Ok(open)
    }
}

impl OpenPorts {
    fn add(
        &mut self,
        node: &BrokerEndpoint,
        port: Port,
        config: &ListenerConfig,
        limits: Limits,
    ) -> Result<(), StartError> {
        self.reservations.extend(port.reservation());
        let address = port.address;
        let socket = port.open(config.clone()).map_err(|source| StartError::Bind { address, source })?;
        self.sockets.push((NodeId(node.id), socket, limits));
        Ok(())
    }
}
