//! EndTxn (key 26), versions 0–5. Corresponds to `KafkaApis.handleEndTxnRequest`.
//!
//! * v2 `PRODUCER_FENCED` · v3 flexible · v4 `TRANSACTION_ABORTABLE` · v5 each transaction bumps
//!   the epoch, which the response returns (KIP-890)
//!
//! Differences from Kafka: none known.

use klamm_common::{Ctx, RequestContext};
use klamm_wire::messages::EndTxnRequest;

use crate::components::BrokerComponents;
use klamm_coordinator::transaction::version::TransactionVersion;
use klamm_coordinator::transaction::{EndReply, EndTransaction};

/// Commits or aborts a transaction.
pub(crate) fn handle(
    broker: &mut BrokerComponents,
    ctx: &mut Ctx<'_>,
    rc: RequestContext,
    request: EndTxnRequest,
) {
    let version = if rc.api_version > 4 { TransactionVersion::V2 } else { TransactionVersion::V0 };
    let end = EndTransaction {
        transactional_id: request.transactional_id.0,
        producer_id: request.producer_id.0,
        producer_epoch: request.producer_epoch,
        commit: request.committed,
        reply: EndReply::Client { to: rc.reply_to, version: rc.api_version },
    };
    let (transactions, host) = &mut broker.transactions();
    transactions.end_transaction(host, ctx, end, version);
}
