//! Tests restarting a cluster from an existing data directory.

use std::path::Path;
use std::time::{Duration, Instant};

use klamm::Cluster;
use klamm_wire::messages::join_group_request::JoinGroupRequestProtocol;
use klamm_wire::messages::sync_group_request::SyncGroupRequestAssignment;
use klamm_wire::messages::update_features_request::FeatureUpdateKey;
use klamm_wire::messages::{
    ApiVersionsRequest, DeleteTopicsRequest, FindCoordinatorRequest, GroupId, HeartbeatRequest,
    JoinGroupRequest, JoinGroupResponse, ResponseKind, SyncGroupRequest, TopicName, UpdateFeaturesRequest,
};
use klamm_wire::{ApiKey, ErrorCode, StrBytes};

use crate::client::Client;
use crate::cluster::leader;

/// Waits for the coordinator of group `g` and connects to it.
fn coordinator(cluster: &Cluster) -> Client {
    let request = FindCoordinatorRequest::default().with_key("g".into());
    let bootstrap = cluster.broker(1).unwrap().address().to_owned();
    let deadline = Instant::now() + Duration::from_secs(20);
    loop {
        let response = Client::connect(&bootstrap).call(ApiKey::FindCoordinator, 3, &request.clone().into());
        let ResponseKind::FindCoordinator(response) = response else { panic!("{response:?}") };
        if response.error_code == 0 {
            return Client::connect(&format!("{}:{}", &*response.host, response.port));
        }
        assert!(Instant::now() < deadline, "no coordinator was found: error code {}", response.error_code);
    }
}

/// Joins group `g` as its only member, with a session timeout of 6 seconds.
fn join(client: &mut Client) -> JoinGroupResponse {
    let group = || GroupId("g".into());
    let protocol = JoinGroupRequestProtocol::default().with_name("range".into());
    let request = JoinGroupRequest::default()
        .with_group_id(group())
        .with_session_timeout_ms(6_000)
        .with_rebalance_timeout_ms(6_000)
        .with_protocol_type("consumer".into())
        .with_protocols(vec![protocol]);
    let response = client.call(ApiKey::JoinGroup, 3, &request.into());
    let ResponseKind::JoinGroup(joined) = response else { panic!("{response:?}") };
    assert_eq!(joined.error_code, 0);
    let assignment = SyncGroupRequestAssignment::default().with_member_id(joined.member_id.clone());
    let request = SyncGroupRequest::default()
        .with_group_id(group())
        .with_generation_id(joined.generation_id)
        .with_member_id(joined.member_id.clone())
        .with_assignments(vec![assignment]);
    let response = client.call(ApiKey::SyncGroup, 3, &request.into());
    let ResponseKind::SyncGroup(synced) = response else { panic!("{response:?}") };
    assert_eq!(synced.error_code, 0);
    joined
}

/// Sends a heartbeat, retrying while the coordinator is loading, and returns the error code.
fn heartbeat(client: &mut Client, member: &JoinGroupResponse) -> ErrorCode {
    let request = HeartbeatRequest::default()
        .with_group_id(GroupId("g".into()))
        .with_generation_id(member.generation_id)
        .with_member_id(member.member_id.clone());
    loop {
        let response = client.call(ApiKey::Heartbeat, 3, &request.clone().into());
        let ResponseKind::Heartbeat(response) = response else { panic!("{response:?}") };
        match ErrorCode::from_code(response.error_code).unwrap() {
            ErrorCode::CoordinatorLoadInProgress => {}
            code => return code,
        }
    }
}

#[test]
fn group_members_survive_cluster_restart() {
    for graceful in [true, false] {
        let dir = tempfile::tempdir().unwrap();
        let build = || {
            Cluster::builder()
                .brokers(1)
                .config("group.initial.rebalance.delay.ms", "0")
                .data_dir(dir.path())
                .start_blocking()
                .unwrap()
        };
        let cluster = build();
        let member = join(&mut coordinator(&cluster));
        if !graceful {
            cluster.broker(1).unwrap().crash().unwrap();
            cluster.controller(100).unwrap().crash().unwrap();
        }
        cluster.stop();

        let cluster = build();
        assert!(cluster.clock().elapsed() < Duration::from_secs(5), "{:?}", cluster.clock().elapsed());
        assert_eq!(
            heartbeat(&mut coordinator(&cluster), &member),
            ErrorCode::None,
            "graceful shutdown: {graceful}"
        );
    }
}

/// Returns the names that start with `prefix` in a node's log directory.
fn logs(data: &Path, node: i32, prefix: &str) -> Vec<String> {
    let entries = std::fs::read_dir(data.join(format!("node-{node}/logs"))).unwrap();
    let names = entries.map(|entry| entry.unwrap().file_name().into_string().unwrap());
    names.filter(|name| name.starts_with(prefix)).collect()
}

