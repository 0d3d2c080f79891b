//! A short run of a real cluster through the additions to each Rust crate.

use std::process::Command;

use crate::support::{BINARY, succeed};

/// Expands to the same test for either crate, because one is a drop-in replacement for the other.
macro_rules! fail_over_and_reset {
    ($klamm:ident) => {
        let mut cluster = $klamm::Cluster::builder().topic("orders", 1, 3).start_blocking().unwrap();
        cluster.insert_tombstone("orders", 0, Some("key")).unwrap();
        cluster
            .wait_until(|world| world.partition("orders", 0).unwrap().high_watermark() == Some(1))
            .unwrap();
        let leader = cluster.partition("orders", 0).unwrap().leader.unwrap();
        assert_ne!(cluster.fail_over("orders", 0).unwrap(), leader);
        cluster.restore().unwrap();
        let records = cluster.records("orders", 0).unwrap();
        assert_eq!((records[0].key.as_deref(), records[0].value.as_deref()), (Some(&b"key"[..]), None));
        cluster.reset().unwrap();
        assert!(cluster.records("orders", 0).unwrap().is_empty());
        let names = Vec::from_iter($klamm::FindingKind::ALL.iter().map(|kind| kind.name()));
        for name in FINDING_KINDS.split_whitespace() {
            assert!(names.contains(&name), "{name}");
        }
    };
}

const FINDING_KINDS: &str = "record-lost record-duplicated records-reordered record-not-retried \
    records-redelivered records-skipped commit-rejected member-evicted lag-left consumer-stuck \
    transaction-left-open producer-fenced aborted-records-read weak-acks no-idempotence";

/// Runs a test again in a process of its own, with `KLAMM` set. Returns `false` in that process.
fn rerun_alone(name: &str) -> bool {
    const MARKER: &str = "KLAMM_COMPATIBILITY_ALONE";
    if std::env::var_os(MARKER).is_some() {
        return false;
    }
    let mut test = Command::new(std::env::current_exe().unwrap());
    let output = succeed(test.args(["--exact", name]).env(MARKER, "1").env("KLAMM", &*BINARY));
    assert!(output.contains("1 passed"), "{output}");
    true
}

#[test]
fn embedded_cluster_fails_over_and_resets() {
    // A process that another test spawns can briefly inherit a listener that the reset reopens.
    if !rerun_alone("cluster::embedded_cluster_fails_over_and_resets") {
        fail_over_and_reset!(klamm);
    }
}

#[test]
fn process_cluster_fails_over_and_resets() {
    // `klamm-process` reads `KLAMM`. Setting it is only safe for a new process.
    if !rerun_alone("cluster::process_cluster_fails_over_and_resets") {
        fail_over_and_reset!(klamm_process);
    }
}
