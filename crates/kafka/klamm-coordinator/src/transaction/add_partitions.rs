//! Adds partitions to a transaction, or verifies for a broker that they were added
//! (`handleAddPartitionsToTransaction`, `handleVerifyPartitionsInTransaction`).

use klamm_common::state::TransactionState;
use klamm_common::{Ctx, Rejection, ReplyTo, TopicPartition};
use klamm_sorted::SortedSet;
use klamm_wire::messages::add_partitions_to_txn_response::AddPartitionsToTxnResult;
use klamm_wire::messages::{AddOffsetsToTxnResponse, ResponseKind};
use klamm_wire::{ApiKey, ErrorCode};

use super::add_partitions_response::AddPartitionsResponseId;
use super::change::CompletionAction;
use super::metadata::{TransactionMetadata, TxnTransitMetadata};
use super::requests::{AddPartitions, AddReply};
use super::{TransactionCoordinator, rejections};
use crate::host::Host;

impl TransactionCoordinator {
    /// Starts an AddPartitionsToTxn response for the given number of transactions. If there are
    /// none, it is sent immediately.
    pub fn start_add_partitions_response(
        &mut self,
        ctx: &mut Ctx<'_>,
        to: ReplyTo,
        version: i16,
        transactions: usize,
    ) -> AddPartitionsResponseId {
        self.add_partitions_responses.start(ctx, to, version, transactions)
    }

    /// Adds one transaction's result to a response.
    pub fn add_result(
        &mut self,
        ctx: &mut Ctx<'_>,
        id: AddPartitionsResponseId,
        result: AddPartitionsToTxnResult,
    ) {
        self.add_partitions_responses.add(ctx, id, result);
    }

    /// Adds partitions to a transaction. The first partition starts the transaction.
    pub fn add_partitions(&mut self, host: &mut dyn Host, ctx: &mut Ctx<'_>, add: AddPartitions) {
        match self.prepare_add(ctx, &add) {
            Ok(Some((epoch, transit))) => {
                let id = add.transactional_id.clone();
                self.append(host, ctx, &id, epoch, transit, CompletionAction::Add(add));
            }
            Ok(None) => self.respond_add_partitions(ctx, add, Ok(())),
            Err(rejection) => {
                let request = match add.reply {
                    AddReply::Partitions(_) => "AddPartitionsToTxn",
                    AddReply::Offsets { .. } => "AddOffsetsToTxn",
                };
                self.trace_rejected(ctx, &add.transactional_id, request, rejection.code);
                self.respond_add_partitions(ctx, add, Err(rejection));
            }
        }
    }

    /// Prepares the transition. Returns `None` if the partitions are already in the transaction.
    fn prepare_add(
        &mut self,
        ctx: &Ctx<'_>,
        add: &AddPartitions,
    ) -> Result<Option<(i32, TxnTransitMetadata)>, Rejection> {
        if add.transactional_id.is_empty() {
            return Err(rejections::empty_transactional_id());
        }
        let (epoch, metadata) = self.transaction(&add.transactional_id)?;
        let metadata = metadata.ok_or_else(|| rejections::unknown_id(&add.transactional_id))?;
        // Check this first: the producer may already have its new id while the completion of its
        // last transaction is pending.
        if metadata.pending.is_some() {
            return Err(rejections::concurrent(&add.transactional_id, metadata));
        }
        add.validate(metadata)?;
        let current = &metadata.current;
        let is_ongoing = current.state == TransactionState::Ongoing;
        if is_ongoing && add.partitions().all(|partition| current.partitions.contains(&partition)) {
            return Ok(None);
        }
        // Copy the topic names, so that they do not keep the request's buffer alive.
        let partitions: SortedSet<TopicPartition> = add
            .topics
            .iter()
            .flat_map(|(topic, ids)| {
                let topic = crate::owned::to_owned_str(topic);
                ids.iter().map(move |id| TopicPartition::new(topic.clone(), *id))
            })
            .collect();
        let transit = metadata.prepare_add_partitions(partitions, ctx.wall.millis(), add.client_version)?;
        Ok(Some((epoch, transit)))
    }

    /// Verifies that partitions are in a transaction, without changing it.
    pub fn verify_partitions(&mut self, ctx: &mut Ctx<'_>, add: &AddPartitions) {
        let AddReply::Partitions(response_id) = add.reply else { return };
        let (result, rejection) = match self.verify(add) {
            Ok(added) => {
                let error = ErrorCode::TransactionAbortable;
                let missing =
                    add.partitions().find(|partition| !added.contains(partition)).map(|partition| {
                        let id = &add.transactional_id;
                        Rejection::new(error, format!("{partition} was not added to the transaction of {id}"))
                    });
                (
                    add.result(|partition| if added.contains(partition) { ErrorCode::None } else { error }),
                    missing,
                )
            }
            Err(rejection) => {
                let request = "AddPartitionsToTxn verification";
                self.trace_rejected(ctx, &add.transactional_id, request, rejection.code);
                (add.result(|_| rejection.code), Some(rejection))
            }
        };
        if let Some(rejection) = rejection {
            self.add_partitions_responses.reject(ctx, response_id, rejection);
        }
        self.add_result(ctx, response_id, result);
    }

    fn verify(&mut self, add: &AddPartitions) -> Result<&SortedSet<TopicPartition>, Rejection> {
        if add.transactional_id.is_empty() {
            return Err(rejections::empty_transactional_id());
        }
        let (_, metadata) = self.transaction(&add.transactional_id)?;
        let metadata = metadata.ok_or_else(|| rejections::unknown_id(&add.transactional_id))?;
        add.validate(metadata)?;
        Ok(&metadata.current.partitions)
    }

    /// Sends the result of adding partitions. Clients before version 2 do not support
    /// `PRODUCER_FENCED`.
    pub(super) fn respond_add_partitions(
        &mut self,
        ctx: &mut Ctx<'_>,
        add: AddPartitions,
        result: Result<(), Rejection>,
    ) {
        match add.reply {
            AddReply::Offsets { to, version } => {
                let api = (ApiKey::AddOffsetsToTxn, version);
                let reject = |rejection| rejections::reject_for_version(ctx, to, api, rejection);
                let error = result.err().map_or(ErrorCode::None, reject);
                let response = AddOffsetsToTxnResponse::default().with_error_code(error.code());
                ctx.reply(to, ResponseKind::AddOffsetsToTxn(response));
            }
            AddReply::Partitions(id) => {
                let reject = |rejection| self.add_partitions_responses.reject(ctx, id, rejection);
                let error = result.err().map_or(ErrorCode::None, reject);
                self.add_result(ctx, id, add.result(|_| error));
            }
        }
    }
}

impl AddPartitions {
    /// Checks that the request is from the current producer, and that its transaction is not
    /// ending.
    fn validate(&self, metadata: &TransactionMetadata) -> Result<(), Rejection> {
        let (id, current) = (&self.transactional_id, &metadata.current);
        let producer = (self.producer_id, self.producer_epoch);
        if current.producer_id != self.producer_id {
            return Err(rejections::other_producer_id(id, current, producer));
        }
        if current.producer_epoch != self.producer_epoch {
            return Err(rejections::fenced(id, current, producer));
        }
        if current.state.is_prepared() {
            return Err(rejections::concurrent(id, metadata));
        }
        Ok(())
    }
}
