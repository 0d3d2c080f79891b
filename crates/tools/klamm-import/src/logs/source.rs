//! Finds the logs in one of Kafka's directories. This only reads.

use std::fs;
use std::io::ErrorKind;
use std::path::{Path, PathBuf};

use anyhow::{Context as _, bail, ensure};
use klamm_common::config::read_properties;
use klamm_common::{NodeId, TopicPartition};
use klamm_log::checkpoint::{
    self, CLEANER_OFFSETS, LOG_START_OFFSETS, Offsets, PARTITION_METADATA, RECOVERY_POINTS,
    REPLICATION_OFFSETS,
};
use klamm_log::{CLEAN_SHUTDOWN, Disk as _, META_PROPERTIES, MemoryDisk, offset_of, topic_partition_of};
use klamm_metadata::METADATA_TOPIC;
use klamm_sorted::DynSort as _;
use klamm_wire::Uuid;

use super::search::has_segment;
use crate::Notes;

/// The limit for a file that is read as a whole, such as a checkpoint.
const MAX_FILE_MIB: u64 = 256;

/// A log directory, or the directory of a single partition.
#[derive(Debug, Default)]
pub(super) struct Source {
    pub(super) path: PathBuf,
    pub(super) node: Option<NodeId>,
    pub(super) cluster_id: Option<String>,
    pub(super) metadata: Option<SourceLog>,
    pub(super) logs: Vec<SourceLog>,
}

/// The directory of one replica.
#[derive(Debug)]
pub(super) struct SourceLog {
    pub(super) path: PathBuf,
    pub(super) partition: TopicPartition,
    pub(super) topic_id: Option<Uuid>,
    /// The names of all files, sorted.
    pub(super) files: Vec<String>,
    pub(super) segments: Vec<Segment>,
    pub(super) had_clean_shutdown: bool,
    pub(super) log_start_offset: i64,
    pub(super) high_watermark: i64,
    /// The offset below which the log was flushed.
    pub(super) recovery_point: i64,
    /// The offset up to which the log has been compacted.
    pub(super) cleaner_offset: Option<i64>,
}

#[derive(Debug)]
pub(super) struct Segment {
    pub(super) path: PathBuf,
    pub(super) base_offset: i64,
    pub(super) bytes: u64,
    /// Whether compaction has written this segment, and has not yet deleted those that it replaces.
    pub(super) is_swap: bool,
}

impl Source {
    pub(super) fn scan(path: &Path, notes: &mut Notes) -> anyhow::Result<Self> {
        let names: Vec<String> = list(path)?;
        let mut source = Self { path: path.to_owned(), ..Self::default() };
        if has_segment(&names) {
            let resolved = fs::canonicalize(path)?;
            let name = resolved.file_name().unwrap_or_default().to_string_lossy();
            let Some(log) = SourceLog::scan(path, &name, notes)? else {
                bail!(
                    "{} has segments, but not the name of a partition; rename it to TOPIC-PARTITION, such as orders-0",
                    path.display()
                );
            };
            source.logs.push(log);
            // The partition may still be in its log directory.
            source.read_log_dir(resolved.parent().unwrap_or(&resolved), notes)?;
        } else {
            for name in names.iter().filter(|name| *name != "lost+found" && path.join(name).is_dir()) {
                let dir = path.join(name);
                ensure!(
                    !dir.join(META_PROPERTIES).exists(),
                    "{} contains the log directory {name}; give each broker's log directory with its own --import",
                    path.display()
                );
                match SourceLog::scan(&dir, name, notes)? {
                    Some(log) => source.logs.push(log),
                    None => notes
                        .list("skipped, because they are not the current log of a partition", dir.display()),
                }
            }
            source.read_log_dir(path, notes)?;
        }
        ensure!(
            source.node.is_some() || !source.logs.is_empty(),
            "{} has neither {META_PROPERTIES} nor a partition; give a directory of Kafka's log.dirs",
            path.display()
        );
        source.metadata = source.logs.extract_if(.., |log| &*log.partition.topic == METADATA_TOPIC).next();
        Ok(source)
    }

    /// Reads the files that the partitions of a log directory share.
    fn read_log_dir(&mut self, dir: &Path, notes: &mut Notes) -> anyhow::Result<()> {
        let file = dir.join(META_PROPERTIES);
        if let Some(bytes) = read_file(&file)? {
            for property in read_properties(&bytes).with_context(|| file.display().to_string())? {
                let value = property.value.trim();
                match property.name.as_str() {
                    "node.id" | "broker.id" => {
                        self.node = value.parse().ok().filter(|id| *id >= 0).map(NodeId)
                    }
                    "cluster.id" => self.cluster_id = Some(value.to_owned()),
                    _ => {}
                }
            }
            ensure!(
                self.node.is_some(),
                "{} has no valid node.id or broker.id; add it in a copy of the directory",
                file.display()
            );
        }
        let starts = read_offsets(dir, LOG_START_OFFSETS, "deleted records can reappear", notes)?;
        let high_watermarks =
            read_offsets(dir, REPLICATION_OFFSETS, "replication determines the high watermarks", notes)?;
        let recovery_points = read_offsets(dir, RECOVERY_POINTS, "no record counts as flushed", notes)?;
        let cleaner_offsets =
            read_offsets(dir, CLEANER_OFFSETS, "the logs are compacted from their start", notes)?;
        let had_clean_shutdown = dir.join(CLEAN_SHUTDOWN).exists();
        for log in &mut self.logs {
            let key = (log.partition.topic.to_string(), log.partition.partition);
            log.log_start_offset = starts.get(&key).copied().unwrap_or(0).max(0);
            log.high_watermark = high_watermarks.get(&key).copied().unwrap_or(0);
            log.recovery_point = recovery_points.get(&key).copied().unwrap_or(0);
            log.cleaner_offset = cleaner_offsets.get(&key).copied();
            log.had_clean_shutdown = had_clean_shutdown;
        }
        Ok(())
    }
}

