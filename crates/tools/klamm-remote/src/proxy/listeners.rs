//! The proxy's listeners, one for each node that has appeared in a response, and their open
//! connections.

use std::io;
use std::net::{IpAddr, SocketAddr, TcpListener};
use std::sync::Arc;
use std::time::Duration;

use klamm_common::{ConnectionId, NodeId, host_port};
use klamm_server::{BrokerEndpoint, StartError, resolve_bind_and_advertised};
use klamm_sorted::SortedMap;
use klamm_wire::ApiKey;
use klamm_wire::addresses::Address;
use klamm_world::fault::LinkExt as _;
use klamm_world::fault::{Link, OUTSIDE};
use parking_lot::Mutex;
use tokio::runtime::Handle;
use tokio::sync::Notify;

use crate::proxy::connection;
use crate::proxy::handle::Shared;
use crate::proxy::settings::ProxySettings;

/// Backoff after a failed `accept`, for example when out of file descriptors.
const ACCEPT_BACKOFF: Duration = Duration::from_millis(100);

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
    pub(crate) fn of_listed_nodes(self, api_key: i16) -> Self {
        const CONTROLLER_APIS: [ApiKey; 6] = [
            ApiKey::DescribeQuorum,
            ApiKey::UpdateRaftVoter,
            ApiKey::FetchSnapshot,
            ApiKey::Vote,
            ApiKey::BeginQuorumEpoch,
            ApiKey::EndQuorumEpoch,
        ];
        if CONTROLLER_APIS.iter().any(|api| *api as i16 == api_key) { Self::Controller } else { self }
    }
}

/// All listeners and open connections.
#[derive(Debug)]
pub(crate) struct Listeners {
    ip: IpAddr,
    /// The advertised host.
    host: String,
    runtime: Handle,
    state: Mutex<State>,
}

#[derive(Debug)]
struct State {
    /// The port for the next listener, or 0 for any free port.
    next_port: u16,
    listeners: SortedMap<(Role, NodeId), Listener>,
    connections: SortedMap<ConnectionId, (NodeId, Arc<Notify>)>,
    next_connection: u64,
}

#[derive(Debug)]
struct Listener {
    port: u16,
    /// The node's upstream address, as `host:port`.
    target: String,
    /// Whether the node has already been logged as unreachable.
    is_unreachable: bool,
}

impl Listeners {
    pub(crate) fn new(settings: &ProxySettings, runtime: Handle) -> Result<Self, StartError> {
        let (ip, host) = resolve_bind_and_advertised(&settings.host, settings.advertise.as_deref())?;
        let state = State {
            next_port: settings.port,
            listeners: SortedMap::new(),
            connections: SortedMap::new(),
            next_connection: 0,
        };
        Ok(Self { ip, host, runtime, state: Mutex::new(state) })
    }

    /// Returns the advertised endpoints of the brokers.
    pub(crate) fn brokers(&self) -> Vec<BrokerEndpoint> {
        let state = self.state.lock();
        let brokers = state.listeners.iter().filter(|((role, _), _)| *role == Role::Broker);
        let endpoint = |(&(_, NodeId(id)), entry): (&(Role, NodeId), &Listener)| BrokerEndpoint {
            id,
            host: self.host.clone(),
            port: entry.port,
        };
        brokers.map(endpoint).collect()
    }

    /// Returns a node's upstream address.
    pub(crate) fn target(&self, node_key: (Role, NodeId)) -> Option<String> {
        self.state.lock().listeners.get(&node_key).map(|entry| entry.target.clone())
    }

    /// Returns the address to advertise for a node listed in a response. Opens a listener for a new
    /// node, and updates the upstream address of a node that has moved.
    pub(crate) fn advertised_address(
        &self,
        shared: &Arc<Shared>,
        role: Role,
        address: &Address,
    ) -> Result<(String, u16), StartError> {
        let node_key = (role, NodeId(address.node));
        let target = host_port(&address.host, i32::from(address.port));
        let mut state = self.state.lock();
        if let Some(entry) = state.listeners.get_mut(&node_key) {
            if entry.target != target {
                entry.target = target;
                entry.is_unreachable = false;
            }
            return Ok((self.host.clone(), entry.port));
        }
        let (listener, port) = self.bind(&mut state)?;
        state.listeners.insert(node_key, Listener { port, target, is_unreachable: false });
        drop(state);
        self.runtime.spawn(accept(listener, shared.clone(), node_key));
        Ok((self.host.clone(), port))
    }

    fn bind(&self, state: &mut State) -> Result<(tokio::net::TcpListener, u16), StartError> {
        let address = SocketAddr::new(self.ip, state.next_port);
        let bind_error = |source| StartError::Bind { address, source };
        let bound = TcpListener::bind(address).or_else(|error| {
            // After startup, fall back to any free port: existing clients must not bypass the
            // proxy.
            if state.listeners.is_empty() || address.port() == 0 || error.kind() != io::ErrorKind::AddrInUse {
                return Err(error);
            }
            tracing::warn!("port {} is already in use; using a free port for the new broker", address.port());
            TcpListener::bind((self.ip, 0))
        });
        let listener = bound.map_err(bind_error)?;
        if state.next_port != 0 {
            state.next_port = state.next_port.checked_add(1).unwrap_or(0);
        }
        listener.set_nonblocking(true).map_err(bind_error)?;
        let port = listener.local_addr().map_err(bind_error)?.port();
        let _entered = self.runtime.enter();
        Ok((tokio::net::TcpListener::from_std(listener).map_err(bind_error)?, port))
    }

    /// Records the result of connecting to a node. A failure is logged once, until a connection
    /// succeeds again.
    pub(crate) fn record_connect_result(&self, node_key: (Role, NodeId), reason: Option<&str>) {
        let mut state = self.state.lock();
        let Some(entry) = state.listeners.get_mut(&node_key) else { return };
        if let Some(reason) = reason.filter(|_| !entry.is_unreachable) {
            tracing::warn!(
                "cannot connect to node {} at {}, closing client connections: {reason}",
                node_key.1,
                entry.target
            );
        }
        entry.is_unreachable = reason.is_some();
    }

    /// Registers a connection. The returned `Notify` signals that it must be reset.
    pub(crate) fn register(&self, node: NodeId) -> (ConnectionId, Arc<Notify>) {
        let mut state = self.state.lock();
        let id = ConnectionId(state.next_connection);
        state.next_connection += 1;
        let reset = Arc::new(Notify::new());
        state.connections.insert(id, (node, reset.clone()));
        (id, reset)
    }

    pub(crate) fn unregister(&self, connection: ConnectionId) {
        self.state.lock().connections.remove(&connection);
    }

    /// Resets every connection on a link.
    pub(crate) fn reset(&self, link: Link) {
        for (node, reset) in self.state.lock().connections.values() {
            if link.joins(OUTSIDE, *node) {
                reset.notify_one();
            }
        }
    }

    pub(crate) fn connections(&self) -> usize {
        self.state.lock().connections.len()
    }
}

async fn accept(listener: tokio::net::TcpListener, shared: Arc<Shared>, node_key: (Role, NodeId)) {
    loop {
        match listener.accept().await {
            Ok((stream, peer)) => {
                tokio::spawn(connection::run(shared.clone(), node_key, stream, peer));
            }
            Err(error) => {
                tracing::warn!(%error, "the proxy failed to accept a connection");
                tokio::time::sleep(ACCEPT_BACKOFF).await;
            }
        }
    }
}
