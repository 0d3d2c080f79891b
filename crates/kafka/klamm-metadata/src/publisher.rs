//! Loads the metadata log into a node's own image (`MetadataLoader`, `BrokerMetadataPublisher`).

use bytes::Bytes;
use klamm_common::NodeId;
use klamm_sorted::SortedMap;
use klamm_wire::record::batch::{BatchIter, RecordBatch, concat_slices};

use crate::delta::MetadataDelta;
use crate::image::{MetadataImage, Provenance};
use crate::record::{MetadataError, MetadataRecord};
use crate::snapshot::SnapshotId;

/// The maximum decompressed size of a batch. Kafka's controller writes batches of at most 8 MiB.
const MAX_BATCH_BYTES: usize = 64 << 20;

/// A loader that applies committed records to an image in order, and accumulates the delta until
/// the node calls `publish`.
///
/// The records of a metadata transaction are buffered until it ends, and dropped if it is aborted
/// (KIP-868).
#[derive(Debug, Clone, Default)]
pub struct MetadataPublisher {
    image: MetadataImage,
    delta: MetadataDelta,
    /// The records of the open metadata transaction.
    transaction: Option<Vec<MetadataRecord>>,
    next_offset: i64,
    register_offsets: SortedMap<NodeId, i64>,
}

impl MetadataPublisher {
    /// Creates a publisher at the start of the log.
    pub fn new() -> Self {
        Self::default()
    }

    /// Returns the image with all loaded records applied.
    pub const fn image(&self) -> &MetadataImage {
        &self.image
    }

    /// Returns the offset of the next record to load. A broker's metadata lag is measured from this
    /// offset.
    pub const fn next_offset(&self) -> i64 {
        self.next_offset
    }

    /// Applies the record at `offset`, written in leader epoch `epoch`. Offsets that are already
    /// loaded are skipped.
    pub fn load(&mut self, offset: i64, epoch: i32, record: MetadataRecord) -> Result<(), MetadataError> {
        if offset < self.next_offset {
            return Ok(());
        }
        if let MetadataRecord::RegisterBroker(registration) = &record {
            self.register_offsets.insert(NodeId(registration.broker_id), offset);
        }
        match (&mut self.transaction, record) {
            (None, MetadataRecord::BeginTransaction(_)) => self.transaction = Some(Vec::new()),
            (Some(_), MetadataRecord::EndTransaction(_)) => {
                for record in self.transaction.take().unwrap_or_default() {
                    self.image.apply(&record, &mut self.delta)?;
                }
            }
            (Some(_), MetadataRecord::AbortTransaction(_)) => self.transaction = None,
            (Some(buffered), record) => buffered.push(record),
            // PartitionRecords can arrive by the thousand, so move them instead of cloning.
            (None, MetadataRecord::Partition(record)) => {
                self.image.create_partition(record, &mut self.delta)?;
            }
            (None, record) => self.image.apply(&record, &mut self.delta)?,
        }
        self.skip(offset, epoch);
        Ok(())
    }

    /// Applies every fetched batch in `records` that is entirely below `high_watermark`.
    /// Uncommitted batches are left for a later call, and offsets that are already loaded are
    /// skipped.
    pub fn load_records(&mut self, records: &[Bytes], high_watermark: i64) -> Result<(), MetadataError> {
        for batch in BatchIter::new(concat_slices(records)) {
            let batch = batch.map_err(|error| MetadataError::Malformed(error.to_string()))?;
            if batch.header.next_offset() > high_watermark {
                break;
            }
            self.load_batch(&batch)?;
        }
        Ok(())
    }

    /// Replaces the loaded state with a snapshot's contents.
    pub fn load_snapshot(&mut self, contents: &Bytes, id: SnapshotId) -> Result<(), MetadataError> {
        let mut fresh = Self::default();
        for batch in BatchIter::new(contents.clone()) {
            let batch = batch.map_err(|error| MetadataError::Malformed(error.to_string()))?;
            fresh.load_batch(&batch)?;
        }
        // The real registration offsets are unknown, except that they precede the snapshot's end.
        let last = id.end_offset - 1;
        fresh.register_offsets.values_mut().for_each(|offset| *offset = last);
        fresh.next_offset = id.end_offset;
        fresh.image.provenance = Provenance { last_contained_offset: last, last_contained_epoch: id.epoch };
        fresh.delta = MetadataDelta::between(&self.image, &fresh.image);
        *self = fresh;
        Ok(())
    }

