//! Checks that each anomaly is detected in a small handwritten history, and none in a clean one.

mod model;
mod random;

use std::collections::BTreeMap;

use super::{Anomaly, End, Event, History, Kind, Outcome, Record, check};

const LOG: &str = "orders-0";
const OTHER: &str = "orders-1";

fn producer(client: &str) -> Event {
    Event::Producer { client: client.into(), acks_all: true, idempotent: true }
}

fn consumer(client: &str) -> Event {
    Event::Consumer { client: client.into(), read_committed: true }
}

fn send(client: &str, value: u64, to: &str, transaction: Option<&str>) -> Event {
    Event::Send { client: client.into(), value, to: to.into(), transaction: transaction.map(Into::into) }
}

fn sent(value: u64, outcome: Outcome) -> Event {
    Event::Sent { value, outcome }
}

fn acked(value: u64, offset: i64) -> Event {
    sent(value, Outcome::Acked { offset: Some(offset) })
}

fn end_requested(transaction: &str, commit: bool) -> Event {
    Event::EndRequested { transaction: transaction.into(), commit }
}

fn ended(transaction: &str, end: End) -> Event {
    Event::Ended { transaction: transaction.into(), end }
}

fn moved(client: &str) -> Event {
    Event::PositionReset { client: client.into(), partitions: vec![LOG.into()] }
}

fn polled(client: &str, log: &str, records: &[(i64, u64)]) -> Event {
    let records = records.iter().map(|(offset, value)| Record { offset: *offset, value: *value });
    Event::Polled { client: client.into(), records: BTreeMap::from([(log.to_owned(), records.collect())]) }
}

fn read_all(client: &str, ends: &[(&str, i64)]) -> Event {
    let ends = ends.iter().map(|(log, end)| ((*log).to_owned(), *end)).collect();
    Event::ReadAll { client: client.into(), ends }
}

/// A producer `p` has sent 1, 2 and 3 to one log.
fn three() -> Vec<Event> {
    let mut events = vec![producer("p"), consumer("c")];
    for (value, offset) in [(1, 0), (2, 1), (3, 2)] {
        events.extend([send("p", value, LOG, None), acked(value, offset)]);
    }
    events
}

/// Producer `p` sends 1 and 2 to two logs in a transaction with the given result. The markers are
/// at offset 1.
fn transaction(commit: bool, end: End) -> Vec<Event> {
    let sends = [send("p", 1, LOG, Some("t")), acked(1, 0), send("p", 2, OTHER, Some("t")), acked(2, 0)];
    let mut events = vec![producer("p"), consumer("c")];
    events.extend(sends);
    events.extend([end_requested("t", commit), ended("t", end)]);
    events
}

/// Checks `first` followed by `then`, and returns each anomaly's kind and whether it is allowed.
fn found(first: Vec<Event>, then: impl IntoIterator<Item = Event>) -> Vec<(Kind, bool)> {
    let mut history = History { events: first };
    history.events.extend(then);
    check(&history).iter().map(|anomaly: &Anomaly| (anomaly.kind, anomaly.allowed.is_some())).collect()
}

#[test]
fn clean_history_has_no_anomalies() {
    let read = [polled("c", LOG, &[(0, 1), (1, 2)]), polled("c", LOG, &[(2, 3)]), read_all("c", &[(LOG, 3)])];
    assert_eq!(found(three(), read), []);
    let both = [polled("c", LOG, &[(0, 1)]), polled("c", OTHER, &[(0, 2)])];
    assert_eq!(found(transaction(true, End::Committed), both.clone()), []);
    assert_eq!(found(transaction(true, End::Unknown), both), []);
    let ends = || [read_all("c", &[(LOG, 2), (OTHER, 2)])];
    assert_eq!(found(transaction(true, End::Unknown), ends()), [], "it may not have been committed");
    assert_eq!(found(transaction(false, End::Aborted), ends()), []);
    assert_eq!(found(transaction(false, End::Unknown), ends()), [], "a requested abort never commits");
}

