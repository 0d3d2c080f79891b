//! Shrunk plans that once violated an invariant. Each file names that invariant.

use klamm_common::trace::{GroupEvent, TraceKind};
use klamm_common::{NodeId, Timestamp};
use klamm_sim::{Exemption, Outcome, PlanFile, run, run_with_full_trace};

fn run_without_violation(plan: &str) -> Outcome {
    let outcome = run(&PlanFile::parse(plan).expect("a valid plan file").plan);
    assert!(outcome.violations.is_empty(), "{}", outcome.violations[0]);
    assert!(!outcome.truncated, "{} events", outcome.events);
    outcome
}

/// Checks a plan that shows a behavior of Kafka. If a change in timing makes it miss that behavior,
/// the plan has to be replaced.
fn assert_passes_with(exemption: Exemption, plan: &str) {
    let used = run_without_violation(plan).exemptions;
    assert!(used.contains(&exemption), "the plan no longer needs {exemption}, only {used:?}");
}

/// Checks a plan that showed a bug in klamm or in an invariant.
fn assert_passes_without_exemption(plan: &str) {
    assert_eq!(run_without_violation(plan).exemptions, []);
}

/// Checks a plan that shows a defect of Kafka, and does not set `klamm.repair.{repair}`.
fn assert_violates_unless_repaired(invariant: &str, repair: &str, plan: &str) {
    let unrepaired = run(&PlanFile::parse(plan).expect("a valid plan file").plan);
    assert_eq!(unrepaired.violated_invariant(), Some(invariant));
    let config = format!("    config \"klamm.repair.{repair}\" \"true\"\n    config ");
    run_without_violation(&plan.replacen("    config ", &config, 1));
}

#[test]
fn stale_leader_may_commit_transactions_that_no_later_leader_exposes() {
    assert_passes_with(
        Exemption::RemovedByStaleLeader,
        include_str!("plans/commit-by-last-stale-leader.kdl"),
    );
}

#[test]
fn empty_follower_restarts_at_batch_that_contains_its_log_end_offset() {
    assert_passes_with(Exemption::UncleanElection, include_str!("plans/empty-follower-inside-batch.kdl"));
}

#[test]
fn marker_of_lost_abort_may_block_transactional_id() {
    assert_passes_with(Exemption::UncommittedDecision, include_str!("plans/marker-of-lost-abort.kdl"));
}

#[test]
fn leader_without_producer_state_may_accept_second_batch_of_new_epoch() {
    assert_passes_with(
        Exemption::NoProducerState,
        include_str!("plans/new-epoch-without-producer-state.kdl"),
    );
}

#[test]
fn replica_truncated_into_compacted_gap_may_be_elected() {
    assert_passes_with(
        Exemption::CompactedForLostRecord,
        include_str!("plans/election-of-replica-truncated-into-gap.kdl"),
    );
}

#[test]
fn stale_leader_may_compact_in_favor_of_records_that_it_truncates_later() {
    assert_passes_with(
        Exemption::CompactedForLostRecord,
        include_str!("plans/compaction-by-stale-leader.kdl"),
    );
}

#[test]
fn classic_member_whose_join_timed_out_may_outlive_its_session() {
    assert_passes_with(Exemption::MemberWithoutSession, include_str!("plans/join-without-session.kdl"));
}

#[test]
fn stale_leader_may_compact_transactions_that_it_committed() {
    assert_passes_with(
        Exemption::RemovedByStaleLeader,
        include_str!("plans/transactions-compacted-by-stale-leader.kdl"),
    );
}

#[test]
fn stale_coordinator_may_let_record_join_previous_transaction() {
    assert_passes_with(
        Exemption::StaleCoordinatorAddsPartition,
        include_str!("plans/partition-added-by-stale-coordinator.kdl"),
    );
}

#[test]
fn uncommitted_state_that_coordinator_loaded_may_be_lost() {
    assert_passes_with(Exemption::UncommittedPartition, include_str!("plans/loaded-state-is-lost.kdl"));
}

#[test]
fn unreplicated_self_removal_from_two_voters_may_deadlock_quorum() {
    assert_passes_with(
        Exemption::QuorumDeadlock,
        include_str!("plans/leader-removes-itself-from-two-voters.kdl"),
    );
}

#[test]
fn raising_min_isr_does_not_protect_earlier_records() {
    assert_passes_with(Exemption::PowerLosses, include_str!("plans/min-isr-raised-after-power-loss.kdl"));
}

#[test]
fn follower_may_keep_divergent_records_below_log_start_of_leader() {
    assert_passes_with(
        Exemption::DivergenceBelowLogStart,
        include_str!("plans/divergence-below-log-start.kdl"),
    );
}

