//! The verdict of an exploration, with its failures grouped by their cause.

use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;
use std::time::Duration;

use klamm_findings::{Finding, FindingKind, Guarantee};
use klamm_points::Plan;

use crate::baseline;
use crate::class::{self, Class};
use crate::coverage::Coverage;
use crate::discovery::{Test, Unexplored};
use crate::options::Options;
use crate::search::Results;
use crate::trial::{Blame, Trial, Verdict};
use crate::{notes, text};

/// The language of a test, which determines how it replays a fault.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Language {
    Go,
    Java,
    JavaScript,
    Python,
    Rust,
}

/// Whether a failure fails the exploration.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub enum Status {
    New,
    /// `--allow` or the baseline file accepts it, for this reason.
    Accepted(String),
    /// The test causes it.
    OfTest,
    /// It did not repeat, or was not confirmed.
    Flaky,
}

/// The files of a failed run.
#[derive(Debug, Clone, Default)]
pub struct Files {
    /// The HTML report or, if that could not be written, the recording.
    pub report: Option<PathBuf>,
    pub output: Option<PathBuf>,
    /// The reason that a file is missing.
    pub error: Option<String>,
}

/// Trials that failed for the same cause. The first one is described.
#[derive(Debug)]
pub struct Failure<'a> {
    pub trials: Vec<(&'a Test, &'a Trial)>,
    pub status: Status,
    pub class: Class,
    /// Sentences that lead from the faults to the ending.
    pub explanation: Vec<String>,
    /// The lines that accept these trials in a baseline file, without their reasons.
    pub baseline_entries: BTreeSet<String>,
    /// The statement that injects the faults into the test's own cluster.
    pub snippet: Option<String>,
    /// The command that replays the faults. The caller sets it.
    pub command: Option<String>,
    /// The caller writes them.
    pub files: Files,
}

/// A finding in runs that passed.
#[derive(Debug)]
pub struct Warning<'a> {
    pub finding: &'a Finding,
    /// The faults of those runs. It is empty if the finding also occurs without faults.
    pub plans: Vec<&'a Plan>,
}

/// The results of an exploration, arranged for the reader.
#[derive(Debug)]
pub struct Summary<'a> {
    pub tests: &'a [Test],
    pub coverage: Coverage,
    /// The failures by status, and then by class.
    pub failures: Vec<Failure<'a>>,
    pub warnings: Vec<Warning<'a>>,
    /// The entries of the baseline file that no failure needs.
    pub stale: Vec<String>,
    /// What was inferred, and what limited the exploration.
    pub notes: Vec<String>,
    pub duration: Duration,
}

/// A key that is equal for failures that probably have the same cause.
type Cause = (Status, Class, Option<usize>, Option<FindingKind>, Vec<String>);

impl<'a> Summary<'a> {
    /// Summarizes all tests.
    pub fn new(options: &Options, results: &'a Results, language: Option<Language>) -> Self {
        let mut summary = Self::of(options, results, &results.tests, &results.unexplored, language);
        summary.stale = stale_entries(options, results);
        summary
    }

    /// Summarizes the test with this index, as if it had been explored alone.
    pub fn of_test(
        options: &Options,
        results: &'a Results,
        index: usize,
        language: Option<Language>,
    ) -> Self {
        let mut summary = Self::of(options, results, &results.tests[index..=index], &[], language);
        summary.duration = summary.trials().map(|(_, trial)| trial.run.result.duration).sum();
        summary
    }

    fn of(
        options: &Options,
        results: &Results,
        tests: &'a [Test],
        unexplored: &[Unexplored],
        language: Option<Language>,
    ) -> Self {
        let mut failures: Vec<(Cause, Failure<'a>)> = Vec::new();
        for (index, test) in tests.iter().enumerate() {
            for trial in &test.trials {
                let Some(failure) = Failure::new(options, test, trial, language) else { continue };
                let cause = failure.cause(options.each_test.then_some(index));
                match failures.iter_mut().find(|(known, _)| *known == cause) {
                    Some((_, known)) => {
                        known.trials.push((test, trial));
                        known.baseline_entries.extend(failure.baseline_entries);
                    }
                    None => failures.push((cause, failure)),
                }
            }
        }
        let mut failures: Vec<_> = failures.into_iter().map(|(_, failure)| failure).collect();
        failures.sort_by(|a, b| (&a.status, a.class).cmp(&(&b.status, b.class)));
        let mut coverage = Coverage::new(tests, unexplored, results.cancellation);
        if options.selection.is_service_alone() {
            (coverage.tests, coverage.reached) = (0, 0);
        }
        Self {
            tests,
            coverage,
            failures,
            warnings: warnings(tests),
            stale: Vec::new(),
            notes: [results.notes.clone(), notes::notes(options, tests, results.cancellation)].concat(),
            duration: results.duration,
        }
    }

    /// Returns every trial with its test.
    pub fn trials(&self) -> impl Iterator<Item = (&'a Test, &'a Trial)> + use<'a> {
        self.tests.iter().flat_map(|test| test.trials.iter().map(move |trial| (test, trial)))
    }

    /// Returns the number of trials whose failures have this status.
    pub fn count(&self, status: &Status) -> usize {
        self.failures
            .iter()
            .filter(|failure| failure.status == *status)
            .map(|failure| failure.trials.len())
            .sum()
    }

