//! Tests of the transaction coordinator without a broker, using an in-memory log, a manual clock
//! and scripted partition leaders.

mod failover;
mod harness;
mod lifecycle;
mod markers;
mod metadata;
mod reasons;
mod timeouts;
