//! Produces and reads records without a client.

use std::time::Duration;

use klamm_test_support::api::{DEFAULT_TIMEOUT, block_on};
use klamm_test_support::{ProducerRecord, RecordMetadata};
use tinyjson::JsonValue;

use crate::api::{Api, path_segment};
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
    /// byte vector is a record with that value.
    ///
    /// # Errors
    ///
    /// Returns [`ErrorKind::NotFound`](crate::ErrorKind::NotFound) if the partition does not exist,
    /// or an error if it has no running leader or the leader rejects the record.
    #[track_caller]
    pub fn produce(
        &self,
        topic: &str,
        record: impl Into<ProducerRecord>,
    ) -> impl Future<Output = Result<RecordMetadata, Error>> {
        let (topic, record) = (topic.to_owned(), record.into());
        self.handle().api.spawn(move |api| produce(api, &topic, &record))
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

fn produce(api: &Api, topic: &str, record: &ProducerRecord) -> Result<RecordMetadata, Error> {
    let encoded = |bytes: Option<&[u8]>| bytes.map_or(JsonValue::Null, |bytes| base64::encode(bytes).into());
    let mut headers = Vec::new();
    for (key, value) in &record.headers {
        let fields =
            [("key".to_owned(), key.clone().into()), ("value_base64".to_owned(), encoded(Some(value)))];
        headers.push(JsonValue::Object(fields.into()));
    }
    let body = object([
        ("key_base64", encoded(record.key.as_deref())),
        ("value_base64", encoded(record.value.as_deref())),
        ("headers", headers.into()),
        ("partition", record.partition.map_or(JsonValue::Null, |partition| f64::from(partition).into())),
    ]);
    let response = api.post_json(&format!("/v1/topics/{}/records", path_segment(topic)), body)?;
    let position = String::from_utf8_lossy(&response).trim_end().parse().unwrap_or(JsonValue::Null);
    let offset = position.at("offset").number().unwrap_or(-1);
    Ok(RecordMetadata::new(position.at("partition").int_or_minus_one(), offset))
}
