//! Computes a topology's task counts and missing internal topics (Kafka's `InternalTopicManager`,
//! `RepartitionTopics`, `CopartitionedTopicsEnforcer` and `ChangelogTopics`).

use klamm_sorted::{SortedMap, SortedSet};
use klamm_wire::internal::offsets::streams_group_topology_value::{Subtopology, TopicInfo};
use klamm_wire::messages::TopicName;
use klamm_wire::messages::create_topics_request::{CreatableTopic, CreatableTopicConfig};
use klamm_wire::{ErrorCode, StrBytes};

use super::super::refusal::Refusal;
use super::status::{INCORRECTLY_PARTITIONED_TOPICS, MISSING_INTERNAL_TOPICS, MISSING_SOURCE_TOPICS};
use super::topology::StreamsTopology;
use crate::host::Host;

/// A topology resolved against the existing topics.
#[derive(Debug, Clone, PartialEq)]
pub(crate) struct Configured {
    /// The subtopologies by id; `None` if source topics are missing or topics are incorrectly
    /// partitioned.
    pub(crate) subtopologies: Option<SortedMap<StrBytes, ConfiguredSubtopology>>,
    /// The internal topics that must be created.
    pub(crate) missing: Vec<CreatableTopic>,
    /// The heartbeat status code and detail, if the topology cannot run.
    pub(crate) trouble: Option<(i8, String)>,
}

impl Configured {
    /// Returns the subtopologies if all topics exist.
    pub(crate) fn ready(&self) -> Option<&SortedMap<StrBytes, ConfiguredSubtopology>> {
        self.subtopologies.as_ref().filter(|_| self.trouble.is_none())
    }

    fn failed(status: i8, text: String) -> Self {
        Self { subtopologies: None, missing: Vec::new(), trouble: Some((status, text)) }
    }
}

/// A subtopology resolved against the existing topics.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct ConfiguredSubtopology {
    /// The number of tasks.
    pub(crate) tasks: i32,
    pub(crate) source_topics: SortedSet<StrBytes>,
    /// The repartition topics that it consumes.
    pub(crate) repartition_sources: SortedMap<StrBytes, TopicInfo>,
    /// The repartition topics that it produces to.
    pub(crate) repartition_sinks: SortedSet<StrBytes>,
    /// The changelog topics of its state stores.
    pub(crate) changelogs: SortedMap<StrBytes, TopicInfo>,
}

/// The reason that a topology cannot be configured.
enum Failure {
    /// The existing topics do not match the topology yet.
    Topics(i8, String),
    /// The topology is invalid.
    Topology(Refusal),
}

type Counts = SortedMap<StrBytes, i32>;

/// Computes the task counts and missing internal topics of a topology.
///
/// # Errors
///
/// Returns an error if the topology is invalid regardless of which topics exist.
pub(crate) fn configure(topology: &StreamsTopology, host: &dyn Host) -> Result<Configured, Refusal> {
    let configuration = Configuration { topology, host, counts: Counts::new() };
    match configuration.run() {
        Ok(configured) => Ok(configured),
        Err(Failure::Topics(status, text)) => Ok(Configured::failed(status, text)),
        Err(Failure::Topology(refusal)) => Err(refusal),
    }
}

struct Configuration<'a> {
    topology: &'a StreamsTopology,
    host: &'a dyn Host,
    /// The partition counts of internal topics, which may not exist yet.
    counts: Counts,
}

