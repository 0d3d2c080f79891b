//! Completes delayed operations and notifies listeners when a partition changes.

use klamm_common::breakpoint::BreakpointKind;
use klamm_common::{Ctx, Rejection, TopicPartition, TraceKind};
use klamm_coordinator::host::CoordinatorEvent;

use super::ReplicaManager;
use super::partition::{Changes, Partition, Slot};
use super::rejections::{MissingReplica, replica_removed};
use crate::services::BrokerServices;

impl ReplicaManager {
    /// Checks all operations that are waiting on a partition that has changed.
    pub(crate) fn on_partition_changed(
        &mut self,
        services: &mut BrokerServices,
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

        if high_watermark_moved {
            self.replicas.checkpoint_due = true;
        }
        if moves {
            self.schedule_moves(ctx);
        }
        if !self.breakpoints.is_empty()
            && leads
            && self.is_paused_after_high_watermark(ctx, slot, high_watermark_moved)
        {
            changes = changes.without(Changes::HIGH_WATERMARK);
        }
        if !self.produce_purgatory.is_empty()
            && (changes.has(Changes::HIGH_WATERMARK) || changes.has(Changes::ROLE))
        {
            let reached = if leads { high_watermark } else { i64::MAX };
            self.complete_delayed_produces(services, ctx, slot, reached, None);
        }
        if !self.delete_records_purgatory.is_empty() {
            self.complete_delayed_delete_records(services, ctx, slot, None);
        }
        if self.has_share_listeners
            && (changes.has(Changes::HIGH_WATERMARK) || changes.has(Changes::ROLE))
            && let Some(partition) = self.replicas.get(slot)
        {
            self.share_notifications.insert(((partition.topic_id, partition.name.partition), !leads));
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

    /// Completes the produces that wait for offsets up to `reached`. They fail with `removal` if
    /// the replica is being removed.
    fn complete_delayed_produces(
        &mut self,
        services: &mut BrokerServices,
        ctx: &mut Ctx<'_>,
        slot: Slot,
        reached: i64,
        removal: Option<MissingReplica>,
    ) {
        for (key, id) in self.produce_purgatory.watchers((slot, i64::MIN)..=(slot, reached)) {
            let Some(op) = self.produce_purgatory.get_mut(id) else { continue };
            let Some(partition) = self.replicas.get(slot) else { continue };
            let outcome = match removal {
                Some(missing) => Err(missing.rejection(services.metadata(), &partition.name)),
                None => partition.check_replicated(),
            };
            if op.complete_partition(ctx, slot, reached, &outcome) {
                if let Some(op) = self.produce_purgatory.take(id) {
                    self.complete_produce(services, ctx, op);
                }
            } else {
                self.produce_purgatory.unwatch(id, &key);
            }
        }
    }

    fn complete_delayed_delete_records(
        &mut self,
        services: &mut BrokerServices,
        ctx: &mut Ctx<'_>,
        slot: Slot,
        removal: Option<MissingReplica>,
    ) {
        for (_, id) in self.delete_records_purgatory.watchers(slot..=slot) {
            let Some(op) = self.delete_records_purgatory.get_mut(id) else { continue };
            let low: Result<i64, Rejection> = match (self.replicas.get(slot), removal) {
                (None, _) => Err(replica_removed()),
                (Some(partition), Some(missing)) => {
                    Err(missing.rejection(services.metadata(), &partition.name))
                }
                (Some(partition), None) => {
                    partition.low_watermark(&services.image().cluster).ok_or_else(|| partition.not_leader())
                }
            };
            if op.complete_partition(ctx, slot, low.as_ref().copied())
                && let Some(op) = self.delete_records_purgatory.take(id)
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
            session.mark_dirty(*index);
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
        for (_, id) in self.fetch_purgatory.watchers(slot..=slot) {
            self.fetch_checks.insert(id);
        }
    }

    /// Clears every reference to a replica's slot, then removes the replica. Operations waiting on
    /// it fail with the error of `missing`.
    pub(crate) fn evict_partition(
        &mut self,
        services: &mut BrokerServices,
        ctx: &mut Ctx<'_>,
        slot: Slot,
        missing: MissingReplica,
    ) -> Option<Partition> {
        let partition = self.replicas.get_mut(slot)?;
        partition.leader_state = None;
        partition.queued = false;
        let subscribers = std::mem::take(&mut partition.subscribers);
        let internal = partition.is_internal.then(|| partition.name.clone());
        self.complete_delayed_produces(services, ctx, slot, i64::MAX, Some(missing));
        self.complete_delayed_delete_records(services, ctx, slot, Some(missing));
        for (session_id, index) in subscribers {
            let Some(session) = self.sessions.get_mut(session_id) else { continue };
            let fetches = session.take_uncounted(index);
            if let Some(partition) = self.replicas.get_mut(slot) {
                partition.metrics.fetch_requests += fetches;
            }
            if let Some(cached) = session.get_mut(index) {
                cached.slot = None;
                cached.subscribed = false;
            }
            session.mark_dirty(index);
            if let Some(op) = session.parked {
                self.fetch_checks.insert(op);
            }
        }
        for (_, id) in self.fetch_purgatory.watchers(slot..=slot) {
            self.fetch_checks.insert(id);
            self.fetch_purgatory.unwatch(id, &slot);
        }
        if let Some(name) = internal {
            self.coordinator_events
                .push_back(CoordinatorEvent::Resigned { topic: name.topic, partition: name.partition });
        }
        self.fetchers.remove(slot);
        let evicted = self.replicas.remove(slot);
        if let Some(partition) = evicted.as_ref().filter(|_| self.has_share_listeners) {
            self.share_notifications.insert(((partition.topic_id, partition.name.partition), true));
        }
        evicted
    }

    /// Whether a breakpoint pauses the operations waiting on the partition's high watermark.
    fn is_paused_after_high_watermark(&mut self, ctx: &mut Ctx<'_>, slot: Slot, moved: bool) -> bool {
        const AT: BreakpointKind = BreakpointKind::AfterHwAdvanceBeforePurgatory;
        let Some(partition) = self.replicas.get(slot) else { return false };
        if moved {
            self.breakpoints.check_and_report(ctx, AT, &partition.name)
        } else {
            self.breakpoints.is_paused(AT, &partition.name)
        }
    }

    /// Rechecks the operations waiting on a partition's high watermark, after a breakpoint is
    /// released.
    pub(crate) fn resume_after_high_watermark(&mut self, partition: &TopicPartition) {
        let Some(slot): Option<Slot> = self.replicas.slot_by_name(partition) else { return };
        if let Some(partition) = self.replicas.get_mut(slot) {
            partition.changes.add(Changes::HIGH_WATERMARK);
        }
        self.replicas.enqueue_if_changed(slot);
    }

    /// Cancels a paused load when the coordinator resigns.
    pub(crate) fn cancel_paused_load(&mut self, event: &CoordinatorEvent) {
        if let CoordinatorEvent::Resigned { topic, partition } = event
            && !self.breakpoints.is_empty()
        {
            let partition = TopicPartition::new(topic.clone(), *partition);
            self.breakpoints.abandon(BreakpointKind::CoordinatorLoading, &partition);
        }
    }
}
