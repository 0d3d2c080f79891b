//! Tests creating topics while the cluster is running.

use std::time::Duration;

use klamm::{Cluster, ErrorCode, StartError, TopicSpec};
use klamm_server::{Server, ServerSettings, block_on};

use crate::client::Client;
use crate::cluster::leader;

#[test]
fn a_new_topic_takes_records_at_once() {
    let cluster = Cluster::builder().start_blocking().unwrap();
    cluster.create_topic("orders", 3, 3).unwrap();
    for partition in 0..3 {
        let mut client = Client::connect(&leader(&cluster, "orders", partition));
        assert_eq!(client.produce("orders", partition, &["a"], -1), Ok(0));
    }
    assert_eq!(cluster.partition("orders", 0).unwrap().replicas.len(), 3);
}

#[test]
fn a_new_topic_has_the_configs_that_it_was_given() {
    let cluster = Cluster::builder().brokers(1).start_blocking().unwrap();
    let small = TopicSpec::new("small", 1, 1).config("max.message.bytes", "100");
    cluster.create_topic_spec(small).unwrap();
    let mut client = Client::connect(&leader(&cluster, "small", 0));
    assert_eq!(client.produce("small", 0, &["a"], -1), Ok(0));
    let too_large = Err(ErrorCode::MessageTooLarge.code());
    assert_eq!(client.produce("small", 0, &[&"a".repeat(200)], -1), too_large);
}

#[tokio::test(flavor = "current_thread")]
async fn a_topic_is_created_without_blocking_the_callers_runtime() {
    let cluster = Cluster::builder().brokers(1).start().await.unwrap();
    cluster.create_topic("t", 1, 1).await.unwrap();
    assert!(cluster.partition("t", 0).unwrap().leader.is_some());
}

#[test]
fn a_topic_is_created_while_time_stands_still_and_a_broker_is_down() {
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
fn a_topic_that_cannot_be_says_what_would_be_right() {
    let cluster = Cluster::builder().brokers(2).topic("taken", 1, 1).start_blocking().unwrap();
    let error = |topic| cluster.create_topic_spec(topic).unwrap_err().to_string();
    assert_eq!(
        error(TopicSpec::new("taken", 1, 1)),
        "cannot create topic taken: Topic 'taken' already exists. (TOPIC_ALREADY_EXISTS); \
         use it as it is, or take another name"
    );
    assert_eq!(
        error(TopicSpec::new("wide", 1, 3)),
        "cannot create topic wide: Unable to replicate the partition 3 time(s): The target replication \
         factor of 3 cannot be reached because only 2 broker(s) are registered or some brokers have all \
         their log directories cordoned. (INVALID_REPLICATION_FACTOR); ask for no more replicas than there \
         are brokers"
    );
    assert_eq!(
        error(TopicSpec::new("a b", 1, 1)),
        "cannot create topic a b: Topic name is invalid: 'a b' contains one or more characters other than \
         ASCII alphanumerics, '.', '_' and '-' (INVALID_TOPIC_EXCEPTION)"
    );
    assert!(error(TopicSpec::new("none", 0, 1)).ends_with("; ask for at least one partition"));
    for (wrong, right) in [
        ("retention.msx", "retention.ms"),
        ("log.retention.ms", "retention.ms"),
        ("min.insync.replica", "min.insync.replicas"),
    ] {
        let message = error(TopicSpec::new("t", 1, 1).config(wrong, "1"));
        assert!(message.ends_with(&format!("; did you mean {right}?")), "{message}");
    }
    let message = error(TopicSpec::new("t", 1, 1).config("retention.ms", "a week"));
    assert!(message.contains("a week") && !message.contains("did you mean"), "{message}");
    assert_eq!(cluster.look(klamm::World::topics).len(), 1, "no invalid topic was created");
}

#[test]
fn a_topic_that_is_not_ready_in_time_shows_the_cluster() {
    let server = Server::start(ServerSettings { brokers: 1, ..ServerSettings::default() }).unwrap();
    block_on(server.crash_node(1)).unwrap();
    let result = block_on(server.create_topic(&TopicSpec::new("t", 1, 1), Duration::from_millis(20)));
    let Err(StartError::Topic { topic, message }) = result else { panic!("{result:?}") };
    assert_eq!(topic, "t");
    assert!(message.starts_with("it was not ready after 20ms; the cluster is\nbroker 1: down"), "{message}");
}
