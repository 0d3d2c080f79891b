//! Scenario backends that use real [sockets](Sockets): a klamm cluster in this process or in
//! another one, any external Kafka cluster, and a running cluster that is shared with real clients
//! ([`AttachedBackend`]).

mod admin_clients;
pub mod application;
mod attached;
mod lockstep;
mod observed;
mod own_requests;
mod remote;
mod sockets;
mod step_queue;

pub use attached::AttachedBackend;
pub use lockstep::LockstepBackend;
pub use own_requests::{ClientOwner, OwnRequests};
pub use remote::RemoteBackend;
pub use sockets::Sockets;
pub use step_queue::{CancellableBackend, StepQueue};
