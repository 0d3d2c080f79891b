//! ShareGroupDescribe (key 77), version 1. Corresponds to `KafkaApis.handleShareGroupDescribe`
//! (KIP-932).
//!
//! Differences from Kafka: the response has the latest state, even if its records are not committed
//! yet; Kafka returns the committed state. A group that is requested twice is described once.

use klamm_common::{Ctx, RequestContext};
use klamm_metadata::ResourceType;
use klamm_sorted::DynSort as _;
use klamm_wire::messages::share_group_describe_response::DescribedGroup;
use klamm_wire::messages::{GroupId, ResponseKind, ShareGroupDescribeRequest, ShareGroupDescribeResponse};
use klamm_wire::{ErrorCode, StrBytes};

use super::consumer_group_describe::UNAUTHORIZED_TOPICS_MESSAGE;
use super::describe_groups::{GROUP_AUTHORIZATION_FAILED, distinct};
use crate::auth_helper::{can_describe_group, can_describe_topic};
use crate::components::BrokerComponents;
use crate::handlers::share::enabled;

/// Describes each requested group.
pub(crate) fn handle(
    broker: &mut BrokerComponents,
    ctx: &mut Ctx<'_>,
    rc: &RequestContext,
    request: &ShareGroupDescribeRequest,
) {
    let is_enabled = enabled(&broker.services);
    let authorizer = broker.services.authorizer(rc);
    let (groups, host) = &mut broker.groups();
    let describe = |id: &GroupId| {
        if is_enabled && !can_describe_group(&authorizer, id) {
            DescribedGroup::default().with_group_id(id.clone()).with_error_code(GROUP_AUTHORIZATION_FAILED)
        } else if is_enabled {
            groups.describe_share(host, id)
        } else {
            let code = ErrorCode::UnsupportedVersion.code();
            DescribedGroup::default().with_group_id(id.clone()).with_error_code(code)
        }
    };
    let with_operations = |group: DescribedGroup| match group.error_code {
        0 if request.include_authorized_operations => {
            let operations = authorizer.authorized_operations(ResourceType::Group, &group.group_id);
            group.with_authorized_operations(operations)
        }
        _ => group,
    };
    let ids = distinct(&request.group_ids);
    let mut groups: Vec<_> = ids.map(describe).map(with_operations).collect();
    if authorizer.is_enforced() {
        groups.dyn_sort_by_key(|group| group.error_code != GROUP_AUTHORIZATION_FAILED);
        for group in &mut groups {
            let mut topics = group.members.iter().flat_map(|member| &member.assignment.topic_partitions);
            let has_unauthorized_topics =
                topics.any(|topic| !can_describe_topic(&authorizer, &topic.topic_name));
            drop(topics);
            if has_unauthorized_topics {
                *group = DescribedGroup::default()
                    .with_group_id(group.group_id.clone())
                    .with_error_code(ErrorCode::TopicAuthorizationFailed.code())
                    .with_error_message(Some(StrBytes::from_static_str(UNAUTHORIZED_TOPICS_MESSAGE)));
            }
        }
    }
    let response = ShareGroupDescribeResponse::default().with_groups(groups);
    ctx.reply(rc.reply_to, ResponseKind::ShareGroupDescribe(response));
}
