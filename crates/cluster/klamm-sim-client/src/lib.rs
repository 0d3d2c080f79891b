//! Simulated Kafka clients. They exchange decoded protocol messages and see a cluster only through
//! its network.
//!
//! A [`Client`] is a state machine without sockets, clocks or threads. Its driver passes events to
//! [`Client::step`], which returns the requests to send, the connections to close and the history
//! entries. `klamm-world` drives clients over its simulated network.
//!
//! Load clients run one workload for their whole lifetime and keep a report. [`scripted`] clients
//! run the operations that they are given and record them in a history. Both are built on
//! [`rules`]. This crate does not depend on the broker, controller or log crates, so a client
//! cannot read their state.

mod address;
mod client;
mod ctx;
mod load;
pub mod rules;
pub mod sasl;
pub mod scripted;

pub use address::{ClientId, is_client, node_of, owner};
pub use client::{Client, ClientEvent, ClientSpec};
pub use ctx::{Actions, DELIVERY_TIMEOUT, OutgoingRequest};
pub use load::{
    Acknowledged, ConsumerReport, ConsumerSpec, Observation, ProducerReport, ProducerSpec, RecordId,
    SeenRecord, TransactionOutcome, TransactionalReport, TransactionalSpec, WatcherSpec, read_key,
};
pub use rules::AbortedTxnFilter;
