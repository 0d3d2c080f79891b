//! Authorization helpers shared by several handlers (`AuthHelper`).
//!
//! Lists are not scanned if there is no authorizer or it cannot deny anything.

use klamm_metadata::{AclOperation, Authorizer, ResourceType};

/// Removes the unauthorized items from a list and returns them (`partitionByAuthorized`).
pub(crate) fn take_refused<T>(
    rights: &Authorizer,
    list: &mut Vec<T>,
    allows: impl Fn(&Authorizer, &T) -> bool,
) -> Vec<T> {
    match rights.is_on() {
        true => list.extract_if(.., |item| !allows(rights, item)).collect(),
        false => Vec::new(),
    }
}

/// Whether the principal may perform the operation on the topic.
pub(crate) fn allows_topic(rights: &Authorizer, operation: AclOperation, topic: &str) -> bool {
    rights.allows(operation, ResourceType::Topic, topic)
}

/// Whether the principal may describe the group.
pub(crate) fn sees_group(rights: &Authorizer, group: &str) -> bool {
    rights.allows(AclOperation::Describe, ResourceType::Group, group)
}

/// Whether the principal may describe the topic.
pub(crate) fn sees_topic(rights: &Authorizer, topic: &str) -> bool {
    allows_topic(rights, AclOperation::Describe, topic)
}

/// Returns the principal's authorized operations on the cluster as a bit field, or 0 without
/// `Describe` permission.
pub(crate) fn cluster_operations(rights: &Authorizer) -> i32 {
    match rights.allows_cluster(AclOperation::Describe) {
        true => rights.operations(ResourceType::Cluster, klamm_metadata::acl::CLUSTER_NAME),
        false => 0,
    }
}
