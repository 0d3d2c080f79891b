//! Compares a service's output with that of its runs without faults.
//!
//! A record is a set of fields: its key, and the leaves of its JSON or the words of its text. Only
//! the fields that agree in two runs without faults count. The order of records does not.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::Value;

use super::status::{Output, Record};

/// The name of the lines of `--observe` in an [`Output`]. No topic can have it.
pub(super) const OBSERVED: &str = "the output of --observe";
/// The maximum number of characters of a record in a message.
const MAX_SHOWN: usize = 100;

/// The values of a record's fields, by their names.
type Fields = BTreeMap<String, String>;
/// Each distinct record, with its number of occurrences and its text.
type Counts = BTreeMap<Fields, (usize, String)>;

/// The output that each run must have.
pub(super) struct Expected {
    streams: BTreeMap<String, Stream>,
    /// The outputs that differ between runs without faults.
    incomparable: BTreeSet<String>,
    /// Sentences about what is compared.
    pub(super) notes: Vec<String>,
}

/// The records of one topic, or of `--observe`.
struct Stream {
    compared: BTreeSet<String>,
    records: Counts,
    /// The values that all records have, and that therefore identify none.
    common: BTreeSet<String>,
}

/// A record in a message.
#[derive(Debug, Clone)]
pub(super) struct Shown {
    stream: String,
    text: String,
    /// The values that distinguish it from the other expected records.
    values: BTreeSet<String>,
}

/// How an output differs from the expected one.
#[derive(Debug, Default)]
pub(super) struct Difference {
    pub(super) missing: Vec<Shown>,
    /// The records that are written again, or are not expected.
    extra: Vec<Shown>,
    /// The expected records that have arrived in another form or place, and what was found.
    changed: Vec<(Shown, Shown)>,
}

impl Expected {
    /// Learns from two runs without faults.
    pub(super) fn new(first: &Output, second: &Output, inputs: &[(String, Record)]) -> Self {
        let mut expected =
            Self { streams: BTreeMap::new(), incomparable: BTreeSet::new(), notes: Vec::new() };
        let input_values = inputs.iter().flat_map(|(_, record)| fields(record).into_values()).collect();
        for name in BTreeSet::from_iter(first.keys().chain(second.keys())) {
            let runs = [first, second].map(|output| output.get(name).map_or(&[][..], Vec::as_slice));
            let names = BTreeSet::from_iter(
                runs.iter().flat_map(|run| run.iter().flat_map(|record| fields(record).into_keys())),
            );
            let Some(compared) = stable_fields(runs, &names, &input_values) else {
                expected
                    .notes
                    .push(format!("Not compared: {name}, which differs between two runs without faults."));
                expected.incomparable.insert(name.clone());
                continue;
            };
            let ignored = Vec::from_iter(names.difference(&compared).map(String::as_str)).join(", ");
            let ignored = if ignored.is_empty() {
                ignored
            } else {
                format!(" Ignored, because they differ between those runs: {ignored}.")
            };
            expected.notes.push(format!(
                "Compared with two runs without faults: {} in {name}.{ignored}",
                records(runs[0].len())
            ));
            let records = count(runs[0], &compared);
            let mut values = records.keys().map(|fields| BTreeSet::from_iter(fields.values().cloned()));
            let common = values
                .next()
                .filter(|_| records.len() > 1)
                .map(|first| values.fold(first, |all, next| &all & &next));
            expected
                .streams
                .insert(name.clone(), Stream { compared, records, common: common.unwrap_or_default() });
        }
        expected
    }

    /// Returns whether no output can be compared.
    pub(super) fn is_empty(&self) -> bool {
        self.streams.is_empty()
    }

