//! Computes a topology's task counts and missing internal topics (Kafka's `InternalTopicManager`,
//! `RepartitionTopics`, `CopartitionedTopicsEnforcer` and `ChangelogTopics`).

use klamm_common::Rejection;
use klamm_sorted::{SortedMap, SortedSet};
use klamm_wire::internal::offsets::streams_group_topology_value::{Subtopology, TopicInfo};
use klamm_wire::messages::TopicName;
use klamm_wire::messages::create_topics_request::{CreatableTopic, CreatableTopicConfig};
use klamm_wire::{ErrorCode, StrBytes};

use super::status::{INCORRECTLY_PARTITIONED_TOPICS, MISSING_INTERNAL_TOPICS, MISSING_SOURCE_TOPICS};
use super::topology::StreamsTopology;
use crate::host::Host;

/// A topology resolved against the existing topics.
#[derive(Debug, Clone, PartialEq)]
pub(crate) struct ConfiguredTopology {
    /// The subtopologies by id; `None` if source topics are missing or topics are incorrectly
    /// partitioned.
    pub(crate) subtopologies: Option<SortedMap<StrBytes, ConfiguredSubtopology>>,
    /// The internal topics that must be created.
    pub(crate) missing_topics: Vec<CreatableTopic>,
    /// The heartbeat status code and detail, if the topology cannot run.
    pub(crate) error_status: Option<(i8, String)>,
}

impl ConfiguredTopology {
    /// Returns the subtopologies if all topics exist.
    pub(crate) fn ready(&self) -> Option<&SortedMap<StrBytes, ConfiguredSubtopology>> {
        self.subtopologies.as_ref().filter(|_| self.error_status.is_none())
    }

    fn failed(status: i8, text: String) -> Self {
        Self { subtopologies: None, missing_topics: Vec::new(), error_status: Some((status, text)) }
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
enum ConfigurationError {
    /// The existing topics do not match the topology yet.
    Topics(i8, String),
    /// The topology is invalid.
    Topology(Rejection),
}

type PartitionCounts = SortedMap<StrBytes, i32>;

/// Computes the task counts and missing internal topics of a topology.
///
/// # Errors
///
/// Returns an error if the topology is invalid regardless of which topics exist.
pub(crate) fn configure(
    topology: &StreamsTopology,
    host: &dyn Host,
) -> Result<ConfiguredTopology, Rejection> {
    let manager = InternalTopicManager { topology, host, counts: PartitionCounts::new() };
    match manager.run() {
        Ok(configured) => Ok(configured),
        Err(ConfigurationError::Topics(status, text)) => Ok(ConfiguredTopology::failed(status, text)),
        Err(ConfigurationError::Topology(rejection)) => Err(rejection),
    }
}

struct InternalTopicManager<'a> {
    topology: &'a StreamsTopology,
    host: &'a dyn Host,
    /// The partition counts of internal topics, which may not exist yet.
    counts: PartitionCounts,
}

impl InternalTopicManager<'_> {
    fn run(mut self) -> Result<ConfiguredTopology, ConfigurationError> {
        self.check_sources()?;
        self.counts = self.repartition_counts()?;
        self.enforce_copartitions()?;
        self.count_changelogs()?;
        let mut subtopologies = SortedMap::new();
        for (id, subtopology) in &self.topology.subtopologies {
            subtopologies.insert(id.clone(), self.subtopology(subtopology)?);
        }
        let missing_topics = self.missing(&subtopologies)?;
        let names: Vec<&StrBytes> = missing_topics.iter().map(|topic| &topic.name.0).collect();
        let error_status = (!names.is_empty())
            .then(|| (MISSING_INTERNAL_TOPICS, format!("Internal topics are missing: {}", summary(&names))));
        Ok(ConfiguredTopology { subtopologies: Some(subtopologies), missing_topics, error_status })
    }

    fn check_sources(&self) -> Result<(), ConfigurationError> {
        let sources = self.topology.subtopologies.values().flat_map(|s| &s.source_topics);
        let missing: SortedSet<&StrBytes> = sources.filter(|name| self.host.topic(name).is_none()).collect();
        if missing.is_empty() {
            return Ok(());
        }
        let names: Vec<&StrBytes> = missing.into_iter().collect();
        Err(ConfigurationError::Topics(
            MISSING_SOURCE_TOPICS,
            format!("Source topics {} are missing.", summary(&names)),
        ))
    }

    /// Returns a topic's actual partition count, or its planned count if it does not exist.
    fn partition_count(&self, topic: &StrBytes) -> Option<i32> {
        self.host.topic(topic).map(|topic| topic.partitions).or_else(|| self.counts.get(topic).copied())
    }

    fn require_partition_count(&self, topic: &StrBytes) -> Result<i32, ConfigurationError> {
        self.partition_count(topic).ok_or_else(|| no_partition_count(topic))
    }

