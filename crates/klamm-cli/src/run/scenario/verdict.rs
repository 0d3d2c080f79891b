//! The exit code and the last lines of a run. `docs/reference/run.md` has the rules as a table.

use std::fmt;
use std::time::Duration;

use klamm_common::trace::phrases::{List, count};
use klamm_explore::{Class, judge_application};
use klamm_findings::{Finding, Guarantee, Severity};
use klamm_sorted::SortedSet;

use super::SHUTDOWN_TIMEOUT;
use super::evidence::Evidence;
use super::lags::{Lag, LagKind};
use super::player::{Player, Progress, Steps};
use crate::run::Exit;

const SIGHUP: i32 = 1;
const SIGINT: i32 = 2;
const SIGTERM: i32 = 15;
/// The maximum number of findings, and of partitions, that are printed.
const MAX_LISTED: usize = 10;

/// How the command ended.
pub(super) struct CommandEnd {
    pub(super) name: String,
    pub(super) exit: Exit,
    /// The time since klamm's SIGTERM, or `None` if the command ended before it.
    pub(super) shutdown_time: Option<Duration>,
}

impl CommandEnd {
    /// Returns whether it ended by a signal. The JVM and shells convert one to an exit code.
    fn is_by_signal(&self, signal: i32) -> bool {
        self.exit.code() == Exit::Signal(signal).code()
    }

    fn is_interrupted(&self) -> bool {
        self.shutdown_time.is_none()
            && [SIGHUP, SIGINT, SIGTERM].into_iter().any(|signal| self.is_by_signal(signal))
    }

    fn failure(&self) -> Option<String> {
        let Self { name, exit, .. } = self;
        match self.shutdown_time {
            _ if exit.code() == 0 => None,
            None => Some(format!("{name} {exit}")),
            Some(_) if self.is_by_signal(SIGTERM) => None,
            Some(time) if time >= SHUTDOWN_TIMEOUT => {
                Some(format!("{name} did not exit within {} s of SIGTERM", SHUTDOWN_TIMEOUT.as_secs()))
            }
            Some(_) => Some(format!("{name} {exit} after SIGTERM")),
        }
    }
}

/// The result of a run.
pub(super) struct Verdict {
    pub(super) exit_code: u8,
    pub(super) headline: String,
    /// The findings and the advice that precede the headline.
    pub(super) details: Vec<String>,
}

/// The clauses of a headline.
#[derive(Default)]
struct Reasons {
    failures: Vec<String>,
    /// What keeps a run without failures from passing.
    gaps: Vec<String>,
    /// What has been checked.
    checks: Vec<String>,
    details: Vec<String>,
}

impl Verdict {
    pub(super) fn new(player: &Player<'_>, progress: Progress, end: &CommandEnd) -> Self {
        let mut reasons = Reasons::default();
        match progress {
            Progress::NotReady(reason) => reasons.add_not_ready(reason, end),
            Progress::Played { steps, evidence } => {
                reasons.add_steps(&steps, end);
                match evidence.and_then(|evidence| after_shutdown(player, &steps, evidence)) {
                    Ok(evidence) => reasons.add_evidence(&evidence, &steps, player),
                    Err(error) => {
                        reasons.gaps.push(format!("the application has no verdict, because {error:#}"))
                    }
                }
            }
        }
        let Reasons { failures, gaps, checks, details } = reasons;
        let (exit_code, word, clauses) = if end.is_interrupted() {
            (end.exit.code(), "INTERRUPTED", failures)
        } else if !failures.is_empty() {
            (1, "FAILED", failures)
        } else if !gaps.is_empty() {
            (2, "INCOMPLETE", gaps)
        } else {
            (0, "PASSED", checks)
        };
        Self { exit_code, headline: format!("{word}: {}", clauses.join("; ")), details }
    }
}

/// Counts the commits that the application has sent only when it closed its consumers.
fn after_shutdown(player: &Player<'_>, steps: &Steps, mut evidence: Evidence) -> anyhow::Result<Evidence> {
    let lacks_only_commit =
        |lag: &Lag| matches!(lag.kind, LagKind::Uncommitted { .. } | LagKind::Ambiguous { .. });
    if !evidence.lags.all.is_empty() && evidence.lags.all.iter().all(lacks_only_commit) {
        evidence.lags = Evidence::collect(player, steps)?.lags;
    }
    Ok(evidence)
}

impl Reasons {
    fn add_not_ready(&mut self, reason: String, end: &CommandEnd) {
        if end.shutdown_time.is_none() {
            return self
                .failures
                .push(format!("{} {} before it was ready, so no step ran", end.name, end.exit));
        }
        self.details.push(reason);
        self.details.push(
            "--export, --rename-topic and --rename-group adapt the run to the application's names; --ready-group, \
             --ready and --startup-timeout change the wait"
                .to_owned(),
        );
        self.gaps.push("the application never became ready, so no step ran".to_owned());
    }

    fn add_steps(&mut self, Steps { played, .. }: &Steps, end: &CommandEnd) {
        if played.has_failed {
            self.failures.push("a step of the scenario failed".to_owned());
        }
        match played.cancelled_at {
            Some(line) => self
                .failures
                .push(format!("{} {}, so the steps from line {line} did not run", end.name, end.exit)),
            None => self.failures.extend(end.failure()),
        }
        self.checks.push(format!("{} passed", count(played.passed_steps, "step")));
    }

