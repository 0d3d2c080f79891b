//! Findings about producers.

use klamm_common::NodeId;
use klamm_diagnosis::FindingKind::{
    NoIdempotence, RecordDuplicated, RecordLost, RecordNotRetried, RecordsReordered, WeakAcks,
};
use klamm_diagnosis::Guarantee;
use klamm_diagnosis::Severity::{Error, Note, Warning};
use klamm_wire::messages::ProduceRequest;
use klamm_wire::{ApiKey, BatchBuilder, ErrorCode};
use klamm_world::fault::{
    CutMode, Link, MessageFilter, NetworkFault, NodeFault, Peer, RequestAction, RequestMatch,
};
use klamm_world::{Command, Fault, WorldSettings};

use crate::harness::{Harness, TOPIC};

/// Stops broker 2 from replicating.
pub(crate) fn hold_replication(cluster: &mut Harness) {
    let on = RequestMatch::api(ApiKey::Fetch).from_node(NodeId(2)).to(NodeId(1));
    cluster.inject(on.then(RequestAction::Hold));
    cluster.advance(1_000);
}

#[test]
fn retry_after_lost_response_is_a_duplicate() {
    let mut cluster = Harness::new();
    let shop = cluster.connect("shop", 1);
    cluster.produce(shop, -1, &["a"]);
    cluster.on_next(ApiKey::Produce, RequestAction::CloseAfter);
    assert!(cluster.produce(shop, -1, &["b"]).is_none());
    let shop = cluster.connect("shop", 1);
    cluster.produce(shop, -1, &["b", "c"]);
    let [finding] = cluster.expect([(RecordDuplicated, Warning)]);
    assert_eq!(finding.message, "shop wrote 1 record twice to orders-0 at offsets 1 and 2");
    assert_eq!(
        (finding.client.as_deref(), finding.topic.as_deref(), finding.partition),
        (Some("shop"), Some(TOPIC), Some(0))
    );
    assert_eq!((finding.offsets, finding.record.as_deref()), (vec![1, 2], Some("value=b")));
    assert_eq!((finding.breaks, finding.fault.unwrap().id), (Some(Guarantee::ExactlyOnce), Some(0)));
    let event = cluster.world.trace().event(klamm_common::EventId(finding.event)).unwrap();
    assert_eq!(event.at.as_millis(), finding.at_ms);
    assert!(matches!(event.kind, klamm_common::TraceKind::Appended { from: 2, .. }), "{event:?}");
}

#[test]
fn fault_belongs_to_the_pipelined_request_at_which_it_fired() {
    let mut cluster = Harness::new();
    let shop = cluster.connect("shop", 1);
    cluster.on_next(ApiKey::Produce, RequestAction::DelayResponse(std::time::Duration::from_secs(1)));
    assert!(cluster.produce(shop, -1, &["a"]).is_none());
    // The broker handles this request in the instant in which it responds to the first one.
    cluster.on_next(ApiKey::Produce, RequestAction::Error(ErrorCode::InvalidRecord));
    assert!(cluster.produce(shop, -1, &["b"]).is_none());
    cluster.advance(2_000);
    cluster.disconnect(shop);
    let [finding] = cluster.expect([(RecordNotRetried, Warning)]);
    assert_eq!((finding.record.as_deref(), finding.fault.unwrap().id), (Some("value=b"), Some(1)));
}

#[test]
fn retry_that_idempotence_deduplicates_is_no_finding() {
    let mut cluster = Harness::new();
    let shop = cluster.connect("shop", 1);
    let (id, epoch) = cluster.init_producer(shop, None);
    cluster.on_next(ApiKey::Produce, RequestAction::CloseAfter);
    for _ in 0..2 {
        let shop = cluster.connect("shop", 1);
        let batch = BatchBuilder::new().producer(id, epoch, 0);
        cluster.produce_batch(shop, ProduceRequest::default().with_acks(-1), batch, &["a"]);
    }
    let analysis = cluster.analyze();
    assert_eq!((analysis.findings, analysis.faults.len()), (vec![], 1));
}

#[test]
fn identical_records_and_retries_of_unwritten_records_are_no_duplicates() {
    let mut cluster = Harness::new();
    let shop = cluster.connect("shop", 1);
    cluster.produce(shop, -1, &["a", "a"]);
    cluster.on_next(ApiKey::Produce, RequestAction::CloseBefore);
    cluster.produce(shop, -1, &["a"]);
    let shop = cluster.connect("shop", 1);
    cluster.produce(shop, -1, &["a"]);
    cluster.produce(shop, -1, &["a"]);
    cluster.expect([]);
}

#[test]
fn records_that_differ_only_in_a_header_are_no_duplicates() {
    let mut cluster = Harness::new();
    cluster.on_next(ApiKey::Produce, RequestAction::CloseAfter);
    for id in ["1", "2"] {
        let (shop, mut batch) = (cluster.connect("shop", 1), BatchBuilder::new());
        batch.push(1_700_000_000_000, None, None, &[("event-id".as_bytes(), Some(id.as_bytes()))]);
        cluster.produce_batch(shop, ProduceRequest::default().with_acks(-1), batch, &[]);
    }
    cluster.expect([]);
}

