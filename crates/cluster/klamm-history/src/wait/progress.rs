//! The progress of a group: the records that it has yet to fetch and to commit.
//!
//! It states facts, and excuses nothing. The waits and the verdicts decide what they require.

use klamm_common::TopicPartition;
use klamm_sorted::SortedMap;
use klamm_wire::StrBytes;

use super::acknowledged;
use super::blocker::Blocker;
use super::visible_log::{LeaderLog, RecordCounter, partitions_of};
use crate::Cluster;
use crate::Reader;
use klamm_broker::GroupLookup;

/// How far a group, or a consumer without one, has got.
pub struct GroupProgress {
    pub is_rebalancing: bool,
    pub partitions: Vec<PartitionProgress>,
}

/// How far a group has got in one partition.
pub struct PartitionProgress {
    pub partition: TopicPartition,
    /// The offset that the coordinator has accepted. That of a transaction counts once the
    /// transaction has committed.
    pub committed: Option<i64>,
    /// It is an error if the log or the committed offset cannot be read.
    pub records: Result<RecordsLeft, Blocker>,
}

/// The records that a group has left in a partition. The first two counts are of the records that a
/// `read_committed` consumer can read.
pub struct RecordsLeft {
    pub log: LeaderLog,
    /// The records that it has neither fetched nor committed. With an `ambiguity`, there may be
    /// more.
    pub unfetched: usize,
    pub uncommitted: usize,
    /// The acknowledged records above the high watermark, which no consumer can fetch yet.
    pub unreplicated: Option<Blocker>,
    pub ambiguity: Option<Ambiguity>,
}

/// A fetch that counts for a group, although it may be from another consumer.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Ambiguity {
    /// The `client.id` that the consumers share.
    pub client_id: StrBytes,
    /// The offset that the group must have reached for the count to be exact.
    pub offset: i64,
}

/// The offsets at which the counts end. An application that keeps writing to a topic that it reads
/// would never reach the current ends. The default has no limit.
#[derive(Debug, Default)]
pub struct LogEnds(SortedMap<TopicPartition, i64>);

impl LogEnds {
    /// Returns the current log end offsets of all partitions.
    pub fn of(cluster: &dyn Cluster) -> Self {
        let mut ends = SortedMap::new();
        for topic in cluster.last_known_metadata().into_iter().flat_map(|image| image.topics.iter()) {
            for partition in partitions_of(cluster, &topic.name).unwrap_or_default() {
                if let Ok(log) = LeaderLog::of(cluster, &partition) {
                    ends.insert(partition, log.status.log_end);
                }
            }
        }
        Self(ends)
    }

    fn end(&self, log: &LeaderLog) -> i64 {
        self.0.get(&log.partition).copied().unwrap_or(i64::MAX)
    }

    /// Returns the number of committed records from `offset` to the end.
    pub fn records_from(
        &self,
        cluster: &dyn Cluster,
        log: &LeaderLog,
        offset: i64,
    ) -> Result<usize, Blocker> {
        Ok(log.committed_from(cluster, offset)?.saturating_sub(log.committed_from(cluster, self.end(log))?))
    }
}

/// Returns the progress of a group of any protocol that commits offsets, or of a consumer without a
/// group, in some partitions.
pub fn group_progress(
    cluster: &dyn Cluster,
    reader: &Reader,
    partitions: impl IntoIterator<Item = TopicPartition>,
    ends: &LogEnds,
    counter: &mut RecordCounter,
) -> GroupProgress {
    let lookup = match reader {
        Reader::Group(id) => cluster.look_up_group(id),
        Reader::Client(_) => GroupLookup::NotFound,
    };
    let group = if let GroupLookup::Found(group) = &lookup { Some(group) } else { None };
    let mut progress = GroupProgress {
        is_rebalancing: group.is_some_and(|group| group.state.is_rebalancing()),
        partitions: Vec::new(),
    };
    for partition in partitions {
        let committed = group.and_then(|group| group.view.offsets.get(&partition).copied());
        let records = match (reader, &lookup) {
            (Reader::Group(id), GroupLookup::NoCoordinator) => Err(Blocker::NoCoordinator(id.clone())),
            _ => records_left(cluster, reader, (&partition, committed), ends, counter),
        };
        progress.partitions.push(PartitionProgress { partition, committed, records });
    }
    progress
}

fn records_left(
    cluster: &dyn Cluster,
    reader: &Reader,
    (partition, committed): (&TopicPartition, Option<i64>),
    ends: &LogEnds,
    counter: &mut RecordCounter,
) -> Result<RecordsLeft, Blocker> {
    let log = LeaderLog::of(cluster, partition)?;
    let after_end = log.committed_from(cluster, ends.end(&log))?;
    let uncommitted = counter.count(cluster, &log, committed.unwrap_or(i64::MIN))?.saturating_sub(after_end);
    let unreplicated = acknowledged::check_before(cluster, &log, ends.end(&log)).err();
    let mut left = RecordsLeft { log, unfetched: uncommitted, uncommitted, unreplicated, ambiguity: None };
    if uncommitted == 0 {
        return Ok(left);
    }

    // The connections that may be the group's, from the one that has got furthest.
    let readers = cluster.history().readers_of(cluster, partition);
    let reaches =
        SortedMap::from_iter(readers.possibly_of(reader).map(|reach| (reach.position, reach.identity)));
    for (offset, identity) in reaches.into_iter().rev() {
        let unfetched = ends.records_from(cluster, &left.log, offset)?;
        if unfetched >= uncommitted || unfetched > left.unfetched {
            break;
        }
        left.unfetched = unfetched;
        left.ambiguity = Some(Ambiguity { client_id: identity.client_id.clone(), offset });
    }
    left.ambiguity.take_if(|ambiguity| readers.has_reached(reader, ambiguity.offset));
    Ok(left)
}
