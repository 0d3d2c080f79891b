//! Tests the crate as a dependency of a new project.

use klamm_tests::install::{Artifacts, Guide};
use klamm_tests::serve;

#[test]
fn readme_runs_as_written() {
    Guide::RUST_PROCESS.follow(Artifacts { dist: None, binary: Some(&serve::binary().unwrap()) }).unwrap();
}
