//! Tests the crate as a dependency of a new project.

use klamm_tests::{install, serve};

#[test]
fn the_quickstart_test_passes_outside_of_the_checkout() {
    install::cargo_process(&serve::binary().unwrap()).unwrap();
}
