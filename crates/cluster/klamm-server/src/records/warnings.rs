//! Warns about initial records that a consumer may not find as the user expects.

use std::sync::{Mutex, PoisonError};

use klamm_common::TopicPartition;
use klamm_sorted::SortedMap;

use super::file::{RecordsFile, RecordsOption};
use super::layout::envelope;
use crate::{RecordBatch, Server};

/// Warns if a file that was guessed to consist of values has a line that resembles a dump.
pub(super) fn check_values(file: &RecordsFile) {
    let Some((number, _)) = file.lines.iter().find(|(_, line)| envelope(line).is_some()) else { return };
    let (topic, path) = (&file.option.topic, file.option.path.display());
    warn_once(format!(
        "{path} line {number} resembles a dumped record, but each line is loaded as a value without a key, because \
         the first line is not in the format of klamm consume --json or kcat -J; state the format with \
         {topic}:values or {topic}:dump in place of {topic}"
    ));
}

/// Warns if a file's records exceed their topic's `retention.bytes`. `batches` includes their
/// batches.
pub(super) fn check_retention(server: &Server, file: &RecordsOption, batches: &[RecordBatch]) {
    let (topic, path) = (&file.topic, file.path.display());
    let config = server.inspect(|world| world.log_config(&TopicPartition::new(topic.clone(), 0)).cloned());
    let Some(config) = config.filter(|config| config.delete) else { return };
    let Ok(max_bytes) = usize::try_from(config.retention_bytes) else { return };
    let mut sizes: SortedMap<i32, usize> = SortedMap::new();
    for batch in batches.iter().filter(|batch| *batch.partition.topic == **topic) {
        *sizes.entry(batch.partition.partition).or_default() += batch.bytes.len();
    }
    // Retention deletes whole segments, and keeps at least `retention.bytes`.
    let safe_bytes = if max_bytes == 0 { 0 } else { max_bytes.max(config.segment_bytes as usize) };
    if sizes.values().any(|size| *size > safe_bytes) {
        warn_once(format!(
            "{path} exceeds retention.bytes={max_bytes} of topic {topic}, so retention can delete its first records; \
             to keep them, set retention.bytes=-1 for the topic, as in --topic {topic}:retention.bytes=-1"
        ));
    }
}

/// Logs a warning once per process, although each reset and each explored run loads the files.
fn warn_once(warning: String) {
    static LOGGED: Mutex<Vec<String>> = Mutex::new(Vec::new());
    let mut logged = LOGGED.lock().unwrap_or_else(PoisonError::into_inner);
    if !logged.contains(&warning) {
        tracing::warn!("{warning}");
        logged.push(warning);
    }
}
