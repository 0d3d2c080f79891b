//! Runs Apache Kafka's share consumer (KIP-932) against three brokers, with and without crashes.

use klamm::blocking::Cluster;
use klamm_tests::{clients, toolchain};

use crate::failover::{BROKERS, FailoverTest, round_robin, survives};

#[test]
fn java_share_consumers() {
    let client = clients::find("java").unwrap();
    if toolchain::skip("JavaShare", client.toolchain()) {
        return;
    }
    let cluster = Cluster::builder()
        .brokers(3)
        .config("group.share.min.heartbeat.interval.ms", "100")
        .config("group.share.heartbeat.interval.ms", "300")
        .config("group.share.assignment.interval.ms", "100")
        .config("group.share.min.record.lock.duration.ms", "1000")
        .start_blocking()
        .unwrap();
    let started = std::time::Instant::now();
    let running = clients::start_extra("java", "JavaShare", &[&cluster.bootstrap_servers()]).unwrap();
    let finished = running.finish(clients::DEADLINE).unwrap();
    eprintln!("{}", clients::check_result("JavaShare", &finished, started.elapsed()).unwrap());
}

/// Crashes leaders, share coordinators and the group coordinator. No record is lost or accepted
/// twice, and the delivery counts of released records survive.
#[test]
fn java_share_consumers_survive_crashes() {
    survives(&FailoverTest {
        client_name: "java",
        program: "JavaShareFailover",
        victim: round_robin,
        crashes: BROKERS,
        step: 1500,
        while_down: true,
        config: &[
            ("group.share.min.heartbeat.interval.ms", "100"),
            ("group.share.heartbeat.interval.ms", "300"),
            ("group.share.assignment.interval.ms", "100"),
            ("group.share.min.record.lock.duration.ms", "1000"),
            ("group.share.record.lock.duration.ms", "5000"),
            // A high limit avoids losing records on a machine that is too slow to accept them in
            // time.
            ("group.share.delivery.count.limit", "10"),
        ],
    });
}
