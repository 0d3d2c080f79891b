//! Manages a log directory (`LogManager`): loading, checkpoints, deletion and clean shutdown.

use std::collections::VecDeque;
use std::hash::Hasher;
use std::sync::Arc;

use klamm_sorted::SortedMap;
use klamm_wire::Uuid;
use rustc_hash::FxHasher;

use crate::checkpoint::{self, Offsets, decode_uuid, encode_uuid};
use crate::config::LogConfig;
use crate::disk::Disk;
use crate::error::LogError;
use crate::log::{Log, LogLimits};
use crate::names;
use crate::recovery::LogOpenOptions;

/// The file that marks a clean shutdown.
pub const CLEAN_SHUTDOWN: &str = ".kafka_cleanshutdown";
/// The file that identifies a log directory.
pub const META_PROPERTIES: &str = "meta.properties";

/// The settings of a log directory.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct LogManagerSettings {
    /// The log directory, relative to the disk's root.
    pub dir: String,
    /// Settings shared by all logs of the directory.
    pub limits: LogLimits,
    /// Whether the logs are opened before their topic configurations are known. If so, any log may
    /// be a compacted one.
    pub topics_unknown: bool,
}

impl LogManagerSettings {
    /// Returns Kafka's default settings for the log directory `dir`.
    pub fn new(dir: impl Into<String>) -> Self {
        Self { dir: dir.into(), limits: LogLimits::default(), topics_unknown: false }
    }
}

/// The contents of `meta.properties` (version 1, KRaft), which identify the directory and its
/// owner.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct MetaProperties {
    pub cluster_id: String,
    pub node_id: i32,
    /// The directory id (KIP-858).
    pub directory_id: Uuid,
}

impl MetaProperties {
    /// Reads `meta.properties` in the log directory `dir`. Returns `None` if it does not exist.
    ///
    /// # Errors
    ///
    /// Returns an error if the disk fails or a required property is missing.
    pub fn read(disk: &dyn Disk, dir: &str) -> Result<Option<Self>, LogError> {
        let path = names::in_dir(dir, META_PROPERTIES);
        let Some(properties) = checkpoint::read_properties(disk, &path)? else { return Ok(None) };
        let meta = (|| {
            Some(Self {
                cluster_id: properties.get("cluster.id")?.clone(),
                node_id: properties.get("node.id")?.parse().ok()?,
                directory_id: decode_uuid(properties.get("directory.id")?)?,
            })
        })();
        match meta {
            Some(meta) => Ok(Some(meta)),
            None => {
                Err(LogError::Corrupt { path, message: "lacks cluster.id, node.id or directory.id".into() })
            }
        }
    }
}

/// A log loaded from a log directory.
#[derive(Debug, Clone)]
pub struct LoadedLog {
    pub topic: String,
    pub partition: i32,
    /// The topic id from `partition.metadata`.
    pub topic_id: Option<Uuid>,
    /// The log, with its checkpointed high watermark.
    pub log: Log,
    /// Whether this is a future log, which will replace the partition's log in another directory.
    pub is_future: bool,
}

/// One log directory of a node. Each log is owned by its partition; the manager owns the shared
/// state.
#[derive(Debug, Clone)]
pub struct LogManager {
    settings: LogManagerSettings,
    clean_shutdown: bool,
    previous_broker_epoch: Option<i64>,
    /// Directories of deleted logs that await removal: the deletion time and the path.
    deletions: VecDeque<(i64, String)>,
    /// A counter for unique directory names.
    unique_id_counter: u64,
    cleaner_offsets: Offsets,
    /// A hash of the state last written to `recovery-point-offset-checkpoint` and
    /// `log-start-offset-checkpoint`.
    checkpointed: Option<u64>,
    warnings: Vec<String>,
}

