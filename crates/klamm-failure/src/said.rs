//! Captures the message of the current thread's panic.
//!
//! Only a panic hook receives it, so the first cluster with a report installs one. It chains to the
//! previous hook, which leaves the test harness's output capture unchanged.

use std::cell::RefCell;
use std::panic;
use std::sync::Once;

thread_local! {
    static SAID: RefCell<Option<String>> = const { RefCell::new(None) };
}

/// Installs the hook that stores each thread's latest panic message.
pub(super) fn listen() {
    static ONCE: Once = Once::new();
    // Setting a hook from a panicking thread is not allowed.
    if std::thread::panicking() {
        return;
    }
    ONCE.call_once(|| {
        let before = panic::take_hook();
        panic::set_hook(Box::new(move |panic| {
            let text = panic.payload_as_str().unwrap_or("a panic without a message");
            let said = panic.location().map_or_else(|| text.to_owned(), |at| format!("{text}\nat {at}"));
            // The thread-local may already be destroyed if the thread is exiting.
            let _ = SAID.try_with(|place| place.replace(Some(said)));
            before(panic);
        }));
    });
}

/// Returns the message of this thread's latest panic since the first [`Report`](crate::Report) was
/// created.
pub fn last() -> Option<String> {
    SAID.try_with(|said| said.borrow().clone()).ok().flatten()
}
