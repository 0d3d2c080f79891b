//! Gives the records of a scenario the contents that an application can parse.
//!
//! Steps and expectations keep the records' names. The producers translate a name to its contents,
//! and whatever reads a record translates its value back.

use std::borrow::Cow;
use std::sync::Arc;

use klamm_common::TopicPartition;
use klamm_diagnosis::Finding;
use klamm_sorted::{SortedMap, SortedSet};
use klamm_world::Fault;

use super::ApplicationScenario;
use crate::step::{Inject, LoadSpec, Send, Step};

/// The key, value and headers of a record.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct RecordContent {
    pub key: Option<Vec<u8>>,
    pub value: Option<Vec<u8>>,
    pub headers: Vec<(Vec<u8>, Option<Vec<u8>>)>,
}

/// A record that a scenario's steps can write to a topic with supplied contents.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ScenarioRecord {
    /// The record's name, or `None` for a tombstone or an undecodable record.
    pub name: Option<String>,
    pub partition: TopicPartition,
    pub content: RecordContent,
}

/// An error from [`ApplicationScenario::with_contents`].
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct TooFewRecords {
    pub topic: String,
    pub needed: usize,
    pub given: usize,
}

/// The records of a scenario that have supplied contents.
#[derive(Debug, Default)]
pub struct SuppliedRecords {
    /// The records in the order of their steps.
    all: Vec<ScenarioRecord>,
    /// The index of each name's first record, by topic.
    by_name: SortedMap<String, SortedMap<String, usize>>,
    by_value: SortedMap<Vec<u8>, usize>,
}

impl SuppliedRecords {
    /// Returns the records in the order of their steps. A load may end before its last one.
    pub fn all(&self) -> &[ScenarioRecord] {
        &self.all
    }

    /// Returns the record with this name, if its topic has supplied contents.
    pub(crate) fn get(&self, topic: &str, name: &str) -> Option<&ScenarioRecord> {
        Some(&self.all[*self.by_name.get(topic)?.get(name)?])
    }

    /// Returns the name of the record with a value. Without supplied contents, they are the same.
    pub(crate) fn name_of<'a>(&'a self, value: &'a [u8]) -> Cow<'a, str> {
        self.supplied_name(value).map_or_else(|| String::from_utf8_lossy(value), Cow::Borrowed)
    }

    /// Returns the name of the record that was supplied with a value.
    pub(crate) fn supplied_name(&self, value: &[u8]) -> Option<&str> {
        self.all[*self.by_value.get(value)?].name.as_deref()
    }

    /// Returns the number of a finding's records that have one of these names.
    pub(crate) fn count_in(&self, finding: &Finding, names: &[String]) -> u64 {
        let (topic, mut values) = (finding.topic.as_deref().unwrap_or_default(), Vec::<&[u8]>::new());
        for name in names {
            let supplied = self.get(topic, name).and_then(|record| record.content.value.as_deref());
            values.push(supplied.unwrap_or(name.as_bytes()));
        }
        finding.count_values(&values)
    }

    fn push(&mut self, record: ScenarioRecord) {
        if let Some(name) = &record.name {
            let names = self.by_name.entry(record.partition.topic.to_string()).or_default();
            names.entry(name.clone()).or_insert(self.all.len());
            if let Some(value) = &record.content.value {
                self.by_value.entry(value.clone()).or_insert(self.all.len());
            }
        }
        self.all.push(record);
    }
}

/// The contents for one topic that no record has yet.
struct Supply<'a> {
    contents: std::slice::Iter<'a, RecordContent>,
    /// The number of contents that the remaining loads share, and the number of those loads.
    for_loads: usize,
    loads: usize,
}

impl<'a> Supply<'a> {
    /// Reserves one of the contents for each name. A load needs at least one more.
    fn new(steps: &[&Step], topic: &str, contents: &'a [RecordContent]) -> Result<Self, TooFewRecords> {
        let (mut names, mut loads) = (SortedSet::new(), 0);
        for step in steps {
            match step {
                Step::Send { send, .. } if *send.to.topic == *topic && !send.tombstone => {
                    names.extend(&send.records)
                }
                Step::Load { load, .. } if *load.to.topic == *topic => loads += 1,
                _ => {}
            }
        }
        let (needed, given) = (names.len() + loads, contents.len());
        if given < needed {
            return Err(TooFewRecords { topic: topic.to_owned(), needed, given });
        }
        Ok(Self { contents: contents.iter(), for_loads: given - names.len(), loads })
    }

    fn next(&mut self) -> RecordContent {
        self.contents.next().cloned().unwrap_or_default()
    }
}

