//! Authorization of CreateDelegationToken (key 38), RenewDelegationToken (39),
//! ExpireDelegationToken (40) and DescribeDelegationToken (41) (KIP-48, KIP-373; `KafkaApis`,
//! `ControllerApis`).

use klamm_node::Principal;
use klamm_wire::error_response::error_response;
use klamm_wire::messages::{
    CreateDelegationTokenRequest, CreateDelegationTokenResponse, ExpireDelegationTokenResponse,
    RenewDelegationTokenResponse, ResponseKind,
};
use klamm_wire::{ErrorCode, Request, Response};

use crate::{AclOperation, Authorizer, ResourceType};

/// `DelegationTokenManager.ERROR_TIMESTAMP`
const NO_TIME: i64 = -1;

/// Returns the error response if the principal may not make this request, regardless of which
/// tokens exist, or `None` if it may.
///
/// Anonymous principals, and principals that authenticated with a token, are always rejected
/// (`allowTokenRequests`).
pub fn refusal(version: i16, request: &Request, asker: &Principal, rights: &Authorizer) -> Option<Response> {
    let refused = ErrorCode::DelegationTokenRequestNotAllowed;
    let may_ask = !asker.by_token && *asker != Principal::ANONYMOUS;
    match request {
        Request::CreateDelegationToken(asked) => {
            let Some(owner) = owner(asked, asker) else {
                return error_response(request, version, ErrorCode::UnknownServerError);
            };
            // A principal needs no permission to create its own tokens.
            let may_create = || {
                owner == *asker
                    || rights.allows(AclOperation::CreateTokens, ResourceType::User, &owner.to_string())
            };
            let error = match may_ask {
                false => refused,
                true if may_create() => return None,
                true => ErrorCode::DelegationTokenAuthorizationFailed,
            };
            Some(not_created(version, error, &owner, asker))
        }
        _ if may_ask => None,
        Request::RenewDelegationToken(_) => {
            let response = RenewDelegationTokenResponse::default().with_error_code(refused.code());
            Some(ResponseKind::RenewDelegationToken(response.with_expiry_timestamp_ms(NO_TIME)).into())
        }
        Request::ExpireDelegationToken(_) => {
            let response = ExpireDelegationTokenResponse::default().with_error_code(refused.code());
            Some(ResponseKind::ExpireDelegationToken(response.with_expiry_timestamp_ms(NO_TIME)).into())
        }
        _ => error_response(request, version, refused),
    }
}

/// Returns the owner of the token to create, or `None` if the request has an owner name without a
/// type, which Kafka fails on.
pub fn owner(asked: &CreateDelegationTokenRequest, asker: &Principal) -> Option<Principal> {
    match &asked.owner_principal_name {
        Some(name) if !name.is_empty() => {
            let kind = asked.owner_principal_type.clone()?;
            Some(Principal { kind, ..Principal::user(name.clone()) })
        }
        _ => Some(asker.clone()),
    }
}

/// Builds a CreateDelegationToken error response.
pub fn not_created(version: i16, error: ErrorCode, owner: &Principal, asker: &Principal) -> Response {
    let response = creation(version, owner, asker)
        .with_error_code(error.code())
        .with_issue_timestamp_ms(NO_TIME)
        .with_expiry_timestamp_ms(NO_TIME)
        .with_max_timestamp_ms(NO_TIME);
    ResponseKind::CreateDelegationToken(response).into()
}

/// Builds a CreateDelegationToken response with the owner and requester set.
pub fn creation(version: i16, owner: &Principal, asker: &Principal) -> CreateDelegationTokenResponse {
    let response = CreateDelegationTokenResponse::default()
        .with_principal_type(owner.kind.clone())
        .with_principal_name(owner.name.clone());
    // The requester fields were added in version 3.
    if version < 3 {
        return response;
    }
    response
        .with_token_requester_principal_type(asker.kind.clone())
        .with_token_requester_principal_name(asker.name.clone())
}
