//! T6 and T7: the state transitions of transactions, as recorded in `__transaction_state`.

use std::time::Duration;

use klamm_common::TopicPartition;
use klamm_common::state::TransactionState;
use klamm_sorted::{SortedMap, SortedSet};
use klamm_wire::StrBytes;

use crate::invariant::exemption::Exemption;
use crate::invariant::model::{Entry, Partition};
use crate::invariant::report::{Invariant, Report, When};

pub(crate) const T6: Invariant = Invariant {
    id: "T6",
    name: "ValidTransitions",
    statement: "each committed state of a transactional id is a valid successor of the previous one \
         (TransactionState.VALID_PREVIOUS_STATES)",
    when: When::Event,
};

pub(crate) const T7: Invariant = Invariant {
    id: "T7",
    name: "DecisionIsFinal",
    statement: "a committed decision to commit or abort never changes; every marker follows a matching \
         decision in the coordinator's log; EndTxn succeeds only after the requested decision is \
         committed",
    when: When::Event,
};

pub(crate) const EMPTY: i8 = 0;
pub(crate) const ONGOING: i8 = 1;
pub(crate) const PREPARE_COMMIT: i8 = 2;
pub(crate) const PREPARE_ABORT: i8 = 3;
pub(crate) const COMPLETE_COMMIT: i8 = 4;
pub(crate) const COMPLETE_ABORT: i8 = 5;

/// The state of a transactional id in `__transaction_state`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct State {
    /// The id of Kafka's `TransactionState`.
    pub(crate) status: i8,
    pub(crate) producer_id: i64,
    pub(crate) producer_epoch: i16,
    /// `transaction.timeout.ms`, which is also how long the coordinator waits for a state to be
    /// committed.
    pub(crate) timeout: Duration,
    pub(crate) partitions: SortedSet<TopicPartition>,
}

/// A coordinator's decision to commit or abort a transaction.
#[derive(Debug, Clone, PartialEq, Eq)]
struct Decision {
    epoch: i16,
    commit: bool,
    partitions: SortedSet<TopicPartition>,
    /// Whether the decision's record is known to be committed.
    committed: bool,
}

/// A reference to one of a producer's decisions.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct DecisionId {
    producer_id: i64,
    index: usize,
}

/// The checker's model of all transactional ids.
#[derive(Debug, Clone, Default)]
pub(crate) struct States {
    /// Whether coordinators load their log again after a write has timed out.
    pub(crate) is_write_repaired: bool,
    ids: SortedMap<StrBytes, State>,
    /// For each consecutive state that was not committed in time, the state before it.
    ///
    /// A coordinator discards such a pending state (the callback of
    /// `TransactionStateManager.appendTransactionToLog` clears it). Only the next coordinator finds
    /// it in the log.
    before_late: SortedMap<StrBytes, Vec<Option<State>>>,
    /// The states of each id that were appended after its committed one, oldest first. A new
    /// coordinator may use any of them, because it loads up to its own log end offset
    /// (`TransactionStateManager.loadTransactionMetadata`).
    written: SortedMap<StrBytes, Vec<State>>,
    of_producer: SortedMap<i64, StrBytes>,
    /// The decisions for each producer's transactions.
    decisions: SortedMap<i64, Vec<Decision>>,
}

/// Returns `true` if state `next` may follow `before`.
///
/// `PrepareEpochFence` is only ever a pending state
/// (`TransactionMetadata.prepareFenceProducerEpoch`; the coordinator then writes `PrepareAbort`),
/// and `Dead` is written as a tombstone.
const fn may_follow(next: i8, before: i8) -> bool {
    let is_idle = matches!(before, EMPTY | COMPLETE_COMMIT | COMPLETE_ABORT);
    match next {
        EMPTY => is_idle,
        ONGOING => is_idle || before == ONGOING,
        PREPARE_COMMIT => before == ONGOING,
        PREPARE_ABORT => is_idle || before == ONGOING,
        COMPLETE_COMMIT => before == PREPARE_COMMIT,
        COMPLETE_ABORT => before == PREPARE_ABORT,
        _ => false,
    }
}

