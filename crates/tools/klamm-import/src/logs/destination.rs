//! The disks that an import fills: in memory, or in a data directory.

use std::fs::{self, File};
use std::path::{Path, PathBuf};

use anyhow::{Context as _, ensure};
use klamm_common::NodeId;
use klamm_log::{Disk, FileDisk, MemoryDisk};
use klamm_server::{
    CLUSTER_ID_FILE, IMPORT_STAGING_DIR, InitialDisks, LOCK_FILE, NODE_DIR_PREFIX, SECURE_DIR,
    ServerSettings, available_memory, lock_data_dir, store_imported_topics,
};
use klamm_sorted::SortedMap;

use super::Topology;
use super::replica::complete_writes;
use crate::platform;

pub(super) struct Destination {
    staging: Option<PathBuf>,
    disks: SortedMap<NodeId, Box<dyn Disk>>,
    /// The lock of the data directory.
    _lock: Option<File>,
}

/// Checks that a data directory has no cluster, and is outside the imported directories. Removes
/// what an interrupted import has left.
pub(super) fn check_data_dir(data_dir: &Path, sources: &[PathBuf]) -> anyhow::Result<()> {
    let absolute = std::path::absolute(data_dir)?;
    let existing =
        absolute.ancestors().find_map(|ancestor| fs::canonicalize(ancestor).ok()).unwrap_or_default();
    for source in sources {
        let is_inside = fs::canonicalize(source).is_ok_and(|source| existing.starts_with(source));
        ensure!(
            !is_inside,
            "the data directory {} is in {}, which must not change; choose another one",
            data_dir.display(),
            source.display()
        );
    }
    Topology::check_file(data_dir)?;
    if data_dir.join(IMPORT_STAGING_DIR).exists() && !data_dir.join(CLUSTER_ID_FILE).exists() {
        return remove_interrupted_import(data_dir);
    }
    for entry in fs::read_dir(data_dir).into_iter().flatten() {
        let name = entry?.file_name().to_string_lossy().into_owned();
        ensure!(
            name != CLUSTER_ID_FILE && !name.starts_with(NODE_DIR_PREFIX),
            "the data directory {} already has a cluster; omit --import to resume it, or choose an empty directory",
            data_dir.display()
        );
    }
    Ok(())
}

fn remove_interrupted_import(data_dir: &Path) -> anyhow::Result<()> {
    let _lock = lock(data_dir)?;
    for entry in fs::read_dir(data_dir)? {
        // The import was interrupted while it moved the disks into place.
        let entry = entry?;
        if entry.file_name().to_string_lossy().starts_with(NODE_DIR_PREFIX) {
            fs::remove_dir_all(entry.path())?;
        }
    }
    Ok(fs::remove_dir_all(data_dir.join(IMPORT_STAGING_DIR))?)
}

fn lock(data_dir: &Path) -> anyhow::Result<File> {
    let locked = fs::create_dir_all(data_dir).and_then(|()| lock_data_dir(data_dir));
    locked.with_context(|| format!("cannot use the data directory {}", data_dir.display()))
}

/// Returns whether a data directory has only what this start has written.
fn is_unused(data_dir: &Path) -> bool {
    let mut entries = fs::read_dir(data_dir).into_iter().flatten().flatten();
    entries.all(|entry| entry.file_name() == LOCK_FILE || entry.file_name() == SECURE_DIR)
}

impl Destination {
    /// Prepares for logs of this total size.
    pub(super) fn open(data_dir: Option<&Path>, bytes: u64) -> anyhow::Result<Self> {
        let lock = data_dir.map(lock).transpose()?;
        if let Some(dir) = data_dir.filter(|dir| is_unused(dir)) {
            // This also covers the nodes that are added later. It fails for a directory of another
            // user, such as a volume, in which the imported nodes' directories are private anyway.
            let _ = platform::make_private(dir);
        }
        let staging = data_dir.map(|dir| dir.join(IMPORT_STAGING_DIR));
        if let Some(dir) = &staging {
            fs::create_dir_all(dir).with_context(|| format!("cannot create {}", dir.display()))?;
        } else if let Some(available) = available_memory() {
            // The margin is for the indexes and the running cluster.
            let needed = bytes + bytes / 5;
            ensure!(
                needed <= available,
                "the logs need {} MiB of memory, but {} MiB are available; select topics with --import-topics, or copy the logs to files with --data-dir",
                needed >> 20,
                available >> 20
            );
        }
        Ok(Self { staging, disks: SortedMap::new(), _lock: lock })
    }

    /// Creates a node's empty disk.
    pub(super) fn add_disk(&mut self, node: NodeId) -> anyhow::Result<&mut dyn Disk> {
        let disk: Box<dyn Disk> = match &self.staging {
            Some(dir) => {
                let dir = dir.join(format!("{NODE_DIR_PREFIX}{node}"));
                platform::create_private_dir(&dir)
                    .with_context(|| format!("cannot create {}", dir.display()))?;
                Box::new(FileDisk::open(dir)?)
            }
            None => Box::new(MemoryDisk::new()),
        };
        Ok(self.disks.entry(node).or_insert(disk).as_mut())
    }

    /// Makes the cluster start with the disks, which have these topics.
    pub(super) fn finish(mut self, settings: &mut ServerSettings, topics: Vec<String>) -> anyhow::Result<()> {
        let disks = std::mem::take(&mut self.disks);
        let Some(staging) = &self.staging else {
            settings.initial_disks = Some(InitialDisks::new(disks));
            settings.loaded_topics.extend(topics);
            return Ok(());
        };
        for (node, mut disk) in disks {
            complete_writes(disk.as_mut())?;
            drop(disk);
            let name = format!("{NODE_DIR_PREFIX}{node}");
            fs::rename(staging.join(&name), staging.with_file_name(&name))?;
        }
        let data_dir = staging.parent().context("the data directory has no name")?;
        Topology::of(settings).write(data_dir)?;
        store_imported_topics(data_dir, &topics)?;
        // This marks the import as complete.
        let cluster_id = settings.cluster_id.as_deref().unwrap_or_default();
        Ok(fs::write(staging.with_file_name(CLUSTER_ID_FILE), format!("{cluster_id}\n"))?)
    }
}

impl Drop for Destination {
    fn drop(&mut self) {
        self.disks.clear();
        if let Some(staging) = &self.staging {
            // The next start reports a directory that remains.
            let _ = fs::remove_dir_all(staging);
        }
    }
}