#[test]
fn leader_may_lack_consumed_record_that_crash_restored() {
    assert_passes_with(Exemption::RestoredRecords, include_str!("plans/consumed-record-restored.kdl"));
}

#[test]
fn leader_may_lack_acknowledged_record_that_crash_restored() {
    assert_passes_with(Exemption::RestoredRecords, include_str!("plans/acknowledged-record-restored.kdl"));
}

#[test]
fn restarted_coordinator_may_repeat_markers() {
    assert_passes_with(
        Exemption::RepeatedMarkers,
        include_str!("plans/markers-repeated-after-power-loss.kdl"),
    );
}

#[test]
fn restarted_coordinator_may_repeat_markers_of_its_predecessor() {
    assert_passes_with(Exemption::RepeatedMarkers, include_str!("plans/markers-repeated-by-next-leader.kdl"));
}

#[test]
fn deleted_marker_does_not_fence_after_a_restart() {
    assert_passes_with(Exemption::NoProducerState, include_str!("plans/marker-deleted-before-restart.kdl"));
}

#[test]
fn unclean_election_is_remembered_while_removed_replica_still_leads() {
    assert_passes_with(Exemption::UncleanElection, include_str!("plans/removed-replica-still-leads.kdl"));
}

#[test]
fn graceful_shutdown_before_metadata_flushes_recovered_logs() {
    assert_passes_without_exemption(include_str!("plans/shutdown-before-metadata.kdl"));
}

#[test]
fn record_that_replaced_another_may_be_above_high_watermark_after_crash() {
    assert_passes_with(Exemption::RemovedByStaleLeader, include_str!("plans/compaction-before-crash.kdl"));
}

#[test]
fn last_stable_offset_follows_log_start_offset_if_disk_is_full() {
    assert_passes_without_exemption(include_str!("plans/retention-on-full-disk.kdl"));
}

#[test]
fn leader_that_discarded_its_proposal_may_commit_without_new_member() {
    assert_passes_with(Exemption::DiscardedIsrProposal, include_str!("plans/discarded-isr-proposal.kdl"));
}

#[test]
fn transaction_deleted_by_unregistered_leader_stays_open() {
    assert_passes_with(
        Exemption::DeletedTransactionStart,
        include_str!("plans/open-transaction-deleted-by-stale-leader.kdl"),
    );
}

#[test]
fn truncated_marker_does_not_end_a_transaction_when_its_offset_is_deleted() {
    assert_passes_with(
        Exemption::DeletedTransactionStart,
        include_str!("plans/truncated-marker-below-log-start.kdl"),
    );
}

#[test]
fn one_run_of_retention_may_delete_by_size_and_by_time() {
    assert_passes_without_exemption(include_str!("plans/retention-by-size-and-time.kdl"));
}

#[test]
fn follower_may_have_records_that_a_stale_leader_deleted() {
    assert_passes_with(
        Exemption::RemovedByStaleLeader,
        include_str!("plans/records-deleted-by-stale-leader.kdl"),
    );
}

#[test]
fn unclean_election_is_remembered_while_removed_follower_has_lost_records() {
    assert_passes_with(
        Exemption::UncleanElection,
        include_str!("plans/removed-follower-has-lost-records.kdl"),
    );
}

#[test]
fn follower_may_copy_gap_that_a_crash_exposed() {
    assert_passes_with(Exemption::TruncationIntoBatch, include_str!("plans/gap-copied-by-follower.kdl"));
}

#[test]
fn follower_may_truncate_into_batch_at_earlier_log_start_of_leader() {
    assert_passes_with(
        Exemption::TruncationIntoBatch,
        include_str!("plans/gap-below-epoch-cache-of-leader.kdl"),
    );
}

#[test]
fn voter_removal_may_leave_high_watermark_above_new_majority() {
    assert_passes_without_exemption(include_str!("plans/voter-removed-while-stale-leader-runs.kdl"));
}

#[test]
fn log_without_producer_state_may_duplicate_transactional_batch() {
    assert_passes_with(
        Exemption::NoProducerState,
        include_str!("plans/transactional-retry-without-producer-state.kdl"),
    );
}

#[test]
fn new_member_may_wait_for_a_rebalance_beyond_its_session_timeout() {
    assert_passes_with(
        Exemption::NewMemberJoinTimeout,
        include_str!("plans/new-member-waits-for-rebalance.kdl"),
    );
}

#[test]
fn produce_timeout_starts_after_transaction_is_verified() {
    assert_passes_with(Exemption::SlowVerification, include_str!("plans/slow-transaction-verification.kdl"));
}

#[test]
fn record_that_replaced_another_may_be_above_lowered_high_watermark() {
    assert_passes_with(
        Exemption::RemovedByStaleLeader,
        include_str!("plans/follower-lowers-high-watermark.kdl"),
    );
}

