//! A table of timers. Each has a key, a deadline and the trace event that caused it.

use klamm_sorted::{SortedMap, SortedSet};

use crate::time::Timestamp;
use crate::trace::EventId;

/// Timers by key, with at most one per key. Due timers fire in (deadline, key) order.
///
/// Like a message, a timer's cause is the last event of the step that set it
/// ([`TimerTable::assign_cause`]). A timer keeps its previous cause if it is moved in a step
/// without events, or if it is set again while it is firing. A periodic task therefore keeps the
/// cause that started it.
#[derive(Debug, Clone)]
pub struct TimerTable<K> {
    deadlines: SortedMap<K, Deadline>,
    order: SortedSet<(Timestamp, K)>,
    /// The earliest deadline, or [`Timestamp::MAX`] if no timer is set. Cached because a broker
    /// polls all its tables after each step.
    next: Timestamp,
    /// The timers set in the current step. Their cause is assigned when the step ends.
    set_in_step: Vec<K>,
    /// The timer that is currently firing, and its cause.
    firing: Option<(K, Option<EventId>)>,
    /// The timers that do not fire until [`TimerTable::release`].
    held: SortedMap<K, Timestamp>,
    /// Selects the timers that are held as soon as they are set.
    holds: Option<fn(&K) -> bool>,
}

#[derive(Debug, Clone, Copy)]
struct Deadline {
    at: Timestamp,
    cause: Option<EventId>,
}

impl<K: Ord + Clone> Default for TimerTable<K> {
    fn default() -> Self {
        Self {
            deadlines: SortedMap::new(),
            order: SortedSet::new(),
            next: Timestamp::MAX,
            set_in_step: Vec::new(),
            firing: None,
            held: SortedMap::new(),
            holds: None,
        }
    }
}

impl<K: Ord + Clone> TimerTable<K> {
    /// Sets or moves the deadline of `key`.
    pub fn set(&mut self, key: K, at: Timestamp) {
        if let Some(holds) = self.holds {
            if holds(&key) {
                self.held.insert(key, at);
                return;
            }
            self.held.remove(&key);
        }
        let firing_cause = self.firing.as_ref().filter(|(firing, _)| *firing == key).map(|(_, cause)| *cause);
        if firing_cause.is_none() {
            self.set_in_step.push(key.clone());
        }
        let deadline = Deadline { at, cause: firing_cause.flatten() };
        if let Some(old) = self.deadlines.insert(key.clone(), deadline) {
            self.order.remove(&(old.at, key.clone()));
            if firing_cause.is_none()
                && let Some(moved) = self.deadlines.get_mut(&key)
            {
                moved.cause = old.cause;
            }
        }
        self.order.insert((at, key));
        self.update_next();
    }

    /// Ends a step and assigns `cause` to the timers set in it. `cause` is the step's last event,
    /// or the step's own cause if it had no events. No timer is firing afterwards.
    #[inline]
    pub fn assign_cause(&mut self, cause: Option<EventId>) {
        // Most steps set no timer in this table.
        if self.firing.is_some() || !self.set_in_step.is_empty() {
            self.end_step(cause);
        }
    }

    fn end_step(&mut self, cause: Option<EventId>) {
        self.firing = None;
        for key in self.set_in_step.drain(..) {
            if cause.is_some()
                && let Some(deadline) = self.deadlines.get_mut(&key)
            {
                deadline.cause = cause;
            }
        }
    }

    /// Cancels the timer `key`. Returns `false` if it was not set.
    pub fn cancel(&mut self, key: &K) -> bool {
        let Some(deadline) = self.deadlines.remove(key) else { return self.held.remove(key).is_some() };
        let removed = self.order.remove(&(deadline.at, key.clone()));
        self.update_next();
        removed
    }

    /// Returns the deadline of `key`.
    pub fn deadline(&self, key: &K) -> Option<Timestamp> {
        self.deadlines.get(key).map(|deadline| deadline.at)
    }

    /// Returns the earliest deadline.
    #[inline]
    pub fn next(&self) -> Option<Timestamp> {
        (self.next != Timestamp::MAX).then_some(self.next)
    }

    fn update_next(&mut self) {
        self.next = self.order.first().map_or(Timestamp::MAX, |(at, _)| *at);
    }

