//! Starts a cluster from copies of Kafka's log directories.
//!
//! [`Import::scan`] finds the brokers and their logs. [`Import::load`] then writes the disks of a
//! klamm cluster that has shut down gracefully, so that the start itself is an ordinary one.

mod derived;
mod destination;
mod incident;
mod load;
mod partition;
mod replica;
mod search;
mod segment;
mod settings;
mod source;
mod stored;
mod topology;

use std::path::{Path, PathBuf};

use anyhow::{bail, ensure};
use klamm_common::{NodeId, Rng, TopicPartition};
use klamm_metadata::MetadataImage;
use klamm_metadata::features::METADATA_VERSION;
use klamm_sorted::SortedMap;
use klamm_wire::Uuid;

use self::source::{Source, SourceLog};
pub use self::topology::Topology;
use crate::{Notes, release_of};

/// A topic in which coordinators keep their state.
struct InternalTopic {
    name: &'static str,
    /// The server property for its number of partitions.
    partitions_key: &'static str,
    is_compacted: bool,
}

const INTERNAL_TOPICS: [InternalTopic; 3] = [
    InternalTopic {
        name: "__consumer_offsets",
        partitions_key: "offsets.topic.num.partitions",
        is_compacted: true,
    },
    InternalTopic {
        name: "__transaction_state",
        partitions_key: "transaction.state.log.num.partitions",
        is_compacted: true,
    },
    InternalTopic {
        name: "__share_group_state",
        partitions_key: "share.coordinator.state.topic.num.partitions",
        is_compacted: false,
    },
];

/// The logs of each broker.
type Logs = SortedMap<NodeId, SortedMap<TopicPartition, SourceLog>>;

/// What to import.
#[derive(Debug, Clone, Default)]
pub struct ImportOptions {
    /// Log directories, directories that contain them, or directories of single partitions.
    pub dirs: Vec<PathBuf>,
    /// The topics to import in addition to the internal ones, or none for all.
    pub topics: Vec<String>,
    /// Whether to drop the stored ACLs, credentials and security settings.
    pub drops_security: bool,
    /// Whether to keep the stored state from changing by itself.
    pub is_frozen: bool,
}

impl ImportOptions {
    fn selects(&self, topic: &str) -> bool {
        self.topics.is_empty()
            || self.topics.iter().any(|name| name == topic)
            || INTERNAL_TOPICS.iter().any(|internal| internal.name == topic)
    }
}

/// The contents of Kafka's directories, before any record is copied.
#[derive(Debug)]
pub struct Import {
    options: ImportOptions,
    cluster_id: Option<String>,
    /// The contents of the metadata log, if there is one.
    image: Option<MetadataImage>,
    logs: Logs,
    notes: Notes,
}

impl Import {
    /// Lists the directories, and reads the metadata log.
    ///
    /// # Errors
    ///
    /// Returns an error if the directories are not those of one cluster, a selected topic does not
    /// exist, or `data_dir` cannot take the copy.
    pub fn scan(options: ImportOptions, data_dir: Option<&Path>) -> anyhow::Result<Self> {
        let mut notes = Notes::default();
        let dirs: Vec<PathBuf> = search::find_all(&options.dirs, data_dir, &mut notes)?;
        if let Some(data_dir) = data_dir {
            destination::check_data_dir(data_dir, &dirs)?;
        }
        let mut sources: Vec<Source> = Vec::new();
        for dir in &dirs {
            sources.push(Source::scan(dir, &mut notes)?);
        }
        let cluster_id = only_cluster(&sources)?;
        let image = stored::latest_image(&sources, &mut notes)?;
        let mut import = Self { options, cluster_id, image, logs: Logs::new(), notes };
        // A directory without an id must not take that of a later one.
        let (identified, anonymous): (Vec<Source>, Vec<Source>) =
            sources.into_iter().partition(|source| source.node.is_some());
        for source in identified.into_iter().chain(anonymous) {
            import.add(source)?;
        }
        ensure!(
            !import.logs.is_empty(),
            "these are only the directories of controllers; add the log directory of each broker"
        );
        for topic in &import.options.topics {
            let mut partitions = import.logs.values().flat_map(SortedMap::keys);
            ensure!(
                partitions.any(|partition| *partition.topic == **topic),
                "no directory has a log of the topic {topic}; correct --import-topics"
            );
        }
        Ok(import)
    }

