//! A cluster's data directory, which has one subdirectory per node and a file with the cluster id.

use std::fs::{self, File, TryLockError};
use std::io::{self, Read as _, Write as _};
use std::path::{Path, PathBuf};
use std::sync::Arc;

use klamm_common::NodeId;
use klamm_log::disk::FileDisk;
use klamm_log::{ClosedLog, Disk, LogError, META_PROPERTIES, MetaProperties, closed_logs, offset_of};
use klamm_sorted::SortedMap;
use klamm_wire::StrBytes;

use crate::check_replaceable;
use crate::config::settings::{ServerSettings, StartError};
use crate::storage::disk_errors::DiskErrors;

/// The file with the cluster id. The id must persist across runs, because a node rejects a disk
/// from another cluster.
pub const CLUSTER_ID_FILE: &str = "cluster.id";
/// The file that is locked while a cluster runs. It contains the process id.
pub const LOCK_FILE: &str = ".lock";
/// The default directory of the CA and the clients' files.
pub const SECURE_DIR: &str = "secure";
/// The directory in which an import writes the nodes' disks until they are complete.
pub const IMPORT_STAGING_DIR: &str = "import.part";
/// The name prefix of a node's directory.
pub const NODE_DIR_PREFIX: &str = "node-";

/// A data directory, locked for exclusive use.
#[derive(Debug)]
pub(crate) struct DataDir {
    pub(super) path: PathBuf,
    pub(crate) cluster_id: StrBytes,
    /// The disks of the nodes that have run here, and of those added by `add_nodes`.
    pub(crate) disks: SortedMap<NodeId, Box<dyn Disk>>,
    /// The log directories on those disks.
    pub(crate) log_dirs: Vec<LogDir>,
    /// Directories that belong to another node or cluster. They are an error only if that node is
    /// started.
    foreign: SortedMap<NodeId, MetaProperties>,
    /// The errors of the disks.
    pub(crate) errors: Arc<DiskErrors>,
    /// Held while the cluster runs.
    pub(crate) lock: File,
}

/// A log directory of a node.
#[derive(Debug)]
pub(crate) struct LogDir {
    pub(crate) node: NodeId,
    /// The path as in `log.dirs`, without the leading slash.
    pub(crate) path: String,
    pub(crate) logs: Vec<ClosedLog>,
}

impl DataDir {
    /// Opens a data directory. Creates it if needed, with the cluster id `new_id`.
    pub(crate) fn open(path: &Path, new_id: StrBytes) -> Result<Self, StartError> {
        let io_error = |source| StartError::DataDir { path: path.to_owned(), source };
        fs::create_dir_all(path).map_err(io_error)?;
        let lock = lock_data_dir(path).map_err(io_error)?;
        check_interrupted_import(path)?;
        let mut dir = Self {
            path: path.to_owned(),
            cluster_id: StrBytes::default(),
            disks: SortedMap::new(),
            log_dirs: Vec::new(),
            foreign: SortedMap::new(),
            errors: Arc::default(),
            lock,
        };
        let entries = fs::read_dir(path)
            .and_then(|entries| entries.collect::<io::Result<Vec<_>>>())
            .map_err(io_error)?;
        let nodes = entries
            .iter()
            .filter_map(|entry| entry.file_name().to_str()?.strip_prefix(NODE_DIR_PREFIX)?.parse().ok());
        dir.add_nodes(nodes.map(NodeId))?;
        let owners = dir.scan_log_dirs();
        let file = path.join(CLUSTER_ID_FILE);
        let stored_id = match fs::read(&file) {
            Err(error) if error.kind() != io::ErrorKind::NotFound => return Err(io_error(error)),
            bytes => bytes.unwrap_or_default(),
        };
        let stored_id =
            klamm_common::text::decode(&stored_id).map_err(|error| io_error(io::Error::other(error)))?;
        let stored_id = stored_id.trim().to_owned();
        // If the file is missing, take the cluster id from a node's `meta.properties`.
        let id_from_nodes =
            if stored_id.is_empty() { owners.first().map(|(_, meta)| meta.cluster_id.clone()) } else { None };
        dir.cluster_id = match id_from_nodes {
            Some(id) => StrBytes::from(id),
            None if stored_id.is_empty() => new_id,
            None => StrBytes::from(stored_id.clone()),
        };
        if stored_id.is_empty() {
            fs::write(&file, format!("{}\n", dir.cluster_id)).map_err(io_error)?;
        }
        dir.foreign.extend(
            owners
                .into_iter()
                .filter(|(node, meta)| meta.cluster_id != *dir.cluster_id || meta.node_id != node.0),
        );
        dir.disks.retain(|node, _| !dir.foreign.contains_key(node));
        dir.log_dirs.retain(|log_dir| !dir.foreign.contains_key(&log_dir.node));
        Ok(dir)
    }

