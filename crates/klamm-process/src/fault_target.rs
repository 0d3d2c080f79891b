//! Injects and observes faults through the control API.

use std::sync::Arc;
use std::time::Duration;

use klamm_test_support::fault::{
    BreakpointBuilder, FaultHandle, FaultTarget, Faults, InjectedFaults, Network, Node, Wait,
};
use klamm_types::fault::{
    DiskFault, Fault, FaultId, FaultStatus, NodeFault, RequestMatch, SentRequest, WrongCertificate,
};

use crate::api::{Api, path_segment};
use crate::cluster_handle::ClusterHandle;
use crate::json::Json as _;
use crate::line::quoted;
use crate::{
    ApiKey, Broker, BrokerId, Cluster, Error, ErrorCode, ErrorKind, NodeId, TopicPartition, fault_step,
    or_panic, status, wait,
};

klamm_test_support::fault_methods!();

/// # Coordinator moves and maintenance
#[expect(clippy::missing_errors_doc, reason = "each returns an error if it cannot apply")]
impl Cluster {
    /// Moves a group's coordinator to another broker that has an in-sync replica of its state.
    #[track_caller]
    pub fn move_group_coordinator(&self, group: &str) -> Result<(), Error> {
        self.handle().run_fault_step(&format!("move-group-coordinator {}", quoted(group)), false).map(drop)
    }

    /// Like [`Cluster::move_group_coordinator`], for a transactional id.
    #[track_caller]
    pub fn move_transaction_coordinator(&self, transactional_id: &str) -> Result<(), Error> {
        let step = format!("move-transaction-coordinator {}", quoted(transactional_id));
        self.handle().run_fault_step(&step, false).map(drop)
    }

    /// Restarts each broker gracefully, and waits until all replicas are in sync before the next.
    #[track_caller]
    pub fn rolling_restart(&self) -> Result<(), Error> {
        self.handle().run_fault_step("rolling-restart", false).map(drop)
    }

    /// Deletes a topic, and creates it again with the same replicas and configuration.
    #[track_caller]
    pub fn recreate_topic(&self, topic: &str) -> Result<(), Error> {
        self.handle().run_fault_step(&format!("recreate-topic {}", quoted(topic)), false).map(drop)
    }

    fn fault_target(&self) -> &(dyn FaultTarget + 'static) {
        self.handle()
    }
}

impl<'a> Broker<'a> {
    fn node(&self) -> Node<'a> {
        <dyn FaultTarget>::node(self.handle, NodeId(self.id))
    }
}

impl ClusterHandle {
    /// Injects a fault as a step, and returns the ids of the step's faults.
    #[track_caller]
    fn inject_as_step(&self, fault: &Fault) -> Result<Vec<u32>, Error> {
        let step = fault_step::step(fault).ok_or_else(|| unsupported(fault))?;
        self.run_fault_step(step.text(), matches!(fault, Fault::Network(_)))
    }
}

fn unsupported(what: &dyn std::fmt::Display) -> Error {
    let message = format!("the control API cannot express \"{what}\"; use the klamm crate for it");
    Error::new(ErrorKind::InvalidInput, message)
}

impl FaultTarget for ClusterHandle {
    fn inject(&self, fault: Fault) -> Result<FaultId, Error> {
        self.inject_as_step(&fault)?.first().copied().map(FaultId).ok_or_else(|| unsupported(&fault))
    }

    fn apply(&self, fault: Fault) -> Result<(), Error> {
        match fault {
            Fault::Node { node, fault: NodeFault::Crash } => self.api.act(node.0, "crash"),
            Fault::Node { node, fault: NodeFault::Start } => self.api.act(node.0, "start"),
            Fault::Node { node, fault: NodeFault::Resume } => self.api.act(node.0, "resume"),
            _ => self.inject_as_step(&fault).map(drop),
        }
    }

    fn make_optional(&self, id: FaultId) {
        self.make_step_optional(id.0);
    }

    fn list(&self) -> Vec<FaultStatus> {
        or_panic(self.faults())
    }

    fn unfired(&self) -> Vec<FaultStatus> {
        or_panic(self.unfired_statuses())
    }

    fn assert_all_fired(&self) {
        let unfired = or_panic(self.unfired_faults());
        assert!(unfired.is_empty(), "{} faults never fired:\n  {}", unfired.len(), unfired.join("\n  "));
    }

    fn heal_all(&self) {
        or_panic(self.api.delete("/v1/faults"));
    }

    fn heal_network(&self) {
        or_panic(self.heal_network_faults());
    }

    fn injected(&self) -> Arc<dyn InjectedFaults> {
        self.api.clone()
    }

    fn wait_until_holding(&self, id: FaultId, timeout: Duration) -> Wait<'_, ()> {
        let holds = move |_: &_| self.api.status(id).filter(|status| status.held > 0).map(drop);
        let wait = wait::Wait {
            name: format!("reached() of fault {}", id.0),
            expected: format!("the breakpoint of fault {} to be reached", id.0),
            timeout,
        };
        Box::pin(async move { wait.run(&self.api, holds).await })
    }

    fn wait_for_requests<'a>(
        &'a self,
        on: &'a RequestMatch,
        count: u64,
        timeout: Duration,
    ) -> Wait<'a, Vec<SentRequest>> {
        Box::pin(async move {
            let mut path = format!("/v1/requests?count={count}");
            let api = on.api.map(|api| ("api", format!("{api:?}")));
            for (name, value) in
                fault_step::filters(on).ok_or_else(|| unsupported(on))?.into_iter().chain(api)
            {
                path += &format!("&{name}={}", path_segment(&value));
            }
            let requests = self.api.wait(format!("wait_for_requests({count})"), path, timeout).await?;
            Ok(requests.elements().iter().map(status::request).collect())
        })
    }
}

impl InjectedFaults for Api {
    fn status(&self, id: FaultId) -> Option<FaultStatus> {
        Some(status::fault(&or_panic(self.get(&format!("/v1/faults/{}", id.0)))))
    }

    fn heal(&self, id: FaultId) {
        or_panic(self.heal_fault(id.0));
    }

    fn wait_until_fired(
        self: Arc<Self>,
        FaultId(id): FaultId,
        times: u64,
        timeout: Duration,
    ) -> Wait<'static, ()> {
        let (name, path) = (
            format!("wait_until_fired({times}) of fault {id}"),
            format!("/v1/faults/{id}/fired?times={times}"),
        );
        Box::pin(async move { self.wait(name, path, timeout).await.map(drop) })
    }
}
