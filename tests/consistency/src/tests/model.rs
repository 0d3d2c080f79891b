//! A minimal model of a correct cluster: two transactional logs, with clients that may lose
//! responses. It generates valid histories.

use std::collections::{BTreeMap, BTreeSet};

use super::super::event::{End, Event, History, Outcome, Record};

const LOGS: [&str; 2] = ["orders-0", "orders-1"];
/// Producers 0 and 1 are non-transactional; 2 and 3 are transactional.
pub(super) const PRODUCERS: usize = 4;
/// Consumer 0 uses `read_uncommitted`; the others use `read_committed`.
pub(super) const CONSUMERS: usize = 3;

/// A client operation.
#[derive(Debug, Clone)]
pub(super) enum Step {
    Send { producer: usize, log: usize, delivery: Delivery },
    End { producer: usize, commit: bool, delivery: Delivery },
    Poll { consumer: usize, log: usize, records: usize },
    Seek { consumer: usize, log: usize, to: usize },
}

/// The outcome of a request and its response.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Delivery {
    /// The request was applied and acknowledged.
    Done,
    /// The request was applied, but the response was lost.
    ResponseLost,
    /// The request was lost.
    Lost,
    /// The request was rejected.
    Rejected,
}

enum Slot {
    Value { value: u64, transaction: Option<usize> },
    Marker,
}

#[derive(Default)]
struct Model {
    events: Vec<Event>,
    logs: [Vec<Slot>; 2],
    next_value: u64,
    /// Whether each transaction committed, or `None` while it is open.
    transactions: Vec<Option<bool>>,
    open: BTreeMap<usize, usize>,
    positions: BTreeMap<(usize, usize), usize>,
}

/// Returns the history of these steps, followed by a complete read.
pub(super) fn play(steps: &[Step]) -> History {
    let mut model = Model::default();
    for producer in 0..PRODUCERS {
        model.events.push(Event::Producer {
            client: format!("p{producer}"),
            acks_all: true,
            idempotent: true,
        });
    }
    for consumer in 0..=CONSUMERS {
        model.events.push(Event::Consumer { client: format!("c{consumer}"), read_committed: consumer > 0 });
    }
    for step in steps {
        model.step(step);
    }
    for producer in 0..PRODUCERS {
        model.step(&Step::End { producer, commit: false, delivery: Delivery::Done });
    }
    for log in 0..LOGS.len() {
        model.poll(CONSUMERS, log, usize::MAX);
    }
    let ends =
        LOGS.iter().zip(&model.logs).map(|(log, slots)| ((*log).to_owned(), slots.len() as i64)).collect();
    model.events.push(Event::ReadAll { client: format!("c{CONSUMERS}"), ends });
    History { events: model.events }
}

impl Model {
    fn step(&mut self, step: &Step) {
        match *step {
            Step::Send { producer, log, delivery } => self.send(producer, log, delivery),
            Step::End { producer, commit, delivery } => self.end(producer, commit, delivery),
            Step::Poll { consumer, log, records } => self.poll(consumer, log, records),
            Step::Seek { consumer, log, to } => {
                let partitions = vec![LOGS[log].to_owned()];
                self.events.push(Event::PositionReset { client: format!("c{consumer}"), partitions });
                self.positions.insert((consumer, log), to.min(self.logs[log].len()));
            }
        }
    }

    fn send(&mut self, producer: usize, log: usize, delivery: Delivery) {
        let transaction = (producer >= 2).then(|| {
            *self.open.entry(producer).or_insert_with(|| {
                self.transactions.push(None);
                self.transactions.len() - 1
            })
        });
        let value = self.next_value;
        self.next_value += 1;
        self.events.push(Event::Send {
            client: format!("p{producer}"),
            value,
            to: LOGS[log].to_owned(),
            transaction: transaction.map(|it| format!("t{it}")),
        });
        let offset = self.logs[log].len() as i64;
        let outcome = match delivery {
            Delivery::Done => Outcome::Acked { offset: Some(offset) },
            Delivery::ResponseLost | Delivery::Lost => Outcome::Unknown,
            Delivery::Rejected => Outcome::Failed,
        };
        if matches!(delivery, Delivery::Done | Delivery::ResponseLost) {
            self.logs[log].push(Slot::Value { value, transaction });
        }
        self.events.push(Event::Sent { value, outcome });
        // A producer cannot commit unless all of its sends were acknowledged.
        if delivery != Delivery::Done && transaction.is_some() {
            self.end(producer, false, Delivery::Done);
        }
    }

    fn end(&mut self, producer: usize, commit: bool, delivery: Delivery) {
        let Some(id) = self.open.remove(&producer) else { return };
        let transaction = format!("t{id}");
        self.events.push(Event::EndRequested { transaction: transaction.clone(), commit });
        let committed = commit && matches!(delivery, Delivery::Done | Delivery::ResponseLost);
        self.transactions[id] = Some(committed);
        for slots in &mut self.logs {
            if slots.iter().any(|slot| matches!(slot, Slot::Value { transaction: Some(of), .. } if *of == id))
            {
                slots.push(Slot::Marker);
            }
        }
        let end = match delivery {
            Delivery::ResponseLost | Delivery::Lost => End::Unknown,
            _ if committed => End::Committed,
            _ => End::Aborted,
        };
        self.events.push(Event::Ended { transaction, end });
    }

    fn poll(&mut self, consumer: usize, log: usize, limit: usize) {
        let slots = &self.logs[log];
        let position = self.positions.entry((consumer, log)).or_insert(0);
        let mut records = Vec::new();
        while let Some(slot) = slots.get(*position).filter(|_| records.len() < limit) {
            if let Slot::Value { value, transaction } = slot {
                let committed = transaction.is_none_or(|id| self.transactions[id] == Some(true));
                // A `read_committed` consumer stops at an open transaction.
                if consumer > 0 && transaction.is_some_and(|id| self.transactions[id].is_none()) {
                    break;
                }
                if consumer == 0 || committed {
                    records.push(Record { offset: *position as i64, value: *value });
                }
            }
            *position += 1;
        }
        if !records.is_empty() {
            let records = BTreeMap::from([(LOGS[log].to_owned(), records)]);
            self.events.push(Event::Polled { client: format!("c{consumer}"), records });
        }
    }
}

/// Returns the values seen by `read_committed` consumers.
pub(super) fn seen(history: &History) -> BTreeSet<u64> {
    let polled = history.events.iter().filter_map(|event| match event {
        Event::Polled { client, records } if client != "c0" => Some(records),
        _ => None,
    });
    polled.flat_map(|records| records.values().flatten()).map(|record| record.value).collect()
}
