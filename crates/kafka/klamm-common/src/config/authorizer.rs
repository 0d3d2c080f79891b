//! Properties read only by the authorizer (`StandardAuthorizer.configure`). Kafka treats them as
//! plugin properties, not as broker configuration keys.

use super::ConfigError;

/// The `authorizer.class.name` of the authorizer that klamm implements.
pub const STANDARD_AUTHORIZER: &str = "org.apache.kafka.metadata.authorizer.StandardAuthorizer";
/// The ZooKeeper-based authorizers of older Kafka releases. They read the same properties and
/// evaluate ACLs in the same way, so they select the standard authorizer.
pub(super) const LEGACY_AUTHORIZERS: [&str; 2] =
    ["kafka.security.authorizer.AclAuthorizer", "kafka.security.auth.SimpleAclAuthorizer"];
/// The principals that are allowed to do everything, such as `User:alice;User:bob`.
pub const SUPER_USERS: &str = "super.users";
/// Whether a resource without ACLs is accessible to everyone.
pub const ALLOW_EVERYONE_IF_NO_ACL_IS_FOUND: &str = "allow.everyone.if.no.acl.found";

/// Returns whether `name` is an authorizer property.
pub(super) fn is_authorizer_property(name: &str) -> bool {
    matches!(name, SUPER_USERS | ALLOW_EVERYONE_IF_NO_ACL_IS_FOUND)
}

/// Parses `super.users` into principals of the form `Type:name`.
///
/// # Errors
///
/// Returns an error if a principal has no type.
pub fn super_users(value: &str) -> Result<Vec<&str>, ConfigError> {
    let users: Vec<&str> = value.split(';').map(str::trim).filter(|user| !user.is_empty()).collect();
    match users.iter().find(|user| !user.contains(':')) {
        Some(invalid) => Err(ConfigError::Rule(format!(
            "{SUPER_USERS}={value}: {invalid:?} has no principal type; use the form User:alice;User:bob"
        ))),
        None => Ok(users),
    }
}
