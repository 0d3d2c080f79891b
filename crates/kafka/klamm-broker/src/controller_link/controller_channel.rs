//! Requests to the active controller (`NodeToControllerChannelManager`), and the choice of the
//! controller to fetch metadata from.
//!
//! The active controller is discovered only through metadata fetches
//! (`RaftControllerNodeProvider`). Requests to a controller that is unreachable or inactive are
//! retried there until a fetch discovers a new leader.

use std::time::Duration;

use klamm_common::{CallId, ClientIdentity, Ctx, NodeId, Rng, TimerTable, Timestamp};
use klamm_sorted::SortedMap;
use klamm_wire::{Request, StrBytes};
use rustc_hash::FxHashMap;

use crate::storage::log_dirs::Dir;

/// The initial backoff after a metadata fetch fails to reach a controller
/// (`KafkaRaftManager.buildNetworkClient`).
const RECONNECT_BACKOFF: Duration = Duration::from_millis(50);
/// The maximum reconnect backoff.
const RECONNECT_BACKOFF_MAX: Duration = Duration::from_millis(500);
/// The backoff after an unusable response (`controller.quorum.retry.backoff.ms`).
const RETRY_BACKOFF: Duration = Duration::from_millis(20);

/// The timers of the controller link.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Timer {
    /// Register, or send a heartbeat.
    Heartbeat,
    /// The controlled shutdown timed out.
    ControlledShutdownTimeout,
    /// Fetch the metadata log again after a failure.
    MetadataRetry,
    /// Retry sending directory assignments after a failure.
    Assignments,
    /// The deadline for reporting a failed log directory to the controller.
    DirectoryFailure(Dir),
    /// The deadline for registering with the controller.
    RegistrationTimeout,
    /// The deadline for being unfenced for the first time.
    StartupTimeout,
}

/// The kind of an in-flight request to a controller.
#[derive(Debug, Clone)]
pub(crate) enum Call {
    Registration,
    Heartbeat,
    /// A fetch of the metadata log.
    MetadataFetch,
    /// A fetch of one chunk of a metadata snapshot.
    MetadataSnapshot,
    /// Automatic creation of these topics.
    CreateTopics(Vec<StrBytes>),
    /// Allocation of a producer ID block.
    ProducerIds,
    AssignReplicasToDirs,
}

/// The presumed active controller, the fetch backoff of each controller, and the in-flight
/// requests.
#[derive(Debug, Clone)]
pub(crate) struct ControllerChannel {
    controllers: Vec<NodeId>,
    /// The leader of the latest known epoch. Initially the first controller, as a guess.
    active: NodeId,
    /// The time until which each controller is excluded from fetching.
    backoff_until: SortedMap<NodeId, Timestamp>,
    /// The number of consecutive connection failures of each controller.
    connect_failures: SortedMap<NodeId, u32>,
    /// The target of the in-flight metadata fetch.
    pub(crate) fetching_from: Option<NodeId>,
    pub(crate) timers: TimerTable<Timer>,
    /// The in-flight requests.
    pub(crate) calls: FxHashMap<CallId, Call>,
}

impl ControllerChannel {
    pub(crate) fn new(controllers: Vec<NodeId>) -> Self {
        Self {
            active: controllers.first().copied().unwrap_or(NodeId(-1)),
            controllers,
            backoff_until: SortedMap::new(),
            connect_failures: SortedMap::new(),
            fetching_from: None,
            timers: TimerTable::default(),
            calls: FxHashMap::default(),
        }
    }

    /// Returns the presumed active controller.
    pub(crate) const fn active(&self) -> NodeId {
        self.active
    }

    /// Records the active controller reported in a response.
    pub(crate) fn set_active(&mut self, leader: NodeId) {
        if leader.0 < 0 {
            return;
        }
        // The leader may have joined the quorum after this broker started.
        if !self.controllers.contains(&leader) {
            self.controllers.push(leader);
        }
        self.active = leader;
        self.backoff_until.remove(&leader);
    }

    /// Returns the delay before retrying a request that did not reach an active controller (the
    /// reconnect backoff of `NodeToControllerRequestThread` and of `AlterPartitionManager`).
    pub(crate) const fn retry_delay(&self) -> Duration {
        Duration::from_millis(50)
    }

    /// Picks the controller to fetch metadata from: the active one or, while that is in backoff, a
    /// random other one, to discover the current leader. Returns `None` if all are in backoff.
    fn fetch_target(&mut self, now: Timestamp, rng: &mut Rng) -> Option<NodeId> {
        self.backoff_until.retain(|_, until| *until > now);
        if !self.backoff_until.contains_key(&self.active) {
            return Some(self.active);
        }
        let available = |id: &&NodeId| **id != self.active && !self.backoff_until.contains_key(id);
        let available: Vec<NodeId> = self.controllers.iter().filter(available).copied().collect();
        match available[..] {
            [] => None,
            [only] => Some(only),
            _ => available.get(usize::try_from(rng.below(available.len() as u64)).unwrap_or(0)).copied(),
        }
    }

    /// Resets the controller's failure count after any response from it.
    pub(crate) fn on_reachable(&mut self, controller: NodeId) {
        self.connect_failures.remove(&controller);
    }

    /// Backs off briefly from a controller after an unusable response.
    pub(crate) fn backoff(&mut self, controller: NodeId, now: Timestamp) {
        self.backoff_until.insert(controller, now + RETRY_BACKOFF);
    }

    /// Backs off from an unreachable controller, exponentially and with 20% jitter.
    pub(crate) fn on_unreachable(&mut self, controller: NodeId, now: Timestamp, rng: &mut Rng) {
        let failures = self.connect_failures.entry(controller).or_default();
        let backoff = RECONNECT_BACKOFF.saturating_mul(1 << (*failures).min(4)).min(RECONNECT_BACKOFF_MAX);
        *failures += 1;
        let permille = 800 + u32::try_from(rng.below(401)).unwrap_or(0);
        self.backoff_until.insert(controller, now + backoff * permille / 1000);
    }

    /// Returns the time at which the earliest backoff ends.
    pub(crate) fn next_backoff_end(&self) -> Option<Timestamp> {
        self.backoff_until.values().min().copied()
    }

    /// Sends a request to the active controller, on behalf of `requester` if given. The caller must
    /// track the returned call ID.
    pub(crate) fn send(
        &self,
        ctx: &mut Ctx<'_>,
        requester: Option<Box<ClientIdentity>>,
        api_version: i16,
        request: Request,
        timeout_ms: u32,
    ) -> CallId {
        ctx.send_on_behalf_of(requester, self.active, api_version, request, timeout_ms)
    }

    /// Sends one of the broker's own requests to the active controller and tracks it as `call`.
    pub(super) fn send_tracked(
        &mut self,
        ctx: &mut Ctx<'_>,
        api_version: i16,
        request: Request,
        timeout_ms: u32,
        call: Call,
    ) {
        let id = self.send(ctx, None, api_version, request, timeout_ms);
        self.calls.insert(id, call);
    }

    /// Sends a metadata fetch to the active controller, or to another one while that is in backoff.
    /// Returns `false` if all are in backoff.
    pub(super) fn fetch(
        &mut self,
        ctx: &mut Ctx<'_>,
        api_version: i16,
        request: Request,
        timeout_ms: u32,
        call: Call,
    ) -> bool {
        let Some(target) = self.fetch_target(ctx.now, ctx.rng) else { return false };
        self.fetching_from = Some(target);
        let id = ctx.send(target, api_version, request, timeout_ms);
        self.calls.insert(id, call);
        true
    }
}
