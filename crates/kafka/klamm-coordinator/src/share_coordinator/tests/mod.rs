//! Tests of the share coordinator without a broker, using an in-memory log and a manual clock.

mod failover;
mod harness;
mod requests;
mod snapshots;
