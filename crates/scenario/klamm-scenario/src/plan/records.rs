//! Record names: a single name, or a range such as `r0..r9`.

use super::Planner;
use super::repeat::NameKind;
use super::values::LineValues;
use crate::error::ScenarioError;
use crate::line::{Line, Span};

/// Maximum number of records in one range.
const MAX_RANGE: u64 = 100_000;
/// Maximum value of `size`.
const MAX_RECORD_BYTES: usize = 64 << 20;

impl Planner<'_> {
    /// Expands the record names in the arguments from index `first` on, with their locations.
    pub(super) fn record_names_from(&mut self, line: &Line, first: usize) -> Vec<(String, Span)> {
        let mut records = Vec::new();
        for (at, arg) in line.args.iter().enumerate().skip(first) {
            let names = self.resolve_record_name(&line.text(at), arg.span);
            records.extend(names.into_iter().map(|name| (name, arg.span)));
        }
        records
    }

    /// Like [`Planner::record_names_from`], for the records that a line sends.
    pub(super) fn new_record_names(&mut self, line: &Line) -> Vec<(String, Span)> {
        let mut records: Vec<(String, Span)> = Vec::new();
        for (at, arg) in line.args.iter().enumerate().skip(1) {
            for name in self.expand_record_name(&line.text(at), arg.span) {
                records.push((self.repeats.declare(NameKind::Record, name), arg.span));
            }
        }
        records
    }

    /// Expands a name or range that refers to records.
    pub(super) fn resolve_record_name(&mut self, text: &str, span: Span) -> Vec<String> {
        let names: Vec<String> = self.expand_record_name(text, span);
        names.into_iter().map(|name| self.repeats.resolve(NameKind::Record, name)).collect()
    }

    /// Returns the `size` of a line's records, or 0 if it has none, and reserves their memory.
    pub(super) fn record_size(&mut self, line: &Line, count: usize) -> Option<usize> {
        let Some(size) = line.prop_int("size") else { return Some(0) };
        let span = line.get("size")?.span;
        let Some(size) = usize::try_from(size).ok().filter(|size| *size <= MAX_RECORD_BYTES) else {
            self.report_error(format!("`size` must be at most {MAX_RECORD_BYTES} bytes"), span, "too large");
            return None;
        };
        self.reserve(count, size, span).then_some(size)
    }

    /// Expands a record name or range.
    fn expand_record_name(&mut self, text: &str, span: Span) -> Vec<String> {
        let Some((prefix, from, to)) = range(text) else { return vec![text.to_owned()] };
        if from > to {
            let message = format!("the range `{text}` is reversed");
            let suggestion = format!("did you mean `{prefix}{to}..{prefix}{from}`?");
            self.diagnostics.push(ScenarioError::new(message, span, "empty range").help(suggestion));
            return Vec::new();
        }
        if to - from >= MAX_RANGE {
            self.report_error(
                format!("a range can have at most {MAX_RANGE} records"),
                span,
                "too many records",
            );
            return Vec::new();
        }
        if !self.reserve((to - from + 1) as usize, prefix.len(), span) {
            return Vec::new();
        }
        (from..=to).map(|number| format!("{prefix}{number}")).collect()
    }
}

/// Parses a range such as `r0..r9` into its prefix, first number and last number. Returns `None` if
/// the string is not a range.
fn range(text: &str) -> Option<(&str, u64, u64)> {
    let split = |name: &'_ str| name.trim_end_matches(|c: char| c.is_ascii_digit()).len();
    let (first, last) = text.split_once("..")?;
    let ((prefix, from), (other, to)) = (first.split_at(split(first)), last.split_at(split(last)));
    (prefix == other).then_some(())?;
    Some((prefix, from.parse().ok()?, to.parse().ok()?))
}
