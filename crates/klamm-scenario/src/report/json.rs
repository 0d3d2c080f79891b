//! Renders runs as JSON, with every step, expectation and trace event.

use std::time::Duration;

use klamm_node::{NodeId, Timestamp, TraceEvent};
use serde_json::{Value, json};

use super::{LogState, PartitionState, Report, Row, State};
use crate::error::Mistakes;

/// Renders the runs as one JSON value.
pub fn render(reports: &[Report]) -> Value {
    json!({ "held": reports.iter().all(Report::held), "runs": reports.iter().map(run).collect::<Vec<_>>() })
}

/// Renders validation errors, in place of runs. Lines and columns are 1-based.
pub fn mistakes<'a>(files: impl IntoIterator<Item = &'a Mistakes>) -> Value {
    let mistakes = files.into_iter().flat_map(|file| {
        file.places().map(|(line, column, mistake)| {
            json!({
                "file": file.name(),
                "line": line,
                "column": column,
                "message": mistake.message,
                "label": mistake.label,
                "help": mistake.help,
            })
        })
    });
    wrong(mistakes.collect())
}

/// Renders errors for unreadable files, in the same format as validation errors. An error without a
/// file name prevented all files from running.
pub fn unread<'a>(files: impl IntoIterator<Item = (Option<&'a str>, &'a str)>) -> Value {
    let mistake = |(file, message)| json!({ "file": file, "line": null, "column": null, "message": message, "label": null, "help": null });
    wrong(files.into_iter().map(mistake).collect())
}

fn wrong(mistakes: Vec<Value>) -> Value {
    json!({ "held": mistakes.is_empty(), "runs": [], "mistakes": mistakes })
}

/// Renders the timeline entries of a session in the same format as those of a run.
pub fn rows(rows: &[Row]) -> Vec<Value> {
    rows.iter().map(row).collect()
}

fn run(report: &Report) -> Value {
    json!({
        "file": report.file,
        "id": report.id,
        "title": report.title,
        "version": report.version,
        "variant": report.variant,
        "seed": report.seed,
        "held": report.held(),
        "unseen": report.unseen,
        "steps": report.rows.iter().map(row).collect::<Vec<_>>(),
    })
}

fn row(row: &Row) -> Value {
    let kind = match row {
        Row { event: true, .. } => "event",
        Row { prose: true, .. } => "note",
        Row { expects: true, .. } => "expectation",
        _ => "step",
    };
    let failures = row.failures.iter().map(
        |failure| json!({ "what": failure.what, "expected": failure.expected, "actual": failure.actual, "why": failure.why }),
    );
    json!({
        "kind": kind,
        "at_ms": millis(row.at),
        "line": row.line,
        "text": row.text,
        "block": row.block,
        "held": row.failures.is_empty(),
        "told": row.told,
        "failures": failures.collect::<Vec<_>>(),
        "trace": row.trace.iter().map(|event| trace(event, row.began)).collect::<Vec<_>>(),
        "state": state(&row.state),
    })
}

fn trace(event: &TraceEvent, began: Timestamp) -> Value {
    json!({
        "id": event.id.0,
        "cause": event.cause.map(|cause| cause.0),
        "at_ms": millis(event.at.since(began)),
        "node": event.node.map(|node| node.0),
        "kind": event.kind.name(),
        "text": event.kind.to_string(),
        "sentence": event.sentence(),
    })
}

/// Renders a cluster snapshot, as in each timeline entry.
pub fn state(state: &State) -> Value {
    let brokers = state.brokers.iter().map(|(id, broker)| {
        json!({
            "id": id.0,
            "up": broker.up,
            "fenced": broker.fenced,
            "paused": broker.paused,
            "waiting": broker.waiting,
            "words": broker.words(),
        })
    });
    let controllers = state.controllers.iter().map(|(id, controller)| {
        json!({ "id": id.0, "up": controller.up, "paused": controller.paused, "active": controller.active })
    });
    let partitions =
        state.partitions.iter().map(|(name, partition)| self::partition(&name.to_string(), partition));
    json!({
        "brokers": brokers.collect::<Vec<_>>(),
        "controllers": controllers.collect::<Vec<_>>(),
        "partitions": partitions.collect::<Vec<_>>(),
    })
}

fn partition(name: &str, partition: &PartitionState) -> Value {
    let replicas = partition
        .replicas
        .iter()
        .map(|(broker, log)| json!({ "broker": broker.0, "log": log.as_ref().map(self::log) }));
    json!({
        "name": name,
        "leader": partition.leader.map(|leader| leader.0),
        "leader_epoch": partition.leader_epoch,
        "partition_epoch": partition.partition_epoch,
        "isr": ids(&partition.isr),
        "elr": ids(&partition.elr),
        "replicas": replicas.collect::<Vec<_>>(),
    })
}

fn log(log: &LogState) -> Value {
    let records = log
        .records
        .iter()
        .map(|(offset, epoch, value)| json!({ "offset": offset, "epoch": epoch, "value": value }));
    json!({
        "start": log.start,
        "end": log.end,
        "high_watermark": log.high_watermark,
        "last_stable_offset": log.last_stable_offset,
        "records": records.collect::<Vec<_>>(),
    })
}

fn ids(ids: &[NodeId]) -> Vec<i32> {
    ids.iter().map(|id| id.0).collect()
}

fn millis(time: Duration) -> f64 {
    time.as_secs_f64() * 1e3
}
