//! The possible causes of a failed test, and their order.

use klamm_common::{EventId, NodeId};
use klamm_diagnosis::FindingKind::{self, *};
use klamm_diagnosis::{Analysis, Severity, analyze_since};
use klamm_wire::messages::create_topics_request::CreatableTopic;
use klamm_wire::messages::fetch_request::{FetchPartition, FetchTopic};
use klamm_wire::messages::join_group_request::JoinGroupRequestProtocol;
use klamm_wire::messages::list_offsets_request::{ListOffsetsPartition, ListOffsetsTopic};
use klamm_wire::messages::metadata_request::MetadataRequestTopic;
use klamm_wire::messages::sync_group_request::SyncGroupRequestAssignment;
use klamm_wire::messages::*;
use klamm_wire::{ApiKey, ErrorCode, Request};
use klamm_world::fault::RequestAction;
use klamm_world::{Command, Fault, Input};

use crate::harness::{Client, Harness, Member, TOPIC, body, topic};

/// Encodes a subscription to a topic, or with `partitions`, an assignment.
fn encode(topic: &str, partitions: Option<&[i32]>) -> Vec<u8> {
    let mut bytes = [&[0, 0, 0, 0, 0, 1, 0, topic.len() as u8], topic.as_bytes()].concat();
    if let Some(partitions) = partitions {
        bytes.extend([partitions.len() as i32].iter().chain(partitions).flat_map(|it| it.to_be_bytes()));
    }
    [bytes, vec![0xff; 4]].concat()
}

pub(crate) fn join_request(group: &'static str, topic: &str) -> Request {
    let protocol = JoinGroupRequestProtocol::default()
        .with_name("range".into())
        .with_metadata(encode(topic, None).into());
    let request = JoinGroupRequest::default()
        .with_group_id(GroupId(group.into()))
        .with_session_timeout_ms(60_000)
        .with_rebalance_timeout_ms(10_000)
        .with_protocol_type("consumer".into());
    Request::JoinGroup(request.with_protocols(vec![protocol]))
}

/// Joins a group as its only member, and assigns it these partitions of a topic.
pub(crate) fn subscribe(
    cluster: &mut Harness,
    group: &'static str,
    topic: &str,
    partitions: &[i32],
) -> Member {
    let client = cluster.connect("checker", 3);
    let joined = body!(JoinGroup, cluster.call(client, 3, join_request(group, topic)));
    let assignment = SyncGroupRequestAssignment::default()
        .with_member_id(joined.member_id.clone())
        .with_assignment(encode(topic, Some(partitions)).into());
    let request = SyncGroupRequest::default()
        .with_group_id(GroupId(group.into()))
        .with_member_id(joined.member_id.clone())
        .with_generation_id(joined.generation_id);
    cluster.call(client, 2, Request::SyncGroup(request.with_assignments(vec![assignment])));
    Member { client, group, id: joined.member_id, generation: joined.generation_id }
}

fn request_metadata(cluster: &mut Harness, client: Client, topic: &'static str) {
    let topics = vec![MetadataRequestTopic::default().with_name(Some(TopicName(topic.into())))];
    let request = MetadataRequest::default().with_topics(Some(topics)).with_allow_auto_topic_creation(false);
    cluster.call(client, 8, Request::Metadata(request));
}

fn delete_topic(cluster: &mut Harness, client: Client) {
    let request = DeleteTopicsRequest::default().with_topic_names(vec![topic()]).with_timeout_ms(10_000);
    cluster.call(client, 4, Request::DeleteTopics(request));
    assert!(cluster.world.partition(TOPIC, 0).is_none());
}

/// Returns a cluster with one record, and a member of `billing` that is assigned its partition.
pub(crate) fn assigned() -> (Harness, Member) {
    let mut cluster = Harness::new();
    cluster.fill(&["tea"]);
    let member = subscribe(&mut cluster, "billing", TOPIC, &[0]);
    (cluster, member)
}

