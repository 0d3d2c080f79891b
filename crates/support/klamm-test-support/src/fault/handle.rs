//! The handles to an injected fault.

use std::sync::Arc;
use std::time::Duration;

use klamm_types::Error;
use klamm_types::fault::FaultId;

use super::{FaultTarget, InjectedFaults, block_on};

/// A handle to an injected fault. Dropping the handle does not heal the fault.
///
/// It borrows the cluster. To move it into a task, call [`FaultHandle::into_owned`].
#[derive(Debug, Clone, Copy)]
#[must_use = "use the handle to check whether the fault fired or to heal it, or drop it explicitly"]
pub struct FaultHandle<'a> {
    pub(super) target: &'a dyn FaultTarget,
    pub(super) id: FaultId,
}

impl FaultHandle<'_> {
    /// Returns the id that identifies the fault in the trace.
    pub const fn id(self) -> FaultId {
        self.id
    }

    /// Returns a handle that does not borrow the cluster.
    pub fn into_owned(self) -> OwnedFaultHandle {
        OwnedFaultHandle { faults: self.target.injected(), id: self.id }
    }

    /// Returns the number of times the fault has fired.
    pub fn fired(self) -> u64 {
        self.into_owned().fired()
    }

    /// Waits until the fault has fired at least `times` times.
    ///
    /// # Errors
    ///
    /// Returns [`Error::Timeout`] after `timeout`, with the reason why the fault has
    /// not fired.
    pub async fn wait_until_fired(self, times: u64, timeout: Duration) -> Result<(), Error> {
        self.into_owned().wait_until_fired(times, timeout).await
    }

    /// Like [`Self::wait_until_fired`], but blocks.
    ///
    /// # Errors
    ///
    /// See [`Self::wait_until_fired`].
    pub fn wait_until_fired_blocking(self, times: u64, timeout: Duration) -> Result<(), Error> {
        self.into_owned().wait_until_fired_blocking(times, timeout)
    }

    /// Returns the number of messages that the fault is currently holding.
    pub fn held(self) -> usize {
        self.into_owned().held()
    }

    /// Returns `true` if the fault can still fire.
    pub fn is_armed(self) -> bool {
        self.into_owned().is_armed()
    }

    /// Heals the fault and releases everything that it holds. Does nothing if the fault has already
    /// ended.
    #[track_caller]
    pub fn heal(self) {
        self.into_owned().heal();
    }

    /// Lets the test pass although this fault never fired.
    pub fn may_not_fire(self) -> Self {
        self.target.make_optional(self.id);
        self
    }

    /// Calls [`Self::may_not_fire`] unless `must_fire`.
    pub(super) fn with_must_fire(self, must_fire: bool) -> Self {
        if must_fire { self } else { self.may_not_fire() }
    }
}

/// A [`FaultHandle`] that can move into a task or a thread.
///
/// It does not keep the cluster running. After a cluster of the `klamm` crate has been dropped or
/// reset, it reports the fault's last state, and healing does nothing.
#[derive(Debug, Clone)]
#[must_use = "use the handle to check whether the fault fired or to heal it, or drop it explicitly"]
pub struct OwnedFaultHandle {
    faults: Arc<dyn InjectedFaults>,
    id: FaultId,
}

impl OwnedFaultHandle {
    /// Returns the id that identifies the fault in the trace.
    pub const fn id(&self) -> FaultId {
        self.id
    }

    /// Returns the number of times the fault has fired.
    pub fn fired(&self) -> u64 {
        self.faults.status(self.id).map_or(0, |fault| fault.fired)
    }

    /// Waits until the fault has fired at least `times` times.
    ///
    /// # Errors
    ///
    /// See [`FaultHandle::wait_until_fired`].
    pub async fn wait_until_fired(&self, times: u64, timeout: Duration) -> Result<(), Error> {
        Arc::clone(&self.faults).wait_until_fired(self.id, times, timeout).await
    }

    /// Like [`Self::wait_until_fired`], but blocks.
    ///
    /// # Errors
    ///
    /// See [`FaultHandle::wait_until_fired`].
    pub fn wait_until_fired_blocking(&self, times: u64, timeout: Duration) -> Result<(), Error> {
        block_on(self.wait_until_fired(times, timeout))
    }

    /// Returns the number of messages that the fault is currently holding.
    pub fn held(&self) -> usize {
        self.faults.status(self.id).map_or(0, |fault| fault.held)
    }

    /// Returns `true` if the fault can still fire.
    pub fn is_armed(&self) -> bool {
        self.faults.status(self.id).is_some_and(|fault| fault.armed)
    }

    /// Heals the fault and releases everything that it holds. Does nothing if the fault has already
    /// ended.
    #[track_caller]
    pub fn heal(&self) {
        self.faults.heal(self.id);
    }
}
