//! Moving replicas between log directories.

use std::time::Duration;

use klamm_common::NodeId;
use klamm_log::Disk;
use klamm_sorted::SortedMap;
use klamm_wire::messages::alter_replica_log_dirs_request::{AlterReplicaLogDir, AlterReplicaLogDirTopic};
use klamm_wire::messages::{AlterReplicaLogDirsRequest, DescribeLogDirsRequest, ResponseKind};
use klamm_wire::{ErrorCode, StrBytes};
use klamm_world::Command;

use crate::cluster::{Cluster, fetch, topic_name};
use crate::failing_disk::{DiskFaults, Failing, FailingDisk};

const THROTTLE: &str = "replica.alter.log.dirs.io.max.bytes.per.second";

/// Starts three brokers, each with the directories /d0, /d1 and /d2. The metadata log is in /d0.
fn three_directories(config: &[(&str, &str)]) -> (Cluster, SortedMap<i32, DiskFaults>) {
    let (mut disks, mut disk_faults) = (SortedMap::new(), SortedMap::new());
    for id in 1..=3 {
        let (disk, faults) = FailingDisk::new();
        disks.insert(NodeId(id), Box::new(disk) as Box<dyn Disk>);
        disk_faults.insert(id, faults);
    }
    let config = [
        &[("log.dirs", "/d0,/d1,/d2"), ("min.insync.replicas", "2"), ("replica.fetch.max.bytes", "1000")],
        config,
    ]
    .concat();
    (Cluster::with_disks(3, &config, disks), disk_faults)
}

fn alter(c: &mut Cluster, broker: i32, topic: &'static str, partition: i32, path: &str) -> ErrorCode {
    let topic =
        AlterReplicaLogDirTopic::default().with_name(topic_name(topic)).with_partitions(vec![partition]);
    let dir =
        AlterReplicaLogDir::default().with_path(StrBytes::from(path.to_owned())).with_topics(vec![topic]);
    let request = AlterReplicaLogDirsRequest::default().with_dirs(vec![dir]);
    let ResponseKind::AlterReplicaLogDirs(response) = c.call(broker, 2, request) else {
        panic!("unexpected response type")
    };
    ErrorCode::from_code(response.results[0].partitions[0].error_code).expect("a known error")
}

/// Returns a broker's logs of a partition as (directory, size, lag, is future log).
fn locations(c: &mut Cluster, broker: i32, topic: &str, partition: i32) -> Vec<(String, i64, i64, bool)> {
    let request = DescribeLogDirsRequest::default().with_topics(None);
    let ResponseKind::DescribeLogDirs(response) = c.call(broker, 4, request) else {
        panic!("unexpected response type")
    };
    let mut locations = Vec::new();
    for dir in &response.results {
        for found in dir.topics.iter().filter(|t| &*t.name.0 == topic).flat_map(|t| &t.partitions) {
            if found.partition_index == partition {
                let path = dir.log_dir.to_string();
                locations.push((path, found.partition_size, found.offset_lag, found.is_future_key));
            }
        }
    }
    locations.sort_by_key(|location| location.3);
    locations
}

/// Creates a topic with records whose leader replica is in /d1. Returns the leader.
fn in_d1(c: &mut Cluster, records: usize) -> i32 {
    c.create_topic("t", 1, 3, &[]);
    let leader = c.leader("t", 0);
    c.run(Duration::from_secs(1));
    if locations(c, leader, "t", 0)[0].0 != "/d1" {
        assert_eq!(alter(c, leader, "t", 0, "/d1"), ErrorCode::None);
        c.run(Duration::from_secs(2));
    }
    assert_eq!(locations(c, leader, "t", 0)[0].0, "/d1");
    for _ in 0..records {
        c.produce("t", 0, &"x".repeat(500));
    }
    leader
}

fn throttle(c: &mut Cluster, rate: &str) {
    c.alter_config(4, "", THROTTLE, Some(rate));
    c.run(Duration::from_secs(1));
}

fn assert_moved(c: &mut Cluster, broker: i32, to: &str, records: i64) {
    let found = locations(c, broker, "t", 0);
    assert!(matches!(&found[..], [(path, _, 0, false)] if path == to), "{found:?}");
    let image = c.world.metadata().expect("a controller");
    let dirs = &image.cluster.broker(NodeId(broker)).expect("registered").log_dirs;
    let replica = image.topics.partition_by_name("t", 0).expect("the partition exists");
    let at: usize = to[2..].parse().expect("a number");
    assert_eq!(replica.directory(NodeId(broker)), Some(dirs[at]));
    assert_eq!(c.status("t", 0).logs[&NodeId(broker)].log_end, records);
}