    /// Assigns a directory's selected logs to their broker.
    fn add(&mut self, source: Source) -> anyhow::Result<()> {
        let path = source.path.display();
        if let Some(image) = &self.image
            && source.node.is_none_or(|node| image.cluster.broker(node).is_none())
        {
            ensure!(
                source.logs.is_empty(),
                "the meta.properties of {path} is missing, or names no broker of the metadata log; restore it, or import single partitions"
            );
            return Ok(());
        }
        let node = source.node.unwrap_or_else(|| self.unused_id(&source));
        if source.node.is_none() {
            self.notes.list(
                &format!("these have no meta.properties, and are assumed to belong to broker {node}"),
                &path,
            );
        } else if self.logs.contains_key(&node) {
            self.notes.list(
                "klamm gives each broker one log directory, so these are merged into their broker's first",
                &path,
            );
        }
        let logs = self.logs.entry(node).or_default();
        for log in source.logs.into_iter().filter(|log| self.options.selects(&log.partition.topic)) {
            if self.image.as_ref().is_some_and(|image| !is_assigned(image, &log, node)) {
                self.notes.list("skipped, because the metadata does not assign them to their broker; each can be imported alone", log.path.display());
            } else if let Some(other) = logs.insert(log.partition.clone(), log) {
                bail!(
                    "broker {node} has two logs of {}: {}, and one in {path}; import only one of them",
                    other.partition,
                    other.path.display()
                );
            }
        }
        Ok(())
    }

    /// Returns the lowest broker id that has none of a directory's partitions yet.
    fn unused_id(&self, source: &Source) -> NodeId {
        let mut id = NodeId(1);
        while self
            .logs
            .get(&id)
            .is_some_and(|logs| source.logs.iter().any(|log| logs.contains_key(&log.partition)))
        {
            id.0 += 1;
        }
        id
    }

    /// Returns the brokers that have a directory, by id.
    fn brokers(&self) -> Vec<NodeId> {
        self.logs.keys().copied().collect()
    }

    /// Returns the stored brokers, racks and release. With `keeps_quorum`, it has the stored
    /// controllers too.
    pub fn topology(&mut self, keeps_quorum: bool) -> Topology {
        let mut topology = Topology::new(Vec::new());
        for id in self.brokers() {
            let rack = self.image.as_ref().and_then(|image| image.cluster.broker(id)?.rack.as_deref());
            topology.brokers.push(topology::Broker { id: id.0, rack: rack.map(str::to_owned) });
        }
        let Some(image) = &self.image else { return topology };
        topology.kafka_version =
            release_of(image.features.level(METADATA_VERSION)).map(|release| release.to_string());
        let voters: Vec<NodeId> = image.controllers.iter().map(|(id, _)| id).collect();
        if !keeps_quorum || voters.len() < 2 {
            return topology;
        }
        if voters.iter().all(|voter| self.logs.contains_key(voter)) {
            topology.controllers = voters.len().try_into().ok();
            topology.combined = voters.iter().map(|voter| voter.0).collect();
        } else if voters.len() == 3 && voters.iter().all(|voter| image.cluster.broker(*voter).is_none()) {
            topology.controllers = Some(3);
        } else {
            self.notes
                .add(format!("one dedicated controller replaces the cluster's {} controllers", voters.len()));
        }
        topology
    }
}

/// Returns the cluster id in the directories, or an error if they have several.
fn only_cluster(sources: &[Source]) -> anyhow::Result<Option<String>> {
    let mut clusters = Notes::default();
    for source in sources {
        if let Some(id) = &source.cluster_id {
            clusters.list(&format!("cluster {id}"), source.path.display());
        }
    }
    let clusters = clusters.lines();
    ensure!(
        clusters.len() <= 1,
        "the directories belong to {} clusters; import one cluster at a time\n  {}",
        clusters.len(),
        clusters.join("\n  ")
    );
    Ok(sources.iter().find_map(|source| source.cluster_id.clone()))
}

fn is_assigned(image: &MetadataImage, log: &SourceLog, broker: NodeId) -> bool {
    let Some(topic) = image.topics.by_name(&log.partition.topic) else { return false };
    let has_replica =
        topic.partition(log.partition.partition).is_some_and(|partition| partition.has_replica(broker));
    has_replica && log.topic_id.is_none_or(|id| id == topic.id)
}

/// Returns the id of a broker's log directory in the new cluster.
fn directory_id(broker: NodeId) -> Uuid {
    Rng::stream(0, &format!("directory of {broker}")).uuid()
}
