//! UnregisterBroker (key 64): permanently removes a broker from the cluster.

use klamm_common::trace::cause::MetadataCause;
use klamm_common::{Ctx, Incoming, NodeId, Rejection};
use klamm_wire::ErrorCode;
use klamm_wire::messages::{ResponseKind, UnregisterBrokerRequest, UnregisterBrokerResponse};

use crate::controller::Controller;
use crate::replication_control;

pub(super) fn handle(
    controller: &mut Controller,
    ctx: &mut Ctx<'_>,
    incoming: &Incoming,
    request: &UnregisterBrokerRequest,
) {
    let id = NodeId(request.broker_id.0);
    let mut records = Vec::new();
    let mut response = UnregisterBrokerResponse::default();
    if controller.state.image.cluster.broker(id).is_some() {
        replication_control::broker_unregistered(&controller.state, id, &mut records);
    } else {
        let message = format!("Broker ID {id} is not currently registered");
        let error = Rejection::from_message(ErrorCode::BrokerIdNotRegistered, message);
        ctx.reject(incoming.client_request(), &error);
        response = response.with_error_code(error.code.code()).with_error_message(error.message());
    }
    controller.commit(
        ctx,
        incoming.reply_to,
        &records,
        MetadataCause::BrokerUnregistered,
        ResponseKind::UnregisterBroker(response),
    );
}
