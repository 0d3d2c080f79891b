//! A consistency checker for the sends and polls of real or simulated clients, modeled on Jepsen's
//! `jepsen.tests.kafka`.
//!
//! A [`History`] is the ordered event log of the clients. [`check`] returns its
//! [`Anomaly`]s, each marked with whether Kafka allows it. Every value is sent once, so a value
//! identifies its send. See [`Kind`] for the anomalies; each check has its own module.

mod aborted_read;
mod anomaly;
mod duplicate;
mod event;
mod inconsistent_offset;
mod index;
mod lost_write;
mod nonmonotonic_send;
mod poll_order;
mod precommitted_read;
#[cfg(test)]
mod tests;
mod torn_transaction;
mod unsent;

pub use anomaly::{Anomaly, Kind};
pub use event::{End, Event, History, Outcome, Record};
pub use index::Counts;

use index::HistoryIndex;

/// Returns all anomalies in a history, ordered by kind, including those that Kafka allows.
pub fn check(history: &History) -> Vec<Anomaly> {
    let known = HistoryIndex::new(history);
    let mut found = Vec::new();
    lost_write::find(&known, &mut found);
    aborted_read::find(&known, &mut found);
    precommitted_read::find(&known, &mut found);
    torn_transaction::find(&known, &mut found);
    duplicate::find(&known, &mut found);
    inconsistent_offset::find(&known, &mut found);
    unsent::find(&known, &mut found);
    poll_order::find(&known, &mut found);
    nonmonotonic_send::find(&known, &mut found);
    found
}

/// Counts a history's events, so that a test can verify that the workload made progress.
pub fn count(history: &History) -> Counts {
    HistoryIndex::new(history).counts()
}
