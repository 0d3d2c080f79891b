//! Tests disk faults on a real data directory.

use std::path::{Path, PathBuf};

use klamm::fault::{DiskFault, DiskOperation, DiskScope};
use klamm::{Cluster, ErrorCode};
use klamm_common::{NodeId, TopicPartition};
use klamm_wire::ApiKey;
use klamm_wire::messages::create_topics_request::CreatableTopic;
use klamm_wire::messages::incremental_alter_configs_request::{AlterConfigsResource, AlterableConfig};
use klamm_wire::messages::{CreateTopicsRequest, IncrementalAlterConfigsRequest, ResponseKind, TopicName};
use klamm_world::fault::DiskLocation;

use crate::client::Client;
use crate::cluster::{leader, speed_up_clock};

fn partition_scope(partition: &str) -> DiskScope {
    let (topic, index) = partition.rsplit_once('-').unwrap();
    DiskScope::Partition(TopicPartition::new(topic.to_owned(), index.parse().unwrap()))
}

/// Returns the path of a partition's first segment, searching all of the node's log directories.
fn segment(data: &Path, node: NodeId, partition: &str) -> PathBuf {
    let dirs = std::fs::read_dir(data.join(format!("node-{node}"))).unwrap();
    let partition_dirs = dirs.map(|log_dir| log_dir.unwrap().path().join(partition));
    let found =
        partition_dirs.map(|log_dir| log_dir.join("00000000000000000000.log")).find(|file| file.exists());
    found.unwrap_or_else(|| data.join(format!("node-{node}/{partition}/00000000000000000000.log")))
}

/// Returns `true` if a broker is the leader of a partition of `t` and has applied the leader
/// change.
fn leads(world: &klamm::state::World, node: NodeId, index: i32) -> bool {
    world.partition("t", index).is_some_and(|partition| {
        let epoch = partition.logs.get(&node).map(|log| log.leader_epoch);
        partition.leader == Some(node) && epoch == Some(partition.leader_epoch)
    })
}

#[test]
fn bit_rot_is_detected_on_restart_and_refetched_from_leader() {
    let dir = tempfile::tempdir().unwrap();
    let cluster =
        Cluster::builder().brokers(3).topic("t", 1, 3).data_dir(dir.path()).start_blocking().unwrap();
    let first = cluster.partition("t", 0).unwrap().leader.unwrap();
    let follower = *cluster.partition("t", 0).unwrap().replicas.iter().find(|id| **id != first).unwrap();
    let mut client = Client::connect(&leader(&cluster, "t", 0));
    for (value, offset) in [("a", 0), ("b", 1), ("c", 2)] {
        assert_eq!(client.produce("t", 0, &[value], -1), Ok(offset));
    }
    let [intact, corrupted] = [first, follower].map(|node| segment(dir.path(), node, "t-0"));
    let before = std::fs::read(&intact).unwrap();
    assert_eq!(std::fs::read(&corrupted).unwrap(), before);

    let place = DiskLocation::Batch { partition: TopicPartition::new("t", 0), offset: 1, byte: 65 };
    let fault = cluster.broker(follower).unwrap().disk(DiskFault::BitRot { place, mask: 0x01 }).unwrap();
    assert_eq!(fault.fired(), 1);
    let flipped = std::fs::read(&corrupted).unwrap();
    let differ: Vec<_> = (0..before.len()).filter(|at| before[*at] != flipped[*at]).collect();
    assert_eq!((flipped.len(), differ.len()), (before.len(), 1));
    assert_eq!(before[differ[0]] ^ flipped[differ[0]], 0x01);

    speed_up_clock(&cluster);
    cluster.broker(follower).unwrap().crash().unwrap();
    cluster.node(follower.0).start().unwrap();
    let caught_up = |world: &klamm::state::World| {
        let partition = world.partition("t", 0);
        partition.is_some_and(|partition| {
            partition.isr.len() == 3 && partition.logs.get(&follower).is_some_and(|log| log.log_end == 3)
        })
    };
    cluster.wait_until(caught_up).unwrap();
    // The follower truncated its log before the corrupt batch and fetched the rest. The file is
    // written shortly after.
    cluster.wait_until(|_| std::fs::read(&corrupted).unwrap() == before).unwrap();
    assert_eq!(client.fetch("t", 0, 0), ["a", "b", "c"]);
}

