//! Derives the metadata from the partitions' directories, if there is no metadata log.

use anyhow::ensure;
use klamm_common::{NodeId, Rng};
use klamm_metadata::record::{ConfigRecord, PartitionRecord, TopicRecord};
use klamm_metadata::{ConfigResource, MetadataDelta, MetadataImage, MetadataRecord};
use klamm_sorted::SortedMap;
use klamm_wire::{StrBytes, Uuid};

use super::{INTERNAL_TOPICS, Logs};
use crate::Notes;

const MAX_PARTITIONS: i32 = 10_000;
/// The default number of partitions of each internal topic.
const INTERNAL_PARTITIONS: i32 = 50;

/// What the directories show of a topic.
#[derive(Default)]
struct Topic {
    id: Option<Uuid>,
    /// The brokers that have a log of each partition.
    replicas: SortedMap<i32, Vec<i32>>,
}

/// Returns an image with the topics of these logs. `config` has the user's server properties.
pub(super) fn image(
    logs: &Logs,
    config: &SortedMap<String, String>,
    notes: &mut Notes,
) -> anyhow::Result<MetadataImage> {
    notes.add(
        "there is no metadata log, so each partition's replicas are the brokers that have its directory, and the most \
         recent log leads; the topics get retention.ms=-1 and otherwise the defaults, and any ACLs and credentials are unknown",
    );
    let mut image = MetadataImage::default();
    let mut apply = |record: MetadataRecord| image.apply(&record, &mut MetadataDelta::default());
    for (name, topic) in topics(logs)? {
        let topic_id = topic.id.unwrap_or_else(|| Rng::stream(0, &name).uuid());
        apply(TopicRecord { name: name.clone(), topic_id }.into())?;
        let mut count: i32 = topic.replicas.keys().max().map_or(0, |last| last + 1);
        let internal = INTERNAL_TOPICS.iter().find(|internal| internal.name == &*name);
        if let Some(internal) = internal {
            // The number of partitions determines which one has a group or a transaction.
            let key = internal.partitions_key;
            let is_complete = usize::try_from(count) == Ok(topic.replicas.len());
            let assumed = if is_complete { count } else { INTERNAL_PARTITIONS };
            count = count.max(config.get(key).and_then(|value| value.parse().ok()).unwrap_or(assumed));
            ensure!(count <= MAX_PARTITIONS, "{key}={count} exceeds {MAX_PARTITIONS}");
            if !config.contains_key(key) && (count != INTERNAL_PARTITIONS || !is_complete) {
                notes.add(format!(
                    "{name} is assumed to have {count} partitions; if it had more, set --config {key}=N"
                ));
            }
        }
        for index in 0..count {
            let found = topic.replicas.get(&index).or_else(|| topic.replicas.values().next());
            let replicas: Vec<i32> = found.cloned().unwrap_or_default();
            apply(
                PartitionRecord {
                    topic_id,
                    partition_id: index,
                    isr: replicas.clone(),
                    replicas,
                    ..PartitionRecord::default()
                }
                .into(),
            )?;
        }
        let (key, value) = if internal.is_some_and(|internal| internal.is_compacted) {
            ("cleanup.policy", "compact")
        } else {
            ("retention.ms", "-1")
        };
        let resource_type = ConfigResource::topic(name.clone()).kind.code();
        apply(
            ConfigRecord { resource_type, resource_name: name, name: key.into(), value: Some(value.into()) }
                .into(),
        )?;
    }
    Ok(image)
}

fn topics(logs: &Logs) -> anyhow::Result<SortedMap<StrBytes, Topic>> {
    let mut topics: SortedMap<StrBytes, Topic> = SortedMap::new();
    for (NodeId(broker), logs) in logs {
        for log in logs.values() {
            let (path, index) = (log.path.display(), log.partition.partition);
            ensure!(
                index < MAX_PARTITIONS,
                "{path} implies more than {MAX_PARTITIONS} partitions; select other topics with --import-topics"
            );
            let topic = topics.entry(log.partition.topic.clone()).or_default();
            topic.id = topic.id.or(log.topic_id);
            ensure!(
                log.topic_id.is_none() || log.topic_id == topic.id,
                "{path} has another topic id than the topic's other logs, so the topic was recreated; import that directory alone, or select other topics with --import-topics"
            );
            topic.replicas.entry(index).or_default().push(*broker);
        }
    }
    Ok(topics)
}
