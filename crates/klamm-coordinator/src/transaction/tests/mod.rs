//! Tests of the transaction coordinator without a broker, using an in-memory log, a manual clock
//! and scripted partition leaders.

mod deadlines;
mod failover;
mod harness;
mod life;
mod markers;
mod metadata;
