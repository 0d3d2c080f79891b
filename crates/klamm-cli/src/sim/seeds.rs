//! Runs seeds in parallel.

use std::fmt::Write as _;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Mutex, PoisonError, mpsc};

use klamm_sim::{Outcome, Plan, PlanParams, run, run_until_recovered};
use serde_json::{Value, json};

use super::Arguments;
use super::summary::{Summary, SummaryPrinter};

/// Totals over the completed seeds.
#[derive(Default)]
pub(super) struct Totals {
    seeds: u64,
    failed: u64,
    events: u64,
    simulated: f64,
    committed: i64,
    losses: u64,
    leader_ack_losses: u64,
    hit_event_limit: u64,
    inert: u64,
}

impl Totals {
    fn add(&mut self, outcome: &Outcome) {
        self.seeds += 1;
        self.failed += u64::from(!outcome.violations.is_empty());
        self.events += outcome.events;
        self.simulated += outcome.simulated.as_secs_f64();
        self.committed += outcome.committed;
        self.losses += outcome.losses.len() as u64;
        self.leader_ack_losses += outcome.lost_with_leader_acks;
        self.hit_event_limit += u64::from(outcome.truncated);
        self.inert += u64::from(outcome.is_vacuous());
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
            self.failed,
            self.events,
            self.simulated,
            self.events as f64 / seconds,
            self.simulated / seconds,
            self.committed,
            self.losses,
            self.leader_ack_losses
        );
        if self.hit_event_limit > 0 {
            let _ = write!(text, "; {} runs stopped at the event limit", self.hit_event_limit);
        }
        if self.inert > 0 {
            let _ = write!(text, "; {} runs committed no records and are inconclusive", self.inert);
        }
        text
    }

    fn json(&self, seconds: f64, interrupted: bool) -> Value {
        json!({
            "type": "summary", "interrupted": interrupted, "seeds": self.seeds, "violations": self.failed, "events": self.events,
            "simulated_seconds": self.simulated, "seconds": seconds, "committed": self.committed,
            "expected_losses": self.losses, "acks1_losses": self.leader_ack_losses, "cut_short": self.hit_event_limit,
            "inert": self.inert,
        })
    }
}

/// Runs the seeds in parallel, and stops early after a failure. Returns the failing run with the
/// lowest seed.
pub(super) fn run_all(
    arguments: &Arguments,
    options: &PlanParams,
    summary: &SummaryPrinter<Totals>,
) -> Option<(Plan, Outcome)> {
    let threads = arguments
        .threads
        .map(usize::from)
        .or_else(|| std::thread::available_parallelism().ok().map(usize::from))
        .unwrap_or(1);
    let next = AtomicU64::new(arguments.seeds.first);
    let stop = AtomicU64::new(u64::MAX);
    let failed: Mutex<Option<(Plan, Outcome)>> = Mutex::new(None);
    let (sender, receiver) = mpsc::channel();
    std::thread::scope(|scope| {
        for _ in 0..threads {
            let sender = sender.clone();
            let (next, stop, failed) = (&next, &stop, &failed);
            scope.spawn(move || {
                loop {
                    let seed = next.fetch_add(1, Ordering::Relaxed);
                    if seed > arguments.seeds.last || seed > stop.load(Ordering::Relaxed) {
                        return;
                    }
                    let plan = Plan::from_seed(seed, options);
                    let mut outcome = if arguments.brief { run_until_recovered(&plan) } else { run(&plan) };
                    if outcome.violations.is_empty() {
                        outcome.trace.clear();
                    } else {
                        stop.fetch_min(seed, Ordering::Relaxed);
                        let mut failed = failed.lock().unwrap_or_else(PoisonError::into_inner);
                        if failed.as_ref().is_none_or(|(before, _)| before.options.seed > seed) {
                            *failed = Some((plan, outcome.clone()));
                        }
                        outcome.trace.clear();
                    }
                    if sender.send((seed, outcome)).is_err() {
                        return;
                    }
                }
            });
        }
        drop(sender);
        let total = (arguments.seeds.last - arguments.seeds.first).saturating_add(1);
        for (seed, outcome) in receiver {
            summary.update(|totals| {
                totals.add(&outcome);
                progress(arguments, totals.seeds, seed, total, &outcome);
            });
        }
    });
    failed.into_inner().unwrap_or_else(PoisonError::into_inner)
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
