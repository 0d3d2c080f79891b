//! DescribeAcls (key 29), CreateAcls (30) and DeleteAcls (31), versions 1–3. Corresponds to
//! `AclApis`. CreateAcls and DeleteAcls are forwarded to the controller.
//!
//! * v2 flexible · v3 ACLs on user resources
//!
//! Differences from Kafka: none known.

use klamm_common::{Ctx, RequestContext};
use klamm_metadata::AclOperation;
use klamm_metadata::handlers::acls::{describe, has_unknown_elements, security_disabled_response};
use klamm_wire::Request;

use crate::components::BrokerComponents;
use crate::handlers::forward;
use crate::handlers::pending_requests::PendingRequests;

/// Describes ACLs, or forwards a change to the controller.
pub(crate) fn handle(
    broker: &BrokerComponents,
    pending_requests: &mut PendingRequests,
    ctx: &mut Ctx<'_>,
    rc: RequestContext,
    request: Request,
) {
    let services = &broker.services;
    match &request {
        request if has_unknown_elements(request) => ctx.close(rc.reply_to),
        Request::DescribeAcls(_) if services.config.authorizer.is_none() => {
            let response = security_disabled_response(ctx, rc.reply_to);
            ctx.reply(rc.reply_to, response);
        }
        Request::DescribeAcls(filter) => {
            match services.authorizer(&rc).check_cluster_request(AclOperation::Describe, &request) {
                Ok(()) => ctx.reply(rc.reply_to, describe(&services.image().acls, filter)),
                Err(rejection) => ctx.reply_with_error(&rc, &request, &rejection),
            }
        }
        _ => forward::handle(
            pending_requests,
            &services.config,
            &services.controller_link.channel,
            ctx,
            rc,
            request,
        ),
    }
}
