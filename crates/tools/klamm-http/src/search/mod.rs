//! Searches the records of a topic, one page at a time.
//!
//! Each partition is scanned in its own order, and the partitions are merged by timestamp. A scan
//! keeps only the positions of its matches. The records of the final page are then read again, so
//! that memory does not grow with the number of partitions. The cluster is locked only while it
//! hands out batches: decompression and filtering happen on the request's own thread.

mod cursor;
mod filter;
mod found;
mod reader;
mod scan;
mod text;

use std::collections::BinaryHeap;
use std::hash::{DefaultHasher, Hash as _, Hasher as _};

use klamm_sorted::SortedMap;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

pub(crate) use self::cursor::Cursor;
pub(crate) use self::filter::Filter;
use self::found::{FoundRecord, read_records};
pub(crate) use self::reader::TopicReader;
use self::scan::PartitionScan;
use crate::error::ApiError;
use crate::leader_log::LeaderLog;

/// A page ends once its records have this many bytes.
const MAX_PAGE_BYTES: usize = 2 << 20;

/// The order of the results.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
#[schemars(rename = "SearchOrder")]
pub(crate) enum Order {
    #[default]
    Newest,
    Oldest,
}

/// A search in one topic.
pub(crate) struct Search<'a> {
    pub(crate) filter: Filter<'a>,
    pub(crate) order: Order,
    pub(crate) limit: usize,
    /// The maximum size of each key, value and header value in the results.
    pub(crate) max_bytes: usize,
    /// The offsets to search in every partition.
    pub(crate) offsets: std::ops::Range<i64>,
    /// The position at which the previous page ended.
    pub(crate) cursor: Option<Cursor>,
    /// The end of the topic at an earlier search.
    pub(crate) since: Cursor,
    /// The id of the cluster's instance.
    pub(crate) instance: &'a str,
}

/// One page of matching records.
#[derive(Debug, Serialize, JsonSchema)]
pub(crate) struct SearchResult {
    records: Vec<FoundRecord>,
    /// The `cursor` for the next page, or null if there are no more matches.
    next: Option<String>,
    /// The end of the topic. Pass it as `since` to search only the records that were added later,
    /// or as the `cursor` of a newest-first search to exclude them.
    end: String,
    /// A value that changes when records may have been deleted or replaced, such as by a new topic
    /// or a new leader. The `end` of a search with another value is outdated.
    generation: String,
    /// The number of records that were examined.
    scanned: u64,
    /// The partitions that could not be read completely. Their records may be missing.
    unavailable: Vec<UnavailablePartition>,
}

/// A partition that could not be read.
#[derive(Debug, Serialize, JsonSchema)]
struct UnavailablePartition {
    partition: i32,
    message: String,
}

impl Search<'_> {
    /// Returns the next page of matches in the given partitions.
    pub(crate) fn run(
        &self,
        reader: &mut TopicReader<'_>,
        logs: Vec<(i32, Result<LeaderLog, ApiError>)>,
    ) -> SearchResult {
        let (mut scans, mut errors, mut end) = (Vec::new(), SortedMap::new(), self.since.clone());
        let mut generation = DefaultHasher::new();
        for (partition, log) in logs {
            match log {
                Ok(log) => {
                    (self.instance, partition, log.topic_id, log.leader_epoch, log.offsets.start)
                        .hash(&mut generation);
                    end.set(partition, log.offsets.end);
                    scans.push(PartitionScan::new(self, partition, log));
                }
                Err(error) => _ = errors.insert(partition, error),
            }
        }
        let (page, has_more) = self.merge(reader, &mut scans, &mut errors);

        let mut records = SortedMap::new();
        for (index, offsets) in group_by_scan(&page) {
            let PartitionScan { partition, log, .. } = &scans[index];
            match read_records(reader, *partition, log, &offsets, self) {
                Ok(found) => records.extend(found.into_iter().map(|record| ((index, record.offset), record))),
                Err(error) => _ = errors.insert(*partition, error),
            }
        }

        let mut next = self.cursor.clone().unwrap_or_default();
        scans.iter().for_each(|scan| next.set(scan.partition, scan.position(self.order)));
        // The next search must cover what this one could not read.
        errors.keys().for_each(|partition| end.set(*partition, self.since.get(*partition)));
        let unavailable = errors.into_iter();
        SearchResult {
            records: page.iter().filter_map(|position| records.remove(position)).collect(),
            next: has_more.then(|| next.to_string()),
            end: end.to_string(),
            generation: format!("{:016x}", generation.finish()),
            scanned: scans.iter().map(|scan| scan.scanned).sum(),
            unavailable: unavailable
                .map(|(partition, error)| UnavailablePartition { partition, message: error.message })
                .collect(),
        }
    }

    /// Returns the scan index and offset of each record of the page, and whether more follow.
    fn merge(
        &self,
        reader: &mut TopicReader<'_>,
        scans: &mut [PartitionScan],
        errors: &mut SortedMap<i32, ApiError>,
    ) -> (Vec<(usize, i64)>, bool) {
        let mut head = |index: usize, scan: &mut PartitionScan| {
            let found = scan.peek(self, reader).unwrap_or_else(|error| {
                errors.insert(scan.partition, error);
                None
            })?;
            // The heap yields the largest key first, and `!` reverses the order without overflow.
            Some(match self.order {
                Order::Newest => (found.timestamp, found.offset, index),
                Order::Oldest => (!found.timestamp, !found.offset, index),
            })
        };
        let mut heads: BinaryHeap<_> =
            scans.iter_mut().enumerate().filter_map(|(index, scan)| head(index, scan)).collect();
        let (mut page, mut bytes) = (Vec::new(), 0);
        while page.len() < self.limit
            && bytes < MAX_PAGE_BYTES
            && let Some((_, _, index)) = heads.pop()
            && let Some(found) = scans[index].pop()
        {
            page.push((index, found.offset));
            bytes += found.size;
            heads.extend(head(index, &mut scans[index]));
        }
        (page, !heads.is_empty())
    }
}

/// Returns the ascending offsets of a page for each scan.
fn group_by_scan(page: &[(usize, i64)]) -> SortedMap<usize, Vec<i64>> {
    let mut groups: SortedMap<usize, Vec<i64>> = SortedMap::new();
    page.iter().for_each(|(index, offset)| groups.entry(*index).or_default().push(*offset));
    groups.values_mut().for_each(|offsets| offsets.sort_unstable());
    groups
}