#[test]
fn detects_lost_write() {
    let read = || [polled("c", LOG, &[(0, 1)]), moved("c"), polled("c", LOG, &[(2, 3)])];
    assert_eq!(found(three(), read()), [(Kind::LostWrite, false)]);
    // A value beyond the last read is not lost.
    assert_eq!(found(three(), [polled("c", LOG, &[(0, 1)])]), []);
    let mut unsafe_producer = three();
    unsafe_producer[0] = Event::Producer { client: "p".into(), acks_all: false, idempotent: false };
    assert_eq!(found(unsafe_producer, read()), [(Kind::LostWrite, true)]);
}

#[test]
fn an_unknown_or_failed_write_is_not_lost() {
    for outcome in [Outcome::Unknown, Outcome::Failed] {
        let mut events = three();
        events[5] = sent(2, outcome);
        let read = [polled("c", LOG, &[(0, 1), (2, 3)]), read_all("c", &[(LOG, 3)])];
        assert_eq!(found(events, read), []);
    }
}

#[test]
fn detects_unseen_write() {
    let read = [polled("c", LOG, &[(0, 1), (1, 2)]), read_all("c", &[(LOG, 2)])];
    assert_eq!(found(three(), read), [(Kind::Unseen, false)]);
    // A commit acknowledges all of its sends, regardless of their own results.
    let mut events = transaction(true, End::Committed);
    events[3] = sent(1, Outcome::Unknown);
    let read = [read_all("c", &[(LOG, 0)])];
    assert_eq!(found(events, read), [(Kind::Unseen, false)]);
}

#[test]
fn detects_aborted_read() {
    let read = || [polled("c", LOG, &[(0, 1)])];
    assert_eq!(found(transaction(false, End::Aborted), read()), [(Kind::AbortedRead, false)]);
    assert_eq!(found(transaction(true, End::Aborted), read()).first(), Some(&(Kind::AbortedRead, false)));
    let mut uncommitted = transaction(false, End::Aborted);
    uncommitted[1] = Event::Consumer { client: "c".into(), read_committed: false };
    assert_eq!(found(uncommitted, read()), [(Kind::AbortedRead, true)]);
    // A failed send must never be visible.
    let failed = vec![producer("p"), send("p", 1, LOG, None), sent(1, Outcome::Failed)];
    assert_eq!(found(failed, read()), [(Kind::AbortedRead, false)]);
}

#[test]
fn unfinished_transaction_counts_as_aborted() {
    let open = vec![producer("p"), consumer("c"), send("p", 1, LOG, Some("t")), acked(1, 0)];
    assert_eq!(found(open, [polled("c", LOG, &[(0, 1)])]), [(Kind::AbortedRead, false)]);
}

#[test]
fn detects_precommitted_read() {
    let mut events = transaction(true, End::Committed);
    events.insert(6, polled("c", LOG, &[(0, 1)]));
    assert_eq!(found(events.clone(), []), [(Kind::PrecommittedRead, false)]);
    events[1] = Event::Consumer { client: "c".into(), read_committed: false };
    assert_eq!(found(events, []), [(Kind::PrecommittedRead, true)]);
}

#[test]
fn detects_torn_transaction() {
    for end in [End::Committed, End::Unknown] {
        let read = [polled("c", LOG, &[(0, 1)]), read_all("c", &[(LOG, 2), (OTHER, 2)])];
        assert_eq!(found(transaction(true, end), read), [(Kind::TornTransaction, false)]);
        // The other half may still be read.
        assert_eq!(found(transaction(true, end), [polled("c", LOG, &[(0, 1)])]), []);
    }
}

