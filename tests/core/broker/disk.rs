//! Disk failures on a broker: one of several log directories, the last one, and at startup.

use std::time::Duration;

use klamm_common::{NodeId, TraceKind};
use klamm_log::Disk;
use klamm_sorted::SortedMap;
use klamm_wire::messages::describe_log_dirs_response::DescribeLogDirsResult;
use klamm_wire::messages::describe_topic_partitions_request::TopicRequest;
use klamm_wire::messages::{
    BrokerId, DescribeLogDirsRequest, DescribeTopicPartitionsRequest, FindCoordinatorRequest,
    HeartbeatRequest, MetadataRequest, ResponseKind,
};
use klamm_wire::{ErrorCode, StrBytes, Uuid};
use klamm_world::{Command, LinkSettings, WorldSettings};

use crate::cluster::{Cluster, Outcome, fetch, topic_name};
use crate::failing_disk::{DiskFaults, Failing, FailingDisk};

/// Starts three brokers, each with the directories /d0 and /d1. Also returns the disks' fault
/// controls.
fn two_directories(config: &[(&str, &str)]) -> (Cluster, SortedMap<i32, DiskFaults>) {
    with_directories(&[&[("log.dirs", "/d0,/d1")], config].concat())
}

fn with_directories(config: &[(&str, &str)]) -> (Cluster, SortedMap<i32, DiskFaults>) {
    let (mut disks, mut disk_faults) = (SortedMap::new(), SortedMap::new());
    for id in 1..=3 {
        let (disk, faults) = FailingDisk::new();
        disks.insert(NodeId(id), Box::new(disk) as Box<dyn Disk>);
        disk_faults.insert(id, faults);
    }
    (Cluster::with_disks(3, config, disks), disk_faults)
}

/// Returns each of a broker's directories: path, error code, and the partitions of `topic` in it.
fn log_dirs(c: &mut Cluster, broker: i32, topic: &str) -> Vec<(String, i16, Vec<i32>)> {
    let ResponseKind::DescribeLogDirs(response) =
        c.call(broker, 4, DescribeLogDirsRequest::default().with_topics(None))
    else {
        panic!("unexpected response type")
    };
    let of_topic = |dir: &DescribeLogDirsResult| {
        let topics = dir.topics.iter().filter(|t| &*t.name.0 == topic);
        topics.flat_map(|t| t.partitions.iter().map(|p| p.partition_index)).collect()
    };
    response.results.iter().map(|dir| (dir.log_dir.to_string(), dir.error_code, of_topic(dir))).collect()
}

/// Returns a broker's directories, and the directory of its replica of a partition, as the
/// controller knows them.
fn known_to_controller(c: &Cluster, broker: i32, topic: &str, partition: i32) -> (Vec<Uuid>, Option<Uuid>) {
    let image = c.world.metadata().expect("a controller");
    let dirs = image.cluster.broker(NodeId(broker)).map(|b| b.log_dirs.clone()).unwrap_or_default();
    let replica = image.topics.partition_by_name(topic, partition).expect("the partition exists");
    (dirs, replica.directory(NodeId(broker)))
}

fn isr(c: &Cluster, topic: &str, partition: i32) -> Vec<i32> {
    let mut isr: Vec<i32> = c.status(topic, partition).isr.iter().map(|id| id.0).collect();
    isr.sort_unstable();
    isr
}

/// Returns each partition's offline replicas, checking that Metadata and DescribeTopicPartitions
/// agree.
fn offline_replicas(c: &mut Cluster, broker: i32, topic: &'static str) -> Vec<Vec<i32>> {
    let ids = |list: &[BrokerId]| list.iter().map(|id| id.0).collect::<Vec<_>>();
    let request = MetadataRequest::default().with_topics(None);
    let ResponseKind::Metadata(response) = c.call(broker, 13, request) else {
        panic!("unexpected response type")
    };
    let found = response.topics.iter().find(|t| t.name == Some(topic_name(topic))).expect("the topic");
    let offline: Vec<_> = found.partitions.iter().map(|p| ids(&p.offline_replicas)).collect();

    let request = DescribeTopicPartitionsRequest::default()
        .with_topics(vec![TopicRequest::default().with_name(topic_name(topic))])
        .with_response_partition_limit(100);
    let ResponseKind::DescribeTopicPartitions(response) = c.call(broker, 0, request) else {
        panic!("unexpected response type")
    };
    let described = response.topics[0].partitions.iter().map(|p| ids(&p.offline_replicas));
    assert_eq!(described.collect::<Vec<_>>(), offline);
    offline
}

