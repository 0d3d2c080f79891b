//! AddOffsetsToTxn (key 25), versions 0–4. Corresponds to `KafkaApis.handleAddOffsetsToTxnRequest`.
//!
//! * v2 `PRODUCER_FENCED` · v3 flexible · v4 `TRANSACTION_ABORTABLE` (KIP-890)
//!
//! Differences from Kafka: none known.

use klamm_common::{Ctx, RequestContext};
use klamm_wire::StrBytes;
use klamm_wire::messages::AddOffsetsToTxnRequest;

use crate::components::BrokerComponents;
use klamm_coordinator::host::GROUP_METADATA_TOPIC;
use klamm_coordinator::transaction::version::TransactionVersion;
use klamm_coordinator::transaction::{AddPartitions, AddReply};

/// Adds the group's `__consumer_offsets` partition to a transaction.
pub(crate) fn handle(
    broker: &mut BrokerComponents,
    ctx: &mut Ctx<'_>,
    rc: RequestContext,
    request: AddOffsetsToTxnRequest,
) {
    let partition = broker.coordinators.groups.partition_for(&request.group_id);
    let add = AddPartitions {
        transactional_id: request.transactional_id.0,
        producer_id: request.producer_id.0,
        producer_epoch: request.producer_epoch,
        topics: vec![(StrBytes::from_static_str(GROUP_METADATA_TOPIC), vec![partition])],
        // With transaction.version 2, partitions are added implicitly when the client writes to
        // them.
        client_version: TransactionVersion::V0,
        reply: AddReply::Offsets { to: rc.reply_to, version: rc.api_version },
    };
    let (transactions, host) = &mut broker.transactions();
    transactions.add_partitions(host, ctx, add);
}
