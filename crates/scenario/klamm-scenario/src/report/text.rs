//! Renders a run as text: one line per step, followed by the partitions that changed.

mod changes;
mod state;
mod summary;

use std::fmt::Write as _;

use klamm_common::trace::importance::importance;
use klamm_common::{TopicPartition, printable, printable_lines};
use klamm_sorted::DynSort as _;

use self::state::KnownState;
use super::{Report, TimelineEntry};
use crate::run::time;

/// The number of partitions, or ranges of them, that one line names.
const MAX_SHOWN_NAMES: usize = 12;
/// The number of items that a step shows of each of its lists.
const MAX_SHOWN_ITEMS: usize = 20;
/// The number of failures that a step shows.
const MAX_SHOWN_FAILURES: usize = 6;
/// The number of characters that a step shows of a value or an explanation.
const MAX_SHOWN_CHARS: usize = 4_000;

/// Options for the text report.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub struct Style {
    /// Whether to use colors. They never carry information that the text lacks.
    pub colour: bool,
    /// Whether to show the trace events of each step, long lists in full, and each partition
    /// separately.
    pub trace: bool,
}

impl Style {
    /// Returns the number of items to show of a list.
    const fn max_items(self) -> usize {
        if self.trace { usize::MAX } else { MAX_SHOWN_ITEMS }
    }
}

/// Renders a text with its control characters escaped. A text that has any gets no colors, whose
/// codes could not be told apart from them.
pub(crate) fn escaped(colour: bool, render: impl Fn(bool) -> String) -> String {
    let plain: String = render(false);
    let escaped: String = printable_lines(&plain);
    if colour && escaped == plain { render(true) } else { escaped }
}

/// Renders a whole run.
pub fn render(report: &Report, style: Style) -> String {
    escaped(style.colour, |colour| render_all(report, Style { colour, ..style }))
}

fn render_all(report: &Report, style: Style) -> String {
    let mut out: String = heading(report, style);
    let mut before = KnownState::default();
    for entry in &report.entries {
        render_entry(entry, &before, style, &mut out);
        before.update(&entry.state);
    }
    render_end(report, style, &mut out);
    out
}

/// Renders only the failures and the summary of a run.
pub fn render_quiet(report: &Report, style: Style) -> String {
    escaped(style.colour, |colour| render_failed(report, Style { colour, ..style }))
}

fn render_failed(report: &Report, style: Style) -> String {
    let mut out: String = heading(report, style);
    for entry in report.entries.iter().filter(|entry| !entry.failures.is_empty()) {
        render_step(entry, style, &mut out);
        render_failures(entry, style, &mut out);
    }
    render_end(report, style, &mut out);
    out
}

/// Renders the summary and the verdict.
fn render_end(report: &Report, style: Style, out: &mut String) {
    summary::render(&report.summary, style, out);
    let _ = writeln!(out, "{}", verdict(report, Paint(style.colour)));
    if report.skipped > 0 {
        let _ =
            writeln!(out, "skipped {} expectations that cannot be observed on this cluster", report.skipped);
    }
}

/// Renders the timeline entries of a session. A failed entry also shows the cluster state and its
/// trace events.
pub fn entries(entries: &[TimelineEntry]) -> String {
    let mut out = String::new();
    for entry in entries {
        // Compare with the entry's own state, so that partitions are shown only for a failure.
        let mut before = KnownState::default();
        before.update(&entry.state);
        render_entry(entry, &before, Style::default(), &mut out);
    }
    printable_lines(&out)
}

/// Returns the first line of a run: the scenario's id and title, and the run's name.
fn heading(report: &Report, style: Style) -> String {
    let title = if report.title.is_empty() { String::new() } else { format!(": {}", report.title) };
    let name = report.name();
    let name = if name.is_empty() { String::new() } else { format!(" ({name})") };
    format!("{}{name}\n", Paint(style.colour).bold(&printable(&format!("{}{title}", report.id))))
}

/// Renders a one-line summary with the verdict.
pub fn summary(report: &Report, style: Style) -> String {
    let name = report.name();
    let name = if name.is_empty() { String::new() } else { format!(" ({name})") };
    let title = if report.title.is_empty() { String::new() } else { format!(": {}", report.title) };
    format!("{} {}", verdict(report, Paint(style.colour)), printable(&format!("{}{name}{title}", report.id)))
}

fn verdict(report: &Report, paint: Paint) -> String {
    if report.passed() { paint.green("PASSED") } else { paint.red("FAILED") }
}

