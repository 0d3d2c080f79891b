//! A runtime-independent way to await blocking code.

use std::future::poll_fn;
use std::panic::{AssertUnwindSafe, catch_unwind, resume_unwind};
use std::sync::{Arc, Mutex};
use std::task::{Poll, Waker};
use std::thread;

use crate::process::lock;

/// Runs a blocking closure on its own thread. If the future is dropped, the closure still runs to
/// completion.
pub(crate) async fn beside<T: Send + 'static>(what: impl FnOnce() -> T + Send + 'static) -> T {
    let place = Arc::new(Mutex::new(None));
    let left = Arc::clone(&place);
    ended(Box::new(move || *lock(&left) = Some(what()))).await;
    let result = lock(&place).take();
    result.expect("the closure finished without panicking")
}

/// The state shared between the thread and the future.
#[derive(Default)]
struct Place {
    ended: Option<thread::Result<()>>,
    waker: Option<Waker>,
}

/// The non-generic part of `spawn_blocking`, which is compiled only once.
async fn ended(what: Box<dyn FnOnce() + Send>) {
    let place = Arc::new(Mutex::new(Place::default()));
    let left = Arc::clone(&place);
    thread::spawn(move || {
        let ended = catch_unwind(AssertUnwindSafe(what));
        let mut place = lock(&left);
        place.ended = Some(ended);
        if let Some(waker) = place.waker.take() {
            waker.wake();
        }
    });
    let ended = poll_fn(|context| {
        let mut place = lock(&place);
        place.waker = Some(context.waker().clone());
        place.ended.take().map_or(Poll::Pending, Poll::Ready)
    });
    if let Err(panic) = ended.await {
        resume_unwind(panic);
    }
}