    pub(super) fn compare(&self, output: &Output) -> Difference {
        let (mut difference, mut all, mut unknown) = (Difference::default(), Vec::new(), Vec::new());
        for (name, stream) in &self.streams {
            let actual = count(output.get(name).map_or(&[], Vec::as_slice), &stream.compared);
            for (fields, (wanted, text)) in &stream.records {
                let values =
                    fields.values().filter(|value| !stream.common.contains(*value)).cloned().collect();
                let shown = Shown { stream: name.clone(), text: text.clone(), values };
                let found = actual.get(fields).map_or(0, |(count, _)| *count);
                difference.missing.extend(std::iter::repeat_n(shown.clone(), wanted.saturating_sub(found)));
                difference.extra.extend(std::iter::repeat_n(shown.clone(), found.saturating_sub(*wanted)));
                all.push(shown);
            }
        }
        for (name, records) in output.iter().filter(|(name, _)| !self.incomparable.contains(*name)) {
            let is_known = |record: &&Record| {
                self.streams
                    .get(name)
                    .is_some_and(|stream| stream.records.contains_key(&project(record, &stream.compared)))
            };
            unknown.extend(records.iter().filter(|record| !is_known(record)).map(|record| Shown {
                stream: name.clone(),
                text: show(record),
                values: fields(record).into_values().collect(),
            }));
        }
        for found in unknown {
            difference.match_unknown(found, &all);
        }
        difference
    }
}

impl Difference {
    /// Matches a record that is not expected with the missing ones that it stands for. It may have
    /// another sequence number, be a batch of several, or be in a dead letter topic.
    fn match_unknown(&mut self, found: Shown, expected: &[Shown]) {
        let shared = |record: &Shown| record.values.intersection(&found.values).count();
        let best = expected.iter().map(shared).max().unwrap_or(0);
        // A single expected record is a total, which can change completely.
        let is_total = expected.iter().filter(|record| record.stream == found.stream).count() == 1;
        let is_contained =
            |record: &mut Shown| !record.values.is_empty() && shared(record) == record.values.len();
        let mut matches = Vec::from_iter(self.missing.extract_if(.., is_contained));
        if matches.is_empty() {
            let is_closest = |record: &Shown| {
                (best > 0 && shared(record) == best) || (is_total && record.stream == found.stream)
            };
            matches.extend(self.missing.iter().position(is_closest).map(|index| self.missing.remove(index)));
        }
        self.extra.extend(matches.is_empty().then(|| found.clone()));
        self.changed.extend(matches.into_iter().map(|record| (record, found.clone())));
    }

    /// Returns a clause about the missing records. `inputs` are those of the same run.
    pub(super) fn describe_missing(&self, inputs: &[(String, Record)], has_committed: bool) -> String {
        let origin = |record: &Shown| {
            let shared = |input: &Record| {
                fields(input).values().filter(|value| record.values.contains(*value)).count()
            };
            let best = inputs.iter().map(|(_, input)| shared(input)).max().filter(|best| *best > 0)?;
            let mut closest = inputs.iter().enumerate().filter(|(_, (_, input))| shared(input) == best);
            closest
                .next()
                .filter(|_| closest.next().is_none())
                .map(|(index, (place, _))| (index, place.as_str()))
        };
        let first =
            self.missing.iter().min_by_key(|record| origin(record).map_or(usize::MAX, |(index, _)| index));
        let Some(first) = first else { return String::new() };
        let verb = if has_committed { "moved past" } else { "read" };
        let input = origin(first).map_or("all of its input", |(_, place)| place);
        format!(
            "{} never reached {}, although the service had {verb} {input}.",
            and_more(first, self.missing.len()),
            first.stream
        )
    }

    /// Returns a clause about the records that are duplicated or changed, if there are any.
    pub(super) fn describe_duplicates(&self) -> Option<String> {
        let extra = self.extra.first().map(|first| {
            format!("{} had {} once too often", first.stream, and_more(first, self.extra.len()))
        });
        let changed = self.changed.first().map(|(expected, found)| {
            format!(
                "{} had {} instead of {}",
                found.stream,
                found.text,
                and_more(expected, self.changed.len())
            )
        });
        let clauses = Vec::from_iter(extra.into_iter().chain(changed));
        (!clauses.is_empty()).then(|| clauses.join(", and ") + ".")
    }
}

