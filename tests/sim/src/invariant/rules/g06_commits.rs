//! G6: acknowledged offset commits are durable.

use klamm_common::TopicPartition;
use klamm_sorted::SortedMap;
use klamm_wire::StrBytes;

use crate::invariant::report::{Invariant, Report, When};

pub(crate) const G6: Invariant = Invariant {
    id: "G6",
    name: "CommitSurvives",
    statement: "an acknowledged offset commit survives coordinator failovers until another commit replaces it",
    when: When::Event,
};

/// A commit's position in the total order: its coordinator's leader epoch and a sequence number.
type Order = (i32, u64);

/// The requested and the acknowledged offset commits.
#[derive(Debug, Clone, Default)]
pub(crate) struct Commits {
    groups: SortedMap<StrBytes, SortedMap<TopicPartition, PartitionCommits>>,
    sequence: u64,
}

#[derive(Debug, Clone, Default)]
struct PartitionCommits {
    /// Whether transactions commit offsets for this partition. Those take effect some time after
    /// the request.
    transactional: bool,
    /// The last acknowledged commit.
    acked: Option<(Order, i64)>,
    /// Later commits with an unknown outcome. Any of them may have replaced it.
    open: Vec<(Order, i64)>,
}

impl Commits {
    /// Resets the model after an expected loss of offsets.
    pub(crate) fn reset(&mut self) {
        self.groups.clear();
    }

    /// Records a commit that reached a coordinator, and returns its sequence number.
    pub(crate) fn on_request(
        &mut self,
        coordinator: i32,
        group: &StrBytes,
        offsets: &[(TopicPartition, i64)],
    ) -> u64 {
        self.sequence += 1;
        let known = self.groups.entry(group.clone()).or_default();
        for (name, offset) in offsets {
            known.entry(name.clone()).or_default().open.push(((coordinator, self.sequence), *offset));
        }
        self.sequence
    }

    /// Records that offsets are committed as part of a transaction.
    pub(crate) fn transactional(
        &mut self,
        group: &StrBytes,
        names: impl IntoIterator<Item = TopicPartition>,
    ) {
        let known = self.groups.entry(group.clone()).or_default();
        for name in names {
            known.entry(name).or_default().transactional = true;
        }
    }

    /// Records the offsets that a commit's response acknowledged. A rejected offset may still be in
    /// the log.
    pub(crate) fn on_response(
        &mut self,
        order: Order,
        group: &StrBytes,
        offsets: impl IntoIterator<Item = (TopicPartition, i64)>,
    ) {
        let Some(known) = self.groups.get_mut(group) else { return };
        for (name, offset) in offsets {
            let Some(known) = known.get_mut(&name) else { continue };
            if known.acked.is_none_or(|(before, _)| before < order) {
                known.acked = Some((order, offset));
                known.open.retain(|(other, _)| *other > order);
            }
        }
    }

    /// Compares a coordinator's offsets with those acknowledged in its own or an earlier epoch.
    pub(crate) fn check(
        &self,
        group: &StrBytes,
        coordinator: i32,
        has: &SortedMap<TopicPartition, i64>,
        report: &mut Report,
    ) {
        for (name, known) in self.groups.get(group).into_iter().flatten() {
            let Some((order, acked)) = known.acked.filter(|((by, _), _)| *by <= coordinator) else {
                continue;
            };
            let now = has.get(name);
            let is_known = known.transactional
                || now.is_some_and(|now| *now == acked || known.open.iter().any(|(_, offset)| offset == now));
            if !is_known {
                let detail = format!(
                    "the coordinator of leader epoch {coordinator} has offset {now:?} for {name}, but \
                     offset {acked} was acknowledged in leader epoch {}",
                    order.0
                );
                report.violation(G6, group, detail);
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::invariant::fixture::violations;

    #[test]
    fn detects_lost_commit() {
        let (group, name) = (StrBytes::from_static_str("g"), TopicPartition::new("t", 0));
        let mut commits = Commits::default();
        let mut commit = |coordinator, offset, acked| {
            let sequence = commits.on_request(coordinator, &group, &[(name.clone(), offset)]);
            if acked {
                commits.on_response((coordinator, sequence), &group, [(name.clone(), offset)]);
            }
            commits.clone()
        };
        let run_check = |commits: &Commits, coordinator, has: Option<i64>| {
            let has = has.map(|offset| (name.clone(), offset)).into_iter().collect();
            violations(|report| commits.check(&group, coordinator, &has, report))
        };
        let open = commit(0, 5, false);
        assert!(run_check(&open, 0, None).is_empty() && run_check(&open, 1, Some(5)).is_empty());
        let acked = commit(0, 7, true);
        assert!(run_check(&acked, 1, Some(7)).is_empty());
        assert_eq!((run_check(&acked, 1, None), run_check(&acked, 1, Some(5))), (vec!["G6"], vec!["G6"]));
        let later = commit(1, 9, false);
        assert!(run_check(&later, 1, Some(7)).is_empty() && run_check(&later, 2, Some(9)).is_empty());
        let last = commit(1, 11, true);
        assert_eq!(run_check(&last, 2, Some(9)), ["G6"]);
        assert!(run_check(&last, 0, None).is_empty(), "a stale coordinator");
        let mut transactional = last.clone();
        transactional.transactional(&group, [name.clone()]);
        assert!(
            run_check(&transactional, 2, Some(9)).is_empty(),
            "a transactional commit can take effect at any time"
        );
        let mut forgotten = last;
        forgotten.reset();
        assert!(run_check(&forgotten, 2, None).is_empty());
    }
}
