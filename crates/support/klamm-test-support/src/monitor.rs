//! What a test is doing with its cluster: the calls that are pending, and the services that run.

use klamm_types::{Error, ErrorKind};
use std::collections::BTreeMap;
use std::fmt;
use std::future::poll_fn;
use std::pin::pin;
use std::sync::Mutex;
use std::task::{Context, Poll};

use crate::blocked_runtime::PollDelay;
use crate::lock;
#[cfg(feature = "tokio")]
use crate::service::ServiceThread;

/// The pending calls and the services of the test that uses a cluster.
#[derive(Default)]
pub struct Monitor {
    state: Mutex<State>,
    #[cfg(feature = "tokio")]
    pub(crate) services: Mutex<Vec<ServiceThread>>,
}

type Listener = Box<dyn FnOnce(&str) + Send>;

#[derive(Default)]
struct State {
    /// The messages of the services that have failed the test, oldest first.
    failures: Vec<String>,
    next_id: u64,
    pending_calls: BTreeMap<u64, String>,
    listeners: BTreeMap<u64, Listener>,
}

impl State {
    const fn new_id(&mut self) -> u64 {
        self.next_id += 1;
        self.next_id
    }
}

/// A pending call or a listener, which is removed when this is dropped.
#[must_use]
pub struct Registration<'a> {
    monitor: &'a Monitor,
    id: u64,
}

impl Drop for Registration<'_> {
    fn drop(&mut self) {
        let mut state = lock(&self.monitor.state);
        state.pending_calls.remove(&self.id);
        state.listeners.remove(&self.id);
    }
}

impl fmt::Debug for Monitor {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Monitor").finish_non_exhaustive()
    }
}

impl Monitor {
    /// Runs an async call under a name, which a test's timeout shows. If the task has run for long
    /// without yielding, it yields first.
    pub async fn call<T>(&self, name: impl Into<String>, call: impl Future<Output = T>) -> T {
        let _pending = self.add_pending_call(name.into());
        #[cfg(feature = "coop")]
        tokio::task::coop::consume_budget().await;
        call.await
    }

    /// Like [`Monitor::call`], for a call that can wait for a service.
    ///
    /// # Errors
    ///
    /// Returns the error of `wait`, or a service's failure as soon as there is one.
    pub async fn wait<T>(
        &self,
        name: impl Into<String>,
        wait: impl Future<Output = Result<T, Error>>,
    ) -> Result<T, Error> {
        let mut wait = pin!(self.call(name, wait));
        let mut delay = PollDelay::default();
        let mut _listener = None;
        let mut result = poll_fn(|context| {
            let task = context.waker().clone();
            _listener = Some(self.on_failure(move |_| task.wake()));
            if let Some(failure) = self.failure() {
                return Poll::Ready(Err(Error::new(ErrorKind::ExpectationFailed, failure)));
            }
            wait.as_mut().poll(&mut Context::from_waker(&delay.start_poll(context.waker())))
        })
        .await;
        delay.explain(&mut result);
        result
    }

    /// Names a call until the result is dropped.
    pub fn add_pending_call(&self, name: String) -> Registration<'_> {
        let mut state = lock(&self.state);
        let id = state.new_id();
        state.pending_calls.insert(id, name);
        Registration { monitor: self, id }
    }

    /// Returns the distinct names of the pending calls, oldest first.
    pub(crate) fn pending_calls(&self) -> Vec<String> {
        let mut names = Vec::new();
        for name in lock(&self.state).pending_calls.values() {
            if !names.contains(name) {
                names.push(name.clone());
            }
        }
        names
    }

    /// Calls `listener` when a service fails the test, or now if one has.
    pub fn on_failure(&self, listener: impl FnOnce(&str) + Send + 'static) -> Registration<'_> {
        let mut state = lock(&self.state);
        let id = state.new_id();
        match state.failures.first().cloned() {
            Some(failure) => {
                drop(state);
                listener(&failure);
            }
            None => _ = state.listeners.insert(id, Box::new(listener)),
        }
        Registration { monitor: self, id }
    }

    /// Returns the message of the first service that has failed the test.
    pub fn failure(&self) -> Option<String> {
        lock(&self.state).failures.first().cloned()
    }

    #[cfg(feature = "tokio")]
    pub(crate) fn fail(&self, message: &str) {
        let mut state = lock(&self.state);
        state.failures.push(message.to_owned());
        let listeners = std::mem::take(&mut state.listeners);
        drop(state);
        for listener in listeners.into_values() {
            listener(message);
        }
    }

    /// Stops all services.
    pub fn stop_services(&self) {
        #[cfg(feature = "tokio")]
        {
            let services = std::mem::take(&mut *lock(&self.services));
            ServiceThread::stop_all(&services);
        }
    }

    /// Returns the failures of all services, and forgets them for the next test.
    pub fn take_failures(&self) -> Option<String> {
        let failures = std::mem::take(&mut lock(&self.state).failures);
        (!failures.is_empty()).then(|| failures.join("\nalso, "))
    }
}
