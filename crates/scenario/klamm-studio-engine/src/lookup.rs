//! The way of a read from an offset to its batch.

use klamm_world::OffsetLookup;
use serde_json::{Value, json};

/// The number of index entries that are shown on each side of the one that the read uses.
const NEIGHBORS: usize = 3;

pub(crate) fn render(lookup: &OffsetLookup) -> Value {
    let used = lookup.index.partition_point(|entry| entry.position <= lookup.position);
    let shown = used.saturating_sub(NEIGHBORS + 1)..lookup.index.len().min(used + NEIGHBORS);
    let mut index: Vec<Value> = Vec::new();
    for entry in &lookup.index[shown] {
        index.push(json!({ "offset": entry.offset, "position": entry.position }));
    }
    let mut batches: Vec<Value> = Vec::new();
    for batch in &lookup.batches {
        batches.push(json!({ "first_offset": batch.first_offset, "last_offset": batch.last_offset, "position": batch.position }));
    }
    json!({
        "base_offset": lookup.segment.base_offset,
        "log_file": lookup.segment.log_file(),
        "index_file": lookup.segment.index_file(),
        "index_entries": lookup.index.len(),
        "index": index,
        "position": lookup.position,
        "batches": batches,
    })
}
