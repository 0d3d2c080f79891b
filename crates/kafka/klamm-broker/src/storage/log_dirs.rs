//! A broker's log directories, each with its log manager, ID and status (the `LogManager` part of
//! KIP-112 and KIP-858).

use std::sync::Arc;

use klamm_common::{Ctx, TopicPartition, TraceKind};
use klamm_log::disk::{DiskError, DiskErrorKind};
use klamm_log::{
    Disk, LoadedLog, LogConfig, LogError, LogLimits, LogManager, LogManagerSettings, MetaProperties,
};
use klamm_sorted::SortedMap;
use klamm_wire::Uuid;

use crate::config::BrokerSettings;

/// A log directory's index in `log.dirs`.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(crate) struct Dir(pub(crate) u16);

impl Dir {
    /// The directory of the metadata log. It is the first one, which is the default of
    /// `metadata.log.dir`.
    pub(crate) const METADATA: Self = Self(0);
}

#[derive(Debug, Clone)]
struct LogDir {
    path: String,
    /// The directory ID, once `meta.properties` has been read or written. It is kept after a
    /// failure.
    id: Option<Uuid>,
    /// `None` once the directory has failed.
    manager: Option<LogManager>,
    /// Whether the directory is excluded from new replica placement (KIP-1066).
    cordoned: bool,
}

/// All log directories of a broker, in the order of `log.dirs`.
#[derive(Debug, Clone)]
pub(crate) struct LogDirs {
    dirs: Vec<LogDir>,
}

/// The logs found at startup, each with its directory.
pub(crate) type LoadedLogs = SortedMap<TopicPartition, (Dir, LoadedLog)>;

impl LogDirs {
    /// Opens every directory, generates IDs for new ones, and loads their logs. A directory with a
    /// disk error starts offline. Returns the directories, the current logs and the future logs.
    ///
    /// # Errors
    ///
    /// Returns an error if the first directory (that of the metadata log) fails, if a directory
    /// belongs to another node or cluster, or if two directories have the same ID or contain the
    /// same partition.
    pub(crate) fn open(
        paths: Vec<String>,
        limits: LogLimits,
        settings: &BrokerSettings,
        defaults: &Arc<LogConfig>,
        disk: &mut dyn Disk,
        ctx: &mut Ctx<'_>,
    ) -> Result<(Self, LoadedLogs, LoadedLogs), LogError> {
        let mut dirs = Vec::with_capacity(paths.len());
        let (mut found, mut futures) = (LoadedLogs::new(), LoadedLogs::new());
        for (at, path) in (0..).map(Dir).zip(paths) {
            if at == Dir::METADATA {
                check_free_space(disk, &path)?;
            }
            let opened = open_one(&path, limits, settings, defaults, disk, ctx);
            let (manager, id, logs) = match opened {
                Ok(opened) => opened,
                Err(LogError::Disk(error)) if at != Dir::METADATA => {
                    trace_offline(ctx, &path, &error.to_string());
                    dirs.push(LogDir { path, id: None, manager: None, cordoned: false });
                    continue;
                }
                Err(error) => return Err(error),
            };
            if let Some(duplicate) = dirs.iter().find(|dir| dir.id == Some(id)) {
                return Err(LogError::Invalid(format!(
                    "the log directories /{} and /{path} have the same directory.id: one is a copy of the other",
                    duplicate.path
                )));
            }
            for log in logs {
                let name = TopicPartition::new(log.topic.clone(), log.partition);
                let found = if log.is_future { &mut futures } else { &mut found };
                if let Some((other, _)) = found.get(&name) {
                    let other: &LogDir = &dirs[usize::from(other.0)];
                    return Err(LogError::Invalid(format!(
                        "{name} is in two log directories, /{} and /{path}: remove one of them",
                        other.path
                    )));
                }
                found.insert(name, (at, log));
            }
            dirs.push(LogDir { path, id: Some(id), manager: Some(manager), cordoned: false });
        }
        Ok((Self { dirs }, found, futures))
    }

    fn get(&self, dir: Dir) -> Option<&LogDir> {
        self.dirs.get(usize::from(dir.0))
    }

    fn enumerate(&self) -> impl Iterator<Item = (Dir, &LogDir)> {
        (0..).map(Dir).zip(&self.dirs)
    }

    /// Returns each directory with its path as in `log.dirs`, and whether it is online.
    pub(crate) fn iter(&self) -> impl Iterator<Item = (Dir, String, bool)> {
        self.enumerate().map(|(at, dir)| (at, format!("/{}", dir.path), dir.manager.is_some()))
    }

    /// Returns the online directories.
    pub(crate) fn online(&self) -> Vec<Dir> {
        self.enumerate().filter(|(_, dir)| dir.manager.is_some()).map(|(at, _)| at).collect()
    }

    /// Whether any directory failed.
    pub(crate) fn any_offline(&self) -> bool {
        self.dirs.iter().any(|dir| dir.manager.is_none())
    }

    /// Returns the IDs of the online directories, for the broker registration.
    pub(crate) fn online_ids(&self) -> Vec<Uuid> {
        self.dirs.iter().filter(|dir| dir.manager.is_some()).filter_map(|dir| dir.id).collect()
    }

