//! Fault definitions, shared by Rust tests, scenarios and the simulator.
//!
//! A [`Fault`] is injected with [`Command::Inject`](crate::Command::Inject) under a [`FaultId`]
//! that the caller chooses and that has never been used before. The fault's random stream, its
//! trace events and its entry in [`World::faults`](crate::World::faults) are tied to that id, so
//! removing one fault from a run does not change what the others do. A fault stays armed until it
//! is [healed](crate::Command::Heal) or exhausted, and counts how often it fired.
//!
//! This module defines faults, and `armed` holds the state of injected ones. Neither depends on the
//! world, which applies faults in `world/fault/`. A proxy in front of another cluster can therefore
//! use `selection` and [`NetworkRules`] to select messages exactly as a world does.

pub(crate) mod armed;
mod breakpoint;
mod certificate;
mod cluster;
mod disk;
mod error;
pub(crate) mod error_phrase;
pub(crate) mod faulted_request;
mod fired_request;
mod network;
mod node;
pub(crate) mod release;
mod request;
mod request_options;
mod request_text;
mod schema_registry;
mod spec;

use std::fmt;

use klamm_common::NodeId;

#[doc(hidden)]
#[doc(hidden)]
pub use armed::{Aim, NetworkRules, Passage};
pub use breakpoint::Breakpoint;
pub use certificate::WrongCertificate;
pub use cluster::{ClusterFault, LogWork};
pub use disk::{DiskFault, DiskLocation, DiskOperation, DiskScope, PowerLossPolicy};
#[doc(hidden)]
pub use disk::{DiskLocation as Place, PowerLossPolicy as Keep};
pub use error::FaultError;
#[doc(hidden)]
pub use fired_request::FiredRequest;
pub use network::{CutMode, Link, MessageFilter, NetworkFault, Peer};
#[doc(hidden)]
pub use network::{CutMode as Fate, MessageFilter as Messages};
pub use node::NodeFault;
pub use request::{Chance, RequestAction, RequestFault, RequestMatch, RequestOrigin};
#[doc(hidden)]
pub use request::{MatchedRequest, MatchedRequest as Asked};
pub use request_options::RequestFaultOptions;
#[doc(hidden)]
pub use schema_registry::SchemaRegistryRequest;
pub use schema_registry::{SchemaRegistryAction, SchemaRegistryFault, SchemaRegistryMatch};
pub use spec::{FaultInfo, FaultSpec, Trigger};

#[doc(hidden)]
pub use crate::network::OUTSIDE;

/// A fault's identifier. The caller chooses it, and it must be unique for the lifetime of the
/// world.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct FaultId(pub u32);

impl fmt::Display for FaultId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "#{}", self.0)
    }
}

/// A fault that can be injected into a cluster.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Fault {
    /// A fault that affects requests or their responses.
    Request(RequestFault),
    /// A fault that affects a broker or controller.
    Node {
        /// The broker or controller.
        node: NodeId,
        /// The fault to apply.
        fault: NodeFault,
    },
    /// A fault that affects messages between nodes, or between a node and its clients.
    Network(NetworkFault),
    /// A fault that affects a node's disk.
    Disk {
        /// The broker or controller.
        node: NodeId,
        /// The fault to apply to its disk.
        fault: DiskFault,
    },
    /// A state change forced through the controller or a coordinator.
    Cluster(ClusterFault),
    /// A breakpoint that holds a node at a named point.
    Breakpoint(Breakpoint),
}

impl Fault {
    /// Describes the fault, as `Display` does.
    pub fn describe(&self) -> String {
        self.to_string()
    }
}

impl fmt::Display for Fault {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Request(fault) => fault.fmt(f),
            Self::Node { node, fault } => write!(f, "node {node}: {fault}"),
            Self::Network(fault) => fault.fmt(f),
            Self::Disk { node, fault } => write!(f, "disk of node {node}: {fault}"),
            Self::Cluster(fault) => fault.fmt(f),
            Self::Breakpoint(breakpoint) => breakpoint.fmt(f),
        }
    }
}

impl From<RequestFault> for Fault {
    fn from(fault: RequestFault) -> Self {
        Self::Request(fault)
    }
}

impl From<NetworkFault> for Fault {
    fn from(fault: NetworkFault) -> Self {
        Self::Network(fault)
    }
}

impl From<ClusterFault> for Fault {
    fn from(fault: ClusterFault) -> Self {
        Self::Cluster(fault)
    }
}

impl From<Breakpoint> for Fault {
    fn from(breakpoint: Breakpoint) -> Self {
        Self::Breakpoint(breakpoint)
    }
}

/// The status of an injected [`Fault`]. [`FaultInfo`] also covers the other kinds of [`FaultSpec`].
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct FaultStatus {
    /// The fault's id.
    pub id: FaultId,
    /// The fault's definition.
    pub fault: Fault,
    /// Whether the fault can still fire, meaning that it is neither healed nor exhausted.
    pub armed: bool,
    /// The number of times the fault has fired.
    pub fired: u64,
    /// The number of messages or continuations that the fault is currently holding.
    pub held: usize,
}

impl fmt::Display for FaultStatus {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        FaultInfo::from(self.clone()).fmt(f)
    }
}
