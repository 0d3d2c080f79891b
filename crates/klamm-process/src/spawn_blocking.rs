//! A runtime-independent way to await blocking code.

use std::future::poll_fn;
use std::panic::{AssertUnwindSafe, catch_unwind, resume_unwind};
use std::sync::{Arc, Mutex};
use std::task::{Poll, Waker};
use std::thread;

use crate::process::lock;

/// Runs a blocking closure on its own thread. If the future is dropped, the closure still runs to
/// completion.
pub(crate) async fn spawn_blocking<T: Send + 'static>(task: impl FnOnce() -> T + Send + 'static) -> T {
    let state = Arc::new(Mutex::new(None));
    let thread_state = Arc::clone(&state);
    run_on_thread(Box::new(move || *lock(&thread_state) = Some(task()))).await;
    let result = lock(&state).take();
    result.expect("the closure finished without panicking")
}

/// The state shared between the thread and the future.
#[derive(Default)]
struct SharedState {
    result: Option<thread::Result<()>>,
    waker: Option<Waker>,
}

/// The non-generic part of `spawn_blocking`, which is compiled only once.
async fn run_on_thread(task: Box<dyn FnOnce() + Send>) {
    let state = Arc::new(Mutex::new(SharedState::default()));
    let thread_state = Arc::clone(&state);
    thread::spawn(move || {
        let run_on_thread = catch_unwind(AssertUnwindSafe(task));
        let mut state = lock(&thread_state);
        state.result = Some(run_on_thread);
        if let Some(waker) = state.waker.take() {
            waker.wake();
        }
    });
    let run_on_thread = poll_fn(|context| {
        let mut state = lock(&state);
        state.waker = Some(context.waker().clone());
        state.result.take().map_or(Poll::Pending, Poll::Ready)
    });
    if let Err(panic) = run_on_thread.await {
        resume_unwind(panic);
    }
}
