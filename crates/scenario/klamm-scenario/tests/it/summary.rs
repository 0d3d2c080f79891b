//! What a report shows about markers, logs, loads and leaders, and its summary.

use std::time::Duration;

use klamm_scenario::report::json;
use klamm_scenario::report::text::{Style, render, render_quiet};
use serde_json::{Value, json};

use crate::incidents::assert_shows;
use crate::steps::{assert_passes, failure_of, reports};

const PILE_UP: &str = "config auto.leader.rebalance.enable=#false\n\
                       topic t partitions=12 replication-factor=3\nrolling-restart\nadvance 10m";
const PAUSED_FOLLOWER: &str = "config replica.lag.time.max.ms=10000 broker.session.timeout.ms=60000\n\
                               topic t replicas=\"1,2,3\"\nproducer p java-defaults=#true\n\
                               load p every=100ms during=20s\npause 3";

fn run_json(lines: &str) -> Value {
    json::render(&reports(lines))["runs"][0].take()
}

fn quiet(lines: &str) -> String {
    render_quiet(&reports(lines)[0], Style::default())
}

#[test]
fn commit_and_abort_markers_are_distinguished() {
    let lines = "topic t replicas=\"1\"\nproducer p transactional-id=T\ntransaction p init\n\
                 transaction p begin\nproduce p a\ntransaction p commit\n\
                 transaction p begin\nproduce p b\ntransaction p abort\n\
                 expect-eventually { log 1 a \"(commit)\" b \"(abort)\"; log 1 a \"(marker)\" b \"(marker)\"; }";
    assert_shows(lines, &["0:a 1:(commit) 2:b 3:(abort)", "PASSED"]);
    let run = run_json(lines);
    let state = &run["steps"].as_array().unwrap().last().unwrap()["state"];
    assert_eq!(
        state["partitions"][0]["replicas"][0]["log"]["records"][3],
        json!({ "offset": 3, "epoch": 0, "value": "(marker)", "marker": "abort" })
    );
    let failure = failure_of(&format!("{lines}\nexpect {{ log 1 a \"(abort)\" b \"(abort)\"; }}"));
    assert!(failure.contains("actual a (commit) b (abort)"), "{failure}");
}

#[test]
fn diverged_in_sync_logs_are_reported_behind_later_records() {
    let steps = "topic t replicas=\"1,2\" unclean.leader.election.enable=#true\nproducer p\nstop 2\n\
                 produce p a\nsettle\nstop 1\nstart 2\nexpect-eventually { partition leader=2; }\n\
                 produce p b count=50\nstart 1\nsettle\nproduce p count=50\nsettle";
    let lines = format!("legacy-behavior truncate_to_hw \"elr=off\"\n{steps}");
    let difference = "in-sync logs differ at offset 0: broker 1 has \"a\" (epoch 0), but broker 2 has \"b\"";
    assert_shows(
        &lines,
        &[&format!("                  {difference}"), &format!("t-0: {difference}"), "PASSED"],
    );
    assert_eq!(run_json(&lines)["summary"]["log_differences"][0]["replicas"][1]["record"]["value"], "b");
    assert!(!assert_shows(steps, &["PASSED"]).contains("logs differ"));
}

#[test]
fn uncommitted_records_are_no_difference() {
    let lines = "topic t replicas=\"1,2\"\nproducer p acks=1\nhold-fetches 2\nproduce p a b c\nadvance 1s";
    assert!(!assert_shows(lines, &["PASSED"]).contains("logs differ"));
}

#[test]
fn load_reports_its_longest_stall_and_unsent_records() {
    let lines = format!("{PAUSED_FOLLOWER}\nadvance 25s");
    assert_shows(
        &lines,
        &[
            "p's load: 159 records acknowledged",
            "p's load: stalled on t-0 for 13.900s, 40 records not sent",
            "stalled     p's load: no write to t-0 succeeded for 13.900s, from +0.100s\n",
            "not sent    p's load: 40 of 200 scheduled records",
        ],
    );
    let load = &run_json(&lines)["summary"]["loads"][0];
    assert_eq!((&load["unsent"], &load["longest_stall"]["duration_ms"]), (&json!(40), &json!(13_900.0)));
}

#[test]
fn stall_is_reported_while_it_lasts() {
    let lines = format!("{PAUSED_FOLLOWER}\nadvance 5s\nexpect {{ broker 1 up=#true; }}");
    let text = assert_shows(&lines, &["for 4.900s, from +0.100s until the end of the run"]);
    assert_eq!(text.matches("stalled on t-0 for 4.900s so far").count(), 1, "{text}");
}