#[test]
fn replica_keeps_serving_while_it_moves() {
    let (mut c, _) = three_directories(&[]);
    let leader = in_d1(&mut c, 20);
    throttle(&mut c, "0");
    assert_eq!(alter(&mut c, leader, "t", 0, "/d2"), ErrorCode::None);
    c.run(Duration::from_secs(3));
    // One chunk was copied before there was a rate to exceed the quota. The rest is throttled.
    c.produce("t", 0, "while it moves");
    c.run(Duration::from_secs(3));
    let found = locations(&mut c, leader, "t", 0);
    assert!(
        matches!(&found[..], [(a, _, 0, false), (b, _, lag, true)] if a == "/d1" && b == "/d2" && *lag >= 1),
        "{found:?}"
    );
    let epoch = c.status("t", 0).leader_epoch;
    throttle(&mut c, "1000000");
    c.run(Duration::from_secs(20));
    assert_moved(&mut c, leader, "/d2", 21);
    assert_eq!(
        (c.leader("t", 0), c.status("t", 0).leader_epoch),
        (leader, epoch),
        "the move causes no election"
    );
    assert_eq!(c.produce("t", 0, "after"), 21);
    let sent = c.send(leader, 12, fetch("t", 0, 0, 0));
    assert_eq!(c.fetched(sent).topics[0].partitions[0].error_code, ErrorCode::None);
    // The old files are removed after file.delete.delay.ms, and a restart finds the new ones.
    c.run(Duration::from_secs(61));
    c.command(Command::Crash(NodeId(leader)));
    c.command(Command::Start(NodeId(leader)));
    c.run(Duration::from_secs(30));
    assert_moved(&mut c, leader, "/d2", 22);
}

#[test]
fn follower_moves_with_records_appended_during_the_move() {
    let (mut c, _) = three_directories(&[]);
    let leader = in_d1(&mut c, 10);
    let follower = (1..=3).find(|id| *id != leader).unwrap();
    let from = locations(&mut c, follower, "t", 0)[0].0.clone();
    let to = if from == "/d2" { "/d0" } else { "/d2" };
    assert_eq!(alter(&mut c, follower, "t", 0, to), ErrorCode::None);
    for n in 10..20 {
        assert_eq!(c.produce("t", 0, "more"), n);
    }
    c.run(Duration::from_secs(2));
    assert_moved(&mut c, follower, to, 20);
    // The moved replica can become leader like any other.
    c.command(Command::Crash(NodeId(leader)));
    let other = (1..=3).find(|id| *id != leader && *id != follower).unwrap();
    c.wait_for("another leader", Duration::from_secs(30), |c| {
        c.status("t", 0).leader != Some(NodeId(leader))
    });
    assert_eq!(c.produce("t", 0, "later"), 20);
    c.run(Duration::from_secs(2));
    assert_eq!(c.log("t", other).unwrap(), c.log("t", follower).unwrap());
}

#[test]
fn invalid_moves_are_rejected_and_moving_back_cancels_a_move() {
    let (mut c, disk_faults) = three_directories(&[]);
    let leader = in_d1(&mut c, 5);
    assert_eq!(alter(&mut c, leader, "t", 0, "/nowhere"), ErrorCode::LogDirNotFound);
    assert_eq!(alter(&mut c, leader, "t", 7, "/d2"), ErrorCode::ReplicaNotAvailable);
    assert_eq!(alter(&mut c, leader, "t", 0, "/d1"), ErrorCode::None, "the replica is already there");
    assert_eq!(locations(&mut c, leader, "t", 0).len(), 1);
    throttle(&mut c, "0");
    assert_eq!(alter(&mut c, leader, "t", 0, "/d2"), ErrorCode::None);
    c.run(Duration::from_secs(1));
    c.produce("t", 0, "y");
    assert_eq!(locations(&mut c, leader, "t", 0).len(), 2);
    // Redirect the move to another directory, then back to the current one.
    assert_eq!(alter(&mut c, leader, "t", 0, "/d0"), ErrorCode::None);
    let found = locations(&mut c, leader, "t", 0);
    assert!(matches!(&found[..], [_, (path, .., true)] if path == "/d0"), "{found:?}");
    assert_eq!(alter(&mut c, leader, "t", 0, "/d1"), ErrorCode::None);
    assert_eq!(locations(&mut c, leader, "t", 0).len(), 1);
    c.run(Duration::from_secs(5));
    assert_moved(&mut c, leader, "/d1", 6);
    disk_faults[&leader].fail("d2/", Failing::Writes);
    assert_eq!(alter(&mut c, leader, "t", 0, "/d2"), ErrorCode::KafkaStorageError);
    assert_eq!(
        alter(&mut c, leader, "t", 0, "/d2"),
        ErrorCode::KafkaStorageError,
        "the directory is now offline"
    );
    assert_eq!(c.produce("t", 0, "z"), 6, "the current replica is unaffected");
}

