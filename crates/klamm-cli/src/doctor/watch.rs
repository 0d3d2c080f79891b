//! `klamm doctor --watch`: redraws the report on a terminal, and prints only the changes otherwise.

use std::collections::BTreeMap;
use std::io::IsTerminal as _;
use std::process::ExitCode;
use std::thread::sleep;
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use klamm_doctor::Finding;

use super::{Diagnosis, text};
use crate::output::{line, plain};

/// Moves the cursor to the top left and clears the screen.
const CLEAR: &str = "\x1b[H\x1b[J";

/// Prints `first`, then calls `diagnose` repeatedly until the process is terminated.
pub(super) fn run(
    first: Diagnosis,
    json: bool,
    every: Duration,
    look: impl Fn() -> anyhow::Result<Diagnosis>,
) -> anyhow::Result<ExitCode> {
    let is_terminal = std::io::stdout().is_terminal();
    let mut known = BTreeMap::new();
    let mut told = BTreeMap::new();
    let mut next = Ok(first);
    let mut is_first = true;
    loop {
        match next {
            Ok(mut diagnosis) => {
                date(&mut diagnosis.findings, &mut known);
                let now = outline(&diagnosis.findings);
                if json {
                    diagnosis.print(true)?;
                } else if is_terminal {
                    line(&format!("{CLEAR}{}", text::report(&diagnosis, true).trim_end()))?;
                } else if is_first {
                    diagnosis.print(false)?;
                } else {
                    changes(&told, &now).iter().try_for_each(|change| line(change))?;
                }
                told = now;
            }
            // Keep watching: the cluster may become reachable again.
            Err(error) => eprintln!("klamm: {error:#}"),
        }
        is_first = false;
        sleep(every);
        next = look();
    }
}

/// Sets `since` to the time a finding was first seen, if the cluster does not report a start time.
fn date(findings: &mut [Finding], known: &mut BTreeMap<&'static str, i64>) {
    let now = SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default().as_millis();
    let now = i64::try_from(now).unwrap_or(i64::MAX);
    known.retain(|kind, _| findings.iter().any(|finding| finding.kind == *kind));
    for finding in findings {
        let first = *known.entry(finding.kind).or_insert(now);
        finding.since = finding.since.or_else(|| (first < now).then_some(first));
    }
}

/// Returns one line per finding, without the numbers that change between samples.
fn outline(findings: &[Finding]) -> BTreeMap<&'static str, String> {
    let outlined = findings.iter().map(|finding| {
        let subjects: Vec<_> = finding.subjects.iter().map(|subject| plain(&subject.name)).collect();
        (finding.kind, format!("{}: {}: {}", finding.severity, finding.title, subjects.join(", ")))
    });
    outlined.collect()
}

/// Returns the resolved findings (`-`) and the new or changed ones (`+`).
fn changes(before: &BTreeMap<&'static str, String>, now: &BTreeMap<&'static str, String>) -> Vec<String> {
    let over = before.iter().filter(|(kind, _)| !now.contains_key(*kind));
    let over = over.map(|(_, text)| format!("- {text}"));
    let new = now.iter().filter(|(kind, text)| before.get(*kind) != Some(text));
    over.chain(new.map(|(_, text)| format!("+ {text}"))).collect()
}
