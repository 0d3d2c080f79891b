//! Client quotas (KIP-13, KIP-124, KIP-219, KIP-599): a client over its quota is served, sent the
//! throttle time, and throttled.

use std::time::Duration;

use klamm_common::NodeId;
use klamm_wire::messages::alter_client_quotas_request::{EntityData, EntryData, OpData};
use klamm_wire::messages::create_partitions_request::CreatePartitionsTopic;
use klamm_wire::messages::create_topics_request::CreatableTopic;
use klamm_wire::messages::describe_client_quotas_request::ComponentData;
use klamm_wire::messages::{
    AlterClientQuotasRequest, ApiVersionsRequest, CreatePartitionsRequest, CreateTopicsRequest,
    DeleteTopicsRequest, DescribeClientQuotasRequest, ResponseKind,
};
use klamm_wire::{ErrorCode, StrBytes};
use klamm_world::fault::NodeFault;
use klamm_world::{Command, Fault, WorldSettings};

use crate::admin_reasons::close_reason;
use crate::cluster::{Cluster, Outcome, Sent, fetch, topic_name};
use crate::sasl::{MECHANISMS, authenticate_plain};

type Part = (&'static str, Option<&'static str>);

fn text(text: &'static str) -> StrBytes {
    StrBytes::from_static_str(text)
}

fn entry(parts: &[Part], key: &'static str, value: Option<f64>) -> EntryData {
    let parts = parts.iter().map(|(kind, name)| {
        EntityData::default().with_entity_type(text(kind)).with_entity_name(name.map(text))
    });
    let op = OpData::default()
        .with_key(text(key))
        .with_value(value.unwrap_or_default())
        .with_remove(value.is_none());
    EntryData::default().with_entity(parts.collect()).with_ops(vec![op])
}

/// Sets or removes a quota. Returns the error code and message.
fn try_alter(c: &mut Cluster, parts: &[Part], key: &'static str, value: Option<f64>) -> (ErrorCode, String) {
    let request = AlterClientQuotasRequest::default().with_entries(vec![entry(parts, key, value)]);
    let ResponseKind::AlterClientQuotas(response) = c.call(1, 1, request) else {
        panic!("unexpected response type")
    };
    let entry = &response.entries[0];
    let message = entry.error_message.as_deref().unwrap_or_default().to_owned();
    (ErrorCode::from_code(entry.error_code).expect("a known code"), message)
}

fn alter(c: &mut Cluster, parts: &[Part], key: &'static str, value: Option<f64>) {
    assert_eq!(try_alter(c, parts, key, value), (ErrorCode::None, String::new()));
}

/// Returns the quotas that match a filter, as `user alice client-id <default>:
/// producer_byte_rate=1`.
fn describe(
    c: &mut Cluster,
    broker: i32,
    filter: &[(&'static str, i8, Option<&'static str>)],
    strict: bool,
) -> Vec<String> {
    let components = filter.iter().map(|(kind, match_type, name)| {
        ComponentData::default()
            .with_entity_type(text(kind))
            .with_match_type(*match_type)
            .with_match(name.map(text))
    });
    let request =
        DescribeClientQuotasRequest::default().with_components(components.collect()).with_strict(strict);
    let ResponseKind::DescribeClientQuotas(response) = c.call(broker, 1, request) else {
        panic!("unexpected response type")
    };
    if response.error_code != 0 {
        return vec![format!("{} {}", response.error_code, response.error_message.unwrap_or_default())];
    }
    let entries = response.entries.unwrap_or_default();
    let line = |entry: &klamm_wire::messages::describe_client_quotas_response::EntryData| {
        let parts: Vec<_> = entry
            .entity
            .iter()
            .map(|part| {
                format!("{} {}", part.entity_type, part.entity_name.as_deref().unwrap_or("<default>"))
            })
            .collect();
        let values: Vec<_> =
            entry.values.iter().map(|value| format!("{}={}", value.key, value.value)).collect();
        format!("{}: {}", parts.join(" "), values.join(" "))
    };
    entries.iter().map(line).collect()
}

