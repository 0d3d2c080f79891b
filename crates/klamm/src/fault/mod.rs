//! Fault injection: the builders that inject faults, and the types that define them.

mod breakpoint;
mod handle;
mod network;
mod node;
mod request;
mod request_list;
mod schema_registry;

pub use klamm_common::BreakpointKind;
pub use klamm_report::history::{AppliedFault, SentRequest};
use klamm_wire::ApiKey;
pub use klamm_world::ResponseCorruption;
// The old names and the internal types, which keep working.
#[doc(hidden)]
pub use klamm_world::fault::*;
#[doc(inline)]
pub use klamm_world::fault::{
    Breakpoint, Chance, ClusterFault, CutMode, DiskFault, DiskLocation, DiskOperation, DiskScope, Fault,
    FaultError, FaultId, FaultInfo, FaultSpec, FaultStatus, Link, LogWork, MessageFilter, NetworkFault,
    NodeFault, Peer, PowerLossPolicy, RequestAction, RequestFault, RequestFaultOptions, RequestMatch,
    RequestOrigin, SchemaRegistryAction, SchemaRegistryFault, SchemaRegistryMatch, Trigger, WrongCertificate,
};

pub use self::breakpoint::{ArmedBreakpoint, BreakpointBuilder};
pub use self::handle::{FaultHandle, OwnedFaultHandle};
pub use self::network::Network;
pub use self::node::Node;
pub use self::request::RequestRule;
pub use self::schema_registry::SchemaRegistryRule;
use crate::cluster::{BrokerId, Cluster};
use crate::error::Error;
use crate::server_handle::ServerHandle;

/// The entry point for injecting, listing and healing a cluster's faults.
///
/// ```
/// use klamm::{ApiKey, Cluster, ErrorCode};
///
/// # fn main() -> Result<(), klamm::Error> {
/// let cluster = Cluster::builder().topic("orders", 1, 3).faults_may_not_fire().start_blocking()?;
/// // Apply the second produce request to "orders", but drop its response.
/// let lost = cluster.faults().on_client(ApiKey::Produce).topic("orders").nth(2).drop_response()?;
/// // Fail 10% of all metadata requests.
/// let metadata = cluster.faults().on_client(ApiKey::Metadata);
/// metadata.chance_percent(10).error(ErrorCode::LeaderNotAvailable)?;
/// assert_eq!(lost.fired(), 0);
/// // No client has connected, so neither fault has fired.
/// assert_eq!(cluster.faults().unfired().len(), 2);
/// cluster.faults().heal_all();
/// # Ok(())
/// # }
/// ```
#[derive(Debug, Clone, Copy)]
pub struct Faults<'a> {
    handle: &'a ServerHandle,
}

