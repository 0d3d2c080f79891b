//! The share coordinator (`ShareCoordinatorService`). It stores share-partition state in
//! `__share_group_state` for the partition leaders and the group coordinator.
//!
//! It has one shard (`shard.rs`) for each partition of that topic that this broker leads. A write
//! is applied once it is in the local log, and acknowledged once it is committed. The leader epoch
//! and the state epoch fence stale requests.

mod config;
pub mod key;
mod operations;
pub mod progress;
pub(crate) mod records;
pub mod request;
mod serve;
mod shard;
pub mod state;
#[cfg(test)]
mod tests;
pub(crate) mod timer;

use std::time::Duration;

use klamm_common::config::BrokerConfig;
use klamm_common::{Ctx, ReplyTo, ShareEvent};
use klamm_wire::{ErrorCode, StrBytes, Uuid};

use crate::host::{CoordinatorEvent, Host, SHARE_GROUP_STATE_TOPIC};
use crate::runtime::{CoordinatorRuntime, LoadProgress, LoadedChunk, NotServing, OwnedPartition, StateTopic};

pub use timer::ShareCoordinatorTimer;

use config::ShareCoordinatorConfig;
use key::SharePartitionKey;
use request::{ResponseAggregator, ResponseBuilder, ShareStateRequest};
use serve::{Env, PendingResult};
use shard::Shard;

static TOPIC: StateTopic = StateTopic {
    name: SHARE_GROUP_STATE_TOPIC,
    load: |partition| ShareCoordinatorTimer::Load(partition).into(),
    write_timeout: |partition| ShareCoordinatorTimer::WriteTimeout(partition).into(),
};

/// The per-partition requests in one API request, by topic id and partition.
pub type TopicRequests = Vec<(Uuid, Vec<(i32, ShareStateRequest)>)>;

/// The coordinator of share-partition state.
#[derive(Debug, Clone)]
pub struct ShareCoordinator {
    config: ShareCoordinatorConfig,
    shards: CoordinatorRuntime<Shard, PendingResult>,
    aggregator: ResponseAggregator,
}

impl ShareCoordinator {
    /// Creates a coordinator with no partitions loaded.
    pub fn new(config: &BrokerConfig) -> Self {
        let config = ShareCoordinatorConfig::new(config);
        let shards = CoordinatorRuntime::new(&TOPIC, config.partitions);
        Self { config, shards, aggregator: ResponseAggregator::default() }
    }

    /// Handles an election, a resignation, a high watermark update or a topic deletion.
    pub fn on_event(&mut self, host: &mut dyn Host, ctx: &mut Ctx<'_>, event: &CoordinatorEvent) {
        self.shards.refresh_partition_count(host);
        match event {
            CoordinatorEvent::Elected { topic, partition, leader_epoch } if is_share_state_topic(topic) => {
                self.on_election(host, ctx, *partition, *leader_epoch);
            }
            CoordinatorEvent::Resigned { topic, partition } if is_share_state_topic(topic) => {
                self.on_resignation(host, ctx, *partition);
            }
            CoordinatorEvent::HighWatermark { topic, partition, offset } if is_share_state_topic(topic) => {
                if let Ok((_, mut env)) = self.serving(host, ctx, *partition) {
                    serve::on_high_watermark(&mut env, *offset);
                }
            }
            CoordinatorEvent::TopicsDeleted { topics } => {
                let deleted: Vec<Uuid> = topics.iter().map(|(_, id)| *id).collect();
                self.each_serving(host, ctx, |shard, env| shard.on_topics_deleted(env, &deleted));
            }
            CoordinatorEvent::Elected { .. }
            | CoordinatorEvent::Resigned { .. }
            | CoordinatorEvent::HighWatermark { .. }
            | CoordinatorEvent::ConfigChanged
            | CoordinatorEvent::ProducerIds { .. } => {}
        }
    }

    /// Handles an expired timer.
    pub fn on_timer(&mut self, host: &mut dyn Host, ctx: &mut Ctx<'_>, timer: ShareCoordinatorTimer) {
        match timer {
            ShareCoordinatorTimer::Load(partition) => self.load(host, ctx, partition),
            ShareCoordinatorTimer::WriteTimeout(partition) => {
                if let Ok((_, mut env)) = self.serving(host, ctx, partition) {
                    serve::on_write_timeout(&mut env);
                }
            }
            ShareCoordinatorTimer::Prune => {
                self.prune(host, ctx);
                self.schedule(host, ctx, timer);
            }
            ShareCoordinatorTimer::ColdSnapshots => {
                self.each_serving(host, ctx, |shard, env| shard.snapshot_cold(env));
                self.schedule(host, ctx, timer);
            }
        }
    }

    /// Handles a share group state request. The response is empty if the request has no group id,
    /// no topics, or a topic without partitions.
    pub fn handle(
        &mut self,
        host: &mut dyn Host,
        ctx: &mut Ctx<'_>,
        to: ReplyTo,
        group: &str,
        requests: TopicRequests,
        build_response: ResponseBuilder,
    ) {
        if group.is_empty()
            || requests.is_empty()
            || requests.iter().any(|(_, partitions)| partitions.is_empty())
        {
            return ctx.reply(to, build_response(Vec::new()));
        }
        let partition_counts =
            requests.iter().map(|(topic, partitions)| (*topic, partitions.len())).collect();
        let response_id = self.aggregator.start(to, build_response, partition_counts);
        let flattened = requests.into_iter().flat_map(|(topic, partitions)| {
            partitions.into_iter().map(move |(partition, request)| (topic, partition, request))
        });
        for (slot, (topic, partition, request)) in flattened.enumerate() {
            let key = SharePartitionKey::new(group, topic, partition);
            match self.serving(host, ctx, key.coordinator_partition(self.shards.count())) {
                Ok((shard, mut env)) => shard.handle(&mut env, key, request, (response_id, slot)),
                Err(shard) => {
                    let rejection = shard.rejection("the state of", &key.coordinator_key());
                    let message = match rejection.code {
                        ErrorCode::CoordinatorLoadInProgress => "The share coordinator is loading.",
                        _ => "This is not the correct coordinator.",
                    };
                    let result =
                        self.aggregator.reject(ctx, response_id, partition, &rejection.with_message(message));
                    self.aggregator.set_result(ctx, response_id, slot, result);
                }
            }
        }
    }

