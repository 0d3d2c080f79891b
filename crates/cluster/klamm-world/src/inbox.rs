//! A node's inbox. Events queue here while the node is paused or busy with a slow step.

use std::collections::VecDeque;
use std::time::Duration;

use klamm_common::{EventId, Incoming, Timestamp};

use crate::event::Event;
use crate::fault::FaultId;

/// The queue of events that a node cannot process yet.
#[derive(Debug, Clone, Default)]
pub(crate) struct Inbox {
    /// The fault that paused the node's process.
    pub(crate) paused: Option<FaultId>,
    /// The time at which the current step ends.
    busy_until: Timestamp,
    /// Whether the current step takes time only because of the disk.
    pub(crate) is_busy_with_disk: bool,
    /// The extra time that each step takes, per fault.
    pub(crate) slow: Vec<(FaultId, Duration)>,
    /// The queued events in arrival order, each with the trace event that caused it.
    queued: VecDeque<(Event, Option<EventId>)>,
    /// Set while a dequeued event is being processed.
    admitting: bool,
    /// Set if that event is an expired request. The node only rejects it, which takes no time.
    rejecting_expired: bool,
    /// Set if the node's timers ran last, so that a queued event goes next.
    timers_ran_last: bool,
}

impl Inbox {
    /// Returns `true` if a new event must be queued: the node cannot step, or other events are
    /// already queued.
    pub(crate) fn is_blocked(&self, now: Timestamp) -> bool {
        !self.can_step(now) || !self.queued.is_empty() && !self.admitting
    }

    /// Returns `true` if the node is neither paused nor busy.
    pub(crate) fn can_step(&self, now: Timestamp) -> bool {
        self.paused.is_none() && self.busy_until <= now
    }

    /// Returns `true` if the node is busy, although its process is neither paused nor slow.
    pub(crate) fn waits_only_for_disk(&self, now: Timestamp) -> bool {
        self.paused.is_none() && self.is_busy_with_disk && self.busy_until > now
    }

    /// Returns the earliest time at which the node can step, given that its next timer is due at
    /// `due`.
    pub(crate) fn next_step_time(&self, due: Timestamp) -> Timestamp {
        if self.paused.is_some() {
            return Timestamp::MAX;
        }
        let due = if self.queued.is_empty() { due } else { Timestamp::ZERO };
        due.max(self.busy_until)
    }

    /// Queues an event. `cause` is the trace event that caused it.
    pub(crate) fn enqueue(&mut self, event: Event, cause: Option<EventId>) {
        self.queued.push_back((event, cause));
    }

    /// Dequeues one event if the node can step: the request that expired first (`expired` returns
    /// its expiry time), or else the oldest event.
    ///
    /// Due timers, the first of which is at `timer`, alternate with queued events so that neither
    /// starves. The caller must call [`Self::admitted`] after processing the event.
    pub(crate) fn admit(
        &mut self,
        now: Timestamp,
        timer: Timestamp,
        expired: impl Fn(&Incoming) -> Option<Timestamp>,
    ) -> Option<(Event, Option<EventId>)> {
        if !self.can_step(now) || self.queued.is_empty() {
            return None;
        }
        let expired_requests = self.queued.iter().enumerate().filter_map(|(at, (event, _))| match event {
            Event::Handle { incoming, .. } => Some((expired(incoming)?, at)),
            _ => None,
        });
        let first = expired_requests.min().map(|(_, at)| at);
        if first.is_none() && !self.slow.is_empty() {
            self.timers_ran_last = timer <= now && !self.timers_ran_last;
            if self.timers_ran_last {
                return None;
            }
        }
        self.rejecting_expired = first.is_some();
        self.admitting = true;
        self.queued.remove(first.unwrap_or_default())
    }

    /// Iterates over the queued requests and their causes.
    pub(crate) fn requests_mut(&mut self) -> impl Iterator<Item = (&mut Incoming, Option<EventId>)> {
        self.queued.iter_mut().filter_map(|(event, cause)| match event {
            Event::Handle { incoming, .. } => Some((&mut **incoming, *cause)),
            _ => None,
        })
    }

    /// Marks the dequeued event as processed.
    pub(crate) const fn admitted(&mut self) {
        self.admitting = false;
        self.rejecting_expired = false;
    }

    /// Extends the current step by `cost` and returns the time at which it ends.
    pub(crate) fn spend(&mut self, now: Timestamp, cost: Duration) -> Timestamp {
        self.busy_until = self.busy_until.max(now) + cost;
        self.busy_until
    }

    /// Returns the extra time that a step currently takes.
    pub(crate) fn step_delay(&self) -> Duration {
        if self.rejecting_expired {
            return Duration::ZERO;
        }
        self.slow.iter().map(|(_, by)| *by).sum()
    }

    /// Returns `true` if the node will begin a graceful shutdown when it can step again.
    pub(crate) fn has_queued_stop(&self) -> bool {
        self.queued.iter().any(|(event, _)| matches!(event, Event::Stop(_)))
    }

    /// Returns the number of queued events.
    pub(crate) fn queued(&self) -> usize {
        self.queued.len()
    }

    /// Discards the queued events after the process has exited. Returns the fault that had paused
    /// the process, which ends with it.
    pub(crate) fn reset(&mut self) -> Option<FaultId> {
        self.busy_until = Timestamp::ZERO;
        self.queued.clear();
        self.admitting = false;
        self.rejecting_expired = false;
        self.paused.take()
    }
}
