//! Tests of the supervisor. Each test runs itself again in a subprocess, which is in virtual time.
#![cfg(all(target_os = "linux", target_arch = "x86_64"))]
#![expect(clippy::unwrap_used, reason = "tests and their helpers may unwrap")]

mod clocks;
mod order;
mod outside;
mod processes;
mod support;
mod timers;
mod waits;
