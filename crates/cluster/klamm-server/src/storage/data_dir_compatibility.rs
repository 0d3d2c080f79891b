//! Reconciles an existing data directory with settings that differ from those it was written with.
//!
//! An incompatible start is rejected before anything is changed. Each setting that has no effect is
//! logged.

use std::fmt::Display;
use std::io;

use klamm_common::config::{DEFAULT_LOG_DIR, log_dir_paths};
use klamm_common::{LegacyBehaviors, NodeId};
use klamm_controller::{ControllerSettings, Handover, StoredMetadata};
use klamm_log::{ClosedLog, LogError};
use klamm_metadata::features::{self, METADATA_VERSION};
use klamm_metadata::{ConfigResource, METADATA_TOPIC, MetadataImage, supported_features};
use klamm_sorted::{SortedMap, SortedSet};
use klamm_wire::KafkaVersion;

use crate::config::settings::{ServerSettings, StartError, TopicSpec};
use crate::storage::data_dir::{DataDir, LogDir};

/// Maximum number of names listed in a log line before "and N more".
const MAX_LISTED: usize = 5;
/// The properties that set the initial partition count of each internal topic.
const INTERNAL_TOPIC_KEYS: [(&str, &str); 3] = [
    ("offsets.topic.num.partitions", "__consumer_offsets"),
    ("transaction.state.log.num.partitions", "__transaction_state"),
    ("share.coordinator.state.topic.num.partitions", "__share_group_state"),
];

/// Prepares a data directory for a cluster with these settings: opens a disk for every node, and
/// copies the metadata to the controllers. May adjust `config` to fit the directory.
///
/// Returns the end offset of the metadata log, or 0 if there is none.
pub(crate) fn open_existing(
    dir: &mut DataDir,
    settings: &ServerSettings,
    (release, legacy): (KafkaVersion, LegacyBehaviors),
    controllers: &[NodeId],
    config: &mut SortedMap<String, String>,
) -> Result<i64, StartError> {
    let brokers: Vec<NodeId> = settings.broker_nodes();
    let unreadable = |dir: &DataDir, error: LogError| dir.unusable(&format!("invalid metadata: {error}"));
    let handover = Handover::plan(&dir.disks, controllers).map_err(|error| unreadable(dir, error))?;
    let mut warnings = Vec::new();
    match &handover {
        None => ensure_no_orphaned_logs(dir)?,
        Some(handover) => {
            let metadata = handover.metadata();
            check_release(dir, &metadata.image, release)?;
            warnings.extend(
                SettingsComparison { settings, image: &metadata.image, brokers: &brokers, release, legacy }
                    .warnings(),
            );
            warnings.extend(check_strays(dir, metadata, &brokers)?);
        }
    }
    warnings.extend(keep_log_dirs(dir, &brokers, handover.as_ref().map(Handover::metadata), config)?);
    dir.add_nodes(brokers.iter().chain(controllers).copied())?;
    if let Some(handover) = &handover {
        handover.execute(&mut dir.disks).map_err(|error| unreadable(dir, error))?;
    }
    for line in warnings {
        tracing::warn!("{line}");
    }
    // Close the disks of nodes that are not started.
    dir.disks.retain(|node, _| brokers.contains(node) || controllers.contains(node));
    Ok(handover.map_or(0, |handover| handover.metadata().end_offset))
}

/// Rejects a directory that has topic logs but no metadata.
fn ensure_no_orphaned_logs(dir: &DataDir) -> Result<(), StartError> {
    let logs =
        dir.log_dirs.iter().flat_map(|log_dir| &log_dir.logs).filter(|log| log.topic != METADATA_TOPIC);
    let topics: SortedSet<&str> = logs.map(|log| log.topic.as_str()).collect();
    if topics.is_empty() {
        return Ok(());
    }
    Err(dir.unusable(&format!(
        "it contains topic logs ({}) but no metadata: the controller directories, such as node-100, \
         are missing; restore them, or use another directory",
        list(topics)
    )))
}

