//! CreateDelegationToken (key 38), RenewDelegationToken (39) and ExpireDelegationToken (40).
//! Corresponds to `ControllerApis`.

use klamm_common::trace::cause::MetadataCause;
use klamm_common::{Ctx, Incoming, Principal, Rejection};
use klamm_metadata::handlers::delegation_tokens::{
    authorize_token_request, check_renewers, create_token_response, owner,
};
use klamm_metadata::tokens::{DelegationToken, TokenKey};
use klamm_metadata::{Authorizer, MetadataRecord};
use klamm_wire::messages::{
    CreateDelegationTokenRequest, ExpireDelegationTokenRequest, ExpireDelegationTokenResponse,
    RenewDelegationTokenRequest, RenewDelegationTokenResponse, ResponseKind,
};
use klamm_wire::{ErrorCode, StrBytes};

use super::{request_context, state_reasons};
use crate::controller::Controller;
use crate::token_control::{self, TokenSpec};

/// Sends an error response and returns `true` if the principal may not make this token request.
pub(super) fn reject_if_unauthorized(
    ctx: &mut Ctx<'_>,
    authorizer: &Authorizer,
    incoming: &Incoming,
) -> bool {
    let response = authorize_token_request(ctx, &request_context(incoming), &incoming.request, authorizer);
    response.map(|response| ctx.reply(incoming.reply_to, response)).is_some()
}

/// Handles CreateDelegationToken.
pub(super) fn create(
    controller: &mut Controller,
    ctx: &mut Ctx<'_>,
    incoming: &Incoming,
    request: &CreateDelegationTokenRequest,
) {
    let requester = incoming.origin.principal();
    let owner = owner(request, &requester).unwrap_or_else(|| requester.clone());
    let response = create_token_response(incoming.api_version, &owner, &requester);
    let renewer =
        |kind: &StrBytes, name: &StrBytes| Principal { kind: kind.clone(), ..Principal::user(name.clone()) };
    let renewers = request.renewers.iter().map(|r| renewer(&r.principal_type, &r.principal_name)).collect();
    let spec = TokenSpec { owner, requester, renewers, lifetime_ms: request.max_lifetime_ms };
    let state = &controller.state;
    let created = token_control::key(state).and_then(|key| {
        check_renewers(request)?;
        Ok((key, token_control::create(state, ctx.rng, ctx.wall.millis(), spec)?))
    });
    state_reasons(ctx, incoming, created.as_ref().err());
    let (records, response) = match created {
        Err(error) => (Vec::new(), response.with_error_code(error.code.code())),
        Ok((key, token)) => {
            let response = response
                .with_issue_timestamp_ms(token.issued_ms)
                .with_expiry_timestamp_ms(token.expires_ms)
                .with_max_timestamp_ms(token.max_ms)
                .with_hmac(key.hmac(&token.id))
                .with_token_id(token.id.clone());
            (vec![token.record().into()], response)
        }
    };
    let response = ResponseKind::CreateDelegationToken(response);
    controller.commit(ctx, incoming.reply_to, &records, MetadataCause::Other, response);
}

/// Handles RenewDelegationToken.
pub(super) fn renew(
    controller: &mut Controller,
    ctx: &mut Ctx<'_>,
    incoming: &Incoming,
    request: &RenewDelegationTokenRequest,
) {
    let now_ms = ctx.wall.millis();
    let state = &controller.state;
    let renewed = find(controller, &request.hmac).and_then(|token| {
        let principal = incoming.origin.principal();
        let expires_ms = token_control::renew(state, token, &principal, now_ms, request.renew_period_ms)?;
        Ok((expiry_update(token, expires_ms), expires_ms))
    });
    state_reasons(ctx, incoming, renewed.as_ref().err());
    let (records, error, expires_ms) = split_result(renewed);
    let response =
        RenewDelegationTokenResponse::default().with_error_code(error).with_expiry_timestamp_ms(expires_ms);
    let response = ResponseKind::RenewDelegationToken(response);
    controller.commit(ctx, incoming.reply_to, &records, MetadataCause::Other, response);
}

/// Handles ExpireDelegationToken, which removes a token now or sets a new expiry time.
pub(super) fn expire(
    controller: &mut Controller,
    ctx: &mut Ctx<'_>,
    incoming: &Incoming,
    request: &ExpireDelegationTokenRequest,
) {
    let now_ms = ctx.wall.millis();
    let expired = find(controller, &request.hmac).and_then(|token| {
        let principal = incoming.origin.principal();
        let expires_ms = token_control::expire(token, &principal, now_ms, request.expiry_time_period_ms)?;
        Ok(match expires_ms {
            Some(expires_ms) => (expiry_update(token, expires_ms), expires_ms),
            None => (token_control::removal_record(token.id.clone()), now_ms),
        })
    });
    state_reasons(ctx, incoming, expired.as_ref().err());
    let (records, error, expires_ms) = split_result(expired);
    let response =
        ExpireDelegationTokenResponse::default().with_error_code(error).with_expiry_timestamp_ms(expires_ms);
    let response = ResponseKind::ExpireDelegationToken(response);
    controller.commit(ctx, incoming.reply_to, &records, MetadataCause::Other, response);
}

fn find<'a>(controller: &'a Controller, hmac: &[u8]) -> Result<&'a DelegationToken, Rejection> {
    let key: TokenKey = token_control::key(&controller.state)?;
    key.find(&controller.state.image.tokens, hmac).ok_or_else(|| {
        Rejection::new(ErrorCode::DelegationTokenNotFound, "no delegation token has the HMAC of the request")
    })
}

/// Splits the result of an expiry change into the records to commit, the error code and the expiry
/// time.
fn split_result(expiry_update: Result<(MetadataRecord, i64), Rejection>) -> (Vec<MetadataRecord>, i16, i64) {
    match expiry_update {
        Ok((record, expires_ms)) => (vec![record], ErrorCode::None.code(), expires_ms),
        Err(error) => (Vec::new(), error.code.code(), 0),
    }
}

/// Returns the record that sets a token's expiry time.
fn expiry_update(token: &DelegationToken, expires_ms: i64) -> MetadataRecord {
    DelegationToken { expires_ms, ..token.clone() }.record().into()
}
