//! Replica recovery after a crash or power loss, and its effect on the cluster.

use std::time::Duration;

use klamm_common::{NodeId, TraceKind};
use klamm_log::Disk;
use klamm_sorted::SortedMap;
use klamm_wire::messages::{DescribeLogDirsRequest, ResponseKind};
use klamm_wire::record::batch::BatchIter;
use klamm_wire::{ErrorCode, FetchPartition};
use klamm_world::{Command, LinkSettings};

use crate::cluster::{Cluster, fetch};
use crate::failing_disk::{DiskFaults, FailingDisk};

const SECOND: Duration = Duration::from_secs(1);

/// Starts three brokers with controllable disks, and the single-partition topic `t` replicated to
/// all, with ten single-record batches. Also returns the size of one batch in bytes.
fn ten_records(config: &[(&str, &str)]) -> (Cluster, SortedMap<i32, DiskFaults>, u64) {
    let (mut disks, mut disk_faults) = (SortedMap::new(), SortedMap::new());
    for id in 1..=3 {
        let (disk, faults) = FailingDisk::new();
        disks.insert(NodeId(id), Box::new(disk) as Box<dyn Disk>);
        disk_faults.insert(id, faults);
    }
    let mut c = Cluster::with_disks(3, &[&[("min.insync.replicas", "2")], config].concat(), disks);
    c.create_topic("t", 1, 3, &[]);
    for value in 0..10 {
        assert_eq!(c.produce("t", 0, &value.to_string()), value);
    }
    // High watermarks reach the followers within 500 ms, and are checkpointed within 5 s.
    c.run(6 * SECOND);
    let size = log_size(&mut c, 1);
    assert_eq!(size % 10, 0);
    (c, disk_faults, size / 10)
}

/// Returns the size of a broker's replica of `t`, in bytes.
fn log_size(c: &mut Cluster, broker: i32) -> u64 {
    let request = DescribeLogDirsRequest::default().with_topics(None);
    let ResponseKind::DescribeLogDirs(response) = c.call(broker, 4, request) else {
        panic!("unexpected response type")
    };
    let topics = response.results.iter().flat_map(|dir| &dir.topics).filter(|topic| &*topic.name.0 == "t");
    topics.flat_map(|topic| &topic.partitions).map(|p| p.partition_size.unsigned_abs()).sum()
}

fn followers(c: &Cluster) -> (i32, i32) {
    let leader = c.leader("t", 0);
    let others: Vec<i32> = (1..=3).filter(|id| *id != leader).collect();
    (others[0], others[1])
}

fn isr(c: &Cluster) -> Vec<i32> {
    let mut isr: Vec<i32> = c.status("t", 0).isr.iter().map(|id| id.0).collect();
    isr.sort_unstable();
    isr
}

/// Returns the log end offset and high watermark of a broker's replica.
fn offsets(c: &Cluster, broker: i32) -> (i64, i64) {
    let log = c.status("t", 0).logs[&NodeId(broker)];
    (log.log_end, log.high_watermark)
}

fn registration_rejections(c: &Cluster, broker: i32) -> usize {
    let rejected = "DUPLICATE_BROKER_REGISTRATION";
    let events = c.world.trace().events();
    let by = |node: Option<NodeId>| node == Some(NodeId(broker));
    events
        .filter(|e| {
            by(e.node) && matches!(&e.kind, TraceKind::RegistrationRefused { error } if *error == rejected)
        })
        .count()
}

fn broker_epoch(c: &Cluster, broker: i32) -> i64 {
    c.world
        .metadata()
        .and_then(|image| image.cluster.epoch(NodeId(broker)))
        .expect("the broker is registered")
}

fn cut(c: &mut Cluster, a: i32, b: i32) {
    let link = LinkSettings { latency: Duration::from_secs(3600), ..LinkSettings::default() };
    c.command(Command::SetLink { from: NodeId(a), to: NodeId(b), link });
    c.command(Command::SetLink { from: NodeId(b), to: NodeId(a), link });
}

