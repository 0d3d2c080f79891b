//! A test harness: a transaction coordinator with an in-memory log, and request helpers.

use std::ops::{Deref, DerefMut};

use klamm_common::{Ctx, NodeId, SendError, TopicPartition};
use klamm_wire::messages::write_txn_markers_response::{
    WritableTxnMarkerPartitionResult, WritableTxnMarkerResult, WritableTxnMarkerTopicResult,
};
use klamm_wire::messages::{ResponseKind, WriteTxnMarkersResponse};
use klamm_wire::{ErrorCode, KafkaVersion, RecordBatch, Response, StrBytes};

use crate::host::{CoordinatorEvent, CoordinatorTimer, TRANSACTION_STATE_TOPIC};
use crate::testing::{Driver, FakeBroker, Token, broker_config, error, s};
use crate::transaction::metadata::TxnTransitMetadata;
use crate::transaction::version::TransactionVersion;
use crate::transaction::{
    AddPartitions, AddReply, EndReply, EndTransaction, InitProducerId, TransactionCoordinator,
    TransactionMetrics, TransactionView, records,
};

/// A producer id and its epoch.
pub(super) type Producer = (i64, i16);

/// A coordinator for one partition of `__transaction_state`, in a cluster with a three-partition
/// topic `t`.
#[derive(Debug)]
pub(super) struct Harness {
    pub(super) coordinator: TransactionCoordinator,
    driver: Driver,
}

impl Deref for Harness {
    type Target = Driver;

    fn deref(&self) -> &Driver {
        &self.driver
    }
}

impl DerefMut for Harness {
    fn deref_mut(&mut self) -> &mut Driver {
        &mut self.driver
    }
}

/// Returns a partition of topic `t`.
pub(super) fn t(partition: i32) -> TopicPartition {
    TopicPartition::new("t", partition)
}

impl Harness {
    /// Creates a coordinator elected on an empty log at epoch 1.
    pub(super) fn new() -> Self {
        Self::on_log(&[], Vec::new(), 1)
    }

    /// Creates a coordinator elected on an existing log.
    pub(super) fn on_log(config: &[(&str, &str)], log: Vec<RecordBatch>, epoch: i32) -> Self {
        let keys = [config, &[("transaction.state.log.num.partitions", "1")]].concat();
        let config = broker_config(KafkaVersion::NEWEST, &keys);
        let mut driver = Driver::new(FakeBroker::with_log(config.clone(), log));
        driver.broker.set_topic("t", 3);
        let mut harness = Self { coordinator: TransactionCoordinator::new(&config, driver.now()), driver };
        harness.elect(epoch);
        harness
    }