impl Configuration<'_> {
    fn run(mut self) -> Result<Configured, Failure> {
        self.check_sources()?;
        self.counts = self.repartition_counts()?;
        self.enforce_copartitions()?;
        self.count_changelogs()?;
        let mut subtopologies = SortedMap::new();
        for (id, subtopology) in &self.topology.subtopologies {
            subtopologies.insert(id.clone(), self.subtopology(subtopology)?);
        }
        let missing = self.missing(&subtopologies)?;
        let names: Vec<&StrBytes> = missing.iter().map(|topic| &topic.name.0).collect();
        let trouble = (!names.is_empty())
            .then(|| (MISSING_INTERNAL_TOPICS, format!("Internal topics are missing: {}", summary(&names))));
        Ok(Configured { subtopologies: Some(subtopologies), missing, trouble })
    }

    fn check_sources(&self) -> Result<(), Failure> {
        let sources = self.topology.subtopologies.values().flat_map(|s| &s.source_topics);
        let missing: SortedSet<&StrBytes> = sources.filter(|name| self.host.topic(name).is_none()).collect();
        if missing.is_empty() {
            return Ok(());
        }
        let names: Vec<&StrBytes> = missing.into_iter().collect();
        Err(Failure::Topics(MISSING_SOURCE_TOPICS, format!("Source topics {} are missing.", summary(&names))))
    }

    /// Returns a topic's actual partition count, or its planned count if it does not exist.
    fn count(&self, topic: &StrBytes) -> Option<i32> {
        self.host.topic(topic).map(|topic| topic.partitions).or_else(|| self.counts.get(topic).copied())
    }

    fn count_or_fail(&self, topic: &StrBytes) -> Result<i32, Failure> {
        self.count(topic).ok_or_else(unexpected)
    }

    /// Computes the partition counts of repartition topics. Each gets the largest count among the
    /// source topics of the subtopology that produces to it.
    fn repartition_counts(&self) -> Result<Counts, Failure> {
        let mut counts = Counts::new();
        for source in self.topology.subtopologies.values().flat_map(|s| &s.repartition_source_topics) {
            if source.partitions != 0 {
                counts.insert(source.name.clone(), source.partitions);
            }
        }
        loop {
            let (mut progress, mut unknown) = (false, false);
            for subtopology in self.topology.subtopologies.values() {
                for sink in &subtopology.repartition_sink_topics {
                    if counts.contains_key(sink) {
                        continue;
                    }
                    let inner =
                        subtopology.repartition_source_topics.iter().filter_map(|t| counts.get(&t.name));
                    let outer = subtopology.source_topics.iter().filter_map(|topic| self.count(topic));
                    match inner.copied().chain(outer).max() {
                        Some(count) => {
                            counts.insert(sink.clone(), count);
                            progress = true;
                        }
                        None => unknown = true,
                    }
                }
            }
            if !unknown {
                break;
            }
            if !progress {
                return Err(invalid(
                    "Failed to compute number of partitions for all repartition topics. There may be loops in the topology \
                     that cannot be resolved.",
                ));
            }
        }
        let mut sources = self.topology.subtopologies.values().flat_map(|s| &s.repartition_source_topics);
        if sources.any(|source| !counts.contains_key(&source.name)) {
            return Err(invalid(
                "Failed to compute number of partitions for all repartition topics, because a repartition source topic is \
                 never used as a sink topic.",
            ));
        }
        Ok(counts)
    }

    /// Ensures that co-partitioned topics have equal partition counts.
    fn enforce_copartitions(&mut self) -> Result<(), Failure> {
        let sources = || self.topology.subtopologies.values().flat_map(|s| &s.repartition_source_topics);
        let fixed: SortedSet<&StrBytes> = sources().filter(|t| t.partitions != 0).map(|t| &t.name).collect();
        let all: SortedSet<&StrBytes> = sources().map(|t| &t.name).collect();
        for subtopology in self.topology.subtopologies.values() {
            for group in &subtopology.copartition_groups {
                let mut topics = SortedSet::new();
                for (indexes, is_source) in
                    [(&group.source_topics, true), (&group.repartition_source_topics, false)]
                {
                    for index in indexes {
                        let index = usize::try_from(*index).map_err(|_| unexpected())?;
                        let topic = match is_source {
                            true => subtopology.source_topics.get(index),
                            false => subtopology.repartition_source_topics.get(index).map(|t| &t.name),
                        };
                        topics.insert(topic.ok_or_else(unexpected)?);
                    }
                }
                let enforced = self.copartition(&topics, &fixed, &all)?;
                self.counts.extend(enforced);
            }
        }
        Ok(())
    }

    fn copartition(
        &self,
        topics: &SortedSet<&StrBytes>,
        fixed: &SortedSet<&StrBytes>,
        repartition: &SortedSet<&StrBytes>,
    ) -> Result<Counts, Failure> {
        let mut inner = Counts::new();
        let mut outer = Counts::new();
        for topic in topics {
            let counts = if repartition.contains(topic) { &mut inner } else { &mut outer };
            counts.insert((*topic).clone(), self.count_or_fail(topic)?);
        }
        let differ = |counts: &Counts| {
            let counts: Vec<String> =
                counts.iter().map(|(topic, count)| format!("{topic}={count}")).collect();
            incorrect(format!(
                "Following topics do not have the same number of partitions: [{{{}}}]",
                counts.join(", ")
            ))
        };
        let count = if let Some(count) = outer.values().next() {
            if outer.values().any(|other| other != count) {
                return Err(differ(&outer));
            }
            *count
        } else if let Some(first) = fixed.first() {
            let count = self.count_or_fail(first)?;
            for topic in fixed {
                if self.count_or_fail(topic)? != count {
                    return Err(differ(&inner));
                }
            }
            count
        } else {
            inner.values().copied().max().unwrap_or(0)
        };
        for (topic, has) in &mut inner {
            if fixed.contains(topic) && *has != count {
                return Err(incorrect(format!(
                    "Number of partitions [{has}] of repartition topic [{topic}] doesn't match number of partitions \
                     [{count}] of the source topic."
                )));
            }
            *has = count;
        }
        Ok(inner)
    }

    /// Gives each changelog topic one partition per task.
    fn count_changelogs(&mut self) -> Result<(), Failure> {
        let mut counts = Counts::new();
        for (id, subtopology) in &self.topology.subtopologies {
            let Some(tasks) = self.tasks(subtopology)? else {
                return Err(invalid(format!("No source topics found for subtopology {id}")));
            };
            counts.extend(subtopology.state_changelog_topics.iter().map(|topic| (topic.name.clone(), tasks)));
        }
        self.counts.extend(counts);
        Ok(())
    }

    /// Returns a subtopology's task count: the largest partition count among its source topics.
    fn tasks(&self, subtopology: &Subtopology) -> Result<Option<i32>, Failure> {
        let inner = subtopology.repartition_source_topics.iter().map(|topic| &topic.name);
        let counts = subtopology.source_topics.iter().chain(inner).map(|topic| self.count_or_fail(topic));
        Ok(counts.collect::<Result<Vec<_>, _>>()?.into_iter().max())
    }

    fn subtopology(&self, subtopology: &Subtopology) -> Result<ConfiguredSubtopology, Failure> {
        let internal = |topics: &[TopicInfo]| {
            let topics = topics.iter().map(|topic| {
                let partitions = match topic.partitions {
                    0 => self.counts.get(&topic.name).copied().ok_or_else(unexpected)?,
                    fixed => fixed,
                };
                if partitions < 1 {
                    return Err(unexpected());
                }
                Ok((topic.name.clone(), TopicInfo { partitions, ..topic.clone() }))
            });
            topics.collect::<Result<SortedMap<_, _>, _>>()
        };
        Ok(ConfiguredSubtopology {
            tasks: self.tasks(subtopology)?.filter(|tasks| *tasks > 0).ok_or_else(unexpected)?,
            source_topics: subtopology.source_topics.iter().cloned().collect(),
            repartition_sources: internal(&subtopology.repartition_source_topics)?,
            repartition_sinks: subtopology.repartition_sink_topics.iter().cloned().collect(),
            changelogs: internal(&subtopology.state_changelog_topics)?,
        })
    }

    /// Returns the internal topics that do not exist, ordered by name.
    fn missing(
        &self,
        subtopologies: &SortedMap<StrBytes, ConfiguredSubtopology>,
    ) -> Result<Vec<CreatableTopic>, Failure> {
        let internal =
            subtopologies.values().flat_map(|s| s.repartition_sources.values().chain(s.changelogs.values()));
        let wanted: SortedMap<&StrBytes, &TopicInfo> = internal.map(|topic| (&topic.name, topic)).collect();
        let mut missing = Vec::new();
        for (name, topic) in wanted {
            match self.host.topic(name).map(|there| there.partitions) {
                None => missing.push(creatable(topic)),
                Some(found) if found == topic.partitions => {}
                Some(found) => {
                    return Err(incorrect(format!(
                        "Existing topic {name} has different number of partitions: expected {}, found {found}",
                        topic.partitions
                    )));
                }
            }
        }
        Ok(missing)
    }
}

