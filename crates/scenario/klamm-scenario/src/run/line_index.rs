//! Finds the line numbers of steps.

use crate::plan::PlannedStep;

/// The offsets of the line breaks in a source text.
pub(super) struct LineIndex(Vec<usize>);

impl LineIndex {
    pub(super) fn new(text: &str) -> Self {
        Self(text.match_indices('\n').map(|(offset, _)| offset).collect())
    }

    /// Returns the 1-based line number of a step.
    pub(super) fn line_of(&self, planned: &PlannedStep) -> usize {
        1 + self.0.partition_point(|offset| *offset < planned.span.start)
    }
}
