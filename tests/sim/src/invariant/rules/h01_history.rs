//! H1: what the clients sent and received is consistent.
//!
//! This check uses no model of the brokers, so it has no exemptions for their internal states.

use klamm_common::{Timestamp, TopicPartition};
use klamm_consistency::{End, Event, History, Outcome, Record};
use klamm_sim_client::{Observation, RecordId, TransactionOutcome};
use klamm_sorted::DynSort as _;

use crate::invariant::report::{Invariant, Report, When};

pub(crate) const H1: Invariant = Invariant {
    id: "H1",
    name: "ConsistentHistory",
    statement: "in a strict run, the history of the clients has no lost write, aborted or precommitted read, \
         torn transaction, inconsistent offset, skipped or repeated poll, and no duplicate or reordering \
         that idempotence rules out",
    when: When::Healed,
};

/// Checks the observations of all clients, given with their ids.
pub(crate) fn check<'a>(
    clients: impl Iterator<Item = (u32, &'a [(Timestamp, Observation)])>,
    compacted: impl Iterator<Item = &'a TopicPartition>,
    report: &mut Report,
) {
    let mut observations: Vec<_> =
        clients.flat_map(|(client, all)| all.iter().map(move |(at, what)| (*at, client, what))).collect();
    // Within one instant, a poll can follow from any other observation.
    observations.dyn_sort_by_key(|(at, _, what)| (*at, matches!(what, Observation::Polled { .. })));
    let mut events: Vec<_> = compacted.map(|name| Event::Compacted { partition: name.to_string() }).collect();
    for (_, client, observation) in observations {
        add_events(&mut events, client, observation);
    }
    let anomalies = klamm_consistency::check(&History { events });
    if let Some(anomaly) = anomalies.iter().find(|anomaly| anomaly.allowed.is_none()) {
        report.violation(H1, &"the clients", anomaly.to_string());
    }
}

fn add_events(events: &mut Vec<Event>, id: u32, observation: &Observation) {
    let client = format!("client {id}");
    let name = |transaction: u64| format!("transaction {transaction} of client {id}");
    match *observation {
        Observation::Producer { acks_all, idempotent } => {
            events.push(Event::Producer { client, acks_all, idempotent });
        }
        Observation::Consumer { read_committed } => events.push(Event::Consumer { client, read_committed }),
        Observation::Send { ref partition, ref records } => {
            events.extend(records.iter().map(|record| Event::Send {
                client: client.clone(),
                value: value(*record),
                to: partition.to_string(),
                transaction: record.transaction.map(name),
            }));
        }
        Observation::Acknowledged { base_offset, ref records } => {
            events.extend(records.iter().zip(base_offset..).map(|(record, offset)| Event::Sent {
                value: value(*record),
                outcome: Outcome::Acked { offset: (base_offset >= 0).then_some(offset) },
            }));
        }
        Observation::EpochBumped => events.push(Event::Bumped { client }),
        Observation::CommitRequested { transaction } => {
            events.push(Event::EndRequested { transaction: name(transaction), commit: true });
        }
        Observation::Ended { transaction, outcome } => {
            let end = match outcome {
                TransactionOutcome::Aborted => End::Aborted,
                TransactionOutcome::Committed { .. } => End::Committed,
                TransactionOutcome::Unknown { .. } => End::Unknown,
            };
            events.push(Event::Ended { transaction: name(transaction), end });
        }
        Observation::Polled { ref partition, ref records } => {
            let records =
                records.iter().map(|(offset, record)| Record { offset: *offset, value: value(*record) });
            events
                .push(Event::Polled { client, records: [(partition.to_string(), records.collect())].into() });
        }
    }
}

/// Returns a record's value in the history. Its decimal digits are the client, six for the
/// transaction, and nine for the number.
fn value(record: RecordId) -> u64 {
    (u64::from(record.producer) * 1_000_000 + record.transaction.unwrap_or(0)) * 1_000_000_000 + record.number
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::invariant::fixture::violations;

    /// Checks a history in which a committed transaction has offsets 0 and 1, and a consumer reads
    /// the given ones.
    fn check_read(offsets: &[i64], is_compacted: bool) -> Vec<&'static str> {
        let partition = TopicPartition::new("t", 0);
        let record = |number| RecordId { producer: 1, transaction: Some(7), number };
        let records = vec![record(0), record(1)];
        let producer = [
            Observation::Send { partition: partition.clone(), records: records.clone() },
            Observation::Acknowledged { base_offset: 0, records },
            Observation::CommitRequested { transaction: 7 },
            Observation::Ended { transaction: 7, outcome: TransactionOutcome::Committed { records: 2 } },
        ];
        let records = offsets.iter().map(|offset| (*offset, record(*offset as u64))).collect();
        let consumer = [
            Observation::Consumer { read_committed: true },
            Observation::Polled { partition: partition.clone(), records },
        ];
        let producer = producer.map(|observation| (Timestamp::ZERO, observation));
        let consumer = consumer.map(|observation| (Timestamp::ZERO, observation));
        let clients = [(0, &consumer[..]), (1, &producer[..])];
        violations(|report| {
            check(clients.into_iter(), is_compacted.then_some(&partition).into_iter(), report)
        })
    }

    #[test]
    fn missing_record_of_committed_transaction_is_a_violation_unless_compacted() {
        assert!(check_read(&[0, 1], false).is_empty());
        assert_eq!(check_read(&[1], false), ["H1"]);
        assert!(check_read(&[1], true).is_empty());
        assert_eq!(check_read(&[1, 0], true), ["H1"], "the order is still checked");
    }
}
