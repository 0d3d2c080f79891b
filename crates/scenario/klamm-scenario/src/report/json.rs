//! Renders runs as JSON, with every step, expectation and trace event.

mod stream;
mod summary;

use std::time::Duration;

use klamm_common::{NodeId, Timestamp, TraceEvent, TraceKind};
use klamm_sorted::SortedMap;
use klamm_world::{Leadership, ReplicaRole, SegmentInfo};
use serde_json::{Value, json};

pub use self::stream::Stream;
pub(crate) use self::stream::estimate_size;
use super::question::Question;
use super::{
    ChangedRecord, Durability, LogDifference, LogState, PartitionState, Record, RecordChange, RecordResult,
    ReplicaDetails, Report, SendStatus, State, TimelineEntry,
};
use crate::error::ScenarioErrors;

/// Renders the runs as one JSON value.
pub fn render(reports: &[Report]) -> Value {
    let passed = reports.iter().all(Report::passed);
    with_field(json!({ "passed": passed }), "runs", reports.iter().map(run).collect())
}

/// Moves a large value into an object. `json!` would copy it, once for each level of nesting.
fn with_field(mut object: Value, name: &str, value: Value) -> Value {
    object[name] = value;
    object
}

/// Renders validation errors, in place of runs. Lines and columns are 1-based.
pub fn diagnostics<'a>(files: impl IntoIterator<Item = &'a ScenarioErrors>) -> Value {
    let diagnostics = files.into_iter().flat_map(|file| {
        file.with_locations().map(|(line, column, diagnostic)| {
            json!({
                "file": file.name(),
                "line": line,
                "column": column,
                "message": diagnostic.message,
                "label": diagnostic.label,
                "help": diagnostic.help,
                "code": diagnostic.code,
            })
        })
    });
    error_report(diagnostics.collect())
}

/// Renders errors for unreadable files, in the same format as validation errors. An error without a
/// file name prevented all files from running.
pub fn read_errors<'a>(files: impl IntoIterator<Item = (Option<&'a str>, &'a str)>) -> Value {
    let diagnostic = |(file, message)| json!({ "file": file, "line": null, "column": null, "message": message, "label": null, "help": null, "code": null });
    error_report(files.into_iter().map(diagnostic).collect())
}

fn error_report(diagnostics: Vec<Value>) -> Value {
    let passed = diagnostics.is_empty();
    json!({ "passed": passed, "runs": [], "errors": diagnostics })
}

/// Renders the timeline entries of a session in the same format as those of a run.
pub fn entries(entries: &[TimelineEntry]) -> Vec<Value> {
    entries.iter().map(entry).collect()
}

fn run(report: &Report) -> Value {
    with_field(run_fields(report), "steps", report.entries.iter().map(entry).collect())
}

/// Renders a run without its steps.
fn run_fields(report: &Report) -> Value {
    let fields = json!({
        "file": report.file,
        "id": report.id,
        "title": report.title,
        "version": report.version,
        "variant": report.variant,
        "seed": report.seed,
        "passed": report.passed(),
        "unseen": report.skipped,
        "summary": summary::render(&report.summary),
    });
    let invalid = report.invalid_questions();
    if invalid.is_empty() { fields } else { with_field(fields, "invalid_questions", invalid.into()) }
}

