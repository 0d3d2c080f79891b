//! Opens the recording that a command was given: a recording file, or an HTML report.

use std::fs::File;
use std::io::{self, BufRead as _, BufReader, Cursor, Read};
use std::path::Path;

use klamm_common::EventId;

use crate::errors::UsageError;

/// The maximum size of a report, which is read into memory.
const MAX_REPORT_BYTES: u64 = 512 << 20;
/// The maximum size of the recording in a report. `klamm view` embeds no larger one.
const MAX_EMBEDDED_BYTES: u64 = 128 << 20;

/// An open recording.
pub(crate) struct Recording {
    pub(crate) reader: Box<dyn Read>,
    /// The last trace event of the earlier tests on the same cluster, which only a report has.
    pub(crate) since: EventId,
}

/// Returns whether `bytes` is the start of an HTML file.
pub(crate) fn is_html(bytes: &[u8]) -> bool {
    bytes.starts_with(b"<")
}

/// Opens a recording file, or the recording in a report.
///
/// A recording file is streamed, and can have any length. The caller's `RecordingReader` checks it.
pub(crate) fn open(path: &Path) -> Result<Recording, UsageError> {
    let name = path.display();
    let invalid = |reason: String| UsageError(format!("cannot read {name}: {reason}"));
    let unreadable = |error: io::Error| match error.kind() {
        io::ErrorKind::NotFound => UsageError(format!("recording not found: {name}")),
        _ => invalid(error.to_string()),
    };
    let mut file = BufReader::new(File::open(path).map_err(unreadable)?);
    if !is_html(file.fill_buf().map_err(unreadable)?) {
        return Ok(Recording { reader: Box::new(file), since: EventId(0) });
    }
    let mut html = Vec::new();
    file.take(MAX_REPORT_BYTES + 1).read_to_end(&mut html).map_err(unreadable)?;
    if html.len() as u64 > MAX_REPORT_BYTES {
        let max_mib = MAX_REPORT_BYTES >> 20;
        return Err(invalid(format!("a report can have at most {max_mib} MiB; use a file from --record")));
    }
    let html =
        str::from_utf8(&html).map_err(|_| invalid("this is not a klamm recording or report".to_owned()))?;
    let recording = klamm_diagnosis::report::extract_recording(html, MAX_EMBEDDED_BYTES).map_err(invalid)?;
    Ok(Recording { reader: Box::new(Cursor::new(recording.bytes)), since: recording.since })
}
