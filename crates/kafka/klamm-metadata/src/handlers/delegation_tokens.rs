//! Authorization of CreateDelegationToken (key 38), RenewDelegationToken (39),
//! ExpireDelegationToken (40) and DescribeDelegationToken (41) (KIP-48, KIP-373; `KafkaApis`,
//! `ControllerApis`).

use klamm_common::config::BrokerConfig;
use klamm_common::{Ctx, Principal, Rejection, RequestContext};
use klamm_wire::error_response::error_response;
use klamm_wire::messages::{
    CreateDelegationTokenRequest, CreateDelegationTokenResponse, ExpireDelegationTokenResponse,
    RenewDelegationTokenResponse, ResponseKind,
};
use klamm_wire::{ErrorCode, Request, Response};

use crate::tokens::TokenKey;
use crate::{AclOperation, Authorizer, ResourceType};

/// `DelegationTokenManager.ERROR_TIMESTAMP`
const ERROR_TIMESTAMP: i64 = -1;

/// Returns the error response if the principal may not make this request, regardless of which
/// tokens exist, or `None` if it may.
///
/// Anonymous principals, and principals that authenticated with a token, are always rejected
/// (`allowTokenRequests`).
pub fn authorize_token_request(
    ctx: &mut Ctx<'_>,
    rc: &RequestContext,
    request: &Request,
    authorizer: &Authorizer,
) -> Option<Response> {
    let (version, requester) = (rc.api_version, rc.principal());
    if let Request::CreateDelegationToken(create_request) = request {
        let Some(owner) = owner(create_request, &requester) else {
            let reason = "the request has the name of the token's owner, but no principal type";
            let error =
                ctx.reject(rc.client_request(), &Rejection::new(ErrorCode::UnknownServerError, reason));
            return error_response(request, version, error);
        };
        let rejection = check_creation(&owner, &requester, authorizer).err()?;
        let error = ctx.reject(rc.client_request(), &rejection);
        return Some(create_token_error_response(version, error, &owner, &requester));
    }
    let error = ctx.reject(rc.client_request(), &check_requester(&requester).err()?);
    match request {
        Request::RenewDelegationToken(_) => {
            let response = RenewDelegationTokenResponse::default().with_error_code(error.code());
            Some(
                ResponseKind::RenewDelegationToken(response.with_expiry_timestamp_ms(ERROR_TIMESTAMP)).into(),
            )
        }
        Request::ExpireDelegationToken(_) => {
            let response = ExpireDelegationTokenResponse::default().with_error_code(error.code());
            Some(
                ResponseKind::ExpireDelegationToken(response.with_expiry_timestamp_ms(ERROR_TIMESTAMP))
                    .into(),
            )
        }
        _ => error_response(request, version, error),
    }
}

fn check_requester(requester: &Principal) -> Result<(), Rejection> {
    let reason = if requester.by_token {
        format!("{requester} has authenticated with a delegation token")
    } else if *requester == Principal::ANONYMOUS {
        "the client has not authenticated".to_owned()
    } else {
        return Ok(());
    };
    Err(Rejection::new(ErrorCode::DelegationTokenRequestNotAllowed, reason))
}

fn check_creation(
    owner: &Principal,
    requester: &Principal,
    authorizer: &Authorizer,
) -> Result<(), Rejection> {
    check_requester(requester)?;
    // A principal needs no permission to create its own tokens.
    if owner == requester {
        return Ok(());
    }
    authorizer.check(AclOperation::CreateTokens, ResourceType::User, &owner.to_string())
}

/// Checks that every renewer of a token to create is a user.
///
/// # Errors
///
/// Returns `INVALID_PRINCIPAL_TYPE` for the first renewer of another type.
pub fn check_renewers(request: &CreateDelegationTokenRequest) -> Result<(), Rejection> {
    let invalid = request.renewers.iter().find(|renewer| *renewer.principal_type != *Principal::USER);
    let Some(renewer) = invalid else { return Ok(()) };
    let (kind, name) = (&renewer.principal_type, &renewer.principal_name);
    let reason = format!("the renewer {kind}:{name} is not of type {}", Principal::USER);
    Err(Rejection::new(ErrorCode::InvalidPrincipalType, reason))
}

/// Returns the key for the HMACs of tokens.
///
/// # Errors
///
/// Returns `DELEGATION_TOKEN_AUTH_DISABLED` if the node has none.
pub fn token_key(config: &BrokerConfig) -> Result<TokenKey, Rejection> {
    TokenKey::read(config).ok_or_else(|| {
        Rejection::new(ErrorCode::DelegationTokenAuthDisabled, "delegation.token.secret.key is not set")
    })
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