const fn is_flip(next: i8, before: i8) -> bool {
    matches!(
        (before, next),
        (PREPARE_COMMIT, PREPARE_ABORT | COMPLETE_ABORT) | (PREPARE_ABORT, PREPARE_COMMIT | COMPLETE_COMMIT)
    )
}

impl States {
    /// Returns a producer's transactional id.
    pub(crate) fn id_of(&self, producer_id: i64) -> Option<&StrBytes> {
        self.of_producer.get(&producer_id)
    }

    /// Iterates over all states that the coordinator may have for a producer's transactional id,
    /// starting with the committed one.
    pub(crate) fn of_producer(&self, producer_id: i64) -> impl Iterator<Item = &State> {
        let id = self.id_of(producer_id);
        let committed = id.and_then(|id| self.ids.get(id));
        let late = id.and_then(|id| self.before_late.get(id)).into_iter().flatten().flatten();
        let written = id.and_then(|id| self.written.get(id)).into_iter().flatten();
        committed.into_iter().chain(late).chain(written)
    }

    /// Records the states that a coordinator appended to its log.
    pub(crate) fn appended(&mut self, states: &[(StrBytes, Option<State>)]) {
        for (id, state) in states {
            let Some(state) = state else { continue };
            self.of_producer.insert(state.producer_id, id.clone());
            self.written.entry(id.clone()).or_default().push(state.clone());
            if matches!(state.status, PREPARE_COMMIT | PREPARE_ABORT) {
                self.decisions.entry(state.producer_id).or_default().push(Decision {
                    epoch: state.producer_epoch,
                    commit: state.status == PREPARE_COMMIT,
                    partitions: state.partitions.clone(),
                    committed: false,
                });
            }
        }
    }

    /// Returns the decision that a marker follows, if that decision is not committed.
    ///
    /// A new coordinator sends markers for any decision in its log, committed or not. Its successor
    /// may not have that decision and may decide differently.
    pub(crate) fn uncommitted_decision(
        &self,
        producer_id: i64,
        epoch: i16,
        commit: bool,
    ) -> Option<DecisionId> {
        let decisions = self.decisions.get(&producer_id)?;
        let index =
            decisions.iter().rposition(|decision| (decision.epoch, decision.commit) == (epoch, commit))?;
        Some(DecisionId { producer_id, index }).filter(|id| !self.is_committed(*id))
    }

    /// Returns `true` if a decision is known to be committed by now.
    pub(crate) fn is_committed(&self, id: DecisionId) -> bool {
        self.decisions.get(&id.producer_id).is_some_and(|decisions| decisions[id.index].committed)
    }

    /// Returns `true` if the committed decision of a transactional id can never be completed.
    ///
    /// This is the case if one of its partitions has the marker of an uncommitted abort with a
    /// later producer epoch. The partition rejects the older epoch
    /// (`ProducerAppendInfo.checkProducerEpoch`), and the coordinator does not retry
    /// (`TransactionMarkerRequestCompletionHandler`).
    pub(crate) fn is_fenced_by_lost_abort(&self, id: &StrBytes, partitions: &[Partition]) -> bool {
        let Some(state) = self.ids.get(id) else { return false };
        let rejects_marker = |partition: &Partition| {
            let marker = partition.txns.markers.get(&state.producer_id);
            marker.is_some_and(|marker| {
                marker.producer_epoch > state.producer_epoch
                    && self.uncommitted_decision(state.producer_id, marker.producer_epoch, false).is_some()
            })
        };
        matches!(state.status, PREPARE_COMMIT | PREPARE_ABORT)
            && partitions
                .iter()
                .any(|partition| state.partitions.contains(&partition.name) && rejects_marker(partition))
    }

