//! Reads a Kafka node's data directory: logs, checkpoints, leader epochs and the metadata log.

use std::collections::BTreeMap;
use std::fs;
use std::io;
use std::os::unix::fs::FileExt as _;
use std::path::{Path, PathBuf};

use bytes::Bytes;
use klamm_common::{NodeId, TopicPartition};
use klamm_log::EpochEntry;
use klamm_metadata::{MetadataDelta, MetadataImage, MetadataRecord};
use klamm_wire::record::batch::{BatchIter, RecordBatch};
use klamm_wire::record::inspect::DECOMPRESSED_LIMIT;
use klamm_world::{QuorumView, ReplicaStatus, StoredLog, StoredRecord};

const METADATA: &str = "__cluster_metadata-0";

/// A node's `log.dirs`.
pub(crate) struct DataDir(pub(crate) PathBuf);

impl DataDir {
    fn of(&self, partition: &TopicPartition) -> PathBuf {
        self.0.join(format!("{}-{}", partition.topic, partition.partition))
    }

    pub(crate) fn contains(&self, partition: &TopicPartition) -> bool {
        self.of(partition).is_dir()
    }

    /// Returns the replica's state as recorded on disk.
    pub(crate) fn replica(&self, partition: &TopicPartition) -> Option<ReplicaStatus> {
        let data_dir = self.of(partition);
        let segments = segments(&data_dir);
        let first = segments.first()?.0;
        let batches = batches(&segments);
        let log_end = batches.last().map_or(segments.last()?.0, |batch| batch.header.next_offset());
        let log_start = self.checkpoint("log-start-offset-checkpoint").get(partition).copied();
        let high_watermark = self.checkpoint("replication-offset-checkpoint").get(partition).copied();
        let high_watermark = high_watermark.unwrap_or(first);
        let log_start = log_start.unwrap_or(first).max(first);
        Some(ReplicaStatus {
            leader_epoch: epochs(&data_dir).last().map_or(-1, |entry| entry.epoch),
            log_start,
            log_end,
            high_watermark,
            // An open transaction whose first records were deleted still hides the rest.
            last_stable_offset: last_stable_offset(&batches, high_watermark).max(log_start),
        })
    }

    /// Parses an offset checkpoint: a version, a count, then one line per partition.
    fn checkpoint(&self, name: &str) -> BTreeMap<TopicPartition, i64> {
        let text = fs::read_to_string(self.0.join(name)).unwrap_or_default();
        let entries = text.lines().skip(2).filter_map(|line| {
            let mut words = line.split(' ');
            let (topic, partition) = (words.next()?.to_owned(), words.next()?.parse().ok()?);
            Some((TopicPartition::new(topic, partition), words.next()?.parse().ok()?))
        });
        entries.collect()
    }

    pub(crate) fn log(&self, partition: &TopicPartition) -> Option<StoredLog> {
        let data_dir = self.of(partition);
        let start = self.replica(partition)?.log_start;
        let mut stored = StoredLog { records: Vec::new(), epochs: epochs(&data_dir) };
        for batch in batches(&segments(&data_dir)) {
            let Ok(records) = batch.records(DECOMPRESSED_LIMIT) else { break };
            for record in &records {
                let Ok(record) = record else { return Some(stored) };
                let offset = batch.header.base_offset + i64::from(record.offset_delta);
                if offset < start {
                    continue;
                }
                stored.records.push(StoredRecord {
                    offset,
                    leader_epoch: batch.header.partition_leader_epoch,
                    producer_id: batch.header.producer_id,
                    control: batch.header.is_control(),
                    key: record.key.map(|key| records.bytes().slice_ref(key)),
                    value: record.value.map(|value| records.bytes().slice_ref(value)),
                });
            }
        }
        Some(stored)
    }

    /// Returns the epoch of the metadata log's last batch, and the log end offset.
    pub(crate) fn metadata_end(&self) -> (i32, i64) {
        let batches = batches(&segments(&self.0.join(METADATA)));
        let last = batches.last().map(|batch| &batch.header);
        last.map_or((-1, 0), |last| (last.partition_leader_epoch, last.next_offset()))
    }

    /// Replays the metadata log into an image.
    pub(crate) fn metadata(&self) -> MetadataImage {
        let mut image = MetadataImage::default();
        let mut delta = MetadataDelta::default();
        for batch in batches(&segments(&self.0.join(METADATA))) {
            if batch.header.is_control() {
                continue;
            }
            let Ok(records) = batch.records(DECOMPRESSED_LIMIT) else { break };
            for record in records.iter().flatten() {
                let Some(value) = record.value else { continue };
                // Record types that klamm does not know are irrelevant to scenarios.
                if let Ok((record, _)) = MetadataRecord::decode(&records.bytes().slice_ref(value)) {
                    let _ = image.apply(&record, &mut delta);
                }
            }
        }
        image
    }

    /// Returns a controller's Raft state from `quorum-state`, which has no high watermark.
    pub(crate) fn quorum(&self, node: NodeId) -> Option<QuorumView> {
        let text = fs::read(self.0.join(METADATA).join("quorum-state")).ok()?;
        let state: serde_json::Value = serde_json::from_slice(&text).ok()?;
        let number = |name: &str| state.get(name)?.as_i64().and_then(|number| i32::try_from(number).ok());
        let leader = NodeId(number("leaderId").unwrap_or(-1));
        let voted_for = number("votedId").filter(|id| *id >= 0).map(NodeId);
        let log_end = self.metadata_end().1;
        Some(QuorumView {
            state: match leader {
                _ if leader == node => "Leader",
                NodeId(0..) => "Follower",
                _ if voted_for == Some(node) => "Candidate",
                _ => "Unattached",
            },
            epoch: number("leaderEpoch")?,
            leader,
            voted_for,
            log_start: 0,
            log_end,
            flushed: log_end,
            high_watermark: -1,
            epoch_start: None,
            earliest_snapshot: None,
            latest_snapshot: None,
        })
    }