/// Like `assigned`, after the member has received and committed the record.
pub(crate) fn consumed() -> (Harness, Member, Client) {
    let (mut cluster, member) = assigned();
    let reader = cluster.resume(&member, 0);
    cluster.fetch(reader, 1);
    cluster.commit(&member, 1);
    (cluster, member, reader)
}

/// Asserts the first diagnosis, and that it would not fail `assert_no_findings`.
#[track_caller]
fn assert_first(analysis: &Analysis, kind: FindingKind, text: &str) {
    let explanation = analysis.explanation();
    let first = analysis.diagnoses.first().map(|it| (it.kind, it.severity));
    assert!(first == Some((kind, Severity::Note)) && explanation.contains(text), "{explanation}");
    assert_eq!(analysis.violations(&[]), None);
    assert!(explanation.matches("guess[").count() <= 1, "{explanation}");
    assert!(!explanation.contains("possibly") || !explanation.contains("fix:"), "{explanation}");
}

/// Returns a function that analyzes what happens from now on.
fn start_test(cluster: &mut Harness) -> impl Fn(&mut Harness) -> Analysis + use<> {
    cluster.create_topic("unused", &[1]);
    let since = EventId(cluster.world.trace().recorded());
    move |cluster| analyze_since(&cluster.recording()[..], since).expect("is a recording")
}

#[test]
fn healthy_run_has_only_facts() {
    let analysis = consumed().0.analyze();
    assert_eq!(
        analysis.explanation(),
        "topics: orders got 1 record\n\
         groups: billing fetched 1 of the 1 record in orders, and committed 1\n\
         clients: admin, checker, setup"
    );
    assert_eq!(analysis.summary(), "");
}

#[test]
fn clients_of_an_earlier_test_do_not_count_as_connected() {
    let mut cluster = Harness::new();
    let analyze = start_test(&mut cluster);
    cluster.advance(1_000);
    assert_first(&analyze(&mut cluster), NoClient, "bootstrap servers");
}

#[test]
fn failed_handshakes_are_reported_once() {
    let mut cluster = Harness::new();
    for _ in 0..15 {
        cluster.input(1, Input::HandshakeFailed("no TLS\nhere".into()));
    }
    let analysis = cluster.analyze();
    assert_first(&analysis, HandshakeFailed, "15 connections failed: no TLS\\nhere");
    assert_eq!((analysis.diagnoses.len(), analysis.findings.len()), (1, 0));
}

#[test]
fn unknown_topic_is_reported_until_it_exists() {
    let mut cluster = Harness::new();
    let client = cluster.connect("shop", 1);
    // sarama looks up an internal topic if there is no coordinator.
    request_metadata(&mut cluster, client, "__share_group_state");
    request_metadata(&mut cluster, client, "order");
    assert_first(
        &cluster.analyze(),
        RequestRejected,
        "request of shop for topic order failed with UNKNOWN_TOPIC",
    );
    cluster.create_topic("order", &[1]);
    assert_eq!(cluster.analyze().diagnoses, []);
}

#[test]
fn rejected_creation_has_the_message_of_the_controller() {
    let mut cluster = Harness::new();
    let admin = cluster.connect("admin", 3);
    for (name, replicas) in [(TOPIC, 1), ("wide", 5)] {
        let topic = CreatableTopic::default().with_name(TopicName(name.into())).with_num_partitions(1);
        let request =
            CreateTopicsRequest::default().with_topics(vec![topic.with_replication_factor(replicas)]);
        cluster.call(admin, 5, Request::CreateTopics(request.with_timeout_ms(10_000)));
    }
    let analysis = cluster.analyze();
    assert_first(&analysis, RequestRejected, "only 3 broker(s)");
    assert_eq!(analysis.diagnoses.len(), 1, "{analysis}");
    // Another topic's creation does not undo the rejection.
    cluster.create_topic("narrow", &[1]);
    assert_first(&cluster.analyze(), RequestRejected, "only 3 broker(s)");
}

