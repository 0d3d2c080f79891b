//! Checks that a fault is the same after its way through the scenario language.

use std::time::Duration;

use klamm::fault::{
    Breakpoint, BreakpointKind, Chance, ClusterFault, DiskFault, DiskOperation, DiskScope, Fault, Link,
    NetworkFault, NodeFault, RequestAction, RequestFault, RequestMatch,
};
use klamm::{ApiKey, ErrorCode, NodeId, TestResult, TopicPartition};

use crate::local_binary;

const BROKER: NodeId = NodeId(2);
const DELAY: Duration = Duration::from_millis(1_500);

fn partition() -> TopicPartition {
    TopicPartition::new("t", 0)
}

fn request_faults() -> Vec<Fault> {
    let produce = || RequestMatch::api(ApiKey::Produce);
    let timeout = produce().then(RequestAction::Error(ErrorCode::RequestTimedOut));
    let faults = [
        RequestFault { errors_after_handling: true, ..timeout.clone() },
        timeout,
        produce().topic("t").nth(3).then(RequestAction::Drop),
        produce().partition("t", 0).first(2).then(RequestAction::DropResponse),
        produce().client_id("a \"b\"").to(BROKER).then(RequestAction::Hold),
        produce().transactional_id("tx").then(RequestAction::HoldResponse),
        produce().chance(Chance::percent(25)).then(RequestAction::CloseBefore),
        produce().then(RequestAction::Delay(DELAY)),
        produce().then(RequestAction::DelayResponse(DELAY)),
        produce().then(RequestAction::Throttle(DELAY)),
        produce().then(RequestAction::Truncate { bytes: 7 }),
        RequestMatch::api(ApiKey::OffsetCommit).group("g").then(RequestAction::CloseAfter),
        RequestMatch::api(ApiKey::Fetch).from_node(BROKER).then(RequestAction::Drop),
    ];
    faults.into_iter().map(Fault::from).collect()
}

fn other_faults() -> Vec<Fault> {
    let on_node = |fault| Fault::Node { node: BROKER, fault };
    let on_disk = |fault| Fault::Disk { node: BROKER, fault };
    let link = Link::one_way(NodeId(1), BROKER);
    vec![
        on_node(NodeFault::Pause),
        on_node(NodeFault::Slow { by: DELAY }),
        on_node(NodeFault::WallClock { millis: -5_000 }),
        on_node(NodeFault::Drift { ppm: 100 }),
        on_disk(DiskFault::Full { scope: DiskScope::Everything, after_bytes: 1 << 20 }),
        on_disk(DiskFault::Slow {
            scope: DiskScope::Partition(partition()),
            on: DiskOperation::Write,
            by: DELAY,
        }),
        NetworkFault::cut(link).into(),
        NetworkFault::Latency { link, by: DELAY }.into(),
        NetworkFault::Bandwidth { link: Link::between(NodeId(1), BROKER), bytes_per_second: 9_000 }.into(),
        ClusterFault::HoldIsr { partition: partition() }.into(),
        Breakpoint::at(BreakpointKind::ALL[0]).node(BROKER).nth(4).into(),
        Fault::lose_unreplicated_records(partition()).client_id("shop").nth(2),
        Fault::rebalance_mid_batch("g"),
        Fault::time_out_next_transaction("tx"),
        Fault::insert_tombstone(partition(), Some("key".into())),
        Fault::insert_poison_pill(partition(), None),
        Fault::skip_offsets(partition(), 100),
        Fault::stale_metadata(BROKER),
        Fault::limit_api_version(BROKER, ApiKey::Produce, 7),
        Fault::disk_capacity(BROKER, 1 << 30, None),
        Fault::remove_leader(partition()),
    ]
}

/// The other crate injects a fault as it is, so its description is independent of the translation.
#[test]
fn both_crates_describe_an_injected_fault_alike() -> TestResult {
    let direct = klamm::Cluster::builder().topic("t", 1, 3).faults_may_not_fire().start_blocking()?;
    let remote = local_binary::cluster().topic("t", 1, 3).faults_may_not_fire().start_blocking()?;
    for fault in request_faults().into_iter().chain(other_faults()) {
        direct.faults().inject(fault.clone())?.heal();
        remote.faults().inject(fault.clone())?.heal();
        let (expected, actual) = (direct.faults().list().pop(), remote.faults().list().pop());
        assert_eq!(actual.unwrap().fault, expected.unwrap().fault, "{fault:?}");
    }
    Ok(())
}
