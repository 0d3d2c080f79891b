//! The subjects and decoded records that an HTML report embeds.
//!
//! The report's WebAssembly engine has no schema parsers, to keep its download small. It
//! looks up keys and values by their bytes in a table that is built here.

use std::collections::VecDeque;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use klamm_schema_registry::framing::{self, KEY_SCHEMA_ID_HEADER, VALUE_SCHEMA_ID_HEADER};
use klamm_schema_registry::{Change, Registry};
use klamm_sorted::SortedSet;
use klamm_wire::messages::ProduceRequest;
use klamm_wire::record::inspect::DECOMPRESSED_LIMIT;
use klamm_wire::{BatchIter, Request};
use klamm_world::recording::RecordingReader;
use klamm_world::{Input, SchemaRegistryInput};
use serde_json::{Value, json};

/// The limits of the table, which keeps the latest keys and values.
const MAX_PAYLOADS: usize = 10_000;
const MAX_PAYLOAD_BYTES: usize = 2 << 20;
/// The maximum size of the decoded payloads, and of the subjects, as JSON.
const MAX_JSON_BYTES: usize = 4 << 20;

/// A key or value that has a schema id.
struct Payload {
    id_header: Option<Vec<u8>>,
    bytes: Vec<u8>,
    /// The number of the registry's changes before the record was produced.
    changes: usize,
}

impl Payload {
    fn size(&self) -> usize {
        self.bytes.len() + self.id_header.as_ref().map_or(0, Vec::len)
    }
}

/// What a recording has about schemas.
#[derive(Default)]
struct Run {
    changes: Vec<Change>,
    payloads: VecDeque<Payload>,
    payload_bytes: usize,
    omitted: usize,
}

/// Returns the JSON object that a report embeds as `schemas`, or `None` if the recorded cluster
/// had no Schema Registry. It reads the recording's inputs without replaying them.
pub fn report_schemas(recording: &[u8]) -> Option<String> {
    let mut reader = RecordingReader::start(recording).ok()?;
    let mut run: Option<Run> = None;
    // The report itself states that a recording is truncated or corrupt.
    while let Ok(Some((_, input))) = reader.next_input() {
        match (input, &mut run) {
            (Input::SchemaRegistry(SchemaRegistryInput::Start), None) => run = Some(Run::default()),
            (Input::SchemaRegistry(SchemaRegistryInput::Change(change)), Some(run)) => {
                run.changes.extend(serde_json::from_str::<Change>(&change).ok());
            }
            (Input::Request(request), Some(run)) => {
                if let Request::Produce(produce) = &request.request {
                    run.add_records(produce);
                }
            }
            _ => {}
        }
    }
    run.map(|run| run.json().to_string())
}

impl Run {
    fn add_records(&mut self, request: &ProduceRequest) {
        let partitions = request.topic_data.iter().flat_map(|topic| &topic.partition_data);
        let batches = partitions.filter_map(|partition| partition.records.clone());
        for batch in batches.flat_map(|bytes| BatchIter::new(bytes).map_while(Result::ok)) {
            let Ok(records) = batch.records(DECOMPRESSED_LIMIT) else { continue };
            for record in records.iter().map_while(Result::ok) {
                for (bytes, name) in
                    [(record.key, KEY_SCHEMA_ID_HEADER), (record.value, VALUE_SCHEMA_ID_HEADER)]
                {
                    let header = record.headers.iter().filter(|header| header.key == name.as_bytes()).last();
                    if let Some(bytes) = bytes {
                        self.add_payload(bytes, header.and_then(|header| header.value));
                    }
                }
            }
        }
    }

    fn add_payload(&mut self, bytes: &[u8], id_header: Option<&[u8]>) {
        if framing::split(bytes, id_header).is_none() {
            return;
        }
        let (id_header, changes) = (id_header.map(<[u8]>::to_vec), self.changes.len());
        let payload = Payload { id_header, bytes: bytes.to_vec(), changes };
        self.payload_bytes += payload.size();
        self.payloads.push_back(payload);
        while (self.payloads.len() > MAX_PAYLOADS || self.payload_bytes > MAX_PAYLOAD_BYTES)
            && let Some(oldest) = self.payloads.pop_front()
        {
            self.payload_bytes -= oldest.size();
            self.omitted += 1;
        }
    }

