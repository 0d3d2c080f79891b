//! The builders and handles of faults. They work on a [`FaultTarget`], which is the cluster of
//! either crate.

mod breakpoint;
mod faults;
mod handle;
mod methods;
mod network;
mod node;
mod request;
mod schema_registry;

use std::fmt::Debug;
use std::pin::Pin;
use std::sync::Arc;
use std::time::Duration;

use klamm_types::fault::{Fault, FaultId, FaultStatus, RequestMatch, SentRequest};
use klamm_types::{Error, NodeId, StrBytes, TopicPartition};

pub use self::breakpoint::{ArmedBreakpoint, BreakpointBuilder};
pub use self::faults::Faults;
pub use self::handle::{FaultHandle, OwnedFaultHandle};
pub use self::network::Network;
pub use self::node::Node;
pub use self::request::RequestRule;
pub use self::schema_registry::SchemaRegistryRule;
use crate::api::block_on;

/// A wait of a cluster.
pub type Wait<'a, T> = Pin<Box<dyn Future<Output = Result<T, Error>> + Send + 'a>>;

/// A cluster as the target of a test's faults.
#[expect(clippy::missing_errors_doc, reason = "errors are documented on the builders")]
pub trait FaultTarget: Debug + Sync {
    /// Injects a fault, and remembers the caller's location for the case that it never fires.
    #[track_caller]
    fn inject(&self, fault: Fault) -> Result<FaultId, Error>;

    /// Injects a fault that leaves nothing to heal.
    #[track_caller]
    fn apply(&self, fault: Fault) -> Result<(), Error>;

    /// Exempts a fault from the check at the end of the test.
    fn make_optional(&self, id: FaultId);

    /// Returns all injected faults.
    #[track_caller]
    fn list(&self) -> Vec<FaultStatus>;

    /// Returns the current test's faults that never fired.
    #[track_caller]
    fn unfired(&self) -> Vec<FaultStatus>;

    /// Panics if one of the current test's faults never fired.
    #[track_caller]
    fn assert_all_fired(&self);

    /// Heals all faults.
    #[track_caller]
    fn heal_all(&self);

    /// Heals the network faults.
    #[track_caller]
    fn heal_network(&self);

    /// Returns the part of the cluster that an [`OwnedFaultHandle`] keeps.
    fn injected(&self) -> Arc<dyn InjectedFaults>;

    /// Waits until a fault holds at least one operation.
    fn wait_until_holding(&self, id: FaultId, timeout: Duration) -> Wait<'_, ()>;

    /// Waits until the clients have sent `count` matching requests, and returns all of them.
    fn wait_for_requests<'a>(
        &'a self,
        filter: &'a RequestMatch,
        count: u64,
        timeout: Duration,
    ) -> Wait<'a, Vec<SentRequest>>;
}

/// The injected faults of a cluster.
pub trait InjectedFaults: Debug + Send + Sync {
    /// Returns a fault's status.
    fn status(&self, id: FaultId) -> Option<FaultStatus>;

    /// Heals a fault, unless it has ended.
    #[track_caller]
    fn heal(&self, id: FaultId);

    /// Waits until a fault has fired at least `times` times.
    fn wait_until_fired(self: Arc<Self>, id: FaultId, times: u64, timeout: Duration) -> Wait<'static, ()>;
}

impl dyn FaultTarget {
    /// Returns the entry point for faults.
    pub const fn faults(&self) -> Faults<'_> {
        Faults { target: self }
    }

    /// Returns the network.
    pub const fn network(&self) -> Network<'_> {
        Network { target: self }
    }

    /// Returns a node.
    pub const fn node(&self, id: NodeId) -> Node<'_> {
        Node { target: self, id }
    }

    /// Starts configuring a breakpoint.
    pub fn breakpoint(&self, name: &str) -> BreakpointBuilder<'_> {
        BreakpointBuilder::new(self, name)
    }
}

#[track_caller]
fn inject(target: &dyn FaultTarget, fault: impl Into<Fault>) -> Result<FaultHandle<'_>, Error> {
    Ok(FaultHandle { target, id: target.inject(fault.into())? })
}

fn owned(name: &str) -> StrBytes {
    name.to_owned().into()
}

fn topic_partition(topic: &str, partition: i32) -> TopicPartition {
    TopicPartition::new(owned(topic), partition)
}
