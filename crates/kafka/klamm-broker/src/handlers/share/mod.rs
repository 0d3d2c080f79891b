//! Handlers for the share consumer APIs, one file each.

pub(crate) mod share_acknowledge;
pub(crate) mod share_fetch;

use std::hash::BuildHasherDefault;

use indexmap::IndexMap;
use klamm_common::{Ctx, Rejection, ReplyTo, TopicPartition};
use klamm_metadata::features::SHARE_VERSION;
use klamm_metadata::{AclOperation, Authorizer, ResourceType};
use klamm_wire::{ErrorCode, StrBytes};
use rustc_hash::FxHasher;

use crate::replication::rejections::{unknown_partition, unknown_topic_id};
use crate::services::{BrokerServices, is_denied};
use crate::share::acknowledge::{Acknowledgement, RENEW};
use crate::share::purgatory::PartitionAcknowledgements;
use crate::share::session::{SessionKey, TopicPartitionId};

/// The maximum length of a member ID, in UTF-16 code units.
const MAX_MEMBER_ID: usize = 36;
/// The version of ShareFetch and ShareAcknowledge that added [`RENEW`], the highest acknowledgement
/// type.
const FIRST_RENEW_VERSION: i16 = 2;

/// Whether the request may contain renew acknowledgements, which requires the `IsRenewAck` flag.
const fn renews(version: i16, is_renew_ack: bool) -> bool {
    version >= FIRST_RENEW_VERSION && is_renew_ack
}

/// Whether share groups are enabled (`share.version` is at least 1).
pub(crate) fn enabled(services: &BrokerServices) -> bool {
    services.image().features.level(SHARE_VERSION) >= 1
}

/// Whether the string is a valid member ID (`isMemberIdValid`).
pub(crate) fn is_member_id_valid(id: &StrBytes) -> bool {
    !id.is_empty() && id.encode_utf16().count() <= MAX_MEMBER_ID
}

pub(crate) fn check_enabled(services: &BrokerServices) -> Result<(), Rejection> {
    if enabled(services) {
        return Ok(());
    }
    let reason = "share groups are disabled, because the feature share.version is 0";
    Err(Rejection::new(ErrorCode::UnsupportedVersion, reason))
}

pub(crate) fn check_member_id(id: &StrBytes) -> Result<(), Rejection> {
    if is_member_id_valid(id) {
        return Ok(());
    }
    let length = id.encode_utf16().count();
    let reason = format!("the member id has {length} characters, and must have 1 to {MAX_MEMBER_ID}");
    Err(Rejection::new(ErrorCode::InvalidRequest, reason))
}

/// Validates the request's group and member IDs, and returns them as a session key.
fn session_key(
    services: &BrokerServices,
    group: Option<&StrBytes>,
    member: Option<&StrBytes>,
) -> Result<SessionKey, Rejection> {
    check_enabled(services)?;
    let group =
        group.ok_or_else(|| Rejection::new(ErrorCode::InvalidRequest, "the request has no group id"))?;
    let member = member.cloned().unwrap_or_default();
    check_member_id(&member)?;
    // Copy the strings, because the request's share the connection's read buffer.
    Ok((StrBytes::from_string(group.to_string()), StrBytes::from_string(member.to_string())))
}

/// Validates the acknowledgements of each partition (`handleAcknowledgements`).
fn validate_acknowledgements(
    services: &BrokerServices,
    ctx: &mut Ctx<'_>,
    request: ReplyTo,
    authorizer: &Authorizer,
    renews: bool,
    acks: impl Iterator<Item = (TopicPartitionId, Vec<Acknowledgement>)>,
) -> Vec<PartitionAcknowledgements> {
    // For a duplicate partition, the last entry wins.
    let acks: IndexMap<TopicPartitionId, Vec<Acknowledgement>, BuildHasherDefault<FxHasher>> = acks.collect();
    let mut acks: Vec<PartitionAcknowledgements> = acks
        .into_iter()
        .map(|(id, acks)| {
            let checked = match check_acknowledgements(services, renews, id, &acks) {
                Ok(()) => check_readable(services, ctx, request, authorizer, id),
                Err(rejection) => Err(ctx.reject(request, &rejection)),
            };
            (id, checked.map(|()| acks))
        })
        .collect();
    // A partition without acknowledgements appears in the response only if another partition has
    // some.
    let has_no_acks = |acks: &PartitionAcknowledgements| acks.1.as_ref().is_ok_and(Vec::is_empty);
    if acks.iter().all(|partition| partition.1.is_err() || has_no_acks(partition)) {
        acks.retain(|partition| !has_no_acks(partition));
    }
    acks
}

/// Validates one partition's acknowledgements before they are applied
/// (`validateAcknowledgementBatches`).
fn check_acknowledgements(
    services: &BrokerServices,
    renews: bool,
    (topic, partition): TopicPartitionId,
    acks: &[Acknowledgement],
) -> Result<(), Rejection> {
    let known = services.image().topics.by_id(topic).ok_or_else(|| unknown_topic_id(topic))?;
    let highest = if renews { RENEW } else { RENEW - 1 };
    let mut previous_last = -1;
    for Acknowledgement { first, last, types } in acks {
        let problem = if first > last {
            "ends before it starts".to_owned()
        } else if *first < previous_last {
            format!("starts before offset {previous_last}, where the previous one ends")
        } else if types.is_empty() || types.len() > 1 && last.wrapping_sub(*first) != types.len() as i64 - 1 {
            format!("has {} types, instead of one in total or one for each offset", types.len())
        } else if let Some(invalid) = types.iter().find(|ack_type| !(0..=highest).contains(*ack_type)) {
            format!("has the type {invalid}, and this request allows 0 to {highest}")
        } else {
            previous_last = *last;
            continue;
        };
        let name = TopicPartition::new(known.name.clone(), partition);
        let reason = format!("the acknowledgement of offsets {first} to {last} of {name} {problem}");
        return Err(Rejection::new(ErrorCode::InvalidRequest, reason));
    }
    Ok(())
}

/// Checks that a partition exists and that the principal may read it, and otherwise states why not.
fn check_readable(
    services: &BrokerServices,
    ctx: &mut Ctx<'_>,
    request: ReplyTo,
    authorizer: &Authorizer,
    (topic, partition): TopicPartitionId,
) -> Result<(), ErrorCode> {
    let topics = &services.image().topics;
    let known = topics.by_id(topic).ok_or_else(|| ctx.reject(request, &unknown_topic_id(topic)))?;
    if is_denied(&services.denied_reads, &known.name, partition) {
        // The world replaces this error with the injected one, and gives the fault as its reason.
        return Err(ErrorCode::TopicAuthorizationFailed);
    }
    if let Err(rejection) = authorizer.check(AclOperation::Read, ResourceType::Topic, &known.name) {
        return Err(ctx.reject(request, &rejection));
    }
    if topics.partition(topic, partition).is_none() {
        let name = TopicPartition::new(known.name.clone(), partition);
        return Err(ctx.reject(request, &unknown_partition(services.metadata(), &name)));
    }
    Ok(())
}