impl<'a> Faults<'a> {
    /// Starts a rule for the requests of one API. Add filters, then call an action to inject the
    /// fault. A Fetch rule matches only consumers, unless it names a sender.
    pub fn on(self, api: impl Into<ApiKey>) -> RequestRule<'a> {
        RequestRule {
            handle: self.handle,
            filter: RequestMatch::api(api.into()),
            options: RequestFaultOptions::default(),
            must_fire: true,
        }
    }

    /// Like [`Faults::on`], but only for requests from clients. Brokers also send some APIs, such
    /// as ListOffsets.
    pub fn on_client(self, api: impl Into<ApiKey>) -> RequestRule<'a> {
        self.on(api).from_clients()
    }

    /// Starts a rule for the requests of any API.
    pub fn on_any_request(self) -> RequestRule<'a> {
        RequestRule {
            handle: self.handle,
            filter: RequestMatch::any(),
            options: RequestFaultOptions::default(),
            must_fire: true,
        }
    }

    /// Starts a rule for the requests to the Schema Registry.
    pub fn on_schema_registry(self) -> SchemaRegistryRule<'a> {
        SchemaRegistryRule { handle: self.handle, filter: SchemaRegistryMatch::default(), must_fire: true }
    }

    /// Injects a fault that is given as a value, for a test that generates its faults.
    ///
    /// # Errors
    ///
    /// Returns [`Error::Fault`] if the fault is invalid, in which case it has no effect. The same
    /// applies to the other methods that inject a fault.
    #[track_caller]
    pub fn inject(self, fault: impl Into<Fault>) -> Result<FaultHandle<'a>, Error> {
        inject(self.handle, fault)
    }

    /// Like [`Faults::inject`], for a common failure that needs a further filter.
    ///
    /// ```
    /// # fn main() -> Result<(), klamm::Error> {
    /// let cluster = klamm::Cluster::builder().topic("orders", 1, 3).start_blocking()?;
    /// # use klamm::fault::FaultSpec;
    /// let spec = FaultSpec::rebalance_mid_batch("billing").client_id("billing-1").nth(2);
    /// assert!(cluster.faults().inject_spec(spec)?.may_not_fire().is_armed());
    /// # Ok(())
    /// # }
    /// ```
    ///
    /// # Errors
    ///
    /// Returns [`Error::Fault`] if the fault is invalid or cannot apply.
    #[track_caller]
    pub fn inject_spec(self, spec: FaultSpec) -> Result<FaultHandle<'a>, Error> {
        Ok(FaultHandle { handle: self.handle, id: self.handle.inject(spec)? })
    }

    /// Moves a partition's leadership to another in-sync replica immediately.
    ///
    /// # Errors
    ///
    /// Returns an error if the replica is not in the ISR or is already the leader.
    pub fn move_leader(self, topic: &str, partition: i32, to: impl Into<BrokerId>) -> Result<(), Error> {
        let partition = crate::topic_partition(topic, partition);
        self.inject(ClusterFault::MoveLeader { partition, to: to.into().node() }).map(drop)
    }

    /// Moves a group's coordinator to another broker immediately.
    ///
    /// # Errors
    ///
    /// Returns an error if the group does not exist, or if the broker has no in-sync replica of the
    /// group's `__consumer_offsets` partition.
    pub fn move_coordinator(self, group: &str, to: impl Into<BrokerId>) -> Result<(), Error> {
        let group = crate::str_bytes(group);
        self.inject(ClusterFault::MoveCoordinator { group, to: to.into().node() }).map(drop)
    }

    /// Freezes a partition's ISR until the fault is healed.
    ///
    /// # Errors
    ///
    /// Returns an error if the partition does not exist.
    #[track_caller]
    pub fn hold_isr(self, topic: &str, partition: i32) -> Result<FaultHandle<'a>, Error> {
        self.inject(ClusterFault::HoldIsr { partition: crate::topic_partition(topic, partition) })
    }

    /// Makes the controller set a partition's ISR, regardless of what the replicas contain.
    ///
    /// # Errors
    ///
    /// Returns an error if `isr` includes a broker that is not a replica, or omits the leader.
    pub fn set_isr(
        self,
        topic: &str,
        partition: i32,
        isr: &[impl Into<BrokerId> + Copy],
    ) -> Result<(), Error> {
        let isr = isr.iter().map(|id| (*id).into().node()).collect();
        let partition = crate::topic_partition(topic, partition);
        self.inject(ClusterFault::SetIsr { partition, isr }).map(drop)
    }

    /// Rolls a new log segment on every replica of a partition.
    ///
    /// # Errors
    ///
    /// Returns an error if the partition does not exist.
    pub fn roll_now(self, topic: &str, partition: i32) -> Result<(), Error> {
        self.log_work(topic, partition, LogWork::Roll)
    }

    /// Applies retention on every replica of a partition immediately, without waiting for
    /// `log.retention.check.interval.ms`.
    ///
    /// # Errors
    ///
    /// Returns an error if the partition does not exist.
    pub fn apply_retention_now(self, topic: &str, partition: i32) -> Result<(), Error> {
        self.log_work(topic, partition, LogWork::ApplyRetention)
    }

    /// Compacts all segments except the active one on every replica of a partition, regardless of
    /// the dirty ratio. If no replica has anything to compact, the fault has not fired, which fails
    /// the test.
    ///
    /// # Errors
    ///
    /// Returns an error if the partition does not exist or its topic is not compacted.
    #[track_caller]
    pub fn compact_now(self, topic: &str, partition: i32) -> Result<(), Error> {
        self.log_work(topic, partition, LogWork::Compact)
    }

    #[track_caller]
    fn log_work(self, topic: &str, partition: i32, work: LogWork) -> Result<(), Error> {
        let partition = crate::topic_partition(topic, partition);
        self.inject(ClusterFault::Log { partition, work }).map(drop)
    }

    /// Starts a new controller with this node id and an empty disk.
    ///
    /// It follows the metadata quorum as an observer until a client adds it as a voter, as
    /// `kafka-metadata-quorum add-controller` does.
    ///
    /// # Errors
    ///
    /// Returns an error if the id is in use or the cluster has a data directory.
    pub fn add_controller(self, id: i32) -> Result<(), Error> {
        self.inject(ClusterFault::AddController { node: klamm_common::NodeId(id) }).map(drop)
    }

    /// Makes a group's coordinator start a rebalance.
    ///
    /// # Errors
    ///
    /// Returns an error if the group does not exist or has no members.
    pub fn force_rebalance(self, group: &str) -> Result<(), Error> {
        self.inject(ClusterFault::ForceRebalance { group: crate::str_bytes(group) }).map(drop)
    }

    /// Makes a group's coordinator expire a member's session. `member` is the member id or the
    /// member's `client.id`.
    ///
    /// # Errors
    ///
    /// Returns an error if the group or the member does not exist.
    pub fn expire_member(self, group: &str, member: &str) -> Result<(), Error> {
        let (group, member) = (crate::str_bytes(group), crate::str_bytes(member));
        self.inject(ClusterFault::ExpireMember { group, member }).map(drop)
    }

    /// Returns all injected faults, including those that have ended.
    pub fn infos(self) -> Vec<FaultInfo> {
        self.handle.inspect(klamm_world::World::fault_infos)
    }

    /// Like [`Faults::infos`], but only for the faults that [`Fault`] can express.
    pub fn list(self) -> Vec<FaultStatus> {
        self.handle.inspect(klamm_world::World::faults)
    }

    /// Returns the faults of [`Faults::list`] that have not fired.
    pub fn unfired(self) -> Vec<FaultStatus> {
        self.handle.unfired_faults()
    }

    /// The old name of [`Self::unfired`].
    #[doc(hidden)]
    pub fn inert(self) -> Vec<FaultStatus> {
        self.unfired()
    }

    /// Asserts that every injected fault has fired, so that a test cannot pass because its fault
    /// had no effect.
    ///
    /// This check also runs [at the end of the test](crate::Builder::faults_must_fire), except for
    /// the faults marked with `may_not_fire`.
    ///
    /// # Panics
    ///
    /// Panics at the caller's location if a fault has not fired. The message includes the source
    /// line that injected the fault.
    #[track_caller]
    pub fn assert_all_fired(self) {
        self.handle.assert_all_fired();
    }

    /// Heals all faults and releases everything that they hold.
    pub fn heal_all(self) {
        self.handle.command(klamm_world::Command::HealAll);
    }
}

