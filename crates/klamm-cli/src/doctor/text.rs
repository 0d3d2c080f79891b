//! The human-readable doctor report.

use std::fmt::Write as _;
use std::time::{SystemTime, UNIX_EPOCH};

use klamm_remote::doctor::observed::Gap;
use klamm_remote::doctor::{Finding, Level, Severity};
use klamm_sorted::SortedMap;

use super::Diagnosis;
use crate::output::printable;

/// Maximum number of partitions, brokers or groups listed per finding. `--json` lists all of them.
const MAX_SUBJECTS: usize = 5;
const WIDTH: usize = 100;

/// Renders the whole report, in color if color is enabled.
pub(super) fn report(diagnosis: &Diagnosis, is_terminal: bool) -> String {
    let paint = Paint(is_terminal && crate::output::has_colours(&std::io::stdout()));
    let (observed, score) = (&diagnosis.observed, &diagnosis.score);
    let worst = match score.level {
        Level::Healthy => None,
        Level::Incomplete | Level::AtRisk => Some(Severity::Warning),
        Level::Failing => Some(Severity::Critical),
    };
    let mut text = paint.bold(worst, &format!("{}, {} of 100", score.level, score.points));
    let lost = score.deducted.iter().filter(|(_, lost)| **lost > 0);
    let lost: Vec<_> = lost.map(|(area, lost)| format!("{area} -{lost}")).collect();
    if !lost.is_empty() {
        let _ = write!(text, " ({})", lost.join(", "));
    }
    let partitions = observed.partitions().count();
    let counts =
        [("brokers", observed.brokers.len()), ("topics", observed.topics.len()), ("partitions", partitions)];
    let counts = counts.map(|(things, number)| format!("{things} {number}")).join(", ");
    let _ = writeln!(text, "\n{counts}, groups {}", observed.latest_groups().len());
    for finding in &diagnosis.findings {
        text.push('\n');
        write_finding(&mut text, finding, paint);
    }
    write_gaps(&mut text, &observed.gaps);
    text
}

fn write_finding(text: &mut String, finding: &Finding, paint: Paint) {
    let severity = finding.severity.to_string().to_uppercase();
    let since = finding.since.and_then(age).map_or_else(String::new, |age| format!(", for {age}"));
    let _ = writeln!(text, "{}  {}{since}", paint.bold(Some(finding.severity), &severity), finding.title);
    let shown = finding.subjects.iter().take(MAX_SUBJECTS);
    let width = shown.clone().map(|subject| printable(&subject.name).chars().count()).max().unwrap_or(0);
    for subject in shown {
        let name = printable(&subject.name);
        let _ = writeln!(text, "  {name:width$}  {}", printable(&subject.detail));
    }
    if let Some(more @ 1..) = finding.subjects.len().checked_sub(MAX_SUBJECTS) {
        let _ = writeln!(text, "  and {more} more (use --json to list all)");
    }
    write_wrapped(text, finding.impact);
    write_wrapped(text, &finding.advice);
    for command in &finding.commands {
        let _ = writeln!(text, "  $ {command}");
    }
    if let Some(alternative) = &finding.fallback {
        write_wrapped(text, &format!("{}:", alternative.when));
        let _ = writeln!(text, "  $ {}", alternative.command);
    }
}

/// Writes the parts that could not be inspected, grouped by reason.
fn write_gaps(text: &mut String, gaps: &[Gap]) {
    let mut reasons: SortedMap<&str, Vec<&str>> = SortedMap::new();
    for gap in gaps {
        reasons.entry(&gap.reason).or_default().push(&gap.what);
    }
    if !reasons.is_empty() {
        text.push_str("\nNot inspected:\n");
    }
    for (reason, what) in reasons {
        let more = what.len().saturating_sub(MAX_SUBJECTS);
        let more = if more > 0 { format!(" and {more} more") } else { String::new() };
        let shown = what[..what.len().min(MAX_SUBJECTS)].join(", ");
        write_wrapped(text, &printable(&format!("{shown}{more}: {reason}")));
    }
}

/// Writes a paragraph, wrapped at `WIDTH` columns.
fn write_wrapped(text: &mut String, prose: &str) {
    let mut column = 0;
    for word in prose.split_whitespace() {
        let length = word.chars().count() + 1;
        if column == 0 || column + length > WIDTH {
            text.push_str(if column == 0 { "  " } else { "\n  " });
            column = 1;
        } else {
            text.push(' ');
        }
        text.push_str(word);
        column += length;
    }
    text.push('\n');
}

/// Formats the time elapsed since a timestamp. Returns `None` if the timestamp is in the future
/// because of clock skew.
fn age(since: i64) -> Option<String> {
    let now = SystemTime::now().duration_since(UNIX_EPOCH).ok()?.as_secs();
    let seconds = now.checked_sub(u64::try_from(since).ok()? / 1_000)?;
    Some(match seconds {
        0..120 => format!("{seconds} s"),
        120..7_200 => format!("{} min", seconds / 60),
        7_200..172_800 => format!("{} h", seconds / 3_600),
        _ => format!("{} days", seconds / 86_400),
    })
}

/// Applies ANSI colors if they are enabled.
#[derive(Clone, Copy)]
struct Paint(bool);

impl Paint {
    fn bold(self, severity: Option<Severity>, text: &str) -> String {
        let colour = match severity {
            Some(Severity::Critical) => 31,
            Some(Severity::Warning) => 33,
            Some(Severity::Notice) => 36,
            None => 32,
        };
        if self.0 { format!("\x1b[1;{colour}m{text}\x1b[0m") } else { text.to_owned() }
    }
}