    /// Checks a newly committed state of an id, and returns its producer id. `waited` is the time
    /// since the state was written.
    pub(crate) fn on_state_committed(
        &mut self,
        id: &StrBytes,
        state: Option<&State>,
        waited: Duration,
        report: &mut Report,
    ) -> Option<i64> {
        let known = self.ids.get(id);
        let before = known.map(|before| before.status);
        // A state that is not committed in time is written again, so the log may contain it twice.
        // The coordinator retries the completion of a transaction
        // (`TransactionMarkerChannelManager.tryAppendToLog`), and rewrites a decision when the
        // client retries.
        let is_retry = |state: &State| {
            known.is_some_and(|known| {
                state.status >= PREPARE_COMMIT
                    && known.status == state.status
                    && (known.producer_id, known.producer_epoch) == (state.producer_id, state.producer_epoch)
            })
        };
        let Some(state) = state else {
            if let Some(before) = before.filter(|before| !may_follow(EMPTY, *before)) {
                report.violation(
                    T6,
                    id,
                    format!("the transactional id was deleted in state {}", name(before)),
                );
            }
            return self.ids.remove(id).map(|state| state.producer_id);
        };
        let (next, pid) = (state.status, state.producer_id);
        if matches!(next, PREPARE_COMMIT | PREPARE_ABORT) {
            let decisions = self.decisions.entry(pid).or_default();
            let same = |decision: &&mut Decision| {
                decision.epoch == state.producer_epoch && decision.commit == (next == PREPARE_COMMIT)
            };
            decisions.iter_mut().filter(same).for_each(|decision| decision.committed = true);
        }
        let mut late = self.before_late.get(id).into_iter().flatten();
        let is_valid_after = |before: Option<i8>| before.is_none_or(|before| may_follow(next, before));
        if let Some(before) = before
            && !is_valid_after(Some(before))
            && !late.any(|state| is_valid_after(state.as_ref().map(|state| state.status)))
            && !is_retry(state)
        {
            let detail = format!(
                "{} follows {} for producer {pid}:{}",
                name(next),
                name(before),
                state.producer_epoch
            );
            report.violation(if is_flip(next, before) { T7 } else { T6 }, id, detail);
        }
        if waited >= state.timeout && !self.is_write_repaired {
            report.exempt(Exemption::TimedOutStateWrite, id);
            let known = self.ids.get(id).cloned();
            self.before_late.entry(id.clone()).or_default().push(known);
        } else {
            self.before_late.remove(id);
        }
        if let Some(written) = self.written.get_mut(id)
            && let Some(at) = written.iter().position(|appended| appended == state)
        {
            written.drain(..=at);
        }
        self.ids.insert(id.clone(), state.clone());
        Some(pid)
    }

    /// Returns `true` if an uncommitted state of an id completes a commit or an abort.
    pub(crate) fn has_appended_completion(&self, id: &StrBytes, commit: bool) -> bool {
        let completion = if commit { COMPLETE_COMMIT } else { COMPLETE_ABORT };
        self.written.get(id).into_iter().flatten().any(|state| state.status == completion)
    }

    /// Checks a successful EndTxn response.
    pub(crate) fn on_end_txn(&self, id: &StrBytes, commit: bool, report: &mut Report) {
        let decided = match commit {
            true => [PREPARE_COMMIT, COMPLETE_COMMIT],
            false => [PREPARE_ABORT, COMPLETE_ABORT],
        };
        let now = self.ids.get(id).map(|state| state.status);
        let late = self.before_late.get(id).into_iter().flatten().flatten().map(|state| state.status);
        if !now.into_iter().chain(late).any(|now| decided.contains(&now)) {
            let requested = if commit { "commit" } else { "abort" };
            let now = now.map_or("unknown", name);
            report.violation(
                T7,
                id,
                format!("EndTxn ({requested}) succeeded, but the committed state is {now}"),
            );
        }
    }
}

