//! Group coordinator records and their serialization in `__consumer_offsets` (Kafka's
//! `GroupCoordinatorRecordHelpers` and `…Serde`). Kafka's tools can read them:
//! `kafka-dump-log --offsets-decoder`.

use bytes::Bytes;
use klamm_common::Rejection;
use klamm_wire::internal::offsets::{
    GroupMetadataKey, GroupMetadataValue, GroupRecordKey, LegacyOffsetCommitKey, MemberMetadata,
    OffsetCommitKey, OffsetCommitValue,
};
use klamm_wire::internal::{Schema, SchemaError};
use klamm_wire::record::builder::BatchBuilder;
use klamm_wire::{KafkaVersion, RecordBatch, StrBytes};

use super::classic::group::ClassicGroup;
use super::classic::member::{Member, Protocol};
use super::config::GroupConfig;
use super::modern::consumer::records::ConsumerRecord;
use super::modern::share::records::ShareRecord;
use super::modern::streams::records::StreamsRecord;
use super::offsets::store::OffsetAndMetadata;
use crate::owned::{to_owned_bytes, to_owned_str};
use crate::record::{decode_batch, encoding_failed};

/// The version that Kafka writes since 2.3 (`GROUP_METADATA_VALUE_VERSION`).
const GROUP_METADATA_VALUE_VERSION: i16 = 3;

/// Returns the offset commit value version that a release writes. It is 1 if the client set an
/// expiration time, because no other version has that field.
fn offset_commit_value_version(release: KafkaVersion, expires: bool) -> i16 {
    if expires {
        1
    } else if release < KafkaVersion::V4_0 {
        3
    } else {
        4
    }
}

/// A group coordinator record. A value of `None` is a tombstone.
#[derive(Debug, Clone, PartialEq)]
pub(crate) enum Record {
    /// A committed offset.
    Offset { group: StrBytes, topic: StrBytes, partition: i32, value: Option<OffsetAndMetadata> },
    /// The metadata of a classic group's generation.
    Group { group: StrBytes, value: Option<GroupValue> },
    /// A record of a consumer group.
    Consumer { group: StrBytes, record: ConsumerRecord },
    /// A record of a share group.
    Share { group: StrBytes, record: ShareRecord },
    /// A record of a streams group.
    Streams { group: StrBytes, record: StreamsRecord },
}

impl Record {
    /// Returns the name of the record in a reason, such as `the record of group g`.
    pub(crate) fn describe(&self) -> String {
        match self {
            Self::Offset { group, .. } => format!("the offsets of group {group}"),
            Self::Group { group, .. } => format!("the record of group {group}"),
            Self::Consumer { group, .. } | Self::Share { group, .. } | Self::Streams { group, .. } => {
                format!("the records of group {group}")
            }
        }
    }
}

/// The value of a classic group's metadata record.
#[derive(Debug, Clone, PartialEq)]
pub(crate) struct GroupValue(GroupMetadataValue);

impl GroupValue {
    /// Builds the value for a group's current state, with the assignment that `assignment` returns
    /// for each member.
    pub(crate) fn from_group(group: &ClassicGroup, assignment: impl Fn(&Member) -> Bytes) -> Self {
        let members = group.members().map(|member| MemberMetadata {
            member_id: member.id.clone(),
            group_instance_id: member.instance_id.clone(),
            client_id: member.client_id.clone(),
            client_host: member.client_host.clone(),
            rebalance_timeout: member.rebalance_timeout_ms,
            session_timeout: member.session_timeout_ms,
            subscription: member.metadata(group.protocol_name()),
            assignment: assignment(member),
        });
        Self(GroupMetadataValue {
            protocol_type: group.protocol_type().cloned().unwrap_or_default(),
            generation: group.generation(),
            protocol: group.protocol_name().cloned(),
            leader: group.leader().cloned(),
            current_state_timestamp: group.state_timestamp().unwrap_or(-1),
            members: members.collect(),
        })
    }

    /// Builds the value for a newly created group.
    pub(crate) fn empty(group: &ClassicGroup) -> Self {
        Self(GroupMetadataValue {
            current_state_timestamp: group.state_timestamp().unwrap_or(-1),
            ..GroupMetadataValue::default()
        })
    }

    /// Restores the group from the value.
    pub(crate) fn into_group(self, id: StrBytes) -> ClassicGroup {
        let value = self.0;
        let protocol = value.protocol.as_ref().map(to_owned_str);
        let members = value.members.into_iter().map(|m| Member {
            id: to_owned_str(&m.member_id),
            instance_id: m.group_instance_id.as_ref().map(to_owned_str),
            client_id: to_owned_str(&m.client_id),
            client_host: to_owned_str(&m.client_host),
            rebalance_timeout_ms: if m.rebalance_timeout == -1 {
                m.session_timeout
            } else {
                m.rebalance_timeout
            },
            session_timeout_ms: m.session_timeout,
            protocols: vec![Protocol {
                name: protocol.clone().unwrap_or_default(),
                metadata: to_owned_bytes(&m.subscription),
            }],
            assignment: to_owned_bytes(&m.assignment),
            joining: None,
            syncing: None,
            is_new: false,
        });
        let members = members.collect();
        ClassicGroup::restore(
            id,
            Some(&value.protocol_type).filter(|t| !t.is_empty()).map(to_owned_str),
            protocol,
            value.generation,
            value.leader.as_ref().map(to_owned_str),
            (value.current_state_timestamp != -1).then_some(value.current_state_timestamp),
            members,
        )
    }
}

