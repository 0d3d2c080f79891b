//! Produces and reads records without a client.

use std::collections::HashMap;
use std::time::Duration;

use klamm_test_support::api::{DEFAULT_TIMEOUT, block_on};
use klamm_test_support::{ProducerRecord, RecordMetadata};
use tinyjson::JsonValue;

use crate::api::path_segment;
use crate::cluster::Cluster;
use crate::inspect::partition_path;
use crate::json::{Json as _, object};
use crate::state::LogRecord;
use crate::{Error, base64};

/// The number of records to fetch per request.
const PAGE_SIZE: usize = 1_000;

/// # Records
impl Cluster {
    /// Produces one record with `acks=all`, and returns its partition and offset. A string or a
    /// byte vector is a record with that value. The topic's schemas [encode](crate::Payload) text.
    ///
    /// Request faults apply to it. It is retried after a retriable error, and is idempotent.
    ///
    /// # Errors
    ///
    /// Returns [`ErrorKind::NotFound`](crate::ErrorKind::NotFound) if the partition does not exist,
    /// or an error if the record does not match its schema, or if the leader rejects it or has not
    /// accepted it after 30 seconds.
    #[track_caller]
    pub fn produce(
        &self,
        topic: &str,
        record: impl Into<ProducerRecord>,
    ) -> impl Future<Output = Result<RecordMetadata, Error>> {
        let produced = self.produce_all(topic, [record]);
        async { Ok(produced.await?[0]) }
    }

    /// Produces records in batches, as [`Cluster::produce`] does. Returns their partitions and
    /// offsets in the same order.
    ///
    /// # Errors
    ///
    /// See [`Cluster::produce`]. Nothing is written if a record does not match its schema.
    #[track_caller]
    pub fn produce_all(
        &self,
        topic: &str,
        records: impl IntoIterator<Item: Into<ProducerRecord>>,
    ) -> impl Future<Output = Result<Vec<RecordMetadata>, Error>> {
        let records = Vec::from_iter(records.into_iter().map(|record| to_json(record.into())));
        let path = format!("/v1/topics/{}/produce", path_segment(topic));
        self.handle().api.spawn(move |api| {
            let response = api.post_object(&path, object([("records", records.into())]), DEFAULT_TIMEOUT)?;
            let position = |at: &JsonValue| {
                RecordMetadata::new(
                    at.at("partition").int_or_minus_one(),
                    at.at("offset").number().unwrap_or(-1),
                )
            };
            Ok(response.at("records").elements().iter().map(position).collect())
        })
    }

    /// Registers a schema of the type `AVRO`, `JSON` or `PROTOBUF` as the next version of a
    /// subject, and returns its id. No fault applies to this.
    ///
    /// # Errors
    ///
    /// Returns an error with the registry's message if the schema is invalid or incompatible.
    #[track_caller]
    pub fn register_schema(&self, subject: &str, schema: &str, schema_type: &str) -> Result<u32, Error> {
        let body =
            object([("schema", schema.to_owned().into()), ("schema_type", schema_type.to_owned().into())]);
        let path = format!("/v1/subjects/{}", path_segment(subject));
        Ok(self
            .handle()
            .api
            .post_object(&path, body, DEFAULT_TIMEOUT)?
            .at("id")
            .integer()
            .unwrap_or_default())
    }

    /// Deletes all records of these topics, or of all but Kafka's internal topics if the slice is
    /// empty. Their offsets continue, and clients stay connected.
    ///
    /// # Errors
    ///
    /// Returns an error if a topic does not exist, or a partition is unavailable for 30 seconds.
    #[track_caller]
    pub fn clear_topics(&self, topics: &[&str]) -> impl Future<Output = Result<(), Error>> {
        let topics = Vec::from_iter(topics.iter().map(|topic| JsonValue::from(topic.to_string())));
        let body = object([("topics", topics.into())]);
        self.handle()
            .api
            .spawn(move |api| api.post_object("/v1/records/clear", body, DEFAULT_TIMEOUT).map(drop))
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
        let name = format!("committed_records({topic:?}, {partition})");
        let records = self.read_pages(topic, partition, |path| {
            block_on(self.handle().api.wait(name.clone(), format!("{path}&read_committed=true"), timeout))
        });
        records.map_err(|error| match error {
            Error::Timeout { after, state } => {
                let state = format!("{state}\nTo read the leader's log without waiting, call records().");
                Error::Timeout { after, state }
            }
            other => other,
        })
    }

    /// Reads the whole log of a partition's leader, for a test that checks transaction markers,
    /// aborted records or those above the high watermark.
    ///
    /// # Errors
    ///
    /// Returns [`ErrorKind::NotFound`](crate::ErrorKind::NotFound) if the partition does not exist,
    /// or an error if it has no leader.
    pub fn records(&self, topic: &str, partition: i32) -> Result<Vec<LogRecord>, Error> {
        self.read_pages(topic, partition, |path| self.handle().api.get(path))
    }

    fn read_pages(
        &self,
        topic: &str,
        partition: i32,
        get: impl Fn(&str) -> Result<JsonValue, Error>,
    ) -> Result<Vec<LogRecord>, Error> {
        self.handle().reporter.track_current_test();
        let (path, mut all) = (partition_path(topic, partition), Vec::<LogRecord>::new());
        loop {
            let from = all.last().map_or(0, |last| last.offset + 1);
            let page = get(&format!("{path}/records?from={from}&limit={PAGE_SIZE}"));
            let page = page?;
            let page = page.elements();
            all.extend(page.iter().map(crate::status::record));
            if page.len() < PAGE_SIZE {
                return Ok(all);
            }
        }
    }
}

fn to_json(record: ProducerRecord) -> JsonValue {
    let mut fields = HashMap::new();
    for (name, data, is_text) in
        [("key", record.key, record.is_key_text), ("value", record.value, record.is_value_text)]
    {
        let Some(data) = data else { continue };
        match str::from_utf8(&data) {
            Ok(text) if is_text => fields.insert(name.to_owned(), text.to_owned().into()),
            _ => fields.insert(format!("{name}_base64"), base64::encode(&data).into()),
        };
    }
    let mut headers = Vec::new();
    for (key, value) in record.headers {
        let value = base64::encode(&value);
        headers.push(JsonValue::Object(
            [("key".to_owned(), key.into()), ("value_base64".to_owned(), value.into())].into(),
        ));
    }
    fields.insert("headers".to_owned(), headers.into());
    fields.extend(record.partition.map(|partition| ("partition".to_owned(), f64::from(partition).into())));
    let mut schema = HashMap::new();
    schema.extend(record.subject.map(|subject| ("subject".to_owned(), subject.into())));
    schema.extend(record.version.map(|version| ("version".to_owned(), f64::from(version).into())));
    if !schema.is_empty() {
        fields.insert("value_schema".to_owned(), JsonValue::Object(schema));
    }
    JsonValue::Object(fields)
}
