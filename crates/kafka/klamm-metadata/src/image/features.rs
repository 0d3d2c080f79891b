//! Finalized feature levels (`FeaturesImage`).

use klamm_sorted::SortedMap;
use klamm_wire::StrBytes;

use crate::delta::MetadataDelta;
use crate::record::FeatureLevelRecord;

/// The feature that determines which metadata records a cluster writes
/// (`MetadataVersion.FEATURE_NAME`).
pub const METADATA_VERSION: &str = "metadata.version";
/// The feature of KIP-966 (`EligibleLeaderReplicasVersion.FEATURE_NAME`).
pub const ELIGIBLE_LEADER_REPLICAS_VERSION: &str = "eligible.leader.replicas.version";

/// The feature of share groups (`ShareVersion.FEATURE_NAME`).
pub const SHARE_VERSION: &str = "share.version";
/// The feature of streams groups (`StreamsVersion.FEATURE_NAME`).
pub const STREAMS_VERSION: &str = "streams.version";

/// Finalized features and their levels; a feature at level 0 is absent.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct FeaturesImage {
    levels: SortedMap<StrBytes, i16>,
}

impl FeaturesImage {
    /// Returns the level of a feature, or 0 if it is not finalized.
    pub fn level(&self, name: &str) -> i16 {
        self.levels.get(name.as_bytes()).copied().unwrap_or(0)
    }

    /// Returns every finalized feature with its level, including `metadata.version`, sorted by
    /// name.
    pub fn iter(&self) -> impl ExactSizeIterator<Item = (&StrBytes, i16)> {
        self.levels.iter().map(|(name, level)| (name, *level))
    }

    /// Whether Kafka's controller knows the log directories of replicas, which it does from 3.7-IV2
    /// (`MetadataVersion.isDirectoryAssignmentSupported`).
    pub fn supports_directory_assignment(&self) -> bool {
        self.level(METADATA_VERSION) >= 17
    }

    /// Whether cordoned log directories are supported, which they are from 4.3-IV0
    /// (`MetadataVersion.isCordonedLogDirsSupported`).
    pub fn supports_cordoned_log_dirs(&self) -> bool {
        self.level(METADATA_VERSION) >= 30
    }

    /// Whether delegation tokens are supported, which they are from 3.6-IV2
    /// (`MetadataVersion.isDelegationTokenSupported`).
    pub fn supports_delegation_tokens(&self) -> bool {
        self.level(METADATA_VERSION) >= 14
    }

    /// Whether controllers can register and serve clients directly, which they can from 3.7-IV0
    /// (`MetadataVersion.isControllerRegistrationSupported`).
    pub fn supports_controller_registration(&self) -> bool {
        self.level(METADATA_VERSION) >= 15
    }

    /// Whether controllers can be unregistered, which they can from 4.4-IV2
    /// (`MetadataVersion.isControllerUnregistrationSupported`).
    pub fn supports_controller_unregistration(&self) -> bool {
        self.level(METADATA_VERSION) >= 33
    }

    /// Whether leaders may be elected from the ELR (KIP-966).
    pub fn elr_enabled(&self) -> bool {
        self.level(ELIGIBLE_LEADER_REPLICAS_VERSION) >= 1
    }

    pub(crate) fn apply(&mut self, record: &FeatureLevelRecord, delta: &mut MetadataDelta) {
        if record.feature_level == 0 {
            self.levels.remove(&record.name);
        } else {
            self.levels.insert(record.name.clone(), record.feature_level);
        }
        delta.features.insert(record.name.clone());
    }
}
