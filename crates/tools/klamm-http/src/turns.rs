//! Lets the tests on a shared cluster take turns.

use std::time::{Duration, Instant};

use klamm_server::TestId;
use parking_lot::{Condvar, Mutex};

use crate::error::ApiError;
use crate::request::ApiRequest;
use crate::wait;

/// How often a test that waits for its turn checks whether its client has disconnected.
const DISCONNECT_CHECK_INTERVAL: Duration = Duration::from_millis(100);

/// A test that wants to begin.
pub(crate) struct Applicant {
    pub(crate) name: String,
    /// The running test that it is a part of.
    pub(crate) parent: Option<TestId>,
    /// The ended test that it continues.
    pub(crate) resume: Option<TestId>,
    /// The time for which it waits while no test begins or ends.
    pub(crate) timeout: Duration,
}

#[derive(Default)]
struct Running {
    /// The running tests and their names, from the outermost.
    tests: Vec<(TestId, String)>,
    /// The number of tests that have got an id.
    count: u64,
    /// The number of times that a test has begun or ended.
    changes: u64,
}

#[derive(Default)]
pub(crate) struct Turns {
    running: Mutex<Running>,
    changed: Condvar,
}

impl Turns {
    /// Waits until no test is running, or the innermost one is the applicant's parent. Then calls
    /// `begin`, while no other test can begin or end.
    pub(crate) fn begin(
        &self,
        request: &ApiRequest,
        applicant: Applicant,
        begin: impl FnOnce(TestId) -> Result<(), ApiError>,
    ) -> Result<TestId, ApiError> {
        let Applicant { name, parent, resume, timeout } = applicant;
        let mut running = self.running.lock();
        if let Some(TestId(id)) = parent.into_iter().chain(resume).find(|id| id.0 >= running.count) {
            return Err(unknown_test_error(id));
        }
        let (mut changes, mut since) = (running.changes, Instant::now());
        while let Some((_, holder)) = running.tests.last().filter(|(id, _)| Some(*id) != parent) {
            if changes != running.changes {
                (changes, since) = (running.changes, Instant::now());
            }
            let left = timeout.saturating_sub(since.elapsed());
            if left.is_zero() {
                return Err(wait::timeout_error(format!(
                    "test {name} cannot begin, because test {holder} has not ended within {timeout:?}; \
                     tests that share a cluster take turns, so give a test that runs for so long its own"
                )));
            }
            self.changed.wait_for(&mut running, left.min(DISCONNECT_CHECK_INTERVAL));
            if request.is_disconnected() {
                return Err(wait::cancelled_error());
            }
        }
        let id = resume.unwrap_or(TestId(running.count));
        begin(id)?;
        running.count += u64::from(resume.is_none());
        running.changes += 1;
        running.tests.push((id, name));
        Ok(id)
    }

    /// Calls `end` for each test inside a test, from the innermost, and for that test. All of them
    /// end, and the first error is returned.
    pub(crate) fn end(
        &self,
        id: TestId,
        mut end: impl FnMut() -> Result<(), ApiError>,
    ) -> Result<(), ApiError> {
        let mut running = self.running.lock();
        if id.0 >= running.count {
            return Err(unknown_test_error(id.0));
        }
        let mut result = Ok(());
        while running.tests.iter().any(|(own, _)| *own == id) {
            let ended = end();
            result = result.and(ended);
            running.tests.pop();
            running.changes += 1;
        }
        self.changed.notify_all();
        result
    }
}

fn unknown_test_error(id: u64) -> ApiError {
    ApiError::not_found("TEST_NOT_FOUND", format!("test {id} does not exist; POST /v1/tests begins one"))
}
