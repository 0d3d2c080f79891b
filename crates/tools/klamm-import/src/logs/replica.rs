//! Copies one replica's log to a broker's disk.

use std::sync::Arc;

use anyhow::ensure;
use klamm_common::NodeId;
use klamm_coordinator::offline::{transactional_ids, undecodable_records};
use klamm_log::checkpoint::{LEADER_EPOCHS, write_topic_id};
use klamm_log::disk::FileKind;
use klamm_log::producer_state::is_valid_snapshot;
use klamm_log::{Disk, Log, LogConfig, LogLimits, LogOpenOptions, offset_of};
use klamm_sorted::SortedMap;
use klamm_wire::{RecordBatch, StrBytes, Uuid};

use super::segment::{SegmentReader, Unflushed};
use super::source::{SourceLog, read_file};
use crate::Notes;

/// A replica that has been copied.
pub(super) struct Replica {
    pub(super) broker: NodeId,
    /// The log, which is closed.
    pub(super) log: Log,
    pub(super) contents: Contents,
}

/// What was seen while a log was copied.
#[derive(Default)]
pub(super) struct Contents {
    /// The number of records that the topic's coordinator cannot decode.
    pub(super) undecodable: usize,
    /// The base offset of the first batch with such a record.
    pub(super) first_undecodable: Option<i64>,
    /// Whether the copy has an invalid batch after its recovery point.
    needs_recovery: bool,
}

/// The state of an import while it copies logs.
pub(super) struct Copier<'a> {
    pub(super) notes: &'a mut Notes,
    /// Called with the size of each chunk.
    pub(super) on_copied: &'a mut dyn FnMut(u64),
    pub(super) max_producer_id: i64,
    /// The transactional id of each producer id in `__transaction_state`.
    pub(super) transactional_ids: SortedMap<i64, StrBytes>,
}

