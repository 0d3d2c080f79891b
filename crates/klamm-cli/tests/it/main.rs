//! Integration tests of the `klamm` binary.
#![expect(clippy::unwrap_used, reason = "a panic in a helper fails the test")]

mod client_commands;
mod compatibility;
mod doctor;
mod doctor_authorization;
mod flags;
mod help;
mod killed;
mod listeners;
mod process;
mod proxy;
mod records;
mod sasl;
mod scenario;
mod serve;
mod sim;
mod tls;
mod trace;
mod usage_errors;
mod view;
