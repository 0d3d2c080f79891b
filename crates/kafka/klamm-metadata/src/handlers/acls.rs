//! DescribeAcls (key 29), CreateAcls (30) and DeleteAcls (31): the handling shared by brokers and
//! controllers (`AclApis`).

use klamm_common::{Ctx, Rejection, ReplyTo};
use klamm_sorted::{DynSort as _, SortedMap};
use klamm_wire::messages::describe_acls_response::{AclDescription, DescribeAclsResource};
use klamm_wire::messages::{DescribeAclsRequest, DescribeAclsResponse, ResponseKind};
use klamm_wire::{ErrorCode, Request, StrBytes};

use crate::acl::{Acl, AclFilter};
use crate::image::AclsImage;

/// The code of `UNKNOWN` in each ACL enum. It is not valid in a request.
const UNKNOWN: i8 = 0;

/// Returns the rejection of an ACL request by a node without an authorizer.
pub fn security_disabled() -> Rejection {
    Rejection::new(ErrorCode::SecurityDisabled, "the node has no authorizer (authorizer.class.name)")
        .with_message("No Authorizer is configured.")
}

/// Returns the DescribeAcls response for a node without an authorizer.
pub fn security_disabled_response(ctx: &mut Ctx<'_>, request: ReplyTo) -> ResponseKind {
    let response = DescribeAclsResponse::default()
        .with_error_code(ctx.reject(request, &security_disabled()).code())
        .with_error_message(Some(StrBytes::from_static_str("No Authorizer is configured on the broker")));
    ResponseKind::DescribeAcls(response)
}

/// Returns the matching ACLs, grouped by resource pattern.
pub fn describe(acls: &AclsImage, request: &DescribeAclsRequest) -> ResponseKind {
    let filter = AclFilter::from(request);
    let mut resources: SortedMap<_, Vec<&Acl>> = SortedMap::new();
    for (_, acl) in acls.iter().filter(|(_, acl)| filter.matches(acl)) {
        resources.entry((acl.resource, acl.pattern, &acl.name)).or_default().push(acl);
    }
    let resources = resources.into_iter().map(|((resource, pattern, name), mut acls)| {
        acls.dyn_sort();
        DescribeAclsResource::default()
            .with_resource_type(resource.code())
            .with_pattern_type(pattern.code())
            .with_resource_name(name.clone())
            .with_acls(acls.into_iter().map(description).collect())
    });
    ResponseKind::DescribeAcls(DescribeAclsResponse::default().with_resources(resources.collect()))
}

fn description(acl: &Acl) -> AclDescription {
    AclDescription::default()
        .with_principal(acl.principal.clone())
        .with_host(acl.host.clone())
        .with_operation(acl.operation.code())
        .with_permission_type(acl.permission.code())
}

/// Whether the request has an `UNKNOWN` resource type, pattern type, operation or permission type.
/// Kafka's request constructor throws in that case.
pub fn has_unknown_elements(request: &Request) -> bool {
    match request {
        Request::DescribeAcls(r) => {
            [r.pattern_type_filter, r.resource_type_filter, r.permission_type, r.operation].contains(&UNKNOWN)
        }
        Request::CreateAcls(r) => r.creations.iter().any(|acl| {
            [acl.resource_pattern_type, acl.resource_type, acl.permission_type, acl.operation]
                .contains(&UNKNOWN)
        }),
        Request::DeleteAcls(r) => r.filters.iter().any(|filter| {
            [
                filter.pattern_type_filter,
                filter.resource_type_filter,
                filter.permission_type,
                filter.operation,
            ]
            .contains(&UNKNOWN)
        }),
        _ => false,
    }
}
