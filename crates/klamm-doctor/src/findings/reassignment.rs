//! Commands for reassigning partitions.

use serde_json::json;

use super::RuleContext;
use crate::observed::Topic;
use crate::shell::quote;

/// Returns the commands that generate and then execute a reassignment of `topics` across the live
/// brokers.
pub(super) fn reassignment_commands<'a>(
    context: RuleContext<'_>,
    topics: impl Iterator<Item = &'a Topic>,
) -> [String; 2] {
    let topics: Vec<_> = topics.map(|topic| json!({ "topic": topic.name })).collect();
    let topics = json!({ "version": 1, "topics": topics }).to_string();
    let brokers: Vec<_> = context.observed.brokers.iter().map(|broker| broker.id.to_string()).collect();
    let generate = context
        .tool("kafka-reassign-partitions")
        .raw_args("--generate --topics-to-move-json-file topics.json")
        .option("--broker-list", brokers.join(","))
        .text();
    // The plan is the last line of the tool's output.
    let propose = format!("echo {} > topics.json && {generate} | tail -n 1 | tee plan.json", quote(&topics));
    [propose, execute(context)]
}

/// Returns the command that executes `plan.json`.
pub(super) fn execute(context: RuleContext<'_>) -> String {
    context.tool("kafka-reassign-partitions").raw_args("--reassignment-json-file plan.json --execute").text()
}