/// Returns the fields for which two runs have the same records, or `None` if there are none.
fn stable_fields(
    runs: [&[Record]; 2],
    names: &BTreeSet<String>,
    input_values: &BTreeSet<String>,
) -> Option<BTreeSet<String>> {
    let agree = |compared: &BTreeSet<String>| {
        let [first, second] = runs.map(|run| {
            Vec::from_iter(count(run, compared).into_iter().map(|(fields, (count, _))| (fields, count)))
        });
        !compared.is_empty() && first == second
    };
    let stable =
        BTreeSet::from_iter(names.iter().filter(|name| agree(&BTreeSet::from([(*name).clone()]))).cloned());
    // A sequence number has the same values in both runs, but in other records.
    let is_from_input = |name: &&String| {
        runs[0]
            .iter()
            .all(|record| fields(record).get(*name).is_none_or(|value| input_values.contains(value)))
    };
    let (from_input, others): (Vec<_>, Vec<_>) = stable.iter().partition(is_from_input);
    let without_one = others
        .into_iter()
        .chain(from_input)
        .map(|dropped| stable.iter().filter(|name| *name != dropped).cloned().collect());
    let compared = [stable.clone()].into_iter().chain(without_one).find(agree)?;
    // If the remaining fields are the same in all records, a duplicate would hide a loss.
    (count(runs[0], &compared).len() > 1 || count(runs[0], names).len() == 1).then_some(compared)
}

fn count(records: &[Record], compared: &BTreeSet<String>) -> Counts {
    let mut counts = Counts::new();
    for record in records {
        counts.entry(project(record, compared)).or_insert_with(|| (0, show(record))).0 += 1;
    }
    counts
}

fn project(record: &Record, compared: &BTreeSet<String>) -> Fields {
    fields(record).into_iter().filter(|(name, _)| compared.contains(name)).collect()
}

fn fields((key, value): &Record) -> Fields {
    let mut fields = Fields::new();
    for (name, text) in [("key", key), ("value", value)] {
        text.iter().for_each(|text| add_text(&mut fields, name, text));
    }
    fields
}

/// Adds the leaves of JSON, or the words of other text.
fn add_text(fields: &mut Fields, name: &str, text: &str) {
    if let Ok(json @ (Value::Object(_) | Value::Array(_))) = serde_json::from_str(text) {
        return add_json(fields, name, &json);
    }
    let words =
        text.split(|c: char| c.is_whitespace() || "|,;\"{}".contains(c)).filter(|word| !word.is_empty());
    match &Vec::from_iter(words)[..] {
        [] => drop(fields.insert(name.to_owned(), text.to_owned())),
        [word] => drop(fields.insert(name.to_owned(), (*word).to_owned())),
        words => fields.extend(
            (1..).zip(words).map(|(number, word)| (format!("word {number} of {name}"), (*word).to_owned())),
        ),
    }
}

fn add_json(fields: &mut Fields, name: &str, json: &Value) {
    match json {
        Value::Object(object) => {
            object.iter().for_each(|(key, value)| add_json(fields, &format!("{name}.{key}"), value))
        }
        Value::Array(items) => {
            (0..).zip(items).for_each(|(index, item)| add_json(fields, &format!("{name}[{index}]"), item))
        }
        Value::String(text) => add_text(fields, name, text),
        other => drop(fields.insert(name.to_owned(), other.to_string())),
    }
}

fn show((key, value): &Record) -> String {
    let text =
        value.clone().unwrap_or_else(|| format!("the tombstone of {}", key.as_deref().unwrap_or("no key")));
    text.char_indices().nth(MAX_SHOWN).map_or_else(|| text.clone(), |(end, _)| format!("{}…", &text[..end]))
}

fn and_more(first: &Shown, count: usize) -> String {
    if count > 1 { format!("{} and {} more", first.text, count - 1) } else { first.text.clone() }
}