/// Rejects a release that cannot read the cluster's metadata, with [`io::ErrorKind::Unsupported`].
fn check_release(dir: &DataDir, image: &MetadataImage, release: KafkaVersion) -> Result<(), StartError> {
    let Some(level) = unsupported(image, release) else { return Ok(()) };
    let compatible: Vec<_> =
        KafkaVersion::ALL.iter().filter(|release| unsupported(image, **release).is_none()).collect();
    let hint = match compatible[..] {
        [] => "use another directory".to_owned(),
        [only] => format!("start it as Kafka {only}, or use another directory"),
        [first, .., last] => format!("start it as Kafka {first} to {last}, or use another directory"),
    };
    let reason = format!(
        "it was written with {METADATA_VERSION} {level}, which Kafka {release} does not support; {hint}"
    );
    Err(StartError::DataDir {
        path: dir.path.clone(),
        source: io::Error::new(io::ErrorKind::Unsupported, reason),
    })
}

/// Returns the cluster's `metadata.version` if `release` does not support it
/// (`ClusterControlManager.registerBroker`). Other features that are too high are downgraded
/// instead.
fn unsupported(image: &MetadataImage, release: KafkaVersion) -> Option<i16> {
    let (_, level) = image.features.iter().find(|(name, _)| &***name == METADATA_VERSION)?;
    let supported =
        supported_features(release).into_iter().find(|feature| feature.name == METADATA_VERSION)?;
    (!(supported.min..=supported.max).contains(&level)).then_some(level)
}

/// Compares the requested settings with the stored metadata, which takes precedence.
struct SettingsComparison<'a> {
    settings: &'a ServerSettings,
    image: &'a MetadataImage,
    brokers: &'a [NodeId],
    release: KafkaVersion,
    legacy: LegacyBehaviors,
}

