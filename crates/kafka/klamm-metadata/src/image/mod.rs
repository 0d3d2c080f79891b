//! The metadata image: the cluster's metadata as of one offset in the log.

mod acls;
mod cluster;
mod configs;
mod controllers;
mod features;
mod quorum;
pub mod quotas;
mod scram;
mod tokens;
mod topics;

pub use acls::{AclsImage, PatternAcls};
pub use cluster::{BrokerRegistration, ClusterImage, Endpoint};
pub use configs::{ConfigResource, ConfigResourceKind, ConfigsImage};
pub use controllers::{ControllerRegistration, ControllersImage};
pub use features::{
    ELIGIBLE_LEADER_REPLICAS_VERSION, FeaturesImage, METADATA_VERSION, SHARE_VERSION, STREAMS_VERSION,
};
pub use quorum::{QuorumImage, Voter};
pub use quotas::{ClientQuotasImage, QuotaEntity};
pub use scram::{ScramImage, credential_record};
pub use tokens::TokensImage;
pub use topics::{
    DIRECTORY_LOST, DIRECTORY_MIGRATING, DIRECTORY_UNASSIGNED, LeaderRecoveryState, NO_LEADER,
    NO_LEADER_CHANGE, PartitionRegistration, TopicImage, TopicsImage, is_reserved_directory,
};

use std::sync::Arc;

use klamm_wire::record::batch::RecordBatch;

use crate::delta::MetadataDelta;
use crate::record::{MetadataError, MetadataRecord, PartitionRecord};

/// The position in the log that an image corresponds to (`MetadataProvenance`).
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Provenance {
    /// The last offset that the image contains; -1 for an empty image.
    pub last_contained_offset: i64,
    /// The leader epoch of that offset; -1 for an empty image.
    pub last_contained_epoch: i32,
}

impl Default for Provenance {
    fn default() -> Self {
        Self { last_contained_offset: -1, last_contained_epoch: -1 }
    }
}

/// The next block of producer ids (`ProducerIdsImage`).
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub struct ProducerIdsImage {
    /// The first producer id that is not yet allocated to a broker.
    pub next_producer_id: i64,
}

/// The cluster's metadata at one offset of the log (`MetadataImage`).
///
/// The image is copy-on-write: a clone shares all data, and [`MetadataImage::apply`] mutates
/// unshared data in place and copies the path to shared data. Keep clones short-lived where records
/// are applied often.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct MetadataImage {
    pub provenance: Provenance,
    /// Finalized features.
    pub features: Arc<FeaturesImage>,
    /// Registered brokers.
    pub cluster: Arc<ClusterImage>,
    /// Registered controllers.
    pub controllers: Arc<ControllersImage>,
    /// Topics and their partitions.
    pub topics: Arc<TopicsImage>,
    /// Dynamic configuration.
    pub configs: Arc<ConfigsImage>,
    pub acls: Arc<AclsImage>,
    pub client_quotas: Arc<ClientQuotasImage>,
    /// SCRAM credentials.
    pub scram: Arc<ScramImage>,
    /// Delegation tokens.
    pub tokens: Arc<TokensImage>,
    /// The voters of a dynamic metadata quorum.
    pub quorum: Arc<QuorumImage>,
    /// Producer id blocks.
    pub producer_ids: ProducerIdsImage,
}

impl MetadataImage {
    /// Applies one record, and adds its changes to `delta`. A record that is inconsistent with the
    /// image (an unknown topic, a stale broker epoch) returns an error and changes nothing. Such a
    /// log was not written by this cluster.
    pub fn apply(&mut self, record: &MetadataRecord, delta: &mut MetadataDelta) -> Result<(), MetadataError> {
        match record {
            MetadataRecord::RegisterBroker(r) => {
                Arc::make_mut(&mut self.cluster).register(r, delta);
                Ok(())
            }
            MetadataRecord::UnregisterBroker(r) => Arc::make_mut(&mut self.cluster).unregister(r, delta),
            MetadataRecord::BrokerRegistrationChange(r) => Arc::make_mut(&mut self.cluster).change(r, delta),
            MetadataRecord::RegisterController(r) => {
                Arc::make_mut(&mut self.controllers).register(r, delta);
                Ok(())
            }
            MetadataRecord::UnregisterController(r) => {
                Arc::make_mut(&mut self.controllers).unregister(r, delta)
            }
            MetadataRecord::Topic(r) => Arc::make_mut(&mut self.topics).create_topic(r, delta),
            MetadataRecord::Partition(r) => self.create_partition(r.clone(), delta),
            MetadataRecord::PartitionChange(r) => Arc::make_mut(&mut self.topics).change_partition(r, delta),
            MetadataRecord::RemoveTopic(r) => {
                let name = Arc::make_mut(&mut self.topics).remove_topic(r, delta)?;
                // As in Kafka's ConfigurationsDelta, deleting a topic deletes its configs without
                // separate records.
                Arc::make_mut(&mut self.configs).remove_topic(name, delta);
                Ok(())
            }
            MetadataRecord::ClearElr(r) => Arc::make_mut(&mut self.topics).clear_elr(r, delta),
            MetadataRecord::Config(r) => Arc::make_mut(&mut self.configs).apply(r, delta),
            MetadataRecord::ClientQuota(r) => {
                Arc::make_mut(&mut self.client_quotas).apply(r, delta);
                Ok(())
            }
            MetadataRecord::AccessControlEntry(r) => Arc::make_mut(&mut self.acls).add(r, delta),
            MetadataRecord::RemoveAccessControlEntry(r) => Arc::make_mut(&mut self.acls).remove(r, delta),
            MetadataRecord::UserScramCredential(r) => Arc::make_mut(&mut self.scram).apply(r),
            MetadataRecord::RemoveUserScramCredential(r) => Arc::make_mut(&mut self.scram).remove(r),
            MetadataRecord::DelegationToken(r) => Arc::make_mut(&mut self.tokens).apply(r),
            MetadataRecord::RemoveDelegationToken(r) => {
                Arc::make_mut(&mut self.tokens).remove(r);
                Ok(())
            }
            MetadataRecord::FeatureLevel(r) => {
                Arc::make_mut(&mut self.features).apply(r, delta);
                Ok(())
            }
            MetadataRecord::ProducerIds(r) => {
                self.producer_ids.next_producer_id = r.next_producer_id;
                delta.producer_ids = true;
                Ok(())
            }
            MetadataRecord::FenceBroker(r) => {
                Arc::make_mut(&mut self.cluster).set_fenced(r.id, r.epoch, true, delta)
            }
            MetadataRecord::UnfenceBroker(r) => {
                Arc::make_mut(&mut self.cluster).set_fenced(r.id, r.epoch, false, delta)
            }
            // The publisher handles transaction markers. No node needs the state in the remaining
            // record types yet.
            _ => Ok(()),
        }
    }

    /// Applies the quorum state in a control batch.
    ///
    /// # Errors
    ///
    /// Returns an error if a quorum control record is malformed.
    pub fn apply_control(&mut self, batch: &RecordBatch) -> Result<(), MetadataError> {
        let mut quorum = QuorumImage::clone(&self.quorum);
        if quorum.apply(batch)? {
            self.quorum = Arc::new(quorum);
        }
        Ok(())
    }

    /// Like [`apply`](Self::apply), but takes ownership of the record to avoid cloning it.
    pub(crate) fn create_partition(
        &mut self,
        record: PartitionRecord,
        delta: &mut MetadataDelta,
    ) -> Result<(), MetadataError> {
        Arc::make_mut(&mut self.topics).create_partition(record, delta)
    }
}
