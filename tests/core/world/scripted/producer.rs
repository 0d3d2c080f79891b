//! Tests of the scripted producer: the requests that it sends and the results that it returns.

use std::time::Duration;

use klamm_common::NodeId;
use klamm_wire::{ApiKey, ErrorCode};
use klamm_world::fault::{Link, NetworkFault, NodeFault, Peer, RequestAction, RequestMatch};
use klamm_world::scripted::{
    ClientError, ClientOp, ClientSettings, HistoryEvent, NewRecord, ScriptedProducerSpec, SendOp,
};
use klamm_world::{ClientId, Command, Fault};

use super::{CONTROLLER, Harness, TOPIC};

const MIN_ISR_2: &[(&str, &str)] = &[("min.insync.replicas", "2"), ("replica.lag.time.max.ms", "1000")];

fn plain(acks: i16, retries: u32) -> ScriptedProducerSpec {
    ScriptedProducerSpec { acks, idempotent: false, retries, ..ScriptedProducerSpec::default() }
}

fn attempts(harness: &Harness, client: ClientId) -> Vec<(NodeId, u32)> {
    let entries = harness.world.client_history().entries().filter(|entry| entry.client == client);
    entries
        .filter_map(|entry| match &entry.event {
            HistoryEvent::Sent { to, attempt, .. } => Some((*to, *attempt)),
            _ => None,
        })
        .collect()
}

#[test]
fn batch_is_acknowledged_with_offset_and_timestamp() {
    let mut harness = Harness::with_topic(1, &[]);
    let producer = harness.producer(ScriptedProducerSpec::default());
    let first = harness.sent(producer, "a");
    assert_eq!((first.base_offset, first.attempts), (Some(0), 1));
    let record = NewRecord { timestamp: Some(1_700_000_000_007), ..NewRecord::keyed("k", "b") };
    let send = SendOp { records: vec![record; 3], ..SendOp::new(TOPIC, 0, ["x"]) };
    let op = harness.start_op(producer, ClientOp::Send(send));
    let second = harness.result(producer, op).unwrap();
    let second = second.produced().unwrap();
    assert_eq!((second.base_offset, second.timestamp), (Some(1), 1_700_000_000_007));
    assert_eq!(harness.sent(producer, "c").base_offset, Some(4));
    assert_eq!(harness.partition().high_watermark(), Some(5));
}

#[test]
fn send_completes_according_to_acks() {
    let mut harness = Harness::with_topic(2, &[]);
    let clients = [0, 1, -1].map(|acks| harness.producer(plain(acks, 0)));
    for client in clients {
        harness.sent(client, "warm the connection up");
    }
    let sent_at = harness.world.now();
    let took = clients.map(|client| {
        let op = harness.send(client, "x");
        let produced = harness.result(client, op).unwrap().produced().unwrap().clone();
        (produced.base_offset.is_some(), harness.ended_at(client, op).since(sent_at).as_millis())
    });
    // One millisecond in each direction, plus the followers' fetches for `acks=all`.
    assert_eq!(took[0], (false, 0));
    assert_eq!(took[1], (true, 2));
    assert!(took[2].0 && took[2].1 > took[1].1, "{took:?}");
}

#[test]
fn under_min_isr_fails_send_without_retries() {
    let mut harness = Harness::with_topic(3, MIN_ISR_2);
    let (strict, lax) = (harness.producer(plain(-1, 0)), harness.producer(plain(1, 0)));
    harness.sent(strict, "a");
    harness.crash(2);
    harness.crash(3);
    harness.run_until("an ISR of one", |world| world.partition(TOPIC, 0).unwrap().isr.len() == 1);
    assert_eq!(harness.send_error(strict, "b"), "NOT_ENOUGH_REPLICAS");
    assert_eq!(harness.sent(lax, "c").base_offset, Some(1));
}