fn throttle_of(c: &Cluster, sent: Sent) -> i32 {
    match c.response(sent) {
        ResponseKind::Produce(response) => response.throttle_time_ms,
        ResponseKind::CreateTopics(response) => response.throttle_time_ms,
        ResponseKind::CreatePartitions(response) => response.throttle_time_ms,
        ResponseKind::DeleteTopics(response) => response.throttle_time_ms,
        other => panic!("unexpected response: {other:?}"),
    }
}

/// Waits for a request to complete, and returns the elapsed milliseconds.
fn until_done(c: &mut Cluster, sent: Sent) -> u128 {
    let from = c.now;
    c.wait_for("the request to complete", Duration::from_secs(100), |c| c.outcome(sent).is_some());
    (c.now - from).as_millis()
}

const TEST: &[Part] = &[("client-id", Some("test"))];

/// Starts one broker with a topic and a quota of 1,000 bytes per second for the client `test`.
fn cluster(key: &'static str) -> Cluster {
    let mut c = Cluster::start(1, &[]);
    c.create_topic("t", 1, 1, &[]);
    alter(&mut c, TEST, key, Some(1_000.0));
    c
}

/// The overhead of a Produce request from the client `test` with one long value: 15 bytes of
/// request header, 20 of request body, 61 of batch header and 12 of record framing.
const OVERHEAD: i32 = 108;

#[test]
fn produce_over_quota_responds_immediately_and_delays_the_next_request() {
    let mut c = cluster("producer_byte_rate");
    let value = "v".repeat(15_000);
    let first = c.send_produce(1, "t", 0, -1, &value);
    assert_eq!(c.produced(first).base_offset, 0, "the response is sent in the same step");
    // The first ten seconds' worth is free. The excess costs one second per 1,000 bytes.
    assert_eq!(throttle_of(&c, first), 5_000 + OVERHEAD);
    let second = c.send_produce(1, "t", 0, -1, "v");
    assert_eq!(c.outcome(second), None, "the channel is muted");
    assert_eq!(until_done(&mut c, second), 5_000 + OVERHEAD as u128);
    assert_eq!(c.produced(second).base_offset, 1);
    // Five seconds later the first request still counts, over ten seconds plus the elapsed part of
    // the current window.
    assert_eq!(throttle_of(&c, second), 15_000 + OVERHEAD + 104 - 10_108);
}

#[test]
fn acks_0_producer_is_throttled_without_a_response() {
    let mut c = cluster("producer_byte_rate");
    let first = c.send_produce(1, "t", 0, 0, &"v".repeat(15_000));
    assert_eq!(c.outcome(first), Some(&Outcome::NoResponse));
    let second = c.send_produce(1, "t", 0, 1, "v");
    assert_eq!(until_done(&mut c, second), 5_000 + OVERHEAD as u128);
}

#[test]
fn other_clients_are_not_throttled_and_removing_the_quota_stops_throttling() {
    let mut c = cluster("producer_byte_rate");
    c.client_id = "another";
    let sent = c.send_produce(1, "t", 0, -1, &"v".repeat(15_000));
    assert_eq!(throttle_of(&c, sent), 0);
    c.client_id = "test";
    alter(&mut c, TEST, "producer_byte_rate", None);
    let sent = c.send_produce(1, "t", 0, -1, &"v".repeat(15_000));
    assert_eq!(throttle_of(&c, sent), 0);
}

#[test]
fn clients_of_one_user_share_the_users_quota() {
    let mut c = Cluster::start(1, &[]);
    c.create_topic("t", 1, 1, &[]);
    alter(&mut c, &[("user", None)], "producer_byte_rate", Some(1_000.0));
    c.client_id = "a";
    let sent = c.send_produce(1, "t", 0, -1, &"v".repeat(9_000));
    assert_eq!(throttle_of(&c, sent), 0);
    c.client_id = "b";
    let sent = c.send_produce(1, "t", 0, -1, &"v".repeat(9_000));
    assert!(throttle_of(&c, sent) > 8_000);
}

