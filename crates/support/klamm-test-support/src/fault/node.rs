//! Node and disk faults.

use std::time::Duration;

use klamm_types::fault::{DiskFault, Fault, NodeFault, WrongCertificate};
use klamm_types::{Error, NodeId};

use super::{FaultHandle, FaultTarget, inject};

/// A node as the target of faults. It can be a broker or a controller.
///
/// To stop, crash or restart a node, use `Broker` or `Controller`.
///
/// # Errors
///
/// Every method returns an error if the node does not exist, or if the fault does not apply
/// to the node in its current state.
#[derive(Debug, Clone, Copy)]
pub struct Node<'a> {
    pub(super) target: &'a dyn FaultTarget,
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
    #[track_caller]
    pub fn resume(self) -> Result<(), Error> {
        self.target.apply(Fault::Node { node: self.id, fault: NodeFault::Resume })
    }

    /// Kills the node's process.
    #[track_caller]
    pub fn crash(self) -> Result<(), Error> {
        self.target.apply(Fault::Node { node: self.id, fault: NodeFault::Crash })
    }

    /// Starts the node again.
    #[track_caller]
    pub fn start(self) -> Result<(), Error> {
        self.target.apply(Fault::Node { node: self.id, fault: NodeFault::Start })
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
    #[track_caller]
    pub fn monotonic_clock(self, by: Duration) -> Result<(), Error> {
        self.target.apply(Fault::Node { node: self.id, fault: NodeFault::MonotonicClock { by } })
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
        inject(self.target, Fault::Disk { node: self.id, fault })
    }

    /// Limits the bytes that a broker's disk can store. Deleting a segment frees its space.
    #[track_caller]
    pub fn disk_capacity(self, bytes: u64) -> Result<FaultHandle<'a>, Error> {
        inject(self.target, Fault::disk_capacity(self.id, bytes, None))
    }

    /// Makes the controller fence a broker until the fault is healed.
    #[track_caller]
    pub fn fence(self) -> Result<FaultHandle<'a>, Error> {
        self.fault(NodeFault::Fence)
    }

    /// Makes the controller expire a broker's session, once.
    #[track_caller]
    pub fn expire_session(self) -> Result<(), Error> {
        self.fault(NodeFault::ExpireSession).map(drop)
    }

    /// Makes a broker present an invalid TLS certificate to clients until the fault is healed.
    #[track_caller]
    pub fn wrong_certificate(self, wrong: WrongCertificate) -> Result<FaultHandle<'a>, Error> {
        self.fault(NodeFault::Certificate { wrong })
    }

    #[track_caller]
    fn fault(self, fault: NodeFault) -> Result<FaultHandle<'a>, Error> {
        inject(self.target, Fault::Node { node: self.id, fault })
    }
}
