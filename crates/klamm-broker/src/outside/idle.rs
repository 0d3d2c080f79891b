//! A broker's background activity while the cluster is idle, and how to skip over a period of it
//! (see [`klamm_node::idle`]).
//!
//! Each timer is either known here to have no effect before some time, or is treated as real
//! activity.

use std::time::Duration;

use klamm_coordinator::CoordinatorTimer;
use klamm_coordinator::group::GroupTimer;
use klamm_node::idle::{
    IdleClock, IdleHeartbeat, IdlePeers, IdleTraffic, ParkedFetch, RepeatedFetch, first_from,
};
use klamm_node::{CallId, NodeId, ReplyTo, Timestamp};

use crate::base::Base;
use crate::broker::Broker;
use crate::control::controller_channel as control;
use crate::control::metadata;
use crate::parts::Parts;
use crate::replication::calls::{Call, Timer};
use crate::replication::isr_check_interval;
use crate::replication::purgatory::OpId;
use crate::replication::purgatory::fetch::{FetchOp, FetchScope};
use crate::replication::replicas::Replicas;
use crate::storage::log_dirs::Dir;
use crate::upkeep::cleaner::cleaner_backoff;
use crate::upkeep::{self, Upkeep};

/// A periodic task.
struct Recurring {
    period: Duration,
    /// The earliest time at which the task may have work, or `None` for never.
    effective: Option<Timestamp>,
}

impl Recurring {
    /// Creates a task that has work now unless `is_idle`, in which case it has none until something
    /// changes.
    fn unless(is_idle: bool, period: Duration) -> Self {
        Self { period, effective: (!is_idle).then_some(Timestamp::ZERO) }
    }
}

impl Broker {
    /// Returns this broker's fetches and heartbeats that are candidates for skipping.
    pub fn idle_traffic(&self) -> IdleTraffic {
        let Parts { base, replication, .. } = &self.parts;
        let mut traffic = IdleTraffic::default();
        for (id, op, until) in replication.fetch_ops.iter() {
            if let ReplyTo::Node { node: from, call } = op.asker.reply_to
                && is_idle_fetch(&self.parts, id, op)
            {
                traffic.parked.push(ParkedFetch { from, call, until });
            }
        }
        let wait = |wait_ms: i32| Duration::from_millis(wait_ms.max(0).unsigned_abs().into());
        let follower_wait = wait(base.config.hot.replica_fetch_wait_max_ms);
        #[expect(clippy::iter_over_hash_type, reason = "sorted below")]
        for (call, purpose) in &replication.calls {
            if let Call::FollowerFetch { leader } = purpose
                && repeats_fetch(&self.parts, *leader)
            {
                traffic.fetches.push(RepeatedFetch { call: *call, to: *leader, wait: follower_wait });
            }
        }
        let channel = &base.control.channel;
        let asks_the_active = channel.fetching_from == Some(channel.active());
        #[expect(clippy::iter_over_hash_type, reason = "sorted below")]
        for (call, purpose) in &channel.calls {
            if matches!(purpose, control::Call::MetadataFetch)
                && base.metadata().only_waits()
                && asks_the_active
            {
                let wait = wait(metadata::MAX_WAIT_MS);
                traffic.fetches.push(RepeatedFetch { call: *call, to: channel.active(), wait });
            }
        }
        traffic.fetches.sort_unstable_by_key(|fetch| fetch.call);
        traffic.heartbeat = idle_heartbeat(base);
        traffic
    }

    /// Returns the earliest time at which this broker may do something other than idle activity.
    /// `peers` identifies which of its traffic is idle.
    pub fn idle_until(&self, clock: IdleClock, peers: &IdlePeers) -> Timestamp {
        let Parts { base, replication, share, errands, .. } = &self.parts;
        let is_idle = |op: &FetchOp| matches!(op.asker.reply_to, ReplyTo::Node { node, call } if peers.parked.contains(&(node, call)));
        let fetches = replication.fetch_ops.iter().filter(|(_, op, _)| !is_idle(op)).map(|(_, _, at)| at);
        let heartbeats = base.control.channel.timers.iter().map(|(timer, at)| match timer {
            control::Timer::Heartbeat if peers.heartbeat => Timestamp::MAX,
            _ => at,
        });
        let effective = |task: Option<Recurring>, at: Timestamp| match task {
            Some(Recurring { effective, .. }) => effective.map_or(Timestamp::MAX, |from| from.max(at)),
            None => at,
        };
        let checks = replication.timers.iter().map(|(timer, at)| effective(self.isr_check(timer), at));
        let upkeep = self.upkeep.timers.iter().map(|(timer, at)| effective(self.log_task(timer, clock), at));
        let sweeps = errands.timers.iter().map(|(timer, at)| effective(self.sweep(timer, clock), at));
        [
            replication.produce_ops.next_deadline(),
            replication.delete_ops.next_deadline(),
            share.next_deadline(),
            self.requests.timers.next(),
            share.ends.timers.next(),
            share.locks.next(),
            share.persister.timers.next(),
            fetches.min(),
        ]
        .into_iter()
        .flatten()
        .chain(heartbeats)
        .chain(checks)
        .chain(upkeep)
        .chain(sweeps)
        .min()
        .unwrap_or(Timestamp::MAX)
    }