#[test]
fn join_that_waits_names_the_member_that_it_waits_for() {
    for (is_gone, kind, text) in
        [(false, JoinPending, "waits for checker to poll"), (true, MemberNotClosed, "checker disconnected")]
    {
        let (mut cluster, first) = assigned();
        if is_gone {
            cluster.disconnect(first.client);
        }
        let second = cluster.connect("second", 3);
        assert!(cluster.call(second, 3, join_request("billing", TOPIC)).is_none());
        cluster.advance(1_500);
        assert_first(&cluster.analyze(), kind, text);
    }
}

#[test]
fn partition_without_an_owner_is_reported_with_its_reason() {
    for (is_late, kind) in [(false, NoAssignment), (true, TopicCreatedLate)] {
        let mut cluster = Harness::new();
        let member = subscribe(&mut cluster, "billing", if is_late { "other" } else { TOPIC }, &[]);
        if is_late {
            delete_topic(&mut cluster, member.client);
            request_metadata(&mut cluster, member.client, TOPIC);
            cluster.create_topic(TOPIC, &[1, 2]);
        }
        cluster.fill(&["tea"]);
        cluster.advance(3_000);
        assert_first(&cluster.analyze(), kind, "checker never fetched 1 record of orders-0");
    }
}

#[test]
fn start_at_the_latest_offset_is_found_although_the_consumer_commits_it_first() {
    let (mut cluster, member) = assigned();
    cluster.look_up(&member);
    let reader = cluster.connect("checker", 1);
    let partitions = vec![ListOffsetsPartition::default().with_timestamp(-1)];
    let topics = vec![ListOffsetsTopic::default().with_name(topic()).with_partitions(partitions)];
    cluster.call(
        reader,
        4,
        Request::ListOffsets(ListOffsetsRequest::default().with_replica_id(BrokerId(-1)).with_topics(topics)),
    );
    cluster.commit(&member, 1);
    cluster.fetch(reader, 1);
    // The test's teardown must not remove the evidence.
    delete_topic(&mut cluster, reader);
    assert_first(&cluster.analyze(), RecordsSkipped, "checker in group billing skipped 1 record");
}

#[test]
fn assigned_partition_that_is_no_longer_fetched_is_a_finding() {
    let (mut cluster, ..) = consumed();
    cluster.fill(&["cake"]);
    cluster.advance(1_000);
    cluster.expect([]);
    cluster.advance(2_000);
    let [finding] = cluster.expect([(PartitionNotFetched, Severity::Note)]);
    assert_eq!(finding.offsets, [1]);
}

#[test]
fn consumer_that_stops_at_a_record_differs_from_one_that_does_not_commit() {
    let (mut cluster, member) = assigned();
    let reader = cluster.resume(&member, 0);
    cluster.advance(7_000);
    assert_first(&cluster.analyze(), ConsumerStuck, "cannot deserialize");
    cluster.fetch(reader, 1);
    assert!(cluster.analyze().explanation().contains("and committed 0"));
    cluster.commit(&member, 0);
    assert_first(&cluster.analyze(), NotCommitted, "has not committed");
}

#[test]
fn fetch_that_waits_for_more_bytes_is_reported() {
    let (mut cluster, member) = assigned();
    cluster.look_up(&member);
    let partition = FetchPartition::default().with_partition_max_bytes(1 << 20);
    let topics = vec![FetchTopic::default().with_topic(topic()).with_partitions(vec![partition])];
    let request = FetchRequest::default().with_min_bytes(10_000).with_max_wait_ms(20_000).with_topics(topics);
    let reader = cluster.connect("checker", 1);
    cluster.call(reader, 11, Request::Fetch(request));
    cluster.advance(3_000);
    let analysis = cluster.analyze();
    assert_first(&analysis, FetchHeld, "fetch.min.bytes is 10000");
    assert!(analysis.diagnoses.iter().all(|diagnose| diagnose.kind != PartitionNotFetched));
}

