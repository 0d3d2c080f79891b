//! Offline access to the metadata on stopped controllers' disks: reading it, and copying it to
//! other controllers.

use std::sync::Arc;

use bytes::Bytes;
use klamm_common::NodeId;
use klamm_log::{AppendOrigin, Disk, LogConfig, LogError, LogManager, LogManagerSettings, copy_log};
use klamm_metadata::record::version_of;
use klamm_metadata::{
    METADATA_TOPIC, METADATA_TOPIC_ID, MetadataImage, MetadataPublisher, MetadataRecord, QuorumImage,
    SnapshotId,
};
use klamm_sorted::{DynSort as _, SortedMap};
use klamm_wire::record::batch::{BatchIter, RecordBatch};
use klamm_wire::record::builder::BatchBuilder;
use klamm_wire::record::control::control_batch;
use klamm_wire::record::inspect::inspect_batches;

use crate::raft::{ElectionState, LOG_DIR, QUORUM_STATE, storage_error};

/// The metadata on the disk of a stopped controller.
#[derive(Debug, Clone)]
pub struct StoredMetadata {
    /// The image after applying the entire log.
    pub image: MetadataImage,
    /// The offset after the log's last record.
    pub end_offset: i64,
    /// The path of the segment that has unreadable bytes after that offset, if one has.
    pub damaged_segment: Option<String>,
    /// The epoch of the log's last record, or -1 if there is none.
    last_epoch: i32,
    /// The epoch in the controller's `quorum-state`.
    epoch: i32,
    /// The voters of the controller's quorum, including itself, sorted by id.
    voters: Vec<NodeId>,
}

impl StoredMetadata {
    /// Reads the metadata, or returns `None` if no controller has written any. A record that a
    /// crash left incomplete ends the log, as in log recovery.
    ///
    /// # Errors
    ///
    /// Returns an error if the disk fails or a record is invalid.
    pub fn read(disk: &dyn Disk) -> Result<Option<Self>, LogError> {
        // A broker's copy of the metadata log has no quorum-state file.
        if disk.exists(&format!("{}/{QUORUM_STATE}", dir())) { Self::read_log(disk) } else { Ok(None) }
    }

    /// Like [`read`](Self::read), for a disk that is known to belong to a controller.
    fn read_log(disk: &dyn Disk) -> Result<Option<Self>, LogError> {
        let dir = dir();
        let voters = ElectionState::read_voters(disk, &dir)?;
        let epoch = ElectionState::read(disk, &dir)?.epoch;
        let (publisher, damaged_segment) = load_log_dir(disk, &dir)?;
        let end_offset = publisher.next_offset();
        if end_offset == 0 {
            return Ok(None);
        }
        let image = publisher.into_image();
        let last_epoch = image.provenance.last_contained_epoch;
        Ok(Some(Self { image, end_offset, damaged_segment, last_epoch, epoch, voters }))
    }

    /// Writes a metadata log with these records, from offset 0, to the empty disk of a controller.
    ///
    /// # Errors
    ///
    /// Returns an error if the disk fails or a record cannot be encoded.
    pub fn create(
        disk: &mut dyn Disk,
        records: &[MetadataRecord],
        voters: &[NodeId],
        now_ms: i64,
    ) -> Result<(), LogError> {
        const EPOCH: i32 = 1;
        let invalid = |error: &dyn std::fmt::Display| LogError::Invalid(error.to_string());
        let config = Arc::new(LogConfig::default());
        let settings = LogManagerSettings::new(LOG_DIR);
        let (mut manager, _) = LogManager::open(disk, settings, now_ms, &mut |_| Arc::clone(&config))?;
        let mut log = manager.create_log(disk, METADATA_TOPIC, 0, Some(METADATA_TOPIC_ID), config, now_ms)?;
        for record in records {
            let value = record.encode(version_of(record)).map_err(|error| invalid(&error))?;
            let mut batch = BatchBuilder::new();
            batch.push(now_ms, None, Some(&value), &[]);
            let bytes = batch.build().map_err(|error| invalid(&error))?.to_bytes();
            let inspected = inspect_batches(&bytes).map_err(|error| invalid(&error.message))?;
            log.append_as_leader(disk, &inspected, EPOCH, now_ms, AppendOrigin::Raft)
                .map_err(storage_error)?;
        }
        manager.close(disk, &mut [&mut log], None, now_ms)?;
        let state = ElectionState { leader: None, epoch: EPOCH + 1, voted: None };
        Ok(disk.write_file(&format!("{}/{QUORUM_STATE}", dir()), state.render(voters).as_bytes())?)
    }

