//! ACL-based authorization (`StandardAuthorizer`), evaluated per request.
//!
//! Cluster nodes, the owner that started the cluster, and super users are always authorized.

mod settings;
#[cfg(test)]
mod tests;

use std::sync::Arc;

use klamm_common::{IN_PROCESS_HOST, Origin, Principal, Rejection};
use klamm_wire::api::api_of;
use klamm_wire::{ErrorCode, Request, StrBytes};

pub use self::settings::AuthorizerSettings;
use crate::acl::{
    Acl, AclOperation, AclPermission, CLUSTER_NAME, PatternType, ResourceType, Subnet, WILDCARD,
};
use crate::image::{AclsImage, ConfigResourceKind, PatternAcls};

/// The wildcard principal, which matches all users.
const WILDCARD_PRINCIPAL: &str = "User:*";

/// The authorizer for one request. It keeps the ACLs as they were when the request arrived.
#[derive(Debug, Clone, Default)]
pub struct Authorizer {
    /// `None` if the sender is always authorized.
    context: Option<AclContext>,
}

/// A principal and host that are subject to ACLs.
#[derive(Debug, Clone)]
struct AclContext {
    acls: Arc<AclsImage>,
    allow_if_no_acl: bool,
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
            Origin::Forwarded { client, .. } => (&client.principal, &client.host),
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
        if settings.super_users.contains(&principal) || **host == *IN_PROCESS_HOST {
            return Self::default();
        }
        let allow_if_no_acl = settings.allow_if_no_acl;
        Self {
            context: Some(AclContext {
                acls: Arc::clone(acls),
                allow_if_no_acl,
                principal,
                host: host.clone(),
            }),
        }
    }

    /// Whether ACLs apply to this sender. If not, everything is allowed, and callers can skip work
    /// that is needed only for authorization.
    pub const fn is_enforced(&self) -> bool {
        self.context.is_some()
    }

    /// Whether the principal may perform the operation on the resource (`AuthHelper.authorize`).
    pub fn allows(&self, operation: AclOperation, resource: ResourceType, name: &str) -> bool {
        self.context.as_ref().is_none_or(|context| context.allows(operation, resource, name))
    }

    /// Whether the principal may perform the operation on the cluster
    /// (`AuthHelper.authorizeClusterOperation`).
    pub fn allows_cluster(&self, operation: AclOperation) -> bool {
        self.allows(operation, ResourceType::Cluster, CLUSTER_NAME)
    }

    /// Authorizes an operation on a resource.
    ///
    /// # Errors
    ///
    /// Returns [`Self::rejection`] if the operation is not allowed.
    pub fn check(
        &self,
        operation: AclOperation,
        resource: ResourceType,
        name: &str,
    ) -> Result<(), Rejection> {
        match self.allows(operation, resource, name) {
            true => Ok(()),
            false => Err(self.rejection(operation, resource, name)),
        }
    }

    /// Authorizes an operation on the cluster.
    ///
    /// # Errors
    ///
    /// Returns `CLUSTER_AUTHORIZATION_FAILED` if the operation is not allowed.
    pub fn check_cluster(&self, operation: AclOperation) -> Result<(), Rejection> {
        self.check(operation, ResourceType::Cluster, CLUSTER_NAME)
    }

    /// Returns the rejection for an operation that is not allowed. It has the authorization error
    /// of the resource type, and no error message.
    #[cold]
    pub fn rejection(&self, operation: AclOperation, resource: ResourceType, name: &str) -> Rejection {
        let (code, described) = match resource {
            ResourceType::Topic => (ErrorCode::TopicAuthorizationFailed, format!("topic {name}")),
            ResourceType::Group => (ErrorCode::GroupAuthorizationFailed, format!("group {name}")),
            ResourceType::Cluster => (ErrorCode::ClusterAuthorizationFailed, "the cluster".to_owned()),
            ResourceType::TransactionalId => {
                (ErrorCode::TransactionalIdAuthorizationFailed, format!("transactional id {name}"))
            }
            ResourceType::DelegationToken => {
                (ErrorCode::DelegationTokenAuthorizationFailed, format!("delegation token {name}"))
            }
            ResourceType::User => (ErrorCode::DelegationTokenAuthorizationFailed, format!("user {name}")),
        };
        let (principal, verb) = match &self.context {
            Some(context) if context.is_denied(operation, resource, name) => {
                (context.principal.as_str(), "an ACL denies")
            }
            Some(context) => (context.principal.as_str(), "no ACL allows"),
            None => ("the client", "no ACL allows"),
        };
        Rejection::new(code, format!("{verb} {principal} the operation {} on {described}", operation.name()))
    }

    /// Authorizes an operation on a config resource. Broker and client metrics configs require
    /// permission on the cluster (`ControllerApis.authorizeAlterResource`, `ConfigHelper`).
    ///
    /// # Errors
    ///
    /// Returns the authorization error for the resource type, with its default message, if the
    /// operation is not allowed.
    pub fn check_config(
        &self,
        operation: AclOperation,
        kind: ConfigResourceKind,
        name: &str,
    ) -> Result<(), Rejection> {
        let checked = match kind {
            ConfigResourceKind::Topic => self.check(operation, ResourceType::Topic, name),
            ConfigResourceKind::Group => self.check(operation, ResourceType::Group, name),
            ConfigResourceKind::Broker
            | ConfigResourceKind::BrokerLogger
            | ConfigResourceKind::ClientMetrics => self.check_cluster(operation),
        };
        checked.map_err(Rejection::with_default_message)
    }

    /// Authorizes a request that needs a permission on the cluster.
    ///
    /// # Errors
    ///
    /// Returns `CLUSTER_AUTHORIZATION_FAILED`, with a message that names the API and the operation.
    pub fn check_cluster_request(&self, operation: AclOperation, request: &Request) -> Result<(), Rejection> {
        self.check_cluster(operation).map_err(|rejection| {
            let api = api_of(request).name;
            rejection.with_message(format!("Request {api} needs {} permission.", operation.name()))
        })
    }

    /// Whether the principal may perform the operation on at least one resource of a type
    /// (`Authorizer.authorizeByResourceType`).
    pub fn allows_by_resource_type(&self, operation: AclOperation, resource: ResourceType) -> bool {
        self.context.as_ref().is_none_or(|context| context.allows_by_resource_type(operation, resource))
    }

    /// Returns the principal's authorized operations on the resource, as a bit field indexed by
    /// operation code (`AuthHelper.authorizedOperations`).
    pub fn authorized_operations(&self, resource: ResourceType, name: &str) -> i32 {
        let allowed =
            resource.operations().iter().filter(|operation| self.allows(**operation, resource, name));
        allowed.fold(0, |bits, operation| bits | 1 << operation.code())
    }
}

