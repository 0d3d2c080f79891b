//! State transitions that are waiting to be committed, and their completion actions.

use klamm_common::trace::cause::TransactionCause;
use klamm_common::{Ctx, Removed, ReplyTo};
use klamm_wire::StrBytes;

use super::metadata::{NO_PRODUCER_EPOCH, TxnTransitMetadata};
use super::requests::{AddPartitions, EndReply, EndTransaction};
use crate::owned::to_owned_str;
use crate::reason::duration;

/// A change that is in the log but not yet committed.
#[derive(Debug, Clone)]
pub(crate) struct PendingChange {
    /// The transition of each transactional id. There are several only when ids expire together.
    pub(super) transits: Vec<(StrBytes, TxnTransitMetadata)>,
    pub(super) action: CompletionAction,
}

impl PendingChange {
    /// Returns the transactional id, or the first of those that expire together.
    pub(super) fn first_id(&self) -> &str {
        self.transits.first().map_or("", |(id, _)| id)
    }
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
                (EndReply::TimedOut { .. }, _) => TransactionCause::TimedOut,
                (EndReply::Init { .. }, _) => TransactionCause::FencedByNewProducer,
                (EndReply::Client { .. }, true) => TransactionCause::CommitRequested,
                (EndReply::Client { .. }, false) => TransactionCause::AbortRequested,
            },
            Self::Complete(_) => TransactionCause::MarkersWritten,
            Self::Expire => TransactionCause::Expired,
        }
    }

    /// Reports the producer epoch that a committed transition has fenced, and the transaction that
    /// it has aborted. `before` is the previous producer id and epoch.
    pub(super) fn report_fencing(
        &self,
        ctx: &mut Ctx<'_>,
        id: &StrBytes,
        before: (i64, i16),
        current: &TxnTransitMetadata,
    ) {
        const NEW_PRODUCER: &str = "a producer sent InitProducerId with the same transactional id";
        let (reason, (producer_id, epoch)) = match self {
            Self::Init { producer, .. } if before != *producer && before.1 != NO_PRODUCER_EPOCH => {
                (NEW_PRODUCER.to_owned(), before)
            }
            Self::End { end, .. } => {
                let reason = match end.reply {
                    EndReply::Client { .. } => return,
                    EndReply::Init { .. } => NEW_PRODUCER.to_owned(),
                    EndReply::TimedOut { by_fault: true } => {
                        "an injected fault timed out the transaction".to_owned()
                    }
                    EndReply::TimedOut { by_fault: false } => {
                        let timeout = duration(current.timeout_ms);
                        format!("the transaction was open for more than {timeout} (transaction.timeout.ms)")
                    }
                };
                ctx.report_removal(Removed::Transaction(to_owned_str(id)), &reason);
                // The coordinator aborts with the epoch after the producer's.
                (reason, (end.producer_id, end.producer_epoch.saturating_sub(1)))
            }
            _ => return,
        };
        let transactional_id = to_owned_str(id);
        ctx.report_removal(Removed::ProducerEpoch { transactional_id, producer_id, epoch }, reason);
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
