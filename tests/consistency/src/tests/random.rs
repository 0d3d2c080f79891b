//! Property tests: random valid histories have no anomalies, and an injected anomaly is detected as
//! the right kind.

use proptest::prelude::*;
use proptest::sample::Index;

use super::super::{End, Event, History, Kind, Outcome, check};
use super::model::{CONSUMERS, Delivery, PRODUCERS, Step, play, seen};

fn step() -> impl Strategy<Value = Step> {
    let delivery = || {
        prop_oneof![
            6 => Just(Delivery::Done),
            1 => Just(Delivery::ResponseLost),
            1 => Just(Delivery::Lost),
            1 => Just(Delivery::Rejected),
        ]
    };
    prop_oneof![
        6 => (0..PRODUCERS, 0..2usize, delivery()).prop_map(|(producer, log, delivery)| Step::Send { producer, log, delivery }),
        2 => (2..PRODUCERS, prop::bool::weighted(0.7), delivery())
            .prop_map(|(producer, commit, delivery)| Step::End { producer, commit, delivery }),
        4 => (0..CONSUMERS, 0..2usize, 1..5usize)
            .prop_map(|(consumer, log, records)| Step::Poll { consumer, log, records }),
        1 => (0..CONSUMERS, 0..2usize, 0..10usize)
            .prop_map(|(consumer, log, to)| Step::Seek { consumer, log, to }),
    ]
}

fn steps() -> impl Strategy<Value = Vec<Step>> {
    prop::collection::vec(step(), 1..80)
}

/// Injects an anomaly, or returns `None` if the history has no suitable event.
fn corrupt(history: &mut History, what: Kind, at: Index) -> Option<()> {
    match what {
        Kind::LostWrite => remove_reads(history, at, false),
        Kind::TornTransaction => remove_reads(history, at, true),
        Kind::Unseen => truncate(history),
        Kind::AbortedRead => {
            // The send is reported as failed, although the value was read.
            let seen = seen(history);
            let is_result =
                |event: &Event| matches!(event, Event::Sent { value, .. } if seen.contains(value));
            let Event::Sent { outcome, .. } = pick(history, at, is_result)? else { return None };
            *outcome = Outcome::Failed;
            Some(())
        }
        Kind::PrecommittedRead => read_early(history, at),
        Kind::Duplicate => {
            // The final reader sees a value again, after the end.
            let (log, _, value) = last_read(history, at)?;
            let Some(Event::ReadAll { ends, .. }) = history.events.last().cloned() else { return None };
            let records = [(log.clone(), vec![super::Record { offset: ends[&log] + 1, value }])].into();
            history.events.push(Event::Polled { client: format!("c{CONSUMERS}"), records });
            Some(())
        }
        Kind::InconsistentOffset | Kind::Unsent => {
            // Another consumer sees a different value at that offset.
            let (log, offset, _) = last_read(history, at)?;
            let records = [(log, vec![super::Record { offset, value: 1_000_000 }])].into();
            history.events.push(Event::Polled { client: "c9".into(), records });
            Some(())
        }
        Kind::PollSkip => {
            let inner = |event: &Event| matches!(event, Event::Polled { records, .. } if records.values().any(|record| record.len() > 2));
            let Event::Polled { records, client } = pick(history, at, inner)? else { return None };
            // A value that the final reader skips may have no other reader.
            if *client == format!("c{CONSUMERS}") {
                return None;
            }
            let uncommitted = client == "c0";
            let list = records.values_mut().next()?;
            let value = list.remove(1).value;
            (!uncommitted || seen(history).contains(&value)).then_some(())
        }
        Kind::NonmonotonicPoll => {
            let any = |event: &Event| matches!(event, Event::Polled { .. });
            let Event::Polled { records, .. } = pick(history, at, any)? else { return None };
            let list = records.values_mut().next()?;
            list.push(*list.first()?);
            Some(())
        }
        Kind::NonmonotonicSend => swap_sends(history, at),
    }
}

/// The `at`th of the events of a kind.
fn pick(history: &mut History, at: Index, which: impl Fn(&Event) -> bool) -> Option<&mut Event> {
    let of_kind: Vec<usize> = (0..history.events.len()).filter(|i| which(&history.events[*i])).collect();
    if of_kind.is_empty() {
        return None;
    }
    history.events.get_mut(*at.get(&of_kind))
}

/// Picks a record that the final reader read.
fn last_read(history: &History, at: Index) -> Option<(String, i64, u64)> {
    let last = format!("c{CONSUMERS}");
    let mut all = Vec::new();
    for event in &history.events {
        if let Event::Polled { client, records } = event
            && *client == last
        {
            for (log, list) in records {
                all.extend(list.iter().map(|record| (log.clone(), record.offset, record.value)));
            }
        }
    }
    (!all.is_empty()).then(|| at.get(&all).clone())
}

