//! Finds the matching records of one partition, in either direction.

use std::ops::{ControlFlow, Range};

use super::found::truncated_bytes;
use super::reader::{TopicReader, decompress, offset_and_timestamp};
use super::{Order, Search};
use crate::error::ApiError;
use crate::leader_log::LeaderLog;

/// The number of offsets in the first window, and in the largest. A log can only be read forwards,
/// so a scan moves through it in windows. They grow because a page usually needs few records from
/// each partition, whereas a rare key needs all of them.
const FIRST_WINDOW: i64 = 16;
const MAX_WINDOW: i64 = 1 << 16;

/// The position of a matching record.
#[derive(Debug, Clone, Copy)]
pub(super) struct Match {
    pub(super) timestamp: i64,
    pub(super) offset: i64,
    /// The size of the record after truncation.
    pub(super) size: usize,
}

/// The progress of a search in one partition.
pub(super) struct PartitionScan {
    pub(super) partition: i32,
    pub(super) log: LeaderLog,
    /// The number of records examined.
    pub(super) scanned: u64,
    /// The offsets that have not been examined.
    remaining: Range<i64>,
    /// The matches that have not been taken, with the next one last.
    matches: Vec<Match>,
    window_size: i64,
}

impl PartitionScan {
    pub(super) fn new(search: &Search<'_>, partition: i32, log: LeaderLog) -> Self {
        let mut start = log.offsets.start.max(search.offsets.start).max(search.since.get(partition));
        let mut end = log.offsets.end.min(search.offsets.end);
        match (search.cursor.as_ref().map(|cursor| cursor.get(partition)), search.order) {
            (Some(position), Order::Newest) => end = end.min(position),
            (Some(position), Order::Oldest) => start = start.max(position),
            (None, _) => {}
        }
        Self {
            partition,
            log,
            scanned: 0,
            remaining: start..end,
            matches: Vec::new(),
            window_size: FIRST_WINDOW,
        }
    }

    /// Returns the next match without taking it, and scans as far as that requires.
    pub(super) fn peek(
        &mut self,
        search: &Search<'_>,
        reader: &mut TopicReader<'_>,
    ) -> Result<Option<Match>, ApiError> {
        while self.matches.is_empty() && !self.remaining.is_empty() {
            self.scan_window(search, reader)?;
        }
        Ok(self.matches.last().copied())
    }

    /// Takes the match that [`PartitionScan::peek`] returned.
    pub(super) fn pop(&mut self) -> Option<Match> {
        self.matches.pop()
    }

    /// Returns the offset at which the next page continues.
    pub(super) fn position(&self, order: Order) -> i64 {
        match order {
            Order::Newest => self.matches.last().map_or(self.remaining.end, |next| next.offset + 1),
            Order::Oldest => self.matches.last().map_or(self.remaining.start, |next| next.offset),
        }
    }

    fn scan_window(&mut self, search: &Search<'_>, reader: &mut TopicReader<'_>) -> Result<(), ApiError> {
        let Range { start, end } = self.remaining;
        let mut window = match search.order {
            Order::Newest => start.max(end - self.window_size)..end,
            Order::Oldest => start..end.min(start + self.window_size),
        };
        self.window_size = (self.window_size * 4).min(MAX_WINDOW);
        let mut matches = Vec::new();
        reader.visit((self.log.leader, self.partition), window.clone(), |batch| {
            let header = &batch.header;
            let offsets = header.base_offset.max(start)..header.next_offset().min(end);
            // Extend the window to whole batches, so that none is decompressed twice.
            window = window.start.min(offsets.start)..window.end.max(offsets.end);
            if !header.is_control() {
                self.scanned += (offsets.end - offsets.start).min(header.records_count.into()).max(0) as u64;
            }
            if !search.filter.may_match_header(header) {
                return Ok(ControlFlow::Continue(()));
            }
            let records = decompress(batch)?;
            if search.filter.may_match_records(&records) {
                for record in &records {
                    let record = record?;
                    let (offset, timestamp) = offset_and_timestamp(header, &record);
                    if offsets.contains(&offset) && search.filter.matches(&record, timestamp) {
                        let size = record.size as usize - truncated_bytes(&record, search.max_bytes);
                        matches.push(Match { timestamp, offset, size });
                    }
                }
            }
            Ok(ControlFlow::Continue(()))
        })?;

        if search.order == Order::Oldest {
            matches.reverse();
        }
        // Keep one page of matches. The first one that is dropped remains to be examined.
        let (dropped, kept) = matches.split_at(matches.len().saturating_sub(search.limit));
        let dropped = dropped.last().map(|dropped| dropped.offset);
        match search.order {
            Order::Newest => self.remaining.end = dropped.map_or(window.start, |offset| offset + 1),
            Order::Oldest => self.remaining.start = dropped.unwrap_or(window.end),
        }
        self.matches = kept.to_vec();
        Ok(())
    }
}
