//! TxnOffsetCommit (key 28), versions 0–6. Corresponds to `KafkaApis.handleTxnOffsetCommitRequest`.
//!
//! * v2 leader epochs (KIP-320) · v3 flexible, member and generation (KIP-447) · v4
//!   `TRANSACTION_ABORTABLE` (KIP-890)
//! * v5 the offsets' partition is added to the transaction implicitly (KIP-890)
//! * v6 topic ids instead of names, `GROUP_ID_NOT_FOUND` and `STALE_MEMBER_EPOCH` (KIP-1319)

use klamm_metadata::AclOperation;
use klamm_node::{Ctx, RequestContext};
use klamm_wire::ErrorCode;
use klamm_wire::messages::txn_offset_commit_response::TxnOffsetCommitResponseTopic;
use klamm_wire::messages::{TopicName, TxnOffsetCommitRequest, TxnOffsetCommitResponse};

use super::verification::{CommitWaiter, PartitionErrors, Question, TransactionSupportedOperation, Waiter};
use super::waiting::WaitingRequests;
use crate::parts::Parts;
use crate::rights::allows_topic;
use klamm_coordinator::group::txn::{self, TxnCommit};
use klamm_coordinator::group::{coordinator_error, offsets_partition};

/// The first version that identifies topics by ID.
const FIRST_WITH_IDS: i16 = 6;

/// Responds once the offsets have been written to the transaction and replicated. Unknown
/// partitions are rejected here.
pub(crate) fn handle(
    broker: &mut Parts,
    waiting: &mut WaitingRequests,
    ctx: &mut Ctx<'_>,
    rc: RequestContext,
    mut request: TxnOffsetCommitRequest,
) {
    let by_id = rc.api_version >= FIRST_WITH_IDS;
    let unknown = if by_id { ErrorCode::UnknownTopicId } else { ErrorCode::UnknownTopicOrPartition };
    let mut response = TxnOffsetCommitResponse::default();
    let rights = broker.base.authorizer(&rc);
    request.topics.retain_mut(|topic| {
        let id = if by_id { Some(topic.topic_id) } else { broker.base.metadata().topic_id(&topic.name) };
        let known = id.and_then(|id| broker.base.metadata().topic_name(id).map(|name| (name, id)));
        let name = known.as_ref().map_or(&topic.name.0, |(name, _)| name);
        let is_hidden = (known.is_some() || !by_id) && !allows_topic(&rights, AclOperation::Read, name);
        let (count, error) = match &known {
            _ if is_hidden => (0, ErrorCode::TopicAuthorizationFailed),
            Some((name, _)) => {
                let count = broker.base.metadata().partition_count(name).unwrap_or(0);
                (count, ErrorCode::UnknownTopicOrPartition)
            }
            None => (0, unknown),
        };
        let mut answer = TxnOffsetCommitResponseTopic::default()
            .with_name(topic.name.clone())
            .with_topic_id(id.unwrap_or_default());
        topic.partitions.retain(|partition| {
            let exists = (0..count).contains(&partition.partition_index);
            if !exists {
                answer.partitions.push(txn::refusal(partition.partition_index, error));
            }
            exists
        });
        if let Some((name, id)) = &known {
            // Use the metadata's copy of the name. The name is stored, and the request's copy would
            // keep the whole request buffer alive.
            topic.name = TopicName::from(name.clone());
            topic.topic_id = *id;
            answer.name = topic.name.clone();
        }
        if known.is_none() || !answer.partitions.is_empty() {
            response.topics.push(answer);
        }
        known.is_some() && !topic.partitions.is_empty()
    });
    if request.topics.is_empty() {
        return txn::reply(ctx, rc.reply_to, rc.api_version, response);
    }
    let commit = TxnCommit { request, response, guard: None };
    if commit.request.group_id.is_empty() {
        return commit.refuse(ctx, &rc, ErrorCode::InvalidGroupId);
    }
    let operation = TransactionSupportedOperation::of_txn_offset_commit(rc.api_version);
    let bumps_epoch = operation.bumps_epoch();
    if !bumps_epoch && !broker.base.config.hot.transaction_verification {
        return commit_now(broker, ctx, &rc, commit);
    }
    let place = offsets_partition(broker.coordinators.groups.partition_for(&commit.request.group_id));
    let producer = (commit.request.producer_id.0, commit.request.producer_epoch);
    // Offset commits have no sequence numbers.
    let started = broker.replication.start_verification(&broker.base, ctx, &place, producer, -1, bumps_epoch);
    match started {
        Ok(None) => commit_now(broker, ctx, &rc, commit),
        Ok(guard) => {
            let question = Question {
                transactional_id: commit.request.transactional_id.0.clone(),
                producer_id: producer.0,
                producer_epoch: producer.1,
                partitions: vec![place.clone()],
                operation,
            };
            let commit = TxnCommit { guard, ..commit };
            let waiter = Waiter::TxnOffsetCommit(Box::new(CommitWaiter { rc, commit, place }));
            waiting.verification.ask(broker.base.metadata(), question, waiter);
        }
        Err(error) => commit.refuse(ctx, &rc, coordinator_error(error)),
    }
}

fn commit_now(broker: &mut Parts, ctx: &mut Ctx<'_>, rc: &RequestContext, commit: TxnCommit) {
    let (groups, host) = &mut broker.groups();
    groups.commit_transactional(host, ctx, rc, commit);
}

/// Handles the transaction coordinator's verification result.
pub(crate) fn verified(
    broker: &mut Parts,
    ctx: &mut Ctx<'_>,
    waiter: CommitWaiter,
    errors: &PartitionErrors,
) {
    let CommitWaiter { rc, commit, place } = waiter;
    match errors.get(&place) {
        Some(error) => commit.refuse(ctx, &rc, coordinator_error(*error)),
        None => commit_now(broker, ctx, &rc, commit),
    }
}
