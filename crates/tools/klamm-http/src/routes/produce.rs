//! The endpoints that produce and delete records.

use std::borrow::Cow;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use klamm_server::records::record::ProducerRecord;
use klamm_server::{Position, Server, block_on, records};
use klamm_wire::messages::produce_request::{PartitionProduceData, TopicProduceData};
use klamm_wire::messages::{ProduceRequest, ResponseKind, TopicName};
use klamm_wire::{ApiKey, ErrorCode, Request};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::broker_client::{BrokerClient, REQUEST_TIMEOUT, check_error, unexpected_response};
use crate::error::ApiError;
use crate::hosted::HostedCluster;
use crate::leader_log::LeaderLog;
use crate::request::ApiRequest;
use crate::route::{Route, post};
use crate::schemas::inspect_registry;
use crate::{grammar, wait};

/// The maximum size of a request with several records.
const MAX_RECORDS_BODY: usize = 64 << 20;
const PRODUCE: (ApiKey, i16) = (ApiKey::Produce, 8);
/// The value of `acks` that waits for all in-sync replicas.
const ACKS_ALL: i16 = -1;
/// The errors after which the record can be in the log.
const UNCERTAIN: [ErrorCode; 6] = [
    ErrorCode::NetworkException,
    ErrorCode::RequestTimedOut,
    ErrorCode::NotEnoughReplicasAfterAppend,
    ErrorCode::NotLeaderOrFollower,
    ErrorCode::KafkaStorageError,
    ErrorCode::UnknownServerError,
];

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

/// The schema that encodes a key or value, which is then given as JSON text.
#[derive(Debug, Default, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct SchemaChoice {
    /// Defaults to `TOPIC-key` or `TOPIC-value`.
    subject: Option<String>,
    /// Defaults to the latest version.
    version: Option<u32>,
    /// The name of a Protobuf message. Defaults to the schema's first message.
    message: Option<String>,
}

/// Records to produce.
#[derive(Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct NewRecords {
    records: Vec<NewRecord>,
    /// The maximum real time to retry. The default is `30s`.
    #[schemars(regex(pattern = grammar::TIME))]
    timeout: Option<String>,
}

/// The positions of the produced records, in the order of the request.
#[derive(Debug, Serialize, JsonSchema)]
struct ProducedRecords {
    records: Vec<ProducedRecord>,
}

/// The topics whose records are deleted.
#[derive(Debug, Deserialize, Serialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct ClearedTopics {
    /// Defaults to all topics except Kafka's internal ones.
    #[serde(default)]
    topics: Vec<String>,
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

impl NewRecord {
    /// Converts the record. If `encodes_text`, its topic's schemas apply to a key or a value that
    /// is given as a string.
    fn convert(self, encodes_text: bool) -> Result<klamm_server::NewRecord, ApiError> {
        let choose =
            |field: &str, choice: Option<SchemaChoice>, text: &Option<String>, base64: &Option<String>| {
                if choice.is_some() && text.is_none() && base64.is_none() {
                    let message =
                        format!("{field}_schema is set, but {field} is not; a null {field} has no schema");
                    return Err(ApiError::invalid(message));
                }
                let choice = choice.or_else(|| (encodes_text && text.is_some()).then(SchemaChoice::default));
                Ok(choice.map(|SchemaChoice { subject, version, message }| records::SchemaChoice {
                    subject,
                    version,
                    message,
                }))
            };
        let key_schema = choose("key", self.key_schema, &self.key, &self.key_base64)?;
        let value_schema = choose("value", self.value_schema, &self.value, &self.value_base64)?;
        let mut record = ProducerRecord {
            partition: self.partition,
            key: bytes("key", self.key, self.key_base64)?.map(Cow::Owned),
            value: bytes("value", self.value, self.value_base64)?.map(Cow::Owned),
            ..ProducerRecord::default()
        };
        for header in self.headers {
            record
                .headers
                .push((header.key.into_bytes(), bytes("value", header.value, header.value_base64)?));
        }
        Ok(klamm_server::NewRecord { record, key_schema, value_schema })
    }
}

