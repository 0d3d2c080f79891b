//! Tests each kind of finding with clients that send exact requests to a cluster in simulated time.

mod account;
mod analysis;
mod commits;
mod consumers;
mod departures;
mod diagnoses;
mod excerpts;
mod harness;
mod obstacles;
mod producers;
mod recipes;
#[cfg(feature = "report")]
mod report;
mod transactions;
