//! Runs klamm in a real browser, and checks that the WebAssembly build gives the same results as
//! the native one.

use std::process::Command;

use klamm_tests::{browser, engine, process, serve, toolchain, workspace};

#[test]
fn every_scenario_runs_in_a_page_as_it_does_elsewhere() {
    if toolchain::skip("engine", &browser::PROGRAMS) {
        return;
    }
    let module = engine::build(engine::TESTS).unwrap();
    let home = tempfile::tempdir().unwrap();
    let mut klamm = Command::new(serve::binary().unwrap());
    klamm.args(["scenario", "run", "--json", "scenarios"]).current_dir(workspace::root());
    let told = process::run("engine-native", klamm, home.path(), 3 * klamm_tests::PATIENCE).unwrap();
    let json = home.path().join("runs.json");
    std::fs::write(&json, told).unwrap();
    let line = browser::run_scenarios(&module, &workspace::root(), &json).unwrap();
    assert!(line.starts_with("OK "), "{line}");
}
