//! T5: there are no hanging transactions.

use super::t06_states::{ONGOING, PREPARE_ABORT, PREPARE_COMMIT, States, name};
use crate::invariant::model::Partition;
use crate::invariant::report::{Invariant, Report, When};

pub(crate) const T5: Invariant = Invariant {
    id: "T5",
    name: "NoHangingTransaction",
    statement: "if a transaction is open in a partition, its coordinator has it as Ongoing, PrepareCommit or \
         PrepareAbort, and includes that partition",
    when: When::Event,
};

/// Checks a producer's open transaction in a partition against its coordinator's state.
pub(crate) fn check(states: &States, partition: &Partition, producer_id: i64, report: &mut Report) {
    let Some(open) = partition.txns.open.get(&producer_id) else { return };
    let state = states.of_producer(producer_id).next();
    let known = states.of_producer(producer_id).any(|state| {
        state.producer_id == producer_id
            && matches!(state.status, ONGOING | PREPARE_COMMIT | PREPARE_ABORT)
            && state.partitions.contains(&partition.name)
    });
    if !known {
        let of = state.map_or_else(
            || "has no state for it".to_owned(),
            |state| {
                format!(
                    "has state {} for producer {}:{}",
                    name(state.status),
                    state.producer_id,
                    state.producer_epoch
                )
            },
        );
        let detail = format!(
            "the transaction of producer {producer_id}:{} has been open since offset {}, but its \
             coordinator {of}",
            open.epoch, open.first
        );
        report.violation(T5, &partition.name, detail);
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::invariant::fixture::{healthy, violations};
    use crate::invariant::model::OpenTxn;
    use crate::invariant::rules::t06_states::tests::states;
    use crate::invariant::rules::t06_states::{COMPLETE_ABORT, EMPTY};
    use klamm_common::TopicPartition;

    #[test]
    fn detects_hanging_transaction() {
        let mut partition = healthy();
        let open = OpenTxn { first: 5, epoch: 3, tag: None, records: 0, read: Vec::new() };
        partition.txns.open.insert(7, open);
        let check = |partition: &Partition, of: &[i8]| {
            violations(|report| super::check(&states(of), partition, 7, report))
        };
        assert!(check(&partition, &[EMPTY, ONGOING]).is_empty());
        assert!(check(&partition, &[EMPTY, ONGOING, PREPARE_COMMIT]).is_empty());
        assert_eq!(check(&partition, &[EMPTY]), ["T5"]);
        assert_eq!(check(&partition, &[EMPTY, ONGOING, PREPARE_ABORT, COMPLETE_ABORT]), ["T5"]);
        assert_eq!(check(&partition, &[]), ["T5"]);
        partition.name = TopicPartition::new("t", 1);
        assert_eq!(
            check(&partition, &[EMPTY, ONGOING]),
            ["T5"],
            "the partition is not part of the transaction"
        );
    }
}
