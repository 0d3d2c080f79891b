//! Error responses for ACL, SASL, SCRAM credential and delegation token requests.

use std::collections::BTreeSet;

use super::response_error::ResponseError;
use crate::messages::alter_user_scram_credentials_response::AlterUserScramCredentialsResult;
use crate::messages::create_acls_response::AclCreationResult;
use crate::messages::delete_acls_response::DeleteAclsFilterResult;
use crate::messages::describe_user_scram_credentials_response::DescribeUserScramCredentialsResult;
use crate::messages::{
    AlterUserScramCredentialsResponse, CreateAclsResponse, CreateDelegationTokenResponse, DeleteAclsResponse,
    DescribeAclsResponse, DescribeDelegationTokenResponse, DescribeUserScramCredentialsResponse,
    ExpireDelegationTokenResponse, RenewDelegationTokenResponse, ResponseKind, SaslAuthenticateResponse,
    SaslHandshakeResponse,
};
use crate::{Request, StrBytes};

pub(super) fn build(request: &Request, version: i16, error: &ResponseError) -> Option<ResponseKind> {
    acls(request, error)
        .or_else(|| scram(request, error))
        .or_else(|| delegation_tokens(request, version, error))
        .or_else(|| sasl(request, error))
}

fn acls(request: &Request, error: &ResponseError) -> Option<ResponseKind> {
    Some(match request {
        Request::DescribeAcls(_) => ResponseKind::DescribeAcls(
            DescribeAclsResponse::default().with_error_code(error.code).with_error_message(error.message()),
        ),
        Request::CreateAcls(request) => {
            let result =
                AclCreationResult::default().with_error_code(error.code).with_error_message(error.message());
            let results = vec![result; request.creations.len()];
            ResponseKind::CreateAcls(CreateAclsResponse::default().with_results(results))
        }
        Request::DeleteAcls(request) => {
            let result = DeleteAclsFilterResult::default()
                .with_error_code(error.code)
                .with_error_message(error.message());
            let results = vec![result; request.filters.len()];
            ResponseKind::DeleteAcls(DeleteAclsResponse::default().with_filter_results(results))
        }
        _ => return None,
    })
}

fn sasl(request: &Request, error: &ResponseError) -> Option<ResponseKind> {
    Some(match request {
        Request::SaslHandshake(_) => {
            ResponseKind::SaslHandshake(SaslHandshakeResponse::default().with_error_code(error.code))
        }
        Request::SaslAuthenticate(_) => ResponseKind::SaslAuthenticate(
            SaslAuthenticateResponse::default()
                .with_error_code(error.code)
                .with_error_message(error.message()),
        ),
        _ => return None,
    })
}

fn scram(request: &Request, error: &ResponseError) -> Option<ResponseKind> {
    Some(match request {
        Request::DescribeUserScramCredentials(request) => {
            // Kafka does not set the user name in these results.
            let result = DescribeUserScramCredentialsResult::default()
                .with_error_code(error.code)
                .with_error_message(error.message());
            let results = vec![result; request.users.as_ref().map_or(0, Vec::len)];
            let response = DescribeUserScramCredentialsResponse::default()
                .with_error_code(error.code)
                .with_error_message(error.message());
            ResponseKind::DescribeUserScramCredentials(response.with_results(results))
        }
        Request::AlterUserScramCredentials(request) => {
            let users: BTreeSet<&StrBytes> = (request.deletions.iter().map(|deletion| &deletion.name))
                .chain(request.upsertions.iter().map(|upsertion| &upsertion.name))
                .collect();
            let results = users.into_iter().map(|user| {
                AlterUserScramCredentialsResult::default()
                    .with_user(user.clone())
                    .with_error_code(error.code)
                    .with_error_message(error.message())
            });
            let response = AlterUserScramCredentialsResponse::default().with_results(results.collect());
            ResponseKind::AlterUserScramCredentials(response)
        }
        _ => return None,
    })
}

fn delegation_tokens(request: &Request, version: i16, error: &ResponseError) -> Option<ResponseKind> {
    Some(match request {
        Request::CreateDelegationToken(_) => {
            let (kind, name) = (StrBytes::from_static_str("User"), StrBytes::from_static_str("ANONYMOUS"));
            let mut response = CreateDelegationTokenResponse::default()
                .with_error_code(error.code)
                .with_principal_type(kind.clone())
                .with_principal_name(name.clone())
                .with_issue_timestamp_ms(-1)
                .with_expiry_timestamp_ms(-1)
                .with_max_timestamp_ms(-1);
            // The token requester was added in version 3.
            if version >= 3 {
                response = response
                    .with_token_requester_principal_type(kind)
                    .with_token_requester_principal_name(name);
            }
            ResponseKind::CreateDelegationToken(response)
        }
        Request::RenewDelegationToken(_) => ResponseKind::RenewDelegationToken(
            RenewDelegationTokenResponse::default().with_error_code(error.code),
        ),
        Request::ExpireDelegationToken(_) => ResponseKind::ExpireDelegationToken(
            ExpireDelegationTokenResponse::default().with_error_code(error.code),
        ),
        Request::DescribeDelegationToken(_) => ResponseKind::DescribeDelegationToken(
            DescribeDelegationTokenResponse::default().with_error_code(error.code),
        ),
        _ => return None,
    })
}