/// Encodes records as one batch at offset 0, in the format of the configured release.
pub(crate) fn encode(
    records: &[Record],
    wall_ms: i64,
    config: &GroupConfig,
) -> Result<RecordBatch, Rejection> {
    let batch = BatchBuilder::new().compression(config.compression, None);
    encode_into(batch, records, wall_ms, config.release)
}

/// Like [`encode`], for offsets that a producer commits in a transaction.
pub(crate) fn encode_transactional(
    records: &[Record],
    wall_ms: i64,
    config: &GroupConfig,
    producer_id: i64,
    producer_epoch: i16,
) -> Result<RecordBatch, Rejection> {
    let batch = BatchBuilder::new().compression(config.compression, None);
    let batch = batch.producer(producer_id, producer_epoch, -1).transactional();
    encode_into(batch, records, wall_ms, config.release)
}

fn encode_into(
    mut batch: BatchBuilder,
    records: &[Record],
    wall_ms: i64,
    release: KafkaVersion,
) -> Result<RecordBatch, Rejection> {
    for record in records {
        let (key, value) = encode_record(record, release).map_err(encoding_failed)?;
        batch.push(wall_ms, Some(&key), value.as_deref(), &[]);
    }
    batch.build().map_err(encoding_failed)
}

fn encode_record(record: &Record, release: KafkaVersion) -> Result<(Bytes, Option<Bytes>), SchemaError> {
    match record {
        Record::Offset { group, topic, partition, value } => {
            let key = OffsetCommitKey { group: group.clone(), topic: topic.clone(), partition: *partition };
            let value = value.as_ref().map(|value| encode_offset(value, release)).transpose()?;
            Ok((GroupRecordKey::from(key).encode()?, value))
        }
        Record::Group { group, value } => {
            let key = GroupMetadataKey { group: group.clone() };
            let value =
                value.as_ref().map(|v| v.0.to_versioned_bytes(GROUP_METADATA_VALUE_VERSION)).transpose()?;
            Ok((GroupRecordKey::from(key).encode()?, value))
        }
        Record::Consumer { group, record } => record.encode(group),
        Record::Share { group, record } => record.encode(group),
        Record::Streams { group, record } => record.encode(group),
    }
}

fn encode_offset(value: &OffsetAndMetadata, release: KafkaVersion) -> Result<Bytes, SchemaError> {
    OffsetCommitValue {
        offset: value.offset,
        leader_epoch: value.leader_epoch,
        metadata: value.metadata.clone(),
        commit_timestamp: value.commit_timestamp,
        expire_timestamp: value.expire_timestamp.unwrap_or(-1),
        topic_id: value.topic_id,
    }
    .to_versioned_bytes(offset_commit_value_version(release, value.expire_timestamp.is_some()))
}

/// Decodes the records of a batch into owned values, with their offsets. Unknown record types,
/// newer versions and markers are skipped, as when Kafka loads a log.
pub(crate) fn decode(batch: &RecordBatch) -> Vec<(i64, Record)> {
    decode_batch(batch, decode_record)
}

fn decode_offset(bytes: &Bytes) -> Option<OffsetAndMetadata> {
    let (value, _) = OffsetCommitValue::from_versioned_bytes(bytes).ok()?;
    Some(OffsetAndMetadata {
        offset: value.offset,
        leader_epoch: value.leader_epoch,
        metadata: to_owned_str(&value.metadata),
        commit_timestamp: value.commit_timestamp,
        expire_timestamp: (value.expire_timestamp != -1).then_some(value.expire_timestamp),
        topic_id: value.topic_id,
    })
}

/// Decodes a nullable value. Returns `Some(None)` for a tombstone and `None` for a malformed value.
fn decode_nullable<T>(value: Option<&Bytes>, read: impl Fn(&Bytes) -> Option<T>) -> Option<Option<T>> {
    match value {
        None => Some(None),
        Some(bytes) => read(bytes).map(Some),
    }
}

fn decode_record(key: &Bytes, value: Option<&Bytes>) -> Option<Record> {
    match GroupRecordKey::decode(key).ok()? {
        GroupRecordKey::OffsetCommit(OffsetCommitKey { group, topic, partition }) => {
            let (group, topic) = (to_owned_str(&group), to_owned_str(&topic));
            Some(Record::Offset { group, topic, partition, value: decode_nullable(value, decode_offset)? })
        }
        // Kafka used record type 0 for offsets until 0.9.
        GroupRecordKey::LegacyOffsetCommit(key) => {
            let LegacyOffsetCommitKey { group, topic, partition } = key;
            let (group, topic) = (to_owned_str(&group), to_owned_str(&topic));
            Some(Record::Offset { group, topic, partition, value: decode_nullable(value, decode_offset)? })
        }
        GroupRecordKey::GroupMetadata(GroupMetadataKey { group }) => {
            let value = decode_nullable(value, |bytes| {
                let (value, _) = GroupMetadataValue::from_versioned_bytes(bytes).ok()?;
                Some(GroupValue(value))
            })?;
            Some(Record::Group { group: to_owned_str(&group), value })
        }
        key => {
            if let Some((group, record)) = ShareRecord::decode(key.clone(), value) {
                return Some(Record::Share { group, record });
            }
            if let Some((group, record)) = StreamsRecord::decode(key.clone(), value) {
                return Some(Record::Streams { group, record });
            }
            let (group, record) = ConsumerRecord::decode(key, value)?;
            Some(Record::Consumer { group, record })
        }
    }
}

#[cfg(test)]
impl GroupValue {
    /// Returns the value with its timestamp cleared.
    pub(crate) fn without_timestamp(mut self) -> Self {
        self.0.current_state_timestamp = -1;
        self
    }
}
