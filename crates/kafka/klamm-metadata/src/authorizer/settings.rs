//! The authorizer's server properties (`StandardAuthorizer.configure`).

use std::sync::Arc;

use klamm_common::config::{
    ALLOW_EVERYONE_IF_NO_ACL_IS_FOUND, BrokerConfig, SUPER_USERS, broker, super_users,
};
use klamm_sorted::SortedSet;

/// A node's authorizer configuration.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct AuthorizerSettings {
    /// The principals that are always authorized (`super.users`), such as `User:alice`.
    pub(super) super_users: SortedSet<String>,
    /// Whether resources without ACLs are open to all (`allow.everyone.if.no.acl.found`).
    pub(super) allow_if_no_acl: bool,
}

impl AuthorizerSettings {
    /// Reads the settings from a node's configuration. Returns `None` if no authorizer is
    /// configured. Any class enables ACLs, so that an unsupported one never allows every request.
    pub fn read(config: &BrokerConfig) -> Option<Arc<Self>> {
        if config.get(broker::AUTHORIZER_CLASS_NAME).trim().is_empty() {
            return None;
        }
        let get = |name| config.static_properties().get(name).map_or("", |value: &String| value.trim());
        // The value was validated when the configuration was created.
        let users = super_users(get(SUPER_USERS)).unwrap_or_default();
        Some(Arc::new(Self {
            super_users: users.into_iter().map(str::to_owned).collect(),
            allow_if_no_acl: get(ALLOW_EVERYONE_IF_NO_ACL_IS_FOUND).eq_ignore_ascii_case("true"),
        }))
    }
}
