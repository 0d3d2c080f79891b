//! The settings of a request fault that `RequestFault` cannot express.

use std::fmt;

use klamm_wire::StrBytes;

/// Further settings of a request fault, for [`FaultSpec::request`](super::FaultSpec::request).
#[derive(Debug, Clone, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct RequestFaultOptions {
    /// Matches requests that name this group.
    pub group: Option<StrBytes>,
    /// Matches requests that name this transactional id.
    pub transactional_id: Option<StrBytes>,
    /// Whether [`RequestAction::Error`](super::RequestAction::Error) handles the request first.
    pub errors_after_handling: bool,
}

/// Writes the text that follows the description of the fault.
impl fmt::Display for RequestFaultOptions {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if self.errors_after_handling {
            f.write_str(" after handling it")?;
        }
        if let Some(group) = &self.group {
            write!(f, " (only for group {group})")?;
        }
        self.transactional_id.as_ref().map_or(Ok(()), |id| write!(f, " (only for transactional id {id})"))
    }
}