#[test]
fn retries_succeed_once_isr_expands() {
    let mut harness = Harness::with_topic(4, MIN_ISR_2);
    let producer = harness.producer(ScriptedProducerSpec::default());
    harness.sent(producer, "a");
    harness.crash(2);
    harness.crash(3);
    harness.run_until("an ISR of one", |world| world.partition(TOPIC, 0).unwrap().isr.len() == 1);
    let op = harness.send(producer, "b");
    harness.run(Duration::from_secs(20));
    assert!(harness.world.client_op(producer, op).unwrap().ended.is_none());
    // The backoff doubles up to one second (100, 200, 400, 800, 1000 ms), with 20% jitter.
    let sends = attempts(&harness, producer).len();
    assert!((20..30).contains(&sends), "{sends} attempts");
    harness.start(2);
    let produced = harness.result(producer, op).unwrap();
    assert_eq!(produced.produced().unwrap().base_offset, Some(1));
}

#[test]
fn send_fails_after_delivery_timeout() {
    let mut harness = Harness::with_topic(5, MIN_ISR_2);
    let producer = harness.producer(ScriptedProducerSpec::default());
    harness.sent(producer, "a");
    harness.crash(2);
    harness.crash(3);
    harness.run_until("an ISR of one", |world| world.partition(TOPIC, 0).unwrap().isr.len() == 1);
    let op = harness.send(producer, "b");
    let sent_at = harness.world.now();
    assert_eq!(harness.result(producer, op).unwrap_err(), ClientError::DeliveryTimedOut);
    assert_eq!(harness.ended_at(producer, op).since(sent_at), Duration::from_secs(120));
    // The batch had a sequence number and may be in the log as far as the producer knows, so the
    // next batch uses a new epoch.
    harness.start(2);
    harness.start(3);
    harness.run(Duration::from_secs(5));
    assert_eq!(harness.sent(producer, "c").base_offset, Some(1));
    let epochs: Vec<_> = harness
        .world
        .client_history()
        .entries()
        .filter_map(|entry| match entry.event {
            HistoryEvent::Sent { producer: Some((_, epoch, sequence)), .. } => Some((epoch, sequence)),
            _ => None,
        })
        .collect();
    assert_eq!((epochs[0], epochs[1], epochs[epochs.len() - 1]), ((0, 0), (0, 1), (1, 0)), "{epochs:?}");
}

#[test]
fn producer_finds_new_leader_after_crash() {
    let mut harness = Harness::with_topic(6, MIN_ISR_2);
    let producer = harness.producer(ScriptedProducerSpec::default());
    harness.sent(producer, "a");
    harness.crash(1);
    let produced = harness.sent(producer, "b");
    assert_eq!(produced.base_offset, Some(1));
    let to: Vec<_> = attempts(&harness, producer).into_iter().map(|(to, _)| to).collect();
    assert_eq!(to[0], NodeId(1));
    assert_eq!(to.last(), Some(&NodeId(2)), "the next replica is the new leader");
}

#[test]
fn disconnect_fails_send_without_retries() {
    let mut harness = Harness::with_topic(7, &[]);
    let producer = harness.producer(plain(-1, 0));
    harness.sent(producer, "a");
    let op = harness.send(producer, "b");
    // The request or its response is in transit.
    harness.crash(1);
    assert_eq!(harness.result(producer, op).unwrap_err(), ClientError::Disconnected);
    let doubt = harness.world.client_history().entries().any(|entry| {
        entry.op == Some(op) && matches!(entry.event, HistoryEvent::SendFailed { maybe_appended: true, .. })
    });
    assert!(doubt, "the outcome of the write is unknown");
}