impl Copier<'_> {
    /// Copies a log to the directory `dir`. The indexes are rebuilt from the batches.
    pub(super) fn copy(
        &mut self,
        source: &SourceLog,
        topic_id: Uuid,
        broker: NodeId,
        disk: &mut dyn Disk,
        dir: &str,
    ) -> anyhow::Result<Replica> {
        disk.create_dir(dir)?;
        write_topic_id(disk, dir, topic_id)?;
        let contents = self.copy_segments(source, disk, dir)?;
        let epochs = source.path.join(LEADER_EPOCHS);
        if let Some(bytes) = read_file(&epochs)? {
            disk.write_file(&format!("{dir}/{LEADER_EPOCHS}"), &bytes)?;
        }
        let options = LogOpenOptions {
            clean_shutdown: !contents.needs_recovery,
            recovery_point: source.recovery_point,
            may_be_compacted: true,
            cleaner_offset: source.cleaner_offset,
            log_start_offset: source.log_start_offset,
            high_watermark: source.high_watermark,
        };
        let mut log = Log::open(disk, dir, Arc::new(LogConfig::default()), LogLimits::default(), options, 0)?;
        log.close(disk, 0)?;
        if log.recovery_warning().is_some() {
            self.notes.list(
                "the leader epochs were rebuilt from the batches, because these files are missing or damaged",
                epochs.display(),
            );
        }
        if log.log_end_offset() < source.high_watermark {
            self.notes.add(format!(
                "{} lacks committed records: it ends at offset {}, but its high watermark was {}",
                source.path.display(),
                log.log_end_offset(),
                source.high_watermark
            ));
        }
        self.copy_producer_snapshot(source, &log, disk)?;
        complete_writes(disk)?;
        Ok(Replica { broker, log, contents })
    }

    fn copy_segments(
        &mut self,
        source: &SourceLog,
        disk: &mut dyn Disk,
        dir: &str,
    ) -> anyhow::Result<Contents> {
        let mut contents = Contents::default();
        let (mut end_offset, mut replaced_below) = (0, 0);
        for (index, segment) in source.segments.iter().enumerate() {
            if segment.base_offset < replaced_below {
                continue;
            }
            ensure!(
                segment.base_offset >= end_offset,
                "{} overlaps the previous segment, which ends at offset {end_offset}; remove one of them from a copy of the directory",
                segment.path.display()
            );
            let is_active = index + 1 == source.segments.len();
            let unflushed = if source.had_clean_shutdown {
                Unflushed::default()
            } else {
                Unflushed { last_batch: is_active, from_offset: Some(source.recovery_point) }
            };
            let mut reader = SegmentReader::open(segment, unflushed)?;
            let file = disk.open(&format!("{dir}/{:020}.log", segment.base_offset), FileKind::Log)?;
            while let Some(chunk) = reader.next(self.notes)? {
                for batch in &chunk.batches {
                    self.inspect(&source.partition.topic, batch, &mut contents);
                }
                (self.on_copied)(chunk.bytes.len() as u64);
                disk.append(file, &[chunk.bytes])?;
                complete_writes(disk)?;
            }
            if let Some(invalid) = reader.torn_batch.take() {
                // The log's recovery truncates the copy here, and deletes the later segments.
                disk.append(file, &[invalid])?;
                contents.needs_recovery = true;
                // Without indexes, the segment would be repaired alone, before that recovery.
                for suffix in ["index", "timeindex"] {
                    disk.write_file(&format!("{dir}/{:020}.{suffix}", segment.base_offset), &[])?;
                }
            }
            disk.flush(file)?;
            disk.close(file);
            end_offset = reader.next_offset;
            if segment.is_swap {
                replaced_below = end_offset.max(segment.base_offset + 1);
            }
        }
        Ok(contents)
    }

    fn inspect(&mut self, topic: &str, batch: &RecordBatch, contents: &mut Contents) {
        self.max_producer_id = self.max_producer_id.max(batch.header.producer_id);
        if topic == "__transaction_state" {
            self.transactional_ids.extend(transactional_ids(batch));
        }
        let undecodable = undecodable_records(topic, batch);
        if undecodable > 0 {
            contents.undecodable += undecodable;
            contents.first_undecodable.get_or_insert(batch.header.base_offset);
        }
    }

    /// Makes Kafka's latest producer snapshot the latest of the copy. Unlike the rebuilt ones, it
    /// has the producers whose batches retention or compaction has removed.
    fn copy_producer_snapshot(
        &mut self,
        source: &SourceLog,
        log: &Log,
        disk: &mut dyn Disk,
    ) -> anyhow::Result<()> {
        let snapshot_offset = |name: &str| offset_of(name).filter(|_| name.ends_with(".snapshot"));
        let bases = source.segments.iter().map(|segment| segment.base_offset);
        let active_base = bases.filter(|base| *base <= log.log_end_offset()).max().unwrap_or(0);
        let usable = active_base..=log.log_end_offset();
        let is_usable = |name: &&String| snapshot_offset(name).is_some_and(|offset| usable.contains(&offset));
        let Some(name) = source.files.iter().rfind(is_usable) else { return Ok(()) };
        let path = source.path.join(name);
        let Some(bytes) = read_file(&path)?.filter(|bytes| is_valid_snapshot(bytes)) else {
            self.notes.list(
                "the producer state was rebuilt from the batches, because these files are damaged",
                path.display(),
            );
            return Ok(());
        };
        for entry in disk.list(log.dir())? {
            if snapshot_offset(&entry.name) > snapshot_offset(name) {
                disk.delete(&format!("{}/{}", log.dir(), entry.name))?;
            }
        }
        Ok(disk.write_file(&format!("{}/{name}", log.dir()), &bytes)?)
    }
}

/// Performs the writes that a file-backed disk has deferred, which also frees their memory.
pub(super) fn complete_writes(disk: &mut dyn Disk) -> anyhow::Result<()> {
    for job in disk.take_flush_jobs() {
        let outcome = job.run();
        disk.complete_flush(&outcome);
        outcome.result?;
    }
    Ok(())
}