    /// Applies one batch.
    pub fn load_batch(&mut self, batch: &RecordBatch) -> Result<(), MetadataError> {
        let header = &batch.header;
        if header.last_offset() < self.next_offset {
            return Ok(());
        }
        let malformed = |error: &dyn std::fmt::Display| MetadataError::Malformed(error.to_string());
        if !header.is_control() {
            let records = batch.records(MAX_BATCH_BYTES).map_err(|error| malformed(&error))?;
            for record in &records {
                let record = record.map_err(|error| malformed(&error))?;
                let offset = header.base_offset + i64::from(record.offset_delta);
                let value = record.value.ok_or_else(|| malformed(&"a record without a value"))?;
                // The record's strings outlive the fetch or snapshot, and a slice would keep all of
                // it in memory.
                let value = Bytes::copy_from_slice(value);
                let (record, _) = MetadataRecord::decode(&value).map_err(|error| malformed(&error))?;
                self.load(offset, header.partition_leader_epoch, record)?;
            }
        } else {
            self.image.apply_control(batch)?;
        }
        self.skip(header.last_offset(), header.partition_leader_epoch);
        Ok(())
    }

    /// Returns the offset of each broker's latest registration, including brokers that were since
    /// unregistered.
    pub const fn register_offsets(&self) -> &SortedMap<NodeId, i64> {
        &self.register_offsets
    }

    /// Whether the loaded records end inside a metadata transaction.
    pub const fn has_open_transaction(&self) -> bool {
        self.transaction.is_some()
    }

    /// Consumes the publisher and returns its image, for a caller that replays records itself.
    pub fn into_image(self) -> MetadataImage {
        self.image
    }

    /// Skips an offset that has no metadata record, such as a Raft control record.
    pub fn skip(&mut self, offset: i64, epoch: i32) {
        if offset >= self.next_offset {
            self.next_offset = offset + 1;
            self.image.provenance = Provenance { last_contained_offset: offset, last_contained_epoch: epoch };
        }
    }

    /// Returns the changes since the last call, or `None` if there are none.
    pub fn publish(&mut self) -> Option<MetadataDelta> {
        if self.delta.is_empty() { None } else { Some(std::mem::take(&mut self.delta)) }
    }
}

#[cfg(test)]
mod tests {
    use klamm_wire::record::builder::BatchBuilder;
    use klamm_wire::record::control::{ControlType, control_batch};
    use klamm_wire::{StrBytes, Uuid};

    use super::*;
    use crate::image::ConfigResource;
    use crate::record::{
        AbortTransactionRecord, BeginTransactionRecord, ConfigRecord, EndTransactionRecord,
        FeatureLevelRecord, PartitionChangeRecord, PartitionRecord, RemoveTopicRecord, TopicRecord,
    };

    const TOPIC: Uuid = Uuid::from_u128(1000);

    fn topic(name: &'static str, id: Uuid) -> MetadataRecord {
        TopicRecord { name: name.into(), topic_id: id }.into()
    }

    fn partition(partition_id: i32) -> MetadataRecord {
        PartitionRecord {
            partition_id,
            topic_id: TOPIC,
            replicas: vec![1, 2],
            isr: vec![1, 2],
            leader: 1,
            leader_epoch: 0,
            partition_epoch: 0,
            ..PartitionRecord::default()
        }
        .into()
    }

    fn change(leader: i32, isr: &[i32]) -> MetadataRecord {
        PartitionChangeRecord {
            partition_id: 0,
            topic_id: TOPIC,
            leader,
            isr: Some(isr.to_vec()),
            ..PartitionChangeRecord::default()
        }
        .into()
    }

    fn config(value: Option<&'static str>) -> MetadataRecord {
        ConfigRecord {
            resource_type: 2,
            resource_name: "t".into(),
            name: "retention.ms".into(),
            value: value.map(StrBytes::from_static_str),
        }
        .into()
    }

    fn batch(base_offset: i64, records: &[MetadataRecord]) -> RecordBatch {
        let mut builder = BatchBuilder::new();
        for record in records {
            let version = if matches!(record, MetadataRecord::PartitionChange(_)) { 2 } else { 0 };
            builder.push(0, None, Some(&record.encode(version).unwrap()), &[]);
        }
        builder.build().unwrap().stamped(base_offset, 1)
    }

    fn load_all(publisher: &mut MetadataPublisher, records: Vec<MetadataRecord>) {
        for record in records {
            publisher.load(publisher.next_offset(), 1, record).unwrap();
        }
    }

    #[test]
    fn delta_has_previous_state_and_image_has_current_state() {
        let mut publisher = MetadataPublisher::new();
        load_all(&mut publisher, vec![topic("t", TOPIC), partition(0), partition(1)]);
        let delta = publisher.publish().unwrap();
        assert!(delta.topics[&TOPIC].created);
        assert_eq!(delta.topics[&TOPIC].partitions, [(0, None), (1, None)]);

        load_all(&mut publisher, vec![change(2, &[2]), change(-2, &[2, 1])]);
        let delta = publisher.publish().unwrap();
        let (_, before) = &delta.topics[&TOPIC].partitions[0];
        let before = before.as_ref().unwrap();
        assert_eq!((before.leader, before.leader_epoch, before.partition_epoch), (NodeId(1), 0, 0));
        let now = publisher.image().topics.partition(TOPIC, 0).unwrap();
        assert_eq!((now.leader, now.leader_epoch, now.partition_epoch), (NodeId(2), 1, 2));
        assert_eq!(now.isr, [NodeId(2), NodeId(1)]);
        assert!(delta.topics[&TOPIC].has_partition(0) && !delta.topics[&TOPIC].has_partition(1));
        assert_eq!(publisher.publish(), None);
    }