fn entry(entry: &TimelineEntry) -> Value {
    let kind = match entry {
        TimelineEntry { is_event: true, .. } => "event",
        TimelineEntry { is_note: true, .. } => "note",
        TimelineEntry { is_expectation: true, .. } => "expectation",
        _ => "step",
    };
    let failures = entry.failures.iter().map(|failure| {
        let unfired = failure.unfired.as_ref();
        json!({
            "what": failure.subject,
            "expected": failure.expected,
            "actual": failure.actual,
            "why": failure.explanation,
            "line": unfired.map(|fault| fault.line).or_else(|| (entry.line > 0).then_some(entry.line)),
            "fault_id": unfired.map(|fault| fault.id.0),
            "error": failure.result.as_ref().map(|result| &result.error),
            "error_message": failure.result.as_ref().map(|result| &result.message),
        })
    });
    let results = entry.client_results.iter().enumerate();
    let outcomes = results.filter_map(|(index, result)| Some(result.outcome.as_ref()?.to_json(index)));
    let changes = entry.changes.iter().map(|change| {
        let at_ms = millis(change.at.since(entry.started_at));
        let partition = change.of_partition.as_ref().map(|change| change.partition.to_string());
        json!({ "event": change.event.0, "at_ms": at_ms, "partition": partition, "text": change.text })
    });
    let mut fields = json!({
        "kind": kind,
        "at_ms": millis(entry.at),
        "line": entry.line,
        "text": entry.text,
        "block": entry.block,
        "passed": entry.failures.is_empty(),
        "client_results": entry.client_results.iter().map(|result| &result.text).collect::<Vec<_>>(),
        "client_outcomes": outcomes.collect::<Vec<_>>(),
        "record_changes": entry.record_changes.iter().map(record_change).collect::<Vec<_>>(),
        "record_results": entry.record_results.iter().map(record_result).collect::<Vec<_>>(),
        "changes": changes.collect::<Vec<_>>(),
        "blocked": entry.blocked,
        "failures": failures.collect::<Vec<_>>(),
    });
    if entry.is_note
        && let Ok(Some(question)) = Question::parse(&entry.text)
    {
        fields["question"] = question.to_json();
    }
    let events = entry.trace.iter().map(|event| trace(event, entry.started_at)).collect();
    with_field(with_field(fields, "trace", events), "state", state(&entry.state))
}

fn record_change(change: &RecordChange) -> Value {
    let records = change.records.iter().map(changed_record);
    json!({
        "status": change.status.name(),
        "producer": change.producer,
        "partition": change.partition.to_string(),
        "leader": change.leader.0,
        "records": records.collect::<Vec<_>>(),
        "text": change.to_string(),
    })
}

fn changed_record(record: &ChangedRecord) -> Value {
    json!({ "name": record.name, "offset": record.offset, "copies": record.copies })
}

fn record_result(result: &RecordResult) -> Value {
    let mut value = match &result.status {
        SendStatus::Waiting { reason, error } => {
            json!({ "status": "waiting", "reason": reason, "error": error })
        }
        SendStatus::Acknowledged { offset } => json!({ "status": "acknowledged", "offset": offset }),
        SendStatus::Unacknowledged => json!({ "status": "unacknowledged" }),
        SendStatus::Failed { error, may_be_written } => {
            json!({ "status": "failed", "error": error, "may_be_written": may_be_written })
        }
    };
    value["producer"] = json!(result.producer);
    value["partition"] = json!(result.partition.to_string());
    value["index"] = json!(result.index);
    value["names"] = json!(result.names);
    value
}

/// Renders a trace event, with its time relative to `started_at`.
pub fn trace(event: &TraceEvent, started_at: Timestamp) -> Value {
    let mut rendered = json!({
        "id": event.id.0,
        "cause": event.cause.map(|cause| cause.0),
        "at_ms": millis(event.at.since(started_at)),
        "node": event.node.map(|node| node.0),
        "kind": event.kind.name(),
        "topic": topic(&event.kind),
        "text": event.kind.to_string(),
        "sentence": event.sentence(),
    });
    if let Some(change) = replication_change(&event.kind) {
        rendered["replication"] = change;
    }
    rendered
}

fn topic(kind: &TraceKind) -> Option<&str> {
    match kind {
        TraceKind::ConfigChanged { resource, .. } => klamm_common::trace::resource::topic(resource),
        _ => kind.topic(),
    }
}