#[test]
fn power_loss_on_one_follower_loses_no_committed_records() {
    // Five batches survive, with and without a torn sixth: STO-01, STO-05.
    for torn in [0, 20] {
        let (mut c, disk_faults, batch) = ten_records(&[]);
        let (follower, other) = followers(&c);
        let leader = c.leader("t", 0);
        let (epoch, before) = (broker_epoch(&c, follower), c.status("t", 0));
        disk_faults[&follower].keep("logs/t-0/", 5 * batch + torn);
        c.command(Command::PowerLoss(NodeId(follower)));
        c.command(Command::Start(NodeId(follower)));
        // The log is truncated at the first incomplete batch, and the checkpointed high watermark
        // is capped there.
        assert_eq!(offsets(&c, follower), (5, 5));
        // The broker cannot register while its previous incarnation's session is valid (NET-05).
        assert_eq!((registration_rejections(&c, follower), broker_epoch(&c, follower)), (1, epoch));
        assert_eq!(isr(&c), [1, 2, 3]);
        c.run(6 * SECOND);
        assert_eq!((offsets(&c, follower), broker_epoch(&c, follower)), ((5, 5), epoch));
        c.wait_for("a new epoch", 6 * SECOND, |c| broker_epoch(c, follower) > epoch);
        c.run(SECOND);
        assert_eq!(offsets(&c, follower), (10, 10));
        assert_eq!(isr(&c), [1, 2, 3]);
        let after = c.status("t", 0);
        assert_eq!((after.leader, after.leader_epoch), (Some(NodeId(leader)), before.leader_epoch));
        // The follower left the ISR when it was fenced or re-registered, and then rejoined.
        assert_eq!(after.partition_epoch, before.partition_epoch + 2);
        assert_eq!(offsets(&c, other), (10, 10));
    }
}

#[test]
fn power_loss_on_all_replicas_loses_what_the_last_leader_had_not_flushed() {
    // STO-02: the log end offsets are 5, 9 and 7, and the last broker to be fenced becomes the last
    // known leader.
    let (mut c, disk_faults, batch) = ten_records(&[]);
    for (id, kept) in [(1, 5), (2, 9), (3, 7)] {
        disk_faults[&id].keep("logs/t-0/", kept * batch);
        c.command(Command::PowerLoss(NodeId(id)));
    }
    c.run(12 * SECOND);
    let down = c.status("t", 0);
    assert_eq!((down.leader, isr(&c)), (None, vec![]));
    assert_eq!((down.elr, down.last_known_elr), (vec![NodeId(2), NodeId(3)], vec![NodeId(3)]));
    for id in 1..=3 {
        c.command(Command::Start(NodeId(id)));
    }
    c.wait_for("the full ISR", 5 * SECOND, |c| isr(c) == [1, 2, 3]);
    c.run(SECOND);
    assert_eq!(c.leader("t", 0), 3);
    for id in 1..=3 {
        assert_eq!(offsets(&c, id), (7, 7), "broker {id}");
    }
}

#[test]
fn flushing_every_batch_survives_a_power_loss_on_all_replicas() {
    // STO-07, with the broker-level flush setting.
    let (mut c, disk_faults, _) = ten_records(&[("log.flush.interval.messages", "1")]);
    for id in 1..=3 {
        disk_faults[&id].keep("logs/", 0);
        c.command(Command::PowerLoss(NodeId(id)));
    }
    c.run(12 * SECOND);
    for id in 1..=3 {
        c.command(Command::Start(NodeId(id)));
    }
    c.wait_for("the full ISR", 5 * SECOND, |c| isr(c) == [1, 2, 3]);
    c.run(SECOND);
    for id in 1..=3 {
        assert_eq!(offsets(&c, id), (10, 10), "broker {id}");
    }
}

#[test]
fn killed_process_keeps_its_log_but_counts_as_an_unclean_shutdown() {
    // STO-03, compared with a graceful shutdown.
    for (clean, elr_after) in [(false, vec![]), (true, vec![1])] {
        let (mut c, _, _) = ten_records(&[]);
        let (leader, (first, second)) = (c.leader("t", 0), followers(&c));
        c.command(Command::Stop(NodeId(second)));
        c.wait_for("ISR of two", 12 * SECOND, |c| isr(c).len() == 2);
        let stop = if clean { Command::Stop } else { Command::Crash };
        c.command(stop(NodeId(first)));
        c.wait_for("ISR of one", 12 * SECOND, |c| isr(c) == [leader]);
        assert_eq!(c.status("t", 0).elr, [NodeId(first)]);
        // The broker returns but cannot reach the leader, so it does not rejoin the ISR
        // immediately.
        cut(&mut c, first, leader);
        let epoch = broker_epoch(&c, first);
        c.command(Command::Start(NodeId(first)));
        c.wait_for("a new epoch", 12 * SECOND, |c| broker_epoch(c, first) > epoch);
        assert_eq!(offsets(&c, first), (10, 10));
        let elr: Vec<i32> = c.status("t", 0).elr.iter().map(|_| 1).collect();
        assert_eq!(elr, elr_after, "clean: {clean}");
    }
}

