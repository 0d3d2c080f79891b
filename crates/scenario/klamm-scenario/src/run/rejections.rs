//! Selects the requests that were rejected for good, for the summary.

use klamm_diagnosis::explain::Fact;
use klamm_diagnosis::summary::describe_rejected;
use klamm_history::{RejectedRequests, is_membership_error};
use klamm_sorted::SortedSet;

use super::Runner;
use crate::backend::{Backend, DEFAULT_CLIENT_ID};
use crate::report::ClientResult;

/// The errors that were the results of the clients' operations other than sends, each after its
/// `client.id`.
#[derive(Debug, Clone, Default)]
pub(super) struct FinalErrors(SortedSet<(String, String)>);

impl FinalErrors {
    pub(super) fn add(&mut self, client_id: &str, error: &str) {
        self.0.insert((client_id.to_owned(), error.to_owned()));
    }

    pub(super) fn add_results(&mut self, results: &[ClientResult]) {
        for (client, error) in results.iter().filter_map(|result| result.outcome.as_ref()?.final_error()) {
            self.add(client.unwrap_or(DEFAULT_CLIENT_ID), error);
        }
    }
}

impl<T: Backend> Runner<T> {
    /// Describes the requests that were rejected for good, apart from those that are `stated`.
    pub(super) fn final_rejections(&self, stated: &[Fact]) -> Vec<String> {
        let mut sentences = Vec::new();
        self.backend.with_world(|world| {
            let all = world.history().rejected_requests();
            for rejected in all.iter().filter(|rejected| self.is_final(rejected)) {
                if !is_stated(rejected, all, stated) {
                    sentences.push(describe_rejected(world, rejected));
                }
            }
        });
        sentences
    }

    /// Returns `true` if no client retries after the requests' error, or if theirs has given up.
    fn is_final(&self, rejected: &RejectedRequests) -> bool {
        let (client_id, code) = (rejected.client_id.to_string(), rejected.rejection.code);
        let is_recoverable = code.is_retriable() || is_membership_error(code);
        !is_recoverable
            || self.producers.get(&client_id).is_some_and(|producer| producer.has_given_up_after(code))
            || self.final_errors.0.contains(&(client_id, code.name().to_owned()))
    }
}

/// Returns `true` if an explanation has the requests' reason. It gives only the latest reason for a
/// client's API and error.
fn is_stated(rejected: &RejectedRequests, all: &[RejectedRequests], facts: &[Fact]) -> bool {
    let key = (&*rejected.client_id, rejected.api, rejected.rejection.code);
    let is_latest = all
        .iter()
        .filter(|other| (&*other.client_id, other.api, other.rejection.code) == key)
        .max_by_key(|other| other.last)
        == Some(rejected);
    is_latest && facts.iter().any(|fact| matches!(fact, Fact::Rejected { client_id, api, error, .. } if (client_id.as_str(), *api, *error) == key))
}
