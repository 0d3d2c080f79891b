//! Appends records on behalf of the code that started the cluster.

use std::fmt;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use klamm_common::TopicPartition;
use klamm_types::{Error, ErrorKind};
use klamm_wire::messages::produce_request::{PartitionProduceData, TopicProduceData};
use klamm_wire::messages::produce_response::PartitionProduceResponse;
use klamm_wire::messages::{ProduceRequest, ResponseKind};
use klamm_wire::{ApiKey, ErrorCode, Request, Response};
use klamm_world::Input;
use klamm_world::fault::Fault;
use tokio::time::{sleep, timeout};

use super::Server;
use crate::ServerSettings;
use crate::change::Change;
use crate::config::settings::StartError;
use crate::net::local_request::send_request;
use crate::records::file::partition_count;
use crate::runtime::enter;

/// The Produce version to use, which every emulated release supports.
const PRODUCE_VERSION: i16 = 9;
const REQUEST_TIMEOUT_MS: i32 = 30_000;
pub(super) const RETRY_BACKOFF: Duration = Duration::from_millis(50);

/// An encoded record batch, and its destination.
#[derive(Debug, Clone)]
pub struct RecordBatch {
    /// The partition.
    pub partition: TopicPartition,
    /// The batch.
    pub bytes: Bytes,
    /// The origin of the records, for an error message.
    pub source: String,
    /// The offset that the first record must get. It applies only to initial records.
    pub offset: Option<i64>,
}

/// A function that returns the records of a cluster whose topics and schemas exist, or an error
/// message.
#[derive(Clone)]
pub struct InitialRecords(pub Arc<Loader>);

type Loader = dyn Fn(&Server) -> Result<Vec<RecordBatch>, String> + Send + Sync;

impl fmt::Debug for InitialRecords {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("InitialRecords")
    }
}

impl Server {
    /// Applies the start offsets, and appends the initial records.
    pub(super) async fn load(&self, settings: &ServerSettings) -> Result<(), StartError> {
        let deadline = settings.start_timeout;
        // The loader skips a topic whose log end offset is above 0, so it runs first.
        let batches = settings.records.as_ref().map(|records| records.0(self)).transpose();
        for (topic, offset) in &settings.start_offsets {
            let count = partition_count(self, topic);
            if count == 0 {
                return Err(StartError::Settings(format!(
                    "topic {topic} has a start offset, but does not exist; create it with --topic"
                )));
            }
            for index in 0..count {
                if self.partition(topic, index).and_then(|status| status.log_end()) == Some(0) {
                    self.skip_offsets(&TopicPartition::new(topic.clone(), index), *offset)
                        .map_err(StartError::Settings)?;
                }
            }
        }
        for batch in batches.map_err(StartError::Settings)?.unwrap_or_default() {
            if let Some(offset) = batch.offset {
                self.skip_offsets(&batch.partition, offset)
                    .map_err(|reason| StartError::Settings(format!("{}: {reason}", batch.source)))?;
            }
            self.append(&batch, deadline).await?;
        }
        Ok(())
    }

    fn skip_offsets(&self, partition: &TopicPartition, offset: i64) -> Result<(), String> {
        self.core.driver.with("records", |state| {
            let skip = Fault::skip_offsets(partition.clone(), offset);
            state.world.check_fault(&skip).map_err(|error| error.to_string())?;
            state.input(Input::SkipOffsets { partition: partition.clone(), offset });
            Ok(())
        })
    }

    /// Appends a batch with `acks=all`, and returns its offset. It retries as a producer does,
    /// which writes a duplicate unless the batch has a producer id.
    ///
    /// # Errors
    ///
    /// Returns an error if the leader rejects the batch, or has not accepted it within `deadline`.
    pub async fn append(&self, batch: &RecordBatch, deadline: Duration) -> Result<i64, Error> {
        let change = Change::new(format!("{}: cannot write to {}", batch.source, batch.partition), deadline);
        let mut obstacle = "its leader has not responded".to_owned();
        let attempts = async {
            loop {
                let response = self.produce(batch).await;
                let error = response.as_ref().and_then(|response| ErrorCode::from_code(response.error_code));
                obstacle =
                    error.map_or_else(|| "it has no leader that responds".to_owned(), |it| it.to_string());
                match (response, error) {
                    (Some(response), Some(ErrorCode::None)) => return Ok(response.base_offset),
                    (Some(response), Some(error)) if !error.is_retriable() => {
                        return Err(change.rejected(error, describe_rejection(error, &response)));
                    }
                    _ if self.stop_reason().is_some() => {
                        return Err(change.error(ErrorKind::Stopped, "the cluster is no longer running"));
                    }
                    _ => sleep(RETRY_BACKOFF).await,
                }
            }
        };
        let result = enter(async { timeout(deadline, attempts).await }).await;
        result.unwrap_or_else(|_| Err(change.timeout(obstacle)))
    }

    /// Sends one Produce request, and returns its result, or `None` if no leader responds.
    async fn produce(
        &self,
        RecordBatch { partition, bytes, .. }: &RecordBatch,
    ) -> Option<PartitionProduceResponse> {
        let leader = self.partition(&partition.topic, partition.partition)?.leader?;
        let data =
            PartitionProduceData::default().with_index(partition.partition).with_records(Some(bytes.clone()));
        let topic = TopicProduceData::default()
            .with_name(partition.topic.clone().into())
            .with_partition_data(vec![data]);
        let request = ProduceRequest::default()
            .with_acks(-1)
            .with_timeout_ms(REQUEST_TIMEOUT_MS)
            .with_topic_data(vec![topic]);
        let response = send_request(
            &self.core.driver,
            leader,
            ApiKey::Produce,
            PRODUCE_VERSION,
            Request::Produce(request),
        );
        let Response::Other(response) = response.await? else { return None };
        let ResponseKind::Produce(response) = *response else { return None };
        response.responses.into_iter().next()?.partition_responses.pop()
    }
}

/// Returns an error's name, with the broker's reason for the first invalid record.
fn describe_rejection(error: ErrorCode, response: &PartitionProduceResponse) -> String {
    let of_record =
        response.record_errors.first().and_then(|record| record.batch_index_error_message.as_ref());
    match of_record.or(response.error_message.as_ref()) {
        Some(reason) => format!("{error}: {reason}"),
        None => error.to_string(),
    }
}
