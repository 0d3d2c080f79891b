//! Findings about transactions.

use klamm_diagnosis::FindingKind::{
    AbortedRecordsRead, ProducerFenced, ProducerStopped, TransactionLeftOpen,
};
use klamm_diagnosis::Severity::{Note, Warning};
use klamm_wire::messages::add_partitions_to_txn_request::AddPartitionsToTxnTopic;
use klamm_wire::messages::{
    AddOffsetsToTxnRequest, AddPartitionsToTxnRequest, ApiVersionsRequest, EndTxnRequest, GroupId,
    ProduceRequest, ProducerId, TransactionalId,
};
use klamm_wire::{BatchBuilder, Request};
use klamm_world::Fault;

use crate::harness::{Client, Harness, TOPIC, body, topic};

/// A producer with an open transaction that has one record.
struct Transaction {
    coordinator: Client,
    producer_id: i64,
    epoch: i16,
}

fn id() -> TransactionalId {
    TransactionalId("payments".into())
}

fn begin(cluster: &mut Harness, value: &str) -> Transaction {
    let coordinator = cluster.connect("shop", 3);
    let (producer_id, epoch) = cluster.init_producer(coordinator, Some("payments"));
    let request = AddPartitionsToTxnRequest::default()
        .with_v3_and_below_transactional_id(id())
        .with_v3_and_below_producer_id(ProducerId(producer_id))
        .with_v3_and_below_producer_epoch(epoch)
        .with_v3_and_below_topics(vec![
            AddPartitionsToTxnTopic::default().with_name(topic()).with_partitions(vec![0]),
        ]);
    let leader = cluster.connect("shop", 1);
    cluster.call(coordinator, 3, Request::AddPartitionsToTxn(request));
    let request = ProduceRequest::default().with_acks(-1).with_transactional_id(Some(id()));
    let batch = BatchBuilder::new().producer(producer_id, epoch, 0).transactional();
    let response = body!(Produce, cluster.produce_batch(leader, request, batch, &[value]));
    assert_eq!(response.responses[0].partition_responses[0].error_code, 0);
    cluster.disconnect(leader);
    Transaction { coordinator, producer_id, epoch }
}

fn end(cluster: &mut Harness, transaction: &Transaction, committed: bool) {
    let request = EndTxnRequest::default()
        .with_transactional_id(id())
        .with_producer_id(ProducerId(transaction.producer_id))
        .with_producer_epoch(transaction.epoch)
        .with_committed(committed);
    cluster.call(transaction.coordinator, 3, Request::EndTxn(request));
}

#[test]
fn open_transaction_is_a_warning_once_its_producer_has_exited() {
    let mut cluster = Harness::new();
    let transaction = begin(&mut cluster, "a");
    cluster.expect([(TransactionLeftOpen, Note)]);
    cluster.disconnect(transaction.coordinator);
    let [finding] = cluster.expect([(TransactionLeftOpen, Warning)]);
    assert_eq!(finding.transactional_id.as_deref(), Some("payments"));
    let successor = begin(&mut cluster, "a");
    end(&mut cluster, &successor, true);
    cluster.expect([]);
}

#[test]
fn producer_is_fenced_after_a_timeout_until_it_initializes_again() {
    let mut cluster = Harness::new();
    let transaction = begin(&mut cluster, "a");
    cluster.advance(20_000);
    end(&mut cluster, &transaction, true);
    let [_, fenced] = cluster.expect([(TransactionLeftOpen, Warning), (ProducerFenced, Warning)]);
    assert_eq!(fenced.cause.as_deref(), Some("its transaction timed out"));
    cluster.init_producer(transaction.coordinator, Some("payments"));
    cluster.expect([(TransactionLeftOpen, Warning)]);
}

#[test]
fn fencing_by_a_successor_is_a_note() {
    let mut cluster = Harness::new();
    let zombie = begin(&mut cluster, "a");
    let successor = begin(&mut cluster, "a");
    end(&mut cluster, &successor, true);
    end(&mut cluster, &zombie, true);
    cluster.expect([(ProducerFenced, Note)]);
}

#[test]
fn fenced_producer_is_reported_although_its_successor_commits_later() {
    let mut cluster = Harness::new();
    let zombie = begin(&mut cluster, "a");
    let successor = begin(&mut cluster, "a");
    end(&mut cluster, &zombie, true);
    end(&mut cluster, &successor, true);
    cluster.expect([(ProducerFenced, Note)]);
    let explanation = cluster.analyze().explanation();
    assert!(explanation.contains("guess[producer-fenced]"), "{explanation}");
}

#[test]
fn aborted_record_is_a_warning_once_the_group_commits_past_it() {
    let mut cluster = Harness::new();
    let transaction = begin(&mut cluster, "a");
    let member = cluster.join("billing-1", "billing");
    cluster.resume(&member, 0);
    end(&mut cluster, &transaction, false);
    cluster.expect([(AbortedRecordsRead, Note)]);
    cluster.commit(&member, 1);
    let [finding] = cluster.expect([(AbortedRecordsRead, Warning)]);
    assert_eq!((finding.offsets, finding.record.as_deref()), (vec![0], Some("value=a")));
}

#[test]
fn read_committed_consumer_and_committed_records_are_no_findings() {
    let mut cluster = Harness::new();
    for committed in [false, true] {
        let transaction = begin(&mut cluster, "a");
        end(&mut cluster, &transaction, committed);
    }
    let (committed, uncommitted) = (cluster.connect("billing-1", 1), cluster.connect("audit", 1));
    cluster.fetch_with(committed, 0, 1);
    cluster.fetch_with(uncommitted, 2, 0);
    cluster.expect([]);
}

#[test]
fn librdkafka_that_never_sends_its_offsets_is_suspected_even_after_a_further_write() {
    for adds_offsets in [true, false] {
        let mut cluster = Harness::new();
        let leader = cluster.connect("shop", 1);
        let versions = ApiVersionsRequest::default()
            .with_client_software_name("librdkafka".into())
            .with_client_software_version("2.16.2".into());
        cluster.call(leader, 3, Request::ApiVersions(versions));
        let Transaction { coordinator, producer_id, epoch } = begin(&mut cluster, "a");
        if adds_offsets {
            let request = AddOffsetsToTxnRequest::default()
                .with_transactional_id(id())
                .with_producer_id(ProducerId(producer_id))
                .with_producer_epoch(epoch)
                .with_group_id(GroupId("billing".into()));
            cluster.call(coordinator, 3, Request::AddOffsetsToTxn(request));
        }
        cluster.inject(Fault::not_enough_replicas(TOPIC));
        let request = ProduceRequest::default().with_acks(-1).with_transactional_id(Some(id()));
        let batch = BatchBuilder::new().producer(producer_id, epoch, 1).transactional();
        cluster.produce_batch(leader, request, batch, &["b"]);
        cluster.advance(20_000);
        let analysis = cluster.analyze();
        let stopped = analysis.diagnoses.iter().find(|diagnosis| diagnosis.kind == ProducerStopped).unwrap();
        let names_call = stopped.cause.as_ref().unwrap().contains("send_offsets_to_transaction");
        assert_eq!(names_call, adds_offsets, "{analysis}");
    }
}
