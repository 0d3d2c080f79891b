//! ControllerRegistration (key 70): a controller registers with the active controller (KIP-919).

use klamm_common::trace::cause::MetadataCause;
use klamm_common::{Ctx, ReplyTo};
use klamm_wire::messages::{ControllerRegistrationRequest, ControllerRegistrationResponse, ResponseKind};

use crate::controller::Controller;
use crate::controller_control;

pub(super) fn handle(
    controller: &mut Controller,
    ctx: &mut Ctx<'_>,
    to: ReplyTo,
    request: &ControllerRegistrationRequest,
) {
    let mut response = ControllerRegistrationResponse::default().with_error_message(None);
    let record = controller_control::register(controller, request);
    if let Err(error) = &record {
        let message = error.clone().with_default_message().message();
        response = response.with_error_code(error.code.code()).with_error_message(message);
    }
    let records = record.ok().into_iter().collect::<Vec<_>>();
    let response = ResponseKind::ControllerRegistration(response);
    controller.commit(ctx, to, &records, MetadataCause::Other, response);
}
