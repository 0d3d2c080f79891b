//! The text and JSON reports.

use klamm_scenario::report::json;
use klamm_scenario::report::text::{Style, render};
use klamm_scenario::{Options, run};

fn rendered(text: &str) -> String {
    let reports = run("shown.kdl", text, Options::default())
        .unwrap_or_else(|diagnostics| panic!("{}", diagnostics.render(false)));
    reports.iter().map(|report| render(report, Style::default())).collect()
}

#[test]
fn a_timeline_shows_each_replica() {
    insta::assert_snapshot!(rendered(
        "scenario \"A\" title=\"two records\"\ntopic t replicas=\"1,2\"\nproducer p\n\"Prose.\"\nproduce p a b\nsettle\n"
    ));
}

#[test]
fn failure_shows_expected_and_actual_values() {
    let rendered = rendered(
        "scenario \"A\" title=\"wrong\"\ntopic t replicas=\"1,2\"\nproducer p\nproduce p a\nexpect { log 1 \"b@0\"; }\n",
    );
    assert!(rendered.contains("expected  b@0\n"), "{rendered}");
    assert!(rendered.contains("actual    a@0\n"), "{rendered}");
    assert!(rendered.contains("line 5: log of t-0 on broker 1"), "{rendered}");
    assert!(rendered.ends_with("FAILED\n"), "{rendered}");
}

#[test]
fn brokers_are_reported_while_no_controller_is_running() {
    let text = "scenario \"A\" title=\"nobody decides\"\ntopic t replicas=\"1,2,3\"\ncrash 100\npause 2\ncrash 3\n\
                expect { broker 1 up=#true; }\nexpect { broker 1 fenced=#false; }\n";
    let report = json::render(&run("shown.kdl", text, Options::default()).unwrap());
    let steps = report["runs"][0]["steps"].as_array().unwrap();
    let last = steps.last().unwrap();
    let brokers = last["state"]["brokers"].as_array().unwrap().iter();
    let brokers: Vec<_> =
        brokers.map(|broker| (broker["words"].as_str().unwrap(), &broker["fenced"])).collect();
    let unknown = &serde_json::Value::Null;
    assert_eq!(brokers, [("up", unknown), ("paused", unknown), ("down", unknown)]);
    assert_eq!(last["failures"][0]["actual"], "fenced unknown (no controller is running)", "{last}");
    assert!(!rendered(text).contains("broker 1: "), "the state of broker 1 did not change");
}
