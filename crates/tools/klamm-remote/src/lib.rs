//! Works with a running Kafka cluster of any kind, over the network.

pub mod doctor;
pub mod proxy;
