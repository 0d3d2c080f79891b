//! Finds the fields that identify the records of a topic, and the input that each record is from.

use klamm_sorted::{DynSort as _, SortedMap, SortedSet};

use super::fields::{Fields, Value};

/// The ways to recognize an expected record although some of its fields have changed.
#[derive(Debug, Clone, Default)]
pub(super) struct Identity(Vec<Key>);

/// Fields whose values together differ in all expected records.
#[derive(Debug, Clone)]
struct Key {
    names: Vec<String>,
    /// The index of the expected record that has each combination of values.
    records: SortedMap<Vec<Option<Value>>, usize>,
}

impl Key {
    /// Returns `None` if two records have the same values.
    fn new(names: Vec<String>, records: &[Fields]) -> Option<Self> {
        let mut key = Self { names, records: SortedMap::new() };
        key.records = records.iter().map(|record| key.values(record)).zip(0..).collect();
        (key.records.len() == records.len()).then_some(key)
    }

    fn values(&self, record: &Fields) -> Vec<Option<Value>> {
        self.names.iter().map(|name| record.get(name).cloned()).collect()
    }
}

impl Identity {
    /// Creates the identity that these fields form together, unless two records share it.
    pub(super) fn of_fields(names: Vec<String>, records: &[Fields]) -> Option<Self> {
        Some(Self(vec![Key::new(names, records)?]))
    }

    /// Chooses among the fields that differ in all records.
    ///
    /// Those that are copied from the input come first. A counter differs in all records too, but
    /// belongs to none, and small ids have the same values. Only its name can show that such a
    /// field is copied.
    pub(super) fn infer(names: &SortedSet<String>, records: &[Fields], inputs: &[Fields]) -> Self {
        let (mut from_input, mut others) = (Vec::new(), Vec::new());
        for name in names {
            let Some(values) = column(name, records) else { continue };
            let Some(key) = Key::new(vec![name.clone()], records) else { continue };
            let start = start_of_sequence(&values);
            match source(name, &values, inputs) {
                Some(source) if has_same_name(source, name) => from_input.push(key),
                Some(_) if matches!(start, Some(0 | 1)) => others.push(key),
                Some(_) => from_input.push(key),
                None if start.is_none() => others.push(key),
                None => {}
            }
        }
        Self(if from_input.is_empty() { others } else { from_input })
    }

    /// Returns the names of the identifying fields.
    pub(super) fn names(&self) -> Vec<&str> {
        self.0.iter().flat_map(|key| &key.names).map(String::as_str).collect()
    }

    /// Returns the index of the expected record that each record stands for, if any. Returns `None`
    /// if there is no identity, or if its fields point to different records.
    pub(super) fn identify(&self, records: &[&Fields]) -> Option<Vec<Option<usize>>> {
        if self.0.is_empty() {
            return None;
        }
        let mut indexes = Vec::new();
        for record in records {
            let found: SortedSet<_> =
                self.0.iter().filter_map(|key| key.records.get(&key.values(record))).collect();
            if found.len() > 1 {
                return None;
            }
            indexes.push(found.first().map(|index| **index));
        }
        Some(indexes)
    }

    /// Returns the index of the input that each record is from, if exactly one input has the values
    /// that the record has copied: those that identify it, and those with the same name.
    pub(super) fn origins(
        &self,
        names: &SortedSet<String>,
        records: &[Fields],
        inputs: &[Fields],
    ) -> Vec<Option<usize>> {
        let mut copies: Vec<(&String, &String)> = Vec::new();
        for name in names {
            let Some(source) = column(name, records).and_then(|values| source(name, &values, inputs)) else {
                continue;
            };
            if has_same_name(source, name) || self.names().contains(&name.as_str()) {
                copies.push((name, source));
            }
        }
        let mut origins = Vec::new();
        for record in records {
            let has_values = |input: &Fields| {
                copies.iter().all(|(name, source)| text(input, source) == text(record, name))
            };
            let matching: Vec<_> = (0..inputs.len()).filter(|index| has_values(&inputs[*index])).collect();
            origins.push(if let [only] = matching[..] { Some(only) } else { None });
        }
        origins
    }
}

fn text<'a>(record: &'a Fields, name: &str) -> Option<&'a str> {
    record.get(name).map(|value| value.text.as_str())
}

/// Returns a field's value in each record, unless a record lacks the field.
fn column<'a>(name: &str, records: &'a [Fields]) -> Option<Vec<&'a str>> {
    records.iter().map(|record| text(record, name)).collect()
}

/// Returns a field of the inputs that has all of these values, preferably one with the same name.
fn source<'a>(name: &str, values: &[&str], inputs: &'a [Fields]) -> Option<&'a String> {
    let mut columns: SortedMap<&String, SortedSet<&str>> = SortedMap::new();
    for (input_name, value) in inputs.iter().flatten() {
        columns.entry(input_name).or_default().insert(&value.text);
    }
    columns.retain(|_, column| values.iter().all(|value| column.contains(value)));
    columns.into_keys().min_by_key(|input_name| !has_same_name(input_name, name))
}

/// Returns whether two paths end with the same member. The position of a word is no name.
fn has_same_name(first: &str, second: &str) -> bool {
    first.rsplit('.').next() == second.rsplit('.').next() && !first.contains('#')
}

/// Returns the lowest of the values, if they are consecutive integers.
fn start_of_sequence(values: &[&str]) -> Option<i128> {
    let mut numbers: Vec<i128> = values.iter().map(|value| value.parse().ok()).collect::<Option<_>>()?;
    numbers.dyn_sort();
    let are_consecutive = numbers.windows(2).all(|pair| pair[1].abs_diff(pair[0]) == 1);
    numbers.first().copied().filter(|_| are_consecutive)
}
