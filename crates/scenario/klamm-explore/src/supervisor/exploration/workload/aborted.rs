//! Writes a record in a transaction and aborts that, in the cluster's process.

use std::time::{Duration, Instant};

use klamm_common::TopicPartition;
use klamm_server::Server;
use klamm_server::records::file::Entry;
use klamm_wire::messages::add_partitions_to_txn_request::AddPartitionsToTxnTopic;
use klamm_wire::messages::produce_request::{PartitionProduceData, TopicProduceData};
use klamm_wire::messages::{
    AddPartitionsToTxnRequest, EndTxnRequest, FindCoordinatorRequest, InitProducerIdRequest, ProduceRequest,
    ProducerId, ResponseKind, TransactionalId,
};
use klamm_wire::{ApiKey, BatchBuilder, ErrorCode, Request, Response};

/// The time for which a request is retried.
const TIMEOUT: Duration = Duration::from_secs(30);
const TIMEOUT_MS: i32 = 30_000;
const RETRY_BACKOFF: Duration = Duration::from_millis(100);
const POLL_INTERVAL: Duration = Duration::from_millis(2);
/// The version of all requests but Produce. Every emulated release supports it.
const VERSION: i16 = 3;
const PRODUCE_VERSION: i16 = 9;
/// `FindCoordinatorRequest.CoordinatorType.TRANSACTION`.
const TRANSACTION_KEY_TYPE: i8 = 1;

/// Writes an aborted copy of a record.
pub(super) fn write(server: &Server, entry: &Entry<'_>, partition: &TopicPartition) -> Result<(), String> {
    let id = TransactionalId("klamm-aborted-record".into());
    let leader = server.partition(&partition.topic, partition.partition).and_then(|status| status.leader);
    let leader = leader.ok_or_else(|| format!("{partition} has no leader"))?.0;

    let find = FindCoordinatorRequest::default().with_key_type(TRANSACTION_KEY_TYPE).with_key(id.0.clone());
    let ResponseKind::FindCoordinator(found) =
        call(server, leader, ApiKey::FindCoordinator, &Request::FindCoordinator(find))?
    else {
        unreachable!("a response has the type of its request")
    };
    let coordinator = found.node_id.0;

    let init = InitProducerIdRequest::default()
        .with_transactional_id(Some(id.clone()))
        .with_transaction_timeout_ms(TIMEOUT_MS)
        .with_producer_id(ProducerId(-1))
        .with_producer_epoch(-1);
    let ResponseKind::InitProducerId(producer) =
        call(server, coordinator, ApiKey::InitProducerId, &Request::InitProducerId(init))?
    else {
        unreachable!("a response has the type of its request")
    };

    let topic = AddPartitionsToTxnTopic::default()
        .with_name(partition.topic.clone().into())
        .with_partitions(vec![partition.partition]);
    let add = AddPartitionsToTxnRequest::default()
        .with_v3_and_below_transactional_id(id.clone())
        .with_v3_and_below_producer_id(producer.producer_id)
        .with_v3_and_below_producer_epoch(producer.producer_epoch)
        .with_v3_and_below_topics(vec![topic]);
    call(server, coordinator, ApiKey::AddPartitionsToTxn, &Request::AddPartitionsToTxn(add))?;

    let mut batch =
        BatchBuilder::new().producer(producer.producer_id.0, producer.producer_epoch, 0).transactional();
    entry.record.push_to(&mut batch, &[]);
    let data = PartitionProduceData::default()
        .with_index(partition.partition)
        .with_records(Some(entry.build(partition.clone(), batch)?.bytes));
    let topic =
        TopicProduceData::default().with_name(partition.topic.clone().into()).with_partition_data(vec![data]);
    let produce = ProduceRequest::default()
        .with_transactional_id(Some(id.clone()))
        .with_acks(-1)
        .with_timeout_ms(TIMEOUT_MS)
        .with_topic_data(vec![topic]);
    call(server, leader, ApiKey::Produce, &Request::Produce(produce))?;

    let abort = EndTxnRequest::default()
        .with_transactional_id(id)
        .with_producer_id(producer.producer_id)
        .with_producer_epoch(producer.producer_epoch)
        .with_committed(false);
    call(server, coordinator, ApiKey::EndTxn, &Request::EndTxn(abort)).map(drop)
}

/// Sends a request until it succeeds, and returns the response.
fn call(server: &Server, broker: i32, api: ApiKey, request: &Request) -> Result<ResponseKind, String> {
    let no_response = || format!("broker {broker} did not respond to klamm's {api:?} request");
    let connection = server.admin_connection(broker).ok_or_else(no_response)?;
    let version = if api == ApiKey::Produce { PRODUCE_VERSION } else { VERSION };
    let deadline = Instant::now() + TIMEOUT;
    loop {
        connection.send(None, api, version, request.clone());
        let mut responses = Vec::new();
        while connection.receive(&mut responses) && responses.is_empty() && Instant::now() < deadline {
            std::thread::sleep(POLL_INTERVAL);
        }
        let Some(Some(Response::Other(response))) = responses.pop() else { return Err(no_response()) };
        match error_of(&response).ok_or_else(no_response)? {
            ErrorCode::None => return Ok(*response),
            error if error.is_retriable() && Instant::now() < deadline => std::thread::sleep(RETRY_BACKOFF),
            error => return Err(format!("klamm's {api:?} request failed with {}", error.name())),
        }
    }
}

fn error_of(response: &ResponseKind) -> Option<ErrorCode> {
    ErrorCode::from_code(match response {
        ResponseKind::FindCoordinator(body) => body.error_code,
        ResponseKind::InitProducerId(body) => body.error_code,
        ResponseKind::AddPartitionsToTxn(body) => {
            body.results_by_topic_v3_and_below.first()?.results_by_partition.first()?.partition_error_code
        }
        ResponseKind::Produce(body) => body.responses.first()?.partition_responses.first()?.error_code,
        ResponseKind::EndTxn(body) => body.error_code,
        _ => return None,
    })
}