impl LogManager {
    /// Opens a log directory, creating it if needed, and loads all its logs. After an unclean
    /// shutdown each log is recovered from its recovery point. `config` returns a topic's
    /// configuration. It must show whether the topic is compacted, unless
    /// [`LogManagerSettings::topics_unknown`] is set.
    pub fn open(
        disk: &mut dyn Disk,
        settings: LogManagerSettings,
        now_ms: i64,
        config: &mut dyn FnMut(&str) -> Arc<LogConfig>,
    ) -> Result<(Self, Vec<LoadedLog>), LogError> {
        disk.create_dir(&settings.dir)?;
        let mut manager = Self {
            settings,
            clean_shutdown: false,
            previous_broker_epoch: None,
            deletions: VecDeque::new(),
            unique_id_counter: 0,
            cleaner_offsets: Offsets::new(),
            checkpointed: None,
            warnings: Vec::new(),
        };
        let marker_path = manager.path(CLEAN_SHUTDOWN);
        if let Some(bytes) = disk.read_file(&marker_path)? {
            manager.clean_shutdown = true;
            manager.previous_broker_epoch = parse_broker_epoch(&bytes);
            // From here until the next `close`, a shutdown counts as unclean.
            disk.delete(&marker_path)?;
        }
        let logs = manager.load_logs(disk, now_ms, config)?;
        Ok((manager, logs))
    }

    fn path(&self, name: &str) -> String {
        format!("{}/{name}", self.settings.dir)
    }

    fn load_logs(
        &mut self,
        disk: &mut dyn Disk,
        now_ms: i64,
        config: &mut dyn FnMut(&str) -> Arc<LogConfig>,
    ) -> Result<Vec<LoadedLog>, LogError> {
        let recovery_points =
            self.read_offsets(disk, checkpoint::RECOVERY_POINTS, "a recovery reads the whole logs")?;
        let log_starts = self.read_offsets(
            disk,
            checkpoint::LOG_START_OFFSETS,
            "each log starts at its first segment, so deleted records can reappear",
        )?;
        let high_watermarks = self.read_offsets(
            disk,
            checkpoint::REPLICATION_OFFSETS,
            "the high watermarks start at the log start offsets",
        )?;
        self.cleaner_offsets =
            self.read_offsets(disk, checkpoint::CLEANER_OFFSETS, "the logs are compacted from their start")?;
        let mut logs = Vec::new();
        for entry in disk.list(&self.settings.dir)?.into_iter().filter(|e| e.is_dir) {
            let dir = self.path(&entry.name);
            if entry.name.ends_with(names::DELETE_DIR) {
                disk.remove_dir(&dir)?;
                continue;
            }
            let future = names::future_partition_of(&entry.name);
            let is_future = future.is_some();
            let Some(key) = future.or_else(|| names::topic_partition_of(&entry.name)) else { continue };
            // The checkpoints cover only current logs, so a future log is recovered from the start.
            let at = |offsets: &Offsets| match is_future {
                true => 0,
                false => offsets.get(&key).copied().unwrap_or(0),
            };
            let options = LogOpenOptions {
                clean_shutdown: self.clean_shutdown,
                recovery_point: at(&recovery_points),
                log_start_offset: at(&log_starts),
                high_watermark: at(&high_watermarks),
                cleaner_offset: self.cleaner_offsets.get(&key).copied().filter(|_| !is_future),
                may_be_compacted: self.settings.topics_unknown,
            };
            let topic_id = checkpoint::read_topic_id(disk, &dir)?;
            let log = Log::open(disk, &dir, config(&key.0), self.settings.limits, options, now_ms)?;
            self.warnings.extend(log.recovery_warning().map(str::to_owned));
            let (topic, partition) = key;
            logs.push(LoadedLog { topic, partition, topic_id, log, is_future });
        }
        Ok(logs)
    }

    /// Reads an offset checkpoint. A damaged one is ignored, with a warning that has the
    /// `consequence`.
    fn read_offsets(&mut self, disk: &dyn Disk, name: &str, consequence: &str) -> Result<Offsets, LogError> {
        let path = self.path(name);
        match checkpoint::read_offsets(disk, &path) {
            Err(error @ LogError::Corrupt { .. }) => self.warnings.push(format!("{error}; {consequence}")),
            // klamm replaces these files atomically, so only another program can leave one empty.
            Ok(offsets)
                if offsets.is_empty() && disk.is_real() && disk.read_file(&path)? == Some(Vec::new()) =>
            {
                self.warnings.push(format!("{path}: the file is empty; {consequence}"));
            }
            offsets => return offsets,
        }
        Ok(Offsets::new())
    }

