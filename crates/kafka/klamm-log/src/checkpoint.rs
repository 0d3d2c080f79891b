//! Checkpoint files (`CheckpointFile`) and `key=value` properties files. A checkpoint file has a
//! version line, an entry count and one line per entry.

use klamm_sorted::SortedMap;
use klamm_wire::Uuid;
pub use klamm_wire::{decode_uuid, encode_uuid};

use crate::disk::Disk;
use crate::error::LogError;
use crate::leader_epoch_cache::{EpochEntry, LeaderEpochCache};
use crate::names;

/// High watermarks, one line per partition.
pub const REPLICATION_OFFSETS: &str = "replication-offset-checkpoint";
/// Recovery points.
pub const RECOVERY_POINTS: &str = "recovery-point-offset-checkpoint";
/// Log start offsets that differ from the first segment's base offset.
pub const LOG_START_OFFSETS: &str = "log-start-offset-checkpoint";
/// The offset up to which each log has been compacted.
pub const CLEANER_OFFSETS: &str = "cleaner-offset-checkpoint";
/// The leader epochs of one log.
pub const LEADER_EPOCHS: &str = "leader-epoch-checkpoint";
/// The topic id of one log.
pub const PARTITION_METADATA: &str = "partition.metadata";

/// Offsets by topic and partition.
pub type Offsets = SortedMap<(String, i32), i64>;

fn corrupt(path: &str, message: impl Into<String>) -> LogError {
    LogError::Corrupt { path: path.to_owned(), message: message.into() }
}

/// Returns the entry lines of a checkpoint file, or `None` if the file is missing or empty.
fn read_lines(disk: &dyn Disk, path: &str) -> Result<Option<Vec<String>>, LogError> {
    let Some(bytes) = disk.read_file(path)? else { return Ok(None) };
    let text = String::from_utf8(bytes).map_err(|_| corrupt(path, "not valid UTF-8"))?;
    let mut lines = text.lines();
    // A crash right after the file was created can leave it empty.
    let Some(version) = lines.next() else { return Ok(None) };
    if version.trim() != "0" {
        return Err(corrupt(path, format!("unrecognised version {version:?} of a checkpoint file")));
    }
    let count = lines.next().and_then(|line| line.trim().parse::<usize>().ok());
    let entries: Vec<_> = lines.map(str::to_owned).collect();
    let Some(count) = count else { return Err(corrupt(path, "the number of entries is missing")) };
    if count != entries.len() {
        return Err(corrupt(path, format!("expected {count} entries, found {}", entries.len())));
    }
    // A number that has lost its last digits would still be parsed.
    if count > 0 && !text.ends_with('\n') {
        return Err(corrupt(path, "the last entry is incomplete"));
    }
    Ok(Some(entries))
}

/// Formats a checkpoint file. `write` appends the line for one entry, without the newline.
fn render<E>(entries: impl ExactSizeIterator<Item = E>, write: impl Fn(E, &mut String)) -> String {
    let mut text = String::with_capacity(8 + 16 * entries.len());
    text.push_str("0\n");
    push_number(&mut text, entries.len() as i64);
    text.push('\n');
    for entry in entries {
        write(entry, &mut text);
        text.push('\n');
    }
    text
}

fn push_number(text: &mut String, number: i64) {
    text.push_str(names::decimal(number, &mut [0; 20]));
}

/// Reads an offset checkpoint (`OffsetCheckpointFile`). A missing file is treated as empty.
pub fn read_offsets(disk: &dyn Disk, path: &str) -> Result<Offsets, LogError> {
    let mut offsets = Offsets::new();
    for line in read_lines(disk, path)?.unwrap_or_default() {
        let mut fields = line.split_whitespace();
        let entry = (|| {
            let topic = fields.next()?.to_owned();
            let partition = fields.next()?.parse().ok()?;
            Some(((topic, partition), fields.next()?.parse().ok()?))
        })();
        let Some((key, offset)) = entry else {
            return Err(corrupt(path, format!("malformed line {line:?}")));
        };
        offsets.insert(key, offset);
    }
    Ok(offsets)
}