/// Produces one value directly to a broker and returns the error code.
fn produce_error(c: &mut Cluster, broker: i32, topic: &'static str, partition: i32) -> ErrorCode {
    let sent = c.send_produce(broker, topic, partition, -1, "x");
    c.wait_for("a response", Duration::from_secs(10), |c| c.outcome(sent).is_some());
    ErrorCode::from_code(c.produced(sent).error_code).expect("a known error")
}

fn fetch_error(c: &mut Cluster, broker: i32, topic: &'static str, partition: i32) -> ErrorCode {
    let sent = c.send(broker, 12, fetch(topic, partition, 0, 0));
    c.fetched(sent).topics[0].partitions[0].error_code
}

fn is_up(c: &Cluster, node: i32) -> bool {
    c.world.nodes().iter().any(|status| status.node == NodeId(node) && status.up)
}

/// Returns a partition that `broker` leads and stores in the directory `path`.
fn led_in(c: &mut Cluster, broker: i32, topic: &str, path: &str) -> i32 {
    let dirs = log_dirs(c, broker, topic);
    let (_, _, partitions) = dirs.iter().find(|(dir, ..)| dir == path).expect("the directory");
    *partitions
        .iter()
        .find(|p| c.leader(topic, **p) == broker)
        .expect("a partition that the broker leads in that directory")
}

#[test]
fn new_replicas_go_to_the_emptiest_directory_and_are_reported_to_the_controller() {
    let (mut c, _) = two_directories(&[]);
    c.create_topic("t", 5, 3, &[]);
    c.run(Duration::from_secs(1));
    for broker in 1..=3 {
        let dirs = log_dirs(&mut c, broker, "t");
        assert_eq!(
            dirs.iter().map(|(path, error, _)| (path.as_str(), *error)).collect::<Vec<_>>(),
            [("/d0", 0), ("/d1", 0)]
        );
        let mut counts: Vec<usize> = dirs.iter().map(|(.., partitions)| partitions.len()).collect();
        counts.sort_unstable();
        assert_eq!(counts, [2, 3], "broker {broker}: {dirs:?}");
        // The metadata has the directory that the broker chose and reported for each replica.
        for (at, (_, _, partitions)) in dirs.iter().enumerate() {
            for partition in partitions {
                let (known, replica) = known_to_controller(&c, broker, "t", *partition);
                assert_eq!((known.len(), replica), (2, known.get(at).copied()));
            }
        }
    }
}

