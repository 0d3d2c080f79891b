//! Tests which requests show that a group is consuming. Each consumer sends exactly the requests
//! that a test specifies, so that the test can stop it at any stage.

use std::time::{Duration, Instant};

use bytes::{BufMut as _, Bytes};
use klamm::blocking::Cluster;
use klamm::{ApiKey, Error, ErrorCode};
use klamm_wire::messages::consumer_group_heartbeat_request::TopicPartitions;
use klamm_wire::messages::join_group_request::JoinGroupRequestProtocol;
use klamm_wire::messages::list_offsets_request::{ListOffsetsPartition, ListOffsetsTopic};
use klamm_wire::messages::offset_commit_request::{OffsetCommitRequestPartition, OffsetCommitRequestTopic};
use klamm_wire::messages::offset_fetch_request::OffsetFetchRequestTopic;
use klamm_wire::messages::sync_group_request::SyncGroupRequestAssignment;
use klamm_wire::messages::{
    ApiVersionsRequest, ConsumerGroupHeartbeatRequest, FindCoordinatorRequest, GroupId, JoinGroupRequest,
    ListOffsetsRequest, OffsetCommitRequest, OffsetFetchRequest, ResponseKind, SyncGroupRequest, TopicName,
};
use klamm_wire::{Request, StrBytes};

use crate::client::{Client, fetch};

/// librdkafka's default `client.id`.
const DEFAULT_ID: &str = "rdkafka";
const ASKS_FOR_CLIENT_ID: &str = "Give each consumer its own client.id";
const NOT_FETCHED: &str = "has not fetched it yet";

fn start() -> Cluster {
    Cluster::builder().brokers(1).topic("t", 1, 1).start_blocking().unwrap()
}

#[track_caller]
fn assert_consuming(cluster: &Cluster, group: &str) {
    cluster.wait_until_consuming_for(Duration::ZERO, group, "t").unwrap();
}

#[track_caller]
fn assert_blocked(cluster: &Cluster, group: &str, reason: &str) {
    let error = cluster.wait_until_consuming_for(Duration::ZERO, group, "t").unwrap_err();
    assert!(matches!(&error, Error::Timeout { state, .. } if state.contains(reason)), "{error}");
}

/// Encodes a list with only the topic `t`.
const TOPIC_T: &[u8] = b"\0\0\0\x01\0\x01t";
/// Encodes a list with only partition 0.
const PARTITION_0: &[u8] = b"\0\0\0\x01\0\0\0\0";

/// A consumer of `t-0`, with separate connections for its coordinator and its fetches.
struct Consumer {
    coordinator: Client,
    leader: Client,
    group: GroupId,
    member_id: StrBytes,
    generation: i32,
}

impl Consumer {
    fn connect(cluster: &Cluster, group: &'static str, client_id: &'static str) -> Self {
        let [coordinator, leader] = [(); 2].map(|()| {
            let mut client = Client::connect(&cluster.bootstrap_servers());
            client.client_id = client_id;
            client
        });
        Self {
            coordinator,
            leader,
            group: GroupId(group.into()),
            member_id: StrBytes::default(),
            generation: -1,
        }
    }

    /// Returns a consumer that has just become the only member of its group.
    fn member(cluster: &Cluster, group: &'static str, client_id: &'static str) -> Self {
        let mut consumer = Self::connect(cluster, group, client_id);
        consumer.find_coordinator();
        consumer.rebalance(false);
        consumer
    }

    fn find_coordinator(&mut self) {
        let request = FindCoordinatorRequest::default().with_key(self.group.0.clone());
        self.coordinator.call(ApiKey::FindCoordinator, 3, &request.into());
    }

    fn join(&mut self, keeps_partition: bool) {
        let mut metadata = [b"\0\x01", TOPIC_T, b"\xff\xff\xff\xff"].concat();
        match keeps_partition {
            true => metadata.extend([TOPIC_T, PARTITION_0].concat()),
            false => metadata.put_i32(0),
        }
        let protocol =
            JoinGroupRequestProtocol::default().with_name("any".into()).with_metadata(metadata.into());
        let request = JoinGroupRequest::default()
            .with_group_id(self.group.clone())
            .with_member_id(self.member_id.clone())
            .with_session_timeout_ms(60_000)
            .with_rebalance_timeout_ms(60_000)
            .with_protocol_type("consumer".into())
            .with_protocols(vec![protocol]);
        let ResponseKind::JoinGroup(response) = self.coordinator.call(ApiKey::JoinGroup, 3, &request.into())
        else {
            panic!("the response is of another API")
        };
        assert_eq!(response.error_code, 0);
        (self.member_id, self.generation) = (response.member_id, response.generation_id);
    }