    /// Describes each damaged checkpoint file that was found when the directory was opened.
    pub fn warnings(&self) -> &[String] {
        &self.warnings
    }

    pub const fn settings(&self) -> &LogManagerSettings {
        &self.settings
    }

    /// Returns whether the directory was last closed by [`close`](Self::close).
    pub const fn had_clean_shutdown(&self) -> bool {
        self.clean_shutdown
    }

    /// Returns the broker epoch stored in `.kafka_cleanshutdown` (KIP-966), or `None` after an
    /// unclean shutdown.
    pub const fn previous_broker_epoch(&self) -> Option<i64> {
        self.previous_broker_epoch
    }

    /// Reads `meta.properties`. Returns `None` if it does not exist.
    pub fn meta_properties(&self, disk: &dyn Disk) -> Result<Option<MetaProperties>, LogError> {
        MetaProperties::read(disk, &self.settings.dir)
    }

    /// Writes `meta.properties`.
    pub fn write_meta_properties(&self, disk: &mut dyn Disk, meta: &MetaProperties) -> Result<(), LogError> {
        let text = format!(
            "#\ncluster.id={}\ndirectory.id={}\nnode.id={}\nversion=1\n",
            meta.cluster_id,
            encode_uuid(meta.directory_id),
            meta.node_id
        );
        Ok(disk.write_file(&self.path(META_PROPERTIES), text.as_bytes())?)
    }

    /// Returns the directory of a partition's log.
    pub fn log_dir(&self, topic: &str, partition: i32) -> String {
        names::partition_dir(&self.settings.dir, topic, partition)
    }

    /// Creates a partition's log and its `partition.metadata`.
    pub fn create_log(
        &mut self,
        disk: &mut dyn Disk,
        topic: &str,
        partition: i32,
        topic_id: Option<Uuid>,
        config: Arc<LogConfig>,
        now_ms: i64,
    ) -> Result<Log, LogError> {
        let dir = self.log_dir(topic, partition);
        let is_new = disk.create_dir(&dir)?;
        if let Some(id) = topic_id {
            checkpoint::write_topic_id(disk, &dir, id)?;
        }
        if is_new {
            return Log::create(disk, dir.into(), config, self.settings.limits, now_ms);
        }
        Log::open(disk, &dir, config, self.settings.limits, LogOpenOptions::default(), now_ms)
    }

    /// Creates a future log for a partition whose current log is in another directory.
    ///
    /// # Errors
    ///
    /// Returns an error if the disk fails.
    pub fn create_future_log(
        &mut self,
        disk: &mut dyn Disk,
        topic: &str,
        partition: i32,
        topic_id: Option<Uuid>,
        config: Arc<LogConfig>,
        now_ms: i64,
    ) -> Result<Log, LogError> {
        let unique = self.next_unique_id(now_ms);
        let dir = self.path(&names::future_dir(topic, partition, &unique));
        disk.create_dir(&dir)?;
        if let Some(id) = topic_id {
            checkpoint::write_topic_id(disk, &dir, id)?;
        }
        Log::open(disk, &dir, config, self.settings.limits, LogOpenOptions::default(), now_ms)
    }

    /// Promotes a future log to the partition's current log by renaming its directory.
    ///
    /// # Errors
    ///
    /// Returns an error if the disk fails.
    pub fn promote_log(
        &mut self,
        disk: &mut dyn Disk,
        log: &mut Log,
        topic: &str,
        partition: i32,
    ) -> Result<(), LogError> {
        let to = self.log_dir(topic, partition);
        disk.rename(&log.dir, &to)?;
        log.dir = to.into();
        Ok(())
    }

    /// Returns a unique id for a directory name. Kafka uses a random UUID, but only uniqueness
    /// matters.
    fn next_unique_id(&mut self, now_ms: i64) -> String {
        self.unique_id_counter += 1;
        format!("{now_ms:016x}{:016x}", self.unique_id_counter)
    }

