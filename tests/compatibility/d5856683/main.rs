//! Checks that code, scripts and files written for release d5856683 still work.
//!
//! This test is frozen. If it fails, restore the old name or behavior, for example with a hidden
//! alias, and leave the test unchanged. It allows additions and ignores human-readable text.
//!
//! It builds the `klamm` binary with Cargo, unless `KLAMM_BINARY` names one.

#![cfg(test)]
#![deny(deprecated)]

mod api;
mod cli;
mod cluster;
mod http;
mod packages;
mod scenario;
mod stored;
mod support;
mod transcript;
