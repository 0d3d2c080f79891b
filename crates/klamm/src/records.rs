//! Produces and reads records without a client.

use std::borrow::Cow;
use std::time::Duration;

use klamm_common::NodeId;
use klamm_diagnosis::explain::describe_wait;
use klamm_server::records::{SchemaChoice, record};
use klamm_server::{NewRecord, WaitError, block_on};
use klamm_test_support::api::DEFAULT_TIMEOUT;
use klamm_test_support::{ProducerRecord, RecordMetadata};
use klamm_world::{LogRecord, World};

use crate::cluster::Cluster;
use crate::waits::wait_error;
use crate::{Error, ErrorKind};

/// # Records
impl Cluster {
    /// Produces one record with `acks=all`, and returns its partition and offset. A string or a
    /// byte vector is a record with that value. The topic's schemas [encode](crate::Payload) text.
    ///
    /// Request faults apply to it. It is retried after a retriable error, and is idempotent.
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
    /// Returns an error if the record does not match its schema, or if the leader rejects it or has
    /// not accepted it after 30 seconds.
    pub async fn produce(
        &self,
        topic: &str,
        record: impl Into<ProducerRecord>,
    ) -> Result<RecordMetadata, Error> {
        Ok(self.produce_all(topic, [record]).await?[0])
    }

    /// Produces records in batches, as [`Cluster::produce`] does. Returns their partitions and
    /// offsets in the same order.
    ///
    /// # Errors
    ///
    /// See [`Cluster::produce`]. Nothing is written if a record does not match its schema.
    pub async fn produce_all(
        &self,
        topic: &str,
        records: impl IntoIterator<Item: Into<ProducerRecord>>,
    ) -> Result<Vec<RecordMetadata>, Error> {
        let records = records.into_iter().map(|record| new_record(record.into())).collect();
        let produce = self.server().produce_records(topic, records, DEFAULT_TIMEOUT);
        let positions = self.call(format!("produce({topic:?}, ..)"), produce).await?;
        Ok(positions.into_iter().map(|at| RecordMetadata::new(at.partition, at.offset)).collect())
    }

    /// Registers a schema of the type `AVRO`, `JSON` or `PROTOBUF` as the next version of a
    /// subject, and returns its id. No fault applies to this.
    ///
    /// # Errors
    ///
    /// Returns an error with the registry's message if the schema is invalid or incompatible.
    #[cfg(feature = "schema-registry")]
    pub fn register_schema(&self, subject: &str, schema: &str, schema_type: &str) -> Result<u32, Error> {
        self.server().register_schema(subject, schema, schema_type)
    }

    /// Deletes all records of these topics, or of all but Kafka's internal topics if the slice is
    /// empty. Their offsets continue, and clients stay connected.
    ///
    /// # Errors
    ///
    /// Returns an error if a topic does not exist, or a partition is unavailable for 30 seconds.
    pub async fn clear_topics(&self, topics: &[&str]) -> Result<(), Error> {
        let clear =
            self.server().clear_topics(topics.iter().map(ToString::to_string).collect(), DEFAULT_TIMEOUT);
        self.call(format!("clear_topics({topics:?})"), clear).await.map(drop)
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
        let mut records = self.handle().inspect(|world| {
            let leader = self.partition(topic, partition)?.leader;
            leader.and_then(|leader| read(world, leader)).ok_or_else(|| {
                let message = format!("{topic}-{partition} has no running leader; start one of its replicas");
                Error::new(ErrorKind::Unavailable, message)
            })
        })?;
        self.server().decode_records(topic, &mut records);
        Ok(records)
    }
}

fn new_record(given: ProducerRecord) -> NewRecord {
    let ProducerRecord { key, value, headers, partition, subject, version, .. } = given;
    let record = record::ProducerRecord {
        partition,
        key: key.map(Cow::Owned),
        value: value.map(Cow::Owned),
        headers: headers.into_iter().map(|(key, value)| (key.into_bytes(), Some(value))).collect(),
        ..Default::default()
    };
    let value_schema = SchemaChoice { subject, version, message: None };
    let is_encoded = given.is_value_text || value_schema != SchemaChoice::default();
    let key_schema = given.is_key_text.then(SchemaChoice::default);
    NewRecord { record, key_schema, value_schema: is_encoded.then_some(value_schema) }
}
