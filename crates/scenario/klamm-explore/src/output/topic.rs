//! The records that one topic must have, and how those of a run differ from them.

use klamm_sorted::{SortedMap, SortedSet};

use super::comparison::{Comparison, FieldPattern};
use super::difference::{Change, Difference, MAX_SHOWN, Shown};
use super::fields::{Fields, Value, fields};
use super::identity::Identity;
use crate::explanation::Suggestion;
use crate::service::Record;
use crate::text::{count, truncate};

/// A topic's records in the two runs without faults.
#[derive(Clone, Copy)]
pub(super) struct TopicSample<'a> {
    pub(super) name: &'a str,
    pub(super) runs: [&'a [Record]; 2],
    pub(super) inputs: &'a [Fields],
    pub(super) comparison: &'a Comparison,
    pub(super) is_last_per_key: bool,
}

/// The reason that a topic cannot be compared.
pub(super) struct Incomparable {
    /// A clause.
    pub(super) reason: String,
    pub(super) suggestions: Vec<Suggestion>,
}

/// The records that a topic must have.
#[derive(Debug, Clone)]
pub(super) struct ExpectedTopic {
    name: String,
    comparison: Comparison,
    is_last_per_key: bool,
    records: Vec<Expected>,
    identity: Identity,
    /// The fields whose values differ between the runs without faults, such as timestamps.
    volatile: SortedSet<String>,
    /// The fields that have the same values in those runs, but in other records, such as counters.
    /// Each of the values must be in some record.
    unattached: SortedMap<String, Column>,
}

#[derive(Debug, Clone)]
struct Expected {
    /// The fields that are neither volatile nor unattached.
    fields: Fields,
    key: Option<String>,
    shown: Shown,
}

impl Expected {
    /// Describes how a record with these fields differs from this one.
    fn change(&self, record: &Record, fields: &Fields) -> Change {
        let differing = differing_fields(fields, &self.fields);
        let number = |fields: &Fields, name: &String| fields.get(name)?.text.parse::<f64>().ok();
        let has_grown = differing.iter().all(|name| {
            let numbers = number(fields, name).zip(number(&self.fields, name));
            numbers.is_some_and(|(found, expected)| found.abs() > expected.abs())
        });
        let (mut found, mut expected) = (Shown::new(&self.shown.topic, record), self.shown.text.clone());
        if found.is_truncated() {
            // The start of a long record may not show what differs.
            found.text = format!("a record with {}", values_of(&differing, fields));
            expected = values_of(&differing, &self.fields);
        } else if differing.iter().any(|name| name.starts_with("key")) {
            let usual_value =
                if found.text == expected { String::new() } else { format!("{expected} with ") };
            expected = usual_value + &describe_key(self.key.as_deref());
            found.text += &format!(" with {}", describe_key(record.key.as_deref()));
        }
        Change { expected, found, has_grown }
    }
}

fn describe_key(key: Option<&str>) -> String {
    key.map_or_else(|| "no key".to_owned(), |key| format!("the key {}", truncate(key, MAX_SHOWN)))
}

/// A record of a run that is equal to an expected one.
#[derive(Debug, Clone, Copy)]
pub(super) struct Arrival<'a> {
    /// The index of the first expected record that it is equal to.
    pub(super) expected: usize,
    pub(super) record: &'a Record,
}

/// The number of records with each value of a field.
type Column = SortedMap<Option<Value>, usize>;

impl TopicSample<'_> {
    pub(super) fn has_repeated_keys(&self) -> bool {
        self.runs.iter().any(|run| last_of_each_key(run).len() < run.len())
    }

    /// Returns the declared identity, or else that of the keys or an inferred one.
    fn identity(&self, stable: &SortedSet<String>, records: &[Fields]) -> Result<Identity, Incomparable> {
        let declared: Vec<_> =
            stable.iter().filter(|field| self.comparison.is_id_field(self.name, field)).cloned().collect();
        let is_named = self.comparison.id_fields.iter().any(|pattern| pattern.names_topic(self.name));
        if !declared.is_empty() || is_named {
            let identity =
                Identity::of_fields(declared, records).filter(|identity| !identity.names().is_empty());
            return identity.ok_or_else(|| Incomparable {
                reason: format!(
                    "--id-field names no fields that differ in all of its records; those that are the same in \
                     every run are {}",
                    list(stable)
                ),
                suggestions: Vec::new(),
            });
        }
        let of_key: Vec<_> = stable.iter().filter(|field| field.starts_with("key")).cloned().collect();
        let by_key = Identity::of_fields(of_key, records).filter(|_| self.is_last_per_key);
        Ok(by_key.unwrap_or_else(|| Identity::infer(stable, records, self.inputs)))
    }
}