    /// Removes and returns the earliest timer that is due at `now`, with its cause. The timer
    /// counts as firing until the step ends or this is called again.
    pub fn pop_due(&mut self, now: Timestamp) -> Option<(K, Option<EventId>)> {
        self.firing = None;
        if self.next()? > now {
            return None;
        }
        let (_, key) = self.order.pop_first()?;
        self.update_next();
        let cause = self.deadlines.remove(&key).and_then(|deadline| deadline.cause);
        self.firing = Some((key.clone(), cause));
        Some((key, cause))
    }

    /// Iterates over the timers and their deadlines in (deadline, key) order.
    pub fn iter(&self) -> impl Iterator<Item = (&K, Timestamp)> {
        self.order.iter().map(|(at, key)| (key, *at))
    }

    /// Moves the deadline of `key`, if it is set, outside of any step. The timer keeps its cause.
    pub fn postpone(&mut self, key: &K, at: Timestamp) {
        if let Some(deadline) = self.deadlines.get_mut(key) {
            self.order.remove(&(deadline.at, key.clone()));
            deadline.at = at;
            self.order.insert((at, key.clone()));
            self.update_next();
        }
    }

    /// Holds the selected timers, now and whenever they are set. A held timer has no deadline.
    pub fn start_holding(&mut self, select: fn(&K) -> bool) {
        self.holds = Some(select);
        self.hold_until_set(&select);
    }

    /// Also holds these timers until they are set again. Does nothing unless the table is holding.
    pub fn hold_until_set(&mut self, select: &dyn Fn(&K) -> bool) {
        if self.holds.is_none() {
            return;
        }
        for (at, key) in Vec::from_iter(self.order.iter().filter(|(_, key)| select(key)).cloned()) {
            self.cancel(&key);
            self.held.insert(key, at);
        }
    }

    /// Stops holding timers. Those that are overdue become due at `now`.
    pub fn release(&mut self, now: Timestamp) {
        self.holds = None;
        for (key, at) in std::mem::take(&mut self.held) {
            self.set(key, at.max(now));
        }
    }

    /// Cancels all timers.
    pub fn clear(&mut self) {
        self.held.clear();
        self.deadlines.clear();
        self.order.clear();
        self.next = Timestamp::MAX;
        self.set_in_step.clear();
        self.firing = None;
    }

    /// Returns the number of timers.
    pub fn len(&self) -> usize {
        self.deadlines.len()
    }

    /// Returns whether no timer is set.
    pub fn is_empty(&self) -> bool {
        self.deadlines.is_empty()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const fn at(seconds: u64) -> Timestamp {
        Timestamp(seconds)
    }

    #[test]
    fn timer_is_caused_by_step_that_set_it() {
        let mut timers = TimerTable::default();
        timers.set("a", at(5));
        timers.set("b", at(5));
        timers.assign_cause(Some(EventId(1)));
        timers.set("b", at(4));
        timers.assign_cause(Some(EventId(2)));
        timers.set("a", at(6));
        timers.assign_cause(None);
        assert_eq!(timers.pop_due(at(6)), Some(("b", Some(EventId(2)))));
        assert_eq!(
            timers.pop_due(at(6)),
            Some(("a", Some(EventId(1)))),
            "a step without events keeps the cause"
        );
        assert_eq!(timers.pop_due(at(6)), None);
    }

    #[test]
    fn periodic_timer_keeps_its_original_cause() {
        let mut timers = TimerTable::default();
        timers.set("sweep", at(1));
        timers.assign_cause(Some(EventId(1)));
        assert_eq!(timers.pop_due(at(1)), Some(("sweep", Some(EventId(1)))));
        timers.set("sweep", at(2));
        timers.set("other", at(2));
        timers.assign_cause(Some(EventId(7)));
        assert_eq!(timers.pop_due(at(1)), None);
        assert_eq!(timers.pop_due(at(2)), Some(("other", Some(EventId(7)))));
        assert_eq!(timers.pop_due(at(2)), Some(("sweep", Some(EventId(1)))));
        assert_eq!(timers.pop_due(at(2)), None);
        timers.set("sweep", at(3));
        timers.assign_cause(Some(EventId(9)));
        assert_eq!(
            timers.pop_due(at(3)),
            Some(("sweep", Some(EventId(9)))),
            "set by another step, not while firing"
        );
    }
}