impl SettingsComparison<'_> {
    /// Returns one warning per difference.
    fn warnings(&self) -> Vec<String> {
        let mut warnings = Vec::new();
        warnings.extend(self.downgraded());
        warnings.extend(self.features());
        warnings.extend(self.missing_brokers());
        warnings.extend(self.new_brokers());
        warnings.extend(self.settings.topics.iter().filter_map(|topic| self.topic(topic)));
        warnings.extend(self.settings.config.iter().filter_map(|(key, value)| self.key(key, value)));
        warnings
    }

    /// Reports features that are downgraded to the highest level that this release supports.
    fn downgraded(&self) -> impl Iterator<Item = String> {
        features::unsupported_levels(&self.image.features, self.release).into_iter().map(|(name, level)| {
            let stored = self.image.features.level(&name);
            format!(
                "downgrading {name} from {stored} to {level}, the highest level that Kafka {} supports",
                self.release
            )
        })
    }

    fn features(&self) -> Option<String> {
        if self.image.features.iter().len() == 0 {
            // The previous run ended before features were bootstrapped, so this run does it.
            return None;
        }
        let new =
            ControllerSettings::new(NodeId(0), "").with_release(self.release, self.legacy).bootstrap_features;
        let names: SortedSet<String> =
            new.keys().cloned().chain(self.image.features.iter().map(|(name, _)| name.to_string())).collect();
        let downgraded = features::unsupported_levels(&self.image.features, self.release);
        let differing = names.into_iter().filter_map(|name| {
            let (stored, fresh) = (self.image.features.level(&name), new.get(&name).copied().unwrap_or(0));
            if downgraded.iter().any(|(downgraded, _)| **downgraded == *name) {
                return None;
            }
            (stored != fresh).then(|| format!("{name} {stored} (a new cluster has {fresh})"))
        });
        let differing: Vec<String> = differing.collect();
        (!differing.is_empty())
            .then(|| format!("keeping the stored feature levels: {}", differing.join(", ")))
    }

    fn starts(&self, broker: NodeId) -> bool {
        self.brokers.contains(&broker)
    }

    /// Reports brokers that have replicas but are not started.
    fn missing_brokers(&self) -> Option<String> {
        let (mut with_replicas, mut under_replicated, mut leaderless) = (SortedSet::new(), 0, Vec::new());
        for topic in self.image.topics.iter() {
            for (index, partition) in topic.iter() {
                with_replicas.extend(partition.replicas.iter().copied());
                let mut can_lead =
                    partition.isr.iter().chain(&partition.elr).chain(&partition.last_known_elr);
                if partition.replicas.iter().all(|replica| self.starts(*replica)) {
                    continue;
                } else if can_lead.any(|replica| self.starts(*replica)) {
                    under_replicated += 1;
                } else {
                    leaderless.push(format!("{}-{index}", topic.name));
                }
            }
        }
        let missing: Vec<_> = with_replicas.iter().filter(|broker| !self.starts(**broker)).collect();
        let (first, last) = (with_replicas.first()?.0, with_replicas.last()?.0);
        if missing.is_empty() {
            return None;
        }
        let mut line = format!(
            "these brokers have replicas in the data directory but are not started: {}",
            list(missing)
        );
        if under_replicated > 0 {
            line += &format!("; under-replicated partitions: {under_replicated}");
        }
        if !leaderless.is_empty() {
            line += &format!("; partitions without a leader: {}", list(leaderless));
        }
        if usize::try_from(last - first) != Ok(with_replicas.len() - 1) {
            let ids = Vec::from_iter(with_replicas.iter().map(ToString::to_string)).join(",");
            return Some(format!(
                "{line}; to bring all replicas online, set the broker ids (--broker-ids {ids})"
            ));
        }
        let requested = match self.brokers {
            [first, .., last] => format!("brokers {first} to {last} are"),
            only => format!("broker {} is", list(only)),
        };
        line += &format!(
            "; {requested} started: to bring all replicas online, start {} beginning with id {first}",
            last - first + 1
        );
        Some(line)
    }

    fn new_brokers(&self) -> Option<String> {
        let is_new = |id: &&NodeId| self.image.cluster.broker(**id).is_none();
        let new: Vec<&NodeId> = self.brokers.iter().filter(is_new).collect();
        let line =
            || format!("these brokers are new, and existing topics are not moved to them: {}", list(&new));
        (!new.is_empty() && !self.image.topics.is_empty()).then(line)
    }

    fn topic(&self, requested: &TopicSpec) -> Option<String> {
        let topic = self.image.topics.by_name(&requested.name)?;
        let mut differing = Vec::new();
        let partitions = topic.partitions.len();
        if requested.partitions > 0 && usize::try_from(requested.partitions) != Ok(partitions) {
            differing.push(format!("{partitions} partitions, not {}", requested.partitions));
        }
        let replicas = topic.partitions.first().map_or(0, |partition| partition.replicas.len());
        if requested.replication > 0 && usize::try_from(requested.replication) != Ok(replicas) {
            differing.push(format!("replication factor {replicas}, not {}", requested.replication));
        }
        let resource = ConfigResource::topic(topic.name.clone());
        for (key, value) in &requested.config {
            match self.image.configs.value(&resource, key) {
                Some(stored) if **stored == **value => {}
                Some(stored) => differing.push(format!("{key}={stored}, not {value}")),
                None => differing.push(format!("{key} is not set to {value}")),
            }
        }
        (!differing.is_empty()).then(|| {
            format!("topic {} already exists and is left unchanged: {}", requested.name, differing.join("; "))
        })
    }

    /// Reports a property that has no effect, because a dynamic config overrides it or an internal
    /// topic already exists.
    fn key(&self, key: &str, value: &str) -> Option<String> {
        if let Some((_, name)) = INTERNAL_TOPIC_KEYS.iter().find(|(internal_key, _)| *internal_key == key) {
            let partitions = self.image.topics.by_name(name)?.partitions.len();
            return (partitions.to_string() != value).then(|| {
                format!(
                    "topic {name} already exists and is left unchanged: {partitions} partitions, not \
                     {value}"
                )
            });
        }
        let stored = self.image.configs.value(&ConfigResource::broker_default(), key)?;
        (**stored != *value)
            .then(|| format!("{key}={value} is overridden by the dynamic config {key}={stored}"))
    }
}

/// Returns a warning about the logs that the metadata does not have. Rejects the directory if that
/// is because the metadata log is damaged, since a start would truncate it.
fn check_strays(
    dir: &DataDir,
    metadata: &StoredMetadata,
    brokers: &[NodeId],
) -> Result<Option<String>, StartError> {
    let image = &metadata.image;
    let mut names = SortedSet::new();
    for log_dir in dir.log_dirs.iter().filter(|log_dir| brokers.contains(&log_dir.node)) {
        let is_stray = |log: &&ClosedLog| {
            let partition = log.topic_id.and_then(|id| image.topics.partition(id, log.partition));
            partition.is_none_or(|partition| !partition.has_replica(log_dir.node))
        };
        let strays = replicas(log_dir).filter(is_stray);
        names.extend(strays.map(|log| format!("{}-{} of broker {}", log.topic, log.partition, log_dir.node)));
    }
    if let Some(segment) = metadata.damaged_segment.as_ref().filter(|_| !names.is_empty()) {
        return Err(dir.unusable(&format!(
            "the metadata log is damaged: a controller's {segment} is unreadable from offset {}, so these logs \
             are unknown: {}; restore that file, or move those logs away to start without them",
            metadata.end_offset,
            list(&names)
        )));
    }
    let line = || {
        format!(
            "these logs are not in the cluster metadata, so their directories are renamed with the \
             suffix -stray: {}",
            list(&names)
        )
    };
    Ok((!names.is_empty()).then(line))
}

