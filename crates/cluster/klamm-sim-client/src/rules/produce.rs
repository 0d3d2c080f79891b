//! Produce requests with one batch, and their responses.

use klamm_common::TopicPartition;
use klamm_wire::messages::produce_request::{PartitionProduceData, TopicProduceData};
use klamm_wire::messages::produce_response::PartitionProduceResponse;
use klamm_wire::messages::{ProduceRequest, ResponseKind, TopicName, TransactionalId};
use klamm_wire::{BatchBuilder, Request, Response, StrBytes, Uuid};

use super::{ProducerIdAndEpoch, response_kind};

/// The parameters of a Produce request with one batch.
#[derive(Debug, Clone)]
pub struct Produce {
    pub partition: TopicPartition,
    /// The topic id, which replaces the name since version 13 (KIP-516).
    pub topic_id: Option<Uuid>,
    pub acks: i16,
    pub timeout_ms: i32,
    /// The producer and base sequence of an idempotent batch.
    pub sequence: Option<(ProducerIdAndEpoch, i32)>,
    /// The transactional id, if the batch belongs to a transaction.
    pub transactional_id: Option<StrBytes>,
}

impl Produce {
    /// Creates the parameters for a non-idempotent batch, with the default `request.timeout.ms`.
    pub const fn new(partition: TopicPartition, acks: i16) -> Self {
        Self { partition, topic_id: None, acks, timeout_ms: 30_000, sequence: None, transactional_id: None }
    }

    /// Builds the request. `push_records` adds the records to the batch.
    pub fn request(self, push_records: impl FnOnce(&mut BatchBuilder)) -> Request {
        let mut builder = BatchBuilder::new();
        if let Some((producer, sequence)) = self.sequence {
            builder = builder.producer(producer.id, producer.epoch, sequence);
        }
        if self.transactional_id.is_some() {
            builder = builder.transactional();
        }
        push_records(&mut builder);
        let records = builder.build().expect("uncompressed batches always build").to_bytes();
        let data =
            PartitionProduceData::default().with_index(self.partition.partition).with_records(Some(records));
        let topic = TopicProduceData::default().with_partition_data(vec![data]);
        let topic = match self.topic_id {
            Some(id) => topic.with_topic_id(id),
            None => topic.with_name(TopicName(self.partition.topic)),
        };
        let request = ProduceRequest::default()
            .with_transactional_id(self.transactional_id.map(TransactionalId))
            .with_acks(self.acks)
            .with_timeout_ms(self.timeout_ms)
            .with_topic_data(vec![topic]);
        Request::Produce(request)
    }
}

/// Returns the only partition of a Produce response.
pub fn partition_response(response: &Response) -> Option<&PartitionProduceResponse> {
    let ResponseKind::Produce(response) = response_kind(response)? else { return None };
    response.responses.first()?.partition_responses.first()
}
