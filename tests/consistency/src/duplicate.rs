//! Duplicates: one value at two offsets, or in two partitions.

use super::anomaly::{Anomaly, Kind};
use super::index::HistoryIndex;

pub(super) fn find(known: &HistoryIndex<'_>, found: &mut Vec<Anomaly>) {
    for (value, locations) in known.locations.iter().filter(|(_, locations)| locations.len() > 1) {
        let locations: Vec<_> =
            locations.iter().map(|(partition, offset)| format!("{partition}@{offset}")).collect();
        let client = known.sends.get(value).map_or("an unknown client", |send| send.client);
        let what = format!("{value} of {client} is at {}", locations.join(" and at "));
        found.push(Anomaly::new(Kind::Duplicate, what, known.may_repeat(&[*value])));
    }
}
