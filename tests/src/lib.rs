//! Helpers for cross-crate and real-client tests: Apache Kafka as the reference, third-party client
//! programs, and the `klamm` binary as a process.
//!
//! This library uses none of klamm's crates, so `cargo xtask clients` and `cargo xtask bench` can
//! use it without building the cluster.

pub mod browser;
pub mod clients;
pub mod engine;
pub mod history;
pub mod http;
pub mod install;
pub mod java;
pub mod kafka;
pub mod packages;
pub mod ports;
pub mod probe;
pub mod process;
pub mod releases;
pub mod serve;
pub mod studio;
pub mod toolchain;
pub mod tools;
pub mod typical;
pub mod workspace;

use std::time::{Duration, Instant};

/// The default timeout in tests. It is generous so that only a hang reaches it, even on a busy
/// machine.
pub const TIMEOUT: Duration = Duration::from_secs(100);

/// Polls `condition` until it returns a value, or returns `None` after `deadline`.
///
/// Sleeps only between attempts, so it returns immediately if the condition is already met.
pub fn wait_until<T>(deadline: Duration, mut condition: impl FnMut() -> Option<T>) -> Option<T> {
    let end = Instant::now() + deadline;
    loop {
        if let Some(value) = condition() {
            return Some(value);
        }
        if Instant::now() >= end {
            return None;
        }
        std::thread::sleep(Duration::from_millis(5));
    }
}
