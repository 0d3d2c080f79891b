//! DescribeAcls (key 29), CreateAcls (key 30) and DeleteAcls (key 31). Corresponds to `AclApis`.

use klamm_common::trace::cause::MetadataCause;
use klamm_common::{Ctx, ReplyTo};
use klamm_metadata::Acl;
use klamm_metadata::handlers::acls::{describe, has_unknown_elements, security_disabled_response};
use klamm_wire::error_response::error_response;
use klamm_wire::messages::create_acls_request::AclCreation;
use klamm_wire::messages::create_acls_response::AclCreationResult;
use klamm_wire::messages::delete_acls_response::{DeleteAclsFilterResult, DeleteAclsMatchingAcl};
use klamm_wire::messages::{
    CreateAclsRequest, CreateAclsResponse, DeleteAclsRequest, DeleteAclsResponse, ResponseKind,
};
use klamm_wire::{ApiError, ErrorCode, Request};

use crate::acl_control;
use crate::controller::{Controller, check_size};

/// Handles the ACL requests that any controller can respond to. Returns `false` if the request
/// needs the active controller.
pub(super) fn try_handle_locally(
    controller: &Controller,
    ctx: &mut Ctx<'_>,
    to: ReplyTo,
    version: i16,
    request: &Request,
) -> bool {
    match request {
        request if has_unknown_elements(request) => ctx.close(to),
        Request::DescribeAcls(_) if controller.authorizer.is_none() => {
            ctx.reply(to, security_disabled_response())
        }
        Request::DescribeAcls(request) => ctx.reply(to, describe(&controller.state.image.acls, request)),
        request if controller.authorizer.is_none() => {
            let error = ApiError::new(ErrorCode::SecurityDisabled, "No Authorizer is configured.");
            super::respond_or_close(ctx, to, error_response(request, version, error));
        }
        _ => return false,
    }
    true
}

/// Handles CreateAcls.
pub(super) fn create(
    controller: &mut Controller,
    ctx: &mut Ctx<'_>,
    to: ReplyTo,
    request: &CreateAclsRequest,
) {
    let mut records = Vec::new();
    let release = controller.settings.kafka_version;
    let acls = &controller.state.image.acls;
    let mut errors = if request.creations.iter().any(has_filter_only_values) {
        vec![Some(ErrorCode::UnknownServerError.into()); request.creations.len()]
    } else {
        acl_control::create(acls, release, ctx.rng, &request.creations, &mut records)
    };
    if let Err(error) = check_size(&records) {
        records.clear();
        errors.fill(Some(error));
    }
    let results = errors.into_iter().map(|error| match error {
        Some(error) => {
            AclCreationResult::default().with_error_code(error.code.code()).with_error_message(error.text())
        }
        None => AclCreationResult::default(),
    });
    let response = CreateAclsResponse::default().with_results(results.collect());
    controller.commit(ctx, to, &records, MetadataCause::Other, ResponseKind::CreateAcls(response));
}

/// Whether an ACL to be created uses `ANY` or `MATCH`, which are valid only in filters. Kafka
/// cannot construct such an ACL (`ResourcePattern`, `AccessControlEntry`).
const fn has_filter_only_values(acl: &AclCreation) -> bool {
    acl.resource_type == 1
        || matches!(acl.resource_pattern_type, 1 | 2)
        || acl.operation == 1
        || acl.permission_type == 1
}

/// Handles DeleteAcls.
pub(super) fn delete(
    controller: &mut Controller,
    ctx: &mut Ctx<'_>,
    to: ReplyTo,
    request: &DeleteAclsRequest,
) {
    let mut records = Vec::new();
    let deleted = acl_control::delete(&controller.state.image.acls, &request.filters, &mut records);
    let results = match deleted {
        Ok(results) => results.into_iter().map(result).collect(),
        Err(error) => request.filters.iter().map(|_| result(Err(error.clone()))).collect(),
    };
    let response = DeleteAclsResponse::default().with_filter_results(results);
    controller.commit(ctx, to, &records, MetadataCause::Other, ResponseKind::DeleteAcls(response));
}

fn result(deleted: Result<Vec<&Acl>, ApiError>) -> DeleteAclsFilterResult {
    let result = DeleteAclsFilterResult::default();
    match deleted {
        Ok(acls) => {
            result.with_error_message(None).with_matching_acls(acls.into_iter().map(matching).collect())
        }
        Err(error) => result.with_error_code(error.code.code()).with_error_message(error.text()),
    }
}

fn matching(acl: &Acl) -> DeleteAclsMatchingAcl {
    DeleteAclsMatchingAcl::default()
        .with_error_message(None)
        .with_resource_type(acl.resource.code())
        .with_resource_name(acl.name.clone())
        .with_pattern_type(acl.pattern.code())
        .with_principal(acl.principal.clone())
        .with_host(acl.host.clone())
        .with_operation(acl.operation.code())
        .with_permission_type(acl.permission.code())
}
