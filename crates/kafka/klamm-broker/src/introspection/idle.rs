//! A broker's background activity while the cluster is idle, and how to skip over a period of it
//! (see [`klamm_common::idle`]).
//!
//! Each timer is either known here to have no effect before some time, or is treated as real
//! activity.

use std::time::Duration;

use klamm_common::config::broker;
use klamm_common::idle::{
    IdleClock, IdleHeartbeat, IdlePeers, IdleTraffic, ParkedFetch, RepeatedFetch, next_occurrence,
};
use klamm_common::{CallId, NodeId, ReplyTo, Timestamp};
use klamm_coordinator::CoordinatorTimer;
use klamm_coordinator::group::GroupTimer;

use crate::broker::Broker;
use crate::components::BrokerComponents;
use crate::controller_link::controller_channel as control;
use crate::controller_link::metadata;
use crate::log_maintenance::cleaner::cleaner_backoff;
use crate::log_maintenance::{self, LogMaintenance};
use crate::replication::isr_check_interval;
use crate::replication::purgatory::OpId;
use crate::replication::purgatory::fetch::{DelayedFetch, FetchScope};
use crate::replication::replicas::Replicas;
use crate::replication::timers::{Call, Timer};
use crate::services::BrokerServices;
use crate::storage::log_dirs::Dir;

/// A periodic task.
struct PeriodicTask {
    period: Duration,
    /// The earliest time at which the task may have work, or `None` for never.
    next_work: Option<Timestamp>,
}

impl PeriodicTask {
    /// Creates a task that has work now unless `is_idle`, in which case it has none until something
    /// changes.
    fn due_unless(is_idle: bool, period: Duration) -> Self {
        Self { period, next_work: (!is_idle).then_some(Timestamp::ZERO) }
    }
}

impl Broker {
    /// Returns this broker's fetches and heartbeats that are candidates for skipping.
    pub fn idle_traffic(&self) -> IdleTraffic {
        let BrokerComponents { services, replica_manager, .. } = &self.components;
        let mut traffic = IdleTraffic::default();
        for (id, op, until) in replica_manager.fetch_purgatory.iter() {
            if let ReplyTo::Node { node: from, call } = op.requester.reply_to
                && is_idle_fetch(&self.components, id, op)
            {
                traffic.parked.push(ParkedFetch { from, call, until });
            }
        }
        let wait = |wait_ms: i32| Duration::from_millis(wait_ms.max(0).unsigned_abs().into());
        let follower_wait = wait(services.config.hot.replica_fetch_wait_max_ms);
        #[expect(clippy::iter_over_hash_type, reason = "sorted below")]
        for (call, purpose) in &replica_manager.calls {
            if let Call::FollowerFetch { leader } = purpose
                && repeats_fetch(&self.components, *leader)
            {
                traffic.fetches.push(RepeatedFetch { call: *call, to: *leader, wait: follower_wait });
            }
        }
        let channel = &services.controller_link.channel;
        let fetches_from_active = channel.fetching_from == Some(channel.active());
        #[expect(clippy::iter_over_hash_type, reason = "sorted below")]
        for (call, purpose) in &channel.calls {
            if matches!(purpose, control::Call::MetadataFetch)
                && services.metadata().is_idle()
                && fetches_from_active
            {
                let wait = wait(metadata::MAX_WAIT_MS);
                traffic.fetches.push(RepeatedFetch { call: *call, to: channel.active(), wait });
            }
        }
        traffic.fetches.sort_unstable_by_key(|fetch| fetch.call);
        traffic.heartbeat = idle_heartbeat(services);
        traffic
    }

