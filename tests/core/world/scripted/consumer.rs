//! Tests of the scripted consumer: the records and errors that it returns.

use std::time::Duration;

use klamm_common::{NodeId, TopicPartition};
use klamm_wire::messages::delete_records_request::{DeleteRecordsPartition, DeleteRecordsTopic};
use klamm_wire::messages::{DeleteRecordsRequest, TopicName};
use klamm_wire::{ApiKey, Request};
use klamm_world::scripted::{
    ClientError, ClientOp, ConsumerOp, HistoryEvent, OffsetReset, OpValue, RequestOp, ScriptedConsumerSpec,
    ScriptedProducerSpec, SeekTo, SendOp, Target,
};
use klamm_world::{ClientId, Command};

use super::{Harness, TOPIC};

const MINUTE: Duration = Duration::from_secs(60);
const UNCLEAN: &[(&str, &str)] = &[
    ("min.insync.replicas", "1"),
    ("unclean.leader.election.enable", "true"),
    ("replica.lag.time.max.ms", "1000"),
];

fn partition() -> TopicPartition {
    TopicPartition::new(TOPIC, 0)
}

fn reset(auto_offset_reset: OffsetReset) -> ScriptedConsumerSpec {
    ScriptedConsumerSpec { auto_offset_reset, ..ScriptedConsumerSpec::default() }
}

fn assigned(harness: &mut Harness, spec: ScriptedConsumerSpec) -> ClientId {
    let consumer = harness.consumer(spec);
    harness.start_op(consumer, ConsumerOp::Assign(vec![partition()]).into());
    consumer
}

/// Polls for at least `at_least` records, for up to a minute, and returns their concatenated
/// values.
fn poll(harness: &mut Harness, consumer: ClientId, at_least: u64) -> Result<String, ClientError> {
    let op = harness.start_op(consumer, ConsumerOp::Poll { at_least, within: MINUTE }.into());
    let value = harness.result(consumer, op)?;
    let values = value.records().unwrap().iter().map(|record| record.value.clone().unwrap());
    Ok(values.map(|value| String::from_utf8(value.to_vec()).unwrap()).collect())
}

fn seek(harness: &mut Harness, consumer: ClientId, to: SeekTo) {
    let op = harness.start_op(consumer, ConsumerOp::Seek { partition: partition(), to }.into());
    harness.result(consumer, op).unwrap();
}

fn position(harness: &Harness, consumer: ClientId) -> Option<i64> {
    harness.world.client_positions(consumer)[&partition()]
}

#[test]
fn records_arrive_in_order_with_metadata() {
    let mut harness = Harness::with_topic(1, &[]);
    let producer = harness.producer(ScriptedProducerSpec::default());
    for value in ["a", "b", "c"] {
        harness.sent(producer, value);
    }
    let consumer = assigned(&mut harness, reset(OffsetReset::Earliest));
    let op = harness.start_op(consumer, ConsumerOp::Poll { at_least: 3, within: MINUTE }.into());
    let records = harness.result(consumer, op).unwrap().records().unwrap().to_vec();
    let seen: Vec<_> = records.iter().map(|r| (r.offset, r.leader_epoch, r.value.clone().unwrap())).collect();
    assert_eq!(seen, [(0, 0, "a".into()), (1, 0, "b".into()), (2, 0, "c".into())]);
    assert!(records[0].timestamp > 1_700_000_000_000);
    assert_eq!(position(&harness, consumer), Some(3));
    let reads = harness.world.client_history().entries().filter_map(|entry| match &entry.event {
        HistoryEvent::Read { offset, visible_end, from, .. } => Some((*offset, *visible_end, *from)),
        _ => None,
    });
    assert_eq!(reads.collect::<Vec<_>>(), [(0, 3, NodeId(1)), (1, 3, NodeId(1)), (2, 3, NodeId(1))]);
}

