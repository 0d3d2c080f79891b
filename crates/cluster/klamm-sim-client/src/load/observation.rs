//! What a load client sent and received, in order, for checks that judge a run from the outside.

use klamm_common::{Timestamp, TopicPartition};

use super::TransactionOutcome;

/// The identity of a load client's record.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct RecordId {
    /// The id of the client that produced the record.
    pub producer: u32,
    /// The number of its transaction, if any.
    pub transaction: Option<u64>,
    /// The record's value.
    pub number: u64,
}

/// An action of a load client, or a result that it received.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Observation {
    /// The client is a producer with these settings.
    Producer { acks_all: bool, idempotent: bool },
    /// The client is a consumer with this isolation level.
    Consumer { read_committed: bool },
    /// A batch is about to be sent for the first time.
    Send { partition: TopicPartition, records: Vec<RecordId> },
    /// A batch was acknowledged. `base_offset` is -1 if the broker returned none.
    Acknowledged { base_offset: i64, records: Vec<RecordId> },
    /// An idempotent producer bumped its epoch.
    EpochBumped,
    /// A transaction's commit is about to be requested.
    CommitRequested { transaction: u64 },
    /// A transaction has ended.
    Ended { transaction: u64, outcome: TransactionOutcome },
    /// Records were received, each with its offset.
    Polled { partition: TopicPartition, records: Vec<(i64, RecordId)> },
}

/// A client's observations. None are kept until [`Observations::start`] is called.
#[derive(Debug, Clone, Default)]
pub(crate) struct Observations(Option<Vec<(Timestamp, Observation)>>);

impl Observations {
    /// Starts keeping observations, with one that describes the client.
    pub(super) fn start(&mut self, client: Observation) {
        self.0 = Some(vec![(Timestamp::ZERO, client)]);
    }

    pub(super) fn add(&mut self, at: Timestamp, observation: impl FnOnce() -> Observation) {
        if let Some(all) = &mut self.0 {
            all.push((at, observation()));
        }
    }

    pub(crate) fn all(&self) -> &[(Timestamp, Observation)] {
        self.0.as_deref().unwrap_or_default()
    }
}

impl RecordId {
    /// Returns the ids of a batch's records.
    pub(super) fn of_batch(
        producer: u32,
        transaction: Option<u64>,
        numbers: impl IntoIterator<Item = u64>,
    ) -> Vec<Self> {
        numbers.into_iter().map(|number| Self { producer, transaction, number }).collect()
    }
}
