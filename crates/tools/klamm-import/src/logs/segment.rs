//! Reads a segment in chunks, and validates each of its batches.

use std::fs::File;
use std::io::{BufRead as _, BufReader, Read as _, Seek as _, SeekFrom};

use anyhow::{Context as _, bail};
use bytes::Bytes;
use klamm_wire::record::batch::{BatchHeader, HEADER_LEN, RecordBatch};

use super::source::{Segment, cannot_read};
use crate::Notes;

const CHUNK_BYTES: u64 = 4 << 20;
/// The position of the magic byte, which is the same in all record formats.
const MAGIC_AT: usize = 16;

/// Consecutive valid batches.
pub(super) struct Chunk {
    pub(super) bytes: Bytes,
    pub(super) batches: Vec<RecordBatch>,
}

pub(super) struct SegmentReader<'a> {
    segment: &'a Segment,
    file: File,
    position: u64,
    pub(super) next_offset: i64,
    unflushed: Unflushed,
    /// The start of an invalid batch that may not have been flushed, once the reader is there.
    pub(super) torn_batch: Option<Bytes>,
}

/// The part of a segment that Kafka may not have written completely.
#[derive(Debug, Clone, Copy, Default)]
pub(super) struct Unflushed {
    /// Whether Kafka may have been killed while it wrote the last batch.
    pub(super) last_batch: bool,
    /// The recovery point, if there was no clean shutdown.
    pub(super) from_offset: Option<i64>,
}

impl<'a> SegmentReader<'a> {
    pub(super) fn open(segment: &'a Segment, unflushed: Unflushed) -> anyhow::Result<Self> {
        let file = File::open(&segment.path).with_context(|| cannot_read(&segment.path))?;
        Ok(Self { segment, file, position: 0, next_offset: segment.base_offset, unflushed, torn_batch: None })
    }

    /// Returns the next batches, or `None` after the last one.
    pub(super) fn next(&mut self, notes: &mut Notes) -> anyhow::Result<Option<Chunk>> {
        let remaining: u64 = self.segment.bytes - self.position;
        if remaining == 0 {
            return Ok(None);
        }
        let start: Bytes = self.read(remaining.min(HEADER_LEN as u64))?;
        let header = BatchHeader::read(&start).filter(|header| header.magic == 2 && header.batch_length > 0);
        let first_size: u64 = header.map_or(HEADER_LEN, |header| header.size()) as u64;
        // A chunk of equal batches then has no unused rest, which would stay in memory.
        let wanted: u64 = first_size * (CHUNK_BYTES / first_size).max(1);
        let mut bytes =
            if first_size <= remaining { self.read(remaining.min(wanted))? } else { Bytes::new() };
        let (mut batches, mut valid) = (Vec::new(), 0);
        while let Ok(Some(batch)) = RecordBatch::read(&bytes.slice(valid..))
            && self.is_valid(&batch)
        {
            valid += batch.size();
            self.next_offset = batch.header.next_offset();
            batches.push(batch);
        }
        if batches.is_empty() {
            return self.end_at_invalid_batch(start, first_size, notes).map(|()| None);
        }
        bytes.truncate(valid);
        self.position += valid as u64;
        Ok(Some(Chunk { bytes, batches }))
    }

    fn read(&mut self, len: u64) -> anyhow::Result<Bytes> {
        let mut buffer = vec![0; usize::try_from(len)?];
        self.file.seek(SeekFrom::Start(self.position))?;
        self.file.read_exact(&mut buffer).with_context(|| cannot_read(&self.segment.path))?;
        Ok(buffer.into())
    }

    fn is_valid(&self, batch: &RecordBatch) -> bool {
        let header = &batch.header;
        // The CRC does not cover the base offset.
        let last_offset = header.base_offset.saturating_add(header.last_offset_delta.into());
        let fits_index = last_offset < self.segment.base_offset.saturating_add(1 << 31);
        let follows = header.base_offset >= self.next_offset && header.last_offset_delta >= 0;
        header.magic == 2 && follows && fits_index && batch.crc_holds()
    }

    /// Accepts preallocated space, and damage in the unflushed part. Anything else is an error.
    fn end_at_invalid_batch(&mut self, start: Bytes, size: u64, notes: &mut Notes) -> anyhow::Result<()> {
        let (path, position, offset) = (self.segment.path.display(), self.position, self.next_offset);
        if self.unflushed.last_batch && self.has_only_zeros_from(position)? {
            return Ok(());
        }
        let has_length = start.get(8..12).is_some_and(|length| length != [0; 4]);
        if let Some(magic @ (0 | 1)) = start.get(MAGIC_AT).filter(|_| has_length) {
            bail!(
                "{path} has record format v{magic} at byte {position}, but klamm reads only v2, the format since Kafka \
                 0.11; load a dump of that topic with --records, and select the others with --import-topics"
            );
        }
        let rest = self.segment.bytes - position;
        if self.unflushed.last_batch && self.has_only_zeros_from(position + size)? {
            notes.add(format!("{path} ends with an incomplete batch; as in Kafka's recovery, its last {rest} bytes are dropped, and the log ends at offset {offset}"));
            return Ok(());
        }
        if let Some(point) = self.unflushed.from_offset.filter(|point| offset >= *point) {
            notes.add(format!(
                "{path} has an invalid batch at offset {offset}, and the log was flushed only up to offset {point}; as in \
                 Kafka's recovery, the last {rest} bytes of that file and all later segments are dropped"
            ));
            self.torn_batch = Some(start);
            return Ok(());
        }
        bail!(
            "{path} is damaged: the batch at byte {position}, from offset {offset}, is incomplete or invalid; truncate \
             the file to {position} bytes in a copy of the directory, or select other topics with --import-topics"
        )
    }

    fn has_only_zeros_from(&mut self, position: u64) -> std::io::Result<bool> {
        const ZEROS: [u8; 8192] = [0; 8192];
        self.file.seek(SeekFrom::Start(position))?;
        let rest = (&self.file).take(self.segment.bytes.saturating_sub(position));
        let mut reader = BufReader::with_capacity(ZEROS.len(), rest);
        loop {
            let block = reader.fill_buf()?;
            let len = block.len();
            if len == 0 || block != &ZEROS[..len] {
                return Ok(len == 0);
            }
            reader.consume(len);
        }
    }
}