#[test]
fn quota_usage_is_per_broker_and_resets_on_restart() {
    let mut c = Cluster::start(2, &[]);
    c.create_assigned("one", &[1], &[]);
    c.create_assigned("two", &[2], &[]);
    alter(&mut c, TEST, "producer_byte_rate", Some(1_000.0));
    let value = "v".repeat(9_000);
    for (broker, topic) in [(1, "one"), (2, "two")] {
        let sent = c.send_produce(broker, topic, 0, -1, &value);
        assert_eq!(throttle_of(&c, sent), 0);
    }
    c.command(Command::Crash(NodeId(2)));
    c.command(Command::Start(NodeId(2)));
    c.run(Duration::from_secs(20));
    assert_eq!(c.leader("two", 0), 2);
    c.connect(2);
    assert_eq!(describe(&mut c, 2, &[], false), ["client-id test: producer_byte_rate=1000"]);
    let sent = c.send_produce(2, "two", 0, -1, &value);
    until_done(&mut c, sent);
    assert_eq!(throttle_of(&c, sent), 0);
    let sent = c.send_produce(2, "two", 0, -1, &value);
    until_done(&mut c, sent);
    assert!(throttle_of(&c, sent) > 8_000);
}

#[test]
fn a_fetch_over_quota_returns_nothing_and_is_not_counted() {
    let mut c = cluster("consumer_byte_rate");
    c.produce("t", 0, &"v".repeat(9_000));
    let first = c.send(1, 12, fetch("t", 0, 0, 0));
    let response = c.fetched(first);
    assert_eq!((response.throttle_time_ms, response.topics.len()), (0, 1));
    let size = response.size(12) as i32;
    let second = c.send(1, 12, fetch("t", 0, 0, 0));
    let response = c.fetched(second);
    assert_eq!((response.throttle_time_ms, response.topics.len()), (2 * size - 10_000, 0));
    assert_eq!(response.error_code, ErrorCode::None);
    let third = c.send(1, 12, fetch("t", 0, 0, 0));
    assert_eq!(until_done(&mut c, third), (2 * size - 10_000) as u128);
    // The throttled fetch was not counted, so the third exceeds the quota only with the first,
    // which eventually expires.
    let part_of_a_second = (2 * size - 10_000) % 1_000;
    assert_eq!(c.fetched(third).throttle_time_ms, 2 * size - 10_000 - part_of_a_second);
    let fourth = c.send(1, 12, fetch("t", 0, 0, 0));
    until_done(&mut c, fourth);
    assert_eq!((c.fetched(fourth).throttle_time_ms, c.fetched(fourth).topics.len()), (0, 1));
}

#[test]
fn session_resends_what_a_throttled_response_omitted() {
    let mut c = cluster("consumer_byte_rate");
    c.produce("t", 0, &"v".repeat(9_000));
    let first = c.send(1, 12, fetch("t", 0, 0, 0).with_session_epoch(0));
    let session = c.fetched(first).session_id;
    assert_ne!(session, 0);
    let again =
        |epoch| fetch("t", 0, 0, 0).with_session_id(session).with_session_epoch(epoch).with_topics(vec![]);
    let second = c.send(1, 12, again(1));
    let response = c.fetched(second);
    assert!(response.throttle_time_ms > 0 && response.topics.is_empty());
    assert_eq!((response.session_id, response.error_code), (session, ErrorCode::None));
    c.run(Duration::from_secs(20));
    let third = c.send(1, 12, again(2));
    assert_eq!(
        c.fetched(third).topics[0].partitions[0].records.len(),
        c.fetched(first).topics[0].partitions[0].records.len()
    );
}

#[test]
fn fetch_size_is_capped_at_the_quota_window() {
    let mut c = cluster("consumer_byte_rate");
    for _ in 0..5 {
        c.produce("t", 0, &"v".repeat(3_000));
    }
    // The records are cut off at the cap. The rest of the response exceeds the quota slightly, so
    // it is throttled briefly.
    let first = c.send(1, 12, fetch("t", 0, 0, 0));
    assert!((1..100).contains(&c.fetched(first).throttle_time_ms));
    c.run(Duration::from_millis(100));
    let second = c.send(1, 12, fetch("t", 0, 0, 0));
    let response = c.fetched(second);
    assert_eq!(response.throttle_time_ms, 0);
    let read: usize = response.topics[0].partitions[0].records.iter().map(bytes::Bytes::len).sum();
    assert_eq!(read, 10_000, "three of the five batches, and part of the fourth");
}

