//! Transaction markers: every partition receives the outcome, despite failures of its leader or the
//! coordinator.

use std::time::Duration;

use klamm_common::NodeId;
use klamm_wire::{ApiKey, ErrorCode};
use klamm_world::fault::{Fault, RequestAction, RequestMatch};
use klamm_world::{Command, FaultId};

use super::requests::*;
use crate::cluster::Cluster;
use crate::features::set_transaction_version;

/// Starts three brokers with the topic `t`. Also returns the coordinator of `tid`, and the leader
/// of `t`, which is another broker.
fn three() -> (Cluster, i32, i32) {
    let mut c = Cluster::start(3, &[]);
    let at = coordinator(&mut c, 1, "tid");
    let leader = at % 3 + 1;
    c.create_assigned("t", &[leader, leader % 3 + 1, at], &[]);
    (c, at, leader)
}

/// Holds all WriteTxnMarkers requests until the fault is healed.
fn hold_markers(c: &mut Cluster) {
    let on = RequestMatch::api(ApiKey::WriteTxnMarkers);
    let fault = Fault::Request(on.then(RequestAction::Hold));
    c.command(Command::Inject { id: FaultId(1), fault: Box::new(fault) });
}

#[test]
fn transaction_is_visible_once_committed() {
    for version in [0, 1, 2] {
        let (mut c, at, _) = three();
        set_transaction_version(&mut c, version);
        let producer = init(&mut c, at, "tid");
        assert_eq!(add(&mut c, at, "tid", producer, "t"), ErrorCode::None);
        assert_eq!(produce_in(&mut c, 11, "tid", producer, 0, "t"), ErrorCode::None);
        assert_eq!(committed(&mut c, "t"), (0, 0), "nothing is visible yet");
        assert_eq!(end_as(&mut c, at, 4, "tid", producer, true), Ok((-1, -1)));
        wait_for_committed(&mut c, "t", (1, 2));
        wait_for_state(&mut c, at, "tid", &format!("CompleteCommit {}:0", producer.0));
        assert_eq!(end_as(&mut c, at, 4, "tid", producer, true), Ok((-1, -1)), "a retry");
        assert_eq!(end_as(&mut c, at, 4, "tid", producer, false), Err(ErrorCode::InvalidTxnState));
        // The next one is aborted.
        assert_eq!(add(&mut c, at, "tid", producer, "t"), ErrorCode::None);
        assert_eq!(produce_in(&mut c, 11, "tid", producer, 1, "t"), ErrorCode::None);
        assert_eq!(end_as(&mut c, at, 4, "tid", producer, false), Ok((-1, -1)));
        wait_for_committed(&mut c, "t", (1, 4));
    }
}

#[test]
fn with_kip_890_partitions_are_added_implicitly_and_each_transaction_bumps_the_epoch() {
    let (mut c, at, _) = three();
    let (id, _) = init(&mut c, at, "tid");
    assert_eq!(produce_in(&mut c, 12, "tid", (id, 0), 0, "t"), ErrorCode::None);
    assert_eq!(state(&mut c, at, "tid"), format!("Ongoing {id}:0 t[0]"));
    assert_eq!(end_as(&mut c, at, 5, "tid", (id, 0), true), Ok((id, 1)));
    wait_for_committed(&mut c, "t", (1, 2));
    assert_eq!(end_as(&mut c, at, 5, "tid", (id, 0), true), Ok((id, 1)), "a retry");
    assert_eq!(produce_in(&mut c, 12, "tid", (id, 1), 0, "t"), ErrorCode::None);
    // TXN-06: a late duplicate of the first EndTxn does not end the second transaction.
    assert_eq!(end_as(&mut c, at, 5, "tid", (id, 0), true), Err(ErrorCode::ProducerFenced));
    assert_eq!(end_as(&mut c, at, 5, "tid", (id, 0), false), Err(ErrorCode::ProducerFenced));
    assert_eq!(committed(&mut c, "t"), (1, 2));
    assert_eq!(end_as(&mut c, at, 5, "tid", (id, 1), false), Ok((id, 2)));
    wait_for_committed(&mut c, "t", (1, 4));
}

#[test]
fn without_kip_890_a_late_end_txn_ends_the_next_transaction() {
    let (mut c, at, _) = three();
    set_transaction_version(&mut c, 1);
    let producer = init(&mut c, at, "tid");
    assert_eq!(add(&mut c, at, "tid", producer, "t"), ErrorCode::None);
    assert_eq!(produce_in(&mut c, 11, "tid", producer, 0, "t"), ErrorCode::None);
    assert_eq!(end_as(&mut c, at, 4, "tid", producer, true), Ok((-1, -1)));
    wait_for_committed(&mut c, "t", (1, 2));
    assert_eq!(add(&mut c, at, "tid", producer, "t"), ErrorCode::None);
    assert_eq!(produce_in(&mut c, 11, "tid", producer, 1, "t"), ErrorCode::None);
    // A duplicate of the first EndTxn is indistinguishable from the second transaction's.
    assert_eq!(end_as(&mut c, at, 4, "tid", producer, true), Ok((-1, -1)));
    wait_for_committed(&mut c, "t", (2, 4));
}

