//! Compares a service's output with that of its two runs without faults.
//!
//! Every expected record must be there with the same fields, whatever identifies it. The identity
//! only decides which record a failure names, and whether that is lost or changed.
//!
//! - `fields.rs` splits a record into fields, and `identity.rs` finds those that identify it.
//! - `topic.rs` learns and compares the records of one topic.
//! - `headers.rs` and `order.rs` compare the headers and the order of the records that are equal.
//! - `difference.rs` has the result, and describes it.

mod comparison;
mod difference;
mod fields;
mod headers;
mod identity;
mod order;
mod overtaking;
#[cfg(test)]
pub(crate) mod tests;
mod topic;

pub use self::comparison::{Comparison, Detail, FieldPattern};
pub(crate) use self::difference::{Difference, Symptoms};
use klamm_sorted::{SortedMap, SortedSet};

use self::difference::{ChangedDetail, Shown};
use self::fields::{Fields, contains_input, fields};
use self::headers::{ExpectedHeaders, HeaderChange};
use self::order::ExpectedOrder;
use self::topic::{ExpectedTopic, TopicSample, list};
use crate::explanation::Suggestion;
use crate::service::{Input, OBSERVED, Output, Record};

/// The option that accepts missing records if later ones have the same keys.
pub(crate) const LAST_PER_KEY: &str = "--last-per-key";

/// The headers and the order of a topic's records.
#[derive(Debug, Clone)]
struct ExpectedDetails {
    headers: ExpectedHeaders,
    order: ExpectedOrder,
}

/// The output that each run must have.
#[derive(Debug, Clone)]
pub(crate) struct ExpectedOutput {
    topics: SortedMap<String, ExpectedTopic>,
    details: SortedMap<String, ExpectedDetails>,
    /// For a topic with repeated keys, what `--last-per-key` would expect.
    last_per_key: SortedMap<String, ExpectedTopic>,
    /// The topics that differ between the runs without faults.
    incomparable: SortedSet<String>,
    inputs: Vec<Input>,
    comparison: Comparison,
    /// Sentences about what is compared.
    pub(crate) notes: Vec<String>,
    /// Sentences about what cannot be compared, which keep the exploration from passing.
    pub(crate) gaps: Vec<String>,
}

impl ExpectedOutput {
    /// Learns from two runs without faults, to which these inputs were fed.
    pub(crate) fn learn(runs: [&Output; 2], inputs: &[Input], comparison: &Comparison) -> Self {
        let mut expected = Self {
            topics: SortedMap::new(),
            details: SortedMap::new(),
            last_per_key: SortedMap::new(),
            incomparable: SortedSet::new(),
            inputs: inputs.to_vec(),
            comparison: comparison.clone(),
            notes: Vec::new(),
            gaps: Vec::new(),
        };
        let input_fields: Vec<Fields> = inputs.iter().map(|input| fields(&input.record)).collect();
        let names: SortedSet<&String> = runs.iter().flat_map(|run| run.keys()).collect();
        for name in &names {
            if comparison.ignores_topic(name) {
                expected.notes.push(format!("Not compared, because of --ignore-topic: {name}."));
                continue;
            }
            let is_compacted = runs.iter().filter_map(|run| run.get(*name)).any(|topic| topic.is_compacted);
            expected.learn_topic(&TopicSample {
                name,
                runs: runs.map(|run| records(run, name)),
                inputs: &input_fields,
                comparison,
                is_last_per_key: is_compacted || comparison.is_last_per_key(name),
            });
        }
        if names.is_empty() && !comparison.ignored_topics.iter().any(|pattern| pattern == "*") {
            expected.gaps.push(
                "The service wrote to no topic, so no output was compared. Pass --observe COMMAND to show what \
                 it has written elsewhere, or --ignore-topic '*' to check only that it reads every record."
                    .to_owned(),
            );
        }
        let has_order = expected.details.values().any(|details| details.order.compared > 0);
        if comparison.required.contains(&Detail::Order) && !has_order {
            expected.gaps.push(
                "--require-same order checked nothing. It needs two different output records that have the same \
                 key, come from the same input partition, and have the same order in both runs without faults."
                    .to_owned(),
            );
        }
        if !comparison.ignored_headers.is_empty() {
            let names = comparison.ignored_headers.join(", ");
            expected.notes.push(format!("Not compared, because of --ignore-header: {names}."));
        }
        expected
    }

