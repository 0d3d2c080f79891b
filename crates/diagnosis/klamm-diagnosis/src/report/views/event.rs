//! Trace events.

use klamm_common::{Timestamp, TraceEvent};
use schemars::JsonSchema;
use serde::Serialize;

/// A trace event.
#[derive(Debug, Serialize, JsonSchema)]
pub struct Event {
    id: u64,
    /// The id of the event that caused this one.
    #[serde(skip_serializing_if = "Option::is_none")]
    cause: Option<u64>,
    /// The time of the event on the cluster's clock, in nanoseconds.
    at: u64,
    #[serde(skip_serializing_if = "Option::is_none")]
    node: Option<i32>,
    kind: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    topic: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    partition: Option<i32>,
    text: String,
    /// A description of the event in plain English.
    sentence: String,
}

impl From<&TraceEvent> for Event {
    fn from(event: &TraceEvent) -> Self {
        let Timestamp(at) = event.at;
        Self {
            id: event.id.0,
            cause: event.cause.map(|cause| cause.0),
            at,
            node: event.node.map(|node| node.0),
            kind: event.kind.name().to_owned(),
            topic: event.kind.topic().map(str::to_owned),
            partition: event.kind.partition().map(|partition| partition.partition),
            text: event.kind.to_string(),
            sentence: event.sentence(),
        }
    }
}