    /// Joins the group, and assigns the partition to itself.
    fn rebalance(&mut self, keeps_partition: bool) {
        self.join(keeps_partition);
        let assignment = SyncGroupRequestAssignment::default()
            .with_member_id(self.member_id.clone())
            .with_assignment(Bytes::from([b"\0\0", TOPIC_T, PARTITION_0, b"\xff\xff\xff\xff"].concat()));
        let request = SyncGroupRequest::default()
            .with_group_id(self.group.clone())
            .with_member_id(self.member_id.clone())
            .with_generation_id(self.generation)
            .with_assignments(vec![assignment]);
        self.coordinator.call(ApiKey::SyncGroup, 2, &request.into());
    }

    /// Sends a heartbeat of the consumer protocol, and returns the assignment if it has changed.
    fn heartbeat(&mut self, owned: Vec<TopicPartitions>) -> Option<Vec<TopicPartitions>> {
        let request = ConsumerGroupHeartbeatRequest::default()
            .with_group_id(self.group.clone())
            .with_member_id("member".into())
            .with_member_epoch(self.generation.max(0))
            .with_rebalance_timeout_ms(60_000)
            .with_subscribed_topic_names(Some(vec![TopicName("t".into())]))
            .with_topic_partitions(Some(owned));
        let response = self.coordinator.call(ApiKey::ConsumerGroupHeartbeat, 1, &request.into());
        let ResponseKind::ConsumerGroupHeartbeat(response) = response else {
            panic!("the response is of another API")
        };
        assert_eq!(response.error_code, 0);
        self.generation = response.member_epoch;
        let topics = response.assignment?.topic_partitions.into_iter();
        Some(
            topics
                .map(|topic| {
                    TopicPartitions::default().with_topic_id(topic.topic_id).with_partitions(topic.partitions)
                })
                .collect(),
        )
    }

    fn fetch_committed_offset(&mut self) {
        let topic = OffsetFetchRequestTopic::default()
            .with_name(TopicName("t".into()))
            .with_partition_indexes(vec![0]);
        let request =
            OffsetFetchRequest::default().with_group_id(self.group.clone()).with_topics(Some(vec![topic]));
        self.coordinator.call(ApiKey::OffsetFetch, 7, &request.into());
    }

    fn list_offsets(&mut self) {
        let partition = ListOffsetsPartition::default().with_timestamp(-1);
        let topic =
            ListOffsetsTopic::default().with_name(TopicName("t".into())).with_partitions(vec![partition]);
        let request = ListOffsetsRequest::default().with_replica_id((-1).into()).with_topics(vec![topic]);
        self.leader.call(ApiKey::ListOffsets, 5, &request.into());
    }

    fn fetch(&mut self, offset: i64) {
        self.leader.call(ApiKey::Fetch, 12, &fetch("t", 0, offset, 0));
    }

    fn start_fetching(&mut self) {
        self.fetch_committed_offset();
        self.list_offsets();
        self.fetch(0);
    }

    fn commit(&mut self, offset: i64) {
        let partition = OffsetCommitRequestPartition::default().with_committed_offset(offset);
        let topic = OffsetCommitRequestTopic::default()
            .with_name(TopicName("t".into()))
            .with_partitions(vec![partition]);
        let request = OffsetCommitRequest::default()
            .with_group_id(self.group.clone())
            .with_member_id(self.member_id.clone())
            .with_generation_id_or_member_epoch(self.generation)
            .with_topics(vec![topic]);
        self.coordinator.call(ApiKey::OffsetCommit, 7, &request.into());
    }
}

fn close(cluster: &Cluster, client: &Client) {
    let open = cluster.inspect(klamm::state::World::connections);
    client.half_close();
    cluster.wait_until(|world| world.connections() < open).unwrap();
}

