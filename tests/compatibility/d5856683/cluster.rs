//! A short run of a real cluster through each Rust crate.

use std::process::Command;
use std::time::Duration;

use crate::support::{BINARY, succeed};

/// Expands to the same test for either crate, because one is a drop-in replacement for the other.
macro_rules! fail_over {
    ($klamm:ident) => {
        let cluster = $klamm::Cluster::builder().brokers(3).topic("orders", 1, 3).start_blocking().unwrap();
        assert_eq!(cluster.bootstrap_servers().split(',').count(), 3);
        let fault = cluster.faults().on($klamm::ApiKey::Produce).nth(1).drop_answer().unwrap();
        assert_eq!(fault.fired(), 0);
        let leader = cluster.partition("orders", 0).unwrap().leader.unwrap();
        cluster.broker(leader).unwrap().crash().unwrap();
        cluster.clock().advance(Duration::from_secs(10));
        assert_ne!(cluster.wait_for_new_leader("orders", 0, leader).unwrap(), leader);
        assert!(cluster.partition("missing", 0).is_err());
    };
}

#[test]
fn embedded_cluster_fails_over() {
    fail_over!(klamm);
}

#[tokio::test]
async fn embedded_cluster_starts_asynchronously() {
    let cluster = klamm::Cluster::builder().brokers(1).topic("orders", 1, 1).start().await.unwrap();
    assert_eq!(cluster.partition("orders", 0).unwrap().log_end(), Some(0));
}

#[test]
fn process_cluster_fails_over() {
    // `klamm-process` reads `KLAMM`. Setting it is only safe for a new process, so run this again.
    if std::env::var_os("KLAMM").as_deref() != Some(BINARY.as_os_str()) {
        let mut test = Command::new(std::env::current_exe().unwrap());
        test.args(["--exact", "cluster::process_cluster_fails_over"]);
        let output = succeed(test.env("KLAMM", &*BINARY).env("KLAMM_BINARY", &*BINARY));
        assert!(output.contains("1 passed"), "{output}");
        return;
    }
    fail_over!(klamm_process);
}
