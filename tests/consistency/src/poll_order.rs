//! Poll skips and non-monotonic polls: two consecutive records that a consumer received from a
//! partition skip a visible value, or do not increase in offset.
//!
//! Any offset is valid after a position reset (assignment, rebalance or seek). Jepsen allows both
//! anomalies for all subscribing consumers, because its clients do not report rebalances. These
//! clients do, and must continue in order on the partitions that they keep.

use std::collections::{BTreeMap, BTreeSet};

use super::anomaly::{Anomaly, Kind};
use super::event::{Event, Record};
use super::index::{HistoryIndex, Visibility};

/// The offsets of the values that every consumer must see, by partition.
type Visible<'a> = BTreeMap<&'a str, BTreeSet<i64>>;

pub(super) fn find(known: &HistoryIndex<'_>, found: &mut Vec<Anomaly>) {
    let visible = visible(known);
    let mut last: BTreeMap<(&str, &str), i64> = BTreeMap::new();
    for event in &known.history.events {
        match event {
            Event::PositionReset { client, partitions } => {
                for partition in partitions {
                    last.remove(&(client.as_str(), partition.as_str()));
                }
            }
            Event::Polled { client, records } => {
                for (partition, records) in records {
                    let last = last.entry((client, partition)).or_insert(-1);
                    for Record { offset, .. } in records {
                        // The first record after a position reset may have any offset.
                        if *last >= 0 {
                            compare(client, partition, *last, *offset, &visible, found);
                        }
                        *last = *offset;
                    }
                }
            }
            _ => {}
        }
    }
}

fn compare(
    client: &str,
    partition: &str,
    last: i64,
    next: i64,
    visible: &Visible<'_>,
    found: &mut Vec<Anomaly>,
) {
    if next <= last {
        let what = format!("{client} read {partition}@{next} after {partition}@{last}");
        found.push(Anomaly::forbidden(Kind::NonmonotonicPoll, what));
        return;
    }
    let between = visible.get(partition).and_then(|offsets| offsets.range(last + 1..next).next());
    if let Some(skipped) = between {
        let what =
            format!("{client} read {partition}@{next} after {partition}@{last}, and skipped {skipped}");
        found.push(Anomaly::forbidden(Kind::PollSkip, what));
    }
}

fn visible<'a>(known: &HistoryIndex<'a>) -> Visible<'a> {
    let mut visible = Visible::new();
    for (value, locations) in &known.locations {
        let committed = known.sends.get(value).is_some_and(|send| {
            known.visibility(send) == Visibility::Committed && known.may_lose(send.client).is_none()
        });
        if committed || known.seen_committed.contains(value) {
            for (partition, offset) in locations.iter().filter(|(to, _)| !known.compacted.contains(to)) {
                visible.entry(partition).or_default().insert(*offset);
            }
        }
    }
    visible
}
