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

use klamm_common::{Ctx, Rejection, RequestContext};
use klamm_metadata::{AclOperation, ResourceType};
use klamm_wire::messages::ProduceRequest;
use klamm_wire::record::inspect::{InspectedProduce, inspect_produce};
use klamm_wire::{ErrorCode, Request};

use self::append::{append_all, close_connection, close_for_error};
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
        return close_connection(ctx, rc.reply_to, "its Produce request has null records".to_owned());
    }
    let inspected = inspected.unwrap_or_else(|| inspect_produce(&request, rc.api_version));
    if !verify::is_transactional(&inspected) {
        return append_all(broker, ctx, &rc, request, inspected, &VerificationResults::default());
    }
    let authorizer = broker.services.authorizer(&rc);
    let authorized = match &request.transactional_id {
        Some(id) => authorizer.check(AclOperation::Write, ResourceType::TransactionalId, id),
        None => Err(Rejection::new(
            ErrorCode::TransactionalIdAuthorizationFailed,
            "the request has transactional records, but no transactional id",
        )),
    };
    if let Err(rejection) = authorized {
        return reject_all(ctx, &rc, request, &rejection);
    }
    if let Err(rejected) = verify::verify_and_append(broker, pending_requests, ctx, rc, request, inspected) {
        let (rc, request, error) = *rejected;
        let rejection =
            Rejection::new(error, "the request has transactional records of more than one producer");
        reject_all(ctx, &rc, request, &rejection);
    }
}

/// Rejects the whole request.
fn reject_all(ctx: &mut Ctx<'_>, rc: &RequestContext, request: ProduceRequest, rejection: &Rejection) {
    if request.acks == 0 {
        return close_for_error(ctx, rc.reply_to, rejection);
    }
    ctx.reply_with_error(rc, &Request::Produce(request), rejection);
}
