//! The keys that repair defects of Apache Kafka. Kafka does not have them.
//!
//! A cluster reproduces Kafka's defects unless a key is set. The simulator's `strict` profile sets
//! all of them, which tests each repair and lets its checker do without the defect's exemption.

use super::def::{Valid, config_keys};

/// The prefix of every key's name.
pub const PREFIX: &str = "klamm.repair.";

config_keys! {
    /// The broker configuration keys that repair defects of Apache Kafka, sorted by name.
    REPAIR_KEYS {
        /// Whether compaction retains the header of each leader epoch's first batch. Kafka removes
        /// it, so a new replica does not learn where the epoch starts.
        COMPACTED_EPOCH: bool = "klamm.repair.compacted.epoch", default "false", Valid::Any, Low, ReadOnly, internal true;
        /// Whether a leader keeps its pending ISR proposal when it receives metadata for a
        /// partition epoch that it already has. Kafka discards the proposal.
        ISR_PROPOSAL: bool = "klamm.repair.isr.proposal", default "false", Valid::Any, Low, ReadOnly, internal true;
        /// Whether the session of a classic member of a consumer group starts when its join is
        /// written. Kafka starts it only if the write is committed in time.
        MEMBER_SESSION: bool = "klamm.repair.member.session", default "false", Valid::Any, Low, ReadOnly, internal true;
        /// Whether a group coordinator commits a record before it returns stable offsets. Kafka
        /// returns them even if the coordinator has been replaced.
        OFFSET_FETCH: bool = "klamm.repair.offset.fetch", default "false", Valid::Any, Low, ReadOnly, internal true;
        /// Whether a new transaction coordinator waits until its log is committed before it loads
        /// it. Kafka loads uncommitted records and acts on them.
        TRANSACTION_LOAD: bool = "klamm.repair.transaction.load", default "false", Valid::Any, Low, ReadOnly, internal true;
        /// Whether a transaction coordinator loads its log again if a write fails after it was
        /// appended. Kafka continues from the previous state.
        TRANSACTION_WRITE: bool = "klamm.repair.transaction.write", default "false", Valid::Any, Low, ReadOnly, internal true;
        /// Whether a restarted broker leads no partition until the metadata has its new
        /// registration. Kafka resumes the leadership of its previous incarnation.
        UNREGISTERED_LEADER: bool = "klamm.repair.unregistered.leader", default "false", Valid::Any, Low, ReadOnly, internal true;
    }
}
