//! The event schedule, ordered by (time, insertion). Time jumps from one event to the next, without
//! ticks.

use std::cmp::Reverse;
use std::collections::{BinaryHeap, VecDeque};

use klamm_common::{EventId, Timestamp};

/// An event queue. Events for the current instant bypass the heap. The heap stores slot indexes
/// because events are too large to move.
#[derive(Debug, Clone)]
pub(crate) struct Schedule<E> {
    later: BinaryHeap<Reverse<Entry>>,
    /// The events of `later`, indexed by `Entry::slot`.
    slots: Vec<Option<(Option<EventId>, E)>>,
    free: Vec<usize>,
    present: VecDeque<(Option<EventId>, E)>,
    inserted: u64,
    /// The cause attached to newly added events.
    cause: Option<EventId>,
}

/// A heap entry, ordered by time and then by insertion.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct Entry {
    at: Timestamp,
    ordinal: u64,
    slot: usize,
}

impl<E> Default for Schedule<E> {
    fn default() -> Self {
        Self {
            later: BinaryHeap::new(),
            slots: Vec::new(),
            free: Vec::new(),
            present: VecDeque::new(),
            inserted: 0,
            cause: None,
        }
    }
}

impl<E> Schedule<E> {
    /// Schedules an event at `at`. `now` is the current time.
    pub(crate) fn push(&mut self, now: Timestamp, at: Timestamp, event: E) {
        if at <= now {
            self.present.push_back((self.cause, event));
            return;
        }
        self.inserted += 1;
        let waiting = Some((self.cause, event));
        let slot = match self.free.pop() {
            Some(slot) => {
                self.slots[slot] = waiting;
                slot
            }
            None => {
                self.slots.push(waiting);
                self.slots.len() - 1
            }
        };
        self.later.push(Reverse(Entry { at, ordinal: self.inserted, slot }));
    }

    /// Schedules an event before all other events of the current instant.
    pub(crate) fn push_first(&mut self, cause: Option<EventId>, event: E) {
        self.present.push_front((cause, event));
    }

    /// Sets the cause attached to events added from now on.
    pub(crate) const fn set_cause(&mut self, cause: Option<EventId>) {
        self.cause = cause;
    }

    /// Returns the cause attached to newly added events. After [`Schedule::pop_due`], it is the
    /// cause of the popped event.
    pub(crate) const fn cause(&self) -> Option<EventId> {
        self.cause
    }

    /// Removes and returns the next event that is due at `now`.
    pub(crate) fn pop_due(&mut self, now: Timestamp) -> Option<E> {
        self.cause = None;
        // A heap entry that is due was added before this instant, so it precedes everything in
        // `present`.
        if self.later.peek().is_some_and(|Reverse(entry)| entry.at <= now) {
            let Reverse(entry) = self.later.pop()?;
            let (cause, event) = self.slots[entry.slot].take()?;
            self.free.push(entry.slot);
            self.cause = cause;
            return Some(event);
        }
        let (cause, event) = self.present.pop_front()?;
        self.cause = cause;
        Some(event)
    }

    /// Returns the time of the next event: [`Timestamp::ZERO`] for the current instant, or
    /// [`Timestamp::MAX`] if there is none.
    pub(crate) fn next(&self) -> Timestamp {
        if !self.present.is_empty() {
            return Timestamp::ZERO;
        }
        self.later.peek().map_or(Timestamp::MAX, |Reverse(entry)| entry.at)
    }

    /// Makes the selected events due now, in their order.
    pub(crate) fn make_due(&mut self, is_selected: fn(&E) -> bool) {
        let mut later = std::mem::take(&mut self.later);
        while let Some(Reverse(entry)) = later.pop() {
            match self.slots[entry.slot].take_if(|(_, event)| is_selected(event)) {
                Some(event) => {
                    self.free.push(entry.slot);
                    self.present.push_back(event);
                }
                None => self.later.push(Reverse(entry)),
            }
        }
    }

    /// Removes the events for which `keep` returns `false`.
    pub(crate) fn retain(&mut self, mut keep: impl FnMut(&E) -> bool) {
        let (slots, free) = (&mut self.slots, &mut self.free);
        self.later.retain(|Reverse(entry)| {
            let slot = &mut slots[entry.slot];
            let kept = slot.as_ref().is_some_and(|(_, event)| keep(event));
            if !kept {
                *slot = None;
                free.push(entry.slot);
            }
            kept
        });
        self.present.retain(|(_, event)| keep(event));
    }

    /// Returns the number of scheduled events.
    pub(crate) fn len(&self) -> usize {
        self.later.len() + self.present.len()
    }

    /// Removes all events.
    pub(crate) fn clear(&mut self) {
        self.later.clear();
        self.slots.clear();
        self.free.clear();
        self.present.clear();
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const fn at(nanos: u64) -> Timestamp {
        Timestamp(nanos)
    }

    #[test]
    fn events_are_ordered_by_time_then_insertion() {
        let mut schedule = Schedule::default();
        schedule.push(at(0), at(20), 'c');
        schedule.push(at(0), at(10), 'a');
        schedule.push(at(0), at(20), 'd');
        schedule.push(at(0), at(10), 'b');
        assert_eq!(schedule.next(), at(10));
        assert_eq!(schedule.pop_due(at(9)), None);

        let mut order = String::new();
        while schedule.next() != Timestamp::MAX {
            let now = schedule.next();
            while let Some(event) = schedule.pop_due(now) {
                order.push(event);
            }
        }
        assert_eq!(order, "abcd");
    }

    #[test]
    fn slots_of_removed_events_are_reused() {
        let mut schedule = Schedule::default();
        for (index, event) in "abcdef".chars().enumerate() {
            schedule.push(at(0), at(10 - index as u64), event);
        }
        schedule.retain(|event| "ace".contains(*event));
        assert_eq!(schedule.len(), 3);
        schedule.push(at(0), at(7), 'x');
        schedule.push(at(0), at(9), 'y');
        let order: String = std::iter::from_fn(|| schedule.pop_due(at(10))).collect();
        assert_eq!(order, "excya");
    }

    #[test]
    fn previously_scheduled_events_precede_those_added_now() {
        let mut schedule = Schedule::default();
        schedule.push(at(0), at(5), "planned first");
        schedule.push(at(0), at(5), "planned second");
        assert_eq!(schedule.pop_due(at(5)), Some("planned first"));
        schedule.push(at(5), at(5), "added now");
        assert_eq!(schedule.next(), Timestamp::ZERO, "an event is due immediately");
        assert_eq!(schedule.pop_due(at(5)), Some("planned second"));
        assert_eq!(schedule.pop_due(at(5)), Some("added now"));
        assert_eq!(schedule.len(), 0);
    }
}
