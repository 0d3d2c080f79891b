//! The features that klamm's brokers and controllers support, and their default levels in a new
//! cluster.

use klamm_wire::{KafkaVersion, StrBytes};

use crate::image::FeaturesImage;
pub use crate::image::{ELIGIBLE_LEADER_REPLICAS_VERSION, METADATA_VERSION, SHARE_VERSION, STREAMS_VERSION};

/// The feature of KIP-890 (`TransactionVersion.FEATURE_NAME`). Level 1 enables flexible records in
/// `__transaction_state`, and level 2 bumps the epoch for each transaction.
pub const TRANSACTION_VERSION: &str = "transaction.version";

/// The minimum metadata.version of Kafka 4: 3.3-IV3 (`MetadataVersion.MINIMUM_VERSION`).
pub const MINIMUM_METADATA_VERSION: i16 = 7;
/// The metadata.version that klamm writes: 4.4-IV2.
pub const LATEST_METADATA_VERSION: i16 = 33;

/// The feature that enables the consumer group protocol, from level 1 (`GroupVersion`).
pub const GROUP_VERSION: &str = "group.version";

/// The feature that enables adding and removing voters, from level 1 (`KRaftVersion`, KIP-853).
pub const KRAFT_VERSION: &str = "kraft.version";
/// The minimum and maximum `kraft.version` that a controller supports.
pub const KRAFT_VERSIONS: (i16, i16) = (0, 1);

/// A feature and the range of levels that a node supports.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct SupportedFeature {
    pub name: &'static str,
    pub min: i16,
    pub max: i16,
    /// The level in a new cluster. 0 disables the feature.
    pub default: i16,
}

/// All features that klamm supports. A feature is listed only once its behavior is implemented.
pub const SUPPORTED_FEATURES: &[SupportedFeature] = &[
    SupportedFeature { name: ELIGIBLE_LEADER_REPLICAS_VERSION, min: 0, max: 1, default: 1 },
    SupportedFeature {
        name: METADATA_VERSION,
        min: MINIMUM_METADATA_VERSION,
        max: LATEST_METADATA_VERSION,
        default: LATEST_METADATA_VERSION,
    },
    SupportedFeature { name: GROUP_VERSION, min: 0, max: 1, default: 1 },
    SupportedFeature { name: KRAFT_VERSION, min: KRAFT_VERSIONS.0, max: KRAFT_VERSIONS.1, default: 0 },
    // Level 2 adds dead-letter queues (KIP-1191).
    SupportedFeature { name: SHARE_VERSION, min: 0, max: 2, default: 2 },
    SupportedFeature { name: STREAMS_VERSION, min: 0, max: 1, default: 1 },
    SupportedFeature { name: TRANSACTION_VERSION, min: 0, max: 2, default: 2 },
];

/// The minimum metadata.version of a KRaft cluster before Kafka 4: 3.0-IV1.
const MINIMUM_METADATA_VERSION_OF_3: i16 = 1;

/// Returns the features that `release` supports, with their default levels in that release.
pub fn supported_features(release: KafkaVersion) -> Vec<SupportedFeature> {
    let for_release = |feature: &SupportedFeature| match feature.name {
        METADATA_VERSION => {
            let max = feature.max.min(release.metadata_version());
            let min = if release < KafkaVersion::V4_0 { MINIMUM_METADATA_VERSION_OF_3 } else { feature.min };
            Some(SupportedFeature { min, max, default: max, ..*feature })
        }
        // Supported in 4.0, but disabled by default.
        ELIGIBLE_LEADER_REPLICAS_VERSION if release == KafkaVersion::V4_0 => {
            Some(SupportedFeature { default: 0, ..*feature })
        }
        ELIGIBLE_LEADER_REPLICAS_VERSION | GROUP_VERSION | TRANSACTION_VERSION
            if release < KafkaVersion::V4_0 =>
        {
            None
        }
        KRAFT_VERSION if release < KafkaVersion::V3_9 => None,
        // Previews in 4.1: supported, but disabled by default.
        SHARE_VERSION | STREAMS_VERSION if release == KafkaVersion::V4_1 => {
            Some(SupportedFeature { max: 1, default: 0, ..*feature })
        }
        SHARE_VERSION | STREAMS_VERSION if release < KafkaVersion::V4_1 => None,
        SHARE_VERSION if release < KafkaVersion::V4_4 => {
            Some(SupportedFeature { max: 1, default: 1, ..*feature })
        }
        _ => Some(*feature),
    };
    SUPPORTED_FEATURES.iter().filter_map(for_release).collect()
}

/// Returns the features whose finalized level exceeds what `release` supports, each with its
/// highest supported level. `metadata.version` is excluded, because it determines how everything
/// else is read.
pub fn unsupported_levels(features: &FeaturesImage, release: KafkaVersion) -> Vec<(StrBytes, i16)> {
    let supported = supported_features(release);
    let highest = |name: &str| supported.iter().find(|feature| feature.name == name).map_or(0, |it| it.max);
    let others = features.iter().filter(|(name, _)| &***name != METADATA_VERSION);
    others
        .filter(|(name, level)| *level > highest(name))
        .map(|(name, _)| (name.clone(), highest(name)))
        .collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn supported_features_depend_on_release() {
        let of = |release, name| supported_features(release).into_iter().find(|feature| feature.name == name);
        let levels = |feature: SupportedFeature| (feature.min, feature.max, feature.default);
        assert_eq!(of(KafkaVersion::V3_6, METADATA_VERSION).map(levels), Some((1, 14, 14)));
        assert_eq!(of(KafkaVersion::V3_6, ELIGIBLE_LEADER_REPLICAS_VERSION), None);
        assert_eq!(of(KafkaVersion::V4_0, ELIGIBLE_LEADER_REPLICAS_VERSION).map(levels), Some((0, 1, 0)));
        assert_eq!(of(KafkaVersion::V4_0, SHARE_VERSION), None);
        assert_eq!(of(KafkaVersion::V3_8, KRAFT_VERSION), None);
        assert_eq!(of(KafkaVersion::V3_9, KRAFT_VERSION).map(levels), Some((0, 1, 0)));
        assert_eq!(of(KafkaVersion::V4_1, SHARE_VERSION).map(levels), Some((0, 1, 0)));
        assert_eq!(of(KafkaVersion::V4_1, STREAMS_VERSION).map(levels), Some((0, 1, 0)));
        assert_eq!(of(KafkaVersion::V4_2, SHARE_VERSION).map(levels), Some((0, 1, 1)));
        assert_eq!(of(KafkaVersion::V3_9, TRANSACTION_VERSION), None);
        assert_eq!(of(KafkaVersion::V4_0, TRANSACTION_VERSION).map(levels), Some((0, 2, 2)));
        assert_eq!(supported_features(KafkaVersion::NEWEST), SUPPORTED_FEATURES);
    }
}