impl SourceLog {
    /// Returns `None` if the directory is not the current log of a partition.
    fn scan(path: &Path, name: &str, notes: &mut Notes) -> anyhow::Result<Option<Self>> {
        let is_legal = name.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"._-".contains(&byte));
        let Some((topic, index)) = topic_partition_of(name).filter(|_| is_legal) else { return Ok(None) };
        let files: Vec<String> = list(path)?;
        // A swap is complete only once no `.cleaned` file precedes it (`LogLoader`).
        let first_cleaned =
            files.iter().filter(|file| file.ends_with(".cleaned")).find_map(|file| offset_of(file));
        let mut segments: Vec<Segment> = Vec::new();
        for file in &files {
            let Some(base_offset) = offset_of(file) else { continue };
            let path = path.join(file);
            let suffix = file.trim_start_matches(|character: char| character.is_ascii_digit());
            let is_swap = suffix == ".log.swap" && first_cleaned.is_none_or(|first| base_offset < first);
            if suffix == ".log" || is_swap {
                let bytes = fs::metadata(&path).with_context(|| cannot_read(&path))?.len();
                segments.push(Segment { path, base_offset, bytes, is_swap });
            } else if suffix == ".index" && !path.with_extension("log").exists() {
                notes.list(
                    "these segments are missing, although they have an index",
                    path.with_extension("log").display(),
                );
            } else if suffix.starts_with(".log")
                && !matches!(suffix, ".log.deleted" | ".log.cleaned" | ".log.swap")
            {
                notes.list("skipped, because Kafka does not read files with these names", path.display());
            }
        }
        if segments.is_empty() && topic != METADATA_TOPIC {
            return Ok(None);
        }
        segments.dyn_sort_by_key(|segment| (segment.base_offset, !segment.is_swap));
        let topic_id = checkpoint::read_topic_id(&in_memory(path, PARTITION_METADATA)?, SCRATCH_DIR)
            .unwrap_or_else(|_| {
                notes.list(
                    "ignored, because they have no valid topic id",
                    path.join(PARTITION_METADATA).display(),
                );
                None
            });
        Ok(Some(Self {
            path: path.to_owned(),
            partition: TopicPartition::new(topic, index),
            topic_id,
            files,
            segments,
            had_clean_shutdown: false,
            log_start_offset: 0,
            high_watermark: 0,
            recovery_point: 0,
            cleaner_offset: None,
        }))
    }
}

const SCRATCH_DIR: &str = "source";

/// Returns a disk with a copy of one file in [`SCRATCH_DIR`], for the parsers of `klamm_log`.
fn in_memory(dir: &Path, name: &str) -> anyhow::Result<MemoryDisk> {
    let mut disk = MemoryDisk::new();
    if let Some(bytes) = read_file(&dir.join(name))? {
        disk.write_file(&format!("{SCRATCH_DIR}/{name}"), &bytes)?;
    }
    Ok(disk)
}

fn read_offsets(dir: &Path, name: &str, consequence: &str, notes: &mut Notes) -> anyhow::Result<Offsets> {
    let offsets = checkpoint::read_offsets(&in_memory(dir, name)?, &format!("{SCRATCH_DIR}/{name}"));
    if offsets.is_err() {
        notes.add(format!("{} is damaged and ignored, so {consequence}", dir.join(name).display()));
    }
    Ok(offsets.unwrap_or_default())
}

/// Reads a small file. Returns `None` if it does not exist.
pub(super) fn read_file(path: &Path) -> anyhow::Result<Option<Vec<u8>>> {
    let size = fs::metadata(path).map_or(0, |metadata| metadata.len());
    ensure!(
        size <= MAX_FILE_MIB << 20,
        "{} exceeds {MAX_FILE_MIB} MiB; remove it from a copy of the directory",
        path.display()
    );
    match fs::read(path) {
        Err(error) if error.kind() == ErrorKind::NotFound => Ok(None),
        bytes => bytes.map(Some).with_context(|| cannot_read(path)),
    }
}

pub(super) fn list(dir: &Path) -> anyhow::Result<Vec<String>> {
    let mut names = Vec::new();
    for entry in fs::read_dir(dir).with_context(|| cannot_read(dir))? {
        names.push(entry.with_context(|| cannot_read(dir))?.file_name().to_string_lossy().into_owned());
    }
    names.dyn_sort();
    Ok(names)
}

pub(super) fn cannot_read(path: &Path) -> String {
    format!("cannot read {}", path.display())
}
