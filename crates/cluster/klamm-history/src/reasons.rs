//! The reasons that nodes have given for their error codes, and for what they have removed.

use klamm_common::{ConnectionId, NodeId, Rejection, Removed, Timestamp};
use klamm_sorted::{SortedMap, SortedSet};
use klamm_wire::{ApiKey, ErrorCode, Response};

use crate::prune::cutoff;
use crate::{History, Sequence};

/// The number of removals that are kept. Twice as many can accumulate.
const REMOVALS_KEPT: usize = 1024;

/// The latest time that a node has evicted, expired or deleted something.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Removal {
    pub node: NodeId,
    pub at: Timestamp,
    /// A clause with the values and the setting.
    pub reason: String,
}

/// The removals, and the errors for which no node has given a reason.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct Reasons {
    /// Each removal, with its position among all of them.
    removals: SortedMap<Removed, (Sequence, Removal)>,
    removal_count: Sequence,
    /// The API keys and the error codes.
    unexplained_errors: SortedSet<(i16, i16)>,
}

/// The rejections of a connection whose responses have not reached the client, with their
/// correlation ids. A request has one for each error code.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct PendingRejections(Vec<(i32, Rejection)>);

impl PendingRejections {
    fn add(&mut self, correlation_id: i32, rejection: &Rejection) {
        let mut own = self.0.iter().rev().take_while(|(id, _)| *id == correlation_id);
        if own.all(|(_, earlier)| earlier.code != rejection.code) {
            self.0.push((correlation_id, rejection.clone()));
        }
    }

    /// Takes the rejections of a request, and drops those of earlier requests.
    #[inline]
    pub(crate) fn take(&mut self, correlation_id: i32) -> Vec<Rejection> {
        let Some(last) = self.0.iter().rposition(|(id, _)| *id == correlation_id) else { return Vec::new() };
        let own = self.0.drain(..=last).filter(|(id, _)| *id == correlation_id);
        own.map(|(_, rejection)| rejection).collect()
    }
}

impl Reasons {
    /// Notes the errors of a response that have no rejection.
    #[cold]
    pub(crate) fn check(&mut self, api: ApiKey, response: &Response, rejections: &[Rejection]) {
        let codes = match response {
            Response::Other(response) => response.error_codes(),
            Response::Fetch(response) => {
                let partitions = response.topics.iter().flat_map(|topic| &topic.partitions);
                partitions
                    .map(|data| data.error_code)
                    .chain([response.error_code])
                    .map(ErrorCode::code)
                    .collect()
            }
        };
        for code in codes {
            if code != 0 && rejections.iter().all(|rejection| rejection.code.code() != code) {
                self.unexplained_errors.insert((api as i16, code));
            }
        }
    }
}

impl History {
    pub(crate) fn on_rejecting(&mut self, id: ConnectionId, correlation_id: i32, rejection: &Rejection) {
        if let Some(connection) = self.connections.get_mut(&id) {
            connection.rejections.add(correlation_id, rejection);
        }
    }

    /// Records the reason for which a node has removed something.
    pub fn on_removal(&mut self, removed: Removed, removal: Removal) {
        let Reasons { removals, removal_count, .. } = &mut self.reasons;
        *removal_count += 1;
        removals.insert(removed, (*removal_count, removal));
        if removals.len() >= 2 * REMOVALS_KEPT {
            let oldest = cutoff(removals.values().map(|(position, _)| *position), REMOVALS_KEPT);
            removals.retain(|_, (position, _)| *position >= oldest);
        }
    }

    /// Returns the latest removal of something. Only a world's own history has the removals.
    pub fn removal(&self, removed: &Removed) -> Option<&Removal> {
        self.reasons.removals.get(removed).map(|(_, removal)| removal)
    }

    /// Iterates over the API keys and the error codes that clients have received without a reason.
    /// Tests require that there are none.
    pub fn unexplained_errors(&self) -> impl Iterator<Item = (i16, i16)> {
        self.reasons.unexplained_errors.iter().copied()
    }
}
