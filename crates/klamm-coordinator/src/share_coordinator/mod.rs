//! The share coordinator (`ShareCoordinatorService`). It stores share-partition state in
//! `__share_group_state` for the partition leaders and the group coordinator.
//!
//! It has one shard (`shard.rs`) for each partition of that topic that this broker leads. A write
//! is applied once it is in the local log, and acknowledged once it is committed. The leader epoch
//! and the state epoch fence stale requests.

pub mod ask;
mod config;
mod decide;
pub mod key;
mod records;
mod serve;
mod shard;
pub mod state;
#[cfg(test)]
mod tests;
pub(crate) mod timer;

use std::time::Duration;

use klamm_node::config::BrokerConfig;
use klamm_node::{Ctx, ReplyTo, ShareEvent};
use klamm_wire::{ErrorCode, StrBytes, Uuid};

use crate::host::{CoordinatorEvent, Host, SHARE_GROUP_STATE_TOPIC};
use crate::runtime::{Led, Loaded, Partitions, Piece, StateTopic};

pub use timer::ShareCoordinatorTimer;

use ask::{Answer, Ask, Gathers, Respond};
use config::ShareCoordinatorConfig;
use key::SharePartitionKey;
use serve::{Env, Pending};
use shard::Shard;

static TOPIC: StateTopic = StateTopic {
    name: SHARE_GROUP_STATE_TOPIC,
    load: |partition| ShareCoordinatorTimer::Load(partition).into(),
    write_timeout: |partition| ShareCoordinatorTimer::WriteTimeout(partition).into(),
};

/// The per-partition requests in one API request, by topic id and partition.
pub type Asks = Vec<(Uuid, Vec<(i32, Ask)>)>;

/// The coordinator of share-partition state.
#[derive(Debug, Clone)]
pub struct ShareCoordinator {
    config: ShareCoordinatorConfig,
    shards: Partitions<Shard, Pending>,
    gathers: Gathers,
}

impl ShareCoordinator {
    /// Creates a coordinator with no partitions loaded.
    pub fn new(config: &BrokerConfig) -> Self {
        let config = ShareCoordinatorConfig::new(config);
        let shards = Partitions::new(&TOPIC, config.partitions);
        Self { config, shards, gathers: Gathers::default() }
    }

