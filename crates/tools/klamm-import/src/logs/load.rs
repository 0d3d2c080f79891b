//! Writes the disks of the brokers and the controllers.

use std::sync::Arc;

use anyhow::{Context as _, ensure};
use klamm_common::config::{BrokerConfig, DEFAULT_LOG_DIR, log_dir_paths};
use klamm_common::{NodeId, Rng, TopicPartition, is_internal_topic};
use klamm_controller::StoredMetadata;
use klamm_log::checkpoint::{Offsets, encode_uuid};
use klamm_log::{Disk, LogConfig, LogManager, LogManagerSettings, MetaProperties};
use klamm_metadata::features::METADATA_VERSION;
use klamm_metadata::record::{ProducerIdsRecord, RegisterBrokerRecord};
use klamm_metadata::{MetadataImage, MetadataRecord, supported_features};
use klamm_server::records::record::now;
use klamm_server::{InitialState, ServerSettings};
use klamm_sorted::{DynSort as _, SortedMap, SortedSet};
use klamm_wire::KafkaVersion;
use klamm_world::{CombinedNodes, Fault};

use super::destination::Destination;
use super::incident::Incident;
use super::partition::{Partition, Start};
use super::replica::{Copier, Replica};
use super::source::SourceLog;
use super::{Import, Logs, derived, directory_id, settings};
use crate::Notes;

/// The epoch of each broker's stored registration, and of its clean shutdown.
const BROKER_EPOCH: i64 = 0;
/// The producer ids to skip without a metadata log, for producers that have no record in the logs.
const PRODUCER_ID_MARGIN: i64 = 1_000_000;

/// The copied replicas of each partition.
type Replicas = SortedMap<TopicPartition, Vec<Replica>>;

impl Import {
    /// Returns the total size of the selected segments.
    pub fn bytes(&self) -> u64 {
        let logs = self.logs.values().flat_map(SortedMap::values);
        logs.flat_map(|log| &log.segments).map(|segment| segment.bytes).sum()
    }

    /// Copies the logs to the memory or the data directory of a cluster with these settings.
    /// Calls `on_copied` with the size of each part. Returns what was assumed, skipped or repaired.
    ///
    /// # Errors
    ///
    /// Returns an error if a segment is damaged, the logs do not fit, or the settings cannot honour
    /// the stored metadata.
    pub fn load(
        mut self,
        settings: &mut ServerSettings,
        on_copied: &mut dyn FnMut(u64),
    ) -> anyhow::Result<Notes> {
        let mut notes = std::mem::take(&mut self.notes);
        let release: KafkaVersion =
            settings.kafka_version.as_deref().map_or(Ok(KafkaVersion::NEWEST), str::parse)?;
        let image: MetadataImage = match &self.image {
            Some(image) => check_release(image, release).map(|()| image.clone())?,
            None => derived::image(&self.logs, &settings.config, &mut notes)?,
        };
        // Reject invalid server properties before any record is copied.
        BrokerConfig::for_release(release, settings.config.clone())?;
        let controllers: Vec<NodeId> = settings.controller_nodes()?;
        let mut records = settings::records(&image, &self.options, settings, release, &mut notes)?;
        records.extend(self.registrations(&image, &mut notes));

        let cluster_id: String = settings
            .cluster_id
            .take()
            .or_else(|| self.cluster_id.clone())
            .unwrap_or_else(|| encode_uuid(Rng::stream(now().unsigned_abs(), "cluster id").uuid()));
        let log_dirs = settings.config.get("log.dirs").map_or(DEFAULT_LOG_DIR, String::as_str);
        let log_dirs = log_dir_paths(&Vec::from_iter(log_dirs.split(',').map(str::to_owned)))?;
        let mut destination = Destination::open(settings.data_dir.as_deref(), self.bytes())?;
        let mut writer = BrokerWriter {
            image: &image,
            cluster_id: &cluster_id,
            log_dirs: &log_dirs,
            copier: Copier {
                notes: &mut notes,
                on_copied,
                max_producer_id: 0,
                transactional_ids: SortedMap::new(),
            },
            all_logs: &self.logs,
            replicas: Replicas::new(),
        };
        for (broker, logs) in &self.logs {
            writer.write(*broker, logs, destination.add_disk(*broker)?)?;
        }
        if self.image.is_none() {
            let next_producer_id = writer.copier.max_producer_id.min(i64::MAX / 2) + PRODUCER_ID_MARGIN;
            records.push(ProducerIdsRecord { broker_id: -1, broker_epoch: -1, next_producer_id }.into());
        }

        let (replicas, transactional_ids) = (writer.replicas, writer.copier.transactional_ids);
        let start = self.start();
        let mut initial = initial_state(&start, settings, &controllers, &mut notes);
        let mut incident = Incident::new(&image, &start, &transactional_ids);
        let mut topics =
            Vec::from_iter(image.topics.iter().filter(|topic| self.options.selects(&topic.name)));
        // A long list of partitions is cut short.
        topics.dyn_sort_by_key(|topic| is_internal_topic(&topic.name));
        let topic_names = Vec::from_iter(topics.iter().map(|topic| topic.name.to_string()));
        for topic in topics {
            for (index, stored) in topic.iter() {
                let name = TopicPartition::new(topic.name.clone(), index);
                let replicas: &[Replica] = replicas.get(&name).map_or(&[], Vec::as_slice);
                let partition = Partition { name, topic_id: topic.id, stored, replicas };
                records.push(partition.record(&start, &mut notes).into());
                partition.add_followers(&start, &mut initial);
                incident.add(&partition);
            }
        }
        notes.extend(incident.report());
        if start.is_frozen && settings.data_dir.is_some() {
            notes.add("a later start from the data directory is not frozen");
        }
        settings.initial_state = initial;
        for controller in &controllers {
            StoredMetadata::create(destination.add_disk(*controller)?, &records, &controllers, now())?;
        }
        settings.cluster_id = Some(cluster_id);
        destination.finish(settings, topic_names)?;
        Ok(notes)
    }

