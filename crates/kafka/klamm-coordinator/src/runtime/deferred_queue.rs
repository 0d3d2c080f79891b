//! The queue of events that wait for records to be committed (Kafka's `DeferredEventQueue`).

use std::collections::VecDeque;

use klamm_common::Timestamp;

/// Events that wait for the high watermark, in offset order.
#[derive(Debug, Clone)]
pub(super) struct DeferredEventQueue<W> {
    entries: VecDeque<Entry<W>>,
}

#[derive(Debug, Clone)]
struct Entry<W> {
    /// The high watermark that completes the event.
    offset: i64,
    /// The time at which the event expires.
    deadline: Timestamp,
    event: W,
}

impl<W> DeferredEventQueue<W> {
    pub(super) const fn new() -> Self {
        Self { entries: VecDeque::new() }
    }

    /// Defers `event` until the high watermark reaches `offset`, or until `deadline`.
    pub(super) fn push(&mut self, offset: i64, deadline: Timestamp, event: W) {
        debug_assert!(
            self.entries.back().is_none_or(|last| last.offset <= offset),
            "offsets must not decrease"
        );
        self.entries.push_back(Entry { offset, deadline, event });
    }

    /// Pops the first event if its offset is at most `high_watermark`.
    pub(super) fn pop_committed(&mut self, high_watermark: i64) -> Option<W> {
        self.entries.pop_front_if(|entry| entry.offset <= high_watermark).map(|entry| entry.event)
    }

    /// Pops the first event whose deadline has passed. Earlier events may have later deadlines.
    pub(super) fn pop_expired(&mut self, now: Timestamp) -> Option<W> {
        let expired = self.entries.iter().position(|entry| entry.deadline <= now)?;
        self.entries.remove(expired).map(|entry| entry.event)
    }

    /// Pops the first event unconditionally.
    pub(super) fn pop(&mut self) -> Option<W> {
        self.entries.pop_front().map(|entry| entry.event)
    }

    /// Returns the earliest deadline.
    pub(super) fn first_deadline(&self) -> Option<Timestamp> {
        self.entries.iter().map(|entry| entry.deadline).min()
    }

    pub(super) fn len(&self) -> usize {
        self.entries.len()
    }
}
