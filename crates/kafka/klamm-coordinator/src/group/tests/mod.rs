//! Tests of the group coordinator without a broker, using an in-memory log and a manual clock.

mod consumer;
mod consumer_property;
mod failover;
mod harness;
mod join;
mod membership;
mod migration;
mod offsets;
mod property;
mod reasons;
mod requests;
mod streams;
mod txn;
