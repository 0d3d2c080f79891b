//! ACL-based authorization (`StandardAuthorizer`), evaluated per request.
//!
//! Cluster nodes, the owner that started the cluster, and super users are always authorized.

mod settings;
#[cfg(test)]
mod tests;

use std::sync::Arc;

use klamm_node::{OWNER_HOST, Origin, Principal};
use klamm_wire::api::api_of;
use klamm_wire::{ApiError, ErrorCode, Request, StrBytes};

pub use self::settings::AuthorizerSettings;
use crate::acl::{
    Acl, AclOperation, AclPermission, CLUSTER_NAME, PatternType, ResourceType, Subnet, WILDCARD,
};
use crate::image::{AclsImage, ConfigResourceKind, PatternAcls};

/// The wildcard principal, which matches all users.
const EVERYBODY: &str = "User:*";

/// The authorizer for one request. It keeps the ACLs as they were when the request arrived.
#[derive(Debug, Clone, Default)]
pub struct Authorizer {
    /// `None` if the sender is always authorized.
    asked: Option<Asked>,
}

/// A principal and host that are subject to ACLs.
#[derive(Debug, Clone)]
struct Asked {
    acls: Arc<AclsImage>,
    allow_if_none: bool,
    principal: String,
    host: StrBytes,
}

impl Authorizer {
    /// Creates the authorizer for a request's sender. `settings` is `None` if the node has no
    /// authorizer.
    pub fn new(settings: Option<&Arc<AuthorizerSettings>>, acls: &Arc<AclsImage>, origin: &Origin) -> Self {
        let Some(settings) = settings else { return Self::default() };
        let (principal, host) = match origin {
            Origin::Client { principal, host, .. } => (principal, host),
            Origin::Forwarded { asker, .. } => (&asker.principal, &asker.host),
            Origin::Node(_) => return Self::default(),
        };
        Self::of(settings, acls, principal, host)
    }

    fn of(
        settings: &AuthorizerSettings,
        acls: &Arc<AclsImage>,
        principal: &Principal,
        host: &StrBytes,
    ) -> Self {
        let principal = principal.to_string();
        if settings.super_users.contains(&principal) || **host == *OWNER_HOST {
            return Self::default();
        }
        let allow_if_none = settings.allow_if_none;
        Self { asked: Some(Asked { acls: Arc::clone(acls), allow_if_none, principal, host: host.clone() }) }
    }

    /// Whether ACLs apply to this sender. If not, everything is allowed, and callers can skip work
    /// that is needed only for authorization.
    pub const fn is_on(&self) -> bool {
        self.asked.is_some()
    }

    /// Whether the principal may perform the operation on the resource (`AuthHelper.authorize`).
    pub fn allows(&self, operation: AclOperation, resource: ResourceType, name: &str) -> bool {
        self.asked.as_ref().is_none_or(|asked| asked.allows(operation, resource, name))
    }

    /// Whether the principal may perform the operation on the cluster
    /// (`AuthHelper.authorizeClusterOperation`).
    pub fn allows_cluster(&self, operation: AclOperation) -> bool {
        self.allows(operation, ResourceType::Cluster, CLUSTER_NAME)
    }

    /// Authorizes an operation on a config resource. Broker and client metrics configs require
    /// permission on the cluster (`ControllerApis.authorizeAlterResource`, `ConfigHelper`).
    ///
    /// # Errors
    ///
    /// Returns the authorization error code for the resource type if the operation is not allowed.
    pub fn check_config(
        &self,
        operation: AclOperation,
        kind: ConfigResourceKind,
        name: &str,
    ) -> Result<(), ErrorCode> {
        let (allowed, refusal) = match kind {
            ConfigResourceKind::Topic => {
                (self.allows(operation, ResourceType::Topic, name), ErrorCode::TopicAuthorizationFailed)
            }
            ConfigResourceKind::Group => {
                (self.allows(operation, ResourceType::Group, name), ErrorCode::GroupAuthorizationFailed)
            }
            ConfigResourceKind::Broker
            | ConfigResourceKind::BrokerLogger
            | ConfigResourceKind::ClientMetrics => {
                (self.allows_cluster(operation), ErrorCode::ClusterAuthorizationFailed)
            }
        };
        if allowed { Ok(()) } else { Err(refusal) }
    }