#[test]
fn new_producer_aborts_the_old_transaction_and_fences_its_producer() {
    for version in [0, 1, 2] {
        let (mut c, at, _) = three();
        set_transaction_version(&mut c, version);
        let (id, _) = init(&mut c, at, "tid");
        assert_eq!(add(&mut c, at, "tid", (id, 0), "t"), ErrorCode::None);
        assert_eq!(produce_in(&mut c, 11, "tid", (id, 0), 0, "t"), ErrorCode::None);
        // TXN-01: one epoch to fence the old producer and abort, and one for the new producer.
        assert_eq!(
            init_as(&mut c, at, 5, init_request("tid", 60_000, (-1, -1))),
            Err(ErrorCode::ConcurrentTransactions)
        );
        assert_eq!(init(&mut c, at, "tid"), (id, 2));
        wait_for_committed(&mut c, "t", (0, 2));
        assert_eq!(produce_in(&mut c, 11, "tid", (id, 0), 1, "t"), ErrorCode::InvalidProducerEpoch);
        assert_eq!(add(&mut c, at, "tid", (id, 0), "t"), ErrorCode::ProducerFenced);
        assert_eq!(end_as(&mut c, at, 4, "tid", (id, 0), true), Err(ErrorCode::ProducerFenced));
        assert_eq!(committed(&mut c, "t"), (0, 2));
    }
}

#[test]
fn transaction_is_aborted_after_its_timeout() {
    for version in [0, 2] {
        let (mut c, at, _) = three();
        set_transaction_version(&mut c, version);
        let (id, _) = init(&mut c, at, "tid");
        assert_eq!(add(&mut c, at, "tid", (id, 0), "t"), ErrorCode::None);
        assert_eq!(produce_in(&mut c, 11, "tid", (id, 0), 0, "t"), ErrorCode::None);
        c.run(Duration::from_secs(55));
        assert_eq!(state(&mut c, at, "tid"), format!("Ongoing {id}:0 t[0]"));
        // TXN-10: the one-minute timeout has elapsed, and the next check is at most ten seconds
        // later.
        c.run(Duration::from_secs(16));
        assert_eq!(state(&mut c, at, "tid"), format!("CompleteAbort {id}:1"));
        assert_eq!(committed(&mut c, "t"), (0, 2));
        assert_eq!(end_as(&mut c, at, 4, "tid", (id, 0), true), Err(ErrorCode::ProducerFenced));
        assert_eq!(produce_in(&mut c, 11, "tid", (id, 0), 1, "t"), ErrorCode::InvalidProducerEpoch);
        assert_eq!(init(&mut c, at, "tid"), (id, 2));
    }
}

#[test]
fn next_coordinator_completes_a_prepared_transaction() {
    let (mut c, at, leader) = three();
    let (id, _) = init(&mut c, at, "tid");
    assert_eq!(produce_in(&mut c, 12, "tid", (id, 0), 0, "t"), ErrorCode::None);
    // TXN-08: the decision is committed, but the markers are held.
    hold_markers(&mut c);
    assert_eq!(end_as(&mut c, at, 5, "tid", (id, 0), true), Ok((id, 1)));
    assert_eq!(state(&mut c, at, "tid"), format!("PrepareCommit {id}:1 t[0]"));
    assert_eq!(
        init_as(&mut c, at, 5, init_request("tid", 60_000, (-1, -1))),
        Err(ErrorCode::ConcurrentTransactions)
    );
    assert_eq!(committed(&mut c, "t"), (0, 0));
    c.command(Command::Crash(NodeId(at)));
    c.command(Command::HealAll);
    c.run(Duration::from_secs(15));
    let next = coordinator(&mut c, leader, "tid");
    assert_ne!(next, at);
    wait_for_state(&mut c, next, "tid", &format!("CompleteCommit {id}:1"));
    // The first coordinator's marker was eventually delivered, and the second one's changes
    // nothing.
    wait_for_committed(&mut c, "t", (1, 3));
    assert_eq!(end_as(&mut c, next, 5, "tid", (id, 0), true), Ok((id, 1)), "the client retries");
}

#[test]
fn markers_follow_a_partition_to_its_next_leader() {
    let (mut c, at, leader) = three();
    let (id, _) = init(&mut c, at, "tid");
    assert_eq!(produce_in(&mut c, 12, "tid", (id, 0), 0, "t"), ErrorCode::None);
    c.command(Command::Crash(NodeId(leader)));
    // The leader crashed before the decision, and the cluster has not detected it yet.
    let ended = c.send(at, 5, end_request("tid", (id, 0), true));
    c.run(Duration::from_secs(20));
    assert!(c.outcome(ended).is_some());
    wait_for_state(&mut c, at, "tid", &format!("CompleteCommit {id}:1"));
    assert_ne!(c.leader("t", 0), leader);
    wait_for_committed(&mut c, "t", (1, 2));
}

