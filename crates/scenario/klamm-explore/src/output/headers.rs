//! Compares the headers of a topic's records, as far as two runs without faults agree about them.

use klamm_sorted::{SortedMap, SortedSet};

use super::comparison::Comparison;
use super::difference::{MAX_SHOWN, Shown};
use super::topic::{Arrival, list, tally};
use crate::service::Record;
use crate::text::{count, truncate};

/// The headers that a topic's records must have.
#[derive(Debug, Clone)]
pub(super) struct ExpectedHeaders {
    /// The first run's records, by [`Arrival::expected`]. Equal records can differ in headers.
    records: SortedMap<usize, Vec<Record>>,
    /// The headers whose values differ between the runs, such as a trace id. They must be present.
    volatile: SortedSet<String>,
    /// The headers that a record has in only one of the runs. They are not compared.
    optional: SortedSet<String>,
}

/// How the headers of a topic's records differ from the expected ones.
pub(super) struct HeaderChange {
    pub(super) clause: String,
    /// The headers that were equal in both runs without faults, and that a record has lost or
    /// changed.
    pub(super) broken: SortedSet<String>,
}

impl ExpectedHeaders {
    pub(super) fn learn(runs: [&[Arrival<'_>]; 2]) -> Self {
        let mut headers =
            Self { records: SortedMap::new(), volatile: SortedSet::new(), optional: SortedSet::new() };
        for arrival in runs[0] {
            headers.records.entry(arrival.expected).or_default().push(arrival.record.clone());
        }
        for name in names(runs.into_iter().flatten().map(|arrival| arrival.record)) {
            let all_values = runs
                .map(|run| tally(run.iter().map(|arrival| (arrival.expected, values(arrival.record, name)))));
            let presence = runs
                .map(|run| tally(run.iter().map(|arrival| (arrival.expected, has(arrival.record, name)))));
            if presence[0] != presence[1] {
                headers.optional.insert(name.to_owned());
            } else if all_values[0] != all_values[1] {
                headers.volatile.insert(name.to_owned());
            }
        }
        headers
    }

    /// Returns sentences about the headers that are not compared completely.
    pub(super) fn limits(&self) -> Vec<String> {
        let mut sentences = Vec::new();
        if !self.volatile.is_empty() {
            let names = list(&self.volatile);
            sentences
                .push(format!("Headers that only had to be present, because their values vary: {names}."));
        }
        if !self.optional.is_empty() {
            let names = list(&self.optional);
            sentences.push(format!("Headers that were ignored, because their presence varies: {names}."));
        }
        sentences
    }

    /// Returns how the headers differ, if they do.
    pub(super) fn compare(
        &self,
        topic: &str,
        run: &[Arrival<'_>],
        comparison: &Comparison,
    ) -> Option<HeaderChange> {
        let (mut changed, mut example, mut broken) = (0_usize, None, SortedSet::new());
        for Arrival { expected, record } in run {
            let usual = &self.records[expected];
            let mut compared = names(usual.iter().chain([*record]));
            compared.retain(|name| !self.optional.contains(*name) && !comparison.ignores_header(name));
            compared.retain(|name| !usual.iter().any(|usual| self.is_same(record, usual, name)));
            changed += usize::from(!compared.is_empty());
            for name in compared {
                let is_added =
                    usual.iter().any(|usual| values(record, name).starts_with(&values(usual, name)));
                let is_broken = !is_added && !self.volatile.contains(name);
                if example.is_none() || (is_broken && broken.is_empty()) {
                    example = Some(format!(
                        "{} {}",
                        Shown::new(topic, record).text,
                        describe(record, &usual[0], name)
                    ));
                }
                if is_broken {
                    broken.insert(name.to_owned());
                }
            }
        }
        let clause = format!("the headers of {} in {topic} changed: {}.", count(changed, "record"), example?);
        Some(HeaderChange { clause, broken })
    }

    fn is_same(&self, record: &Record, usual: &Record, name: &str) -> bool {
        if self.volatile.contains(name) {
            has(record, name) == has(usual, name)
        } else {
            values(record, name) == values(usual, name)
        }
    }
}

fn names<'a>(records: impl Iterator<Item = &'a Record>) -> SortedSet<&'a str> {
    records.flat_map(|record| &record.headers).map(|header| header.name.as_str()).collect()
}

fn has(record: &Record, name: &str) -> bool {
    record.headers.iter().any(|header| header.name == name)
}

/// Returns the values of a header, which a record can have several times.
fn values<'a>(record: &'a Record, name: &str) -> Vec<Option<&'a str>> {
    record.headers.iter().filter(|header| header.name == name).map(|header| header.value.as_deref()).collect()
}

/// Returns a predicate about a header that differs, such as "lacked the header tenant".
fn describe(record: &Record, usual: &Record, name: &str) -> String {
    let show = |record: &Record| {
        let values = Vec::from_iter(values(record, name).into_iter().map(|value| value.unwrap_or("null")));
        format!("{name}={}", truncate(&values.join(","), MAX_SHOWN))
    };
    if !has(record, name) {
        format!("lacked the header {name}")
    } else if has(usual, name) {
        format!("had the header {} instead of {}", show(record), show(usual))
    } else {
        format!("had the new header {}", show(record))
    }
}
