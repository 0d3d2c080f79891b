//! How an output differs from the expected one.

use klamm_sorted::SortedSet;

use crate::explanation::Suggestion;
use crate::service::{Delivery, Input, Record};
use crate::text::truncate;

/// The maximum number of characters of a record in a message.
pub(super) const MAX_SHOWN: usize = 100;

/// A record in a message.
#[derive(Debug, Clone)]
pub(super) struct Shown {
    pub(super) topic: String,
    pub(super) text: String,
    /// The index of the input that an expected record is from, if that is known.
    pub(super) input: Option<usize>,
}

impl Shown {
    pub(super) fn new(topic: &str, record: &Record) -> Self {
        let text = match (&record.value, &record.key) {
            (Some(value), _) => value.trim_end().replace('\n', "\\n"),
            (None, key) => format!("the tombstone of {}", key.as_deref().unwrap_or("no key")),
        };
        Self { topic: topic.to_owned(), text: truncate(&text, MAX_SHOWN), input: None }
    }

    pub(super) fn is_truncated(&self) -> bool {
        self.text.chars().count() > MAX_SHOWN
    }
}

/// A record that has arrived with other values.
#[derive(Debug, Clone)]
pub(super) struct Change {
    pub(super) expected: String,
    pub(super) found: Shown,
}

/// The records in which an output differs from the expected one.
#[derive(Debug, Clone, Default)]
pub(crate) struct Difference {
    /// The number of expected records that have arrived unchanged.
    pub(crate) arrived_count: usize,
    pub(super) missing: Vec<Shown>,
    pub(super) changed: Vec<Change>,
    /// The records that stand for no expected one.
    pub(super) unexpected: Vec<Shown>,
    /// The extra copies of expected records.
    pub(super) duplicates: Vec<Shown>,
    /// The records that contain a whole input, in topics that are empty without faults.
    pub(super) dead_letters: Vec<Shown>,
    /// The options that would apply.
    pub(crate) suggestions: Vec<Suggestion>,
}

impl Difference {
    pub(super) fn append(&mut self, mut other: Self) {
        self.arrived_count += other.arrived_count;
        self.missing.append(&mut other.missing);
        self.changed.append(&mut other.changed);
        self.unexpected.append(&mut other.unexpected);
        self.duplicates.append(&mut other.duplicates);
        self.suggestions.append(&mut other.suggestions);
    }

    pub(crate) const fn missing_count(&self) -> usize {
        self.missing.len()
    }

    /// Removes the missing records that are from an input that the service has never accepted.
    pub(crate) fn excuse_abandoned(&mut self, inputs: &[Input]) {
        self.missing.retain(|record| {
            let input = record.input.and_then(|index| inputs.get(index));
            input.is_none_or(|input| input.delivery != Delivery::Abandoned)
        });
    }

    /// Returns whether records are missing, and the input of none of them is known.
    pub(crate) fn is_only_missing_of_unknown_origin(&self) -> bool {
        !self.missing.is_empty() && self.missing.iter().all(|record| record.input.is_none())
    }

    pub(crate) const fn has_changes(&self) -> bool {
        !self.changed.is_empty() || !self.unexpected.is_empty()
    }

    pub(crate) const fn has_duplicates(&self) -> bool {
        !self.duplicates.is_empty() || !self.dead_letters.is_empty()
    }

    /// Returns the topics with changed or unexpected records.
    pub(super) fn changed_topics(&self) -> SortedSet<String> {
        let records = self.changed.iter().map(|change| &change.found).chain(&self.unexpected);
        records.map(|record| record.topic.clone()).collect()
    }

    /// Returns whether the output differs in duplicates at most.
    pub(super) const fn is_complete(&self) -> bool {
        self.missing.is_empty() && !self.has_changes()
    }

    /// Returns a clause about the missing records, if there are any. `inputs` are the run's.
    pub(crate) fn describe_missing(&self, inputs: &[Input], has_committed: bool) -> Option<String> {
        let first = self.missing.iter().min_by_key(|record| record.input.unwrap_or(usize::MAX))?;
        let topic = &first.topic;
        let in_topic = self.missing.iter().filter(|record| record.topic == *topic).count();
        let missing = and_more(&first.text, in_topic);
        // It may be one of these with other values.
        let unexpected: Vec<_> = self.unexpected.iter().filter(|record| record.topic == *topic).collect();
        if let Some(other) = unexpected.first() {
            return Some(format!(
                "{topic} lacked {missing}, and had {}.",
                and_more(&other.text, unexpected.len())
            ));
        }
        let verb = if inputs.iter().any(|input| input.delivery == Delivery::Accepted) {
            "accepted"
        } else if has_committed {
            "moved past"
        } else {
            "read"
        };
        let place =
            first.input.and_then(|index| inputs.get(index)).map_or("all of its input", |input| &input.place);
        Some(format!("{missing} never reached {topic}, although the service had {verb} {place}."))
    }

    /// Returns a clause about the changed or unexpected records, if there are any.
    pub(crate) fn describe_changes(&self) -> Option<String> {
        if let Some(Change { expected, found }) = self.changed.first() {
            let expected = and_more(expected, self.changed.len());
            return Some(format!("{} had {} instead of {expected}.", found.topic, found.text));
        }
        let Shown { topic, text, .. } = self.unexpected.first()?;
        Some(format!(
            "{topic} had {}, which no run without faults wrote.",
            and_more(text, self.unexpected.len())
        ))
    }

    /// Returns a clause about the duplicates or the dead letters, if there are any.
    pub(crate) fn describe_duplicates(&self) -> Option<String> {
        if let Some(Shown { topic, text, .. }) = self.dead_letters.first() {
            return Some(format!("{topic} had the dead letter {}.", and_more(text, self.dead_letters.len())));
        }
        let Shown { topic, text, .. } = self.duplicates.first()?;
        Some(format!("{topic} had {} once too often.", and_more(text, self.duplicates.len())))
    }
}

fn and_more(first: &str, count: usize) -> String {
    if count > 1 { format!("{first} and {} more", count - 1) } else { first.to_owned() }
}
