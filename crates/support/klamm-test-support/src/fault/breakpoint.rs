//! Breakpoints, which hold a node at a named point.

use std::time::Duration;

use klamm_types::fault::Breakpoint;
use klamm_types::{BrokerId, Error};

use super::{FaultHandle, FaultTarget, block_on, inject, topic_partition};

/// The timeout of [`ArmedBreakpoint::reached`].
const DEFAULT_TIMEOUT: Duration = Duration::from_secs(30);

/// A builder for a breakpoint. It has no effect until it is armed.
#[derive(Debug, Clone)]
#[must_use = "a breakpoint has no effect until arm() is called"]
pub struct BreakpointBuilder<'a> {
    target: &'a dyn FaultTarget,
    breakpoint: Result<Breakpoint, Error>,
    must_fire: bool,
}

impl<'a> BreakpointBuilder<'a> {
    pub(super) fn new(target: &'a dyn FaultTarget, name: &str) -> Self {
        Self { target, breakpoint: name.parse().map(Breakpoint::at), must_fire: true }
    }

    /// Restricts the breakpoint to this node.
    pub fn node(self, node: impl Into<BrokerId>) -> Self {
        self.with(|breakpoint| breakpoint.node(node.into().node()))
    }

    /// Restricts the breakpoint to this partition.
    pub fn partition(self, topic: &str, partition: i32) -> Self {
        self.with(|breakpoint| breakpoint.partition(topic_partition(topic, partition)))
    }

    /// Triggers the breakpoint only on the `n`th hit, counted from 1.
    pub fn nth(self, n: u32) -> Self {
        self.with(|breakpoint| breakpoint.nth(n))
    }

    /// Lets the test pass although this fault never fired.
    pub const fn may_not_fire(mut self) -> Self {
        self.must_fire = false;
        self
    }

    /// Arms the breakpoint.
    ///
    /// # Errors
    ///
    /// Returns an error if the breakpoint is invalid. For an unknown name, it lists the valid ones.
    #[track_caller]
    pub fn arm(self) -> Result<ArmedBreakpoint<'a>, Error> {
        Ok(ArmedBreakpoint { fault: inject(self.target, self.breakpoint?)?.with_must_fire(self.must_fire) })
    }

    fn with(self, change: impl FnOnce(Breakpoint) -> Breakpoint) -> Self {
        Self { breakpoint: self.breakpoint.map(change), ..self }
    }
}

/// An armed breakpoint. Dropping it does not release the operations that it holds.
#[derive(Debug, Clone, Copy)]
#[must_use = "the breakpoint holds operations until release() is called"]
pub struct ArmedBreakpoint<'a> {
    fault: FaultHandle<'a>,
}

impl<'a> ArmedBreakpoint<'a> {
    /// Returns the breakpoint's underlying fault.
    pub const fn fault(self) -> FaultHandle<'a> {
        self.fault
    }

    /// Returns the number of operations that the breakpoint is currently holding.
    pub fn held(self) -> usize {
        self.fault.held()
    }

    /// Waits until the breakpoint holds at least one operation.
    ///
    /// # Errors
    ///
    /// Returns [`Error::Timeout`] after 30 seconds.
    pub async fn reached(self) -> Result<(), Error> {
        self.fault.target.wait_until_holding(self.fault.id, DEFAULT_TIMEOUT).await
    }

    /// Blocks until the breakpoint holds at least one operation.
    ///
    /// # Errors
    ///
    /// See [`ArmedBreakpoint::reached`].
    pub fn reached_blocking(self) -> Result<(), Error> {
        block_on(self.reached())
    }

    /// Releases the held operations and disarms the breakpoint.
    #[track_caller]
    pub fn release(self) {
        self.fault.heal();
    }
}
