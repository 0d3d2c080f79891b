//! Commands for reassigning partitions.

use serde_json::json;

use super::Case;
use crate::observed::Topic;
use crate::shell::quote;

/// Returns the commands that generate and then execute a reassignment of `topics` across the live
/// brokers.
pub(super) fn place_anew<'a>(case: Case<'_>, topics: impl Iterator<Item = &'a Topic>) -> [String; 2] {
    let topics: Vec<_> = topics.map(|topic| json!({ "topic": topic.name })).collect();
    let topics = json!({ "version": 1, "topics": topics }).to_string();
    let brokers: Vec<_> = case.seen.brokers.iter().map(|broker| broker.id.to_string()).collect();
    let generate = case
        .tool("kafka-reassign-partitions")
        .words("--generate --topics-to-move-json-file topics.json")
        .with("--broker-list", brokers.join(","))
        .text();
    // The plan is the last line of the tool's output.
    let propose = format!("echo {} > topics.json && {generate} | tail -n 1 | tee plan.json", quote(&topics));
    [propose, execute(case)]
}

/// Returns the command that executes `plan.json`.
pub(super) fn execute(case: Case<'_>) -> String {
    case.tool("kafka-reassign-partitions").words("--reassignment-json-file plan.json --execute").text()
}
