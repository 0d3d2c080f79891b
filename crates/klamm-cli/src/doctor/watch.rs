//! `klamm doctor --watch`: redraws the report on a terminal, and prints only the changes otherwise.

use std::collections::BTreeMap;
use std::io::IsTerminal as _;
use std::process::ExitCode;
use std::thread::sleep;
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use klamm_doctor::Finding;

use super::{Diagnosis, text};
use crate::output::{line, sanitize};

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
    let mut first_seen = BTreeMap::new();
    let mut previous = BTreeMap::new();
    let mut next = Ok(first);
    let mut is_first = true;
    loop {
        match next {
            Ok(mut diagnosis) => {
                set_start_times(&mut diagnosis.findings, &mut first_seen);
                let now = summarize(&diagnosis.findings);
                if json {
                    diagnosis.print(true)?;
                } else if is_terminal {
                    line(&format!("{CLEAR}{}", text::report(&diagnosis, true).trim_end()))?;
                } else if is_first {
                    diagnosis.print(false)?;
                } else {
                    changes(&previous, &now).iter().try_for_each(|change| line(change))?;
                }
                previous = now;
            }
            // Keep watching: the cluster may become reachable again.
            Err(error) => eprintln!("klamm: {error:#}"),
        }
        is_first = false;
        sleep(interval);
        next = diagnose();
    }
}

/// Sets `since` to the time a finding was first seen, if the cluster does not report a start time.
fn set_start_times(findings: &mut [Finding], first_seen: &mut BTreeMap<&'static str, i64>) {
    let now = SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default().as_millis();
    let now = i64::try_from(now).unwrap_or(i64::MAX);
    first_seen.retain(|kind, _| findings.iter().any(|finding| finding.kind == *kind));
    for finding in findings {
        let first = *first_seen.entry(finding.kind).or_insert(now);
        finding.since = finding.since.or_else(|| (first < now).then_some(first));
    }
}

/// Returns one line per finding, without the numbers that change between samples.
fn summarize(findings: &[Finding]) -> BTreeMap<&'static str, String> {
    let summaries = findings.iter().map(|finding| {
        let subjects: Vec<_> = finding.subjects.iter().map(|subject| sanitize(&subject.name)).collect();
        (finding.kind, format!("{}: {}: {}", finding.severity, finding.title, subjects.join(", ")))
    });
    summaries.collect()
}

/// Returns the resolved findings (`-`) and the new or changed ones (`+`).
fn changes(before: &BTreeMap<&'static str, String>, now: &BTreeMap<&'static str, String>) -> Vec<String> {
    let resolved = before.iter().filter(|(kind, _)| !now.contains_key(*kind));
    let resolved = resolved.map(|(_, text)| format!("- {text}"));
    let new = now.iter().filter(|(kind, text)| before.get(*kind) != Some(text));
    resolved.chain(new.map(|(_, text)| format!("+ {text}"))).collect()
}