    /// Returns whether the directory contains no log directories yet.
    pub(crate) const fn is_new(&self) -> bool {
        self.log_dirs.is_empty()
    }

    /// Returns whether a log of the topic has an end offset above 0.
    pub(super) fn has_records(&self, topic: &str) -> bool {
        for LogDir { node, path, logs } in &self.log_dirs {
            let log_dir = self.path.join(format!("{NODE_DIR_PREFIX}{node}")).join(path);
            for log in logs.iter().filter(|log| log.topic == topic) {
                let dir = log_dir.join(format!("{topic}-{}", log.partition));
                let ends_above_zero = |segment: &String| {
                    offset_of(segment) > Some(0)
                        || dir.join(segment).metadata().is_ok_and(|file| file.len() > 0)
                };
                if names_in(&dir).iter().filter(|name| name.ends_with(".log")).any(ends_above_zero) {
                    return true;
                }
            }
        }
        false
    }

    /// Opens a disk for each node.
    pub(crate) fn add_nodes(&mut self, nodes: impl Iterator<Item = NodeId>) -> Result<(), StartError> {
        for node in nodes {
            if let Some(meta) = self.foreign.get(&node) {
                return Err(self.unusable(&format!(
                    "{NODE_DIR_PREFIX}{node} belongs to node {} of cluster {}, but the data directory belongs to \
                     cluster {}; remove {NODE_DIR_PREFIX}{node}, or restore the original",
                    meta.node_id, meta.cluster_id, self.cluster_id
                )));
            }
            if !self.disks.contains_key(&node) {
                let path = self.path.join(format!("{NODE_DIR_PREFIX}{node}"));
                let errors = self.errors.clone();
                let disk =
                    FileDisk::open_observed(&path, move |file, error| errors.report(node, file, error))
                        .map_err(|error| StartError::DataDir { path, source: io::Error::other(error) })?;
                self.disks.insert(node, Box::new(disk));
            }
        }
        Ok(())
    }

    /// Finds the log directories on the disks and returns their owners. Unreadable ones are
    /// skipped, because their node reports them.
    fn scan_log_dirs(&mut self) -> Vec<(NodeId, MetaProperties)> {
        let mut owners = Vec::new();
        for (node, disk) in &self.disks {
            let dirs_in = |path: &str| {
                let entries = disk.list(path).unwrap_or_default().into_iter().filter(|entry| entry.is_dir);
                entries.map(|entry| entry.name).collect::<Vec<_>>()
            };
            let mut pending = dirs_in("");
            while let Some(path) = pending.pop() {
                match MetaProperties::read(disk.as_ref(), &path) {
                    Ok(Some(meta)) => {
                        let logs = closed_logs(disk.as_ref(), &path).unwrap_or_default();
                        owners.push((*node, meta));
                        self.log_dirs.push(LogDir { node: *node, path, logs });
                    }
                    // `log.dirs` may name a nested directory.
                    Ok(None) => {
                        pending.extend(dirs_in(&path).into_iter().map(|name| format!("{path}/{name}")))
                    }
                    Err(_) => {}
                }
            }
        }
        owners
    }

    /// Wraps an error of a node's disk.
    pub(crate) fn disk_error(&self, node: NodeId, error: LogError) -> StartError {
        let path = self.path.join(format!("{NODE_DIR_PREFIX}{node}"));
        StartError::DataDir { path, source: io::Error::other(error) }
    }

