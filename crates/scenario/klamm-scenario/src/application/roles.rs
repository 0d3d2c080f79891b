//! Matches the topics and the group of a scenario with those of a service.

use std::fmt;

use klamm_sorted::SortedSet;
use klamm_world::Fault;

use super::ApplicationScenario;
use super::rename::{self, Subject};
use crate::line::Scenario;
use crate::step::Step;

/// The topics and groups that a service uses, or that a scenario expects it to.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Roles {
    pub inputs: SortedSet<String>,
    pub outputs: SortedSet<String>,
    pub groups: SortedSet<String>,
}

/// A name of a scenario that has been replaced by that of a service.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Renamed {
    pub(super) subject: Subject,
    pub(super) old: String,
    pub(super) new: String,
}

impl fmt::Display for Renamed {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "the {} {} instead of {}", self.subject.noun(), self.new, self.old)
    }
}

/// The reason that a scenario cannot test a service.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum Mismatch {
    #[error("it expects the service to read the topic {0}")]
    Input(String),
    #[error("it expects the service to write to the topic {0}")]
    Output(String),
    #[error("the service uses none of its topics")]
    Topics,
}

impl ApplicationScenario {
    /// Returns the names that the scenario has for the topics and the group of an application.
    /// Without an `application` line, they follow from the steps.
    fn roles(&self, lines: &Scenario, service: &Roles) -> Roles {
        if let Some(application) = self.application() {
            return Roles {
                inputs: application.consumes.iter().cloned().collect(),
                outputs: application.produces.iter().cloned().collect(),
                groups: application.group.iter().cloned().collect(),
            };
        }
        let mut roles = Roles { groups: self.foreign_groups(lines), ..Roles::default() };
        roles.inputs = self.input_topics().into_iter().collect();
        if roles.inputs.is_empty() {
            let topics = if service.inputs.is_empty() { &mut roles.outputs } else { &mut roles.inputs };
            topics.extend(self.topics().into_iter().map(str::to_owned));
        }
        roles
    }

    /// Returns the topic that the `application` line consumes. Without that line, returns the
    /// topics to which the steps write.
    pub fn input_topics(&self) -> Vec<String> {
        match self.application() {
            Some(application) => Vec::from_iter(application.consumes.clone()),
            None => self.written_topics().into_iter().map(str::to_owned).collect(),
        }
    }

    /// Returns the groups that these lines name, except those of the scenario's own consumers.
    pub(super) fn foreign_groups(&self, lines: &Scenario) -> SortedSet<String> {
        let mut groups: SortedSet<String> = rename::names(lines, Subject::Group);
        for planned in &self.run.steps {
            match &planned.step {
                Step::Consumer(spec) => {
                    groups
                        .retain(|name| spec.member.group.as_ref().is_none_or(|own| *own.group_id != **name));
                }
                Step::ShareConsumer { group, .. } => groups.retain(|name| name != group),
                _ => {}
            }
        }
        groups
    }

    /// Returns a new name for each role of which the scenario and the service have exactly one.
    pub(super) fn names_for(&self, lines: &Scenario, service: &Roles) -> Vec<Renamed> {
        let (own, mut renamed) = (self.roles(lines, service), Vec::new());
        for (subject, old, new) in [
            (Subject::Topic, &own.inputs, &service.inputs),
            (Subject::Topic, &own.outputs, &service.outputs),
            (Subject::Group, &own.groups, &service.groups),
        ] {
            if let ([old], [new]) = (&Vec::from_iter(old)[..], &Vec::from_iter(new)[..])
                && old != new
            {
                renamed.push(Renamed { subject, old: (*old).clone(), new: (*new).clone() });
            }
        }
        renamed
    }

    /// Checks that a service uses the topics that the scenario is about.
    ///
    /// # Errors
    ///
    /// Returns the first difference.
    pub fn check_topics(&self, service: &Roles) -> Result<(), Mismatch> {
        if let Some(application) = self.application() {
            if let Some(topic) = application.consumes.as_ref().filter(|it| !service.inputs.contains(*it)) {
                return Err(Mismatch::Input(topic.clone()));
            }
            if let Some(topic) = application.produces.as_ref().filter(|it| !service.outputs.contains(*it)) {
                return Err(Mismatch::Output(topic.clone()));
            }
        }
        let topics: Vec<&str> = self.topics();
        let mut used = service.inputs.iter().chain(&service.outputs);
        if topics.is_empty() || used.any(|topic| topics.contains(&topic.as_str())) {
            Ok(())
        } else {
            Err(Mismatch::Topics)
        }
    }

    /// Returns whether a step acts on the application's group, and does not only wait for it.
    pub const fn needs_group(&self) -> bool {
        self.acts_on_group
    }

    /// Returns whether a fault waits for the application to commit.
    pub fn needs_commits(&self) -> bool {
        self.run.steps.iter().any(|planned| match &planned.step {
            Step::Inject(all) => all.iter().any(|it| matches!(it.fault, Fault::RebalanceMidBatch { .. })),
            _ => false,
        })
    }
}
