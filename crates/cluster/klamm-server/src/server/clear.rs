//! Deletes all records of topics, as `kafka-delete-records.sh` does.

use std::time::Duration;

use klamm_common::{TopicPartition, is_internal_topic};
use klamm_history::CLEARING_CLIENT;
use klamm_history::wait::{AcknowledgedRecords, LeaderLog};
use klamm_types::Error;
use klamm_wire::messages::delete_records_request::{DeleteRecordsPartition, DeleteRecordsTopic};
use klamm_wire::messages::{DeleteRecordsRequest, ResponseKind};
use klamm_wire::{ApiKey, ErrorCode, Request, Response};
use klamm_world::World;
use tokio::time::{sleep, timeout};

use super::Server;
use super::records::RETRY_BACKOFF;
use crate::admin::{set_topic_config, topic_config};
use crate::change::{Change, error_code};
use crate::net::local_request::AdminConnection;
use crate::runtime::enter;

/// The DeleteRecords version to use, which every emulated release supports.
const DELETE_RECORDS_VERSION: i16 = 2;
/// `DeleteRecordsRequest.HIGH_WATERMARK`.
const HIGH_WATERMARK: i64 = -1;
const REQUEST_TIMEOUT_MS: i32 = 30_000;
const CLEANUP_POLICY: &str = "cleanup.policy";

impl Server {
    /// Deletes all records of these topics, or of all but Kafka's internal topics if there are
    /// none. Returns the topics. Their offsets continue.
    ///
    /// # Errors
    ///
    /// Returns an error if a topic does not exist, or a partition is not empty within `deadline`.
    pub async fn clear_topics(
        &self,
        mut topics: Vec<String>,
        deadline: Duration,
    ) -> Result<Vec<String>, Error> {
        if topics.is_empty() {
            topics = self.inspect(|world| world.topics().keys().map(ToString::to_string).collect());
            topics.retain(|topic| !is_internal_topic(topic));
        }
        let mut counts = Vec::new();
        for topic in &topics {
            counts.push(self.existing_partitions(topic)?);
        }
        for (topic, partitions) in topics.iter().zip(counts) {
            enter(self.clear_topic(topic, partitions, deadline)).await?;
        }
        Ok(topics)
    }

    /// Kafka deletes no records of a topic that is only compacted, so this changes its policy
    /// meanwhile.
    async fn clear_topic(&self, topic: &str, partitions: i32, deadline: Duration) -> Result<(), Error> {
        let (driver, partition) = (&self.core.driver, |index| TopicPartition::new(topic.to_owned(), index));
        let forbids_deletion = |world: &World| world.log_config(&partition(0)).is_some_and(|log| !log.delete);
        let is_only_compacted = self.inspect(forbids_deletion);
        let policy = topic_config(driver, topic, CLEANUP_POLICY);
        if is_only_compacted {
            set_topic_config(driver, topic, CLEANUP_POLICY, Some("compact,delete")).await?;
        }
        let mut result = Ok(());
        for index in 0..partitions {
            result = self.clear_partition(&partition(index), deadline).await;
            if result.is_err() {
                break;
            }
        }
        if is_only_compacted {
            let reverted = set_topic_config(driver, topic, CLEANUP_POLICY, policy.as_deref()).await;
            result = result.and(reverted);
        }
        result
    }

    async fn clear_partition(&self, partition: &TopicPartition, deadline: Duration) -> Result<(), Error> {
        let change = Change::new(format!("cannot delete the records of {partition}"), deadline);
        let mut acknowledged = AcknowledgedRecords::default();
        // The deletion ends at the high watermark, which must have passed the acknowledged records.
        let mut replicated = |world: &World| {
            let log = LeaderLog::of(world, partition).ok()?;
            acknowledged.check(world, &log).ok().map(|()| log)
        };
        let attempts = async {
            loop {
                let log = self.core.driver.wait_for("clear", |state| replicated(&state.world)).await;
                if log.status.log_start == log.status.log_end {
                    return Ok(());
                }
                match self.delete_records(&log).await {
                    Some(ErrorCode::None) => return Ok(()),
                    Some(error) if !error.is_retriable() => return Err(change.rejected(error, error)),
                    _ => sleep(RETRY_BACKOFF).await,
                }
            }
        };
        let blocked = "it has no leader, or its replicas are not in sync; heal the faults first";
        timeout(deadline, attempts).await.unwrap_or_else(|_| Err(change.timeout(blocked)))
    }

    /// Sends one DeleteRecords request. Returns `None` if the leader does not respond.
    async fn delete_records(&self, log: &LeaderLog) -> Option<ErrorCode> {
        let partition = DeleteRecordsPartition::default()
            .with_partition_index(log.partition.partition)
            .with_offset(HIGH_WATERMARK);
        let topic = DeleteRecordsTopic::default()
            .with_name(log.partition.topic.clone().into())
            .with_partitions(vec![partition]);
        let request =
            DeleteRecordsRequest::default().with_topics(vec![topic]).with_timeout_ms(REQUEST_TIMEOUT_MS);
        let (api, request) = (ApiKey::DeleteRecords, Request::DeleteRecords(request));
        let connection = AdminConnection::open(&self.core.driver, log.leader);
        let response = connection.call(Some(CLEARING_CLIENT), api, DELETE_RECORDS_VERSION, request).await?;
        let Response::Other(response) = response else { return None };
        let ResponseKind::DeleteRecords(response) = *response else { return None };
        Some(error_code(response.topics.first()?.partitions.first()?.error_code))
    }
}
