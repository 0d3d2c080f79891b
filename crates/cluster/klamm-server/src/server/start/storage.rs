//! Opens the disks of a starting server: a data directory, a copy of given disks, or none.

use std::fs::File;
use std::io;
use std::sync::Arc;

use klamm_common::NodeId;
use klamm_log::Disk;
use klamm_sorted::SortedMap;
use klamm_wire::StrBytes;

use super::config::ResolvedConfig;
use crate::config::settings::{ServerSettings, StartError};
use crate::storage::data_dir::DataDir;
use crate::storage::data_dir_compatibility;
use crate::storage::disk_errors::DiskErrors;
use crate::storage::initial_disks::InitialDisks;
use crate::storage::load_times;

/// The data with which the nodes start.
pub(super) struct Storage {
    pub(super) cluster_id: StrBytes,
    /// A node without an entry gets an empty disk in memory.
    pub(super) disks: SortedMap<NodeId, Box<dyn Disk>>,
    pub(super) disk_errors: Arc<DiskErrors>,
    /// The end offset of the existing metadata log.
    pub(super) metadata_end: i64,
    /// Whether no node has data, so that the run can be replayed.
    pub(super) starts_empty: bool,
    /// The time from which the age of each imported or loaded topic counts.
    pub(super) load_times: SortedMap<String, i64>,
    /// The lock of the data directory.
    pub(super) lock: Option<File>,
}

impl Storage {
    /// Opens the data directory if there is one. Its stored settings can change `config`.
    pub(super) fn open(
        settings: &ServerSettings,
        config: &mut ResolvedConfig,
        cluster_id_seed: u64,
    ) -> Result<Self, StartError> {
        let cluster_id = match &settings.cluster_id {
            Some(id) => id.clone().into(),
            None => klamm_world::cluster_id(cluster_id_seed),
        };
        let Some(path) = &settings.data_dir else { return Ok(Self::in_memory(settings, cluster_id)) };
        let mut dir = DataDir::open(path, cluster_id)?;
        if let Some(id) = settings.cluster_id.as_deref().filter(|id| *id != dir.cluster_id.as_str()) {
            tracing::warn!("cluster id {id} is not used, because the data directory has {}", dir.cluster_id);
        }
        let is_new = dir.is_new();
        if !is_new && let Some(recording) = &settings.record {
            let source = io::Error::other(
                "the data directory is not empty, and a run that starts with existing data cannot be replayed",
            );
            return Err(StartError::Record { path: recording.clone(), source });
        }
        let metadata_end = data_dir_compatibility::open_existing(
            &mut dir,
            settings,
            (config.kafka_version, config.legacy),
            &config.controllers,
            &mut config.properties,
        )?;
        let load_times = load_times::update(settings, &dir)
            .map_err(|source| StartError::DataDir { path: path.clone(), source })?;
        Ok(Self {
            cluster_id: dir.cluster_id,
            disks: dir.disks,
            disk_errors: dir.errors,
            metadata_end,
            starts_empty: is_new && settings.initial_disks.is_none(),
            load_times,
            lock: Some(dir.lock),
        })
    }

    fn in_memory(settings: &ServerSettings, cluster_id: StrBytes) -> Self {
        Self {
            cluster_id,
            disks: settings.initial_disks.as_ref().map(InitialDisks::copy).unwrap_or_default(),
            disk_errors: Arc::default(),
            metadata_end: 0,
            starts_empty: settings.initial_disks.is_none(),
            load_times: load_times::in_memory(settings),
            lock: None,
        }
    }
}
