//! Reads a log's batch headers, for code that compares logs.

use klamm_wire::record::batch::BatchHeader;

use crate::disk::Disk;
use crate::error::LogError;
use crate::log::Log;

impl Log {
    /// Returns the header of every batch whose last offset is `>= from`, in offset order. Records
    /// are not read.
    ///
    /// # Errors
    ///
    /// Returns an error if the disk cannot be read.
    pub fn headers(&self, disk: &dyn Disk, from: i64) -> Result<Vec<BatchHeader>, LogError> {
        let mut headers = Vec::new();
        let first = self.floor_segment(from).unwrap_or(0);
        for segment in &self.segments[first..] {
            let start = segment.position_of(disk, from)?;
            segment.scan(disk, start, |_, header| {
                headers.push(*header);
                true
            })?;
        }
        Ok(headers)
    }
}
