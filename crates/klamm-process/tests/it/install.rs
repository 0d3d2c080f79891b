//! The crate as somebody has it who has just added it to a project.

use klamm_tests::{install, serve};

#[test]
fn the_quickstart_test_passes_outside_of_the_checkout() {
    install::cargo_process(&serve::binary().unwrap()).unwrap();
}