/// Assigns the contents to the records of a scenario's steps.
#[derive(Default)]
struct Assignment<'a> {
    supplies: SortedMap<String, Supply<'a>>,
    records: SuppliedRecords,
    /// The number that follows the prefix of the next load record.
    next_number: u64,
}

impl Assignment<'_> {
    fn add_send(&mut self, send: &Send) {
        let Some(supply) = self.supplies.get_mut(&*send.to.topic) else { return };
        let key: Option<Vec<u8>> = send.key.clone().map(String::into_bytes);
        for name in &send.records {
            let mut content = match self.records.get(&send.to.topic, name) {
                _ if send.tombstone => RecordContent::default(),
                Some(earlier) => earlier.content.clone(),
                None => supply.next(),
            };
            content.key = content.key.or_else(|| key.clone());
            let name = (!send.tombstone).then(|| name.clone());
            self.records.push(ScenarioRecord { name, partition: send.to.clone(), content });
        }
    }

    /// Limits a load to its share of the contents.
    fn add_load(&mut self, load: &mut LoadSpec) {
        let Some(supply) = self.supplies.get_mut(&*load.to.topic) else { return };
        let due = load.during.map(|during| during.as_nanos().div_ceil(load.every.as_nanos()));
        let due = due.and_then(|due| usize::try_from(due).ok()).unwrap_or(usize::MAX);
        let share: usize = (supply.for_loads / supply.loads).min(due);
        (supply.for_loads, supply.loads) = (supply.for_loads - share, supply.loads - 1);
        load.first = load.first.max(self.next_number);
        self.next_number = load.first + share as u64;
        load.end = Some(self.next_number);
        let partitions = usize::try_from(load.partitions).unwrap_or(1);
        for (turn, number) in (load.first..self.next_number).enumerate() {
            let content = supply.next();
            let by_key = content.key.as_ref().map(|key| klamm_wire::partition_for_key(key, partitions));
            let mut partition = load.to.clone();
            partition.partition += i32::try_from(by_key.unwrap_or(turn % partitions)).unwrap_or(0);
            self.records.push(ScenarioRecord {
                name: Some(format!("{}{number}", load.prefix)),
                partition,
                content,
            });
        }
    }

    fn add_inserted(&mut self, inject: &Inject) {
        let Fault::InsertRecord { partition, key, value, .. } = &inject.fault else { return };
        if !self.supplies.contains_key(&*partition.topic) {
            return;
        }
        let latest = self.records.all.iter().rfind(|record| record.partition == *partition);
        let content = RecordContent {
            key: key.as_deref().or_else(|| latest?.content.key.as_deref()).map(<[u8]>::to_vec),
            value: value.as_deref().map(<[u8]>::to_vec),
            headers: Vec::new(),
        };
        self.records.push(ScenarioRecord { name: None, partition: partition.clone(), content });
    }
}

impl ApplicationScenario {
    /// Returns the scenario with these contents for the records of each topic, in order. Its loads
    /// share what the other records leave, and end when that is used up.
    ///
    /// # Errors
    ///
    /// Returns an error if a topic has too few contents.
    pub fn with_contents(
        &self,
        contents: &SortedMap<String, Vec<RecordContent>>,
    ) -> Result<Self, TooFewRecords> {
        let steps: Vec<&Step> = self.run.steps.iter().map(|planned| &planned.step).collect();
        let mut assignment = Assignment::default();
        for (topic, contents) in contents.iter() {
            assignment.supplies.insert(topic.clone(), Supply::new(&steps, topic, contents)?);
        }
        let mut scenario: Self = self.clone();
        for planned in &mut scenario.run.steps {
            match &mut planned.step {
                Step::Send { send, .. } => assignment.add_send(send),
                Step::Load { load, .. } => assignment.add_load(load),
                Step::Inject(all) => all.iter().for_each(|inject| assignment.add_inserted(inject)),
                _ => {}
            }
        }
        scenario.records = Arc::new(assignment.records);
        Ok(scenario)
    }

    /// Returns the records that have supplied contents.
    pub fn supplied_records(&self) -> &SuppliedRecords {
        &self.records
    }

    /// Returns the topics to which the steps write records.
    pub fn written_topics(&self) -> SortedSet<&str> {
        let mut topics: SortedSet<&str> = SortedSet::new();
        for planned in &self.run.steps {
            match &planned.step {
                Step::Send { send, .. } => topics.extend([&*send.to.topic]),
                Step::Load { load, .. } => topics.extend([&*load.to.topic]),
                Step::Inject(all) => topics.extend(all.iter().filter_map(|inject| match &inject.fault {
                    Fault::InsertRecord { partition, .. } => Some(&*partition.topic),
                    _ => None,
                })),
                _ => {}
            }
        }
        topics
    }
}
