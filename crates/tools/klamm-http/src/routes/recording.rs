//! Endpoints to record a cluster's run from its start.

use schemars::JsonSchema;
use serde::Serialize;

use crate::route::{NoFields, Reply, ResponseFormat, Route, get, query};

/// The status of a recording.
#[derive(Debug, Serialize, JsonSchema)]
struct Recording {
    /// Whether the recording is in progress.
    recording: bool,
    /// The size of the recording in bytes, once it has ended.
    bytes: Option<u64>,
}

pub(super) fn routes() -> Vec<Route> {
    vec![
        get(
            ("POST", "/v1/recording"),
            "beginRecording",
            "Resets the cluster, as `POST /v1/reset` does, and starts recording it. The reset is \
             required because a recording must cover a cluster's run from its start.",
            |hosted, _| {
                hosted.record()?;
                Ok(Recording { recording: true, bytes: None })
            },
        ),
        get(
            ("POST", "/v1/recording/end"),
            "endRecording",
            "Ends the recording. The cluster keeps running.",
            |hosted, _| Ok(Recording { recording: false, bytes: Some(hosted.end_recording()?) }),
        ),
        query(
            ("GET", "/v1/recording"),
            "recording",
            "Downloads the last completed recording, as a file for `klamm replay` and `klamm trace`.",
            ResponseFormat::File,
            |hosted, _, NoFields {}: NoFields| {
                let (file, len) = hosted.recording()?;
                Ok(Reply::File(file, len))
            },
        ),
    ]
}
