//! Tests that a cluster emulating Kafka 3.x serves that release's API versions and writes its
//! record formats. The expected values are the responses and records of Kafka 3.6.2.

use klamm::blocking::Cluster;
use klamm_wire::messages::create_topics_request::CreatableTopic;
use klamm_wire::messages::describe_configs_request::DescribeConfigsResource;
use klamm_wire::messages::incremental_alter_configs_request::{AlterConfigsResource, AlterableConfig};
use klamm_wire::messages::list_offsets_request::{ListOffsetsPartition, ListOffsetsTopic};
use klamm_wire::messages::metadata_request::MetadataRequestTopic;
use klamm_wire::messages::offset_commit_request::{OffsetCommitRequestPartition, OffsetCommitRequestTopic};
use klamm_wire::messages::offset_fetch_request::OffsetFetchRequestTopic;
use klamm_wire::messages::offset_for_leader_epoch_request::{OffsetForLeaderPartition, OffsetForLeaderTopic};
use klamm_wire::messages::{
    BrokerId, CreateTopicsRequest, DeleteTopicsRequest, DescribeConfigsRequest, DescribeLogDirsRequest,
    FindCoordinatorRequest, GroupId, IncrementalAlterConfigsRequest, ListOffsetsRequest, MetadataRequest,
    OffsetCommitRequest, OffsetFetchRequest, OffsetForLeaderEpochRequest, ResponseKind, TopicName,
};
use klamm_wire::{ApiKey, ErrorCode, Request, StrBytes};

use crate::client::Client;

const UNSUPPORTED_VERSION: i16 = 35;
const INVALID_REQUEST: i16 = 42;

fn start_release(release: &str) -> (Cluster, Client) {
    let builder = klamm::Cluster::builder().brokers(1).topic("t", 1, 1).kafka_version(release);
    let cluster = builder.config("offsets.topic.num.partitions", "1").start_blocking().unwrap();
    let mut client = Client::connect(&cluster.bootstrap_servers());
    client.produce("t", 0, &["a", "b"], -1).unwrap();
    (cluster, client)
}

macro_rules! call {
    ($client:expr, $api:ident $version:literal, $request:expr) => {
        match $client.call(ApiKey::$api, $version, &Request::$api($request)) {
            ResponseKind::$api(response) => response,
            other => panic!("{other:?}"),
        }
    };
}

fn t() -> TopicName {
    TopicName(StrBytes::from_static_str("t"))
}

/// Waits until group `g` has a coordinator. The first FindCoordinator request creates the offsets
/// topic.
fn wait_for_coordinator(client: &mut Client) {
    let request = || FindCoordinatorRequest::default().with_key("g".into());
    let found = (0..1_000).any(|_| call!(client, FindCoordinator 0, request()).error_code == 0);
    assert!(found, "the offsets topic has no leader");
}

#[test]
fn kafka_3_6_serves_list_offsets_v0() {
    let (_cluster, mut client) = start_release("3.6");
    let mut offsets = |topic: &'static str, timestamp: i64, max_num_offsets: i32| {
        let partition =
            ListOffsetsPartition::default().with_timestamp(timestamp).with_max_num_offsets(max_num_offsets);
        let topic =
            ListOffsetsTopic::default().with_name(TopicName(topic.into())).with_partitions(vec![partition]);
        let request = ListOffsetsRequest::default().with_replica_id(BrokerId(-1)).with_topics(vec![topic]);
        let response = call!(client, ListOffsets 0, request);
        let partition = &response.topics[0].partitions[0];
        (partition.error_code, partition.old_style_offsets.clone())
    };
    assert_eq!(offsets("t", -1, 1), (0, vec![2]));
    assert_eq!(offsets("t", -1, 5), (0, vec![2, 0]));
    assert_eq!(offsets("t", -1, 0), (0, vec![]));
    assert_eq!(offsets("t", -2, 5), (0, vec![0]));
    assert_eq!(offsets("t", 0, 5), (0, vec![]), "no record is that old");
    assert_eq!(offsets("t", 1 << 50, 5), (0, vec![2, 0]));
    assert_eq!(offsets("u", -1, 1), (3, vec![]));
}

