//! Endpoints to record a cluster's run from its start.

use schemars::JsonSchema;
use serde::Serialize;

use crate::route::{Answer, Nothing, Reply, Route, get, query};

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
            |served, _| {
                served.record()?;
                Ok(Recording { recording: true, bytes: None })
            },
        ),
        get(
            ("POST", "/v1/recording/end"),
            "endRecording",
            "Ends the recording. The cluster keeps running.",
            |served, _| Ok(Recording { recording: false, bytes: Some(served.end_recording()?) }),
        ),
        query(
            ("GET", "/v1/recording"),
            "recording",
            "Downloads the last completed recording, as a file for `klamm replay` and `klamm trace`.",
            Answer::File,
            |served, _, Nothing {}: Nothing| {
                let (file, len) = served.recording()?;
                Ok(Reply::File(file, len))
            },
        ),
    ]
}
