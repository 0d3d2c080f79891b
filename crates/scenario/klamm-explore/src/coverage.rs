//! What an exploration has tried, and the gaps that keep it from passing.

use klamm_server::plan::{Action, Api, Plan, Traffic};
use klamm_sorted::SortedSet;

use crate::class::Class;
use crate::discovery::{Test, Unexplored};
use crate::explanation;
use crate::ignored_clients::Role;
use crate::options::{OptionStyle, Options};
use crate::run::Run;
use crate::text::count;
use crate::trial::Trial;
use crate::verdict::{Declarations, Verdict, decide_alone};

/// What an exploration has tried.
#[derive(Debug, Default)]
pub struct Coverage {
    /// The number of plans that were chosen, without those that another test has covered.
    pub planned: usize,
    /// The number of plans whose faults all fired.
    pub fired: usize,
    /// The number of tests with Kafka traffic.
    pub tests: usize,
    /// The number of those in which a fault fired.
    pub reached: usize,
    /// The reasons that the exploration cannot pass, as sentences.
    pub gaps: Vec<String>,
    /// Whether the budget or the user has left out faults, or all of a service's output.
    pub is_partial: bool,
    /// The kinds of faults of which the budget or an interrupt has cancelled every run.
    pub never_ran: Vec<String>,
}

/// A client that a plan's first fault is meant for.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct Target<'a> {
    /// A noun such as "producer".
    kind: &'static str,
    id: &'a str,
}

impl<'a> Target<'a> {
    fn of(plan: &'a Plan) -> Option<Self> {
        let step = plan.0.first().filter(|step| !step.action.inserts())?;
        let kind = match step.point.api {
            Api::Start => return None,
            Api::Metadata => "client",
            Api::TxnOffsetCommit => Role::Producer.name(),
            api => Role::of_request(api).map_or("Schema Registry client", Role::name),
        };
        let id = &step.point.client.text;
        Some(Self { kind, id: if id.is_empty() { "without an id" } else { id } })
    }
}

impl Coverage {
    /// `cancellation` is a clause that states why plans were skipped.
    pub(crate) fn new(
        options: &Options,
        tests: &[Test],
        unexplored: &[Unexplored],
        cancellation: &str,
    ) -> Self {
        let mut coverage =
            Self { tests: unexplored.len(), never_ran: kinds_that_never_ran(tests), ..Self::default() };
        for test in tests {
            coverage.count(test);
        }
        if coverage.fired == 0 && coverage.planned > 0 {
            coverage.gaps.push("No fault was tested.".to_owned());
        }
        for test in tests {
            coverage
                .gaps
                .extend(test.expectation.iter().flat_map(|expectation| expectation.output.gaps.clone()));
            coverage.gaps.extend(clients_whose_faults_never_fired(test));
            coverage.gaps.extend(violation_without_faults(options, &test.reference, &test.place()));
            coverage.gaps.extend(failed_control(test));
            coverage.gaps.extend(failed_injection(test));
            coverage.gaps.extend(test.scenarios.gaps.iter().cloned());
        }
        let mut runs = tests.iter().flat_map(|test| &test.trials).map(|trial| &trial.run);
        coverage.gaps.extend(runs.find_map(|run| run.unchecked_guarantee(options)));
        coverage.gaps.extend(clients_without_a_turn(tests, cancellation));
        coverage.gaps.extend(unexplored_tests(unexplored, cancellation));
        coverage.gaps.extend(early_failures(options, tests));
        coverage
    }

    fn count(&mut self, test: &Test) {
        self.planned += test.trials.len() + test.skipped.len() + test.untried.len();
        let has_fired = |trial: &&Trial| trial.fired_runs > 0 && trial.verdict != Verdict::NeverFired;
        self.fired += test.trials.iter().filter(has_fired).count();
        self.is_partial |= test.is_cut_short();
        match &test.expectation {
            Some(expectation) => self.is_partial |= expectation.output.is_empty(),
            None => {
                let members = test.members.len().max(1);
                self.tests += members;
                self.reached += if test.is_reached() { members } else { 0 };
            }
        }
    }
}

fn kinds_that_never_ran(tests: &[Test]) -> Vec<String> {
    let kind_of = |plan: &Plan| {
        let fault = plan.0.last()?.action;
        Some(
            plan.traffic()
                .map_or_else(|| fault.to_string(), |traffic| format!("{fault} under {}", traffic.describe())),
        )
    };
    let all_under = |traffic: &Traffic| format!("all faults under {}", traffic.describe());
    let (mut skipped, mut ran) = (SortedSet::new(), SortedSet::new());
    for test in tests {
        skipped.extend(test.skipped.iter().filter_map(kind_of));
        skipped.extend(test.skipped_traffic.iter().map(all_under));
        for trial in &test.trials {
            ran.extend(kind_of(&trial.planned));
            ran.extend(trial.planned.traffic().map(all_under));
        }
    }
    skipped.difference(&ran).cloned().collect()
}

