//! T4 and T10: a transaction has the same outcome in every partition, and contains exactly the
//! records that its producer sent in it.

use klamm_common::TopicPartition;
use klamm_sim_client::{TransactionOutcome, TransactionalReport};
use klamm_sorted::{SortedMap, SortedSet};

use crate::invariant::exemption::Exemption;
use crate::invariant::model::Entry;
use crate::invariant::model::{OpenTxn, Tag};
use crate::invariant::report::{Invariant, Report, When};

pub(crate) const T4: Invariant = Invariant {
    id: "T4",
    name: "AtomicDecision",
    statement: "all partitions of a transaction have the same kind of marker, which matches the outcome \
         reported to its producer; no other partition has a marker for it",
    when: When::Event,
};

pub(crate) const T10: Invariant = Invariant {
    id: "T10",
    name: "NoTornTransaction",
    statement: "every record belongs to the transaction in which its producer sent it, and a committed transaction has all of its records",
    when: When::Event,
};

/// The transactions of simulated clients.
#[derive(Debug, Clone, Default)]
pub(crate) struct Tags {
    decisions: SortedMap<Tag, Decision>,
    /// Transactions whose records were deleted before they could be counted, or that are still open
    /// at the end.
    uncounted: SortedSet<Tag>,
    /// Transactions whose outcome is unknown, because their coordinator lost a state.
    torn: SortedSet<Tag>,
    /// Transactions that were both committed and aborted because a decision was never committed.
    ended_both_ways: SortedSet<Tag>,
    /// Transactions with a marker whose decision was never committed.
    pub(crate) in_doubt: SortedSet<Tag>,
}

#[derive(Debug, Clone, Copy)]
struct Decision {
    commit: bool,
    records: u64,
}

impl Tags {
    /// Marks a transaction's record count as unknown, because its records were deleted or it is
    /// still open.
    pub(crate) fn uncounted(&mut self, tag: Tag) {
        self.uncounted.insert(tag);
    }

    /// Marks a transaction's outcome as unknown, because its coordinator lost a state.
    pub(crate) fn torn(&mut self, tag: Tag) {
        self.torn.insert(tag);
    }

    /// Checks a batch that was committed as part of its producer's open transaction.
    pub(crate) fn written(
        &self,
        partition: &TopicPartition,
        open: &mut OpenTxn,
        entry: &Entry,
        tag: Tag,
        report: &mut Report,
    ) {
        let (client, number) = tag;
        let detail =
            |text: String| format!("offset {} of transaction {number} of client {client} {text}", entry.base);
        if open.tag.is_some_and(|of| of != tag) {
            let of = open.tag.unwrap_or_default();
            report.violation(
                T10,
                partition,
                detail(format!("is in transaction {} of client {}", of.1, of.0)),
            );
        } else if open.epoch != entry.producer_epoch {
            let text = format!(
                "has producer epoch {}, but its transaction has epoch {}",
                entry.producer_epoch, open.epoch
            );
            report.violation(T10, partition, detail(text));
        } else if open.tag.is_none() && open.first != entry.base {
            report.violation(
                T10,
                partition,
                detail("is in a transaction started by another writer".to_owned()),
            );
        }
        open.tag = Some(tag);
    }

    /// Checks the marker that ended an open transaction. `in_doubt` is set if its coordinators may
    /// have decided both to commit and to abort it.
    pub(crate) fn ended(
        &mut self,
        partition: &TopicPartition,
        open: &OpenTxn,
        commit: bool,
        in_doubt: bool,
        report: &mut Report,
    ) {
        let Some(tag) = open.tag else { return };
        let decision = self.decisions.entry(tag).or_insert(Decision { commit, records: 0 });
        decision.records += open.records;
        if decision.commit != commit && !self.torn.contains(&tag) {
            let text = |commit| if commit { "committed" } else { "aborted" };
            let detail = format!(
                "transaction {} of client {} is {} in this partition but {} in another",
                tag.1,
                tag.0,
                text(commit),
                text(decision.commit)
            );
            report.violation_unless(
                in_doubt.then_some(Exemption::UncommittedDecision),
                T4,
                partition,
                detail,
            );
            if in_doubt {
                self.ended_both_ways.insert(tag);
            }
        }
    }

