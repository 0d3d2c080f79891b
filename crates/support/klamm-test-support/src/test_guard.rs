//! Gives one test at a time a shared cluster.

use std::ops::Deref;
use std::sync::{Condvar, Mutex, PoisonError};
use std::thread::{self, ThreadId};

use crate::{fail_test, lock};

/// The lock of a shared cluster. Unlike a `Mutex`, a failed test does not poison it.
#[derive(Debug, Default)]
pub struct TestLock {
    holder: Mutex<Option<ThreadId>>,
    released: Condvar,
}

impl TestLock {
    /// Waits until no other test has the cluster. The guard calls `end_test` when it is dropped,
    /// and fails the test with the messages that it returns.
    ///
    /// # Panics
    ///
    /// Panics if this thread already has a guard for the cluster.
    #[track_caller]
    pub fn acquire<'a, C>(&'a self, cluster: &'a C, end_test: fn(&C) -> Vec<String>) -> TestGuard<'a, C> {
        let current = Some(thread::current().id());
        let is_reentered = *lock(&self.holder) == current;
        assert!(!is_reentered, "for_test() was called again while this test has a guard; use that guard");
        let holder = self.released.wait_while(lock(&self.holder), |holder| holder.is_some());
        *holder.unwrap_or_else(PoisonError::into_inner) = current;
        TestGuard { cluster, end_test, _release: Release(self) }
    }
}

/// Releases the lock, also if the end of the test panics.
#[derive(Debug)]
struct Release<'a>(&'a TestLock);

impl Drop for Release<'_> {
    fn drop(&mut self) {
        *lock(&self.0.holder) = None;
        self.0.released.notify_one();
    }
}

/// One test's exclusive use of a shared cluster, returned by `Cluster::for_test`. It dereferences
/// to the cluster.
///
/// Dropping it reports the test's failure, restores the cluster, and lets the next test start.
#[derive(Debug)]
#[must_use = "dropping the guard ends the test's use of the cluster"]
pub struct TestGuard<'a, C> {
    cluster: &'a C,
    end_test: fn(&C) -> Vec<String>,
    _release: Release<'a>,
}

impl<C> Deref for TestGuard<'_, C> {
    type Target = C;

    fn deref(&self) -> &C {
        self.cluster
    }
}

impl<C> Drop for TestGuard<'_, C> {
    fn drop(&mut self) {
        let failures = (self.end_test)(self.cluster).join("\n");
        if failures.is_empty() {
            return;
        }
        if thread::panicking() {
            eprintln!("klamm: {failures}");
        } else {
            fail_test(&failures);
        }
    }
}
