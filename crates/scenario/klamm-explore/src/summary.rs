//! The verdicts of an exploration, with its failures grouped by their cause.

use std::path::PathBuf;
use std::time::Duration;

use klamm_diagnosis::{Finding, FindingKind, Guarantee};
use klamm_server::plan::Plan;
use klamm_sorted::{DynSort as _, SortedMap, SortedSet};

use crate::class::{Allowance, Class};
use crate::coverage::{self, Coverage};
use crate::discovery::{Test, Unexplored};
use crate::explanation::{self, Sentence, Suggestion};
use crate::options::{OptionStyle, Options};
use crate::root_cause::{COMMIT_IN_TRANSACTION, RootCause};
use crate::search::Results;
use crate::side_effect::{self, SideEffectGroup, SideEffectKind};
use crate::trial::Trial;
use crate::verdict::Verdict;
use crate::{baseline, notes, own_clients};

/// The language of a test, which determines how it replays a fault.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Language {
    Go,
    Java,
    JavaScript,
    Python,
    Rust,
}

impl Language {
    /// Returns the statement that injects a plan's faults into a test's own cluster.
    fn snippet(self, token: &Plan) -> String {
        match self {
            Self::Go => format!("cluster.ReplayFault(\"{token}\")"),
            Self::Java => format!("klamm.replayFault(\"{token}\");"),
            Self::JavaScript => format!("await cluster.replayFault(\"{token}\");"),
            Self::Python => format!("klamm.replay_fault(\"{token}\")"),
            Self::Rust => format!("cluster.replay_fault(\"{token}\")?;"),
        }
    }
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
    pub verdict: Verdict,
    pub class: Class,
    /// The reason that the failure is accepted, if it is.
    pub acceptance: Option<String>,
    /// Sentences that lead from the faults to the ending.
    pub explanation: Vec<Sentence>,
    /// The options that would change the verdict.
    pub suggestions: Vec<Suggestion>,
    /// The lines that accept these trials in a baseline file, without their reasons.
    pub baseline_entries: SortedSet<String>,
    /// The entries of the baseline file that have these trials with another class.
    pub replaced_entries: SortedSet<String>,
    /// The statement that injects the faults into the test's own cluster.
    pub snippet: Option<String>,
    /// The command that replays the faults. The caller sets it.
    pub command: Option<String>,
    /// The caller writes them.
    pub files: Files,
    pub(crate) style: OptionStyle,
    /// Whether the user has declared that no record may be duplicated.
    pub(crate) needs_exactly_once: bool,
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
    /// The failures by exit code, and then by class.
    pub failures: Vec<Failure<'a>>,
    pub warnings: Vec<Warning<'a>>,
    pub side_effects: Vec<SideEffectGroup<'a>>,
    /// Whether the user has declared the test's clients, so that every fault hits the application.
    pub(crate) knows_own_clients: bool,
    /// The entries of the baseline file that no failure needs.
    pub stale: Vec<String>,
    /// What was not tried, with the option that tries it.
    pub not_tried: Vec<String>,
    /// What was compared and inferred.
    pub notes: Vec<String>,
    pub duration: Duration,
    /// The sum of the durations of the runs, if they were in virtual time.
    pub virtual_duration: Option<Duration>,
}

/// What failures with probably the same cause have in common.
#[derive(PartialEq, Eq)]
struct Cause<'a> {
    verdict: Verdict,
    acceptance: Option<String>,
    class: Class,
    has_dead_letters: bool,
    /// The test, if each has a verdict of its own.
    test: Option<&'a str>,
    finding: Option<FindingKind>,
    fix: Option<&'a str>,
    /// The clients that the faults hit and, if nothing else explains the failure, the faults.
    places: Vec<String>,
}

impl<'a> Summary<'a> {
    /// Summarizes all tests.
    pub fn new(options: &Options, results: &'a Results, language: Option<Language>) -> Self {
        let mut summary = Self::of(options, results, &results.tests, &results.unexplored, language);
        summary.stale = stale_entries(options, results);
        summary.not_tried.extend(notes::outside_tests(results));
        if let Some(run) = results.first_run.as_ref().filter(|_| summary.coverage.gaps.is_empty()) {
            summary.coverage.gaps.extend(coverage::violation_without_faults(options, run, ""));
        }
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
        summary.duration = summary.trials().map(|(_, trial)| trial.run.real_duration).sum();
        if summary.virtual_duration.is_some() {
            summary.virtual_duration =
                Some(summary.trials().map(|(_, trial)| trial.run.result.duration).sum());
        }
        summary
    }

    fn of(
        options: &Options,
        results: &Results,
        tests: &'a [Test],
        unexplored: &[Unexplored],
        language: Option<Language>,
    ) -> Self {
        Self {
            tests,
            coverage: Coverage::new(options, tests, unexplored, results.cancellation),
            failures: failures(options, tests, language),
            warnings: warnings(tests),
            side_effects: side_effect::group(tests),
            knows_own_clients: options.selection.has_service
                || (options.selection.knows_own_clients() && !has_registry_failure(tests)),
            stale: Vec::new(),
            not_tried: notes::not_tried(options, tests, results.cancellation),
            notes: [notes::notes(options, tests), results.notes.clone()].concat(),
            duration: results.duration,
            virtual_duration: results.virtual_duration,
        }
    }

