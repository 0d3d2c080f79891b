//! The times from which the age of imported and loaded records counts. A data directory keeps them
//! for later starts.

use std::path::Path;
use std::{fs, io};

use klamm_sorted::SortedMap;
use serde_json::{Map, Value, json};

use super::data_dir::DataDir;
use crate::config::settings::ServerSettings;
use crate::records::record::now;

const FILE: &str = "load-times.json";
const VERSION: u64 = 1;

/// The load time of each topic in milliseconds. That of an imported topic is null until the first
/// start.
type StoredTimes = Map<String, Value>;

/// Marks the topics of a data directory as imported, so that their age counts from its first start.
///
/// # Errors
///
/// Returns an error if the file cannot be written.
pub fn store_imported_topics(data_dir: &Path, topics: &[String]) -> io::Result<()> {
    // This rejects a file of the same name that klamm did not write.
    read(data_dir)?;
    write(data_dir, &topics.iter().map(|topic| (topic.clone(), Value::Null)).collect())
}

/// Returns the load times of a cluster without a data directory.
pub(crate) fn in_memory(settings: &ServerSettings) -> SortedMap<String, i64> {
    let start_ms = start_ms(settings);
    settings.loaded_topics.iter().map(|topic| (topic.clone(), start_ms)).collect()
}

/// Returns the load times of a data directory, after adding those of this start to it.
pub(crate) fn update(settings: &ServerSettings, dir: &DataDir) -> io::Result<SortedMap<String, i64>> {
    let (stored, start_ms) = (read(&dir.path)?, start_ms(settings));
    let mut times = SortedMap::new();
    for (topic, time) in &stored {
        times.insert(topic.clone(), time.as_i64().unwrap_or(start_ms));
    }
    for topic in settings.loaded_topics.iter().filter(|topic| !dir.has_records(topic)) {
        times.insert(topic.clone(), start_ms);
    }
    let updated = StoredTimes::from_iter(times.iter().map(|(topic, time)| (topic.clone(), json!(time))));
    if updated != stored {
        write(&dir.path, &updated)?;
    }
    Ok(times)
}

fn start_ms(settings: &ServerSettings) -> i64 {
    settings.wall_epoch.map_or_else(now, |epoch| epoch.millis())
}

fn read(data_dir: &Path) -> io::Result<StoredTimes> {
    let bytes = match fs::read(data_dir.join(FILE)) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(StoredTimes::new()),
        bytes => bytes?,
    };
    let file: Value = serde_json::from_slice(&bytes).unwrap_or_default();
    let is_valid = |times: &&StoredTimes| times.values().all(|time| time.is_null() || time.is_i64());
    match (file["version"].as_u64(), file["topics"].as_object().filter(is_valid)) {
        (Some(VERSION), Some(times)) => Ok(times.clone()),
        (Some(version), _) if version > VERSION => Err(io::Error::other(format!(
            "{FILE} has version {version}, but this release reads only version {VERSION}; upgrade klamm"
        ))),
        _ => Err(io::Error::other(format!(
            "{FILE} is invalid; restore it, or remove it to let old records expire by their timestamps"
        ))),
    }
}

/// Replaces the file atomically.
fn write(data_dir: &Path, times: &StoredTimes) -> io::Result<()> {
    let part = data_dir.join(format!("{FILE}.part"));
    fs::write(&part, format!("{:#}\n", json!({ "version": VERSION, "topics": times })))?;
    fs::File::options().write(true).open(&part)?.sync_all()?;
    fs::rename(part, data_dir.join(FILE))
}