impl ExpectedTopic {
    pub(super) fn learn(sample: &TopicSample<'_>) -> Result<Self, Incomparable> {
        let mut topic = Self {
            name: sample.name.to_owned(),
            comparison: sample.comparison.clone(),
            is_last_per_key: sample.is_last_per_key,
            records: Vec::new(),
            identity: Identity::default(),
            volatile: SortedSet::new(),
            unattached: SortedMap::new(),
        };
        let records = topic.relevant(sample.runs[0]);
        let (first, second) = (topic.split(&records), topic.split(&topic.relevant(sample.runs[1])));
        if first.len() != second.len() {
            let reason = format!(
                "two runs without faults wrote {} and {}",
                first.len(),
                count(second.len(), "record")
            );
            return Err(Incomparable { reason, suggestions: Vec::new() });
        }
        let names: SortedSet<String> = first.iter().chain(&second).flat_map(Fields::keys).cloned().collect();
        let (stable, volatile) =
            names.into_iter().partition(|name| column(name, &first) == column(name, &second));
        topic.volatile = volatile;
        topic.identity = sample.identity(&stable, &first)?;
        for name in topic.moved_fields(&first, &second)? {
            topic.unattached.insert(name.clone(), column(&name, &first));
        }
        let origins = topic.identity.origins(&stable, &first, sample.inputs);
        for (index, record) in records.into_iter().enumerate() {
            let shown = Shown { input: origins[index], ..Shown::new(sample.name, record) };
            topic.records.push(Expected {
                fields: topic.attached(&first[index]),
                key: record.key.clone(),
                shown,
            });
        }
        Ok(topic)
    }

    /// Returns the fields that two runs have in different records.
    fn moved_fields(&self, first: &[Fields], second: &[Fields]) -> Result<SortedSet<String>, Incomparable> {
        let [first, second]: [Vec<Fields>; 2] =
            [first, second].map(|run| run.iter().map(|record| self.attached(record)).collect());
        let mut moved = SortedSet::new();
        if tally(&first) == tally(&second) {
            return Ok(moved);
        }
        let partners = self.identity.identify(&Vec::from_iter(&second));
        let Some(partners) = partners.and_then(|partners| partners.into_iter().collect::<Option<Vec<_>>>())
        else {
            return Err(Incomparable {
                reason: "two runs without faults combined its values differently".to_owned(),
                suggestions: vec![self.suggest_id_field()],
            });
        };
        for (record, partner) in second.iter().zip(partners) {
            moved.extend(differing_fields(record, &first[partner]));
        }
        Ok(moved)
    }

    /// Returns a sentence about what is compared.
    pub(super) fn describe(&self) -> String {
        let records = count(self.records.len(), if self.is_last_per_key { "key" } else { "record" });
        let identity = match self.identity.names()[..] {
            [] => "which no field identifies".to_owned(),
            ref names => format!("identified by {}", names.join(" and ")),
        };
        let mut sentence =
            format!("Compared with two runs without faults: {records} in {}, {identity}.", self.name);
        if !self.volatile.is_empty() {
            sentence +=
                &format!(" Ignored, because they differ between those runs: {}.", list(&self.volatile));
        }
        sentence
    }

    /// Returns a sentence if only volatile fields tell some records apart, or if a record has no
    /// others. A duplicate could then replace a lost record.
    pub(super) fn blind_spot(&self) -> Option<String> {
        let distinct: SortedSet<_> = self.records.iter().map(|record| &record.fields).collect();
        let is_blind = distinct.len() < self.records.len() || distinct.contains(&Fields::new());
        (is_blind && !self.volatile.is_empty()).then(|| {
            format!(
                "Some records in {} differ only in fields that change in every run, so they were only counted. {}",
                self.name,
                self.suggest_ignoring(&self.volatile, "that is enough")
            )
        })
    }