#[test]
fn failed_directory_takes_only_its_own_partitions_offline() {
    let (mut c, disk_faults) = two_directories(&[("min.insync.replicas", "2")]);
    c.create_topic("t", 6, 3, &[]);
    for partition in 0..6 {
        c.produce("t", partition, "a");
    }
    let broker = c.leader("t", 0);
    let (kept, lost) = (led_in(&mut c, broker, "t", "/d0"), led_in(&mut c, broker, "t", "/d1"));
    c.run(Duration::from_secs(1));
    let (before, kept_before) = (c.status("t", lost), c.status("t", kept));
    let (dirs, _) = known_to_controller(&c, broker, "t", lost);
    disk_faults[&broker].fail("d1/", Failing::Writes);

    assert_eq!(produce_error(&mut c, broker, "t", lost), ErrorCode::KafkaStorageError);
    assert_eq!(fetch_error(&mut c, broker, "t", lost), ErrorCode::KafkaStorageError);
    // The broker reports the failure with an immediate heartbeat, so no session has to expire.
    let after = c.status("t", lost);
    assert_ne!(after.leader, Some(NodeId(broker)));
    assert_eq!(after.leader_epoch, before.leader_epoch + 1);
    assert_eq!(after.partition_epoch, before.partition_epoch + 1);
    assert_eq!(isr(&c, "t", lost), (1..=3).filter(|id| *id != broker).collect::<Vec<_>>());
    assert_eq!(known_to_controller(&c, broker, "t", lost).0, dirs[..1]);
    assert_eq!(c.produce("t", lost, "b"), 1);
    // Clients see the replica as offline, although its broker is not.
    c.run(Duration::from_secs(1));
    for queried in 1..=3 {
        let offline = offline_replicas(&mut c, queried, "t");
        assert_eq!((&offline[lost as usize][..], &offline[kept as usize][..]), (&[broker][..], &[][..]));
    }
    // Partitions in the other directory are unaffected.
    assert_eq!(c.status("t", kept).leader_epoch, kept_before.leader_epoch);
    assert_eq!(produce_error(&mut c, broker, "t", kept), ErrorCode::None);
    assert_eq!(isr(&c, "t", kept), [1, 2, 3]);
    let described = log_dirs(&mut c, broker, "t");
    assert_eq!((described[0].1, described[1].1), (0, ErrorCode::KafkaStorageError.code()));
    assert!(described[1].2.is_empty(), "{described:?}");
    let offline = |event: &klamm_common::TraceEvent| matches!(&event.kind, TraceKind::LogDirectoryOffline { directory, .. } if directory == "/d1");
    assert_eq!(c.world.trace().events().filter(|e| offline(e)).count(), 1);
    // New topics go to the remaining directory.
    c.create_topic("later", 2, 3, &[]);
    c.run(Duration::from_secs(1));
    assert_eq!(log_dirs(&mut c, broker, "later")[0].2, [0, 1]);

    // After a restart on a repaired disk, the broker recovers all of its replicas.
    disk_faults[&broker].heal();
    c.command(Command::Crash(NodeId(broker)));
    c.command(Command::Start(NodeId(broker)));
    c.wait_for("the full ISR", Duration::from_secs(30), |c| (0..6).all(|p| isr(c, "t", p) == [1, 2, 3]));
    let status = c.status("t", lost);
    assert_eq!(status.logs.values().map(|log| log.log_end).collect::<Vec<_>>(), [2, 2, 2]);
    assert_eq!(known_to_controller(&c, broker, "t", lost).0, dirs);
}

#[test]
fn follower_with_failed_directory_leaves_the_isr_but_still_holds_back_the_high_watermark() {
    let (mut c, disk_faults) = two_directories(&[("min.insync.replicas", "2")]);
    c.create_topic("t", 4, 3, &[]);
    c.run(Duration::from_secs(1));
    // Find a partition with a follower that stores it in the second directory.
    let (mut follower, mut p) = (0, 0);
    for id in 1..=3 {
        for partition in log_dirs(&mut c, id, "t")[1].2.clone() {
            if c.leader("t", partition) != id {
                (follower, p) = (id, partition);
            }
        }
    }
    let leader = c.leader("t", p);
    disk_faults[&follower].fail("d1/", Failing::Writes);
    let before = c.status("t", p);
    let sent = c.send_produce(leader, "t", p, -1, "a");
    let after = c.status("t", p);
    let rest: Vec<i32> = (1..=3).filter(|id| *id != follower).collect();
    assert_eq!(isr(&c, "t", p), rest);
    assert_eq!(
        (after.leader_epoch, after.partition_epoch),
        (before.leader_epoch, before.partition_epoch + 1)
    );
    assert_eq!((after.logs[&NodeId(leader)].log_end, after.logs[&NodeId(leader)].high_watermark), (1, 0));
    // The follower was caught up recently and is not fenced, so it could rejoin at any time. Kafka
    // also waits for it (`Partition.maybeIncrementLeaderHW`), until replica.lag.time.max.ms has
    // elapsed and a record is appended.
    c.wait_for("a response", Duration::from_secs(10), |c| c.outcome(sent).is_some());
    assert_eq!(ErrorCode::from_code(c.produced(sent).error_code), Some(ErrorCode::RequestTimedOut));
    c.run(Duration::from_secs(26));
    assert_eq!(c.produce("t", p, "b"), 1);
    assert_eq!(c.status("t", p).logs[&NodeId(leader)].high_watermark, 2);
}

