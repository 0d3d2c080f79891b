//! Breakpoints, which hold a node at a named point.

use std::time::Duration;

use klamm_common::BreakpointKind;
use klamm_world::fault::Breakpoint;

use super::{FaultHandle, inject};
use crate::block_on;
use crate::cluster::BrokerId;
use crate::error::Error;
use crate::server_handle::ServerHandle;

/// The timeout of [`ArmedBreakpoint::reached`].
const DEFAULT_TIMEOUT: Duration = Duration::from_secs(30);

/// A builder for a breakpoint. It has no effect until it is armed.
#[derive(Debug, Clone)]
#[must_use = "a breakpoint has no effect until arm() is called"]
pub struct BreakpointBuilder<'a> {
    handle: &'a ServerHandle,
    breakpoint: Result<Breakpoint, String>,
    must_fire: bool,
}

impl<'a> BreakpointBuilder<'a> {
    pub(super) fn new(handle: &'a ServerHandle, name: &str) -> Self {
        let point = name.parse::<BreakpointKind>();
        Self {
            handle,
            breakpoint: point.map(Breakpoint::at).map_err(|error| error.to_string()),
            must_fire: true,
        }
    }

    /// Restricts the breakpoint to this node.
    pub fn node(self, node: impl Into<BrokerId>) -> Self {
        self.with(|breakpoint| breakpoint.node(node.into().node()))
    }

    /// Restricts the breakpoint to this partition.
    pub fn partition(self, topic: &str, partition: i32) -> Self {
        self.with(|breakpoint| breakpoint.partition(crate::topic_partition(topic, partition)))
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
    /// Returns [`Error::NoBreakpoint`], which lists the valid names, if the name is unknown.
    /// Returns [`Error::Fault`] if the breakpoint is otherwise invalid.
    #[track_caller]
    pub fn arm(self) -> Result<ArmedBreakpoint<'a>, Error> {
        let breakpoint = self.breakpoint.map_err(|message| Error::NoBreakpoint { message })?;
        Ok(ArmedBreakpoint { fault: inject(self.handle, breakpoint)?.with_must_fire(self.must_fire) })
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
        let (handle, id) = (self.fault.handle, self.fault.id);
        let holds = |world: &klamm_world::World| world.fault(id).is_some_and(|status| status.held > 0);
        let wait = async {
            let reached = handle.wait_for(DEFAULT_TIMEOUT, |world| holds(world).then_some(())).await;
            reached.ok_or_else(|| {
                let state = handle.inspect(klamm_server::summarize_state);
                let actual = format!("it holds nothing, and the cluster's state is:\n{state}");
                Error::timeout(
                    &format!("the breakpoint of fault {id} to be reached"),
                    DEFAULT_TIMEOUT,
                    actual,
                )
            })
        };
        handle.monitor().wait(format!("reached() of fault {id}"), wait).await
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
    pub fn release(self) {
        self.fault.heal();
    }
}