    /// Returns the last epoch and the end offset. Of two logs in a quorum, the one with the greater
    /// pair has all committed records of the other (`OffsetAndEpoch`).
    const fn end(&self) -> (i32, i64) {
        (self.last_epoch, self.end_offset)
    }

    /// Whether a broker's copy of the metadata log, in its log directory `dir`, is ahead of this
    /// log. If so, this log is older than the broker's data, or lost its tail in a power failure.
    ///
    /// # Errors
    ///
    /// Returns an error if the disk fails.
    pub fn is_behind(&self, disk: &dyn Disk, dir: &str) -> Result<bool, LogError> {
        let (mut end, dir) = ((-1, 0), format!("{dir}/{METADATA_TOPIC}-0"));
        for entry in disk.list(&dir)? {
            if let Some(id) = SnapshotId::from_file_name(&entry.name) {
                end = end.max((id.epoch, id.end_offset));
            } else if entry.name.ends_with(".log") {
                let bytes = disk.read_file(&format!("{dir}/{}", entry.name))?.unwrap_or_default();
                let batches = BatchIter::new(bytes.into()).map_while(Result::ok);
                let last = batches.take_while(RecordBatch::crc_holds).last();
                end =
                    end.max(last.map_or(end, |b| (b.header.partition_leader_epoch, b.header.next_offset())));
            }
        }
        Ok(end > self.end())
    }
}

/// Returns the metadata log's directory on a controller's disk.
fn dir() -> String {
    format!("{LOG_DIR}/{METADATA_TOPIC}-0")
}

/// Loads the latest snapshot in a log directory, and the batches after it. Also returns the path of
/// the segment in which an invalid batch has ended the log.
fn load_log_dir(disk: &dyn Disk, dir: &str) -> Result<(MetadataPublisher, Option<String>), LogError> {
    let corrupt = |name: &str, error: &dyn std::fmt::Display| LogError::Corrupt {
        path: format!("{dir}/{name}"),
        message: error.to_string(),
    };
    let read = |name: &str| -> Result<Bytes, LogError> {
        Ok(disk.read_file(&format!("{dir}/{name}"))?.map(Bytes::from).unwrap_or_default())
    };
    let mut publisher = MetadataPublisher::new();
    let names: Vec<String> = disk.list(dir)?.into_iter().map(|entry| entry.name).collect();
    if let Some(id) = names.iter().filter_map(|name| SnapshotId::from_file_name(name)).max() {
        let name = id.file_name();
        publisher.load_snapshot(&read(&name)?, id).map_err(|error| corrupt(&name, &error))?;
    }
    // Segment names sort by base offset.
    for name in names.iter().filter(|name| name.ends_with(".log")) {
        let mut batches = BatchIter::new(read(name)?);
        for batch in &mut batches {
            let Some(batch) = batch.ok().filter(|batch| batch.crc_holds()) else {
                return Ok((publisher, Some(format!("{dir}/{name}"))));
            };
            publisher.load_batch(&batch).map_err(|error| corrupt(name, &error))?;
        }
        if !batches.rest().is_empty() {
            return Ok((publisher, Some(format!("{dir}/{name}"))));
        }
    }
    Ok((publisher, None))
}

/// Appends a record that makes the voters static (`kraft.version` 0), because the voter set in the
/// log does not match the controllers that are about to start.
fn make_voters_static(disk: &mut dyn Disk, epoch: i32) -> Result<(), LogError> {
    let config = Arc::new(LogConfig { retention_ms: -1, retention_bytes: -1, ..LogConfig::default() });
    let settings = LogManagerSettings::new(LOG_DIR);
    let (mut manager, loaded) = LogManager::open(disk, settings, 0, &mut |_| Arc::clone(&config))?;
    let found = loaded.into_iter().find(|log| log.topic == METADATA_TOPIC && log.partition == 0);
    let Some(mut log) = found.map(|loaded| loaded.log) else { return Ok(()) };
    let records = [QuorumImage::static_voters_record()];
    let batch = control_batch(BatchBuilder::new(), 0, records).to_bytes();
    let inspected = inspect_batches(&batch).map_err(|error| LogError::Invalid(error.message))?;
    log.append_as_leader(disk, &inspected, epoch, 0, AppendOrigin::Raft).map_err(storage_error)?;
    manager.close(disk, &mut [&mut log], None, 0)
}

