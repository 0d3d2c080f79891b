//! Metadata snapshots (KIP-630): the records that recreate an image, stored as batches between a
//! header and a footer (`RecordsSnapshotWriter`, `ImageWriter`).

use bytes::{BufMut, Bytes, BytesMut};
use klamm_wire::record::batch::{BatchIter, RecordBatch};
use klamm_wire::record::builder::BatchBuilder;
use klamm_wire::record::control::{ControlType, control_batch};
use klamm_wire::{StrBytes, Uuid};

use crate::image::{BrokerRegistration, MetadataImage, PartitionRegistration};
use crate::record::{
    BrokerEndpoint, BrokerFeature, ConfigRecord, FeatureLevelRecord, MetadataError, MetadataRecord,
    PartitionRecord, ProducerIdsRecord, RegisterBrokerRecord, TopicRecord, version_of,
};

/// The file name suffix of a snapshot.
const SUFFIX: &str = ".checkpoint";
/// The file name suffix of a snapshot that is about to be deleted.
pub const DELETED_SUFFIX: &str = ".checkpoint.deleted";
/// The maximum number of records in a batch (`RaftSnapshotWriter.MAX_BATCH_SIZE`).
const MAX_BATCH_RECORDS: usize = 1024;

/// A snapshot's id: its end offset and the epoch of its last record (`OffsetAndEpoch`).
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct SnapshotId {
    /// The offset after the snapshot's last record.
    pub end_offset: i64,
    /// The epoch of the snapshot's last record.
    pub epoch: i32,
}

impl Ord for SnapshotId {
    fn cmp(&self, other: &Self) -> std::cmp::Ordering {
        (self.epoch, self.end_offset).cmp(&(other.epoch, other.end_offset))
    }
}

impl PartialOrd for SnapshotId {
    fn partial_cmp(&self, other: &Self) -> Option<std::cmp::Ordering> {
        Some(self.cmp(other))
    }
}

impl SnapshotId {
    /// Returns the id that a snapshot of `image` would have, or `None` if the image is empty.
    pub const fn of(image: &MetadataImage) -> Option<Self> {
        let provenance = image.provenance;
        if provenance.last_contained_offset < 0 {
            return None;
        }
        Some(Self {
            end_offset: provenance.last_contained_offset + 1,
            epoch: provenance.last_contained_epoch,
        })
    }

    /// Returns the file name, such as `00000000000000000042-0000000003.checkpoint`.
    pub fn file_name(self) -> String {
        format!("{:020}-{:010}{SUFFIX}", self.end_offset, self.epoch)
    }

    /// Parses a snapshot file name.
    pub fn from_file_name(name: &str) -> Option<Self> {
        let (offset, epoch) = name.strip_suffix(SUFFIX)?.split_once('-')?;
        if offset.len() != 20 || epoch.len() != 10 {
            return None;
        }
        Some(Self { end_offset: offset.parse().ok()?, epoch: epoch.parse().ok()? })
    }
}

/// Serializes an image as a snapshot file. `timestamp_ms` is the wall-clock time of its last
/// record.
///
/// # Errors
///
/// Returns an error if a record does not fit its schema.
pub fn write(image: &MetadataImage, timestamp_ms: i64) -> Result<Bytes, MetadataError> {
    let malformed =
        |error: klamm_wire::internal::codec::SchemaError| MetadataError::Malformed(error.to_string());
    let epoch = image.provenance.last_contained_epoch;
    let mut out = BytesMut::new();
    let mut offset = 0;
    let mut put = |batch: RecordBatch| {
        let batch = batch.stamped(offset, epoch);
        offset = batch.header.next_offset();
        out.extend_from_slice(&batch.to_bytes());
    };
    // SnapshotHeaderRecord version 0: version, timestamp of the last record contained, tagged
    // fields.
    let mut header = BytesMut::new();
    header.put_i16(0);
    header.put_i64(timestamp_ms);
    header.put_u8(0);
    let header = std::iter::once((ControlType::SnapshotHeader, header.freeze()));
    put(control_batch(BatchBuilder::new(), timestamp_ms, header.chain(image.quorum.records())));
    for chunk in records(image).chunks(MAX_BATCH_RECORDS) {
        let mut builder = BatchBuilder::new();
        for record in chunk {
            let value = record.encode(version_of(record)).map_err(malformed)?;
            builder.push(timestamp_ms, None, Some(&value), &[]);
        }
        put(builder.build().map_err(|error| MetadataError::Malformed(error.to_string()))?);
    }
    // SnapshotFooterRecord version 0: version, tagged fields.
    let footer = [(ControlType::SnapshotFooter, Bytes::from_static(&[0, 0, 0]))];
    put(control_batch(BatchBuilder::new(), timestamp_ms, footer));
    Ok(out.freeze())
}

