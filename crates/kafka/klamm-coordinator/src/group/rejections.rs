//! The rejections that several types of groups have in common. None has an error message unless its
//! comment says so.

use klamm_common::trace::phrases::{List, count};
use klamm_common::{Blocker, Rejection, Removed};
use klamm_wire::{ErrorCode, StrBytes};

use crate::owned::to_owned_str;

/// Returns the blocker for a rejection that the state or the other members of a group have caused.
pub(crate) fn group_blocker(group: &StrBytes) -> Blocker {
    Blocker::Group(to_owned_str(group))
}

/// Returns the blocker for a request of a member that the coordinator may have removed.
pub(crate) fn member_removal(group: &StrBytes, member: &StrBytes) -> Blocker {
    Blocker::Removal(Removed::Member { group: to_owned_str(group), member: to_owned_str(member) })
}

#[cold]
pub fn empty_group_id() -> Rejection {
    Rejection::new(ErrorCode::InvalidGroupId, "the request has an empty group id")
}

#[cold]
pub(crate) fn group_not_found(group: &StrBytes) -> Rejection {
    let removed = Removed::Offsets { group: to_owned_str(group) };
    Rejection::new(ErrorCode::GroupIdNotFound, format!("group {group} does not exist"))
        .blocked_by(Blocker::Removal(removed))
}

/// Returns the rejection for a group that is missing or is not of the `expected` type, with Kafka's
/// message.
#[cold]
pub(crate) fn not_of_type(group: &StrBytes, expected: &str, exists: bool) -> Rejection {
    if !exists {
        return group_not_found(group).with_message(format!("Group {group} not found."));
    }
    Rejection::new(ErrorCode::GroupIdNotFound, format!("group {group} exists, but is not a {expected} group"))
        .with_message(format!("Group {group} is not a {expected} group."))
        .blocked_by(group_blocker(group))
}

#[cold]
pub(crate) fn share_group_has_no_commits(group: &StrBytes) -> Rejection {
    let reason = format!("group {group} is a share group, which has no committed offsets");
    Rejection::new(ErrorCode::GroupIdNotFound, reason)
}

#[cold]
pub(crate) fn dead_group(group: &StrBytes) -> Rejection {
    Rejection::new(ErrorCode::CoordinatorNotAvailable, format!("group {group} is in the state Dead"))
}

#[cold]
pub(crate) fn non_empty_group(group: &StrBytes, members: usize) -> Rejection {
    let reason = format!("group {group} is not empty: it has {}", count(members, "member"));
    Rejection::new(ErrorCode::NonEmptyGroup, reason).blocked_by(group_blocker(group))
}

/// Returns the rejection for a member that does not fit into a group. `setting` is the name of the
/// limit.
#[cold]
pub(crate) fn group_full(group: &StrBytes, setting: &str, max_size: usize) -> Rejection {
    let reason = format!("group {group} has no room for another member, because {setting} is {max_size}");
    Rejection::new(ErrorCode::GroupMaxSizeReached, reason).blocked_by(group_blocker(group))
}

/// Returns the rejection for a commit by an admin client or a consumer with manual assignment.
#[cold]
pub(crate) fn commit_without_member(group: &StrBytes) -> Rejection {
    let reason =
        format!("the commit has no member id, and group {group} has members, so only they may commit");
    Rejection::new(ErrorCode::UnknownMemberId, reason).blocked_by(group_blocker(group))
}

#[cold]
pub(crate) fn unknown_member(group: &StrBytes, member: &StrBytes) -> Rejection {
    if member.is_empty() {
        let reason = format!("the request has no member id, which group {group} requires");
        return Rejection::new(ErrorCode::UnknownMemberId, reason).blocked_by(group_blocker(group));
    }
    Rejection::new(ErrorCode::UnknownMemberId, format!("group {group} has no member {member}"))
        .blocked_by(member_removal(group, member))
}

#[cold]
pub(crate) fn unknown_instance(group: &StrBytes, member: &StrBytes, instance_id: &StrBytes) -> Rejection {
    let reason = format!("no member of group {group} has the group.instance.id {instance_id}");
    Rejection::new(ErrorCode::UnknownMemberId, reason).blocked_by(member_removal(group, member))
}

/// Returns the rejection for a `member` whose instance id belongs to the member `owner`.
#[cold]
pub(crate) fn fenced_instance(
    group: &StrBytes,
    member: &StrBytes,
    instance_id: &StrBytes,
    owner: &StrBytes,
) -> Rejection {
    let reason = format!("member {owner} of group {group} has the group.instance.id {instance_id} now");
    Rejection::new(ErrorCode::FencedInstanceId, reason).blocked_by(member_removal(group, member))
}