    /// Returns every trial with its test.
    pub fn trials(&self) -> impl Iterator<Item = (&'a Test, &'a Trial)> + use<'a> {
        self.tests.iter().flat_map(|test| test.trials.iter().map(move |trial| (test, trial)))
    }

    /// Returns the number of trials with such a verdict.
    pub fn count(&self, is_wanted: fn(Verdict) -> bool) -> usize {
        self.trials().filter(|(_, trial)| is_wanted(trial.verdict)).count()
    }

    /// Returns the failures with such a verdict.
    pub fn failures_with(&self, is_wanted: fn(Verdict) -> bool) -> impl Iterator<Item = &Failure<'a>> {
        self.failures.iter().filter(move |failure| is_wanted(failure.verdict))
    }

    /// Returns 1 if a fault broke a test, 2 if a failure is undecided or the exploration has a gap,
    /// and otherwise 0.
    pub fn exit_code(&self) -> u8 {
        if self.count(Verdict::is_failed) > 0 {
            1
        } else if self.count(Verdict::is_undecided) > 0 || !self.coverage.gaps.is_empty() {
            2
        } else {
            0
        }
    }
}

fn failures<'a>(options: &Options, tests: &'a [Test], language: Option<Language>) -> Vec<Failure<'a>> {
    let (mut causes, mut failures) = (Vec::new(), Vec::<Failure<'a>>::new());
    for test in tests {
        for trial in &test.trials {
            let Some(failure) = Failure::new(options, test, trial, language) else { continue };
            let cause = failure.cause(options);
            match causes.iter().position(|known| *known == cause) {
                Some(index) => failures[index].merge(failure),
                None => {
                    causes.push(cause);
                    failures.push(failure);
                }
            }
        }
    }
    failures.dyn_sort_by_key(|failure| (failure.verdict, failure.class, failure.has_dead_letters()));
    failures
}

impl<'a> Failure<'a> {
    /// Describes a trial, unless all its runs passed.
    fn new(options: &Options, test: &'a Test, trial: &'a Trial, language: Option<Language>) -> Option<Self> {
        let (class, key) = (trial.class?, baseline::key(test, &trial.plan));
        let other_classes = options.baseline.classes(&key).into_iter().filter(|listed| *listed != class);
        Some(Self {
            trials: vec![(test, trial)],
            verdict: trial.verdict,
            class,
            acceptance: acceptance(options, trial, class, &key),
            explanation: explanation::of_run(&trial.run, trial.class, explanation::qualification(trial)),
            suggestions: suggestions(options, test, trial),
            baseline_entries: SortedSet::from([format!("{class} {key}")]),
            replaced_entries: other_classes.map(|listed| format!("{listed} {key}")).collect(),
            snippet: language
                .filter(|_| trial.run.has_own_cluster)
                .map(|language| language.snippet(&trial.plan)),
            command: None,
            files: Files::default(),
            style: options.style,
            needs_exactly_once: options.guarantee == Some(Guarantee::ExactlyOnce),
        })
    }

    pub(crate) fn has_dead_letters(&self) -> bool {
        self.trials[0].1.run.ends_with_dead_letters()
    }

    fn merge(&mut self, other: Self) {
        self.trials.extend(other.trials);
        self.baseline_entries.extend(other.baseline_entries);
        self.replaced_entries.extend(other.replaced_entries);
        for suggestion in other.suggestions {
            if self.suggestions.iter().all(|known| known.arguments != suggestion.arguments) {
                self.suggestions.push(suggestion);
            }
        }
    }

    /// Faults have one cause if they leave the same kind of finding at the same client, or need the
    /// same fix there. The topic and the test do not matter.
    fn cause(&self, options: &Options) -> Cause<'a> {
        let (test, trial) = self.trials[0];
        let RootCause { evidence, fix, .. } = RootCause::of(&trial.run, self.class);
        let mut places = Vec::new();
        if let Some(finding) = evidence {
            // The messages about one group can name any of its clients.
            let subject = finding.group.as_deref().or(finding.client.as_deref());
            places.extend(subject.map(without_generated_parts));
        } else {
            for step in &trial.plan.0 {
                // A service without a test is one application, whichever of its clients was hit.
                let is_about_service = fix.is_some() && trial.run.result.service.is_some();
                let subject = if is_about_service { &step.point.service } else { &step.point.client.text };
                places.push(without_generated_parts(subject));
                places.extend(fix.is_none().then(|| format!("{}@{:?}", step.action, step.point.api)));
            }
        }
        Cause {
            verdict: self.verdict,
            acceptance: self.acceptance.clone(),
            class: self.class,
            has_dead_letters: self.has_dead_letters(),
            test: if options.each_test { test.name() } else { None },
            finding: evidence.map(|finding| finding.kind),
            fix,
            places,
        }
    }
}