    /// Describes the ISR shrink check, or returns `None` for any other replication timer.
    fn isr_check(&self, timer: &Timer) -> Option<Recurring> {
        let Parts { base, replication, .. } = &self.parts;
        let me = base.config.settings.node;
        matches!(timer, Timer::ShrinkIsrs).then(|| {
            let is_idle = all_in_sync_hold_everything(&replication.replicas, me);
            Recurring::unless(is_idle, isr_check_interval(&base.config))
        })
    }

    /// Describes a periodic log maintenance task, or returns `None` for any other log maintenance
    /// timer.
    fn log_task(&self, timer: &upkeep::Timer, clock: IdleClock) -> Option<Recurring> {
        let Parts { base, replication, .. } = &self.parts;
        let (hot, replicas) = (&base.config.hot, &replication.replicas);
        let from = |millis: Option<i64>| millis.map(|millis| clock.when(millis));
        Some(match timer {
            upkeep::Timer::CheckpointHighWatermarks => {
                Recurring::unless(!replicas.checkpoint_due, hot.high_watermark_checkpoint_interval)
            }
            upkeep::Timer::CheckpointLogs => {
                Recurring::unless(is_checkpointed(&self.parts), hot.flush_checkpoint_interval)
            }
            upkeep::Timer::Retention => Recurring {
                period: hot.retention_check_interval,
                effective: from(next_retention_ms(replicas)),
            },
            upkeep::Timer::Clean => Recurring {
                period: cleaner_backoff(&base.config),
                effective: from(next_cleaning_ms(replicas, &self.upkeep, clock.wall.millis())),
            },
            upkeep::Timer::RemoveDeletedSegments | upkeep::Timer::Flush => return None,
        })
    }

    /// Describes a coordinator's periodic cleanup, or returns `None` for any other coordinator
    /// timer.
    fn sweep(&self, timer: &CoordinatorTimer, clock: IdleClock) -> Option<Recurring> {
        let coordinators = &self.parts.coordinators;
        let from = |millis: Option<i64>| millis.map(|millis| clock.when(millis));
        let (period, effective) = match timer {
            CoordinatorTimer::Group(GroupTimer::ExpireOffsets { partition }) => {
                let groups = &coordinators.groups;
                (groups.expiry_interval(), from(groups.next_expiry_ms(*partition)))
            }
            CoordinatorTimer::Transaction(timer) => {
                let (period, next) = coordinators.transactions.sweep(timer)?;
                (period, from(next))
            }
            CoordinatorTimer::Share(timer) => (coordinators.share_coordinator.idle_interval(timer)?, None),
            CoordinatorTimer::Group(_) => return None,
        };
        Some(Recurring { period, effective })
    }

