//! The invariants, one per file, except that closely related ones share a file. Each has a test
//! that violates it deliberately.
//!
//! A rule reads the checker's `model` and adds violations to the report. It does not depend on the
//! world.

pub(super) mod g01_groups;
pub(super) mod g04_consumer_groups;
pub(super) mod g06_commits;
pub(super) mod g08_sessions;
pub(super) mod g09_at_least_once;
pub(super) mod h01_history;
pub(super) mod h02_reasons;
pub(super) mod k01_quorum;
pub(super) mod k09_metadata;
pub(super) mod k11_stable_leadership;
pub(super) mod l01_liveness;
pub(super) mod l06_transactions;
pub(super) mod l08_groups;
pub(super) mod p01_idempotence;
pub(super) mod p05_definite_error;
pub(super) mod p06_producer_state;
pub(super) mod s01_log_matching;
pub(super) mod s02_leader_completeness;
pub(super) mod s04_replication_quorum;
pub(super) mod s05_no_global_loss;
pub(super) mod s06_consistent_read;
pub(super) mod s07_strong_isr;
pub(super) mod s08_offset_order;
pub(super) mod s09_high_watermark;
pub(super) mod s11_ack_justified;
pub(super) mod s12_well_formed;
pub(super) mod s13_single_writer;
pub(super) mod s14_epochs;
pub(super) mod s15_registration;
pub(super) mod s16_truncation;
pub(super) mod s17_unclean_exclusion;
pub(super) mod s18_broker_identity;
pub(super) mod s19_fencing;
pub(super) mod s20_purgatory;
pub(super) mod s21_retention;
pub(super) mod s22_compaction;
pub(super) mod t01_read_committed;
pub(super) mod t03_last_stable;
pub(super) mod t04_atomic;
pub(super) mod t05_no_hanging;
pub(super) mod t06_states;
pub(super) mod t08_zombies;
pub(super) mod t09_offsets;

use super::report::Invariant;

/// All invariants that a [`Checker`](super::Checker) verifies.
pub const INVARIANTS: &[Invariant] = &[
    s01_log_matching::S1,
    s02_leader_completeness::S2,
    s02_leader_completeness::S3,
    s04_replication_quorum::S4,
    s05_no_global_loss::S5,
    s06_consistent_read::S6,
    s07_strong_isr::S7,
    s08_offset_order::S8,
    s09_high_watermark::S9,
    s09_high_watermark::S10,
    s11_ack_justified::S11,
    s12_well_formed::S12,
    s13_single_writer::S13,
    s14_epochs::S14,
    s15_registration::S15,
    s16_truncation::S16,
    s17_unclean_exclusion::S17,
    s18_broker_identity::S18,
    s19_fencing::S19,
    s20_purgatory::S20,
    s21_retention::S21,
    s22_compaction::S22,
    k01_quorum::K1,
    k01_quorum::K2,
    k01_quorum::K3,
    k01_quorum::K4,
    k01_quorum::K5,
    k01_quorum::K6,
    k01_quorum::K7,
    k01_quorum::K8,
    k09_metadata::K9,
    k09_metadata::K10,
    k11_stable_leadership::K11,
    k01_quorum::K12,
    k09_metadata::K13,
    k09_metadata::K14,
    p01_idempotence::P1,
    p01_idempotence::P2,
    p01_idempotence::P3,
    s11_ack_justified::P4,
    p05_definite_error::P5,
    p06_producer_state::P6,
    t01_read_committed::T1,
    t01_read_committed::T2,
    t03_last_stable::T3,
    t04_atomic::T4,
    t05_no_hanging::T5,
    t06_states::T6,
    t06_states::T7,
    t08_zombies::T8,
    t09_offsets::T9,
    t04_atomic::T10,
    t08_zombies::T11,
    t01_read_committed::T12,
    g01_groups::G1,
    g01_groups::G2,
    g01_groups::G3,
    g04_consumer_groups::G4,
    g04_consumer_groups::G5,
    g06_commits::G6,
    g04_consumer_groups::G7,
    g08_sessions::G8,
    g09_at_least_once::G9,
    l01_liveness::L1,
    l01_liveness::L2,
    l01_liveness::L3,
    l01_liveness::L4,
    l01_liveness::L5,
    l06_transactions::L6,
    l01_liveness::L7,
    l08_groups::L8,
    l01_liveness::L9,
    l01_liveness::L10,
    l01_liveness::L11,
    l01_liveness::L12,
    h01_history::H1,
    h02_reasons::H2,
];