#[test]
fn read_and_flush_failures_take_the_directory_offline() {
    for (operation, flush) in [(Failing::Reads, "100"), (Failing::Flushes, "1")] {
        let (mut c, disk_faults) = two_directories(&[]);
        c.create_topic("t", 6, 3, &[("flush.messages", flush)]);
        for partition in 0..6 {
            c.produce("t", partition, "a");
        }
        let broker = c.leader("t", 0);
        let (kept, lost) = (led_in(&mut c, broker, "t", "/d0"), led_in(&mut c, broker, "t", "/d1"));
        disk_faults[&broker].fail("d1/", operation);
        let error = match operation {
            Failing::Reads => fetch_error(&mut c, broker, "t", lost),
            _ => produce_error(&mut c, broker, "t", lost),
        };
        assert_eq!(error, ErrorCode::KafkaStorageError, "{operation:?}");
        assert_ne!(c.leader("t", lost), broker);
        assert_eq!(fetch_error(&mut c, broker, "t", kept), ErrorCode::None);
    }
}

#[test]
fn failure_of_the_last_or_metadata_directory_halts_the_broker() {
    for (dirs, path) in [("/logs", "logs/"), ("/d0,/d1", "d0/")] {
        let (mut c, disk_faults) = with_directories(&[("log.dirs", dirs), ("min.insync.replicas", "2")]);
        c.create_topic("t", 1, 3, &[]);
        c.produce("t", 0, "a");
        let leader = c.leader("t", 0);
        disk_faults[&leader].fail(path, Failing::Writes);
        let sent = c.send_produce(leader, "t", 0, -1, "b");
        assert!(matches!(c.outcome(sent), Some(Outcome::Closed)), "{:?}", c.outcome(sent));
        assert!(!is_up(&c, leader));
        // The controller was not notified, so the session has to expire.
        c.wait_for("another leader", Duration::from_secs(12), |c| {
            c.status("t", 0).leader.is_some_and(|now| now != NodeId(leader))
        });
        assert_eq!(c.produce("t", 0, "c"), 1);
        // Once the disk is repaired, the written data is intact and the broker catches up.
        disk_faults[&leader].heal();
        c.command(Command::Start(NodeId(leader)));
        c.wait_for("the full ISR", Duration::from_secs(30), |c| isr(c, "t", 0) == [1, 2, 3]);
    }
}

#[test]
fn broker_stops_after_log_dir_failure_timeout_if_it_cannot_report_the_failure() {
    let (mut c, disk_faults) = two_directories(&[("log.dir.failure.timeout.ms", "7000")]);
    c.create_topic("t", 6, 3, &[]);
    c.run(Duration::from_secs(1));
    let broker = c.leader("t", 0);
    let lost = led_in(&mut c, broker, "t", "/d1");
    let controller = NodeId(WorldSettings::FIRST_CONTROLLER);
    let slow = LinkSettings { latency: Duration::from_secs(3600), ..LinkSettings::default() };
    c.command(Command::SetLink { from: NodeId(broker), to: controller, link: slow });
    disk_faults[&broker].fail("d1/", Failing::Writes);
    let failed_at = c.now;
    assert_eq!(produce_error(&mut c, broker, "t", lost), ErrorCode::KafkaStorageError);
    c.run(Duration::from_millis(6_999));
    assert!(is_up(&c, broker));
    c.run(Duration::from_millis(1));
    assert_eq!(c.now, failed_at + Duration::from_secs(7));
    assert!(!is_up(&c, broker));
}

