//! The request timeouts and retries of the steps' clients, and the `within` of their steps.

use std::time::Duration;

use crate::steps::{assert_passes, reports};

/// Returns the duration of the last step in whole seconds, and whether it passed.
fn last_step(lines: &str) -> (u64, bool) {
    let report = reports(lines).remove(0);
    let [.., before, last] = &report.entries[..] else { panic!("{report:?}") };
    assert!(last.line > 0, "{:?}", last.failures);
    ((last.at - before.at).as_secs(), last.failures.is_empty())
}

fn open_transaction(producer: &str) -> String {
    format!(
        "topic t\nproducer tp transactional-id=T {producer}\ntransaction tp init\ntransaction tp begin\n\
         produce tp a"
    )
}

#[test]
fn transaction_request_is_retried_after_its_timeout() {
    let head = open_transaction("request-timeout=1s retries=5");
    for (api, step) in [
        ("EndTxn", "transaction tp commit"),
        ("InitProducerId", "transaction tp init"),
        ("TxnOffsetCommit", "send-offset tp group=g offset=1"),
        ("FindCoordinator", "send-offset tp group=g offset=1"),
    ] {
        assert_eq!(
            last_step(&format!("{head}\nfault {api} first=1 do=hold\n{step} within=5s")),
            (1, true),
            "{api}"
        );
    }
}

#[test]
fn transaction_step_ends_at_its_first_limit() {
    for (producer, step, seconds) in [
        ("request-timeout=1s retries=2", "", 3),
        ("request-timeout=2s", "retry=#false", 2),
        ("request-timeout=2s", "within=7s", 7),
        ("", "within=5s", 5),
    ] {
        let lines =
            format!("{}\nfault EndTxn do=hold\ntransaction tp commit {step}", open_transaction(producer));
        assert_eq!(last_step(&lines), (seconds, false), "{lines}");
    }
}

#[test]
fn raw_member_request_has_the_timeout_of_its_consumer() {
    let lines = "topic t\nconsumer m group=g request-timeout=8s\nsubscribe m t\npoll m\n\
                 fault OffsetCommit do=hold\ncommit m t-0 offset=0 generation=1 error=DISCONNECTED";
    assert_eq!(last_step(lines), (8, true));
}

#[test]
fn share_join_ends_after_within() {
    let lines =
        "topic t\nshare-consumer s group=q\nfault ShareGroupHeartbeat do=hold\nshare-join s t within=5s";
    assert_eq!(last_step(lines), (5, false));
}

#[test]
fn expired_step_reports_the_error_of_its_last_response() {
    let report = reports(&format!(
        "cluster latency=5ms\n{}\nfault EndTxn error=COORDINATOR_LOAD_IN_PROGRESS\ntransaction tp commit within=1s",
        open_transaction("")
    ));
    assert_eq!(report[0].entries.last().unwrap().failures[0].actual, "COORDINATOR_LOAD_IN_PROGRESS");
    let report = assert_passes(&format!("{}\ntransaction tp commit within=0s", open_transaction("")));
    assert!(report.entries.last().unwrap().at < Duration::from_secs(5));
}