impl AclContext {
    /// Whether an ACL's host matches the client's host.
    fn matches_host(&self, acl: &Acl) -> bool {
        *acl.host == *WILDCARD
            || acl.host == self.host
            || acl.host.contains('/')
                && Subnet::parse(&acl.host).is_ok_and(|subnet| subnet.contains(&self.host))
    }

    /// Returns the ACLs of a pattern that match the principal and host.
    fn matching_acls<'a>(&'a self, acls: &'a PatternAcls) -> impl Iterator<Item = &'a Acl> {
        let wildcard_acls =
            (self.principal != WILDCARD_PRINCIPAL).then(|| acls.get(WILDCARD_PRINCIPAL.as_bytes())).flatten();
        let matching_acls = acls.get(self.principal.as_bytes()).into_iter().chain(wildcard_acls);
        matching_acls.flatten().map(|acl| &**acl).filter(|acl| self.matches_host(acl))
    }

    /// Evaluates the ACLs. Any matching DENY wins. If the resource has ACLs, one of them must allow
    /// the operation.
    fn allows(&self, operation: AclOperation, resource: ResourceType, name: &str) -> bool {
        let mut allowed = false;
        let mut has_acls = false;
        for acls in self.acls.matching(resource, name) {
            has_acls = true;
            for acl in self.matching_acls(acls).filter(|acl| matches_operation(acl, operation)) {
                match acl.permission {
                    AclPermission::Deny => return false,
                    AclPermission::Allow => allowed = true,
                }
            }
        }
        allowed || (!has_acls && self.allow_if_no_acl)
    }

    /// Whether a DENY ACL matches the operation.
    fn is_denied(&self, operation: AclOperation, resource: ResourceType, name: &str) -> bool {
        let mut acls = self.acls.matching(resource, name).flat_map(|acls| self.matching_acls(acls));
        acls.any(|acl| acl.permission == AclPermission::Deny && matches_operation(acl, operation))
    }

    fn allows_by_resource_type(&self, operation: AclOperation, resource: ResourceType) -> bool {
        // An arbitrary name that stands in for any resource.
        if self.allows(operation, resource, "hardcode") {
            return true;
        }
        // Implied operations do not count here.
        let has_permission = |acls: &PatternAcls, permission: AclPermission| {
            let covers_operation =
                |acl: &Acl| acl.operation == operation || acl.operation == AclOperation::All;
            self.matching_acls(acls).any(|acl| acl.permission == permission && covers_operation(acl))
        };
        let patterns = || self.acls.patterns(resource);
        let is_wildcard = |pattern, name: &StrBytes| pattern == PatternType::Literal && **name == *WILDCARD;
        if patterns().any(|(pattern, name, acls)| {
            is_wildcard(pattern, name) && has_permission(acls, AclPermission::Deny)
        }) {
            return false;
        }
        patterns().filter(|(_, _, acls)| has_permission(acls, AclPermission::Allow)).any(
            |(pattern, name, acls)| {
                let same_is_denied =
                    pattern == PatternType::Literal && has_permission(acls, AclPermission::Deny);
                let prefix_acls = self.acls.matching_prefixes(resource, name);
                is_wildcard(pattern, name)
                    || !(same_is_denied
                        || prefix_acls.into_iter().any(|acls| has_permission(acls, AclPermission::Deny)))
            },
        )
    }
}

/// Whether an ACL covers an operation. Allowing an operation implies allowing the corresponding
/// describe operation, but denying it does not deny that.
fn matches_operation(acl: &Acl, operation: AclOperation) -> bool {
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
