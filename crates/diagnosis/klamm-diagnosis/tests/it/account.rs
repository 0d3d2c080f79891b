//! What a failed test prints, and in which order.

use klamm_common::NodeId;
use klamm_diagnosis::FindingKind::CommittedBeforeAck;
use klamm_wire::messages::metadata_request::MetadataRequestTopic;
use klamm_wire::messages::{MetadataRequest, TopicName};
use klamm_wire::{ApiKey, ErrorCode, Request};
use klamm_world::fault::{NodeFault, RequestAction};
use klamm_world::{Command, Fault};

use crate::diagnoses::{assigned, consumed, join_request, subscribe};
use crate::harness::{Harness, TOPIC};

/// Returns the label of each line that is not indented.
fn labels(explanation: &str) -> Vec<&str> {
    let lines = explanation.lines().filter(|line| !line.starts_with(' '));
    lines.filter_map(|line| line.split([':', ' ']).next()).collect()
}

#[test]
fn proven_findings_come_before_the_facts_and_one_guess_comes_last() {
    let (mut cluster, ..) = consumed();
    cluster.on_next(ApiKey::Produce, RequestAction::CloseAfter);
    for _ in 0..2 {
        let client = cluster.connect("shop", 1);
        cluster.produce(client, -1, &["cake"]);
    }
    cluster.advance(3_000);
    let explanation = cluster.analyze().explanation();
    let expected =
        ["warning[record-duplicated]", "topics", "groups", "clients", "fault", "guess[consumer-stopped]"];
    assert_eq!(labels(&explanation), expected, "{explanation}");
    // The seed and the report take two more lines.
    assert!(explanation.lines().count() <= 13, "{explanation}");
}

#[test]
fn rejected_record_has_the_reason_of_the_broker_although_the_producer_has_continued() {
    let mut cluster = Harness::new();
    let client = cluster.connect("shop", 1);
    cluster.produce(client, -1, &[&"x".repeat(1_100_000)]);
    cluster.produce(client, -1, &["tea"]);
    let explanation = cluster.analyze().explanation();
    let [headline, cause, ..] = Vec::from_iter(explanation.lines())[..] else { panic!("{explanation}") };
    assert!(headline.ends_with("of shop for orders-0 failed with MESSAGE_TOO_LARGE"), "{explanation}");
    assert!(cause.contains("1048588") && !explanation.contains("fix:"), "{explanation}");
    assert_eq!(labels(&explanation), ["note[request-rejected]", "topics", "clients"], "{explanation}");
}

#[test]
fn error_from_which_a_client_has_recovered_is_left_out() {
    let mut cluster = Harness::new();
    let (follower, leader) = (cluster.connect("shop", 2), cluster.connect("shop", 1));
    for _ in 0..3 {
        cluster.produce(follower, -1, &["tea"]);
    }
    assert!(cluster.analyze().explanation().contains("failed 3 times with NOT_LEADER_OR_FOLLOWER"));
    cluster.produce(leader, -1, &["tea"]);
    assert_eq!(labels(&cluster.analyze().explanation()), ["topics", "clients"]);
}

#[test]
fn facts_name_an_auto_created_topic_and_those_without_records() {
    let (mut cluster, ..) = consumed();
    cluster.create_topic("orders.DLT", &[1]);
    let topics = vec![MetadataRequestTopic::default().with_name(Some(TopicName("orders-dlt".into())))];
    let client = cluster.connect("checker", 1);
    cluster.call(client, 8, Request::Metadata(MetadataRequest::default().with_topics(Some(topics))));
    cluster.advance(500);
    cluster.topic = "orders-dlt";
    cluster.fill(&["tea"]);
    assert_eq!(
        cluster.analyze().facts[0],
        "topics: orders got 1 record; orders-dlt (auto-created) got 1 record that no consumer fetched; \
         orders.DLT got no records"
    );
}

#[test]
fn facts_name_the_members_that_share_a_group() {
    let (mut cluster, _) = assigned();
    let second = cluster.connect("second", 3);
    cluster.call(second, 3, join_request("billing", TOPIC));
    let facts = cluster.analyze().facts;
    assert!(facts[1].starts_with("groups: billing (members checker and second) fetched 0 of"), "{facts:?}");
}

#[test]
fn outbox_that_ignores_a_failed_send_is_not_told_to_commit_later() {
    let mut cluster = Harness::new();
    cluster.create_topic("invoices", &[1]);
    cluster.fill(&["tea"]);
    let member = subscribe(&mut cluster, "billing", TOPIC, &[0]);
    let client = cluster.resume(&member, 0);
    cluster.fetch(client, 1);
    cluster.commit(&member, 1);
    cluster.topic = "invoices";
    cluster.on_next(ApiKey::Produce, RequestAction::Error(ErrorCode::InvalidRecord));
    cluster.produce(client, -1, &["tea"]);
    cluster.advance(5_000);
    let analysis = cluster.analyze();
    let explanation = analysis.explanation();
    assert_eq!(labels(&explanation), ["warning[record-not-retried]", "topics", "groups", "clients", "fault"]);
    assert!(explanation.contains("fix: wait for the result of every send"), "{explanation}");
    assert!(analysis.diagnoses.iter().all(|diagnosis| diagnosis.kind != CommittedBeforeAck), "{analysis}");
}

#[test]
fn one_call_is_one_fault() {
    let faults = |cluster: &mut Harness| {
        let explanation = cluster.analyze().explanation();
        Vec::from_iter(explanation.lines().filter(|line| line.contains("fault")).map(str::to_owned))
    };
    let mut cluster = Harness::new();
    cluster.inject(Fault::BrokersDown);
    let [outage] = &faults(&mut cluster)[..] else { panic!("{}", cluster.analyze().explanation()) };
    assert!(outage.ends_with(": take all brokers down"), "{outage}");

    let mut cluster = Harness::new();
    cluster.command(Command::Crash(NodeId(1)));
    cluster.inject(Fault::Node { node: NodeId(1), fault: NodeFault::ExpireSession });
    assert_eq!(faults(&mut cluster).len(), 1, "{}", cluster.analyze().explanation());

    let mut cluster = Harness::new();
    for broker in 1..=3 {
        cluster.command(Command::Crash(NodeId(broker)));
        cluster.advance(1_000);
    }
    let [crashes] = &faults(&mut cluster)[..] else { panic!("{}", cluster.analyze().explanation()) };
    assert!(crashes.ends_with(": broker 1 crashed, broker 2 crashed and broker 3 crashed"), "{crashes}");
}
