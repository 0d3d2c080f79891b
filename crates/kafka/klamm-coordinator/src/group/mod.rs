//! The group coordinator (Kafka's `GroupCoordinatorService`): validates requests and routes them to
//! shards.
//!
//! It has one shard (`shard.rs`) for each partition of `__consumer_offsets` that this broker leads.
//! A shard holds that partition's groups and committed offsets, and accesses the broker only
//! through [`Host`]. The request entry points are in `service/`. One shard handles each request,
//! except for requests that name several groups (`aggregate.rs`).
//!
//! Behavior follows Kafka 4.4. If a member sends a second JoinGroup or SyncGroup while its first is
//! still pending, the first never gets a response, as in Kafka.

mod aggregate;
mod classic;
mod complete;
mod config;
mod deferred;
mod describe;
mod env;
mod faults;
mod groups;
mod inspect;
mod lifecycle;
pub(crate) mod modern;
mod offsets;
pub(crate) mod records;
mod rejections;
mod removal;
mod reply;
mod service;
mod shard;
#[cfg(test)]
mod tests;
pub(crate) mod timer;
mod view;
mod write;

use std::time::Duration;

use klamm_common::config::BrokerConfig;
use klamm_common::trace::cause::RemovalCause;
use klamm_common::{Ctx, Rejection, RequestContext, TopicPartition};
use klamm_wire::{StrBytes, Uuid};

use crate::host::{CoordinatorEvent, GROUP_METADATA_TOPIC, Host};
use crate::partition_for;
pub use crate::runtime::coordinator_error;
use crate::runtime::{CoordinatorRuntime, LoadProgress, LoadedChunk, NotServing, OwnedPartition, StateTopic};

pub use classic::assignment::{assigned_partitions, owned_partitions, subscription_topics};
pub use inspect::{AssignedPartitions, GroupInspection, GroupMemberInspection};
pub use modern::share::pending::{
    PendingDescribeOffsets, PersisterCallback, PersisterRequests, PersisterResults,
};
pub use offsets::fetch::GroupFetch;
pub use offsets::txn;
pub use rejections::empty_group_id;
pub use timer::GroupTimer;
pub use view::{GroupDetails, GroupLookup, GroupView};

use aggregate::ResponseAggregator;
use classic::member::ParkedRequest;
use config::{GroupConfig, LOAD_BUFFER_SIZE};
use deferred::DeferredEvent;

use env::Env;
use shard::Shard;

static TOPIC: StateTopic = StateTopic {
    name: GROUP_METADATA_TOPIC,
    load: |partition| GroupTimer::Load { partition }.into(),
    write_timeout: |partition| GroupTimer::WriteTimeout { partition }.into(),
};

/// The coordinator of groups and their committed offsets.
#[derive(Debug, Clone)]
pub struct GroupCoordinator {
    config: GroupConfig,
    shards: CoordinatorRuntime<Shard, DeferredEvent>,
    aggregator: ResponseAggregator,
}

impl GroupCoordinator {
    /// Creates a coordinator with no partitions loaded. If its commits were imported, their age
    /// counts from `imported_at_ms`.
    pub fn new(config: &BrokerConfig, imported_at_ms: Option<i64>) -> Self {
        let config = GroupConfig::new(config, imported_at_ms);
        let shards = CoordinatorRuntime::new(&TOPIC, config.partitions);
        Self { config, shards, aggregator: ResponseAggregator::default() }
    }

    /// Handles an election, a resignation, a high watermark update, a topic deletion or a
    /// configuration change.
    pub fn on_event(&mut self, host: &mut dyn Host, ctx: &mut Ctx<'_>, event: CoordinatorEvent) {
        self.shards.refresh_partition_count(host);
        match event {
            CoordinatorEvent::Elected { topic, partition, leader_epoch } if is_offsets_topic(&topic) => {
                let shard = Shard::new(&self.config, partition);
                if self.shards.on_election(host, ctx, partition, leader_epoch, shard) {
                    self.load(host, ctx, partition);
                }
            }
            CoordinatorEvent::Resigned { topic, partition } if is_offsets_topic(&topic) => {
                self.on_resignation(host, ctx, partition);
            }
            CoordinatorEvent::HighWatermark { topic, partition, offset } if is_offsets_topic(&topic) => {
                if let Ok((shard, mut env)) = self.serving(host, ctx, partition) {
                    shard.on_high_watermark(&mut env, offset);
                }
            }
            CoordinatorEvent::TopicsDeleted { topics } => self.on_topics_deleted(host, ctx, &topics),
            CoordinatorEvent::ConfigChanged => {
                self.config = GroupConfig::new(host.config(), self.config.imported_at_ms)
            }
            CoordinatorEvent::Elected { .. }
            | CoordinatorEvent::Resigned { .. }
            | CoordinatorEvent::HighWatermark { .. }
            | CoordinatorEvent::ProducerIds { .. } => {}
        }
    }

