//! DescribeUserScramCredentials (key 50), version 0 (KIP-554). Corresponds to
//! `ScramImage.describe`.

use klamm_common::{Ctx, RequestContext};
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
    let results = requested.into_iter().map(|(user, times)| describe(image, user, times));
    let response = DescribeUserScramCredentialsResponse::default().with_results(results.collect());
    ctx.reply(rc.reply_to, ResponseKind::DescribeUserScramCredentials(response));
}

fn describe(image: &ScramImage, user: StrBytes, times: usize) -> DescribeUserScramCredentialsResult {
    let infos: Vec<_> = image
        .of(&user)
        .map(|(mechanism, credential)| {
            CredentialInfo::default().with_mechanism(mechanism.id()).with_iterations(credential.iterations)
        })
        .collect();
    let (error, message) = if times > 1 {
        let message = "Cannot describe SCRAM credentials for the same user twice in a single request: ";
        (ErrorCode::DuplicateResource, message)
    } else if infos.is_empty() {
        (ErrorCode::ResourceNotFound, "Attempt to describe a user credential that does not exist: ")
    } else {
        return DescribeUserScramCredentialsResult::default().with_credential_infos(infos).with_user(user);
    };
    DescribeUserScramCredentialsResult::default()
        .with_error_code(error.code())
        .with_error_message(Some(StrBytes::from_string(format!("{message}{user}"))))
        .with_user(user)
}
