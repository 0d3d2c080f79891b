//! AlterUserScramCredentials (key 51, KIP-554): sets and deletes SCRAM credentials
//! (`ScramControlManager`).

use klamm_common::scram::ScramMechanism;
use klamm_common::trace::cause::MetadataCause;
use klamm_common::{Ctx, Incoming, Rejection};
use klamm_metadata::record::RemoveUserScramCredentialRecord;
use klamm_metadata::{MetadataRecord, ScramImage, credential_record};
use klamm_sorted::SortedMap;
use klamm_wire::messages::alter_user_scram_credentials_request::{
    ScramCredentialDeletion, ScramCredentialUpsertion,
};
use klamm_wire::messages::alter_user_scram_credentials_response::AlterUserScramCredentialsResult;
use klamm_wire::messages::{
    AlterUserScramCredentialsRequest, AlterUserScramCredentialsResponse, ResponseKind,
};
use klamm_wire::{ErrorCode, StrBytes};

use super::state_reasons;
use crate::controller::Controller;

/// The allowed range of the SCRAM iteration count.
const ITERATIONS: std::ops::RangeInclusive<i32> = 4096..=16384;

/// Responds once per user. If a user appears more than once, none of its changes is applied.
pub(super) fn handle(
    controller: &mut Controller,
    ctx: &mut Ctx<'_>,
    incoming: &Incoming,
    request: &AlterUserScramCredentialsRequest,
) {
    let image = &controller.state.image.scram;
    let deletions = request.deletions.iter().map(|change| (&change.name, delete(image, change)));
    let upsertions = request.upsertions.iter().map(|change| (&change.name, upsert(change)));
    let mut results: SortedMap<&StrBytes, Result<MetadataRecord, Rejection>> = SortedMap::new();
    for (user, result) in deletions.chain(upsertions) {
        let result = match results.get(user) {
            None => result,
            Some(Ok(_)) => Err(Rejection::from_message(ErrorCode::DuplicateResource, ALTERED_TWICE_MESSAGE)),
            // The first error for a user is kept, however often the user appears.
            Some(Err(_)) => continue,
        };
        let context = format_args!("the credentials of user {user} cannot be altered");
        results.insert(user, result.map_err(|error| error.in_context(context)));
    }
    state_reasons(ctx, incoming, results.values().filter_map(|result| result.as_ref().err()));
    let to_user_result = |(user, result): (&&StrBytes, &Result<_, Rejection>)| {
        let error = result.as_ref().err();
        AlterUserScramCredentialsResult::default()
            .with_user((*user).clone())
            .with_error_code(error.map_or(0, |error| error.code.code()))
            .with_error_message(error.and_then(Rejection::message))
    };
    let user_results = results.iter().map(to_user_result).collect();
    let records: Vec<_> = results.into_iter().filter_map(|(_, result)| result.ok()).collect();
    let response = AlterUserScramCredentialsResponse::default().with_results(user_results);
    controller.commit(
        ctx,
        incoming.reply_to,
        &records,
        MetadataCause::Other,
        ResponseKind::AlterUserScramCredentials(response),
    );
}

const ALTERED_TWICE_MESSAGE: &str = "A user credential cannot be altered twice in the same request";

fn delete(image: &ScramImage, change: &ScramCredentialDeletion) -> Result<MetadataRecord, Rejection> {
    let mechanism = check_user(&change.name, change.mechanism)?;
    if image.get(&change.name, mechanism).is_none() {
        let message = "Attempt to delete a user credential that does not exist";
        return Err(Rejection::from_message(ErrorCode::ResourceNotFound, message));
    }
    let record = RemoveUserScramCredentialRecord { name: change.name.clone(), mechanism: mechanism.id() };
    Ok(record.into())
}

fn upsert(change: &ScramCredentialUpsertion) -> Result<MetadataRecord, Rejection> {
    let mechanism = check_user(&change.name, change.mechanism)?;
    if !ITERATIONS.contains(&change.iterations) {
        let (iterations, min, max) = (change.iterations, *ITERATIONS.start(), *ITERATIONS.end());
        let reason = format!("the credential has {iterations} iterations, and must have {min} to {max}");
        let message = if iterations < min { "Too few iterations" } else { "Too many iterations" };
        return Err(Rejection::new(ErrorCode::UnacceptableCredential, reason).with_message(message));
    }
    let credential = mechanism.credential(&change.salted_password, change.salt.clone(), change.iterations);
    Ok(credential_record(change.name.clone(), mechanism, &credential).into())
}

fn check_user(name: &StrBytes, mechanism: i8) -> Result<ScramMechanism, Rejection> {
    if name.is_empty() {
        return Err(Rejection::from_message(ErrorCode::UnacceptableCredential, "Username must not be empty"));
    }
    ScramMechanism::of_id(mechanism).ok_or_else(|| {
        Rejection::new(
            ErrorCode::UnsupportedSaslMechanism,
            format!("no SCRAM mechanism has the id {mechanism}"),
        )
        .with_message("Unknown SCRAM mechanism")
    })
}
