//! What an exploration has tried, and the gaps that keep it from passing.

use std::collections::{BTreeMap, BTreeSet};

use klamm_points::{Api, Plan};

use crate::discovery::{Test, Unexplored};
use crate::text::count;
use crate::trial::Verdict;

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
}

/// A client id, and whether it produces, consumes or uses the Schema Registry.
type Role<'a> = (&'a str, &'static str);

fn role(plan: &Plan) -> Option<Role<'_>> {
    let point = &plan.0.first().filter(|step| !step.action.inserts() && step.point.api != Api::Start)?.point;
    let role = match point.api {
        Api::Produce | Api::EndTxn | Api::TxnOffsetCommit => "producer",
        Api::Fetch | Api::JoinGroup | Api::OffsetCommit => "consumer",
        Api::Metadata => "client",
        _ => "Schema Registry client",
    };
    Some((if point.client.text.is_empty() { "without an id" } else { &point.client.text }, role))
}

/// Returns a gap if more than a quarter of the runs, and more than one, failed before their fault.
fn early_failures(tests: &[Test]) -> Option<String> {
    let trials = || tests.iter().flat_map(|test| &test.trials);
    let early = trials().filter(|trial| trial.verdict == Verdict::Flaky && !trial.run.has_fired(&trial.plan));
    let (early, all) = (early.count(), trials().count());
    (early > 1 && early * 4 > all).then(|| {
        format!(
            "{early} of {all} runs failed before their fault fired; fix the flaky test, or pass --jobs 1 if \
             runs share a port or a database."
        )
    })
}

impl Coverage {
    /// `cancellation` is a clause that states why plans were skipped.
    pub(crate) fn new(tests: &[Test], unexplored: &[Unexplored], cancellation: &str) -> Self {
        let mut coverage = Self { tests: unexplored.len(), ..Self::default() };
        let (mut tried, mut skipped) = (BTreeSet::new(), BTreeSet::new());
        for test in tests {
            let place = test.name().map(|name| format!(" in {name}")).unwrap_or_default();
            let fired = test.trials.iter().filter(|trial| trial.run.has_fired(&trial.plan)).count();
            coverage.planned += test.trials.len() + test.skipped.len();
            coverage.fired += fired;
            coverage.tests += test.members.len().max(1);
            coverage.reached += if fired > 0 { test.members.len().max(1) } else { 0 };
            let mut has_fired = BTreeMap::new();
            for trial in test.trials.iter().filter(|trial| !trial.is_own) {
                if let Some(role) = role(&trial.planned) {
                    *has_fired.entry(role).or_default() |= !trial.run.journal.fired.is_empty();
                }
            }
            for ((client, role), _) in has_fired.iter().filter(|(_, has_fired): &(_, &bool)| !**has_fired) {
                coverage.gaps.push(format!("None of the faults of the {role} {client} fired{place}."));
            }
            tried.extend(has_fired.into_keys());
            let is_application = |plan: &&Plan| {
                let mut sightings = test.reference.journal.points();
                sightings
                    .any(|sighting| sighting.point == plan.0[0].point && !test.own_clients.sent(sighting))
            };
            skipped.extend(test.skipped.iter().filter(is_application).filter_map(role));
            if let Some(control) = &test.failed_control {
                let ending = &control.ending;
                coverage.gaps.push(format!(
                    "The test passed without faults at first{place}, but later {ending}; fix the flaky test."
                ));
            }
            if test.trials.iter().any(|trial| trial.verdict == Verdict::Unconfirmed && !trial.is_own) {
                coverage.gaps.push(format!("A failure{place} is not confirmed, because {cancellation}."));
            }
        }
        for (client, role) in skipped.difference(&tried) {
            coverage.gaps.push(format!("The {role} {client} got no fault, because {cancellation}."));
        }
        let (cancelled, broken): (Vec<_>, Vec<_>) = unexplored.iter().partition(|test| test.was_cancelled);
        coverage.gaps.extend(
            broken.iter().map(|test| format!("{} was not explored, because {}.", test.id, test.reason)),
        );
        if !cancelled.is_empty() {
            coverage
                .gaps
                .push(format!("{} got no fault, because {cancellation}.", count(cancelled.len(), "test")));
        }
        coverage.gaps.extend(early_failures(tests));
        if coverage.fired == 0 && coverage.planned > 0 {
            coverage.gaps.insert(0, "No fault was tested.".to_owned());
        }
        coverage
    }
}