    /// Returns the error for an unusable data directory.
    pub(crate) fn unusable(&self, reason: &str) -> StartError {
        StartError::DataDir { path: self.path.clone(), source: io::Error::other(reason) }
    }
}

impl ServerSettings {
    /// Rejects a data directory that has Kafka's files and none of klamm's. Call this before
    /// anything is written to it.
    ///
    /// # Errors
    ///
    /// Returns [`StartError::DataDir`] for such a directory.
    pub fn check_data_dir(&self) -> Result<(), StartError> {
        let Some(path) = &self.data_dir else { return Ok(()) };
        let names: Vec<String> = names_in(path);
        let is_kafka_file =
            |name: &String| name == META_PROPERTIES || (name.ends_with(".log") && offset_of(name).is_some());
        // This also finds the log directories of several brokers, and single partitions.
        let is_kafka_entry =
            |name: &&String| is_kafka_file(name) || names_in(&path.join(name)).iter().any(is_kafka_file);
        let is_own = |name: &String| {
            name == CLUSTER_ID_FILE
                || (name.starts_with(NODE_DIR_PREFIX) && path.join(name).is_dir() && !is_kafka_entry(&name))
        };
        if names.iter().any(is_own) {
            return Ok(());
        }
        let Some(found) = names.iter().filter(is_kafka_entry).min() else { return Ok(()) };
        let reason = format!(
            "it has Kafka's files, such as {found}; to start from a copy of them, give it to --import instead"
        );
        Err(StartError::DataDir { path: path.clone(), source: io::Error::other(reason) })
    }
}

/// Lists a directory. Opening the data directory reports any error.
fn names_in(dir: &Path) -> Vec<String> {
    let entries = fs::read_dir(dir).into_iter().flatten().flatten();
    entries.map(|entry| entry.file_name().to_string_lossy().into_owned()).collect()
}

/// Rejects a directory that has only an interrupted import, and warns about its remains otherwise.
fn check_interrupted_import(path: &Path) -> Result<(), StartError> {
    let staging = path.join(IMPORT_STAGING_DIR);
    if !staging.exists() {
        return Ok(());
    }
    if path.join(CLUSTER_ID_FILE).exists() {
        tracing::warn!(
            "{} is left over from an interrupted import, and is not used; remove it",
            staging.display()
        );
        return Ok(());
    }
    let reason = format!(
        "an import into it was interrupted, and has left {IMPORT_STAGING_DIR}; repeat the command with --import"
    );
    Err(StartError::DataDir { path: path.to_owned(), source: io::Error::other(reason) })
}

/// Locks an existing data directory until the returned file is closed.
///
/// # Errors
///
/// Returns an error if another process has the lock.
pub fn lock_data_dir(dir: &Path) -> io::Result<File> {
    let path = dir.join(LOCK_FILE);
    let is_process_id = |start: &[u8]| {
        start.iter().all(|byte| byte.is_ascii_digit() || byte.is_ascii_whitespace() || *byte == 0)
    };
    // On Windows, the file cannot be read while it is locked, which `try_lock` reports.
    if let Err(error) = check_replaceable(&path, "a lock file", is_process_id)
        && error.kind() == io::ErrorKind::AlreadyExists
    {
        return Err(io::Error::other(format!("{LOCK_FILE}: {error}")));
    }
    let mut file = File::options().create(true).read(true).write(true).truncate(false).open(path)?;
    match file.try_lock() {
        Ok(()) => {}
        Err(TryLockError::Error(error)) => return Err(error),
        Err(TryLockError::WouldBlock) => {
            let mut holder = String::new();
            // If the file is unreadable, the message omits the process id.
            let _ = file.read_to_string(&mut holder);
            let holder = holder.trim();
            let by_process = if holder.is_empty() { String::new() } else { format!(" (process {holder})") };
            return Err(io::Error::other(format!("already in use by another cluster{by_process}")));
        }
    }
    file.set_len(0)?;
    writeln!(file, "{}", std::process::id())?;
    Ok(file)
}
