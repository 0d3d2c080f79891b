//! Plans `repeat` by expanding its block, and numbers the names that each iteration declares.

use klamm_sorted::SortedMap;

use super::Planner;
use super::limits::BYTES_PER_SOURCE_BYTE;
use crate::error::ScenarioError;
use crate::line::{Line, Value};

/// The maximum number of lines that all `repeat` blocks of a run expand to.
const MAX_REPEATED_LINES: usize = 100_000;

/// The `repeat` blocks around the current line.
#[derive(Debug, Default)]
pub(super) struct Repeats {
    /// The current iteration of each block, outermost first.
    iterations: Vec<Iteration>,
    /// The number of lines that the blocks have expanded to so far.
    lines: usize,
}

#[derive(Debug)]
struct Iteration {
    number: i64,
    /// The names that the iteration has declared, each with its numbered form.
    names: SortedMap<(NameKind, String), String>,
}

/// The kinds of names that get an iteration's number.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum NameKind {
    Record,
    Fault,
}

impl Repeats {
    /// Declares a name, and returns it with the numbers of the current iterations.
    pub(super) fn declare(&mut self, kind: NameKind, name: String) -> String {
        let mut numbered: String = name.clone();
        for iteration in &self.iterations {
            if numbered.ends_with(|last: char| last.is_ascii_digit()) {
                numbered.push('-');
            }
            numbered.push_str(&iteration.number.to_string());
        }
        if let Some(innermost) = self.iterations.last_mut() {
            innermost.names.insert((kind, name), numbered.clone());
        }
        numbered
    }

    /// Returns the numbered form of a name that a current iteration has declared, or else the name.
    pub(super) fn resolve(&self, kind: NameKind, name: String) -> String {
        let key: (NameKind, String) = (kind, name);
        let declared = self.iterations.iter().rev().find_map(|iteration| iteration.names.get(&key));
        declared.cloned().unwrap_or(key.1)
    }

    /// Returns the comment that follows a repeated step in reports, or an empty string.
    pub(super) fn comment(&self) -> String {
        let numbers: Vec<String> =
            self.iterations.iter().map(|iteration| iteration.number.to_string()).collect();
        if numbers.is_empty() { String::new() } else { format!("  // iteration {}", numbers.join("-")) }
    }
}

impl Planner<'_> {
    pub(super) fn repeat(&mut self, line: &Line) {
        let Some(argument) = line.args.first() else { return };
        let Value::Int(times @ 1..) = argument.value else {
            return self.report_error("`repeat` requires at least 1 iteration", argument.span, "never runs");
        };
        if line.block.is_empty() {
            return self.report_error("this block has no steps", line.span, "empty block");
        }
        let size: usize = source_size(&line.block).saturating_mul(BYTES_PER_SOURCE_BYTE);
        let errors: usize = self.diagnostics.len();
        for number in 0..times {
            self.repeats.lines += line.block.len();
            if self.repeats.lines > MAX_REPEATED_LINES {
                let message = format!("the `repeat` blocks expand to more than {MAX_REPEATED_LINES} steps");
                let error = ScenarioError::new(message, argument.span, "too many iterations");
                self.diagnostics.push(error.help("lower the number, or use `load` for steady traffic"));
                return;
            }
            if !self.reserve(1, size, argument.span) {
                return;
            }
            self.repeats.iterations.push(Iteration { number, names: SortedMap::new() });
            self.steps(&line.block);
            self.repeats.iterations.pop();
            // Further iterations would repeat the errors.
            if self.diagnostics.len() > errors {
                for error in &mut self.diagnostics[errors..] {
                    if number > 0 {
                        error.message.push_str(&format!(" (in iteration {number})"));
                    }
                }
                return;
            }
        }
    }
}

/// Returns the approximate number of bytes of lines and their blocks.
fn source_size(lines: &[Line]) -> usize {
    lines.iter().map(|line| line.head().len() + source_size(&line.block)).sum()
}
