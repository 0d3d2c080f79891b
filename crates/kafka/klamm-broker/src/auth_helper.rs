//! Authorization helpers shared by several handlers (`AuthHelper`).
//!
//! Lists are not scanned if there is no authorizer or it cannot deny anything.
//! [`Authorizer::rejection`] and [`Authorizer::check`] give the reason for an authorization error.

use klamm_metadata::{AclOperation, Authorizer, ResourceType};

/// Removes the unauthorized items from a list and returns them (`partitionByAuthorized`).
pub(crate) fn take_unauthorized<T>(
    authorizer: &Authorizer,
    list: &mut Vec<T>,
    allows: impl Fn(&Authorizer, &T) -> bool,
) -> Vec<T> {
    match authorizer.is_enforced() {
        true => list.extract_if(.., |item| !allows(authorizer, item)).collect(),
        false => Vec::new(),
    }
}

/// Whether the principal may perform the operation on the topic.
pub(crate) fn allows_topic(authorizer: &Authorizer, operation: AclOperation, topic: &str) -> bool {
    authorizer.allows(operation, ResourceType::Topic, topic)
}

/// Whether the principal may describe the group.
pub(crate) fn can_describe_group(authorizer: &Authorizer, group: &str) -> bool {
    authorizer.allows(AclOperation::Describe, ResourceType::Group, group)
}

/// Whether the principal may describe the topic.
pub(crate) fn can_describe_topic(authorizer: &Authorizer, topic: &str) -> bool {
    allows_topic(authorizer, AclOperation::Describe, topic)
}

/// Returns the principal's authorized operations on the cluster as a bit field, or 0 without
/// `Describe` permission.
pub(crate) fn cluster_operations(authorizer: &Authorizer) -> i32 {
    match authorizer.allows_cluster(AclOperation::Describe) {
        true => authorizer.authorized_operations(ResourceType::Cluster, klamm_metadata::acl::CLUSTER_NAME),
        false => 0,
    }
}
