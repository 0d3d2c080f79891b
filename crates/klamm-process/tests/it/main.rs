//! Integration tests that start real klamm processes.
#![expect(clippy::unwrap_used, reason = "tests and their helpers may unwrap")]

mod async_api;
mod basics;
#[expect(clippy::duplicate_mod, reason = "the suite is compiled once for each crate")]
mod both_crates;
mod errors;
mod fault_steps;
mod faults;
mod findings;
mod glob_import;
mod inspect;
mod install;
mod local_binary;
mod process;
mod report;
mod reset;
mod schema_registry;
mod security;