fn records(count: usize) -> String {
    if count == 1 { "1 record".to_owned() } else { format!("{count} records") }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn output(streams: &[(&str, &[&str])]) -> Output {
        let records =
            |values: &[&str]| values.iter().map(|value| (None, Some((*value).to_owned()))).collect();
        streams.iter().map(|(name, values)| ((*name).to_owned(), records(values))).collect()
    }

    fn inputs() -> Vec<(String, Record)> {
        let input = |(offset, order)| {
            (format!("in-0 offset {offset}"), (None, Some(format!(r#"{{"order":"{order}"}}"#))))
        };
        ["a", "b", "c"].into_iter().enumerate().map(input).collect()
    }

    fn expect(first: &[&str], second: &[&str]) -> Expected {
        Expected::new(&output(&[("out", first)]), &output(&[("out", second)]), &inputs())
    }

    /// Returns the clause about the missing records, or else about the others.
    fn verdict(expected: &Expected, streams: &[(&str, &[&str])]) -> String {
        let difference = expected.compare(&output(streams));
        let missing = difference.describe_missing(&inputs(), true);
        if missing.is_empty() { difference.describe_duplicates().unwrap_or_default() } else { missing }
    }

    #[test]
    fn fields_that_differ_without_faults_are_ignored_and_named() {
        let expected = expect(
            &[r#"{"id":"a","at":1}"#, r#"{"id":"b","at":2}"#],
            &[r#"{"id":"b","at":3}"#, r#"{"at":4,"id":"a"}"#],
        );
        assert!(expected.notes[0].ends_with("those runs: value.at."), "{:?}", expected.notes);
        assert_eq!(verdict(&expected, &[("out", &[r#"{"id":"b","at":8}"#, r#"{"id":"a","at":9}"#])]), "");
        assert_eq!(
            verdict(&expected, &[("out", &[r#"{"id":"a","at":8}"#, r#"{"id":"a","at":9}"#])]),
            r#"{"id":"b","at":2} never reached out, although the service had moved past in-0 offset 1."#
        );
    }

    #[test]
    fn duplicate_is_not_a_loss() {
        let expected = expect(&["a", "b"], &["a", "b"]);
        assert_eq!(verdict(&expected, &[("out", &["a", "b", "a"])]), "out had a once too often.");
    }

    #[test]
    fn sequence_number_that_moves_to_another_record_is_ignored() {
        let expected = expect(&["1|a", "2|b", "3|c"], &["1|b", "2|a", "3|c"]);
        assert_eq!(verdict(&expected, &[("out", &["7|c", "8|a", "9|b"])]), "");
    }

    #[test]
    fn shifted_sequence_numbers_neither_cause_nor_hide_a_loss() {
        let expected = expect(&["1|a", "2|b", "3|c"], &["1|a", "2|b", "3|c"]);
        assert!(!verdict(&expected, &[("out", &["1|a", "2|a", "3|b", "4|c"])]).contains("never"));
        assert!(verdict(&expected, &[("out", &["1|a", "2|c"])]).contains("never"));
    }

    #[test]
    fn dead_letter_is_not_lost_but_an_unrelated_record_replaces_nothing() {
        let expected = expect(&["ok a", "ok b"], &["ok a", "ok b"]);
        assert_eq!(
            verdict(&expected, &[("out", &["ok a"]), ("dead", &["b"])]),
            "dead had b instead of ok b."
        );
        assert!(verdict(&expected, &[("out", &["ok a", "ok heartbeat"])]).starts_with("ok b never"));
    }

    #[test]
    fn output_without_an_identifying_field_is_not_compared() {
        for (first, second) in [(&["x 1", "x 2"][..], &["x 3", "x 4"][..]), (&["a", "b"], &["a", "b", "c"])] {
            let expected = expect(first, second);
            assert!(expected.is_empty() && expected.notes[0].starts_with("Not compared: out"));
        }
    }
}
