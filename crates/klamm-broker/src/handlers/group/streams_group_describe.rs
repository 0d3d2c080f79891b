//! StreamsGroupDescribe (key 89), versions 0–1. Corresponds to
//! `KafkaApis.handleStreamsGroupDescribe` (KIP-1071).
//!
//! * v1 the assignor, and topology descriptions, which are never stored here (KIP-1331)
//!
//! Differences from Kafka: the response has the latest state, even if its records are not committed
//! yet; Kafka returns the committed state. A group that is requested twice is described once.

use klamm_metadata::ResourceType;
use klamm_node::{Ctx, RequestContext};
use klamm_wire::messages::streams_group_describe_response::{DescribedGroup, Subtopology};
use klamm_wire::messages::{
    GroupId, ResponseKind, StreamsGroupDescribeRequest, StreamsGroupDescribeResponse, TopicName,
};
use klamm_wire::{ErrorCode, StrBytes};

use super::describe_groups::{REFUSED, distinct};
use super::streams_group_heartbeat::is_enabled;
use crate::parts::Parts;
use crate::rights::{sees_group, sees_topic};

/// `TopologyDescriptionStatus`: no description is stored.
const NOT_STORED: i8 = 1;

/// The error message for a group with topics that the principal may not describe.
const HIDDEN_TOPICS: &str = "The described group uses topics that the client is not authorized to describe.";

/// Describes each requested group.
pub(crate) fn handle(
    broker: &mut Parts,
    ctx: &mut Ctx<'_>,
    rc: &RequestContext,
    request: &StreamsGroupDescribeRequest,
) {
    let is_served = is_enabled(&broker.base);
    let rights = broker.base.authorizer(rc);
    let (groups, _) = &mut broker.groups();
    let describe = |id: &GroupId| {
        if is_served && !sees_group(&rights, id) {
            DescribedGroup::default().with_group_id(id.clone()).with_error_code(REFUSED)
        } else if is_served {
            groups.describe_streams(id)
        } else {
            let code = ErrorCode::UnsupportedVersion.code();
            DescribedGroup::default().with_group_id(id.clone()).with_error_code(code)
        }
    };
    let complete = |mut group: DescribedGroup| {
        if group.error_code == 0 && request.include_authorized_operations {
            group.authorized_operations = rights.operations(ResourceType::Group, &group.group_id);
        }
        if group.error_code == 0 && request.include_topology_description {
            group.topology_description_status = NOT_STORED;
        }
        group
    };
    let mut groups: Vec<_> = distinct(&request.group_ids).map(describe).map(complete).collect();
    if rights.is_on() {
        groups.sort_by_key(|group| group.error_code != REFUSED);
        for group in &mut groups {
            let subtopologies =
                group.topology.iter().flat_map(|topology| topology.subtopologies.iter().flatten());
            if subtopologies.flat_map(topics).any(|topic| !sees_topic(&rights, topic)) {
                *group = DescribedGroup::default()
                    .with_group_id(group.group_id.clone())
                    .with_error_code(ErrorCode::TopicAuthorizationFailed.code())
                    .with_error_message(Some(StrBytes::from_static_str(HIDDEN_TOPICS)));
            }
        }
    }
    let response = StreamsGroupDescribeResponse::default().with_groups(groups);
    ctx.reply(rc.reply_to, ResponseKind::StreamsGroupDescribe(response));
}

/// Returns all topics of a subtopology.
fn topics(part: &Subtopology) -> impl Iterator<Item = &TopicName> {
    let internal = part.repartition_source_topics.iter().chain(&part.state_changelog_topics);
    let named = part.source_topics.iter().chain(&part.repartition_sink_topics);
    named.chain(internal.map(|topic| &topic.name))
}