fn creatable(topic: &TopicInfo) -> CreatableTopic {
    let configs: SortedMap<&StrBytes, &StrBytes> =
        topic.topic_configs.iter().map(|config| (&config.key, &config.value)).collect();
    let configs = configs.into_iter().map(|(name, value)| {
        CreatableTopicConfig::default().with_name(name.clone()).with_value(Some(value.clone()))
    });
    CreatableTopic::default()
        .with_name(TopicName(topic.name.clone()))
        .with_num_partitions(topic.partitions)
        .with_replication_factor(if topic.replication_factor == 0 { -1 } else { topic.replication_factor })
        .with_configs(configs.collect())
}

fn incorrect(text: String) -> Failure {
    Failure::Topics(INCORRECTLY_PARTITIONED_TOPICS, text)
}

fn invalid(text: impl Into<String>) -> Failure {
    Failure::Topology(Refusal::new(ErrorCode::StreamsInvalidTopology, text))
}

/// Returns the error for cases in which Kafka throws an exception that clients see only as
/// `UNKNOWN_SERVER_ERROR`.
fn unexpected() -> Failure {
    Failure::Topology(ErrorCode::UnknownServerError.into())
}

/// Formats the first three names and the number of remaining ones.
fn summary(names: &[&StrBytes]) -> String {
    let shown: Vec<&str> = names.iter().take(3).map(|name| name.as_str()).collect();
    let more = names.len() - shown.len();
    let more = if more > 0 { format!(" and {more} additional topics") } else { String::new() };
    format!("{}{more}", shown.join(", "))
}
