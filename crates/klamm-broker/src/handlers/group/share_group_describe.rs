//! ShareGroupDescribe (key 77), version 1. Corresponds to `KafkaApis.handleShareGroupDescribe`
//! (KIP-932).
//!
//! Differences from Kafka: the response has the latest state, even if its records are not committed
//! yet; Kafka returns the committed state. A group that is requested twice is described once.

use klamm_metadata::ResourceType;
use klamm_node::{Ctx, RequestContext};
use klamm_wire::messages::share_group_describe_response::DescribedGroup;
use klamm_wire::messages::{GroupId, ResponseKind, ShareGroupDescribeRequest, ShareGroupDescribeResponse};
use klamm_wire::{ErrorCode, StrBytes};

use super::consumer_group_describe::HIDDEN_TOPICS;
use super::describe_groups::{REFUSED, distinct};
use crate::handlers::share::enabled;
use crate::parts::Parts;
use crate::rights::{sees_group, sees_topic};

/// Describes each requested group.
pub(crate) fn handle(
    broker: &mut Parts,
    ctx: &mut Ctx<'_>,
    rc: &RequestContext,
    request: &ShareGroupDescribeRequest,
) {
    let is_served = enabled(&broker.base);
    let rights = broker.base.authorizer(rc);
    let (groups, host) = &mut broker.groups();
    let describe = |id: &GroupId| {
        if is_served && !sees_group(&rights, id) {
            DescribedGroup::default().with_group_id(id.clone()).with_error_code(REFUSED)
        } else if is_served {
            groups.describe_share(host, id)
        } else {
            let code = ErrorCode::UnsupportedVersion.code();
            DescribedGroup::default().with_group_id(id.clone()).with_error_code(code)
        }
    };
    let with_operations = |group: DescribedGroup| match group.error_code {
        0 if request.include_authorized_operations => {
            let operations = rights.operations(ResourceType::Group, &group.group_id);
            group.with_authorized_operations(operations)
        }
        _ => group,
    };
    let ids = distinct(&request.group_ids);
    let mut groups: Vec<_> = ids.map(describe).map(with_operations).collect();
    if rights.is_on() {
        groups.sort_by_key(|group| group.error_code != REFUSED);
        for group in &mut groups {
            let mut topics = group.members.iter().flat_map(|member| &member.assignment.topic_partitions);
            let hides = topics.any(|topic| !sees_topic(&rights, &topic.topic_name));
            drop(topics);
            if hides {
                *group = DescribedGroup::default()
                    .with_group_id(group.group_id.clone())
                    .with_error_code(ErrorCode::TopicAuthorizationFailed.code())
                    .with_error_message(Some(StrBytes::from_static_str(HIDDEN_TOPICS)));
            }
        }
    }
    let response = ShareGroupDescribeResponse::default().with_groups(groups);
    ctx.reply(rc.reply_to, ResponseKind::ShareGroupDescribe(response));
}
