//! Hooks through which injected faults act on a broker.

use klamm_common::breakpoint::BreakpointKind;
use klamm_common::trace::cause::RemovalCause;
use klamm_common::{CallId, Ctx, NodeId, Timestamp, TopicPartition, WallTime};
use klamm_log::{CleaningObstacle, EpochEndOffset, Log};
use klamm_wire::StrBytes;

use crate::broker::Broker;
use crate::components::BrokerComponents;
use crate::controller_link::controller_channel::{Call, Timer};
use klamm_coordinator::group::GroupTimer;
use klamm_coordinator::host::{CoordinatorTimer, GROUP_METADATA_TOPIC, TRANSACTION_STATE_TOPIC};
use klamm_coordinator::partition_for;
use klamm_coordinator::share_coordinator::ShareCoordinatorTimer;
use klamm_coordinator::transaction::TransactionTimer;

impl Broker {
    /// Whether the broker hosts a replica of the partition.
    pub fn hosts_replica(&self, partition: &TopicPartition) -> bool {
        self.components.replica_manager.replicas.slot_by_name(partition).is_some()
    }

    /// Whether the broker hosts a replica of the partition and its topic is compacted.
    pub fn is_compacted(&self, partition: &TopicPartition) -> bool {
        self.components
            .replica_manager
            .replicas
            .by_name(partition)
            .is_some_and(|replica| replica.log.config().compact)
    }

    /// Rolls a new segment in a replica's log, unless the active segment is empty.
    pub fn roll_log(&mut self, ctx: &mut Ctx<'_>, partition: &TopicPartition) {
        self.components.replica_manager.roll_log(&mut self.components.services, ctx, partition);
        self.drain_actions(ctx);
    }

    /// Makes `offset` the offset of a partition's next record. A leader with records leaves a gap.
    /// Any other replica starts an empty log there.
    pub fn skip_offsets(&mut self, ctx: &mut Ctx<'_>, partition: &TopicPartition, offset: i64) {
        let BrokerComponents { services, replica_manager, .. } = &mut self.components;
        let Some(slot) = replica_manager.replicas.slot_by_name(partition) else { return };
        let Some(replica) = replica_manager.replicas.get_mut(slot) else { return };
        let end = replica.log.log_end_offset();
        let (is_leader, is_empty) = (replica.is_leader(), replica.log.log_start_offset() == end);
        if offset <= end {
            return;
        }
        if is_leader && !is_empty {
            return replica.log.skip_to(offset);
        }
        let (dir, disk) = (replica.dir, &mut *services.storage.disk);
        let mut restarted = replica.log.truncate_fully_and_start_at(disk, offset, None, ctx.wall.millis());
        if is_leader {
            restarted = restarted
                .and_then(|()| replica.log.assign_epoch_start_offset(disk, replica.leader_epoch, offset));
        }
        match restarted {
            Ok(()) => {
                replica_manager.fetchers.resend(slot);
                replica_manager.replicas.enqueue_if_changed(slot);
            }
            Err(error) => replica_manager.on_log_failure(services, ctx, dir, &error),
        }
        self.drain_actions(ctx);
    }

    /// Describes the damaged checkpoint files that the broker found when it started.
    pub fn recovery_warnings(&self) -> Vec<String> {
        let dirs = &self.components.services.storage.dirs;
        let managers = dirs.online().into_iter().filter_map(|dir| dirs.manager(dir));
        managers.flat_map(|manager| manager.warnings().to_vec()).collect()
    }

    /// Applies retention to a replica's log.
    pub fn apply_retention(&mut self, ctx: &mut Ctx<'_>, partition: &TopicPartition) {
        if let Some(slot) = self.components.replica_manager.replicas.slot_by_name(partition) {
            let BrokerComponents { services, replica_manager, .. } = &mut self.components;
            self.log_maintenance.delete_old_segments(replica_manager, services, ctx, slot);
        }
        self.drain_actions(ctx);
    }

    /// Compacts a replica's log if a segment is dirty, regardless of the dirty ratio.
    pub fn compact_dirty_log(&mut self, ctx: &mut Ctx<'_>, partition: &TopicPartition) {
        let BrokerComponents { services, replica_manager, .. } = &mut self.components;
        self.log_maintenance.compact_now(replica_manager, services, ctx, partition, Log::start_cleaning);
        self.drain_actions(ctx);
    }

    /// Compacts a replica's log, even if no segment is dirty.
    pub fn compact_whole_log(&mut self, ctx: &mut Ctx<'_>, partition: &TopicPartition) {
        let BrokerComponents { services, replica_manager, .. } = &mut self.components;
        if replica_manager.replicas.by_name(partition).is_some_and(|replica| replica.log.is_cleaning()) {
            // The compaction in progress does not cover the segments that were rolled since it
            // began.
            self.log_maintenance.compact_now(replica_manager, services, ctx, partition, Log::start_cleaning);
        }
        self.log_maintenance.compact_now(replica_manager, services, ctx, partition, Log::start_full_cleaning);
        self.drain_actions(ctx);
    }

    /// Returns the reason that a replica's log has nothing to compact.
    pub fn compaction_obstacle(&self, partition: &TopicPartition, now: WallTime) -> Option<CleaningObstacle> {
        self.components.replica_manager.replicas.by_name(partition)?.log.cleaning_obstacle(now.millis())
    }

