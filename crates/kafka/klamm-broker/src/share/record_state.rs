//! The state of in-flight records and its transitions (`InFlightState`).

use klamm_common::Timestamp;
use klamm_common::state::RecordState;
use klamm_wire::StrBytes;

use super::partition::Limits;

/// The state to restore if a transition cannot be persisted.
#[derive(Debug, Clone, PartialEq, Eq)]
struct Rollback {
    state: RecordState,
    member: StrBytes,
    max_deliveries: i16,
}

/// The state of one record, or of consecutive records that share it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct InFlightState {
    pub(crate) state: RecordState,
    /// The delivery count.
    pub(crate) deliveries: i16,
    /// The member that has acquired the record, or empty if none has.
    pub(crate) member: StrBytes,
    /// The expiry time of the acquisition lock.
    pub(crate) lock: Option<Timestamp>,
    /// Whether a member rejected the record.
    pub(crate) rejected: bool,
    rollback: Option<Rollback>,
    /// Whether the record was force-archived. A transition that was being persisted at the time is
    /// not rolled back.
    force_archived: bool,
}

impl InFlightState {
    /// Creates a state with no ongoing transition.
    pub(crate) const fn new(
        state: RecordState,
        deliveries: i16,
        member: StrBytes,
        lock: Option<Timestamp>,
    ) -> Self {
        Self { state, deliveries, member, lock, rejected: false, rollback: None, force_archived: false }
    }

    /// Whether a transition is being persisted.
    pub(crate) const fn has_ongoing_transition(&self) -> bool {
        self.rollback.is_some()
    }

    /// Whether a member can acquire the record.
    pub(crate) fn is_acquirable(&self) -> bool {
        self.state == RecordState::Available && !self.has_ongoing_transition()
    }

    /// Whether `member` has acquired the record.
    pub(crate) fn is_acquired_by(&self, member: &str) -> bool {
        self.state == RecordState::Acquired && self.member.as_str() == member
    }

    /// Acquires the record for a member. Returns `false` if it is not available.
    pub(crate) fn acquire(&mut self, member: &StrBytes, lock: Timestamp) -> bool {
        if !self.is_acquirable() {
            return false;
        }
        self.state = RecordState::Acquired;
        self.deliveries = self.deliveries.saturating_add(1);
        self.member = member.clone();
        self.lock = Some(lock);
        true
    }

    /// Applies a transition that cannot be rolled back, and releases the lock. A record at the
    /// delivery limit is archived instead of becoming available, through the dead-letter queue if
    /// there is one. Returns `false` if the transition is invalid.
    pub(crate) fn transition(&mut self, next: RecordState, limits: Limits) -> bool {
        if !self.start_transition(next, limits) {
            return false;
        }
        self.rollback = None;
        self.lock = None;
        true
    }

    /// Starts a transition, which [`InFlightState::complete_transition`] later commits or rolls
    /// back.
    pub(crate) fn start_transition(&mut self, next: RecordState, limits: Limits) -> bool {
        if self.has_ongoing_transition() {
            return false;
        }
        let max_deliveries = limits.max_deliveries;
        let rejected = next == RecordState::Archiving;
        let next = match next {
            RecordState::Available if self.deliveries < max_deliveries => next,
            RecordState::Available if limits.dead_letters => RecordState::Archiving,
            RecordState::Available => RecordState::Archived,
            _ => next,
        };
        if !self.state.can_transition_to(next) {
            return false;
        }
        let member = std::mem::take(&mut self.member);
        self.rollback = Some(Rollback { state: self.state, member, max_deliveries });
        self.state = next;
        self.rejected = rejected;
        true
    }

    /// Commits a transition, or rolls it back if it was not persisted. If the lock has expired by
    /// then, the record is released instead.
    pub(crate) fn complete_transition(&mut self, written: bool, now: Timestamp) {
        let Some(before) = self.rollback.take() else { return };
        if written || self.force_archived {
            self.lock = None;
            return;
        }
        if self.lock.is_some_and(|lock| lock <= now) {
            self.lock = None;
            self.state = if self.deliveries >= before.max_deliveries {
                RecordState::Archived
            } else {
                RecordState::Available
            };
            return;
        }
        self.state = before.state;
        self.member = before.member;
    }

    /// Archives the record, regardless of its state.
    pub(crate) fn archive(&mut self) {
        self.force_archived = true;
        self.state = RecordState::Archived;
        self.member = StrBytes::default();
        self.lock = None;
    }
}