#[test]
fn log_missing_from_metadata_is_renamed_as_stray() {
    let dir = tempfile::tempdir().unwrap();
    let cluster = Cluster::builder().topic("t", 1, 3).data_dir(dir.path()).start_blocking().unwrap();
    Client::connect(&leader(&cluster, "t", 0)).produce("t", 0, &["kept"], -1).unwrap();
    cluster.broker(3).unwrap().crash().unwrap();
    let request = DeleteTopicsRequest::default()
        .with_topic_names(vec![TopicName(StrBytes::from_static_str("t"))])
        .with_timeout_ms(10_000);
    let response =
        Client::connect(cluster.broker(1).unwrap().address()).call(ApiKey::DeleteTopics, 5, &request.into());
    let ResponseKind::DeleteTopics(response) = response else { panic!("{response:?}") };
    assert_eq!(response.responses[0].error_code, 0);

    cluster.broker(3).unwrap().restart().unwrap();
    // The session of the previous incarnation must expire first.
    cluster.clock().advance(Duration::from_secs(10));
    cluster.wait_until(klamm::state::World::is_ready).unwrap();
    // Files are renamed by write-behind I/O. Dropping the cluster waits for it.
    drop(cluster);
    let found = logs(dir.path(), 3, "t-0");
    assert!(found.len() == 1 && found[0].ends_with("-stray"), "{found:?}");
    let segment = dir.path().join("node-3/logs").join(&found[0]).join("00000000000000000000.log");
    let bytes = std::fs::read(segment).unwrap();
    assert!(bytes.windows(4).any(|window| window == b"kept"));
}

#[test]
fn data_directory_is_locked_by_one_cluster() {
    let dir = tempfile::tempdir().unwrap();
    let start = |brokers| Cluster::builder().brokers(brokers).data_dir(dir.path()).start_blocking();
    let cluster = start(1).unwrap();
    let error = start(2).err().unwrap().to_string();
    let expected = format!("already in use by another cluster (process {})", std::process::id());
    assert!(error.ends_with(&expected), "{error}");
    drop(cluster);
    start(2).unwrap();
}

/// Returns the finalized level of `share.version`. A new cluster has level 1 in Kafka 4.3 and level
/// 2 in 4.4.
fn share_version(cluster: &Cluster) -> i16 {
    let request = ApiVersionsRequest::default()
        .with_client_software_name("test".into())
        .with_client_software_version("1".into());
    let response =
        Client::connect(cluster.broker(1).unwrap().address()).call(ApiKey::ApiVersions, 3, &request.into());
    let ResponseKind::ApiVersions(response) = response else { panic!("{response:?}") };
    let share = response.finalized_features.iter().find(|feature| &*feature.name == "share.version");
    share.expect("the cluster supports share groups").max_version_level
}

/// Sets the level of `share.version`, as `kafka-features.sh` does.
fn set_share_version(cluster: &Cluster, level: i16) {
    const UPGRADE: i8 = 1;
    const SAFE_DOWNGRADE: i8 = 2;
    let upgrade_type = if level > share_version(cluster) { UPGRADE } else { SAFE_DOWNGRADE };
    let update = FeatureUpdateKey::default()
        .with_feature("share.version".into())
        .with_max_version_level(level)
        .with_upgrade_type(upgrade_type);
    let request = UpdateFeaturesRequest::default().with_feature_updates(vec![update]);
    let response = Client::connect(cluster.broker(1).unwrap().address()).call(
        ApiKey::UpdateFeatures,
        1,
        &request.into(),
    );
    let ResponseKind::UpdateFeatures(response) = response else { panic!("{response:?}") };
    assert_eq!(response.error_code, 0, "{:?}", response.error_message);
    let deadline = Instant::now() + Duration::from_secs(20);
    while share_version(cluster) != level {
        assert!(Instant::now() < deadline, "the broker did not apply the new feature level");
    }
}

#[test]
fn feature_level_persists_across_restarts_until_changed() {
    let dir = tempfile::tempdir().unwrap();
    let start = |release: &str| {
        Cluster::builder().brokers(1).kafka_version(release).data_dir(dir.path()).start_blocking()
    };
    assert_eq!(share_version(&start("4.3").unwrap()), 1);
    let cluster = start("4.4").unwrap();
    assert_eq!(share_version(&cluster), 1);
    drop(cluster);
    let cluster = start("4.3").unwrap();
    drop(cluster);
    let cluster = start("4.4").unwrap();
    set_share_version(&cluster, 2);
    drop(cluster);

    // The older release does not support that level.
    assert_eq!(share_version(&start("4.3").unwrap()), 1);
    assert_eq!(share_version(&start("4.4").unwrap()), 1);
}

#[test]
fn broker_replaces_its_expired_metadata_log_with_a_snapshot() {
    let dir = tempfile::tempdir().unwrap();
    let build = || Cluster::builder().brokers(1).data_dir(dir.path()).start_blocking().unwrap();
    let cluster = build();
    for topic in ["a", "b", "c"] {
        cluster.clock().advance(Duration::from_hours(8 * 24));
        cluster.create_topic(topic, 1, 1).unwrap();
    }
    drop(cluster);
    let log = std::fs::read_dir(dir.path().join("node-1/logs/__cluster_metadata-0")).unwrap();
    let names = Vec::from_iter(log.map(|entry| entry.unwrap().file_name().into_string().unwrap()));
    assert!(!names.contains(&"00000000000000000000.log".to_owned()), "{names:?}");
    assert_eq!(names.iter().filter(|name| name.starts_with('0') && name.ends_with(".checkpoint")).count(), 1);

    let cluster = build();
    for topic in ["a", "b", "c"] {
        Client::connect(&leader(&cluster, topic, 0)).produce(topic, 0, &["tea"], -1).unwrap();
    }
}
