//! Controller startup settings.

use klamm_common::{Address, LegacyBehavior, LegacyBehaviors, NodeId};
use klamm_metadata::features::ELIGIBLE_LEADER_REPLICAS_VERSION;
use klamm_metadata::supported_features;
use klamm_sorted::SortedMap;
use klamm_wire::{KafkaVersion, StrBytes};

#[derive(Debug, Clone)]
pub struct ControllerSettings {
    pub node: NodeId,
    pub cluster_id: StrBytes,
    /// The node ids of the voters, until the metadata log contains a voter set. A controller that
    /// is not listed is an observer.
    pub voters: Vec<NodeId>,
    /// Controllers to query for the leader, in addition to the voters
    /// (`controller.quorum.bootstrap.servers`).
    pub bootstrap_controllers: Vec<NodeId>,
    /// The advertised addresses of the controllers that have a listener.
    pub addresses: SortedMap<NodeId, Address>,
    /// Server properties, as in `server.properties`.
    pub config: SortedMap<String, String>,
    /// The feature levels of a new cluster, written once to an empty metadata log.
    pub bootstrap_features: SortedMap<String, i16>,
    /// The Kafka release to emulate, which determines the defaults.
    pub kafka_version: KafkaVersion,
    /// The legacy behaviors that are enabled.
    pub legacy: LegacyBehaviors,
    /// Brokers that registered before this metadata log offset are known to have stopped. They are
    /// fenced immediately, and may register again without waiting for their old sessions to expire.
    /// 0 disables this.
    pub stopped_before_offset: i64,
}

impl ControllerSettings {
    /// Returns the default settings for the only controller of a quorum.
    pub fn new(node: NodeId, cluster_id: impl Into<StrBytes>) -> Self {
        Self {
            node,
            cluster_id: cluster_id.into(),
            voters: vec![node],
            bootstrap_controllers: Vec::new(),
            addresses: SortedMap::new(),
            config: SortedMap::new(),
            bootstrap_features: SortedMap::new(),
            kafka_version: KafkaVersion::NEWEST,
            legacy: LegacyBehaviors::NEWEST,
            stopped_before_offset: 0,
        }
        .with_release(KafkaVersion::NEWEST, LegacyBehaviors::NEWEST)
    }

    /// Applies the defaults, features and legacy behaviors of a release.
    #[must_use]
    pub fn with_release(mut self, kafka_version: KafkaVersion, legacy: LegacyBehaviors) -> Self {
        let mut features = supported_features(kafka_version);
        for feature in &mut features {
            if feature.name == ELIGIBLE_LEADER_REPLICAS_VERSION {
                feature.default = i16::from(legacy.on(LegacyBehavior::Elr));
            }
        }
        self.bootstrap_features = features
            .into_iter()
            .filter(|feature| feature.default > 0)
            .map(|feature| (feature.name.to_owned(), feature.default))
            .collect();
        self.kafka_version = kafka_version;
        self.legacy = legacy;
        self
    }
}
