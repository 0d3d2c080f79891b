//! A scenario that is planned to run next to a real application.

mod records;
mod rename;
mod roles;

use std::sync::Arc;
use std::time::Duration;

use klamm_common::TopicPartition;
use klamm_sorted::SortedMap;
use klamm_wire::{ApiKey, ErrorCode, KafkaVersion, Request, Response};
use klamm_world::Fault;

pub use self::records::{RecordContent, ScenarioRecord, SuppliedRecords, TooFewRecords};
use self::rename::{NewNames, Subject};
pub use self::roles::{Mismatch, Renamed, Roles};
use crate::backend::RequestOutcome;
use crate::error::ScenarioErrors;
use crate::line::{Line, Scenario};
use crate::plan::{self, ApplicationSpec, ClusterSpec, Run};
use crate::run::{requests, users};
use crate::step::{AdminOp, Inject, Step, When};

/// The time limit of a step that waits and has no `within`. It is twice the commit interval of
/// Kafka Connect, and exceeds a session timeout with the rebalance after it.
const DEFAULT_WAIT: Duration = Duration::from_mins(2);

/// The options that select one run of a scenario, and adapt it to an application.
#[derive(Debug, Clone, Default)]
pub struct ScenarioChoice {
    /// The default is the first variant.
    pub variant: Option<String>,
    /// The default is the newest release that the scenario lists.
    pub kafka_version: Option<String>,
    /// The new name of the scenario's only topic, or `OLD=NEW,OLD=NEW`.
    pub topic: Option<String>,
    /// The new name of the scenario's only group.
    pub group: Option<String>,
    /// The names of a service, which replace the scenario's where the choice is unambiguous.
    pub service: Option<Roles>,
    /// Whether the application stores its offsets outside Kafka, and so only has to fetch.
    pub no_commits: bool,
    /// The least time limit of a step that waits and has no `within`.
    pub min_wait: Duration,
}

/// An error from [`ApplicationScenario::load`].
#[derive(Debug, thiserror::Error)]
pub enum LoadError {
    #[error("{}", .0.render(false).trim())]
    Invalid(ScenarioErrors),
    /// The choice does not fit the scenario.
    #[error("{0}")]
    Choice(String),
}

/// One run of a scenario. Its header describes a cluster, on which [`Session::play`] runs its
/// steps.
///
/// [`Session::play`]: crate::Session::play
#[derive(Debug, Clone)]
pub struct ApplicationScenario {
    pub id: String,
    pub title: String,
    /// Whether the scenario lists releases that were not selected.
    pub has_other_releases: bool,
    /// The variants that the selected release has.
    pub variants: Vec<String>,
    /// The names that it has taken from the service of its [`ScenarioChoice`].
    pub renamed: Vec<Renamed>,
    /// See [`ScenarioChoice::no_commits`].
    pub no_commits: bool,
    acts_on_group: bool,
    /// The number of partitions to which each of these topics is extended after its creation.
    added_partitions: SortedMap<String, i32>,
    pub(crate) records: Arc<SuppliedRecords>,
    pub(crate) text: String,
    pub(crate) run: Run,
}

impl ApplicationScenario {
    /// Parses and validates a scenario. `name` identifies it in error messages.
    ///
    /// # Errors
    ///
    /// Returns an error if the scenario is invalid, or does not have what `choice` selects.
    pub fn load(name: &str, text: &str, choice: &ScenarioChoice) -> Result<Self, LoadError> {
        let invalid_choice = |problem: String| LoadError::Choice(format!("{name}: {problem}"));
        let mut scenario: Scenario = crate::parse(name, text).map_err(LoadError::Invalid)?;
        for (subject, given) in [(Subject::Topic, &choice.topic), (Subject::Group, &choice.group)] {
            let Some(given) = given else { continue };
            let new_names: NewNames = rename::parse(&scenario, subject, given).map_err(invalid_choice)?;
            rename::rename(&mut scenario, subject, &new_names);
        }
        let loaded: Self = Self::plan(name, text, scenario.clone(), choice)?;
        let Some(service) = &choice.service else { return Ok(loaded) };
        let mut renamed: Vec<Renamed> = loaded.names_for(&scenario, service);
        for (subject, given) in [(Subject::Topic, &choice.topic), (Subject::Group, &choice.group)] {
            renamed.retain(|renamed| renamed.subject != subject || given.is_none());
            let of_subject = renamed.iter().filter(|renamed| renamed.subject == subject);
            let new_names: NewNames = of_subject.map(|it| (it.old.clone(), it.new.clone())).collect();
            rename::rename(&mut scenario, subject, &new_names);
        }
        Ok(Self { renamed, ..Self::plan(name, text, scenario, choice)? })
    }

