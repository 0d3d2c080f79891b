//! Runs seeds in parallel.

use std::fmt::Write as _;
use std::ops::ControlFlow;
use std::sync::{Mutex, PoisonError};

use klamm_sim::{Exemption, Outcome, Plan, PlanParams};
use klamm_sorted::SortedMap;
use serde_json::{Value, json};

use super::Arguments;
use super::failure::{Failure, catch_panic};
use super::summary::{Summary, SummaryPrinter};

/// Totals over the completed seeds.
#[derive(Default)]
pub(super) struct Totals {
    seeds: u64,
    /// The violated invariant of each failed seed, or `panic`.
    failed: SortedMap<u64, &'static str>,
    events: u64,
    simulated: f64,
    committed: i64,
    losses: u64,
    leader_ack_losses: u64,
    hit_event_limit: u64,
    inconclusive: u64,
    /// The number of runs that used each exemption.
    exemptions: SortedMap<Exemption, u64>,
    /// The number of runs in which an exemption switched checks off.
    partly_checked: u64,
}

impl Totals {
    pub(super) fn has_failures(&self) -> bool {
        !self.failed.is_empty()
    }

    fn add_panic(&mut self, seed: u64) {
        self.seeds += 1;
        self.failed.insert(seed, "panic");
    }

    fn add(&mut self, seed: u64, outcome: &Outcome) {
        self.seeds += 1;
        self.failed.extend(outcome.violated_invariant().map(|invariant| (seed, invariant)));
        self.events += outcome.events;
        self.simulated += outcome.simulated.as_secs_f64();
        self.committed += outcome.committed;
        self.losses += outcome.losses.len() as u64;
        self.leader_ack_losses += outcome.lost_with_leader_acks;
        self.hit_event_limit += u64::from(outcome.truncated);
        self.inconclusive += u64::from(outcome.is_vacuous());
        for exemption in &outcome.exemptions {
            *self.exemptions.entry(*exemption).or_default() += 1;
        }
        self.partly_checked +=
            u64::from(outcome.exemptions.iter().any(|exemption| exemption.switches_checks_off()));
    }
}

impl Summary for Totals {
    fn text(&self, seconds: f64) -> String {
        let mut text = format!(
            "{} seed{}, {} failed; {} events and {:.0} simulated seconds in {seconds:.1} s ({:.0} \
             events/s, {:.0}× real time); {} records committed; {} expected losses, {} acks=1 records \
             lost",
            self.seeds,
            if self.seeds == 1 { "" } else { "s" },
            self.failed.len(),
            self.events,
            self.simulated,
            self.events as f64 / seconds,
            self.simulated / seconds,
            self.committed,
            self.losses,
            self.leader_ack_losses
        );
        let _ = write!(text, "; checks switched off in {} runs", self.partly_checked);
        if !self.exemptions.is_empty() {
            let used: Vec<_> =
                self.exemptions.iter().map(|(name, runs)| format!("{name} ({runs})")).collect();
            let _ = write!(text, "; runs with exemptions: {}", used.join(", "));
        }
        if self.hit_event_limit > 0 {
            let _ = write!(text, "; {} runs stopped at the event limit", self.hit_event_limit);
        }
        if self.inconclusive > 0 {
            let _ = write!(text, "; {} runs committed no records and are inconclusive", self.inconclusive);
        }
        if self.has_failures() {
            let seeds: Vec<_> = self.failed.iter().map(|(seed, id)| format!("{seed} ({id})")).collect();
            let _ = write!(text, "; failed seeds: {}", seeds.join(", "));
        }
        text
    }

    fn json(&self, seconds: f64, interrupted: bool) -> Value {
        let exemptions: SortedMap<_, _> =
            self.exemptions.iter().map(|(exemption, runs)| (exemption.info().name, runs)).collect();
        json!({
            "type": "summary", "interrupted": interrupted, "seeds": self.seeds, "violations": self.failed.len(), "events": self.events,
            "simulated_seconds": self.simulated, "seconds": seconds, "committed": self.committed,
            "expected_losses": self.losses, "acks1_losses": self.leader_ack_losses,
            "hit_event_limit": self.hit_event_limit, "inconclusive": self.inconclusive,
            "exemptions": exemptions, "checks_switched_off": self.partly_checked,
        })
    }
}

