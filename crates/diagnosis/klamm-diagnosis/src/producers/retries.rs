//! Links the attempts that carried the same record.
//!
//! Only an idempotent producer marks its retries. A record therefore counts as a retry if the same
//! client sent the same key, value and headers to the topic before, and did not receive an
//! acknowledgement. If the first one was not written, its partition and its tracing headers can
//! differ. A record that is sent again after its acknowledgement is a new record, unless the
//! library discards the acknowledgements in a response that also has an error.

use std::collections::VecDeque;

use klamm_sorted::SortedMap;

use super::{Attempt, Outcome};
use crate::logs::{Content, EntryId};

/// One record in an attempt.
#[derive(Debug, Clone, Copy)]
pub(super) struct Try<'a> {
    pub(super) attempt: &'a Attempt,
    pub(super) content: &'a Content,
    /// The log entry, if the record was appended.
    pub(super) entry: Option<EntryId>,
}

/// Returns the tries of each record, in the order in which the records were first sent.
pub(super) fn link(attempts: &[Attempt]) -> Vec<Vec<Try<'_>>> {
    let mut records: Vec<Vec<Try<'_>>> = Vec::new();
    let mut failed: SortedMap<_, VecDeque<(usize, Try<'_>)>> = SortedMap::new();
    for attempt in attempts {
        for (position, content) in attempt.records.iter().enumerate() {
            let key = (&attempt.client, &attempt.partition.topic, content.hash);
            let retried = failed.get_mut(&key).and_then(|waiting| {
                let find = |is_same: &dyn Fn(&Try<'_>) -> bool| {
                    waiting
                        .iter()
                        .position(|(_, earlier)| is_same(earlier) && can_be_retry(earlier.attempt, attempt))
                };
                let is_identical = |earlier: &Try<'_>| {
                    earlier.content.headers == content.headers
                        && earlier.attempt.partition == attempt.partition
                };
                let is_sent_again = |earlier: &Try<'_>| {
                    earlier.entry.is_none() && earlier.content.lasting_headers == content.lasting_headers
                };
                let position = find(&is_identical).or_else(|| find(&is_sent_again))?;
                waiting.remove(position)
            });
            let index = retried.map_or(records.len(), |(index, _)| index);
            if retried.is_none() {
                records.push(Vec::new());
            }
            let tried = Try { attempt, content, entry: attempt.appended.get(position).copied() };
            records[index].push(tried);
            if !attempt.has_succeeded() || attempt.other_error.is_some() {
                failed.entry(key).or_default().push_back((index, tried));
            }
        }
    }
    records
}

/// Returns `true` if the client could have considered `earlier` failed when it sent `later`.
fn can_be_retry(earlier: &Attempt, later: &Attempt) -> bool {
    match earlier.outcome {
        // After a timeout, the new connection can be in use before the old one is closed.
        Outcome::NoResponse => earlier.ended < later.sent || earlier.connection != later.connection,
        // A request that is still in flight may belong to another producer with the same client id.
        Outcome::Pending => earlier.fault.is_some() && earlier.connection != later.connection,
        _ => earlier.ended < later.sent,
    }
}