#[test]
fn corrupt_batch_is_rejected_by_followers_but_sent_to_consumers() {
    let (mut c, disk_faults, batch) = ten_records(&[]);
    let (leader, (follower, _)) = (c.leader("t", 0), followers(&c));
    disk_faults[&follower].keep("logs/t-0/", 3 * batch);
    c.command(Command::PowerLoss(NodeId(follower)));
    // Corrupt one byte of the value of record 6.
    disk_faults[&leader].corrupt("logs/t-0/", 6 * batch + batch - 2);
    c.command(Command::Start(NodeId(follower)));
    c.run(20 * SECOND);
    // The whole response is rejected, including the batches before the corrupt one.
    assert_eq!(offsets(&c, follower).0, 3);
    let rejected = c.world.trace().events().filter(|e| {
        e.node == Some(NodeId(follower))
            && matches!(&e.kind, TraceKind::FetchNotAppended { cause, .. } if cause.contains("CORRUPT_MESSAGE"))
    });
    // The follower retries every replica.fetch.backoff.ms.
    assert!(rejected.count() >= 5);
    assert_eq!(isr(&c).len(), 2);
    // The broker does not verify the CRC of what it sends. The consumer does.
    let sent = c.send(leader, 12, fetch("t", 0, 6, 0));
    let response: &FetchPartition = &c.fetched(sent).topics[0].partitions[0];
    assert_eq!(response.error_code, ErrorCode::None);
    let bytes: Vec<u8> = response.records.iter().flat_map(|slice| slice.to_vec()).collect();
    let crcs: Vec<bool> = BatchIter::new(bytes.into()).map(|b| b.is_ok_and(|b| b.crc_holds())).collect();
    assert_eq!(crcs, [false, true, true, true]);
    // A read that was corrupt once may succeed on retry.
    disk_faults[&leader].heal();
    c.run(3 * SECOND);
    assert_eq!(offsets(&c, follower), (10, 10));
    assert_eq!(isr(&c), [1, 2, 3]);
}

#[test]
fn out_of_order_offsets_stop_the_follower_until_the_leader_changes() {
    let (mut c, disk_faults, batch) = ten_records(&[]);
    let (leader, (follower, _)) = (c.leader("t", 0), followers(&c));
    disk_faults[&follower].keep("logs/t-0/", 3 * batch);
    c.command(Command::PowerLoss(NodeId(follower)));
    // Corrupt the offset of record 6, which no CRC covers.
    disk_faults[&leader].corrupt("logs/t-0/", 6 * batch + 6);
    c.command(Command::Start(NodeId(follower)));
    c.run(20 * SECOND);
    let rejected = c.world.trace().events().filter(|e| {
        e.node == Some(NodeId(follower))
            && matches!(&e.kind, TraceKind::FetchNotAppended { cause, .. } if cause.contains("Out of order"))
    });
    assert_eq!(rejected.count(), 1);
    disk_faults[&leader].heal();
    c.run(20 * SECOND);
    assert_eq!(offsets(&c, follower).0, 3, "the follower has stopped fetching");
    c.command(Command::Stop(NodeId(leader)));
    c.wait_for("the follower to catch up with the next leader", 20 * SECOND, |c| {
        offsets(c, follower) == (10, 10)
    });
}

#[test]
fn crash_before_the_log_start_checkpoint_restores_deleted_records() {
    // LOG-11, with a single replica so that no other replica can supply the log start offset. The
    // checkpoint is written once a minute.
    for (wait, log_start) in [(50, 0), (61, 5)] {
        let (disk, _) = FailingDisk::new();
        let mut c = Cluster::with_disks(1, &[], [(NodeId(1), Box::new(disk) as Box<dyn Disk>)].into());
        c.create_topic("t", 1, 1, &[]);
        for value in 0..10 {
            c.produce("t", 0, &value.to_string());
        }
        c.delete_records("t", 0, 5);
        c.run(wait * SECOND);
        c.command(Command::Crash(NodeId(1)));
        c.command(Command::Start(NodeId(1)));
        c.wait_for("the leader", 15 * SECOND, |c| c.status("t", 0).is_settled());
        let log = c.status("t", 0).logs[&NodeId(1)];
        assert_eq!((log.log_start, log.log_end, log.high_watermark), (log_start, 10, 10), "after {wait} s");
    }
}

#[test]
fn topic_recreated_while_a_broker_was_down_leaves_no_replica_there() {
    let (mut c, _, _) = ten_records(&[]);
    let (follower, other) = followers(&c);
    c.command(Command::Crash(NodeId(follower)));
    c.run(12 * SECOND);
    c.delete_topic_through(other, "t");
    c.create_topic_through(other, "t", 1, 2, &[]);
    c.command(Command::Start(NodeId(follower)));
    c.run(2 * SECOND);
    // The new topic of the same name is only on the other two brokers.
    assert_eq!(c.status("t", 0).replicas.len(), 2);
    assert!(!c.status("t", 0).logs.contains_key(&NodeId(follower)));
    assert_eq!(log_size(&mut c, follower), 0);
}
