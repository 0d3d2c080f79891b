//! The condition that a topic has a number of committed records.

use super::NotYet;
use super::acknowledged::AcknowledgedRecords;
use super::blocker::Blocker;
use super::visible_log::{LeaderLog, RecordCounter, partitions_of};
use crate::Cluster;
use klamm_broker::LogRecord;

/// Returns the records of all partitions, once they include the `acknowledged` ones and there are
/// `expected` records or more.
pub fn check_records(
    cluster: &dyn Cluster,
    topic: &str,
    expected: usize,
    acknowledged: &mut AcknowledgedRecords,
    counter: &mut RecordCounter,
) -> Result<Vec<LogRecord>, NotYet> {
    let partitions = partitions_of(cluster, topic).ok_or_else(|| Blocker::NoTopic(topic.to_owned()))?;
    let (mut logs, mut blockers, mut total) = (Vec::new(), Vec::new(), 0);
    for partition in &partitions {
        let counted = LeaderLog::of(cluster, partition).and_then(|log| {
            acknowledged.check(cluster, &log)?;
            total += counter.count(cluster, &log, i64::MIN)?;
            Ok(log)
        });
        match counted {
            Ok(log) => logs.push(log),
            Err(blocker) => blockers.push(blocker),
        }
    }
    let is_partial = !blockers.is_empty();
    if !is_partial && total >= expected {
        let records = read(cluster, &logs, counter)?;
        total = records.len();
        if total >= expected {
            return Ok(records);
        }
    }
    if !logs.is_empty() {
        blockers.insert(0, Blocker::RecordCount { total, is_partial });
    }
    for log in logs.into_iter().filter(|log| log.status.last_stable_offset < log.status.log_end) {
        let offsets = log.status.last_stable_offset..log.status.log_end;
        blockers.push(Blocker::Uncommitted { partition: log.partition, offsets });
    }
    Err(NotYet::Blocked(blockers))
}

fn read(
    cluster: &dyn Cluster,
    logs: &[LeaderLog],
    counter: &mut RecordCounter,
) -> Result<Vec<LogRecord>, Blocker> {
    let mut all = Vec::new();
    for LeaderLog { partition, leader, .. } in logs {
        let records = cluster.broker(*leader).and_then(|leader| {
            leader.committed_records(&partition.topic, partition.partition, i64::MIN, usize::MAX)
        });
        let records = records.ok_or_else(|| Blocker::Unreadable(partition.clone()))?;
        counter.correct(partition, records.len());
        all.extend(records);
    }
    Ok(all)
}