#[test]
fn member_that_leaves_after_its_poll_interval_and_stays_connected_has_timed_out() {
    let (mut cluster, member, _) = consumed();
    cluster.advance(11_000);
    let leave =
        LeaveGroupRequest::default().with_group_id(GroupId("billing".into())).with_member_id(member.id);
    cluster.call(member.client, 1, Request::LeaveGroup(leave));
    assert!(cluster.analyze().diagnoses.iter().all(|diagnose| diagnose.kind != PollIntervalExceeded));
    cluster.advance(2_000);
    assert_first(&cluster.analyze(), PollIntervalExceeded, "max.poll.interval.ms, which is 10 s");
}

#[test]
fn records_and_offsets_of_an_earlier_test_are_reported() {
    for (group, kind) in [("audit", LeftoverRecords), ("billing", LeftoverOffsets)] {
        let (mut cluster, first, reader) = consumed();
        cluster.leave(&first);
        cluster.disconnect(reader);
        let analyze = start_test(&mut cluster);
        let second = subscribe(&mut cluster, group, TOPIC, &[0]);
        cluster.resume(&second, 0);
        assert_first(&analyze(&mut cluster), kind, "1 record of orders-0 at offset 0");
    }
}

#[test]
fn group_facts_omit_the_records_that_an_earlier_test_has_consumed() {
    let (mut cluster, member, reader) = consumed();
    let analyze = start_test(&mut cluster);
    cluster.fill(&["b", "c"]);
    cluster.fetch(reader, 1);
    cluster.commit(&member, 2);
    let explanation = analyze(&mut cluster).explanation();
    assert!(explanation.contains("fetched 2 of the 2 records in orders, and committed 1"), "{explanation}");
}

#[test]
fn consumer_of_an_empty_topic_is_pointed_to_a_silent_producer_or_an_unread_topic() {
    let mut cluster = Harness::new();
    cluster.create_topic("order", &[1]);
    subscribe(&mut cluster, "billing", "order", &[0]);
    assert_first(&cluster.analyze(), TopicEmpty, "has other bootstrap servers");
    cluster.fill(&["tea"]);
    assert_first(&cluster.analyze(), TopicNotRead, "no consumer read orders, so possibly one of the names");
    let shop = cluster.connect("shop", 1);
    request_metadata(&mut cluster, shop, "order");
    assert_first(&cluster.analyze(), TopicEmpty, "possibly it did not flush");
}

#[test]
fn warning_comes_before_every_diagnosis() {
    let mut cluster = Harness::new();
    cluster.input(1, Input::HandshakeFailed("no TLS".into()));
    cluster.on_next(ApiKey::Produce, RequestAction::CloseAfter);
    for _ in 0..2 {
        let client = cluster.connect("shop", 1);
        cluster.produce(client, -1, &["a"]);
    }
    let kinds = Vec::from_iter(cluster.analyze().diagnoses.iter().map(|diagnose| diagnose.kind));
    assert_eq!(kinds, [RecordDuplicated, HandshakeFailed, NoIdempotence]);
}

/// Returns a cluster in which `checker` has received "tea" from `in`, and a producer has failed
/// three times to write `output` to `orders`.
fn failing_relay(producer: &'static str, output: &str) -> (Harness, Member, Client) {
    let mut cluster = Harness::new();
    cluster.create_topic("in", &[1]);
    cluster.topic = "in";
    cluster.fill(&["tea"]);
    let member = subscribe(&mut cluster, "relay", "in", &[0]);
    cluster.resume(&member, 0);
    cluster.topic = TOPIC;
    let producer = cluster.connect(producer, 1);
    cluster.inject(Fault::not_enough_replicas(TOPIC));
    for _ in 0..3 {
        cluster.produce(producer, -1, &[output]);
    }
    cluster.topic = "in";
    (cluster, member, producer)
}