/// Renders the new value of the offset, leader or ISR that an event changes.
fn replication_change(kind: &TraceKind) -> Option<Value> {
    Some(match kind {
        TraceKind::Appended { partition, to, .. } | TraceKind::LogTruncated { partition, to, .. } => {
            json!({ "partition": partition.to_string(), "log_end": to })
        }
        TraceKind::HighWatermarkMoved { partition, to, .. } => {
            json!({ "partition": partition.to_string(), "high_watermark": to })
        }
        TraceKind::LeaderElected { partition, leader, .. } => {
            json!({ "partition": partition.to_string(), "leader": (leader.0 >= 0).then_some(leader.0) })
        }
        TraceKind::IsrChanged { partition, to, .. } => {
            json!({ "partition": partition.to_string(), "isr": ids(to) })
        }
        _ => return None,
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
            "words": broker.description(),
        })
    });
    let controllers = state.controllers.iter().map(|(id, controller)| {
        json!({ "id": id.0, "up": controller.up, "paused": controller.paused, "active": controller.active })
    });
    let partitions = state.partitions.iter().map(|(name, partition)| {
        let durability = state.durability.get(name).copied().unwrap_or_default();
        self::partition(&name.to_string(), partition, durability, state.replica_details.get(name))
    });
    let fields = json!({
        "brokers": brokers.collect::<Vec<_>>(),
        "controllers": controllers.collect::<Vec<_>>(),
        "faults": state.faults.to_json(),
        "omitted_faults": state.faults.omitted,
    });
    with_field(fields, "partitions", partitions.collect())
}

fn partition(
    name: &str,
    partition: &PartitionState,
    durability: Durability,
    details: Option<&SortedMap<NodeId, ReplicaDetails>>,
) -> Value {
    let replicas = partition.replicas.iter().map(|(broker, log)| {
        let details = details.and_then(|details| details.get(broker));
        let segments: &[SegmentInfo] = details.map_or(&[], |details| &details.segments);
        let fields = json!({ "broker": broker.0, "role": details.map(|details| role(&details.role)) });
        with_field(fields, "log", log.as_ref().map(|log| self::log(log, segments)).into())
    });
    let fields = json!({
        "name": name,
        "leader": partition.leader.map(|leader| leader.0),
        "leader_epoch": partition.leader_epoch,
        "partition_epoch": partition.partition_epoch,
        "isr": ids(&partition.isr),
        "elr": ids(&partition.elr),
        "adding": ids(&partition.adding),
        "removing": ids(&partition.removing),
        "offline": ids(&partition.offline),
        "min_insync_replicas": durability.min_insync_replicas,
        "unclean_election": durability.unclean_election,
        "log_difference": partition.log_difference.as_ref().map(log_difference),
    });
    with_field(fields, "replicas", replicas.collect())
}

fn role(role: &ReplicaRole) -> Value {
    json!({
        "leader": role.leader.map(|leader| leader.0),
        "leader_epoch": role.leader_epoch,
        "leadership": role.leadership.as_ref().map(leadership),
    })
}

fn leadership(leadership: &Leadership) -> Value {
    let mut followers: Vec<Value> = Vec::new();
    for follower in &leadership.followers {
        followers.push(json!({ "broker": follower.broker.0, "offset": follower.offset, "holds_back": follower.holds_back }));
    }
    json!({ "isr": ids(&leadership.isr), "stalled": leadership.is_stalled, "followers": followers })
}

fn log(log: &LogState, segments: &[SegmentInfo]) -> Value {
    let segment =
        |segment: &SegmentInfo| json!({ "base_offset": segment.base_offset, "file": segment.log_file() });
    let fields = json!({
        "segments": segments.iter().map(segment).collect::<Vec<_>>(),
        "start": log.start,
        "end": log.end,
        "high_watermark": log.high_watermark,
        "last_stable_offset": log.last_stable_offset,
    });
    with_field(fields, "records", log.records.iter().map(record).collect())
}

/// Renders a record of a log.
pub fn record(record: &Record) -> Value {
    let mut value: Value = json!({ "offset": record.offset, "epoch": record.epoch, "value": &*record.value });
    if let Some(marker) = record.marker {
        value["marker"] = json!(marker.name());
    }
    value
}

fn log_difference(difference: &LogDifference) -> Value {
    let mut replicas: Vec<Value> = Vec::new();
    for replica in &difference.replicas {
        replicas.push(json!({ "broker": replica.broker.0, "record": replica.record.as_ref().map(record) }));
    }
    json!({ "offset": difference.offset, "replicas": replicas, "text": difference.to_string() })
}

fn ids(ids: &[NodeId]) -> Vec<i32> {
    ids.iter().map(|id| id.0).collect()
}

fn millis(time: Duration) -> f64 {
    time.as_secs_f64() * 1e3
}
