//! ConsumerGroupDescribe (key 69), versions 0–1. Corresponds to
//! `KafkaApis.handleConsumerGroupDescribe`.
//!
//! * v1 the type of each member (KIP-1099)
//!
//! Differences from Kafka: the response has the latest state, even if its records are not committed
//! yet; Kafka returns the committed state. A group that is requested twice is described once.

use klamm_common::{Ctx, Rejection, RequestContext};
use klamm_metadata::{AclOperation, ResourceType};
use klamm_sorted::DynSort as _;
use klamm_wire::messages::consumer_group_describe_response::DescribedGroup;
use klamm_wire::messages::{
    ConsumerGroupDescribeRequest, ConsumerGroupDescribeResponse, GroupId, ResponseKind,
};

use super::consumer_group_heartbeat::check_enabled;
use super::describe::{UNAUTHORIZED_TOPICS_MESSAGE, check_topics};
use super::describe_groups::{GROUP_AUTHORIZATION_FAILED, distinct};
use crate::components::BrokerComponents;

/// Describes each requested group.
pub(crate) fn handle(
    broker: &mut BrokerComponents,
    ctx: &mut Ctx<'_>,
    rc: &RequestContext,
    request: &ConsumerGroupDescribeRequest,
) {
    let enabled = check_enabled(&broker.services);
    let authorizer = broker.services.authorizer(rc);
    let (groups, host) = &mut broker.groups();
    let describe = |id: &GroupId| -> Result<DescribedGroup, Rejection> {
        enabled.clone()?;
        authorizer.check(AclOperation::Describe, ResourceType::Group, id)?;
        let mut group = groups.describe_consumer(host, id)?;
        let assignments =
            group.members.iter().flat_map(|member| [&member.assignment, &member.target_assignment]);
        let topics = assignments.flat_map(|assignment| &assignment.topic_partitions);
        check_topics(&authorizer, topics.map(|topic| &topic.topic_name), UNAUTHORIZED_TOPICS_MESSAGE)?;
        if request.include_authorized_operations {
            group.authorized_operations = authorizer.authorized_operations(ResourceType::Group, id);
        }
        Ok(group)
    };
    let groups = distinct(&request.group_ids).map(|id| {
        describe(id).unwrap_or_else(|rejection| {
            DescribedGroup::default()
                .with_group_id(id.clone())
                .with_error_code(ctx.reject(rc.reply_to, &rejection).code())
                .with_error_message(rejection.message())
        })
    });
    let mut groups: Vec<_> = groups.collect();
    if authorizer.is_enforced() {
        groups.dyn_sort_by_key(|group| group.error_code != GROUP_AUTHORIZATION_FAILED);
    }
    let response = ConsumerGroupDescribeResponse::default().with_groups(groups);
    ctx.reply(rc.reply_to, ResponseKind::ConsumerGroupDescribe(response));
}
