//! Integration tests that start real klamm processes.
#![expect(clippy::unwrap_used, reason = "tests and their helpers may unwrap")]

mod awaiting;
mod built;
mod faults;
mod first;
mod install;
mod looking;
mod process;
mod report;
mod secured;
mod wrong;