#[test]
fn record_that_only_the_leader_had_is_lost_in_its_crash() {
    let mut cluster = Harness::new();
    let shop = cluster.connect("shop", 1);
    cluster.produce(shop, 1, &["a"]);
    hold_replication(&mut cluster);
    cluster.produce(shop, 1, &["b"]);
    cluster.expect([]);
    cluster.crash_leader();
    cluster.fill(&["reuses the offset"]);
    let [finding] = cluster.expect([(RecordLost, Error)]);
    assert_eq!(finding.message, "shop lost 1 acknowledged record in orders-0 at offset 1");
    assert_eq!((finding.record.as_deref(), finding.breaks), (Some("value=b"), Some(Guarantee::AtLeastOnce)));
    assert_eq!(finding.fault.unwrap().description, "broker 1 crashed");
}

#[test]
fn unacknowledged_record_that_is_truncated_and_retried_is_no_finding() {
    let mut cluster = Harness::new();
    let shop = cluster.connect("shop", 1);
    cluster.produce(shop, -1, &["a"]);
    hold_replication(&mut cluster);
    assert!(cluster.produce(shop, -1, &["b"]).is_none());
    cluster.crash_leader();
    cluster.expect([(RecordNotRetried, Note)]);
    let shop = cluster.connect("shop", 2);
    cluster.produce(shop, -1, &["b"]);
    cluster.command(Command::Start(NodeId(1)));
    cluster.advance(2_000);
    cluster.expect([]);
}

#[test]
fn record_that_the_broker_drops_is_lost_with_acks_0() {
    let mut cluster = Harness::new();
    let shop = cluster.connect("shop", 1);
    cluster.produce(shop, 0, &["a"]);
    cluster.expect([]);
    cluster.on_next(ApiKey::Produce, RequestAction::CloseBefore);
    cluster.produce(shop, 0, &["b"]);
    let [finding] = cluster.expect([(RecordLost, Error)]);
    assert_eq!((finding.record.as_deref(), finding.fault.unwrap().id), (Some("value=b"), Some(0)));
}

#[test]
fn retry_after_a_later_record_is_reordered() {
    for (order, is_reordered) in [(["b", "a"], true), (["a", "b"], false)] {
        let mut cluster = Harness::new();
        let shop = cluster.connect("shop", 1);
        cluster.on_next(ApiKey::Produce, RequestAction::Error(ErrorCode::NotEnoughReplicas));
        for value in ["a", order[0], order[1]] {
            cluster.produce(shop, -1, &[value]);
        }
        if is_reordered {
            let [finding] = cluster.expect([(RecordsReordered, Warning)]);
            assert_eq!((finding.offsets, finding.record.as_deref()), (vec![1], Some("value=a")));
        } else {
            cluster.expect([]);
        }
    }
}

#[test]
fn rejected_record_is_a_warning_once_the_producer_has_moved_on() {
    let mut cluster = Harness::new();
    let shop = cluster.connect("shop", 1);
    cluster.on_next(ApiKey::Produce, RequestAction::Error(ErrorCode::NotEnoughReplicas));
    cluster.produce(shop, -1, &["a"]);
    cluster.expect([(RecordNotRetried, Note)]);
    cluster.disconnect(shop);
    let [finding] = cluster.expect([(RecordNotRetried, Warning)]);
    assert_eq!(finding.cause.as_deref(), Some("broker 1 responded with NOT_ENOUGH_REPLICAS"));
}

#[test]
fn pending_fetch_of_the_same_client_id_does_not_hide_the_exit_of_a_producer() {
    let mut cluster = Harness::new();
    let [producer, consumer] = [(); 2].map(|()| cluster.connect("rdkafka", 1));
    cluster.on_next(ApiKey::Produce, RequestAction::Error(ErrorCode::NotEnoughReplicas));
    cluster.produce(producer, -1, &["a"]);
    cluster.disconnect(producer);
    cluster.fetch(consumer, 0);
    cluster.expect([(RecordNotRetried, Note)]);
    cluster.wait_for_records(consumer, 0);
    cluster.expect([(RecordNotRetried, Warning)]);
}

#[test]
fn producer_may_still_retry_on_a_connection_with_a_pending_fetch() {
    let mut cluster = Harness::new();
    let [bootstrap, shared] = [(); 2].map(|()| cluster.connect("sarama", 1));
    cluster.fetch(bootstrap, 0);
    cluster.disconnect(bootstrap);
    cluster.on_next(ApiKey::Produce, RequestAction::Error(ErrorCode::NotEnoughReplicas));
    cluster.produce(shared, -1, &["a"]);
    cluster.wait_for_records(shared, 0);
    cluster.expect([(RecordNotRetried, Note)]);
}