fn produce(
    hosted: &HostedCluster,
    request: &ApiRequest,
    new: NewRecords,
) -> Result<ProducedRecords, ApiError> {
    let (timeout, server) = (wait::timeout(new.timeout.as_deref())?, hosted.running_server()?);
    let records = new.records.into_iter().map(|record| record.convert(true)).collect::<Result<_, _>>()?;
    let positions = block_on(server.produce_records(request.path_param(0), records, timeout))?;
    let convert = |Position { partition, offset }| ProducedRecord { partition, offset };
    Ok(ProducedRecords { records: positions.into_iter().map(convert).collect() })
}

/// Makes one attempt, so that a person who produces a record sees the broker's response.
fn produce_once(
    hosted: &HostedCluster,
    request: &ApiRequest,
    new: NewRecord,
) -> Result<ProducedRecord, ApiError> {
    let (server, topic) = (hosted.running_server()?, request.path_param(0));
    if new.key_schema.is_some() || new.value_schema.is_some() {
        inspect_registry(&server, |_| ())?;
    }
    let (batch, _) = server.build_batches(topic, vec![new.convert(false)?])?.remove(0);
    let partition = batch.partition.partition;
    let log = server.inspect(|world| LeaderLog::serving(world, topic, [partition])).remove(0).1?;
    let data = PartitionProduceData::default().with_index(partition).with_records(Some(batch.bytes));
    let data = TopicProduceData::default()
        .with_name(TopicName(topic.to_owned().into()))
        .with_partition_data(vec![data]);
    // Let the broker time out first, because its error is more specific.
    let timeout_ms = (REQUEST_TIMEOUT / 2).as_millis() as i32;
    let produce =
        ProduceRequest::default().with_acks(ACKS_ALL).with_timeout_ms(timeout_ms).with_topic_data(vec![data]);
    let offset =
        send(&server, log.leader, produce, &format!("{topic}-{partition}")).map_err(mark_uncertain)?;
    Ok(ProducedRecord { partition, offset })
}

/// Sends a request for one partition, and returns the offset of its record.
fn send(server: &Server, leader: i32, produce: ProduceRequest, partition: &str) -> Result<i64, ApiError> {
    let response = BrokerClient::new(server).call(leader, PRODUCE, Request::Produce(produce))?;
    let ResponseKind::Produce(response) = response else { return Err(unexpected_response()) };
    let result = response.responses.into_iter().flat_map(|topic| topic.partition_responses).next();
    let result = result.ok_or_else(unexpected_response)?;
    check_error(result.error_code, &format!("produce to {partition}"), result.error_message.as_deref())?;
    Ok(result.base_offset)
}

/// Rewords an error that can follow the append, so that the user does not write a duplicate.
fn mark_uncertain(error: ApiError) -> ApiError {
    if !UNCERTAIN.iter().any(|code| code.name() == error.error) {
        return error;
    }
    let message = format!(
        "The record may have been written, although it was not acknowledged ({}). Look for it before you produce it again.",
        error.error
    );
    ApiError { message, ..error }
}

pub(super) fn routes() -> Vec<Route> {
    let several = post(
        ("POST", "/v1/topics/{topic}/produce"),
        "produce",
        "Produces records with `acks=all` and with retries, and returns their partitions and offsets. The \
         subjects `TOPIC-key` and `TOPIC-value` encode keys and values that are given as strings.",
        None,
        produce,
    );
    vec![
        post(
            ("POST", "/v1/topics/{topic}/records"),
            "produceRecord",
            "Produces one record with `acks=all`, and returns its partition and offset.",
            None,
            produce_once,
        ),
        Route { max_body: MAX_RECORDS_BODY, ..several },
        post(
            ("POST", "/v1/records/clear"),
            "clearTopics",
            "Deletes all records of some or all topics. Their offsets continue, and clients stay connected.",
            None,
            |hosted, _, ClearedTopics { topics }| {
                let server = hosted.running_server()?;
                Ok(ClearedTopics { topics: block_on(server.clear_topics(topics, wait::timeout(None)?))? })
            },
        ),
    ]
}