fn create(c: &mut Cluster, version: i16, name: &'static str, partitions: i32) -> (Sent, ErrorCode) {
    let topic = CreatableTopic::default()
        .with_name(topic_name(name))
        .with_num_partitions(partitions)
        .with_replication_factor(1);
    let request = CreateTopicsRequest::default().with_topics(vec![topic]).with_timeout_ms(10_000);
    let sent = c.send(1, version, request);
    c.wait_for("a response", Duration::from_secs(60), |c| c.outcome(sent).is_some());
    let ResponseKind::CreateTopics(response) = c.response(sent) else { panic!("unexpected response type") };
    (sent, ErrorCode::from_code(response.topics[0].error_code).expect("a known code"))
}

#[test]
fn controller_mutation_quota_rejects_requests_until_the_debt_is_repaid() {
    let mut c = Cluster::start(1, &[]);
    alter(&mut c, TEST, "controller_mutation_rate", Some(2.0));
    // Eleven seconds' worth of permits accumulate. A client with any permit left may go into debt.
    let (sent, error) = create(&mut c, 7, "a", 30);
    assert_eq!((throttle_of(&c, sent), error), (0, ErrorCode::None));
    let (sent, error) = create(&mut c, 7, "b", 1);
    assert_eq!((throttle_of(&c, sent), error), (4_000, ErrorCode::ThrottlingQuotaExceeded));
    // The channel was muted for these four seconds, after which there is no debt left.
    let from = c.now;
    let (sent, error) = create(&mut c, 7, "b", 1);
    assert_eq!((throttle_of(&c, sent), error), (0, ErrorCode::None));
    assert_eq!((c.now - from).as_millis(), 4_000);
    let grown =
        CreatePartitionsTopic::default().with_name(topic_name("b")).with_count(3).with_assignments(None);
    let request = CreatePartitionsRequest::default().with_topics(vec![grown]).with_timeout_ms(10_000);
    let sent = c.send(1, 3, request);
    let ResponseKind::CreatePartitions(response) = c.response(sent) else {
        panic!("unexpected response type")
    };
    assert_eq!(response.results[0].error_code, ErrorCode::ThrottlingQuotaExceeded.code());
    assert_eq!(throttle_of(&c, sent), 500);
    let request =
        DeleteTopicsRequest::default().with_topic_names(vec![topic_name("a")]).with_timeout_ms(10_000);
    let sent = c.send(1, 5, request.clone());
    assert_eq!(until_done(&mut c, sent), 500);
    let ResponseKind::DeleteTopics(response) = c.response(sent) else { panic!("unexpected response type") };
    assert_eq!(response.responses[0].error_code, 0);
    let (_, error) = create(&mut c, 7, "c", 1);
    assert_eq!(error, ErrorCode::ThrottlingQuotaExceeded, "the deletion added thirty partitions of debt");
}

#[test]
fn old_client_over_the_mutation_quota_is_served_and_throttled() {
    let mut c = Cluster::start(1, &[]);
    alter(&mut c, TEST, "controller_mutation_rate", Some(2.0));
    let (sent, error) = create(&mut c, 5, "a", 30);
    assert_eq!((throttle_of(&c, sent), error), (4_000, ErrorCode::None));
    let from = c.now;
    let (sent, error) = create(&mut c, 5, "b", 1);
    assert_eq!((throttle_of(&c, sent), error), (500, ErrorCode::None));
    assert_eq!((c.now - from).as_millis(), 4_000);
    c.client_id = "another";
    let (sent, error) = create(&mut c, 7, "d", 50);
    assert_eq!((throttle_of(&c, sent), error), (0, ErrorCode::None));
}

#[test]
fn controller_mutation_quota_applies_to_the_authenticated_user() {
    let users = (
        "listener.name.outside.plain.sasl.jaas.config",
        "org.apache.kafka.common.security.plain.PlainLoginModule required user_alice=\"a\" user_bob=\"b\";",
    );
    let mut c = Cluster::start(1, &[users, MECHANISMS]);
    alter(&mut c, &[("user", Some("alice"))], "controller_mutation_rate", Some(2.0));
    let mut as_user = |name: &str, topic: &'static str| {
        let connection = c.connect_sasl(1, Some("OUTSIDE".into()));
        authenticate_plain(&mut c, connection, &format!("\0{name}\0{}", &name[..1])).unwrap();
        create(&mut c, 7, topic, 30).1
    };
    assert_eq!(as_user("alice", "a"), ErrorCode::None);
    assert_eq!(as_user("alice", "b"), ErrorCode::ThrottlingQuotaExceeded);
    assert_eq!(as_user("bob", "c"), ErrorCode::None);
    assert_eq!(as_user("bob", "d"), ErrorCode::None);
}

