//! Feeds the service through the command of `--feed`, as a client would: in order, and with
//! retries.

use std::fs;
use std::time::{Duration, Instant};

use crate::service::{Delivery, Input, Position, Record, Refusal};
use anyhow::Context as _;
use klamm_server::records::file::RecordsOption;
use klamm_sorted::DynSort as _;

use super::PARTS;
use super::status::{STEPS, Target};
use crate::supervisor::Exit;
use crate::supervisor::UsageError;
use crate::supervisor::application::read_records;
use crate::supervisor::exploration::deployment::{Deployment, read_tail};
use crate::supervisor::exploration::excerpt;
use crate::supervisor::exploration::guard::Guarded;

/// The time limit of one attempt. A fault does not count, because the response to a send that
/// finally fails shows whether the service reports that.
const TIMEOUT: Duration = Duration::from_secs(30);
/// The time before a retry, which doubles up to the maximum for the time without or with a fault.
const FIRST_BACKOFF: Duration = Duration::from_millis(100);
const MAX_BACKOFF: Duration = Duration::from_secs(2);
const MAX_BACKOFF_IN_FAULT: Duration = Duration::from_secs(10);
/// The number of failures without a fault after which a later line is tried too. A service may
/// reject a retry for good, because an earlier attempt has succeeded.
const FAILURES_BEFORE_PROBE: u32 = 8;
const INPUT_FILE: &str = "feed.in";
const OUTPUT_FILE: &str = "feed.out";

/// A line of a file.
pub(super) struct Line {
    place: String,
    bytes: Vec<u8>,
    /// The step in which it is fed.
    step: usize,
}

/// Reads the lines of these files, and spreads each file over all steps.
pub(super) fn read_lines(files: &[RecordsOption]) -> Result<Vec<Line>, UsageError> {
    let mut lines = Vec::new();
    for option in files {
        let file = read_records(option)?;
        for (index, (number, bytes)) in file.lines.iter().enumerate() {
            file.check_json(*number, bytes).map_err(UsageError)?;
            let place = format!("line {number} of {}", option.path.display());
            lines.push(Line { place, bytes: bytes.clone(), step: index * PARTS * STEPS / file.lines.len() });
        }
    }
    lines.dyn_sort_by_key(|line| line.step);
    Ok(lines)
}

struct Attempt<'a> {
    line: usize,
    process: Guarded<'a>,
    started: Instant,
}

/// The progress of one run through the lines.
pub(super) struct FeedCommand<'a> {
    script: &'a str,
    lines: &'a [Line],
    /// The outcome for each line, once it has one.
    deliveries: Vec<Option<Delivery>>,
    /// The lines that were tried before an earlier line had its outcome.
    probes: Vec<usize>,
    attempt: Option<Attempt<'a>>,
    /// The line and the time of the next attempt. Without one, the first open line is next.
    next: Option<(usize, Instant)>,
    /// The number of failures of the first open line since the last fault began or ended.
    failures: u32,
    /// Whether a later line has just been accepted, so that another failure is final.
    is_last_attempt: bool,
    /// The end of the last fault, or the start of the run. `None` during a fault.
    healthy_since: Option<Instant>,
    /// How the command has last failed for the first open line, and for the first abandoned one.
    open_refusal: Option<Refusal>,
    final_refusal: Option<Refusal>,
}

impl<'a> FeedCommand<'a> {
    pub(super) fn new(script: &'a str, lines: &'a [Line]) -> Self {
        Self {
            script,
            lines,
            deliveries: vec![None; lines.len()],
            probes: Vec::new(),
            attempt: None,
            next: None,
            failures: 0,
            is_last_attempt: false,
            healthy_since: Some(Instant::now()),
            open_refusal: None,
            final_refusal: None,
        }
    }

    /// Notices the end of an attempt, and starts the next one for the lines of `target`.
    pub(super) fn poll(&mut self, deployment: &Deployment<'a>, target: &Target) -> anyhow::Result<()> {
        let now = Instant::now();
        if deployment.has_active_fault() == self.healthy_since.is_some() {
            self.healthy_since = (!deployment.has_active_fault()).then_some(now);
            (self.failures, self.next, self.is_last_attempt) = (0, None, false);
        }
        let output = deployment.home.join(OUTPUT_FILE);
        if let Some(attempt) = &self.attempt {
            let failure = match attempt.process.exit()? {
                Some(Exit::Code(0)) => None,
                Some(exit) => Some(exit.to_string()),
                None if self.next_poll().is_none_or(|deadline| now < deadline) => return Ok(()),
                None => Some(format!("did not finish in {} s", TIMEOUT.as_secs())),
            };
            let (line, last) = (attempt.line, excerpt::last_line(&read_tail(&output)?));
            self.attempt = None;
            match failure {
                None => self.on_success(line),
                Some(failure) => {
                    let last = last.map(|line| format!(": {line}")).unwrap_or_default();
                    self.on_failure(line, failure + &last, target);
                }
            }
        }
        let next = self.next.or_else(|| Some((*self.open_lines(target).first()?, now)));
        if let Some((line, _)) = next.filter(|(_, at)| *at <= Instant::now()) {
            self.probes.extend(self.deliveries[..line].contains(&None).then_some(line));
            let input = deployment.home.join(INPUT_FILE);
            fs::write(&input, [&self.lines[line].bytes[..], b"\n"].concat())?;
            let process = deployment.spawn_with_files(self.script, &input, &output);
            let process = process.context("cannot run the command of --feed")?;
            (self.attempt, self.next) = (Some(Attempt { line, process, started: now }), None);
        }
        Ok(())
    }

