//! UnregisterController (key 94): removes the registration of a decommissioned controller
//! (KIP-1312).

use klamm_common::trace::cause::MetadataCause;
use klamm_common::{Ctx, Incoming, NodeId};
use klamm_wire::messages::{ResponseKind, UnregisterControllerRequest, UnregisterControllerResponse};

use crate::controller::Controller;
use crate::controller_control;

pub(super) fn handle(
    controller: &mut Controller,
    ctx: &mut Ctx<'_>,
    incoming: &Incoming,
    request: &UnregisterControllerRequest,
) {
    let mut response = UnregisterControllerResponse::default().with_error_message(None);
    let unregistered = controller_control::unregister(controller, NodeId(request.controller_id));
    let records = unregistered.unwrap_or_else(|error| {
        response.error_code = ctx.reject(incoming.client_request(), &error).code();
        response.error_message = error.message();
        Vec::new()
    });
    let response = ResponseKind::UnregisterController(response);
    controller.commit(ctx, incoming.reply_to, &records, MetadataCause::Other, response);
}
