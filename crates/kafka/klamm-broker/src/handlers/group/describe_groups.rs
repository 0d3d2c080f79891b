//! DescribeGroups (key 15), versions 0–6. Corresponds to `KafkaApis.handleDescribeGroupsRequest`.
//!
//! * v1 throttle time · v3 authorized operations (KIP-430) · v4 group instance id · v5 flexible
//! * v6 `GROUP_ID_NOT_FOUND` with a message (KIP-1043)
//!
//! Differences from Kafka: a group that is requested twice is described once.

use klamm_common::{Ctx, RequestContext};
use klamm_metadata::{AclOperation, ResourceType};
use klamm_sorted::{DynSort as _, SortedSet};
use klamm_wire::ErrorCode;
use klamm_wire::messages::describe_groups_response::DescribedGroup;
use klamm_wire::messages::{DescribeGroupsRequest, DescribeGroupsResponse, GroupId, ResponseKind};

use crate::components::BrokerComponents;

/// The error code for groups that the principal may not describe. Kafka lists these groups first.
pub(super) const GROUP_AUTHORIZATION_FAILED: i16 = ErrorCode::GroupAuthorizationFailed.code();

/// Returns the requested groups without duplicates. Describing a large group a hundred thousand
/// times would exhaust memory.
pub(super) fn distinct(groups: &[GroupId]) -> impl Iterator<Item = &GroupId> {
    let mut seen = SortedSet::new();
    groups.iter().filter(move |group| seen.insert(*group))
}

/// Responds with the coordinator's current state of the groups.
pub(crate) fn handle(
    broker: &BrokerComponents,
    ctx: &mut Ctx<'_>,
    rc: &RequestContext,
    request: &DescribeGroupsRequest,
) {
    let with_operations = rc.api_version >= 3 && request.include_authorized_operations;
    let authorizer = broker.services.authorizer(rc);
    let groups = distinct(&request.groups).map(|id| {
        if let Err(rejection) = authorizer.check(AclOperation::Describe, ResourceType::Group, id) {
            return DescribedGroup::default()
                .with_group_id(id.clone())
                .with_error_code(ctx.reject(rc.reply_to, &rejection).code());
        }
        let group = broker.coordinators.groups.describe(ctx, rc, id);
        if with_operations && group.error_code == 0 {
            group.with_authorized_operations(authorizer.authorized_operations(ResourceType::Group, id))
        } else {
            group
        }
    });
    let mut groups: Vec<_> = groups.collect();
    if authorizer.is_enforced() {
        groups.dyn_sort_by_key(|group| group.error_code != GROUP_AUTHORIZATION_FAILED);
    }
    let response = DescribeGroupsResponse::default().with_groups(groups);
    ctx.reply(rc.reply_to, ResponseKind::DescribeGroups(response));
}
