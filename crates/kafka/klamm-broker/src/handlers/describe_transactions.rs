//! DescribeTransactions (key 65), version 0. Corresponds to
//! `KafkaApis.handleDescribeTransactionsRequest`.
//!
//! Differences from Kafka: none known.

use klamm_common::{Ctx, RequestContext};
use klamm_metadata::{AclOperation, ResourceType};
use klamm_wire::messages::describe_transactions_response::TransactionState;
use klamm_wire::messages::{DescribeTransactionsRequest, DescribeTransactionsResponse, ResponseKind};

use crate::auth_helper::can_describe_topic;
use crate::components::BrokerComponents;

/// Responds with the state of the requested transactional IDs.
pub(crate) fn handle(
    broker: &mut BrokerComponents,
    ctx: &mut Ctx<'_>,
    rc: RequestContext,
    request: &DescribeTransactionsRequest,
) {
    let authorizer = broker.services.authorizer(&rc);
    let states = request.transactional_ids.iter().map(|id| {
        let described = authorizer
            .check(AclOperation::Describe, ResourceType::TransactionalId, id)
            .and_then(|()| broker.coordinators.transactions.describe(id));
        match described {
            Ok(mut state) => {
                state.topics.retain(|topic| can_describe_topic(&authorizer, &topic.topic));
                state
            }
            Err(rejection) => TransactionState::default()
                .with_transactional_id(id.clone())
                .with_error_code(ctx.reject(rc.reply_to, &rejection).code()),
        }
    });
    let response = DescribeTransactionsResponse::default().with_transaction_states(states.collect());
    ctx.reply(rc.reply_to, ResponseKind::DescribeTransactions(response));
}