#[test]
fn group_is_consuming_only_after_its_member_has_fetched() {
    let cluster = start();
    assert_blocked(&cluster, "g", "group g does not exist; the cluster has no groups");
    let mut consumer = Consumer::connect(&cluster, "g", DEFAULT_ID);
    consumer.find_coordinator();
    consumer.join(false);
    assert_blocked(&cluster, "g", "waiting for the assignment");
    consumer.rebalance(false);
    consumer.fetch_committed_offset();
    consumer.list_offsets();
    assert_blocked(&cluster, "g", NOT_FETCHED);
    consumer.fetch(7);
    assert_blocked(&cluster, "g", "offset 7 is out of range");
    consumer.fetch(0);
    assert_consuming(&cluster, "g");

    cluster.create_topic("other", 1, 1).unwrap();
    let error = cluster.wait_until_consuming_for(Duration::ZERO, "g", "other").unwrap_err().to_string();
    assert!(error.contains("do not subscribe to the topic; their topics are t"), "{error}");
}

#[test]
fn fetches_of_a_running_group_do_not_count_for_a_new_group() {
    for client_id in [DEFAULT_ID, "shop"] {
        let cluster = start();
        let mut running = Consumer::member(&cluster, "running", client_id);
        running.start_fetching();
        let mut new = Consumer::member(&cluster, "new", client_id);
        new.fetch_committed_offset();
        new.list_offsets();
        running.fetch(0);
        assert_consuming(&cluster, "running");
        assert_blocked(&cluster, "new", ASKS_FOR_CLIENT_ID);
        new.fetch(0);
        assert_consuming(&cluster, "new");
    }
}

#[test]
fn groups_that_start_together_are_consuming_once_both_fetch() {
    let cluster = start();
    let [mut first, mut second] =
        ["first", "second"].map(|group| Consumer::member(&cluster, group, DEFAULT_ID));
    second.fetch_committed_offset();
    first.start_fetching();
    assert_blocked(&cluster, "first", ASKS_FOR_CLIENT_ID);
    assert_blocked(&cluster, "second", ASKS_FOR_CLIENT_ID);
    second.fetch(0);
    assert_consuming(&cluster, "first");
    assert_consuming(&cluster, "second");

    // Either connection may be the one that has stopped.
    second.rebalance(false);
    second.fetch_committed_offset();
    second.list_offsets();
    first.fetch(0);
    assert_blocked(&cluster, "second", ASKS_FOR_CLIENT_ID);
    second.fetch(0);
    assert_consuming(&cluster, "second");
}

#[test]
fn fetch_that_precedes_the_position_of_one_group_counts_for_the_other() {
    let cluster = start();
    let [mut first, mut second] =
        ["first", "second"].map(|group| Consumer::member(&cluster, group, DEFAULT_ID));
    first.start_fetching();
    second.start_fetching();
    assert_consuming(&cluster, "first");
    assert_consuming(&cluster, "second");
}

#[test]
fn distinct_client_ids_tell_groups_apart_even_if_they_seek() {
    let cluster = start();
    let mut first = Consumer::member(&cluster, "first", "one");
    let _second = Consumer::member(&cluster, "second", "two");
    first.fetch(0);
    assert_consuming(&cluster, "first");
    assert_blocked(&cluster, "second", NOT_FETCHED);
}

#[test]
fn committed_offset_settles_an_ambiguous_fetch() {
    let cluster = start();
    let [mut first, _second] = ["first", "second"].map(|group| Consumer::member(&cluster, group, DEFAULT_ID));
    first.start_fetching();
    first.commit(7);
    assert_blocked(&cluster, "first", ASKS_FOR_CLIENT_ID);
    first.commit(0);
    assert_consuming(&cluster, "first");
    assert_blocked(&cluster, "second", "has not requested its committed offset");
}

