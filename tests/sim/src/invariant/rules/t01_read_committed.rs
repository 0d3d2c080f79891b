//! T1, T2 and T12: the records that a `read_committed` consumer receives.

use klamm_common::NodeId;
use klamm_sim_client::AbortedTxnFilter;
use klamm_wire::FetchPartition;
use klamm_wire::messages::fetch_response::AbortedTransaction;
use klamm_wire::record::batch::BatchIter;

use crate::invariant::exemption::Exemption;
use crate::invariant::model::Partition;
use crate::invariant::model::TxnState;
use crate::invariant::report::{Invariant, Report, When};

pub(crate) const T1: Invariant = Invariant {
    id: "T1",
    name: "NoAbortedRead",
    statement: "a read_committed consumer receives no record of an aborted transaction and every record of a \
         committed one",
    when: When::Event,
};

pub(crate) const T2: Invariant = Invariant {
    id: "T2",
    name: "OnlyStableRead",
    statement: "a read_committed fetch returns only records below the last stable offset, and none from an \
         open transaction",
    when: When::Event,
};

pub(crate) const T12: Invariant = Invariant {
    id: "T12",
    name: "AbortedTransactionsListed",
    statement: "a read_committed fetch response lists every aborted transaction that has records in it",
    when: When::Event,
};

