//! The API that the two crates have in common. This module is compiled once for each.

use std::fmt::Debug;
use std::hash::Hash;
use std::ops::Deref;
use std::time::Duration;

use super::tested::fault::{AppliedFault, FaultHandle, Faults, RequestRule, SentRequest};
use super::tested::{
    ApiKey, BrokerId, Cluster, Error, ErrorCode, ErrorKind, TestGuard, TestResult, blocking,
};
use crate::api::{any, implements, into};

fn pin_cluster<'a>(cluster: &'a Cluster, blocking: &'a blocking::Cluster) {
    implements!(TestGuard<'static, Cluster>: Debug + Deref<Target = Cluster> + Send + Sync + Unpin);
    let _: TestGuard<'a, Cluster> = cluster.for_test();
    let _: TestGuard<'a, blocking::Cluster> = blocking.for_test();
    let _: Result<(), Error> = cluster.replace_disk(into::<BrokerId>());
}

fn pin_error_kind(error: &Error) {
    implements!(ErrorKind: Debug + Copy + Eq + Hash + Send + Sync + Unpin);
    let _: ErrorKind = error.kind();
    let _ = [
        ErrorKind::StartFailed,
        ErrorKind::Stopped,
        ErrorKind::InvalidInput,
        ErrorKind::NotFound,
        ErrorKind::Rejected,
        ErrorKind::Unavailable,
        ErrorKind::Timeout,
        ErrorKind::ExpectationFailed,
    ];
}

async fn pin_request_rule(rule: RequestRule<'static>, name: &str, timeout: Duration) {
    let _: RequestRule<'static> = any::<Faults<'static>>().on_client(into::<ApiKey>());
    let _: Result<Vec<SentRequest>, Error> = rule.requests();
    let _: Result<Vec<SentRequest>, Error> = rule.wait_for_requests(any::<u64>(), timeout).await;
    let _: Box<dyn Send> = Box::new(rule.wait_for_requests(1, timeout));
    let _: Result<Vec<SentRequest>, Error> = rule.wait_for_requests_blocking(any::<u64>(), timeout);
    let _: RequestRule<'static> = rule.clone().transactional_id(name);
    let _: Result<FaultHandle<'static>, Error> = rule.error_after(any::<ErrorCode>());
}

/// Uses a handle after it was passed by value, which requires `Copy`.
async fn pin_fault_handle(fault: FaultHandle<'_>, timeout: Duration) {
    implements!(FaultHandle<'static>: Debug + Copy + Send + Sync + Unpin);
    let _: Result<(), Error> = fault.wait_until_fired(any::<u64>(), timeout).await;
    let _: &dyn Send = &fault.wait_until_fired(1, timeout);
    let _: Result<(), Error> = fault.wait_until_fired_blocking(any::<u64>(), timeout);
    let _ = [fault; 2];
    fault.heal();
}

/// Drops a cluster while a handle is still in scope, which a destructor of the handle prevents.
fn pin_fault_handle_without_destructor(cluster: Cluster) -> TestResult {
    let fault = cluster.faults().on_client(ApiKey::Produce).hold()?;
    fault.heal();
    drop(cluster);
    Ok(())
}

fn pin_sent_request(request: SentRequest) {
    implements!(SentRequest: Debug + Clone + PartialEq + Send + Sync + Unpin);
    let _: f64 = request.at_ms;
    let _: String = request.client;
    let _: i32 = request.broker;
    let _: String = request.api;
    let _: i16 = request.version;
    let _: Vec<String> = request.topics;
    let _: Vec<String> = request.partitions;
    let _: String = request.summary;
    let _: String = request.outcome;
    let _: Vec<String> = request.errors;
    let _: Vec<AppliedFault> = request.faults;
}

fn pin_applied_fault(fault: AppliedFault) {
    implements!(AppliedFault: Debug + Clone + Eq + Send + Sync + Unpin);
    let _: u32 = fault.id;
    let _: String = fault.effect;
}

/// Passes untyped literals to generic parameters. Another `From` implementation can break that.
fn pin_literal_inference(cluster: &blocking::Cluster) {
    let _ = cluster.replace_disk(1);
    let _ = cluster.replace_disk(None);
    let _ = cluster.for_test().replace_disk(1);
}

/// Passes arguments whose type only the parameter determines, as in `id.into()` or `text.parse()`.
/// A parameter that becomes generic breaks that.
fn pin_argument_inference(rule: RequestRule<'_>, fault: FaultHandle<'_>) {
    drop(fault.wait_until_fired(any(), any()));
    let _ = fault.wait_until_fired_blocking(any(), any());
    drop(rule.wait_for_requests(any(), any()));
    let _ = rule.wait_for_requests_blocking(any(), any());
    let _ = rule.transactional_id(any()).error_after(any());
}

/// Compares with literals and empty collections. Another `PartialEq` implementation can break that.
fn pin_comparison_inference(rule: &RequestRule<'_>) -> TestResult {
    assert_eq!(rule.requests()?, []);
    assert_eq!(rule.requests()?, vec![]);
    assert_eq!(rule.requests()?[0].faults, []);
    assert_eq!(any::<Vec<ErrorKind>>(), []);
    Ok(())
}
