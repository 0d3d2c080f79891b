//! An empty default member whose manifest enables the features that only tests need, so that
//! `cargo test` reuses the build of `cargo run`. `cargo xtask check` reports a missing feature.

use {klamm as _, klamm_macros as _, klamm_process as _};
