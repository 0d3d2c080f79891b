//! L6: after the faults have healed, no transaction stays open beyond its timeout.

use klamm_broker::TransactionView;
use klamm_common::state::TransactionState;
use klamm_wire::StrBytes;

use crate::invariant::report::{Invariant, Report, When};

pub(crate) const L6: Invariant = Invariant {
    id: "L6",
    name: "TransactionsDecided",
    statement: "the coordinator aborts a transaction that is open for longer than its timeout, and completes \
         every prepared commit or abort",
    when: When::Healed,
};

/// The time allowed beyond the transaction timeout. The coordinator checks for timeouts every ten
/// seconds, and markers take time to be written.
const SLACK_MS: i64 = 20_000;

/// Checks a transactional id's state at its coordinator, whose wall clock reads `wall_ms`.
pub(crate) fn check(name: &StrBytes, view: &TransactionView, wall_ms: i64, report: &mut Report) {
    let is_open = matches!(
        view.state,
        TransactionState::Ongoing
            | TransactionState::PrepareCommit
            | TransactionState::PrepareAbort
            | TransactionState::PrepareEpochFence
    );
    let due = view.start_ms.saturating_add(i64::from(view.timeout_ms)).saturating_add(SLACK_MS);
    if is_open && view.start_ms >= 0 && wall_ms > due {
        let detail = format!(
            "the transaction of producer {} (epoch {}) is still {} after {} ms; its timeout is {} ms",
            view.producer_id,
            view.producer_epoch,
            view.state,
            wall_ms.saturating_sub(view.start_ms),
            view.timeout_ms
        );
        report.violation(L6, name, detail);
    }
}

#[cfg(test)]
mod tests {
    use klamm_sorted::SortedSet;

    use super::*;
    use crate::invariant::fixture::violations;

    #[test]
    fn detects_transaction_open_beyond_its_timeout() {
        let mut view = TransactionView {
            state: TransactionState::Ongoing,
            pending: None,
            producer_id: 4,
            producer_epoch: 0,
            partitions: SortedSet::new(),
            coordinator_epoch: 0,
            start_ms: 1_000,
            timeout_ms: 60_000,
        };
        let name = StrBytes::from_static_str("x");
        let run_check = |view: &TransactionView, wall| violations(|report| check(&name, view, wall, report));
        assert!(run_check(&view, 81_000).is_empty());
        assert_eq!(run_check(&view, 81_001), ["L6"]);
        view.state = TransactionState::PrepareAbort;
        assert_eq!(run_check(&view, 81_001), ["L6"]);
        view.state = TransactionState::CompleteAbort;
        assert!(run_check(&view, 81_001).is_empty());
    }
}
