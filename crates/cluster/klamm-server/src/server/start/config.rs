//! Resolves a server's settings into Kafka's properties, and checks them.

use klamm_common::{LegacyBehaviors, NodeId};
use klamm_sorted::SortedMap;
use klamm_wire::KafkaVersion;

use crate::config::resolve_settings::{limits, profile, properties};
use crate::config::settings::{ServerSettings, StartError};
use crate::config::{controller_listener, sasl_config};
use crate::fast::Mode;
#[cfg(feature = "oauth")]
use crate::jwks::JwksSources;
use crate::net::connection::Limits;

/// The values that follow from a server's settings.
pub(super) struct ResolvedConfig {
    pub(super) kafka_version: KafkaVersion,
    pub(super) legacy: LegacyBehaviors,
    /// The brokers' static configuration.
    pub(super) properties: SortedMap<String, String>,
    pub(super) mode: Mode,
    /// The limits of the brokers' listeners.
    pub(super) limits: Limits,
    pub(super) controllers: Vec<NodeId>,
    /// Whether the controllers accept connections from clients.
    pub(super) opens_controllers: bool,
    #[cfg(feature = "oauth")]
    pub(super) jwks_sources: JwksSources,
}

impl ResolvedConfig {
    pub(super) fn new(settings: &mut ServerSettings, is_explored: bool) -> Result<Self, StartError> {
        let (kafka_version, legacy) = profile(settings)?;
        let mut properties = properties(settings, kafka_version)?;
        let mode = Mode::resolve(settings, is_explored)?;
        mode.add_defaults(&mut properties);
        sasl_config::prepare(settings, &mut properties)?;
        #[cfg(feature = "oauth")]
        let jwks_sources = sasl_config::jwks_sources(settings, &properties)?;
        let controllers = settings.controller_nodes()?;
        settings.check_data_dir()?;
        Ok(Self {
            kafka_version,
            legacy,
            mode,
            limits: limits(&properties, kafka_version),
            controllers,
            opens_controllers: controller_listener::should_open(settings, &properties)?,
            properties,
            #[cfg(feature = "oauth")]
            jwks_sources,
        })
    }

    pub(super) const fn controller_limits(&self) -> Limits {
        Limits { is_controller: true, ..self.limits }
    }
}