pub(crate) fn write_offsets(disk: &mut dyn Disk, path: &str, offsets: &Offsets) -> Result<(), LogError> {
    let text = render(offsets.iter(), |((topic, partition), offset), text| {
        text.push_str(topic);
        text.push(' ');
        push_number(text, (*partition).into());
        text.push(' ');
        push_number(text, *offset);
    });
    Ok(disk.write_file(path, text.as_bytes())?)
}

/// Reads `leader-epoch-checkpoint` from `dir` (`LeaderEpochCheckpointFile`). A missing or empty
/// file counts as corrupt.
pub(crate) fn read_epochs(disk: &dyn Disk, dir: &str) -> Result<LeaderEpochCache, LogError> {
    let path = format!("{dir}/{LEADER_EPOCHS}");
    let mut entries = Vec::new();
    for line in read_lines(disk, &path)?.ok_or_else(|| corrupt(&path, "the file is missing or empty"))? {
        let parsed = line.split_once(' ').and_then(|(epoch, offset)| {
            Some(EpochEntry { epoch: epoch.parse().ok()?, start_offset: offset.trim().parse().ok()? })
        });
        entries.push(parsed.ok_or_else(|| corrupt(&path, format!("malformed line {line:?}")))?);
    }
    Ok(LeaderEpochCache::from_entries(entries))
}

pub(crate) fn write_epochs(
    disk: &mut dyn Disk,
    dir: &str,
    epochs: &LeaderEpochCache,
) -> Result<(), LogError> {
    let text = render(epochs.entries().iter(), |entry, text| {
        push_number(text, entry.epoch.into());
        text.push(' ');
        push_number(text, entry.start_offset);
    });
    Ok(disk.write_file(&names::in_dir(dir, LEADER_EPOCHS), text.as_bytes())?)
}

/// Reads the topic id from `partition.metadata` in `dir`. Returns `None` if the file does not
/// exist.
pub fn read_topic_id(disk: &dyn Disk, dir: &str) -> Result<Option<Uuid>, LogError> {
    let path = format!("{dir}/{PARTITION_METADATA}");
    let Some(bytes) = disk.read_file(&path)? else { return Ok(None) };
    let text = String::from_utf8_lossy(&bytes).into_owned();
    let id = text.lines().find_map(|line| line.strip_prefix("topic_id:"));
    match id.and_then(|id| decode_uuid(id.trim())) {
        Some(id) => Ok(Some(id)),
        None => Err(corrupt(&path, "missing or invalid topic_id")),
    }
}

pub fn write_topic_id(disk: &mut dyn Disk, dir: &str, id: Uuid) -> Result<(), LogError> {
    let text = ["version: 0\ntopic_id: ", &encode_uuid(id)].concat();
    Ok(disk.write_file(&names::in_dir(dir, PARTITION_METADATA), text.as_bytes())?)
}

/// Reads a Java properties file. Returns `None` if the file does not exist.
pub(crate) fn read_properties(
    disk: &dyn Disk,
    path: &str,
) -> Result<Option<SortedMap<String, String>>, LogError> {
    let Some(bytes) = disk.read_file(path)? else { return Ok(None) };
    let text = String::from_utf8(bytes).map_err(|_| corrupt(path, "not valid UTF-8"))?;
    let pairs = text.lines().filter(|line| !line.starts_with('#')).filter_map(|line| line.split_once('='));
    Ok(Some(pairs.map(|(k, v)| (k.trim().to_owned(), v.trim().to_owned())).collect()))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::disk::MemoryDisk;

    #[test]
    fn checkpoint_round_trips_and_truncated_file_is_rejected() {
        let mut disk = MemoryDisk::new();
        let offsets = Offsets::from([(("a".to_owned(), 0), 7), (("b.c-d".to_owned(), 12), 0)]);
        write_offsets(&mut disk, "d/x", &offsets).unwrap();
        assert_eq!(disk.read_file("d/x").unwrap().unwrap(), b"0\n2\na 0 7\nb.c-d 12 0\n");
        assert_eq!(read_offsets(&disk, "d/x").unwrap(), offsets);
        disk.write_file("d/x", b"0\n2\na 0 7\n").unwrap();
        assert!(matches!(read_offsets(&disk, "d/x"), Err(LogError::Corrupt { .. })));
    }
}
