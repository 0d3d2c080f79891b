//! Checks a topic's records and a group's commits, with the conditions of the tests' waits.

use klamm_common::trace::phrases::count;
use klamm_world::World;
use klamm_world::wait::{self, LogEnds, NotYet, RecordCounter};

use super::Runner;
use crate::backend::Backend;
use crate::report::Failure;

impl<T: Backend> Runner<T> {
    pub(super) fn check_records(&self, topic: &str, at_least: usize) -> Vec<Failure> {
        let failure = self.backend.with_world(|world| {
            let reason = wait::check_records(world, topic, at_least, &mut RecordCounter::default()).err()?;
            let expected = format!("at least {}", count(at_least, "committed record"));
            Some(Failure::new(format!("topic {topic}"), expected, describe(world, reason)))
        });
        Vec::from_iter(failure.flatten())
    }

    pub(super) fn check_caught_up(&self, group: &str, expected: bool) -> Option<Failure> {
        let actual = self.backend.with_world(|world| {
            match wait::check_caught_up(
                world,
                &[],
                &group.to_owned().into(),
                &LogEnds::default(),
                &mut RecordCounter::default(),
            ) {
                Ok(_) if expected => None,
                Ok(_) => Some("it has committed every record".to_owned()),
                Err(NotYet::Blocked(_)) if !expected => None,
                Err(reason) => Some(describe(world, reason)),
            }
        })??;
        Some(Failure::new(format!("group {group}"), format!("caught-up #{expected}"), actual))
    }
}

fn describe(world: &World, reason: NotYet) -> String {
    match reason {
        NotYet::Blocked(blockers) => wait::describe_blockers(world, &blockers).trim_start().to_owned(),
        NotYet::UnsupportedGroup(message) => message,
    }
}
