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

mod classic;
mod config;
mod describe;
mod done;
mod doors;
mod env;
mod finish;
mod force;
mod gather;
mod groups;
mod inspect;
mod lifecycle;
pub(crate) mod modern;
mod offsets;
mod records;
mod reply;
mod shard;
#[cfg(test)]
mod tests;
pub(crate) mod timer;
mod view;
mod write;

use std::time::Duration;

use klamm_node::config::BrokerConfig;
use klamm_node::{Ctx, RequestContext, TopicPartition};
use klamm_wire::{ErrorCode, StrBytes, Uuid};

use crate::host::{CoordinatorEvent, GROUP_METADATA_TOPIC, Host};
use crate::partition_for;
pub use crate::runtime::coordinator_error;
use crate::runtime::{Led, Loaded, Partitions, Piece, StateTopic};

pub use classic::assignment::assigned_partitions;
pub use inspect::{AssignedPartitions, GroupInspection, GroupMemberInspection};
pub use modern::share::asked::{Answers, Asks, OffsetsAsked, ShareAsked};
pub use offsets::fetch::GroupFetch;
pub use offsets::txn;
pub use timer::GroupTimer;
pub use view::GroupView;

use classic::member::Parked;
use config::{GroupConfig, LOAD_BUFFER_SIZE};
use done::Done;
use gather::Gathers;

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
    shards: Partitions<Shard, Done>,
    gathers: Gathers,
}

impl GroupCoordinator {
    /// Creates a coordinator with no partitions loaded.
    pub fn new(config: &BrokerConfig) -> Self {
        let config = GroupConfig::new(config);
        let shards = Partitions::new(&TOPIC, config.partitions);
        Self { config, shards, gathers: Gathers::default() }
    }

    /// Handles an election, a resignation, a high watermark update, a topic deletion or a
    /// configuration change.
    pub fn on_event(&mut self, host: &mut dyn Host, ctx: &mut Ctx<'_>, event: CoordinatorEvent) {
        self.shards.learn_count(host);
        match event {
            CoordinatorEvent::Elected { topic, partition, leader_epoch } if is_ours(&topic) => {
                let shard = Shard::new(&self.config, partition);
                if self.shards.elected(host, ctx, partition, leader_epoch, shard) {
                    self.load(host, ctx, partition);
                }
            }
            CoordinatorEvent::Resigned { topic, partition } if is_ours(&topic) => {
                self.resigned(host, ctx, partition);
            }
            CoordinatorEvent::HighWatermark { topic, partition, offset } if is_ours(&topic) => {
                if let Ok((shard, mut env)) = self.serving(host, ctx, partition) {
                    shard.on_high_watermark(&mut env, offset);
                }
            }
            CoordinatorEvent::TopicsDeleted { topics } => self.topics_deleted(host, ctx, &topics),
            CoordinatorEvent::Configured => self.config = GroupConfig::new(host.config()),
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
                if !shard.fence_silent(&mut env, &group, &member, "session expired") {
                    shard.on_session_timeout(&mut env, &group, &member);
                }
            }
            GroupTimer::Rebalance { group, member, .. } => {
                shard.on_rebalance_timeout(&mut env, &group, &member);
            }
            GroupTimer::MemberJoin { group, member, .. } => {
                shard.fence_silent(&mut env, &group, &member, "did not join in time");
            }
            GroupTimer::MemberSync { group, member, .. } => {
                shard.fence_silent(&mut env, &group, &member, "did not sync in time");
            }
        }
    }

    /// Returns the earliest wall-clock time, in milliseconds, at which a shard's offsets can expire
    /// if its groups stay idle, or `None` if they never do.
    pub fn next_expiry_ms(&self, partition: i32) -> Option<i64> {
        match self.shards.serving(partition) {
            Ok(led) => led.state.next_expiry_ms(self.config.offsets_retention_ms),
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
        let replay = |shard: &mut Shard, piece: Piece| shard.replay_piece(&piece);
        match self.shards.load(host, ctx, partition, LOAD_BUFFER_SIZE, replay) {
            Some(Loaded::Whole) => {
                if let Ok((shard, mut env)) = self.serving(host, ctx, partition) {
                    shard.on_loaded(&mut env);
                }
            }
            Some(Loaded::Unreadable) => self.resigned(host, ctx, partition),
            Some(Loaded::InPart) | None => {}
        }
    }

    fn resigned(&mut self, host: &mut dyn Host, ctx: &mut Ctx<'_>, partition: i32) {
        if let Some(Led { mut log, state }) = self.shards.resigned(host, partition) {
            let (config, gathers) = (&self.config, &mut self.gathers);
            state.unload(&mut Env { host, ctx, config, gathers, log: &mut log });
        }
    }

    fn topics_deleted(&mut self, host: &mut dyn Host, ctx: &mut Ctx<'_>, topics: &[(StrBytes, Uuid)]) {
        let (config, gathers) = (&self.config, &mut self.gathers);
        for Led { log, state } in self.shards.all_serving_mut() {
            let mut env = Env { host, ctx, config, gathers, log };
            state.forget_topics(&mut env, topics);
            state.share_topics_deleted(&mut env, &topics.iter().map(|(_, id)| *id).collect());
        }
    }

    /// Returns the shard of a fully loaded partition, with its `Env`.
    fn serving<'a, 'c>(
        &'a mut self,
        host: &'a mut dyn Host,
        ctx: &'a mut Ctx<'c>,
        partition: i32,
    ) -> Result<(&'a mut Shard, Env<'a, 'c>), ErrorCode> {
        let Led { log, state } = self.shards.serving_mut(partition)?;
        Ok((state, Env { host, ctx, config: &self.config, gathers: &mut self.gathers, log }))
    }

    /// Returns the shard that owns a group, with its `Env`, if the shard is fully loaded.
    fn shard_of<'a, 'c>(
        &'a mut self,
        host: &'a mut dyn Host,
        ctx: &'a mut Ctx<'c>,
        group: &str,
    ) -> Result<(&'a mut Shard, Env<'a, 'c>), ErrorCode> {
        self.serving(host, ctx, self.partition_for(group))
    }

    /// Like [`Self::shard_of`], but rejects an empty group id with `INVALID_GROUP_ID`.
    fn shard_of_named<'a, 'c>(
        &'a mut self,
        host: &'a mut dyn Host,
        ctx: &'a mut Ctx<'c>,
        group: &str,
    ) -> Result<(&'a mut Shard, Env<'a, 'c>), ErrorCode> {
        if group.is_empty() { Err(ErrorCode::InvalidGroupId) } else { self.shard_of(host, ctx, group) }
    }
}

/// Returns the given partition of `__consumer_offsets`.
pub fn offsets_partition(partition: i32) -> TopicPartition {
    TopicPartition::new(StrBytes::from_static_str(GROUP_METADATA_TOPIC), partition)
}

fn is_ours(topic: &StrBytes) -> bool {
    topic.as_str() == GROUP_METADATA_TOPIC
}

const fn parked(rc: &RequestContext) -> Parked {
    Parked { to: rc.reply_to, version: rc.api_version }
}
