//! DescribeUserScramCredentials (key 50), version 0 (KIP-554). Corresponds to
//! `ScramImage.describe`.

use klamm_common::{Ctx, Rejection, RequestContext};
use klamm_metadata::ScramImage;
use klamm_sorted::SortedMap;
use klamm_wire::messages::describe_user_scram_credentials_response::{
    CredentialInfo, DescribeUserScramCredentialsResult,
};
use klamm_wire::messages::{
    DescribeUserScramCredentialsRequest, DescribeUserScramCredentialsResponse, ResponseKind,
};
use klamm_wire::{ErrorCode, StrBytes};

use crate::components::BrokerComponents;

/// Responds with the SCRAM mechanisms of the requested users, or of all users.
pub(crate) fn handle(
    broker: &BrokerComponents,
    ctx: &mut Ctx<'_>,
    rc: &RequestContext,
    request: DescribeUserScramCredentialsRequest,
) {
    let image = &broker.services.image().scram;
    let mut requested: SortedMap<StrBytes, usize> = SortedMap::new();
    for user in request.users.into_iter().flatten() {
        *requested.entry(user.name).or_default() += 1;
    }
    if requested.is_empty() {
        requested = image.users().map(|user| (user.clone(), 1)).collect();
    }
    let mut results = Vec::new();
    for (user, times) in requested {
        let result = DescribeUserScramCredentialsResult::default();
        let result = match describe(image, &user, times) {
            Ok(infos) => result.with_credential_infos(infos),
            Err(rejection) => result
                .with_error_code(ctx.reject(rc.reply_to, &rejection).code())
                .with_error_message(rejection.message()),
        };
        results.push(result.with_user(user));
    }
    let response = DescribeUserScramCredentialsResponse::default().with_results(results);
    ctx.reply(rc.reply_to, ResponseKind::DescribeUserScramCredentials(response));
}

fn describe(image: &ScramImage, user: &StrBytes, times: usize) -> Result<Vec<CredentialInfo>, Rejection> {
    if times > 1 {
        let message =
            format!("Cannot describe SCRAM credentials for the same user twice in a single request: {user}");
        return Err(Rejection::from_message(ErrorCode::DuplicateResource, message));
    }
    let infos: Vec<_> = image
        .of(user)
        .map(|(mechanism, credential)| {
            CredentialInfo::default().with_mechanism(mechanism.id()).with_iterations(credential.iterations)
        })
        .collect();
    if infos.is_empty() {
        let message = format!("Attempt to describe a user credential that does not exist: {user}");
        return Err(Rejection::from_message(ErrorCode::ResourceNotFound, message));
    }
    Ok(infos)
}
