//! The endpoint that produces one record.

use std::sync::atomic::{AtomicUsize, Ordering};

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use klamm_wire::messages::produce_request::{PartitionProduceData, TopicProduceData};
use klamm_wire::messages::{ProduceRequest, ResponseKind, TopicName};
use klamm_wire::{ApiKey, BatchBuilder, Request, partition_for_key};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::clock::clock;
use super::topics::selected_partitions;
use crate::broker_client::{BrokerClient, REQUEST_TIMEOUT, check_error, unexpected_response};
use crate::error::ApiError;
use crate::hosted::HostedCluster;
use crate::leader_log::LeaderLog;
use crate::request::ApiRequest;
use crate::route::{Route, post};
use crate::schemas::{SchemaChoice, encode};

const PRODUCE: (ApiKey, i16) = (ApiKey::Produce, 8);
/// The value of `acks` that waits for all in-sync replicas.
const ACKS_ALL: i16 = -1;

/// The number of records without a key or partition so far, which spreads them over partitions.
static UNKEYED_RECORDS: AtomicUsize = AtomicUsize::new(0);

/// A record to produce.
#[derive(Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct NewRecord {
    /// The key as a string. Defaults to null.
    key: Option<String>,
    /// The key in base64, in place of `key`.
    key_base64: Option<String>,
    /// The value as a string. Without a value, the record is a tombstone.
    value: Option<String>,
    /// The value in base64, in place of `value`.
    value_base64: Option<String>,
    /// The schema that encodes the key.
    key_schema: Option<SchemaChoice>,
    /// The schema that encodes the value.
    value_schema: Option<SchemaChoice>,
    #[serde(default)]
    headers: Vec<NewHeader>,
    /// The partition. By default, a key selects it as in the Java client, and records without a key
    /// are spread over all partitions.
    partition: Option<i32>,
}

/// A header of a record to produce.
#[derive(Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct NewHeader {
    key: String,
    /// The value as a string. Defaults to null.
    value: Option<String>,
    /// The value in base64, in place of `value`.
    value_base64: Option<String>,
}

/// The position of a produced record.
#[derive(Debug, Serialize, JsonSchema)]
struct ProducedRecord {
    partition: i32,
    offset: i64,
}

/// Returns the bytes of a field that is given as a string or in base64.
fn bytes(field: &str, text: Option<String>, base64: Option<String>) -> Result<Option<Vec<u8>>, ApiError> {
    match (text, base64) {
        (Some(_), Some(_)) => {
            Err(ApiError::invalid(format!("both {field} and {field}_base64 are set; remove one of them")))
        }
        (None, Some(base64)) => STANDARD
            .decode(base64)
            .map(Some)
            .map_err(|error| ApiError::invalid(format!("{field}_base64 is not valid base64: {error}"))),
        (text, None) => Ok(text.map(String::into_bytes)),
    }
}

fn produce(hosted: &HostedCluster, request: &ApiRequest, new: NewRecord) -> Result<ProducedRecord, ApiError> {
    let server = hosted.running_server()?;
    let (topic, partitions) = (request.path_param(0), selected_partitions(hosted, request, new.partition)?);
    let key = encode(&server, "key", new.key_schema, bytes("key", new.key, new.key_base64)?)?;
    let value = encode(&server, "value", new.value_schema, bytes("value", new.value, new.value_base64)?)?;
    let header = |header: NewHeader| Ok((header.key, bytes("value", header.value, header.value_base64)?));
    let headers = new.headers.into_iter().map(header).collect::<Result<Vec<_>, ApiError>>()?;
    let headers: Vec<_> = headers.iter().map(|(key, value)| (key.as_bytes(), value.as_deref())).collect();
    let mut batch = BatchBuilder::new();
    batch.push(clock(&server).time_ms, key.as_deref(), value.as_deref(), &headers);
    let batch = batch.build().map_err(|error| ApiError::invalid(error.to_string()))?;

    let index = match &key {
        Some(key) => partition_for_key(key, partitions.len()),
        None => UNKEYED_RECORDS.fetch_add(1, Ordering::Relaxed) % partitions.len().max(1),
    };
    let partition = partitions.start + index as i32;
    let log = server.inspect(|world| LeaderLog::serving(world, topic, [partition])).remove(0).1?;
    let data = PartitionProduceData::default().with_index(partition).with_records(Some(batch.to_bytes()));
    let data = TopicProduceData::default()
        .with_name(TopicName(topic.to_owned().into()))
        .with_partition_data(vec![data]);
    // Let the broker time out first, because its error is more specific.
    let timeout_ms = (REQUEST_TIMEOUT / 2).as_millis() as i32;
    let produce =
        ProduceRequest::default().with_acks(ACKS_ALL).with_timeout_ms(timeout_ms).with_topic_data(vec![data]);
    let response = BrokerClient::new(&server).call(log.leader, PRODUCE, Request::Produce(produce))?;
    let ResponseKind::Produce(response) = response else { return Err(unexpected_response()) };
    let result = response.responses.into_iter().flat_map(|topic| topic.partition_responses).next();
    let result = result.ok_or_else(unexpected_response)?;
    check_error(
        result.error_code,
        &format!("produce to {topic}-{partition}"),
        result.error_message.as_deref(),
    )?;
    Ok(ProducedRecord { partition, offset: result.base_offset })
}

pub(super) fn routes() -> Vec<Route> {
    vec![post(
        ("POST", "/v1/topics/{topic}/records"),
        "produceRecord",
        "Produces one record with `acks=all`, and returns its partition and offset.",
        None,
        produce,
    )]
}