    /// Whether the principal may perform the operation on at least one resource of a type
    /// (`Authorizer.authorizeByResourceType`).
    pub fn allows_some(&self, operation: AclOperation, resource: ResourceType) -> bool {
        self.asked.as_ref().is_none_or(|asked| asked.allows_some(operation, resource))
    }

    /// Returns the principal's authorized operations on the resource, as a bit field indexed by
    /// operation code (`AuthHelper.authorizedOperations`).
    pub fn operations(&self, resource: ResourceType, name: &str) -> i32 {
        let allowed =
            resource.operations().iter().filter(|operation| self.allows(**operation, resource, name));
        allowed.fold(0, |bits, operation| bits | 1 << operation.code())
    }
}

impl Asked {
    /// Whether an ACL's host matches the client's host.
    fn is_for(&self, acl: &Acl) -> bool {
        *acl.host == *WILDCARD
            || acl.host == self.host
            || acl.host.contains('/')
                && Subnet::parse(&acl.host).is_ok_and(|subnet| subnet.contains(&self.host))
    }

    /// Returns the ACLs of a pattern that match the principal and host.
    fn mine<'a>(&'a self, acls: &'a PatternAcls) -> impl Iterator<Item = &'a Acl> {
        let everybodys = (self.principal != EVERYBODY).then(|| acls.get(EVERYBODY.as_bytes())).flatten();
        let mine = acls.get(self.principal.as_bytes()).into_iter().chain(everybodys);
        mine.flatten().map(|acl| &**acl).filter(|acl| self.is_for(acl))
    }

    /// Evaluates the ACLs. Any matching DENY wins. If the resource has ACLs, one of them must allow
    /// the operation.
    fn allows(&self, operation: AclOperation, resource: ResourceType, name: &str) -> bool {
        let mut allowed = false;
        let mut has_acls = false;
        for acls in self.acls.about(resource, name) {
            has_acls = true;
            for acl in self.mine(acls).filter(|acl| says_of(acl, operation)) {
                match acl.permission {
                    AclPermission::Deny => return false,
                    AclPermission::Allow => allowed = true,
                }
            }
        }
        allowed || (!has_acls && self.allow_if_none)
    }

    fn allows_some(&self, operation: AclOperation, resource: ResourceType) -> bool {
        // An arbitrary name that stands in for any resource.
        if self.allows(operation, resource, "hardcode") {
            return true;
        }
        // Implied operations do not count here.
        let says = |acls: &PatternAcls, permission: AclPermission| {
            let is_of = |acl: &Acl| acl.operation == operation || acl.operation == AclOperation::All;
            self.mine(acls).any(|acl| acl.permission == permission && is_of(acl))
        };
        let patterns = || self.acls.patterns(resource);
        let is_any = |pattern, name: &StrBytes| pattern == PatternType::Literal && **name == *WILDCARD;
        if patterns().any(|(pattern, name, acls)| is_any(pattern, name) && says(acls, AclPermission::Deny)) {
            return false;
        }
        patterns().filter(|(_, _, acls)| says(acls, AclPermission::Allow)).any(|(pattern, name, acls)| {
            let same_is_denied = pattern == PatternType::Literal && says(acls, AclPermission::Deny);
            let of_prefixes = self.acls.beginning(resource, name);
            is_any(pattern, name)
                || !(same_is_denied || of_prefixes.into_iter().any(|acls| says(acls, AclPermission::Deny)))
        })
    }
}

/// Returns the error for a request whose sender lacks a cluster permission.
pub fn lacks(request: &Request, operation: AclOperation) -> ApiError {
    let message = format!("Request {} needs {} permission.", api_of(request).name, operation.name());
    ApiError::new(ErrorCode::ClusterAuthorizationFailed, message)
}

/// Whether an ACL covers an operation. Allowing an operation implies allowing the corresponding
/// describe operation, but denying it does not deny that.
fn says_of(acl: &Acl, operation: AclOperation) -> bool {
    use AclOperation::{All, Alter, AlterConfigs, Delete, Describe, DescribeConfigs, Read, Write};
    if acl.operation == All || acl.operation == operation {
        return true;
    }
    acl.permission == AclPermission::Allow
        && match operation {
            Describe => matches!(acl.operation, Read | Write | Delete | Alter),
            DescribeConfigs => acl.operation == AlterConfigs,
            _ => false,
        }
}
