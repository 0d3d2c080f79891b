//! Notices that a test's runtime could not run its tasks, which is then the likely cause of a
//! timeout.

use klamm_types::Error;
use std::sync::{Arc, Mutex};
use std::task::{Wake, Waker};
use std::time::{Duration, Instant};

use crate::lock;

/// The time for which a runtime must leave a ready task waiting to count as blocked.
pub(crate) const BLOCKED_AFTER: Duration = Duration::from_secs(1);

/// What to do about a blocked runtime.
pub(crate) const ADVICE: &str = "Run the service with cluster.spawn(service), which gives it its own \
    thread, or give the test the option flavor = \"multi_thread\".";

/// Runs a call that blocks its thread. If that stops the thread's tasks and the call times out, the
/// error states that.
///
/// # Errors
///
/// Returns the error of `call`.
pub(crate) fn blocking_call<T>(call: impl FnOnce() -> Result<T, Error>) -> Result<T, Error> {
    let stops_tasks = has_tasks_on_this_thread();
    let mut result = call();
    if stops_tasks {
        let cause = "This call blocked the test's runtime, so none of its tasks could run. In an async \
            test, use the async methods of klamm::Cluster instead of blocking::Cluster.";
        add_cause(&mut result, cause);
    }
    result
}

/// Returns `true` if this thread is the only one that can run a runtime's tasks, and there are any.
#[cfg(feature = "coop")]
fn has_tasks_on_this_thread() -> bool {
    use tokio::runtime::{Handle, RuntimeFlavor};

    let Ok(runtime) = Handle::try_current() else { return false };
    // The closure of `spawn_blocking` has an id, and runs on another thread.
    let is_main_future = tokio::task::try_id().is_none();
    is_main_future
        && runtime.runtime_flavor() == RuntimeFlavor::CurrentThread
        && runtime.metrics().num_alive_tasks() > 0
}

#[cfg(not(feature = "coop"))]
const fn has_tasks_on_this_thread() -> bool {
    false
}

fn add_cause<T>(result: &mut Result<T, Error>, cause: &str) {
    if let Err(Error::Timeout { state: message, .. }) = result {
        *message = format!("{}\n{cause} {ADVICE}", message.trim_end());
    }
}

/// Measures how long a runtime takes to poll a future that has been woken.
#[derive(Default)]
pub(crate) struct PollDelay {
    woken_at: Arc<Mutex<Option<Instant>>>,
    longest: Duration,
}

struct TimedWaker {
    woken_at: Arc<Mutex<Option<Instant>>>,
    task: Waker,
}

impl Wake for TimedWaker {
    fn wake(self: Arc<Self>) {
        lock(&self.woken_at).get_or_insert_with(Instant::now);
        self.task.wake_by_ref();
    }
}

impl PollDelay {
    /// Notes that the future is being polled, and returns the waker to poll it with.
    pub(crate) fn start_poll(&mut self, task: &Waker) -> Waker {
        if let Some(woken_at) = lock(&self.woken_at).take() {
            self.longest = self.longest.max(woken_at.elapsed());
        }
        Waker::from(Arc::new(TimedWaker { woken_at: Arc::clone(&self.woken_at), task: task.clone() }))
    }

    /// Adds the longest delay to a timeout, if the runtime was blocked.
    pub(crate) fn explain<T>(&self, result: &mut Result<T, Error>) {
        if self.longest >= BLOCKED_AFTER {
            let seconds = self.longest.as_secs_f64();
            let cause = format!("The test's runtime was blocked for at least {seconds:.1} s of this wait.");
            add_cause(result, &cause);
        }
    }
}
