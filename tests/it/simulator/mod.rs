//! The simulator's long runs, which `cargo test` omits.

mod regressions;
mod sensitivity;
mod strict;