#[test]
fn poll_waits_for_new_records() {
    let mut harness = Harness::with_topic(2, &[]);
    let producer = harness.producer(ScriptedProducerSpec::default());
    harness.sent(producer, "a");
    let consumer = assigned(&mut harness, reset(OffsetReset::Latest));
    let started_at = harness.world.now();
    let op =
        harness.start_op(consumer, ConsumerOp::Poll { at_least: 1, within: Duration::from_secs(3) }.into());
    assert_eq!(harness.result(consumer, op), Ok(OpValue::Records(Vec::new())));
    assert_eq!(harness.ended_at(consumer, op).since(started_at), Duration::from_secs(3));
    let op = harness.start_op(consumer, ConsumerOp::Poll { at_least: 1, within: MINUTE }.into());
    harness.run(Duration::from_secs(5));
    harness.sent(producer, "b");
    assert_eq!(harness.result(consumer, op).unwrap().records().unwrap().len(), 1);
}

#[test]
fn poll_returns_at_most_max_poll_records() {
    let mut harness = Harness::with_topic(3, &[]);
    let producer = harness.producer(ScriptedProducerSpec::default());
    for value in ["a", "b", "c", "d", "e"] {
        harness.sent(producer, value);
    }
    let spec = ScriptedConsumerSpec { max_poll_records: 2, ..reset(OffsetReset::Earliest) };
    let consumer = assigned(&mut harness, spec);
    assert_eq!(poll(&mut harness, consumer, 1).unwrap(), "ab");
    assert_eq!(position(&harness, consumer), Some(2));
    assert_eq!(poll(&mut harness, consumer, 1).unwrap(), "cd");
    assert_eq!(poll(&mut harness, consumer, 1).unwrap(), "e");
}

#[test]
fn consumer_without_reset_policy_needs_valid_position() {
    let mut harness = Harness::with_topic(4, &[]);
    let producer = harness.producer(ScriptedProducerSpec::default());
    for value in ["a", "b"] {
        harness.sent(producer, value);
    }
    let consumer = assigned(&mut harness, reset(OffsetReset::None));
    assert_eq!(poll(&mut harness, consumer, 1).unwrap_err().name(), "NO_OFFSET_FOR_PARTITION");
    seek(&mut harness, consumer, SeekTo::offset(7));
    let error = poll(&mut harness, consumer, 1).unwrap_err();
    assert_eq!(error, ClientError::OffsetOutOfRange { partition: partition(), offset: 7 });
    seek(&mut harness, consumer, SeekTo::offset(1));
    assert_eq!(poll(&mut harness, consumer, 1).unwrap(), "b");
    seek(&mut harness, consumer, SeekTo::Beginning);
    assert_eq!(poll(&mut harness, consumer, 2).unwrap(), "ab");
    seek(&mut harness, consumer, SeekTo::End);
    let op =
        harness.start_op(consumer, ConsumerOp::Poll { at_least: 1, within: Duration::from_secs(1) }.into());
    assert_eq!(harness.result(consumer, op), Ok(OpValue::Records(Vec::new())));
}

#[test]
fn position_below_log_start_is_reset_by_policy() {
    let mut harness = Harness::with_topic(5, &[]);
    let producer = harness.producer(ScriptedProducerSpec::default());
    for value in ["a", "b", "c"] {
        harness.sent(producer, value);
    }
    let consumer = assigned(&mut harness, reset(OffsetReset::Earliest));
    assert_eq!(poll(&mut harness, consumer, 3).unwrap(), "abc");
    let topic = DeleteRecordsTopic::default()
        .with_name(TopicName(TOPIC.into()))
        .with_partitions(vec![DeleteRecordsPartition::default().with_partition_index(0).with_offset(2)]);
    let request = DeleteRecordsRequest::default().with_topics(vec![topic]).with_timeout_ms(5_000);
    let request = RequestOp {
        to: Target::Leader(partition()),
        ..RequestOp::any(ApiKey::DeleteRecords, Request::DeleteRecords(request))
    };
    let op = harness.start_op(harness.admin, request.into());
    harness.result(harness.admin, op).unwrap();
    seek(&mut harness, consumer, SeekTo::offset(0));
    assert_eq!(poll(&mut harness, consumer, 1).unwrap(), "c");
    let resets = harness.world.client_history().entries().filter_map(|entry| match &entry.event {
        HistoryEvent::Positioned { from, to, cause, .. } => Some((*from, *to, *cause)),
        _ => None,
    });
    let wanted = [(None, 0, "reset to earliest"), (Some(3), 0, "seek"), (Some(0), 2, "reset to earliest")];
    assert_eq!(resets.collect::<Vec<_>>(), wanted);
}

