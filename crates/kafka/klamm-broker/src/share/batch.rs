//! Consecutive records that were acquired together (`InFlightBatch`). They share one state until
//! their states diverge.

use klamm_common::Timestamp;

use super::record_state::InFlightState;

/// The state of a batch's records.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum States {
    /// One state for all records.
    Shared(InFlightState),
    /// One state per record, in offset order.
    PerOffset(Vec<InFlightState>),
}

/// A range of consecutive in-flight records.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct InFlightBatch {
    /// The first offset.
    pub(crate) first: i64,
    /// The last offset.
    pub(crate) last: i64,
    pub(crate) states: States,
}

impl InFlightBatch {
    /// Creates a batch whose records share one state.
    pub(crate) const fn new(first: i64, last: i64, state: InFlightState) -> Self {
        Self { first, last, states: States::Shared(state) }
    }

    /// Returns the number of offsets in the batch.
    pub(crate) const fn len(&self) -> i64 {
        self.last - self.first + 1
    }

    /// Returns the shared state, or `None` if each record has its own.
    pub(crate) const fn batch_state(&self) -> Option<&InFlightState> {
        match &self.states {
            States::Shared(state) => Some(state),
            States::PerOffset(_) => None,
        }
    }

    /// Switches the batch to per-record states.
    pub(crate) fn split(&mut self) -> &mut Vec<InFlightState> {
        if let States::Shared(state) = &self.states {
            let len = usize::try_from(self.len()).unwrap_or(0);
            self.states = States::PerOffset(vec![state.clone(); len]);
        }
        match &mut self.states {
            States::PerOffset(each) => each,
            States::Shared(_) => unreachable!("the batch was just split"),
        }
    }

    /// Returns the state of the record at `offset`.
    pub(crate) fn at(&self, offset: i64) -> Option<&InFlightState> {
        if offset < self.first || offset > self.last {
            return None;
        }
        match &self.states {
            States::Shared(state) => Some(state),
            States::PerOffset(each) => each.get(usize::try_from(offset - self.first).ok()?),
        }
    }

    /// Returns the number of records from `start` onwards that are in a terminal state.
    pub(crate) fn terminal_count_from(&self, start: i64) -> usize {
        let before = usize::try_from(start - self.first).unwrap_or(0);
        match &self.states {
            States::Shared(state) if state.state.is_terminal() => {
                usize::try_from(self.len()).unwrap_or(0).saturating_sub(before)
            }
            States::Shared(_) => 0,
            States::PerOffset(each) => {
                each.iter().skip(before).filter(|state| state.state.is_terminal()).count()
            }
        }
    }

    /// Returns the states as `(first offset, last offset, state)` runs.
    pub(crate) fn runs(&self) -> Vec<(i64, i64, &InFlightState)> {
        match &self.states {
            States::Shared(state) => vec![(self.first, self.last, state)],
            States::PerOffset(each) => {
                (self.first..).zip(each).map(|(offset, state)| (offset, offset, state)).collect()
            }
        }
    }

    /// Like [`Self::runs`], with mutable states.
    pub(crate) fn runs_mut(&mut self) -> Vec<(i64, i64, &mut InFlightState)> {
        match &mut self.states {
            States::Shared(state) => vec![(self.first, self.last, state)],
            States::PerOffset(each) => {
                (self.first..).zip(each).map(|(offset, state)| (offset, offset, state)).collect()
            }
        }
    }

    /// Returns the earliest acquisition lock expiry in the batch.
    pub(crate) fn first_lock_expiry(&self) -> Option<Timestamp> {
        match &self.states {
            States::Shared(state) => state.lock,
            States::PerOffset(each) => each.iter().filter_map(|state| state.lock).min(),
        }
    }

    /// Whether the batch lies entirely within `first..=last`.
    pub(crate) const fn is_within(&self, first: i64, last: i64) -> bool {
        self.first >= first && self.last <= last
    }
}
