//! The id, status and handle of an injected fault.

use std::fmt;
use std::sync::Arc;
use std::time::Duration;

use tinyjson::JsonValue;

use crate::api::Api;
use crate::cluster_handle::ClusterHandle;
use crate::error::Error;
use crate::json::Json as _;
use crate::or_panic;

/// The id of an injected fault.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct FaultId(pub u32);

/// The status of an injected fault.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct FaultStatus {
    /// The fault's id.
    pub id: FaultId,
    /// A human-readable description of the fault.
    pub fault: String,
    /// Whether the fault can still fire, which means that it is neither healed nor exhausted.
    pub armed: bool,
    /// The number of times the fault has fired.
    pub fired: u64,
    /// The number of messages or operations that the fault is currently holding.
    pub held: usize,
}

impl FaultStatus {
    pub(crate) fn read(value: &JsonValue) -> Self {
        let count = |name| value.at(name).number().unwrap_or_default();
        Self {
            id: FaultId(count("id").try_into().unwrap_or_default()),
            fault: value.at("text").string_or_empty(),
            armed: value.at("armed").is_true(),
            fired: count("fired").try_into().unwrap_or_default(),
            held: count("held").try_into().unwrap_or_default(),
        }
    }
}

impl fmt::Display for FaultStatus {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let state = if self.armed { "armed" } else { "ended" };
        write!(f, "fault {} ({}): {state}, fired {} times", self.id.0, self.fault, self.fired)
    }
}

/// A handle to an injected fault. Dropping the handle does not heal the fault.
#[derive(Debug, Clone, Copy)]
#[must_use = "use the handle to check whether the fault fired or to heal it, or drop it explicitly"]
pub struct FaultHandle<'a> {
    handle: &'a ClusterHandle,
    id: u32,
}

impl FaultHandle<'_> {
    /// Returns the id that identifies the fault in the trace.
    pub const fn id(self) -> FaultId {
        FaultId(self.id)
    }

    /// Returns a handle that does not borrow the cluster, and so can move into a task.
    pub fn into_owned(self) -> OwnedFaultHandle {
        OwnedFaultHandle { api: Arc::clone(&self.handle.api), id: self.id }
    }

    /// Returns the number of times the fault has fired.
    #[track_caller]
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
    #[track_caller]
    pub fn held(self) -> usize {
        self.into_owned().held()
    }

    /// Returns `true` if the fault can still fire.
    #[track_caller]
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
        self.handle.make_optional(self.id);
        self
    }
}

/// A [`FaultHandle`] that can move into a task or a thread. It does not keep the cluster running,
/// so its methods fail after the cluster has been dropped.
#[derive(Debug, Clone)]
#[must_use = "use the handle to check whether the fault fired or to heal it, or drop it explicitly"]
pub struct OwnedFaultHandle {
    api: Arc<Api>,
    id: u32,
}

impl OwnedFaultHandle {
    /// Returns the id that identifies the fault in the trace.
    pub const fn id(&self) -> FaultId {
        FaultId(self.id)
    }

    /// Returns the number of times the fault has fired.
    #[track_caller]
    pub fn fired(&self) -> u64 {
        self.status().fired
    }

    /// Waits until the fault has fired at least `times` times.
    ///
    /// # Errors
    ///
    /// Returns [`Error::Timeout`] after `timeout`, with the reason why the fault has
    /// not fired.
    pub async fn wait_until_fired(&self, times: u64, timeout: Duration) -> Result<(), Error> {
        self.api.wait(self.wait_name(times), self.fired_path(times), timeout).await.map(drop)
    }

    /// Like [`Self::wait_until_fired`], but blocks.
    ///
    /// # Errors
    ///
    /// See [`Self::wait_until_fired`].
    pub fn wait_until_fired_blocking(&self, times: u64, timeout: Duration) -> Result<(), Error> {
        self.api.wait_blocking(self.wait_name(times), &self.fired_path(times), timeout).map(drop)
    }

    /// Returns the number of messages that the fault is currently holding.
    #[track_caller]
    pub fn held(&self) -> usize {
        self.status().held
    }

    /// Returns `true` if the fault can still fire.
    #[track_caller]
    pub fn is_armed(&self) -> bool {
        self.status().armed
    }

    /// Heals the fault and releases everything that it holds. Does nothing if the fault has already
    /// ended.
    #[track_caller]
    pub fn heal(&self) {
        or_panic(self.api.heal(self.id));
    }

    fn wait_name(&self, times: u64) -> String {
        format!("wait_until_fired({times}) of fault {}", self.id)
    }

    fn fired_path(&self, times: u64) -> String {
        format!("/v1/faults/{}/fired?times={times}", self.id)
    }

    #[track_caller]
    fn status(&self) -> FaultStatus {
        FaultStatus::read(&or_panic(self.api.get(&format!("/v1/faults/{}", self.id))))
    }
}

/// Injects a fault given as a line of the scenario language.
#[track_caller]
pub(super) fn inject<'a>(handle: &'a ClusterHandle, line: &str) -> Result<FaultHandle<'a>, Error> {
    Ok(FaultHandle { handle, id: handle.inject(line)? })
}
