//! The additions to the `klamm` crate, including the hidden ones.

use std::fmt::{Debug, Display};
use std::ops::RangeInclusive;
use std::time::Duration;

use klamm as tested;
use klamm::fault::{
    BreakpointBuilder, FaultHandle, FaultId, FaultSpec, Node, RequestRule, SchemaRegistryRule,
};
use klamm::findings::{Cause, Departure, FailedAttempt, Finding, FiredFault};
use klamm::simulation::ClientId;
use klamm::state::{GroupView, QuorumView, StrBytes, World};
use klamm::trace::{EventId, Trace};
use klamm::{Builder, Cluster, Error, NodeId, TopicPartition};

use super::{any, implements};

#[path = "both_crates.rs"]
mod both_crates;

const fn pin_const_builders(
    builder: Builder,
    breakpoint: BreakpointBuilder<'static>,
    request: RequestRule<'static>,
    registry: SchemaRegistryRule<'static>,
) -> (Builder, BreakpointBuilder<'static>, RequestRule<'static>, SchemaRegistryRule<'static>) {
    (
        builder.combined(),
        breakpoint.may_not_fire(),
        request.skip(1_u32).may_not_fire(),
        registry.may_not_fire(),
    )
}

const fn pin_const_functions(cause: &Cause, node: NodeId, partition: TopicPartition) -> [FaultSpec; 2] {
    let _: Option<Departure> = cause.departure();
    [FaultSpec::disk_capacity(node, 1_u64, None::<String>), FaultSpec::skip_offsets(partition, 1_i64)]
}

fn pin_faults<'a>(cluster: &Cluster, node: Node<'a>, name: &str) {
    let _: Result<(), Error> = cluster.skip_offsets(name, any::<i32>(), any::<i64>());
    let _: Result<FaultHandle<'a>, Error> = node.disk_capacity(any::<u64>());
}

fn pin_fault_spec(spec: FaultSpec) {
    match spec {
        FaultSpec::DiskCapacity { node, bytes, directory, .. } => {
            drop::<(NodeId, u64, Option<String>)>((node, bytes, directory))
        }
        FaultSpec::EndBrokerRole { broker: NodeId(_), is_graceful: true, .. } => {}
        FaultSpec::SkipOffsets { partition, offset, .. } => {
            drop::<(TopicPartition, i64)>((partition, offset))
        }
        _ => {}
    }
}

fn pin_findings(finding: Finding, cause: &Cause, attempt: FailedAttempt, fault: &FiredFault) {
    implements!(Cause: Debug + Display + Clone + Ord + Send + Sync + Unpin);
    implements!(Departure: Debug + Display + Copy + Ord + Send + Sync + Unpin);
    implements!(FailedAttempt: Debug + Display + Clone + Ord + Send + Sync + Unpin);
    let _: u64 = finding.count_values(any::<&[String]>());
    let _: Option<Cause> = finding.cause_detail;
    let _: bool = cause.is_same_type(cause);
    let _: String = cause.title();
    let _: i32 = attempt.broker;
    let _: Option<String> = attempt.error;
    let _: bool = attempt.is_for_other_partition;
    let _: bool = fault.is_same_stop(fault);
}

fn pin_trace(trace: &Trace) {
    let _: &'static str = klamm::simulation::scripted::HistoryEvent::RESET_TO_LATEST;
    let _: Option<RangeInclusive<EventId>> = trace.available_ids();
}

fn pin_state_names(group: GroupView, quorum: QuorumView) {
    let _: &'static str = group.kind;
    let _: &'static str = group.state;
    let _: &'static str = quorum.state;
}

fn pin_world(world: &mut World, node: NodeId, partition: &TopicPartition, group: &StrBytes) {
    let _: Vec<(FaultId, &FaultSpec)> = world.armed_faults().collect();
    let _: Option<_> = world.blockers_within(partition, any());
    let _: Option<FaultSpec> = world.broker_role_fault(node, any::<bool>());
    let _: Option<ClientId> = world.client_of_member(any::<&str>());
    world.close_idle_connections(&mut Vec::new(), any::<&mut Vec<klamm::Output>>());
    let _: Option<StrBytes> = world.committing_transaction(partition);
    let _: Option<usize> = world.count_committed_records(node, partition, any::<i64>());
    let _: Option<_> = world.fired_request(any::<EventId>());
    let _: bool = world.has_full_disk(node);
    let _: Option<bool> = world.is_below_min_isr(partition);
    let _ = world.look_up_group(group);
    let _: Option<_> = world.look_up_offset(node, partition, any::<i64>());
    let _: Option<_> = world.producer_id_blockers();
    let _: Option<_> = world.protocol_requirement(group);
    let _: Option<_> = world.recent_client_faults(any::<Duration>());
    let _: Vec<String> = world.recovery_warnings(node);
    let _: Option<Box<_>> = world.replace_observer(None);
    let _: Option<_> = world.replica_role(node, partition);
    let _: Option<Vec<_>> = world.segments(node, partition);
    let _: Vec<NodeId> = world.waiting_followers(node);
    let _: Option<_> = world.why_for(any(), any());
}

/// Passes arguments whose type only the parameter determines.
fn pin_argument_inference(node: Node<'_>, request: RequestRule<'_>, world: &World) {
    let _ = FaultSpec::disk_capacity(1.into(), any(), None);
    let _ = FaultSpec::skip_offsets(any(), any());
    let _ = node.disk_capacity(any());
    let _ = request.skip(any());
    let _ = world.has_full_disk(1.into());
}

/// Compares with empty collections. Another `PartialEq` implementation can break that.
fn pin_comparison_inference() {
    assert_eq!(any::<Vec<Cause>>(), []);
    assert_eq!(any::<Vec<Departure>>(), []);
    assert_eq!(any::<Vec<FailedAttempt>>(), []);
}
