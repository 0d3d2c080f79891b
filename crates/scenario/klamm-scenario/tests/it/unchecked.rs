//! A property that states an expectation is either checked or rejected.

use klamm_scenario::{Options, check, run};

use crate::steps::{assert_passes, failure_of};

const ONE_RECORD: &str = "topic t\nproducer p\nconsumer c reset=earliest\nproduce p a\nassign c t-0";

#[test]
fn poll_below_its_minimum_fails() {
    assert_passes(&format!("{ONE_RECORD}\npoll c at-least=1"));
    for properties in ["at-least=2", "at-least=2 stop-after=3", "at-least=2 error=NONE"] {
        assert_eq!(
            failure_of(&format!("{ONE_RECORD}\npoll c {properties}")),
            "the poll of c: expected at least 2 records, actual 1 record; to accept fewer, replace \
             `at-least` with `stop-after`"
        );
    }
}

#[test]
fn stop_after_ends_a_poll_early_and_accepts_fewer_records() {
    for (properties, is_early) in
        [("stop-after=1", true), ("stop-after=2", false), ("at-least=1 stop-after=2", false)]
    {
        let report = assert_passes(&format!(
            "{ONE_RECORD}\npoll c {properties} within=1m\nexpect {{ consumed c a; }}"
        ));
        assert_eq!(report.entries.last().unwrap().at.as_secs() < 60, is_early, "{properties}");
    }
}

#[test]
fn short_poll_passes_only_in_a_reduction_of_release_0_6() {
    let old = "// This repeats what the clients did in a recording. It does not test the application.\n";
    let new = format!("// Created by `klamm scenario from`.\n{old}");
    for (comment, count, passes) in [(old, 1, true), (old, 2, false), (new.as_str(), 1, false)] {
        let text = format!(
            "{comment}scenario records-skipped\ntopic t\nconsumer c\nassign c t-0\npoll c at-least={count}\n"
        );
        assert_eq!(run("a.kdl", &text, Options::default()).unwrap()[0].passed(), passes, "{text}");
    }
}

#[test]
fn await_checks_results_that_have_already_arrived() {
    let sent = "topic t\nproducer p\nsend p b a\nadvance 1s";
    assert_passes(&format!("{sent}\nawait p offset=0"));
    for property in ["error=NOT_ENOUGH_REPLICAS", "offset=5"] {
        let steps = format!("{sent}\nawait p a\nawait p {property}");
        assert!(failure_of(&steps).starts_with("result of p b"), "{property}");
    }

    let rejected = "topic t\nproducer p\nreject-produce t\nsend p a\nadvance 1s";
    assert!(failure_of(&format!("{rejected}\nawait p")).ends_with("actual INVALID_RECORD"));
    assert_passes(&format!("{rejected}\nexpect {{ result p a error=INVALID_RECORD; }}\nawait p"));
}

#[test]
fn expectation_that_no_step_would_check_is_rejected() {
    for step in [
        "consume c wait=#false error=NOT_LEADER_OR_FOLLOWER",
        "poll c wait=#false error=LOG_TRUNCATION",
        "poll c wait=#false at-least=1",
        "transaction tp init wait=#false error=PRODUCER_FENCED",
        "await p error=NOT_ENOUGH_REPLICAS",
        "await p offset=7",
        "expect { acquired s deliveries=2; }",
    ] {
        let text = format!(
            "scenario A\n{ONE_RECORD}\nproducer tp transactional-id=T\nshare-consumer s group=g\n{step}\n"
        );
        let errors = check("a.kdl", &text).unwrap_err().render(false);
        assert!(errors.contains("never checked"), "{errors}");
    }
    let text = format!("scenario A\n{ONE_RECORD}\npoll c at-least=2 stop-after=1\n");
    assert!(check("a.kdl", &text).unwrap_err().render(false).contains("greater than `stop-after`"));
}
