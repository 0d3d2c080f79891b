//! Fails the test binary when it exits, for the tests that cannot be failed with a panic.

use std::sync::Mutex;

use crate::harness::print_uncaptured;
use crate::{lock, platform};

/// The exit code with which the harness reports failed tests.
const TESTS_FAILED: i32 = 101;

static FAILURES: Mutex<Vec<String>> = Mutex::new(Vec::new());

/// Adds a failure of the current test.
///
/// # Panics
///
/// Panics with `message` if the exit handler cannot be installed.
pub(crate) fn add(message: &str) {
    let mut failures = lock(&FAILURES);
    let has_handler = !failures.is_empty() || platform::atexit(fail_process) == 0;
    assert!(has_handler, "{message}");
    let thread = std::thread::current();
    let failure = format!("klamm: test {} FAILED: {message}", thread.name().unwrap_or_default());
    // The harness shows this next to the test's own error.
    eprintln!("{failure}");
    failures.push(failure);
}

extern "C" fn fail_process() {
    for failure in &*lock(&FAILURES) {
        print_uncaptured(failure);
    }
    print_uncaptured(
        "klamm: the results above omit these failures, because a panic would have hidden a test's own \
         error; to include them, return klamm::TestResult or use #[klamm::test]",
    );
    platform::_exit(TESTS_FAILED);
}