    /// Simulates a power loss: truncates the log at `offset`, keeping `torn` bytes of the first
    /// lost batch.
    ///
    /// # Errors
    ///
    /// Returns an error if the files cannot be modified.
    pub(crate) fn truncate_unflushed(
        &self,
        partition: &TopicPartition,
        offset: i64,
        torn: u64,
    ) -> io::Result<()> {
        for (base, path) in segments(&self.of(partition)) {
            let bytes = Bytes::from(fs::read(&path)?);
            let mut keep = 0;
            for batch in BatchIter::new(bytes).map_while(Result::ok) {
                if batch.header.next_offset() > offset {
                    break;
                }
                keep += batch.size() as u64;
            }
            if base > 0 && base >= offset {
                for kind in ["log", "index", "timeindex", "snapshot", "txnindex"] {
                    let _ = fs::remove_file(path.with_extension(kind));
                }
                continue;
            }
            let len = fs::metadata(&path)?.len();
            fs::File::options().write(true).open(&path)?.set_len((keep + torn).min(len))?;
        }
        Ok(())
    }

    /// Flips the bits in `mask` (all bits if it is 0) in one byte of the batch that contains
    /// `offset`.
    ///
    /// # Errors
    ///
    /// Returns an error if the byte does not exist or the file cannot be modified.
    pub(crate) fn corrupt(
        &self,
        partition: &TopicPartition,
        offset: i64,
        byte: u32,
        mask: u8,
    ) -> io::Result<()> {
        for (_, path) in segments(&self.of(partition)) {
            let mut bytes = fs::read(&path)?;
            let mut at = 0;
            for batch in BatchIter::new(Bytes::from(bytes.clone())).map_while(Result::ok) {
                if (batch.header.base_offset..batch.header.next_offset()).contains(&offset) {
                    let position = at + byte as usize;
                    let corrupted = bytes.get_mut(position).ok_or(io::ErrorKind::NotFound)?;
                    *corrupted ^= if mask == 0 { 0xff } else { mask };
                    let file = fs::File::options().write(true).open(&path)?;
                    return file.write_all_at(&bytes[position..=position], position as u64);
                }
                at += batch.size();
            }
        }
        Err(io::ErrorKind::NotFound.into())
    }

    /// Returns the offset up to which the log was flushed.
    pub(crate) fn recovery_point(&self, partition: &TopicPartition) -> i64 {
        self.checkpoint("recovery-point-offset-checkpoint").get(partition).copied().unwrap_or(0)
    }

    /// Lists the partitions that have a directory here.
    pub(crate) fn partitions(&self) -> Vec<TopicPartition> {
        let entries = fs::read_dir(&self.0).into_iter().flatten().flatten();
        let names = entries.filter_map(|entry| entry.file_name().into_string().ok());
        let partitions = names.filter_map(|name| {
            let (topic, partition) = name.rsplit_once('-')?;
            Some(TopicPartition::new(topic.to_owned(), partition.parse().ok()?))
        });
        partitions.filter(|partition| *partition.topic != *"__cluster_metadata").collect()
    }
}

/// Returns the base offset and path of each log segment.
fn segments(data_dir: &Path) -> Vec<(i64, PathBuf)> {
    let entries = fs::read_dir(data_dir).into_iter().flatten().flatten().map(|entry| entry.path());
    let logs = entries.filter(|path| path.extension().is_some_and(|extension| extension == "log"));
    let mut segments: Vec<_> =
        logs.filter_map(|path| Some((path.file_stem()?.to_str()?.parse().ok()?, path))).collect();
    segments.sort();
    segments
}

/// Reads all complete batches.
fn batches(segments: &[(i64, PathBuf)]) -> Vec<RecordBatch> {
    let files = segments.iter().map(|(_, path)| Bytes::from(fs::read(path).unwrap_or_default()));
    files.flat_map(|bytes| BatchIter::new(bytes).map_while(Result::ok)).collect()
}

/// Parses `leader-epoch-checkpoint`: a version, a count, then one line per epoch.
fn epochs(data_dir: &Path) -> Vec<EpochEntry> {
    let text = fs::read_to_string(data_dir.join("leader-epoch-checkpoint")).unwrap_or_default();
    let entries = text.lines().skip(2).filter_map(|line| {
        let (epoch, start_offset) = line.split_once(' ')?;
        Some(EpochEntry { epoch: epoch.parse().ok()?, start_offset: start_offset.parse().ok()? })
    });
    entries.collect()
}

/// Returns the offset below which every transaction has a committed marker.
fn last_stable_offset(batches: &[RecordBatch], high_watermark: i64) -> i64 {
    let mut open = BTreeMap::new();
    let mut stable = high_watermark;
    for batch in batches.iter().filter(|batch| batch.header.is_transactional()) {
        if batch.header.is_control() {
            if let Some(start) = open.remove(&batch.header.producer_id)
                && batch.header.base_offset >= high_watermark
            {
                stable = stable.min(start);
            }
        } else {
            open.entry(batch.header.producer_id).or_insert(batch.header.base_offset);
        }
    }
    open.into_values().fold(stable, i64::min)
}
