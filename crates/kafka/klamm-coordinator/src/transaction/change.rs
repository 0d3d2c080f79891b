//! State transitions that are waiting to be committed, and their completion actions.

use klamm_common::ReplyTo;
use klamm_common::trace::cause::TransactionCause;
use klamm_wire::StrBytes;

use super::metadata::TxnTransitMetadata;
use super::requests::{AddPartitions, EndReply, EndTransaction};

/// A change that is in the log but not yet committed.
#[derive(Debug, Clone)]
pub(crate) struct PendingChange {
    /// The transition of each transactional id. There are several only when ids expire together.
    pub(super) transits: Vec<(StrBytes, TxnTransitMetadata)>,
    pub(super) action: CompletionAction,
}

/// The action to run once a change is committed or has failed.
#[derive(Debug, Clone)]
pub(crate) enum CompletionAction {
    /// Sends an InitProducerId response.
    Init {
        to: ReplyTo,
        version: i16,
        /// The producer id and epoch.
        producer: (i64, i16),
    },
    /// Sends the result of adding partitions.
    Add(AddPartitions),
    /// Responds to the request that ended the transaction, and sends the markers.
    End {
        end: EndTransaction,
        /// Whether the response carries the producer id and epoch for the next transaction
        /// (KIP-890).
        bumps_epoch: bool,
        /// Whether the producer is being fenced.
        is_epoch_fence: bool,
    },
    /// The final transition, after every partition has its marker.
    Complete(Completion),
    /// The removal of expired transactional ids.
    Expire,
}

impl CompletionAction {
    /// Returns the cause of the transition, for the trace.
    pub(super) const fn cause(&self) -> TransactionCause {
        match self {
            Self::Init { .. } => TransactionCause::ProducerInitialized,
            Self::Add(_) => TransactionCause::PartitionsAdded,
            Self::End { end, .. } => match (&end.reply, end.commit) {
                (EndReply::TimedOut, _) => TransactionCause::TimedOut,
                (EndReply::Init { .. }, _) => TransactionCause::FencedByNewProducer,
                (EndReply::Client { .. }, true) => TransactionCause::CommitRequested,
                (EndReply::Client { .. }, false) => TransactionCause::AbortRequested,
            },
            Self::Complete(_) => TransactionCause::MarkersWritten,
            Self::Expire => TransactionCause::Expired,
        }
    }
}

/// A prepared transaction, with the transition to apply once every partition has its marker.
#[derive(Debug, Clone)]
pub(crate) struct Completion {
    pub(super) transactional_id: StrBytes,
    /// The coordinator epoch.
    pub(super) epoch: i32,
    /// The transition to `CompleteCommit` or `CompleteAbort`.
    pub(super) transit: TxnTransitMetadata,
}
