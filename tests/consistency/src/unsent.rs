//! Unsent values: a consumer read a value that was never sent, or was sent to another partition.

use super::anomaly::{Anomaly, Kind};
use super::index::HistoryIndex;

pub(super) fn find(known: &HistoryIndex<'_>, found: &mut Vec<Anomaly>) {
    for read in &known.reads {
        let location = format!("{}@{}", read.partition, read.offset);
        let what = match known.sends.get(&read.value) {
            None => format!("{} read {} at {location}, which was never sent", read.client, read.value),
            Some(send) if send.to != read.partition => {
                format!("{} read {} at {location}, which was sent to {}", read.client, read.value, send.to)
            }
            Some(send) if send.at > read.at => {
                format!("{} read {} at {location} before it was sent", read.client, read.value)
            }
            Some(_) => continue,
        };
        found.push(Anomaly::forbidden(Kind::Unsent, what));
    }
}
