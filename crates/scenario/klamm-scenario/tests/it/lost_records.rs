//! Compares the `lost:` lines of random scenarios with what the replicas' logs contain in the end.

use std::collections::BTreeSet;

use klamm_scenario::Report;
use klamm_scenario::report::RecordStatus;
use klamm_scenario::report::text::{Style, render};
use proptest::prelude::*;
use proptest::sample::select;

use crate::steps::assert_passes;

/// The steps that start and end a failure of broker `N`.
const FAILURES: &[[&str; 2]] = &[
    ["crash N", "start N"],
    ["power-loss N", "start N"],
    ["power-loss N survives=nothing", "start N"],
    ["power-loss N survives=nothing\nstart N\npause N", "resume N"],
    ["power-loss N survives=nothing\nstart N\ncrash 100", "start 100"],
    ["replace-disk N", "start N"],
    ["pause N", "resume N"],
    ["cut N 100 may-not-fire=#true", "heal"],
    ["stale-metadata N may-not-fire=#true\nexpire-session N", "heal"],
];
const WAITS: &[&str] = &["1ms", "2s", "12s"];

#[derive(Debug, Clone)]
struct Outage {
    broker: i32,
    steps: [&'static str; 2],
    duration: &'static str,
}

fn outages() -> impl Strategy<Value = Vec<Outage>> {
    let outage = (1..=3, select(FAILURES), select(WAITS)).prop_map(|(broker, steps, duration)| Outage {
        broker,
        steps,
        duration,
    });
    prop::collection::vec(outage, 1..5)
}

/// Runs the outages in turn, with `recovery` after each, and waits until all logs are equal.
fn run(header: &str, producer: &str, outages: &[Outage], recovery: &str) -> Report {
    let mut lines = vec![header.to_owned(), format!("producer p {producer}\nproduce p first")];
    // Each record has its own producer, so that its result has its own line.
    let send = |name: String| format!("producer {name} {producer}\nsend {name} {name}");
    for (index, Outage { broker, steps, duration }) in outages.iter().enumerate() {
        let [start, end] = steps.map(|steps| steps.replace('N', &broker.to_string()));
        lines.extend([send(format!("before{index}")), start, format!("advance {duration}")]);
        lines.extend([send(format!("during{index}")), end, format!("advance 10ms\n{recovery}")]);
    }
    lines.push("advance 40s\nsettle".to_owned());
    assert_passes(&lines.join("\n"))
}

/// Returns the acknowledged records that no replica has in the end.
fn missing_from_logs(report: &Report) -> BTreeSet<&str> {
    let mut missing = BTreeSet::new();
    for result in report.entries.iter().flat_map(|entry| &entry.client_results) {
        if result.text.contains(" acknowledged at ") {
            missing.extend(result.text.split('"').skip(1).step_by(2));
        }
    }
    assert!(missing.contains("first"));
    let partition = report.entries.last().unwrap().state.partitions.values().next().unwrap();
    for record in partition.replicas.iter().flat_map(|(_, log)| &log.as_ref().unwrap().records) {
        missing.remove(&*record.value);
    }
    missing
}

/// Returns the records that the report has called lost, and not restored afterwards.
fn reported_lost(report: &Report) -> BTreeSet<&str> {
    let mut lost = BTreeSet::new();
    for change in report.entries.iter().flat_map(|entry| &entry.record_changes) {
        for record in &change.records {
            if change.status == RecordStatus::Lost {
                lost.insert(record.name.as_str());
            } else {
                lost.remove(record.name.as_str());
            }
        }
    }
    lost
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(32))]

    #[test]
    fn nothing_is_lost_with_acks_all_and_one_failure_at_a_time(outages in outages(), seed in 0..1000, latency in 0..3) {
        let header = format!(
            "cluster seed={seed} latency={latency}ms\ntopic t replicas=\"1,2,3\" min.insync.replicas=2"
        );
        let report = run(&header, "retries=1000", &outages, "settle");
        let text = render(&report, Style::default());
        prop_assert!(missing_from_logs(&report).is_empty() && !text.contains("lost:"), "{text}");
    }

    #[test]
    fn reported_losses_are_the_records_that_no_log_has(outages in outages(), replicas in select(&["1", "1,2", "1,2,3"][..])) {
        // A broker with a new disk can miss its election until the next rebalance.
        let config = "config leader.imbalance.check.interval.seconds=20";
        let header = format!("{config}\ntopic t replicas=\"{replicas}\" unclean.leader.election.enable=#true");
        let report = run(&header, "acks=1", &outages, "");
        prop_assert_eq!(reported_lost(&report), missing_from_logs(&report), "{}", render(&report, Style::default()));
    }
}