#[test]
fn kafka_3_6_serves_oldest_api_versions() {
    let (_cluster, mut client) = start_release("3.6");
    let commit = || {
        let partition = OffsetCommitRequestPartition::default().with_committed_offset(1);
        let topic = OffsetCommitRequestTopic::default().with_name(t()).with_partitions(vec![partition]);
        OffsetCommitRequest::default().with_group_id(GroupId("g".into())).with_topics(vec![topic])
    };
    let fetch = || {
        let topic = OffsetFetchRequestTopic::default().with_name(t()).with_partition_indexes(vec![0]);
        OffsetFetchRequest::default().with_group_id(GroupId("g".into())).with_topics(Some(vec![topic]))
    };
    // Version 0 is for offsets stored in ZooKeeper.
    let rejected = call!(client, OffsetCommit 0, commit());
    assert_eq!(rejected.topics[0].partitions[0].error_code, UNSUPPORTED_VERSION);
    let rejected = call!(client, OffsetFetch 0, fetch());
    let partition = &rejected.topics[0].partitions[0];
    assert_eq!((partition.error_code, partition.committed_offset), (UNSUPPORTED_VERSION, -1));
    wait_for_coordinator(&mut client);
    let committed = call!(client, OffsetCommit 1, commit());
    assert_eq!(committed.topics[0].partitions[0].error_code, 0);
    let fetched = call!(client, OffsetFetch 1, fetch());
    assert_eq!(fetched.topics[0].partitions[0].committed_offset, 1);

    let new = CreatableTopic::default()
        .with_name(TopicName("new".into()))
        .with_num_partitions(1)
        .with_replication_factor(1);
    let created = call!(client, CreateTopics 0, CreateTopicsRequest::default().with_topics(vec![new]).with_timeout_ms(9_000));
    assert_eq!(created.topics[0].error_code, 0);
    let request =
        DeleteTopicsRequest::default().with_topic_names(vec![TopicName("new".into())]).with_timeout_ms(9_000);
    assert_eq!(call!(client, DeleteTopics 0, request).responses[0].error_code, 0);

    let topic = OffsetForLeaderTopic::default()
        .with_topic(t())
        .with_partitions(vec![OffsetForLeaderPartition::default()]);
    let request = OffsetForLeaderEpochRequest::default().with_topics(vec![topic]);
    let ends = call!(client, OffsetForLeaderEpoch 0, request);
    assert_eq!((ends.topics[0].partitions[0].error_code, ends.topics[0].partitions[0].end_offset), (0, 2));
    let dirs = call!(client, DescribeLogDirs 0, DescribeLogDirsRequest::default().with_topics(None));
    assert!(dirs.results[0].topics.iter().any(|topic| topic.name == t()));
    let configs = call!(client, DescribeConfigs 0, describe(2, "t"));
    assert!(configs.results[0].configs.iter().any(|config| &*config.name == "retention.ms"));

    // Kafka 4 removed these versions.
    let (_cluster, mut client) = start_release("4.0");
    client.send(ApiKey::OffsetCommit, 1, &Request::OffsetCommit(commit()));
    assert!(client.is_closed());
}

fn describe(kind: i8, name: &'static str) -> DescribeConfigsRequest {
    let resource = DescribeConfigsResource::default()
        .with_resource_type(kind)
        .with_resource_name(name.into())
        .with_configuration_keys(None);
    DescribeConfigsRequest::default().with_resources(vec![resource])
}

