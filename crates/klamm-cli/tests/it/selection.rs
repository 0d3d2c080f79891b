//! Tests of the options that select what a command includes.

use crate::process::{KlammProcess, klamm_ok};

#[test]
fn why_explains_the_selected_replica_or_the_leaders() {
    let cluster = KlammProcess::start(&["--http=0", "--topic=t:1:3"]);
    let url = cluster.line["http"].as_str().unwrap();
    klamm_ok(&["step", "--url", url, "stop 1", "stop 2"], "");
    let isr = klamm_ok(&["why", "--url", url, "t-0", "--about=isr", "--replica=2"], "");
    assert!(isr.contains("Replica 2 is not in the ISR") && !isr.contains("Replica 1 "), "{isr}");
    let leaders = klamm_ok(&["why", "--url", url, "--leaders"], "");
    assert!(leaders.contains("broker 3 leads 1"), "{leaders}");
}

#[test]
fn internal_topics_are_listed_only_on_request() {
    let cluster = KlammProcess::start(&["--http=0", "--brokers=1", "--topic=t"]);
    let url = cluster.line["http"].as_str().unwrap();
    klamm_ok(&["step", "--url", url, "consumer c group=g", "commit c t-0 offset=0"], "");
    let list = ["topics", "list", "--bootstrap-server", cluster.bootstrap()];
    assert!(!klamm_ok(&list, "").contains("__consumer_offsets"));
    assert!(klamm_ok(&[&list[..], &["--internal"]].concat(), "").contains("__consumer_offsets"));
}

#[test]
fn excluded_schemas_are_not_registered() {
    let directory = tempfile::tempdir().unwrap();
    for name in ["orders-value.avsc", "draft-value.avsc"] {
        std::fs::write(directory.path().join(name), "\"string\"").unwrap();
    }
    let schemas = directory.path().to_str().unwrap();
    let cluster = KlammProcess::start(&["--http=0", "--schemas", schemas, "--exclude-schemas=draft*"]);
    let subjects = cluster.http("localhost", "GET /v1/subjects", "");
    assert!(subjects.contains("orders-value") && !subjects.contains("draft-value"), "{subjects}");
}

#[test]
fn ignored_clients_have_no_replay_tokens() {
    let cluster = KlammProcess::start(&["--http=0", "--brokers=1", "--topic=t"]);
    cluster.http("localhost", "POST /v1/exploration", "{}");
    let url = cluster.line["http"].as_str().unwrap();
    klamm_ok(
        &[
            "step",
            "--url",
            url,
            "producer shop; produce shop a to=t-0; producer tester; produce tester b to=t-0",
        ],
        "",
    );
    assert!(cluster.http("localhost", "GET /v1/exploration", "").contains(":tester/"));
    let tokens = cluster.http("localhost", "GET /v1/exploration?ignore_clients=test*", "");
    assert!(tokens.contains(":shop/") && !tokens.contains(":tester/"), "{tokens}");
}

#[cfg(unix)]
#[test]
fn exhaustive_exploration_tries_every_equivalent_point() {
    let runs = |option: &[&str]| {
        let options = [&["--faults=retriable-error", "--json"], option].concat();
        crate::explore::explore(&options, "for i in 1 2 3 4; do produce --acks all; done").verdicts().len()
    };
    assert!(runs(&[]) <= 3);
    assert_eq!(runs(&["--exhaustive"]), 4);
}
