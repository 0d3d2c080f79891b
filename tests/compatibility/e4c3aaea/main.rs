//! Checks that code, scripts and files written for release e4c3aaea still work. It covers only what
//! that release added to d5856683, whose own test covers the rest.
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
mod integrations;
mod scenario;
mod stored;
mod support;
mod tokens;

// These two modules read this release's fixtures, through `crate::support`.
#[path = "../d5856683/packages.rs"]
mod packages;
#[path = "../d5856683/transcript.rs"]
mod transcript;

#[path = "../d5856683/support.rs"]
#[expect(dead_code, reason = "`support` replaces the function that unpacks the fixtures")]
mod previous;
