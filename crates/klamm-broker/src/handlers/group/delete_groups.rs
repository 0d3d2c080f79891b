//! DeleteGroups (key 42), versions 0–3. Corresponds to `KafkaApis.handleDeleteGroupsRequest`.
//!
//! * v2 flexible · v3 error messages, which Kafka has only for the topologies of Streams groups
//!   (KIP-1331)
//!
//! Differences from Kafka: none known.

use klamm_metadata::{AclOperation, Authorizer, ResourceType};
use klamm_node::{Ctx, RequestContext};
use klamm_wire::ErrorCode;
use klamm_wire::messages::delete_groups_response::DeletableGroupResult;
use klamm_wire::messages::{DeleteGroupsRequest, GroupId};

use super::describe_groups::distinct;
use crate::handlers::rest::Rest;
use crate::handlers::waiting::WaitingRequests;
use crate::parts::Parts;
use crate::rights::take_refused;

/// Responds once every group's tombstones are committed.
pub(crate) fn handle(
    broker: &mut Parts,
    waiting: &mut WaitingRequests,
    ctx: &mut Ctx<'_>,
    rc: &RequestContext,
    mut request: DeleteGroupsRequest,
) {
    let rights = broker.base.authorizer(rc);
    let may_delete =
        |rights: &Authorizer, id: &GroupId| rights.allows(AclOperation::Delete, ResourceType::Group, id);
    let refused = take_refused(&rights, &mut request.groups_names, may_delete);
    if !refused.is_empty() {
        // As with authorized groups, each group appears once in the response.
        let refused = distinct(&refused).map(|id| {
            DeletableGroupResult::default()
                .with_group_id(id.clone())
                .with_error_code(ErrorCode::GroupAuthorizationFailed.code())
        });
        waiting.rests.keep(rc.reply_to, Rest::DeleteGroups(refused.collect()));
    }
    let (groups, host) = &mut broker.groups();
    groups.delete_groups(host, ctx, rc, request.groups_names);
}