/// A plan for distributing the stored metadata to the controllers that are about to start.
///
/// If the controllers are the same as in the previous run, they keep their logs. Otherwise each
/// starts with a copy of the most complete log, so that every majority has all committed records.
#[derive(Debug)]
pub struct Handover {
    /// The controller with the most complete log.
    source: NodeId,
    metadata: StoredMetadata,
    voters: Vec<NodeId>,
    voters_unchanged: bool,
    /// A new epoch, in which no controller has voted or is waiting for a leader.
    epoch: i32,
}

impl Handover {
    /// Builds the plan from the disks without modifying them. No node may be running on them.
    /// Returns `None` if there is no metadata.
    ///
    /// # Errors
    ///
    /// Returns an error if a disk fails or the metadata is invalid.
    pub fn plan(
        disks: &SortedMap<NodeId, Box<dyn Disk>>,
        controllers: &[NodeId],
    ) -> Result<Option<Self>, LogError> {
        let mut voters = controllers.to_vec();
        voters.dyn_sort();
        let (mut found, mut failed) = (SortedMap::new(), None);
        for (node, disk) in disks {
            let is_voter = voters.contains(node);
            let read = if is_voter { StoredMetadata::read_log } else { StoredMetadata::read };
            match read(disk.as_ref()) {
                Ok(Some(stored)) => drop(found.insert(*node, stored)),
                Ok(None) => {}
                Err(error) if is_voter => return Err(error),
                Err(error) => failed = Some(error),
            }
        }
        let has_these_voters = |id: &NodeId| found.get(id).is_some_and(|stored| stored.voters == voters);
        // With 100 or more brokers, the controllers get different ids, so a directory that belonged
        // to a controller may since have been used by a broker.
        let last = voters.iter().filter_map(|id| found.get(id)).map(StoredMetadata::end).max();
        let has_been_broker = |id: &NodeId| {
            let mut later = found.values().filter(|stored| Some(stored.end()) > last);
            later.any(|stored| stored.image.cluster.broker(*id).is_some())
        };
        let voters_unchanged = voters.iter().all(|id| has_these_voters(id) && !has_been_broker(id));
        if voters_unchanged {
            // The other disks belong to an earlier quorum.
            found.retain(|id, _| voters.contains(id));
        } else if let Some(error) = failed {
            // The unreadable disk may have had the most complete log.
            return Err(error);
        }
        let max_epoch = found.values().map(|stored| stored.epoch.max(stored.last_epoch)).max();
        let most_complete = found.into_iter().max_by_key(|(_, stored)| stored.end());
        Ok(most_complete.map(|(source, metadata)| Self {
            source,
            metadata,
            voters,
            voters_unchanged,
            epoch: max_epoch.unwrap_or(0).max(0) + 1,
        }))
    }

    /// Returns the metadata of the most complete log.
    pub const fn metadata(&self) -> &StoredMetadata {
        &self.metadata
    }

    /// Executes the plan. Every controller must have a disk. After an interruption, a new plan
    /// completes the work.
    ///
    /// # Errors
    ///
    /// Returns an error if a disk fails.
    pub fn execute(&self, disks: &mut SortedMap<NodeId, Box<dyn Disk>>) -> Result<(), LogError> {
        if self.voters_unchanged && self.voters.len() == 1 {
            return Ok(());
        }
        if !self.voters_unchanged
            && self.metadata.image.quorum.kraft_version > 0
            && let Some(disk) = disks.get_mut(&self.source)
        {
            make_voters_static(disk.as_mut(), self.epoch)?;
        }
        let state = ElectionState { leader: None, epoch: self.epoch, voted: None };
        let (state, path) = (state.render(&self.voters).into_bytes(), format!("{}/{QUORUM_STATE}", dir()));
        for id in self.voters.iter().filter(|id| **id != self.source) {
            let Some(mut disk) = disks.remove(id) else { continue };
            let done = match disks.get(&self.source) {
                Some(from) if !self.voters_unchanged => {
                    let extra_files = [(QUORUM_STATE, state.clone())];
                    copy_log(from.as_ref(), disk.as_mut(), LOG_DIR, (METADATA_TOPIC, 0), &extra_files)
                }
                _ => disk.write_file(&path, &state).map_err(LogError::from),
            };
            disks.insert(*id, disk);
            done?;
        }
        // Write the source's new voters last, so that an interrupted handover is detected as
        // incomplete.
        if self.voters.contains(&self.source)
            && let Some(disk) = disks.get_mut(&self.source)
        {
            disk.write_file(&path, &state)?;
        }
        Ok(())
    }
}
