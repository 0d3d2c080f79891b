//! Selects the requests that a test lists, with the filters of a request fault.

use std::fmt;

use klamm_common::{EventId, NodeId};

use super::Resources;
use crate::fault::matching::{IdSyntax, names_keys, validate_keys};
use crate::fault::{RequestMatch, RequestOrigin};
use crate::{ClientRequest, World};

/// The filters of a list of requests. A request must match all of them.
#[derive(Debug, Clone, Default)]
#[non_exhaustive]
pub struct RequestFilter {
    pub on: RequestMatch,
    /// The trace event that ended the previous test. Earlier requests do not match.
    pub since: Option<EventId>,
}

impl RequestFilter {
    /// Rejects the filters that apply only to faults, or that no request can match.
    ///
    /// # Errors
    ///
    /// Returns a message for the user.
    pub fn validate(&self, world: &World) -> Result<(), String> {
        let on = &self.on;
        if on.skip > 0 || on.count.is_some() || on.chance.is_some() {
            return Err(
                "nth, first, skip and chance apply only to faults; remove them to list requests".into()
            );
        }
        if on.from.is_some_and(|from| from != RequestOrigin::Clients) {
            return Err("only the requests of clients can be listed; remove the filter for the sender".into());
        }
        if on.connection.is_some() || (on.partition.is_some() && on.topic.is_none()) {
            return Err("a list cannot select a connection, or a partition without its topic".into());
        }
        validate_keys(on)?;
        match on.to {
            Some(to) if !world.nodes().iter().any(|node| node.node == to) => {
                Err(format!("broker {} does not exist", to.0))
            }
            _ => Ok(()),
        }
    }

    /// Returns whether a request matches. `world` is the state after it has arrived at `broker`.
    pub fn matches(
        &self,
        world: &World,
        broker: NodeId,
        sent: &ClientRequest,
        resources: &Resources,
    ) -> bool {
        let on = &self.on;
        self.since.is_none_or(|since| world.trace().recorded() >= since.0)
            && on.api.is_none_or(|api| api == sent.api_key)
            && on.to.is_none_or(|to| to == broker)
            && IdSyntax::Wildcards.allows(on.client_id.as_ref(), sent.client_id.as_ref())
            && (!on.names_topics() || resources.matches(on))
            && names_keys(&sent.request, on, IdSyntax::Wildcards)
    }
}

impl fmt::Display for RequestFilter {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}", self.on)?;
        if let Some(group) = &self.on.group {
            write!(f, " of group {group}")?;
        }
        if let Some(id) = &self.on.transactional_id {
            write!(f, " of transactional id {id}")?;
        }
        Ok(())
    }
}
