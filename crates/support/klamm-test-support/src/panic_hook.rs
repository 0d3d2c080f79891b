//! Captures and reports the message of the current thread's panic.
//!
//! Only a panic hook receives it, so the first recorded cluster installs one. It chains to the
//! previous hook, which leaves the test harness's output capture unchanged.

use std::cell::RefCell;
use std::panic;
use std::sync::Once;

use crate::source::with_location;

thread_local! {
    static LAST_MESSAGE: RefCell<Option<String>> = const { RefCell::new(None) };
}

/// Installs the hook that stores each thread's latest panic message.
pub(super) fn install() {
    static ONCE: Once = Once::new();
    // Setting a hook from a panicking thread is not allowed.
    if std::thread::panicking() {
        return;
    }
    ONCE.call_once(|| {
        let previous_hook = panic::take_hook();
        panic::set_hook(Box::new(move |panic| {
            let text = panic.payload_as_str().unwrap_or("a panic without a message");
            let message = panic.location().map_or_else(|| text.to_owned(), |at| with_location(text, at));
            // The thread-local may already be destroyed if the thread is exiting.
            let _ = LAST_MESSAGE.try_with(|slot| slot.replace(Some(message.clone())));
            previous_hook(panic);
            crate::reporter::report_failure(&message, true);
        }));
    });
}

/// Returns the message of this thread's latest panic since the hook was installed.
pub(crate) fn last() -> Option<String> {
    LAST_MESSAGE.try_with(|message| message.borrow().clone()).ok().flatten()
}