/// Checks a marker that was committed in a partition. Its decision need not be committed, because a
/// new coordinator acts on whatever is in its log
/// (`TransactionStateManager.loadTransactionsForTxnTopicPartition`).
pub(crate) fn marker(
    states: &States,
    partition: &TopicPartition,
    entry: &Entry,
    committed: bool,
    report: &mut Report,
) {
    let decisions = states.decisions.get(&entry.producer_id).map(Vec::as_slice).unwrap_or_default();
    let mut of_epoch = decisions
        .iter()
        .rev()
        .filter(|decision| decision.epoch == entry.producer_epoch && decision.commit == committed);
    let detail = || {
        let kind = if committed { "commit" } else { "abort" };
        format!(
            "the {kind} marker of producer {}:{} at offset {}",
            entry.producer_id, entry.producer_epoch, entry.base
        )
    };
    let Some(first) = of_epoch.next() else {
        return report.violation(
            T7,
            partition,
            format!("{} has no matching decision in the coordinator's log", detail()),
        );
    };
    if !first.partitions.contains(partition) && !of_epoch.any(|d| d.partitions.contains(partition)) {
        let detail = format!("{} is in a partition that is not part of the transaction", detail());
        report.violation(super::t04_atomic::T4, partition, detail);
    }
}

pub(crate) fn name(status: i8) -> &'static str {
    TransactionState::from_id(status).map_or("an unknown state", TransactionState::name)
}

#[cfg(test)]
pub(crate) mod tests {
    use super::*;
    use crate::invariant::fixture::{entry, healthy, violations};
    use crate::invariant::model::Marker;

    fn id() -> StrBytes {
        StrBytes::from_static_str("id")
    }

    /// Returns a state of producer 7 in epoch 3, with one partition.
    pub(crate) fn state(status: i8) -> State {
        let partitions = [TopicPartition::new("t", 0)].into();
        State { status, producer_id: 7, producer_epoch: 3, timeout: Duration::from_secs(9), partitions }
    }

    /// Returns the model after `id` has gone through these states.
    pub(crate) fn states(of: &[i8]) -> States {
        let mut states = States::default();
        for status in of {
            states.appended(&[(id(), Some(state(*status)))]);
            states.on_state_committed(&id(), Some(&state(*status)), Duration::ZERO, &mut Report::default());
        }
        states
    }

    #[test]
    fn decision_is_in_doubt_until_it_is_committed() {
        let abort = state(PREPARE_ABORT);
        let mut all = states(&[EMPTY, ONGOING, PREPARE_ABORT, COMPLETE_ABORT, ONGOING]);
        assert_eq!(all.uncommitted_decision(7, 3, false), None);
        all.appended(&[(id(), Some(abort.clone()))]);
        let decision = all.uncommitted_decision(7, 3, false).expect("the second abort is not committed");
        assert_eq!(
            (all.uncommitted_decision(7, 3, true), all.uncommitted_decision(7, 4, false)),
            (None, None)
        );
        assert!(!all.is_committed(decision));
        all.on_state_committed(&id(), Some(&abort), Duration::ZERO, &mut Report::default());
        assert!(all.is_committed(decision));
    }

    #[test]
    fn marker_of_lost_abort_fences_later_decision() {
        let is_fenced = |committed: &[i8], marker_epoch, is_in_transaction| {
            let mut all = states(committed);
            all.appended(&[(id(), Some(State { producer_epoch: 4, ..state(PREPARE_ABORT) }))]);
            let mut partition = healthy();
            partition.name = TopicPartition::new("t", if is_in_transaction { 0 } else { 1 });
            let marker = Marker { offset: 0, producer_epoch: marker_epoch, coordinator_epoch: 0 };
            partition.txns.markers.insert(7, marker);
            all.is_fenced_by_lost_abort(&id(), &[partition])
        };
        assert!(is_fenced(&[ONGOING, PREPARE_COMMIT], 4, true));
        assert!(!is_fenced(&[ONGOING], 4, true), "a timeout bumps the epoch");
        assert!(!is_fenced(&[ONGOING, PREPARE_COMMIT], 3, true), "the partition accepts the marker");
        assert!(!is_fenced(&[ONGOING, PREPARE_COMMIT], 5, true), "no decision explains the epoch");
        assert!(!is_fenced(&[ONGOING, PREPARE_COMMIT], 4, false));
    }

