//! The disks that an import fills: in memory, or in a data directory.

use std::fs::{self, File};
use std::path::{Path, PathBuf};

use anyhow::{Context as _, ensure};
use klamm_common::NodeId;
use klamm_log::{Disk, FileDisk, MemoryDisk};
use klamm_server::{
    CLUSTER_ID_FILE, IMPORT_STAGING_DIR, InitialDisks, NODE_DIR_PREFIX, ServerSettings, available_memory,
    lock_data_dir,
};
use klamm_sorted::SortedMap;

use super::Topology;
use super::replica::complete_writes;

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

impl Destination {
    /// Prepares for logs of this total size.
    pub(super) fn open(data_dir: Option<&Path>, bytes: u64) -> anyhow::Result<Self> {
        let lock = data_dir.map(lock).transpose()?;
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
            Some(dir) => Box::new(FileDisk::open(dir.join(format!("{NODE_DIR_PREFIX}{node}")))?),
            None => Box::new(MemoryDisk::new()),
        };
        Ok(self.disks.entry(node).or_insert(disk).as_mut())
    }

    /// Makes the cluster start with the disks.
    pub(super) fn finish(mut self, settings: &mut ServerSettings) -> anyhow::Result<()> {
        let disks = std::mem::take(&mut self.disks);
        let Some(staging) = &self.staging else {
            settings.initial_disks = Some(InitialDisks::new(disks));
            return Ok(());
        };
        for (node, mut disk) in disks {
            complete_writes(disk.as_mut())?;
            drop(disk);
            let name = format!("{NODE_DIR_PREFIX}{node}");
            fs::rename(staging.join(&name), staging.with_file_name(&name))?;
        }
        Topology::of(settings).write(staging.parent().context("the data directory has no name")?)?;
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
