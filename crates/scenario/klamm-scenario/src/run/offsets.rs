//! The `list-offsets` step (ListOffsets).

use klamm_common::{NodeId, TopicPartition};
use klamm_sim_client::rules::offsets;
use klamm_wire::{ApiKey, ErrorCode, Request};

use super::step_error::StepError;
use super::wait::Timeouts;
use super::{Runner, requests};
use crate::backend::{Backend, RequestOutcome};
use crate::report::{ClientOutcome, ClientResult, Failure, Operation};
use crate::step::{ListOffsets, OffsetSpec};

/// The ListOffsets version that added the max-timestamp lookup (KIP-734). Later versions are not
/// needed.
const VERSION: i16 = 7;

impl<T: Backend> Runner<T> {
    pub(super) fn list_offsets(&mut self, spec: &ListOffsets) -> Vec<Failure> {
        let result = self.offset_of(spec);
        let partition = &spec.partition;
        let lookup = match spec.offset_spec {
            OffsetSpec::Earliest => "earliest".to_owned(),
            OffsetSpec::Latest => "latest".to_owned(),
            OffsetSpec::MaxTimestamp => "max-timestamp".to_owned(),
            OffsetSpec::Ago(ago) => crate::syntax::time::show(ago),
        };
        let (error, offset) = match result {
            Ok(offset) => (StepError::NONE, Some(offset)),
            Err(error) => (error, None),
        };
        let actual = offset.map_or_else(|| error.to_string(), |offset| offset.to_string());
        let summary = format!("looks up {partition} {lookup}: {actual}");
        let outcome = ClientOutcome::new(&spec.client, Operation::Other, &summary).with_error(&error);
        self.client_results.push(ClientResult::new(format!("{} {summary}", spec.client), outcome));
        let name = format!("offset lookup for {partition} ({lookup})");
        if !error.is_named(&spec.error) {
            return vec![Failure::of_result(name, &spec.error, &error)];
        }
        match spec.offset {
            Some(expected) if offset != Some(expected) => {
                vec![Failure::new(name, format!("offset {expected}"), format!("offset {actual}"))]
            }
            _ => Vec::new(),
        }
    }

    fn offset_of(&mut self, spec: &ListOffsets) -> Result<i64, StepError> {
        let Some(consumer) = self.consumers.get(&spec.client) else {
            return Err(ErrorCode::UnknownServerError.into());
        };
        let (client, timeout, read_committed) = consumer.request_settings();
        let timeouts: Timeouts = Timeouts::per_request(timeout);
        let leader = match spec.broker {
            Some(broker) => broker,
            None => self.leader_of(client, &spec.partition, timeouts)?,
        };
        let version = self.negotiate_version(client, ApiKey::ListOffsets, VERSION, timeouts)?;
        let timestamp = match spec.offset_spec {
            OffsetSpec::Latest => offsets::LATEST,
            OffsetSpec::Earliest => offsets::EARLIEST,
            OffsetSpec::MaxTimestamp if version < VERSION => {
                return Err(ErrorCode::UnsupportedVersion.into());
            }
            OffsetSpec::MaxTimestamp => offsets::MAX_TIMESTAMP,
            OffsetSpec::Ago(ago) => {
                let ago = i64::try_from(ago.as_millis()).unwrap_or(i64::MAX);
                self.backend.wall_millis().saturating_sub(ago).max(0)
            }
        };
        let partition = (spec.partition.partition, spec.epoch.unwrap_or(-1));
        let request = offsets::list_offsets(&spec.partition.topic, [partition], timestamp, read_committed);
        let ticket =
            self.backend.send(client, leader, ApiKey::ListOffsets, version, Request::ListOffsets(request));
        match self.await_response_within(ticket, timeouts) {
            Some(RequestOutcome::Response(response)) => {
                offsets::listed_offset(&response).map(|found| found.offset).map_err(StepError::Kafka)
            }
            Some(_) => Err(StepError::Disconnected),
            None => Err(ErrorCode::RequestTimedOut.into()),
        }
    }

    /// Returns a partition's leader according to the first broker that responds in time.
    fn leader_of(
        &mut self,
        client: u32,
        partition: &TopicPartition,
        timeouts: Timeouts,
    ) -> Result<NodeId, StepError> {
        let (key, version) = requests::METADATA;
        let mut error = StepError::Disconnected;
        for broker in self.backend.brokers() {
            let request = requests::metadata(&partition.topic, false);
            let ticket = self.backend.send(client, broker, key, version, request);
            match self.await_response_within(ticket, timeouts) {
                Some(RequestOutcome::Response(response)) => {
                    return requests::leader(&response, partition.partition);
                }
                Some(_) => {}
                None => error = ErrorCode::RequestTimedOut.into(),
            }
        }
        Err(error)
    }
}
