//! Transactions on a full cluster: the state topic, the coordinator, and coordinator failover.

mod coordinator;
mod failover;
mod markers;
mod offsets;
mod requests;
mod shared;
