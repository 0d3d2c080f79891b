//! What a report's reader needs to repeat the test.

use klamm_world::recording::{RecordingError, RecordingReader};
use serde::Serialize;

/// The data of the studio's `rerun.tsx`.
#[derive(Serialize)]
pub(crate) struct Rerun<'a> {
    /// A decimal string, because JavaScript's numbers have only 53 bits.
    seed: String,
    /// The release that made the recording. The earliest recordings do not state it.
    release: Option<String>,
    command: Vec<String>,
    token: Option<&'a str>,
}

impl<'a> Rerun<'a> {
    pub(crate) fn new(
        recording: &[u8],
        command: Vec<String>,
        token: Option<&'a str>,
    ) -> Result<Self, RecordingError> {
        let reader = RecordingReader::start(recording)?;
        Ok(Self {
            seed: reader.settings().seed.to_string(),
            release: reader.origin().map(|origin| origin.release.clone()),
            command,
            token,
        })
    }
}
