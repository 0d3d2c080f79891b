//! The queue of events that wait for records to be committed (Kafka's `DeferredEventQueue`).

use std::collections::VecDeque;

use klamm_node::Timestamp;

/// Events that wait for the high watermark, in offset order.
#[derive(Debug, Clone)]
pub(super) struct Waiting<W> {
    entries: VecDeque<Entry<W>>,
}

#[derive(Debug, Clone)]
struct Entry<W> {
    /// The high watermark that completes the event.
    offset: i64,
    /// The time at which the event expires.
    deadline: Timestamp,
    what: W,
}

impl<W> Waiting<W> {
    pub(super) const fn new() -> Self {
        Self { entries: VecDeque::new() }
    }

    /// Defers `event` until the high watermark reaches `offset`, or until `deadline`.
    pub(super) fn push(&mut self, offset: i64, deadline: Timestamp, what: W) {
        debug_assert!(
            self.entries.back().is_none_or(|last| last.offset <= offset),
            "offsets must not decrease"
        );
        self.entries.push_back(Entry { offset, deadline, what });
    }

    /// Pops the first event if its offset is at most `high_watermark`.
    pub(super) fn next_committed(&mut self, high_watermark: i64) -> Option<W> {
        self.entries.pop_front_if(|entry| entry.offset <= high_watermark).map(|entry| entry.what)
    }

    /// Pops the first event whose deadline has passed. Earlier events may have later deadlines.
    pub(super) fn next_late(&mut self, now: Timestamp) -> Option<W> {
        let late = self.entries.iter().position(|entry| entry.deadline <= now)?;
        self.entries.remove(late).map(|entry| entry.what)
    }

    /// Pops the first event unconditionally.
    pub(super) fn next(&mut self) -> Option<W> {
        self.entries.pop_front().map(|entry| entry.what)
    }

    /// Returns the earliest deadline.
    pub(super) fn first_deadline(&self) -> Option<Timestamp> {
        self.entries.iter().map(|entry| entry.deadline).min()
    }

    pub(super) fn len(&self) -> usize {
        self.entries.len()
    }
}