#[test]
fn list_offsets_finds_offsets_by_timestamp() {
    let mut harness = Harness::with_topic(6, &[]);
    let producer = harness.producer(ScriptedProducerSpec::default());
    let times = ["a", "b", "c"].map(|value| {
        harness.run(Duration::from_secs(1));
        harness.sent(producer, value).timestamp
    });
    let consumer = harness.consumer(ScriptedConsumerSpec::default());
    let mut list_offsets = |timestamp| {
        let op =
            harness.start_op(consumer, ConsumerOp::ListOffsets { partition: partition(), timestamp }.into());
        match harness.result(consumer, op) {
            Ok(OpValue::Offset(found)) => found.map(|found| (found.offset, found.timestamp)),
            other => panic!("{other:?}"),
        }
    };
    assert_eq!(list_offsets(-2), Some((0, -1)));
    assert_eq!(list_offsets(-1), Some((3, -1)));
    assert_eq!(list_offsets(times[1] - 5), Some((1, times[1])));
    assert_eq!(list_offsets(times[2] + 1), None);
}

#[test]
fn consumer_validates_position_with_new_leader_and_continues() {
    let mut harness = Harness::with_topic(7, &[("min.insync.replicas", "2")]);
    let producer = harness.producer(ScriptedProducerSpec::default());
    harness.sent(producer, "a");
    let consumer = assigned(&mut harness, reset(OffsetReset::None));
    seek(&mut harness, consumer, SeekTo::offset(0));
    assert_eq!(poll(&mut harness, consumer, 1).unwrap(), "a");
    harness.crash(1);
    let op = harness.start_op(consumer, ConsumerOp::Poll { at_least: 1, within: MINUTE }.into());
    harness.sent(producer, "b");
    assert_eq!(harness.result(consumer, op).unwrap().records().unwrap()[0].leader_epoch, 1);
    let unexpected_reset = harness
        .world
        .client_history()
        .entries()
        .find(|entry| matches!(entry.event, HistoryEvent::Positioned { cause, .. } if cause != "seek"));
    assert_eq!(unexpected_reset, None);
}

/// Only broker 1 acknowledges `c` and `d`, and then it crashes. Broker 2, which never had them,
/// becomes leader and appends `x`. Returns the consumer, which has read `a` to `d`.
fn lose_two_records(harness: &mut Harness, policy: OffsetReset) -> ClientId {
    let spec = ScriptedProducerSpec { acks: 1, idempotent: false, ..ScriptedProducerSpec::default() };
    let producer = harness.producer(spec);
    harness.sent(producer, "a");
    harness.sent(producer, "b");
    let consumer = assigned(harness, reset(policy));
    seek(harness, consumer, SeekTo::offset(0));
    assert_eq!(poll(harness, consumer, 2).unwrap(), "ab");
    harness.crash(2);
    harness.crash(3);
    harness.run_until("an ISR of one", |world| world.partition(TOPIC, 0).unwrap().isr.len() == 1);
    harness.sent(producer, "c");
    harness.sent(producer, "d");
    assert_eq!(poll(harness, consumer, 2).unwrap(), "cd");
    harness.crash(1);
    harness.start(2);
    harness.run_until("an unclean leader election", |world| {
        world.partition(TOPIC, 0).is_some_and(|status| status.leader == Some(NodeId(2)))
    });
    harness.sent(producer, "x");
    consumer
}