/// Returns the words of a name that have no digit. Each test's instance of a client has the same.
pub(crate) fn without_generated_parts(name: &str) -> String {
    let is_generated = |word: &&str| {
        word.contains(|character: char| character.is_ascii_digit())
            || word.chars().all(|character| character.is_ascii_hexdigit())
    };
    let words = name.split(|character: char| !character.is_alphanumeric());
    Vec::from_iter(words.filter(|word| !is_generated(word))).join("-")
}

/// Returns the reason that a failure with this baseline key has been accepted, if it has.
fn acceptance(options: &Options, trial: &Trial, class: Class, key: &str) -> Option<String> {
    if !trial.verdict.is_accepted() {
        return None;
    }
    Some(if trial.verdict == Verdict::AcceptedShortWait {
        options.style.with_value("--allow", "short-wait")
    } else if let Some(reason) = options.baseline.reason(class, key) {
        reason.to_owned()
    } else if options.allowed.contains(&Allowance::Class(class)) {
        options.style.with_value("--allow", &class.to_string())
    } else if trial.run.ends_with_dead_letters() {
        "A record in a dead letter topic is not lost.".to_owned()
    } else if RootCause::of(&trial.run, class).fix == Some(COMMIT_IN_TRANSACTION) {
        format!(
            "Duplicates despite transactions, which --guarantee exactly-once rejects. To avoid them, {COMMIT_IN_TRANSACTION}."
        )
    } else {
        "Kafka permits duplicates; --guarantee exactly-once rejects them.".to_owned()
    })
}

/// Returns whether a fault of the Schema Registry has failed, whose client may be the test's.
fn has_registry_failure(tests: &[Test]) -> bool {
    let failed = tests.iter().flat_map(|test| &test.trials).filter(|trial| trial.verdict.is_failed());
    failed.flat_map(|trial| &trial.run.journal.fired).any(|step| step.point.api.is_for_registry())
}

fn suggestions(options: &Options, test: &Test, trial: &Trial) -> Vec<Suggestion> {
    if trial.verdict.exit_code() == 0 {
        return Vec::new();
    }
    let mut suggestions = trial.run.suggestions.clone();
    suggestions.extend(own_clients::suggestion(test, &trial.run, &options.selection));
    if trial.verdict == Verdict::ShortWait {
        let condition = "the test cannot wait longer, and this fault may stay unchecked".to_owned();
        suggestions.push(Suggestion::new(condition, "--allow", "short-wait"));
    }
    suggestions
}

fn warnings(tests: &[Test]) -> Vec<Warning<'_>> {
    let mut warnings: SortedMap<(FindingKind, Option<&str>), Warning<'_>> = SortedMap::new();
    for test in tests {
        for finding in test.reference.warnings() {
            warnings.entry(warning_key(test, finding)).or_insert(Warning { finding, plans: Vec::new() });
        }
    }
    let without_faults: SortedSet<_> = warnings.keys().copied().collect();
    for test in tests {
        for trial in test.trials.iter().filter(|trial| trial.verdict == Verdict::Passed && !trial.is_own) {
            for finding in trial.run.warnings().filter(|finding| !is_resent(trial, finding)) {
                let key = warning_key(test, finding);
                let warning = warnings.entry(key).or_insert(Warning { finding, plans: Vec::new() });
                if !without_faults.contains(&key) && warning.plans.last() != Some(&&trial.plan) {
                    warning.plans.push(&trial.plan);
                }
            }
        }
    }
    warnings.into_values().collect()
}

/// Returns whether a finding of a trial that passed has missed a retry with other headers.
fn is_resent(trial: &Trial, finding: &Finding) -> bool {
    let key = (SideEffectKind::ChangedHeaders, finding.topic.as_deref().unwrap_or_default());
    finding.kind == FindingKind::RecordNotRetried
        && trial.side_effects.iter().any(|effect| effect.key() == key)
}

/// Returns a finding's kind and client. A generated client id would make each run's a new one.
fn warning_key<'a>(test: &Test, finding: &'a Finding) -> (FindingKind, Option<&'a str>) {
    let is_known =
        |id: &&str| test.reference.journal.sightings.iter().any(|seen| seen.point.client.text == *id);
    (finding.kind, finding.client.as_deref().filter(is_known))
}

/// Returns the entries whose fault had another result, or was not planned although nothing was left
/// out.
fn stale_entries(options: &Options, results: &Results) -> Vec<String> {
    let is_complete = options.shard.1 == 1
        && results.unexplored.is_empty()
        && !results.tests.iter().any(Test::is_cut_short);
    if !is_complete {
        return Vec::new();
    }
    let mut stale = options.baseline.0.clone();
    for test in &results.tests {
        for untried in &test.untried {
            stale.retain(|entry| entry.key != baseline::key(test, &untried.plan));
        }
        for trial in &test.trials {
            let key = baseline::key(test, &trial.plan);
            let is_inconclusive = matches!(trial.verdict, Verdict::NeverFired | Verdict::Flaky);
            stale.retain(|entry| entry.key != key || !(is_inconclusive || trial.class == Some(entry.class)));
        }
    }
    stale.iter().map(|entry| format!("{} {}", entry.class, entry.key)).collect()
}