    /// Returns the records that are equal to expected ones, including duplicates.
    pub(super) fn arrivals<'a>(&self, records: &'a [Record]) -> Vec<Arrival<'a>> {
        let mut indexes = SortedMap::new();
        for (index, expected) in self.records.iter().enumerate() {
            indexes.entry(&expected.fields).or_insert(index);
        }
        let (records, mut arrivals) = (self.relevant(records), Vec::new());
        for (fields, record) in self.split(&records).iter().zip(records) {
            if let Some(&expected) = indexes.get(&self.attached(fields)) {
                arrivals.push(Arrival { expected, record });
            }
        }
        arrivals
    }

    /// Returns the index of the input that each expected record is from, where that is known.
    pub(super) fn origins(&self) -> Vec<Option<usize>> {
        self.records.iter().map(|expected| expected.shown.input).collect()
    }

    pub(super) fn compare(&self, records: &[Record]) -> Difference {
        let records = self.relevant(records);
        let all_fields = self.split(&records);
        let attached: Vec<Fields> = all_fields.iter().map(|record| self.attached(record)).collect();
        let mut difference = Difference::default();

        // Each record is first matched with an equal one.
        let mut waiting: SortedMap<&Fields, Vec<usize>> = SortedMap::new();
        for (index, expected) in self.records.iter().enumerate().rev() {
            waiting.entry(&expected.fields).or_default().push(index);
        }
        let mut unequal = Vec::new();
        for (index, record) in attached.iter().enumerate() {
            match waiting.get_mut(record).map(Vec::pop) {
                Some(Some(_)) => difference.arrived_count += 1,
                Some(None) => difference.duplicates.push(Shown::new(&self.name, records[index])),
                None => unequal.push(index),
            }
        }
        let mut absent: SortedSet<usize> = waiting.into_values().flatten().collect();

        // The others are changed if their identity is known.
        let partners = self.identity.identify(&Vec::from_iter(unequal.iter().map(|index| &attached[*index])));
        let mut changed_fields = SortedSet::new();
        for (position, index) in unequal.into_iter().enumerate() {
            let Some(partner) = partners.as_ref().and_then(|partners| partners[position]) else {
                difference.unexpected.push(Shown::new(&self.name, records[index]));
                continue;
            };
            let expected = &self.records[partner];
            absent.remove(&partner);
            difference.changed.push(expected.change(records[index], &attached[index]));
            changed_fields.extend(differing_fields(&attached[index], &expected.fields));
        }
        difference.missing = absent.into_iter().map(|index| self.records[index].shown.clone()).collect();
        changed_fields.extend(self.add_absent_values(&all_fields, &mut difference));

        if partners.is_none() && !difference.unexpected.is_empty() {
            difference.suggestions.push(self.suggest_id_field());
        } else if difference.missing.is_empty() && !changed_fields.is_empty() {
            let condition = format!("{} may have any value, even an incorrect one", list(&changed_fields));
            difference.suggestions.push(self.suggest_ignoring(&changed_fields, &condition));
        }
        difference
    }

    /// Adds a change for each unattached field that lacks more values than there are missing
    /// records. Returns the names of these fields.
    fn add_absent_values(&self, records: &[Fields], difference: &mut Difference) -> Vec<String> {
        let mut names = Vec::new();
        for (name, expected) in &self.unattached {
            let actual = column(name, records);
            let mut absent = Vec::new();
            for (value, wanted) in expected {
                let shortfall = wanted.saturating_sub(actual.get(value).copied().unwrap_or(0));
                absent.extend(std::iter::repeat_n(value, shortfall));
            }
            if let Some(value) = absent.get(difference.missing.len()) {
                let value = value.as_ref().map_or("absent", |value| &value.text);
                let found = Shown { topic: self.name.clone(), text: "other values".to_owned(), input: None };
                difference.changed.push(Change {
                    expected: format!("{name} = {value}"),
                    found,
                    has_grown: false,
                });
                names.push(name.clone());
            }
        }
        names
    }

    /// Returns the records that count.
    fn relevant<'a>(&self, records: &'a [Record]) -> Vec<&'a Record> {
        if self.is_last_per_key { last_of_each_key(records) } else { records.iter().collect() }
    }

    /// Returns the fields of each record, except those that the user ignores.
    fn split(&self, records: &[&Record]) -> Vec<Fields> {
        let mut split: Vec<Fields> = records.iter().map(|record| fields(record)).collect();
        for record in &mut split {
            record.retain(|name, _| !self.comparison.ignores_field(&self.name, name));
        }
        split
    }

    /// Returns the fields that must be equal to those of one expected record.
    fn attached(&self, record: &Fields) -> Fields {
        let mut attached = record.clone();
        attached.retain(|name, _| !self.volatile.contains(name) && !self.unattached.contains_key(name));
        attached
    }

    fn suggest_id_field(&self) -> Suggestion {
        let condition = format!("a field identifies the records in {}", self.name);
        Suggestion::new(condition, "--id-field", &FieldPattern::new(&self.name, "FIELD").to_string())
    }

    fn suggest_ignoring(&self, fields: &SortedSet<String>, condition: &str) -> Suggestion {
        let patterns = fields.iter().map(|field| FieldPattern::new(&self.name, field).to_string());
        Suggestion::repeated(condition.to_owned(), "--ignore-field", patterns)
    }
}

/// Returns the last record of each key, and all records without a key.
fn last_of_each_key(records: &[Record]) -> Vec<&Record> {
    let mut later_keys = SortedSet::new();
    let mut last = Vec::new();
    for record in records.iter().rev() {
        if record.key.as_ref().is_none_or(|key| later_keys.insert(key)) {
            last.push(record);
        }
    }
    last.reverse();
    last
}

fn column(name: &str, records: &[Fields]) -> Column {
    tally(records.iter().map(|record| record.get(name).cloned()))
}

/// Returns how often each item occurs.
pub(super) fn tally<T: Ord>(items: impl IntoIterator<Item = T>) -> SortedMap<T, usize> {
    let mut counts = SortedMap::new();
    for item in items {
        *counts.entry(item).or_default() += 1;
    }
    counts
}

fn differing_fields(first: &Fields, second: &Fields) -> Vec<String> {
    let names = first.keys().chain(second.keys());
    names.filter(|name| first.get(*name) != second.get(*name)).cloned().collect()
}

/// Formats some fields of a record as `NAME = VALUE`.
fn values_of(names: &[String], record: &Fields) -> String {
    let mut values = Vec::new();
    for name in SortedSet::from_iter(names) {
        values.push(format!("{name} = {}", record.get(name).map_or("absent", |value| &value.text)));
    }
    truncate(&values.join(", "), MAX_SHOWN)
}

pub(super) fn list(names: &SortedSet<String>) -> String {
    Vec::from_iter(names.iter().map(String::as_str)).join(", ")
}
