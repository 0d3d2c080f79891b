//! Livelock detection: reports nodes that exchange messages endlessly without time advancing.

use std::fmt;

use klamm_common::Timestamp;
use klamm_sorted::{DynSort as _, SortedMap};

/// A livelock: the world exceeded its step budget at a single instant.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub struct Livelock {
    /// The time at which the world stopped.
    pub at: Timestamp,
    /// The number of steps taken without time advancing.
    pub steps: u64,
    /// Descriptions of the last steps with their counts, most frequent first.
    pub culprits: Vec<(String, u64)>,
}

impl fmt::Display for Livelock {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} steps at {} without time moving; most of the last were", self.steps, self.at)?;
        for (detail, times) in &self.culprits {
            write!(f, "\n  {times:>6} × {detail}")?;
        }
        Ok(())
    }
}

/// A counter of the steps at one instant. It starts describing them shortly before the budget runs
/// out.
#[derive(Debug, Clone)]
pub(crate) struct StepBudget {
    limit: u64,
    taken: u64,
    seen: SortedMap<String, u64>,
}

impl StepBudget {
    /// The number of final steps that are described.
    const NAMED: u64 = 1_000;

    pub(crate) const fn new(limit: u64) -> Self {
        Self { limit, taken: 0, seen: SortedMap::new() }
    }

    /// Resets the budget, after time advanced or an external input arrived.
    pub(crate) fn reset(&mut self) {
        self.taken = 0;
        if !self.seen.is_empty() {
            self.seen.clear();
        }
    }

    /// Counts a step. `name` is called only when the budget is almost exhausted.
    pub(crate) fn take(&mut self, at: Timestamp, name: impl FnOnce() -> String) -> Result<(), Livelock> {
        self.taken += 1;
        if self.taken + Self::NAMED < self.limit {
            return Ok(());
        }
        *self.seen.entry(name()).or_default() += 1;
        if self.taken < self.limit {
            return Ok(());
        }
        let mut culprits: Vec<_> = std::mem::take(&mut self.seen).into_iter().collect();
        culprits.dyn_sort_by(|a, b| b.1.cmp(&a.1).then_with(|| a.0.cmp(&b.0)));
        culprits.truncate(8);
        Err(Livelock { at, steps: self.taken, culprits })
    }
}