/// Checks that the member with a heartbeat's instance id, which is `owner`, has sent the heartbeat.
///
/// # Errors
///
/// Returns `UNKNOWN_MEMBER_ID` or `FENCED_INSTANCE_ID`, with Kafka's message.
pub(crate) fn require_instance_owner<'g, M>(
    group: &StrBytes,
    member: &StrBytes,
    instance_id: &StrBytes,
    owner: Option<(&StrBytes, &'g M)>,
) -> Result<&'g M, Rejection> {
    match owner {
        None => Err(unknown_instance(group, member, instance_id)
            .with_message(format!("Instance id {instance_id} is unknown."))),
        Some((owner, _)) if owner != member => {
            let message = format!(
                "Static member {member} with instance id {instance_id} was fenced by member {owner}."
            );
            Err(fenced_instance(group, member, instance_id, owner).with_message(message))
        }
        Some((_, owner)) => Ok(owner),
    }
}

/// Returns the rejection for a `member` that joins with the instance id of the member `owner`, with
/// Kafka's message.
#[cold]
pub(crate) fn unreleased_instance(
    group: &StrBytes,
    member: &StrBytes,
    instance_id: &StrBytes,
    owner: &StrBytes,
) -> Rejection {
    let reason =
        format!("member {owner} has the group.instance.id {instance_id}, and has not left group {group}");
    let message = format!(
        "Static member {member} with instance id {instance_id} cannot join the group because the instance \
         id is owned by {owner} member."
    );
    Rejection::new(ErrorCode::UnreleasedInstanceId, reason)
        .with_message(message)
        .blocked_by(group_blocker(group))
}

#[cold]
pub(crate) fn member_id_required(group: &StrBytes, member: &StrBytes) -> Rejection {
    let reason = format!("a new member of group {group} must join again with its assigned id, {member}");
    Rejection::new(ErrorCode::MemberIdRequired, reason)
}

#[cold]
pub(crate) fn illegal_generation(group: &StrBytes, requested: i32, current: i32) -> Rejection {
    let reason = format!("the request has generation {requested}, and group {group} expects {current}");
    Rejection::new(ErrorCode::IllegalGeneration, reason).blocked_by(group_blocker(group))
}

/// Returns `STALE_MEMBER_EPOCH` for a request that does not have its member's epoch.
#[cold]
pub(crate) fn stale_epoch(group: &StrBytes, member: &StrBytes, requested: i32, current: i32) -> Rejection {
    let reason = format!(
        "the request has epoch {requested}, and member {member} of group {group} has epoch {current}"
    );
    Rejection::new(ErrorCode::StaleMemberEpoch, reason).blocked_by(group_blocker(group))
}

/// Returns `FENCED_MEMBER_EPOCH` for a heartbeat that does not have its member's epoch.
#[cold]
pub(crate) fn fenced_epoch(group: &StrBytes, member: &StrBytes, requested: i32, current: i32) -> Rejection {
    stale_epoch(group, member, requested, current)
        .with_code(ErrorCode::FencedMemberEpoch)
        .blocked_by(member_removal(group, member))
}

/// Returns `STALE_MEMBER_EPOCH` for a commit with an older epoch, in which the member did not own
/// the partition (KIP-1251).
#[cold]
pub(crate) fn not_owned_in_epoch(
    group: &StrBytes,
    member: &StrBytes,
    (requested, current): (i32, i32),
    (topic, partition): (&StrBytes, i32),
) -> Rejection {
    let reason = format!(
        "member {member} of group {group} has epoch {current}, and has not owned {topic}-{partition} since \
         the request's epoch {requested}"
    );
    Rejection::new(ErrorCode::StaleMemberEpoch, reason).blocked_by(group_blocker(group))
}

#[cold]
pub(crate) fn commit_version_too_old(group: &StrBytes, member: &StrBytes, version: i16) -> Rejection {
    let reason = format!(
        "member {member} of group {group} does not use the classic protocol, so it needs version 9 of \
         OffsetCommit, and sent version {version}"
    );
    Rejection::new(ErrorCode::UnsupportedVersion, reason)
}

#[cold]
pub(crate) fn rebalancing(group: &StrBytes) -> Rejection {
    let reason = format!("group {group} is rebalancing, and its members must join again");
    Rejection::new(ErrorCode::RebalanceInProgress, reason).blocked_by(group_blocker(group))
}

/// Returns the rejection for a request whose protocol type or name is not that of the group.
/// `field` is `protocol type` or `protocol`.
#[cold]
pub(crate) fn other_protocol(group: &StrBytes, field: &str, requested: &str, expected: &str) -> Rejection {
    let reason = format!("the request has the {field} \"{requested}\", and group {group} has \"{expected}\"");
    Rejection::new(ErrorCode::InconsistentGroupProtocol, reason).blocked_by(group_blocker(group))
}

/// Returns the rejection for a member that supports none of the assignors which all other members
/// support.
#[cold]
pub(crate) fn no_common_assignor(
    group: &StrBytes,
    requested: &[&StrBytes],
    common: &[&StrBytes],
) -> Rejection {
    let reason = format!(
        "the member and group {group} have no assignor in common: the member supports {}, and the group \
         supports {} (partition.assignment.strategy)",
        List(requested),
        List(common)
    );
    Rejection::new(ErrorCode::InconsistentGroupProtocol, reason).blocked_by(group_blocker(group))
}
