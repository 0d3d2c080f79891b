//! ListGroups (key 16), versions 0–5. Corresponds to `KafkaApis.handleListGroupsRequest`.
//!
//! * v1 throttle time · v3 flexible · v4 states, and a filter by them (KIP-518) · v5 types, and a
//!   filter by them (KIP-848)
//!
//! Differences from Kafka: none known.

use klamm_common::{Ctx, RequestContext};
use klamm_metadata::AclOperation;
use klamm_wire::messages::{ListGroupsRequest, ListGroupsResponse, ResponseKind};

use crate::auth_helper::can_describe_group;
use crate::components::BrokerComponents;

/// Responds with the groups that this broker coordinates.
pub(crate) fn handle(
    broker: &BrokerComponents,
    ctx: &mut Ctx<'_>,
    rc: &RequestContext,
    request: &ListGroupsRequest,
) {
    let response = match broker.coordinators.groups.list(&request.states_filter, &request.types_filter) {
        Ok(mut groups) => {
            // `Describe` permission on the cluster allows listing all groups.
            let authorizer = broker.services.authorizer(rc);
            if !authorizer.allows_cluster(AclOperation::Describe) {
                groups.retain(|group| can_describe_group(&authorizer, &group.group_id));
            }
            ListGroupsResponse::default().with_groups(groups)
        }
        Err(rejection) => {
            ListGroupsResponse::default().with_error_code(ctx.reject(rc.reply_to, &rejection).code())
        }
    };
    ctx.reply(rc.reply_to, ResponseKind::ListGroups(response));
}
