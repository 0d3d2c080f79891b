//! Decides whether the controllers open their listener, which supports neither TLS nor SASL.

use klamm_sorted::SortedMap;

use crate::config::sasl_config::{is_secured, protocol};
use crate::config::settings::{ServerSettings, StartError};
use crate::net::bind::{HostKind, classify_host};

/// Returns `false` if the properties secure the controller listener, or if the first listener is
/// secured and the user has not asked for the controller listener. The cluster works without it,
/// because nodes do not connect to each other through their listeners.
///
/// # Errors
///
/// Returns an error if the settings ask for a specific port for a listener that stays closed.
pub(crate) fn should_open(
    settings: &ServerSettings,
    properties: &SortedMap<String, String>,
) -> Result<bool, StartError> {
    let names = properties.get("controller.listener.names").map_or("", String::as_str);
    let Some(name) = names.split(',').map(str::trim).find(|name| is_secured(properties, name)) else {
        if !is_secured(properties, &settings.listener_name) {
            return Ok(true);
        }
        if settings.requests_controller_listener && classify_host(&settings.host) != HostKind::Loopback {
            tracing::warn!(
                "the controllers accept unauthenticated clients on {}; to keep their listener closed, remove \
                 the controller port option, or the controller listener from the listeners property",
                settings.host
            );
        }
        return Ok(settings.requests_controller_listener);
    };
    let reason = format!(
        "controller listener {name} uses {}, which klamm supports only on brokers",
        protocol(properties, name)
    );
    if settings.controller_port != 0 {
        return Err(StartError::Settings(format!(
            "{reason}; remove the controller port option, or map {name} to PLAINTEXT in \
             listener.security.protocol.map"
        )));
    }
    tracing::warn!("{reason}, so it is not opened; connect to the brokers instead");
    Ok(false)
}
