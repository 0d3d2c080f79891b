//! Integration tests of the Rust API, with clients connected over sockets.
#![expect(clippy::unwrap_used, reason = "tests and their helpers may unwrap")]

mod bad_input;
mod client;
mod clock;
mod closures;
mod cluster;
mod connection_limits;
mod consuming;
mod controllers;
mod data_dirs;
mod disks;
mod explore;
mod fail_over;
mod fast;
mod faults;
mod findings;
mod glob_import;
mod guides;
mod many;
mod oauth;
mod recipes;
mod recording;
mod records;
mod report;
mod reset;
mod sasl;
mod schema_registry;
mod teardown;
mod third_party_client;
mod topics;
mod trace;
mod users;
mod versions;
mod waits;