#[test]
fn send_times_out_when_broker_does_not_respond() {
    let mut harness = Harness::with_topic(8, &[]);
    let client = ClientSettings { request_timeout: Duration::from_secs(5), ..ClientSettings::named("p") };
    let producer = harness.producer(ScriptedProducerSpec { client, ..plain(-1, 0) });
    harness.sent(producer, "a");
    let node = harness.world.client_node(producer).unwrap();
    let link = klamm_world::LinkSettings { latency: Duration::from_secs(3600), jitter: Duration::ZERO };
    harness.command(Command::SetLink { from: NodeId(1), to: node, link });
    let sent_at = harness.world.now();
    let op = harness.send(producer, "b");
    assert_eq!(harness.result(producer, op).unwrap_err(), ClientError::RequestTimedOut);
    assert_eq!(harness.ended_at(producer, op).since(sent_at), Duration::from_secs(5));
    assert_eq!(harness.partition().log_end(), Some(2), "the record was written despite the timeout");
}

#[test]
fn send_to_unknown_topic_times_out() {
    let mut harness = Harness::new(9, &[("auto.create.topics.enable", "false")]);
    let producer = harness.producer(ScriptedProducerSpec::default());
    let op = harness.send(producer, "a");
    let sent_at = harness.world.now();
    assert_eq!(harness.result(producer, op).unwrap_err(), ClientError::MetadataTimedOut);
    assert_eq!(harness.ended_at(producer, op).since(sent_at), Duration::from_secs(60));
    let bad =
        harness.start_op(producer, ClientOp::Send(SendOp::new("no topic can be called this", 0, ["a"])));
    let error = harness.result(producer, bad).unwrap_err();
    assert_eq!(error, ClientError::Broker(ErrorCode::InvalidTopicException));
}

#[test]
fn producer_with_frozen_metadata_does_not_find_new_leader() {
    let mut harness = Harness::with_topic(10, MIN_ISR_2);
    let (stale, fresh) = (harness.producer(plain(-1, 0)), harness.producer(ScriptedProducerSpec::default()));
    harness.sent(stale, "a");
    harness.sent(fresh, "b");
    let freeze = harness.start_op(stale, ClientOp::FreezeMetadata(true));
    harness.result(stale, freeze).unwrap();
    harness.command(Command::Stop(NodeId(1)));
    harness.run_until("broker 1 to be down", |world| !world.is_up(NodeId(1)));
    harness.start(1);
    harness.run_until("broker 1 to follow", |world| world.partition(TOPIC, 0).unwrap().isr.len() == 3);
    assert_eq!(harness.send_error(stale, "c"), "NOT_LEADER_OR_FOLLOWER");
    assert_eq!(
        harness.send_error(stale, "d"),
        "NOT_LEADER_OR_FOLLOWER",
        "the producer never refreshes its metadata"
    );
    assert_eq!(harness.sent(fresh, "e").base_offset, Some(2));
}

#[test]
fn batch_is_sent_to_explicitly_chosen_broker() {
    let mut harness = Harness::with_topic(11, &[]);
    let producer = harness.producer(plain(-1, 0));
    let op = harness.start_op(producer, ClientOp::Send(SendOp::new(TOPIC, 0, ["a"]).to(NodeId(3))));
    assert_eq!(harness.result(producer, op).unwrap_err().name(), "NOT_LEADER_OR_FOLLOWER");
    assert_eq!(attempts(&harness, producer), [(NodeId(3), 1)]);
}

#[test]
fn five_in_flight_batches_stay_ordered_across_crash() {
    let mut harness = Harness::with_topic(12, MIN_ISR_2);
    let producer = harness.producer(ScriptedProducerSpec::default());
    harness.sent(producer, "first");
    let ops: Vec<_> = (0..20).map(|_| harness.send(producer, "x")).collect();
    harness.run(Duration::from_micros(1_500));
    harness.crash(1);
    let offsets: Vec<_> = ops
        .iter()
        .map(|op| harness.result(producer, *op).unwrap().produced().unwrap().base_offset.unwrap())
        .collect();
    assert_eq!(offsets, (1..=20).collect::<Vec<_>>());
    let flush = harness.start_op(producer, ClientOp::Flush);
    assert!(
        harness.world.client_op(producer, flush).unwrap().ended.is_some(),
        "there is nothing to wait for"
    );
}