#[test]
fn failed_log_directory_does_not_affect_other_directories() {
    let dir = tempfile::tempdir().unwrap();
    let cluster = Cluster::builder()
        .brokers(2)
        .topic("t", 4, 2)
        .log_dirs(["/d0", "/d1"])
        .data_dir(dir.path())
        .start_blocking()
        .unwrap();
    let one = NodeId(1);
    let is_in = |log_dir: &str, index: i32| dir.path().join(format!("node-1/{log_dir}/t-{index}")).is_dir();
    // The directories are created asynchronously, after the CreateTopics response.
    cluster.wait_until(|_| (0..4).all(|index| is_in("d0", index) || is_in("d1", index))).unwrap();
    let partition_in = |log_dir: &str| {
        (0..4)
            .find(|index| is_in(log_dir, *index))
            .expect("partitions are spread evenly over the log directories")
    };
    // The first directory holds the metadata, so it must not be the one that fails.
    let (kept, lost) = (partition_in("d0"), partition_in("d1"));
    for index in [kept, lost] {
        if cluster.partition("t", index).unwrap().leader != Some(one) {
            cluster.faults().move_leader("t", index, 1).unwrap();
        }
        cluster.wait_until(|world| leads(world, one, index)).unwrap();
    }
    let mut client = Client::connect(cluster.broker(1).unwrap().address());
    assert_eq!(client.produce("t", lost, &["a"], -1), Ok(0));

    let broken = DiskFault::Error {
        scope: partition_scope(&format!("t-{lost}")),
        on: DiskOperation::Write,
        times: None,
    };
    let fault = cluster.broker(1).unwrap().disk(broken).unwrap();
    assert_eq!(client.produce("t", lost, &["b"], 1), Err(ErrorCode::KafkaStorageError.code()));
    assert!(fault.fired() > 0);
    cluster.wait_until(|world| leads(world, NodeId(2), lost)).unwrap();
    assert!(cluster.broker(1).unwrap().is_up(), "the other log directory is still online");
    assert_eq!(client.produce("t", kept, &["c"], 1), Ok(0));
    let mut other = Client::connect(cluster.broker(2).unwrap().address());
    assert_eq!(other.produce("t", lost, &["b"], 1), Ok(1));

    // After the fault is healed and the broker restarts, the directory comes back with its data.
    fault.heal();
    speed_up_clock(&cluster);
    cluster.broker(1).unwrap().restart().unwrap();
    let caught_up = |world: &klamm::state::World| {
        world.partition("t", lost).is_some_and(|partition| {
            partition.isr.len() == 2 && partition.logs.get(&one).is_some_and(|log| log.log_end == 2)
        })
    };
    cluster.wait_until(caught_up).unwrap();
    // The files are written shortly after.
    let file = |node| std::fs::read(segment(dir.path(), node, &format!("t-{lost}"))).unwrap();
    cluster.wait_until(|_| file(one) == file(NodeId(2))).unwrap();
}

/// The directories of new logs are created asynchronously, after the CreateTopics response. A
/// failure must be detected even if nothing is ever written to them.
#[test]
fn log_directory_fails_immediately_if_partition_directory_cannot_be_created() {
    let dir = tempfile::tempdir().unwrap();
    let cluster = Cluster::builder()
        .brokers(2)
        .log_dirs(["/d0", "/d1"])
        .config("replica.high.watermark.checkpoint.interval.ms", "3600000")
        .data_dir(dir.path())
        .start_blocking()
        .unwrap();
    let lost = dir.path().join("node-1/d1");
    std::fs::remove_dir_all(&lost).unwrap();
    std::fs::write(&lost, "a file where the directory was").unwrap();

    let topic = CreatableTopic::default()
        .with_name(TopicName("t".into()))
        .with_num_partitions(4)
        .with_replication_factor(2);
    let request = CreateTopicsRequest::default().with_topics(vec![topic]).with_timeout_ms(30_000);
    let mut client = Client::connect(cluster.broker(2).unwrap().address());
    let response = client.call(ApiKey::CreateTopics, 7, &request.into());
    let ResponseKind::CreateTopics(response) = response else { panic!("{response:?}") };
    assert_eq!(response.topics[0].error_code, 0, "{response:?}");

    // Partitions are spread evenly over a broker's log directories.
    let is_sole_isr_member = |world: &klamm::state::World, index: &i32| {
        world.partition("t", *index).is_some_and(|partition| partition.isr == [NodeId(2)])
    };
    cluster.wait_until(|world| (0..4).filter(|index| is_sole_isr_member(world, index)).count() == 2).unwrap();
    assert!(cluster.broker(1).unwrap().is_up(), "the other log directory is still online");
}

/// Enabling `preallocate` on an existing topic takes effect from the next segment.
#[test]
fn enabling_preallocate_applies_to_next_segment() {
    const SEGMENT_BYTES: u64 = 1 << 20;
    let dir = tempfile::tempdir().unwrap();
    let cluster =
        Cluster::builder().brokers(1).topic("t", 1, 1).data_dir(dir.path()).start_blocking().unwrap();
    let mut client = Client::connect(&leader(&cluster, "t", 0));
    let size = |offset: i64| {
        // The partition's directory exists after the first write.
        let file = segment(dir.path(), NodeId(1), "t-0").with_file_name(format!("{offset:020}.log"));
        std::fs::metadata(file).map(|file| file.len()).ok()
    };
    let mut set = |key: &str, value: &str| {
        let config = AlterableConfig::default().with_name(key.to_owned().into());
        let config = config.with_value(Some(value.to_owned().into()));
        let resource = AlterConfigsResource::default()
            .with_resource_type(2)
            .with_resource_name("t".into())
            .with_configs(vec![config]);
        let request = IncrementalAlterConfigsRequest::default().with_resources(vec![resource]);
        let response = client.call(ApiKey::IncrementalAlterConfigs, 1, &request.into());
        let ResponseKind::IncrementalAlterConfigs(response) = response else { panic!("{response:?}") };
        assert_eq!(response.responses[0].error_code, 0, "{response:?}");
    };
    set("segment.bytes", &SEGMENT_BYTES.to_string());
    set("preallocate", "true");
    // Each record fills two thirds of a segment, so the second record starts a new segment.
    let value = "v".repeat(700_000);
    assert_eq!(client.produce("t", 0, &[&value], -1), Ok(0));
    let one = size(0).unwrap();
    assert!(one < SEGMENT_BYTES, "{one}");
    assert_eq!(client.produce("t", 0, &[&value], -1), Ok(1));
    assert_eq!((size(0), size(1)), (Some(one), Some(SEGMENT_BYTES)));
    assert_eq!(client.produce("t", 0, &[&value], -1), Ok(2));
    assert_eq!((size(1), size(2)), (Some(one), Some(SEGMENT_BYTES)));
}
