//! The environment variables through which a command finds its cluster.

use std::ffi::OsString;
use std::net::{Ipv4Addr, Ipv6Addr, SocketAddr};

use klamm_explore::supervisor::Environment;

use crate::serve::Banner;

/// Collects the variables, and writes the client configuration files of a secured cluster.
/// `exports` names further variables for the bootstrap servers.
pub(crate) fn environment_of(banner: &Banner<'_>, exports: &[String]) -> anyhow::Result<Environment> {
    let bootstrap = banner.server.bootstrap_servers();
    let clients = banner.secured.map(|secured| secured.write(&bootstrap)).transpose()?;
    let properties = clients.unwrap_or_default().into_iter().next().map(|(_, stem)| {
        let mut path = stem.into_os_string();
        path.push(".properties");
        path
    });
    let registry = banner.server.schema_registry();
    let url = registry.map(|registry| OsString::from(registry.url()));
    let own = [
        ("KLAMM_BOOTSTRAP_SERVERS", Some(OsString::from(&bootstrap))),
        ("KLAMM_HTTP_URL", banner.api.map(|api| format!("http://{}", connectable(api)).into())),
        ("KLAMM_SCENARIO_SERVER", banner.scenario_server.map(|port| connectable(port).to_string().into())),
        ("KLAMM_SCHEMA_REGISTRY_URL", url.clone()),
        ("KLAMM_CLIENT_PROPERTIES", properties),
        ("KLAMM_CLIENT_CONFIG_DIR", banner.secured.map(|secured| secured.directory().into())),
    ];
    let exported = exports.iter().map(|name| (name.as_str(), Some(OsString::from(&bootstrap))));
    // Without a registry these are left alone, because they may describe the user's own.
    let conventional = registry.into_iter().flat_map(|registry| {
        let user_info = registry.first_user().map(|user| format!("{}:{}", user.name, user.password).into());
        [("SCHEMA_REGISTRY_URL", url.clone()), ("SCHEMA_REGISTRY_BASIC_AUTH_USER_INFO", user_info)]
    });
    Ok(Environment(
        own.into_iter()
            .chain(conventional)
            .chain(exported)
            .map(|(name, value)| (name.to_owned(), value))
            .collect(),
    ))
}

/// Returns the address at which a local client reaches a listener: loopback instead of a wildcard.
pub(crate) fn connectable(listener: SocketAddr) -> SocketAddr {
    match listener {
        _ if !listener.ip().is_unspecified() => listener,
        SocketAddr::V4(_) => (Ipv4Addr::LOCALHOST, listener.port()).into(),
        SocketAddr::V6(_) => (Ipv6Addr::LOCALHOST, listener.port()).into(),
    }
}

/// Parses the value of `--export`.
pub(crate) fn variable_name(text: &str) -> Result<String, String> {
    let is_name_char = |c: char| c.is_alphanumeric() || matches!(c, '_' | '.' | '-' | ':');
    if !text.is_empty() && text.chars().all(is_name_char) {
        return Ok(text.to_owned());
    }
    Err("expected one variable name without a value, such as KAFKA_BOOTSTRAP_SERVERS".to_owned())
}
