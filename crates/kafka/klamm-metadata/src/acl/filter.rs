//! The ACL filters of DescribeAcls and DeleteAcls (`AclBindingFilter`).

use klamm_wire::StrBytes;
use klamm_wire::messages::DescribeAclsRequest;
use klamm_wire::messages::delete_acls_request::DeleteAclsFilter;

use super::{Acl, AclOperation, AclPermission, PatternType, ResourceType, WILDCARD};

/// The code of `ANY` in each enum.
const ANY: i8 = 1;
/// The pattern type that selects every pattern that matches a name (`PatternType.MATCH`).
const MATCH: i8 = 2;

/// A filter on ACLs. `None` matches any value. The numeric codes are those of the request.
#[derive(Debug, Clone, Copy)]
pub struct AclFilter<'a> {
    resource: i8,
    pattern: i8,
    name: Option<&'a StrBytes>,
    principal: Option<&'a StrBytes>,
    host: Option<&'a StrBytes>,
    operation: i8,
    permission: i8,
}

impl<'a> From<&'a DescribeAclsRequest> for AclFilter<'a> {
    fn from(request: &'a DescribeAclsRequest) -> Self {
        Self {
            resource: request.resource_type_filter,
            pattern: request.pattern_type_filter,
            name: request.resource_name_filter.as_ref(),
            principal: request.principal_filter.as_ref(),
            host: request.host_filter.as_ref(),
            operation: request.operation,
            permission: request.permission_type,
        }
    }
}

impl<'a> From<&'a DeleteAclsFilter> for AclFilter<'a> {
    fn from(filter: &'a DeleteAclsFilter) -> Self {
        Self {
            resource: filter.resource_type_filter,
            pattern: filter.pattern_type_filter,
            name: filter.resource_name_filter.as_ref(),
            principal: filter.principal_filter.as_ref(),
            host: filter.host_filter.as_ref(),
            operation: filter.operation,
            permission: filter.permission_type,
        }
    }
}

impl AclFilter<'_> {
    /// Whether the resource type or the pattern type is unknown.
    pub const fn is_pattern_unknown(&self) -> bool {
        let is_known_pattern =
            matches!(self.pattern, ANY | MATCH) || PatternType::from_code(self.pattern).is_some();
        !(is_known_pattern && (self.resource == ANY || ResourceType::from_code(self.resource).is_some()))
    }

    /// Whether the operation or the permission type is unknown.
    pub const fn is_entry_unknown(&self) -> bool {
        let is_known_operation = self.operation == ANY || AclOperation::from_code(self.operation).is_some();
        !(is_known_operation
            && (self.permission == ANY || AclPermission::from_code(self.permission).is_some()))
    }

    /// Whether an ACL matches the filter.
    pub fn matches(&self, acl: &Acl) -> bool {
        let matches_code = |expected: i8, code: i8| expected == ANY || expected == code;
        let matches_text =
            |expected: Option<&StrBytes>, text: &StrBytes| expected.is_none_or(|expected| expected == text);
        matches_code(self.resource, acl.resource.code())
            && (self.pattern == MATCH || matches_code(self.pattern, acl.pattern.code()))
            && self.name.is_none_or(|name| self.matches_name(name, acl))
            && matches_text(self.principal, &acl.principal)
            && matches_text(self.host, &acl.host)
            && matches_code(self.operation, acl.operation.code())
            && matches_code(self.permission, acl.permission.code())
    }

    fn matches_name(&self, name: &str, acl: &Acl) -> bool {
        match acl.pattern {
            _ if self.pattern != MATCH => *acl.name == *name,
            PatternType::Literal => *acl.name == *name || *acl.name == *WILDCARD,
            PatternType::Prefixed => name.starts_with(&*acl.name),
        }
    }
}