    fn plan(
        name: &str,
        text: &str,
        mut scenario: Scenario,
        choice: &ScenarioChoice,
    ) -> Result<Self, LoadError> {
        let release = choice.kafka_version.as_deref().map(str::parse::<KafkaVersion>).transpose();
        let release = release.map_err(|error| LoadError::Choice(error.to_string()))?;
        if let Some(release) = release
            && scenario.lines.iter().all(|line| line.keyword != "versions")
            && let Some(first) = scenario.lines.iter().position(|line| line.keyword == "scenario")
        {
            scenario.lines.insert(first + 1, Line::new("versions").arg(release.to_string()));
        }
        let default_wait: Duration = DEFAULT_WAIT.max(choice.min_wait);
        let plan =
            plan::plan_with_application(name, text, &scenario, default_wait).map_err(LoadError::Invalid)?;
        let run = select(&plan.runs, choice.variant.as_deref(), release)
            .map_err(|problem| LoadError::Choice(format!("{name}: {problem}")))?;
        let of_release = plan.runs.iter().filter(|other| other.cluster.release == run.cluster.release);
        let mut loaded = Self {
            id: plan.id.clone(),
            title: plan.title.clone(),
            has_other_releases: plan.runs.iter().any(|other| other.cluster.release != run.cluster.release),
            variants: of_release.filter_map(|run| run.variant.clone()).collect(),
            renamed: Vec::new(),
            no_commits: choice.no_commits,
            acts_on_group: false,
            added_partitions: SortedMap::new(),
            records: Arc::default(),
            text: text.to_owned(),
            run: run.clone(),
        };
        scenario.lines.retain(|line| line.keyword != "application" && !line.keyword.starts_with("expect"));
        loaded.acts_on_group = !loaded.foreign_groups(&scenario).is_empty();
        Ok(loaded)
    }

    pub const fn cluster(&self) -> &ClusterSpec {
        &self.run.cluster
    }

    pub const fn application(&self) -> Option<&ApplicationSpec> {
        self.run.application.as_ref()
    }

    pub fn variant(&self) -> Option<&str> {
        self.run.variant.as_deref()
    }

    /// Returns the names of the header's topics.
    pub fn topics(&self) -> Vec<&str> {
        self.run.topics.iter().map(|topic| &*topic.name).collect()
    }

    /// Returns the number of tombstones and poison pills that the steps write to these partitions.
    pub fn inserted_records(&self, partitions: &[&TopicPartition]) -> usize {
        let inserts = |inject: &&Inject| matches!(&inject.fault, Fault::InsertRecord { partition, .. } if partitions.contains(&partition));
        let count = |step: &Step| match step {
            Step::Send { send, .. } if send.tombstone && partitions.contains(&&send.to) => send.records.len(),
            Step::Inject(all) => all.iter().filter(inserts).count(),
            _ => 0,
        };
        self.run.steps.iter().map(|planned| count(&planned.step)).sum()
    }

    /// Returns the time that the steps take at least.
    pub fn min_duration(&self) -> Duration {
        let mut total = Duration::ZERO;
        for planned in &self.run.steps {
            match planned.step {
                Step::Advance(time) | Step::Expect { when: When::Always(time), .. } => {
                    total = total.saturating_add(time)
                }
                Step::AdvanceTo(time) => total = total.max(time),
                _ => {}
            }
        }
        total
    }

    /// Returns the number of steps that let time pass among the first `count`.
    pub fn waits_in(&self, count: usize) -> usize {
        let is_wait = |step: &Step| match step {
            Step::Expect { when, .. } => *when != When::Now,
            Step::Advance(_) | Step::AdvanceTo(_) | Step::AwaitFired { .. } | Step::Settle(_) => true,
            Step::Stop(_) | Step::FailOver(_) | Step::RollingRestart | Step::RecreateTopic(_) => true,
            _ => false,
        };
        self.run.steps.iter().take(count).filter(|planned| is_wait(&planned.step)).count()
    }

    /// Returns the scenario without steps. Its header has the topics and partitions that they
    /// create.
    #[must_use]
    pub fn without_steps(&self) -> Self {
        let mut scenario: Self = self.clone();
        for planned in std::mem::take(&mut scenario.run.steps) {
            let Step::Admin { op, error, .. } = planned.step else { continue };
            match op {
                _ if error != ErrorCode::None.name() => {}
                AdminOp::CreateTopic(topic) if !scenario.topics().contains(&&*topic.name) => {
                    scenario.run.topics.push(topic);
                }
                AdminOp::AddPartitions { topic, count } => {
                    scenario.added_partitions.insert(topic, count);
                }
                _ => {}
            }
        }
        scenario
    }