    /// Returns the earliest time at which this broker may do something other than idle activity.
    /// `peers` identifies which of its traffic is idle.
    pub fn idle_until(&self, clock: IdleClock, peers: &IdlePeers) -> Timestamp {
        let BrokerComponents { services, replica_manager, share, coordinator_work, .. } = &self.components;
        let is_idle = |op: &DelayedFetch| matches!(op.requester.reply_to, ReplyTo::Node { node, call } if peers.parked.contains(&(node, call)));
        let fetches =
            replica_manager.fetch_purgatory.iter().filter(|(_, op, _)| !is_idle(op)).map(|(_, _, at)| at);
        let heartbeats = services.controller_link.channel.timers.iter().map(|(timer, at)| match timer {
            control::Timer::Heartbeat if peers.heartbeat => Timestamp::MAX,
            _ => at,
        });
        let next_work = |task: Option<PeriodicTask>, at: Timestamp| match task {
            Some(PeriodicTask { next_work, .. }) => next_work.map_or(Timestamp::MAX, |from| from.max(at)),
            None => at,
        };
        let checks = replica_manager.timers.iter().map(|(timer, at)| next_work(self.isr_check(timer), at));
        let log_maintenance =
            self.log_maintenance.timers.iter().map(|(timer, at)| next_work(self.log_task(timer, clock), at));
        let sweeps =
            coordinator_work.timers.iter().map(|(timer, at)| next_work(self.sweep(timer, clock), at));
        [
            replica_manager.produce_purgatory.next_deadline(),
            replica_manager.delete_records_purgatory.next_deadline(),
            share.next_deadline(),
            self.requests.timers.next(),
            share.end_offsets.timers.next(),
            share.locks.next(),
            share.persister.timers.next(),
            fetches.min(),
        ]
        .into_iter()
        .flatten()
        .chain(heartbeats)
        .chain(checks)
        .chain(log_maintenance)
        .chain(sweeps)
        .min()
        .unwrap_or(Timestamp::MAX)
    }

    /// Describes the ISR shrink check, or returns `None` for any other replication timer.
    fn isr_check(&self, timer: &Timer) -> Option<PeriodicTask> {
        let BrokerComponents { services, replica_manager, .. } = &self.components;
        let me = services.config.settings.node;
        matches!(timer, Timer::ShrinkIsrs).then(|| {
            let is_idle = all_isrs_fully_caught_up(&replica_manager.replicas, me);
            PeriodicTask::due_unless(is_idle, isr_check_interval(&services.config))
        })
    }

    /// Describes a periodic log maintenance task, or returns `None` for any other log maintenance
    /// timer.
    fn log_task(&self, timer: &log_maintenance::Timer, clock: IdleClock) -> Option<PeriodicTask> {
        let BrokerComponents { services, replica_manager, .. } = &self.components;
        let (hot, replicas) = (&services.config.hot, &replica_manager.replicas);
        let from = |millis: Option<i64>| millis.map(|millis| clock.monotonic_time_of(millis));
        Some(match timer {
            log_maintenance::Timer::CheckpointHighWatermarks => {
                PeriodicTask::due_unless(!replicas.checkpoint_due, hot.high_watermark_checkpoint_interval)
            }
            log_maintenance::Timer::CheckpointLogs => {
                PeriodicTask::due_unless(is_checkpointed(&self.components), hot.flush_checkpoint_interval)
            }
            log_maintenance::Timer::Retention => PeriodicTask {
                period: hot.retention_check_interval,
                next_work: from(next_retention_ms(replicas)),
            },
            log_maintenance::Timer::Clean => PeriodicTask {
                period: cleaner_backoff(&services.config),
                next_work: from(next_cleaning_ms(replicas, &self.log_maintenance, clock.wall.millis())),
            },
            log_maintenance::Timer::ExpireProducers => PeriodicTask {
                period: services.config.time_if_set(broker::PRODUCER_ID_EXPIRATION_CHECK_INTERVAL_MS)?,
                next_work: from(replicas.iter().filter_map(|(_, it)| it.log.next_on_time_ms()).min()),
            },
            log_maintenance::Timer::RemoveDeletedSegments
            | log_maintenance::Timer::CheckpointLogStarts
            | log_maintenance::Timer::Flush
            | log_maintenance::Timer::InitialRetention => return None,
        })
    }

