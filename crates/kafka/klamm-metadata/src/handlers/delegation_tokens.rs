//! Authorization of CreateDelegationToken (key 38), RenewDelegationToken (39),
//! ExpireDelegationToken (40) and DescribeDelegationToken (41) (KIP-48, KIP-373; `KafkaApis`,
//! `ControllerApis`).

use klamm_common::Principal;
use klamm_wire::error_response::error_response;
use klamm_wire::messages::{
    CreateDelegationTokenRequest, CreateDelegationTokenResponse, ExpireDelegationTokenResponse,
    RenewDelegationTokenResponse, ResponseKind,
};
use klamm_wire::{ErrorCode, Request, Response};

use crate::{AclOperation, Authorizer, ResourceType};

/// `DelegationTokenManager.ERROR_TIMESTAMP`
const ERROR_TIMESTAMP: i64 = -1;

/// Returns the error response if the principal may not make this request, regardless of which
/// tokens exist, or `None` if it may.
///
/// Anonymous principals, and principals that authenticated with a token, are always rejected
/// (`allowTokenRequests`).
pub fn authorize_token_request(
    version: i16,
    request: &Request,
    requester: &Principal,
    authorizer: &Authorizer,
) -> Option<Response> {
    let not_allowed = ErrorCode::DelegationTokenRequestNotAllowed;
    let allows_token_requests = !requester.by_token && *requester != Principal::ANONYMOUS;
    match request {
        Request::CreateDelegationToken(create_request) => {
            let Some(owner) = owner(create_request, requester) else {
                return error_response(request, version, ErrorCode::UnknownServerError);
            };
            // A principal needs no permission to create its own tokens.
            let may_create = || {
                owner == *requester
                    || authorizer.allows(AclOperation::CreateTokens, ResourceType::User, &owner.to_string())
            };
            let error = match allows_token_requests {
                false => not_allowed,
                true if may_create() => return None,
                true => ErrorCode::DelegationTokenAuthorizationFailed,
            };
            Some(create_token_error_response(version, error, &owner, requester))
        }
        _ if allows_token_requests => None,
        Request::RenewDelegationToken(_) => {
            let response = RenewDelegationTokenResponse::default().with_error_code(not_allowed.code());
            Some(
                ResponseKind::RenewDelegationToken(response.with_expiry_timestamp_ms(ERROR_TIMESTAMP)).into(),
            )
        }
        Request::ExpireDelegationToken(_) => {
            let response = ExpireDelegationTokenResponse::default().with_error_code(not_allowed.code());
            Some(
                ResponseKind::ExpireDelegationToken(response.with_expiry_timestamp_ms(ERROR_TIMESTAMP))
                    .into(),
            )
        }
        _ => error_response(request, version, not_allowed),
    }
}

/// Returns the owner of the token to create, or `None` if the request has an owner name without a
/// type, which Kafka fails on.
pub fn owner(create_request: &CreateDelegationTokenRequest, requester: &Principal) -> Option<Principal> {
    match &create_request.owner_principal_name {
        Some(name) if !name.is_empty() => {
            let kind = create_request.owner_principal_type.clone()?;
            Some(Principal { kind, ..Principal::user(name.clone()) })
        }
        _ => Some(requester.clone()),
    }
}

/// Builds a CreateDelegationToken error response.
pub fn create_token_error_response(
    version: i16,
    error: ErrorCode,
    owner: &Principal,
    requester: &Principal,
) -> Response {
    let response = create_token_response(version, owner, requester)
        .with_error_code(error.code())
        .with_issue_timestamp_ms(ERROR_TIMESTAMP)
        .with_expiry_timestamp_ms(ERROR_TIMESTAMP)
        .with_max_timestamp_ms(ERROR_TIMESTAMP);
    ResponseKind::CreateDelegationToken(response).into()
}

/// Builds a CreateDelegationToken response with the owner and requester set.
pub fn create_token_response(
    version: i16,
    owner: &Principal,
    requester: &Principal,
) -> CreateDelegationTokenResponse {
    let response = CreateDelegationTokenResponse::default()
        .with_principal_type(owner.kind.clone())
        .with_principal_name(owner.name.clone());
    // The requester fields were added in version 3.
    if version < 3 {
        return response;
    }
    response
        .with_token_requester_principal_type(requester.kind.clone())
        .with_token_requester_principal_name(requester.name.clone())
}