#[test]
fn record_that_stale_leader_compacted_may_be_missing_after_restart() {
    assert_passes_with(
        Exemption::RemovedByStaleLeader,
        include_str!("plans/stale-leader-compacts-and-restarts.kdl"),
    );
}

#[test]
fn election_may_succeed_long_after_leader_lost_its_majority() {
    assert_passes_without_exemption(include_str!("plans/late-quorum-election.kdl"));
}

#[test]
fn early_writes_in_compacted_log_are_an_expected_loss() {
    assert_passes_with(
        Exemption::UnregisteredLeaderWrite,
        include_str!("plans/early-writes-to-transaction-log.kdl"),
    );
}

#[test]
fn power_loss_is_remembered_until_partition_has_a_leader() {
    assert_passes_with(Exemption::PowerLosses, include_str!("plans/power-loss-of-stale-leader.kdl"));
}

#[test]
fn stale_leader_may_handle_a_fetch_from_before_a_power_loss() {
    assert_passes_with(Exemption::FetchBeforePowerLoss, include_str!("plans/fetch-before-power-loss.kdl"));
}

#[test]
fn epoch_with_late_start_offset_may_be_first_in_log() {
    assert_passes_with(
        Exemption::UnregisteredLeaderEpoch,
        include_str!("plans/late-epoch-start-at-log-start.kdl"),
    );
}

#[test]
fn replica_that_never_received_a_marker_may_keep_transaction_open() {
    assert_passes_with(
        Exemption::MarkerDeletedBeforeReplication,
        include_str!("plans/marker-deleted-before-replication.kdl"),
    );
}

#[test]
fn new_leader_may_lose_to_concurrent_election() {
    assert_passes_without_exemption(include_str!("plans/concurrent-quorum-elections.kdl"));
}

#[test]
fn replica_with_a_gap_in_place_of_a_marker_may_keep_transaction_open() {
    assert_passes_with(
        Exemption::MarkerDeletedBeforeReplication,
        include_str!("plans/marker-lost-in-gap.kdl"),
    );
}

#[test]
fn coordinator_may_confirm_a_completion_that_it_loaded() {
    assert_passes_with(Exemption::UncommittedCompletion, include_str!("plans/uncommitted-completion.kdl"));
}

#[test]
fn discarded_proposal_is_tracked_when_another_replica_is_removed() {
    assert_passes_with(
        Exemption::DiscardedIsrProposal,
        include_str!("plans/proposal-discarded-while-replica-is-removed.kdl"),
    );
}

#[test]
fn loss_is_expected_until_early_writes_of_leader_are_committed() {
    assert_passes_with(
        Exemption::UnregisteredLeaderWrite,
        include_str!("plans/uncommitted-early-write-of-leader.kdl"),
    );
}

#[test]
fn follower_may_keep_record_of_an_epoch_that_its_leader_never_had() {
    assert_passes_with(
        Exemption::DivergenceInCompactedGap,
        include_str!("plans/epoch-compacted-away-on-leader.kdl"),
    );
}

#[test]
fn stale_coordinator_does_not_hide_the_state_of_the_current_one() {
    assert_passes_with(
        Exemption::TimedOutStateWrite,
        include_str!("plans/stale-coordinator-appends-state.kdl"),
    );
}

#[test]
fn leader_with_outdated_min_isr_may_commit_without_elr_member() {
    assert_passes_with(Exemption::LateMinIsrChange, include_str!("plans/leader-with-outdated-min-isr.kdl"));
}

#[test]
fn reassigned_replica_may_return_with_lost_records() {
    assert_passes_with(
        Exemption::LateMinIsrChange,
        include_str!("plans/reassigned-replica-returns-with-lost-records.kdl"),
    );
}

#[test]
fn truncation_may_remove_epoch_that_was_cached_before_registration() {
    assert_passes_with(
        Exemption::UnregisteredLeaderEpoch,
        include_str!("plans/epoch-cached-before-registration.kdl"),
    );
}

#[test]
fn classic_group_that_replaces_an_empty_one_may_repeat_its_generation() {
    assert_passes_with(
        Exemption::EmptyGroupReplaced,
        include_str!("plans/group-replaced-in-same-generation.kdl"),
    );
}

#[test]
fn late_heartbeat_may_get_a_stopped_broker_elected() {
    assert_passes_with(Exemption::UnfencedDuringShutdown, include_str!("plans/heartbeat-after-shutdown.kdl"));
}

#[test]
fn timed_out_write_leaves_a_transaction_open_only_without_its_repair() {
    let plan = include_str!("plans/partition-added-by-timed-out-write.kdl");
    assert_violates_unless_repaired("T5", "transaction.write", plan);
}

