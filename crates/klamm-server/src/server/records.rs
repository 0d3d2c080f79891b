//! Appends records on behalf of the code that started the cluster.

use std::fmt;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use klamm_common::TopicPartition;
use klamm_wire::messages::produce_request::{PartitionProduceData, TopicProduceData};
use klamm_wire::messages::{ProduceRequest, ResponseKind};
use klamm_wire::{ApiKey, ErrorCode, Request, Response};
use tokio::time::{sleep, timeout};

use super::Server;
use crate::config::settings::StartError;
use crate::net::local_request::send_request;
use crate::runtime::enter;

/// The Produce version to use, which every emulated release supports.
const PRODUCE_VERSION: i16 = 9;
const REQUEST_TIMEOUT_MS: i32 = 30_000;
const RETRY_BACKOFF: Duration = Duration::from_millis(50);

/// An encoded record batch, and its destination.
#[derive(Debug, Clone)]
pub struct RecordBatch {
    /// The partition.
    pub partition: TopicPartition,
    /// The batch.
    pub bytes: Bytes,
    /// The origin of the records, for an error message.
    pub source: String,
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
    pub(super) async fn load(&self, records: &InitialRecords, deadline: Duration) -> Result<(), StartError> {
        for batch in records.0(self).map_err(StartError::Settings)? {
            self.append(&batch, deadline).await?;
        }
        Ok(())
    }

    /// Appends a batch with `acks=all`, and returns its offset. It retries as a producer does,
    /// which writes a duplicate unless the batch has a producer id.
    ///
    /// # Errors
    ///
    /// Returns an error if the leader rejects the batch, or has not accepted it within `deadline`.
    pub async fn append(&self, batch: &RecordBatch, deadline: Duration) -> Result<i64, StartError> {
        let attempts = async {
            loop {
                match self.produce(batch).await {
                    Some((ErrorCode::None, offset)) => return Ok(offset),
                    Some((error, _)) if !error.is_retriable() => return Err(error),
                    _ if self.stop_reason().is_some() => return Err(ErrorCode::BrokerNotAvailable),
                    _ => sleep(RETRY_BACKOFF).await,
                }
            }
        };
        let result = enter(async { timeout(deadline, attempts).await }).await;
        result.unwrap_or(Err(ErrorCode::RequestTimedOut)).map_err(|error| {
            StartError::Settings(format!("{}: cannot write to {}: {error}", batch.source, batch.partition))
        })
    }

    /// Sends one Produce request, and returns its error and offset. Returns `None` if no leader
    /// responds.
    async fn produce(&self, RecordBatch { partition, bytes, .. }: &RecordBatch) -> Option<(ErrorCode, i64)> {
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
        let result = response.responses.first()?.partition_responses.first()?;
        Some((ErrorCode::from_code(result.error_code)?, result.base_offset))
    }
}
