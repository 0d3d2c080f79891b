//! Plays the steps of a scenario file in a session, next to a real application.

use std::fmt;
use std::sync::Arc;
use std::time::Duration;

use klamm_common::TopicPartition;
use klamm_diagnosis::Finding;
use klamm_sorted::SortedMap;

use super::{LineIndex, Session};
use crate::backend::Backend;
use crate::expect::{Expectation, Fate, GroupFact};
use crate::report::{Failure, TimelineEntry};
use crate::step::Step;
use crate::{ApplicationScenario, SuppliedRecords};

/// The time after the last step in which the application's requests can still trigger a fault.
const FIRE_TIMEOUT: Duration = Duration::from_secs(15);

/// How the steps of a scenario have ended.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub enum Ending {
    #[default]
    Passed,
    /// The step at this line did not run to its end.
    Cancelled { line: usize },
    /// The step at this line waited in vain for a group to catch up.
    NotCaughtUp { line: usize, group: String },
    /// No request matched the fault that was injected at this line.
    Unfired { line: usize },
    /// The step at this line failed for another reason.
    Failed { line: usize },
}

/// Formats the ending as a clause.
impl fmt::Display for Ending {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Passed => f.write_str("all steps passed"),
            Self::Cancelled { line } => write!(f, "the steps from line {line} did not run"),
            Self::NotCaughtUp { line, group } => write!(f, "group {group} did not catch up at line {line}"),
            Self::Unfired { line } => {
                write!(f, "no request matched the fault of line {line}, so it never fired")
            }
            Self::Failed { line } => write!(f, "a step of the scenario failed at line {line}"),
        }
    }
}

/// A producer whose load has used all of its supplied contents before its end.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ShortLoad {
    pub producer: String,
    pub records: u64,
}

/// The result of [`Session::play`].
#[derive(Debug, Default)]
pub struct Played {
    pub ending: Ending,
    pub short_loads: Vec<ShortLoad>,
    supplied: Arc<SuppliedRecords>,
    /// The number of steps that passed.
    pub passed_steps: usize,
    pub duration: Duration,
    expected_fates: Vec<ExpectedFate>,
    /// The value of each group's last `caught-up` expectation.
    expects_caught_up: SortedMap<String, bool>,
}

#[derive(Debug)]
struct ExpectedFate {
    fate: Fate,
    partition: TopicPartition,
    /// If this is empty, it applies to every record.
    records: Vec<String>,
}

impl Played {
    /// Returns whether the scenario expects what happened to all records of a finding.
    pub fn expects(&self, finding: &Finding) -> bool {
        let mut names: Vec<String> = Vec::new();
        for ExpectedFate { fate, partition, records } in &self.expected_fates {
            if fate.is_shown_by(finding, partition) {
                if records.is_empty() {
                    return true;
                }
                names.extend_from_slice(records);
            }
        }
        !names.is_empty() && self.supplied.count_in(finding, &names) == finding.count
    }

    /// Returns whether the scenario's last expectation about a group is that it has not caught up.
    pub fn expects_lag(&self, group: &str) -> bool {
        self.expects_caught_up.get(group) == Some(&false)
    }

    fn add_expectations(&mut self, step: &Step) {
        let Step::Expect { all, .. } = step else { return };
        for expectation in all.iter().cloned() {
            match expectation {
                Expectation::Fate { fate, partition, records } => {
                    self.expected_fates.push(ExpectedFate { fate, partition, records });
                }
                Expectation::Group { group, facts } => {
                    for fact in facts {
                        if let GroupFact::CaughtUp(expected) = fact {
                            self.expects_caught_up.insert(group.clone(), expected);
                        }
                    }
                }
                _ => {}
            }
        }
    }
}

impl<T: Backend> Session<T> {
    /// Runs a scenario's steps on the cluster that its header describes, until one fails.
    pub fn play(&mut self, scenario: &ApplicationScenario, on_step: &mut dyn FnMut(TimelineEntry)) -> Played {
        self.restart();
        let (lines, earlier_faults) =
            (LineIndex::new(&scenario.text), std::mem::take(&mut self.runner.faults));
        self.runner.supplied = Arc::clone(&scenario.records);
        self.runner.fetched_topics = scenario.no_commits.then(|| scenario.input_topics());
        let mut played = Played { supplied: Arc::clone(&scenario.records), ..Played::default() };
        for planned in &scenario.run.steps {
            let entry: TimelineEntry = self.runner.run_planned(&lines, planned);
            if self.is_cancelled() {
                played.ending = Ending::Cancelled { line: entry.line };
                break;
            }
            if !entry.failures.is_empty() {
                played.ending = self.failure_of(&planned.step, entry.line);
                on_step(entry);
                break;
            }
            on_step(entry);
            played.passed_steps += 1;
            played.add_expectations(&planned.step);
        }
        if played.ending == Ending::Passed
            && !self.runner.wait(FIRE_TIMEOUT, |runner| runner.unfired().is_empty())
        {
            let failures: Vec<Failure> = self.runner.unfired();
            let line = failures.iter().find_map(|failure| Some(failure.unfired.as_ref()?.line));
            played.ending = Ending::Unfired { line: line.unwrap_or_default() };
            on_step(self.runner.create_entry(None, failures));
        }
        for (name, producer) in self.runner.producers.all() {
            let short_load = |records| ShortLoad { producer: name.clone(), records };
            played.short_loads.extend(producer.load_cut_short_at().map(short_load));
        }
        self.runner.fetched_topics = None;
        self.runner.faults.splice(..0, earlier_faults);
        played.expected_fates.extend(self.own_reads());
        played.duration = self.elapsed();
        played
    }

    /// Returns the ending for a step that has just failed.
    fn failure_of(&self, step: &Step, line: usize) -> Ending {
        let expectations: &[Expectation] = match step {
            Step::AwaitFired { name, .. } if self.runner.fired(name) == 0 => {
                return Ending::Unfired { line: self.runner.line_of_fault(name).unwrap_or(line) };
            }
            Step::Expect { all, .. } => all,
            _ => &[],
        };
        for expectation in expectations {
            if let Expectation::Group { group, facts } = expectation
                && facts.contains(&GroupFact::CaughtUp(true))
                && !self.runner.members.of_group.contains_key(group)
                && self.runner.check_caught_up(group, true).is_some()
            {
                return Ending::NotCaughtUp { line, group: group.clone() };
            }
        }
        Ending::Failed { line }
    }

    /// Returns the records that the scenario's consumers have read. An application in the same
    /// group is expected to skip them.
    fn own_reads(&self) -> Vec<ExpectedFate> {
        let mut all: Vec<ExpectedFate> = Vec::new();
        for group in self.runner.members.of_group.keys() {
            for (topic, count) in self.runner.backend.topics() {
                for partition in (0..count).map(|index| TopicPartition::new(topic.clone(), index)) {
                    let reads =
                        self.runner.backend.with_world(|world| self.runner.reads(world, &partition, group));
                    let records: Vec<String> =
                        reads.into_iter().flatten().map(|record| record.name).collect();
                    if !records.is_empty() {
                        all.push(ExpectedFate {
                            fate: Fate::Skipped { group: group.clone() },
                            partition,
                            records,
                        });
                    }
                }
            }
        }
        all
    }
}
