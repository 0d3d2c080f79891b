//! Compares the order of each key's records in a topic.
//!
//! Two runs without faults can agree about an order by coincidence. So the order of two records
//! counts only if Kafka has also delivered their inputs in that order, from one partition. Only the
//! first copy of a record counts, so a redelivered range is no reordering.

use klamm_sorted::{SortedMap, SortedSet};

use super::difference::{MAX_SHOWN, Shown};
use super::topic::{Arrival, tally};
use crate::service::{Input, Position, Record};
use crate::text::{count, truncate};

/// The order that a topic's records must have.
#[derive(Debug, Clone)]
pub(super) struct ExpectedOrder {
    /// The records of each key, in the order of the first run.
    keys: SortedMap<String, Vec<Ordered>>,
    /// The number of records that share their key with another record.
    with_shared_key: usize,
    /// The number of records that must precede or follow another record.
    pub(super) compared: usize,
}

/// An expected record that differs from all others.
#[derive(Debug, Clone)]
struct Ordered {
    /// Its [`Arrival::expected`].
    expected: usize,
    /// Its positions in the two runs without faults.
    positions: [Position; 2],
    /// The indexes of the inputs that it may be from, in ascending order.
    inputs: Vec<usize>,
}

impl Ordered {
    /// Returns the position of its earliest possible input, if all are in one partition.
    fn source<'a>(&self, inputs: &'a [Input]) -> Option<&'a Position> {
        let mut positions = self.inputs.iter().map(|index| inputs.get(*index)?.record.position.as_ref());
        let first = positions.next()??;
        positions.all(|other| other.is_some_and(|other| other.is_in_partition_of(first))).then_some(first)
    }

    fn precedes_without_faults(&self, later: &Self) -> bool {
        self.positions.iter().zip(&later.positions).all(|(own, later)| precedes(own, later))
    }
}

impl ExpectedOrder {
    /// Learns from two runs without faults. `origins` has the input of each expected record, where
    /// that is known.
    pub(super) fn learn(runs: [&[Arrival<'_>]; 2], origins: &[Option<usize>], inputs: &[Input]) -> Self {
        let copies = tally(runs[0].iter().map(|arrival| arrival.expected));
        let [keys, second_keys] =
            runs.map(|run| tally(run.iter().filter_map(|arrival| arrival.record.key.as_ref())));
        let keeps_keys = keys == tally(inputs.iter().filter_map(|input| input.record.key.as_ref()));
        let with_shared_key = second_keys.values().filter(|records| **records > 1).sum();
        let mut order = Self { keys: SortedMap::new(), with_shared_key, compared: 0 };
        let second_run = first_copies(runs[1]);
        // Among equal records, a duplicate of one looks like the next.
        for &Arrival { expected, record } in runs[0].iter().filter(|arrival| copies[&arrival.expected] == 1) {
            let second = second_run.get(&expected).and_then(|record| record.position.clone());
            let (Some(key), Some(first), Some(second)) = (&record.key, record.position.clone(), second)
            else {
                continue;
            };
            let may_be_origin = |index: &usize| match origins[expected] {
                Some(origin) => *index == origin,
                None => !keeps_keys || inputs[*index].record.key == record.key,
            };
            let inputs = (0..inputs.len()).filter(may_be_origin).collect();
            let ordered = Ordered { expected, positions: [first, second], inputs };
            order.keys.entry(key.clone()).or_default().push(ordered);
        }
        let mut compared = SortedSet::new();
        order.for_each_pair(inputs, |earlier, later| {
            compared.insert(earlier);
            compared.insert(later);
        });
        Self { compared: compared.len(), ..order }
    }

    /// Calls `visit` for each two expected records of which the first must precede the second, in a
    /// run with these inputs. A fault that adds a partition changes the positions of the inputs.
    fn for_each_pair(&self, inputs: &[Input], mut visit: impl FnMut(usize, usize)) {
        for records in self.keys.values() {
            let sourced =
                Vec::from_iter(records.iter().filter_map(|record| Some((record, record.source(inputs)?))));
            for (index, (later, later_source)) in sourced.iter().enumerate() {
                for (earlier, source) in &sourced[..index] {
                    let is_fed_in_order = source == later_source || precedes(source, later_source);
                    if is_fed_in_order && earlier.precedes_without_faults(later) {
                        visit(earlier.expected, later.expected);
                    }
                }
            }
        }
    }

    /// Returns a sentence if the order of some records with a common key is not compared.
    pub(super) fn limit(&self) -> Option<String> {
        (self.compared < self.with_shared_key).then(|| {
            format!(
                "The order was compared for {} of the {} that share a key.",
                self.compared,
                count(self.with_shared_key, "record")
            )
        })
    }

    /// Returns a clause about the records that later ones have overtaken, if there are any.
    pub(super) fn compare(&self, topic: &str, run: &[Arrival<'_>], inputs: &[Input]) -> Option<String> {
        let records = first_copies(run);
        let position = |expected: usize| records.get(&expected)?.position.as_ref();
        let (mut overtaken, mut example) = (SortedSet::new(), None);
        self.for_each_pair(inputs, |earlier, later| {
            if let (Some(of_earlier), Some(of_later)) = (position(earlier), position(later))
                && precedes(of_later, of_earlier)
            {
                overtaken.insert(earlier);
                example.get_or_insert([earlier, later]);
            }
        });
        let [earlier, later] = example?.map(|expected| records[&expected]);
        Some(format!(
            "{} reached {topic} after a later record with the same key: for the key {}, {} came after {}.",
            count(overtaken.len(), "record"),
            truncate(earlier.key.as_deref().unwrap_or_default(), MAX_SHOWN),
            Shown::new(topic, earlier).text,
            Shown::new(topic, later).text
        ))
    }
}

/// Returns the first copy of each expected record. A record with copies in several partitions has
/// no first copy.
fn first_copies<'a>(run: &[Arrival<'a>]) -> SortedMap<usize, &'a Record> {
    let partition = |record: &Record| record.position.as_ref().map(|position| position.partition);
    let (mut records, mut scattered) = (SortedMap::new(), SortedSet::new());
    for arrival in run {
        let first = *records.entry(arrival.expected).or_insert(arrival.record);
        if partition(first) != partition(arrival.record) {
            scattered.insert(arrival.expected);
        }
    }
    records.retain(|expected, _| !scattered.contains(expected));
    records
}

fn precedes(first: &Position, second: &Position) -> bool {
    first.offset < second.offset && first.is_in_partition_of(second)
}
