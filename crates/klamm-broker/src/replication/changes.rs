//! Completes delayed operations and notifies listeners when a partition changes.

use klamm_coordinator::host::CoordinatorEvent;
use klamm_node::pause::PausePoint;
use klamm_node::{Ctx, TopicPartition, TraceKind};
use klamm_wire::ErrorCode;

use super::Replication;
use super::partition::{Changes, Partition, Slot};
use crate::base::Base;

impl Replication {
    /// Checks all operations that are waiting on a partition that has changed.
    pub(crate) fn on_partition_changed(
        &mut self,
        base: &mut Base,
        ctx: &mut Ctx<'_>,
        slot: Slot,
        mut changes: Changes,
    ) {
        let Some(partition) = self.replicas.get_mut(slot) else { return };
        let high_watermark = partition.log.high_watermark();
        let log_end = partition.log.log_end_offset();
        let leads = partition.is_leader();
        let moves = partition.future.is_some();
        debug_assert!(
            !leads || changes.has(Changes::ROLE) || high_watermark >= partition.seen_high_watermark,
            "the high watermark of {} decreased within a leader epoch",
            partition.name
        );
        if ctx.tracing() {
            let name = &partition.name;
            if changes.has(Changes::LOG_END) && log_end > partition.seen_log_end {
                let (from, to) = (partition.seen_log_end, log_end);
                ctx.trace(TraceKind::Appended { partition: name.clone(), from, to });
            }
            if high_watermark != partition.seen_high_watermark {
                let (from, to) = (partition.seen_high_watermark, high_watermark);
                ctx.trace(TraceKind::HighWatermarkMoved { partition: name.clone(), from, to });
            }
            let (from, to) = (partition.seen_last_stable_offset, partition.log.last_stable_offset());
            if from != to && (from != partition.seen_high_watermark || to != high_watermark) {
                ctx.trace(TraceKind::LastStableOffsetMoved { partition: name.clone(), from, to });
            }
        }
        partition.seen_last_stable_offset = partition.log.last_stable_offset();
        let high_watermark_moved = high_watermark != partition.seen_high_watermark;
        partition.seen_log_end = log_end;
        partition.seen_high_watermark = high_watermark;
        let internal = partition.is_internal.then(|| partition.name.clone());
        let enough = partition.effective_min_isr() <= partition.maximal_isr_len();

        if high_watermark_moved {
            self.replicas.checkpoint_due = true;
        }
        if moves {
            self.note_move(ctx);
        }
        if !self.pauses.is_empty()
            && leads
            && self.is_held_behind_high_watermark(ctx, slot, high_watermark_moved)
        {
            changes = changes.without(Changes::HIGH_WATERMARK);
        }
        if !self.produce_ops.is_idle() && (changes.has(Changes::HIGH_WATERMARK) || changes.has(Changes::ROLE))
        {
            if leads {
                let error = if enough { ErrorCode::None } else { ErrorCode::NotEnoughReplicasAfterAppend };
                self.settle_produces(base, ctx, slot, high_watermark, error);
            } else {
                self.settle_produces(base, ctx, slot, i64::MAX, ErrorCode::NotLeaderOrFollower);
            }
        }
        if !self.delete_ops.is_idle() {
            self.settle_delete_records(base, ctx, slot);
        }
        if self.is_watched
            && (changes.has(Changes::HIGH_WATERMARK) || changes.has(Changes::ROLE))
            && let Some(partition) = self.replicas.get(slot)
        {
            self.watched_changes.insert(((partition.topic_id, partition.name.partition), !leads));
        }
        self.wake_fetches(slot, changes);
        if let Some(name) = internal
            && leads
            && high_watermark_moved
        {
            self.coordinator_events.push_back(CoordinatorEvent::HighWatermark {
                topic: name.topic,
                partition: name.partition,
                offset: high_watermark,
            });
        }
    }

    fn settle_produces(
        &mut self,
        base: &mut Base,
        ctx: &mut Ctx<'_>,
        slot: Slot,
        reached: i64,
        error: ErrorCode,
    ) {
        for (key, id) in self.produce_ops.watchers((slot, i64::MIN)..=(slot, reached)) {
            let Some(op) = self.produce_ops.get_mut(id) else { continue };
            if op.settle(slot, reached, error) {
                if let Some(op) = self.produce_ops.take(id) {
                    self.complete_produce(base, ctx, op);
                }
            } else {
                self.produce_ops.unwatch(id, &key);
            }
        }
    }

    fn settle_delete_records(&mut self, base: &mut Base, ctx: &mut Ctx<'_>, slot: Slot) {
        let low = match self.replicas.get(slot) {
            Some(partition) => {
                partition.low_watermark(&base.image().cluster).ok_or(ErrorCode::NotLeaderOrFollower)
            }
            None => Err(ErrorCode::NotLeaderOrFollower),
        };
        for (_, id) in self.delete_ops.watchers(slot..=slot) {
            let Some(op) = self.delete_ops.get_mut(id) else { continue };
            if op.settle(slot, low)
                && let Some(op) = self.delete_ops.take(id)
            {
                op.complete(ctx);
            }
        }
    }

