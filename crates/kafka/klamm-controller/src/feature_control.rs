//! Feature levels: the bootstrap levels of a new cluster (`ActivationRecordsGenerator`) and later
//! updates (`FeatureControlManager`).

use klamm_common::config::{BrokerConfig, topic};
use klamm_common::{NodeId, Rejection};
use klamm_metadata::record::{
    BeginTransactionRecord, ConfigRecord, EndTransactionRecord, FeatureLevelRecord, NoOpRecord,
};
use klamm_metadata::{ConfigResourceKind, FeaturesImage, MetadataRecord, features, supported_features};
use klamm_sorted::SortedMap;
use klamm_wire::messages::update_features_request::FeatureUpdateKey;
use klamm_wire::{ErrorCode, KafkaVersion, StrBytes};

use crate::config_control;
use crate::state::ClusterState;

/// The upgrade types (`FeatureUpdate.UpgradeType`).
const UPGRADE: i8 = 1;
const SAFE_DOWNGRADE: i8 = 2;
const UNSAFE_DOWNGRADE: i8 = 3;

/// Returns the bootstrap records of a new cluster with the given features, as one metadata
/// transaction (KIP-868). `metadata.version` comes first because it determines how the rest is
/// read.
pub(crate) fn bootstrap_records(
    bootstrap: &SortedMap<String, i16>,
    config: &BrokerConfig,
) -> Vec<MetadataRecord> {
    let feature = |name: &str, level: i16| {
        MetadataRecord::FeatureLevel(FeatureLevelRecord {
            name: StrBytes::from_string(name.to_owned()),
            feature_level: level,
        })
    };
    let metadata_version =
        bootstrap.get(features::METADATA_VERSION).copied().unwrap_or(features::LATEST_METADATA_VERSION);
    let mut records = vec![
        MetadataRecord::BeginTransaction(BeginTransactionRecord {
            name: Some(StrBytes::from_static_str("Bootstrap records")),
        }),
        feature(features::METADATA_VERSION, metadata_version),
    ];
    records.extend(
        bootstrap
            .iter()
            .filter(|(name, level)| **level > 0 && *name != features::METADATA_VERSION)
            .map(|(name, level)| feature(name, *level)),
    );
    // With ELR, set a cluster-level min.insync.replicas so that it does not depend on any broker's
    // static config (KIP-966).
    if bootstrap.get(features::ELIGIBLE_LEADER_REPLICAS_VERSION).is_some_and(|level| *level > 0) {
        let min_isr = config.topic(&SortedMap::new()).get(topic::MIN_INSYNC_REPLICAS);
        records.push(MetadataRecord::Config(ConfigRecord {
            resource_type: ConfigResourceKind::Broker.code(),
            resource_name: StrBytes::default(),
            name: StrBytes::from_static_str(topic::MIN_INSYNC_REPLICAS.name()),
            value: Some(StrBytes::from_string(min_isr.to_string())),
        }));
    }
    records.push(MetadataRecord::EndTransaction(EndTransactionRecord {}));
    records
}

/// Returns the records that lower each feature to the highest level that `release` supports, for a
/// cluster that is restarted as an older release. Kafka would fail to start instead.
pub(crate) fn downgrade_to_release(
    features: &FeaturesImage,
    release: KafkaVersion,
) -> impl Iterator<Item = MetadataRecord> {
    let unsupported = features::unsupported_levels(features, release).into_iter();
    unsupported
        .map(|(name, feature_level)| MetadataRecord::FeatureLevel(FeatureLevelRecord { name, feature_level }))
}

/// Adds the records that update one feature's level.
///
/// # Errors
///
/// Returns `INVALID_UPDATE_VERSION` if a node does not support the level, or the direction of the
/// change does not match the upgrade type.
pub(crate) fn update(
    state: &ClusterState,
    release: KafkaVersion,
    node: NodeId,
    update: &FeatureUpdateKey,
    records: &mut Vec<MetadataRecord>,
) -> Result<(), Rejection> {
    let (name, level) = (&update.feature, update.max_version_level);
    let reject = |reason: String| {
        Err(Rejection::from_message(
            ErrorCode::InvalidUpdateVersion,
            format!("Invalid update version {level} for feature {name}. {reason}"),
        ))
    };
    if !matches!(update.upgrade_type, UPGRADE | SAFE_DOWNGRADE | UNSAFE_DOWNGRADE) {
        return reject("The controller does not support the given upgrade type.".to_owned());
    }
    if level < 0 {
        return reject("A feature version cannot be less than 0.".to_owned());
    }
    if let Some(reason) = reason_not_supported(state, release, node, name, level) {
        return reject(reason);
    }
    let is_kraft_version = &**name == features::KRAFT_VERSION;
    let current =
        if is_kraft_version { state.image.quorum.kraft_version } else { state.image.features.level(name) };
    if level < current && update.upgrade_type == UPGRADE {
        return reject(
            "Can't downgrade the version of this feature without setting the upgrade type to either safe or unsafe \
             downgrade."
                .to_owned(),
        );
    }
    if level > current && update.upgrade_type != UPGRADE {
        return reject("Can't downgrade to a newer version.".to_owned());
    }
    if is_kraft_version {
        if level < current {
            return reject("Can't downgrade the version of this feature.".to_owned());
        }
        // The Raft layer writes the level itself. This record only delays the response until that
        // is committed.
        records.push(MetadataRecord::NoOp(NoOpRecord {}));
        return Ok(());
    }
    if level < current && &**name == features::METADATA_VERSION {
        return reject(
            "Refusing to perform the requested downgrade because it might delete metadata information."
                .to_owned(),
        );
    }
    if level > 0 && &**name == features::ELIGIBLE_LEADER_REPLICAS_VERSION {
        config_control::prepare_for_elr(state, records);
    }
    records
        .push(MetadataRecord::FeatureLevel(FeatureLevelRecord { name: name.clone(), feature_level: level }));
    Ok(())
}

/// Returns a message naming the first node that does not support a feature level, or `None` if all
/// nodes support it.
fn reason_not_supported(
    state: &ClusterState,
    release: KafkaVersion,
    node: NodeId,
    name: &StrBytes,
    level: i16,
) -> Option<String> {
    let own = supported_features(release).into_iter().find(|feature| feature.name == &**name);
    let own = own.map_or((0, 0), |feature| (feature.min, feature.max));
    let brokers = state.image.cluster.brokers().map(|broker| {
        (format!("Broker {}", broker.id), broker.features.get(name).copied().unwrap_or((0, 0)))
    });
    let controllers = state.image.controllers.iter().filter(|(id, _)| *id != node);
    let controllers = controllers.map(|(id, registration)| {
        (format!("Controller {id}"), registration.features.get(name).copied().unwrap_or((0, 0)))
    });
    let mut nodes =
        std::iter::once((format!("Local controller {node}"), own)).chain(brokers).chain(controllers);
    let (node_name, (min, max)) = nodes.find(|(_, (min, max))| !(*min..=*max).contains(&level))?;
    Some(match max {
        0 => format!("{node_name} does not support this feature."),
        max if max == min => format!("{node_name} only supports versions {max}"),
        max => format!("{node_name} only supports versions {min}-{max}"),
    })
}