    /// Advances the idle tasks that are due before `until`, as if they had run.
    pub fn skip_tasks(&mut self, clock: IdleClock, until: Timestamp) {
        let next = |at, task: Recurring| first_from(at, task.period, until);
        let due = self.parts.replication.timers.iter().take_while(|(_, at)| *at < until);
        let due = due.filter_map(|(timer, at)| Some((timer.clone(), next(at, self.isr_check(timer)?))));
        for (timer, at) in due.collect::<Vec<_>>() {
            self.parts.replication.timers.postpone(&timer, at);
        }
        let due = self.upkeep.timers.iter().take_while(|(_, at)| *at < until);
        let due = due.filter_map(|(timer, at)| Some((timer.clone(), next(at, self.log_task(timer, clock)?))));
        for (timer, at) in due.collect::<Vec<_>>() {
            self.upkeep.timers.postpone(&timer, at);
        }
        let due = self.parts.errands.timers.iter().take_while(|(_, at)| *at < until);
        let due = due.filter_map(|(timer, at)| Some((timer.clone(), next(at, self.sweep(timer, clock)?))));
        for (timer, at) in due.collect::<Vec<_>>() {
            self.parts.errands.timers.postpone(&timer, at);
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
        asked: Timestamp,
        laps: u64,
    ) {
        let replication = &mut self.parts.replication;
        let Some(id) = replication.parked_followers.get(&from).copied() else { return };
        let Some(op) = replication.fetch_ops.get_mut(id) else { return };
        if op.asker.reply_to != (ReplyTo::Node { node: from, call }) {
            return;
        }
        let scope = op.scope.clone();
        replication.fetch_ops.set_deadline(id, until);
        if let FetchScope::Session { id, .. } = scope {
            if let Some(session) = replication.sessions.get_mut(id) {
                session.last_fetch_ms = clock.wall_at(asked);
                session.fetches += laps;
            }
            replication.sessions.note_use(id, asked.as_millis());
        }
    }

    /// Advances the heartbeats as if they had been sent and acknowledged, so that the next is due
    /// at `at`.
    pub fn skip_heartbeats(&mut self, at: Timestamp) {
        let control = &mut self.parts.base.control;
        control.channel.timers.postpone(&control::Timer::Heartbeat, at);
        control.lifecycle.told_offset = control.metadata.image().provenance.last_contained_offset;
    }
}

/// Whether a delayed fetch will complete with an empty response and no state change.
fn is_idle_fetch(parts: &Parts, id: OpId, op: &FetchOp) -> bool {
    let Parts { base, replication, .. } = parts;
    let FetchScope::Session { id: session, epoch } = op.scope else { return false };
    replication.parked_followers.get(&op.asker.params.replica) == Some(&id)
        && !base.quotas.replication.leader.is_set()
        && replication.sessions.get(session).is_some_and(|session| {
            session.epoch == epoch && session.parked == Some(id) && session.queued().next().is_none()
        })
}

/// Whether an empty response from this leader is followed by an identical fetch.
fn repeats_fetch(parts: &Parts, leader: NodeId) -> bool {
    !parts.base.quotas.replication.follower.is_set() && parts.replication.fetchers.only_waits(leader)
}

fn idle_heartbeat(base: &Base) -> Option<IdleHeartbeat> {
    if !base.control.lifecycle.only_keeps_its_session() {
        return None;
    }
    Some(IdleHeartbeat {
        controller: base.control.channel.active(),
        epoch: base.control.epoch(),
        metadata_offset: base.image().provenance.last_contained_offset,
        at: base.control.channel.timers.deadline(&control::Timer::Heartbeat)?,
        interval: base.config.hot.heartbeat_interval,
    })
}

/// Whether every ISR member has its leader's entire log, so that no ISR can shrink without new
/// writes.
fn all_in_sync_hold_everything(replicas: &Replicas, me: NodeId) -> bool {
    replicas.iter().all(|(_, partition)| {
        let Some(leading) = &partition.leading else { return true };
        let end = partition.log.log_end_offset();
        let holds_all =
            |id: &NodeId| leading.remote(*id).is_some_and(|replica| replica.log_end_offset == end);
        !leading.isr_state.is_inflight() && partition.isr.iter().all(|id| *id == me || holds_all(id))
    })
}

fn is_checkpointed(parts: &Parts) -> bool {
    parts.base.storage.dirs.online().into_iter().all(|dir| {
        let metadata = (dir == Dir::METADATA).then(|| parts.base.metadata().log());
        let here = parts.replication.replicas.iter().filter(|(_, p)| p.dir == dir).map(|(_, p)| &p.log);
        let manager = parts.base.storage.dirs.manager(dir);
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
fn next_cleaning_ms(replicas: &Replicas, upkeep: &Upkeep, now_ms: i64) -> Option<i64> {
    if !upkeep.cleaning.is_empty() {
        return Some(now_ms);
    }
    let compacted = replicas.iter().map(|(_, p)| p).filter(|p| p.log.config().compact);
    let next = compacted.filter(|p| !upkeep.uncleanable.contains(&p.name)).flat_map(|partition| {
        let log = &partition.log;
        let due = log.cleanable(now_ms).is_some_and(|cleanable| {
            cleanable.is_due && cleanable.first_uncleanable_offset > cleanable.first_dirty_offset
        });
        let due = (due && partition.future.is_none()).then_some(now_ms);
        [due, log.next_cleaning_ms(now_ms), log.next_retention_ms()].into_iter().flatten()
    });
    next.min()
}
