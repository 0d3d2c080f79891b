//! Tests creating topics while the cluster is running.

use std::time::Duration;

use klamm::{Cluster, ErrorCode, TopicSpec};
use klamm_server::{Server, ServerSettings, block_on};

use crate::client::Client;
use crate::cluster::leader;

#[test]
fn new_topic_accepts_records_immediately() {
    let cluster = Cluster::builder().start_blocking().unwrap();
    cluster.create_topic("orders", 3, 3).unwrap();
    for partition in 0..3 {
        let mut client = Client::connect(&leader(&cluster, "orders", partition));
        assert_eq!(client.produce("orders", partition, &["a"], -1), Ok(0));
    }
    assert_eq!(cluster.partition("orders", 0).unwrap().replicas.len(), 3);
}

#[test]
fn new_topic_uses_given_configs() {
    let cluster = Cluster::builder().brokers(1).start_blocking().unwrap();
    let small = TopicSpec::new("small", 1, 1).config("max.message.bytes", "100");
    cluster.create_topic_spec(small).unwrap();
    let mut client = Client::connect(&leader(&cluster, "small", 0));
    assert_eq!(client.produce("small", 0, &["a"], -1), Ok(0));
    let too_large = Err(ErrorCode::MessageTooLarge.code());
    assert_eq!(client.produce("small", 0, &[&"a".repeat(200)], -1), too_large);
}

#[tokio::test(flavor = "current_thread")]
async fn create_topic_does_not_block_callers_runtime() {
    let cluster = Cluster::builder().brokers(1).start().await.unwrap();
    cluster.create_topic("t", 1, 1).await.unwrap();
    assert!(cluster.partition("t", 0).unwrap().leader.is_some());
}

#[test]
fn create_topic_works_with_paused_clock_and_stopped_broker() {
    let cluster = Cluster::builder().start_blocking().unwrap();
    cluster.broker(1).unwrap().stop().unwrap();
    cluster.clock().pause();
    cluster.create_topic("t", 4, 2).unwrap();
    for partition in 0..4 {
        let leader = cluster.partition("t", partition).unwrap().leader;
        assert!(leader.is_some_and(|leader| leader.0 != 1), "{leader:?}");
    }
}

#[test]
fn rejected_change_has_kafkas_error_as_its_source() {
    let cluster = Cluster::builder().brokers(1).topic("taken", 1, 1).start_blocking().unwrap();
    let error = cluster.create_topic("taken", 1, 1).unwrap_err();
    let source = std::error::Error::source(&error).unwrap();
    assert_eq!(source.downcast_ref(), Some(&ErrorCode::TopicAlreadyExists));
}

#[test]
fn invalid_topic_errors_include_hints() {
    let cluster = Cluster::builder().brokers(2).topic("taken", 1, 1).start_blocking().unwrap();
    let error = |topic| cluster.create_topic_spec(topic).unwrap_err().to_string();
    assert_eq!(
        error(TopicSpec::new("taken", 1, 1)),
        "cannot create topic taken: Topic 'taken' already exists. (TOPIC_ALREADY_EXISTS); \
         use the existing topic, or choose another name"
    );
    assert_eq!(
        error(TopicSpec::new("wide", 1, 3)),
        "cannot create topic wide: Unable to replicate the partition 3 time(s): The target replication \
         factor of 3 cannot be reached because only 2 broker(s) are registered or some brokers have all \
         their log directories cordoned. (INVALID_REPLICATION_FACTOR); the replication factor must not \
         exceed the number of brokers"
    );
    assert_eq!(
        error(TopicSpec::new("a b", 1, 1)),
        "cannot create topic a b: Topic name is invalid: 'a b' contains one or more characters other than \
         ASCII alphanumerics, '.', '_' and '-' (INVALID_TOPIC_EXCEPTION)"
    );
    assert!(error(TopicSpec::new("none", 0, 1)).ends_with("; request at least one partition"));
    for (invalid, suggestion) in [
        ("retention.msx", "retention.ms"),
        ("log.retention.ms", "retention.ms"),
        ("min.insync.replica", "min.insync.replicas"),
    ] {
        let message = error(TopicSpec::new("t", 1, 1).config(invalid, "1"));
        assert!(message.ends_with(&format!("; did you mean {suggestion}?")), "{message}");
    }
    let message = error(TopicSpec::new("t", 1, 1).config("retention.ms", "a week"));
    assert!(message.contains("a week") && !message.contains("did you mean"), "{message}");
    assert_eq!(cluster.inspect(klamm::state::World::topics).len(), 1, "no invalid topic was created");
}

#[test]
fn create_topic_timeout_includes_cluster_state() {
    let server = Server::start(ServerSettings { brokers: 1, ..ServerSettings::default() }).unwrap();
    block_on(server.crash_node(1)).unwrap();
    let result = block_on(server.create_topic(&TopicSpec::new("t", 1, 1), Duration::from_millis(20)));
    let Err(klamm::Error::Timeout { state, .. }) = result else { panic!("{result:?}") };
    assert!(state.contains("topic t: not ready after 20ms; cluster state:\nbroker 1: down"), "{state}");
}

#[test]
fn topic_of_initial_records_gets_the_configured_replication_factor() {
    let file = tempfile::NamedTempFile::new().unwrap();
    std::fs::write(&file, "a book\n").unwrap();
    let builder = || Cluster::builder().records("orders", file.path());
    for (builder, replicas) in [(builder(), 3), (builder().config("default.replication.factor", "2"), 2)] {
        let cluster = builder.start_blocking().unwrap();
        assert_eq!(cluster.partition("orders", 0).unwrap().replicas.len(), replicas);
    }
}

#[test]
fn rejected_record_has_the_reason_of_the_broker() {
    let topic = TopicSpec::new("t", 1, 1).config("cleanup.policy", "compact");
    let cluster = Cluster::builder().brokers(1).topic_spec(topic).start_blocking().unwrap();
    let error = cluster.produce("t", "a").unwrap_err().to_string();
    assert!(error.contains("INVALID_RECORD: Compacted topic cannot accept message without key"), "{error}");
}
