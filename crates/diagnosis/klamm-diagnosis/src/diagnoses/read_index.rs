//! The reads of a test by their reader and partition. A group can have thousands of them.

use klamm_common::TopicPartition;
use klamm_history::Moment;
use klamm_sorted::SortedMap;
use klamm_wire::StrBytes;

use super::Reader;
use crate::consumers::Read;
use crate::logs::LogId;
use crate::observer::Model;

/// The reads of one partition by one reader.
#[derive(Debug, Default)]
pub(super) struct Progress {
    /// Their positions among all reads.
    pub(super) reads: Vec<usize>,
    /// The highest position and committed offset of any of them.
    pub(super) position: i64,
    pub(super) committed: i64,
}

pub(crate) struct ReadIndex<'a> {
    progress: SortedMap<(LogId, Reader<'a>), Progress>,
    /// The latest end of a group's members that were assigned a partition.
    ends: SortedMap<(&'a StrBytes, &'a TopicPartition), Moment>,
}

impl<'a> ReadIndex<'a> {
    pub(crate) fn new(model: &'a Model, reads: &[Read<'a>]) -> Self {
        let mut index = Self { progress: SortedMap::new(), ends: SortedMap::new() };
        for (position, read) in reads.iter().enumerate() {
            let progress = index.progress.entry((read.log, Reader::of(read))).or_default();
            progress.reads.push(position);
            progress.position = progress.position.max(read.position);
            progress.committed = progress.committed.max(read.committed_offset());
        }
        for (id, group) in model.history.groups() {
            for member in group.consumers(&model.history) {
                let end = member.end(&model.history);
                for partition in member.assignments.iter().flat_map(|(_, partitions)| partitions) {
                    let latest = index.ends.entry((id, partition)).or_insert(end);
                    *latest = end.max(*latest);
                }
            }
        }
        index
    }

    pub(super) fn of(&self, reader: Reader<'a>, log: LogId) -> &Progress {
        static NONE: Progress = Progress { reads: Vec::new(), position: 0, committed: 0 };
        self.progress.get(&(log, reader)).unwrap_or(&NONE)
    }

    pub(super) fn end_of_owners(&self, group: &'a StrBytes, partition: &'a TopicPartition) -> Option<Moment> {
        self.ends.get(&(group, partition)).copied()
    }
}