    fn on_election(&mut self, host: &mut dyn Host, ctx: &mut Ctx<'_>, partition: i32, leader_epoch: i32) {
        if self.shards.is_empty() {
            self.schedule(host, ctx, ShareCoordinatorTimer::Prune);
            self.schedule(host, ctx, ShareCoordinatorTimer::ColdSnapshots);
        }
        if self.shards.on_election(host, ctx, partition, leader_epoch, Shard::default()) {
            self.load(host, ctx, partition);
        }
    }

    fn load(&mut self, host: &mut dyn Host, ctx: &mut Ctx<'_>, partition: i32) {
        let config = &self.config;
        let replay = |shard: &mut Shard, chunk: LoadedChunk| {
            for (offset, record) in chunk.batches.iter().flat_map(records::decode) {
                shard.replay(config, offset, record);
            }
        };
        match self.shards.load(host, ctx, partition, config.load_buffer_size, replay) {
            Some(LoadProgress::Complete) => self.trace_loaded(ctx, partition),
            Some(LoadProgress::Unreadable) => self.on_resignation(host, ctx, partition),
            Some(LoadProgress::Partial) | None => {}
        }
    }

    fn trace_loaded(&self, ctx: &mut Ctx<'_>, partition: i32) {
        if let Ok(OwnedPartition { log, state }) = self.shards.serving(partition)
            && ctx.tracing()
            && !state.entries.is_empty()
        {
            ctx.trace(ShareEvent::ShareStateLoaded {
                partition: log.name(),
                epoch: log.epoch(),
                share_partitions: state.entries.len(),
            });
        }
    }

    /// Unloads a partition after a leadership change, failing all pending requests with
    /// `NOT_COORDINATOR`.
    fn on_resignation(&mut self, host: &mut dyn Host, ctx: &mut Ctx<'_>, partition: i32) {
        let Some(OwnedPartition { mut log, .. }) = self.shards.on_resignation(host, partition) else {
            return;
        };
        while let Some(pending) = log.pop_abandoned() {
            pending.fail(ctx, &mut self.aggregator, log.unloaded());
        }
    }

    /// Schedules the next run of a periodic task.
    fn schedule(&self, host: &mut dyn Host, ctx: &Ctx<'_>, timer: ShareCoordinatorTimer) {
        host.set_timer(timer.into(), ctx.now + self.interval(timer));
    }

    /// Returns the interval of a periodic task that has no work until a share group is used.
    /// Returns `None` if the task may have work, or for any other timer.
    pub fn idle_interval(&self, timer: &ShareCoordinatorTimer) -> Option<Duration> {
        let is_idle = |owned: &OwnedPartition<Shard, PendingResult>| {
            owned.log.is_serving() && owned.log.pending_events() == 0 && owned.state.is_empty()
        };
        let all_idle = self.shards.iter().all(is_idle);
        match timer {
            ShareCoordinatorTimer::Prune | ShareCoordinatorTimer::ColdSnapshots if all_idle => {
                Some(self.interval(*timer))
            }
            _ => None,
        }
    }

    fn interval(&self, timer: ShareCoordinatorTimer) -> Duration {
        Duration::from_millis(match timer {
            ShareCoordinatorTimer::Prune => self.config.prune_interval_ms,
            _ => self.config.cold_snapshot_interval_ms.unsigned_abs(),
        })
    }

    /// Deletes the records that newer snapshots have made redundant.
    fn prune(&mut self, host: &mut dyn Host, ctx: &mut Ctx<'_>) {
        for OwnedPartition { log, state } in self.shards.all_serving_mut() {
            if let Some(offset) = state.redundant_below() {
                host.delete_below(ctx, &log.name(), offset);
            }
        }
    }

    /// Returns the shard of a fully loaded partition, with its `Env`.
    fn serving<'e, 'c>(
        &'e mut self,
        host: &'e mut dyn Host,
        ctx: &'e mut Ctx<'c>,
        partition: i32,
    ) -> Result<(&'e mut Shard, Env<'e, 'c>), NotServing> {
        let OwnedPartition { log, state } = self.shards.serving_mut(partition)?;
        Ok((state, Env { host, ctx, config: &self.config, aggregator: &mut self.aggregator, log }))
    }

    fn each_serving(
        &mut self,
        host: &mut dyn Host,
        ctx: &mut Ctx<'_>,
        mut action: impl FnMut(&mut Shard, &mut Env<'_, '_>),
    ) {
        let (config, aggregator) = (&self.config, &mut self.aggregator);
        for OwnedPartition { log, state } in self.shards.all_serving_mut() {
            action(state, &mut Env { host, ctx, config, aggregator, log });
        }
    }
}

fn is_share_state_topic(topic: &StrBytes) -> bool {
    topic.as_str() == SHARE_GROUP_STATE_TOPIC
}
