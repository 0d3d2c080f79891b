//! Checks whether a lag consists of records that a consumer receives.
//!
//! A consumer commits the offset after its last record. The transaction markers and the aborted
//! records that follow it count as lag, and only a Fetch response shows what they are.

use klamm_net::client::blocking::{Connection, check_error};
use klamm_sim_client::rules::AbortedTxnFilter;
use klamm_wire::BatchIter;
use klamm_wire::messages::fetch_request::{FetchPartition, FetchTopic};
use klamm_wire::messages::fetch_response::PartitionData;
use klamm_wire::messages::{BrokerId, FetchRequest};

use super::offsets::READ_COMMITTED;
use super::{Collector, topic_name};
use crate::doctor::observed::{Backlog, GroupPosition, MARKER_LAG, PartitionId, PositionStatus};

/// Maximum number of Fetch requests for one position.
const MAX_FETCHES: usize = 50;
/// Maximum number of Fetch requests in total, which limits the load on the cluster.
const MAX_TOTAL_FETCHES: usize = 1_000;
/// The size of a response. A broker returns the first batch even if it is larger (KIP-74).
const FETCH_BYTES: i32 = 64 << 10;
/// The highest Fetch version that identifies topics by name.
const FETCH_VERSION: i16 = 12;

impl Collector {
    /// Sets the backlog of each position in the latest sample that has lag and has not moved.
    pub(super) fn inspect_backlogs(&mut self) {
        let Some(mut latest) = self.observed.groups.pop() else { return };
        let mut budget = MAX_TOTAL_FETCHES;
        for group in latest.groups.iter_mut().filter(|group| group.commits_offsets()) {
            for (partition, position) in &mut group.positions {
                let first = self.observed.groups.first().and_then(|sample| sample.group(&group.name));
                let first = first.and_then(|group| group.positions.get(partition));
                if matches!(position.status, PositionStatus::InRange | PositionStatus::NoCommit)
                    && !position.is_unsubscribed
                    && position
                        .log
                        .is_some_and(|log| log.end - position.committed.unwrap_or(log.start) > MARKER_LAG)
                    && first.is_none_or(|first| first.committed == position.committed)
                {
                    position.backlog = self.backlog(partition, position, &mut budget).unwrap_or_default();
                }
            }
        }
        self.observed.groups.push(latest);
    }

    /// Reads from the committed offset to the first visible record. Returns `None` if a request
    /// fails, or if that needs too many requests.
    fn backlog(
        &mut self,
        partition: &PartitionId,
        position: &GroupPosition,
        budget: &mut usize,
    ) -> Option<Backlog> {
        let leader = self.connected_leader(partition).ok()?;
        let connection = &mut self.nodes.iter_mut().find(|node| node.id == leader)?.connection;
        let log = position.log?;
        let mut offset = position.committed.unwrap_or(log.start);
        for _ in 0..MAX_FETCHES {
            if offset >= log.last_stable {
                return Some(Backlog::Invisible);
            }
            *budget = budget.checked_sub(1)?;
            let fetched = fetch(connection, partition, offset)?;
            let mut filter = AbortedTxnFilter::new(fetched.aborted_transactions.unwrap_or_default());
            for batch in BatchIter::new(fetched.records.unwrap_or_default()) {
                let batch = batch.ok()?;
                if !filter.should_skip(&batch).ok()? && batch.header.records_count > 0 {
                    return Some(Backlog::Visible);
                }
                offset = batch.header.next_offset();
            }
        }
        None
    }
}

fn fetch(connection: &mut Connection, partition: &PartitionId, offset: i64) -> Option<PartitionData> {
    let requested = FetchPartition::default()
        .with_partition(partition.index)
        .with_fetch_offset(offset)
        .with_partition_max_bytes(FETCH_BYTES);
    let topic =
        FetchTopic::default().with_topic(topic_name(&partition.topic)).with_partitions(vec![requested]);
    let request = FetchRequest::default()
        .with_replica_id(BrokerId(-1))
        .with_max_bytes(FETCH_BYTES)
        .with_isolation_level(READ_COMMITTED)
        .with_topics(vec![topic]);
    let fetched = connection.query(FETCH_VERSION, &request).ok()?.responses.pop()?.partitions.pop()?;
    check_error(fetched.error_code, None).ok()?;
    Some(fetched)
}
