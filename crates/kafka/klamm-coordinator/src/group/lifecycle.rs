//! Loading and unloading of a shard.

use klamm_common::GroupEvent;
use klamm_wire::StrBytes;

use super::classic::state::ClassicState;
use super::env::Env;
use super::groups::Group;
use super::records;
use super::shard::Shard;
use super::timer::GroupTimer;
use super::write::WriteFailure;
use crate::runtime::LoadedChunk;

impl Shard {
    /// Replays a chunk of the log.
    pub(crate) fn replay_chunk(&mut self, chunk: &LoadedChunk) {
        for batch in &chunk.batches {
            if batch.header.is_control() {
                self.replay_control(batch);
            }
            for (offset, record) in records::decode(batch) {
                self.replay_with_producer(batch.header.producer_id, offset, record);
            }
        }
        self.offsets.commit(chunk.high_watermark);
    }

    /// Starts the session and expiration timers once the log is fully loaded.
    pub(crate) fn on_loaded(&mut self, env: &mut Env<'_, '_>) {
        self.offsets.commit(env.log.committed());
        if env.ctx.tracing() && !(self.groups.is_empty() && self.offsets.len() == 0) {
            env.ctx.trace(GroupEvent::GroupsLoaded {
                partition: env.log.name(),
                epoch: env.log.epoch(),
                groups: self.groups.iter().len(),
                offsets: self.offsets.len(),
            });
        }
        self.schedule_expiry(env);
        let ids: Vec<StrBytes> = self.groups.iter().map(|(id, _)| id.clone()).collect();
        for id in ids {
            self.schedule_consumer_sessions(env, &id, true);
            self.schedule_share_sessions(env, &id);
            self.schedule_streams_sessions(env, &id);
            let Some(group) = self.groups.classic(&id) else { continue };
            for member in group.members() {
                let timer = GroupTimer::Session {
                    partition: self.partition,
                    group: id.clone(),
                    member: member.id.clone(),
                };
                env.set_timer(timer, member.session_timeout_ms);
            }
            if group.members().len() > env.config.max_size {
                let _ = self.prepare_rebalance(env, &id, "group exceeded group.max.size when loaded");
            }
        }
    }

    /// Unloads the shard after a leadership change, failing all pending requests with
    /// `NOT_COORDINATOR`.
    pub(crate) fn unload(mut self, env: &mut Env<'_, '_>) {
        let partition = self.partition;
        let failure = WriteFailure { rejection: env.log.unloaded(), in_log: true };
        env.cancel_timer(GroupTimer::ExpireOffsets { partition });
        for (id, group) in self.groups.take() {
            let mut group = match group {
                Group::Classic(group) => group,
                Group::Consumer(group) => {
                    for member in group.members() {
                        self.cancel_member_timers(env, &id, &member.id);
                    }
                    continue;
                }
                Group::Streams(group) => {
                    env.cancel_timer(GroupTimer::InitialRebalance { partition, group: id.clone() });
                    for member in group.members() {
                        self.cancel_member_timers(env, &id, &member.id);
                    }
                    continue;
                }
                Group::Share(group) => {
                    for member in group.members() {
                        self.cancel_session(env, &id, &member.id);
                    }
                    continue;
                }
            };
            env.cancel_timer(GroupTimer::Join { partition, group: id.clone() });
            env.cancel_timer(GroupTimer::Sync { partition, group: id.clone() });
            let sessions: Vec<StrBytes> =
                group.members().map(|m| m.id.clone()).chain(group.pending_members().cloned()).collect();
            for member in sessions {
                env.cancel_timer(GroupTimer::Session { partition, group: id.clone(), member });
            }
            self.set_state(env, &mut group, ClassicState::Dead, "coordinator moved");
            for member in group.members_mut() {
                let member_id = member.id.clone();
                if let Some(parked) = member.joining.take() {
                    super::reply::join_error(env.ctx, parked, member_id, &failure.rejection);
                }
                if let Some(parked) = member.syncing.take() {
                    super::reply::sync_error(env.ctx, parked, &failure.rejection);
                }
            }
        }
        // The groups have been removed, so no deferred event can start another rebalance.
        while let Some(deferred) = env.log.pop_abandoned() {
            self.complete_deferred(env, deferred, Err(&failure));
        }
    }
}