#[test]
fn retry_may_be_acknowledged_after_its_verification() {
    assert_passes_with(Exemption::SlowVerification, include_str!("plans/retry-waits-for-verification.kdl"));
}

#[test]
fn stale_coordinator_may_downgrade_a_group() {
    assert_passes_without_exemption(include_str!("plans/downgrade-by-stale-coordinator.kdl"));
}

#[test]
fn transaction_may_stay_stable_after_the_high_watermark_is_lowered() {
    assert_passes_with(
        Exemption::CompletedBeforeSnapshot,
        include_str!("plans/stable-above-lowered-high-watermark.kdl"),
    );
}

#[test]
fn group_may_be_downgraded_and_emptied_between_two_requests() {
    assert_passes_with(
        Exemption::EmptyGroupReplaced,
        include_str!("plans/group-replaced-after-downgrade.kdl"),
    );
}

#[test]
fn stale_coordinator_may_replace_an_empty_group() {
    assert_passes_with(
        Exemption::EmptyGroupReplaced,
        include_str!("plans/group-replaced-by-stale-coordinator.kdl"),
    );
}

#[test]
fn stale_offsets_duplicate_output_only_without_their_repair() {
    assert_violates_unless_repaired(
        "T9",
        "offset.fetch",
        include_str!("plans/offsets-from-stale-coordinator.kdl"),
    );
}

#[test]
fn follower_diverges_in_a_compacted_gap_only_without_its_repair() {
    assert_violates_unless_repaired(
        "S1",
        "compacted.epoch",
        include_str!("plans/compacted-divergent-batch.kdl"),
    );
}

#[test]
fn divergent_batch_is_still_recognized_after_its_compaction() {
    let plan = include_str!("plans/compacted-divergent-batch.kdl").replace("strict", "transactions");
    assert_passes_with(Exemption::DivergenceInCompactedGap, &plan);
}

#[test]
fn follower_whose_fetches_are_rejected_does_not_stop_time() {
    assert_passes_without_exemption(include_str!("plans/rejected-follower-fetch.kdl"));
}

#[test]
fn consumer_advances_past_an_empty_batch() {
    assert_passes_without_exemption(include_str!("plans/fetch-ends-with-empty-batch.kdl"));
}

#[test]
fn partition_that_is_removed_twice_during_one_fetch_leaves_the_session() {
    assert_passes_without_exemption(include_str!("plans/partition-left-in-fetch-session.kdl"));
}

#[test]
fn coordinator_that_missed_an_isr_expansion_cannot_expire_members() {
    let plan = PlanFile::parse(include_str!("plans/coordinator-misses-isr-expansion.kdl")).unwrap().plan;
    let outcome = run_with_full_trace(&plan);
    assert!(outcome.violations.is_empty(), "{}", outcome.violations[0]);
    assert!(!outcome.truncated, "{} events", outcome.events);
    assert_eq!(outcome.exemptions, []);
    // The session ends after 41 s, but the controller is unreachable until 65 s.
    let mut events = outcome.trace.iter();
    let removal =
        events.find(|event| matches!(event.kind, TraceKind::Group(GroupEvent::MemberRemoved { .. })));
    let removed_at = removal.expect("the member expires").at;
    assert!(removed_at > Timestamp::from_millis(64_000), "the coordinator could write at {removed_at}");
}

#[test]
fn delayed_produce_response_may_acknowledge_compacted_records() {
    let plan = PlanFile::parse(include_str!("plans/acknowledgement-after-compaction.kdl")).unwrap().plan;
    let outcome = run_with_full_trace(&plan);
    assert!(outcome.violations.is_empty(), "{}", outcome.violations[0]);
    assert!(!outcome.truncated, "{} events", outcome.events);
    assert_eq!(outcome.exemptions, []);
    // The breakpoint delays the responses of broker 5 from when it fires until it ends.
    let breakpoint_end = Timestamp::from_millis(13_419 + 25_000);
    let mut has_fired = false;
    let mut compacted_during_delay = false;
    for event in &outcome.trace {
        let is_delayed = has_fired && event.at < breakpoint_end && event.node == Some(NodeId(5));
        match &event.kind {
            TraceKind::FaultFired { .. } => has_fired = true,
            TraceKind::LogCompacted { partition, .. } if is_delayed && &*partition.topic == "t1" => {
                compacted_during_delay = true;
            }
            _ => {}
        }
    }
    assert!(compacted_during_delay, "the plan no longer compacts the records before the response");
}

#[test]
fn combined_node_that_stops_after_its_fault_has_ended_is_not_a_healthy_voter() {
    run_without_violation(include_str!("plans/combined-node-still-stopping.kdl"));
}
