//! Brokers and controllers, and the methods that control their processes.

use klamm_test_support::api::NodeAction;

use crate::cluster_handle::ClusterHandle;
use crate::json::Json as _;
use crate::{Error, or_panic};

/// A broker of a running cluster.
#[derive(Debug, Clone)]
pub struct Broker<'a> {
    pub(crate) handle: &'a ClusterHandle,
    pub(crate) id: i32,
    pub(crate) address: String,
}

/// A controller of a running cluster.
#[derive(Debug, Clone)]
pub struct Controller<'a> {
    pub(crate) handle: &'a ClusterHandle,
    pub(crate) id: i32,
}

impl Broker<'_> {
    /// Returns the broker's advertised address as `host:port`.
    pub fn address(&self) -> &str {
        &self.address
    }

    /// Returns `true` if the broker's process is running.
    #[track_caller]
    pub fn is_up(&self) -> bool {
        self.handle.is_up(self.id)
    }
}

impl Controller<'_> {
    /// Returns `true` if the controller's process is running.
    #[track_caller]
    pub fn is_up(&self) -> bool {
        self.handle.is_up(self.id)
    }
}

klamm_test_support::node_methods!(Broker, "broker");
klamm_test_support::node_methods!(Controller, "controller");

impl ClusterHandle {
    #[track_caller]
    fn is_up(&self, id: i32) -> bool {
        or_panic(self.api.get(&format!("/v1/nodes/{id}"))).at("up").is_true()
    }

    #[track_caller]
    fn act_on_node(
        &self,
        _role: &str,
        id: i32,
        action: NodeAction,
    ) -> impl Future<Output = Result<(), Error>> + use<> {
        let action = match action {
            NodeAction::Stop => "stop",
            NodeAction::Crash => "crash",
            NodeAction::PowerLoss => "power-loss",
            NodeAction::SilentPowerLoss => "silent-power-loss",
            NodeAction::Restart => "restart",
        };
        self.api.spawn(move |api| api.act(id, action))
    }
}
