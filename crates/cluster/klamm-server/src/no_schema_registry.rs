//! The replacement for `schema_registry` in a build without that feature.

use std::sync::Arc;

use klamm_sorted::SortedMap;
use tokio::sync::{mpsc, watch};

use crate::config::settings::{ServerSettings, StartError};
use crate::driver::Driver;

/// A running registry, which cannot exist in this build.
#[derive(Debug)]
pub(crate) enum HostedRegistry {}

impl HostedRegistry {
    pub(crate) const fn url(&self) -> &str {
        match *self {}
    }

    pub(crate) const fn port(&self) -> u16 {
        match *self {}
    }
}

/// A registry that has not started yet, which cannot exist in this build.
pub(crate) enum BoundRegistry {}

impl BoundRegistry {
    /// Rejects settings that enable the registry.
    pub(crate) fn bind(
        settings: &ServerSettings,
        _: &SortedMap<String, String>,
    ) -> Result<Option<Self>, StartError> {
        let message = "the Schema Registry requires the `schema-registry` feature of the klamm crate";
        settings.schema_registry.as_ref().map_or(Ok(None), |_| Err(StartError::Settings(message.to_owned())))
    }

    pub(crate) const fn start(
        self,
        _: &Arc<Driver>,
        _: &mpsc::Sender<()>,
        _: &watch::Sender<bool>,
    ) -> Result<Arc<HostedRegistry>, StartError> {
        match self {}
    }
}

/// Returns `None`, because this build cannot decode records for a report.
pub const fn report_schemas(_recording: &[u8]) -> Option<String> {
    None
}
