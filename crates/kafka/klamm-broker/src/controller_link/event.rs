//! Events that the controller link returns for the rest of the broker to handle.

use std::fmt::Display;

use bytes::Bytes;
use klamm_common::NodeId;
use klamm_log::{AppendError, LogError};
use klamm_metadata::SnapshotId;

/// An action that the broker must take after a controller response or a timer.
#[derive(Debug, Clone)]
pub(crate) enum ControllerEvent {
    None,
    /// New metadata may have been loaded, and must be published.
    Metadata,
    /// Metadata fetched from this controller could not be applied.
    MetadataApplyFailed(NodeId, MetadataApplyError),
    /// A complete metadata snapshot was downloaded from this controller.
    Snapshot(NodeId, SnapshotId, Bytes),
    /// The broker has caught up with the metadata, so logs that are not in the metadata are strays.
    CaughtUp {
        /// Whether the broker is still fenced.
        is_fenced: bool,
    },
    /// The transaction coordinator's request for a producer ID block has completed.
    ProducerIds {
        /// Whether a block was allocated.
        arrived: bool,
    },
    /// The broker may stop, after closing its logs.
    MayStop,
}

/// An error in applying fetched metadata.
#[derive(Debug, Clone)]
pub(crate) struct MetadataApplyError {
    /// The error message.
    pub(crate) cause: String,
    /// The underlying disk failure, if any. It takes the metadata log's directory offline.
    pub(crate) failure: Option<LogError>,
}

impl MetadataApplyError {
    /// Creates an error that is not caused by the disk.
    pub(super) fn other(cause: impl Display) -> Self {
        Self { cause: cause.to_string(), failure: None }
    }
}

impl From<LogError> for MetadataApplyError {
    fn from(error: LogError) -> Self {
        Self { cause: error.to_string(), failure: Some(error) }
    }
}

impl From<AppendError> for MetadataApplyError {
    fn from(error: AppendError) -> Self {
        Self { cause: error.to_string(), failure: error.storage.map(|storage| *storage) }
    }
}
