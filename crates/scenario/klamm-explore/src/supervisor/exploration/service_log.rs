//! The starts, kills and exits of services and dependencies, for the report of their run. The
//! cluster sees only their effects on connections.

use std::fs::{self, OpenOptions};
use std::io::Write as _;
use std::path::Path;
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use klamm_diagnosis::report::ActionLog;
use klamm_world::recording::RecordingReader;

/// The file in a run's directory. Each line has milliseconds since the Unix epoch, a label of one
/// word, and a sentence.
const FILE: &str = "service-log";

/// Adds what has just happened to a process.
pub(super) fn append(dir: &Path, label: &str, sentence: &str) {
    let now = SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default().as_millis();
    // A report without this step is still useful.
    let file = OpenOptions::new().create(true).append(true).open(dir.join(FILE));
    let _ = file.and_then(|mut file| writeln!(file, "{now} {label} {sentence}"));
}

/// Returns the log of a run at the times of a cluster's recording.
pub fn read_service_log(dir: &Path, recording: &[u8]) -> ActionLog {
    let mut actions = ActionLog::default();
    let Ok(reader) = RecordingReader::start(recording) else { return actions };
    let cluster_start = reader.settings().wall_epoch.millis();
    for line in fs::read_to_string(dir.join(FILE)).unwrap_or_default().lines() {
        let [time, label, sentence] = line.splitn(3, ' ').collect::<Vec<_>>()[..] else { continue };
        let Ok(millis) = time.parse::<i64>() else { continue };
        let position = (Duration::from_millis((millis - cluster_start).try_into().unwrap_or(0)), u64::MAX);
        actions.push_labeled(label, sentence, None, position, position);
    }
    actions
}
