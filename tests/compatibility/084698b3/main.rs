//! Checks that code, scripts and files written for release 084698b3 (0.5.0) still work. It covers
//! what that release added to 89630e4e. The tests of the earlier releases cover the rest.
//!
//! This test is frozen. If it fails, restore the old name or behavior, for example with a hidden
//! alias, and leave the test unchanged. It allows additions and ignores human-readable text.
//!
//! It builds the `klamm` binary with Cargo, unless `KLAMM_BINARY` names one.

#![cfg(test)]
#![deny(deprecated)]

mod api;
mod attribute;
mod cli;
mod cluster;
mod stored;
mod support;

// These modules read this release's fixtures, through `crate::support`.
#[path = "../2462f021/http.rs"]
mod http;
#[path = "../d5856683/packages.rs"]
mod packages;
#[path = "../e4c3aaea/scenario.rs"]
mod scenario;
#[path = "../d5856683/transcript.rs"]
mod transcript;

#[path = "../d5856683/support.rs"]
#[expect(dead_code, reason = "`support` replaces the function that unpacks the fixtures")]
mod previous;
#[path = "../e4c3aaea/support.rs"]
#[expect(dead_code, reason = "`support` replaces the function that unpacks the fixtures")]
mod support_e4c3aaea;
