//! The proxy's listeners, one for each node that has appeared in a response, and their open
//! connections.

use std::collections::BTreeMap;
use std::io;
use std::net::{IpAddr, SocketAddr, TcpListener};
use std::sync::Arc;
use std::time::Duration;

use klamm_node::{ConnectionId, NodeId, host_port};
use klamm_server::{BrokerEndpoint, StartError, whereabouts};
use klamm_wire::ApiKey;
use klamm_wire::addresses::Address;
use klamm_world::fault::{Link, OUTSIDE};
use parking_lot::Mutex;
use tokio::runtime::Handle;
use tokio::sync::Notify;

use crate::connection;
use crate::proxy::Shared;
use crate::settings::ProxySettings;

/// Backoff after a failed `accept`, for example when out of file descriptors.
const PAUSE: Duration = Duration::from_millis(100);

/// The role of a node's endpoint. In KRaft combined mode, one node has both roles on different
/// ports.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Role {
    Broker,
    Controller,
}

impl Role {
    /// Returns the role of the nodes listed in a response that was received through a listener with
    /// this role.
    pub(crate) fn named(self, api_key: i16) -> Self {
        const OF_CONTROLLERS: [ApiKey; 6] = [
            ApiKey::DescribeQuorum,
            ApiKey::UpdateRaftVoter,
            ApiKey::FetchSnapshot,
            ApiKey::Vote,
            ApiKey::BeginQuorumEpoch,
            ApiKey::EndQuorumEpoch,
        ];
        if OF_CONTROLLERS.iter().any(|api| *api as i16 == api_key) { Self::Controller } else { self }
    }
}

/// All listeners and open connections.
#[derive(Debug)]
pub(crate) struct Doors {
    ip: IpAddr,
    /// The advertised host.
    host: String,
    runtime: Handle,
    all: Mutex<All>,
}

#[derive(Debug)]
struct All {
    /// The port for the next listener, or 0 for any free port.
    next_port: u16,
    doors: BTreeMap<(Role, NodeId), Door>,
    connections: BTreeMap<ConnectionId, (NodeId, Arc<Notify>)>,
    next_connection: u64,
}

#[derive(Debug)]
struct Door {
    port: u16,
    /// The node's upstream address, as `host:port`.
    target: String,
    /// Whether the node has already been logged as unreachable.
    is_missed: bool,
}

impl Doors {
    pub(crate) fn new(settings: &ProxySettings, runtime: Handle) -> Result<Self, StartError> {
        let (ip, host) = whereabouts(&settings.host, settings.advertise.as_deref())?;
        let all = All {
            next_port: settings.port,
            doors: BTreeMap::new(),
            connections: BTreeMap::new(),
            next_connection: 0,
        };
        Ok(Self { ip, host, runtime, all: Mutex::new(all) })
    }

    /// Returns the advertised endpoints of the brokers.
    pub(crate) fn brokers(&self) -> Vec<BrokerEndpoint> {
        let all = self.all.lock();
        let brokers = all.doors.iter().filter(|((role, _), _)| *role == Role::Broker);
        let endpoint = |(&(_, NodeId(id)), door): (&(Role, NodeId), &Door)| BrokerEndpoint {
            id,
            host: self.host.clone(),
            port: door.port,
        };
        brokers.map(endpoint).collect()
    }

    /// Returns a node's upstream address.
    pub(crate) fn target(&self, place: (Role, NodeId)) -> Option<String> {
        self.all.lock().doors.get(&place).map(|door| door.target.clone())
    }

    /// Returns the address to advertise for a node listed in a response. Opens a listener for a new
    /// node, and updates the upstream address of a node that has moved.
    pub(crate) fn front(
        &self,
        shared: &Arc<Shared>,
        role: Role,
        address: &Address,
    ) -> Result<(String, u16), StartError> {
        let place = (role, NodeId(address.node));
        let target = host_port(&address.host, i32::from(address.port));
        let mut all = self.all.lock();
        if let Some(door) = all.doors.get_mut(&place) {
            if door.target != target {
                door.target = target;
                door.is_missed = false;
            }
            return Ok((self.host.clone(), door.port));
        }
        let (listener, port) = self.bind(&mut all)?;
        all.doors.insert(place, Door { port, target, is_missed: false });
        drop(all);
        self.runtime.spawn(accept(listener, shared.clone(), place));
        Ok((self.host.clone(), port))
    }

    fn bind(&self, all: &mut All) -> Result<(tokio::net::TcpListener, u16), StartError> {
        let address = SocketAddr::new(self.ip, all.next_port);
        let refused = |source| StartError::Bind { address, source };
        let bound = TcpListener::bind(address).or_else(|error| {
            // After startup, fall back to any free port: existing clients must not bypass the
            // proxy.
            if all.doors.is_empty() || address.port() == 0 || error.kind() != io::ErrorKind::AddrInUse {
                return Err(error);
            }
            tracing::warn!("port {} is already in use; using a free port for the new broker", address.port());
            TcpListener::bind((self.ip, 0))
        });
        let listener = bound.map_err(refused)?;
        if all.next_port != 0 {
            all.next_port = all.next_port.checked_add(1).unwrap_or(0);
        }
        listener.set_nonblocking(true).map_err(refused)?;
        let port = listener.local_addr().map_err(refused)?.port();
        let _entered = self.runtime.enter();
        Ok((tokio::net::TcpListener::from_std(listener).map_err(refused)?, port))
    }

    /// Records the result of connecting to a node. A failure is logged once, until a connection
    /// succeeds again.
    pub(crate) fn missed(&self, place: (Role, NodeId), why: Option<&str>) {
        let mut all = self.all.lock();
        let Some(door) = all.doors.get_mut(&place) else { return };
        if let Some(why) = why.filter(|_| !door.is_missed) {
            tracing::warn!(
                "cannot connect to node {} at {}, closing client connections: {why}",
                place.1,
                door.target
            );
        }
        door.is_missed = why.is_some();
    }

    /// Registers a connection. The returned `Notify` signals that it must be reset.
    pub(crate) fn enter(&self, node: NodeId) -> (ConnectionId, Arc<Notify>) {
        let mut all = self.all.lock();
        let id = ConnectionId(all.next_connection);
        all.next_connection += 1;
        let reset = Arc::new(Notify::new());
        all.connections.insert(id, (node, reset.clone()));
        (id, reset)
    }

    pub(crate) fn leave(&self, connection: ConnectionId) {
        self.all.lock().connections.remove(&connection);
    }

    /// Resets every connection on a link.
    pub(crate) fn reset(&self, link: Link) {
        for (node, reset) in self.all.lock().connections.values() {
            if link.joins(OUTSIDE, *node) {
                reset.notify_one();
            }
        }
    }

    pub(crate) fn connections(&self) -> usize {
        self.all.lock().connections.len()
    }
}

async fn accept(listener: tokio::net::TcpListener, shared: Arc<Shared>, place: (Role, NodeId)) {
    loop {
        match listener.accept().await {
            Ok((stream, peer)) => {
                tokio::spawn(connection::run(shared.clone(), place, stream, peer));
            }
            Err(error) => {
                tracing::warn!(%error, "the proxy failed to accept a connection");
                tokio::time::sleep(PAUSE).await;
            }
        }
    }
}