/// Reads the timestamp of the last contained record from a snapshot's header, in milliseconds.
pub fn last_timestamp(contents: &[u8]) -> Option<i64> {
    let first = BatchIter::new(Bytes::copy_from_slice(contents)).next()?.ok()?;
    let records = first.records(1 << 20).ok()?;
    let header = (&records).into_iter().next()?.ok()?;
    let value = header.value?;
    Some(i64::from_be_bytes(value.get(2..10)?.try_into().ok()?))
}

/// Returns the records that recreate an image, in Kafka's order. Features come first because they
/// determine how the rest is read.
pub fn records(image: &MetadataImage) -> Vec<MetadataRecord> {
    let mut out: Vec<MetadataRecord> = Vec::new();
    let feature = |(name, level): (&StrBytes, i16)| {
        MetadataRecord::from(FeatureLevelRecord { name: name.clone(), feature_level: level })
    };
    let is_version = |entry: &(&StrBytes, i16)| &**entry.0 == crate::features::METADATA_VERSION;
    out.extend(image.features.iter().filter(is_version).map(feature));
    out.extend(image.features.iter().filter(|entry| !is_version(entry)).map(feature));
    out.extend(image.cluster.brokers().map(|broker| registration(broker).into()));
    out.extend(image.controllers.records().map(MetadataRecord::from));
    for topic in image.topics.iter() {
        out.push(TopicRecord { name: topic.name.clone(), topic_id: topic.id }.into());
        let elr = image.features.elr_enabled();
        out.extend(topic.iter().map(|(index, p)| partition(topic.id, index, p, elr).into()));
    }
    for (resource, keys) in image.configs.iter() {
        for (name, value) in keys {
            let record = ConfigRecord {
                resource_type: resource.kind.code(),
                resource_name: resource.name.clone(),
                name: name.clone(),
                value: Some(value.clone()),
            };
            out.push(record.into());
        }
    }
    out.extend(image.client_quotas.records().map(MetadataRecord::from));
    out.extend(image.acls.records().map(MetadataRecord::from));
    out.extend(image.scram.records().map(MetadataRecord::from));
    out.extend(image.tokens.iter().map(|token| token.record().into()));
    if image.producer_ids.next_producer_id > 0 {
        let next = image.producer_ids.next_producer_id;
        let record = ProducerIdsRecord { broker_id: -1, broker_epoch: -1, next_producer_id: next };
        out.push(record.into());
    }
    out
}

fn registration(broker: &BrokerRegistration) -> RegisterBrokerRecord {
    RegisterBrokerRecord {
        broker_id: broker.id.0,
        incarnation_id: broker.incarnation_id,
        broker_epoch: broker.epoch,
        end_points: broker
            .endpoints
            .iter()
            .map(|endpoint| BrokerEndpoint {
                name: endpoint.name.clone(),
                host: endpoint.host.clone(),
                port: endpoint.port,
                security_protocol: endpoint.security_protocol,
            })
            .collect(),
        features: broker
            .features
            .iter()
            .map(|(name, (min, max))| BrokerFeature {
                name: name.clone(),
                min_supported_version: *min,
                max_supported_version: *max,
            })
            .collect(),
        rack: broker.rack.clone(),
        fenced: broker.fenced,
        in_controlled_shutdown: broker.in_controlled_shutdown,
        log_dirs: broker.log_dirs.clone(),
        cordoned_log_dirs: Some(broker.cordoned_log_dirs.clone()).filter(|dirs| !dirs.is_empty()),
        ..RegisterBrokerRecord::default()
    }
}

/// Builds a partition's record. If ELR is disabled, leftover ELR state is omitted.
fn partition(topic_id: Uuid, partition_id: i32, p: &PartitionRegistration, elr: bool) -> PartitionRecord {
    let ids = |list: &[klamm_common::NodeId]| -> Vec<i32> { list.iter().map(|id| id.0).collect() };
    let some = |list: &[klamm_common::NodeId]| (elr && !list.is_empty()).then(|| ids(list));
    PartitionRecord {
        partition_id,
        topic_id,
        replicas: ids(&p.replicas),
        isr: ids(&p.isr),
        removing_replicas: ids(&p.removing_replicas),
        adding_replicas: ids(&p.adding_replicas),
        leader: p.leader.0,
        leader_recovery_state: p.leader_recovery_state.code(),
        leader_epoch: p.leader_epoch,
        partition_epoch: p.partition_epoch,
        directories: p.directories.clone(),
        eligible_leader_replicas: some(&p.elr),
        last_known_elr: some(&p.last_known_elr),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn snapshot_file_names_round_trip() {
        let id = SnapshotId { end_offset: 42, epoch: 3 };
        assert_eq!(id.file_name(), "00000000000000000042-0000000003.checkpoint");
        assert_eq!(SnapshotId::from_file_name(&id.file_name()), Some(id));
        for other in ["leader-epoch-checkpoint", "42-3.checkpoint", "00000000000000000042.log"] {
            assert_eq!(SnapshotId::from_file_name(other), None, "{other}");
        }
        assert!(SnapshotId { end_offset: 9, epoch: 4 } > id);
    }
}