    /// Handles an election, a resignation, a high watermark update or a topic deletion.
    pub fn on_event(&mut self, host: &mut dyn Host, ctx: &mut Ctx<'_>, event: &CoordinatorEvent) {
        self.shards.learn_count(host);
        match event {
            CoordinatorEvent::Elected { topic, partition, leader_epoch } if is_ours(topic) => {
                self.elected(host, ctx, *partition, *leader_epoch);
            }
            CoordinatorEvent::Resigned { topic, partition } if is_ours(topic) => {
                self.resigned(host, ctx, *partition);
            }
            CoordinatorEvent::HighWatermark { topic, partition, offset } if is_ours(topic) => {
                if let Ok((_, mut env)) = self.serving(host, ctx, *partition) {
                    serve::on_high_watermark(&mut env, *offset);
                }
            }
            CoordinatorEvent::TopicsDeleted { topics } => {
                let deleted: Vec<Uuid> = topics.iter().map(|(_, id)| *id).collect();
                self.each_serving(host, ctx, |shard, env| shard.topics_deleted(env, &deleted));
            }
            CoordinatorEvent::Elected { .. }
            | CoordinatorEvent::Resigned { .. }
            | CoordinatorEvent::HighWatermark { .. }
            | CoordinatorEvent::Configured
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
    pub fn ask(
        &mut self,
        host: &mut dyn Host,
        ctx: &mut Ctx<'_>,
        to: ReplyTo,
        group: &str,
        asks: Asks,
        respond: Respond,
    ) {
        if group.is_empty() || asks.is_empty() || asks.iter().any(|(_, partitions)| partitions.is_empty()) {
            return ctx.reply(to, respond(Vec::new()));
        }
        let shape = asks.iter().map(|(topic, partitions)| (*topic, partitions.len())).collect();
        let gather = self.gathers.begin(to, respond, shape);
        let each = asks.into_iter().flat_map(|(topic, partitions)| {
            partitions.into_iter().map(move |(partition, ask)| (topic, partition, ask))
        });
        for (at, (topic, partition, ask)) in each.enumerate() {
            let key = SharePartitionKey::new(group, topic, partition);
            match self.serving(host, ctx, key.coordinator_partition(self.shards.count())) {
                Ok((shard, mut env)) => shard.ask(&mut env, key, ask, (gather, at)),
                Err(error) => {
                    let message = match error {
                        ErrorCode::CoordinatorLoadInProgress => "The share coordinator is loading.",
                        _ => "This is not the correct coordinator.",
                    };
                    self.gathers.answer(ctx, gather, at, Answer::error(partition, error, message));
                }
            }
        }
    }

    fn elected(&mut self, host: &mut dyn Host, ctx: &mut Ctx<'_>, partition: i32, leader_epoch: i32) {
        if self.shards.is_empty() {
            self.schedule(host, ctx, ShareCoordinatorTimer::Prune);
            self.schedule(host, ctx, ShareCoordinatorTimer::ColdSnapshots);
        }
        if self.shards.elected(host, ctx, partition, leader_epoch, Shard::default()) {
            self.load(host, ctx, partition);
        }
    }

    fn load(&mut self, host: &mut dyn Host, ctx: &mut Ctx<'_>, partition: i32) {
        let config = &self.config;
        let replay = |shard: &mut Shard, piece: Piece| {
            for (offset, record) in piece.batches.iter().flat_map(records::decode) {
                shard.replay(config, offset, record);
            }
        };
        match self.shards.load(host, ctx, partition, config.load_buffer_size, replay) {
            Some(Loaded::Whole) => self.trace_loaded(ctx, partition),
            Some(Loaded::Unreadable) => self.resigned(host, ctx, partition),
            Some(Loaded::InPart) | None => {}
        }
    }

    fn trace_loaded(&self, ctx: &mut Ctx<'_>, partition: i32) {
        if let Ok(Led { log, state }) = self.shards.serving(partition)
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
    fn resigned(&mut self, host: &mut dyn Host, ctx: &mut Ctx<'_>, partition: i32) {
        let Some(Led { mut log, .. }) = self.shards.resigned(host, partition) else { return };
        while let Some(pending) = log.next_abandoned() {
            pending.fail(ctx, &mut self.gathers, ErrorCode::NotCoordinator);
        }
    }

    /// Schedules the next run of a periodic task.
    fn schedule(&self, host: &mut dyn Host, ctx: &Ctx<'_>, timer: ShareCoordinatorTimer) {
        host.set_timer(timer.into(), ctx.now + self.interval(timer));
    }

    /// Returns the interval of a periodic task that has no work until a share group is used.
    /// Returns `None` if the task may have work, or for any other timer.
    pub fn idle_interval(&self, timer: &ShareCoordinatorTimer) -> Option<Duration> {
        let has_nothing = |led: &Led<Shard, Pending>| {
            led.log.is_serving() && led.log.waiting() == 0 && led.state.is_empty()
        };
        let nothing = self.shards.iter().all(has_nothing);
        match timer {
            ShareCoordinatorTimer::Prune | ShareCoordinatorTimer::ColdSnapshots if nothing => {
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
        for Led { log, state } in self.shards.all_serving_mut() {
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
    ) -> Result<(&'e mut Shard, Env<'e, 'c>), ErrorCode> {
        let Led { log, state } = self.shards.serving_mut(partition)?;
        Ok((state, Env { host, ctx, config: &self.config, gathers: &mut self.gathers, log }))
    }

    fn each_serving(
        &mut self,
        host: &mut dyn Host,
        ctx: &mut Ctx<'_>,
        mut act: impl FnMut(&mut Shard, &mut Env<'_, '_>),
    ) {
        let (config, gathers) = (&self.config, &mut self.gathers);
        for Led { log, state } in self.shards.all_serving_mut() {
            act(state, &mut Env { host, ctx, config, gathers, log });
        }
    }
}

fn is_ours(topic: &StrBytes) -> bool {
    topic.as_str() == SHARE_GROUP_STATE_TOPIC
}
