//! A test harness: a share coordinator with an in-memory log, and request helpers.

use std::ops::{Deref, DerefMut};

use klamm_common::Ctx;
use klamm_wire::messages::read_share_group_state_response::{PartitionResult, ReadStateResult};
use klamm_wire::messages::read_share_group_state_summary_response as summary;
use klamm_wire::messages::{ReadShareGroupStateResponse, ReadShareGroupStateSummaryResponse, ResponseKind};
use klamm_wire::{ErrorCode, KafkaVersion, RecordBatch};

use crate::host::{CoordinatorEvent, CoordinatorTimer, SHARE_GROUP_STATE_TOPIC};
use crate::share_coordinator::records::{self, Change};
use crate::share_coordinator::request::{ShareStateRequest, TopicResults};
use crate::share_coordinator::state::StateBatch;
use crate::share_coordinator::{ShareCoordinator, TopicRequests};
use crate::testing::{Driver, FakeBroker, Token, broker_config, error, s, topic_id};

/// A coordinator for one partition of `__share_group_state`, in a cluster with a two-partition
/// topic `t`.
#[derive(Debug)]
pub(super) struct Harness {
    pub(super) coordinator: ShareCoordinator,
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

/// A share-partition's state epoch, leader epoch and start offset.
pub(super) type Summary = (i32, i32, i64);

/// Returns a batch of available records with a delivery count of 1.
pub(super) const fn available(first: i64, last: i64) -> StateBatch {
    StateBatch { first, last, state: 0, count: 1 }
}

/// Returns a write from leader epoch 0 that sets the start offset and the state of the first two
/// records.
pub(super) fn write(state_epoch: i32, start_offset: i64) -> ShareStateRequest {
    let batches = vec![available(start_offset, start_offset + 1)];
    ShareStateRequest::Write {
        state_epoch,
        leader_epoch: 0,
        start_offset,
        delivery_complete_count: 0,
        batches,
    }
}

impl Harness {
    /// Creates a coordinator elected on an empty log.
    pub(super) fn new() -> Self {
        Self::on_log(&[], Vec::new())
    }

    /// Creates a coordinator elected on an existing log.
    pub(super) fn on_log(config: &[(&str, &str)], log: Vec<RecordBatch>) -> Self {
        let keys = [config, &[("share.coordinator.state.topic.num.partitions", "1")]].concat();
        let config = broker_config(KafkaVersion::NEWEST, &keys);
        let mut driver = Driver::new(FakeBroker::with_log(config.clone(), log));
        driver.broker.set_topic("t", 2);
        let mut harness = Self { coordinator: ShareCoordinator::new(&config), driver };
        harness.elect();
        harness
    }

