//! Formatting helpers shared by the event descriptions.

use std::fmt::{self, Display};
use std::time::Duration;

pub use klamm_types::ordinal;

use crate::ids::NodeId;
use crate::trace::cause::MetadataCause;

/// Formats a list as `1, 2 and 3`, or `none` if it is empty.
#[derive(Debug, Clone, Copy)]
pub struct List<'a, T>(pub &'a [T]);

impl<T: Display> Display for List<'_, T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Some((last, others)) = self.0.split_last() else { return f.write_str("none") };
        for (at, item) in others.iter().enumerate() {
            let comma = if at + 1 < others.len() { ", " } else { " and " };
            write!(f, "{item}{comma}")?;
        }
        last.fmt(f)
    }
}

/// Formats a duration, such as `9.25 s` or `2 ms`.
pub fn seconds(time: Duration) -> String {
    let millis = time.as_millis();
    if millis < 100 {
        return format!("{millis} ms");
    }
    let text = format!("{}.{:03}", millis / 1_000, millis % 1_000);
    format!("{} s", text.trim_end_matches('0').trim_end_matches('.'))
}

/// Formats replica ids, such as `replica 1` or `replicas 1 and 2`.
pub fn replicas(ids: &[NodeId]) -> String {
    format!("{} {}", if ids.len() == 1 { "replica" } else { "replicas" }, List(ids))
}

/// Formats a count with its noun, such as `1 record` or `2 records`.
pub fn count(number: usize, noun: &str) -> String {
    if number == 1 { format!("1 {noun}") } else { format!("{number} {noun}s") }
}

/// Formats the offset range `from..end`, such as `offset 10` or `offsets 10 to 11`.
pub fn offsets(from: i64, end: i64) -> String {
    if end - from == 1 { format!("offset {from}") } else { format!("offsets {from} to {}", end - 1) }
}

/// Refers to a node by role and id, such as `broker 1`.
pub(super) fn node_name(role: &str, node: Option<NodeId>) -> String {
    node.map_or_else(|| format!("a {role}"), |node| format!("{role} {node}"))
}

/// Returns the end of a sentence that explains the cause of a partition change by the controller.
pub(super) fn because(cause: MetadataCause) -> String {
    let why = match cause {
        MetadataCause::SessionTimedOut => {
            "a broker's heartbeat did not arrive within broker.session.timeout.ms"
        }
        MetadataCause::ControlledShutdown | MetadataCause::Shutdown => "a broker is shutting down gracefully",
        MetadataCause::NewIncarnation => "a broker restarted and registered again",
        MetadataCause::Unfenced => "a broker was unfenced",
        MetadataCause::FencingRequested => "a broker requested to be fenced",
        MetadataCause::LogDirectoryOffline => "a log directory failed",
        MetadataCause::BrokerUnregistered => "a broker was removed from the cluster",
        MetadataCause::ProposedByLeader => "the partition leader requested it",
        MetadataCause::ElectionRequested => "a client requested an election",
        MetadataCause::PreferredElection => "leadership returns to the preferred replica",
        MetadataCause::UncleanElection => {
            "unclean.leader.election.enable allows electing a replica that may be missing records"
        }
        MetadataCause::Reassignment => "a client requested a reassignment",
        MetadataCause::TopicCreated => "the topic was created",
        MetadataCause::PartitionsAdded => "the partition was created",
        MetadataCause::SessionExpiredByFault
        | MetadataCause::ClusterRestarted
        | MetadataCause::LogDirectoryAssigned
        | MetadataCause::LeaderMovedByFault
        | MetadataCause::IsrSetByFault
        | MetadataCause::LeaderRemoval
        | MetadataCause::Other => return format!(": {cause}"),
    };
    format!(", because {why}")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn lists_and_durations_are_formatted() {
        let lists = [&[][..], &[1], &[1, 2], &[1, 2, 3]].map(|ids| List(ids).to_string());
        assert_eq!(lists, ["none", "1", "1 and 2", "1, 2 and 3"]);
        let times = [0, 99, 100, 9_250, 30_000, 61_001].map(|at| seconds(Duration::from_millis(at)));
        assert_eq!(times, ["0 ms", "99 ms", "0.1 s", "9.25 s", "30 s", "61.001 s"]);
    }
}