    #[test]
    fn detects_invalid_state_transition() {
        let then = |before: &[i8], next| {
            let mut states = states(before);
            violations(|report| {
                states.on_state_committed(&id(), Some(&state(next)), Duration::ZERO, report);
            })
        };
        for (before, next) in [
            (EMPTY, ONGOING),
            (ONGOING, PREPARE_COMMIT),
            (PREPARE_COMMIT, COMPLETE_COMMIT),
            (COMPLETE_COMMIT, PREPARE_ABORT),
            (PREPARE_ABORT, COMPLETE_ABORT),
        ] {
            assert!(then(&[before], next).is_empty(), "{} after {}", name(next), name(before));
        }
        assert!(
            then(&[EMPTY, ONGOING, PREPARE_ABORT], PREPARE_ABORT).is_empty(),
            "the state was written again"
        );
        assert_eq!(then(&[EMPTY], PREPARE_COMMIT), ["T6"]);
        assert_eq!(then(&[EMPTY, ONGOING], EMPTY), ["T6"]);
        assert_eq!(then(&[EMPTY, ONGOING, PREPARE_COMMIT], PREPARE_ABORT), ["T7"]);
        assert_eq!(then(&[EMPTY, ONGOING, PREPARE_ABORT], COMPLETE_COMMIT), ["T7"]);
        let mut open = states(&[EMPTY, ONGOING]);
        let ids = violations(|report| {
            open.on_state_committed(&id(), None, Duration::ZERO, report);
        });
        assert_eq!(ids, ["T6"], "the transaction is open");
    }

    #[test]
    fn state_not_committed_in_time_may_be_discarded() {
        let mut states = states(&[EMPTY]);
        let mut then = |status, waited| {
            let state = state(status);
            violations(|report| {
                states.on_state_committed(&id(), Some(&state), Duration::from_secs(waited), report);
            })
        };
        assert!(then(ONGOING, 9).is_empty());
        assert!(then(EMPTY, 0).is_empty(), "the coordinator still had state Empty");
        assert!(then(ONGOING, 8).is_empty());
        assert_eq!(then(EMPTY, 0), ["T6"]);
    }

    #[test]
    fn each_of_several_late_states_may_be_discarded() {
        let mut states = states(&[EMPTY, ONGOING, PREPARE_ABORT]);
        let mut then = |status, waited| {
            let state = state(status);
            violations(|report| {
                states.on_state_committed(&id(), Some(&state), Duration::from_secs(waited), report);
            })
        };
        assert!(then(COMPLETE_ABORT, 9).is_empty());
        assert!(then(ONGOING, 9).is_empty());
        assert!(then(EMPTY, 0).is_empty(), "the coordinator had no transaction in progress");
        assert_eq!(then(COMPLETE_COMMIT, 0), ["T6"]);
    }

    #[test]
    fn detects_end_txn_success_before_decision() {
        let ended = |of: &[i8], commit| violations(|report| states(of).on_end_txn(&id(), commit, report));
        assert!(ended(&[EMPTY, ONGOING, PREPARE_COMMIT], true).is_empty());
        assert!(ended(&[EMPTY, ONGOING, PREPARE_ABORT, COMPLETE_ABORT], false).is_empty());
        assert_eq!(ended(&[EMPTY, ONGOING], true), ["T7"]);
        assert_eq!(ended(&[EMPTY, ONGOING, PREPARE_ABORT], true), ["T7"]);
    }

    #[test]
    fn detects_marker_that_contradicts_decision() {
        let here = TopicPartition::new("t", 0);
        let batch = Entry { producer_id: 7, producer_epoch: 3, control: true, ..entry(10, 10, 0) };
        let decided = states(&[EMPTY, ONGOING, PREPARE_COMMIT]);
        let check = |states, partition, entry, commit| {
            violations(|report| marker(states, partition, entry, commit, report))
        };
        assert!(check(&decided, &here, &batch, true).is_empty());
        assert_eq!(check(&decided, &here, &batch, false), ["T7"]);
        let (open, there) = (states(&[EMPTY, ONGOING]), TopicPartition::new("t", 1));
        assert_eq!(check(&open, &here, &batch, true), ["T7"]);
        assert_eq!(check(&decided, &there, &batch, true), ["T4"]);
    }
}
