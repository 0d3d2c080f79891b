//! Listeners for nodes that are added after startup, or get a new address.

use std::io;
use std::net::{IpAddr, SocketAddr};
use std::sync::Arc;

use klamm_common::Address;
use klamm_wire::StrBytes;
use socket2::Socket;
use tokio::sync::mpsc;

use crate::net::connection::Limits;
use crate::net::listener::{ListenerConfig, Listening, Port};

/// The settings that a server keeps for opening the listeners of added nodes.
#[derive(Debug)]
pub(crate) struct ControllerListenerFactory {
    /// The address on which controllers listen.
    pub(crate) ip: IpAddr,
    /// The advertised host.
    pub(crate) host: StrBytes,
    pub(crate) limits: Limits,
    /// Whether controllers accept connections.
    pub(crate) is_enabled: bool,
    /// Makes the server wait for the listener during shutdown.
    pub(crate) alive: mpsc::WeakSender<()>,
}

/// An open listener that is not assigned to a node yet.
pub(crate) struct UnassignedListener {
    pub(crate) address: Address,
    pub(crate) socket: Listening,
    pub(crate) reservation: Option<Arc<Socket>>,
}

impl ControllerListenerFactory {
    /// Listens on a free port. From now on the kernel completes incoming connections.
    pub(crate) fn open(&self, config: ListenerConfig) -> io::Result<UnassignedListener> {
        let port = Port::bind(SocketAddr::new(self.ip, 0))?;
        let address = Address { host: self.host.clone(), port: port.address.port() };
        let reservation = port.reservation();
        Ok(UnassignedListener { address, socket: port.open(config)?, reservation })
    }
}
