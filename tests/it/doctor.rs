//! Runs `klamm doctor` and the other client commands against klamm, where faults cause each
//! problem, and against Apache Kafka.

mod binary;
mod brokers;
mod client;
mod client_commands;
mod commands;
mod credentials;
mod groups;
mod kafka;
mod offsets;
mod reassignments;
mod storage;
mod transactions;
mod unknown;

use std::time::Duration;

use klamm::blocking::Cluster;
use klamm_remote::doctor::{CollectOptions, Finding, Level, Observed, Thresholds, collect, findings, score};
use klamm_tests::{TIMEOUT, wait_until};

/// Returns a builder for a cluster with no findings.
fn healthy() -> klamm::Builder {
    Cluster::builder().brokers(3).config("min.insync.replicas", "2").topic("orders", 6, 3)
}

/// Returns thresholds that the host's own disk usage cannot exceed.
fn limits() -> Thresholds {
    Thresholds { disk_percent: 100, ..Thresholds::default() }
}

/// Inspects the cluster, sampling its groups for the duration `sample_duration`.
fn observe(bootstrap: &str, sample_duration: Duration) -> Observed {
    let options = CollectOptions {
        sample_duration,
        timeout: TIMEOUT,
        max_transaction_age: Duration::from_secs(60),
        ..CollectOptions::default()
    };
    collect(bootstrap, &options).unwrap()
}

/// Returns the findings of a single inspection.
fn diagnose(bootstrap: &str, limits: &Thresholds) -> Vec<Finding> {
    findings(&observe(bootstrap, Duration::ZERO), limits)
}

fn kinds(findings: &[Finding]) -> Vec<&'static str> {
    findings.iter().map(|finding| finding.kind).collect()
}

/// Inspects the cluster until there is a finding of this kind, and returns it. Retries because
/// brokers receive a change slightly after the controller commits it.
#[track_caller]
fn find(cluster: &Cluster, kind: &str) -> Finding {
    find_with(cluster, kind, &limits())
}

#[track_caller]
fn find_with(cluster: &Cluster, kind: &str, limits: &Thresholds) -> Finding {
    let mut last = Vec::new();
    let found = wait_until(TIMEOUT, || {
        last = diagnose(&up(cluster), limits);
        last.iter().find(|finding| finding.kind == kind).cloned()
    });
    match found {
        Some(found) => found,
        None => panic!("no {kind} in {last:?}"),
    }
}

/// Returns the address of a running broker.
fn up(cluster: &Cluster) -> String {
    let broker = (1..).map_while(|id| cluster.broker(id).ok()).find(|broker| broker.is_up());
    broker.expect("a broker is running").address().to_owned()
}

fn names(finding: &Finding) -> Vec<&str> {
    finding.subjects.iter().map(|subject| subject.name.as_str()).collect()
}

#[test]
fn healthy_cluster_has_no_findings() {
    let cluster = healthy().controllers(3).start_blocking().unwrap();
    let mut member = client::Member::join(&cluster.bootstrap_servers(), "billing", "orders", 6);
    client::produce(&cluster.bootstrap_servers(), "orders", 0, 5);
    member.commit("orders", 0, 5);
    let mut last = (Vec::new(), Vec::new());
    let found = wait_until(TIMEOUT, || {
        let observe = observe(&cluster.bootstrap_servers(), Duration::from_millis(200));
        last = (findings(&observe, &limits()), observe.gaps);
        // The state of a voter is unknown until its first fetch.
        (last.0.is_empty() && last.1.is_empty()).then_some(())
    });
    assert!(found.is_some(), "{last:?}");
    let score = score(&[], &[]);
    assert_eq!((score.points, score.level), (100, Level::Healthy));
}

#[test]
fn documented_thresholds_match_defaults() {
    let path = klamm_tests::workspace::root().join("docs/reference/doctor.md");
    let page = std::fs::read_to_string(path).unwrap();
    let (_, rest) = page.split_once("```kdl\n").unwrap();
    let (file, _) = rest.split_once("```").unwrap();
    assert_eq!(Thresholds::parse(file).unwrap(), Thresholds::default());
    assert_eq!(file.lines().count(), 10);
}
