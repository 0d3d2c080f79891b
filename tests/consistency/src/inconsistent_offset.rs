//! Inconsistent offsets: two values were seen, or acknowledged, at one offset.

use std::collections::{BTreeMap, BTreeSet};

use super::anomaly::{Anomaly, Kind};
use super::index::HistoryIndex;

pub(super) fn find(known: &HistoryIndex<'_>, found: &mut Vec<Anomaly>) {
    let mut values: BTreeMap<(&str, i64), BTreeSet<u64>> = BTreeMap::new();
    for (value, locations) in &known.locations {
        for location in locations {
            values.entry(*location).or_default().insert(*value);
        }
    }
    for ((partition, offset), values) in values.into_iter().filter(|(_, values)| values.len() > 1) {
        let what = format!("at {partition}@{offset} there are {values:?}");
        let client = |value: &u64| known.sends.get(value).map_or("an unknown client", |send| send.client);
        // A record acknowledged only by the leader may be overwritten after a failover.
        let allowed = values.iter().find_map(|value| known.may_lose(client(value)));
        found.push(Anomaly::new(Kind::InconsistentOffset, what, allowed));
    }
}
