//! One instance of a cluster, from its start to the next reset, with its step session.

use std::hash::{BuildHasher as _, RandomState};
use std::sync::Arc;
use std::sync::atomic::AtomicU64;

use klamm_diagnosis::report::ActionLog;
use klamm_scenario_live::{AttachedBackend, StepQueue};
use klamm_server::Server;
use parking_lot::Mutex;

pub(crate) struct Instance {
    /// A random id. The cluster id does not identify an instance, because it can be configured.
    pub(crate) id: String,
    pub(crate) server: Arc<Server>,
    pub(crate) step_queue: StepQueue<AttachedBackend>,
    /// The number of trace events when the step session last ended, which is the end of a test.
    pub(crate) session_start: AtomicU64,
    /// What tests have done to the cluster, for their reports.
    pub(crate) actions: Mutex<ActionLog>,
}

impl Instance {
    pub(crate) fn new(server: Arc<Server>) -> Arc<Self> {
        let step_queue = StepQueue::attach(&server);
        let id = format!("{:016x}", RandomState::new().hash_one(()));
        Arc::new(Self { id, server, step_queue, session_start: AtomicU64::new(0), actions: Mutex::default() })
    }
}
