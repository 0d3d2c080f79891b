//! Cordoned log directories, which receive no new replicas (KIP-1066).

use std::time::Duration;

use klamm_common::NodeId;
use klamm_wire::messages::alter_replica_log_dirs_request::{AlterReplicaLogDir, AlterReplicaLogDirTopic};
use klamm_wire::messages::create_topics_request::{CreatableReplicaAssignment, CreatableTopic};
use klamm_wire::messages::incremental_alter_configs_request::{AlterConfigsResource, AlterableConfig};
use klamm_wire::messages::{
    AlterReplicaLogDirsRequest, BrokerId, CreateTopicsRequest, DescribeLogDirsRequest,
    IncrementalAlterConfigsRequest, ResponseKind,
};
use klamm_wire::{ErrorCode, StrBytes};
use klamm_world::Command;

use crate::cluster::{Cluster, topic_name};

const KEY: &str = "cordoned.log.dirs";
const BROKER: i8 = 4;

fn error(code: i16) -> ErrorCode {
    ErrorCode::from_code(code).expect("a known code")
}

fn cordon(c: &mut Cluster, broker: &'static str, dirs: &str) {
    c.alter_config(BROKER, broker, KEY, Some(dirs));
    c.run(Duration::from_secs(1));
}

/// Creates a single-partition topic, on any brokers or on those in `on`, and returns the error
/// code.
fn create(c: &mut Cluster, name: &'static str, replicas: i16, on: &[i32]) -> ErrorCode {
    let assignment = CreatableReplicaAssignment::default()
        .with_partition_index(0)
        .with_broker_ids(on.iter().copied().map(BrokerId).collect());
    let topic = CreatableTopic::default().with_name(topic_name(name));
    let topic = match on {
        [] => topic.with_num_partitions(1).with_replication_factor(replicas),
        _ => topic.with_num_partitions(-1).with_replication_factor(-1).with_assignments(vec![assignment]),
    };
    let request = CreateTopicsRequest::default().with_topics(vec![topic]).with_timeout_ms(10_000);
    let ResponseKind::CreateTopics(response) = c.call(1, 7, request) else {
        panic!("unexpected response type")
    };
    c.run(Duration::from_secs(1));
    error(response.topics[0].error_code)
}

/// Returns each of a broker's directories: whether it is cordoned, and the topics in it.
fn dirs(c: &mut Cluster, broker: i32) -> Vec<(bool, Vec<String>)> {
    let request = DescribeLogDirsRequest::default().with_topics(None);
    let ResponseKind::DescribeLogDirs(response) = c.call(broker, 5, request) else {
        panic!("unexpected response type")
    };
    let dirs = response.results.iter().map(|dir| {
        let topics = dir.topics.iter().map(|topic| topic.name.to_string());
        (dir.is_cordoned, topics.filter(|name| !name.starts_with("__")).collect())
    });
    dirs.collect()
}

fn move_to(c: &mut Cluster, broker: i32, topic: &'static str, dir: &'static str) -> ErrorCode {
    let topic = AlterReplicaLogDirTopic::default().with_name(topic_name(topic)).with_partitions(vec![0]);
    let dir =
        AlterReplicaLogDir::default().with_path(StrBytes::from_static_str(dir)).with_topics(vec![topic]);
    let request = AlterReplicaLogDirsRequest::default().with_dirs(vec![dir]);
    let ResponseKind::AlterReplicaLogDirs(response) = c.call(broker, 2, request) else {
        panic!("unexpected response type")
    };
    error(response.results[0].partitions[0].error_code)
}

#[test]
fn new_replicas_avoid_cordoned_directories() {
    let mut c = Cluster::start(2, &[("log.dirs", "/one,/two")]);
    assert_eq!(create(&mut c, "old", 1, &[1]), ErrorCode::None);
    let (old, _) = dirs(&mut c, 1)
        .iter()
        .enumerate()
        .find(|(_, dir)| !dir.1.is_empty())
        .map(|(at, dir)| (at, dir.clone()))
        .expect("the replica is in some directory");
    let (current, other) = if old == 0 { ("/one", "/two") } else { ("/two", "/one") };
    cordon(&mut c, "1", other);
    for name in ["a", "b", "c"] {
        assert_eq!(create(&mut c, name, 1, &[1]), ErrorCode::None);
    }
    let all = ["a", "b", "c", "old"].map(str::to_owned).to_vec();
    let now = dirs(&mut c, 1);
    assert_eq!((&now[old], &now[1 - old]), (&(false, all), &(true, vec![])));
    assert_eq!(move_to(&mut c, 1, "a", other), ErrorCode::InvalidReplicaAssignment);
    assert_eq!(dirs(&mut c, 2), [(false, vec![]), (false, vec![])], "the other broker is unaffected");

    // With all directories cordoned, a broker gets no new replicas but keeps serving its existing
    // ones.
    cordon(&mut c, "1", "*");
    for name in ["d", "e", "f"] {
        assert_eq!(create(&mut c, name, 1, &[]), ErrorCode::None);
        assert_eq!(c.leader(name, 0), 2);
    }
    assert_eq!(create(&mut c, "both", 2, &[]), ErrorCode::InvalidReplicationFactor);
    assert_eq!(create(&mut c, "there", 1, &[1]), ErrorCode::InvalidReplicaAssignment);
    c.produce("old", 0, "a");

    // After a restart, the broker reports its cordons before any replica is assigned to it.
    c.command(Command::Crash(NodeId(1)));
    c.run(Duration::from_secs(15));
    c.command(Command::Start(NodeId(1)));
    c.wait_for("the broker", Duration::from_secs(30), |c| c.world.is_ready());
    assert_eq!(create(&mut c, "both", 2, &[]), ErrorCode::InvalidReplicationFactor);

    cordon(&mut c, "1", current);
    assert_eq!(create(&mut c, "both", 2, &[]), ErrorCode::None);
    assert_eq!(dirs(&mut c, 1)[1 - old], (false, vec!["both".to_owned()]));
    c.alter_config(BROKER, "1", KEY, None);
    c.run(Duration::from_secs(1));
    assert!(dirs(&mut c, 1).iter().all(|(cordoned, _)| !cordoned));
    assert_eq!(move_to(&mut c, 1, "both", current), ErrorCode::None);
}

#[test]
fn cordons_must_name_log_directories_of_a_specific_broker() {
    let mut c = Cluster::start(1, &[("log.dirs", "/one,/two"), (KEY, "/two")]);
    assert_eq!(
        dirs(&mut c, 1).iter().map(|dir| dir.0).collect::<Vec<_>>(),
        [false, true],
        "cordoned by static configuration"
    );
    for (broker, value, part) in [
        ("1", "/one,/three,/four", "Missing entries : /three, /four"),
        ("1", "*,/one", "must not contain other values"),
        ("", "/one", "broker id must be specified"),
    ] {
        let config = AlterableConfig::default()
            .with_name(StrBytes::from_static_str(KEY))
            .with_value(Some(StrBytes::from_static_str(value)));
        let resource = AlterConfigsResource::default()
            .with_resource_type(BROKER)
            .with_resource_name(StrBytes::from_static_str(broker))
            .with_configs(vec![config]);
        let request = IncrementalAlterConfigsRequest::default().with_resources(vec![resource]);
        let ResponseKind::IncrementalAlterConfigs(response) = c.call(1, 1, request) else {
            panic!("unexpected response type")
        };
        let response = &response.responses[0];
        assert_eq!(error(response.error_code), ErrorCode::InvalidRequest, "{value}");
        let message = response.error_message.as_deref().unwrap_or_default();
        assert!(message.contains(part), "{message}");
    }
}