    fn learn_topic(&mut self, sample: &TopicSample<'_>) {
        let name = sample.name;
        if sample.has_repeated_keys()
            && !sample.is_last_per_key
            && let Ok(alternative) = ExpectedTopic::learn(&TopicSample { is_last_per_key: true, ..*sample })
        {
            self.last_per_key.insert(name.to_owned(), alternative);
        }
        match ExpectedTopic::learn(sample) {
            Ok(topic) => {
                let [first, second] = sample.runs.map(|records| topic.arrivals(records));
                let headers = ExpectedHeaders::learn([&first, &second]);
                let order = ExpectedOrder::learn([&first, &second], &topic.origins(), &self.inputs);
                let sentences = [topic.describe()].into_iter().chain(headers.limits()).chain(order.limit());
                self.notes.push(Vec::from_iter(sentences).join(" "));
                self.details.insert(name.to_owned(), ExpectedDetails { headers, order });
                self.gaps.extend(topic.blind_spot());
                self.topics.insert(name.to_owned(), topic);
            }
            Err(problem) => {
                let mut sentences = vec![format!("Not compared: {name}, because {}.", problem.reason)];
                let last_per_key = self.last_per_key.contains_key(name).then(|| suggest_last_per_key(name));
                let suggestions =
                    last_per_key.into_iter().chain(problem.suggestions).chain(suggest_ignoring(name));
                sentences.extend(suggestions.map(|suggestion| suggestion.to_string()));
                self.gaps.push(sentences.join(" "));
                self.incomparable.insert(name.to_owned());
            }
        }
    }

    /// Returns whether no output is compared.
    pub(crate) fn is_empty(&self) -> bool {
        self.topics.is_empty()
    }

    pub(crate) fn compare(&self, output: &Output) -> Difference {
        let mut difference = Difference::default();
        let dead_inputs = self.add_new_topics(output, &mut difference);
        for (name, topic) in &self.topics {
            let records = records(output, name);
            let mut of_topic = topic.compare(records);
            let is_replaced =
                |record: &mut Shown| record.input.is_some_and(|input| dead_inputs.contains(&input));
            difference.replaced.extend(of_topic.missing.extract_if(.., is_replaced));
            let is_equal_per_key = self
                .last_per_key
                .get(name)
                .is_some_and(|alternative| alternative.compare(records).is_complete());
            if of_topic.is_complete() {
                of_topic.suggestions.clear();
            } else if is_equal_per_key {
                of_topic.suggestions = vec![suggest_last_per_key(name)];
            }
            difference.append(of_topic);
        }
        // Ignoring a topic neither brings a record back, nor helps if nothing else is compared.
        let changed_topics = difference.changed_topics();
        if difference.missing.is_empty() && self.topics.keys().any(|name| !changed_topics.contains(name)) {
            difference.suggestions.extend(changed_topics.iter().filter_map(|name| suggest_ignoring(name)));
        }
        difference
    }

    /// Like [`Self::compare`], and also compares the headers and the order. `inputs` are the run's.
    pub(crate) fn compare_in_detail(&self, output: &Output, inputs: &[Input]) -> Difference {
        let mut difference = self.compare(output);
        for (name, ExpectedDetails { headers, order }) in &self.details {
            let arrivals = self.topics[name].arrivals(records(output, name));
            let mut add = |detail, clause, is_broken: bool| {
                let is_failure = is_broken || self.comparison.required.contains(&detail);
                difference.details.push(ChangedDetail { detail, topic: name.clone(), clause, is_failure });
            };
            if let Some(clause) = order.compare(name, &arrivals, inputs) {
                add(Detail::Order, clause, false);
            }
            if let Some(HeaderChange { clause, broken }) = headers.compare(name, &arrivals, &self.comparison)
            {
                add(Detail::Headers, clause, !broken.is_empty());
                difference.suggestions.extend(suggest_ignoring_headers(broken));
            }
        }
        difference
    }

    /// Adds the records of the topics that are empty without faults. Returns the indexes of the
    /// inputs that have a dead letter there.
    fn add_new_topics(&self, output: &Output, difference: &mut Difference) -> SortedSet<usize> {
        let mut dead_inputs = SortedSet::new();
        for (name, topic) in output {
            let is_known = self.topics.contains_key(name) || self.incomparable.contains(name);
            if is_known || self.comparison.ignores_topic(name) {
                continue;
            }
            for record in &topic.records {
                // Equal inputs need a dead letter each.
                let contained = (0..self.inputs.len())
                    .filter(|index| contains_input(record, &self.inputs[*index].record));
                match contained.min_by_key(|index| dead_inputs.contains(index)) {
                    Some(input) => {
                        dead_inputs.insert(input);
                        difference
                            .dead_letters
                            .push(Shown { input: Some(input), ..Shown::new(name, record) });
                    }
                    None => difference.unexpected.push(Shown::new(name, record)),
                }
            }
        }
        dead_inputs
    }
}

fn records<'a>(output: &'a Output, topic: &str) -> &'a [Record] {
    output.get(topic).map_or(&[], |topic| &topic.records)
}

fn suggest_last_per_key(topic: &str) -> Suggestion {
    let claim =
        format!("each record in {topic} replaces the earlier ones with its key, so that they may be lost");
    Suggestion::new(claim, LAST_PER_KEY, topic)
}

fn suggest_ignoring_headers(names: SortedSet<String>) -> Option<Suggestion> {
    let claim = format!("{} may be missing, or have any value", list(&names));
    (!names.is_empty()).then(|| Suggestion::repeated(claim, "--ignore-header", names))
}

fn suggest_ignoring(topic: &str) -> Option<Suggestion> {
    let claim = format!("records in {topic} may be lost or incorrect");
    (topic != OBSERVED).then(|| Suggestion::new(claim, "--ignore-topic", topic))
}
