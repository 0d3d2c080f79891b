//! The error type that lets a cluster know that its test is failing.
//!
//! A destructor cannot see the value that its function returns. But `?` converts an error before
//! the function's variables are dropped, so the conversion can leave a note for them.

use std::cell::RefCell;
use std::error::Error;
use std::fmt;
use std::panic::Location;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError, Weak};

use crate::{exit_failures, return_type};

thread_local! {
    static LATEST: RefCell<Weak<Failure>> = const { RefCell::new(Weak::new()) };
}

/// The return type of a test that uses `?`. It accepts any error.
///
/// A cluster that is dropped while its test returns this error reports the failure as it would a
/// panic: it prints its findings and writes its report. With another return type, the cluster
/// cannot know that the test failed, unless the test has `#[klamm::test]`.
pub type TestResult<T = ()> = Result<T, TestError>;

/// Any error, with the source line that returned it. See [`TestResult`].
pub struct TestError(Arc<Failure>);

struct Failure {
    /// The error, its sources and its location.
    message: String,
    /// Further failures of the test that it must not pass with, even if it handles this error.
    unreported: Mutex<Vec<String>>,
    /// Whether the error was formatted with `Debug`, as the harness does if a test returns it.
    is_printed: AtomicBool,
}

impl Failure {
    fn unreported(&self) -> MutexGuard<'_, Vec<String>> {
        self.unreported.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl<E: Into<Box<dyn Error>>> From<E> for TestError {
    #[track_caller]
    fn from(error: E) -> Self {
        let error = error.into();
        let mut message = error.to_string();
        let mut source = error.source();
        while let Some(cause) = source {
            // Many errors repeat their source in their own message.
            if !message.contains(&cause.to_string()) {
                message.push_str(&format!("\ncaused by: {cause}"));
            }
            source = cause.source();
        }
        let message = format!("{}\nat {}", message.trim_end(), Location::caller());
        let failure =
            Arc::new(Failure { message, unreported: Mutex::default(), is_printed: AtomicBool::new(false) });
        // The thread-local may already be destroyed if the thread is exiting.
        let _ = LATEST.try_with(|latest| latest.replace(Arc::downgrade(&failure)));
        Self(failure)
    }
}

impl fmt::Display for TestError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0.message)?;
        for failure in &*self.0.unreported() {
            write!(f, "\nalso, {failure}")?;
        }
        Ok(())
    }
}

/// Same as `Display`, because the test harness prints the `Debug` output of an error that a test
/// returns.
impl fmt::Debug for TestError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.is_printed.store(true, Ordering::Relaxed);
        fmt::Display::fmt(self, f)
    }
}

impl Drop for TestError {
    fn drop(&mut self) {
        // Nothing can be reported while the harness prints, because it has locked the output.
        if self.0.is_printed.load(Ordering::Relaxed) && !std::thread::panicking() {
            crate::reporter::report_failure(&self.0.message, false);
        }
        // The test may have handled this error, which must not excuse its other failures.
        let unreported = std::mem::take(&mut *self.0.unreported());
        assert!(unreported.is_empty() || std::thread::panicking(), "{}", unreported.join("\n"));
    }
}

fn in_flight() -> Option<Arc<Failure>> {
    LATEST.try_with(|latest| latest.borrow().upgrade()).ok().flatten()
}

/// Returns the message of this thread's latest [`TestError`], unless that has been dropped.
pub(crate) fn returned_error() -> Option<String> {
    in_flight().map(|failure| failure.message.clone())
}

/// Fails the current test from a destructor, without hiding the error that it is returning.
///
/// A [`TestError`] gets the message added. An error of another type is invisible here, and a panic
/// would discard it, so a test that can return one fails when the process exits.
///
/// # Panics
///
/// Panics with `message` in any other test.
pub fn fail_test(message: &str) {
    match in_flight() {
        Some(failure) => failure.unreported().push(message.to_owned()),
        None if return_type::may_return_other_error() => exit_failures::add(message),
        None => panic!(
            "{message}\nIf the test returned an error, this panic hides it; return klamm::TestResult to see it, \
             or use #[klamm::test]."
        ),
    }
}

#[cfg(test)]
mod tests {
    use std::panic::{AssertUnwindSafe, catch_unwind};

    use super::*;

    #[test]
    fn error_has_its_line_and_is_in_flight_until_it_is_dropped() {
        let parse = || -> TestResult<i32> { Ok("x".parse::<i32>()?) };
        let line = line!() - 1;
        let error = parse().unwrap_err();
        let expected = format!("invalid digit found in string\nat {}:{line}:", file!());
        assert!(format!("{error:?}").starts_with(&expected), "{error:?}");
        assert_eq!(returned_error(), Some(error.to_string()));
        drop(error);
        assert_eq!(returned_error(), None);
    }

    #[test]
    fn second_failure_is_printed_and_still_fails_the_test() {
        let error = TestError::from("first");
        fail_test("second");
        let printed = format!("{error:?}");
        assert!(printed.starts_with("first\n") && printed.ends_with("\nalso, second"), "{printed}");
        assert_eq!(error.to_string(), printed);
        assert!(catch_unwind(AssertUnwindSafe(|| drop(error))).is_err());
    }

    #[test]
    fn handled_error_does_not_excuse_a_second_failure() {
        let error = TestError::from("first");
        fail_test("second");
        let panic = catch_unwind(AssertUnwindSafe(|| drop(error))).unwrap_err();
        assert_eq!(panic.downcast_ref::<String>().unwrap(), "second");
    }
}
