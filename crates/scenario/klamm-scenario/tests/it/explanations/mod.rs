//! The oracle for explanations. It stops seeded runs at random moments, asks every question, and
//! checks the explanations against what the cluster and new clients do.
//!
//! `KLAMM_TEST_SEEDS` selects other seeds, as in `1000..2000`.

mod generate;
mod included;
mod observations;
mod play;
mod retention;
mod stalls;
mod symptom;
mod timers;

use std::collections::BTreeMap;
use std::ops::Range;

use klamm_common::Rng;

/// The number of failures of each check that are printed.
const MAX_SHOWN: usize = 20;

/// The outcomes of the checks, by their name.
#[derive(Default)]
struct Verdicts {
    passed: BTreeMap<&'static str, usize>,
    failed: BTreeMap<&'static str, Vec<String>>,
    /// The seed, or the file, that is being checked.
    case: String,
}

impl Verdicts {
    fn check(&mut self, name: &'static str, passes: bool, context: impl FnOnce() -> String) {
        if passes {
            *self.passed.entry(name).or_default() += 1;
        } else {
            self.failed.entry(name).or_default().push(format!("{}: {}", self.case, context()));
        }
    }

    fn assert_passed(&self, required: &[&str]) {
        #[expect(clippy::print_stdout, reason = "shows what a long run has covered")]
        {
            println!("passed: {:?}", self.passed);
        }
        let mut report = String::new();
        for (name, failures) in &self.failed {
            let cases = Vec::from_iter(failures.iter().map(|failure| failure.split(':').next().unwrap()));
            report += &format!("\n=== {name}: {} failures, in {}\n", failures.len(), cases.join(" "));
            let mut shortest = Vec::from_iter(failures);
            shortest.sort_by_key(|failure| failure.len());
            for failure in shortest.into_iter().take(MAX_SHOWN) {
                report += &format!("--- {failure}\n");
            }
        }
        assert!(report.is_empty(), "{report}");
        for name in required {
            assert!(self.passed.contains_key(name), "no case has reached the check `{name}`");
        }
    }
}

#[expect(clippy::disallowed_methods, reason = "only this test reads the environment")]
pub(crate) fn seeds(default: Range<u64>) -> Range<u64> {
    let Ok(text) = std::env::var("KLAMM_TEST_SEEDS") else { return default };
    match text.split_once("..") {
        Some((start, end)) => start.parse().unwrap()..end.parse().unwrap(),
        None => text.parse().unwrap()..text.parse::<u64>().unwrap() + 1,
    }
}

/// Checks each seed. The default seeds include the `saved` ones, which have failed before, and
/// each of the `required` checks must then have applied.
fn run(default: Range<u64>, saved: &[u64], required: &[&str], check: fn(&mut Rng, &mut Verdicts)) {
    let mut verdicts = Verdicts::default();
    let seeds = seeds(default.clone());
    let is_default = seeds == default;
    for seed in seeds.chain(saved.iter().copied().filter(|_| is_default)) {
        verdicts.case = seed.to_string();
        check(&mut Rng::stream(seed, "explanations"), &mut verdicts);
    }
    verdicts.assert_passed(if is_default { required } else { &[] });
}

#[test]
fn explanations_state_what_was_observed() {
    let required = ["a named fault has fired", "no bystander is named", "a failed attempt is explained"];
    run(0..60, &[1_000_021], &required, |rng, verdicts| {
        let mut play = generate::cluster(rng);
        let bystanders = observations::add_bystanders(&mut play);
        for _ in 0..2 {
            for _ in 0..=rng.below(3) {
                generate::act(&mut play, rng);
            }
            observations::check(&play, &bystanders, verdicts);
            stalls::check_waits(&play, verdicts);
        }
        observations::check_attempt(play, rng, verdicts);
    });
}

#[test]
fn stated_timers_fire() {
    let required = [
        "a session expires",
        "a follower exceeds its lag",
        "leaders are checked",
        "a member expires",
        "a transaction times out",
    ];
    run(0..30, &[], &required, timers::check);
}

#[test]
fn records_that_are_due_are_removed() {
    run(0..12, &[], &["segment deleted", "segment rolls", "compacted", "record stays"], retention::check);
}

#[test]
fn stalled_groups_have_reasons_that_have_an_effect() {
    let required = ["a stalled group has a reason", "a silent member is gone", "raising a named quota helps"];
    run(0..60, &[630, 845, 923, 750_392, 770_235, 2_004_452], &required, stalls::check);
}

#[test]
fn share_groups_name_their_locks_only_if_those_hold_them_up() {
    run(
        0..12,
        &[],
        &["releasing named locks helps", "a starved share consumer has a reason"],
        stalls::check_share_group,
    );
}

#[test]
fn explanations_are_true_in_the_included_scenarios() {
    let mut verdicts = Verdicts::default();
    for (name, text) in crate::files::all() {
        verdicts.case.clone_from(&name);
        included::check(&name, &text, &mut verdicts);
    }
    verdicts.assert_passed(&["a named fault has fired", "every delay has a reason"]);
}