    /// Deletes a log. Its directory is renamed with the `-delete` suffix immediately, and removed
    /// by [`on_time`](Self::on_time) after the deletion delay.
    pub fn delete_log(&mut self, disk: &mut dyn Disk, log: Log, now_ms: i64) -> Result<(), LogError> {
        let to = self.close_and_rename(disk, log, now_ms, names::DELETE_DIR)?;
        self.deletions.push_back((now_ms, to));
        Ok(())
    }

    /// Marks a log that is not in the cluster metadata as stray: renames its directory with the
    /// `-stray` suffix and leaves it for an operator (`LogManager.loadLog`). Returns the new path,
    /// relative to the disk's root.
    ///
    /// # Errors
    ///
    /// Returns an error if the disk fails.
    pub fn mark_stray(&mut self, disk: &mut dyn Disk, log: Log, now_ms: i64) -> Result<String, LogError> {
        self.close_and_rename(disk, log, now_ms, names::STRAY_DIR)
    }

    /// Closes a log and renames its directory to a unique name that ends with `suffix`.
    fn close_and_rename(
        &mut self,
        disk: &mut dyn Disk,
        mut log: Log,
        now_ms: i64,
        suffix: &str,
    ) -> Result<String, LogError> {
        log.abort_cleaning(disk)?;
        for segment in &log.segments {
            segment.close(disk);
        }
        if let Some(key) = log.topic_partition() {
            self.cleaner_offsets.remove(&key);
        }
        let unique = self.next_unique_id(now_ms);
        let base = log.dir.rsplit('/').next().unwrap_or_default();
        // File names are limited to 255 bytes.
        let max_len = 255 - unique.len() - suffix.len() - 1;
        let to = match names::topic_partition_of(base) {
            Some((topic, partition)) => {
                let index = format!("-{partition}");
                let topic = &topic[..topic.floor_char_boundary(max_len - index.len())];
                self.path(&format!("{topic}{index}.{unique}{suffix}"))
            }
            None => self.path(&format!("{base}.{unique}{suffix}")),
        };
        disk.rename(&log.dir, &to)?;
        Ok(to)
    }

    /// Removes the logs that were deleted at least `delay_ms` ago, and returns the wall-clock time
    /// of the next removal. The delay is the broker's current `log.segment.delete.delay.ms`,
    /// regardless of topic configuration (`LogManager.deleteLogs`).
    pub fn on_time(
        &mut self,
        disk: &mut dyn Disk,
        now_ms: i64,
        delay_ms: i64,
    ) -> Result<Option<i64>, LogError> {
        while let Some((deleted, _)) = self.deletions.front()
            && deleted.saturating_add(delay_ms) <= now_ms
        {
            if let Some((_, dir)) = self.deletions.pop_front() {
                disk.remove_dir(&dir)?;
            }
        }
        Ok(self.deletions.front().map(|(deleted, _)| deleted.saturating_add(delay_ms)))
    }

    /// Writes `replication-offset-checkpoint`: the high watermark of each (topic, partition).
    pub fn checkpoint_high_watermarks(
        &mut self,
        disk: &mut dyn Disk,
        offsets: &SortedMap<(String, i32), i64>,
    ) -> Result<(), LogError> {
        checkpoint::write_offsets(disk, &self.path(checkpoint::REPLICATION_OFFSETS), offsets)
    }

    /// Writes `recovery-point-offset-checkpoint` and `log-start-offset-checkpoint`. `logs` must be
    /// all logs of the directory.
    pub fn checkpoint_logs(
        &mut self,
        disk: &mut dyn Disk,
        logs: &mut dyn Iterator<Item = &Log>,
    ) -> Result<(), LogError> {
        self.checkpoint(disk, logs, Checkpoints::Both)
    }

