//! Integration tests of the `klamm` binary.
#![expect(clippy::unwrap_used, reason = "a panic in a helper fails the test")]

mod compatibility;
mod doctor;
mod help;
mod killed;
mod listeners;
mod client_commands;
mod usage_errors;
mod process;
mod proxy;
mod records;
mod scenario;
mod sasl;
mod doctor_authorization;
mod tls;
mod serve;
mod sim;
mod trace;
mod view;