#[test]
fn commit_before_the_acknowledgement_comes_before_the_failed_send() {
    for (output, text) in [("tea", "in-0, before the output of 1 record"), ("TEA", "in-0, possibly before")] {
        let (mut cluster, member, producer) = failing_relay("checker", output);
        cluster.commit(&member, 1);
        assert!(cluster.analyze().diagnoses.iter().all(|diagnosis| diagnosis.kind != CommittedBeforeAck));
        cluster.disconnect(producer);
        let analysis = cluster.analyze();
        assert_first(&analysis, CommittedBeforeAck, text);
        let [commit, send, ..] = &analysis.diagnoses[..] else { panic!("{analysis}") };
        assert_eq!((commit.topic.as_deref(), &commit.offsets[..]), (Some("in"), &[0][..]));
        assert_eq!(
            send.message,
            "checker failed to write 1 record to orders-0 in 3 attempts, and disconnected"
        );
        assert_eq!(send.fix, commit.fix);
    }
}

#[test]
fn commit_after_the_last_attempt_means_that_the_result_was_ignored() {
    for (is_still_retrying, fix) in
        [(false, "wait for the result of every send"), (true, "commit an offset only")]
    {
        let (mut cluster, member, producer) = failing_relay("checker", "tea");
        cluster.commit(&member, 1);
        cluster.topic = TOPIC;
        if is_still_retrying {
            cluster.produce(producer, -1, &["tea"]);
        }
        cluster.command(Command::HealAll);
        cluster.produce(producer, -1, &["cake"]);
        let analysis = cluster.analyze();
        assert_eq!(analysis.diagnoses[0].kind, CommittedBeforeAck, "{analysis}");
        assert!(analysis.diagnoses[0].fix.starts_with(fix), "{analysis}");
    }
}

#[test]
fn kafka_streams_gets_no_advice_about_its_commits() {
    let (mut cluster, member, producer) = failing_relay("app-StreamThread-1-producer", "tea");
    cluster.commit(&member, 1);
    cluster.disconnect(producer);
    let analysis = cluster.analyze();
    assert_eq!(analysis.diagnoses[0].kind, CommittedBeforeAck, "{analysis}");
    assert!(!analysis.explanation().contains("fix:"), "{analysis}");
}

#[test]
fn producer_that_is_killed_while_it_retries_gets_no_advice_if_its_input_is_not_committed() {
    let (mut cluster, _, producer) = failing_relay("checker", "tea");
    // Another group's commit is no evidence about the relay.
    let audit = subscribe(&mut cluster, "audit", "in", &[0]);
    cluster.resume(&audit, 0);
    cluster.commit(&audit, 1);
    cluster.disconnect(producer);
    let explanation = cluster.analyze().explanation();
    assert!(explanation.contains("in 3 attempts") && !explanation.contains("fix:"), "{explanation}");
}

#[test]
fn commits_of_the_last_offset_of_each_batch_are_too_low() {
    let mut cluster = Harness::new();
    cluster.fill(&["a", "b"]);
    let member = subscribe(&mut cluster, "billing", TOPIC, &[0]);
    let reader = cluster.resume(&member, 0);
    cluster.commit(&member, 1);
    cluster.fill(&["c", "d"]);
    cluster.fetch(reader, 2);
    cluster.commit(&member, 3);
    let explanation = cluster.analyze().explanation();
    assert!(explanation.contains("guess[commit-too-low]"), "{explanation}");
}

#[test]
fn commit_of_the_last_received_offset_is_too_low_only_if_the_first_commit_was() {
    for (commits, is_too_low) in [(&[0, 1, 2][..], true), (&[2], false)] {
        let mut cluster = Harness::new();
        cluster.fill(&["a", "b", "c"]);
        let member = subscribe(&mut cluster, "billing", TOPIC, &[0]);
        cluster.resume(&member, 0);
        for offset in commits {
            cluster.commit(&member, *offset);
        }
        let explanation = cluster.analyze().explanation();
        assert!(
            explanation.contains("fetched 3 of the 3 records in orders, and committed 2"),
            "{explanation}"
        );
        assert_eq!(explanation.contains("guess[commit-too-low]"), is_too_low, "{explanation}");
    }
}

