//! The additions to the `klamm` crate, including the hidden ones.

use klamm as tested;
use klamm::fault::{FaultError, FaultId, FaultSpec, RequestFault};
use klamm::findings::Finding;
use klamm::state::{GroupStatus, LogRecord, PartitionStatus, StrBytes, World};
use klamm::{ApiKey, Cluster, Error, ErrorCode, Exploration, NodeId, TestResult, TopicPartition, blocking};

use super::{any, into};

#[path = "both_crates.rs"]
mod both_crates;

fn pin_exploration(
    test: impl Fn(&blocking::Cluster) -> TestResult + Sync,
    async_test: impl AsyncFn(&Cluster) -> TestResult + Sync,
) {
    let _: Result<(), Error> = any::<Exploration>().try_run(test);
    let _: Result<(), Error> = any::<Exploration>().run_async(async_test);
}

/// Passes closures without annotations, whose parameter and error types must remain inferable.
fn pin_closure_inference() {
    let _ = any::<Exploration>().try_run(|cluster| {
        cluster.produce("orders", "book")?;
        Ok(())
    });
    let _ = any::<Exploration>().run_async(async |cluster| {
        cluster.produce("orders", "book").await?;
        Ok(())
    });
}

const fn pin_const_fault_specs(partition: TopicPartition, broker: NodeId, api: ApiKey) -> [FaultSpec; 3] {
    [
        FaultSpec::remove_leader(partition),
        FaultSpec::stale_metadata(broker),
        FaultSpec::limit_api_version(broker, api, 7_i16),
    ]
}

fn pin_group_fault_spec() {
    let _: FaultSpec = FaultSpec::group_request(into::<StrBytes>(), any::<RequestFault>());
}

const fn pin_finding(finding: &Finding) {
    let _: bool = finding.is_weak();
    if let Some(send) = finding.failed_send() {
        let _: (Option<ErrorCode>, bool) = (send.error, send.is_final);
    }
}

fn pin_state(world: &World, name: &str) {
    let _: Option<NodeId> = any::<&PartitionStatus>().new_leader(into::<NodeId>());
    let _: Option<Vec<LogRecord>> =
        world.committed_records(any::<NodeId>(), name, any::<i32>(), any::<i64>(), any::<usize>());
    let _: Result<NodeId, FaultError> = world.group_coordinator(name);
    let _: Result<NodeId, FaultError> = world.transaction_coordinator(name);
    let _: Result<GroupStatus, FaultError> = world.check_group(any::<&StrBytes>());
    let _: Option<String> = world.unfired_reason(any::<FaultId>());
}

/// Passes untyped literals, and arguments whose type only the parameter determines.
fn pin_argument_inference(world: &World) {
    let _ = any::<&PartitionStatus>().new_leader(1);
    let _ = world.records(1.into(), any(), any(), any(), any());
    let _ = world.committed_records(1.into(), any(), any(), any(), any());
    let _ = world.group_coordinator(any());
    let _ = world.transaction_coordinator(any());
    let _ = FaultSpec::remove_leader(any());
    let _ = FaultSpec::stale_metadata(1.into());
    let _ = FaultSpec::limit_api_version(1.into(), any(), any());
    let _ = FaultSpec::group_request("billing", any());
}
