//! Integration tests of the `klamm` binary.
#![expect(clippy::unwrap_used, reason = "a panic in a helper fails the test")]

mod compatibility;
mod doctor;
mod help;
mod killed;
mod listeners;
mod look_around;
mod mistakes;
mod process;
mod proxy;
mod records;
mod scenario;
mod secured;
mod secured_rights;
mod secured_tls;
mod serve;
mod sim;
mod trace;
mod view;
