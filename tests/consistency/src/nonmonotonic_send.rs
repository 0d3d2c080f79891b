//! Non-monotonic sends: two values of one producer appear in a partition in a different order than
//! they were sent.

use std::collections::BTreeMap;

use super::anomaly::{Anomaly, Kind};
use super::index::HistoryIndex;

pub(super) fn find(known: &HistoryIndex<'_>, found: &mut Vec<Anomaly>) {
    let mut lanes: BTreeMap<_, Vec<_>> = BTreeMap::new();
    for (value, send) in &known.sends {
        if let Some(offset) = known.offset(*value) {
            lanes.entry((send.client, send.to)).or_default().push((send.at, offset, *value));
        }
    }
    for ((client, to), mut sends) in lanes {
        sends.sort_unstable();
        for pair in sends.windows(2) {
            let [(_, first_at, first), (_, second_at, second)] = [pair[0], pair[1]];
            if second_at <= first_at {
                let what = format!(
                    "{client} sent {first}, then {second}; they are at {to}@{first_at} and @{second_at}"
                );
                found.push(Anomaly::new(Kind::NonmonotonicSend, what, known.may_repeat(&[first, second])));
            }
        }
    }
}