/// Runs the seeds in parallel, and calls `on_failure` on the worker thread for each failing run.
/// Starts no more seeds once it returns `Break`, and returns that value for the lowest seed.
pub(super) fn run_all<B: Send>(
    arguments: &Arguments,
    options: &PlanParams,
    summary: &SummaryPrinter<Totals>,
    run: fn(&Plan) -> Outcome,
    on_failure: impl Fn(Plan, Failure) -> ControlFlow<B> + Sync,
) -> Option<B> {
    let threads = arguments
        .threads
        .map(usize::from)
        .or_else(|| std::thread::available_parallelism().ok().map(usize::from))
        .unwrap_or(1);
    let total = arguments.shard().seed_count(arguments.seeds.first..=arguments.seeds.last);
    let seeds = Mutex::new(arguments.shard().seeds(arguments.seeds.first..=arguments.seeds.last));
    let breaks = Mutex::new(SortedMap::new());
    let next_seed = || {
        let stopped = !breaks.lock().unwrap_or_else(PoisonError::into_inner).is_empty();
        if stopped { None } else { seeds.lock().unwrap_or_else(PoisonError::into_inner).next() }
    };
    let work = || {
        while let Some(seed) = next_seed() {
            let plan = Plan::from_seed(seed, options);
            let failure = match catch_panic(|| run(&plan)) {
                Ok(outcome) => {
                    summary.update(|totals| {
                        totals.add(seed, &outcome);
                        progress(arguments, totals.seeds, seed, total, &outcome);
                    });
                    (!outcome.violations.is_empty()).then_some(Failure::Violation(outcome))
                }
                Err(message) => {
                    summary.update(|totals| totals.add_panic(seed));
                    Some(Failure::Panic(message))
                }
            };
            if let Some(failure) = failure
                && let ControlFlow::Break(value) = on_failure(plan, failure)
            {
                breaks.lock().unwrap_or_else(PoisonError::into_inner).insert(seed, value);
            }
        }
    };
    std::thread::scope(|scope| {
        for _ in 0..threads {
            scope.spawn(work);
        }
    });
    breaks.into_inner().unwrap_or_else(PoisonError::into_inner).into_values().next()
}

/// Reports a completed seed. `seeds` is the number completed so far.
fn progress(arguments: &Arguments, seeds: u64, seed: u64, total: u64, outcome: &Outcome) {
    if arguments.json {
        let losses: Vec<_> = outcome.losses.iter().map(ToString::to_string).collect();
        println!(
            "{}",
            json!({
                "type": "seed", "seed": seed, "hash": format!("{:016x}", outcome.hash), "events": outcome.events,
                "simulated_seconds": outcome.simulated.as_secs_f64(), "committed": outcome.committed,
                "violation": outcome.violated_invariant(), "expected_losses": losses,
                "exemptions": outcome.exemptions.iter().map(ToString::to_string).collect::<Vec<_>>(),
            })
        );
    } else if seeds.is_multiple_of(50) || outcome.violated_invariant().is_some() {
        let verdict = outcome
            .violated_invariant()
            .map_or_else(|| "ok".to_owned(), |id| format!("FAILED ({id} violated)"));
        eprintln!("{seeds}/{total} seed {seed}: {verdict}");
    }
    if outcome.is_vacuous() {
        eprintln!("warning: seed {seed} committed no records, so the record invariants were not exercised");
    }
}

#[cfg(test)]
mod tests {
    use clap::Parser as _;
    use klamm_sim::{PlanFile, Profile};

    use super::super::{report, report_every_failure};
    use super::*;

    #[derive(clap::Parser)]
    struct CommandLine {
        #[command(flatten)]
        arguments: Arguments,
    }

    #[test]
    fn keep_going_reports_a_panic_and_continues() {
        let directory = tempfile::tempdir().unwrap();
        let file = directory.path().join("case.kdl");
        let given = ["sim", "--seeds", "1..2", "--threads", "1", "--keep-going"];
        let arguments = Arguments { output: Some(file.clone()), ..CommandLine::parse_from(given).arguments };
        let options = PlanParams { profile: Profile::Small, minutes: 1, ..PlanParams::default() };
        let summary = SummaryPrinter::start(Totals::default(), false).unwrap();
        let run = |plan: &Plan| panic!("bug {}", plan.options.seed);
        assert!(report_every_failure(&arguments, &options, &summary, run).unwrap());
        let plan = PlanFile::parse(&std::fs::read_to_string(&file).unwrap()).unwrap().plan;
        assert_eq!(plan.options.seed, 2, "the seed after the first panic ran");
        let message = catch_panic(|| run(&plan)).unwrap_err();
        assert_eq!(report::describe_panic(&plan, &message), "seed 2 (profile small) panicked: bug 2");
    }
}
