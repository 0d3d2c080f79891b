//! The entry point for faults, and the faults that change the state of a cluster.

use klamm_types::fault::{ClusterFault, Fault, FaultStatus, LogWork, RequestMatch, SchemaRegistryMatch};
use klamm_types::{ApiKey, BrokerId, Error, NodeId};

use super::{FaultHandle, FaultTarget, RequestRule, SchemaRegistryRule, inject, owned, topic_partition};

/// The entry point for injecting, listing and healing a cluster's faults.
#[derive(Debug, Clone, Copy)]
pub struct Faults<'a> {
    pub(super) target: &'a dyn FaultTarget,
}

impl<'a> Faults<'a> {
    /// Starts a rule for the requests of one API. Add filters, then call an action to inject the
    /// fault. A Fetch rule matches only consumers, unless it names a sender.
    pub fn on(self, api: impl Into<ApiKey>) -> RequestRule<'a> {
        RequestRule { target: self.target, filter: RequestMatch::api(api.into()), must_fire: true }
    }

    /// Like [`Faults::on`], but only for requests from clients. Brokers also send some APIs, such
    /// as ListOffsets.
    pub fn on_client(self, api: impl Into<ApiKey>) -> RequestRule<'a> {
        self.on(api).from_clients()
    }

    /// Starts a rule for the requests of any API.
    pub fn on_any_request(self) -> RequestRule<'a> {
        RequestRule { target: self.target, filter: RequestMatch::any(), must_fire: true }
    }

    /// Starts a rule for the requests to the Schema Registry.
    pub fn on_schema_registry(self) -> SchemaRegistryRule<'a> {
        SchemaRegistryRule { target: self.target, filter: SchemaRegistryMatch::default(), must_fire: true }
    }

    /// Injects a fault that is given as a value, such as `Fault::lose_ack("orders").nth(2)`.
    ///
    /// # Errors
    ///
    /// Returns an error if the fault is invalid, in which case it has no effect. The same
    /// applies to the other methods that inject a fault.
    #[track_caller]
    pub fn inject(self, fault: impl Into<Fault>) -> Result<FaultHandle<'a>, Error> {
        inject(self.target, fault)
    }

    /// Moves a partition's leadership to another in-sync replica immediately.
    ///
    /// # Errors
    ///
    /// Returns an error if the replica is not in the ISR or is already the leader.
    #[track_caller]
    pub fn move_leader(self, topic: &str, partition: i32, to: impl Into<BrokerId>) -> Result<(), Error> {
        let partition = topic_partition(topic, partition);
        self.target.apply(ClusterFault::MoveLeader { partition, to: to.into().node() }.into())
    }

    /// Moves a group's coordinator to another broker immediately.
    ///
    /// # Errors
    ///
    /// Returns an error if the group does not exist, or if the broker has no in-sync replica of the
    /// group's `__consumer_offsets` partition.
    #[track_caller]
    pub fn move_coordinator(self, group: &str, to: impl Into<BrokerId>) -> Result<(), Error> {
        let group = owned(group);
        self.target.apply(ClusterFault::MoveCoordinator { group, to: to.into().node() }.into())
    }

    /// Freezes a partition's ISR until the fault is healed.
    ///
    /// # Errors
    ///
    /// Returns an error if the partition does not exist.
    #[track_caller]
    pub fn hold_isr(self, topic: &str, partition: i32) -> Result<FaultHandle<'a>, Error> {
        self.inject(ClusterFault::HoldIsr { partition: topic_partition(topic, partition) })
    }

    /// Makes the controller set a partition's ISR, regardless of what the replicas contain.
    ///
    /// # Errors
    ///
    /// Returns an error if `isr` includes a broker that is not a replica, or omits the leader.
    #[track_caller]
    pub fn set_isr(
        self,
        topic: &str,
        partition: i32,
        isr: &[impl Into<BrokerId> + Copy],
    ) -> Result<(), Error> {
        let isr = isr.iter().map(|id| (*id).into().node()).collect();
        let partition = topic_partition(topic, partition);
        self.target.apply(ClusterFault::SetIsr { partition, isr }.into())
    }

    /// Rolls a new log segment on every replica of a partition.
    ///
    /// # Errors
    ///
    /// Returns an error if the partition does not exist.
    #[track_caller]
    pub fn roll_now(self, topic: &str, partition: i32) -> Result<(), Error> {
        self.log_work(topic, partition, LogWork::Roll)
    }

    /// Applies retention on every replica of a partition immediately, without waiting for
    /// `log.retention.check.interval.ms`.
    ///
    /// # Errors
    ///
    /// Returns an error if the partition does not exist.
    #[track_caller]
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
        let partition = topic_partition(topic, partition);
        self.target.apply(ClusterFault::Log { partition, work }.into())
    }

    /// Starts a new controller with this node id and an empty disk.
    ///
    /// It follows the metadata quorum as an observer until a client adds it as a voter, as
    /// `kafka-metadata-quorum add-controller` does.
    ///
    /// # Errors
    ///
    /// Returns an error if the id is in use or the cluster has a data directory.
    #[track_caller]
    pub fn add_controller(self, id: i32) -> Result<(), Error> {
        self.target.apply(ClusterFault::AddController { node: NodeId(id) }.into())
    }

    /// Makes a group's coordinator start a rebalance.
    ///
    /// # Errors
    ///
    /// Returns an error if the group does not exist or has no members.
    #[track_caller]
    pub fn force_rebalance(self, group: &str) -> Result<(), Error> {
        self.target.apply(ClusterFault::ForceRebalance { group: owned(group) }.into())
    }

    /// Makes a group's coordinator expire a member's session. `member` is the member id or the
    /// member's `client.id`.
    ///
    /// # Errors
    ///
    /// Returns an error if the group or the member does not exist.
    #[track_caller]
    pub fn expire_member(self, group: &str, member: &str) -> Result<(), Error> {
        let (group, member) = (owned(group), owned(member));
        self.target.apply(ClusterFault::ExpireMember { group, member }.into())
    }

    /// Returns all injected faults, including those that have ended.
    #[track_caller]
    pub fn list(self) -> Vec<FaultStatus> {
        self.target.list()
    }

    /// Returns the current test's faults that have not fired.
    #[track_caller]
    pub fn unfired(self) -> Vec<FaultStatus> {
        self.target.unfired()
    }

    /// Asserts that every injected fault has fired, so that a test cannot pass because its fault
    /// had no effect.
    ///
    /// This check also runs at the end of the test, except for
    /// the faults marked with `may_not_fire`.
    ///
    /// # Panics
    ///
    /// Panics at the caller's location if a fault has not fired. The message includes the source
    /// line that injected the fault.
    #[track_caller]
    pub fn assert_all_fired(self) {
        self.target.assert_all_fired();
    }

    /// Heals all faults and releases everything that they hold.
    #[track_caller]
    pub fn heal_all(self) {
        self.target.heal_all();
    }
}