#[test]
fn target_failure_cancels_the_move_and_source_failure_drops_the_replica() {
    let (mut c, disk_faults) = three_directories(&[]);
    let leader = in_d1(&mut c, 5);
    throttle(&mut c, "0");
    assert_eq!(alter(&mut c, leader, "t", 0, "/d2"), ErrorCode::None);
    c.run(Duration::from_secs(1));
    c.produce("t", 0, "y");
    disk_faults[&leader].fail("d2/", Failing::Writes);
    throttle(&mut c, "1000000");
    c.run(Duration::from_secs(20));
    let found = locations(&mut c, leader, "t", 0);
    assert!(matches!(&found[..], [(path, .., false)] if path == "/d1"), "{found:?}");
    assert_eq!((c.leader("t", 0), c.produce("t", 0, "z")), (leader, 6));

    let other = (1..=3).find(|id| *id != leader).unwrap();
    let from = locations(&mut c, other, "t", 0)[0].0.clone();
    let (from, to) = if from == "/d0" { ("/d1", "/d2") } else { (from.as_str(), "/d0") };
    assert_eq!(alter(&mut c, other, "t", 0, from), ErrorCode::None);
    c.run(Duration::from_secs(2));
    throttle(&mut c, "0");
    assert_eq!(alter(&mut c, other, "t", 0, to), ErrorCode::None);
    c.run(Duration::from_secs(1));
    disk_faults[&other].fail(&format!("{}/", &from[1..]), Failing::Writes);
    c.send_produce(leader, "t", 0, -1, "lost there");
    c.wait_for("the follower to leave the ISR", Duration::from_secs(60), |c| {
        !c.status("t", 0).isr.contains(&NodeId(other))
    });
    assert!(
        locations(&mut c, other, "t", 0).iter().all(|location| !location.3),
        "the future log is dropped too"
    );
}

#[test]
fn move_resumes_after_a_crash() {
    let (mut c, _) = three_directories(&[]);
    let leader = in_d1(&mut c, 10);
    throttle(&mut c, "0");
    assert_eq!(alter(&mut c, leader, "t", 0, "/d2"), ErrorCode::None);
    c.run(Duration::from_secs(1));
    c.produce("t", 0, "y");
    c.command(Command::Crash(NodeId(leader)));
    throttle(&mut c, "1000000");
    c.command(Command::Start(NodeId(leader)));
    c.run(Duration::from_secs(40));
    assert_moved(&mut c, leader, "/d2", 11);
}

#[test]
fn delete_records_during_a_move_applies_to_the_future_log() {
    let (mut c, _) = three_directories(&[]);
    let leader = in_d1(&mut c, 10);
    throttle(&mut c, "0");
    assert_eq!(alter(&mut c, leader, "t", 0, "/d2"), ErrorCode::None);
    c.run(Duration::from_secs(1));
    c.produce("t", 0, "y");
    let sent = c.send_delete_records("t", 0, 7);
    c.run(Duration::from_secs(2));
    assert_eq!(c.outcome(sent), None, "the future log still starts earlier");
    throttle(&mut c, "1000000");
    c.run(Duration::from_secs(20));
    assert_eq!(c.deleted(sent), (7, 0));
    assert_moved(&mut c, leader, "/d2", 11);
    assert_eq!(c.log("t", leader).unwrap(), (7, 11, 11));
}

#[test]
fn new_replica_is_created_in_the_requested_directory() {
    let (mut c, _) = three_directories(&[]);
    for to in ["/d2", "/d2"] {
        assert_eq!(alter(&mut c, 1, "t", 0, to), ErrorCode::ReplicaNotAvailable);
    }
    c.create_topic("t", 1, 3, &[]);
    c.run(Duration::from_secs(1));
    assert_eq!(locations(&mut c, 1, "t", 0)[0].0, "/d2");
}
