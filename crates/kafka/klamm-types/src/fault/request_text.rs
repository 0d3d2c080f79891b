//! Describes request faults, for messages and trace events.

use std::fmt;

use super::{RequestAction, RequestFault, RequestMatch, RequestOrigin};
use crate::{ConnectionId, ordinal};

impl RequestAction {
    /// Describes what the action has done to a request, such as `the Fetch request from node 1`.
    pub fn describe_fired(&self, request: &str) -> String {
        let (_, past, object) = self.phrase(request);
        format!("{past} {object}")
    }

    /// Returns the action's verb, the verb's past tense, and the rest of the phrase.
    fn phrase(&self, request: impl fmt::Display) -> (&'static str, &'static str, String) {
        match *self {
            Self::Error(error) => ("respond", "responded", format!("with {} to {request}", error.name())),
            Self::Delay(by) => ("delay", "delayed", format!("{request} by {by:?}")),
            Self::DelayResponse(by) => ("delay", "delayed", format!("the response to {request} by {by:?}")),
            Self::Drop => ("drop", "dropped", request.to_string()),
            Self::DropResponse => ("drop", "dropped", format!("the response to {request}")),
            Self::Hold => ("hold", "held", request.to_string()),
            Self::HoldResponse => ("hold", "held", format!("the response to {request}")),
            Self::CloseBefore => ("close", "closed", format!("the connection before handling {request}")),
            Self::CloseAfter => ("close", "closed", format!("the connection after handling {request}")),
            Self::Truncate { bytes } => {
                ("truncate", "truncated", format!("the response to {request} to {bytes} bytes"))
            }
            Self::Corrupt { byte, mask } => (
                "corrupt",
                "corrupted",
                format!("byte {byte} of the response to {request} (mask {mask:#04x})"),
            ),
            Self::Throttle(by) => ("throttle", "throttled", format!("{request} for {by:?}")),
        }
    }
}

impl fmt::Display for RequestFault {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (verb, _, object) = self.action.phrase(&self.on);
        write!(f, "{verb} {object}")?;
        if self.errors_after_handling {
            f.write_str(" after handling it")?;
        }
        if let Some(group) = &self.on.group {
            write!(f, " (only for group {group})")?;
        }
        self.on.transactional_id.as_ref().map_or(Ok(()), |id| write!(f, " (only for transactional id {id})"))
    }
}

impl fmt::Display for RequestAction {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (verb, _, object) = self.phrase("the request");
        write!(f, "{verb} {object}")
    }
}

/// Writes a phrase such as `the 2nd Produce request for orders`.
impl fmt::Display for RequestMatch {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let noun = self.api.map_or_else(|| "request".to_owned(), |api| format!("{api:?} request"));
        match (self.skip, self.count) {
            (_, None) => write!(f, "every {noun}")?,
            (skip, Some(1)) => write!(f, "the {} {noun}", ordinal(skip.saturating_add(1)))?,
            (0, Some(count)) => write!(f, "the first {count} {noun}s")?,
            (_, Some(count)) => write!(f, "{count} {noun}s")?,
        }
        match self.from {
            Some(RequestOrigin::Clients) => f.write_str(" from clients")?,
            Some(RequestOrigin::Nodes) => f.write_str(" from nodes")?,
            Some(RequestOrigin::Node(node)) => write!(f, " from node {node}")?,
            Some(RequestOrigin::Any) => f.write_str(" from any sender")?,
            None => {}
        }
        if let Some(client_id) = &self.client_id {
            write!(f, " from client {client_id:?}")?;
        }
        if let Some(ConnectionId(connection)) = self.connection {
            write!(f, " on connection {connection}")?;
        }
        if let Some(node) = self.to {
            write!(f, " to node {node}")?;
        }
        match (&self.topic, self.partition) {
            (Some(topic), Some(partition)) => write!(f, " for {topic}-{partition}")?,
            (Some(topic), None) => write!(f, " for {topic}")?,
            (None, Some(partition)) => write!(f, " for partition {partition}")?,
            (None, None) => {}
        }
        if self.skip > 0 && self.count != Some(1) {
            write!(f, " (skipping the first {})", self.skip)?;
        }
        self.chance.map_or(Ok(()), |chance| write!(f, " (with probability {chance})"))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn count_and_skipped_requests_are_described() {
        for (skip, count, expected) in [
            (0, None, "every request"),
            (1, Some(1), "the 2nd request"),
            (0, Some(3), "the first 3 requests"),
            (2, Some(3), "3 requests (skipping the first 2)"),
            (2, None, "every request (skipping the first 2)"),
        ] {
            assert_eq!(RequestMatch { skip, count, ..RequestMatch::default() }.to_string(), expected);
        }
    }
}
