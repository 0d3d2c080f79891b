//! The exit code and the last lines of a run. `docs/reference/run.md` has the rules as a table.

use std::fmt;
use std::time::Duration;

use crate::Class;
use crate::evidence::Evidence as RunEvidence;
use crate::service::ServiceEvidence;
use crate::verdict::{self, Conclusion, Declarations, decide_alone};
use klamm_common::trace::phrases::{List, count};
use klamm_diagnosis::activity::{Consumption, PendingRecord};
use klamm_diagnosis::{Finding, Guarantee, Severity};
use klamm_history::wait::LogEnds;
use klamm_scenario::Ending;
use klamm_server::plan::application::Limits;
use klamm_sorted::SortedSet;

use super::RECORDS_OPTION;
use super::evidence::Evidence;
use super::lags::{Lag, LagKind};
use super::player::{Player, Progress};
use crate::supervisor::Exit;
use crate::supervisor::application::{Steps, describe_short_load};

const SIGHUP: i32 = 1;
const SIGINT: i32 = 2;
pub const SIGTERM: i32 = 15;
/// The maximum number of findings, and of partitions, that are printed.
const MAX_LISTED: usize = 10;

/// The time after a record in which an exit may be due to it.
const EXIT_DELAY: Duration = Duration::from_secs(5);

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
        let (Self { name, exit, .. }, limit) = (self, Limits::SCENARIO.shutdown);
        match self.shutdown_time {
            _ if exit.code() == 0 => None,
            None => Some(format!("{name} {exit}")),
            Some(_) if self.is_by_signal(SIGTERM) => None,
            Some(time) if time >= limit => {
                Some(format!("{name} did not exit within {} s of SIGTERM", limit.as_secs()))
            }
            Some(_) => Some(format!("{name} {exit} after SIGTERM")),
        }
    }
}

/// The result of a run.
pub struct Verdict {
    pub exit_code: u8,
    pub headline: String,
    /// The findings and the advice that precede the headline.
    pub details: Vec<String>,
    /// Whether the steps have run, and the recording covers them.
    pub has_evidence: bool,
}

/// The clauses of a headline.
#[derive(Default)]
struct Reasons {
    /// How the command and the steps have failed.
    failures: Vec<String>,
    /// What keeps a run without failures from passing.
    gaps: Vec<String>,
    /// What has been checked.
    checks: Vec<String>,
    /// Whether the application has had the time to catch up, and has not.
    has_work_left: bool,
    details: Vec<String>,
}

impl Verdict {
    pub(super) fn new(player: &Player<'_>, progress: Progress, end: &CommandEnd) -> Self {
        let (mut reasons, guarantee) = (Reasons::default(), player.settings.guarantee);
        let evidence = reasons.add_progress(player, progress, end);
        let Reasons { mut failures, gaps, checks, has_work_left, details } = reasons;
        let mut run = run_with(evidence.as_ref().map_or(&[], |evidence| &evidence.findings), has_work_left);
        (run.has_failed, run.is_unfinished) = (!failures.is_empty(), !gaps.is_empty());
        let conclusion = decide(&run, guarantee);
        let class = failure(conclusion);
        if let (Some(class), Some(evidence)) = (class, &evidence) {
            failures.splice(..0, describe_damage(class, evidence, guarantee));
        }
        let (exit_code, word, mut clauses) = if end.is_interrupted() {
            (end.exit.code(), "INTERRUPTED", failures)
        } else if class.is_some() {
            (1, "FAILED", failures)
        } else if conclusion.verdict == verdict::Verdict::NeverFired {
            (2, "INCOMPLETE", gaps)
        } else if let Some(doubt) = evidence.as_ref().and_then(describe_missing_writes) {
            (2, "UNVERIFIED", vec![doubt])
        } else {
            (0, "PASSED", checks)
        };
        clauses.extend(evidence.as_ref().map(describe_counts));
        let headline = format!("{word}: {}", clauses.join("; "));
        Self { exit_code, headline, details, has_evidence: evidence.is_some() }
    }
}

/// Returns the facts about an exploration's run of a service whose output is not compared.
fn run_with(findings: &[Finding], has_input_left: bool) -> RunEvidence {
    let service = Some(ServiceEvidence { has_input_left, ..ServiceEvidence::default() });
    let mut run = RunEvidence { has_fired: true, service, ..RunEvidence::default() };
    for finding in findings {
        run.add(finding);
    }
    run
}