    /// Schedules a recheck of the delayed fetches for which the change is visible.
    fn wake_fetches(&mut self, slot: Slot, changes: Changes) {
        let Some(partition) = self.replicas.get_mut(slot) else { return };
        let (sessions, checks) = (&mut self.sessions, &mut self.fetch_checks);
        partition.subscribers.retain(|(session_id, index)| {
            let Some(session) = sessions.get_mut(*session_id) else { return false };
            let data = if session.privileged { Changes::LOG_END } else { Changes::HIGH_WATERMARK };
            let visible = changes.has(Changes::HIGH_WATERMARK)
                || changes.has(Changes::LOG_START)
                || changes.has(Changes::ROLE);
            if !session.privileged && !visible {
                return true;
            }
            session.touch(*index);
            if (changes.has(data) || changes.has(Changes::ROLE))
                && let Some(op) = session.parked
            {
                checks.insert(op);
                // The fetch subscribes again if it keeps waiting.
            } else if session.parked.is_some() {
                return true;
            }
            if let Some(cached) = session.get_mut(*index) {
                cached.subscribed = false;
            }
            false
        });
        for (_, id) in self.fetch_ops.watchers(slot..=slot) {
            self.fetch_checks.insert(id);
        }
    }

    /// Clears every reference to a replica's slot, then removes the replica. Operations waiting on
    /// it complete with `error`.
    pub(crate) fn evict_partition(
        &mut self,
        base: &mut Base,
        ctx: &mut Ctx<'_>,
        slot: Slot,
        error: ErrorCode,
    ) -> Option<Partition> {
        let partition = self.replicas.get_mut(slot)?;
        partition.leading = None;
        partition.queued = false;
        let subscribers = std::mem::take(&mut partition.subscribers);
        let internal = partition.is_internal.then(|| partition.name.clone());
        self.settle_produces(base, ctx, slot, i64::MAX, error);
        for (_, id) in self.delete_ops.watchers(slot..=slot) {
            let Some(op) = self.delete_ops.get_mut(id) else { continue };
            if op.settle(slot, Err(error))
                && let Some(op) = self.delete_ops.take(id)
            {
                op.complete(ctx);
            }
        }
        for (session_id, index) in subscribers {
            let Some(session) = self.sessions.get_mut(session_id) else { continue };
            let fetches = session.count(index);
            if let Some(partition) = self.replicas.get_mut(slot) {
                partition.counts.fetch_requests += fetches;
            }
            if let Some(cached) = session.get_mut(index) {
                cached.slot = None;
                cached.subscribed = false;
            }
            session.touch(index);
            if let Some(op) = session.parked {
                self.fetch_checks.insert(op);
            }
        }
        for (_, id) in self.fetch_ops.watchers(slot..=slot) {
            self.fetch_checks.insert(id);
            self.fetch_ops.unwatch(id, &slot);
        }
        if let Some(name) = internal {
            self.coordinator_events
                .push_back(CoordinatorEvent::Resigned { topic: name.topic, partition: name.partition });
        }
        self.fetchers.remove(slot);
        let evicted = self.replicas.remove(slot);
        if let Some(partition) = evicted.as_ref().filter(|_| self.is_watched) {
            self.watched_changes.insert(((partition.topic_id, partition.name.partition), true));
        }
        evicted
    }

    /// Whether a breakpoint pauses the operations waiting on the partition's high watermark.
    fn is_held_behind_high_watermark(&mut self, ctx: &mut Ctx<'_>, slot: Slot, moved: bool) -> bool {
        const AT: PausePoint = PausePoint::AfterHwAdvanceBeforePurgatory;
        let Some(partition) = self.replicas.get(slot) else { return false };
        if moved {
            self.pauses.tell(ctx, AT, &partition.name)
        } else {
            self.pauses.holds(AT, &partition.name)
        }
    }

    /// Rechecks the operations waiting on a partition's high watermark, after a breakpoint is
    /// released.
    pub(crate) fn go_on_behind_high_watermark(&mut self, partition: &TopicPartition) {
        let Some(slot): Option<Slot> = self.replicas.slot_by_name(partition) else { return };
        if let Some(partition) = self.replicas.get_mut(slot) {
            partition.changes.add(Changes::HIGH_WATERMARK);
        }
        self.replicas.note(slot);
    }

    /// Cancels a paused load when the coordinator resigns.
    pub(crate) fn give_up_loading(&mut self, event: &CoordinatorEvent) {
        if let CoordinatorEvent::Resigned { topic, partition } = event
            && !self.pauses.is_empty()
        {
            let partition = TopicPartition::new(topic.clone(), *partition);
            self.pauses.give_up(PausePoint::CoordinatorLoading, &partition);
        }
    }
}
