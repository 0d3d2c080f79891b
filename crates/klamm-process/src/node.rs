//! Brokers and controllers, and the methods that control their processes.

use crate::cluster_handle::ClusterHandle;
use crate::error::Error;
use crate::json::Json as _;
use crate::or_panic;
use crate::spawn_blocking::spawn_blocking;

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
}

/// Implements the methods that brokers and controllers share.
macro_rules! node {
    ($node:ident) => {
        impl $node<'_> {
            /// Returns the node id.
            pub const fn id(&self) -> i32 {
                self.id
            }

            /// Returns `true` if the node's process is running.
            #[track_caller]
            pub fn is_up(&self) -> bool {
                or_panic(self.handle.api.get(&format!("/v1/nodes/{}", self.id))).at("up").is_true()
            }

            /// Shuts the node down gracefully. It hands over its leaderships first.
            ///
            /// # Errors
            ///
            /// Returns an error if the cluster is no longer running.
            pub async fn stop(&self) -> Result<(), Error> {
                self.act("stop").await
            }

            /// Kills the node's process without a leadership handover. All written data survives.
            ///
            /// # Errors
            ///
            /// Returns an error if the cluster is no longer running.
            pub async fn crash(&self) -> Result<(), Error> {
                self.act("crash").await
            }

            /// Simulates a power loss on the node. Only flushed data is guaranteed to survive.
            ///
            /// # Errors
            ///
            /// Returns an error if the cluster is no longer running.
            pub async fn power_loss(&self) -> Result<(), Error> {
                self.act("power-loss").await
            }

            /// Simulates a power loss after which nothing responds. Connections stay open and
            /// new ones time out, until the node is started.
            ///
            /// # Errors
            ///
            /// Returns an error if the cluster is no longer running.
            pub async fn silent_power_loss(&self) -> Result<(), Error> {
                self.act("silent-power-loss").await
            }

            /// Restarts the node with its existing disk and port. A running node is shut down
            /// gracefully first.
            ///
            /// # Errors
            ///
            /// Returns an error if the node fails to start.
            pub async fn restart(&self) -> Result<(), Error> {
                self.act("restart").await
            }

            async fn act(&self, what: &'static str) -> Result<(), Error> {
                let (api, id) = (self.handle.api.clone(), self.id);
                spawn_blocking(move || api.act(id, what)).await
            }
        }
    };
}

node!(Broker);
node!(Controller);
