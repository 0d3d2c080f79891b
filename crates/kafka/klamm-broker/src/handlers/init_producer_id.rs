//! InitProducerId (key 22), versions 0–5. Corresponds to `KafkaApis.handleInitProducerIdRequest`.
//!
//! * v2 flexible · v3 the producer's current ID and epoch (KIP-360) · v4 `PRODUCER_FENCED` · v5
//!   `TRANSACTION_ABORTABLE` (KIP-890)
//!
//! Differences from Kafka: a request that needs a new producer ID block waits for it. Kafka makes
//! the client retry (`COORDINATOR_LOAD_IN_PROGRESS`).

use klamm_common::{Ctx, Rejection, RequestContext};
use klamm_wire::ErrorCode;
use klamm_wire::messages::{InitProducerIdRequest, InitProducerIdResponse, ProducerId, ResponseKind};

use crate::components::BrokerComponents;
use klamm_coordinator::transaction::{InitProducerId, empty_transactional_id};

/// Allocates a producer ID, or bumps the epoch of a transactional ID.
pub(crate) fn handle(
    broker: &mut BrokerComponents,
    ctx: &mut Ctx<'_>,
    rc: RequestContext,
    request: InitProducerIdRequest,
) {
    let reject = |ctx: &mut Ctx<'_>, rejection: Rejection| {
        let response = InitProducerIdResponse::default()
            .with_error_code(ctx.reject(rc.reply_to, &rejection).code())
            .with_producer_id(ProducerId(-1))
            .with_producer_epoch(-1);
        ctx.reply(rc.reply_to, ResponseKind::InitProducerId(response));
    };
    let expected = match (request.producer_id.0, request.producer_epoch) {
        (-1, -1) => None,
        (producer_id @ -1, epoch) | (producer_id, epoch @ -1) => {
            let reason =
                format!("the producer id is {producer_id} and the epoch is {epoch}, but only both may be -1");
            return reject(ctx, Rejection::new(ErrorCode::InvalidRequest, reason));
        }
        (producer_id, epoch) => Some((producer_id, epoch)),
    };
    let Some(transactional_id) = request.transactional_id else {
        return broker.services.controller_link.respond_with_producer_id(
            &broker.services.config,
            ctx,
            rc.reply_to,
        );
    };
    if transactional_id.is_empty() {
        return reject(ctx, empty_transactional_id());
    }
    let init = InitProducerId {
        to: rc.reply_to,
        version: rc.api_version,
        transactional_id: transactional_id.0,
        timeout_ms: request.transaction_timeout_ms,
        expected,
    };
    let (transactions, host) = &mut broker.transactions();
    transactions.init_producer_id(host, ctx, init);
}