    pub(super) fn step<T>(
        &mut self,
        step: impl FnOnce(&mut ShareCoordinator, &mut FakeBroker, &mut Ctx<'_>) -> T,
    ) -> T {
        let Self { coordinator, driver } = self;
        driver.step(|broker, ctx| step(coordinator, broker, ctx))
    }

    pub(super) fn event(&mut self, event: &CoordinatorEvent) {
        self.step(|coordinator, broker, ctx| coordinator.on_event(broker, ctx, event));
    }

    pub(super) fn elect(&mut self) {
        let topic = s(SHARE_GROUP_STATE_TOPIC);
        self.event(&CoordinatorEvent::Elected { topic, partition: 0, leader_epoch: 1 });
    }

    pub(super) fn resign(&mut self) {
        self.event(&CoordinatorEvent::Resigned { topic: s(SHARE_GROUP_STATE_TOPIC), partition: 0 });
    }

    /// Advances the high watermark to the log end offset.
    pub(super) fn commit_log(&mut self) {
        let offset = self.broker.log_end;
        self.broker.high_watermark = offset;
        let topic = s(SHARE_GROUP_STATE_TOPIC);
        self.event(&CoordinatorEvent::HighWatermark { topic, partition: 0, offset });
    }

    /// Advances the clock, firing each timer at its deadline.
    pub(super) fn advance(&mut self, millis: u64) {
        let start = self.now();
        while let Some(timer) = self.next_due(start, millis) {
            let CoordinatorTimer::Share(timer) = timer else {
                panic!("not a share coordinator timer: {timer:?}")
            };
            self.step(|coordinator, broker, ctx| coordinator.on_timer(broker, ctx, timer));
        }
    }

    /// Sends requests for partitions of `t` in group `g`. The response has the format of a summary.
    pub(super) fn send(&mut self, requests: Vec<(i32, ShareStateRequest)>) -> Token {
        self.send_as(vec![(topic_id("t"), requests)], summary_response)
    }

    fn send_as(
        &mut self,
        requests: TopicRequests,
        build_response: fn(Vec<TopicResults>) -> ResponseKind,
    ) -> Token {
        let to = self.rc(0).reply_to;
        self.step(|coordinator, broker, ctx| {
            coordinator.handle(broker, ctx, to, "g", requests, build_response)
        });
        self.last()
    }

    /// Returns the result for each partition.
    pub(super) fn results(&self, token: Token) -> Vec<Result<Summary, ErrorCode>> {
        let Some(ResponseKind::ReadShareGroupStateSummary(response)) = self.response(token) else {
            panic!("no response to request {token}");
        };
        let partitions = response.results.iter().flat_map(|topic| &topic.partitions);
        let partition_results = partitions.map(|partition| match error(partition.error_code) {
            ErrorCode::None => Ok((partition.state_epoch, partition.leader_epoch, partition.start_offset)),
            error => Err(error),
        });
        partition_results.collect()
    }

    /// Sends a request for partition 0 of `t` and returns its error code.
    pub(super) fn call(&mut self, request: ShareStateRequest) -> ErrorCode {
        let token = self.send(vec![(0, request)]);
        self.results(token)[0].err().unwrap_or(ErrorCode::None)
    }

    /// Initializes partition 0 of `t` at offset 0 with this state epoch.
    pub(super) fn initialize(&mut self, state_epoch: i32) {
        assert_eq!(
            self.call(ShareStateRequest::Initialize { state_epoch, start_offset: 0 }),
            ErrorCode::None
        );
    }

    pub(super) fn summary(&mut self) -> Result<Summary, ErrorCode> {
        let token = self.send(vec![(0, ShareStateRequest::Summary)]);
        self.results(token)[0]
    }

    /// Reads the start offset and state batches of partition 0 of `t`.
    pub(super) fn read(&mut self, leader_epoch: i32) -> Result<(i64, Vec<StateBatch>), ErrorCode> {
        let requests = vec![(topic_id("t"), vec![(0, ShareStateRequest::Read { leader_epoch })])];
        let token = self.send_as(requests, read_response);
        let Some(ResponseKind::ReadShareGroupState(response)) = self.response(token) else {
            panic!("no response to request {token}");
        };
        let partition = &response.results[0].partitions[0];
        let batches = partition.state_batches.iter().map(|batch| StateBatch {
            first: batch.first_offset,
            last: batch.last_offset,
            state: batch.delivery_state,
            count: batch.delivery_count,
        });
        match error(partition.error_code) {
            ErrorCode::None => Ok((partition.start_offset, batches.collect())),
            error => Err(error),
        }
    }

    /// Returns the offset and type of each record in the log.
    pub(super) fn records(&self) -> Vec<(i64, &'static str)> {
        let kind = |change: &Change| match change {
            Change::Snapshot(_) => "snapshot",
            Change::Update(_) => "update",
            Change::Tombstone => "tombstone",
        };
        let records = self.broker.log.iter().flat_map(records::decode);
        records.map(|(offset, record)| (offset, kind(&record.change))).collect()
    }
}

fn summary_response(topics: Vec<TopicResults>) -> ResponseKind {
    let results = topics.into_iter().map(|(topic_id, partition_results)| {
        let partitions = partition_results.iter().map(|result| {
            summary::PartitionResult::default()
                .with_partition(result.partition)
                .with_error_code(result.error.code())
                .with_state_epoch(result.state_epoch)
                .with_leader_epoch(result.leader_epoch)
                .with_start_offset(result.start_offset)
        });
        let partitions = partitions.collect();
        summary::ReadStateSummaryResult::default().with_topic_id(topic_id).with_partitions(partitions)
    });
    let response = ReadShareGroupStateSummaryResponse::default().with_results(results.collect());
    ResponseKind::ReadShareGroupStateSummary(response)
}

fn read_response(topics: Vec<TopicResults>) -> ResponseKind {
    use klamm_wire::messages::read_share_group_state_response::StateBatch;
    let results = topics.into_iter().map(|(topic_id, partition_results)| {
        let partitions = partition_results.iter().map(|result| {
            let batches = result.batches.iter().map(|batch| {
                StateBatch::default()
                    .with_first_offset(batch.first)
                    .with_last_offset(batch.last)
                    .with_delivery_state(batch.state)
                    .with_delivery_count(batch.count)
            });
            PartitionResult::default()
                .with_partition(result.partition)
                .with_error_code(result.error.code())
                .with_start_offset(result.start_offset)
                .with_state_batches(batches.collect())
        });
        ReadStateResult::default().with_topic_id(topic_id).with_partitions(partitions.collect())
    });
    let response = ReadShareGroupStateResponse::default().with_results(results.collect());
    ResponseKind::ReadShareGroupState(response)
}
