//! Checks a scenario's HTML report in a real browser. Each step must match the run's JSON, whether
//! the run passed or failed, and the report must make no network requests.

use klamm_scenario::report::{html, json};
use klamm_tests::{browser, toolchain, workspace};

/// Runs a scenario and steps through its HTML report.
fn step_through(text: &str, held: bool) -> String {
    let reports = klamm_scenario::run("a.kdl", text, klamm_scenario::Options::default()).unwrap();
    let told = json::render(&reports);
    assert_eq!(told["held"], held, "{told}");
    let home = tempfile::tempdir().unwrap();
    let (page, json) = (home.path().join("run.html"), home.path().join("run.json"));
    std::fs::write(&page, html::render(&reports)).unwrap();
    std::fs::write(&json, told.to_string()).unwrap();
    browser::step_through(&page, &json).unwrap()
}

fn scenario(name: &str) -> String {
    std::fs::read_to_string(workspace::root().join("scenarios").join(name)).unwrap()
}

#[test]
fn a_run_that_held_can_be_stepped_through() {
    if toolchain::skip("pages", &browser::PROGRAMS) {
        return;
    }
    let line = step_through(&scenario("acks/ACK-02-acks-1-lost-on-failover.kdl"), true);
    assert!(line.starts_with("OK 1 runs, "), "{line}");
}

#[test]
fn every_profile_of_a_scenario_can_be_chosen() {
    if toolchain::skip("pages", &browser::PROGRAMS) {
        return;
    }
    let line = step_through(&scenario("acks/ACK-05-not-enough-replicas.kdl"), true);
    assert!(!line.starts_with("OK 1 runs, "), "{line}");
}

#[test]
fn a_run_that_failed_opens_where_it_did() {
    if toolchain::skip("pages", &browser::PROGRAMS) {
        return;
    }
    let text = scenario("acks/ACK-02-acks-1-lost-on-failover.kdl");
    let (right, wrong) = ("epochs=\"0@0 1@10\"", "epochs=\"0@0 1@12\"");
    assert!(text.contains(right));
    step_through(&text.replace(right, wrong), false);
}