#[test]
fn fetches_of_a_consumer_without_a_group_do_not_count() {
    let cluster = start();
    let mut old = Consumer::connect(&cluster, "", DEFAULT_ID);
    old.fetch(0);
    let mut member = Consumer::member(&cluster, "g", DEFAULT_ID);
    let mut new = Consumer::connect(&cluster, "", DEFAULT_ID);
    new.list_offsets();
    new.fetch(0);
    assert_blocked(&cluster, "g", ASKS_FOR_CLIENT_ID);

    member.fetch_committed_offset();
    let _rejected =
        cluster.faults().on_client(ApiKey::ListOffsets).nth(1).error(ErrorCode::OffsetNotAvailable);
    member.list_offsets();
    new.list_offsets();
    new.fetch(0);
    assert_blocked(&cluster, "g", ASKS_FOR_CLIENT_ID);

    close(&cluster, &new.leader);
    member.list_offsets();
    old.fetch(0);
    assert_blocked(&cluster, "g", ASKS_FOR_CLIENT_ID);
    member.fetch(0);
    assert_consuming(&cluster, "g");
}

#[test]
fn fetches_of_a_manually_assigned_consumer_do_not_count() {
    let cluster = start();
    let mut member = Consumer::member(&cluster, "g", DEFAULT_ID);
    member.fetch_committed_offset();
    let mut manual = Consumer::connect(&cluster, "manual", DEFAULT_ID);
    manual.start_fetching();
    assert_blocked(&cluster, "g", ASKS_FOR_CLIENT_ID);
    member.fetch(0);
    assert_consuming(&cluster, "g");
}

#[test]
fn eager_rebalance_needs_a_new_fetch_and_a_cooperative_one_does_not() {
    for client_id in [DEFAULT_ID, "shop"] {
        let cluster = start();
        let mut consumer = Consumer::member(&cluster, "g", client_id);
        consumer.start_fetching();
        consumer.rebalance(true);
        assert_consuming(&cluster, "g");
        consumer.rebalance(false);
        assert_blocked(&cluster, "g", NOT_FETCHED);
        consumer.start_fetching();
        assert_consuming(&cluster, "g");
    }
}

#[test]
fn only_kafka_python_may_keep_its_position_in_an_eager_rebalance() {
    for library in ["kafka-python", "librdkafka"] {
        let cluster = start();
        let mut consumer = Consumer::member(&cluster, "g", DEFAULT_ID);
        let versions = ApiVersionsRequest::default()
            .with_client_software_name(library.into())
            .with_client_software_version("3".into());
        consumer.coordinator.call(ApiKey::ApiVersions, 3, &versions.into());
        consumer.start_fetching();
        consumer.rebalance(false);
        assert_blocked(&cluster, "g", NOT_FETCHED);
        consumer.fetch(0);
        let result = cluster.wait_until_consuming_for(Duration::ZERO, "g", "t");
        assert_eq!(result.is_ok(), library == "kafka-python", "{result:?}");
    }
}

#[test]
fn incremental_fetch_counts_for_the_partitions_of_its_session() {
    let cluster = start();
    let mut consumer = Consumer::member(&cluster, "g", "shop");
    let Request::Fetch(full) = fetch("t", 0, 0, 0) else { unreachable!() };
    let response = consumer.leader.call(ApiKey::Fetch, 12, &full.clone().with_session_epoch(0).into());
    let ResponseKind::Fetch(response) = response else { panic!("the response is of another API") };
    let incremental = full.with_session_id(response.session_id).with_topics(Vec::new());
    consumer.rebalance(false);
    consumer.leader.call(ApiKey::Fetch, 12, &incremental.clone().with_session_epoch(1).into());
    assert_consuming(&cluster, "g");

    consumer.rebalance(false);
    let forgotten = klamm_wire::messages::fetch_request::ForgottenTopic::default()
        .with_topic(TopicName("t".into()))
        .with_partitions(vec![0]);
    let request = incremental.with_session_epoch(2).with_forgotten_topics_data(vec![forgotten]);
    consumer.leader.call(ApiKey::Fetch, 12, &request.into());
    assert_blocked(&cluster, "g", NOT_FETCHED);
}