#[test]
fn retry_of_a_rejected_record_can_differ_only_in_tracing_headers() {
    for header in ["event-id", "traceparent"] {
        let mut cluster = Harness::new();
        let shop = cluster.connect("shop", 1);
        cluster.on_next(ApiKey::Produce, RequestAction::Error(ErrorCode::NotEnoughReplicas));
        for id in ["1", "2"] {
            let mut batch = BatchBuilder::new();
            batch.push(1_700_000_000_000, None, None, &[(header.as_bytes(), Some(id.as_bytes()))]);
            cluster.produce_batch(shop, ProduceRequest::default().with_acks(-1), batch, &[]);
        }
        cluster.disconnect(shop);
        if header == "traceparent" {
            cluster.expect([]);
        } else {
            cluster.expect([(RecordNotRetried, Warning)]);
        }
    }
}

#[test]
fn record_that_the_broker_calls_invalid_must_be_handled_instead_of_retried() {
    let mut cluster = Harness::new();
    let shop = cluster.connect("shop", 1);
    cluster.on_next(ApiKey::Produce, RequestAction::Error(ErrorCode::InvalidRecord));
    cluster.produce(shop, -1, &["a"]);
    cluster.disconnect(shop);
    let [finding] = cluster.expect([(RecordNotRetried, Warning)]);
    assert_eq!(finding.fix, "wait for the result of every send, and handle a record that the broker rejects");
}

#[test]
fn invalid_record_is_a_note() {
    let mut cluster = Harness::new();
    let shop = cluster.connect("shop", 1);
    cluster.produce(shop, -1, &[&"x".repeat(1_100_000)]);
    cluster.disconnect(shop);
    let [finding] = cluster.expect([(RecordNotRetried, Note)]);
    assert_eq!(
        (finding.cause.as_deref(), finding.breaks),
        (Some("broker 1 responded with MESSAGE_TOO_LARGE"), None)
    );
}

#[test]
fn weak_settings_are_one_note_per_client() {
    let mut cluster = Harness::new();
    for (name, acks) in [("fast", 1), ("fast", 1), ("safe", -1), ("klamm", -1)] {
        let client = cluster.connect(name, 1);
        cluster.produce(client, acks, &["a"]);
    }
    let analysis = cluster.analyze();
    let notes: Vec<_> = analysis
        .findings
        .iter()
        .map(|finding| (finding.kind, finding.severity, finding.client.as_deref().unwrap()))
        .collect();
    assert_eq!(
        notes,
        [(WeakAcks, Note, "fast"), (NoIdempotence, Note, "fast"), (NoIdempotence, Note, "safe")]
    );
    assert_eq!((analysis.summary(), analysis.violations(&[])), (String::new(), None));
}

#[test]
fn first_batch_of_an_idempotent_producer_can_be_overtaken() {
    let mut cluster = Harness::new();
    let shop = cluster.connect("shop", 1);
    let (id, epoch) = cluster.init_producer(shop, None);
    cluster.on_next(ApiKey::Produce, RequestAction::Error(ErrorCode::NotEnoughReplicas));
    for (sequence, value) in [(0, "a"), (1, "b")] {
        let batch = BatchBuilder::new().producer(id, epoch, sequence);
        cluster.produce_batch(shop, ProduceRequest::default().with_acks(-1), batch, &[value]);
    }
    let [finding] = cluster.expect([(RecordNotRetried, Warning)]);
    assert_eq!(finding.record.as_deref(), Some("value=a"));
    assert!(finding.fix.starts_with("set max.in.flight.requests.per.connection=1"), "{finding}");
}

#[test]
fn lost_record_names_the_pause_or_the_network_fault_that_caused_the_election() {
    let [leader, follower, controller] = [1, 2, WorldSettings::FIRST_CONTROLLER].map(NodeId);
    let groups = vec![vec![Peer::Node(leader)], vec![Peer::Node(follower), Peer::Node(controller)]];
    let link = Link { from: Peer::Node(leader), to: Peer::Node(controller), both_ways: false };
    for fault in [
        Fault::Node { node: leader, fault: NodeFault::Pause },
        NetworkFault::Partition { groups, fate: CutMode::Held }.into(),
        NetworkFault::Cut { link, messages: MessageFilter::All, fate: CutMode::Held }.into(),
    ] {
        let mut cluster = Harness::new();
        cluster.inject(
            RequestMatch::api(ApiKey::Fetch).from_node(follower).to(leader).then(RequestAction::Hold),
        );
        cluster.advance(1_000);
        let shop = cluster.connect("shop", 1);
        cluster.produce(shop, 1, &["a"]);
        cluster.inject(fault);
        cluster.advance(11_000);
        let [finding] = cluster.expect([(RecordLost, Error)]);
        assert_eq!(finding.fault.as_ref().and_then(|fault| fault.id), Some(1), "{finding}");
    }
}

#[test]
fn delayed_request_that_is_written_after_its_retry_is_a_duplicate() {
    let mut cluster = Harness::new();
    let first = cluster.connect("shop", 1);
    cluster.on_next(ApiKey::Produce, RequestAction::Delay(std::time::Duration::from_secs(2)));
    assert!(cluster.produce(first, -1, &["a"]).is_none());
    let second = cluster.connect("shop", 1);
    cluster.produce(second, -1, &["a"]);
    cluster.disconnect(first);
    cluster.advance(3_000);
    let [finding] = cluster.expect([(RecordDuplicated, Warning)]);
    assert_eq!(finding.offsets, [0, 1]);
}