/// Adds to `log.dirs` any omitted log directory that has replicas, which the broker would otherwise
/// recreate empty elsewhere. Returns the warnings to log.
fn keep_log_dirs(
    dir: &mut DataDir,
    brokers: &[NodeId],
    metadata: Option<&StoredMetadata>,
    config: &mut SortedMap<String, String>,
) -> Result<Vec<String>, StartError> {
    const KEY: &str = "log.dirs";
    let value = config.get(KEY).map_or(DEFAULT_LOG_DIR, String::as_str);
    let given: Vec<String> = value.split(',').map(str::to_owned).collect();
    let requested = log_dir_paths(&given).map_err(|error| StartError::Settings(error.to_string()))?;
    let (mut paths, mut warnings) = (requested.clone(), Vec::new());
    for omitted in dir.log_dirs.iter().filter(|log_dir| !requested.contains(&log_dir.path)) {
        let (node, path) = (omitted.node, &omitted.path);
        let mut others = dir
            .log_dirs
            .iter()
            .filter(|other| other.node == node && requested.contains(&other.path))
            .flat_map(replicas);
        if !brokers.contains(&node) || replicas(omitted).next().is_none() {
            continue;
        } else if let Some(log) = others.find(|other| {
            replicas(omitted).any(|log| (&log.topic, log.partition) == (&other.topic, other.partition))
        }) {
            let name = format!("{}-{}", log.topic, log.partition);
            warnings.push(format!(
                "log.dirs omits /{path}, where broker {node} has a second log of {name}: ignoring \
                 /{path}"
            ));
        } else if !paths.contains(path) {
            warnings.push(format!("log.dirs omits /{path}, which contains replicas: still using /{path}"));
            paths.push(path.clone());
        }
    }
    if paths != requested {
        config.insert(
            KEY.to_owned(),
            paths.iter().map(|path| format!("/{path}")).collect::<Vec<_>>().join(","),
        );
    }
    remove_invalid_metadata_copies(dir, brokers, &paths, metadata)?;
    Ok(warnings)
}

/// Returns the replicas in a log directory, excluding the broker's copy of the metadata log.
fn replicas(log_dir: &LogDir) -> impl Iterator<Item = &ClosedLog> {
    log_dir.logs.iter().filter(|log| log.topic != METADATA_TOPIC)
}

/// Removes copies of the metadata log that a broker must not start with. The broker fetches the log
/// again.
///
/// A broker should have one copy, but may have several after its log directories have changed. A
/// copy that is ahead of the controllers' log belongs to newer metadata, and would make the broker
/// treat its replicas as deleted.
fn remove_invalid_metadata_copies(
    dir: &mut DataDir,
    brokers: &[NodeId],
    log_dirs: &[String],
    metadata: Option<&StoredMetadata>,
) -> Result<(), StartError> {
    for node in brokers {
        let Some(disk) = dir.disks.get_mut(node) else { continue };
        let has_copy = |path: &&String| {
            let mut candidates =
                dir.log_dirs.iter().filter(|candidate| candidate.node == *node && candidate.path == **path);
            candidates.any(|candidate| candidate.logs.iter().any(|log| log.topic == METADATA_TOPIC))
        };
        let mut has_one = false;
        for path in log_dirs.iter().filter(has_copy) {
            let is_bad = metadata.map_or(Ok(false), |metadata| metadata.is_behind(disk.as_ref(), path));
            let done = is_bad.and_then(|is_bad| {
                if is_bad || std::mem::replace(&mut has_one, true) {
                    disk.remove_dir(&format!("{path}/{METADATA_TOPIC}-0"))?;
                }
                Ok(())
            });
            if let Err(error) = done {
                return Err(dir.disk_error(*node, error));
            }
        }
    }
    Ok(())
}

/// Formats the first few names, followed by the number of remaining ones.
pub(crate) fn list<T: Display>(names: impl IntoIterator<Item = T>) -> String {
    let names: Vec<String> = names.into_iter().map(|name| name.to_string()).collect();
    let more = names.len().saturating_sub(MAX_LISTED);
    let first = names[..names.len() - more].join(", ");
    if more == 0 { first } else { format!("{first} and {more} more") }
}
