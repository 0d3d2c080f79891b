//! Integration tests of the Rust API, with clients connected over sockets.
#![expect(clippy::unwrap_used, reason = "tests and their helpers may unwrap")]

mod bad_input;
mod client;
mod clock;
mod cluster;
mod controllers;
mod data_dirs;
mod disks;
mod faults;
mod sasl;
mod many;
mod oauth;
mod recording;
mod report;
mod trace;
mod topics;
mod users;
mod versions;
