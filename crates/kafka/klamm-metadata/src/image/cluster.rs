//! Registered brokers (`ClusterImage`).

use std::sync::Arc;

use klamm_common::NodeId;
use klamm_sorted::SortedMap;
use klamm_wire::{StrBytes, Uuid};

use super::topics::{DIRECTORY_LOST, DIRECTORY_MIGRATING, DIRECTORY_UNASSIGNED};
use crate::delta::MetadataDelta;
use crate::record::{
    BrokerRegistrationChangeRecord, MetadataError, RegisterBrokerRecord, UnregisterBrokerRecord,
};

/// A node's listener.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Endpoint {
    /// The listener's name, such as `PLAINTEXT`.
    pub name: StrBytes,
    /// The advertised host.
    pub host: StrBytes,
    /// The advertised port.
    pub port: u16,
    /// 0 PLAINTEXT, 1 SSL, 2 SASL_PLAINTEXT, 3 SASL_SSL (`SecurityProtocol`).
    pub security_protocol: i16,
}

/// A broker's registration (`BrokerRegistration`).
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct BrokerRegistration {
    pub id: NodeId,
    /// The broker epoch: the offset of the registration in the metadata log.
    pub epoch: i64,
    /// The id of the broker process that registered.
    pub incarnation_id: Uuid,
    pub endpoints: Vec<Endpoint>,
    /// The supported features, each with its minimum and maximum level.
    pub features: SortedMap<StrBytes, (i16, i16)>,
    pub rack: Option<StrBytes>,
    /// Whether the broker is fenced. A fenced broker is treated as down, and may neither lead nor
    /// join an ISR.
    pub fenced: bool,
    pub in_controlled_shutdown: bool,
    /// The ids of the broker's online log directories (KIP-858).
    pub log_dirs: Vec<Uuid>,
    /// The ids of the log directories that get no new replicas (KIP-1066).
    pub cordoned_log_dirs: Vec<Uuid>,
}

impl BrokerRegistration {
    /// Returns the listener with the given name.
    pub fn endpoint(&self, name: &str) -> Option<&Endpoint> {
        self.endpoints.iter().find(|endpoint| &*endpoint.name == name)
    }

    /// Whether a replica in this directory can be served: the directory is registered, or not
    /// known yet (`BrokerRegistration.hasOnlineDir`).
    pub fn has_online_dir(&self, directory: Uuid) -> bool {
        match directory {
            DIRECTORY_UNASSIGNED | DIRECTORY_MIGRATING => true,
            DIRECTORY_LOST => false,
            other => self.log_dirs.is_empty() || self.log_dirs.contains(&other),
        }
    }

    /// Whether the broker has a directory that accepts new replicas
    /// (`BrokerRegistration.hasUncordonedDirs`).
    pub fn has_uncordoned_dirs(&self) -> bool {
        self.log_dirs.is_empty() || self.log_dirs.iter().any(|dir| !self.cordoned_log_dirs.contains(dir))
    }

    /// Returns the directory for a new replica: the broker's only directory, or a placeholder until
    /// the broker picks one.
    pub fn default_dir(&self) -> Uuid {
        match self.log_dirs.as_slice() {
            [] => DIRECTORY_MIGRATING,
            [only] => *only,
            _ => DIRECTORY_UNASSIGNED,
        }
    }
}

/// All registered brokers.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct ClusterImage {
    brokers: SortedMap<NodeId, Arc<BrokerRegistration>>,
}

impl ClusterImage {
    pub fn broker(&self, id: NodeId) -> Option<&Arc<BrokerRegistration>> {
        self.brokers.get(&id)
    }

    /// Returns all registered brokers, sorted by id.
    pub fn brokers(&self) -> impl ExactSizeIterator<Item = &Arc<BrokerRegistration>> {
        self.brokers.values()
    }

    /// Whether a broker is registered and not fenced.
    pub fn is_unfenced(&self, id: NodeId) -> bool {
        self.brokers.get(&id).is_some_and(|broker| !broker.fenced)
    }

    /// Whether a broker may lead or join an ISR: registered, not fenced, not shutting down
    /// (KIP-841).
    pub fn is_active(&self, id: NodeId) -> bool {
        self.brokers.get(&id).is_some_and(|broker| !broker.fenced && !broker.in_controlled_shutdown)
    }