#[test]
fn group_configs_require_kafka_4() {
    const GROUP: i8 = 32;
    for (release, expected) in [("3.9", INVALID_REQUEST), ("4.0", 0)] {
        let (_cluster, mut client) = start_release(release);
        let described = call!(client, DescribeConfigs 1, describe(GROUP, "g"));
        assert_eq!(described.results[0].error_code, expected, "{release}");
        let config = AlterableConfig::default()
            .with_name("consumer.session.timeout.ms".into())
            .with_value(Some("50000".into()));
        let resource = AlterConfigsResource::default()
            .with_resource_type(GROUP)
            .with_resource_name("g".into())
            .with_configs(vec![config]);
        let request = IncrementalAlterConfigsRequest::default().with_resources(vec![resource]);
        let altered = call!(client, IncrementalAlterConfigs 0, request);
        assert_eq!(altered.responses[0].error_code, expected, "{release}: {altered:?}");
    }
}

/// Tools that read `__consumer_offsets` directly, such as Burrow, only know the record versions of
/// their time.
#[test]
fn offset_commit_record_version_matches_release() {
    for (release, version) in [("3.3", 3), ("3.9", 3), ("4.0", 4), ("4.4", 4)] {
        let (cluster, mut client) = start_release(release);
        let partition = OffsetCommitRequestPartition::default().with_committed_offset(1);
        let topic = OffsetCommitRequestTopic::default().with_name(t()).with_partitions(vec![partition]);
        let request =
            OffsetCommitRequest::default().with_group_id(GroupId("g".into())).with_topics(vec![topic]);
        wait_for_coordinator(&mut client);
        let committed = call!(client, OffsetCommit 2, request);
        assert_eq!(committed.topics[0].partitions[0].error_code, 0);
        let log = cluster
            .engine()
            .inspect(|world| world.stored_log(klamm::NodeId(1), "__consumer_offsets", 0))
            .unwrap();
        let value = log.records.last().unwrap().value.clone().unwrap();
        assert_eq!(value[..2], [0, version], "{release}");
    }
}

#[test]
fn kafka_3_applies_a_segment_size_that_kafka_4_rejects() {
    let start = |release: &str| {
        let builder = klamm::Cluster::builder().brokers(1).config("log.segment.bytes", "200");
        builder.topic("t", 1, 1).kafka_version(release).start_blocking()
    };
    let cluster = start("3.9").unwrap();
    let mut client = Client::connect(&cluster.bootstrap_servers());
    assert_eq!(client.produce("t", 0, &["a"], -1), Ok(0));
    let larger_than_a_segment = Err(ErrorCode::RecordListTooLarge.code());
    assert_eq!(client.produce("t", 0, &[&"a".repeat(200)], -1), larger_than_a_segment);

    let error = start("4.0").unwrap_err().to_string();
    assert!(error.contains("at least 1048576") && error.ends_with("(--kafka-version 3.9)"), "{error}");
}

#[test]
fn zookeeper_properties_select_the_older_error_for_auto_creation() {
    let file = tempfile::NamedTempFile::new().unwrap();
    // A misspelled key does not stop the start, because Kafka would ignore it.
    std::fs::write(&file, "zookeeper.connect=localhost:2181\nnum.partition=2\n").unwrap();
    let error = |builder: klamm::Builder, allow_creation: bool| {
        let cluster = builder.brokers(1).start_blocking().unwrap();
        let request = MetadataRequest::default()
            .with_topics(Some(vec![MetadataRequestTopic::default().with_name(Some(t()))]))
            .with_allow_auto_topic_creation(allow_creation);
        let response = call!(Client::connect(&cluster.bootstrap_servers()), Metadata 9, request);
        ErrorCode::from_code(response.topics[0].error_code).unwrap()
    };
    let zookeeper = || klamm::Cluster::builder().properties(file.path());
    assert_eq!(error(zookeeper(), true), ErrorCode::LeaderNotAvailable);
    for (builder, allow_creation) in [
        (zookeeper(), false),
        (zookeeper().legacy_behavior("zookeeper_auto_create=off"), true),
        (klamm::Cluster::builder().kafka_version("3.6"), true),
    ] {
        assert_eq!(error(builder, allow_creation), ErrorCode::UnknownTopicOrPartition);
    }
}
