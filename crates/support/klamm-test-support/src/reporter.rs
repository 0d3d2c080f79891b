//! Decides when a cluster reports a failed test.
//!
//! The test harness has no callback for a failure, so there are three occasions:
//!
//! - The cluster or its guard is dropped while the test fails. This is the best one, because the
//!   test's clients have closed, and the findings include what they left unfinished.
//! - The test's thread panics. This reaches a cluster that is never dropped, or already was.
//! - The harness prints the [`TestError`](crate::TestError) that the test has returned.
//!
//! A test with `#[klamm::test]` needs none of these, because its runner sees the failure.

use std::cell::OnceCell;
use std::sync::{Arc, Mutex, Weak};
use std::{fmt, thread};

use crate::harness::{is_output_shown_only_on_failure, is_test_thread};
use crate::usage::{Evidence, Usage};
use crate::{ReportMode, lock, panic_hook, test_error};

/// The maximum number of stopped clusters whose recordings a test keeps.
const MAX_STOPPED: usize = 4;

/// The addition to the failure of a test that has used one cluster after another.
const LAST_CLUSTER_NOTE: &str = "this is the last of several clusters that the test had finished with, and \
    an earlier one may have failed; to get that one's report, fail while it runs, for example with assert! \
    instead of prop_assert!";

thread_local! {
    static CURRENT_TEST: OnceCell<Arc<Mutex<Test>>> = const { OnceCell::new() };
}

/// Returns this thread's test, or `None` if the thread is exiting.
fn current_test() -> Option<Arc<Mutex<Test>>> {
    CURRENT_TEST.try_with(|test| Arc::clone(test.get_or_init(Arc::default))).ok()
}

/// The clusters of one thread's test.
#[derive(Default)]
struct Test {
    running: Vec<Weak<Usage>>,
    /// The clusters that have stopped without a failure since the latest one started.
    stopped: Vec<Arc<Usage>>,
    /// Whether a cluster has started after another had stopped, as in a property test.
    has_several_cases: bool,
    /// Whether a cluster has stopped during a failure. The later ones belong to cases that passed.
    has_failed_case: bool,
    /// Whether a [`RunningTest`] reports the failure.
    has_runner: bool,
}

/// A test whose runner knows its result, and whose body runs on another thread.
#[derive(Clone)]
pub(crate) struct RunningTest(Arc<Mutex<Test>>);

impl RunningTest {
    /// Takes over the reporting of this thread's test.
    pub(crate) fn current() -> Self {
        let test = current_test().unwrap_or_default();
        lock(&test).has_runner = true;
        Self(test)
    }

    /// Makes a new thread a part of this test.
    pub(crate) fn join(self) {
        CURRENT_TEST.with(|test| _ = test.set(self.0));
    }

    /// Reports the failure to all of the test's clusters.
    pub(crate) fn report_failure(&self, message: &str) {
        report_to_clusters(&self.0, message, false);
    }
}

/// Reports a failure of this thread's test to all of its clusters. `is_unwinding` means that those
/// which the test owns are about to be dropped.
pub(crate) fn report_failure(message: &str, is_unwinding: bool) {
    if let Some(test) = current_test().filter(|test| !lock(test).has_runner) {
        report_to_clusters(&test, message, is_unwinding);
    }
}

fn report_to_clusters(test: &Mutex<Test>, message: &str, is_unwinding: bool) {
    let mut test = lock(test);
    let running: Vec<_> = test.running.iter().filter_map(Weak::upgrade).collect();
    let stopped = std::mem::take(&mut test.stopped);
    let note = test.has_several_cases.then_some(LAST_CLUSTER_NOTE);
    drop(test);
    for usage in running {
        if usage.failure().is_some_and(|reported| message.starts_with(&reported)) {
            continue;
        }
        if usage.is_shared() || !is_unwinding {
            usage.print_summary();
        }
        usage.write_report(message, None);
    }
    for usage in stopped {
        usage.print_summary();
        usage.write_report(message, note);
    }
}

/// A test that uses a cluster.
struct User {
    test: Weak<Mutex<Test>>,
    usage: Arc<Usage>,
}

impl User {
    fn is_current(&self) -> bool {
        current_test().is_some_and(|test| std::ptr::eq(Arc::as_ptr(&test), self.test.as_ptr()))
    }

    /// Ends a use without a visible failure, and keeps the evidence in case the test fails later.
    fn end_without_failure(self) {
        self.usage.discard_report();
        let Some(test) = self.test.upgrade().filter(|_| self.usage.is_by_test) else { return };
        if lock(&test).has_failed_case {
            return;
        }
        self.usage.freeze();
        let mut test = lock(&test);
        let may_be_returning_error = !test.has_several_cases && !test.has_runner && self.is_current();
        if test.stopped.len() == MAX_STOPPED {
            test.stopped.remove(0);
        }
        test.stopped.push(Arc::clone(&self.usage));
        drop(test);
        if may_be_returning_error && is_output_shown_only_on_failure() {
            self.usage.print_speculative_summary();
        }
    }
}