/// Removes all reads of a committed value: a non-transactional one, or one of several in a
/// transaction.
fn remove_reads(history: &mut History, at: Index, of_transaction: bool) -> Option<()> {
    let seen = seen(history);
    let mut sends = Vec::new();
    for event in &history.events {
        if let Event::Send { value, transaction, .. } = event
            && transaction.is_some() == of_transaction
            && seen.contains(value)
        {
            let siblings = history.events.iter().filter(|other| {
                matches!(other, Event::Send { transaction: of, value, .. } if of == transaction && seen.contains(value))
            });
            let acked = history.events.iter().any(|other| {
                matches!(other, Event::Sent { value: of, outcome: Outcome::Acked { .. } } if of == value)
            });
            if of_transaction && siblings.count() > 1 || !of_transaction && acked {
                sends.push(*value);
            }
        }
    }
    if sends.is_empty() {
        return None;
    }
    let lost = *at.get(&sends);
    for event in &mut history.events {
        if let Event::Polled { records, .. } = event {
            records.values_mut().for_each(|list| list.retain(|record| record.value != lost));
        }
    }
    Some(())
}

/// Ends the final read before the last acknowledged non-transactional value.
fn truncate(history: &mut History) -> Option<()> {
    let last = history.events.iter().rev().find_map(|event| match event {
        Event::Sent { value, outcome: Outcome::Acked { offset: Some(offset) } } => Some((*value, *offset)),
        _ => None,
    });
    let (last, offset) = last?;
    let to = history.events.iter().find_map(|event| match event {
        Event::Send { value, to, transaction: None, .. } if *value == last => Some(to.clone()),
        _ => None,
    })?;
    for event in &mut history.events {
        match event {
            Event::Polled { records, .. } => {
                if let Some(list) = records.get_mut(&to) {
                    list.retain(|record| record.offset < offset);
                }
            }
            Event::ReadAll { ends, .. } => {
                ends.insert(to.clone(), offset);
            }
            _ => {}
        }
    }
    Some(())
}

/// Inserts a read before the transaction's commit request.
fn read_early(history: &mut History, at: Index) -> Option<()> {
    let committed: Vec<_> = history
        .events
        .iter()
        .filter_map(|event| match event {
            Event::Ended { transaction, end: End::Committed } => Some(transaction.clone()),
            _ => None,
        })
        .collect();
    if committed.is_empty() {
        return None;
    }
    let name = at.get(&committed).clone();
    let of_it = |event: &Event| match event {
        Event::Send { transaction: Some(of), value, to, .. } if *of == name => Some((*value, to.clone())),
        _ => None,
    };
    let (value, to) = history.events.iter().find_map(of_it)?;
    let offset = history.events.iter().find_map(|event| match event {
        Event::Sent { value: of, outcome: Outcome::Acked { offset } } if *of == value => *offset,
        _ => None,
    })?;
    let commit_index = history
        .events
        .iter()
        .position(|event| matches!(event, Event::EndRequested { transaction, .. } if *transaction == name))?;
    let records = [(to, vec![super::Record { offset, value }])].into();
    history.events.insert(commit_index, Event::Polled { client: "c1".into(), records });
    Some(())
}

/// Swaps two values that one producer sent to one log, for all clients.
fn swap_sends(history: &mut History, at: Index) -> Option<()> {
    let mut acked = Vec::new();
    for event in &history.events {
        if let Event::Send { client, value, to, .. } = event {
            acked.push((client.clone(), to.clone(), *value));
        }
    }
    acked.retain(|(_, _, value)| {
        history.events.iter().any(
            |event| matches!(event, Event::Sent { value: of, outcome: Outcome::Acked { .. } } if of == value),
        )
    });
    let mut pairs = Vec::new();
    for (i, (client, to, first)) in acked.iter().enumerate() {
        let second = acked[i + 1..].iter().find(|(other, log, _)| other == client && log == to);
        pairs.extend(second.map(|(_, _, second)| (*first, *second)));
    }
    if pairs.is_empty() {
        return None;
    }
    let (one, two) = *at.get(&pairs);
    let other = |value: u64| {
        if value == one {
            two
        } else if value == two {
            one
        } else {
            value
        }
    };
    let mut delivery = Vec::new();
    for event in &mut history.events {
        match event {
            Event::Sent { value, outcome } if other(*value) != *value => delivery.push(outcome),
            Event::Polled { records, .. } => {
                records.values_mut().flatten().for_each(|record| record.value = other(record.value));
            }
            _ => {}
        }
    }
    let [first, second] = &mut delivery[..] else { return None };
    std::mem::swap(*first, *second);
    Some(())
}

fn kinds() -> impl Strategy<Value = Kind> {
    prop::sample::select(vec![
        Kind::LostWrite,
        Kind::Unseen,
        Kind::AbortedRead,
        Kind::PrecommittedRead,
        Kind::TornTransaction,
        Kind::Duplicate,
        Kind::InconsistentOffset,
        Kind::Unsent,
        Kind::PollSkip,
        Kind::NonmonotonicPoll,
        Kind::NonmonotonicSend,
    ])
}

proptest! {
    #[test]
    fn valid_history_has_no_anomalies(steps in steps()) {
        let mut found = check(&play(&steps));
        found.retain(|anomaly| anomaly.allowed.is_none());
        prop_assert_eq!(found, vec![]);
    }

    #[test]
    fn injected_anomaly_is_detected(steps in steps(), what in kinds(), at: Index) {
        let mut history = play(&steps);
        prop_assume!(corrupt(&mut history, what, at).is_some());
        let found = check(&history);
        prop_assert!(
            found.iter().any(|anomaly| anomaly.kind == what && anomaly.allowed.is_none()),
            "{} was not found among {:?}", what, found
        );
    }
}