#[test]
fn flush_completes_after_all_earlier_sends() {
    let mut harness = Harness::with_topic(13, &[]);
    let producer = harness.producer(ScriptedProducerSpec::default());
    let sends = [harness.send(producer, "a"), harness.send(producer, "b")];
    let flush = harness.start_op(producer, ClientOp::Flush);
    harness.result(producer, flush).unwrap();
    for send in sends {
        assert!(harness.world.client_op(producer, send).unwrap().ended.is_some());
    }
}

#[test]
fn invalid_configuration_and_unsupported_operations_are_rejected() {
    let mut harness = Harness::with_topic(14, &[]);
    let invalid = ScriptedProducerSpec { acks: 1, ..ScriptedProducerSpec::default() };
    let producer = harness.producer(invalid);
    let op = harness.send(producer, "a");
    let error = harness.result(producer, op).unwrap_err();
    assert_eq!(error, ClientError::Unsupported("enable.idempotence requires acks=all".to_owned()));
    let op = harness.start_op(harness.admin, ClientOp::Flush);
    assert_eq!(harness.result(harness.admin, op).unwrap_err().name(), "UNSUPPORTED");
    harness.command(Command::StopClient(producer));
    let op = harness.send(producer, "b");
    assert_eq!(harness.result(producer, op).unwrap_err(), ClientError::Stopped);
}

#[test]
fn only_recently_stopped_clients_are_kept() {
    let mut harness = Harness::with_topic(14, &[]);
    let running = harness.producer(ScriptedProducerSpec::default());
    let mut sends = Vec::new();
    for _ in 0..33 {
        let producer = harness.producer(ScriptedProducerSpec::default());
        let op = harness.send(producer, "a");
        harness.result(producer, op).unwrap();
        harness.command(Command::StopClient(producer));
        sends.push((producer, op));
    }
    assert!(harness.world.client_op(sends[0].0, sends[0].1).is_none());
    assert!(harness.world.client_op(sends[1].0, sends[1].1).is_some());
    assert_eq!(harness.sent(running, "b").base_offset, Some(33));
}

#[test]
fn produce_succeeds_while_controller_is_down() {
    let mut harness = Harness::with_topic(15, &[]);
    let producer = harness.producer(ScriptedProducerSpec::default());
    harness.sent(producer, "a");
    harness.command(Command::Crash(CONTROLLER));
    assert_eq!(harness.sent(producer, "b").base_offset, Some(1));
}

/// Returns the producer epoch and base sequence of each sent batch, in order.
fn epochs_and_sequences(harness: &Harness) -> Vec<(i16, i32)> {
    let entries = harness.world.client_history().entries();
    entries
        .filter_map(|entry| match entry.event {
            HistoryEvent::Sent { producer: Some((_, epoch, sequence)), .. } => Some((epoch, sequence)),
            _ => None,
        })
        .collect()
}

#[test]
fn each_out_of_order_sequence_error_bumps_epoch() {
    let mut harness = Harness::with_topic(17, &[]);
    let producer = harness.producer(ScriptedProducerSpec::default());
    harness.sent(producer, "a");
    let gap = RequestAction::Error(ErrorCode::OutOfOrderSequenceNumber);
    harness.inject(RequestMatch::api(ApiKey::Produce).first(2).then(gap));
    assert_eq!(harness.sent(producer, "b").attempts, 3);
    assert_eq!(epochs_and_sequences(&harness), [(0, 0), (0, 1), (1, 0), (2, 0)]);
}

