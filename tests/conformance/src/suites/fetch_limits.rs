//! Fetch byte limits: truncation in the middle of a batch, and the rotation of partitions in a
//! session.

use klamm_wire::messages::fetch_request::{FetchPartition, ForgottenTopic};
use klamm_wire::messages::{FetchRequest, FetchResponse};
use klamm_wire::{BatchIter, ErrorCode};

use super::fetch::{partition, request};
use super::records::{TopicRef, batch};
use crate::Session;

/// Summarizes a partition's response: its error, the offsets of complete batches, and the size of a
/// trailing partial batch.
pub(super) fn one(index: i32, error: i16, records: Option<bytes::Bytes>) -> String {
    let mut batches = BatchIter::new(records.unwrap_or_default());
    let offsets: Vec<i64> =
        batches.by_ref().map_while(Result::ok).map(|batch| batch.header.base_offset).collect();
    let error = ErrorCode::from_code(error).map_or("?", ErrorCode::name);
    format!("partition {index}: {error}, batches at {offsets:?} and {} bytes", batches.rest().len())
}

/// Summarizes the partitions of a response, in order.
pub(super) fn summarize(response: &FetchResponse) -> Vec<String> {
    let partitions = response.responses.iter().flat_map(|topic| &topic.partitions);
    partitions.map(|p| one(p.partition_index, p.error_code, p.records.clone())).collect()
}

/// Sends a fetch and records a summary of the response.
fn note(s: &mut Session, label: &str, version: i16, request: &FetchRequest) -> anyhow::Result<FetchResponse> {
    let response: FetchResponse = s.call_unrecorded(version, request)?;
    s.note(label, &summarize(&response));
    Ok(response)
}

pub(super) fn run(s: &mut Session) -> anyhow::Result<()> {
    let a = TopicRef("fetch-limits-a", s.create("fetch-limits-a", &[&[1], &[1], &[1], &[1]], &[])?);
    s.on(1);
    for partition in [0, 1] {
        for count in [3, 1, 2, 1] {
            a.fill(s, partition, batch(count).to_bytes())?;
        }
    }
    limits(s, a)?;
    partition_rotation(s, a)
}

fn limits(s: &mut Session, a: TopicRef<'_>) -> anyhow::Result<()> {
    let first = batch(3).size() as i32;
    let second = batch(1).size() as i32;
    let from = |offset, max: i32| partition(0, offset).with_partition_max_bytes(max);
    for more in [-1, 0, 1, 7, 11, 12, 16, 17, 60, 61, 62, second - 1, second, second + 5] {
        for version in [4, 12, 18] {
            let label = format!("v{version}: {more} bytes more than the first batch");
            note(s, &label, version, &request(version, a, vec![from(0, first + more)]))?;
        }
    }
    note(s, "from within a batch", 18, &request(18, a, vec![from(2, first + 20)]))?;
    let both = |max| request(18, a, vec![partition(0, 0), partition(1, 0)]).with_max_bytes(max);
    let whole = [3, 1, 2, 1].map(|count| batch(count).size() as i32).iter().sum::<i32>();
    for max in [1, first, first + 9, whole - 1, whole, whole + 1, whole + first - 1, whole + first + 1] {
        note(s, &format!("two partitions, {max} bytes"), 18, &both(max))?;
    }
    let each = |max| vec![from(0, max), partition(1, 0).with_partition_max_bytes(max)];
    for max in [1, first, first + 9] {
        note(s, &format!("two partitions, {max} bytes each"), 18, &request(18, a, each(max)))?;
    }
    let unknown = vec![partition(9, 0), partition(0, 0), partition(8, 0), partition(1, 0)];
    note(s, "unknown ones come last", 18, &request(18, a, unknown)).map(drop)
}

/// Tests that a session moves a partition to the end of its order only when it returned records.
fn partition_rotation(s: &mut Session, a: TopicRef<'_>) -> anyhow::Result<()> {
    for version in [12, 18] {
        let in_session = |partitions: Vec<FetchPartition>, id, epoch| {
            let request = request(version, a, partitions).with_session_id(id).with_session_epoch(epoch);
            let topics =
                request.topics.iter().filter(|topic| !topic.partitions.is_empty()).cloned().collect();
            request.with_topics(topics).with_max_bytes(1)
        };
        let ends =
            s.call_unrecorded(version, &request(version, a, (0..4).map(|at| partition(at, 0)).collect()))?;
        let mut ends: Vec<i64> = (0..4)
            .map(|at| {
                let mut partitions = ends.responses.iter().flat_map(|topic| &topic.partitions);
                partitions.find(|p| p.partition_index == at).map_or(0, |p| p.high_watermark)
            })
            .collect();
        let at_ends = [2, 0, 3, 1].map(|at| partition(at, ends[at as usize])).to_vec();
        let id = note(s, &format!("v{version}: a session"), version, &in_session(at_ends, 0, 0))?.session_id;
        for at in [1, 3, 0, 2] {
            for _ in 0..2 {
                a.fill(s, at, batch(1).to_bytes())?;
            }
        }
        let mut moved = Vec::new();
        for epoch in 1..10 {
            let request = in_session(std::mem::take(&mut moved), id, epoch);
            let response = note(s, &format!("v{version}: session epoch {epoch}"), version, &request)?;
            for p in response.responses.iter().flat_map(|topic| &topic.partitions) {
                if p.records.as_ref().is_some_and(|records| !records.is_empty()) {
                    let at = p.partition_index;
                    ends[at as usize] += 1;
                    moved.push(partition(at, ends[at as usize]));
                }
            }
        }
        // A partition that is forgotten and added again comes last.
        let topic = in_session(vec![partition(2, 0)], id, 10).topics.remove(0);
        let forgotten = ForgottenTopic::default()
            .with_topic(topic.topic)
            .with_topic_id(topic.topic_id)
            .with_partitions(vec![2]);
        let request = in_session(moved, id, 10).with_forgotten_topics_data(vec![forgotten]);
        note(s, &format!("v{version}: one is forgotten"), version, &request)?;
        let again = in_session(vec![partition(2, 0)], id, 11);
        note(s, &format!("v{version}: and added again"), version, &again)?;
        let all = in_session(vec![partition(0, 0), partition(1, 0)], id, 12).with_max_bytes(1 << 20);
        note(s, &format!("v{version}: everything"), version, &all)?;
    }
    Ok(())
}
