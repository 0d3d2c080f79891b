//! Seeds, run side by side.

use std::fmt::Write as _;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Mutex, PoisonError, mpsc};

use klamm_sim::{Outcome, Plan, Wanted, run, run_briefly};
use serde_json::{Value, json};

use super::Arguments;
use super::closing::{Closing, Summary};

/// What came of the seeds that are through.
#[derive(Default)]
pub(super) struct Tally {
    seeds: u64,
    failed: u64,
    events: u64,
    simulated: f64,
    committed: i64,
    losses: u64,
    leader_ack_losses: u64,
    cut_short: u64,
    inert: u64,
}

impl Tally {
    fn add(&mut self, outcome: &Outcome) {
        self.seeds += 1;
        self.failed += u64::from(!outcome.violations.is_empty());
        self.events += outcome.events;
        self.simulated += outcome.simulated.as_secs_f64();
        self.committed += outcome.committed;
        self.losses += outcome.losses.len() as u64;
        self.leader_ack_losses += outcome.lost_with_leader_acks;
        self.cut_short += u64::from(outcome.cut_short);
        self.inert += u64::from(outcome.is_inert());
    }
}

impl Summary for Tally {
    fn text(&self, seconds: f64) -> String {
        let mut text = format!(
            "{} seeds, {} with a violation; {} events and {:.0} simulated seconds in {seconds:.1} s ({:.0} events/s, {:.0}× time); {} records \
             committed; {} expected losses, {} records lost that acks=1 acknowledged",
            self.seeds,
            self.failed,
            self.events,
            self.simulated,
            self.events as f64 / seconds,
            self.simulated / seconds,
            self.committed,
            self.losses,
            self.leader_ack_losses
        );
        if self.cut_short > 0 {
            let _ = write!(text, "; {} runs cut short for their number of events", self.cut_short);
        }
        if self.inert > 0 {
            let _ = write!(text, "; {} runs committed no record, and say nothing", self.inert);
        }
        text
    }

    fn json(&self, seconds: f64, interrupted: bool) -> Value {
        json!({
            "type": "summary", "interrupted": interrupted, "seeds": self.seeds, "violations": self.failed, "events": self.events,
            "simulated_seconds": self.simulated, "seconds": seconds, "committed": self.committed,
            "expected_losses": self.losses, "acks1_losses": self.leader_ack_losses, "cut_short": self.cut_short,
            "inert": self.inert,
        })
    }
}

/// Runs every seed, several at a time; stops early once one has failed. The failing run with the
/// smallest seed.
pub(super) fn run_all(
    arguments: &Arguments,
    wanted: &Wanted,
    closing: &Closing<Tally>,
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
                    let plan = Plan::draw(seed, wanted);
                    let mut outcome = if arguments.brief { run_briefly(&plan) } else { run(&plan) };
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
            closing.add(|tally| {
                tally.add(&outcome);
                progress(arguments, tally.seeds, seed, total, &outcome);
            });
        }
    });
    failed.into_inner().unwrap_or_else(PoisonError::into_inner)
}

/// Tells of a seed that is through, as so many are now.
fn progress(arguments: &Arguments, seeds: u64, seed: u64, total: u64, outcome: &Outcome) {
    if arguments.json {
        let losses: Vec<_> = outcome.losses.iter().map(ToString::to_string).collect();
        println!(
            "{}",
            json!({
                "type": "seed", "seed": seed, "hash": format!("{:016x}", outcome.hash), "events": outcome.events,
                "simulated_seconds": outcome.simulated.as_secs_f64(), "committed": outcome.committed,
                "violation": outcome.broken(), "expected_losses": losses,
            })
        );
    } else if seeds.is_multiple_of(50) || outcome.broken().is_some() {
        let verdict = outcome.broken().map_or_else(|| "ok".to_owned(), |id| format!("{id} does not hold"));
        eprintln!("{seeds}/{total} seed {seed}: {verdict}");
    }
    if outcome.is_inert() {
        eprintln!("warning: seed {seed} committed no record: no invariant of records was tried");
    }
}