    fn json(mut self) -> Value {
        let mut last = Registry::new();
        let mut notes = Vec::new();
        if let Err(error) = self.changes.iter().try_for_each(|change| last.apply(change)) {
            notes.push(format!("Some schemas are missing: {error}."));
        }
        let payloads = self.decode(&last);
        if self.omitted > 0 {
            notes.push(format!(
                "This run has many records, so its oldest {} keys and values may be shown as bytes \
                 instead of being decoded.",
                self.omitted
            ));
        }
        let (summaries, mut subjects, mut size) = (last.subject_summaries(), Vec::new(), 0);
        for summary in &summaries {
            let subject = json!(last.subject_details(&summary.name));
            let total = size + subject.to_string().len();
            if total <= MAX_JSON_BYTES {
                size = total;
                subjects.push(subject);
            }
        }
        if subjects.len() < summaries.len() {
            let (shown, all) = (subjects.len(), summaries.len());
            notes.push(format!("The schemas are large, so the report has {shown} of {all} subjects."));
        }
        json!({ "subjects": subjects, "payloads": payloads, "notes": notes })
    }

    /// Decodes each payload with the registry of its time, because a test may delete its subjects
    /// when it ends. `last` serves the payloads whose schemas were registered later.
    fn decode(&mut self, last: &Registry) -> Vec<Value> {
        let (mut registry, mut applied) = (Registry::new(), 0);
        let (mut entries, mut size) = (VecDeque::new(), 0);
        let mut seen = SortedSet::new();
        let distinct = self.payloads.iter().rev().filter(|it| seen.insert((&it.id_header, &it.bytes)));
        for Payload { id_header, bytes, changes } in distinct.collect::<Vec<_>>().into_iter().rev() {
            // `json` reports a change that cannot be applied.
            self.changes[applied..*changes].iter().for_each(|change| _ = registry.apply(change));
            applied = *changes;
            let id = framing::split(bytes, id_header.as_deref()).map(|(id, _)| id);
            let registry =
                if id.is_some_and(|id| registry.by_id(id, None).is_ok()) { &registry } else { last };
            let decoded = json!(registry.decode_for_display(bytes, id_header.as_deref(), None));
            let length = decoded.to_string().len();
            let id_header = id_header.as_ref().map(|header| STANDARD.encode(header));
            let entry =
                json!({ "id_header": id_header, "bytes": STANDARD.encode(bytes), "decoded": decoded });
            entries.push_back((entry, length));
            size += length;
            while size > MAX_JSON_BYTES
                && let Some((_, length)) = entries.pop_front()
            {
                size -= length;
                self.omitted += 1;
            }
        }
        entries.into_iter().map(|(entry, _)| entry).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns the report's data for a run with `count` distinct JSON strings of this length.
    fn report(count: usize, length: usize) -> Value {
        let body = br#"{"schemaType": "JSON", "schema": "true"}"#;
        let request = klamm_schema_registry::Request::new("POST", "/subjects/s/versions").with_body(body);
        let mut run = Run { changes: Registry::new().handle(&request, 0).changes, ..Run::default() };
        for index in 0..count {
            run.add_payload(&framing::frame(1, format!("\"{index:0length$}\"").as_bytes()), None);
            run.add_payload(b"without a schema id", None);
        }
        run.json()
    }

    #[test]
    fn a_long_run_keeps_the_latest_payloads_and_states_the_cut() {
        assert_eq!(report(2, 1)["notes"], json!([]));
        for (count, length, kept) in [(MAX_PAYLOADS + 3, 5, MAX_PAYLOADS), (44, 50_000, 41)] {
            let report = report(count, length);
            let payloads = report["payloads"].as_array().unwrap();
            assert_eq!(payloads.len(), kept);
            assert_eq!(payloads[0]["decoded"]["json"], format!("\"{:0length$}\"", 3));
            assert!(report["notes"][0].as_str().unwrap().contains("its oldest 3 keys and values"));
        }
    }
}