    /// Handles an expired timer.
    pub fn on_timer(&mut self, host: &mut dyn Host, ctx: &mut Ctx<'_>, timer: GroupTimer) {
        let partition = timer.partition();
        if matches!(timer, GroupTimer::Load { .. }) {
            return self.load(host, ctx, partition);
        }
        let Ok((shard, mut env)) = self.serving(host, ctx, partition) else { return };
        match timer {
            GroupTimer::Load { .. } => {}
            GroupTimer::WriteTimeout { .. } => shard.on_write_timeout(&mut env),
            GroupTimer::ExpireOffsets { .. } => shard.expire_offsets(&mut env),
            GroupTimer::Join { group, .. } => shard.on_join_timeout(&mut env, &group),
            GroupTimer::Sync { group, .. } => shard.on_sync_timeout(&mut env, &group),
            GroupTimer::InitialRebalance { group, .. } => shard.on_initial_rebalance(&mut env, &group),
            GroupTimer::Session { group, member, .. } => {
                if !shard.fence_timed_out(&mut env, &group, &member, RemovalCause::SessionExpired) {
                    shard.on_session_timeout(&mut env, &group, &member);
                }
            }
            GroupTimer::Rebalance { group, member, .. } => {
                shard.on_rebalance_timeout(&mut env, &group, &member);
            }
            GroupTimer::MemberJoin { group, member, .. } => {
                shard.fence_timed_out(&mut env, &group, &member, RemovalCause::JoinTimeout);
            }
            GroupTimer::MemberSync { group, member, .. } => {
                shard.fence_timed_out(&mut env, &group, &member, RemovalCause::SyncTimeout);
            }
        }
    }

    /// Returns the earliest wall-clock time, in milliseconds, at which a shard's offsets can expire
    /// if its groups stay idle, or `None` if they never do.
    pub fn next_expiry_ms(&self, partition: i32) -> Option<i64> {
        match self.shards.serving(partition) {
            Ok(owned) => owned.state.next_expiry_ms(&self.config),
            Err(_) => Some(i64::MIN),
        }
    }

    /// Returns the interval between checks for expired offsets.
    pub const fn expiry_interval(&self) -> Duration {
        Duration::from_millis(self.config.offsets_retention_check_interval_ms)
    }

    /// Returns the partition of `__consumer_offsets` that stores a group.
    pub fn partition_for(&self, group: &str) -> i32 {
        partition_for(group, self.shards.count())
    }

    fn load(&mut self, host: &mut dyn Host, ctx: &mut Ctx<'_>, partition: i32) {
        let replay = |shard: &mut Shard, chunk: LoadedChunk| shard.replay_chunk(&chunk);
        match self.shards.load(host, ctx, partition, LOAD_BUFFER_SIZE, replay) {
            Some(LoadProgress::Complete) => {
                if let Ok((shard, mut env)) = self.serving(host, ctx, partition) {
                    shard.on_loaded(&mut env);
                }
                host.on_groups_loaded(partition);
            }
            Some(LoadProgress::Unreadable) => self.on_resignation(host, ctx, partition),
            Some(LoadProgress::Partial) | None => {}
        }
    }

    fn on_resignation(&mut self, host: &mut dyn Host, ctx: &mut Ctx<'_>, partition: i32) {
        if let Some(OwnedPartition { mut log, state }) = self.shards.on_resignation(host, partition) {
            let (config, aggregator) = (&self.config, &mut self.aggregator);
            state.unload(&mut Env { host, ctx, config, aggregator, log: &mut log });
        }
    }

    fn on_topics_deleted(&mut self, host: &mut dyn Host, ctx: &mut Ctx<'_>, topics: &[(StrBytes, Uuid)]) {
        let (config, aggregator) = (&self.config, &mut self.aggregator);
        for OwnedPartition { log, state } in self.shards.all_serving_mut() {
            let mut env = Env { host, ctx, config, aggregator, log };
            state.delete_topic_offsets(&mut env, topics);
            state.on_share_topics_deleted(&mut env, &topics.iter().map(|(_, id)| *id).collect());
        }
    }

    /// Returns the shard of a fully loaded partition, with its `Env`.
    fn serving<'a, 'c>(
        &'a mut self,
        host: &'a mut dyn Host,
        ctx: &'a mut Ctx<'c>,
        partition: i32,
    ) -> Result<(&'a mut Shard, Env<'a, 'c>), NotServing> {
        let OwnedPartition { log, state } = self.shards.serving_mut(partition)?;
        Ok((state, Env { host, ctx, config: &self.config, aggregator: &mut self.aggregator, log }))
    }

    /// Returns the shard that owns a group, with its `Env`, if the shard is fully loaded.
    fn shard_of<'a, 'c>(
        &'a mut self,
        host: &'a mut dyn Host,
        ctx: &'a mut Ctx<'c>,
        group: &str,
    ) -> Result<(&'a mut Shard, Env<'a, 'c>), Rejection> {
        self.serving(host, ctx, self.partition_for(group)).map_err(|shard| shard.rejection("group", group))
    }

    /// Returns the shard that owns a group, for a request that changes nothing.
    fn read_shard_of(&self, group: &str) -> Result<&Shard, Rejection> {
        let owned = self.shards.serving(self.partition_for(group));
        owned.map(|owned| &owned.state).map_err(|shard| shard.rejection("group", group))
    }

    /// Like [`Self::shard_of`], but rejects an empty group id with `INVALID_GROUP_ID`.
    fn shard_of_valid_group<'a, 'c>(
        &'a mut self,
        host: &'a mut dyn Host,
        ctx: &'a mut Ctx<'c>,
        group: &str,
    ) -> Result<(&'a mut Shard, Env<'a, 'c>), Rejection> {
        if group.is_empty() { Err(empty_group_id()) } else { self.shard_of(host, ctx, group) }
    }
}

/// Returns the given partition of `__consumer_offsets`.
pub fn offsets_partition(partition: i32) -> TopicPartition {
    TopicPartition::new(StrBytes::from_static_str(GROUP_METADATA_TOPIC), partition)
}

fn is_offsets_topic(topic: &StrBytes) -> bool {
    topic.as_str() == GROUP_METADATA_TOPIC
}

const fn parked(rc: &RequestContext) -> ParkedRequest {
    ParkedRequest { to: rc.reply_to, version: rc.api_version }
}
