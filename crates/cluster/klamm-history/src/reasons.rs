//! The reasons that nodes have given for their error codes, and for what they have removed.

use klamm_common::{ConnectionId, NodeId, Rejection, Removed, Timestamp};
use klamm_sorted::SortedMap;
use klamm_wire::messages::ResponseKind;
use klamm_wire::{Api, ApiKey, ErrorCode, Response};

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
    /// Each pair appears once.
    unexplained_errors: Vec<(ApiKey, ErrorCode)>,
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
    /// Notes the errors of a response that have no rejection. The APIs that only nodes use need
    /// none.
    #[cold]
    pub(crate) fn check(&mut self, api: ApiKey, response: &Response, rejections: &[Rejection]) {
        if !Api::of(api).is_advertised_by_broker() {
            return;
        }
        for code in errors_of(response) {
            let has_reason = rejections.iter().any(|rejection| rejection.code == code);
            if !has_reason && !self.unexplained_errors.contains(&(api, code)) {
                self.unexplained_errors.push((api, code));
            }
        }
    }
}

/// Drops the rejections whose codes a response does not have, such as that of a standby controller
/// for a forwarded request which the broker has then retried.
#[inline]
pub(crate) fn retain_returned(rejections: &mut Vec<Rejection>, response: &Response) {
    if !rejections.is_empty() {
        let errors = errors_of(response);
        rejections.retain(|rejection| errors.contains(&rejection.code));
    }
}

/// Returns whether a Metadata response has an error for a partition, which is not a setback.
#[inline]
pub(crate) fn describes_failed_partition(response: &Response) -> bool {
    let Response::Other(response) = response else { return false };
    let ResponseKind::Metadata(response) = &**response else { return false };
    response.topics.iter().flat_map(|topic| &topic.partitions).any(|partition| partition.error_code != 0)
}

/// Returns the errors at all levels of a response.
#[cold]
fn errors_of(response: &Response) -> Vec<ErrorCode> {
    let mut codes: Vec<ErrorCode> = match response {
        Response::Other(response) => {
            response.error_codes().into_iter().filter_map(ErrorCode::from_code).collect()
        }
        Response::Fetch(response) => {
            let partitions = response.topics.iter().flat_map(|topic| &topic.partitions);
            partitions.map(|data| data.error_code).chain([response.error_code]).collect()
        }
    };
    codes.retain(|code| *code != ErrorCode::None);
    codes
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

    /// Returns the errors that clients have received without a reason, each with its API. Tests
    /// require that there are none.
    pub fn unexplained_errors(&self) -> &[(ApiKey, ErrorCode)] {
        &self.reasons.unexplained_errors
    }
}
