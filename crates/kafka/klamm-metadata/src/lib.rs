//! Cluster metadata: the records of `__cluster_metadata`, and the image that is built from them.
//!
//! The controller changes metadata by writing [`MetadataRecord`]s. Every node applies the same
//! records to its own [`MetadataImage`], at its own pace. A [`MetadataDelta`] lists what a sequence
//! of records changed, so that a broker can act on just those changes.
//!
//! This crate defines what the records mean. It does not decide which records to write.

pub mod acl;
pub mod authorizer;
pub mod client_metrics;
mod connection_quotas;
pub mod delta;
pub mod features;
pub mod handlers;
pub mod image;
pub mod publisher;
pub mod record;
pub mod snapshot;
pub mod tokens;
pub mod topic_name;

pub use acl::{Acl, AclOperation, AclPermission, PatternType, ResourceType};
pub use authorizer::{Authorizer, AuthorizerSettings};
pub use connection_quotas::{Admission, ConnectionQuotas, ListenerLimits};
pub use delta::{MetadataDelta, TopicDelta};
pub use features::{GROUP_VERSION, SUPPORTED_FEATURES, SupportedFeature, supported_features};
pub use image::quotas;
pub use image::{
    AclsImage, BrokerRegistration, ClientQuotasImage, ClusterImage, ConfigResource, ConfigResourceKind,
    ConfigsImage, ControllerRegistration, ControllersImage, DIRECTORY_LOST, DIRECTORY_MIGRATING,
    DIRECTORY_UNASSIGNED, Endpoint, FeaturesImage, LeaderRecoveryState, MetadataImage, NO_LEADER,
    NO_LEADER_CHANGE, PartitionRegistration, ProducerIdsImage, Provenance, QuorumImage, QuotaEntity,
    ScramImage, TokensImage, TopicImage, TopicsImage, Voter, credential_record, is_reserved_directory,
};
pub use publisher::MetadataPublisher;
pub use record::{MetadataError, MetadataRecord};
pub use snapshot::SnapshotId;

pub use klamm_common::scram;
use klamm_wire::Uuid;

/// The name of the metadata topic (`Topic.CLUSTER_METADATA_TOPIC_NAME`).
pub const METADATA_TOPIC: &str = "__cluster_metadata";
/// The fixed id of the metadata topic (`Uuid.METADATA_TOPIC_ID`), printed as
/// `AAAAAAAAAAAAAAAAAAAAAQ`.
pub const METADATA_TOPIC_ID: Uuid = Uuid::from_u128(1);
