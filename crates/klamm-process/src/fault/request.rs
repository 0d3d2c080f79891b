//! The builder for request faults. Its filters and actions are in `request_generated.rs`.

use std::fmt::Display;

use super::handle::{FaultHandle, inject};
use crate::cluster_handle::ClusterHandle;
use crate::error::Error;
use crate::line::Line;

/// A builder for a request fault. Add filters to select requests, then call an action method to
/// inject the fault. A request must match every filter.
///
/// # Errors
///
/// The action methods return [`Error::Refused`] if the rule refers to a node or a topic that does
/// not exist.
#[derive(Debug, Clone)]
#[must_use = "a rule has no effect until an action is called, such as error() or drop_response()"]
pub struct RequestRule<'a> {
    pub(super) handle: &'a ClusterHandle,
    pub(super) line: Line,
}

impl<'a> RequestRule<'a> {
    /// Adds a filter.
    pub(super) fn with(self, name: &str, value: impl Display) -> Self {
        Self { handle: self.handle, line: self.line.prop(name, &value) }
    }

    /// Adds the action and injects the fault.
    #[track_caller]
    pub(super) fn inject(self, name: &str, value: impl Display) -> Result<FaultHandle<'a>, Error> {
        inject(self.handle, self.line.prop(name, &value).text())
    }
}
