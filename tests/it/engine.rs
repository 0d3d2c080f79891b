//! Runs klamm in a real browser, and checks that the WebAssembly build gives the same results as
//! the native one.

use std::process::Command;

use klamm_tests::{browser, engine, process, serve, toolchain, workspace};

#[test]
fn every_scenario_gives_same_result_in_browser() {
    if toolchain::skip("engine", &browser::PROGRAMS) {
        return;
    }
    let module = engine::build(engine::TESTS).unwrap();
    let home = tempfile::tempdir().unwrap();
    let mut klamm = Command::new(serve::binary().unwrap());
    klamm.args(["scenario", "run", "--json", "scenarios"]).current_dir(workspace::root());
    let output = process::run("engine-native", klamm, home.path(), 3 * klamm_tests::TIMEOUT).unwrap();
    let json = home.path().join("runs.json");
    std::fs::write(&json, output).unwrap();
    let line = browser::run_scenarios(&module, &workspace::root(), &json).unwrap();
    assert!(line.starts_with("OK "), "{line}");
}
