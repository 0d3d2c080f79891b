//! Writes a history as JSON: an overview, and named parts that the report decodes on demand. The
//! studio's `report/history.ts` has the same types.

use crate::{Analysis, Finding, FindingKind};
use klamm_common::Timestamp;
use klamm_common::is_internal_topic;
use klamm_sorted::SortedSet;
use serde::Serialize;
use serde_json::{Value, json};

use super::partition::Partition;
use super::{RunHistory, millis};

/// The size in bytes at which a chunk is complete.
const CHUNK_BYTES: usize = 1 << 20;

/// The place of a value: the number of its chunk, and its index in the chunk.
pub(super) type Location = (usize, usize);

/// Receives the name and the JSON text of each part.
type Emit<'a> = &'a mut dyn FnMut(&str, &[u8]);

/// Collects the details of records and requests in JSON arrays named `details-N`, so that the
/// report decodes only a small one to show a value.
pub(super) struct Details<'a> {
    emit: Emit<'a>,
    chunk: Vec<u8>,
    next: Location,
}

fn write_json(buffer: &mut Vec<u8>, value: &impl Serialize) {
    serde_json::to_writer(buffer, value).expect("a history has only maps with string or number keys");
}

impl Details<'_> {
    /// Adds a value, and returns its location.
    pub(super) fn push(&mut self, value: &impl Serialize) -> Location {
        let location = self.next;
        self.chunk.push(if self.chunk.is_empty() { b'[' } else { b',' });
        write_json(&mut self.chunk, value);
        self.next.1 += 1;
        if self.chunk.len() >= CHUNK_BYTES {
            self.flush();
        }
        location
    }

    fn flush(&mut self) {
        if !self.chunk.is_empty() {
            self.chunk.push(b']');
            (self.emit)(&format!("details-{}", self.next.0), &std::mem::take(&mut self.chunk));
            self.next = (self.next.0 + 1, 0);
        }
    }
}

/// A moment and its time.
#[derive(Serialize)]
pub(super) struct Point {
    moment: u32,
    at_ms: f64,
}

impl RunHistory {
    /// Returns the overview: the findings, events, requests and partitions. Passes the name and the
    /// JSON text of each other part to `emit`: `log-N` for the overview's partition at index N,
    /// and `details-N` for the contents of records and the fields of requests.
    ///
    /// `locate` has points in the run, each a time in milliseconds and the latest trace event. The
    /// overview has their moments as `located`.
    pub fn export(&self, locate: &[(f64, u64)], emit: &mut dyn FnMut(&str, &[u8])) -> Value {
        let mut details = Details { emit, chunk: Vec::new(), next: (0, 0) };
        for (index, partition) in self.logs.partitions().iter().enumerate() {
            let committed = self.committed.of(&partition.name);
            let log = partition.export(committed, &self.decoded, &mut details, &|moment| self.point(moment));
            let mut json = Vec::new();
            write_json(&mut json, &log);
            (details.emit)(&format!("log-{index}"), &json);
        }
        let requests = self.requests.export(&self.decoded, &mut details);
        details.flush();

        let located = locate.iter().map(|(at_ms, event)| {
            let is_reached = |(time, latest): &(Timestamp, u64)| millis(*time) <= *at_ms && latest <= event;
            self.moments.partition_point(is_reached).saturating_sub(1)
        });
        let analysis = self.analysis.as_ref();
        let findings = analysis.map(listed_findings).unwrap_or_default();
        json!({
            "end": self.point(self.last_moment()),
            "located": Vec::from_iter(located),
            "findings": Vec::from_iter(findings.iter().map(|finding| self.locate_finding(finding))),
            "facts": analysis.map(|analysis| &analysis.facts),
            "incomplete": analysis.and_then(|analysis| analysis.incomplete.as_ref()),
            "notes": self.notes,
            "events": self.events.kept(),
            "omitted_events": self.events.omitted(),
            "outages": self.events.outages(),
            "requests": requests,
            "omitted_requests": self.requests.omitted(),
            "partitions": Vec::from_iter(self.logs.partitions().iter().map(|partition| partition.overview())),
        })
    }

    /// Returns a finding with the moment that shows it. A finding about an open transaction gets
    /// the last moment at which that blocks a partition, and the transaction's records there.
    fn locate_finding(&self, finding: &Finding) -> Value {
        let is_earlier =
            |(time, event): &(Timestamp, u64)| time.as_millis() < finding.at_ms || *event < finding.event;
        let mut moment = u32::try_from(self.moments.partition_point(is_earlier)).unwrap_or(u32::MAX);
        let mut value = json!(finding);
        value["offsets"] = json!([&finding.offsets[..], &finding.further_offsets].concat());
        value["is_weak"] = json!(finding.is_weak());
        if let Some(id) = &finding.transactional_id
            && finding.breaks.is_none()
            && finding.kind != FindingKind::ProducerFenced
        {
            let candidates = self.logs.partitions().iter().filter(|Partition { name, .. }| {
                finding.topic.as_deref().is_none_or(|topic| topic == &*name.topic)
                    && finding.partition.is_none_or(|index| index == name.partition)
            });
            let blocked =
                candidates.filter_map(|partition| Some((&partition.name, partition.blocked_by(id, moment)?)));
            let first = blocked.min_by_key(|(name, (last, _))| (is_internal_topic(&name.topic), *last));
            if let Some((name, (last, offsets))) = first {
                moment = last;
                value["topic"] = json!(&*name.topic);
                value["partition"] = json!(name.partition);
                value["offsets"] = json!(offsets);
            }
        }
        let Point { moment, at_ms } = self.point(moment.min(self.last_moment()));
        value["moment"] = json!(moment);
        value["at_ms"] = json!(at_ms);
        value
    }

    fn point(&self, moment: u32) -> Point {
        Point { moment, at_ms: self.moments.get(moment as usize).map_or(0.0, |(time, _)| millis(*time)) }
    }
}

/// Returns what a failed test prints, in the same order, and then the other notes.
fn listed_findings(analysis: &Analysis) -> Vec<Finding> {
    let guess = analysis.guess();
    let mut listed = Vec::from_iter(analysis.proven().into_iter().cloned());
    listed.extend(analysis.diagnoses.iter().filter(|finding| finding.is_explained).cloned());
    let messages = SortedSet::from_iter(listed.iter().chain(&guess).map(|finding| &finding.message));
    let is_listed = |note: &&Finding| messages.contains(&&note.message);
    let notes = Vec::from_iter(analysis.findings.iter().filter(|note| !is_listed(note)).cloned());
    listed.extend(guess.map(|guess| Finding { message: format!("Guess: {}", guess.message), ..guess }));
    [listed, notes].concat()
}