#[test]
fn directory_that_fails_at_startup_is_offline() {
    let (mut c, disk_faults) = two_directories(&[("min.insync.replicas", "2")]);
    c.create_topic("t", 6, 3, &[]);
    for partition in 0..6 {
        c.produce("t", partition, "a");
    }
    let broker = c.leader("t", 0);
    c.run(Duration::from_secs(1));
    let in_d1 = log_dirs(&mut c, broker, "t")[1].2.clone();
    c.command(Command::Crash(NodeId(broker)));
    disk_faults[&broker].fail("d1", Failing::Reads);
    c.command(Command::Start(NodeId(broker)));
    let others: Vec<i32> = (1..=3).filter(|id| *id != broker).collect();
    // The broker can register again once its previous incarnation's session has expired.
    c.run(Duration::from_secs(12));
    c.wait_for("the partitions in the other directory to be in sync", Duration::from_secs(30), |c| {
        (0..6).filter(|p| !in_d1.contains(p)).all(|p| isr(c, "t", p) == [1, 2, 3])
    });
    c.run(Duration::from_secs(5));
    for partition in &in_d1 {
        assert_eq!(isr(&c, "t", *partition), others);
        assert_eq!(fetch_error(&mut c, broker, "t", *partition), ErrorCode::KafkaStorageError);
    }
    // The offline replicas are not recreated in another directory.
    let dirs = log_dirs(&mut c, broker, "t");
    assert!(dirs[0].2.iter().all(|p| !in_d1.contains(p)), "{dirs:?}");
    assert_eq!(dirs[1].1, ErrorCode::KafkaStorageError.code());
}

#[test]
fn broker_that_failed_to_start_can_start_after_disk_repair() {
    let (mut c, disk_faults) = with_directories(&[]);
    c.create_topic("t", 1, 3, &[]);
    c.produce("t", 0, "a");
    let broker = c.leader("t", 0);
    c.command(Command::Crash(NodeId(broker)));
    disk_faults[&broker].fail("logs", Failing::Reads);
    let failed = c.start_fails(broker);
    assert!(failed.contains("input/output error"), "{failed}");
    disk_faults[&broker].heal();
    c.command(Command::Start(NodeId(broker)));
    c.wait_for("the full ISR", Duration::from_secs(30), |c| isr(c, "t", 0) == [1, 2, 3]);
    assert_eq!(c.status("t", 0).logs[&NodeId(broker)].log_end, 1);
}

#[test]
fn groups_in_a_failed_directory_move_to_another_coordinator() {
    let (mut c, disk_faults) = two_directories(&[("offsets.topic.num.partitions", "12")]);
    let groups: Vec<StrBytes> = (0..30).map(|n| StrBytes::from(format!("g{n}"))).collect();
    let find = |c: &mut Cluster| -> Vec<i32> {
        let keys = FindCoordinatorRequest::default().with_coordinator_keys(groups.clone());
        let ResponseKind::FindCoordinator(response) = c.call(3, 4, keys) else {
            panic!("unexpected response type")
        };
        assert!(response.coordinators.iter().all(|found| found.error_code == 0), "{response:?}");
        response.coordinators.iter().map(|found| found.node_id.0).collect()
    };
    let heartbeat = |c: &mut Cluster, broker: i32, group: &StrBytes| {
        let request = HeartbeatRequest::default()
            .with_group_id(group.clone().into())
            .with_member_id(StrBytes::from_static_str("m"));
        let ResponseKind::Heartbeat(response) = c.call(broker, 4, request) else {
            panic!("unexpected response type")
        };
        ErrorCode::from_code(response.error_code).expect("a known error")
    };
    let mine: Vec<StrBytes> =
        find(&mut c).iter().zip(&groups).filter(|(at, _)| **at == 1).map(|(_, g)| g.clone()).collect();
    for group in &mine {
        assert_eq!(heartbeat(&mut c, 1, group), ErrorCode::UnknownMemberId);
    }
    // The directory is written to at least once a minute, which detects the failure.
    disk_faults[&1].fail("d1/", Failing::Writes);
    c.run(Duration::from_secs(61));
    let (mut lost, mut kept) = (0, 0);
    let after = find(&mut c);
    for (group, now) in groups.iter().zip(after).filter(|(group, _)| mine.contains(group)) {
        match heartbeat(&mut c, 1, group) {
            ErrorCode::NotCoordinator => {
                lost += 1;
                assert_ne!(now, 1);
                assert_eq!(heartbeat(&mut c, now, group), ErrorCode::UnknownMemberId);
            }
            error => {
                kept += 1;
                assert_eq!((error, now), (ErrorCode::UnknownMemberId, 1));
            }
        }
    }
    assert!(lost > 0 && kept > 0, "{lost} lost, {kept} kept");
}
