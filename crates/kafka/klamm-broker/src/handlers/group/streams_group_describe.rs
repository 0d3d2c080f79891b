//! StreamsGroupDescribe (key 89), versions 0–1. Corresponds to
//! `KafkaApis.handleStreamsGroupDescribe` (KIP-1071).
//!
//! * v1 the assignor, and topology descriptions, which are never stored here (KIP-1331)
//!
//! Differences from Kafka: the response has the latest state, even if its records are not committed
//! yet; Kafka returns the committed state. A group that is requested twice is described once.

use klamm_common::{Ctx, Rejection, RequestContext};
use klamm_metadata::{AclOperation, ResourceType};
use klamm_sorted::DynSort as _;
use klamm_wire::messages::streams_group_describe_response::{DescribedGroup, Subtopology};
use klamm_wire::messages::{
    GroupId, ResponseKind, StreamsGroupDescribeRequest, StreamsGroupDescribeResponse, TopicName,
};

use super::describe::check_topics;
use super::describe_groups::{GROUP_AUTHORIZATION_FAILED, distinct};
use super::streams_group_heartbeat::check_enabled;
use crate::components::BrokerComponents;

/// `TopologyDescriptionStatus`: no description is stored.
const NOT_STORED: i8 = 1;

/// The error message for a group with topics that the principal may not describe.
const UNAUTHORIZED_TOPICS_MESSAGE: &str =
    "The described group uses topics that the client is not authorized to describe.";

/// Describes each requested group.
pub(crate) fn handle(
    broker: &mut BrokerComponents,
    ctx: &mut Ctx<'_>,
    rc: &RequestContext,
    request: &StreamsGroupDescribeRequest,
) {
    let enabled = check_enabled(&broker.services);
    let authorizer = broker.services.authorizer(rc);
    let (groups, _) = &mut broker.groups();
    let describe = |id: &GroupId| -> Result<DescribedGroup, Rejection> {
        enabled.clone()?;
        authorizer.check(AclOperation::Describe, ResourceType::Group, id)?;
        let mut group = groups.describe_streams(id)?;
        let subtopologies =
            group.topology.iter().flat_map(|topology| topology.subtopologies.iter().flatten());
        check_topics(&authorizer, subtopologies.flat_map(topics), UNAUTHORIZED_TOPICS_MESSAGE)?;
        if request.include_authorized_operations {
            group.authorized_operations = authorizer.authorized_operations(ResourceType::Group, id);
        }
        if request.include_topology_description {
            group.topology_description_status = NOT_STORED;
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
    let response = StreamsGroupDescribeResponse::default().with_groups(groups);
    ctx.reply(rc.reply_to, ResponseKind::StreamsGroupDescribe(response));
}

/// Returns all topics of a subtopology.
fn topics(subtopology: &Subtopology) -> impl Iterator<Item = &TopicName> {
    let internal = subtopology.repartition_source_topics.iter().chain(&subtopology.state_changelog_topics);
    let named = subtopology.source_topics.iter().chain(&subtopology.repartition_sink_topics);
    named.chain(internal.map(|topic| &topic.name))
}
