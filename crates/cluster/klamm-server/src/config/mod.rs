//! Server settings, and the topology and security configuration derived from them.

pub(crate) mod broker_listeners;
#[cfg(feature = "authority")]
pub(crate) mod certificates;
pub(crate) mod controller_listener;
pub(crate) mod initial_state;
pub(crate) mod listener_properties;
mod nodes;
pub(crate) mod properties;
pub(crate) mod quorum;
pub(crate) mod resolve_settings;
pub(crate) mod sasl_config;
pub(crate) mod schema_registry;
pub(crate) mod secure_mode;
pub(crate) mod settings;
pub(crate) mod topology;