    /// Cordons exactly these directories. Returns `true` if the set changed.
    pub(crate) fn cordon(&mut self, paths: &[String]) -> bool {
        let mut changed = false;
        for dir in &mut self.dirs {
            let cordoned = paths.contains(&dir.path);
            changed |= std::mem::replace(&mut dir.cordoned, cordoned) != cordoned;
        }
        changed
    }

    pub(crate) fn is_cordoned(&self, dir: Dir) -> bool {
        self.get(dir).is_some_and(|dir| dir.cordoned)
    }

    pub(crate) fn cordoned_ids(&self) -> Vec<Uuid> {
        self.dirs.iter().filter(|dir| dir.cordoned).filter_map(|dir| dir.id).collect()
    }

    /// Returns a directory's path as in `log.dirs`.
    pub(crate) fn path(&self, dir: Dir) -> String {
        self.get(dir).map(|dir| format!("/{}", dir.path)).unwrap_or_default()
    }

    pub(crate) fn id(&self, dir: Dir) -> Option<Uuid> {
        self.get(dir)?.id
    }

    /// Returns the online directory with this ID.
    pub(crate) fn by_id(&self, id: Uuid) -> Option<Dir> {
        let mut dirs = self.enumerate();
        dirs.find(|(_, dir)| dir.id == Some(id) && dir.manager.is_some()).map(|(at, _)| at)
    }

    /// Returns a directory's log manager, if the directory is online.
    pub(crate) fn manager(&self, dir: Dir) -> Option<&LogManager> {
        self.dirs.get(usize::from(dir.0))?.manager.as_ref()
    }

    /// Returns the directory that contains a disk path.
    pub(crate) fn dir_of_path(&self, path: &str) -> Option<Dir> {
        let contains_path =
            |dir: &LogDir| path.strip_prefix(&dir.path).is_some_and(|rest| rest.starts_with('/'));
        self.enumerate().find(|(_, dir)| contains_path(dir)).map(|(at, _)| at)
    }

    /// Returns a directory's log manager, if the directory is online.
    pub(crate) fn manager_mut(&mut self, dir: Dir) -> Option<&mut LogManager> {
        self.dirs.get_mut(usize::from(dir.0))?.manager.as_mut()
    }

    /// Takes a directory offline. Returns its path if it was online.
    pub(crate) fn fail(&mut self, dir: Dir) -> Option<String> {
        let dir = self.dirs.get_mut(usize::from(dir.0))?;
        dir.manager.take().map(|_| dir.path.clone())
    }

    /// Returns the broker epoch of the last clean shutdown
    /// (`loadBrokerEpochFromCleanShutdownFiles`), or -1 unless all directories were closed cleanly
    /// in the same epoch.
    pub(crate) fn previous_broker_epoch(&self) -> i64 {
        let mut epochs =
            self.dirs.iter().filter_map(|dir| Some(dir.manager.as_ref()?.previous_broker_epoch()));
        let first = epochs.next().flatten().unwrap_or(-1);
        if epochs.all(|epoch| epoch == Some(first)) { first } else { -1 }
    }
}

/// Fails if the metadata log's volume has no free block. Kafka writes to that log's directory
/// (`SharedServer.start`) before recovery or retention can free any space.
fn check_free_space(disk: &dyn Disk, path: &str) -> Result<(), DiskError> {
    const BLOCK_BYTES: u64 = 4096;
    if disk.capacity(path).is_some() && disk.free_bytes(path).is_some_and(|free| free < BLOCK_BYTES) {
        return Err(DiskError::new(DiskErrorKind::Full, path, "No space left on device"));
    }
    Ok(())
}

/// Emits the trace event for a directory that went offline.
pub(crate) fn trace_offline(ctx: &mut Ctx<'_>, path: &str, error: &str) {
    let (directory, cause) = (format!("/{path}"), error.to_owned());
    ctx.trace(TraceKind::LogDirectoryOffline { directory, cause });
}

/// Opens one directory and returns its manager, ID and logs.
fn open_one(
    path: &str,
    limits: LogLimits,
    settings: &BrokerSettings,
    defaults: &Arc<LogConfig>,
    disk: &mut dyn Disk,
    ctx: &mut Ctx<'_>,
) -> Result<(LogManager, Uuid, Vec<LoadedLog>), LogError> {
    // Topic overrides are unknown until the metadata has been read. They are applied when a log is
    // claimed.
    let log_settings = LogManagerSettings { limits, topics_unknown: true, ..LogManagerSettings::new(path) };
    let now = ctx.wall.millis();
    let (manager, loaded) = LogManager::open(disk, log_settings, now, &mut |_| defaults.clone())?;
    if let Some(meta) = manager.meta_properties(disk)? {
        if meta.cluster_id != *settings.cluster_id || meta.node_id != settings.node.0 {
            return Err(LogError::Invalid(format!(
                "the log directory /{path} belongs to node {} of cluster {}, not to node {} of cluster {}",
                meta.node_id, meta.cluster_id, settings.node, settings.cluster_id
            )));
        }
        return Ok((manager, meta.directory_id, loaded));
    }
    let meta = MetaProperties {
        cluster_id: settings.cluster_id.to_string(),
        node_id: settings.node.0,
        directory_id: ctx.rng.uuid(),
    };
    manager.write_meta_properties(disk, &meta)?;
    Ok((manager, meta.directory_id, loaded))
}