/// Checks a broker's response to a `read_committed` fetch.
pub(crate) fn check_fetch(
    partition: &Partition,
    node: NodeId,
    response: &FetchPartition,
    report: &mut Report,
) {
    let listed = response.aborted_transactions.clone().unwrap_or_default();
    let mut filter = AbortedTxnFilter::new(listed.clone());
    let (mut from, mut to) = (None, 0);
    let mut data = Vec::new();
    for batch in BatchIter::new(response.records.concat().into()).flatten() {
        let header = &batch.header;
        from.get_or_insert(header.base_offset);
        to = header.next_offset();
        if header.next_offset() > response.last_stable_offset {
            let detail = format!(
                "broker {node} returned offset {} with last stable offset {}",
                header.last_offset(),
                response.last_stable_offset
            );
            report.violation(T2, &partition.name, detail);
        }
        let hidden = filter.should_skip(&batch).unwrap_or(false);
        if header.is_control() || !header.is_transactional() {
            continue;
        }
        data.push((header.producer_id, header.base_offset));
        let detail = |state: &str| {
            let (pid, epoch) = (header.producer_id, header.producer_epoch);
            format!(
                "broker {node} returned offset {} of producer {pid}:{epoch}, whose transaction is \
                 {state} (last stable offset {}, high watermark {})",
                header.base_offset, response.last_stable_offset, response.high_watermark
            )
        };
        match partition.txns.state_of(header.producer_id, header.base_offset) {
            // The marker may be in this log, above the high watermark.
            Some(TxnState::Open) => {
                let replica = partition.replicas.get(&node);
                if replica.is_some_and(|it| it.treats_as_stable(header.producer_id, header.base_offset)) {
                    report.exempt(Exemption::CompletedBeforeSnapshot, &partition.name);
                } else {
                    report.violation(T2, &partition.name, detail("open"));
                }
            }
            Some(TxnState::Aborted) if !hidden => report.violation(T1, &partition.name, detail("aborted")),
            Some(TxnState::Committed) if hidden => {
                report.violation(T1, &partition.name, detail("committed but listed as aborted"));
            }
            _ => {}
        }
    }
    let Some(from) = from else { return };
    for done in partition.txns.aborted(from, to) {
        // Compaction removes aborted records. Once the last one is gone, the transaction is dropped
        // from the index.
        let in_transaction =
            |(id, base): &&(i64, i64)| *id == done.producer_id && (done.first..done.marker).contains(base);
        let Some(first_returned) = data.iter().filter(in_transaction).map(|(_, base)| *base).min() else {
            continue;
        };
        // A recovered segment rebuilds its index from the records that compaction left
        // (`LogSegment.recover`). The transaction then starts at its first record that must still
        // be filtered out.
        let latest = if partition.is_compacted() { first_returned } else { done.first };
        let named = |listed: &AbortedTransaction| {
            listed.producer_id.0 == done.producer_id && (done.first..=latest).contains(&listed.first_offset)
        };
        if !listed.iter().any(named) {
            let detail = format!(
                "broker {node} returned offsets {from} to {to} without listing the transaction of \
                 producer {} that was aborted at offset {}",
                done.producer_id, done.marker
            );
            report.violation(T12, &partition.name, detail);
        } else if listed.iter().filter(|listed| named(listed)).all(|listed| listed.first_offset > done.first)
        {
            report.exempt(Exemption::CompactedAbortedTransaction, &partition.name);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::invariant::fixture::{LEADER, entry, healthy, replica_mut, violations};
    use crate::invariant::model::Entry;
    use crate::invariant::model::{CompletedTxn, OpenTxn};
    use klamm_wire::ErrorCode;
    use klamm_wire::messages::ProducerId;
    use klamm_wire::record::builder::BatchBuilder;
    use klamm_wire::record::control::EndTxnMarker;

    /// Returns a response with a record of producer 7 at offset 5 and its marker at offset 6.
    fn response(commit: bool, named: bool) -> FetchPartition {
        let mut builder = BatchBuilder::new().base_offset(5).producer(7, 0, 0).transactional();
        builder.push(0, None, Some(b"v"), &[]);
        let record = builder.build().expect("uncompressed").to_bytes();
        let marker = EndTxnMarker { committed: commit, coordinator_epoch: 0 }.batch(7, 0, 0);
        let marker = marker.stamped(6, 0).to_bytes();
        let aborted = AbortedTransaction::default().with_producer_id(ProducerId(7)).with_first_offset(5);
        FetchPartition {
            last_stable_offset: 7,
            high_watermark: 7,
            aborted_transactions: Some(if named { vec![aborted] } else { Vec::new() }),
            records: vec![record, marker],
            ..FetchPartition::error(0, ErrorCode::None)
        }
    }

    fn run_check(commit: Option<bool>, response: &FetchPartition) -> Vec<&'static str> {
        let mut partition = healthy();
        match commit {
            Some(commit) => {
                partition.txns.completed.push(CompletedTxn { producer_id: 7, first: 5, marker: 6, commit });
            }
            None => {
                let open = OpenTxn { first: 5, epoch: 0, tag: None, records: 1, read: Vec::new() };
                partition.txns.open.insert(7, open);
            }
        }
        violations(|report| check_fetch(&partition, LEADER, response, report))
    }

    #[test]
    fn detects_aborted_record_returned_to_consumer() {
        assert!(run_check(Some(true), &response(true, false)).is_empty());
        assert!(run_check(Some(false), &response(false, true)).is_empty());
        assert_eq!(run_check(Some(false), &response(false, false)), ["T1", "T12"]);
        assert_eq!(
            run_check(Some(true), &response(true, true)),
            ["T1"],
            "a committed record is listed as aborted"
        );
    }

    #[test]
    fn compacted_aborted_transaction_may_be_listed_from_first_remaining_record() {
        let mut partition = healthy();
        partition.txns.completed.push(CompletedTxn { producer_id: 7, first: 3, marker: 6, commit: false });
        let listed = response(false, true);
        assert_eq!(
            violations(|report| check_fetch(&partition, LEADER, &listed, report)),
            ["T12"],
            "the transaction starts at offset 3"
        );
        replica_mut(&mut partition, LEADER).view.compacted = true;
        assert!(violations(|report| check_fetch(&partition, LEADER, &listed, report)).is_empty());
    }

    #[test]
    fn detects_open_transaction_returned_to_consumer() {
        assert_eq!(run_check(None, &response(true, false)), ["T2"]);
        let past = FetchPartition { last_stable_offset: 5, ..response(true, false) };
        assert_eq!(run_check(Some(true), &past), ["T2"]);
    }

    #[test]
    fn transaction_completed_before_restart_counts_as_stable() {
        let mut partition = healthy();
        let open = OpenTxn { first: 5, epoch: 0, tag: None, records: 1, read: Vec::new() };
        partition.txns.open.insert(7, open);
        let marker = Entry { producer_id: 7, control: true, transactional: true, ..entry(10, 10, 0) };
        replica_mut(&mut partition, LEADER).log.push(marker);
        let mut run_check = |reloaded| {
            replica_mut(&mut partition, LEADER).reloaded = Some(reloaded);
            violations(|report| check_fetch(&partition, LEADER, &response(true, false), report))
        };
        assert!(run_check(11).is_empty());
        assert_eq!(run_check(10), ["T2"], "the marker was written after the restart");
    }
}
