//! Torn transactions: a `read_committed` consumer saw part of a transaction, and the rest is
//! missing.
//!
//! The result that the producer received is irrelevant: one visible record proves the commit.

use super::anomaly::{Anomaly, Kind};
use super::event::Outcome;
use super::index::HistoryIndex;

pub(super) fn find(known: &HistoryIndex<'_>, found: &mut Vec<Anomaly>) {
    for (name, transaction) in &known.transactions {
        let (seen, unseen): (Vec<u64>, Vec<u64>) =
            transaction.values.iter().partition(|value| known.seen_committed.contains(value));
        if seen.is_empty() {
            continue;
        }
        let must_be_there = |value: &u64| {
            let send = &known.sends[value];
            let up_to = known.read_up_to.get(send.to).copied().unwrap_or(0);
            let passed = known.offset(*value).is_some_and(|offset| offset < up_to);
            send.outcome != Outcome::Failed
                && !known.compacted.contains(send.to)
                && (passed || known.ends.contains_key(send.to))
        };
        let missing: Vec<_> = unseen.into_iter().filter(must_be_there).collect();
        if !missing.is_empty() {
            let what = format!("of {name}, {seen:?} can be seen and {missing:?} cannot");
            found.push(Anomaly::forbidden(Kind::TornTransaction, what));
        }
    }
}
