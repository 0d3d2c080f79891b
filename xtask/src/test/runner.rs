//! Runs each test in a process of its own, with a timeout, and records its duration.

use std::cmp::Reverse;
use std::path::Path;
use std::process::Command;
use std::sync::{Mutex, PoisonError};
use std::time::{Duration, Instant};

use anyhow::{Context as _, Result, ensure};
use klamm_tests::process::{self, Running};
use klamm_tests::workspace;

use crate::skipped;

/// The file with the duration of each test in the last run, relative to the repository.
const DURATIONS: &str = "target/test-durations.tsv";
/// The duration from which a passed test is printed.
const NOTABLE: Duration = Duration::from_secs(5);
/// The number of tests to run for each CPU. Many tests wait for real clients most of the time.
const TESTS_PER_CPU: usize = 2;

/// A test that has not run yet.
pub(super) struct Test {
    pub(super) name: String,
    pub(super) command: Command,
    pub(super) timeout: Duration,
    /// Whether the test uses only simulated time, so that a low CPU priority cannot make it fail.
    pub(super) is_simulation: bool,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Verdict {
    Passed,
    Failed,
    /// The test passed without checking everything, because a toolchain is missing.
    Skipped,
}

struct Outcome {
    name: String,
    verdict: Verdict,
    duration: Duration,
}

/// Runs the tests in parallel, starting them in order. One more thread runs simulations with the
/// CPU time that the other tests leave while they wait.
///
/// # Errors
///
/// Fails if any test fails or times out.
#[expect(clippy::print_stdout, reason = "the results are this command's output")]
pub(super) fn run(tests: Vec<Test>) -> Result<()> {
    let threads = match std::env::var("RUST_TEST_THREADS") {
        Ok(threads) => {
            let parsed = threads.parse().ok().filter(|threads| *threads > 0);
            parsed
                .with_context(|| format!("RUST_TEST_THREADS is {threads:?}; set it to a positive number"))?
        }
        Err(_) => TESTS_PER_CPU * std::thread::available_parallelism().map_or(1, usize::from),
    };
    println!("running {} tests, {threads} at a time", tests.len());
    let logs = tempfile::tempdir()?;
    process::catch_interrupts();
    let mut outcomes = run_in_parallel(tests, threads, logs.path());
    ensure!(!process::is_interrupted(), "interrupted");
    outcomes.sort_by_key(|outcome| Reverse(outcome.duration));
    let rows = outcomes.iter().map(|Outcome { name, verdict, duration }| {
        format!("{:.3}\t{verdict:?}\t{name}\n", duration.as_secs_f64())
    });
    let file = workspace::root().join(DURATIONS);
    std::fs::create_dir_all(file.with_file_name(""))?;
    std::fs::write(file, String::from_iter(rows))?;

    let names = |verdict: Verdict| {
        let matching = outcomes.iter().filter(|outcome| outcome.verdict == verdict);
        Vec::from_iter(matching.map(|outcome| outcome.name.as_str()))
    };
    let [passed, failed, skipped] = [Verdict::Passed, Verdict::Failed, Verdict::Skipped].map(names);
    println!("the duration of each test is in {DURATIONS}");
    println!("{} passed, {} failed, {} skipped", passed.len(), failed.len(), skipped.len());
    ensure!(failed.is_empty(), "\n    {}", failed.join("\n    "));
    Ok(())
}

fn run_in_parallel(tests: Vec<Test>, threads: usize, logs: &Path) -> Vec<Outcome> {
    let total = tests.len();
    let (simulations, others): (Vec<_>, Vec<_>) =
        tests.into_iter().enumerate().partition(|(_, test)| test.is_simulation);
    let [simulations, others] = [simulations, others].map(|tests| Mutex::new(tests.into_iter()));
    let outcomes = Mutex::new(Vec::new());
    let run_queue = |queue: &Mutex<std::vec::IntoIter<(usize, Test)>>| {
        let next = || queue.lock().unwrap_or_else(PoisonError::into_inner).next();
        while !process::is_interrupted()
            && let Some((index, test)) = next()
        {
            let (outcome, output) = run_one(test, &index.to_string(), logs);
            if process::is_interrupted() {
                return;
            }
            let mut outcomes = outcomes.lock().unwrap_or_else(PoisonError::into_inner);
            print(&outcome, &output, &format!("{}/{total}", outcomes.len() + 1));
            outcomes.push(outcome);
        }
    };
    std::thread::scope(|scope| {
        for _ in 0..threads {
            scope.spawn(|| {
                run_queue(&others);
                run_queue(&simulations);
            });
        }
        scope.spawn(|| {
            process::lower_thread_priority();
            run_queue(&simulations);
        });
    });
    outcomes.into_inner().unwrap_or_else(PoisonError::into_inner)
}

/// Runs a test, and returns its outcome and its output. Its child processes end with it.
fn run_one(Test { name, command, timeout, .. }: Test, log: &str, logs: &Path) -> (Outcome, String) {
    let started = Instant::now();
    let (verdict, output) = match Running::start(log, command, logs).and_then(|test| test.finish(timeout)) {
        Ok(test) if !test.status.success() => {
            (Verdict::Failed, format!("{}{}{}", test.stdout, test.stderr, test.status))
        }
        Ok(test) if skipped::record_from(&test.stderr) => (Verdict::Skipped, String::new()),
        Ok(_) => (Verdict::Passed, String::new()),
        Err(error) => (Verdict::Failed, format!("test {error:#}")),
    };
    (Outcome { name, verdict, duration: started.elapsed() }, output)
}

#[expect(clippy::print_stdout, reason = "the results are this command's output")]
fn print(Outcome { name, verdict, duration }: &Outcome, output: &str, progress: &str) {
    match verdict {
        Verdict::Failed => println!("{progress:>9} FAILED after {duration:.1?}: {name}\n{output}"),
        Verdict::Passed if *duration >= NOTABLE => println!("{progress:>9} ok after {duration:.1?}: {name}"),
        Verdict::Passed | Verdict::Skipped => {}
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn shell(script: &str, timeout: Duration) -> Test {
        let mut command = Command::new("sh");
        command.args(["-c", script]);
        Test { name: script.to_owned(), command, timeout, is_simulation: false }
    }

    #[test]
    fn test_that_hangs_or_crashes_fails_and_later_tests_still_run() {
        let logs = tempfile::tempdir().unwrap();
        let mut tests = vec![shell("tail -f /dev/null", Duration::from_millis(50))];
        tests.extend(["exit 101", "kill -ABRT $$", "true"].map(|script| shell(script, klamm_tests::TIMEOUT)));
        let outcomes = run_in_parallel(tests, 1, logs.path());
        let verdicts = Vec::from_iter(outcomes.iter().map(|outcome| outcome.verdict));
        assert_eq!(verdicts, [Verdict::Failed, Verdict::Failed, Verdict::Failed, Verdict::Passed]);
        assert!(outcomes[0].duration >= Duration::from_millis(50));
    }

    #[test]
    fn each_simulation_runs_once() {
        let logs = tempfile::tempdir().unwrap();
        let scripts = ["exit 0", "exit 1", "exit 2"];
        let tests = scripts.map(|script| Test { is_simulation: true, ..shell(script, klamm_tests::TIMEOUT) });
        let outcomes = run_in_parallel(tests.into(), 1, logs.path());
        let mut names = Vec::from_iter(outcomes.into_iter().map(|outcome| outcome.name));
        names.sort();
        assert_eq!(names, scripts);
    }

    #[test]
    fn failure_has_the_output_of_the_test() {
        let logs = tempfile::tempdir().unwrap();
        let test = shell("echo out; echo err >&2; exit 101", klamm_tests::TIMEOUT);
        assert_eq!(run_one(test, "0", logs.path()).1, "out\nerr\nexit status: 101");
    }
}