#[test]
fn detects_duplicate() {
    let twice = || [polled("c", LOG, &[(0, 1), (1, 2), (2, 3), (3, 2)])];
    assert_eq!(found(three(), twice()), [(Kind::Duplicate, false)]);
    let mut unsafe_producer = three();
    unsafe_producer[0] = Event::Producer { client: "p".into(), acks_all: true, idempotent: false };
    assert_eq!(found(unsafe_producer, twice()), [(Kind::Duplicate, true)]);
    // The send of 2 was still pending when the producer bumped its epoch.
    let mut bumped = three();
    bumped.insert(5, Event::Bumped { client: "p".into() });
    assert_eq!(found(bumped, twice()), [(Kind::Duplicate, true)]);
    let mut later = three();
    later.push(Event::Bumped { client: "p".into() });
    assert_eq!(found(later, twice()), [(Kind::Duplicate, false)]);
}

#[test]
fn an_acknowledgement_with_another_offset_is_a_duplicate() {
    let read = [polled("c", LOG, &[(0, 1), (1, 2), (5, 3)])];
    assert!(found(three(), read).contains(&(Kind::Duplicate, false)));
}

#[test]
fn detects_inconsistent_offset() {
    let mut events = three();
    events.extend([send("p", 4, LOG, None), consumer("d")]);
    let read = [polled("c", LOG, &[(0, 1), (1, 2), (2, 3)]), polled("d", LOG, &[(2, 4)])];
    let kinds = found(events, read);
    assert!(kinds.contains(&(Kind::InconsistentOffset, false)), "{kinds:?}");
}

#[test]
fn detects_unsent_value() {
    assert_eq!(
        found(three(), [polled("c", LOG, &[(0, 1), (1, 2), (2, 3), (3, 99)])]),
        [(Kind::Unsent, false)]
    );
    let elsewhere = found(three(), [polled("c", OTHER, &[(0, 1)])]);
    assert!(elsewhere.contains(&(Kind::Unsent, false)), "{elsewhere:?}");
    let early = vec![consumer("c"), polled("c", LOG, &[(0, 1)]), producer("p"), send("p", 1, LOG, None)];
    assert_eq!(found(early, []), [(Kind::Unsent, false)]);
}

#[test]
fn detects_poll_skip() {
    let other = || [consumer("d"), polled("d", LOG, &[(0, 1), (1, 2), (2, 3)])];
    let skip = [polled("c", LOG, &[(0, 1)]), polled("c", LOG, &[(2, 3)])];
    assert_eq!(found(three(), other().into_iter().chain(skip)), [(Kind::PollSkip, false)]);
    let rebalanced = [polled("c", LOG, &[(0, 1)]), moved("c"), polled("c", LOG, &[(2, 3)])];
    assert_eq!(found(three(), other().into_iter().chain(rebalanced)), []);
}

#[test]
fn gaps_of_invisible_records_are_not_poll_skips() {
    // An aborted record, followed by its marker.
    let mut events = vec![producer("p"), consumer("c"), send("p", 1, LOG, None), acked(1, 0)];
    events.extend([
        send("p", 2, LOG, Some("t")),
        acked(2, 1),
        end_requested("t", false),
        ended("t", End::Aborted),
    ]);
    events.extend([send("p", 3, LOG, None), acked(3, 3)]);
    assert_eq!(found(events, [polled("c", LOG, &[(0, 1), (3, 3)]), read_all("c", &[(LOG, 4)])]), []);
}

#[test]
fn detects_nonmonotonic_poll() {
    let back = [polled("c", LOG, &[(0, 1), (1, 2)]), polled("c", LOG, &[(1, 2), (2, 3)])];
    assert_eq!(found(three(), back), [(Kind::NonmonotonicPoll, false)]);
    let sought = [polled("c", LOG, &[(0, 1), (1, 2)]), moved("c"), polled("c", LOG, &[(1, 2), (2, 3)])];
    assert_eq!(found(three(), sought), []);
}

#[test]
fn detects_nonmonotonic_send() {
    let mut events = three();
    events[5] = acked(2, 2);
    events[7] = acked(3, 1);
    assert_eq!(found(events.clone(), []), [(Kind::NonmonotonicSend, false)]);
    events[0] = Event::Producer { client: "p".into(), acks_all: true, idempotent: false };
    assert_eq!(found(events, []), [(Kind::NonmonotonicSend, true)]);
}
