//! Tests `klamm proxy` in front of klamm and Apache Kafka. Clients reach every broker only through
//! the proxy, and are affected by its faults.

mod bad_input;
pub(crate) mod client;
mod control;
mod faults;
mod forwarding;
mod real;
