//! The methods that control the process of a broker or a controller.

/// A change to a node's process.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum NodeAction {
    Stop,
    Crash,
    PowerLoss,
    SilentPowerLoss,
    Restart,
}

/// Adds the methods to `Broker` or `Controller`, whose field `handle` has the method `act_on_node`.
#[macro_export]
macro_rules! node_methods {
    ($node:ident, $role:literal) => {
        impl $node<'_> {
            /// Returns the node id.
            pub const fn id(&self) -> i32 {
                self.id
            }

            /// Shuts the node down gracefully. It hands over its leaderships first.
            ///
            /// # Errors
            ///
            /// Returns an error if the cluster is no longer running.
            #[track_caller]
            pub fn stop(&self) -> impl Future<Output = Result<(), Error>> {
                self.handle.act_on_node($role, self.id, NodeAction::Stop)
            }

            /// Kills the node's process without a leadership handover. All written data survives.
            ///
            /// # Errors
            ///
            /// Returns an error if the cluster is no longer running.
            #[track_caller]
            pub fn crash(&self) -> impl Future<Output = Result<(), Error>> {
                self.handle.act_on_node($role, self.id, NodeAction::Crash)
            }

            /// Simulates a power loss on the node. Only flushed data is guaranteed to survive.
            ///
            /// # Errors
            ///
            /// Returns an error if the cluster is no longer running.
            #[track_caller]
            pub fn power_loss(&self) -> impl Future<Output = Result<(), Error>> {
                self.handle.act_on_node($role, self.id, NodeAction::PowerLoss)
            }

            /// Simulates a power loss after which nothing responds. Connections stay open and new
            /// ones time out, until the node is started.
            ///
            /// # Errors
            ///
            /// Returns an error if the cluster is no longer running.
            #[track_caller]
            pub fn silent_power_loss(&self) -> impl Future<Output = Result<(), Error>> {
                self.handle.act_on_node($role, self.id, NodeAction::SilentPowerLoss)
            }

            /// Restarts the node with its existing disk and port. A running node is shut down
            /// gracefully first.
            ///
            /// A broker's port is open when this returns, but it closes every connection until the
            /// controller has unfenced it. After a crash, that happens once the session of its
            /// previous incarnation has expired (`broker.session.timeout.ms`), which takes about
            /// ten seconds, as in Kafka. For an outage that ends in milliseconds, use
            /// [`Cluster::brokers_down`](crate::Cluster::brokers_down) and heal it.
            ///
            /// # Errors
            ///
            /// Returns an error if the node fails to start.
            #[track_caller]
            pub fn restart(&self) -> impl Future<Output = Result<(), Error>> {
                self.handle.act_on_node($role, self.id, NodeAction::Restart)
            }
        }
    };
}