    /// Returns the leader epoch and the end of the committed records that a follower has fetched,
    /// if this broker is the partition's leader.
    pub fn committed_on(&self, partition: &TopicPartition, follower: NodeId) -> Option<EpochEndOffset> {
        let leader = self.components.replica_manager.replicas.by_name(partition)?;
        let fetched = leader.leader_state.as_ref()?.remote(follower)?.log_end_offset;
        let end_offset = fetched.min(leader.log.high_watermark());
        Some(EpochEndOffset { epoch: leader.leader_epoch, end_offset })
    }

    /// Raises a follower's high watermark to the result of its leader's [`Self::committed_on`].
    pub fn raise_follower_high_watermark(
        &mut self,
        ctx: &mut Ctx<'_>,
        partition: &TopicPartition,
        committed: EpochEndOffset,
    ) {
        let replicas = &mut self.components.replica_manager.replicas;
        if let Some(slot) = replicas.slot_by_name(partition)
            && let Some(replica) = replicas.get_mut(slot)
            && !replica.is_leader()
            && replica.leader_epoch == committed.epoch
            && replica.log.high_watermark() < committed.end_offset
        {
            replica.update_follower_high_watermark(committed.end_offset);
            replicas.enqueue_if_changed(slot);
        }
        self.drain_actions(ctx);
    }

    /// Triggers a rebalance of a group that this broker coordinates.
    pub fn force_rebalance(&mut self, ctx: &mut Ctx<'_>, group: &StrBytes) {
        let (groups, host) = &mut self.components.groups();
        groups.force_rebalance(host, ctx, group);
        self.drain_actions(ctx);
    }

    /// Expires the session of a member (by member ID) of a group that this broker coordinates.
    pub fn expire_member(&mut self, ctx: &mut Ctx<'_>, group: &StrBytes, member: &StrBytes) {
        let (groups, host) = &mut self.components.groups();
        groups.expire_member(host, ctx, group, member, RemovalCause::SessionExpiredByFault);
        self.drain_actions(ctx);
    }

    /// Like [`Self::expire_member`], for a member whose client has closed its connections.
    pub fn expire_disconnected_member(&mut self, ctx: &mut Ctx<'_>, group: &StrBytes, member: &StrBytes) {
        let (groups, host) = &mut self.components.groups();
        groups.expire_member(host, ctx, group, member, RemovalCause::DisconnectedInFastMode);
        self.drain_actions(ctx);
    }

    /// Aborts an open transaction that this broker coordinates, as if it had timed out.
    pub fn time_out_transaction(&mut self, ctx: &mut Ctx<'_>, transactional_id: &StrBytes) {
        let (transactions, host) = &mut self.components.transactions();
        transactions.time_out(host, ctx, transactional_id);
        self.drain_actions(ctx);
    }

    /// Whether a call forwards a client's request to the controller.
    pub fn is_forwarding(&self, call: CallId) -> bool {
        self.requests.forward_calls.contains_key(&call)
    }

    /// Whether a call is a heartbeat.
    pub fn is_heartbeat(&self, call: CallId) -> bool {
        matches!(self.components.services.controller_link.channel.calls.get(&call), Some(Call::Heartbeat))
    }

    /// Returns the time of the next heartbeat, if it is scheduled.
    pub fn next_heartbeat(&self) -> Option<Timestamp> {
        self.components.services.controller_link.channel.timers.deadline(&Timer::Heartbeat)
    }

    /// Sends the next heartbeat, without running other timers.
    pub fn send_heartbeat(&mut self, ctx: &mut Ctx<'_>) {
        let services = &mut self.components.services;
        services.controller_link.channel.timers.cancel(&Timer::Heartbeat);
        // This timer causes no event.
        let _ = services.controller_link.on_timer(
            &services.config,
            &services.storage.dirs,
            ctx,
            Timer::Heartbeat,
        );
    }

    /// Arms a breakpoint, at which the broker either reports that it was reached or pauses the
    /// operation.
    pub fn arm_breakpoint(
        &mut self,
        fault: u32,
        at: BreakpointKind,
        partition: Option<TopicPartition>,
        nth: u32,
    ) {
        self.components.replica_manager.breakpoints.arm(fault, at, partition, nth);
    }

    /// Removes a breakpoint and resumes the operations paused at it.
    pub fn release_breakpoint(&mut self, ctx: &mut Ctx<'_>, fault: u32) {
        if let Some((at, paused)) = self.components.replica_manager.breakpoints.disarm(fault) {
            for partition in paused {
                match at {
                    BreakpointKind::CoordinatorLoading => self.resume_loading(ctx, &partition),
                    _ => self.components.replica_manager.resume_after_high_watermark(&partition),
                }
            }
        }
        self.drain_actions(ctx);
    }

    /// Resumes loading a coordinator partition.
    fn resume_loading(&mut self, ctx: &Ctx<'_>, name: &TopicPartition) {
        let partition = name.partition;
        let load: CoordinatorTimer = match name.topic.as_str() {
            TRANSACTION_STATE_TOPIC => TransactionTimer::Load { partition }.into(),
            GROUP_METADATA_TOPIC => GroupTimer::Load { partition }.into(),
            _ => ShareCoordinatorTimer::Load(partition).into(),
        };
        self.components.coordinator_work.timers.set(load, ctx.now);
    }

    /// Returns the number of operations paused at a breakpoint.
    pub fn held_by_breakpoint(&self, fault: u32) -> usize {
        self.components.replica_manager.breakpoints.paused_count(fault)
    }
}

/// Returns the `__consumer_offsets` partition that stores a group, given that topic's partition
/// count (`GroupMetadataManager.partitionFor`).
pub fn partition_for_group(group: &str, partitions: i32) -> i32 {
    partition_for(group, partitions)
}
