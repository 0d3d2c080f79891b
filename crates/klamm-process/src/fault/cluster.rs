//! The `Faults` entry point, and faults that change the cluster's state.

use std::fmt::Display;

use super::handle::{FaultHandle, FaultStatus, inject};
use super::names_generated::ApiKey;
use super::request::RequestRule;
use super::schema_registry::SchemaRegistryRule;
use crate::cluster_handle::ClusterHandle;
use crate::error::Error;
use crate::ids::BrokerId;
use crate::line::{Line, named, nodes, quoted};
use crate::or_panic;

/// The entry point for injecting, listing and healing a cluster's faults.
///
/// A fault that never fired [fails the test](crate::Builder::faults_must_fire).
#[derive(Debug, Clone, Copy)]
pub struct Faults<'a> {
    pub(super) handle: &'a ClusterHandle,
}

impl<'a> Faults<'a> {
    /// Starts a rule for the requests of one API. Add filters, then call an action to inject the
    /// fault. A Fetch rule matches only consumers, unless it names a sender.
    pub fn on(self, api: impl Into<ApiKey>) -> RequestRule<'a> {
        let name = api.into().name();
        RequestRule {
            handle: self.handle,
            line: Line::new("fault").arg(&name),
            query: format!("api={name}&"),
        }
    }

    /// Like [`Faults::on`], but only for requests from clients. Brokers also send some APIs, such
    /// as ListOffsets.
    pub fn on_client(self, api: impl Into<ApiKey>) -> RequestRule<'a> {
        self.on(api).from_clients()
    }

    /// Starts a rule for the requests of any API.
    pub fn on_any_request(self) -> RequestRule<'a> {
        RequestRule { handle: self.handle, line: Line::new("fault"), query: String::new() }
    }

    /// Starts a rule for the requests to the Schema Registry.
    pub fn on_schema_registry(self) -> SchemaRegistryRule<'a> {
        SchemaRegistryRule { handle: self.handle, line: Line::new("schema-registry-fault") }
    }

    /// Injects any fault, given as a step of the scenario language such as `disk 1 full=#true`.
    ///
    /// # Errors
    ///
    /// Returns [`Error::Refused`] if the fault is invalid, in which case it has no effect.
    #[track_caller]
    pub fn inject(self, step: &str) -> Result<FaultHandle<'a>, Error> {
        inject(self.handle, step)
    }

    /// Moves a partition's leadership to another in-sync replica immediately.
    ///
    /// # Errors
    ///
    /// Returns an error if the replica is not in the ISR or is already the leader.
    pub fn move_leader(self, topic: &str, partition: i32, to: impl Into<BrokerId>) -> Result<(), Error> {
        self.run_step("move-leader", &[&named(topic, partition), &to.into().0])
    }

    /// Moves a group's coordinator to another broker immediately.
    ///
    /// # Errors
    ///
    /// Returns an error if the group does not exist, or if the broker has no in-sync replica of the
    /// group's `__consumer_offsets` partition.
    pub fn move_coordinator(self, group: &str, to: impl Into<BrokerId>) -> Result<(), Error> {
        self.run_step("move-coordinator", &[&quoted(group), &to.into().0])
    }

    /// Freezes a partition's ISR until the fault is healed.
    ///
    /// # Errors
    ///
    /// Returns an error if the partition does not exist.
    #[track_caller]
    pub fn hold_isr(self, topic: &str, partition: i32) -> Result<FaultHandle<'a>, Error> {
        inject(self.handle, Line::new("hold-isr").arg(&named(topic, partition)).text())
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
        let isr: Vec<i32> = isr.iter().map(|id| (*id).into().0).collect();
        self.run_step("set-isr", &[&named(topic, partition), &nodes(&isr)])
    }

    /// Rolls a new log segment on every replica of a partition.
    ///
    /// # Errors
    ///
    /// Returns an error if the partition does not exist.
    pub fn roll_now(self, topic: &str, partition: i32) -> Result<(), Error> {
        self.run_step("roll", &[&named(topic, partition)])
    }

    /// Applies retention on every replica of a partition immediately.
    ///
    /// # Errors
    ///
    /// Returns an error if the partition does not exist.
    pub fn apply_retention_now(self, topic: &str, partition: i32) -> Result<(), Error> {
        self.run_step("apply-retention", &[&named(topic, partition)])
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
        self.handle.inject(Line::new("compact").arg(&named(topic, partition)).text()).map(drop)
    }

    /// Makes a group's coordinator start a rebalance.
    ///
    /// # Errors
    ///
    /// Returns an error if the group does not exist or has no members.
    pub fn force_rebalance(self, group: &str) -> Result<(), Error> {
        self.run_step("force-rebalance", &[&quoted(group)])
    }

    /// Makes a group's coordinator expire a member's session. `member` is the member id or the
    /// member's `client.id`.
    ///
    /// # Errors
    ///
    /// Returns an error if the group or the member does not exist.
    pub fn expire_member(self, group: &str, member: &str) -> Result<(), Error> {
        self.run_step("expire-member", &[&quoted(group), &quoted(member)])
    }

    /// Returns all injected faults, including those that have ended.
    #[track_caller]
    pub fn list(self) -> Vec<FaultStatus> {
        or_panic(self.handle.faults())
    }

    /// Returns the faults that have not fired.
    #[track_caller]
    pub fn unfired(self) -> Vec<FaultStatus> {
        or_panic(self.handle.unfired())
    }

    /// The old name of [`Self::unfired`].
    #[doc(hidden)]
    #[track_caller]
    pub fn inert(self) -> Vec<FaultStatus> {
        self.unfired()
    }

    /// Asserts that every injected fault has fired, including those marked with `may_not_fire`.
    ///
    /// # Panics
    ///
    /// Panics at the caller's location if a fault has not fired. The message includes the source
    /// line that injected the fault.
    #[track_caller]
    pub fn assert_all_fired(self) {
        let unfired = or_panic(self.handle.unfired_faults());
        assert!(unfired.is_empty(), "{} faults never fired:\n  {}", unfired.len(), unfired.join("\n  "));
    }

    /// Heals all faults and releases everything that they hold.
    #[track_caller]
    pub fn heal_all(self) {
        or_panic(self.handle.api.delete("/v1/faults"));
    }

    /// Runs a step that takes effect immediately and leaves nothing to heal.
    fn run_step(self, keyword: &str, args: &[&dyn Display]) -> Result<(), Error> {
        let line = args.iter().fold(Line::new(keyword), |line, arg| line.arg(arg));
        self.handle.api.run(line.text())
    }
}