    fn on_success(&mut self, line: usize) {
        let is_probe = self.deliveries[..line].contains(&None);
        self.deliveries[line] = Some(Delivery::Accepted);
        self.is_last_attempt = is_probe && self.healthy_since.is_some();
        if !is_probe {
            (self.failures, self.open_refusal) = (0, None);
        }
    }

    fn on_failure(&mut self, line: usize, failure: String, target: &Target) {
        let open = self.open_lines(target);
        if open[0] == line {
            let refusal = Refusal { place: self.lines[line].place.clone(), failure };
            if std::mem::take(&mut self.is_last_attempt) {
                self.deliveries[line] = Some(Delivery::Abandoned);
                self.final_refusal.get_or_insert(refusal);
                (self.failures, self.open_refusal) = (0, None);
                return;
            }
            (self.failures, self.open_refusal) = (self.failures + 1, Some(refusal));
            // A service that has accepted nothing yet may be starting.
            let has_accepted = self.deliveries.contains(&Some(Delivery::Accepted));
            let probes = self.failures.checked_sub(FAILURES_BEFORE_PROBE);
            if let Some(probes) =
                probes.filter(|_| has_accepted && self.healthy_since.is_some() && open.len() > 1)
            {
                // After a backoff, it could overtake the first line when the service recovers.
                self.next = Some((open[1 + probes as usize % (open.len() - 1)], Instant::now()));
                return;
            }
        }
        let max_backoff = if self.healthy_since.is_some() { MAX_BACKOFF } else { MAX_BACKOFF_IN_FAULT };
        let backoff = FIRST_BACKOFF * (1 << self.failures.saturating_sub(1).min(8));
        self.next = Some((open[0], Instant::now() + backoff.min(max_backoff)));
    }

    /// Returns the lines of `target` that have no outcome yet.
    fn open_lines(&self, target: &Target) -> Vec<usize> {
        let due =
            target.records.unwrap_or_else(|| self.lines.partition_point(|line| line.step < target.steps));
        (0..due.min(self.lines.len())).filter(|index| self.deliveries[*index].is_none()).collect()
    }

    /// Returns whether all lines have an outcome.
    pub(super) fn is_finished(&self) -> bool {
        !self.deliveries.contains(&None)
    }

    /// Returns whether every line of `target` has an outcome.
    pub(super) fn has_fed(&self, target: &Target) -> bool {
        self.open_lines(target).is_empty()
    }

    /// Returns the time at which [`Self::poll`] is needed even without a notification.
    pub(super) fn next_poll(&self) -> Option<Instant> {
        match &self.attempt {
            Some(attempt) => Some(attempt.started.max(self.healthy_since?) + TIMEOUT),
            None => self.next.map(|(_, at)| at),
        }
    }

    /// Returns the lines before the first one without an outcome.
    pub(super) fn inputs(&self) -> Vec<Input> {
        let mut inputs = Vec::new();
        for (index, line) in self.lines.iter().enumerate() {
            let Some(delivery) = self.deliveries[index] else { break };
            let is_in_order = delivery == Delivery::Accepted && !self.probes.contains(&index);
            let offset = i64::try_from(index).ok().filter(|_| is_in_order);
            let record = Record {
                value: Some(String::from_utf8_lossy(&line.bytes).into_owned()),
                position: offset.map(|offset| Position { offset, ..Position::default() }),
                ..Record::default()
            };
            inputs.push(Input { place: line.place.clone(), record, delivery });
        }
        inputs
    }

    /// Returns the line that the service has yet to accept, or else one that it never has.
    pub(super) fn refusal(&self) -> Option<Refusal> {
        let running = self.attempt.as_ref().map(|attempt| Refusal {
            place: self.lines[attempt.line].place.clone(),
            failure: "was still running".to_owned(),
        });
        self.open_refusal.clone().or(running).or_else(|| self.final_refusal.clone())
    }
}