#[test]
fn leaderless_partition_gets_its_marker_once_it_has_a_leader() {
    let mut c = Cluster::start(3, &[]);
    let at = coordinator(&mut c, 1, "tid");
    let alone = at % 3 + 1;
    c.create_assigned("t", &[alone], &[]);
    let (id, _) = init(&mut c, at, "tid");
    assert_eq!(produce_in(&mut c, 12, "tid", (id, 0), 0, "t"), ErrorCode::None);
    c.command(Command::Crash(NodeId(alone)));
    c.run(Duration::from_secs(20));
    assert_eq!(c.status("t", 0).leader, None);
    assert_eq!(end_as(&mut c, at, 5, "tid", (id, 0), true), Ok((id, 1)));
    c.run(Duration::from_secs(60));
    assert_eq!(state(&mut c, at, "tid"), format!("PrepareCommit {id}:1 t[0]"));
    c.command(Command::Start(NodeId(alone)));
    c.run(Duration::from_secs(20));
    assert_eq!(state(&mut c, at, "tid"), format!("CompleteCommit {id}:1"));
    assert_eq!(committed(&mut c, "t"), (1, 2));
}

#[test]
fn deleted_partition_needs_no_marker() {
    let (mut c, at, leader) = three();
    c.create_assigned("gone", &[leader], &[]);
    let (id, _) = init(&mut c, at, "tid");
    assert_eq!(produce_in(&mut c, 12, "tid", (id, 0), 0, "gone"), ErrorCode::None);
    assert_eq!(produce_in(&mut c, 12, "tid", (id, 0), 0, "t"), ErrorCode::None);
    c.delete_topic("gone");
    assert_eq!(end_as(&mut c, at, 5, "tid", (id, 0), true), Ok((id, 1)));
    wait_for_state(&mut c, at, "tid", &format!("CompleteCommit {id}:1"));
    wait_for_committed(&mut c, "t", (1, 2));
}

#[test]
fn fatal_marker_error_on_one_partition_does_not_block_the_others() {
    let (mut c, at, leader) = three();
    let other = leader % 3 + 1;
    c.create_assigned("rejects", &[other, leader, at], &[]);
    let (id, _) = init(&mut c, at, "tid");
    assert_eq!(produce_in(&mut c, 12, "tid", (id, 0), 0, "rejects"), ErrorCode::None);
    assert_eq!(produce_in(&mut c, 12, "tid", (id, 0), 0, "t"), ErrorCode::None);
    let mut inject_error = |fault, to, error| {
        let on = RequestMatch::api(ApiKey::WriteTxnMarkers).to(NodeId(to));
        let fault_of = on.then(RequestAction::Error(error));
        c.command(Command::Inject { id: FaultId(fault), fault: Box::new(Fault::Request(fault_of)) });
    };
    inject_error(1, other, ErrorCode::InvalidProducerEpoch);
    inject_error(2, leader, ErrorCode::NotEnoughReplicas);
    assert_eq!(end_as(&mut c, at, 5, "tid", (id, 0), true), Ok((id, 1)));
    c.run(Duration::from_secs(5));
    assert_eq!(committed(&mut c, "t"), (0, 0));
    c.command(Command::HealAll);
    wait_for_committed(&mut c, "t", (1, 2));
    assert!(state(&mut c, at, "tid").starts_with("PrepareCommit"));
    assert_eq!(
        committed(&mut c, "rejects"),
        (0, 0),
        "the marker is not resent until the coordinator changes"
    );
}

#[test]
fn the_next_transaction_waits_for_the_markers_of_the_last() {
    let (mut c, at, _) = three();
    set_transaction_version(&mut c, 1);
    let producer = init(&mut c, at, "tid");
    assert_eq!(add(&mut c, at, "tid", producer, "t"), ErrorCode::None);
    assert_eq!(produce_in(&mut c, 11, "tid", producer, 0, "t"), ErrorCode::None);
    hold_markers(&mut c);
    assert_eq!(end_as(&mut c, at, 4, "tid", producer, true), Ok((-1, -1)));
    // TXN-07: the client backs off and retries.
    assert_eq!(add(&mut c, at, "tid", producer, "t"), ErrorCode::ConcurrentTransactions);
    assert_eq!(end_as(&mut c, at, 4, "tid", producer, true), Err(ErrorCode::ConcurrentTransactions));
    assert_eq!(end_as(&mut c, at, 4, "tid", producer, false), Err(ErrorCode::ConcurrentTransactions));
    c.command(Command::HealAll);
    wait_for_state(&mut c, at, "tid", &format!("CompleteCommit {}:0", producer.0));
    assert_eq!(add(&mut c, at, "tid", producer, "t"), ErrorCode::None);
}
