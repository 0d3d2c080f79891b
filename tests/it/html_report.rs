//! Checks a scenario's HTML report in a real browser. Each step must match the run's JSON, whether
//! the run passed or failed, and the report must make no network requests.

use klamm_scenario::report::{html, json};
use klamm_tests::{browser, toolchain, workspace};

/// Runs a scenario and steps through its HTML report.
fn step_through(text: &str, passed: bool) -> String {
    let reports = klamm_scenario::run("a.kdl", text, klamm_scenario::Options::default()).unwrap();
    let output = json::render(&reports);
    assert_eq!(output["held"], passed, "{output}");
    let home = tempfile::tempdir().unwrap();
    let (page, json) = (home.path().join("run.html"), home.path().join("run.json"));
    std::fs::write(&page, html::render(&reports)).unwrap();
    std::fs::write(&json, output.to_string()).unwrap();
    browser::test_scenario_report(&page, &json).unwrap()
}

fn scenario(name: &str) -> String {
    std::fs::read_to_string(workspace::root().join("scenarios").join(name)).unwrap()
}

#[test]
fn passed_run_can_be_stepped_through() {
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
fn failed_run_opens_at_the_failure() {
    if toolchain::skip("pages", &browser::PROGRAMS) {
        return;
    }
    let text = scenario("acks/ACK-02-acks-1-lost-on-failover.kdl");
    let (right, incorrect) = ("epochs=\"0@0 1@10\"", "epochs=\"0@0 1@12\"");
    assert!(text.contains(right));
    step_through(&text.replace(right, incorrect), false);
}