    #[test]
    fn deleting_a_topic_deletes_its_configs() {
        let mut publisher = MetadataPublisher::new();
        load_all(&mut publisher, vec![topic("t", TOPIC), config(Some("1")), partition(0)]);
        publisher.publish();
        load_all(&mut publisher, vec![RemoveTopicRecord { topic_id: TOPIC }.into()]);
        let delta = publisher.publish().unwrap();
        assert_eq!(delta.topics[&TOPIC].removed.as_ref().unwrap().partitions.len(), 1);
        assert!(delta.configs.contains_key(&ConfigResource::topic("t")));
        assert!(publisher.image().topics.is_empty() && publisher.image().topics.by_name("t").is_none());
        assert_eq!(publisher.image().configs.iter().len(), 0);
    }

    #[test]
    fn metadata_transaction_is_atomic() {
        let begin = || MetadataRecord::from(BeginTransactionRecord::default());
        let mut publisher = MetadataPublisher::new();
        load_all(&mut publisher, vec![begin(), topic("t", TOPIC)]);
        assert!(publisher.has_open_transaction() && publisher.image().topics.is_empty());
        assert_eq!(publisher.publish(), None);
        load_all(&mut publisher, vec![EndTransactionRecord::default().into()]);
        assert!(publisher.image().topics.by_name("t").is_some());
        let other = Uuid::from_u128(1001);
        let abort = AbortTransactionRecord::default().into();
        load_all(&mut publisher, vec![begin(), topic("u", other), abort]);
        assert!(publisher.image().topics.by_name("u").is_none());
        assert_eq!(publisher.next_offset(), 6);
    }

    #[test]
    fn only_committed_batches_are_applied_and_each_once() {
        let first = batch(0, &[topic("t", TOPIC)]);
        let control = control_batch(BatchBuilder::new(), 0, [(ControlType::LeaderChange, Bytes::new())]);
        let control = control.stamped(1, 2);
        let feature = FeatureLevelRecord { name: "metadata.version".into(), feature_level: 27 };
        let last = batch(2, &[feature.into(), config(Some("2"))]);
        let slices: Vec<Bytes> = [&first, &control, &last]
            .into_iter()
            .flat_map(|batch| [batch.head.clone(), batch.body.clone()])
            .collect();
        let mut publisher = MetadataPublisher::new();
        publisher.load_records(&slices, 3).unwrap();
        assert_eq!(publisher.next_offset(), 2);
        assert_eq!(publisher.image().provenance.last_contained_epoch, 2);
        assert_eq!(publisher.image().features.level("metadata.version"), 0);
        publisher.load_records(&slices, 4).unwrap();
        publisher.load_records(&slices, 4).unwrap();
        assert_eq!(publisher.next_offset(), 4);
        assert_eq!(publisher.image().features.level("metadata.version"), 27);
    }

    #[test]
    fn loaded_names_do_not_keep_the_fetched_buffer_alive() {
        let fetched = Bytes::from(batch(0, &[topic("t", TOPIC), partition(0)]).to_bytes().to_vec());
        let mut publisher = MetadataPublisher::new();
        publisher.load_records(std::slice::from_ref(&fetched), i64::MAX).unwrap();
        assert!(publisher.image().topics.by_name("t").is_some());
        assert!(fetched.is_unique());
    }

    #[test]
    fn inconsistent_record_is_an_error_and_changes_nothing() {
        let mut publisher = MetadataPublisher::new();
        load_all(&mut publisher, vec![topic("t", TOPIC), partition(0)]);
        let before = publisher.image().clone();
        for record in [
            topic("t", Uuid::from_u128(5)),
            topic("u", TOPIC),
            partition(2),
            RemoveTopicRecord { topic_id: Uuid::from_u128(5) }.into(),
            PartitionChangeRecord { partition_id: 7, topic_id: TOPIC, ..PartitionChangeRecord::default() }
                .into(),
            ConfigRecord { resource_type: 77, ..ConfigRecord::default() }.into(),
        ] {
            assert!(publisher.load(2, 1, record).is_err());
            assert_eq!(publisher.image(), &before);
        }
        let garbage = [Bytes::from_static(&[0xff; 61])];
        assert!(publisher.load_records(&garbage, i64::MAX).is_err());
    }
}
