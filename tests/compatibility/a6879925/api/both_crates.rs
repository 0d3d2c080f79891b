//! The API that the two crates have in common. This module is compiled once for each.

use std::fmt::{Debug, Display};
use std::path::PathBuf;

use super::tested::fault::{FaultHandle, Faults, Node, RequestRule};
use super::tested::state::{GroupStatus, LogRecord, PartitionStatus, World};
use super::tested::{
    ApiKey, BrokerId, Builder, Cluster, Error, ErrorCode, NodeId, ProducerRecord, RecordMetadata, TestError,
    TestResult, blocking,
};
use crate::api::{any, implements, into};

/// Stands in for an argument that only implements `AsRef<[u8]>`.
fn bytes() -> impl AsRef<[u8]> {
    any::<Vec<u8>>()
}

fn pin_builder() {
    let _: Builder = any::<Builder>().records(any::<&str>(), into::<PathBuf>());
}

const fn pin_const_functions(
    builder: Builder,
    record: ProducerRecord,
) -> (Builder, ProducerRecord, RecordMetadata) {
    (builder.seed(1_u64), record.partition(0_i32), RecordMetadata::new(0_i32, 0_i64))
}

async fn pin_cluster(cluster: &Cluster, name: &str) {
    let _: u64 = cluster.seed();
    let _: Node<'_> = cluster.node(into::<BrokerId>());
    let _: Result<RecordMetadata, Error> = cluster.produce(name, into::<ProducerRecord>()).await;
    let _: &dyn Send = &cluster.produce(name, "book");
    let _: Result<RecordMetadata, Error> =
        any::<&blocking::Cluster>().produce(name, into::<ProducerRecord>());
    let _: Result<Vec<LogRecord>, Error> = cluster.committed_records(name, any::<i32>());
    let _: Result<GroupStatus, Error> = cluster.group(name);
    let _: Result<NodeId, Error> = cluster.group_coordinator(name);
    let _: Result<NodeId, Error> = cluster.transaction_coordinator(name);
}

fn pin_faults(cluster: &Cluster, name: &str, isr: &[impl Into<BrokerId> + Copy]) {
    let _: Result<FaultHandle<'_>, Error> = cluster.remove_leader(name, any::<i32>());
    let _: Result<FaultHandle<'_>, Error> = cluster.stale_metadata(into::<BrokerId>());
    let _: Result<FaultHandle<'_>, Error> =
        cluster.limit_api_version(into::<BrokerId>(), any::<ApiKey>(), any::<i16>());
    let _: Result<(), Error> = any::<Faults<'_>>().set_isr(name, any::<i32>(), isr);
    let _: RequestRule<'static> = any::<RequestRule<'static>>().group(name);
}

fn pin_state(name: &str) {
    let _: bool = any::<&World>().is_up(into::<NodeId>());
    let _: Option<GroupStatus> = any::<&World>().group(name);
    let _: Option<i64> = any::<&GroupStatus>().committed(name, any::<i32>());
    let _: Option<&str> = any::<&LogRecord>().key_str();
    let _: Option<&str> = any::<&LogRecord>().value_str();
}

fn pin_node_id() {
    implements!(NodeId: From<i32> + PartialEq<i32>);
    let _ = i32::from(any::<NodeId>());
}

fn pin_broker_id() {
    implements!(BrokerId: for<'a> From<&'a NodeId> + From<Option<NodeId>>);
}

fn pin_producer_record(record: ProducerRecord) {
    implements!(ProducerRecord: Debug + Clone + Default + Eq + Send + Sync + Unpin);
    let _: Option<Vec<u8>> = record.key;
    let _: Option<Vec<u8>> = record.value;
    let _: Vec<(String, Vec<u8>)> = record.headers;
    let _: Option<i32> = record.partition;
    let _: ProducerRecord = ProducerRecord::new(bytes()).key(bytes()).header(into::<String>(), bytes());
    let _: ProducerRecord = ProducerRecord::tombstone(bytes());
    let _: ProducerRecord = ProducerRecord::from(bytes());
}

fn pin_record_metadata(metadata: RecordMetadata) {
    implements!(RecordMetadata: Debug + Copy + Eq + Send + Sync + Unpin);
    let _: i32 = metadata.partition;
    let _: i64 = metadata.offset;
}

fn pin_test_result() -> TestResult {
    implements!(TestError: Debug + Display + Send + Sync + Unpin + 'static);
    let _: Result<u8, TestError> = any::<TestResult<u8>>();
    let _ = TestError::from(into::<Box<dyn std::error::Error>>());
    any::<Result<(), Error>>()?;
    any::<Option<()>>().ok_or("no record")?;
    Ok(())
}

/// Passes untyped literals to generic parameters. Another `From` implementation can break that.
fn pin_literal_inference(cluster: &blocking::Cluster, world: &World, status: &PartitionStatus) {
    let _ = cluster.node(1);
    let _ = cluster.node(None);
    let _ = cluster.stale_metadata(1);
    let _ = cluster.limit_api_version(1, ApiKey::Produce, 7);
    let _ = cluster.faults().set_isr("orders", 0, &[1, 2]);
    let _ = cluster.faults().set_isr("orders", 0, &status.isr);
    let _ = cluster.produce("orders", [0, 255]);
    let _ = cluster.produce("orders", vec![]);
    let _ = ProducerRecord::new([]).key(b"key").header("version", [1]);
    let _ = world.is_up(1);
    let _: NodeId = 1.into();
}

/// Passes arguments whose type only the parameter determines, as in `id.into()` or `text.parse()`.
/// A parameter that becomes generic breaks that.
fn pin_argument_inference(cluster: &blocking::Cluster, world: &World) {
    let _ =
        any::<Builder>().seed(any()).brokers(any()).topic("t", any(), any()).records(any(), "orders.jsonl");
    let _ = any::<ProducerRecord>().partition(any());
    let _ = any::<&GroupStatus>().committed(any(), any());
    let _ = any::<RequestRule<'_>>().group(any()).topic(any()).nth(any()).error(any());
    let _ = cluster.produce(any(), "book");
    drop(any::<&Cluster>().produce(any(), "book"));
    let _ = cluster.partition(any(), any());
    let _ = cluster.records(any(), any());
    let _ = cluster.committed_records(any(), any());
    let _ = cluster.group(any());
    let _ = cluster.group_coordinator(any());
    let _ = cluster.transaction_coordinator(any());
    let _ = cluster.remove_leader(any(), any());
    let _ = cluster.limit_api_version(1, any(), any());
    let _ = cluster.faults().set_isr(any(), any(), &[1]);
    let _ = world.group(any());
    let _ = world.partition(any(), any());
}

/// Compares with literals and empty collections. Another `PartialEq` implementation can break that.
fn pin_comparison_inference(cluster: &Cluster, status: &PartitionStatus) -> TestResult {
    assert_eq!(cluster.group_coordinator("billing")?, 1);
    assert_eq!(status.isr, [1, 2]);
    assert_eq!(status.isr, vec![NodeId(1)]);
    assert_eq!(status.leader, Some(1.into()));
    assert_eq!(cluster.committed_records("orders", 0)?, []);
    assert_eq!(any::<Vec<ProducerRecord>>(), []);
    assert_eq!(any::<Vec<RecordMetadata>>(), []);
    assert_eq!(any::<Vec<ApiKey>>(), []);
    assert_eq!(any::<Vec<ErrorCode>>(), []);
    Ok(())
}