#[test]
fn unknown_producer_id_resets_sequence() {
    let mut harness = Harness::with_topic(18, &[]);
    let producer = harness.producer(ScriptedProducerSpec { retries: 1, ..ScriptedProducerSpec::default() });
    harness.sent(producer, "a");
    let forgotten = RequestAction::Error(ErrorCode::UnknownProducerId);
    harness.inject(RequestMatch::api(ApiKey::Produce).first(2).then(forgotten));
    assert_eq!(harness.send_error(producer, "b"), "UNKNOWN_PRODUCER_ID");
    harness.sent(producer, "c");
    let epochs_and_sequences = epochs_and_sequences(&harness);
    assert_eq!(
        epochs_and_sequences.last().map(|(_, sequence)| *sequence),
        Some(0),
        "{epochs_and_sequences:?}"
    );
}

/// Returns the time needed to send a record to leader 1, while the other two brokers are paused or
/// unreachable.
fn time_to_send(seed: u64, request_timeout: u64, faults: [Fault; 2]) -> Duration {
    let mut harness = Harness::with_topic(seed, &[]);
    for fault in faults {
        harness.inject(fault);
    }
    let client = ClientSettings {
        request_timeout: Duration::from_secs(request_timeout),
        ..ClientSettings::named("p")
    };
    let producer = harness.producer(ScriptedProducerSpec { client, ..plain(1, 0) });
    let sent_at = harness.world.now();
    let op = harness.send(producer, "a");
    harness.result(producer, op).unwrap();
    harness.ended_at(producer, op).since(sent_at)
}

#[test]
fn paused_broker_is_abandoned_after_request_timeout() {
    // The first broker to be contacted is random, so some runs try one or both of the paused ones.
    let paused = [2, 3].map(|node| Fault::Node { node: NodeId(node), fault: NodeFault::Pause });
    for (timeout, most) in [(2, 5), (20, 41)] {
        let took: Vec<_> = (0..8).map(|seed| time_to_send(seed, timeout, paused.clone()).as_secs()).collect();
        assert!(took.iter().any(|took| *took >= timeout), "{took:?}");
        assert!(took.iter().all(|took| *took <= most && (*took == 0 || *took >= timeout)), "{took:?}");
    }
}

#[test]
fn unreachable_broker_is_abandoned_after_ten_seconds() {
    let cut = [2, 3].map(|node| Fault::from(NetworkFault::cut(Link::between(Peer::Clients, NodeId(node)))));
    for timeout in [2, 30] {
        let took: Vec<_> = (0..8).map(|seed| time_to_send(seed, timeout, cut.clone()).as_secs()).collect();
        assert!(took.iter().any(|took| *took >= 10), "{took:?}");
        assert!(took.iter().all(|took| *took <= 21 && (*took == 0 || *took >= 10)), "{took:?}");
    }
}

#[test]
fn batches_do_not_expire_while_waiting_for_producer_id() {
    let mut harness = Harness::with_topic(19, &[]);
    let delivery_timeout = Duration::from_secs(30);
    let producer =
        harness.producer(ScriptedProducerSpec { delivery_timeout, ..ScriptedProducerSpec::default() });
    let busy = RequestAction::Error(ErrorCode::CoordinatorLoadInProgress);
    let fault = harness.inject(RequestMatch::api(ApiKey::InitProducerId).then(busy));
    let op = harness.send(producer, "a");
    harness.run(Duration::from_secs(60));
    assert!(harness.world.client_op(producer, op).unwrap().ended.is_none());
    harness.heal(fault);
    assert_eq!(harness.result(producer, op).unwrap_err(), ClientError::DeliveryTimedOut);
}

#[test]
fn client_events_appear_in_trace() {
    let mut harness = Harness::with_topic(16, &[]);
    let producer = harness.producer(plain(-1, 0));
    harness.sent(producer, "a");
    harness.command(Command::Crash(NodeId(1)));
    let op = harness.send(producer, "b");
    harness.result(producer, op).ok();
    let trace_text = harness.trace_text();
    for expected in
        ["producer sends 1 records of t-0 to 1, attempt 1", "producer has 1 records of t-0 acknowledged at 0"]
    {
        assert!(trace_text.contains(expected), "{trace_text}");
    }
}