#[test]
fn consumer_that_stops_fetching_is_linked_only_with_a_fault_at_that_time() {
    for (pause_ms, kind) in [(0, ConsumerStopped), (5_000, PartitionNotFetched)] {
        let (mut cluster, ..) = consumed();
        cluster.advance(pause_ms);
        cluster.command(Command::Crash(NodeId(2)));
        cluster.advance(11_000);
        cluster.fill(&["cake"]);
        cluster.advance(3_000);
        assert_first(&cluster.analyze(), kind, "1 record of orders-0 at offset 1");
    }
}

#[test]
fn rejected_join_is_not_blamed_on_the_initial_rebalance_delay() {
    let mut cluster = Harness::new();
    cluster.fill(&["tea"]);
    cluster.on_next(ApiKey::JoinGroup, RequestAction::Error(ErrorCode::NotCoordinator));
    let client = cluster.connect("checker", 3);
    cluster.call(client, 3, join_request("billing", TOPIC));
    cluster.advance(1_500);
    let analysis = cluster.analyze();
    assert_first(&analysis, JoinPending, "NOT_COORDINATOR");
    assert!(analysis.diagnoses[0].fix.is_empty() && !analysis.explanation().contains("guess["), "{analysis}");
}

#[test]
fn rejected_join_names_an_offsets_partition_below_its_minimum_isr() {
    let mut cluster = Harness::with_offsets_replicas(&[3, 2], "2");
    cluster.fill(&["tea"]);
    cluster.command(Command::Crash(NodeId(2)));
    cluster.advance(15_000);
    let client = cluster.connect("checker", 3);
    // The coordinator assigns a member id, but cannot store the new group.
    let first = body!(JoinGroup, cluster.call(client, 4, join_request("billing", TOPIC)));
    let Request::JoinGroup(second) = join_request("billing", TOPIC) else { unreachable!() };
    cluster.call(client, 4, Request::JoinGroup(second.with_member_id(first.member_id)));
    cluster.advance(3_000);
    let explanation = cluster.analyze().explanation();
    assert!(
        explanation.contains("__consumer_offsets-0") && explanation.contains("min.insync.replicas"),
        "{explanation}"
    );
    assert!(!explanation.contains("guess["), "{explanation}");
}

#[test]
fn fenced_static_member_has_the_reason_of_its_coordinator() {
    let mut cluster = Harness::new();
    let Request::JoinGroup(join) = join_request("billing", TOPIC) else { unreachable!() };
    let join = Request::JoinGroup(join.with_group_instance_id(Some("i1".into())));
    cluster.on_next(ApiKey::JoinGroup, RequestAction::Delay(std::time::Duration::from_secs(5)));
    let abandoned = cluster.connect("checker", 3);
    assert!(cluster.call(abandoned, 5, join.clone()).is_none());
    let client = cluster.connect("checker", 3);
    let joined = body!(JoinGroup, cluster.call(client, 5, join));
    cluster.advance(6_000);
    let heartbeat = HeartbeatRequest::default()
        .with_group_id(GroupId("billing".into()))
        .with_group_instance_id(Some("i1".into()))
        .with_member_id(joined.member_id)
        .with_generation_id(joined.generation_id);
    cluster.call(client, 3, Request::Heartbeat(heartbeat));

    let analysis = cluster.analyze();
    assert_first(
        &analysis,
        RequestRejected,
        "Heartbeat request of checker for group billing failed with FENCED_INSTANCE_ID",
    );
    assert!(analysis.diagnoses[0].cause.as_ref().unwrap().contains("i1"), "{analysis}");
}
