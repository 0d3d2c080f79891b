//! Detects `max.connections`, from which administrative steps must be exempt. Otherwise they would
//! displace a client, and could not raise the limit.

use klamm_common::config::broker::MAX_CONNECTIONS;
use klamm_wire::Request;
use klamm_world::World;

use crate::backend::Backend;

/// Returns whether a broker or a listener has a connection limit, or `request` sets one.
pub(super) fn has_connection_limit(backend: &impl Backend, request: &Request) -> bool {
    if let Request::IncrementalAlterConfigs(request) = request
        && request
            .resources
            .iter()
            .flat_map(|resource| &resource.configs)
            .any(|config| is_limit(&config.name))
    {
        return true;
    }
    backend.with_world(is_configured).unwrap_or(false)
}

fn is_configured(world: &World) -> bool {
    let resources = world.last_known_metadata().into_iter().flat_map(|image| image.configs.iter());
    let mut dynamic_keys = resources.flat_map(|(_, configs)| configs.keys());
    world.settings().config.keys().any(|key| is_limit(key)) || dynamic_keys.any(|key| is_limit(key))
}

fn is_limit(key: &str) -> bool {
    key.ends_with(MAX_CONNECTIONS.name())
}
