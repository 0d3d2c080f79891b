//! Metadata log records: Kafka's schemas, their versions, and the errors from reading or applying
//! them.

pub use klamm_wire::internal::metadata::{
    AbortTransactionRecord, AccessControlEntryRecord, BeginTransactionRecord, BrokerEndpoint, BrokerFeature,
    BrokerRegistrationChangeRecord, ClearElrRecord, ClientQuotaRecord, ConfigRecord, ControllerEndpoint,
    ControllerFeature, DelegationTokenRecord, EndTransactionRecord, EntityData as QuotaEntityData,
    FeatureLevelRecord, FenceBrokerRecord, MetadataRecord, NoOpRecord, PartitionChangeRecord,
    PartitionRecord, ProducerIdsRecord, RegisterBrokerRecord, RegisterControllerRecord,
    RemoveAccessControlEntryRecord, RemoveDelegationTokenRecord, RemoveTopicRecord,
    RemoveUserScramCredentialRecord, TopicRecord, UnfenceBrokerRecord, UnregisterBrokerRecord,
    UnregisterControllerRecord, UserScramCredentialRecord,
};

/// Returns the schema version to write a record with (`MetadataVersion`): that of metadata.version
/// 4.1-IV1, or that of 4.3-IV0 if the record needs its fields.
pub const fn version_of(record: &MetadataRecord) -> i16 {
    match record {
        MetadataRecord::RegisterBroker(record) => {
            if record.cordoned_log_dirs.is_some() {
                4
            } else {
                3
            }
        }
        MetadataRecord::Partition(_) | MetadataRecord::PartitionChange(_) => 2,
        MetadataRecord::BrokerRegistrationChange(record) => {
            if record.cordoned_log_dirs.is_some() {
                3
            } else if !record.log_dirs.is_empty() {
                2
            } else if record.in_controlled_shutdown != 0 {
                1
            } else {
                0
            }
        }
        _ => 0,
    }
}

/// An error from decoding or applying a metadata record.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum MetadataError {
    /// The bytes are not a metadata record.
    #[error("not a metadata record: {0}")]
    Malformed(String),
    /// The record is inconsistent with the preceding records.
    #[error("{record} names {what}")]
    Replay {
        /// The record's type.
        record: &'static str,
        /// The invalid content, phrased to follow `RECORD names`.
        what: &'static str,
    },
}

impl MetadataError {
    pub(crate) const fn replay(record: &'static str, what: &'static str) -> Self {
        Self::Replay { record, what }
    }
}
