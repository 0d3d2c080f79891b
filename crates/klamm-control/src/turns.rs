//! Runs steps in a shared session, one request at a time.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use klamm_scenario::Session;
use klamm_scenario::theatre::Theatre;
use parking_lot::Mutex;

use crate::ask::Ask;

/// How often a request that waits for the session checks whether it was cancelled.
const TURN: Duration = Duration::from_millis(100);
/// The interval at which the steps' clients are polled between requests.
const PAUSE: Duration = Duration::from_millis(2);

/// A scenario backend whose steps can be cancelled.
pub(crate) trait Place: Theatre + Send + 'static {
    /// Sets the cancellation flag for the next steps. They are abandoned once it is set.
    fn ask_for(&mut self, gone: Arc<AtomicBool>);
}

pub(crate) struct Turns<T>(Arc<Inner<T>>);

struct Inner<T> {
    session: Mutex<Session<T>>,
    /// Whether a background thread is polling the clients between requests.
    tended: AtomicBool,
    /// Returns `true` if the cluster is no longer running.
    is_dead: Box<dyn Fn() -> bool + Send + Sync>,
}

impl<T: Place> Turns<T> {
    pub(crate) fn new(place: T, is_dead: impl Fn() -> bool + Send + Sync + 'static) -> Self {
        let session = Mutex::new(Session::begin(place));
        Self(Arc::new(Inner { session, tended: AtomicBool::new(false), is_dead: Box::new(is_dead) }))
    }

    /// Waits for the session and runs steps in it. Returns `None` if the client disconnected or the
    /// cluster stopped before that. If the steps are cancelled while they run, the session is
    /// ended, which undoes what they started.
    pub(crate) fn take<R>(&self, ask: &Ask, take: impl FnOnce(&mut Session<T>) -> R) -> Option<R> {
        let mut session = loop {
            match self.0.session.try_lock_for(TURN) {
                _ if ask.has_hung_up() || (self.0.is_dead)() => return None,
                Some(session) => break session,
                None => {}
            }
        };
        session.stage().ask_for(ask.gone.clone());
        let taken = take(&mut session);
        if ask.is_given_up() {
            session.end();
        }
        // The request is complete, so background work must not use its cancellation flag.
        session.stage().ask_for(Arc::default());
        if session.go_on() && !self.0.tended.swap(true, Ordering::Relaxed) {
            self.tend();
        }
        Some(taken)
    }

    /// Starts a thread that polls the steps' clients as long as they are waiting for a response, a
    /// retry or the next record of a load.
    fn tend(&self) {
        let turns = Arc::downgrade(&self.0);
        let tend = move || {
            while let Some(turns) = turns.upgrade() {
                // If the session is locked, the running step polls the clients. Clear the flag
                // while holding the lock, so that the next step sees that no thread is polling.
                if let Some(mut session) = turns.session.try_lock()
                    && ((turns.is_dead)() || !session.go_on())
                {
                    turns.tended.store(false, Ordering::Relaxed);
                    return;
                }
                drop(turns);
                std::thread::sleep(PAUSE);
            }
        };
        if let Err(error) = std::thread::Builder::new().name("klamm steps".to_owned()).spawn(tend) {
            tracing::error!(%error, "failed to start the thread that polls step clients between requests");
        }
    }
}
