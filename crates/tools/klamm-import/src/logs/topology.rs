//! The nodes of an imported cluster, which its data directory keeps for later starts.

use std::path::Path;

use anyhow::{Context as _, ensure};
use klamm_common::NodeId;
use klamm_server::{ServerSettings, check_replaceable};
use serde::{Deserialize, Serialize};

use super::source::read_file;

const FILE: &str = "topology.json";
const VERSION: u32 = 1;

/// The brokers, the controllers and the release of a cluster.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct Topology {
    version: u32,
    pub(super) brokers: Vec<Broker>,
    /// The number of controllers, unless the default applies.
    pub(super) controllers: Option<u16>,
    /// The brokers in whose processes the controllers run.
    pub(super) combined: Vec<i32>,
    pub(super) kafka_version: Option<String>,
}

#[derive(Debug, Clone, Serialize, Deserialize)]
pub(super) struct Broker {
    pub(super) id: i32,
    pub(super) rack: Option<String>,
}

impl Topology {
    pub(super) const fn new(brokers: Vec<Broker>) -> Self {
        Self { version: VERSION, brokers, controllers: None, combined: Vec::new(), kafka_version: None }
    }

    pub(super) fn of(settings: &ServerSettings) -> Self {
        let mut brokers = Vec::new();
        for (index, NodeId(id)) in settings.broker_nodes().into_iter().enumerate() {
            brokers.push(Broker {
                id,
                rack: settings.racks.get(index).filter(|rack| !rack.is_empty()).cloned(),
            });
        }
        Self {
            controllers: Some(settings.controllers),
            combined: settings.combined.iter().map(|id| id.0).collect(),
            kafka_version: settings.kafka_version.clone(),
            ..Self::new(brokers)
        }
    }

    /// Reads the topology that an import has stored in a data directory, if there is one.
    ///
    /// # Errors
    ///
    /// Returns an error if the file is invalid, or is from a later release.
    pub fn read(data_dir: &Path) -> anyhow::Result<Option<Self>> {
        let path = data_dir.join(FILE);
        if !path.is_file() {
            return Ok(None);
        }
        let bytes = read_file(&path)?.unwrap_or_default();
        let parse = || anyhow::Ok(serde_json::from_str(&klamm_common::text::decode(&bytes)?)?);
        let topology: Self = parse().with_context(|| {
            format!("{} is invalid; remove it, and give the brokers with --broker-ids", path.display())
        })?;
        ensure!(
            topology.version == VERSION,
            "{} has version {}, but this release reads only version {VERSION}; upgrade klamm",
            path.display(),
            topology.version
        );
        Ok(Some(topology))
    }

    /// Checks that a topology may be written to a data directory.
    pub(super) fn check_file(data_dir: &Path) -> anyhow::Result<()> {
        let path = data_dir.join(FILE);
        check_replaceable(&path, "a topology", |start| serde_json::from_slice::<Self>(start).is_ok())
            .with_context(|| format!("cannot write {}", path.display()))
    }

    pub(super) fn write(&self, data_dir: &Path) -> anyhow::Result<()> {
        Ok(std::fs::write(data_dir.join(FILE), serde_json::to_string_pretty(self)? + "\n")?)
    }

    /// Returns the ids of the brokers.
    pub fn broker_ids(&self) -> Vec<i32> {
        self.brokers.iter().map(|broker| broker.id).collect()
    }

    /// Returns the rack of each of these brokers, which is empty for one without a rack. Returns no
    /// racks if no broker has one.
    pub fn racks(&self, ids: &[i32]) -> Vec<String> {
        let rack = |id: &i32| self.brokers.iter().find(|broker| broker.id == *id)?.rack.clone();
        if ids.iter().all(|id| rack(id).is_none()) {
            return Vec::new();
        }
        ids.iter().map(|id| rack(id).unwrap_or_default()).collect()
    }

    /// Applies the release unless `settings` have one. With `keeps_quorum`, also applies the
    /// controllers, if the brokers that they run in are started.
    pub fn apply(&self, settings: &mut ServerSettings, keeps_quorum: bool) {
        if settings.kafka_version.is_none() {
            settings.kafka_version.clone_from(&self.kafka_version);
        }
        let (brokers, combined) =
            (settings.broker_nodes(), Vec::from_iter(self.combined.iter().copied().map(NodeId)));
        if let Some(controllers) = self.controllers
            && keeps_quorum
            && combined.iter().all(|id| brokers.contains(id))
        {
            (settings.controllers, settings.combined) = (controllers, combined);
        }
    }
}
