//! The browser tests that need the WebAssembly engine: the static site and offline reports.

use std::process::Command;

use klamm_tests::{browser, engine, process, serve, studio, toolchain, workspace};

use crate::packages::reports;

#[test]
#[ignore = "slow: compiles klamm for WebAssembly"]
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
    // The CLI streams the steps before the other fields. A `Value` sorts them, as the engine does.
    let sorted: serde_json::Value = serde_json::from_str(&output).unwrap();
    std::fs::write(&json, sorted.to_string()).unwrap();
    let line = browser::run_scenarios(&module, &workspace::root(), &json).unwrap();
    assert!(line.starts_with("OK "), "{line}");
}

#[test]
#[ignore = "slow: compiles klamm for WebAssembly"]
fn site_has_the_manual_and_the_course() {
    if toolchain::skip("course", &browser::PROGRAMS) {
        return;
    }
    let page = studio::build(engine::TESTS).unwrap();
    let home = tempfile::tempdir().unwrap();
    let site = home.path().join("a folder");
    studio::site(&page, &site).unwrap();
    assert_eq!(browser::test_site(&site).unwrap(), "OK");
}

#[test]
#[ignore = "slow: compiles klamm for WebAssembly"]
fn report_of_a_plain_build_can_be_branched_after_klamm_view() {
    if toolchain::skip("branch", &[&browser::PROGRAMS[..], &["kcat"]].concat()) {
        return;
    }
    let home = tempfile::tempdir().unwrap();
    let report = reports::write("branch", reports::failing_rust_test(), home.path());
    let mut view = Command::new(serve::binary().unwrap());
    view.arg("view").arg(&report).arg("--output").arg(&report);
    view.env("KLAMM_PAGE", studio::build(engine::TESTS).unwrap());
    process::run("view", view, home.path(), klamm_tests::TIMEOUT).unwrap();
    assert_eq!(browser::test_branch(&report).unwrap(), "OK");
}
