//! The settings of a request fault that `RequestFault` cannot express.

use std::fmt;

use klamm_wire::request_groups::{GROUP_APIS, names_group};
use klamm_wire::request_transactions::{TRANSACTION_APIS, names_transactional_id};
use klamm_wire::{ApiKey, Request, StrBytes};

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

impl RequestFaultOptions {
    /// Returns `true` if a request names the group and the transactional id, where they are set.
    #[doc(hidden)]
    pub fn matches(&self, request: &Request) -> bool {
        self.group.as_ref().is_none_or(|id| names_group(request, id))
            && self.transactional_id.as_ref().is_none_or(|id| names_transactional_id(request, id))
    }

    /// Checks that a request of an API can match.
    ///
    /// # Errors
    ///
    /// Returns the reason that none can.
    #[doc(hidden)]
    pub fn validate(&self, api: Option<ApiKey>) -> Result<(), String> {
        for (id, id_name, noun, apis) in [
            (&self.group, "group id", "group", &GROUP_APIS[..]),
            (&self.transactional_id, "transactional id", "transactional id", &TRANSACTION_APIS[..]),
        ] {
            let Some(id) = id else { continue };
            if id.is_empty() {
                return Err(format!("the {id_name} is empty"));
            }
            if let Some(api) = api.filter(|api| !apis.contains(api)) {
                return Err(format!("{api:?} requests do not name a {noun}; match the client id instead"));
            }
        }
        Ok(())
    }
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
