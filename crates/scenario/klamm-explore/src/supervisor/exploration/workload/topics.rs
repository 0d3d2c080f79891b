//! Reads the state of the topics and the groups, in the cluster's process.

use std::collections::BTreeMap;

use crate::service::{Header, Output, PartitionState, Position, Record};
use base64::Engine as _;
use base64::prelude::BASE64_STANDARD;
use klamm_common::state::{GroupState, GroupType};
use klamm_common::{NodeId, TopicPartition};
use klamm_server::Server;
use klamm_sorted::{DynSort as _, SortedMap};
use klamm_wire::record::control::EndTxnMarker;
use klamm_wire::{BatchIter, StrBytes};
use klamm_world::{GroupStatus, World, is_internal_topic};

/// The limit for reading a partition, and for decompressing a batch, in bytes.
const MAX_READ: usize = 1 << 30;
/// The ends of the names of the topics in which Kafka Streams keeps its state.
const STREAMS_SUFFIXES: [&str; 2] = ["-changelog", "-repartition"];

pub(super) type Groups = BTreeMap<StrBytes, GroupStatus>;

/// The part of a partition's log that consumers can read.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Log {
    pub(super) partition: TopicPartition,
    leader: NodeId,
    start: i64,
    pub(super) high_watermark: i64,
}

/// What a `read_committed` consumer gets from some logs.
#[derive(Debug, Default)]
pub(super) struct Contents {
    pub(super) output: Output,
    /// The offset after each partition's last record.
    pub(super) ends: SortedMap<TopicPartition, i64>,
}

pub(super) struct StoredRecord {
    pub(super) offset: i64,
    pub(super) key: Option<Vec<u8>>,
    pub(super) value: Option<Vec<u8>>,
    headers: Vec<Header>,
}

/// Returns the logs of all topics but Kafka's own, or `None` if a partition has no leader.
pub(super) fn logs(world: &World) -> Option<Vec<Log>> {
    let mut logs = Vec::new();
    for (topic, count) in world.topics().into_iter().filter(|(topic, _)| !is_internal_topic(topic)) {
        for index in 0..count {
            logs.push(log(world, &TopicPartition::new(topic.clone(), index))?);
        }
    }
    Some(logs)
}

/// Returns the log of a partition's leader, if it has one.
pub(super) fn log(world: &World, partition: &TopicPartition) -> Option<Log> {
    let status = world.partition(&partition.topic, partition.partition)?;
    let leader = status.leader?;
    let replica = status.logs.get(&leader)?;
    Some(Log {
        partition: partition.clone(),
        leader,
        start: replica.log_start,
        high_watermark: replica.high_watermark,
    })
}

/// Returns the state of a partition whose records end at `end`, with what the groups show of it.
pub(super) fn partition_state(partition: &TopicPartition, end: i64, groups: &Groups) -> PartitionState {
    let mut state = PartitionState {
        topic: partition.topic.to_string(),
        index: partition.partition,
        end,
        ..Default::default()
    };
    for GroupStatus { group, .. } in groups.values() {
        state.committed.extend(group.offsets.get(partition));
        if group.assigned.values().flatten().any(|assigned| assigned == partition) {
            state.assigned_groups += 1;
        }
    }
    state
}

pub(super) fn is_rebalancing(groups: &Groups) -> bool {
    groups
        .values()
        .any(|status| GroupState::from_name(status.group.state).is_some_and(GroupState::is_rebalancing))
}

/// Returns whether a topic has the state of a Kafka Streams application, which reserves the names
/// that start with its group id.
pub(super) fn is_streams_state(topic: &str, groups: &Groups) -> bool {
    let is_owner = |(id, status): (&StrBytes, &GroupStatus)| {
        let is_streams = GroupType::from_name(status.group.kind) == Some(GroupType::Streams)
            || status.group.protocol.as_deref() == Some("stream");
        is_streams && topic.starts_with(&format!("{id}-"))
    };
    STREAMS_SUFFIXES.iter().any(|suffix| topic.ends_with(suffix)) && groups.iter().any(is_owner)
}

