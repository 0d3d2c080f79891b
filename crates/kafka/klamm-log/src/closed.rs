//! Lists logs that are not open, and copies such a log to another node's disk.

use bytes::Bytes;
use klamm_wire::Uuid;

use crate::checkpoint;
use crate::disk::{Disk, FileKind};
use crate::error::LogError;
use crate::manager::CLEAN_SHUTDOWN;
use crate::names;

/// A log that is not open.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ClosedLog {
    pub topic: String,
    pub partition: i32,
    /// The topic id, or `None` if it is not stored on disk.
    pub topic_id: Option<Uuid>,
}

/// Lists the logs of a log directory, sorted by directory name. Skips deleted, stray and future
/// logs.
///
/// # Errors
///
/// Returns an error if the disk fails.
pub fn closed_logs(disk: &dyn Disk, dir: &str) -> Result<Vec<ClosedLog>, LogError> {
    let mut logs = Vec::new();
    for entry in disk.list(dir)?.into_iter().filter(|entry| entry.is_dir) {
        let Some((topic, partition)) = names::topic_partition_of(&entry.name) else { continue };
        let topic_id = match checkpoint::read_topic_id(disk, &names::in_dir(dir, &entry.name)) {
            // Treat a corrupt file as missing.
            Err(LogError::Corrupt { .. }) => None,
            id => id?,
        };
        logs.push(ClosedLog { topic, partition, topic_id });
    }
    Ok(logs)
}

/// Copies a partition's log to another disk, replacing any log of that partition there. Both logs
/// are in the log directory `dir`. `overrides` lists files, by name, to write to the copy instead
/// of the original's.
///
/// The copy is durable before it replaces the old log. An interruption leaves either the old log or
/// none, and the call can be retried. The next [`LogManager::open`](crate::LogManager::open) runs
/// recovery on the whole copy.
///
/// # Errors
///
/// Returns an error if a disk fails.
pub fn copy_log(
    from: &dyn Disk,
    to: &mut dyn Disk,
    dir: &str,
    (topic, partition): (&str, i32),
    overrides: &[(&str, Vec<u8>)],
) -> Result<(), LogError> {
    let log = names::partition_dir(dir, topic, partition);
    // `LogManager::open` removes directories with these names.
    let (copy, old) =
        (format!("{log}.carried{}", names::DELETE_DIR), format!("{log}.replaced{}", names::DELETE_DIR));
    to.remove_dir(&copy)?;
    to.remove_dir(&old)?;
    to.create_dir(&copy)?;
    for entry in from.list(&log)? {
        let name = entry.name;
        if entry.is_dir || !should_copy(&name) || overrides.iter().any(|(other, _)| *other == name) {
            continue;
        }
        let contents = from.read_file(&names::in_dir(&log, &name))?.unwrap_or_default();
        write(to, &names::in_dir(&copy, &name), contents)?;
    }
    for (name, contents) in overrides {
        write(to, &names::in_dir(&copy, name), contents.clone())?;
    }
    // These files describe the old log.
    to.delete(&names::in_dir(dir, CLEAN_SHUTDOWN))?;
    to.delete(&names::in_dir(dir, checkpoint::RECOVERY_POINTS))?;
    let starts = names::in_dir(dir, checkpoint::LOG_START_OFFSETS);
    match from.read_file(&starts)? {
        Some(contents) => to.write_file(&starts, &contents)?,
        None => to.delete(&starts)?,
    }
    if to.exists(&log) {
        to.rename(&log, &old)?;
    }
    Ok(to.rename(&copy, &log)?)
}

/// Returns whether a file is copied. Indexes are skipped because they are rebuilt, as are leftovers
/// of interrupted writes.
fn should_copy(name: &str) -> bool {
    ![names::INDEX, names::TIME_INDEX, names::DELETED, ".part", ".tmp"]
        .iter()
        .any(|suffix| name.ends_with(suffix))
}

/// Writes a file and waits until it is durable.
fn write(disk: &mut dyn Disk, path: &str, contents: Vec<u8>) -> Result<(), LogError> {
    let file = disk.open(path, FileKind::Log)?;
    disk.append(file, &[Bytes::from(contents)])?;
    disk.flush(file)?;
    disk.close(file);
    Ok(())
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use klamm_wire::record::builder::BatchBuilder;
    use klamm_wire::record::inspect::inspect_batches;

    use super::*;
    use crate::disk::MemoryDisk;
    use crate::{AppendOrigin, LogConfig, LogManager, LogManagerSettings};

    fn open(disk: &mut MemoryDisk) -> (LogManager, Vec<crate::LoadedLog>) {
        LogManager::open(disk, LogManagerSettings::new("d"), 0, &mut |_| Arc::default()).unwrap()
    }

    /// Returns a cleanly closed disk with `records` records in the log `t-0`.
    fn disk(records: usize) -> MemoryDisk {
        let mut disk = MemoryDisk::new();
        let (mut manager, _) = open(&mut disk);
        let mut log = manager.create_log(&mut disk, "t", 0, None, Arc::new(LogConfig::default()), 0).unwrap();
        for _ in 0..records {
            let mut batch = BatchBuilder::new();
            batch.push(0, None, Some(b"record"), &[]);
            let batch = inspect_batches(&batch.build().unwrap().to_bytes()).unwrap();
            log.append_as_leader(&mut disk, &batch, 3, 0, AppendOrigin::Raft).unwrap();
        }
        manager.close(&mut disk, &mut [&mut log], None, 0).unwrap();
        disk.crash();
        disk
    }

    #[test]
    fn copied_log_replaces_existing_log() {
        let (from, mut to) = (disk(5), disk(2));
        for _ in 0..2 {
            copy_log(&from, &mut to, "d", ("t", 0), &[("note", b"new".to_vec())]).unwrap();
        }
        assert_eq!(to.read_file("d/t-0/note").unwrap().unwrap(), b"new");
        let (manager, mut logs) = open(&mut to);
        assert!(!manager.had_clean_shutdown(), "the copy must be recovered");
        let log = logs.pop().unwrap().log;
        assert_eq!((log.log_end_offset(), log.latest_epoch(), logs.len()), (5, Some(3), 0));
        assert_eq!(
            closed_logs(&to, "d").unwrap(),
            [ClosedLog { topic: "t".into(), partition: 0, topic_id: None }]
        );
        let left: Vec<_> = to.list("d").unwrap().into_iter().filter(|entry| entry.is_dir).collect();
        assert_eq!(left.len(), 1, "{left:?}");
    }
}
