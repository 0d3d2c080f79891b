//! Runs steps in a shared session, for one caller at a time.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use klamm_scenario::Session;
use klamm_scenario::backend::Backend;
use klamm_server::Server;
use parking_lot::Mutex;

use crate::AttachedBackend;

/// How often a request that waits for the session checks whether it was cancelled.
const CANCEL_CHECK_INTERVAL: Duration = Duration::from_millis(100);
/// The shortest interval at which the steps' clients are polled between requests.
const POLL_INTERVAL: Duration = Duration::from_millis(2);

/// A scenario backend whose steps can be cancelled.
pub trait CancellableBackend: Backend + Send + 'static {
    /// Sets the cancellation flag for the next steps. They are abandoned once it is set.
    fn set_cancel_flag(&mut self, cancelled: Arc<AtomicBool>);

    /// Returns the time for which the clients need no poll, apart from their timers.
    fn max_pause(&self) -> Duration {
        Duration::ZERO
    }
}

impl CancellableBackend for AttachedBackend {
    fn set_cancel_flag(&mut self, cancelled: Arc<AtomicBool>) {
        Self::set_cancel_flag(self, cancelled);
    }

    fn max_pause(&self) -> Duration {
        // A late poll delays a retry, which is worthwhile only if it lets time be skipped.
        if klamm_server::is_in_virtual_time() { Self::max_pause(self) } else { Duration::ZERO }
    }
}

/// A session whose clients keep running between steps.
pub struct StepQueue<T>(Arc<Inner<T>>);

struct Inner<T> {
    session: Mutex<Session<T>>,
    /// Whether a background thread is polling the clients between requests.
    is_polling: AtomicBool,
    /// Returns `true` if the cluster is no longer running.
    is_dead: Box<dyn Fn() -> bool + Send + Sync>,
}

impl StepQueue<AttachedBackend> {
    /// Starts a session on a cluster in this process.
    pub fn attach(server: &Arc<Server>) -> Self {
        let watched = Arc::clone(server);
        Self::new(AttachedBackend::new(Arc::clone(server)), move || watched.stop_reason().is_some())
    }
}

impl<T: CancellableBackend> StepQueue<T> {
    /// Starts a session. `is_dead` returns whether the cluster is no longer running.
    pub fn new(backend: T, is_dead: impl Fn() -> bool + Send + Sync + 'static) -> Self {
        let session = Mutex::new(Session::start(backend));
        Self(Arc::new(Inner { session, is_polling: AtomicBool::new(false), is_dead: Box::new(is_dead) }))
    }

    /// Waits for the session and runs steps in it. Returns `None` if the caller `is_gone` or the
    /// cluster stopped before that. If the steps are `cancelled` while they run, the session is
    /// ended, which undoes what they started.
    pub fn run<R>(
        &self,
        cancelled: &Arc<AtomicBool>,
        is_gone: impl Fn() -> bool,
        run: impl FnOnce(&mut Session<T>) -> R,
    ) -> Option<R> {
        let mut session = loop {
            match self.0.session.try_lock_for(CANCEL_CHECK_INTERVAL) {
                _ if is_gone() || (self.0.is_dead)() => return None,
                Some(session) => break session,
                None => {}
            }
        };
        session.backend().set_cancel_flag(Arc::clone(cancelled));
        let result = run(&mut session);
        if cancelled.load(Ordering::Relaxed) {
            session.end();
        }
        // The request is complete, so background work must not use its cancellation flag.
        session.backend().set_cancel_flag(Arc::default());
        if session.poll() && !self.0.is_polling.swap(true, Ordering::Relaxed) {
            self.poll_clients();
        }
        Some(result)
    }

    /// Starts a thread that polls the steps' clients as long as they are waiting for a response, a
    /// retry or the next record of a load.
    fn poll_clients(&self) {
        let queue = Arc::downgrade(&self.0);
        let poll_clients = move || {
            while let Some(queue) = queue.upgrade() {
                // If the session is locked, the running step polls the clients. Clear the flag
                // while holding the lock, so that the next step sees that no thread is polling.
                let mut pause = POLL_INTERVAL;
                if let Some(mut session) = queue.session.try_lock_for(CANCEL_CHECK_INTERVAL) {
                    if (queue.is_dead)() || !session.poll() {
                        queue.is_polling.store(false, Ordering::Relaxed);
                        return;
                    }
                    let limit = session.backend().max_pause();
                    pause = pause.max(session.time_to_next_timer(limit));
                }
                drop(queue);
                std::thread::sleep(pause);
            }
        };
        if let Err(error) = std::thread::Builder::new().name("klamm steps".to_owned()).spawn(poll_clients) {
            tracing::error!(%error, "failed to start the thread that polls step clients between requests");
        }
    }
}
