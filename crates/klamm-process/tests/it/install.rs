//! Tests the crate as a dependency of a new project.

use klamm_tests::install::Guide;
use klamm_tests::serve;

#[test]
fn readme_runs_as_written() {
    Guide::RUST_PROCESS.follow(Some(&serve::binary().unwrap())).unwrap();
}
