//! Produce (key 0), versions 3–13. Corresponds to `KafkaApis.handleProduceRequest` and
//! `ReplicaManager.appendRecords`.
//!
//! * v3 record batches only · v5 log start offset · v8 per-record errors (KIP-467) · v9 flexible
//! * v10 current leader in the response (KIP-951) · v11 `TRANSACTION_ABORTABLE` (KIP-890)
//! * v12 a transaction's partitions are added implicitly (KIP-890) · v13 topic ids (KIP-516)
//!
//! Differences from Kafka: none known.

mod append;
pub(crate) mod codecs;
pub(crate) mod verify;

use klamm_common::{Ctx, RequestContext};
use klamm_metadata::{AclOperation, ResourceType};
use klamm_wire::error_response::error_response;
use klamm_wire::messages::ProduceRequest;
use klamm_wire::record::inspect::{InspectedProduce, inspect_produce};
use klamm_wire::{ErrorCode, Request};

use self::append::append_all;
use super::add_partitions_to_txn_manager::VerificationResults;
use super::pending_requests::PendingRequests;
use crate::components::BrokerComponents;

/// Appends the request's records, and responds once they are replicated as `acks` requires.
pub(crate) fn handle(
    broker: &mut BrokerComponents,
    pending_requests: &mut PendingRequests,
    ctx: &mut Ctx<'_>,
    rc: RequestContext,
    request: ProduceRequest,
    inspected: Option<InspectedProduce>,
) {
    if request.topic_data.iter().flat_map(|topic| &topic.partition_data).any(|data| data.records.is_none()) {
        // The schema allows null records, but Kafka fails on them.
        return ctx.close(rc.reply_to);
    }
    let inspected = inspected.unwrap_or_else(|| inspect_produce(&request, rc.api_version));
    if !verify::is_transactional(&inspected) {
        return append_all(broker, ctx, &rc, request, inspected, &VerificationResults::default());
    }
    let authorizer = broker.services.authorizer(&rc);
    let may_write = |id: &str| authorizer.allows(AclOperation::Write, ResourceType::TransactionalId, id);
    if !request.transactional_id.as_ref().is_some_and(|id| may_write(id)) {
        return reject_all(ctx, &rc, request, ErrorCode::TransactionalIdAuthorizationFailed);
    }
    if let Err(rejected) = verify::verify_and_append(broker, pending_requests, ctx, rc, request, inspected) {
        let (rc, request, error) = *rejected;
        reject_all(ctx, &rc, request, error);
    }
}

/// Rejects the whole request with `error`.
fn reject_all(ctx: &mut Ctx<'_>, rc: &RequestContext, request: ProduceRequest, error: ErrorCode) {
    let acks = request.acks;
    match error_response(&Request::Produce(request), rc.api_version, error) {
        Some(response) if acks != 0 => ctx.reply(rc.reply_to, response),
        _ => ctx.close(rc.reply_to),
    }
}
