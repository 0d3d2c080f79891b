//! Scenario backends that use real [sockets](Sockets): a klamm cluster in this process or in
//! another one, any external Kafka cluster, and a running cluster that is shared with real clients
//! ([`Beside`]).

mod beside;
mod remote;
mod seen;
mod served;
mod sockets;

pub use beside::Beside;
pub use remote::Remote;
pub use served::Served;
pub use sockets::Sockets;