    /// Describes a coordinator's periodic cleanup, or returns `None` for any other coordinator
    /// timer.
    fn sweep(&self, timer: &CoordinatorTimer, clock: IdleClock) -> Option<PeriodicTask> {
        let coordinators = &self.components.coordinators;
        let from = |millis: Option<i64>| millis.map(|millis| clock.monotonic_time_of(millis));
        let (period, next_work) = match timer {
            CoordinatorTimer::Group(GroupTimer::ExpireOffsets { partition }) => {
                let groups = &coordinators.groups;
                (groups.expiry_interval(), from(groups.next_expiry_ms(*partition)))
            }
            CoordinatorTimer::Transaction(timer) => {
                let (period, next) = coordinators.transactions.periodic_task_schedule(timer)?;
                (period, from(next))
            }
            CoordinatorTimer::Share(timer) => (coordinators.share_coordinator.idle_interval(timer)?, None),
            CoordinatorTimer::Group(_) => return None,
        };
        Some(PeriodicTask { period, next_work })
    }

    /// Advances the idle tasks that are due before `until`, as if they had run.
    pub fn skip_tasks(&mut self, clock: IdleClock, until: Timestamp) {
        let next = |at, task: PeriodicTask| next_occurrence(at, task.period, until);
        let due = self.components.replica_manager.timers.iter().take_while(|(_, at)| *at < until);
        let due = due.filter_map(|(timer, at)| Some((timer.clone(), next(at, self.isr_check(timer)?))));
        for (timer, at) in due.collect::<Vec<_>>() {
            self.components.replica_manager.timers.postpone(&timer, at);
        }
        let due = self.log_maintenance.timers.iter().take_while(|(_, at)| *at < until);
        let due = due.filter_map(|(timer, at)| Some((timer.clone(), next(at, self.log_task(timer, clock)?))));
        for (timer, at) in due.collect::<Vec<_>>() {
            self.log_maintenance.timers.postpone(&timer, at);
        }
        let due = self.components.coordinator_work.timers.iter().take_while(|(_, at)| *at < until);
        let due = due.filter_map(|(timer, at)| Some((timer.clone(), next(at, self.sweep(timer, clock)?))));
        for (timer, at) in due.collect::<Vec<_>>() {
            self.components.coordinator_work.timers.postpone(&timer, at);
        }
    }

    /// Advances a delayed follower fetch as if it had completed and been resent `rounds` times,
    /// most recently at `sent_at`, and now waits until `until`.
    pub fn skip_parked(
        &mut self,
        clock: IdleClock,
        from: NodeId,
        call: CallId,
        until: Timestamp,
        sent_at: Timestamp,
        rounds: u64,
    ) {
        let replica_manager = &mut self.components.replica_manager;
        let Some(id) = replica_manager.parked_followers.get(&from).copied() else { return };
        let Some(op) = replica_manager.fetch_purgatory.get_mut(id) else { return };
        if op.requester.reply_to != (ReplyTo::Node { node: from, call }) {
            return;
        }
        let scope = op.scope.clone();
        replica_manager.fetch_purgatory.set_deadline(id, until);
        if let FetchScope::Session { id, .. } = scope {
            if let Some(session) = replica_manager.sessions.get_mut(id) {
                session.last_fetch_ms = clock.wall_at(sent_at);
                session.fetches += rounds;
            }
            replica_manager.sessions.touch(id, sent_at.as_millis());
        }
    }

    /// Advances the heartbeats as if they had been sent and acknowledged, so that the next is due
    /// at `at`.
    pub fn skip_heartbeats(&mut self, at: Timestamp) {
        let controller_link = &mut self.components.services.controller_link;
        controller_link.channel.timers.postpone(&control::Timer::Heartbeat, at);
        controller_link.lifecycle.reported_offset =
            controller_link.metadata.image().provenance.last_contained_offset;
    }
}