pub(super) fn read(server: &Server, logs: &[Log]) -> Contents {
    let mut contents = Contents::default();
    for log in logs {
        let topic = &log.partition.topic;
        let (records, is_compacted) =
            server.inspect(|world| (read_committed(world, log), is_compacted(world, topic)));
        let Some(last_offset) = records.iter().map(|record| record.offset).max() else { continue };
        contents.ends.insert(log.partition.clone(), last_offset + 1);
        let output = contents.output.entry(topic.to_string()).or_default();
        output.is_compacted = is_compacted;
        for StoredRecord { offset, key, value, headers } in records {
            let record = record(server, key.as_deref(), value.as_deref());
            output.records.push(Record {
                headers,
                position: Some(position(&log.partition, offset)),
                ..record
            });
        }
    }
    contents
}

fn is_compacted(world: &World, topic: &StrBytes) -> bool {
    let resource = klamm_metadata::ConfigResource::topic(topic.clone());
    let policy = world.metadata().and_then(|image| image.configs.value(&resource, "cleanup.policy"));
    policy.is_some_and(|policy| policy.contains("compact"))
}

/// Returns the records below the high watermark, without those of open and aborted transactions.
pub(super) fn read_committed(world: &World, log: &Log) -> Vec<StoredRecord> {
    let chunks =
        world.batches(log.leader, (&log.partition.topic, log.partition.partition), log.start, MAX_READ);
    let batches = chunks.into_iter().flatten().flatten().flat_map(BatchIter::new).map_while(Result::ok);
    let (mut committed, mut open) = (Vec::new(), SortedMap::<i64, Vec<StoredRecord>>::new());
    for batch in batches.take_while(|batch| batch.header.next_offset() <= log.high_watermark) {
        let header = &batch.header;
        for record in batch.first_records(MAX_READ).iter().map_while(Result::ok) {
            if header.is_control() {
                let marker =
                    EndTxnMarker::read(record.key.unwrap_or_default(), record.value.unwrap_or_default());
                let records = open.remove(&header.producer_id).unwrap_or_default();
                if marker.is_some_and(|marker| marker.committed) {
                    committed.extend(records);
                }
                continue;
            }
            let records = if header.is_transactional() {
                open.entry(header.producer_id).or_default()
            } else {
                &mut committed
            };
            let (key, value) = (record.key.map(<[u8]>::to_vec), record.value.map(<[u8]>::to_vec));
            let offset = header.base_offset + i64::from(record.offset_delta);
            let headers = record.headers.iter();
            let headers =
                headers.map(|header| Header { name: to_text(header.key), value: header.value.map(to_text) });
            records.push(StoredRecord { offset, key, value, headers: headers.collect() });
        }
    }
    committed.dyn_sort_by_key(|record| record.offset);
    committed
}

/// Returns a key and a value as JSON if they have a schema, and otherwise as text or in Base64.
pub(super) fn record(server: &Server, key: Option<&[u8]>, value: Option<&[u8]>) -> Record {
    let text = |bytes: &[u8]| {
        let registry = server.schema_registry();
        let decoded = registry.and_then(|hosted| {
            hosted.inspect(|registry| registry.decode_for_display(bytes, None, None)?.json)
        });
        decoded.unwrap_or_else(|| to_text(bytes))
    };
    Record { key: key.map(text), value: value.map(text), ..Record::default() }
}

pub(super) fn position(partition: &TopicPartition, offset: i64) -> Position {
    Position { topic: partition.topic.to_string(), partition: partition.partition, offset }
}

/// Returns UTF-8 unchanged, and other bytes in Base64.
fn to_text(bytes: &[u8]) -> String {
    str::from_utf8(bytes).map_or_else(|_| BASE64_STANDARD.encode(bytes), str::to_owned)
}
