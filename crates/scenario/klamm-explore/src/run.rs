//! One run of a test: what the runner has returned, and what the clusters have left in the run's
//! directory.

use std::fs::{self, File};
use std::io::{self, BufReader};
use std::path::{Path, PathBuf};
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use klamm_diagnosis::{Analysis, Cause, Finding, Severity};
use klamm_server::plan::{Api, Journal, Name, Plan, Step, run_dir};
use klamm_sorted::{DynSort as _, SortedSet};

use crate::class::Class;
use crate::evidence::Evidence;
use crate::executor::Setup;
use crate::explanation::{self, Suggestion};
use crate::ignored_clients::IgnoredClients;
use crate::options::Options;
use crate::output::{LAST_PER_KEY, Symptoms};
use crate::runner::{Error, TestResult};
use crate::service::ScenarioState;
use crate::side_effect::{SideEffect, SideEffectKind};
use crate::text::count;
use crate::traffic;
use crate::verdict::{self, Declarations};

/// One execution of a test.
#[derive(Debug, Clone, Default)]
pub struct Run {
    /// How the run ended, as a clause such as "the test failed: MESSAGE".
    pub ending: String,
    pub result: TestResult,
    /// The duration on the user's clock. That of the result may be virtual.
    pub real_duration: Duration,
    pub journal: Journal,
    /// The reason that findings may be missing.
    pub incomplete: Option<String>,
    /// For a run that did not pass, the recording of the cluster that explains it best.
    pub recording: Option<PathBuf>,
    /// Whether the test started that cluster.
    pub has_own_cluster: bool,
    /// The findings, except those about ignored clients. Those that break a guarantee come first.
    pub(crate) findings: Vec<Finding>,
    /// Those of `findings` that the run without faults does not have.
    pub(crate) new_findings: Vec<Finding>,
    /// The possible causes of a failure that the run without faults does not have, with the most
    /// likely first. They explain a verdict, and never decide it.
    pub(crate) diagnoses: Vec<Finding>,
    /// A clause that states why a fault could not be carried out. The run then has no evidence.
    pub(crate) inapplicable: Option<String>,
    /// Whether fewer tests ran than without faults.
    pub(crate) has_skipped: bool,
    pub(crate) evidence: Evidence,
    /// The class that this run has on its own, or `None` if it passed.
    pub(crate) class: Option<Class>,
    /// The options for the comparison of outputs that would apply to this run.
    pub(crate) suggestions: Vec<Suggestion>,
    pub(crate) side_effects: Vec<SideEffect>,
    pub(crate) symptoms: Symptoms,
    /// The end in milliseconds since the Unix epoch.
    pub(crate) ended_ms: u64,
}

impl Run {
    /// Reads the journals and the recordings in a run's directory.
    pub(crate) fn read(dir: &Path, result: TestResult, options: &Options) -> Result<Self, Error> {
        let ended_ms = result.ended_ms.unwrap_or_else(now_ms);
        if let Ok(reason) = fs::read_to_string(dir.join(run_dir::INAPPLICABLE)) {
            let result = TestResult { duration: result.duration, ..TestResult::default() };
            return Ok(Self { result, ended_ms, inapplicable: Some(reason), ..Self::default() });
        }
        let journals = read_journals(dir)?;
        let journal = Journal::merge(&journals);
        if let Some(reason) = &journal.death {
            return Err(Error::new(format!("a cluster stopped, so the run has no result: {reason}")));
        }
        let mut run = Self { result, journal, ended_ms, ..Self::default() };
        let (mut first_affected, mut first_with_warnings) = (None, None);
        for (cluster, journal) in journals.iter().enumerate() {
            let has_traffic = !journal.sightings.is_empty()
                || journal.fired.iter().any(|step| step.point.api == Api::Metadata);
            if has_traffic && journal.fired.len() == run.journal.fired.len() {
                run.add_findings(&dir.join(run_dir::recording(cluster)), options)?;
                first_affected.get_or_insert(cluster);
                if run.warnings().next().is_some() {
                    first_with_warnings.get_or_insert(cluster);
                }
            }
        }
        run.findings.dyn_sort_by_key(|finding| (finding.breaks.is_none(), finding.breaks));
        let cluster = first_with_warnings.or(first_affected).unwrap_or(0);
        run.recording = Some(dir.join(run_dir::recording(cluster)));
        run.has_own_cluster = cluster >= run.result.hosted_clusters;
        Ok(run)
    }