#[test]
fn quotas_are_described_by_exact_name_by_default_and_by_type() {
    let mut c = Cluster::start(2, &[]);
    let rate = "producer_byte_rate";
    alter(&mut c, &[("user", Some("u"))], rate, Some(1.0));
    alter(&mut c, &[("user", Some("u")), ("client-id", None)], rate, Some(2.0));
    alter(&mut c, &[("client-id", None)], rate, Some(3.0));
    alter(&mut c, &[("client-id", None)], "consumer_byte_rate", Some(4.0));
    let all = [
        "client-id <default>: consumer_byte_rate=4 producer_byte_rate=3",
        "client-id <default> user u: producer_byte_rate=2",
        "user u: producer_byte_rate=1",
    ];
    assert_eq!(describe(&mut c, 2, &[], false), all);
    assert_eq!(describe(&mut c, 2, &[], true), [""; 0]);
    assert_eq!(describe(&mut c, 1, &[("user", 0, Some("u"))], false), all[1..]);
    assert_eq!(describe(&mut c, 1, &[("user", 0, Some("u"))], true), all[2..]);
    assert_eq!(describe(&mut c, 1, &[("client-id", 1, None), ("user", 2, None)], false), all[1..2]);
    assert_eq!(describe(&mut c, 1, &[("client-id", 2, None)], true), all[..1]);
    assert_eq!(describe(&mut c, 1, &[("user", 1, None)], false), [""; 0]);
    for (filter, message) in [
        (("group", 2, None), "35 Unsupported entity type group"),
        (("", 2, None), "42 Invalid empty entity type."),
        (("user", 0, None), "42 Request specified MATCH_TYPE_EXACT, but set match string to null."),
        (("user", 3, None), "42 Unknown match type 3"),
    ] {
        assert_eq!(describe(&mut c, 1, &[filter], false), [message]);
    }
}

#[test]
fn invalid_quotas_are_rejected() {
    let mut c = Cluster::start(1, &[]);
    let invalid = |message: &str| (ErrorCode::InvalidRequest, message.to_owned());
    let user: &[Part] = &[("user", Some("u"))];
    for (parts, key, value, message) in [
        (user, "producer_byte_rate", 0.0, "Quota producer_byte_rate must be greater than 0"),
        (user, "producer_byte_rate", 1.5, "producer_byte_rate cannot be a fractional value."),
        (user, "producer_byte_rate", 1e19, "Proposed value for producer_byte_rate is too large for a LONG."),
        (user, "bytes", 1.0, "Invalid configuration key bytes"),
        (&[], "producer_byte_rate", 1.0, "Invalid empty client quota entity"),
        (&[("group", None)], "producer_byte_rate", 1.0, "Unhandled client quota entity type: group"),
        (&[("user", Some(""))], "producer_byte_rate", 1.0, "Empty user not supported"),
        (user, "connection_creation_rate", 1.0, "Invalid configuration key connection_creation_rate"),
        (
            &[("ip", None)],
            "connection_creation_rate",
            3e9,
            "Proposed value for connection_creation_rate is too large for an INT.",
        ),
    ] {
        assert_eq!(try_alter(&mut c, parts, key, Some(value)), invalid(message));
    }
    assert_eq!(describe(&mut c, 1, &[], false), [""; 0]);
    // A duplicate entity gets one result, and its first entry is applied.
    let twice =
        vec![entry(user, "producer_byte_rate", Some(5.0)), entry(user, "producer_byte_rate", Some(6.0))];
    let request = AlterClientQuotasRequest::default().with_entries(twice);
    let ResponseKind::AlterClientQuotas(response) = c.call(1, 1, request.clone().with_validate_only(true))
    else {
        panic!("unexpected response type")
    };
    let message = "Ignoring duplicate entity ClientQuotaEntity(entries={user=u})";
    assert_eq!((response.entries.len(), response.entries[0].error_message.as_deref()), (1, Some(message)));
    assert_eq!(describe(&mut c, 1, &[], false), [""; 0], "it was only validated");
    c.call(1, 1, request);
    assert_eq!(describe(&mut c, 1, &[], false), ["user u: producer_byte_rate=5"]);
}

