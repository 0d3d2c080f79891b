//! The additions to the `klamm-process` crate.

use std::path::Path;

use klamm_process as tested;

#[path = "both_crates.rs"]
#[expect(clippy::duplicate_mod, reason = "each crate must compile the same code")]
mod both_crates;

fn pin_run_scenario(file: impl AsRef<Path>) -> Result<(), tested::Error> {
    tested::run_scenario(file)
}
