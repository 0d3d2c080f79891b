//! The checker's model ("ghost state"): facts about the cluster that no single node knows.
//!
//! For each partition, the model records what was committed, acknowledged and consumed, which
//! broker wrote in which epoch, and each replica's entire log. It depends on neither the world nor
//! the rules. The checker updates it, and the rules read it.
//!
//! # Tolerated divergence
//!
//! Replicas must agree on committed records, but Kafka itself lets them diverge in four cases. The
//! model records each case in the affected [`Replica`], and the rules exempt it. The examples use a
//! partition on brokers 1, 2 and 3.
//!
//! **`early_writes`.** Broker 1 leads in epoch 0, with records 0 to 9 committed, and crashes.
//! Broker 2 leads in epoch 1 and commits record 10. Broker 1 restarts. According to the stale
//! metadata on its disk it still leads in epoch 0, and its own group coordinator appends a record
//! at offset 10 before the controller has registered the broker. Two different records now have
//! offset 10. Broker 1's is an early write until broker 1 truncates it.
//!
//! **`kept_in_gap`.** The topic is compacted. The leader, broker 2, has offsets 0 to 4 of epoch 0,
//! then 8 and 9 of epoch 1, because it replicated a log from which the rest had been removed.
//! Broker 2 therefore believes that epoch 0 ended at offset 8. Broker 3 still has an uncommitted
//! record 5 of epoch 0. It fetches from offset 6 with last fetched epoch 0. That is consistent with
//! the leader's epoch cache, so broker 2 reports no divergence, and broker 3 keeps record 5 in the
//! gap of its leader's log.
//!
//! **`kept_below_start`.** Broker 3 has an uncommitted record 5 of epoch 0. Broker 2 leads in epoch
//! 1, commits a different record 5, and deletes all records below offset 6. It no longer knows
//! where epoch 0 ended, so broker 3 keeps its record 5 until it learns the new log start offset.
//!
//! **`forgotten_members`.** Broker 1 leads and proposes adding broker 3 to the ISR. From then on,
//! broker 1 commits nothing that broker 3 does not have. Then a metadata update arrives that broker
//! 1 already knew from an earlier AlterPartition response, and broker 1 discards its pending
//! proposal. The controller has accepted the proposal and may elect broker 3, but broker 1 does not
//! wait for broker 3 until it learns that. Broker 3 is a forgotten member. If broker 1 commits
//! records in the meantime, a loss is expected (`Partition::detect_forgotten_candidate`).
//!
//! A broker with such a divergent record may be elected. The records committed at those offsets
//! are then lost, which the checker reports as an expected loss
//! (`Partition::detect_divergent_leader`).

mod divergence;
mod group_changes;
mod log;
mod newest;
mod partition;
mod replica;
mod transactions;

pub(super) use self::group_changes::{GroupChange, GroupDeletions, Incarnation};
pub(super) use self::log::{Entry, LogModel};
pub(super) use self::newest::{NewestByKey, NewestRecord};
pub(super) use self::partition::{Ack, Partition, Retention};
#[cfg(test)]
pub(super) use self::replica::EpochHistory;
pub(super) use self::replica::Replica;
pub(super) use self::transactions::{CompletedTxn, Marker, OpenTxn, Tag, TxnState, Txns};

/// The internal topic that stores groups and their offsets.
pub(super) const OFFSETS_TOPIC: &str = "__consumer_offsets";
/// The internal topic that stores transaction state.
pub(super) const STATE_TOPIC: &str = "__transaction_state";
