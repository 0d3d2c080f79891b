//! Reading the metadata on stopped controllers' disks, and handing it over to other controllers.

use klamm_common::NodeId;
use klamm_controller::{Handover, StoredMetadata};
use klamm_log::{Disk, MemoryDisk};
use klamm_sorted::SortedMap;
use klamm_wire::messages::UpdateFeaturesRequest;
use klamm_wire::messages::update_features_request::FeatureUpdateKey;

use crate::harness::Harness;

type Disks = SortedMap<NodeId, Box<dyn Disk>>;

const THREE: [NodeId; 3] = [NodeId(100), NodeId(101), NodeId(102)];

/// Crashes the controller and returns its disk.
fn disk_of(harness: Harness) -> Box<dyn Disk> {
    let mut disk = harness.controller.into_disk();
    disk.crash();
    disk
}

fn empty() -> Box<dyn Disk> {
    Box::new(MemoryDisk::default())
}

/// Returns the disk of a controller whose cluster has these topics.
fn with_topics(topics: &[&str]) -> Box<dyn Disk> {
    let mut harness = Harness::new();
    harness.start_brokers(1..=3);
    for topic in topics {
        harness.create_topic(topic, 4, 3, &[("retention.ms", "1")]);
    }
    disk_of(harness)
}

const STATE: &str = "logs/__cluster_metadata-0/quorum-state";

/// Rewrites `quorum-state` as if the controller had been one of three voters.
fn of_three(mut disk: Box<dyn Disk>) -> Box<dyn Disk> {
    let state = String::from_utf8(disk.read_file(STATE).unwrap().unwrap()).unwrap();
    let voters = THREE.map(|id| format!("{{\"voterId\":{id}}}")).join(",");
    let state = state.replace("{\"voterId\":100}", &voters);
    disk.write_file(STATE, state.as_bytes()).unwrap();
    disk
}

fn topics(disk: &dyn Disk) -> Vec<String> {
    let stored = StoredMetadata::read(disk).unwrap().unwrap();
    stored.image.topics.iter().map(|topic| topic.name.to_string()).collect()
}

fn hand_over(disks: &mut Disks, controllers: &[NodeId]) -> Vec<String> {
    let plan = Handover::plan(disks, controllers).unwrap().unwrap();
    plan.execute(disks).unwrap();
    plan.metadata().image.topics.iter().map(|topic| topic.name.to_string()).collect()
}

#[test]
fn stored_metadata_matches_controller_image() {
    let mut harness = Harness::new();
    harness.start_brokers(1..=3);
    harness.create_topic("t", 4, 3, &[("retention.ms", "1")]);
    let (image, end) = (harness.image().clone(), harness.controller.high_watermark());
    let stored = StoredMetadata::read(disk_of(harness).as_ref()).unwrap().unwrap();
    assert_eq!((stored.image, stored.end_offset), (image, end));
    assert!(StoredMetadata::read(empty().as_ref()).unwrap().is_none());
}

#[test]
fn handover_scales_from_one_controller_to_three_and_back() {
    let mut disks: Disks = THREE.into_iter().zip([with_topics(&["t"]), empty(), empty()]).collect();
    assert_eq!(hand_over(&mut disks, &THREE), ["t"]);
    for disk in disks.values() {
        assert_eq!(topics(disk.as_ref()), ["t"]);
    }
    // One controller was down when topic "u" was created.
    for behind in THREE {
        let topics_of = |node| if node == behind { &["t"][..] } else { &["t", "u"] };
        let mut disks: Disks =
            THREE.into_iter().map(|node| (node, of_three(with_topics(topics_of(node))))).collect();
        assert_eq!(hand_over(&mut disks, &[NodeId(100)]), ["t", "u"], "{behind}");
        assert_eq!(topics(disks[&NodeId(100)].as_ref()), ["t", "u"], "{behind}");
    }
}

#[test]
fn interrupted_handover_is_resumed() {
    let mut disks: Disks = THREE.into_iter().zip([with_topics(&["t"]), empty(), empty()]).collect();
    let before = disks[&NodeId(100)].read_file(STATE).unwrap().unwrap();
    hand_over(&mut disks, &THREE);
    // Recreate the state after the first of three steps.
    disks.get_mut(&NodeId(100)).unwrap().write_file(STATE, &before).unwrap();
    disks.insert(NodeId(102), empty());
    assert_eq!(hand_over(&mut disks, &THREE), ["t"]);
    assert_eq!(topics(disks[&NodeId(102)].as_ref()), ["t"]);
}

#[test]
fn unchanged_controllers_keep_their_logs() {
    let mut disks: Disks = THREE.into_iter().map(|node| (node, empty())).collect();
    disks.insert(NodeId(100), with_topics(&["t"]));
    hand_over(&mut disks, &THREE);
    let log = "logs/__cluster_metadata-0/00000000000000000000.log";
    // One controller has a shorter log, which is valid: it catches up through Raft replication.
    let full_log = disks[&NodeId(101)].read_file(log).unwrap().unwrap();
    disks.get_mut(&NodeId(101)).unwrap().write_file(log, &full_log[..200]).unwrap();
    assert_eq!(hand_over(&mut disks, &THREE), ["t"]);
    assert_eq!(disks[&NodeId(101)].read_file(log).unwrap().unwrap().len(), 200);
}

#[test]
fn changing_controllers_resets_the_voter_set_in_the_log() {
    let mut harness = Harness::new();
    let update = FeatureUpdateKey::default()
        .with_feature("kraft.version".into())
        .with_max_version_level(1)
        .with_upgrade_type(1);
    let response =
        harness.update_features(UpdateFeaturesRequest::default().with_feature_updates(vec![update]));
    assert_eq!(response.error_code, 0, "{response:?}");
    let mut disks =
        Disks::from([(NodeId(100), disk_of(harness)), (NodeId(101), empty()), (NodeId(102), empty())]);
    let level = |disk: &dyn Disk| StoredMetadata::read(disk).unwrap().unwrap().image.quorum.kraft_version;
    assert_eq!(level(disks[&NodeId(100)].as_ref()), 1);
    hand_over(&mut disks, &[NodeId(100)]);
    assert_eq!(level(disks[&NodeId(100)].as_ref()), 1, "unchanged controllers keep kraft.version");
    hand_over(&mut disks, &THREE);
    for id in THREE {
        assert_eq!(level(disks[&id].as_ref()), 0, "{id}");
    }
}