    fn start(&self) -> Start {
        let imported = self.brokers();
        let brokers = self.image.iter().flat_map(|image| image.cluster.brokers());
        let (fenced, unfenced): (Vec<_>, Vec<_>) = brokers.partition(|broker| broker.fenced);
        let mut down =
            Vec::from_iter(fenced.iter().map(|broker| broker.id).filter(|id| imported.contains(id)));
        // A fenced broker that is imported alone must run to be read.
        if !self.options.is_frozen || down.len() == imported.len() {
            down.clear();
        }
        Start { imported, down, is_frozen: self.options.is_frozen, has_live_isrs: !unfenced.is_empty() }
    }

    /// Returns a fenced registration for each broker that has a directory or a registration.
    fn registrations(&self, image: &MetadataImage, notes: &mut Notes) -> Vec<MetadataRecord> {
        let stored = image.cluster.brokers().map(|broker| broker.id);
        let mut records = Vec::new();
        for id in SortedSet::from_iter(stored.chain(self.brokers())) {
            if !self.logs.contains_key(&id) {
                notes.list("these brokers stay down, because their directories were not given", id);
            }
            records.push(MetadataRecord::from(RegisterBrokerRecord {
                broker_id: id.0,
                broker_epoch: BROKER_EPOCH,
                rack: image.cluster.broker(id).and_then(|broker| broker.rack.clone()),
                fenced: true,
                log_dirs: vec![directory_id(id)],
                ..RegisterBrokerRecord::default()
            }));
        }
        records
    }
}

/// Returns the nodes that stay down, and the fault that freezes the others.
fn initial_state(
    start: &Start,
    settings: &ServerSettings,
    controllers: &[NodeId],
    notes: &mut Notes,
) -> InitialState {
    let mut initial = InitialState { down: start.down.clone(), ..InitialState::default() };
    initial.faults.extend(start.is_frozen.then_some(Fault::Freeze));
    for broker in &start.down {
        notes.list("these brokers stay down until the step `start`", broker);
    }
    let combined = CombinedNodes::new(&settings.combined, controllers);
    let stopped = Vec::from_iter(start.down.iter().filter_map(|broker| combined.controller_of(*broker)));
    if 2 * stopped.len() < controllers.len() {
        initial.down.extend(stopped);
    } else {
        notes.add("their controllers run anyway, because no broker can start without a quorum");
    }
    initial
}

struct BrokerWriter<'a> {
    image: &'a MetadataImage,
    cluster_id: &'a str,
    log_dirs: &'a [String],
    copier: Copier<'a>,
    all_logs: &'a Logs,
    replicas: Replicas,
}

impl BrokerWriter<'_> {
    /// Writes a broker's log directories as after a clean shutdown. The first one gets the logs.
    fn write(
        &mut self,
        broker: NodeId,
        logs: &SortedMap<TopicPartition, SourceLog>,
        disk: &mut dyn Disk,
    ) -> anyhow::Result<()> {
        let mut managers: Vec<LogManager> = Vec::new();
        for dir in self.log_dirs {
            let (mut manager, _) = LogManager::open(disk, LogManagerSettings::new(dir), 0, &mut |_| {
                Arc::new(LogConfig::default())
            })?;
            manager.close(disk, &mut [], Some(BROKER_EPOCH), 0)?;
            managers.push(manager);
        }
        let manager = managers.first_mut().context("log.dirs is empty")?;
        let meta = MetaProperties {
            cluster_id: self.cluster_id.to_owned(),
            node_id: broker.0,
            directory_id: directory_id(broker),
        };
        manager.write_meta_properties(disk, &meta)?;
        let mut high_watermarks = Offsets::new();
        for (name, source) in logs {
            let topic_id = self.image.topics.id(&name.topic).context("a log has no topic")?;
            let replica = self.copier.copy(
                source,
                topic_id,
                broker,
                disk,
                &manager.log_dir(&name.topic, name.partition),
            )?;
            // Without its followers, a replica could never advance its high watermark.
            let is_alone = self.all_logs.values().filter(|logs| logs.contains_key(name)).count() == 1;
            let log = &replica.log;
            let high_watermark = if is_alone { log.log_end_offset() } else { log.high_watermark() };
            high_watermarks.insert((name.topic.to_string(), name.partition), high_watermark);
            self.replicas.entry(name.clone()).or_default().push(replica);
        }
        let own = self.replicas.values().flatten().filter(|replica| replica.broker == broker);
        let own = own.map(|replica| &replica.log);
        manager.checkpoint_logs(disk, &mut own.clone())?;
        manager.checkpoint_cleaner(disk, &mut own.clone())?;
        Ok(manager.checkpoint_high_watermarks(disk, &high_watermarks)?)
    }
}

fn check_release(image: &MetadataImage, release: KafkaVersion) -> anyhow::Result<()> {
    let level = image.features.level(METADATA_VERSION);
    let is_supported = supported_features(release)
        .iter()
        .any(|feature| feature.name == METADATA_VERSION && (feature.min..=feature.max).contains(&level));
    ensure!(
        is_supported,
        "the metadata log has {METADATA_VERSION} {level}, which Kafka {release} does not support; change --kafka-version, or import a copy without __cluster_metadata-0"
    );
    Ok(())
}