#[test]
fn closed_consumer_is_not_consuming_while_it_is_still_a_member() {
    let cluster = start();
    let mut consumer = Consumer::member(&cluster, "g", "shop");
    consumer.start_fetching();
    // The broker keeps the connection open until it has responded to this fetch.
    consumer.leader.send(ApiKey::Fetch, 12, &fetch("t", 0, 0, 60_000));
    consumer.leader.half_close();
    let deadline = Instant::now() + Duration::from_secs(20);
    while cluster.wait_until_consuming_for(Duration::ZERO, "g", "t").is_ok() {
        assert!(Instant::now() < deadline, "the fetch of a closed connection still counts");
        std::thread::yield_now();
    }
    assert_blocked(&cluster, "g", NOT_FETCHED);
    close(&cluster, &consumer.coordinator);
    assert_blocked(&cluster, "g", "is not connected to its coordinator");
}

#[test]
fn fetches_of_an_evicted_member_do_not_count_for_its_successor() {
    let cluster = start();
    let mut zombie = Consumer::member(&cluster, "g", "shop");
    zombie.start_fetching();
    cluster.faults().expire_member("g", &zombie.member_id).unwrap();
    assert_blocked(&cluster, "g", "group g has no members");
    let mut successor = Consumer::member(&cluster, "g", "shop");
    zombie.fetch(0);
    assert_blocked(&cluster, "g", ASKS_FOR_CLIENT_ID);
    successor.start_fetching();
    assert_consuming(&cluster, "g");
}

#[test]
fn evicted_member_is_consuming_after_it_has_rejoined() {
    for reconnects in [false, true] {
        let cluster = start();
        let mut consumer = Consumer::member(&cluster, "g", DEFAULT_ID);
        consumer.start_fetching();
        cluster.faults().expire_member("g", &std::mem::take(&mut consumer.member_id)).unwrap();
        if reconnects {
            close(&cluster, &consumer.coordinator);
            consumer.coordinator = Consumer::connect(&cluster, "g", DEFAULT_ID).coordinator;
        }
        consumer.rebalance(false);
        assert_blocked(&cluster, "g", NOT_FETCHED);
        consumer.start_fetching();
        assert_consuming(&cluster, "g");
    }
}

#[test]
fn group_has_to_catch_up_on_a_topic_whose_last_member_has_left_without_a_commit() {
    let cluster = start();
    let consumer = Consumer::member(&cluster, "g", DEFAULT_ID);
    cluster.faults().expire_member("g", &consumer.member_id).unwrap();
    cluster.produce("t", "a").unwrap();
    let error = cluster.wait_until_caught_up_for(Duration::ZERO, "g").unwrap_err().to_string();
    assert!(error.contains("t-0 has 1 record, and no committed offset"), "{error}");
}

#[test]
fn member_survives_the_cleanup_of_many_closed_consumers() {
    let cluster = start();
    let mut consumer = Consumer::member(&cluster, "g", DEFAULT_ID);
    consumer.start_fetching();
    for _ in 0..70 {
        let mut other = Consumer::member(&cluster, "other", DEFAULT_ID);
        other.start_fetching();
        cluster.faults().expire_member("other", &other.member_id).unwrap();
        close(&cluster, &other.leader);
        close(&cluster, &other.coordinator);
    }
    assert_consuming(&cluster, "g");
}

#[test]
fn member_of_a_consumer_group_needs_a_new_fetch_only_after_it_has_rejoined() {
    let cluster = start();
    let mut consumer = Consumer::connect(&cluster, "g", DEFAULT_ID);
    consumer.find_coordinator();
    for _ in 0..2 {
        consumer.generation = 0;
        let assignment = consumer.heartbeat(Vec::new()).unwrap();
        assert_blocked(&cluster, "g", NOT_FETCHED);
        consumer.start_fetching();
        assert_consuming(&cluster, "g");
        consumer.heartbeat(assignment);
        assert_consuming(&cluster, "g");
    }
}

#[test]
fn timeout_names_the_error_that_a_member_keeps_getting() {
    let cluster = start();
    Client::connect(&cluster.bootstrap_servers()).produce("t", 0, &["a"], 1).unwrap();
    let mut consumer = Consumer::member(&cluster, "g", "reader");
    consumer.fetch_committed_offset();
    consumer.fetch(7);
    let error = cluster.wait_until_caught_up_for(Duration::ZERO, "g").unwrap_err();
    assert!(error.to_string().contains("returned OFFSET_OUT_OF_RANGE for the last Fetch request"), "{error}");
}