/// Whether a delayed fetch will complete with an empty response and no state change.
fn is_idle_fetch(components: &BrokerComponents, id: OpId, op: &DelayedFetch) -> bool {
    let BrokerComponents { services, replica_manager, .. } = components;
    let FetchScope::Session { id: session, epoch } = op.scope else { return false };
    replica_manager.parked_followers.get(&op.requester.params.replica) == Some(&id)
        && !services.quotas.replication.leader.is_set()
        && replica_manager.sessions.get(session).is_some_and(|session| {
            session.epoch == epoch && session.parked == Some(id) && session.dirty().next().is_none()
        })
}

/// Whether an empty response from this leader is followed by an identical fetch.
fn repeats_fetch(components: &BrokerComponents, leader: NodeId) -> bool {
    !components.services.quotas.replication.follower.is_set()
        && components.replica_manager.fetchers.is_idle(leader)
}

fn idle_heartbeat(services: &BrokerServices) -> Option<IdleHeartbeat> {
    if !services.controller_link.lifecycle.is_idle() {
        return None;
    }
    Some(IdleHeartbeat {
        controller: services.controller_link.channel.active(),
        epoch: services.controller_link.epoch(),
        metadata_offset: services.image().provenance.last_contained_offset,
        at: services.controller_link.channel.timers.deadline(&control::Timer::Heartbeat)?,
        interval: services.config.hot.heartbeat_interval,
    })
}

/// Whether every ISR member has its leader's entire log, so that no ISR can shrink without new
/// writes.
fn all_isrs_fully_caught_up(replicas: &Replicas, me: NodeId) -> bool {
    replicas.iter().all(|(_, partition)| {
        let Some(leading) = &partition.leader_state else { return true };
        let end = partition.log.log_end_offset();
        let is_caught_up =
            |id: &NodeId| leading.remote(*id).is_some_and(|replica| replica.log_end_offset == end);
        !leading.isr_state.is_inflight() && partition.isr.iter().all(|id| *id == me || is_caught_up(id))
    })
}

fn is_checkpointed(components: &BrokerComponents) -> bool {
    components.services.storage.dirs.online().into_iter().all(|dir| {
        let metadata = (dir == Dir::METADATA).then(|| components.services.metadata().log());
        let here =
            components.replica_manager.replicas.iter().filter(|(_, p)| p.dir == dir).map(|(_, p)| &p.log);
        let here = here.chain(crate::storage::logs_in(&components.services.storage.unclaimed, dir));
        let manager = components.services.storage.dirs.manager(dir);
        manager.is_some_and(|manager| manager.is_checkpointed(metadata.into_iter().chain(here)))
    })
}

/// Returns the earliest wall-clock time, in milliseconds, at which retention may have work.
fn next_retention_ms(replicas: &Replicas) -> Option<i64> {
    let logs = replicas.iter().map(|(_, partition)| &partition.log);
    let next = logs.flat_map(|log| {
        let retention = if log.config().compact { None } else { log.next_retention_ms() };
        [log.next_on_time_ms(), retention].into_iter().flatten()
    });
    next.min()
}

/// Returns the earliest wall-clock time, in milliseconds, at which the log cleaner may have work.
fn next_cleaning_ms(replicas: &Replicas, log_maintenance: &LogMaintenance, now_ms: i64) -> Option<i64> {
    if !log_maintenance.cleaning.is_empty() {
        return Some(now_ms);
    }
    let compacted = replicas.iter().map(|(_, p)| p).filter(|p| p.log.config().compact);
    let next = compacted.filter(|p| !log_maintenance.uncleanable.contains(&p.name)).flat_map(|partition| {
        let log = &partition.log;
        let due = log.cleanable(now_ms).is_some_and(|cleanable| {
            cleanable.is_due && cleanable.first_uncleanable_offset > cleanable.first_dirty_offset
        });
        let due = (due && partition.future.is_none()).then_some(now_ms);
        [due, log.next_cleaning_ms(now_ms), log.next_retention_ms()].into_iter().flatten()
    });
    next.min()
}
