//! OffsetFetch (key 9), versions 1–10. Corresponds to `KafkaApis.handleOffsetFetchRequest`.
//!
//! * v2 all topics of the group, top-level error · v3 throttle time · v5 leader epoch (KIP-320) ·
//!   v6 flexible
//! * v7 require stable (KIP-447) · v8 batched groups (KIP-709) · v9 member ID and epoch · v10 topic
//!   IDs instead of names (KIP-848)
//!
//! Differences from Kafka: if a group is requested twice, only the first entry gets a result.

use klamm_metadata::Authorizer;
use klamm_node::{Ctx, RequestContext};
use klamm_sorted::SortedSet;
use klamm_wire::messages::offset_fetch_request::OffsetFetchRequestTopics;
use klamm_wire::messages::offset_fetch_response::{
    OffsetFetchResponseGroup, OffsetFetchResponsePartitions, OffsetFetchResponseTopics,
};
use klamm_wire::messages::{GroupId, OffsetFetchRequest, TopicName};
use klamm_wire::{ErrorCode, StrBytes};

use crate::base::Base;
use crate::handlers::rest::Rest;
use crate::handlers::waiting::WaitingRequests;
use crate::parts::Parts;
use crate::rights::{sees_group, sees_topic, take_refused};
use klamm_coordinator::group::GroupFetch;

/// Responds immediately or, if stable offsets are required, once the appended records are
/// committed.
pub(crate) fn handle(
    broker: &mut Parts,
    waiting: &mut WaitingRequests,
    ctx: &mut Ctx<'_>,
    rc: &RequestContext,
    request: OffsetFetchRequest,
) {
    let version = rc.api_version;
    let rights = broker.base.authorizer(rc);
    let mut groups: Vec<GroupFetch> = if version >= 8 {
        // Skip duplicates: fetching all offsets of a group a hundred thousand times would exhaust
        // memory.
        let mut named = SortedSet::new();
        request
            .groups
            .into_iter()
            .filter(|group| named.insert(group.group_id.clone()))
            .map(|group| GroupFetch {
                member: group.member_id,
                member_epoch: group.member_epoch,
                ..group_fetch(&broker.base, &rights, version, group.group_id.0, group.topics)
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
        vec![group_fetch(&broker.base, &rights, version, request.group_id.0, topics)]
    };
    if rights.is_on() {
        waiting.rests.keep(rc.reply_to, take_rest(rights, &mut groups));
    }
    let (coordinator, host) = &mut broker.groups();
    coordinator.fetch(host, ctx, rc, request.require_stable, groups);
}

/// Removes the groups that the principal may not describe from the request, and returns their error
/// results.
fn take_rest(rights: Authorizer, groups: &mut Vec<GroupFetch>) -> Rest {
    let (mut of_all, mut refused, mut place) = (Vec::new(), Vec::new(), 0..);
    groups.retain(|group| {
        let place = place.next().unwrap_or_default();
        let sees = sees_group(&rights, &group.group);
        if sees {
            of_all.push(group.topics.is_none());
        } else {
            let answer = OffsetFetchResponseGroup::default()
                .with_group_id(GroupId(group.group.clone()))
                .with_error_code(ErrorCode::GroupAuthorizationFailed.code());
            refused.push((place, answer));
        }
        sees
    });
    Rest::OffsetFetch { rights, of_all, refused }
}

/// Builds the fetch for one group. Topics with an unknown ID (version 10 and later) and topics that
/// the principal may not describe get their error results here.
fn group_fetch(
    base: &Base,
    rights: &Authorizer,
    version: i16,
    group: StrBytes,
    topics: Option<Vec<OffsetFetchRequestTopics>>,
) -> GroupFetch {
    let mut refused = Vec::new();
    let topics = topics.map(|mut topics| {
        if version >= 10 {
            topics.retain_mut(|topic| match base.metadata().topic_name(topic.topic_id) {
                Some(name) => {
                    topic.name = TopicName::from(name);
                    true
                }
                None => {
                    refused.push(refusal(topic, ErrorCode::UnknownTopicId));
                    false
                }
            });
        }
        let hidden = take_refused(rights, &mut topics, |rights, topic| sees_topic(rights, &topic.name));
        refused.extend(hidden.iter().map(|topic| refusal(topic, ErrorCode::TopicAuthorizationFailed)));
        topics
    });
    GroupFetch { group, member: None, member_epoch: -1, topics, refused }
}

fn refusal(topic: &OffsetFetchRequestTopics, error: ErrorCode) -> OffsetFetchResponseTopics {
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
