//! OffsetFetch (key 9), versions 1–10. Corresponds to `KafkaApis.handleOffsetFetchRequest`.
//!
//! * v2 all topics of the group, top-level error · v3 throttle time · v5 leader epoch (KIP-320) ·
//!   v6 flexible
//! * v7 require stable (KIP-447) · v8 batched groups (KIP-709) · v9 member ID and epoch · v10 topic
//!   IDs instead of names (KIP-848)
//!
//! Differences from Kafka: if a group is requested twice, only the first entry gets a result.

use klamm_common::{Ctx, RequestContext};
use klamm_metadata::{AclOperation, Authorizer, ResourceType};
use klamm_sorted::SortedSet;
use klamm_wire::messages::offset_fetch_request::OffsetFetchRequestTopics;
use klamm_wire::messages::offset_fetch_response::{
    OffsetFetchResponseGroup, OffsetFetchResponsePartitions, OffsetFetchResponseTopics,
};
use klamm_wire::messages::{GroupId, OffsetFetchRequest, TopicName};
use klamm_wire::{ErrorCode, StrBytes};

use crate::auth_helper::{can_describe_topic, take_unauthorized};
use crate::components::BrokerComponents;
use crate::handlers::authorization_filter::UnauthorizedResults;
use crate::handlers::pending_requests::PendingRequests;
use crate::replication::rejections::unknown_topic_id;
use crate::services::BrokerServices;
use klamm_coordinator::group::GroupFetch;

/// Responds immediately or, if stable offsets are required, once the appended records are
/// committed.
pub(crate) fn handle(
    broker: &mut BrokerComponents,
    pending_requests: &mut PendingRequests,
    ctx: &mut Ctx<'_>,
    rc: &RequestContext,
    request: OffsetFetchRequest,
) {
    let version = rc.api_version;
    let authorizer = broker.services.authorizer(rc);
    let mut groups: Vec<GroupFetch> = if version >= 8 {
        // Skip duplicates: fetching all offsets of a group a hundred thousand times would exhaust
        // memory.
        let mut seen = SortedSet::new();
        request
            .groups
            .into_iter()
            .filter(|group| seen.insert(group.group_id.clone()))
            .map(|group| GroupFetch {
                member: group.member_id,
                member_epoch: group.member_epoch,
                ..group_fetch(&broker.services, ctx, rc, &authorizer, group.group_id.0, group.topics)
            })
            .collect()
    } else {
        let topics = request.topics.map(|topics| {
            let topic = topics.into_iter().map(|topic| {
                OffsetFetchRequestTopics::default()
                    .with_name(topic.name)
                    .with_partition_indexes(topic.partition_indexes)
            });
            topic.collect()
        });
        vec![group_fetch(&broker.services, ctx, rc, &authorizer, request.group_id.0, topics)]
    };
    if authorizer.is_enforced() {
        pending_requests
            .authorization_filter
            .insert(rc.reply_to, split_unauthorized(ctx, rc, authorizer, &mut groups));
    }
    let (coordinator, host) = &mut broker.groups();
    coordinator.fetch(host, ctx, rc, request.require_stable, groups);
}

/// Removes the groups that the principal may not describe from the request, and returns their error
/// results.
fn split_unauthorized(
    ctx: &mut Ctx<'_>,
    rc: &RequestContext,
    authorizer: Authorizer,
    groups: &mut Vec<GroupFetch>,
) -> UnauthorizedResults {
    let (mut all_topics, mut rejected, mut position) = (Vec::new(), Vec::new(), 0..);
    groups.retain(|group| {
        let position = position.next().unwrap_or_default();
        let Err(rejection) = authorizer.check(AclOperation::Describe, ResourceType::Group, &group.group)
        else {
            all_topics.push(group.topics.is_none());
            return true;
        };
        let response = OffsetFetchResponseGroup::default()
            .with_group_id(GroupId(group.group.clone()))
            .with_error_code(ctx.reject(rc.reply_to, &rejection).code());
        rejected.push((position, response));
        false
    });
    UnauthorizedResults::OffsetFetch { authorizer, all_topics, unauthorized: rejected }
}

/// Builds the fetch for one group. Topics with an unknown ID (version 10 and later) and topics that
/// the principal may not describe get their error results here.
fn group_fetch(
    services: &BrokerServices,
    ctx: &mut Ctx<'_>,
    rc: &RequestContext,
    authorizer: &Authorizer,
    group: StrBytes,
    topics: Option<Vec<OffsetFetchRequestTopics>>,
) -> GroupFetch {
    let mut rejected = Vec::new();
    let topics = topics.map(|mut topics| {
        if rc.api_version >= 10 {
            topics.retain_mut(|topic| match services.metadata().topic_name(topic.topic_id) {
                Some(name) => {
                    topic.name = TopicName::from(name);
                    true
                }
                None => {
                    rejected
                        .push(topic_error(topic, ctx.reject(rc.reply_to, &unknown_topic_id(topic.topic_id))));
                    false
                }
            });
        }
        let unauthorized = take_unauthorized(authorizer, &mut topics, |authorizer, topic| {
            can_describe_topic(authorizer, &topic.name)
        });
        for topic in &unauthorized {
            let rejection = authorizer.rejection(AclOperation::Describe, ResourceType::Topic, &topic.name);
            rejected.push(topic_error(topic, ctx.reject(rc.reply_to, &rejection)));
        }
        topics
    });
    GroupFetch { group, member: None, member_epoch: -1, topics, rejected }
}

fn topic_error(topic: &OffsetFetchRequestTopics, error: ErrorCode) -> OffsetFetchResponseTopics {
    let partitions = topic.partition_indexes.iter().map(|index| {
        OffsetFetchResponsePartitions::default()
            .with_partition_index(*index)
            .with_committed_offset(-1)
            .with_error_code(error.code())
    });
    OffsetFetchResponseTopics::default()
        .with_name(topic.name.clone())
        .with_topic_id(topic.topic_id)
        .with_partitions(partitions.collect())
}