#[test]
fn log_truncation_resets_consumer_to_divergence_point() {
    let mut harness = Harness::with_topic(8, UNCLEAN);
    let consumer = lose_two_records(&mut harness, OffsetReset::Earliest);
    assert_eq!(poll(&mut harness, consumer, 1).unwrap(), "x");
    let moved = harness.world.client_history().entries().find_map(|entry| match &entry.event {
        HistoryEvent::Positioned { from, to, cause: "the log was truncated", .. } => Some((*from, *to)),
        _ => None,
    });
    assert_eq!(moved, Some((Some(4), 2)));
}

#[test]
fn log_truncation_without_reset_policy_reports_divergent_offset() {
    let mut harness = Harness::with_topic(9, UNCLEAN);
    let consumer = lose_two_records(&mut harness, OffsetReset::None);
    let error = poll(&mut harness, consumer, 1).unwrap_err();
    let divergent = Some((2, 0));
    assert_eq!(error, ClientError::LogTruncation { partition: partition(), offset: 4, divergent });
    seek(&mut harness, consumer, SeekTo::Offset { offset: 2, leader_epoch: Some(0) });
    assert_eq!(poll(&mut harness, consumer, 1).unwrap(), "x");
}

#[test]
fn consumer_can_fetch_from_chosen_follower() {
    let mut harness = Harness::with_topic(10, &[]);
    let producer = harness.producer(ScriptedProducerSpec::default());
    harness.sent(producer, "a");
    let consumer = assigned(&mut harness, reset(OffsetReset::Earliest));
    harness.start_op(consumer, ConsumerOp::FetchFrom(Some(NodeId(3))).into());
    assert_eq!(poll(&mut harness, consumer, 1).unwrap(), "a");
    let from = harness.world.client_history().entries().find_map(|entry| match &entry.event {
        HistoryEvent::Read { from, .. } => Some(*from),
        _ => None,
    });
    assert_eq!(from, Some(NodeId(3)));
}

#[test]
fn consume_counts_records_and_delays_queued_operations() {
    let mut harness = Harness::with_topic(11, &[]);
    let producer = harness.producer(ScriptedProducerSpec::default());
    let consumer = assigned(&mut harness, reset(OffsetReset::Earliest));
    let op = harness.start_op(consumer, ConsumerOp::Consume { within: Duration::from_secs(30) }.into());
    for _ in 0..10 {
        harness.start_op(producer, ClientOp::Send(SendOp::new(TOPIC, 0, ["x", "y"])));
        harness.run(Duration::from_secs(1));
    }
    let queued = harness.start_op(consumer, ConsumerOp::Poll { at_least: 1, within: Duration::ZERO }.into());
    assert_eq!(harness.result(consumer, op), Ok(OpValue::Consumed(20)));
    assert_eq!(
        harness.ended_at(consumer, queued),
        harness.ended_at(consumer, op),
        "the queued operation runs after the first"
    );
}

#[test]
fn consumer_continues_after_broker_crash() {
    let mut harness = Harness::with_topic(12, &[("min.insync.replicas", "2")]);
    let producer = harness.producer(ScriptedProducerSpec::default());
    let consumer = assigned(&mut harness, reset(OffsetReset::Earliest));
    let op = harness.start_op(consumer, ConsumerOp::Poll { at_least: 3, within: MINUTE }.into());
    harness.sent(producer, "a");
    harness.command(Command::Crash(NodeId(1)));
    harness.sent(producer, "b");
    harness.start(1);
    harness.run_until("the full ISR", |world| world.partition(TOPIC, 0).unwrap().isr.len() == 3);
    harness.command(Command::Stop(NodeId(2)));
    harness.sent(producer, "c");
    let offsets: Vec<_> =
        harness.result(consumer, op).unwrap().records().unwrap().iter().map(|record| record.offset).collect();
    assert_eq!(offsets, [0, 1, 2]);
}
