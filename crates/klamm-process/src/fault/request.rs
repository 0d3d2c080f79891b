//! The builder for request faults. Its filters and actions are in `request_generated.rs`.

use std::fmt::Display;

use super::handle::{FaultHandle, inject};
use crate::api::path_segment;
use crate::cluster_handle::ClusterHandle;
use crate::error::Error;
use crate::line::{Line, unquoted};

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
    /// The filters as query parameters, each followed by `&`.
    pub(super) query: String,
}

impl<'a> RequestRule<'a> {
    /// Adds a filter.
    pub(super) fn with(self, name: &str, value: impl Display) -> Self {
        let query = format!("{}{name}={}&", self.query, path_segment(&unquoted(&value.to_string())));
        Self { handle: self.handle, line: self.line.prop(name, &value), query }
    }

    /// Adds the action and injects the fault.
    #[track_caller]
    pub(super) fn inject(self, name: &str, value: impl Display) -> Result<FaultHandle<'a>, Error> {
        inject(self.handle, self.line.prop(name, &value).text())
    }
}
