//! Checks a topic's records and a group's commits, with the conditions of the tests' waits.

use klamm_common::trace::phrases::count;
use klamm_history::wait::{self, LeaderLog, LogEnds, NotYet, RecordCounter};
use klamm_world::World;

use klamm_history::{Host, Identity, Reader};

use super::Runner;
use super::result_lines::count_records;
use crate::backend::Backend;
use crate::report::Failure;

impl<T: Backend> Runner<T> {
    pub(super) fn check_records(&self, topic: &str, at_least: usize) -> Vec<Failure> {
        let failure = self.backend.with_world(|world| {
            let reason =
                wait::check_records(world, topic, at_least, &mut self.earlier_records.borrow_mut()).err()?;
            let expected = format!("at least {}", count(at_least, "committed record"));
            Some(Failure::new(format!("topic {topic}"), expected, describe(world, reason)))
        });
        Vec::from_iter(failure.flatten())
    }

    pub(super) fn check_caught_up(&self, group: &str, expected: bool) -> Option<Failure> {
        let actual = self.backend.with_world(|world| {
            if expected && let Some(topics) = self.topics_to_fetch(group) {
                return self.unfetched(world, group, topics);
            }
            match wait::check_caught_up(
                world,
                &[],
                &group.to_owned().into(),
                &LogEnds::default(),
                &mut self.earlier_records.borrow_mut(),
                &mut RecordCounter::default(),
            ) {
                Ok(()) if expected => None,
                Ok(()) => Some("it has committed every record".to_owned()),
                Err(NotYet::Blocked(_)) if !expected => None,
                Err(reason) => Some(describe(world, reason)),
            }
        })??;
        Some(Failure::new(format!("group {group}"), format!("caught-up #{expected}"), actual))
    }

    /// Returns the topics of a group that stands for an application without commits.
    pub(super) fn topics_to_fetch(&self, group: &str) -> Option<&[String]> {
        self.fetched_topics.as_deref().filter(|_| !self.members.of_group.contains_key(group))
    }

    /// Returns a clause about a partition that no consumer of the application has fetched to its
    /// end.
    fn unfetched(&self, world: &World, group: &str, topics: &[String]) -> Option<String> {
        for partition in topics.iter().filter_map(|topic| wait::partitions_of(world, topic)).flatten() {
            if let Ok(log) = LeaderLog::of(world, &partition)
                && let Err(blocker) = self.earlier_records.borrow_mut().check(world, &log)
            {
                return Some(describe(world, blocker.into()));
            }
            let mut readers = vec![Reader::Group(group.to_owned().into())];
            for reach in world.history().readers_of(world, &partition).connections {
                let Identity { client_id, host } = reach.identity;
                if *host != Host::Simulated && self.consumers.get(client_id).is_none() {
                    readers.extend(reach.readers);
                }
            }
            let mut least: Option<usize> = None;
            for reader in &readers {
                let (ends, mut counter) = (LogEnds::default(), RecordCounter::default());
                let progress = wait::group_progress(world, reader, [partition.clone()], &ends, &mut counter);
                let counts =
                    progress.partitions.into_iter().filter_map(|it| Some(it.records.ok()?.unfetched));
                least = counts.chain(least).min();
            }
            match least {
                Some(0) => {}
                Some(records) => {
                    return Some(format!(
                        "the application has not fetched {} of {partition}",
                        count_records(records)
                    ));
                }
                None => return Some(format!("{partition} cannot be read")),
            }
        }
        None
    }
}

fn describe(world: &World, reason: NotYet) -> String {
    match reason {
        NotYet::Blocked(blockers) => {
            klamm_diagnosis::explain::describe_blockers(world, &blockers).trim_start().to_owned()
        }
        NotYet::UnsupportedGroup(message) => message,
    }
}