    fn add_evidence(&mut self, evidence: &Evidence, steps: &Steps, player: &Player<'_>) {
        let guarantee = player.options.guarantee();
        self.add_findings(evidence, guarantee);
        self.add_lags(evidence);
        let is_retrying = evidence.unwritten().any(|finding| finding.severity == Severity::Note);
        let has_lag = evidence.lags.all.iter().any(|lag| !matches!(lag.kind, LagKind::Ambiguous { .. }));
        let mut has_work_left = steps.targets.is_some() && (has_lag || is_retrying);
        if let Some(outage) = evidence.outage.as_ref().filter(|_| has_work_left) {
            self.gaps.push(format!(
                "the application has not caught up, but {outage}; end the scenario with a recovery"
            ));
            has_work_left = false;
        }
        self.failures.extend(judge_application(&evidence.findings, has_work_left, guarantee).map(|class| {
            match class {
                Class::Lost => "the application lost or skipped records".to_owned(),
                Class::Stuck => "the application did not catch up".to_owned(),
                Class::Changed | Class::Duplicate | Class::Error => {
                    format!("the application broke the guarantee {guarantee}")
                }
            }
        }));
        for group in &evidence.share_groups {
            self.gaps.push(format!("klamm cannot check the progress of the share group {group}"));
        }
        if !evidence.has_produced && !evidence.has_consumed && evidence.share_groups.is_empty() {
            self.gaps.push(
                "the application wrote no record, and read none of the scenario's topics; see --rename-topic"
                    .to_owned(),
            );
        }
        let other = if evidence.expected_findings.is_empty() { "" } else { "other " };
        self.checks.push(match guarantee {
            Guarantee::AtLeastOnce => format!("the application lost and skipped no {other}record"),
            Guarantee::ExactlyOnce => {
                format!("the application lost, skipped and duplicated no {other}record")
            }
        });
        if !evidence.lags.readers.is_empty() {
            let predicate = if player.options.no_commits { "fetched every record" } else { "caught up" };
            self.checks.push(format!("{} {predicate}", List(&Vec::from_iter(&evidence.lags.readers))));
        }
    }

    fn add_findings(&mut self, evidence: &Evidence, guarantee: Guarantee) {
        for finding in evidence.expected_findings.iter().take(MAX_LISTED) {
            self.details.push(format!("as the scenario expects, {}", finding.message));
        }
        let is_relevant =
            |finding: &&Finding| finding.severity > Severity::Note || finding.failed_send().is_some();
        self.details
            .extend(evidence.findings.iter().filter(is_relevant).take(MAX_LISTED).map(ToString::to_string));
        let would_fail = |finding: &&Finding| {
            judge_application(std::slice::from_ref(*finding), false, guarantee).is_some()
        };
        if let Some(finding) = evidence.ambiguous_findings.iter().find(would_fail) {
            self.details.push(finding.to_string());
            self.gaps.push(format!(
                "both the application and the scenario use the client.id {}; rename the scenario's client",
                finding.client.as_deref().unwrap_or_default()
            ));
        }
    }

    fn add_lags(&mut self, evidence: &Evidence) {
        let lags = &evidence.lags.all;
        self.details.extend(lags.iter().take(MAX_LISTED).map(ToString::to_string));
        let shared_ids = SortedSet::from_iter(lags.iter().filter_map(|lag| match &lag.kind {
            LagKind::Ambiguous { client_id } => Some(client_id),
            _ => None,
        }));
        for client_id in shared_ids {
            self.gaps.push(format!(
                "klamm cannot tell apart the consumers with the client.id {:?}, because a Fetch request names no \
                 group; give each consumer its own client.id",
                &**client_id
            ));
        }
        if lags.iter().all(|lag| matches!(lag.kind, LagKind::Ambiguous { .. })) || evidence.silence.is_zero()
        {
            return;
        }
        let seconds = evidence.silence.as_secs();
        self.details.push(format!(
            "the application made no progress for {seconds} s; --catch-up-timeout sets the limit"
        ));
        if lags.iter().all(|lag| matches!(lag.kind, LagKind::Uncommitted { has_commit: false, .. })) {
            self.details.push("if it stores its offsets outside Kafka, pass --no-commits".to_owned());
        }
    }
}

impl fmt::Display for Lag {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { reader, partition, kind, .. } = self;
        match kind {
            LagKind::Unreadable => write!(f, "{reader} cannot read {partition}"),
            LagKind::Unfetched(records) => {
                write!(f, "{reader} has not fetched {} of {partition}", count(*records, "record"))
            }
            LagKind::Uncommitted { records, .. } => {
                write!(f, "{reader} has not committed {} of {partition}", count(*records, "record"))
            }
            LagKind::UnfetchedByOne { others, client_id } => write!(
                f,
                "at least one of {} has not fetched all records of {partition}; they share the client.id {:?}, so \
                 give each its own to see which",
                List(&Vec::from_iter([reader].into_iter().chain(others))),
                &**client_id
            ),
            LagKind::Ambiguous { .. } => write!(f, "{reader} may have records of {partition} left"),
        }
    }
}