#[test]
fn stall_of_one_partition_is_not_hidden_by_the_others() {
    let report = assert_passes(
        "topic t { partition 0 replicas=\"1\"; partition 1 replicas=\"2\"; }\nproducer p\nload p topic=t\n\
         advance 1s\nstop 2\nadvance 5s\nend-load p\nadvance 1m",
    );
    let load = &report.summary.loads[0];
    let stall = load.longest_stall.as_ref().unwrap();
    assert_eq!((stall.partition.partition, stall.is_ongoing), (1, false));
    assert!((4..10).contains(&stall.duration.as_secs()) && load.failed > 20, "{load:?}");
}

#[test]
fn healthy_run_has_no_summary() {
    let lines = "topic t partitions=6 replication-factor=3\nproducer p\nload p topic=t every=2s\nadvance 1m";
    assert_eq!(quiet(lines), "A\nPASSED\n");
    assert_eq!(reports(lines)[0].entries[2].at, Duration::from_secs(60));
}

#[test]
fn summary_counts_the_leaders_of_each_broker() {
    let text = quiet(PILE_UP);
    for part in
        ["Of 12 partitions, broker 1 leads 8", "broker 3 leads 0.", "auto.leader.rebalance.enable is false"]
    {
        assert!(text.contains(part), "{text}");
    }
    assert_eq!(
        run_json(PILE_UP)["summary"]["leaders"]["brokers"][2],
        json!({ "id": 3, "up": true, "leads": 0, "preferred": 4 })
    );
}

#[test]
fn leader_count_can_be_expected() {
    let text = quiet(&format!("{PILE_UP}\nexpect {{ broker 1 leads=8 up=#true; broker 2 3 leads=4; }}"));
    assert_eq!(text.matches("expected ").count(), 1, "{text}");
    for part in ["line 6: broker 3", "expected  leads 4", "actual    leads 0", "why  ", "FAILED"] {
        assert!(text.contains(part), "{text}");
    }
    // Internal topics do not count.
    assert_passes(
        "topic t partitions=3 replication-factor=3\nconsumer c group=g\nsubscribe c t\npoll c\n\
         expect { broker 1 2 3 leads=1; }",
    );
}

#[test]
fn partitions_that_change_alike_share_their_lines() {
    let report =
        assert_passes("topic t partitions=12 replicas=\"1,2,3\"\ntopic u replicas=\"1,3,2\"\nstop 3");
    let text = render(&report, Style::default());
    assert!(text.contains(" t-0..t-11, u-0: ISR 1,2,3 -> 1,2, "), "{text}");
    assert!(text.contains(" t-0..t-11, u-0  leader 1 "), "{text}");
    assert_eq!(text.matches("t-0").count(), 2, "{text}");
    assert!(render(&report, Style { trace: true, colour: false }).contains("t-7  leader 1"));
    let text = render(&assert_passes(PILE_UP), Style::default());
    assert!(text.lines().count() < 40, "{text}");
}

#[test]
fn partitions_with_different_records_keep_their_own_rows() {
    let text = assert_shows(
        "topic t partitions=2 replicas=\"1,2\"\nproducer p\nproduce p a to=t-0\nproduce p b to=t-1\nsettle\nstop 2",
        &["t-0, t-1: ISR"],
    );
    let (_, last_step) = text.split_once("stop 2").unwrap();
    assert!(last_step.contains("0:a") && last_step.contains("0:b"), "{text}");
}

#[test]
fn summary_has_the_losses_and_blocks_that_remain() {
    let lost = "topic t replicas=\"1,2\" unclean.leader.election.enable=#true\nproducer p\nstop 2\n\
                produce p a\nstop 1\nstart 2\nadvance 20s";
    assert_eq!(quiet(lost), "A\nSummary\n  lost        \"a\" (offset 0) in t-0, acknowledged to p\nPASSED\n");
    assert_eq!(quiet(&format!("{lost}\nstop 2\nstart 1\nadvance 20s")), "A\nPASSED\n");
    let offline = "topic t partitions=5 replicas=\"1\"\nstop 1\nadvance 20s";
    let text = quiet(offline);
    assert!(
        text.contains("blocked     5 partitions (t-0, t-1, t-2 and 2 more) have no working leader"),
        "{text}"
    );
    assert!(!quiet(&format!("{offline}\nstart 1\nadvance 20s")).contains("blocked"));
}

