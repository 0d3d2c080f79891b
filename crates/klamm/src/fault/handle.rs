//! The handles to an injected fault.

use std::sync::Arc;
use std::time::{Duration, Instant};

use klamm_report::Wait;
use klamm_world::{FaultId, FaultInfo, World};

use crate::error::Error;
use crate::report::LiveHistory;
use crate::server_handle::ServerHandle;

/// A handle to an injected fault. Dropping the handle does not heal the fault.
///
/// It borrows the cluster. To move it into a task, call [`FaultHandle::into_owned`].
#[derive(Debug, Clone, Copy)]
#[must_use = "use the handle to check whether the fault fired or to heal it, or drop it explicitly"]
pub struct FaultHandle<'a> {
    pub(super) handle: &'a ServerHandle,
    pub(super) id: FaultId,
}

impl FaultHandle<'_> {
    /// Returns the id that identifies the fault in the trace.
    pub const fn id(self) -> FaultId {
        self.id
    }

    /// Returns a handle that does not borrow the cluster.
    ///
    /// ```
    /// # #[tokio::main(flavor = "current_thread")]
    /// # async fn main() -> klamm::TestResult {
    /// # let cluster = klamm::Cluster::builder().start().await?;
    /// let outage = cluster.brokers_down()?.into_owned();
    /// tokio::spawn(async move { outage.heal() }).await?;
    /// # Ok(())
    /// # }
    /// ```
    pub fn into_owned(self) -> OwnedFaultHandle {
        OwnedFaultHandle { history: Arc::clone(&self.handle.history), id: self.id }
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
        self.handle.optional_faults.lock().push(self.id);
        self
    }

    /// Calls [`Self::may_not_fire`] unless `must_fire`.
    pub(super) fn with_must_fire(self, must_fire: bool) -> Self {
        if must_fire { self } else { self.may_not_fire() }
    }
}

/// A [`FaultHandle`] that can move into a task or a thread.
///
/// It does not keep the cluster running. After the cluster has been dropped or reset, it reports
/// the fault's last state, and healing does nothing.
#[derive(Debug, Clone)]
#[must_use = "use the handle to check whether the fault fired or to heal it, or drop it explicitly"]
pub struct OwnedFaultHandle {
    history: Arc<LiveHistory>,
    id: FaultId,
}

impl OwnedFaultHandle {
    /// Returns the id that identifies the fault in the trace.
    pub const fn id(&self) -> FaultId {
        self.id
    }

    /// Returns the number of times the fault has fired.
    pub fn fired(&self) -> u64 {
        self.info().map_or(0, |fault| fault.fired)
    }

    /// Waits until the fault has fired at least `times` times.
    ///
    /// # Errors
    ///
    /// See [`FaultHandle::wait_until_fired`].
    pub async fn wait_until_fired(&self, times: u64, timeout: Duration) -> Result<(), Error> {
        let (wait, start) = (Wait::new(times, timeout), Instant::now());
        let poll = |world: &World| {
            let (fault, reason) = (world.fault_info(self.id)?, world.unfired_reason(self.id));
            match wait.poll_fault(&fault, reason.as_deref(), start.elapsed()) {
                Ok(has_fired) => has_fired.then_some(Ok(())),
                Err(state) => Some(Err(Error::Timeout { after: timeout, state })),
            }
        };
        let wait = async {
            self.history.server.wait_for(Duration::MAX, poll).await.expect("only the poll ends the wait")
        };
        self.history.monitor.wait(format!("wait_until_fired({times}) of fault {}", self.id), wait).await
    }

    /// Like [`Self::wait_until_fired`], but blocks.
    ///
    /// # Errors
    ///
    /// See [`FaultHandle::wait_until_fired`].
    pub fn wait_until_fired_blocking(&self, times: u64, timeout: Duration) -> Result<(), Error> {
        crate::block_on(self.wait_until_fired(times, timeout))
    }

    /// Returns the number of messages that the fault is currently holding.
    pub fn held(&self) -> usize {
        self.info().map_or(0, |fault| fault.held)
    }

    /// Returns `true` if the fault can still fire.
    pub fn is_armed(&self) -> bool {
        self.info().is_some_and(|fault| fault.armed)
    }

    /// Heals the fault and releases everything that it holds. Does nothing if the fault has already
    /// ended.
    #[track_caller]
    pub fn heal(&self) {
        // The only possible errors mean that there is nothing to heal.
        let _ = self.history.act(format!("heal fault {}", self.id), || self.history.server.heal(self.id));
    }

    fn info(&self) -> Option<FaultInfo> {
        self.history.server.inspect(|world| world.fault_info(self.id))
    }
}