fn render_entry(entry: &TimelineEntry, before: &KnownState<'_>, style: Style, out: &mut String) {
    let paint = Paint(style.colour);
    if entry.is_note {
        for line in entry.text.lines() {
            let _ = writeln!(out, "              {}", paint.italic(line));
        }
        return;
    }
    render_step(entry, style, out);
    let items: usize = style.max_items();
    render_list(&entry.client_results, items, "results", out, |result, out| {
        let _ = writeln!(out, "                  {}", result.text);
    });
    changes::render(entry, style, out);
    render_list(&entry.record_changes, items, "record changes", out, |change, out| {
        let _ = writeln!(out, "                {}", paint.yellow(&change.to_string()));
    });
    render_failures(entry, style, out);
    if entry.failures.iter().any(|failure| failure.is_inapplicable) && !style.trace {
        return;
    }
    for explanation in &entry.blocked {
        let _ = writeln!(
            out,
            "                    {}   {}",
            paint.yellow("blocked"),
            indented(explanation, style)
        );
    }
    state::render(entry, before, style, out);
    if style.trace || !entry.failures.is_empty() {
        let mut events: Vec<_> = entry.trace.iter().collect();
        if events.len() > items {
            events.retain(|event| importance(&event.kind).is_some());
            render_omission(entry.trace.len() - events.len(), "routine trace events", out);
        }
        render_list(&events, items, "trace events", out, |event, out| {
            let node = event.node.map_or_else(|| "-".to_owned(), |node| node.to_string());
            let cause = event.cause.map_or_else(String::new, |cause| format!(" (after #{})", cause.0));
            let at = time(event.at.since(entry.started_at));
            let line = format!("#{} +{at} [{node}] {}{cause}", event.id.0, event.kind);
            let _ = writeln!(out, "                  {}", paint.dim(&line));
        });
    }
}

/// Renders a step's source.
fn render_step(entry: &TimelineEntry, style: Style, out: &mut String) {
    let paint = Paint(style.colour);
    let mark = match (entry.failures.is_empty(), entry.is_expectation) {
        (false, _) => paint.red("✗"),
        (true, true) => paint.green("✓"),
        (true, false) => "·".to_owned(),
    };
    let _ = writeln!(out, "{:>12}  {mark} {}", format!("+{}", time(entry.at)), paint.bold(&entry.text));
    for line in &entry.block {
        let _ = writeln!(out, "                    {line}");
    }
}

fn render_failures(entry: &TimelineEntry, style: Style, out: &mut String) {
    let paint = Paint(style.colour);
    let limit: usize = if style.trace { usize::MAX } else { MAX_SHOWN_FAILURES };
    render_list(&entry.failures, limit, "failures", out, |failure, out| {
        let location = if entry.line > 0 { format!("line {}: ", entry.line) } else { String::new() };
        let _ = writeln!(out, "                {} {location}{}", paint.red("✗"), failure.subject);
        let _ = writeln!(
            out,
            "                    expected  {}",
            paint.green(&indented(&failure.expected, style))
        );
        let _ =
            writeln!(out, "                    actual    {}", paint.red(&indented(&failure.actual, style)));
        if let Some(explanation) = &failure.explanation {
            let _ = writeln!(out, "                    why       {}", indented(explanation, style));
        }
    });
}

/// Renders at most `limit` items of a list, from its start and its end.
fn render_list<T>(
    items: &[T],
    limit: usize,
    plural: &str,
    out: &mut String,
    render: impl Fn(&T, &mut String),
) {
    let omitted = items.len().saturating_sub(limit);
    let (start, rest) = items.split_at(items.len().min(limit / 2));
    for item in start {
        render(item, out);
    }
    render_omission(omitted, plural, out);
    for item in &rest[omitted..] {
        render(item, out);
    }
}

fn render_omission(count: usize, plural: &str, out: &mut String) {
    if count > 0 {
        let _ = writeln!(out, "                  … {plural} omitted: {count}");
    }
}

/// Formats a value of a failure. Without `Style::trace`, the middle of a long value is omitted.
fn indented(text: &str, style: Style) -> String {
    let mut characters: Vec<_> = text.chars().collect();
    if !style.trace && characters.len() > MAX_SHOWN_CHARS {
        let omission = format!(" … characters omitted: {} … ", characters.len() - MAX_SHOWN_CHARS);
        characters.splice(MAX_SHOWN_CHARS / 2..characters.len() - MAX_SHOWN_CHARS / 2, omission.chars());
    }
    String::from_iter(characters).replace('\n', "\n                              ")
}

/// Lists partitions in order, with a range such as `t-0..t-11` for consecutive ones.
fn partition_names(partitions: &[&TopicPartition]) -> String {
    let mut sorted: Vec<&TopicPartition> = partitions.to_vec();
    sorted.dyn_sort();
    let mut items: Vec<String> = Vec::new();
    let mut listed: usize = 0;
    for run in sorted.chunk_by(|one, next| one.topic == next.topic && one.partition + 1 == next.partition) {
        if items.len() >= MAX_SHOWN_NAMES {
            return format!("{} and {} more", items.join(", "), sorted.len() - listed);
        }
        match run {
            [first, _, .., last] => items.push(format!("{first}..{last}")),
            _ => items.extend(run.iter().map(ToString::to_string)),
        }
        listed += run.len();
    }
    items.join(", ")
}

/// Applies ANSI colors if enabled.
#[derive(Debug, Clone, Copy)]
struct Paint(bool);

impl Paint {
    fn with(self, code: &str, text: &str) -> String {
        if self.0 { format!("\u{1b}[{code}m{text}\u{1b}[0m") } else { text.to_owned() }
    }

    fn bold(self, text: &str) -> String {
        self.with("1", text)
    }

    fn dim(self, text: &str) -> String {
        self.with("2", text)
    }

    fn italic(self, text: &str) -> String {
        self.with("3", text)
    }

    fn red(self, text: &str) -> String {
        self.with("31", text)
    }

    fn green(self, text: &str) -> String {
        self.with("32", text)
    }

    fn yellow(self, text: &str) -> String {
        self.with("33", text)
    }
}