    /// Runs one step and then flushes the markers, as the broker does.
    pub(super) fn step<T>(
        &mut self,
        step: impl FnOnce(&mut TransactionCoordinator, &mut FakeBroker, &mut Ctx<'_>) -> T,
    ) -> T {
        let Self { coordinator, driver } = self;
        driver.step(|broker, ctx| {
            let result = step(coordinator, broker, ctx);
            coordinator.flush_markers(broker, ctx);
            result
        })
    }

    pub(super) fn event(&mut self, event: CoordinatorEvent) {
        self.step(|coordinator, broker, ctx| coordinator.on_event(broker, ctx, &event));
    }

    pub(super) fn elect(&mut self, leader_epoch: i32) {
        let topic = s(TRANSACTION_STATE_TOPIC);
        self.event(CoordinatorEvent::Elected { topic, partition: 0, leader_epoch });
    }

    pub(super) fn resign(&mut self) {
        self.event(CoordinatorEvent::Resigned { topic: s(TRANSACTION_STATE_TOPIC), partition: 0 });
    }

    /// Advances the high watermark to the log end offset.
    pub(super) fn commit_log(&mut self) {
        let offset = self.broker.log_end;
        self.broker.high_watermark = offset;
        let topic = s(TRANSACTION_STATE_TOPIC);
        self.event(CoordinatorEvent::HighWatermark { topic, partition: 0, offset });
    }

    /// Advances the clock, firing each timer at its deadline.
    pub(super) fn advance(&mut self, millis: u64) {
        let start = self.now();
        while let Some(timer) = self.next_due(start, millis) {
            let CoordinatorTimer::Transaction(timer) = timer else {
                panic!("not a transaction coordinator timer: {timer:?}")
            };
            self.step(|coordinator, broker, ctx| coordinator.on_timer(broker, ctx, timer));
        }
    }

    /// Sends an InitProducerId with a transaction timeout of `timeout_ms`.
    pub(super) fn send_init(&mut self, id: &str, timeout_ms: i32) -> Token {
        let to = self.rc(5).reply_to;
        let init = InitProducerId { to, version: 5, transactional_id: s(id), timeout_ms, expected: None };
        self.step(|coordinator, broker, ctx| coordinator.init_producer_id(broker, ctx, init));
        self.last()
    }

    pub(super) fn init_result(&self, token: Token) -> Result<Producer, ErrorCode> {
        match self.response(token) {
            Some(ResponseKind::InitProducerId(response)) => match error(response.error_code) {
                ErrorCode::None => Ok((response.producer_id.0, response.producer_epoch)),
                error => Err(error),
            },
            other => panic!("InitProducerId {token}: {other:?}"),
        }
    }

    pub(super) fn init(&mut self, id: &str) -> Result<Producer, ErrorCode> {
        let token = self.send_init(id, 60_000);
        self.init_result(token)
    }

    /// Adds partitions of `t` to a producer's transaction.
    pub(super) fn add(&mut self, id: &str, producer: Producer, partitions: &[i32]) -> ErrorCode {
        let to = self.rc(5).reply_to;
        let topics = vec![(s("t"), partitions.to_vec())];
        self.step(|coordinator, broker, ctx| {
            let add = AddPartitions {
                transactional_id: s(id),
                producer_id: producer.0,
                producer_epoch: producer.1,
                topics,
                client_version: TransactionVersion::V2,
                reply: AddReply::Partitions(coordinator.start_add_partitions_response(ctx, to, 5, 1)),
            };
            coordinator.add_partitions(broker, ctx, add);
        });
        match self.response(self.last()) {
            Some(ResponseKind::AddPartitionsToTxn(response)) => {
                let topic = &response.results_by_transaction[0].topic_results[0];
                error(topic.results_by_partition[0].partition_error_code)
            }
            other => panic!("AddPartitionsToTxn: {other:?}"),
        }
    }

    /// Sends an EndTxn.
    pub(super) fn send_end(&mut self, id: &str, producer: Producer, commit: bool) -> Token {
        let reply = EndReply::Client { to: self.rc(5).reply_to, version: 5 };
        let end = EndTransaction {
            transactional_id: s(id),
            producer_id: producer.0,
            producer_epoch: producer.1,
            commit,
            reply,
        };
        self.step(|coordinator, broker, ctx| {
            coordinator.end_transaction(broker, ctx, end, TransactionVersion::V2);
        });
        self.last()
    }

    /// Returns the producer id and epoch from an EndTxn response, or its error.
    pub(super) fn end_result(&self, token: Token) -> Result<Producer, ErrorCode> {
        match self.response(token) {
            Some(ResponseKind::EndTxn(response)) => match error(response.error_code) {
                ErrorCode::None => Ok((response.producer_id.0, response.producer_epoch)),
                error => Err(error),
            },
            other => panic!("EndTxn {token}: {other:?}"),
        }
    }

    pub(super) fn end(&mut self, id: &str, producer: Producer, commit: bool) -> Result<Producer, ErrorCode> {
        let token = self.send_end(id, producer, commit);
        self.end_result(token)
    }

    /// Initializes a producer and starts a transaction with these partitions of `t`.
    pub(super) fn open(&mut self, id: &str, partitions: &[i32]) -> Producer {
        let producer = self.init(id).expect("InitProducerId succeeds");
        assert_eq!(self.add(id, producer, partitions), ErrorCode::None);
        producer
    }

    /// Returns the view of a transactional id.
    pub(super) fn view(&self, id: &str) -> Option<TransactionView> {
        self.coordinator.views().remove(&s(id))
    }

    /// Returns the current metrics.
    pub(super) fn metrics(&mut self) -> TransactionMetrics {
        self.step(|coordinator, _, ctx| coordinator.metrics(ctx.wall.millis()))
    }

    /// Returns Kafka's name for the state of a transactional id.
    pub(super) fn state(&self, id: &str) -> &'static str {
        self.view(id).map_or("unknown", |view| view.state.name())
    }

    /// Returns the destination broker and partition of each marker in flight.
    pub(super) fn markers_in_flight(&self) -> Vec<(NodeId, TopicPartition)> {
        let mut markers_in_flight = Vec::new();
        for (leader, request) in &self.broker.sent_markers {
            for topic in request.markers.iter().flat_map(|marker| &marker.topics) {
                let name = |index: &i32| (*leader, TopicPartition::new(topic.name.0.clone(), *index));
                markers_in_flight.extend(topic.partition_indexes.iter().map(name));
            }
        }
        markers_in_flight
    }

    /// Responds to all markers in flight, with the error that `error_of` returns for each
    /// partition.
    pub(super) fn respond_to_markers(&mut self, error_of: impl Fn(&TopicPartition) -> ErrorCode) {
        for (leader, request) in std::mem::take(&mut self.broker.sent_markers) {
            let markers = request.markers.iter().map(|marker| {
                let topics = marker.topics.iter().map(|topic| {
                    let partitions = topic.partition_indexes.iter().map(|index| {
                        let error = error_of(&TopicPartition::new(topic.name.0.clone(), *index));
                        WritableTxnMarkerPartitionResult::default()
                            .with_partition_index(*index)
                            .with_error_code(error.code())
                    });
                    WritableTxnMarkerTopicResult::default()
                        .with_name(topic.name.clone())
                        .with_partitions(partitions.collect())
                });
                WritableTxnMarkerResult::default()
                    .with_producer_id(marker.producer_id)
                    .with_topics(topics.collect())
            });
            let response = WriteTxnMarkersResponse::default().with_markers(markers.collect());
            let response = Response::Other(Box::new(ResponseKind::WriteTxnMarkers(response)));
            self.deliver_markers_response(leader, &Ok(response));
        }
    }

    /// Responds with success to all markers in flight.
    pub(super) fn write_markers(&mut self) {
        self.respond_to_markers(|_| ErrorCode::None);
    }

    pub(super) fn deliver_markers_response(&mut self, leader: NodeId, result: &Result<Response, SendError>) {
        self.step(|coordinator, broker, ctx| {
            coordinator.on_markers_response(broker, ctx, leader, result);
        });
    }

    /// Returns all records in the log, decoded.
    pub(super) fn records(&self) -> Vec<(StrBytes, Option<TxnTransitMetadata>)> {
        self.broker.log.iter().flat_map(records::decode).collect()
    }
}
