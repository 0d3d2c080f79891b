//! Disk fault tests.

use std::time::Duration;

use klamm_common::NodeId;
use klamm_world::fault::{DiskFault, DiskLocation, DiskOperation, DiskScope, NodeFault, PowerLossPolicy};

use super::{partition, without_retries};
use crate::scripted::{Harness, TOPIC};

const SECOND: Duration = Duration::from_secs(1);

/// Returns a cluster whose partition has records 0 to 4, one per batch, on every replica.
fn with_records(seed: u64) -> Harness {
    let mut harness = Harness::with_topic(seed, &[]);
    let producer = harness.warm_producer(without_retries());
    for value in ["a", "b", "c", "d"] {
        harness.sent(producer, value);
    }
    harness.run(SECOND);
    harness
}

fn log() -> DiskScope {
    DiskScope::Partition(partition())
}

#[test]
fn full_or_failed_disk_takes_replica_offline() {
    let faults = [
        DiskFault::Full { scope: log(), after_bytes: 0 },
        DiskFault::Full { scope: log(), after_bytes: 20 },
        DiskFault::Error { scope: log(), on: DiskOperation::Write, times: Some(1) },
        DiskFault::LostDirectory { scope: log() },
    ];
    for fault in faults {
        let mut harness = with_records(1);
        let id = harness.disk_fault(1, fault.clone());
        let producer = harness.producer(without_retries());
        let error = harness.send_error(producer, "x");
        assert!(
            matches!(error, "KAFKA_STORAGE_ERROR" | "NOT_LEADER_OR_FOLLOWER" | "NETWORK_EXCEPTION"),
            "{fault}: {error}"
        );
        assert!(harness.fired(id) > 0, "{fault}");
        harness.run_until("another leader", |world| {
            world.partition(TOPIC, 0).unwrap().leader.is_some_and(|leader| leader != NodeId(1))
        });
    }
}

#[test]
fn read_error_fires_on_consumer_fetch() {
    let mut harness = with_records(2);
    let id = harness.disk_fault(1, DiskFault::Error { scope: log(), on: DiskOperation::Read, times: None });
    harness.crash(3);
    harness.run(SECOND);
    harness.start(3);
    // The follower is already caught up, so use a consumer to cause reads.
    let spec = klamm_world::ConsumerSpec { topic: TOPIC.into(), max_wait_ms: 500, read_committed: false };
    harness.add(klamm_world::ClientSpec::Consumer(spec));
    harness.run(5 * SECOND);
    assert!(harness.fired(id) > 0);
}

#[test]
fn flush_error_fires_once_and_is_exhausted() {
    let mut harness = Harness::with_topic(3, &[("log.flush.interval.messages", "1")]);
    let producer = harness.warm_producer(without_retries());
    let id =
        harness.disk_fault(1, DiskFault::Error { scope: log(), on: DiskOperation::Flush, times: Some(1) });
    let op = harness.send(producer, "a");
    let _ = harness.result(producer, op);
    assert_eq!(harness.fired(id), 1);
    assert!(!harness.world.fault(id).unwrap().armed, "the fault is exhausted");
}

#[test]
fn slow_disk_delays_produce() {
    let mut harness = with_records(4);
    let producer = harness.producer(without_retries());
    harness.sent(producer, "warm");
    let id = harness.disk_fault(
        1,
        DiskFault::Slow { scope: log(), on: DiskOperation::Write, by: Duration::from_millis(300) },
    );
    let sent_at = harness.world.now();
    let op = harness.send(producer, "x");
    harness.result(producer, op).unwrap();
    assert!(harness.ended_at(producer, op).since(sent_at) >= Duration::from_millis(300));
    assert!(harness.fired(id) > 0);
}

#[test]
fn power_loss_keeps_the_specified_data() {
    let end_after = |keep: PowerLossPolicy| {
        let mut harness = with_records(5);
        // Cut the power of all brokers together, or the others would restore the lost records.
        let ids =
            [1, 2, 3].map(|node| harness.disk_fault(node, DiskFault::AtPowerLoss { scope: log(), keep }));
        for node in [1, 2, 3] {
            harness.node_fault(node, NodeFault::PowerLoss);
        }
        for id in ids {
            assert!(!harness.world.fault(id).unwrap().armed, "{keep}");
            assert!(harness.fired(id) > 0, "{keep}");
        }
        for node in [1, 2, 3] {
            harness.start(node);
        }
        harness.run(30 * SECOND);
        harness.partition().logs[&NodeId(1)].log_end
    };
    assert_eq!(end_after(PowerLossPolicy::Everything), 5);
    assert_eq!(end_after(PowerLossPolicy::Nothing), 0);
    assert_eq!(end_after(PowerLossPolicy::UpTo { offset: 3 }), 3);
    assert_eq!(end_after(PowerLossPolicy::Torn { offset: 2, bytes: 30 }), 2, "the torn batch is truncated");
    assert_eq!(end_after(PowerLossPolicy::Bytes(75)), 1, "one batch and part of the next survive");
}

#[test]
fn bit_rot_is_detected_during_recovery() {
    let mut harness = with_records(6);
    let place = DiskLocation::Batch { partition: partition(), offset: 2, byte: 65 };
    let id = harness.disk_fault(1, DiskFault::BitRot { place, mask: 0x01 });
    assert_eq!(harness.fired(id), 1);
    harness.node_fault(1, NodeFault::Crash);
    harness.run_until("another leader", |world| world.partition(TOPIC, 0).unwrap().leader == Some(NodeId(2)));
    harness.start(1);
    harness.run(5 * SECOND);
    assert!(harness.trace_text().contains("[1] t-0 log end 2 -> "), "{}", harness.trace_text());
    assert!(harness.trace_text().contains("fault #0 fired: bits of byte"), "{}", harness.trace_text());
    // The log was recovered up to the corrupt batch, and the rest was fetched again.
    harness.run_until("the replica to rejoin", |world| world.partition(TOPIC, 0).unwrap().is_settled());
    assert_eq!(harness.partition().log_end(), Some(5));
}
