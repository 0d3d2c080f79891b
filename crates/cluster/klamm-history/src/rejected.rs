//! The requests that brokers have rejected. Unlike a setback, an entry remains after a success.

use klamm_common::{NodeId, Rejection, Timestamp};
use klamm_wire::{ApiKey, StrBytes};

use crate::setbacks::is_part_of_protocol;
use crate::{Connection, History};

/// The number of entries that are kept.
const ENTRIES_KEPT: usize = 256;
/// The number of entries for one client, API and error code. The last counts all further reasons.
const REASONS_KEPT: usize = 5;

/// Requests of one client and API that got the same error code.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct RejectedRequests {
    pub client_id: StrBytes,
    pub api: ApiKey,
    pub requests: usize,
    /// The broker, the time and the rejection of the latest request.
    pub broker: NodeId,
    pub last: Timestamp,
    pub rejection: Rejection,
}

/// The entries, in the order of their first requests.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct Rejected(Vec<RejectedRequests>);

impl Rejected {
    /// Records the rejections of a response that has reached its client.
    #[cold]
    pub(crate) fn add(
        &mut self,
        now: Timestamp,
        connection: &Connection,
        api: ApiKey,
        rejections: &[Rejection],
    ) {
        for rejection in rejections.iter().filter(|rejection| !is_part_of_protocol(api, rejection.code)) {
            let mut new = RejectedRequests {
                client_id: connection.identity.name().clone(),
                api,
                requests: 1,
                broker: connection.broker,
                last: now,
                rejection: rejection.clone(),
            };
            if let Some(earlier) = self.entry_for(&new) {
                new.requests += earlier.requests;
                *earlier = new;
                continue;
            }
            if self.0.len() == ENTRIES_KEPT {
                // Retries must not displace the errors that were final.
                let retriable = self.0.iter().position(|entry| entry.rejection.code.is_retriable());
                self.0.remove(retriable.unwrap_or(0));
            }
            self.0.push(new);
        }
    }

    fn entry_for(&mut self, new: &RejectedRequests) -> Option<&mut RejectedRequests> {
        let alike = self.0.iter_mut().filter(|entry| {
            entry.api == new.api
                && entry.rejection.code == new.rejection.code
                && entry.client_id == new.client_id
        });
        for (index, entry) in alike.enumerate() {
            if entry.rejection.reason() == new.rejection.reason() || index + 1 == REASONS_KEPT {
                return Some(entry);
            }
        }
        None
    }
}

impl History {
    /// Returns the requests that brokers have rejected, whether or not a retry has succeeded.
    pub fn rejected_requests(&self) -> &[RejectedRequests] {
        &self.rejected.0
    }
}