#[test]
fn summary_lists_the_records_that_a_group_has_skipped() {
    let lines = "topic t\nproducer p\nproduce p a b c\nconsumer m group=g\nsubscribe m t\npoll m within=10s\n\
                 produce p d\npoll m at-least=1";
    let text = quiet(lines);
    let skipped = "skipped     3 records from \"a\" (offset 0) to \"c\" (offset 2) in t-0, by group g \
                   (reset to latest); still in the log\n";
    assert!(text.contains(skipped), "{text}");
    assert_eq!(run_json(lines)["summary"]["skipped"][0]["still_in_log"], 3);
    assert_eq!(quiet(&lines.replace("group=g", "group=g reset=earliest")), "A\nPASSED\n");
}

#[test]
fn summary_has_no_line_twice() {
    let text =
        quiet("topic t replicas=\"1\"\ntopic u replicas=\"1,2\" min.insync.replicas=2\nstop 1\nadvance 20s");
    assert_eq!(text.matches("  blocked  ").count(), 2, "{text}");
    let lines = Vec::from_iter(text.lines().map(str::trim));
    assert!(lines.iter().enumerate().all(|(at, line)| !lines[..at].contains(line)), "{text}");
}

#[test]
fn summary_leaves_out_leaders_that_were_always_uneven() {
    assert_eq!(quiet("topic t partitions=6 replicas=\"1,2,3\"\nadvance 1s"), "A\nPASSED\n");
    let reassigned = "topic t partitions=6 replicas=\"1,2\"\nreassign t-0 to=\"1,3\"\nsettle";
    assert!(quiet(reassigned).contains("leads 6"), "{}", quiet(reassigned));
}

#[test]
fn internal_topic_can_be_altered_and_reassigned() {
    assert_passes(
        "config offsets.topic.replication.factor=1\ntopic t\nconsumer c group=g\nsubscribe c t\npoll c\n\
         reassign __consumer_offsets-0 to=\"2,3\"\nexpect-eventually { partition __consumer_offsets-0 isr=\"2,3\"; }\n\
         alter-config __consumer_offsets max.message.bytes=20\n\
         commit c t-0 offset=0 error=UNKNOWN_SERVER_ERROR",
    );
    let failure = failure_of("topic t\nalter-config __consumer_offsets max.message.bytes=10");
    assert!(failure.contains("UNKNOWN_TOPIC_OR_PARTITION"), "{failure}");
}

#[test]
fn summary_has_the_reason_for_each_final_rejection() {
    let text = quiet(
        "config message.max.bytes=2000\ntopic t\nproducer p\nproduce p a size=3000 error=MESSAGE_TOO_LARGE\nproduce p b\n\
         delete-topic x error=UNKNOWN_TOPIC_OR_PARTITION\ndelete-topic y error=UNKNOWN_TOPIC_OR_PARTITION\n\
         consumer c group=g session-timeout=5s\nsubscribe c t\npoll c error=INVALID_SESSION_TIMEOUT\n\
         kill-consumer c\nadvance 10m\ndelete-topic t",
    );
    let rejected = Vec::from_iter(text.lines().filter(|line| line.starts_with("  rejected  ")));
    let reasons = ["max.message.bytes is 2000", "topic x", "topic y", "group.min.session.timeout.ms"];
    assert_eq!(rejected.len(), reasons.len(), "{text}");
    assert!(rejected.iter().zip(reasons).all(|(line, reason)| line.contains(reason)), "{text}");
}

#[test]
fn summary_leaves_out_errors_after_which_a_retry_has_succeeded() {
    let lines = "topic t\nproducer p java-defaults=#true\nfault Produce error=NOT_ENOUGH_REPLICAS first=2\nproduce p a";
    assert_eq!(quiet(lines), "A\nPASSED\n");
}

#[test]
fn summary_has_the_last_error_of_a_record_that_has_expired() {
    let text = quiet(
        "topic t replicas=\"1,2\" min.insync.replicas=2\nproducer p java-defaults=#true delivery-timeout=40s\nstop 2\n\
         produce p a error=REQUEST_TIMED_OUT\nstart 2\nproduce p b",
    );
    assert!(text.contains("rejected    Client p got NOT_ENOUGH_REPLICAS for "), "{text}");
}

#[test]
fn rejection_that_still_blocks_its_client_is_listed_once() {
    let text = quiet(
        "config message.max.bytes=2000\ntopic t\nproducer p\nproduce p a size=3000 error=MESSAGE_TOO_LARGE",
    );
    assert_eq!(text.matches("max.message.bytes is 2000").count(), 1, "{text}");
}
