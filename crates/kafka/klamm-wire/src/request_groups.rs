//! Finds the groups that a client's request refers to.

use crate::messages::GroupId;
use crate::{ApiKey, Request, StrBytes};

/// The key type of a group in a FindCoordinator request (`CoordinatorType.GROUP`).
const GROUP_KEY: i8 = 0;

/// The APIs whose requests name a group.
pub const GROUP_APIS: [ApiKey; 24] = [
    ApiKey::AddOffsetsToTxn,
    ApiKey::AlterShareGroupOffsets,
    ApiKey::ConsumerGroupDescribe,
    ApiKey::ConsumerGroupHeartbeat,
    ApiKey::DeleteGroups,
    ApiKey::DeleteShareGroupOffsets,
    ApiKey::DescribeGroups,
    ApiKey::DescribeShareGroupOffsets,
    ApiKey::FindCoordinator,
    ApiKey::Heartbeat,
    ApiKey::JoinGroup,
    ApiKey::LeaveGroup,
    ApiKey::OffsetCommit,
    ApiKey::OffsetDelete,
    ApiKey::OffsetFetch,
    ApiKey::ShareAcknowledge,
    ApiKey::ShareFetch,
    ApiKey::ShareGroupDescribe,
    ApiKey::ShareGroupHeartbeat,
    ApiKey::StreamsGroupDescribe,
    ApiKey::StreamsGroupHeartbeat,
    ApiKey::StreamsGroupTopologyDescriptionUpdate,
    ApiKey::SyncGroup,
    ApiKey::TxnOffsetCommit,
];

/// Returns `true` if `is_match` accepts any group id in the request. A field that the request's
/// version does not have is an empty id.
pub fn any_group_matches(request: &Request, is_match: &mut dyn FnMut(&StrBytes) -> bool) -> bool {
    let mut is_group = |id: &GroupId| is_match(&id.0);
    match request {
        Request::AddOffsetsToTxn(request) => is_group(&request.group_id),
        Request::AlterShareGroupOffsets(request) => is_group(&request.group_id),
        Request::ConsumerGroupDescribe(request) => request.group_ids.iter().any(is_group),
        Request::ConsumerGroupHeartbeat(request) => is_group(&request.group_id),
        Request::DeleteGroups(request) => request.groups_names.iter().any(is_group),
        Request::DeleteShareGroupOffsets(request) => is_group(&request.group_id),
        Request::DescribeGroups(request) => request.groups.iter().any(is_group),
        Request::DescribeShareGroupOffsets(request) => {
            request.groups.iter().any(|entry| is_group(&entry.group_id))
        }
        Request::FindCoordinator(request) => {
            let mut keys = std::iter::once(&request.key).chain(&request.coordinator_keys);
            request.key_type == GROUP_KEY && keys.any(is_match)
        }
        Request::Heartbeat(request) => is_group(&request.group_id),
        Request::JoinGroup(request) => is_group(&request.group_id),
        Request::LeaveGroup(request) => is_group(&request.group_id),
        Request::OffsetCommit(request) => is_group(&request.group_id),
        Request::OffsetDelete(request) => is_group(&request.group_id),
        Request::OffsetFetch(request) => {
            is_group(&request.group_id) || request.groups.iter().any(|entry| is_group(&entry.group_id))
        }
        Request::ShareAcknowledge(request) => request.group_id.as_ref().is_some_and(is_group),
        Request::ShareFetch(request) => request.group_id.as_ref().is_some_and(is_group),
        Request::ShareGroupDescribe(request) => request.group_ids.iter().any(is_group),
        Request::ShareGroupHeartbeat(request) => is_group(&request.group_id),
        Request::StreamsGroupDescribe(request) => request.group_ids.iter().any(is_group),
        Request::StreamsGroupHeartbeat(request) => is_group(&request.group_id),
        Request::StreamsGroupTopologyDescriptionUpdate(request) => is_group(&request.group_id),
        Request::SyncGroup(request) => is_group(&request.group_id),
        Request::TxnOffsetCommit(request) => is_group(&request.group_id),
        _ => false,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::messages::FindCoordinatorRequest;
    use crate::messages::OffsetFetchRequest;
    use crate::messages::offset_fetch_request::OffsetFetchRequestGroup;

    fn names_group(request: &Request, group: &str) -> bool {
        any_group_matches(request, &mut |id| **id == *group)
    }

    #[test]
    fn batched_request_names_each_of_its_groups() {
        let entry = |id: &'static str| OffsetFetchRequestGroup::default().with_group_id(GroupId(id.into()));
        let request =
            Request::OffsetFetch(OffsetFetchRequest::default().with_groups(vec![entry("a"), entry("b")]));
        assert_eq!(["a", "b", "c"].map(|group| names_group(&request, group)), [true, true, false]);
    }

    #[test]
    fn transactional_id_is_not_a_group() {
        let find = FindCoordinatorRequest::default().with_coordinator_keys(vec!["a".into()]);
        assert!(names_group(&Request::FindCoordinator(find.clone()), "a"));
        assert!(!names_group(&Request::FindCoordinator(find.with_key_type(1)), "a"));
    }
}
