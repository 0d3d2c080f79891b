//! `cargo xtask bench --waits`: measures a typical test with real clients, whose time is mostly
//! spent in waits that the broker controls.

use std::time::Duration;

use anyhow::Result;
use klamm_tests::typical::{self, Program, VARIANTS, Variant};

use super::{millis, ready};
use crate::report::Samples;
use crate::target::{Peers, Target, Topic};

pub(crate) const TARGETS: [Target; 5] =
    [Target::KlammFast, Target::Klamm, Target::Kafka, Target::Kfake, Target::Mock];

const TOPIC: Topic = Topic { name: typical::TOPIC, partitions: typical::PARTITIONS, replication: 3 };

/// The number of tests in a new group, after one that warms the client up. Their median counts.
const TESTS: usize = 3;

/// The cases, in the order of the table.
const CASES: [&str; 3] = ["a test", "as a second member", "after an unclosed member"];

/// Runs every case once against a fresh `target`.
pub(crate) fn round(target: Target, peers: &Peers, samples: &mut Samples) -> Result<()> {
    let running = target.start(peers, &[TOPIC])?;
    ready(target, &running, TOPIC)?;
    let bootstrap = running.bootstrap();
    // The last case only waits, for up to a session timeout, so the next client starts meanwhile.
    let mut durations = VARIANTS.map(|_| Vec::new());
    std::thread::scope(|scope| {
        for (variant, durations) in VARIANTS.into_iter().zip(&mut durations) {
            let program = measure_until_last_case(variant, bootstrap, durations);
            scope.spawn(move || match program.and_then(|mut program| program.test("unclosed")) {
                Ok(duration) => durations.push(duration),
                Err(error) => eprintln!("{}: {error:#}", target.name()),
            });
        }
    });
    for (index, case) in CASES.into_iter().enumerate() {
        for (variant, durations) in VARIANTS.iter().zip(&durations) {
            let row = format!("{case}: {}", variant.name);
            match durations.get(index) {
                Some(duration) => samples.add(target, &row, "ms", millis(*duration)),
                None if index == durations.len() => samples.unsupported(target, &row, "ms", "did not finish"),
                None => samples.unsupported(target, &row, "ms", "not run"),
            }
        }
    }
    Ok(())
}

/// Adds the durations of the first two cases, and kills the member for the last. Returns the
/// program, which is now warm.
fn measure_until_last_case(
    variant: Variant,
    bootstrap: &str,
    durations: &mut Vec<Duration>,
) -> Result<Program> {
    let mut program = Program::start(variant, bootstrap)?;
    program.test("warm-up")?;
    let mut tests = (0..TESTS).map(|group| program.test(&group.to_string())).collect::<Result<Vec<_>>>()?;
    tests.sort();
    durations.push(tests[TESTS / 2]);
    let _first = Program::start(variant, bootstrap)?.stay_in("shared")?;
    durations.push(program.test("shared")?);
    drop(Program::start(variant, bootstrap)?.stay_in("unclosed")?);
    Ok(program)
}
