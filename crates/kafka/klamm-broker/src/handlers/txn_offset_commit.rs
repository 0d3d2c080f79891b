//! TxnOffsetCommit (key 28), versions 0–6. Corresponds to `KafkaApis.handleTxnOffsetCommitRequest`.
//!
//! * v2 leader epochs (KIP-320) · v3 flexible, member and generation (KIP-447) · v4
//!   `TRANSACTION_ABORTABLE` (KIP-890)
//! * v5 the offsets' partition is added to the transaction implicitly (KIP-890)
//! * v6 topic ids instead of names, `GROUP_ID_NOT_FOUND` and `STALE_MEMBER_EPOCH` (KIP-1319)

use klamm_common::{Ctx, LegacyBehavior, RequestContext};
use klamm_wire::messages::txn_offset_commit_response::TxnOffsetCommitResponseTopic;
use klamm_wire::messages::{TopicName, TxnOffsetCommitRequest, TxnOffsetCommitResponse};

use super::add_partitions_to_txn_manager::{
    CommitWaiter, PartitionErrors, TransactionData, TransactionSupportedOperation, Waiter,
};
use super::group::offset_topics::OffsetTopic;
use super::pending_requests::PendingRequests;
use crate::components::BrokerComponents;
use klamm_coordinator::group::txn::{self, TxnCommit};
use klamm_coordinator::group::{coordinator_error, empty_group_id, offsets_partition};

/// The first version that identifies topics by ID.
const FIRST_WITH_IDS: i16 = 6;

/// Responds once the offsets have been written to the transaction and replicated. Unknown
/// partitions are rejected here.
pub(crate) fn handle(
    broker: &mut BrokerComponents,
    pending_requests: &mut PendingRequests,
    ctx: &mut Ctx<'_>,
    rc: RequestContext,
    mut request: TxnOffsetCommitRequest,
) {
    let by_id = rc.api_version >= FIRST_WITH_IDS;
    let mut response = TxnOffsetCommitResponse::default();
    let authorizer = broker.services.authorizer(&rc);
    request.topics.retain_mut(|topic| {
        let requested_id = by_id.then_some(topic.topic_id);
        let resolved =
            OffsetTopic::resolve(broker.services.metadata(), &authorizer, &topic.name, requested_id);
        let mut topic_response = TxnOffsetCommitResponseTopic::default()
            .with_name(topic.name.clone())
            .with_topic_id(requested_id.unwrap_or_default());
        topic.partitions.retain(|partition| {
            let index = partition.partition_index;
            let Err(rejection) = resolved.check_partition(index) else { return true };
            topic_response.partitions.push(txn::partition_result(index, ctx.reject(rc.reply_to, &rejection)));
            false
        });
        let known = resolved.known;
        if let Some((name, id)) = &known {
            topic_response.topic_id = *id;
            // Use the metadata's copy of the name, which is stored.
            topic.name = TopicName::from(name.clone());
            topic.topic_id = *id;
            topic_response.name = topic.name.clone();
        }
        if known.is_none() || !topic_response.partitions.is_empty() {
            response.topics.push(topic_response);
        }
        known.is_some() && !topic.partitions.is_empty()
    });
    if request.topics.is_empty() {
        return txn::reply(ctx, rc.reply_to, response);
    }
    let commit = TxnCommit { request, response, guard: None };
    if commit.request.group_id.is_empty() {
        return commit.reject(ctx, &rc, &empty_group_id());
    }
    let operation = TransactionSupportedOperation::of_txn_offset_commit(rc.api_version);
    let bumps_epoch = operation.bumps_epoch();
    if !bumps_epoch && !broker.services.config.hot.transaction_verification {
        return commit_now(broker, ctx, &rc, commit);
    }
    let topic_partition =
        offsets_partition(broker.coordinators.groups.partition_for(&commit.request.group_id));
    let producer = (commit.request.producer_id.0, commit.request.producer_epoch);
    // Offset commits have no sequence numbers.
    let started = broker.replica_manager.start_verification(
        &broker.services,
        ctx,
        &topic_partition,
        producer,
        -1,
        bumps_epoch,
    );
    match started {
        Ok(None) => commit_now(broker, ctx, &rc, commit),
        Ok(guard)
            if !broker.services.config.settings.legacy.on(LegacyBehavior::VerifyOffsetCommit)
                && !bumps_epoch =>
        {
            commit_now(broker, ctx, &rc, TxnCommit { guard, ..commit });
        }
        Ok(guard) => {
            let txn_data = TransactionData {
                transactional_id: commit.request.transactional_id.0.clone(),
                producer_id: producer.0,
                producer_epoch: producer.1,
                partitions: vec![topic_partition.clone()],
                operation,
            };
            let commit = TxnCommit { guard, ..commit };
            let waiter = Waiter::TxnOffsetCommit(Box::new(CommitWaiter { rc, commit, topic_partition }));
            pending_requests.verification.add_or_verify(broker.services.metadata(), ctx, txn_data, waiter);
        }
        Err(rejection) => commit.reject(ctx, &rc, &coordinator_error(rejection)),
    }
}

fn commit_now(broker: &mut BrokerComponents, ctx: &mut Ctx<'_>, rc: &RequestContext, commit: TxnCommit) {
    let (groups, host) = &mut broker.groups();
    groups.commit_transactional(host, ctx, rc, commit);
}

/// Handles the transaction coordinator's verification result.
pub(crate) fn on_verified(
    broker: &mut BrokerComponents,
    ctx: &mut Ctx<'_>,
    waiter: CommitWaiter,
    errors: &PartitionErrors,
) {
    let CommitWaiter { rc, commit, topic_partition } = waiter;
    match errors.get(&topic_partition) {
        Some(rejection) => commit.reject(ctx, &rc, &coordinator_error(rejection.clone())),
        None => commit_now(broker, ctx, &rc, commit),
    }
}