    /// Returns a broker's epoch, or `None` if it is not registered.
    pub fn epoch(&self, id: NodeId) -> Option<i64> {
        self.brokers.get(&id).map(|broker| broker.epoch)
    }

    pub(crate) fn register(&mut self, r: &RegisterBrokerRecord, delta: &mut MetadataDelta) {
        let id = NodeId(r.broker_id);
        let broker = BrokerRegistration {
            id,
            epoch: r.broker_epoch,
            incarnation_id: r.incarnation_id,
            endpoints: r
                .end_points
                .iter()
                .map(|e| Endpoint {
                    name: e.name.clone(),
                    host: e.host.clone(),
                    port: e.port,
                    security_protocol: e.security_protocol,
                })
                .collect(),
            features: r
                .features
                .iter()
                .map(|f| (f.name.clone(), (f.min_supported_version, f.max_supported_version)))
                .collect(),
            rack: r.rack.clone(),
            fenced: r.fenced,
            in_controlled_shutdown: r.in_controlled_shutdown,
            log_dirs: r.log_dirs.clone(),
            cordoned_log_dirs: r.cordoned_log_dirs.clone().unwrap_or_default(),
        };
        let before = self.brokers.insert(id, Arc::new(broker));
        delta.record_broker_change(id, before);
    }

    pub(crate) fn unregister(
        &mut self,
        r: &UnregisterBrokerRecord,
        delta: &mut MetadataDelta,
    ) -> Result<(), MetadataError> {
        let id = NodeId(r.broker_id);
        self.check("UnregisterBrokerRecord", id, r.broker_epoch)?;
        let before = self.brokers.remove(&id);
        delta.record_broker_change(id, before);
        Ok(())
    }

    pub(crate) fn change(
        &mut self,
        r: &BrokerRegistrationChangeRecord,
        delta: &mut MetadataDelta,
    ) -> Result<(), MetadataError> {
        let id = NodeId(r.broker_id);
        let before = self.check("BrokerRegistrationChangeRecord", id, r.broker_epoch)?.clone();
        let mut broker = (*before).clone();
        match r.fenced {
            -1 => broker.fenced = false,
            0 => {}
            1 => broker.fenced = true,
            _ => {
                return Err(MetadataError::replay(
                    "BrokerRegistrationChangeRecord",
                    "an unknown fencing change",
                ));
            }
        }
        match r.in_controlled_shutdown {
            0 => {}
            1 => broker.in_controlled_shutdown = true,
            _ => {
                return Err(MetadataError::replay(
                    "BrokerRegistrationChangeRecord",
                    "an unknown shutdown change",
                ));
            }
        }
        if !r.log_dirs.is_empty() {
            broker.log_dirs.clone_from(&r.log_dirs);
        }
        if let Some(cordoned) = &r.cordoned_log_dirs {
            broker.cordoned_log_dirs.clone_from(cordoned);
        }
        self.brokers.insert(id, Arc::new(broker));
        delta.record_broker_change(id, Some(before));
        Ok(())
    }

    /// Applies a FenceBrokerRecord or UnfenceBrokerRecord. metadata.version 3.3 and later no longer
    /// write these.
    pub(crate) fn set_fenced(
        &mut self,
        id: i32,
        epoch: i64,
        fenced: bool,
        delta: &mut MetadataDelta,
    ) -> Result<(), MetadataError> {
        let change = BrokerRegistrationChangeRecord {
            broker_id: id,
            broker_epoch: epoch,
            fenced: if fenced { 1 } else { -1 },
            ..BrokerRegistrationChangeRecord::default()
        };
        self.change(&change, delta)
    }

    fn check(
        &self,
        record: &'static str,
        id: NodeId,
        epoch: i64,
    ) -> Result<&Arc<BrokerRegistration>, MetadataError> {
        let broker = self
            .brokers
            .get(&id)
            .ok_or_else(|| MetadataError::replay(record, "a broker that is not registered"))?;
        if broker.epoch != epoch {
            return Err(MetadataError::replay(record, "a stale broker epoch"));
        }
        Ok(broker)
    }
}
