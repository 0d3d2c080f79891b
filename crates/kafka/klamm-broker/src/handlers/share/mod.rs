//! Handlers for the share consumer APIs, one file each.

pub(crate) mod share_acknowledge;
pub(crate) mod share_fetch;

use std::hash::BuildHasherDefault;

use indexmap::IndexMap;
use klamm_metadata::features::SHARE_VERSION;
use klamm_metadata::{AclOperation, Authorizer};
use klamm_wire::{ErrorCode, StrBytes};
use rustc_hash::FxHasher;

use crate::auth_helper::allows_topic;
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

/// Validates the request's group and member IDs, and returns them as a session key.
fn session_key(
    services: &BrokerServices,
    group: Option<&StrBytes>,
    member: Option<&StrBytes>,
) -> Result<SessionKey, ErrorCode> {
    if !enabled(services) {
        return Err(ErrorCode::UnsupportedVersion);
    }
    match (group, member.filter(|id| is_member_id_valid(id))) {
        // Copy the strings, because the request's share the connection's read buffer.
        (Some(group), Some(member)) => {
            Ok((StrBytes::from_string(group.to_string()), StrBytes::from_string(member.to_string())))
        }
        _ => Err(ErrorCode::InvalidRequest),
    }
}

/// Validates the acknowledgements of each partition (`handleAcknowledgements`).
fn validate_acknowledgements(
    services: &BrokerServices,
    authorizer: &Authorizer,
    renews: bool,
    acks: impl Iterator<Item = (TopicPartitionId, Vec<Acknowledgement>)>,
) -> Vec<PartitionAcknowledgements> {
    // For a duplicate partition, the last entry wins.
    let acks: IndexMap<TopicPartitionId, Vec<Acknowledgement>, BuildHasherDefault<FxHasher>> = acks.collect();
    let mut acks: Vec<PartitionAcknowledgements> = acks
        .into_iter()
        .map(|(id, acks)| (id, validate_partition_acknowledgements(services, authorizer, renews, id, acks)))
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
fn validate_partition_acknowledgements(
    services: &BrokerServices,
    authorizer: &Authorizer,
    renews: bool,
    (topic, partition): TopicPartitionId,
    acks: Vec<Acknowledgement>,
) -> Result<Vec<Acknowledgement>, ErrorCode> {
    let Some(known) = services.image().topics.by_id(topic) else {
        return Err(ErrorCode::UnknownTopicId);
    };
    let highest = if renews { RENEW } else { RENEW - 1 };
    let mut previous_last = -1;
    for batch in &acks {
        let span = batch.last.wrapping_sub(batch.first);
        let invalid = batch.first > batch.last
            || batch.first < previous_last
            || batch.types.is_empty()
            || batch.types.len() > 1 && span != batch.types.len() as i64 - 1
            || batch.types.iter().any(|ack_type| !(0..=highest).contains(ack_type));
        if invalid {
            return Err(ErrorCode::InvalidRequest);
        }
        previous_last = batch.last;
    }
    if !allows_topic(authorizer, AclOperation::Read, &known.name)
        || is_denied(&services.denied_reads, &known.name, partition)
    {
        return Err(ErrorCode::TopicAuthorizationFailed);
    }
    if partition < 0 || i64::from(partition) >= known.partitions.len() as i64 {
        return Err(ErrorCode::UnknownTopicOrPartition);
    }
    Ok(acks)
}