/// A broker and the controller.
const NODES: [i32; 2] = [1, WorldSettings::FIRST_CONTROLLER];

/// Sends a request on each of `count` new connections. Returns the milliseconds until each
/// response, or `None` if the connection was closed.
fn connect(c: &mut Cluster, node: i32, count: usize) -> Vec<Option<u128>> {
    let from = c.now;
    let sent: Vec<Sent> = (0..count)
        .map(|_| {
            let connection = c.connect(node);
            c.send_over(connection, 0, ApiVersionsRequest::default())
        })
        .collect();
    let outcome = |sent| {
        c.wait_for("the request to complete", Duration::from_secs(60), |c| c.outcome(sent).is_some());
        let elapsed = (c.now - from).as_millis();
        matches!(c.outcome(sent), Some(Outcome::Responded(_))).then_some(elapsed)
    };
    sent.into_iter().map(outcome).collect()
}

#[test]
fn connections_over_the_ip_rate_quota_are_closed() {
    let mut c = Cluster::start(1, &[]);
    alter(&mut c, &[("ip", Some("127.0.0.1"))], "connection_creation_rate", Some(1.0));
    c.run(Duration::from_secs(1));
    for node in NODES {
        // A burst of ten seconds' worth is allowed.
        let outcomes = connect(&mut c, node, 12);
        assert_eq!(outcomes[..10], [Some(0); 10]);
        assert_eq!(outcomes[10..], [None, None], "{:?}", c.world.trace().events().last());
    }
    let rejected = c.connect(1);
    c.run(Duration::from_secs(20));
    assert_eq!(
        close_reason(&c, rejected),
        "127.0.0.1 had exceeded its connection_creation_rate of 1 per second"
    );
    assert_eq!(connect(&mut c, 1, 1), [Some(0)]);
    alter(&mut c, &[("ip", Some("127.0.0.1"))], "connection_creation_rate", None);
    c.run(Duration::from_secs(1));
    for node in NODES {
        assert_eq!(connect(&mut c, node, 30), [Some(0); 30]);
    }
}

#[test]
fn connections_over_the_creation_rate_are_delayed() {
    let mut c = Cluster::start(1, &[("max.connection.creation.rate", "1")]);
    c.run(Duration::from_secs(30));
    for node in NODES {
        let outcomes = connect(&mut c, node, 13);
        assert_eq!(outcomes[..10], [Some(0); 10]);
        let late = outcomes[10..].iter().map(|elapsed| elapsed.expect("no connection is closed"));
        let late: Vec<u128> = late.collect();
        assert!(late[0] > 0 && late.windows(2).all(|pair| pair[0] < pair[1]), "{late:?}");
    }
}

#[test]
fn request_time_on_a_slow_broker_counts_against_the_quota() {
    let mut c = cluster("request_percentage");
    alter(&mut c, TEST, "request_percentage", Some(1.0));
    c.run(Duration::from_secs(1));
    let quick = c.send(1, 2, CreateTopicsRequest::default());
    assert_eq!((until_done(&mut c, quick), throttle_of(&c, quick)), (0, 0), "a request takes no time");
    let slow = NodeFault::Slow { by: Duration::from_millis(200) };
    let now = c.now;
    c.world
        .inject(now, Fault::Node { node: NodeId(1), fault: slow }, &mut Vec::new())
        .expect("a slow broker");
    // 200 ms is 20 percent of a second, which exceeds a one percent quota even over a ten-second
    // window.
    let version = ApiVersionsRequest::default;
    let throttled = |c: &mut Cluster| {
        let ResponseKind::ApiVersions(response) = c.call(1, 1, version()) else {
            panic!("unexpected response type")
        };
        response.throttle_time_ms
    };
    assert_eq!(throttled(&mut c), 1_000, "the throttle time is capped at one window");
    let next = c.send(1, 1, version());
    assert!(until_done(&mut c, next) >= 1_000, "the next request waits for the throttle time");
}
