//! Brokers and controllers, and the methods that control their processes.

use klamm_test_support::api::NodeAction;
use klamm_world::{QuorumView, World};

use crate::server_handle::ServerHandle;
use crate::{Error, NodeId};

/// A broker of a running cluster.
///
/// ```
/// # #[tokio::main(flavor = "current_thread")]
/// # async fn main() -> Result<(), klamm::Error> {
/// let cluster = klamm::Cluster::builder().brokers(3).start().await?;
/// let broker = cluster.broker(2)?;
/// println!("broker {} listens on {}", broker.id(), broker.address());
/// broker.crash().await?;
/// assert!(!broker.is_up());
/// broker.restart().await?;
/// # Ok(())
/// # }
/// ```
#[derive(Debug, Clone)]
pub struct Broker<'a> {
    pub(crate) handle: &'a ServerHandle,
    pub(crate) id: i32,
    pub(crate) address: String,
}

impl Broker<'_> {
    /// Returns the broker's advertised address as `host:port`.
    pub fn address(&self) -> &str {
        &self.address
    }

    /// Returns `true` if the broker's process is running.
    pub fn is_up(&self) -> bool {
        self.handle.inspect(|world| world.is_up(NodeId(self.id)))
    }
}

/// A controller of a running cluster.
#[derive(Debug, Clone)]
pub struct Controller<'a> {
    pub(crate) handle: &'a ServerHandle,
    pub(crate) id: i32,
}

impl Controller<'_> {
    /// Returns the controller's advertised address as `host:port`.
    pub fn address(&self) -> String {
        let address = |world: &World| {
            world.settings().controller_addresses.get(&NodeId(self.id)).map(ToString::to_string)
        };
        self.handle.inspect(address).unwrap_or_default()
    }

    /// Returns `true` if the controller's process is running.
    pub fn is_up(&self) -> bool {
        self.handle.inspect(|world| world.is_up(NodeId(self.id)))
    }

    /// Returns the controller's state in the metadata quorum, or `None` if it is down.
    pub fn quorum(&self) -> Option<QuorumView> {
        self.handle.inspect(|world| world.quorum().get(&NodeId(self.id)).copied())
    }
}

klamm_test_support::node_methods!(Broker, "broker");
klamm_test_support::node_methods!(Controller, "controller");

impl ServerHandle {
    #[track_caller]
    fn act_on_node(
        &self,
        role: &str,
        id: i32,
        action: NodeAction,
    ) -> impl Future<Output = Result<(), Error>> + use<'_> {
        let verb = match action {
            NodeAction::Stop => "stop",
            NodeAction::Crash => "crash",
            NodeAction::PowerLoss => "power loss of",
            NodeAction::SilentPowerLoss => "silent power loss of",
            NodeAction::Restart => "restart",
        };
        self.history.act_async(format!("{verb} {role} {id}"), async move {
            match action {
                NodeAction::Stop => self.stop_node(id).await?,
                NodeAction::Crash => self.crash_node(id).await?,
                NodeAction::PowerLoss => self.power_loss(id).await?,
                NodeAction::SilentPowerLoss => self.silent_power_loss(id).await?,
                NodeAction::Restart => {
                    if self.inspect(|world| world.is_up(NodeId(id))) {
                        self.stop_node(id).await?;
                    }
                    self.start_node(id).await?;
                }
            }
            Ok(())
        })
    }
}
