//! Sets a transactional id's producer epoch, to test epoch exhaustion.

use klamm_common::TopicPartition;
use klamm_sim_client::rules::produce::Produce;
use klamm_sim_client::rules::{ProducerIdAndEpoch, errors, millis};
use klamm_wire::internal::Schema as _;
use klamm_wire::internal::txn::{TransactionLogKey, TransactionLogValue, TransactionRecordKey};
use klamm_wire::{ErrorCode, StrBytes};

use super::step_error::StepError;
use super::wait::Timeouts;
use super::{Runner, requests};
use crate::backend::{Backend, RequestOutcome};
use crate::step::TransactionStep;

/// The topic in which transaction coordinators store their state.
const STATE_TOPIC: &str = "__transaction_state";
/// The client id that Kafka allows to write to internal topics (`AdminUtils.ADMIN_CLIENT_ID`).
const ADMIN_CLIENT_ID: &str = "__admin_client";

impl<T: Backend> Runner<T> {
    /// Writes the transaction log record of a transactional id directly, as an admin client may
    /// (`AdminUtils`). The coordinator sees the new epoch after it reloads its log.
    pub(super) fn write_epoch(
        &mut self,
        step: &TransactionStep,
        epoch: i16,
        timeouts: Timeouts,
    ) -> StepError {
        let Some(producer) = self.producers.get(&step.client) else {
            return ErrorCode::UnknownServerError.into();
        };
        let (Some(spec), Some(ProducerIdAndEpoch { id: producer_id, .. })) =
            (producer.spec().transactional.clone(), producer.id_and_epoch())
        else {
            return ErrorCode::InvalidTxnState.into();
        };
        let partitions = self.backend.topics().get(STATE_TOPIC.as_bytes()).copied().unwrap_or(0);
        if partitions == 0 {
            return ErrorCode::UnknownTopicOrPartition.into();
        }
        let at = TopicPartition::new(STATE_TOPIC, klamm_world::coordinator_partition(&spec.id, partitions));
        let now = self.backend.wall_millis();
        let key = TransactionLogKey { transactional_id: StrBytes::from(spec.id.clone()) };
        let value = TransactionLogValue {
            producer_id,
            producer_epoch: epoch,
            transaction_timeout_ms: millis(spec.timeout),
            transaction_last_update_timestamp_ms: now,
            transaction_start_timestamp_ms: -1,
            ..TransactionLogValue::default()
        };
        let (Ok(key), Ok(value)) = (TransactionRecordKey::from(key).encode(), value.to_versioned_bytes(0))
        else {
            return ErrorCode::UnknownServerError.into();
        };
        let request = Produce::new(at.clone(), -1).request(|batch| {
            batch.push(now, Some(&key), Some(&value), &[]);
        });
        let leader = self.backend.partition(&at.topic, at.partition).and_then(|status| status.leader);
        let Some(leader) = leader else { return ErrorCode::LeaderNotAvailable.into() };
        let client = self.temporary_client();
        self.backend.set_client_id(client, ADMIN_CLIENT_ID);
        let ticket = self.backend.send(client, leader, requests::PRODUCE.0, requests::PRODUCE.1, request);
        match self.await_response_within(ticket, timeouts) {
            Some(RequestOutcome::Response(response)) => {
                errors::for_code(requests::produced(&response).0).into()
            }
            _ => StepError::Disconnected,
        }
    }
}
