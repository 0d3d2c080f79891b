//! Scenario backends that use real [sockets](Sockets): a klamm cluster in this process or in
//! another one, any external Kafka cluster, and a running cluster that is shared with real clients
//! ([`AttachedBackend`]).

mod attached;
mod remote;
mod observed;
mod lockstep;
mod sockets;

pub use attached::AttachedBackend;
pub use remote::RemoteBackend;
pub use lockstep::LockstepBackend;
pub use sockets::Sockets;
