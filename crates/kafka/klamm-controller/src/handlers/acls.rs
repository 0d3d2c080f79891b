//! DescribeAcls (key 29), CreateAcls (key 30) and DeleteAcls (key 31). Corresponds to `AclApis`.

use klamm_common::trace::cause::MetadataCause;
use klamm_common::{Ctx, Incoming, Rejection};
use klamm_metadata::Acl;
use klamm_metadata::handlers::acls::{
    describe, has_unknown_elements, security_disabled, security_disabled_response,
};
use klamm_wire::messages::create_acls_request::AclCreation;
use klamm_wire::messages::create_acls_response::AclCreationResult;
use klamm_wire::messages::delete_acls_response::{DeleteAclsFilterResult, DeleteAclsMatchingAcl};
use klamm_wire::messages::{
    CreateAclsRequest, CreateAclsResponse, DeleteAclsRequest, DeleteAclsResponse, ResponseKind,
};
use klamm_wire::{ErrorCode, Request};

use super::{reject, state_reasons};
use crate::acl_control;
use crate::controller::{Controller, check_size};

/// Handles the ACL requests that any controller can respond to. Returns `false` if the request
/// needs the active controller.
pub(super) fn try_handle_locally(controller: &Controller, ctx: &mut Ctx<'_>, incoming: &Incoming) -> bool {
    let to = incoming.reply_to;
    match &*incoming.request {
        request if has_unknown_elements(request) => ctx.close(to),
        Request::DescribeAcls(_) if controller.authorizer.is_none() => {
            let response = security_disabled_response(ctx, to);
            ctx.reply(to, response);
        }
        Request::DescribeAcls(request) => ctx.reply(to, describe(&controller.state.image.acls, request)),
        _ if controller.authorizer.is_none() => reject(ctx, incoming, &security_disabled()),
        _ => return false,
    }
    true
}

/// Handles CreateAcls.
pub(super) fn create(
    controller: &mut Controller,
    ctx: &mut Ctx<'_>,
    incoming: &Incoming,
    request: &CreateAclsRequest,
) {
    let mut records = Vec::new();
    let release = controller.settings.kafka_version;
    let acls = &controller.state.image.acls;
    let mut errors = if request.creations.iter().any(has_filter_only_values) {
        let reason = "an ACL of the request uses ANY or MATCH, which are valid only in filters";
        vec![Some(Rejection::new(ErrorCode::UnknownServerError, reason)); request.creations.len()]
    } else {
        acl_control::create(acls, release, ctx.rng, &request.creations, &mut records)
    };
    if let Err(error) = check_size(&records) {
        records.clear();
        errors.fill(Some(error));
    }
    state_reasons(ctx, incoming, errors.iter().flatten());
    let results = errors.into_iter().map(|error| match error {
        Some(error) => AclCreationResult::default()
            .with_error_code(error.code.code())
            .with_error_message(error.message()),
        None => AclCreationResult::default(),
    });
    let response = CreateAclsResponse::default().with_results(results.collect());
    controller.commit(
        ctx,
        incoming.reply_to,
        &records,
        MetadataCause::Other,
        ResponseKind::CreateAcls(response),
    );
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
    incoming: &Incoming,
    request: &DeleteAclsRequest,
) {
    let mut records = Vec::new();
    let deleted = acl_control::delete(&controller.state.image.acls, &request.filters, &mut records);
    let deleted = deleted.unwrap_or_else(|error| vec![Err(error); request.filters.len()]);
    state_reasons(ctx, incoming, deleted.iter().filter_map(|matched| matched.as_ref().err()));
    let results = deleted.into_iter().map(result).collect();
    let response = DeleteAclsResponse::default().with_filter_results(results);
    controller.commit(
        ctx,
        incoming.reply_to,
        &records,
        MetadataCause::Other,
        ResponseKind::DeleteAcls(response),
    );
}

fn result(deleted: Result<Vec<&Acl>, Rejection>) -> DeleteAclsFilterResult {
    let result = DeleteAclsFilterResult::default();
    match deleted {
        Ok(acls) => {
            result.with_error_message(None).with_matching_acls(acls.into_iter().map(matching).collect())
        }
        Err(error) => result.with_error_code(error.code.code()).with_error_message(error.message()),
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
