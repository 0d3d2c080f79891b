//! The additions to the `klamm-process` crate.

use klamm_process as tested;

#[path = "both_crates.rs"]
#[expect(clippy::duplicate_mod, reason = "each crate must compile the same code")]
mod both_crates;
