//! Opens the listener of a broker that is added, or restarted at a new address.

use std::sync::OnceLock;

use klamm_common::{Address, NodeId};
use klamm_sorted::DynSort as _;
use klamm_world::{Fault, FaultError};

use super::Core;
use super::tasks::listen;
use crate::net::added_controller::UnassignedListener;
use crate::net::connection::Limits;
use crate::net::endpoint::BrokerEndpoint;
use crate::runtime::block_on;

/// The brokers' endpoints, sorted by id. A change appends a new version, so that borrows of earlier
/// versions stay valid.
#[derive(Debug)]
pub(super) struct Endpoints {
    brokers: Vec<BrokerEndpoint>,
    next: OnceLock<Box<Self>>,
}

impl Endpoints {
    pub(super) const fn new(brokers: Vec<BrokerEndpoint>) -> Self {
        Self { brokers, next: OnceLock::new() }
    }

    pub(super) fn current(&self) -> &[BrokerEndpoint] {
        &self.latest().brokers
    }

    fn latest(&self) -> &Self {
        std::iter::successors(Some(self), |version| version.next.get().map(Box::as_ref))
            .last()
            .unwrap_or(self)
    }

    /// Adds or replaces a broker's endpoint.
    fn set(&self, node: NodeId, address: &Address) {
        loop {
            let latest = self.latest();
            let mut brokers: Vec<_> =
                latest.brokers.iter().filter(|other| other.id != node.0).cloned().collect();
            brokers.push(BrokerEndpoint { id: node.0, host: address.host.to_string(), port: address.port });
            brokers.dyn_sort_by_key(|broker| broker.id);
            if latest.next.set(Box::new(Self::new(brokers))).is_ok() {
                return;
            }
        }
    }
}

impl Core {
    /// Listens on a free port, and calls `inject` with `spec` and that address. The new listener
    /// replaces the broker's first one, whose port stays reserved and rejects connections.
    pub(super) fn inject_at_new_address<T>(
        &self,
        node: NodeId,
        spec: Fault,
        inject: impl FnOnce(Fault) -> Result<T, FaultError>,
    ) -> Result<T, FaultError> {
        let cannot = |reason: String| FaultError::Invalid(format!("cannot {spec}: {reason}"));
        self.driver.inspect("fault", |state| state.world.check_fault(&spec))?;
        let is_new = self.endpoints.current().iter().all(|endpoint| endpoint.id != node.0);
        if is_new && self.first_listener.has_tls {
            return Err(cannot("the brokers use TLS; start with more brokers instead".to_owned()));
        }
        let factory = &self.controller_listeners;
        let alive =
            factory.alive.upgrade().filter(|_| self.driver.inspect("fault", |state| state.dead().is_none()));
        let alive = alive.ok_or_else(|| cannot("the cluster is no longer running".to_owned()))?;
        let UnassignedListener { address, socket, reservation } =
            factory
                .open(self.first_listener.clone())
                .map_err(|error| cannot(format!("it cannot listen: {error}")))?;
        let injected = inject(spec.with_address(address.clone()))?;

        self.close_first_listener(node);
        let limits = Limits { is_controller: false, ..factory.limits };
        let listener = listen(&self.driver, vec![(node, socket, limits)], &alive);
        self.driver.with("listen", |state| state.make_last_listener_first(node));
        self.is_listening.lock().splice(..0, listener);
        self.ports.lock().extend(reservation);
        self.endpoints.set(node, &address);
        Ok(injected)
    }

    /// Closes a broker's first listener for good, if it has one.
    fn close_first_listener(&self, node: NodeId) {
        self.driver.with("listen", |state| state.remove_first_listener(node));
        let removed = {
            let mut all = self.is_listening.lock();
            all.iter().position(|(other, _)| *other == node).map(|at| all.remove(at))
        };
        if let Some((_, mut is_listening)) = removed {
            // The channel closes when the listener's task has exited.
            block_on(async move { while is_listening.changed().await.is_ok() {} });
        }
    }
}
