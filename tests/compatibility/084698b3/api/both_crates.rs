//! The API that the two crates have in common. This module is compiled once for each.

use std::fmt::Debug;
use std::path::PathBuf;
use std::time::Duration;

use super::tested::fault::{FaultHandle, FaultId, OwnedFaultHandle};
use super::tested::state::LogRecord;
use super::tested::{Broker, Builder, Cluster, Error, TestResult, blocking};
use crate::api::{any, implements, into};

fn pin_builder() {
    let _: Builder = any::<Builder>().broker_ids([11, 25, 27]).broker_ids(any::<Vec<i32>>()).broker_ids(1..4);
    let _: Builder = any::<Builder>().combined();
    let _: Builder = any::<Builder>().scenario(into::<PathBuf>()).variant(into::<String>());
}

async fn pin_cluster<'a>(cluster: &'a Cluster, name: &str, count: usize, timeout: Duration) {
    let _: Vec<Broker<'a>> = cluster.brokers();
    let _: Result<Vec<String>, Error> = cluster.topics();
    let _: Result<(), Error> = cluster.delete_topic(name).await;
    let _: Result<(), Error> = cluster.play_scenario().await;
    let _: Result<Vec<LogRecord>, Error> = cluster.wait_for_records(name, count).await;
    let _: Result<Vec<LogRecord>, Error> = cluster.wait_for_records_for(timeout, name, count).await;
    let _: Result<(), Error> = cluster.wait_until_consuming(name, name).await;
    let _: Result<(), Error> = cluster.wait_until_consuming_for(timeout, name, name).await;
    let _: Result<(), Error> = cluster.wait_until_caught_up(name).await;
    let _: Result<(), Error> = cluster.wait_until_caught_up_for(timeout, name).await;
}

/// Requires that a test can move these futures into a task of a multi-threaded runtime.
fn pin_futures_are_send(cluster: &Cluster, name: &str, timeout: Duration) {
    let _: &dyn Send = &cluster.delete_topic(name);
    let _: &dyn Send = &cluster.play_scenario();
    let _: &dyn Send = &cluster.wait_for_records(name, 1);
    let _: &dyn Send = &cluster.wait_for_records_for(timeout, name, 1);
    let _: &dyn Send = &cluster.wait_until_consuming(name, name);
    let _: &dyn Send = &cluster.wait_until_consuming_for(timeout, name, name);
    let _: &dyn Send = &cluster.wait_until_caught_up(name);
    let _: &dyn Send = &cluster.wait_until_caught_up_for(timeout, name);
}

fn pin_blocking_cluster<'a>(cluster: &'a blocking::Cluster, name: &str, count: usize, timeout: Duration) {
    let _: Vec<blocking::Broker<'a>> = cluster.brokers();
    let _: Result<(), Error> = cluster.delete_topic(name);
    let _: Result<(), Error> = cluster.play_scenario();
    let _: Result<Vec<LogRecord>, Error> = cluster.wait_for_records(name, count);
    let _: Result<Vec<LogRecord>, Error> = cluster.wait_for_records_for(timeout, name, count);
    let _: Result<(), Error> = cluster.wait_until_consuming(name, name);
    let _: Result<(), Error> = cluster.wait_until_consuming_for(timeout, name, name);
    let _: Result<(), Error> = cluster.wait_until_caught_up(name);
    let _: Result<(), Error> = cluster.wait_until_caught_up_for(timeout, name);
}

fn pin_record<'a>(record: &'a LogRecord, key: &str) {
    let _: i32 = record.partition;
    let _: Option<&'a [u8]> = record.header(key);
    let _: Option<&'a str> = record.header_str(key);
}

async fn pin_owned_fault_handle(fault: FaultHandle<'_>, timeout: Duration) {
    implements!(OwnedFaultHandle: Debug + Clone + Send + Sync + Unpin + 'static);
    let fault: OwnedFaultHandle = fault.into_owned();
    let _: u64 = fault.fired();
    let _: usize = fault.held();
    let _: bool = fault.is_armed();
    let _: Result<(), Error> = fault.wait_until_fired(any::<u64>(), timeout).await;
    let _: &dyn Send = &fault.wait_until_fired(1, timeout);
    let _: Result<(), Error> = fault.wait_until_fired_blocking(any::<u64>(), timeout);
    let () = fault.heal();
}

const fn pin_const_functions(fault: &OwnedFaultHandle) -> FaultId {
    fault.id()
}

/// Passes arguments whose type only the parameter determines, as in `id.into()` or `text.parse()`.
/// A parameter that becomes generic breaks that.
fn pin_argument_inference(cluster: &Cluster, blocking: &blocking::Cluster, record: &LogRecord) {
    let _ = any::<Builder>().broker_ids([any()]).broker_ids([]);
    let _ = cluster.skip_offsets(any(), any(), any());
    drop(cluster.delete_topic(any()));
    drop(cluster.wait_for_records(any(), any()));
    drop(cluster.wait_for_records_for(any(), any(), any()));
    drop(cluster.wait_until_consuming(any(), any()));
    drop(cluster.wait_until_consuming_for(any(), any(), any()));
    drop(cluster.wait_until_caught_up(any()));
    drop(cluster.wait_until_caught_up_for(any(), any()));
    let _ = blocking.delete_topic(any());
    let _ = blocking.wait_for_records(any(), any());
    let _ = blocking.wait_for_records_for(any(), any(), any());
    let _ = blocking.wait_until_consuming(any(), any());
    let _ = blocking.wait_until_consuming_for(any(), any(), any());
    let _ = blocking.wait_until_caught_up(any());
    let _ = blocking.wait_until_caught_up_for(any(), any());
    let _ = record.header(any());
    let _ = record.header_str(any());
    let _ = any::<OwnedFaultHandle>().wait_until_fired_blocking(any(), any());
}

/// Compares with literals and empty collections. Another `PartialEq` implementation can break that.
fn pin_comparison_inference(cluster: &blocking::Cluster) -> TestResult {
    assert_eq!(cluster.topics()?, ["orders"]);
    assert_eq!(cluster.wait_for_records("orders", 0)?, []);
    Ok(())
}
