//! Adds partitions to a transaction, or verifies for a broker that they were added
//! (`handleAddPartitionsToTransaction`, `handleVerifyPartitionsInTransaction`).

use klamm_common::state::TransactionState;
use klamm_common::{Ctx, ReplyTo, TopicPartition};
use klamm_sorted::SortedSet;
use klamm_wire::legacy_errors::error_for_version;
use klamm_wire::messages::add_partitions_to_txn_response::AddPartitionsToTxnResult;
use klamm_wire::messages::{AddOffsetsToTxnResponse, ResponseKind};
use klamm_wire::{ApiKey, ErrorCode};

use super::TransactionCoordinator;
use super::add_partitions_response::AddPartitionsResponseId;
use super::change::CompletionAction;
use super::metadata::TxnTransitMetadata;
use super::requests::{AddPartitions, AddReply};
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
            Err(error) => {
                let request = match add.reply {
                    AddReply::Partitions(_) => "AddPartitionsToTxn",
                    AddReply::Offsets { .. } => "AddOffsetsToTxn",
                };
                self.trace_rejected(ctx, &add.transactional_id, request, error);
                self.respond_add_partitions(ctx, add, Err(error));
            }
        }
    }

    /// Prepares the transition. Returns `None` if the partitions are already in the transaction.
    fn prepare_add(
        &mut self,
        ctx: &Ctx<'_>,
        add: &AddPartitions,
    ) -> Result<Option<(i32, TxnTransitMetadata)>, ErrorCode> {
        if add.transactional_id.is_empty() {
            return Err(ErrorCode::InvalidRequest);
        }
        let (epoch, metadata) = self.transaction(&add.transactional_id)?;
        let metadata = metadata.ok_or(ErrorCode::InvalidProducerIdMapping)?;
        // Check this first: the producer may already have its new id while the completion of its
        // last transaction is pending.
        if metadata.pending.is_some() {
            return Err(ErrorCode::ConcurrentTransactions);
        }
        let current = &metadata.current;
        if current.producer_id != add.producer_id {
            return Err(ErrorCode::InvalidProducerIdMapping);
        }
        if current.producer_epoch != add.producer_epoch {
            return Err(ErrorCode::ProducerFenced);
        }
        if current.state.is_prepared() {
            return Err(ErrorCode::ConcurrentTransactions);
        }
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
        let result = match self.verify(add) {
            Ok(added) => add.result(|partition| {
                if added.contains(partition) { ErrorCode::None } else { ErrorCode::TransactionAbortable }
            }),
            Err(error) => {
                self.trace_rejected(ctx, &add.transactional_id, "AddPartitionsToTxn verification", error);
                add.result(|_| error)
            }
        };
        self.add_result(ctx, response_id, result);
    }

    fn verify(&mut self, add: &AddPartitions) -> Result<&SortedSet<TopicPartition>, ErrorCode> {
        if add.transactional_id.is_empty() {
            return Err(ErrorCode::InvalidRequest);
        }
        let (_, metadata) = self.transaction(&add.transactional_id)?;
        let current = &metadata.ok_or(ErrorCode::InvalidProducerIdMapping)?.current;
        if current.producer_id != add.producer_id {
            return Err(ErrorCode::InvalidProducerIdMapping);
        }
        if current.producer_epoch != add.producer_epoch {
            return Err(ErrorCode::ProducerFenced);
        }
        if current.state.is_prepared() {
            return Err(ErrorCode::ConcurrentTransactions);
        }
        Ok(&current.partitions)
    }

    /// Sends the result of adding partitions. Clients before version 2 do not support
    /// `PRODUCER_FENCED`.
    pub(super) fn respond_add_partitions(
        &mut self,
        ctx: &mut Ctx<'_>,
        add: AddPartitions,
        result: Result<(), ErrorCode>,
    ) {
        let error = result.err().unwrap_or(ErrorCode::None);
        match add.reply {
            AddReply::Offsets { to, version } => {
                let error = error_for_version(error, ApiKey::AddOffsetsToTxn, version);
                let response = AddOffsetsToTxnResponse::default().with_error_code(error.code());
                ctx.reply(to, ResponseKind::AddOffsetsToTxn(response));
            }
            AddReply::Partitions(id) => {
                let version = self.add_partitions_responses.version(id);
                let error = error_for_version(error, ApiKey::AddPartitionsToTxn, version);
                self.add_result(ctx, id, add.result(|_| error));
            }
        }
    }
}