/// Reports the failures of the tests that use one cluster.
pub struct Reporter {
    mode: ReportMode,
    state: Mutex<State>,
}

struct State {
    evidence: Arc<dyn Evidence>,
    users: Vec<User>,
}

impl fmt::Debug for Reporter {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Reporter").field("mode", &self.mode).finish_non_exhaustive()
    }
}

impl Reporter {
    /// Creates the reporter of a cluster that the current test has started.
    pub fn new(mode: ReportMode, evidence: Arc<dyn Evidence>) -> Self {
        let reporter = Self { mode, state: Mutex::new(State { evidence, users: Vec::new() }) };
        reporter.start_test();
        reporter
    }

    /// Makes the current test the only one that uses the cluster, until [`Reporter::end_test`].
    pub fn start_test(&self) {
        lock(&self.state).users.clear();
        self.add_current_test();
    }

    /// Notes that the current test uses the cluster, which another test may have started.
    pub fn track_current_test(&self) {
        if is_test_thread()
            && self.current_usage().is_none()
            && let Some(usage) = self.add_current_test()
        {
            usage.set_shared();
        }
    }

    /// Notes that the cluster is being prepared for a test, and therefore probably outlives it.
    pub fn set_shared(&self) {
        self.track_current_test();
        if let Some(usage) = self.current_usage() {
            usage.set_shared();
        }
    }

    /// Replaces the evidence at a reset or a shutdown, which ends the other tests' use.
    pub fn set_evidence(&self, evidence: Arc<dyn Evidence>) {
        let mut state = lock(&self.state);
        if state.users.iter().any(User::is_current) {
            state.users.retain(User::is_current);
        }
        for user in &state.users {
            user.usage.set_evidence(Arc::clone(&evidence));
        }
        state.evidence = evidence;
    }

    /// Reports a failure that the cluster is about to raise.
    pub fn report(&self, message: &str) {
        if let Some(usage) = self.current_usage().or_else(|| self.add_current_test()) {
            usage.print_summary();
            usage.write_report(message, None);
        }
    }

    /// Ends a test's use of the cluster, and reports its failure. `check_faults` describes the
    /// faults that had to fire and did not. Returns that message if it must fail the test.
    pub fn end_test(&self, check_faults: impl FnOnce() -> Option<String>) -> Option<String> {
        let user = self.remove_user();
        let panic = match &user {
            _ if thread::panicking() => Some(panic_hook::last().unwrap_or_else(|| "a panic".to_owned())),
            // A task had the last `Arc`, and is dropped with the runtime of a test that panicked.
            Some(user) if !user.is_current() => user.usage.failure(),
            _ => None,
        };
        let report = |message: &str| {
            let Some(user) = &user else { return };
            user.usage.print_summary();
            user.usage.write_report(message, None);
            if let Some(test) = user.test.upgrade() {
                lock(&test).has_failed_case = true;
            }
        };
        if let Some(failure) = panic.or_else(test_error::returned_error) {
            report(&failure);
            // A second panic would abort a test that is already failing.
            return if thread::panicking() { None } else { check_faults() };
        }
        let unfired = check_faults();
        if let Some(unfired) = &unfired {
            report(unfired);
        } else if let Some(user) = user {
            user.end_without_failure();
        }
        unfired
    }

    fn current_usage(&self) -> Option<Arc<Usage>> {
        let state = lock(&self.state);
        state.users.iter().find(|user| user.is_current()).map(|user| Arc::clone(&user.usage))
    }

    fn add_current_test(&self) -> Option<Arc<Usage>> {
        if self.mode == ReportMode::Off {
            return None;
        }
        panic_hook::install();
        let current = current_test()?;
        let (mut state, mut test) = (lock(&self.state), lock(&current));
        test.has_several_cases |= !test.stopped.is_empty();
        // This also frees their file names.
        test.stopped.clear();
        let usage = Arc::new(Usage::new(self.mode, Arc::clone(&state.evidence)));
        test.running.push(Arc::downgrade(&usage));
        state.users.retain(|user| user.test.strong_count() > 0);
        state.users.push(User { test: Arc::downgrade(&current), usage: Arc::clone(&usage) });
        Some(usage)
    }

    /// Removes the current test or, on another thread, the one that has started the cluster.
    fn remove_user(&self) -> Option<User> {
        let users = &mut lock(&self.state).users;
        if users.is_empty() {
            return None;
        }
        let user = users.remove(users.iter().position(User::is_current).unwrap_or(0));
        if let Some(test) = user.test.upgrade() {
            lock(&test).running.retain(|usage| !std::ptr::eq(usage.as_ptr(), Arc::as_ptr(&user.usage)));
        }
        Some(user)
    }
}
