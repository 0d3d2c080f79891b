//! Renders the summary of a run as JSON.

use klamm_diagnosis::explain::Outage;
use klamm_sorted::SortedMap;
use serde_json::{Value, json};

use super::{changed_record, log_difference, millis};
use crate::report::{
    AffectedRecords, BlockedAlike, LeaderBalance, LoadSummary, SkippedRecords, Stall, Summary,
};

pub(super) fn render(summary: &Summary) -> Value {
    let mut differences: Vec<Value> = Vec::new();
    for (partition, difference) in &summary.log_differences {
        let mut value: Value = log_difference(difference);
        value["partition"] = json!(partition.to_string());
        differences.push(value);
    }
    let mut blocked: Vec<Value> = Vec::new();
    for (partition, text) in &summary.blocked {
        blocked.push(json!({ "partition": partition.to_string(), "text": text }));
    }
    let mut blocked_groups: Vec<Value> = Vec::new();
    for (group, text) in &summary.blocked_groups {
        blocked_groups.push(json!({ "group": group, "text": text }));
    }
    json!({
        "records": summary.records.iter().map(affected_records).collect::<Vec<_>>(),
        "skipped": summary.skipped.iter().map(skipped_records).collect::<Vec<_>>(),
        "rejected": summary.rejected,
        "loads": summary.loads.iter().map(load).collect::<Vec<_>>(),
        "log_differences": differences,
        "leaders": summary.leaders.as_ref().map(leaders),
        "lacks_controller": summary.lacks_controller,
        "blocked": blocked,
        "blocked_groups": blocked_groups,
        "has_more_blocked": summary.has_more_blocked,
        "outages": summary.outages.iter().map(outage).collect::<Vec<_>>(),
        "stalled_clients": clients(&summary.stalled_clients),
        "idle_consumers": clients(&summary.idle_consumers),
    })
}

fn clients(explanations: &SortedMap<String, String>) -> Vec<Value> {
    explanations.iter().map(|(client, text)| json!({ "client": client, "text": text })).collect()
}

fn outage(blocked: &BlockedAlike) -> Value {
    let kind = match blocked.outage {
        Some(Outage::NoLeader) => "no-leader",
        Some(Outage::RejectsWrites) => "rejects-writes",
        None => "held-up",
    };
    json!({
        "kind": kind,
        "partitions": blocked.partitions.iter().map(ToString::to_string).collect::<Vec<_>>(),
        "text": blocked.explanation,
    })
}

fn affected_records(affected: &AffectedRecords) -> Value {
    json!({
        "status": affected.status.name(),
        "producer": affected.producer,
        "partition": affected.partition.to_string(),
        "records": affected.records.iter().map(changed_record).collect::<Vec<_>>(),
    })
}

fn skipped_records(skipped: &SkippedRecords) -> Value {
    json!({
        "group": skipped.group,
        "partition": skipped.partition.to_string(),
        "records": skipped.records.iter().map(changed_record).collect::<Vec<_>>(),
        "still_in_log": skipped.still_in_log,
        "cause": skipped.cause,
    })
}

fn load(load: &LoadSummary) -> Value {
    json!({
        "producer": load.producer,
        "scheduled": load.scheduled,
        "unsent": load.unsent,
        "failed": load.failed,
        "longest_stall": load.longest_stall.as_ref().map(stall),
    })
}

fn stall(stall: &Stall) -> Value {
    json!({
        "partition": stall.partition.to_string(),
        "from_ms": millis(stall.from),
        "duration_ms": millis(stall.duration),
        "ongoing": stall.is_ongoing,
    })
}

fn leaders(balance: &LeaderBalance) -> Value {
    let mut brokers: Vec<Value> = Vec::new();
    for (id, broker) in &balance.brokers {
        brokers.push(
            json!({ "id": id.0, "up": broker.up, "leads": broker.leads, "preferred": broker.preferred }),
        );
    }
    json!({
        "partitions": balance.partitions,
        "brokers": brokers,
        "unbalanced": balance.is_unbalanced(),
        "why": balance.explanation,
    })
}