    /// Compares the outcomes that a producer observed with the logs, once all transactions are
    /// complete.
    pub(crate) fn check_outcomes(&self, client: u32, observed: &TransactionalReport, report: &mut Report) {
        for (number, outcome) in &observed.outcomes {
            let tag = (client, *number);
            if self.torn.contains(&tag) || self.ended_both_ways.contains(&tag) {
                continue;
            }
            let actual = self.decisions.get(&tag);
            let subject = format!("client {client}");
            let cause = self.in_doubt.contains(&tag).then_some(Exemption::UncommittedDecision);
            let commit = actual.map(|decision| decision.commit);
            match (outcome, actual) {
                (TransactionOutcome::Aborted, Some(Decision { commit: true, .. })) => {
                    let detail = format!(
                        "transaction {number} is committed, but its producer never requested a commit"
                    );
                    report.violation(T4, &subject, detail);
                }
                (TransactionOutcome::Committed { .. }, None) if self.uncounted.contains(&tag) => {}
                (TransactionOutcome::Committed { .. }, None | Some(Decision { commit: false, .. })) => {
                    let actual = if commit.is_some() { "aborted" } else { "not in any log" };
                    let detail = format!(
                        "transaction {number} is {actual}, but its commit was acknowledged to the producer"
                    );
                    report.violation_unless(cause, T4, &subject, detail);
                }
                (
                    TransactionOutcome::Committed { records } | TransactionOutcome::Unknown { records },
                    Some(Decision { commit: true, records: committed_records }),
                ) if records < committed_records
                    || records > committed_records && !self.uncounted.contains(&tag) =>
                {
                    let detail = format!(
                        "transaction {number} has {committed_records} committed records, but its producer \
                             sent {records}"
                    );
                    report.violation_unless(cause, T10, &subject, detail);
                }
                _ => {}
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::invariant::fixture::{entry, violations};

    fn open() -> OpenTxn {
        OpenTxn { first: 5, epoch: 3, tag: Some((1, 4)), records: 2, read: Vec::new() }
    }

    fn here() -> TopicPartition {
        TopicPartition::new("t", 0)
    }

    #[test]
    fn detects_transaction_both_committed_and_aborted() {
        let mut tags = Tags::default();
        assert!(violations(|report| tags.ended(&here(), &open(), true, false, report)).is_empty());
        assert!(violations(|report| tags.ended(&here(), &open(), true, false, report)).is_empty());
        assert_eq!(violations(|report| tags.ended(&here(), &open(), false, false, report)), ["T4"]);
    }

    #[test]
    fn transaction_with_lost_outcome_may_end_both_ways() {
        let mut tags = Tags::default();
        assert!(violations(|report| tags.ended(&here(), &open(), false, false, report)).is_empty());
        assert!(violations(|report| tags.ended(&here(), &open(), true, true, report)).is_empty());
        let outcomes = [(4, TransactionOutcome::Committed { records: 4 })].into();
        let observed = TransactionalReport { outcomes, fenced: 0, expired: 0 };
        assert!(violations(|report| tags.check_outcomes(1, &observed, report)).is_empty());
        assert_eq!(violations(|report| tags.ended(&here(), &open(), true, false, report)), ["T4"]);
    }

    #[test]
    fn detects_records_in_another_transaction() {
        let batch = Entry { producer_id: 7, producer_epoch: 3, transactional: true, ..entry(7, 7, 0) };
        let write = |batch: &Entry, tag| {
            violations(|report| Tags::default().written(&here(), &mut open(), batch, tag, report))
        };
        assert!(write(&batch, (1, 4)).is_empty());
        assert_eq!(write(&batch, (1, 5)), ["T10"]);
        assert_eq!(write(&batch, (2, 4)), ["T10"]);
        assert_eq!(write(&Entry { producer_epoch: 4, ..batch }, (1, 4)), ["T10"]);
    }

    #[test]
    fn detects_outcome_that_differs_from_producer_result() {
        let mut tags = Tags::default();
        tags.ended(&here(), &open(), true, false, &mut Report::default());
        tags.ended(&here(), &OpenTxn { tag: Some((1, 5)), ..open() }, false, false, &mut Report::default());
        let observed = |number, outcome| {
            let report = TransactionalReport { outcomes: [(number, outcome)].into(), fenced: 0, expired: 0 };
            violations(|found| tags.check_outcomes(1, &report, found))
        };
        use TransactionOutcome as O;
        assert!(
            observed(4, O::Committed { records: 2 }).is_empty()
                && observed(4, O::Unknown { records: 2 }).is_empty()
        );
        assert!(observed(5, O::Aborted).is_empty() && observed(6, O::Aborted).is_empty());
        assert_eq!(observed(4, O::Aborted), ["T4"]);
        assert_eq!(observed(4, O::Committed { records: 3 }), ["T10"]);
        assert_eq!(observed(5, O::Committed { records: 2 }), ["T4"]);
        assert_eq!(observed(6, O::Committed { records: 2 }), ["T4"]);
    }

    #[test]
    fn detects_extra_records_even_if_some_were_deleted() {
        let mut tags = Tags::default();
        tags.ended(&here(), &open(), true, false, &mut Report::default());
        tags.uncounted((1, 4));
        let observed = |records| {
            let outcomes = [(4, TransactionOutcome::Committed { records })].into();
            violations(|found| {
                tags.check_outcomes(1, &TransactionalReport { outcomes, fenced: 0, expired: 0 }, found)
            })
        };
        assert!(observed(2).is_empty() && observed(3).is_empty());
        assert_eq!(observed(1), ["T10"]);
    }

    #[test]
    fn acknowledged_commit_that_an_uncommitted_decision_aborted_is_a_loss() {
        let (mut tags, mut report) = (Tags::default(), Report::default());
        tags.ended(&here(), &open(), false, true, &mut report);
        tags.in_doubt.insert((1, 4));
        let outcomes = [(4, TransactionOutcome::Committed { records: 5 })].into();
        tags.check_outcomes(1, &TransactionalReport { outcomes, fenced: 0, expired: 0 }, &mut report);
        assert_eq!((report.violations.len(), report.losses.len()), (0, 1));
        assert!(report.exemptions.contains(&Exemption::UncommittedDecision));
    }
}
