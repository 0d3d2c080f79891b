//! Fault injection: the builders that inject faults, and the types that define them.
//!
//! ```
//! use klamm::{ApiKey, Cluster, ErrorCode};
//!
//! # fn main() -> Result<(), klamm::Error> {
//! let cluster = Cluster::builder().topic("orders", 1, 3).faults_may_not_fire().start_blocking()?;
//! // Apply the second produce request to "orders", but drop its response.
//! let lost = cluster.faults().on_client(ApiKey::Produce).topic("orders").nth(2).drop_response()?;
//! // Fail 10% of all metadata requests.
//! let metadata = cluster.faults().on_client(ApiKey::Metadata);
//! metadata.chance_percent(10).error(ErrorCode::LeaderNotAvailable)?;
//! assert_eq!(lost.fired(), 0);
//! // No client has connected, so neither fault has fired.
//! assert_eq!(cluster.faults().unfired().len(), 2);
//! cluster.faults().heal_all();
//! # Ok(())
//! # }
//! ```
//!
//! ```
//! use std::time::Duration;
//! use klamm::Cluster;
//! use klamm::fault::Peer;
//!
//! # fn main() -> Result<(), klamm::Error> {
//! let cluster = Cluster::builder().brokers(3).faults_may_not_fire().start_blocking()?;
//! let cut = cluster.network().cut(1, 2)?;
//! cluster.network().latency(3, Peer::Clients, Duration::from_millis(50))?;
//! cut.heal();
//! cluster.network().heal();
//! # Ok(())
//! # }
//! ```
//!
//! ```
//! use std::time::Duration;
//! use klamm::Cluster;
//!
//! # fn main() -> Result<(), klamm::Error> {
//! let cluster = Cluster::builder().brokers(3).start_blocking()?;
//! cluster.broker(1)?.pause()?;
//! cluster.node(100).wall_clock(3_600_000)?;
//! cluster.broker(1)?.resume()?;
//! # Ok(())
//! # }
//! ```
//!
//! [`Faults::inject`] takes a [`Fault`], for a common failure that needs a further filter:
//!
//! ```
//! # fn main() -> Result<(), klamm::Error> {
//! let cluster = klamm::Cluster::builder().topic("orders", 1, 3).start_blocking()?;
//! let fault = klamm::fault::Fault::rebalance_mid_batch("billing").client_id("billing-1").nth(2);
//! assert!(cluster.faults().inject(fault)?.may_not_fire().is_armed());
//! # Ok(())
//! # }
//! ```

pub use klamm_test_support::fault::{
    ArmedBreakpoint, BreakpointBuilder, FaultHandle, Faults, Network, Node, OwnedFaultHandle, RequestRule,
    SchemaRegistryRule,
};
pub use klamm_types::fault::*;
