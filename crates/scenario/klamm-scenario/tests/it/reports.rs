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
    assert!(rendered.contains("expected  b (epoch 0)\n"), "{rendered}");
    assert!(rendered.contains("actual    a (epoch 0, offset 0)\n"), "{rendered}");
    assert!(rendered.contains("line 5: log of t-0 on broker 1"), "{rendered}");
    assert!(rendered.ends_with("FAILED\n"), "{rendered}");
}

#[test]
fn offset_reset_is_reported() {
    let rendered = rendered(
        "scenario A\ntopic t\nproducer p\nconsumer m reset=earliest\nproduce p a\nassign m t-0\npoll m\n\
         seek m t-0 offset=15\npoll m\n",
    );
    assert!(rendered.contains("m: position in t-0 moved from 15 to 0 (reset to earliest)"), "{rendered}");
    assert_eq!(rendered.matches("position in").count(), 1, "the first position is no change");
}

#[test]
fn committed_offset_is_unknown_without_a_coordinator() {
    let rendered = rendered(
        "scenario A\ntopic t\nconsumer m group=g\nexpect { committed g t-0; }\nsubscribe m t\npoll m\ncommit m\n\
         crash 1 2 3\nadvance 15s\nexpect { committed g t-0; }\n",
    );
    assert!(rendered.contains("line 10: committed offset"), "{rendered}");
    assert!(rendered.contains("unknown (group g has no coordinator"), "{rendered}");
}

#[test]
fn unclean_election_restores_a_coordinator() {
    let rendered = rendered(
        "scenario A\nconfig offsets.topic.num.partitions=1 min.insync.replicas=1\ntopic t\nproducer p\n\
         consumer m group=g reset=earliest\nproduce p a\nsubscribe m t\npoll m at-least=1 within=20s\ncommit m\n\
         stop 2 3\ncrash 1\nstart 2\nadvance 15s\nelect unclean __consumer_offsets-0\n\
         expect-eventually { committed g t-0 1; }\n\
         elect unclean __consumer_offsets-1 error=UNKNOWN_TOPIC_OR_PARTITION\n",
    );
    assert!(rendered.ends_with("PASSED\n"), "{rendered}");
}

#[test]
fn record_named_none_is_distinguished_from_no_record() {
    let rendered = rendered("scenario A\ntopic t\nexpect { lost none; }\n");
    assert!(rendered.contains("expected  a record with the name \"none\""), "{rendered}");
}

#[test]
fn follower_that_has_a_record_is_not_reported_to_lack_it() {
    let rendered = rendered(
        "scenario A\ntopic t replicas=\"1,2\"\nproducer p acks=1\nsettle\nhold-fetches 2\nproduce p a\n\
         advance 1s\nexpect { replica 2 log-end=1; partition high-watermark=1; }\n",
    );
    assert!(rendered.contains("has offset 0, but the leader has not received"), "{rendered}");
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

#[test]
fn results_are_described_in_words_and_keep_their_format_in_the_told_field() {
    let text = "scenario \"A\"\ntopic t\nproducer p transactional-id=x\nproducer q\nconsumer c\n\
                consumer m group=g reset=earliest\nproduce q a\nconsume c\n\
                consume c from=9 error=OFFSET_OUT_OF_RANGE\nalter-config t retention.ms=5000000\n\
                delete-records t-0 before=9 error=OFFSET_OUT_OF_RANGE\ntransaction p init\nsubscribe m t\npoll m\n\
                heartbeat m generation=9 error=ILLEGAL_GENERATION\nload q every=1s during=1s\nend-load q\n";
    let reports = run("shown.kdl", text, Options::default())
        .unwrap_or_else(|errors| panic!("{}", errors.render(false)));
    let report = json::render(&reports);
    let steps = report["runs"][0]["steps"].as_array().unwrap();
    let lines = |field: &str| -> Vec<&str> {
        steps
            .iter()
            .flat_map(|step| step[field].as_array().unwrap())
            .map(|line| line.as_str().unwrap())
            .collect()
    };
    let expected = [
        "q: \"a\" acknowledged at offset 0",
        "c: read 1 record from t-0 on broker 1, next offset 1",
        "c: fetch from t-0 on broker 1 failed with OFFSET_OUT_OF_RANGE, next offset 9",
        "succeeded",
        "failed with OFFSET_OUT_OF_RANGE",
        "p: init succeeded (producer 1000, epoch 0)",
        "m: read 1 record: a",
        "m: heartbeat failed with ILLEGAL_GENERATION",
        "q's load: 1 record acknowledged",
    ];
    assert_eq!(lines("client_results"), expected);
}
