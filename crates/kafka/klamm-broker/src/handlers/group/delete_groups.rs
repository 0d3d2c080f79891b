//! DeleteGroups (key 42), versions 0–3. Corresponds to `KafkaApis.handleDeleteGroupsRequest`.
//!
//! * v2 flexible · v3 error messages, which Kafka has only for the topologies of Streams groups
//!   (KIP-1331)
//!
//! Differences from Kafka: none known.

use klamm_common::{Ctx, RequestContext};
use klamm_metadata::{AclOperation, Authorizer, ResourceType};
use klamm_wire::messages::delete_groups_response::DeletableGroupResult;
use klamm_wire::messages::{DeleteGroupsRequest, GroupId};

use super::describe_groups::distinct;
use crate::auth_helper::take_unauthorized;
use crate::components::BrokerComponents;
use crate::handlers::authorization_filter::UnauthorizedResults;
use crate::handlers::pending_requests::PendingRequests;

/// Responds once every group's tombstones are committed.
pub(crate) fn handle(
    broker: &mut BrokerComponents,
    pending_requests: &mut PendingRequests,
    ctx: &mut Ctx<'_>,
    rc: &RequestContext,
    mut request: DeleteGroupsRequest,
) {
    let authorizer = broker.services.authorizer(rc);
    let may_delete = |authorizer: &Authorizer, id: &GroupId| {
        authorizer.allows(AclOperation::Delete, ResourceType::Group, id)
    };
    let unauthorized = take_unauthorized(&authorizer, &mut request.groups_names, may_delete);
    if let Some(first) = unauthorized.first() {
        let error =
            ctx.reject(rc.reply_to, &authorizer.rejection(AclOperation::Delete, ResourceType::Group, first));
        // As with authorized groups, each group appears once in the response.
        let unauthorized = distinct(&unauthorized).map(|id| {
            DeletableGroupResult::default().with_group_id(id.clone()).with_error_code(error.code())
        });
        pending_requests
            .authorization_filter
            .insert(rc.reply_to, UnauthorizedResults::DeleteGroups(unauthorized.collect()));
    }
    let (groups, host) = &mut broker.groups();
    groups.delete_groups(host, ctx, rc, request.groups_names);
}
