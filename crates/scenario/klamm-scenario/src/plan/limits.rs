//! Limits on the memory and the time that planning takes, whatever the source.

use super::Planner;
use crate::error::{MAX_ERRORS, ScenarioError};
use crate::line::Span;

/// The approximate size limit of a plan, for all its runs together.
pub(super) const MAX_PLAN_BYTES: usize = 256 << 20;
/// The approximate size of a list entry in a plan, without its content.
const ENTRY_OVERHEAD: usize = 64;
/// The approximate size of a run, per byte of source.
pub(super) const BYTES_PER_SOURCE_BYTE: usize = 32;

fn too_large(span: Span) -> ScenarioError {
    let message = format!("the scenario expands to more than {} MiB", MAX_PLAN_BYTES >> 20);
    ScenarioError::new(message, span, "too large")
        .help("use fewer or smaller records, fewer partitions, versions or variants, or shorter names")
}

/// Returns the bytes that the ranges and lists of each run may expand to.
pub(super) fn budget_per_run(text: &str, runs: usize) -> Result<usize, ScenarioError> {
    let size = text.len().saturating_mul(BYTES_PER_SOURCE_BYTE);
    (MAX_PLAN_BYTES / runs).checked_sub(size).ok_or_else(|| too_large(Span::default()))
}

impl Planner<'_> {
    /// Reserves memory for `count` entries of `size` bytes. Returns `false` if the plan would be
    /// too large, and reports that once.
    pub(super) fn reserve(&mut self, count: usize, size: usize, span: Span) -> bool {
        let Some(budget) = self.budget else { return false };
        self.budget = budget.checked_sub(count.saturating_mul(size + ENTRY_OVERHEAD));
        if self.budget.is_none() {
            self.diagnostics.push(too_large(span));
        }
        self.budget.is_some()
    }

    /// Returns `true` if the plan is too large, or has more errors than will be shown. The margin
    /// allows for several runs that report the same errors.
    pub(super) fn must_stop(&self) -> bool {
        self.budget.is_none() || self.diagnostics.len() > 10 * MAX_ERRORS
    }
}
