//! Converts a trace to a run report. The report has events and their causes, but no cluster state.

use klamm_common::Timestamp;
use klamm_common::is_internal_topic;
use klamm_common::trace::importance::importance_of;
use serde_json::{Value, json};

use crate::trace::file::Entry;

/// Minimum importance for an event to get its own timeline entry, which excludes only group and
/// transaction events. Less important events are merged into the next entry.
const MIN_IMPORTANCE: u8 = 2;

/// Returns the report in the format of `klamm scenario run --json`.
pub(super) fn report(name: &str, entries: &[Entry]) -> Value {
    let importance = |entry: &Entry| entry.kind.parse().ok().and_then(importance_of);
    let ends_entry = |entry: &Entry| importance(entry) >= Some(MIN_IMPORTANCE) && !is_internal(entry);
    let mut steps: Vec<Value> = entries
        .split_inclusive(ends_entry)
        .map(|part| match part.last() {
            Some(last) if ends_entry(last) => timeline_entry(sentence(last), last.at, part),
            last => timeline_entry("End of trace", last.map_or(Timestamp::ZERO, |last| last.at), part),
        })
        .collect();
    if steps.is_empty() {
        steps.push(timeline_entry("The trace is empty", Timestamp::ZERO, &[]));
    }
    let run = json!({
        "id": name, "title": "trace events", "version": null, "variant": null, "passed": true,
        "steps": steps,
    });
    json!({ "passed": true, "runs": [run] })
}

/// Returns whether the event is about an internal topic. Those are rarely of interest.
fn is_internal(entry: &Entry) -> bool {
    entry.topic.as_deref().is_some_and(is_internal_topic)
}

fn sentence(entry: &Entry) -> &str {
    entry.sentence.as_ref().unwrap_or(&entry.text)
}

fn timeline_entry(text: &str, at: Timestamp, entries: &[Entry]) -> Value {
    let event = |entry: &Entry| {
        json!({
            "id": entry.id,
            "cause": entry.cause,
            "at_ms": millis(entry.at),
            "node": entry.node,
            "kind": entry.kind,
            "topic": entry.topic,
            "text": entry.text,
            "sentence": sentence(entry),
        })
    };
    json!({
        "kind": "event",
        "at_ms": millis(at),
        "line": 0,
        "text": text,
        "block": [],
        "passed": true,
        "client_results": [],
        "client_outcomes": [],
        "failures": [],
        "trace": entries.iter().map(event).collect::<Vec<_>>(),
        "state": { "brokers": [], "controllers": [], "partitions": [], "faults": [], "omitted_faults": 0 },
    })
}

fn millis(at: Timestamp) -> f64 {
    at.since(Timestamp::ZERO).as_secs_f64() * 1e3
}