    fn add_findings(&mut self, recording: &Path, options: &Options) -> Result<(), Error> {
        let analysis = match analyze(recording) {
            Ok(analysis) => analysis,
            Err(error) if options.guarantee.is_some() => {
                return Err(Error::new(format!(
                    "the guarantee cannot be checked, because a cluster's recording cannot be read: {error}; \
                     the test must not record its clusters itself, unless you use {}",
                    options.style.with_value("--guarantee", "none")
                )));
            }
            Err(error) => {
                self.incomplete = Some(format!("a cluster's recording cannot be read: {error}"));
                return Ok(());
            }
        };
        self.incomplete = self.incomplete.take().or(analysis.incomplete);
        let ignored = IgnoredClients::new(&options.selection.ignored_clients, &self.journal.sightings);
        let scenario = self.result.service.as_ref().and_then(|state| state.scenario.as_ref());
        let is_included = |finding: &Finding| {
            !ignored.is_subject_of(finding)
                && !scenario.is_some_and(|scenario| is_by_scenario(finding, scenario))
        };
        self.findings.extend(analysis.findings.into_iter().filter(is_included));
        self.diagnoses.extend(analysis.diagnoses.into_iter().filter(|it| is_included(it) && !it.is_weak()));
        Ok(())
    }

    /// Returns a gap if the run has passed although its recording does not show the whole run.
    pub(crate) fn unchecked_guarantee(&self, options: &Options) -> Option<String> {
        let is_relevant = options.guarantee.is_some() && self.class.is_none();
        let reason = self.incomplete.as_ref().filter(|_| is_relevant)?;
        Some(format!(
            "The guarantee was not checked for a whole run, because {reason}. To go by the test's result alone, pass {}.",
            options.style.with_value("--guarantee", "none")
        ))
    }

    /// Compares the run with the test's run without faults, if there is one yet, and sets the
    /// evidence, the class and the ending.
    pub(crate) fn assess(&mut self, plan: &Plan, setup: Setup<'_>, options: &Options) {
        if self.inapplicable.is_some() {
            return;
        }
        let test = setup.test;
        let usual = test.map_or(&[][..], |test| &test.reference.findings);
        let is_new = |finding: &&Finding| is_new(finding, &self.findings, usual);
        self.new_findings = self.findings.iter().filter(is_new).cloned().collect();
        let usual_diagnoses = test.map_or(&[][..], |test| &test.reference.diagnoses);
        self.diagnoses.retain(|diagnosis| {
            let is_alike =
                |other: &Finding| other.kind == diagnosis.kind && other.severity == diagnosis.severity;
            self.new_findings.iter().any(is_alike) || !usual_diagnoses.iter().any(is_alike)
        });
        self.has_skipped = test.is_some_and(|test| self.executed_tests() < test.reference.executed_tests());
        self.evidence = Evidence::of(self, self.has_fired(plan), test);

        let expectation = test.and_then(|test| test.expectation.as_ref());
        let assessment = expectation.zip(self.result.service.as_ref());
        let mut assessment = assessment.map(|(expectation, state)| expectation.assess(state));
        if let Some(assessment) = &mut assessment {
            assessment.excuse_details(&|effect| traffic::is_usual_effect(effect, plan, setup));
        }
        self.evidence.service = assessment.as_ref().map(|assessment| assessment.evidence.clone());
        self.class = verdict::decide_alone(&self.evidence, &Declarations::of(options)).class;

        let symptom = assessment.as_ref().and_then(|assessment| assessment.describe(self.class?));
        self.side_effects = self.result.service_failures.iter().map(SideEffect::of_exit).collect();
        if let Some(assessment) = assessment {
            self.side_effects.extend(assessment.side_effects());
            self.symptoms = assessment.symptoms();
            self.suggestions = assessment.suggestions();
        }
        // The missing records were not merged with later ones, so this option would hide a loss.
        if self.evidence.has_unwritten_record || self.evidence.has_lost_record {
            self.suggestions.retain(|suggestion| suggestion.arguments[0] != LAST_PER_KEY);
        }
        if self.class == Some(Class::Lost) && self.evidence.has_unnoticed_drop() {
            let condition = "the application may drop a record whose send has failed".to_owned();
            self.suggestions.push(Suggestion::new(condition, "--guarantee", "none"));
        }
        self.ending = symptom.unwrap_or_else(|| explanation::ending(self, options));
    }

    /// Returns whether the run has its class because of dead letters.
    pub(crate) fn ends_with_dead_letters(&self) -> bool {
        self.class == Some(Class::Duplicate)
            && self.side_effects.iter().any(|effect| effect.kind == SideEffectKind::DeadLetters)
    }

    /// Returns the result of the steps, if the run has played a scenario.
    pub fn scenario(&self) -> Option<&ScenarioState> {
        self.result.service.as_ref()?.scenario.as_ref()
    }

    /// Returns whether all faults of the plan fired.
    pub fn has_fired(&self, plan: &Plan) -> bool {
        self.journal.fired.len() == plan.0.len()
    }

