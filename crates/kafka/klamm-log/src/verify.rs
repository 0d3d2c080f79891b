//! Checks that a log's batches, indexes and offsets are consistent.

use crate::disk::Disk;
use crate::error::LogError;
use crate::log::Log;
use crate::read::read_batch;

impl Log {
    /// Reads the whole log and returns a description of each problem: CRC mismatches,
    /// non-increasing offsets, index entries that match no batch, and inconsistent log offsets.
    /// This is a superset of the checks of `kafka-dump-log --deep-iteration --verify-index-only`.
    pub fn verify(&self, disk: &dyn Disk) -> Result<Vec<String>, LogError> {
        let mut problems = Vec::new();
        let offsets = self.offsets();
        if offsets.log_start_offset > offsets.high_watermark
            || offsets.last_stable_offset > offsets.high_watermark
            || offsets.high_watermark > offsets.log_end_offset
            || self.recovery_point > offsets.log_end_offset
        {
            problems.push(format!(
                "offsets are out of order: {offsets:?}, recovery point {}",
                self.recovery_point
            ));
        }
        let mut next_offset = 0;
        let mut epoch = -1;
        for segment in &self.segments {
            let base = segment.base_offset;
            if !segment.indexes_are_sane(disk)? {
                problems.push(format!("segment {base}: an index failed its sanity check"));
            }
            if base < next_offset {
                problems.push(format!(
                    "segment {base}: base offset is below the expected next offset {next_offset}"
                ));
            }
            let (mut position, mut spans) = (0, Vec::new());
            // For each batch: (last offset, largest timestamp so far).
            let mut times: Vec<(i64, i64)> = Vec::new();
            while let Some(batch) = read_batch(disk, segment, position)? {
                let header = batch.header;
                if !batch.crc_holds() {
                    problems
                        .push(format!("segment {base}: CRC mismatch in the batch at position {position}"));
                }
                if header.base_offset < next_offset.max(base) {
                    problems.push(format!(
                        "segment {base}: batch offset {} is below the expected next offset \
                         {next_offset}",
                        header.base_offset
                    ));
                }
                if header.partition_leader_epoch < epoch {
                    let now = header.partition_leader_epoch;
                    problems.push(format!("segment {base}: leader epoch decreases from {epoch} to {now}"));
                }
                epoch = header.partition_leader_epoch;
                next_offset = header.next_offset();
                spans.push((header.last_offset(), position));
                let before = times.last().map_or(-1, |(_, largest)| *largest);
                times.push((header.last_offset(), before.max(header.max_timestamp)));
                position += header.size() as u64;
            }
            if position != segment.size() {
                problems.push(format!(
                    "segment {base}: only {position} of {} bytes are valid batches",
                    segment.size()
                ));
            }
            for (offset, at) in segment.offset_index.all(disk)? {
                if spans.binary_search(&(offset, u64::from(at))).is_err() {
                    problems.push(format!(
                        "segment {base}: offset index entry {offset} -> {at} matches no batch"
                    ));
                }
            }
            for (timestamp, offset) in segment.time_index.all(disk)? {
                let at = times.binary_search_by_key(&offset, |(last, _)| *last);
                if at.map(|at| times[at].1) != Ok(timestamp) {
                    problems.push(format!(
                        "segment {base}: time index entry {timestamp} -> {offset} does not match the \
                         log"
                    ));
                }
            }
        }
        if next_offset > offsets.log_end_offset {
            problems.push(format!(
                "the last record has offset {}, but the log end offset is {}",
                next_offset - 1,
                offsets.log_end_offset
            ));
        }
        let epochs = self.leader_epochs.entries();
        if epochs.windows(2).any(|w| w[0].epoch >= w[1].epoch || w[0].start_offset >= w[1].start_offset) {
            problems.push(format!("leader epochs are not strictly increasing: {epochs:?}"));
        }
        Ok(problems)
    }
}
