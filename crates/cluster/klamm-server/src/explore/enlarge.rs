//! Gives an explored cluster the three brokers and three replicas of production.
//!
//! Tests usually ask for one of each, and no failover is possible then.

use klamm_wire::Request;
use klamm_world::World;

use crate::config::settings::ServerSettings;

const REPLICAS: u8 = 3;
/// The setting for topics that are created without a replication factor. Its default is 1.
const DEFAULT_FACTOR: &str = "default.replication.factor";
/// The settings for the internal topics. Their default is 3.
const INTERNAL_FACTORS: [&str; 3] = [
    "offsets.topic.replication.factor",
    "transaction.state.log.replication.factor",
    "share.coordinator.state.topic.replication.factor",
];

/// What has been changed in a cluster's settings.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Enlargement {
    /// Whether the cluster differs from the configured one before any client has connected.
    pub(super) has_changed_startup: bool,
    has_changed_default: bool,
}

impl Enlargement {
    /// Raises the numbers of brokers and replicas. Returns `None` for a cluster whose brokers are
    /// tied to stored data or to a mirror.
    pub(super) fn apply(settings: &mut ServerSettings) -> Option<Self> {
        if settings.data_dir.is_some()
            || settings.initial_disks.is_some()
            || settings.mirror.is_some()
            || settings.brokers == 0
        {
            return None;
        }
        let configured = settings.brokers;
        let mut has_changed_startup = configured < REPLICAS.into();
        if has_changed_startup {
            settings.brokers = REPLICAS.into();
            add_free_ports(&mut settings.ports, settings.port, configured);
            for listener in
                settings.listeners.iter_mut().filter(|listener| listener.advertised_port.is_none())
            {
                add_free_ports(&mut listener.ports, listener.port, configured);
            }
            if let Some(rack) =
                settings.racks.last().filter(|_| settings.racks.len() == usize::from(configured))
            {
                settings.racks.resize(REPLICAS.into(), rack.clone());
            }
        }
        let mut has_changed_default = false;
        for key in INTERNAL_FACTORS.into_iter().chain([DEFAULT_FACTOR]) {
            let factor = settings.config.get(key).map(|value| value.trim().parse().unwrap_or(REPLICAS));
            if factor.map_or(key == DEFAULT_FACTOR, |factor| (1..REPLICAS).contains(&factor)) {
                settings.config.insert(key.to_owned(), REPLICAS.to_string());
                *(if key == DEFAULT_FACTOR { &mut has_changed_default } else { &mut has_changed_startup }) =
                    true;
            }
        }
        for topic in &mut settings.topics {
            has_changed_startup |=
                raise(&mut topic.replication) || (topic.replication == -1 && has_changed_default);
        }
        // The topics of the setup get three replicas too.
        has_changed_startup |= settings.setup.is_some();
        Some(Self { has_changed_startup, has_changed_default })
    }

    /// Raises the replication factors in a request. Returns whether the request may create a topic
    /// with more replicas than the client expects.
    pub(crate) fn adapt(self, world: &World, request: &mut Request) -> bool {
        match request {
            Request::CreateTopics(create) => {
                let mut has_changed = false;
                for topic in create.topics.iter_mut().filter(|topic| topic.assignments.is_empty()) {
                    has_changed |= raise(&mut topic.replication_factor)
                        || (topic.replication_factor == -1 && self.has_changed_default);
                }
                has_changed
            }
            Request::Metadata(metadata) if self.has_changed_default && metadata.allow_auto_topic_creation => {
                let mut names = metadata.topics.iter().flatten().filter_map(|topic| topic.name.as_ref());
                names.any(|name| world.partition(name, 0).is_none())
            }
            _ => false,
        }
    }
}

/// Raises an explicit replication factor, and returns whether it changed.
fn raise(factor: &mut i16) -> bool {
    let is_low = (1..REPLICAS.into()).contains(factor);
    if is_low {
        *factor = REPLICAS.into();
    }
    is_low
}

/// Keeps the ports of the configured brokers, and gives free ports to the others. The ports after
/// the configured ones often belong to another listener.
fn add_free_ports(ports: &mut Vec<u16>, first: u16, configured: u16) {
    for index in (0..u16::from(REPLICAS)).skip(ports.len()) {
        ports.push(if index < configured && first != 0 { first.saturating_add(index) } else { 0 });
    }
}