    /// Returns the findings above a note that do not only restate a fault.
    pub fn warnings(&self) -> impl Iterator<Item = &Finding> {
        self.findings.iter().filter(|finding| is_warning(finding))
    }

    /// Returns the warnings that the run without faults does not have.
    pub(crate) fn new_warnings(&self) -> impl Iterator<Item = &Finding> {
        self.new_findings.iter().filter(|finding| is_warning(finding))
    }

    /// Returns a clause that states why the next step of a plan did not fire.
    pub fn unfired_reason(&self, plan: &Plan) -> String {
        if let Some(reason) = self.inapplicable.as_ref().or_else(|| self.scenario()?.unfinished.as_ref()) {
            return reason.clone();
        }
        if let Some(reason) = &self.journal.rejection {
            return format!("it was rejected: {reason}");
        }
        let Some(Step { point, .. }) = plan.0.get(self.journal.fired.len()) else { return String::new() };
        let is_same_name = |seen: &Name, wanted: &Name| {
            seen.text == wanted.text || (seen.order.is_some() && seen.order == wanted.order)
        };
        let mut requests = SortedSet::new();
        for seen in self.journal.since_fault().iter().filter(|seen| seen.point.api == point.api) {
            if is_same_name(&seen.point.client, &point.client)
                && is_same_name(&seen.point.topic, &point.topic)
            {
                requests.insert(seen.request);
            }
        }
        match requests.len() {
            0 => "no request matched".to_owned(),
            matches => format!(
                "the client sent {}, but none at this position",
                count(matches, &format!("matching {:?} request", point.api))
            ),
        }
    }

    /// Returns the number of tests that the runner has reported and that were not skipped.
    pub(crate) fn executed_tests(&self) -> usize {
        self.result.tests.iter().filter(|test| !test.is_skipped).count()
    }

    /// Returns the time at which the test failed, or else ended. Its teardown is no wait for Kafka.
    pub(crate) fn decided_ms(&self) -> u64 {
        let failed = self.result.tests.iter().filter(|test| test.failure.is_some());
        let first_failure = failed.map(|test| test.failed_ms.unwrap_or(test.ended_ms)).min();
        first_failure.map_or(self.ended_ms, |failed_ms| failed_ms.min(self.ended_ms))
    }

    /// Deletes the files and the output of a run that needs no report.
    pub(crate) fn discard_files(&mut self) {
        if let Some(dir) = self.recording.take().as_deref().and_then(Path::parent) {
            // Otherwise the workspace deletes it.
            let _ = fs::remove_dir_all(dir);
        }
        if self.result.service_failures.is_empty() {
            self.result.output = String::new();
        }
    }

    /// Returns an error that shows this run's output.
    pub(crate) fn error(&self, message: String) -> Error {
        Error { message, output: self.result.output.clone() }
    }
}

/// Returns whether a finding is about a scenario's own client, or about input that the cluster had
/// deleted before the service could fetch it.
fn is_by_scenario(finding: &Finding, scenario: &ScenarioState) -> bool {
    let is_own = finding.client.as_ref().is_some_and(|client| scenario.own_clients.contains(client));
    (is_own && finding.group.is_none()) || matches!(finding.cause_detail, Some(Cause::PositionDeleted { .. }))
}

fn is_warning(finding: &Finding) -> bool {
    finding.severity > Severity::Note && !finding.restates_fault()
}

/// Returns whether a finding, which is one of `all`, goes beyond the `usual` ones: its kind affects
/// more records, or a fault explains it and none of those.
fn is_new(finding: &Finding, all: &[Finding], usual: &[Finding]) -> bool {
    let is_alike = |other: &&Finding| other.kind == finding.kind && other.severity == finding.severity;
    let records =
        |findings: &[Finding]| findings.iter().filter(is_alike).map(|alike| alike.count).sum::<u64>();
    let has_usual_fault = usual.iter().filter(is_alike).any(|alike| alike.fault.is_some());
    records(all) > records(usual) || (finding.fault.is_some() && !has_usual_fault)
}

fn read_journals(dir: &Path) -> Result<Vec<Journal>, Error> {
    let mut journals = Vec::new();
    loop {
        match fs::read_to_string(dir.join(run_dir::journal(journals.len()))) {
            Ok(text) => journals.push(text.parse().map_err(|error| Error::new(format!("{error}")))?),
            Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(journals),
            Err(error) => return Err(Error::new(format!("cannot read a cluster's journal: {error}"))),
        }
    }
}

fn analyze(recording: &Path) -> Result<Analysis, Box<dyn std::error::Error>> {
    Ok(klamm_diagnosis::analyze(BufReader::new(File::open(recording)?))?)
}

fn now_ms() -> u64 {
    let now = SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default();
    u64::try_from(now.as_millis()).unwrap_or(u64::MAX)
}