    /// Returns whether two scenarios have the same cluster and the same input without their steps.
    /// Their supplied contents can be placeholders, if those are distinct and have no keys.
    pub fn has_same_setup(&self, other: &Self) -> bool {
        // Such a load chooses each record's partition by its real key.
        let mut steps = self.run.steps.iter().chain(&other.run.steps);
        let uses_keys =
            steps.any(|planned| matches!(&planned.step, Step::Load { load, .. } if load.partitions > 1));
        let is_same_record = |(own, other): (&ScenarioRecord, &ScenarioRecord)| {
            own.partition == other.partition
                && own.content == other.content
                && (!uses_keys || own.name == other.name)
        };
        let has_same_input = self.written_topics() == other.written_topics()
            && self.records.all().len() == other.records.all().len()
            && self.records.all().iter().zip(other.records.all()).all(is_same_record);
        let (own, other) = (self.without_steps(), other.without_steps());
        has_same_input
            && own.run.cluster == other.run.cluster
            && own.run.users == other.run.users
            && own.run.topics == other.run.topics
            && own.added_partitions == other.added_partitions
    }

    /// Returns whether a step creates partitions, which clients notice only in new metadata.
    pub fn creates_partitions(&self) -> bool {
        self.run.steps.iter().any(|planned| match &planned.step {
            Step::Admin { op, .. } => matches!(op, AdminOp::CreateTopic(_) | AdminOp::AddPartitions { .. }),
            step => matches!(step, Step::RecreateTopic(_)),
        })
    }

    /// Creates the header's users, ACLs and topics, with a function that sends a request to a
    /// broker.
    ///
    /// # Errors
    ///
    /// Returns a message if a request fails.
    pub fn set_up(&self, send: &dyn Fn(ApiKey, i16, Request) -> Option<Response>) -> Result<(), String> {
        let mut operations: Vec<(AdminOp, String)> = self.run.users.clone();
        for topic in &self.run.topics {
            operations.push((AdminOp::CreateTopic(topic.clone()), format!("topic `{}`", topic.name)));
        }
        for (topic, &count) in self.added_partitions.iter() {
            let op = AdminOp::AddPartitions { topic: topic.clone(), count };
            operations.push((op, format!("the partitions of `{topic}`")));
        }
        for (op, subject) in operations {
            let failed = |reason: &str| format!("cannot create {subject} of scenario {}: {reason}", self.id);
            let all = match &op {
                AdminOp::AlterUser { user, password } => users::scram_requests(user, password.as_deref()),
                _ => vec![requests::admin(&op)],
            };
            for (key, version, request) in all {
                let response = send(key, version, request).ok_or_else(|| failed("no broker responded"))?;
                let result = requests::admin_result(&RequestOutcome::Response(Box::new(response)));
                if let Some(failure) = result.failure() {
                    return Err(failed(&failure));
                }
            }
        }
        Ok(())
    }
}

fn select<'a>(
    runs: &'a [Run],
    variant: Option<&str>,
    release: Option<KafkaVersion>,
) -> Result<&'a Run, String> {
    let mut releases: Vec<KafkaVersion> = runs.iter().map(|run| run.cluster.release).collect();
    releases.dedup();
    let release = release.or_else(|| releases.iter().copied().max()).unwrap_or(KafkaVersion::NEWEST);
    let of_release: Vec<&Run> = runs.iter().filter(|run| run.cluster.release == release).collect();
    let Some(first) = of_release.first() else {
        let listed: Vec<String> = releases.iter().map(ToString::to_string).collect();
        return Err(format!("Kafka {release} is not in its `versions`; choose one of {}", listed.join(", ")));
    };
    let Some(variant) = variant else { return Ok(first) };
    let variants: Vec<&str> = of_release.iter().filter_map(|run| run.variant.as_deref()).collect();
    match variants.iter().position(|listed| *listed == variant) {
        Some(index) => Ok(of_release[index]),
        None if variants.is_empty() => {
            Err(format!("there is no variant {variant}, nor any other; remove that option"))
        }
        None => Err(format!("there is no variant {variant}; choose one of {}", variants.join(", "))),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn renamed_scenario_equals_one_that_was_written_with_the_new_names() {
        let text = |topic: &str, group: &str| {
            format!(
                "scenario S\ntopic {topic}\nconsumer g group={group}\nsubscribe g {topic}\nexpect {{\n\
                 committed {group} {topic}-0 1\nconsumed g t\nhappened PartitionsAdded \"topic {topic} has t\"\n\
                 never LeaderElected \"{topic}-0: group {group}\"\n}}"
            )
        };
        let steps = |text: &str, choice: &ScenarioChoice| {
            let steps = ApplicationScenario::load("s", text, choice).unwrap().run.steps;
            Vec::from_iter(steps.iter().map(|planned| format!("{:?}", planned.step)))
        };
        let choice =
            ScenarioChoice { topic: Some("in-1".into()), group: Some("app".into()), ..Default::default() };
        assert_eq!(steps(&text("t", "g"), &choice), steps(&text("in-1", "app"), &ScenarioChoice::default()));
    }
}
