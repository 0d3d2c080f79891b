//! One instance of a cluster, from its start to the next reset, with its step sessions.

use std::hash::{BuildHasher as _, RandomState};
use std::sync::Arc;
use std::sync::atomic::AtomicU64;

use klamm_diagnosis::report::ActionLog;
use klamm_scenario_live::{AttachedBackend, StepQueue};
use klamm_server::{Server, TestId};
use parking_lot::Mutex;

pub(crate) struct Instance {
    /// A random id. The cluster id does not identify an instance, because it can be configured.
    pub(crate) id: String,
    pub(crate) server: Arc<Server>,
    /// The session of the steps that run outside any test.
    pub(crate) outside_tests: Arc<StepSession>,
    /// The running tests and their sessions, from the outermost.
    pub(crate) tests: Mutex<Vec<(TestId, Arc<StepSession>)>>,
    /// What tests have done to the cluster, for their reports.
    pub(crate) actions: Mutex<ActionLog>,
}

/// The clients, faults and names of steps.
pub(crate) struct StepSession {
    pub(crate) queue: StepQueue<AttachedBackend>,
    /// The number of trace events when the session last ended.
    pub(crate) start: AtomicU64,
}

impl StepSession {
    fn new(server: &Arc<Server>) -> Arc<Self> {
        Arc::new(Self { queue: StepQueue::attach(server), start: AtomicU64::new(0) })
    }
}

impl Instance {
    pub(crate) fn new(server: Arc<Server>) -> Arc<Self> {
        let id = format!("{:016x}", RandomState::new().hash_one(()));
        let outside_tests = StepSession::new(&server);
        Arc::new(Self { id, server, outside_tests, tests: Mutex::default(), actions: Mutex::default() })
    }

    /// Returns the session of the innermost running test.
    pub(crate) fn session(&self) -> Arc<StepSession> {
        self.tests.lock().last().map_or(&self.outside_tests, |(_, session)| session).clone()
    }

    pub(crate) fn begin_test(&self, id: TestId) {
        self.server.begin_test(id);
        let session = StepSession::new(&self.server);
        self.tests.lock().push((id, session));
    }
}