fn clients_whose_faults_never_fired(test: &Test) -> Vec<String> {
    let (mut tried, mut hit) = (SortedSet::new(), SortedSet::new());
    for trial in test.trials.iter().filter(|trial| !trial.is_own) {
        tried.extend(Target::of(&trial.planned));
        if !trial.run.journal.fired.is_empty() {
            hit.extend(Target::of(&trial.planned));
        }
    }
    let missed = tried.difference(&hit);
    missed
        .map(|Target { kind, id }| format!("None of the faults of the {kind} {id} fired{}.", test.place()))
        .collect()
}

/// Returns a gap if a run without faults lost a record or broke the guarantee. `place` is the
/// result of [`Test::place`].
pub(crate) fn violation_without_faults(options: &Options, run: &Run, place: &str) -> Option<String> {
    let conclusion = decide_alone(&run.evidence, &Declarations::of(options));
    let class = conclusion.class.filter(|_| conclusion.verdict.is_failed())?;
    let mut violations =
        run.warnings().filter(|finding| finding.breaks.is_some() && explanation::shows(finding, class));
    // A test that injects a fault itself expects the loss that follows.
    let finding = violations.find(|finding| finding.fault.is_none() || class != Class::Lost)?;
    Some(format!(
        "Even without faults{place}, {}. If that is intended, {}, or exclude the client with {}.",
        finding.message,
        options.style.allow(class),
        options.style.name("--ignore-client")
    ))
}

/// Returns a gap if the user's own fault could not be applied, which only the user can fix.
fn failed_injection(test: &Test) -> Option<String> {
    let is_custom = |plan: &Plan| plan.0.last().is_some_and(|step| step.action.base() == Action::Custom);
    let untried = test.untried.iter().find(|untried| is_custom(&untried.plan))?;
    Some(format!("The custom fault was not tried{}, because {}.", test.place(), untried.reason))
}

fn failed_control(test: &Test) -> Option<String> {
    let (place, ending) = (test.place(), &test.failed_control.as_ref()?.ending);
    Some(format!("The test passed without faults at first{place}, but later {ending}; fix the flaky test."))
}

/// Returns a gap for each of the application's clients whose faults were all cancelled.
fn clients_without_a_turn(tests: &[Test], cancellation: &str) -> Vec<String> {
    let (mut tried, mut skipped) = (SortedSet::new(), SortedSet::new());
    for test in tests {
        for trial in test.trials.iter().filter(|trial| !trial.is_own) {
            tried.extend(Target::of(&trial.planned));
        }
        for plan in &test.skipped {
            let mut sightings = test.reference.journal.points();
            if sightings.any(|sighting| sighting.point == plan.0[0].point && !test.own_clients.sent(sighting))
            {
                skipped.extend(Target::of(plan));
            }
        }
    }
    let missed = skipped.difference(&tried);
    missed
        .map(|Target { kind, id }| {
            format!("The {kind} {id} got no fault that ran to its end, because {cancellation}.")
        })
        .collect()
}

fn unexplored_tests(unexplored: &[Unexplored], cancellation: &str) -> Vec<String> {
    let mut gaps = Vec::new();
    for test in unexplored.iter().filter(|test| !test.was_cancelled) {
        gaps.push(format!("{} was not explored, because {}.", test.id, test.reason));
    }
    let cancelled = unexplored.len() - gaps.len();
    if cancelled > 0 {
        gaps.push(format!("{} got no fault, because {cancellation}.", count(cancelled, "test")));
    }
    gaps
}

/// Returns a gap if more than a quarter of the runs, and more than one, failed before their fault.
fn early_failures(options: &Options, tests: &[Test]) -> Option<String> {
    let trials: Vec<_> = tests.iter().flat_map(|test| &test.trials).collect();
    let early = trials.iter().filter(|trial| trial.class.is_some() && trial.fired_runs == 0).count();
    (early > 1 && early * 4 > trials.len()).then(|| {
        let alternative = match options.style {
            OptionStyle::Flags => ", or pass --jobs 1 if runs share a port or a database",
            OptionStyle::Methods => "",
        };
        format!(
            "{early} of {} runs failed before their fault fired; fix the flaky test{alternative}.",
            trials.len()
        )
    })
}
