//! ListTransactions (key 66), versions 0–2. Corresponds to
//! `KafkaApis.handleListTransactionsRequest`.
//!
//! * v1 filter by duration (KIP-994) · v2 filter by transactional ID pattern (KIP-1152)
//!
//! Differences from Kafka: none known.

use klamm_common::{Ctx, RequestContext};
use klamm_metadata::{AclOperation, ResourceType};
use klamm_wire::messages::{ListTransactionsRequest, ListTransactionsResponse, ResponseKind};

use crate::components::BrokerComponents;

/// Lists the transactions that this broker coordinates.
pub(crate) fn handle(
    broker: &mut BrokerComponents,
    ctx: &mut Ctx<'_>,
    rc: RequestContext,
    request: &ListTransactionsRequest,
) {
    let mut response = broker.coordinators.transactions.list(ctx, request).unwrap_or_else(|rejection| {
        ListTransactionsResponse::default().with_error_code(ctx.reject(rc.reply_to, &rejection).code())
    });
    let authorizer = broker.services.authorizer(&rc);
    response.transaction_states.retain(|state| {
        authorizer.allows(AclOperation::Describe, ResourceType::TransactionalId, &state.transactional_id)
    });
    ctx.reply(rc.reply_to, ResponseKind::ListTransactions(response));
}
