//! CreateDelegationToken (key 38), RenewDelegationToken (39), ExpireDelegationToken (40) and
//! DescribeDelegationToken (41), versions 1–3 or 1–2 (KIP-48). Corresponds to
//! `KafkaApis.handleCreateTokenRequest` and the related methods. The first three are forwarded to
//! the controller.
//!
//! * v2 flexible · v3 tokens for other users (KIP-373)
//!
//! Differences from Kafka: tokens are described in ID order.

use klamm_metadata::answers::delegation_tokens::{not_created, owner, refusal};
use klamm_metadata::tokens::{DelegationToken, TokenKey};
use klamm_metadata::{AclOperation, Authorizer, ResourceType};
use klamm_node::{Ctx, Principal, RequestContext};
use klamm_wire::messages::describe_delegation_token_response::{
    DescribedDelegationToken, DescribedDelegationTokenRenewer,
};
use klamm_wire::messages::{DescribeDelegationTokenRequest, DescribeDelegationTokenResponse, ResponseKind};
use klamm_wire::{ErrorCode, Request};

use crate::base::Base;
use crate::handlers::forward;
use crate::handlers::waiting::WaitingRequests;
use crate::parts::Parts;

/// Describes delegation tokens, or forwards a change to the controller.
pub(crate) fn handle(
    broker: &Parts,
    waiting: &mut WaitingRequests,
    ctx: &mut Ctx<'_>,
    rc: RequestContext,
    request: Request,
) {
    let base = &broker.base;
    let (asker, rights) = (rc.principal(), base.authorizer(&rc));
    if let Some(refusal) = refusal(rc.api_version, &request, &asker, &rights) {
        return ctx.reply(rc.reply_to, refusal);
    }
    match &request {
        Request::CreateDelegationToken(asked)
            if asked.renewers.iter().any(|renewer| *renewer.principal_type != *Principal::USER) =>
        {
            let owner = owner(asked, &asker).unwrap_or_else(|| asker.clone());
            let refusal = not_created(rc.api_version, ErrorCode::InvalidPrincipalType, &owner, &asker);
            ctx.reply(rc.reply_to, refusal);
        }
        Request::DescribeDelegationToken(asked) => {
            let response = describe(base, rc.api_version, &asker, &rights, asked);
            ctx.reply(rc.reply_to, ResponseKind::DescribeDelegationToken(response));
        }
        _ => forward::handle(waiting, &base.config, &base.control.channel, ctx, rc, request),
    }
}

/// Returns the tokens that the requester may describe, optionally filtered by owner.
fn describe(
    base: &Base,
    version: i16,
    asker: &Principal,
    rights: &Authorizer,
    asked: &DescribeDelegationTokenRequest,
) -> DescribeDelegationTokenResponse {
    let response = DescribeDelegationTokenResponse::default();
    let Some(key) = TokenKey::read(base.config.layers()) else {
        return response.with_error_code(ErrorCode::DelegationTokenAuthDisabled.code());
    };
    let owners: Option<Vec<Principal>> = asked.owners.as_ref().map(|owners| {
        let principal = |kind, name| Principal { kind, ..Principal::user(name) };
        owners.iter().map(|o| principal(o.principal_type.clone(), o.principal_name.clone())).collect()
    });
    let is_asked_for =
        |token: &&DelegationToken| owners.as_ref().is_none_or(|owners| owners.iter().any(|o| token.is_of(o)));
    let may_see = |token: &&DelegationToken| {
        token.is_of(asker)
            || rights.allows(AclOperation::Describe, ResourceType::DelegationToken, &token.id)
            || rights.allows(AclOperation::DescribeTokens, ResourceType::User, &token.owner.to_string())
    };
    let tokens = base.image().tokens.iter().filter(is_asked_for).filter(may_see);
    response.with_tokens(tokens.map(|token| described(version, &key, token)).collect())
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
