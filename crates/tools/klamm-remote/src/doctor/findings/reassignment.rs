//! The finding about stalled reassignments, and commands for reassigning partitions.

use std::fmt::Write as _;

use klamm_sorted::{SortedMap, SortedSet};
use serde_json::json;

use super::{Area, Finding, RuleContext, Severity, Subject, bytes, count};
use crate::doctor::observed::{AddingReplica, Throttle, Topic};
use klamm_common::shell::quote;

/// The lowest throttle that is suggested, in bytes per second.
const SUGGESTED_RATE: i64 = 50 << 20;

/// Returns why the replicas that are being copied to one broker will not catch up in time, if so.
/// They are judged together, because they share the broker's throttle and its fetchers.
fn stall_reason(context: RuleContext<'_>, broker: i32, replicas: &[&AddingReplica]) -> Option<String> {
    if context.observed.offline_brokers.contains(&broker) {
        return Some("the broker is offline".to_owned());
    }
    let throttled = replicas.iter().filter_map(|replica| {
        let rate = replica.throttles.iter().filter_map(|throttle| throttle.rate).min()?;
        Some((*replica.remaining.last()?)? as f64 / rate.max(1) as f64)
    });
    let hours = throttled.sum::<f64>() / 3_600.0;
    if hours > context.thresholds.reassignment_hours as f64 {
        return Some(format!("the broker needs {hours:.0} h at this rate"));
    }
    let measured = replicas.iter().filter_map(|replica| match replica.remaining[..] {
        [Some(first), .., Some(last)] => Some((first, last)),
        _ => None,
    });
    let (first, last) =
        measured.fold((0_i64, 0_i64), |sum, one| (sum.0.saturating_add(one.0), sum.1.saturating_add(one.1)));
    (last > 0 && last >= first).then(|| "it did not catch up while it was sampled".to_owned())
}

pub(super) fn stalled(context: RuleContext<'_>) -> Option<Finding> {
    let mut by_broker: SortedMap<i32, Vec<&AddingReplica>> = SortedMap::new();
    for replica in &context.observed.adding_replicas {
        by_broker.entry(replica.broker).or_default().push(replica);
    }
    let (mut subjects, mut throttles) = (Vec::new(), SortedSet::new());
    for (broker, replicas) in by_broker {
        let Some(reason) = stall_reason(context, broker, &replicas) else { continue };
        for replica in replicas {
            let mut detail = String::new();
            if let Some(Some(remaining)) = replica.remaining.last() {
                let _ = write!(detail, "{} left, ", bytes(*remaining));
            }
            if let Some(rate) = replica.throttles.iter().filter_map(|throttle| throttle.rate).min() {
                let _ = write!(detail, "throttled to {}/s, ", bytes(rate));
            }
            subjects
                .push(Subject::new(format!("{} to broker {broker}", replica.partition), detail + &reason));
            if !context.observed.offline_brokers.contains(&broker) {
                throttles.extend(replica.throttles.iter().copied());
            }
        }
    }
    subjects.first()?;
    let raise = |throttle: &Throttle| {
        let rate = throttle.rate.map_or(SUGGESTED_RATE, |rate| rate.saturating_mul(2).max(SUGGESTED_RATE));
        let alter = context.tool("kafka-configs").raw_args("--alter --entity-type brokers");
        alter
            .option("--entity-name", throttle.broker)
            .option("--add-config", format!("{}={rate}", throttle.key))
            .text()
    };
    let (advice, commands) = if throttles.is_empty() {
        let list = context.tool("kafka-reassign-partitions").raw_args("--list").text();
        ("Check that the new replica's broker is running, and check its log, disks and network.", vec![list])
    } else {
        let advice = "A replication throttle applies to the copy. Raise it above the rate at which the partitions \
             are written, and remove it when the reassignment has finished. If the copy is slower than the \
             throttle, check the new replica's broker instead.";
        (advice, throttles.iter().map(raise).collect())
    };
    Some(Finding {
        kind: "reassignment-stalled",
        severity: Severity::Warning,
        area: Area::Partitions,
        title: format!("A reassignment is stalled on {}", count(subjects.len(), "replica")),
        impact: "The new replicas do not catch up, so the reassignment does not finish and the old replicas \
             are not removed.",
        since: None,
        subjects,
        advice: advice.to_owned(),
        commands,
        fallback: None,
    })
}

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
