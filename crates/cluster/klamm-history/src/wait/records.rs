//! The condition that a topic has a number of committed records.

use super::NotYet;
use super::acknowledged::AcknowledgedRecords;
use super::blocker::Blocker;
use super::visible_log::{LeaderLog, partitions_of};
use crate::Cluster;

/// Calls `visit` for each partition of a topic whose `acknowledged` records are replicated.
pub fn visit_partitions(
    cluster: &dyn Cluster,
    topic: &str,
    acknowledged: &mut AcknowledgedRecords,
    visit: &mut dyn FnMut(&LeaderLog) -> Result<(), Blocker>,
) -> Result<Visit, Blocker> {
    let partitions = partitions_of(cluster, topic).ok_or_else(|| Blocker::NoTopic(topic.to_owned()))?;
    let mut result = Visit { has_readable: false, unreadable: Vec::new(), uncommitted: Vec::new() };
    for partition in partitions {
        let visited = LeaderLog::of(cluster, &partition).and_then(|log| {
            acknowledged.check(cluster, &log)?;
            visit(&log)?;
            Ok(log.status.last_stable_offset..log.status.log_end)
        });
        result.has_readable |= visited.is_ok();
        match visited {
            Ok(offsets) if offsets.is_empty() => {}
            Ok(offsets) => result.uncommitted.push(Blocker::Uncommitted { partition, offsets }),
            Err(blocker) => result.unreadable.push(blocker),
        }
    }
    Ok(result)
}

/// The state of a topic's partitions, as a wait for records has found it.
pub struct Visit {
    has_readable: bool,
    unreadable: Vec<Blocker>,
    uncommitted: Vec<Blocker>,
}

impl Visit {
    /// Returns `true` if every partition was visited.
    pub const fn is_complete(&self) -> bool {
        self.unreadable.is_empty()
    }

    /// Returns the reasons that a wait continues, which has found `total` records.
    pub fn into_blocked(self, total: usize) -> NotYet {
        let count = Blocker::RecordCount { total, is_partial: !self.is_complete() };
        let mut blockers = Vec::from_iter(self.has_readable.then_some(count));
        blockers.extend(self.unreadable);
        blockers.extend(self.uncommitted);
        NotYet::Blocked(blockers)
    }
}

/// Checks that a topic has `expected` committed records or more, which include the `acknowledged`
/// ones.
pub fn check_records(
    cluster: &dyn Cluster,
    topic: &str,
    expected: usize,
    acknowledged: &mut AcknowledgedRecords,
) -> Result<(), NotYet> {
    let mut total = 0;
    let visit = visit_partitions(cluster, topic, acknowledged, &mut |log| {
        total += log.committed_from(cluster, i64::MIN)?;
        Ok(())
    })?;
    if visit.is_complete() && total >= expected { Ok(()) } else { Err(visit.into_blocked(total)) }
}
