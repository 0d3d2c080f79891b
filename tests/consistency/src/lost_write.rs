//! Lost writes: a value that is known to be committed is missing.
//!
//! As in Jepsen, a write is lost if it was never read but a later offset was. A write beyond all
//! reads is only unseen, which is an anomaly once the partition was read to its end.

use super::anomaly::{Anomaly, Kind};
use super::index::{HistoryIndex, Visibility};

pub(super) fn find(known: &HistoryIndex<'_>, found: &mut Vec<Anomaly>) {
    let missing = known
        .sends
        .iter()
        .filter(|(value, send)| !known.seen_committed.contains(value) && !known.compacted.contains(send.to));
    for (value, send) in missing {
        if known.visibility(send) != Visibility::Committed || is_torn(known, send.transaction) {
            continue;
        }
        let to = send.to;
        let up_to = known.read_up_to.get(to).copied().unwrap_or(0);
        let (kind, what) = match known.offset(*value) {
            Some(offset) if offset < up_to => {
                let what = format!(
                    "{value} of {} is at {to}@{offset}, below {up_to}, but was never read",
                    send.client
                );
                (Kind::LostWrite, what)
            }
            // Even without a known offset, a complete read must include the value.
            location if known.ends.contains_key(to) => {
                let location = location.map_or_else(String::new, |offset| format!("@{offset}"));
                let what = format!(
                    "{value} of {} is at {to}{location}, but is missing from a complete read",
                    send.client
                );
                (Kind::Unseen, what)
            }
            _ => continue,
        };
        found.push(Anomaly::new(kind, what, known.may_lose(send.client)));
    }
}

/// Returns whether part of the transaction was read. Its missing values are then reported as a torn
/// transaction.
fn is_torn(known: &HistoryIndex<'_>, transaction: Option<&str>) -> bool {
    transaction.is_some_and(|name| {
        known.transactions[name].values.iter().any(|value| known.seen_committed.contains(value))
    })
}