    /// Computes the partition counts of repartition topics. Each gets the largest count among the
    /// source topics of the subtopology that produces to it.
    fn repartition_counts(&self) -> Result<PartitionCounts, ConfigurationError> {
        let mut counts = PartitionCounts::new();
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
                    let internal_counts =
                        subtopology.repartition_source_topics.iter().filter_map(|t| counts.get(&t.name));
                    let external_counts =
                        subtopology.source_topics.iter().filter_map(|topic| self.partition_count(topic));
                    match internal_counts.copied().chain(external_counts).max() {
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
    fn enforce_copartitions(&mut self) -> Result<(), ConfigurationError> {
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
                        let invalid =
                            || unexpected(format!("a copartition group has the invalid index {index}"));
                        let index = usize::try_from(*index).map_err(|_| invalid())?;
                        let topic = match is_source {
                            true => subtopology.source_topics.get(index),
                            false => subtopology.repartition_source_topics.get(index).map(|t| &t.name),
                        };
                        topics.insert(topic.ok_or_else(invalid)?);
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
    ) -> Result<PartitionCounts, ConfigurationError> {
        let mut internal_counts = PartitionCounts::new();
        let mut external_counts = PartitionCounts::new();
        for topic in topics {
            let counts =
                if repartition.contains(topic) { &mut internal_counts } else { &mut external_counts };
            counts.insert((*topic).clone(), self.require_partition_count(topic)?);
        }
        let mismatch_error = |counts: &PartitionCounts| {
            let counts: Vec<String> =
                counts.iter().map(|(topic, count)| format!("{topic}={count}")).collect();
            incorrect(format!(
                "Following topics do not have the same number of partitions: [{{{}}}]",
                counts.join(", ")
            ))
        };
        let count = if let Some(count) = external_counts.values().next() {
            if external_counts.values().any(|other| other != count) {
                return Err(mismatch_error(&external_counts));
            }
            *count
        } else if let Some(first) = fixed.first() {
            let count = self.require_partition_count(first)?;
            for topic in fixed {
                if self.require_partition_count(topic)? != count {
                    return Err(mismatch_error(&internal_counts));
                }
            }
            count
        } else {
            internal_counts.values().copied().max().unwrap_or(0)
        };
        for (topic, partitions) in &mut internal_counts {
            if fixed.contains(topic) && *partitions != count {
                return Err(incorrect(format!(
                    "Number of partitions [{partitions}] of repartition topic [{topic}] doesn't match number of partitions \
                     [{count}] of the source topic."
                )));
            }
            *partitions = count;
        }
        Ok(internal_counts)
    }

    /// Gives each changelog topic one partition per task.
    fn count_changelogs(&mut self) -> Result<(), ConfigurationError> {
        let mut counts = PartitionCounts::new();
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
    fn tasks(&self, subtopology: &Subtopology) -> Result<Option<i32>, ConfigurationError> {
        let internal_counts = subtopology.repartition_source_topics.iter().map(|topic| &topic.name);
        let counts = subtopology
            .source_topics
            .iter()
            .chain(internal_counts)
            .map(|topic| self.require_partition_count(topic));
        Ok(counts.collect::<Result<Vec<_>, _>>()?.into_iter().max())
    }

    fn subtopology(&self, subtopology: &Subtopology) -> Result<ConfiguredSubtopology, ConfigurationError> {
        let internal = |topics: &[TopicInfo]| {
            let topics = topics.iter().map(|topic| {
                let partitions = match topic.partitions {
                    0 => self
                        .counts
                        .get(&topic.name)
                        .copied()
                        .ok_or_else(|| no_partition_count(&topic.name))?,
                    fixed => fixed,
                };
                if partitions < 1 {
                    return Err(unexpected(format!(
                        "topic {} would have {partitions} partitions",
                        topic.name
                    )));
                }
                Ok((topic.name.clone(), TopicInfo { partitions, ..topic.clone() }))
            });
            topics.collect::<Result<SortedMap<_, _>, _>>()
        };
        let no_tasks = || unexpected(format!("subtopology {} has no tasks", subtopology.subtopology_id));
        Ok(ConfiguredSubtopology {
            tasks: self.tasks(subtopology)?.filter(|tasks| *tasks > 0).ok_or_else(no_tasks)?,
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
    ) -> Result<Vec<CreatableTopic>, ConfigurationError> {
        let internal =
            subtopologies.values().flat_map(|s| s.repartition_sources.values().chain(s.changelogs.values()));
        let wanted: SortedMap<&StrBytes, &TopicInfo> = internal.map(|topic| (&topic.name, topic)).collect();
        let mut missing = Vec::new();
        for (name, topic) in wanted {
            match self.host.topic(name).map(|existing| existing.partitions) {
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

fn incorrect(text: String) -> ConfigurationError {
    ConfigurationError::Topics(INCORRECTLY_PARTITIONED_TOPICS, text)
}

fn invalid(text: impl Into<String>) -> ConfigurationError {
    ConfigurationError::Topology(Rejection::from_message(ErrorCode::StreamsInvalidTopology, text.into()))
}

/// Returns the error for cases in which Kafka throws an exception that clients see only as
/// `UNKNOWN_SERVER_ERROR`.
fn unexpected(reason: String) -> ConfigurationError {
    ConfigurationError::Topology(Rejection::new(ErrorCode::UnknownServerError, reason))
}

fn no_partition_count(topic: &StrBytes) -> ConfigurationError {
    unexpected(format!("the topology does not determine the partition count of {topic}"))
}

/// Formats the first three names and the number of remaining ones.
fn summary(names: &[&StrBytes]) -> String {
    let shown: Vec<&str> = names.iter().take(3).map(|name| name.as_str()).collect();
    let more = names.len() - shown.len();
    let more = if more > 0 { format!(" and {more} additional topics") } else { String::new() };
    format!("{}{more}", shown.join(", "))
}
