//! Recognizes the commands that change a cluster, in text that is not interpreted.

use super::UNKNOWN;
use super::programs::{is_among, program_name};

/// The tools that change the cluster with any arguments.
const WRITERS: &str = "kafka-avro-console-producer kafka-console-producer kafka-delete-records \
    kafka-json-schema-console-producer kafka-leader-election kafka-producer-perf-test \
    kafka-protobuf-console-producer kafka-streams-application-reset kafka-verifiable-producer";
/// The tools that change the cluster with one of [`ACTIONS`].
const ADMIN_TOOLS: &str = "kafka-acls kafka-client-metrics kafka-configs kafka-consumer-groups \
    kafka-delegation-tokens kafka-features kafka-reassign-partitions kafka-share-groups kafka-streams-groups \
    kafka-topics";
const ACTIONS: &str =
    "--add --alter --create --delete --delete-offsets --execute --remove disable downgrade upgrade";
const RPK_RESOURCES: &str = "acl cluster group security topic";
const RPK_ACTIONS: &str = "add-partitions alter-config create delete import produce seek set";

/// Splits a command or a script into words, without comments, quotes and substitution marks.
pub(super) fn words(text: &str) -> Vec<&str> {
    let lines = text.lines().filter(|line| !line.trim_start().starts_with('#'));
    let words = lines.flat_map(str::split_whitespace);
    words.map(|word| word.trim_matches(['"', '\'', '(', ')', '$', '`', ';'])).collect()
}

/// Returns whether a command, or a script, calls a Kafka tool that changes the cluster.
pub(crate) fn changes_cluster(text: &str) -> bool {
    let words = words(text);
    let has_program = |names: &str| words.iter().any(|word| is_among(names, program_name(word)));
    let has_word = |list: &str| words.iter().any(|word| is_among(list, word));
    // The name of the tool can come from a variable.
    let has_unnamed_tool =
        has_word("--topic") && (text.starts_with(UNKNOWN) || has_word("--bootstrap-server --zookeeper"));
    has_program(WRITERS)
        || (has_program(ADMIN_TOOLS) || has_unnamed_tool) && has_word(ACTIONS)
        || has_program("rpk") && has_word(RPK_RESOURCES) && has_word(RPK_ACTIONS) && !has_word("license")
        || has_program("kcat kafkacat") && has_word("-P")
}
