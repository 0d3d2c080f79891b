//! CreateDelegationToken (key 38), RenewDelegationToken (39), ExpireDelegationToken (40) and
//! DescribeDelegationToken (41), versions 1–3 or 1–2 (KIP-48). Corresponds to
//! `KafkaApis.handleCreateTokenRequest` and the related methods. The first three are forwarded to
//! the controller.
//!
//! * v2 flexible · v3 tokens for other users (KIP-373)
//!
//! Differences from Kafka: tokens are described in ID order.

use klamm_common::{Ctx, Principal, Rejection, RequestContext};
use klamm_metadata::handlers::delegation_tokens::{
    authorize_token_request, check_renewers, create_token_error_response, owner, token_key,
};
use klamm_metadata::tokens::{DelegationToken, TokenKey};
use klamm_metadata::{AclOperation, Authorizer, ResourceType};
use klamm_wire::Request;
use klamm_wire::messages::describe_delegation_token_response::{
    DescribedDelegationToken, DescribedDelegationTokenRenewer,
};
use klamm_wire::messages::{DescribeDelegationTokenRequest, DescribeDelegationTokenResponse, ResponseKind};

use crate::components::BrokerComponents;
use crate::handlers::forward;
use crate::handlers::pending_requests::PendingRequests;
use crate::services::BrokerServices;

/// Describes delegation tokens, or forwards a change to the controller.
pub(crate) fn handle(
    broker: &BrokerComponents,
    pending_requests: &mut PendingRequests,
    ctx: &mut Ctx<'_>,
    rc: RequestContext,
    request: Request,
) {
    let services = &broker.services;
    let (requester, authorizer) = (rc.principal(), services.authorizer(&rc));
    if let Some(response) = authorize_token_request(ctx, &rc, &request, &authorizer) {
        return ctx.reply(rc.reply_to, response);
    }
    match &request {
        Request::CreateDelegationToken(requested) if let Err(rejection) = check_renewers(requested) => {
            let owner = owner(requested, &requester).unwrap_or_else(|| requester.clone());
            let error = ctx.reject(rc.reply_to, &rejection);
            ctx.reply(rc.reply_to, create_token_error_response(rc.api_version, error, &owner, &requester));
        }
        Request::DescribeDelegationToken(requested) => {
            let response = DescribeDelegationTokenResponse::default();
            let response = match describe(services, rc.api_version, &requester, &authorizer, requested) {
                Ok(tokens) => response.with_tokens(tokens),
                Err(rejection) => response.with_error_code(ctx.reject(rc.reply_to, &rejection).code()),
            };
            ctx.reply(rc.reply_to, ResponseKind::DescribeDelegationToken(response));
        }
        _ => forward::handle(
            pending_requests,
            &services.config,
            &services.controller_link.channel,
            ctx,
            rc,
            request,
        ),
    }
}

/// Returns the tokens that the requester may describe, optionally filtered by owner.
fn describe(
    services: &BrokerServices,
    version: i16,
    requester: &Principal,
    authorizer: &Authorizer,
    requested: &DescribeDelegationTokenRequest,
) -> Result<Vec<DescribedDelegationToken>, Rejection> {
    let key = token_key(services.config.layers())?;
    let owners: Option<Vec<Principal>> = requested.owners.as_ref().map(|owners| {
        let principal = |kind, name| Principal { kind, ..Principal::user(name) };
        owners.iter().map(|o| principal(o.principal_type.clone(), o.principal_name.clone())).collect()
    });
    let matches_owner = |token: &&DelegationToken| {
        owners.as_ref().is_none_or(|owners| owners.iter().any(|o| token.is_owner_or_renewer(o)))
    };
    let may_describe = |token: &&DelegationToken| {
        token.is_owner_or_renewer(requester)
            || authorizer.allows(AclOperation::Describe, ResourceType::DelegationToken, &token.id)
            || authorizer.allows(AclOperation::DescribeTokens, ResourceType::User, &token.owner.to_string())
    };
    let tokens = services.image().tokens.iter().filter(matches_owner).filter(may_describe);
    Ok(tokens.map(|token| described(version, &key, token)).collect())
}

fn described(version: i16, key: &TokenKey, token: &DelegationToken) -> DescribedDelegationToken {
    let renewer = |renewer: &Principal| {
        DescribedDelegationTokenRenewer::default()
            .with_principal_type(renewer.kind.clone())
            .with_principal_name(renewer.name.clone())
    };
    let described = DescribedDelegationToken::default()
        .with_principal_type(token.owner.kind.clone())
        .with_principal_name(token.owner.name.clone())
        .with_issue_timestamp(token.issued_ms)
        .with_expiry_timestamp(token.expires_ms)
        .with_max_timestamp(token.max_ms)
        .with_token_id(token.id.clone())
        .with_hmac(key.hmac(&token.id))
        .with_renewers(token.renewers.iter().map(renewer).collect());
    if version < 3 {
        return described;
    }
    described
        .with_token_requester_principal_type(token.requester.kind.clone())
        .with_token_requester_principal_name(token.requester.name.clone())
}
