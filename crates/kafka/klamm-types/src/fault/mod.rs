//! The faults of Rust tests, scenarios and the simulator.

mod breakpoint;
mod breakpoint_kind;
mod certificate;
mod cluster;
mod definition;
mod disk;
mod network;
mod node;
mod request;
mod request_text;
mod schema_registry;
mod sent_request;
mod status;

pub use breakpoint::Breakpoint;
pub use breakpoint_kind::BreakpointKind;
pub use certificate::WrongCertificate;
pub use cluster::{ClusterFault, LogWork};
pub use definition::{AwaitedIds, Fault, Trigger};
pub use disk::{DiskFault, DiskLocation, DiskOperation, DiskScope, PowerLossPolicy};
pub use network::{CutMode, Link, MessageFilter, NetworkFault, Peer};
pub use node::NodeFault;
pub use request::{Chance, RequestAction, RequestFault, RequestMatch, RequestOrigin};
pub use schema_registry::{SchemaRegistryAction, SchemaRegistryFault, SchemaRegistryMatch};
pub use sent_request::{AppliedFault, SentRequest};
pub use status::{FaultId, FaultStatus};
