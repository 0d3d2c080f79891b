//! Integration tests that start real klamm processes.
#![expect(clippy::unwrap_used, reason = "tests and their helpers may unwrap")]

mod async_api;
mod local_binary;
mod faults;
mod basics;
mod install;
mod inspect;
mod process;
mod report;
mod security;
mod errors;
