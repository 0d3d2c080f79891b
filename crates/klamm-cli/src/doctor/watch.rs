//! `klamm doctor --watch`: redraws the report on a terminal, and prints only the changes otherwise.

use std::io::IsTerminal as _;
use std::process::ExitCode;
use std::thread::sleep;
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use klamm_remote::doctor::Finding;
use klamm_remote::doctor::findings::Area;
use klamm_sorted::{SortedMap, SortedSet};

use super::{Diagnosis, text};
use crate::output::{ensure_open, line, printable, warn};

/// Moves the cursor to the top left and clears the screen.
const CLEAR: &str = "\x1b[H\x1b[J";

/// Prints `first`, then calls `diagnose` repeatedly until the process is terminated.
pub(super) fn run(
    first: Diagnosis,
    json: bool,
    interval: Duration,
    diagnose: impl Fn() -> anyhow::Result<Diagnosis>,
) -> anyhow::Result<ExitCode> {
    let is_terminal = std::io::stdout().is_terminal();
    let mut first_seen = SortedMap::new();
    let mut previous = SortedMap::new();
    let mut next = Ok(first);
    let mut is_first = true;
    loop {
        match next {
            Ok(mut diagnosis) => {
                set_start_times(&mut diagnosis.findings, &mut first_seen);
                let now = summarize(&diagnosis, &previous);
                if json {
                    diagnosis.print(true)?;
                } else if is_terminal {
                    line(&format!("{CLEAR}{}", text::report(&diagnosis, true).trim_end()))?;
                } else if is_first {
                    diagnosis.print(false)?;
                } else {
                    changes(&previous, &now).iter().try_for_each(|change| line(change))?;
                }
                ensure_open()?;
                previous = now;
            }
            // Keep watching: the cluster may become reachable again.
            Err(error) => warn(&format!("{error:#}")),
        }
        is_first = false;
        sleep(interval);
        next = diagnose();
    }
}

/// Sets `since` to the time a finding was first seen, if the cluster does not report a start time.
fn set_start_times(findings: &mut [Finding], first_seen: &mut SortedMap<&'static str, i64>) {
    let now = SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default().as_millis();
    let now = i64::try_from(now).unwrap_or(i64::MAX);
    first_seen.retain(|kind, _| findings.iter().any(|finding| finding.kind == *kind));
    for finding in findings {
        let first = *first_seen.entry(finding.kind).or_insert(now);
        finding.since = finding.since.or_else(|| (first < now).then_some(first));
    }
}

/// One line for each finding and each area with skipped checks, by area and kind.
type Summary = SortedMap<(Area, &'static str), String>;

/// Summarizes a diagnosis, without the numbers that change between samples. Keeps the `previous`
/// findings of an area that could not be inspected, because they may not be resolved.
fn summarize(diagnosis: &Diagnosis, previous: &Summary) -> Summary {
    let mut summary = Summary::new();
    for area in diagnosis.observed.gaps.iter().map(|gap| gap.area).collect::<SortedSet<_>>() {
        summary
            .extend(previous.iter().filter(|(key, _)| key.0 == area).map(|(key, text)| (*key, text.clone())));
        summary.insert((area, "incomplete"), format!("incomplete: some checks of {area} could not run"));
    }
    for finding in &diagnosis.findings {
        let subjects: Vec<_> = finding.subjects.iter().map(|subject| printable(&subject.name)).collect();
        let text = format!("{}: {}: {}", finding.severity, finding.title, subjects.join(", "));
        summary.insert((finding.area, finding.kind), text);
    }
    summary
}

/// Returns the resolved findings (`-`) and the new or changed ones (`+`).
fn changes(before: &Summary, now: &Summary) -> Vec<String> {
    let resolved = before.iter().filter(|(kind, _)| !now.contains_key(*kind));
    let resolved = resolved.map(|(_, text)| format!("- {text}"));
    let new = now.iter().filter(|(kind, text)| before.get(*kind) != Some(text));
    resolved.chain(new.map(|(_, text)| format!("+ {text}"))).collect()
}