fn decide(run: &RunEvidence, guarantee: Guarantee) -> Conclusion {
    decide_alone(run, &Declarations { guarantee: Some(guarantee), ..Declarations::default() })
}

/// Returns the class of a failure that is not accepted.
fn failure(conclusion: Conclusion) -> Option<Class> {
    conclusion.class.filter(|_| conclusion.verdict.exit_code() != 0)
}

/// Returns whether a finding would fail a run by itself.
fn would_fail(finding: &Finding, guarantee: Guarantee) -> Option<Class> {
    failure(decide(&run_with(std::slice::from_ref(finding), false), guarantee))
}

/// Returns a clause about the worst that has happened to the application's records.
fn describe_damage(class: Class, evidence: &Evidence, guarantee: Guarantee) -> Option<String> {
    let mut losses = evidence.findings.iter().filter(|it| would_fail(it, guarantee) == Some(Class::Lost));
    let stopped = Vec::from_iter(&evidence.lags.stopped);
    Some(match class {
        Class::Lost if losses.all(|finding| evidence.is_last_send(finding)) => {
            "the application did not catch up: a send failed, and it wrote no record after that".to_owned()
        }
        Class::Lost => "the application lost or skipped records".to_owned(),
        Class::Stuck if stopped.is_empty() => "the application did not catch up".to_owned(),
        Class::Stuck => format!("{} stopped fetching, so the application did not catch up", List(&stopped)),
        Class::Changed | Class::Duplicate => format!("the application broke the guarantee {guarantee}"),
        Class::Error => return None,
    })
}

/// Returns a clause about records that the application may have dropped.
fn describe_missing_writes(evidence: &Evidence) -> Option<String> {
    (evidence.missing_writes > 0).then(|| {
        format!(
            "the application may have dropped {}; if it filters or aggregates, pass --allow-fewer-writes",
            count(evidence.missing_writes, "record")
        )
    })
}

fn describe_counts(evidence: &Evidence) -> String {
    let committed: usize = evidence.consumption.iter().map(|read| read.committed).sum();
    format!(
        "read {}, committed {committed}, wrote {}; the output was not compared",
        count(evidence.records_read(), "record"),
        evidence.records_written()
    )
}

/// Counts the commits and the records that the application has sent only during its shutdown.
fn after_shutdown(
    player: &Player<'_>,
    steps: &Steps,
    targets: Option<&LogEnds>,
    mut evidence: Evidence,
) -> anyhow::Result<Evidence> {
    let lacks_only_commit =
        |lag: &Lag| matches!(lag.kind, LagKind::Uncommitted { .. } | LagKind::Ambiguous { .. });
    let is_waiting_for_commit =
        !evidence.lags.all.is_empty() && evidence.lags.all.iter().all(lacks_only_commit);
    if steps.played.ending != Ending::Passed {
        return Ok(evidence);
    }
    let may_have_first_write = !evidence.has_produced && evidence.records_read() > 0;
    if is_waiting_for_commit || evidence.missing_writes > 0 || may_have_first_write {
        let last = Evidence::collect(player, steps, targets)?;
        (evidence.production, evidence.missing_writes) = (last.production, last.missing_writes);
        if is_waiting_for_commit {
            (evidence.lags, evidence.consumption) = (last.lags, last.consumption);
        }
    }
    Ok(evidence)
}