/// # Request, network and node faults
///
/// Dropping a fault's handle does not heal the fault. Call `heal()` on it.
impl Cluster {
    /// Returns the entry point for injecting, listing and healing faults.
    pub const fn faults(&self) -> Faults<'_> {
        Faults { handle: self.handle() }
    }

    /// Returns the network, to inject faults between nodes or between nodes and clients.
    pub const fn network(&self) -> Network<'_> {
        Network { handle: self.handle() }
    }

    /// Returns a node, for a controller's faults and for those that [`Cluster::broker`] does not
    /// offer. The first controller's id is 100 by default.
    pub fn node(&self, id: impl Into<BrokerId>) -> Node<'_> {
        Node { handle: self.handle(), id: id.into().node() }
    }

    /// Starts configuring a breakpoint, which holds a node at a named point.
    /// `docs/reference/faults.md` lists the names.
    ///
    /// ```
    /// # fn main() -> Result<(), klamm::Error> {
    /// let cluster = klamm::Cluster::builder().topic("orders", 1, 3).start_blocking()?;
    /// let breakpoint = cluster.breakpoint("after_append_before_ack").partition("orders", 0);
    /// let held = breakpoint.may_not_fire().arm()?;
    /// // After a client produces, `held.reached().await` returns once the batch is in the log.
    /// assert_eq!(held.held(), 0);
    /// held.release();
    /// # Ok(())
    /// # }
    /// ```
    pub fn breakpoint(&self, name: &str) -> BreakpointBuilder<'_> {
        BreakpointBuilder::new(self.handle(), name)
    }
}

#[track_caller]
fn inject(handle: &ServerHandle, fault: impl Into<Fault>) -> Result<FaultHandle<'_>, Error> {
    let id = handle.inject(FaultSpec::Basic(fault.into()))?;
    Ok(FaultHandle { handle, id })
}
