//! Node and disk faults.

use std::time::Duration;

use klamm_common::NodeId;
use klamm_world::Fault;
use klamm_world::fault::{DiskFault, NodeFault, WrongCertificate};

use super::{FaultHandle, inject};
use crate::cluster::Broker;
use crate::error::Error;
use crate::server_handle::ServerHandle;

/// A node as the target of the faults that [`Broker`] does not offer, and of a controller's faults.
///
/// To stop, crash or restart a node, use [`Broker`] or [`Controller`](crate::Controller).
///
/// ```
/// use std::time::Duration;
/// use klamm::Cluster;
///
/// # fn main() -> Result<(), klamm::Error> {
/// let cluster = Cluster::builder().brokers(3).start_blocking()?;
/// cluster.broker(1)?.pause()?;
/// cluster.node(100).wall_clock(3_600_000)?;
/// cluster.broker(1)?.resume()?;
/// # Ok(())
/// # }
/// ```
///
/// # Errors
///
/// Every method returns [`Error::Fault`] if the node does not exist, or if the fault does not apply
/// to the node in its current state.
#[derive(Debug, Clone, Copy)]
pub struct Node<'a> {
    pub(super) handle: &'a ServerHandle,
    pub(super) id: NodeId,
}

#[expect(clippy::missing_errors_doc, reason = "errors are documented on the type")]
impl<'a> Node<'a> {
    /// Pauses the node's process, like `SIGSTOP`. Its connections stay open, its timers do not
    /// fire, and incoming messages queue up.
    #[track_caller]
    pub fn pause(self) -> Result<FaultHandle<'a>, Error> {
        self.fault(NodeFault::Pause)
    }

    /// Resumes the node's paused process.
    pub fn resume(self) -> Result<(), Error> {
        self.fault(NodeFault::Resume).map(drop)
    }

    /// Kills the node's process.
    pub fn crash(self) -> Result<(), Error> {
        self.fault(NodeFault::Crash).map(drop)
    }

    /// Simulates a power loss on the node's machine.
    #[doc(hidden)]
    pub fn power_loss(self) -> Result<(), Error> {
        self.fault(NodeFault::PowerLoss).map(drop)
    }

    /// Simulates a power loss after which nothing responds. Connections stay open and
    /// new ones time out, until the node is started.
    #[doc(hidden)]
    pub fn silent_power_loss(self) -> Result<(), Error> {
        let power_loss = Fault::Node { node: self.id, fault: NodeFault::PowerLoss };
        self.handle.inspect(|world| world.check_fault(&power_loss))?;
        Ok(klamm_server::block_on(self.handle.silent_power_loss(self.id.0))?)
    }

    /// Starts the node again.
    pub fn start(self) -> Result<(), Error> {
        self.fault(NodeFault::Start).map(drop)
    }

    /// Adds a delay to each of the node's processing steps.
    #[track_caller]
    pub fn slow(self, by: Duration) -> Result<FaultHandle<'a>, Error> {
        self.fault(NodeFault::Slow { by })
    }

    /// Offsets the node's wall clock by `millis` milliseconds, which can be negative. Healing the
    /// fault removes the offset.
    #[track_caller]
    pub fn wall_clock(self, millis: i64) -> Result<FaultHandle<'a>, Error> {
        self.fault(NodeFault::WallClock { millis })
    }

    /// Moves the node's monotonic clock forward.
    pub fn monotonic_clock(self, by: Duration) -> Result<(), Error> {
        self.fault(NodeFault::MonotonicClock { by }).map(drop)
    }

    /// Makes both of the node's clocks drift by `ppm` parts per million. A negative value slows
    /// them down.
    #[track_caller]
    pub fn drift(self, ppm: i32) -> Result<FaultHandle<'a>, Error> {
        self.fault(NodeFault::Drift { ppm })
    }

    /// Injects a fault into the node's disk.
    #[track_caller]
    pub fn disk(self, fault: DiskFault) -> Result<FaultHandle<'a>, Error> {
        inject(self.handle, Fault::Disk { node: self.id, fault })
    }

    /// Limits the bytes that a broker's disk can store. Deleting a segment frees its space.
    #[track_caller]
    pub fn disk_capacity(self, bytes: u64) -> Result<FaultHandle<'a>, Error> {
        let id = self.handle.inject(super::FaultSpec::disk_capacity(self.id, bytes, None))?;
        Ok(FaultHandle { handle: self.handle, id })
    }

    /// Injects any node fault, using the fault type that scenarios and the simulator also use.
    #[doc(hidden)]
    #[track_caller]
    pub fn fault(self, fault: NodeFault) -> Result<FaultHandle<'a>, Error> {
        inject(self.handle, Fault::Node { node: self.id, fault })
    }
}

#[expect(clippy::missing_errors_doc, reason = "errors are documented on Node")]
impl<'a> Broker<'a> {
    /// Returns the broker as a `Node`, which offers all node faults.
    #[doc(hidden)]
    pub const fn node(&self) -> Node<'a> {
        Node { handle: self.handle(), id: NodeId(self.id()) }
    }

    /// Pauses the broker's process, like `SIGSTOP`. When it is resumed, it acts on stale state, as
    /// a zombie.
    #[track_caller]
    pub fn pause(&self) -> Result<FaultHandle<'a>, Error> {
        self.node().pause()
    }

    /// Resumes the broker's paused process.
    pub fn resume(&self) -> Result<(), Error> {
        self.node().resume()
    }

    /// Adds a delay to each of the broker's processing steps.
    #[track_caller]
    pub fn slow(&self, by: Duration) -> Result<FaultHandle<'a>, Error> {
        self.node().slow(by)
    }

    /// Offsets the broker's wall clock by `millis` milliseconds, which can be negative.
    #[track_caller]
    pub fn skew(&self, millis: i64) -> Result<FaultHandle<'a>, Error> {
        self.node().wall_clock(millis)
    }

    /// Makes the controller fence the broker until the fault is healed.
    #[track_caller]
    pub fn fence(&self) -> Result<FaultHandle<'a>, Error> {
        self.node().fault(NodeFault::Fence)
    }

    /// Makes the controller expire the broker's session, once.
    pub fn expire_session(&self) -> Result<(), Error> {
        self.node().fault(NodeFault::ExpireSession).map(drop)
    }

    /// Makes the broker present an invalid TLS certificate to clients until the fault is healed.
    ///
    /// The broker must use a certificate generated by klamm. See
    /// [`Builder::secure`](crate::Builder::secure).
    ///
    /// ```
    /// use klamm::Cluster;
    /// use klamm::fault::WrongCertificate;
    /// use klamm::security::SecurityProtocol;
    ///
    /// # fn main() -> Result<(), klamm::Error> {
    /// # #[cfg(feature = "tls")]
    /// # {
    /// let cluster = Cluster::builder().secure(SecurityProtocol::Ssl).start_blocking()?;
    /// let wrong = cluster.broker(1)?.wrong_certificate(WrongCertificate::UnknownAuthority)?;
    /// # let wrong = wrong.may_not_fire();
    /// // Connect your service here, and check that it reports the certificate error.
    /// wrong.heal();
    /// # }
    /// # Ok(())
    /// # }
    /// ```
    #[track_caller]
    pub fn wrong_certificate(&self, wrong: WrongCertificate) -> Result<FaultHandle<'a>, Error> {
        self.node().fault(NodeFault::Certificate { wrong })
    }

    /// Injects a fault into the broker's disk.
    #[track_caller]
    pub fn disk(&self, fault: DiskFault) -> Result<FaultHandle<'a>, Error> {
        self.node().disk(fault)
    }
}