    /// Returns 1 if a fault broke a test, 2 if the exploration has a gap, and otherwise 0.
    pub fn exit_code(&self) -> u8 {
        match self.count(&Status::New) {
            1.. => 1,
            0 if self.coverage.gaps.is_empty() => 0,
            0 => 2,
        }
    }
}

impl<'a> Failure<'a> {
    /// Describes a trial, unless all its runs passed.
    pub fn new(
        options: &Options,
        test: &'a Test,
        trial: &'a Trial,
        language: Option<Language>,
    ) -> Option<Self> {
        let key = baseline::key(test, trial);
        let (status, class) = match trial.verdict {
            Verdict::Passed | Verdict::NeverFired => return None,
            Verdict::Flaky | Verdict::Unconfirmed => (Status::Flaky, Class::of(&trial.run, &test.reference)),
            Verdict::Failed(diagnosis) => {
                let class = diagnosis.class;
                let status = match options.baseline.find(class, &key) {
                    _ if diagnosis.blame != Blame::Application => Status::OfTest,
                    Some(entry) => Status::Accepted(entry.reason.clone()),
                    None if options.allowed.contains(&class) => Status::Accepted(format!("--allow {class}")),
                    None if is_permitted(options, class) => Status::Accepted(
                        "Kafka permits duplicates; --guarantee exactly-once rejects them.".to_owned(),
                    ),
                    None => Status::New,
                };
                (status, class)
            }
        };
        let token = &trial.plan;
        let snippet = language.filter(|_| trial.run.has_own_cluster).map(|language| match language {
            Language::Go => format!("cluster.ReplayFault(\"{token}\")"),
            Language::Java => format!("klamm.replayFault(\"{token}\");"),
            Language::JavaScript => format!("await cluster.replayFault(\"{token}\");"),
            Language::Python => format!("klamm.replay_fault(\"{token}\")"),
            Language::Rust => format!("cluster.replay_fault(\"{token}\")?;"),
        });
        Some(Self {
            trials: vec![(test, trial)],
            status,
            class,
            explanation: text::explain_trial(test, trial, class),
            baseline_entries: BTreeSet::from([format!("{class} {key}")]),
            snippet,
            command: None,
            files: Files::default(),
        })
    }

    /// Different faults have one cause if they leave the same kind of finding at the same client
    /// and topic.
    fn cause(&self, test_index: Option<usize>) -> Cause {
        let (test, trial) = self.trials[0];
        let mut findings = class::new_findings(&trial.run, &test.reference);
        let kind = findings.find(|finding| self.class.is_shown_by(finding)).map(|finding| finding.kind);
        let mut places = Vec::new();
        for step in &trial.plan.0 {
            places.extend([&step.point.client, &step.point.topic].map(baseline::lasting));
            places.extend(kind.is_none().then(|| format!("{}@{:?}", step.action, step.point.api)));
        }
        (self.status.clone(), self.class, test_index, kind, places)
    }
}

/// Returns whether a class of failures is only listed, although no option accepts it.
pub fn is_permitted(options: &Options, class: Class) -> bool {
    class == Class::Duplicate
        && options.selection.is_service_alone()
        && options.guarantee != Some(Guarantee::ExactlyOnce)
}

fn warnings(tests: &[Test]) -> Vec<Warning<'_>> {
    let mut warnings: BTreeMap<(FindingKind, Option<&str>), Warning<'_>> = BTreeMap::new();
    let without_faults = tests.iter().map(|test| (test, None, &test.reference));
    let passed = tests.iter().flat_map(|test| {
        let trials = test.trials.iter().filter(|trial| trial.verdict == Verdict::Passed && !trial.is_own);
        trials.map(move |trial| (test, Some(&trial.plan), &trial.run))
    });
    for (test, plan, run) in without_faults.chain(passed) {
        for finding in &run.findings {
            // A generated client id would make each run's finding a new one.
            let is_known =
                |id: &&str| test.reference.journal.sightings.iter().any(|seen| seen.point.client.text == *id);
            let key = (finding.kind, finding.client.as_deref().filter(is_known));
            let plans = &mut warnings
                .entry(key)
                .or_insert_with(|| Warning { finding, plans: Vec::from_iter(plan) })
                .plans;
            if !plans.is_empty() && plans.last().copied() != plan {
                plans.extend(plan);
            }
        }
    }
    warnings.into_values().collect()
}

/// Returns the entries whose fault passed, or was not planned although nothing was left out.
fn stale_entries(options: &Options, results: &Results) -> Vec<String> {
    let is_complete = options.shard.1 == 1
        && results.unexplored.is_empty()
        && results.tests.iter().all(|test| test.skipped.is_empty());
    let trials = results
        .tests
        .iter()
        .flat_map(|test| test.trials.iter().map(move |trial| (baseline::key(test, trial), trial)));
    let trials: Vec<_> = trials.collect();
    let stale = options.baseline.0.iter().filter(|entry| {
        let mut tried = trials.iter().filter(|(key, _)| *key == entry.key).map(|(_, trial)| trial.verdict);
        let is_needed = |verdict| match verdict {
            Verdict::Passed => false,
            Verdict::Failed(diagnosis) => diagnosis.class == entry.class,
            _ => true,
        };
        is_complete && !tried.any(is_needed)
    });
    stale.map(|entry| format!("{} {}", entry.class, entry.key)).collect()
}
