//! Produces and reads records without a client.

use std::sync::atomic::Ordering;
use std::time::Duration;

use klamm_common::NodeId;
use klamm_diagnosis::explain::describe_wait;
use klamm_server::{RecordBatch, WaitError, block_on};
use klamm_test_support::api::DEFAULT_TIMEOUT;
use klamm_test_support::{ProducerRecord, RecordMetadata};
use klamm_wire::{BatchBuilder, partition_for_key};
use klamm_world::{LogRecord, World};

use crate::cluster::Cluster;
use crate::error::invalid_input;
use crate::waits::wait_error;
use crate::{Error, ErrorKind};

/// # Records
impl Cluster {
    /// Produces one record with `acks=all`, and returns its partition and offset. A string or a
    /// byte vector is a record with that value.
    ///
    /// Request faults apply to it. It is retried after a retriable error, and is not idempotent.
    ///
    /// ```
    /// use klamm::{Cluster, ProducerRecord};
    ///
    /// # fn main() -> klamm::TestResult {
    /// let cluster = Cluster::builder().topic("orders", 1, 3).start_blocking()?;
    /// cluster.produce("orders", "a book")?;
    /// let pen = ProducerRecord::new("a pen").key("alice").header("source", "web");
    /// cluster.produce("orders", pen)?;
    /// assert_eq!(cluster.committed_records("orders", 0)?[1].key_str(), Some("alice"));
    /// # Ok(())
    /// # }
    /// ```
    ///
    /// # Errors
    ///
    /// Returns [`ErrorKind::NotFound`] if the partition does not exist.
    /// Returns an error if the leader rejects the record, or has not accepted it after 30 seconds.
    pub async fn produce(
        &self,
        topic: &str,
        record: impl Into<ProducerRecord>,
    ) -> Result<RecordMetadata, Error> {
        let record = record.into();
        let partition = self.choose_partition(topic, &record)?;
        let timestamp = self.handle().inspect(|world| world.settings().wall_epoch.millis())
            + i64::try_from(self.clock().elapsed().as_millis()).unwrap_or_default();
        let headers: Vec<_> =
            record.headers.iter().map(|(key, value)| (key.as_bytes(), Some(&value[..]))).collect();
        let mut batch = BatchBuilder::new();
        batch.push(timestamp, record.key.as_deref(), record.value.as_deref(), &headers);
        let batch = batch.build().map_err(|error| invalid_input(format!("invalid record: {error}")))?;
        let batch = RecordBatch {
            offset: None,
            partition: crate::topic_partition(topic, partition),
            bytes: batch.to_bytes(),
            source: "produce".to_owned(),
        };
        let offset = self
            .call(format!("produce({topic:?}, ..)"), self.server().append(&batch, DEFAULT_TIMEOUT))
            .await?;
        Ok(RecordMetadata::new(partition, offset))
    }

    /// Returns the record's own partition, or else the one that the Java client would choose.
    fn choose_partition(&self, topic: &str, record: &ProducerRecord) -> Result<i32, Error> {
        self.partition(topic, record.partition.unwrap_or(0))?;
        if let Some(partition) = record.partition {
            return Ok(partition);
        }
        let count = self.handle().inspect(|world| world.topics().get(topic.as_bytes()).copied());
        let count = count.and_then(|count| usize::try_from(count).ok()).unwrap_or(1);
        let partition = match &record.key {
            Some(key) => partition_for_key(key, count),
            None => self.handle().unkeyed_records.fetch_add(1, Ordering::Relaxed) % count,
        };
        Ok(i32::try_from(partition).unwrap_or_default())
    }

    /// Reads one partition, where [`Cluster::wait_for_records`] waits for a whole topic.
    ///
    /// Returns what a `read_committed` consumer would read: no transaction markers, no aborted
    /// records, and nothing at or above the last stable offset.
    ///
    /// A record that was acknowledged before the call can be above the high watermark, if it was
    /// written with `acks=1` or its leader has just changed. This blocks until it is replicated.
    ///
    /// # Errors
    ///
    /// Returns [`Error::Timeout`], with what blocks the replication, after 30 seconds. See also
    /// [`Cluster::records`], which never waits.
    pub fn committed_records(&self, topic: &str, partition: i32) -> Result<Vec<LogRecord>, Error> {
        self.committed_records_for(DEFAULT_TIMEOUT, topic, partition)
    }

    /// Like [`Cluster::committed_records`], with a custom timeout.
    ///
    /// # Errors
    ///
    /// See [`Cluster::committed_records`].
    pub fn committed_records_for(
        &self,
        timeout: Duration,
        topic: &str,
        partition: i32,
    ) -> Result<Vec<LogRecord>, Error> {
        let read = |_: &World| {
            self.read_leader(topic, partition, |world, leader| {
                world.committed_records(leader, topic, partition, i64::MIN, usize::MAX)
            })
        };
        let name = format!("committed_records({topic:?}, {partition})");
        let _pending = self.handle().monitor().add_pending_call(name);
        match block_on(self.server().read_replicated(topic, &[partition], timeout, describe_wait, read)) {
            Ok(records) => records,
            Err(WaitError::Timeout(state)) => {
                let state = format!("{state}\nTo read the leader's log without waiting, call records().");
                Err(Error::Timeout { after: timeout, state })
            }
            Err(error) => Err(wait_error(error, timeout)),
        }
    }

    /// Reads the whole log of a partition's leader, for a test that checks transaction markers,
    /// aborted records or those above the high watermark.
    ///
    /// # Errors
    ///
    /// Returns [`ErrorKind::NotFound`] if the partition does not exist,
    /// or an error if it has no running leader.
    pub fn records(&self, topic: &str, partition: i32) -> Result<Vec<LogRecord>, Error> {
        self.read_leader(topic, partition, |world, leader| {
            world.records(leader, topic, partition, i64::MIN, usize::MAX)
        })
    }

    fn read_leader(
        &self,
        topic: &str,
        partition: i32,
        read: impl FnOnce(&World, NodeId) -> Option<Vec<LogRecord>>,
    ) -> Result<Vec<LogRecord>, Error> {
        self.handle().inspect(|world| {
            let leader = self.partition(topic, partition)?.leader;
            leader.and_then(|leader| read(world, leader)).ok_or_else(|| {
                let message = format!("{topic}-{partition} has no running leader; start one of its replicas");
                Error::new(ErrorKind::Unavailable, message)
            })
        })
    }
}
