//! How an output differs from the expected one.

use klamm_sorted::SortedSet;

use super::comparison::Detail;
use super::topic::list;
use crate::explanation::Suggestion;
use crate::service::{Delivery, Input, OBSERVED, Position, Record};
use crate::side_effect::{SideEffect, SideEffectKind};
use crate::text::{count, truncate};

/// The maximum number of characters of a record in a message.
pub(super) const MAX_SHOWN: usize = 100;

/// A record in a message.
#[derive(Debug, Clone)]
pub(super) struct Shown {
    pub(super) topic: String,
    pub(super) text: String,
    /// The index of the input that an expected record or a dead letter is from, if known.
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
    /// Whether only numbers differ, and each has a greater magnitude than expected.
    pub(super) has_grown: bool,
}

/// A difference in the headers or the order of a topic's records.
#[derive(Debug, Clone)]
pub(super) struct ChangedDetail {
    pub(super) detail: Detail,
    pub(super) topic: String,
    pub(super) clause: String,
    /// Whether a header is lost or changed, or `--require-same` makes it a failure.
    pub(super) is_failure: bool,
}

impl ChangedDetail {
    fn side_effect(&self) -> SideEffect {
        let kind = match self.detail {
            Detail::Order => SideEffectKind::Reordering,
            Detail::Headers => SideEffectKind::ChangedHeaders,
        };
        SideEffect::new(kind, &self.topic, self.clause.clone())
    }
}

/// The facts about an output that select a cause and a fix. They never decide a verdict.
#[derive(Debug, Clone, Default)]
pub(crate) struct Symptoms {
    /// The position of each missing record's input, where that is known.
    pub(crate) missing_inputs: Vec<Option<Position>>,
    pub(crate) has_changed_values: bool,
    /// Records differ only in numbers that are too large, as if something was counted twice.
    pub(crate) has_only_grown: bool,
    /// The run fails because of the order of its records.
    pub(crate) has_changed_order: bool,
    /// A line of `--observe` is duplicated or changed. Kafka's transactions do not cover those.
    pub(crate) is_outside_kafka: bool,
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
    /// The expected records that are absent, because their input became a dead letter.
    pub(super) replaced: Vec<Shown>,
    pub(super) details: Vec<ChangedDetail>,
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

    /// Removes the missing records of the inputs that the service has never accepted or received.
    pub(crate) fn excuse_abandoned(&mut self, inputs: &[Input]) {
        self.missing.retain(|record| {
            let input = record.input.and_then(|index| inputs.get(index));
            input.is_none_or(|input| !matches!(input.delivery, Delivery::Abandoned | Delivery::Undelivered))
        });
    }

    /// Returns whether records are missing, and the input of none of them is known.
    pub(crate) fn is_only_missing_of_unknown_origin(&self) -> bool {
        !self.missing.is_empty() && self.missing.iter().all(|record| record.input.is_none())
    }

    pub(crate) fn has_changes(&self) -> bool {
        !self.changed.is_empty() || !self.unexpected.is_empty() || self.failed_detail().is_some()
    }

    pub(crate) fn has_only_changed_fields(&self) -> bool {
        !self.changed.is_empty() && self.unexpected.is_empty() && self.failed_detail().is_none()
    }

    fn failed_detail(&self) -> Option<&ChangedDetail> {
        self.details.iter().find(|change| change.is_failure)
    }

    pub(crate) fn symptoms(&self, inputs: &[Input]) -> Symptoms {
        let input_position = |record: &Shown| inputs.get(record.input?)?.record.position.clone();
        let mut repeated = self.changed.iter().map(|change| &change.found).chain(&self.duplicates);
        Symptoms {
            missing_inputs: self.missing.iter().map(input_position).collect(),
            has_changed_values: !self.changed.is_empty(),
            has_only_grown: !self.changed.is_empty() && self.changed.iter().all(|change| change.has_grown),
            has_changed_order: self.failed_detail().is_some_and(|change| change.detail == Detail::Order),
            is_outside_kafka: repeated.any(|record| record.topic == OBSERVED),
        }
    }

    /// Returns the dead letters of each topic, and the differences in headers and order.
    pub(crate) fn side_effects(&self) -> Vec<SideEffect> {
        let mut effects = Vec::new();
        for letters in self.dead_letters.chunk_by(|first, second| first.topic == second.topic) {
            let clause = self.describe_dead_letters(letters);
            effects.push(SideEffect::new(SideEffectKind::DeadLetters, &letters[0].topic, clause));
        }
        effects.extend(self.details.iter().map(ChangedDetail::side_effect));
        effects
    }

    /// Keeps the changes of headers and order for which `is_usual` is true from failing the run.
    pub(crate) fn excuse_details(&mut self, is_usual: &dyn Fn(&SideEffect) -> bool) {
        for change in &mut self.details {
            change.is_failure &= !is_usual(&change.side_effect());
        }
    }

    /// Returns a clause about the dead letters of one topic, and the output that they replace.
    fn describe_dead_letters(&self, letters: &[Shown]) -> String {
        let mut topics = SortedSet::new();
        for record in &self.replaced {
            if letters.iter().any(|letter| letter.input == record.input) {
                topics.insert(record.topic.clone());
            }
        }
        let Shown { topic, text, .. } = &letters[0];
        let place = if topics.is_empty() {
            format!("{topic}, in addition to the usual output")
        } else {
            format!("{topic} instead of {}", list(&topics))
        };
        format!("{} went to {place}: {}.", count(letters.len(), "dead letter"), and_more(text, letters.len()))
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
    pub(super) fn is_complete(&self) -> bool {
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
        if let Some(Change { expected, found, .. }) = self.changed.first() {
            let others = match self.changed.len() - 1 {
                0 => String::new(),
                others => format!(", and {}", count(others, "more changed record")),
            };
            return Some(format!("{} had {} instead of {expected}{others}.", found.topic, found.text));
        }
        let Some(Shown { topic, text, .. }) = self.unexpected.first() else {
            return self.failed_detail().map(|change| change.clause.clone());
        };
        Some(format!(
            "{topic} had {}, which no run without faults wrote.",
            and_more(text, self.unexpected.len())
        ))
    }

    /// Returns a clause about the duplicates or the dead letters, if there are any.
    pub(crate) fn describe_duplicates(&self) -> Option<String> {
        if let Some(letters) = self.dead_letters.chunk_by(|first, second| first.topic == second.topic).next()
        {
            return Some(self.describe_dead_letters(letters));
        }
        let Shown { topic, text, .. } = self.duplicates.first()?;
        Some(format!("{topic} had {} once too often.", and_more(text, self.duplicates.len())))
    }
}

fn and_more(first: &str, count: usize) -> String {
    if count > 1 { format!("{first} and {} more", count - 1) } else { first.to_owned() }
}