impl Reasons {
    /// Adds all clauses, and returns the evidence if there is any.
    fn add_progress(
        &mut self,
        player: &Player<'_>,
        progress: Progress,
        end: &CommandEnd,
    ) -> Option<Evidence> {
        let (steps, targets, evidence) = match progress {
            Progress::Played { steps, targets, evidence } => (steps, targets, evidence),
            Progress::NotReady(reason) => {
                self.add_not_ready(reason, end);
                return None;
            }
        };
        self.add_steps(&steps, end);
        match evidence.and_then(|evidence| after_shutdown(player, &steps, targets.as_ref(), *evidence)) {
            Ok(evidence) => {
                self.add_evidence(&evidence, targets.is_some(), player);
                self.add_record_at_exit(&evidence, player, end);
                Some(evidence)
            }
            Err(error) => {
                self.gaps.push(format!("the application has no verdict, because {error:#}"));
                None
            }
        }
    }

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
        match &played.ending {
            Ending::Passed => self.failures.extend(end.failure()),
            Ending::Cancelled { .. } => {
                self.failures.push(format!("{} {}, so {}", end.name, end.exit, played.ending))
            }
            ending => self.failures.extend([ending.to_string()].into_iter().chain(end.failure())),
        }
        if let Ending::NotCaughtUp { .. } = played.ending {
            self.details
                .push("--catch-up-timeout lengthens the wait of a step that has no `within`".to_owned());
        }
        self.details.extend(played.short_loads.iter().map(|load| describe_short_load(load, RECORDS_OPTION)));
        self.checks.push(format!("{} passed", count(played.passed_steps, "step")));
    }

    fn add_evidence(&mut self, evidence: &Evidence, had_time: bool, player: &Player<'_>) {
        self.add_findings(evidence, player.settings.guarantee);
        self.add_lags(evidence);
        let is_retrying = evidence.unwritten().any(|finding| finding.severity == Severity::Note);
        let has_lag = evidence.lags.all.iter().any(|lag| !matches!(lag.kind, LagKind::Ambiguous { .. }));
        self.has_work_left = had_time && (has_lag || is_retrying);
        if let Some(outage) = evidence.outage.as_ref().filter(|_| self.has_work_left) {
            self.gaps.push(format!(
                "the application has not caught up, but {outage}; end the scenario with a recovery"
            ));
            self.has_work_left = false;
        }
        for group in &evidence.share_groups {
            self.gaps.push(format!("klamm cannot check the progress of the share group {group}"));
        }
        if !evidence.has_produced && !evidence.has_consumed && evidence.share_groups.is_empty() {
            self.gaps.push(
                "the application wrote no record, and read none of the scenario's topics; see --rename-topic"
                    .to_owned(),
            );
        }
        if !evidence.lags.readers.is_empty() {
            let predicate = if player.settings.no_commits { "fetched every record" } else { "caught up" };
            self.checks.push(format!("{} {predicate}", List(&Vec::from_iter(&evidence.lags.readers))));
        }
    }

    /// Names the scenario's record that the application was handling when it exited, if it did so
    /// shortly after that, or without ever having finished one.
    fn add_record_at_exit(&mut self, evidence: &Evidence, player: &Player<'_>, end: &CommandEnd) {
        if end.shutdown_time.is_some() || end.is_interrupted() || end.exit.code() == 0 {
            return;
        }
        let has_worked = evidence.consumption.iter().any(|read| read.committed > 0)
            || evidence.production.iter().any(|written| written.records > 0);
        let (written, supplied) = (player.scenario.written_topics(), &player.settings.scenario_records);
        let mut candidates: Vec<(&Consumption, &PendingRecord)> = Vec::new();
        for read in &evidence.consumption {
            let topic = &*read.partition.topic;
            if written.contains(&topic) && supplied.iter().all(|option| option.topic != topic) {
                candidates.extend(read.pending.iter().map(|record| (read, record)));
            }
        }
        candidates.retain(|(_, record)| record.age <= EXIT_DELAY || !has_worked);
        // Of the partitions with uncommitted records, the one that has waited longest.
        let worst =
            candidates.into_iter().max_by_key(|(read, record)| (read.committed < read.received, record.age));
        let Some((Consumption { partition, .. }, PendingRecord { offset, excerpt, .. })) = worst else {
            return;
        };
        self.details.push(format!(
            "{} exited after it had received the scenario's record at offset {offset} of {partition} ({excerpt}); \
             if it needs records in its own format, pass {RECORDS_OPTION} {}=FILE",
            end.name, partition.topic
        ));
    }

    fn add_findings(&mut self, evidence: &Evidence, guarantee: Guarantee) {
        for finding in evidence.expected_findings.iter().take(MAX_LISTED) {
            self.details.push(format!("as the scenario expects, {}", finding.message));
        }
        let is_relevant =
            |finding: &&Finding| finding.severity > Severity::Note || finding.failed_send().is_some();
        self.details
            .extend(evidence.findings.iter().filter(is_relevant).take(MAX_LISTED).map(ToString::to_string));
        if let Some(finding) =
            evidence.ambiguous_findings.iter().find(|it| would_fail(it, guarantee).is_some())
        {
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
        if lags.iter().all(|lag| matches!(lag.kind, LagKind::Ambiguous { .. })) {
            return;
        }
        if !evidence.silence.is_zero() {
            let seconds = evidence.silence.as_secs();
            self.details.push(format!(
                "the application made no progress for {seconds} s; --catch-up-timeout sets the limit"
            ));
        }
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
