//! Faults of the Schema Registry: their actions and the filters that select requests.

use std::fmt;
use std::time::Duration;

use crate::StrBytes;

/// A fault that applies an action to matching requests to the Schema Registry. If several faults
/// match a request, the one with the lowest id applies.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct SchemaRegistryFault {
    /// The filter that selects requests.
    pub on: SchemaRegistryMatch,
    /// The action to apply to each selected request.
    pub action: SchemaRegistryAction,
}

/// The action that a fault applies to a request to the Schema Registry.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum SchemaRegistryAction {
    /// Closes the connection without handling the request.
    Down,
    /// Delays the request by this much cluster time.
    Delay(Duration),
    /// Responds with this HTTP status, from 400 to 599, without handling the request.
    Status(u16),
}

/// A filter for requests to the Schema Registry. The default matches all of them.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct SchemaRegistryMatch {
    /// Matches requests with this HTTP method, in upper case.
    pub method: Option<StrBytes>,
    /// Matches requests whose percent-decoded path starts with this prefix.
    pub path: Option<StrBytes>,
    /// Matches requests with this user name in their Basic credentials. An empty string matches
    /// requests without credentials.
    pub user: Option<StrBytes>,
    /// The number of matching requests to let through before the fault starts firing.
    pub skip: u32,
    /// The number of times to fire after that, or `None` for no limit.
    pub count: Option<u32>,
}

impl SchemaRegistryMatch {
    /// Creates a fault that applies `action` to the matching requests.
    pub const fn then(self, action: SchemaRegistryAction) -> SchemaRegistryFault {
        SchemaRegistryFault { on: self, action }
    }
}

impl SchemaRegistryFault {
    /// Returns the reason why the fault is invalid, if it is.
    pub fn validate(&self) -> Option<&'static str> {
        const METHODS: [&str; 4] = ["GET", "POST", "PUT", "DELETE"];
        let SchemaRegistryMatch { method, path, count, .. } = &self.on;
        if matches!(self.action, SchemaRegistryAction::Status(status) if !(400..600).contains(&status)) {
            Some("the status must be between 400 and 599")
        } else if method.as_ref().is_some_and(|method| !METHODS.contains(&method.as_str())) {
            Some("the method must be GET, POST, PUT or DELETE")
        } else if path.as_ref().is_some_and(|path| !path.starts_with('/') || path.contains(['?', '*'])) {
            Some("the path must be a prefix such as /schemas/ids/, without a query or wildcards")
        } else {
            (*count == Some(0)).then_some("requests are counted from 1")
        }
    }
}

impl fmt::Display for SchemaRegistryFault {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.action.describe(&self.on))
    }
}

impl SchemaRegistryAction {
    /// Describes the action for the given requests.
    pub fn describe(self, requests: &dyn fmt::Display) -> String {
        match self {
            Self::Down => format!("close the connection of {requests}"),
            Self::Delay(by) => format!("delay {requests} by {by:?}"),
            Self::Status(status) => format!("respond with status {status} to {requests}"),
        }
    }
}

/// Formats a noun phrase, such as `the next 2 Schema Registry requests for POST /subjects/`.
impl fmt::Display for SchemaRegistryMatch {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        const REQUEST: &str = "Schema Registry request";
        match (self.skip, self.count) {
            (0, None) => write!(f, "every {REQUEST}")?,
            (0, Some(1)) => write!(f, "the next {REQUEST}")?,
            (skip, Some(1)) => write!(f, "{REQUEST} {}", u64::from(skip) + 1)?,
            (0, Some(count)) => write!(f, "the next {count} {REQUEST}s")?,
            (skip, Some(count)) => write!(f, "{count} {REQUEST}s after the first {skip}")?,
            (skip, None) => write!(f, "every {REQUEST} after the first {skip}")?,
        }
        match (&self.method, &self.path) {
            (Some(method), Some(path)) => write!(f, " for {method} {path}")?,
            (Some(method), None) => write!(f, " with method {method}")?,
            (None, Some(path)) => write!(f, " for {path}")?,
            (None, None) => {}
        }
        self.user.iter().filter(|user| !user.is_empty()).try_for_each(|user| write!(f, " from \"{user}\""))
    }
}
