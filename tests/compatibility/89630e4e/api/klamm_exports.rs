//! The additions to the `klamm` crate, including the hidden ones.

use std::fmt::{Debug, Display};
use std::ops::Range;

use klamm as tested;
use klamm::fault::{FaultInfo, FaultSpec, FiredRequest, RequestFault, RequestFaultOptions};
use klamm::findings::Finding;
use klamm::state::{PartitionStatus, ReplicaView, StrBytes, World};
use klamm::trace::{ConnectionId, EventId, Timestamp, Trace};
use klamm::{ApiKey, NodeId, TopicPartition};

use super::{any, implements};

#[path = "both_crates.rs"]
mod both_crates;

const fn pin_const_functions(broker: NodeId, spec: &FaultSpec, world: &mut World) -> FaultSpec {
    let _: Option<&RequestFault> = spec.request_fault();
    world.use_uncorrected_faults();
    FaultSpec::replace_disk(broker)
}

fn pin_fault_spec(spec: FaultSpec) {
    let _: FaultSpec = FaultSpec::request(any::<RequestFault>(), any::<RequestFaultOptions>());
    match spec {
        FaultSpec::Request { fault, options, .. } => {
            drop::<(RequestFault, RequestFaultOptions)>((fault, options))
        }
        FaultSpec::ReplaceDisk { broker: NodeId(_), .. } => {}
        _ => {}
    }
}

fn pin_request_fault_options(options: RequestFaultOptions) {
    implements!(RequestFaultOptions: Debug + Display + Clone + Default + Eq + Send + Sync + Unpin);
    let _: bool = options.matches(any());
    let _: Result<(), String> = options.validate(any::<Option<ApiKey>>());
    let _: Option<StrBytes> = options.group;
    let _: Option<StrBytes> = options.transactional_id;
    let _: bool = options.errors_after_handling;
}

fn pin_findings_and_trace(finding: &Finding, trace: &mut Trace, text: &str) {
    let _: &str = finding.general_cause();
    let _: bool = FiredRequest::is_simulated(text, text, any::<ConnectionId>());
    if let Some(detail) = trace.detail(any::<EventId>()) {
        trace.add_detail(detail);
    }
}

fn pin_world(world: &mut World, node: NodeId, partition: &TopicPartition) {
    let _: Option<_> = world.blockers(partition);
    let _: Vec<_> = world.changes_after(any::<EventId>());
    world.continue_capture_of(any::<&World>());
    let _: Vec<Range<i64>> = world.corrupt_batches(node, partition);
    let _: &[String] = world.fault_warnings();
    let _: Vec<FaultInfo> = world.faults_preventing_idle_skip();
    let _: bool = world.is_registered(node);
    let _: bool = world.is_replica_offline(node, partition);
    let _: Option<&_> = world.last_known_metadata();
    let _: Option<PartitionStatus> = world.last_known_partition(partition);
    let _: Option<&_> = world.log_config(partition);
    let _: Option<TopicPartition> = world.offsets_partition_below_min_isr(any::<&StrBytes>());
    let _: Timestamp = world.only_idle_traffic_until(any::<Timestamp>());
    let _: Option<ReplicaView> = world.replica_view(node, partition);
    let _: Vec<_> = world.take_client_traffic();
}

/// Passes arguments whose type only the parameter determines.
fn pin_argument_inference(world: &World) {
    let _ = FaultSpec::replace_disk(1.into());
    let _ = FaultSpec::request(any(), Default::default());
    let _ = world.is_registered(1.into());
    let _ = world.replica_view(1.into(), any());
    let _ = world.last_known_partition(any());
}