    /// Like [`LogManager::checkpoint_logs`], but writes only the given files.
    pub fn checkpoint(
        &mut self,
        disk: &mut dyn Disk,
        logs: &mut dyn Iterator<Item = &Log>,
        files: Checkpoints,
    ) -> Result<(), LogError> {
        let mut recovery_points = Offsets::new();
        let mut log_starts = Offsets::new();
        let mut hasher = FxHasher::default();
        for log in logs {
            hash_checkpointed_state(log, &mut hasher);
            let Some(key) = log.topic_partition() else { continue };
            if log.log_start_offset > log.segments[0].base_offset {
                log_starts.insert(key.clone(), log.log_start_offset);
            }
            recovery_points.insert(key, log.recovery_point);
        }
        if files != Checkpoints::LogStartOffsets {
            checkpoint::write_offsets(disk, &self.path(checkpoint::RECOVERY_POINTS), &recovery_points)?;
        }
        if files != Checkpoints::RecoveryPoints {
            checkpoint::write_offsets(disk, &self.path(checkpoint::LOG_START_OFFSETS), &log_starts)?;
        }
        self.checkpointed = (files == Checkpoints::Both).then(|| hasher.finish());
        Ok(())
    }

    /// Returns whether the files that [`LogManager::checkpoint_logs`] writes are already up to date
    /// for these logs.
    pub fn is_checkpointed<'a>(&self, logs: impl Iterator<Item = &'a Log>) -> bool {
        let mut hasher = FxHasher::default();
        logs.for_each(|log| hash_checkpointed_state(log, &mut hasher));
        self.checkpointed == Some(hasher.finish())
    }

    /// Writes `cleaner-offset-checkpoint` with the offset up to which each log is compacted. `logs`
    /// must be all logs of the directory.
    ///
    /// # Errors
    ///
    /// Returns an error if the disk fails.
    pub fn checkpoint_cleaner(
        &mut self,
        disk: &mut dyn Disk,
        logs: &mut dyn Iterator<Item = &Log>,
    ) -> Result<(), LogError> {
        let offsets: Offsets =
            logs.filter_map(|log| Some((log.topic_partition()?, log.cleaner_checkpoint?))).collect();
        if offsets != self.cleaner_offsets {
            checkpoint::write_offsets(disk, &self.path(checkpoint::CLEANER_OFFSETS), &offsets)?;
            self.cleaner_offsets = offsets;
        }
        Ok(())
    }

    /// Performs a clean shutdown: flushes every log, then writes producer snapshots, checkpoints
    /// and `.kafka_cleanshutdown`.
    pub fn close(
        &mut self,
        disk: &mut dyn Disk,
        logs: &mut [&mut Log],
        broker_epoch: Option<i64>,
        now_ms: i64,
    ) -> Result<(), LogError> {
        for log in logs.iter_mut() {
            log.close(disk, now_ms)?;
        }
        self.checkpoint_logs(disk, &mut logs.iter().map(|log| &**log))?;
        self.checkpoint_cleaner(disk, &mut logs.iter().map(|log| &**log))?;
        let text = format!("{{\"version\":0,\"brokerEpoch\":{}}}", broker_epoch.unwrap_or(-1));
        Ok(disk.write_file(&self.path(CLEAN_SHUTDOWN), text.as_bytes())?)
    }
}

/// Parses the broker epoch from `.kafka_cleanshutdown`, a flat JSON object written by Kafka or
/// [`LogManager::close`].
fn parse_broker_epoch(bytes: &[u8]) -> Option<i64> {
    let text = std::str::from_utf8(bytes).ok()?;
    let (_, rest) = text.split_once("\"brokerEpoch\"")?;
    let number = rest.trim_start().strip_prefix(':')?.trim_start();
    let end = number.find(|c: char| c != '-' && !c.is_ascii_digit()).unwrap_or(number.len());
    number[..end].parse().ok().filter(|epoch| *epoch >= 0)
}

/// A selection of a log directory's checkpoint files.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Checkpoints {
    /// `recovery-point-offset-checkpoint`.
    RecoveryPoints,
    /// `log-start-offset-checkpoint`.
    LogStartOffsets,
    /// Both files.
    Both,
}

/// Hashes the checkpointed state of a log.
fn hash_checkpointed_state(log: &Log, hasher: &mut FxHasher) {
    hasher.write(log.dir.as_bytes());
    hasher.write_i64(log.recovery_point);
    hasher.write_i64(log.log_start_offset.max(log.segments[0].base_offset));
    hasher.write_u8(u8::from(log.log_start_offset > log.segments[0].base_offset));
}
