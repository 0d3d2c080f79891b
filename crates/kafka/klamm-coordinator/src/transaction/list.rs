//! ListTransactions and DescribeTransactions (`handleListTransactions`,
//! `handleDescribeTransactions`).

use klamm_common::state::TransactionState;
use klamm_common::{Ctx, Rejection};
use klamm_sorted::SortedMap;
use klamm_wire::messages::describe_transactions_response::{self, TopicData};
use klamm_wire::messages::{
    ListTransactionsRequest, ListTransactionsResponse, ProducerId, TopicName, TransactionalId,
    list_transactions_response,
};
use klamm_wire::{ErrorCode, StrBytes};

use super::{TransactionCoordinator, rejections};
use crate::pattern::compile;

impl TransactionCoordinator {
    /// Lists the transactions that match all filters of the request. An empty filter or a negative
    /// duration matches everything.
    ///
    /// # Errors
    ///
    /// Returns an error while a partition is loading, or if the pattern is invalid.
    pub fn list(
        &self,
        ctx: &Ctx<'_>,
        request: &ListTransactionsRequest,
    ) -> Result<ListTransactionsResponse, Rejection> {
        self.shards.require_all_loaded()?;
        let pattern = request.transactional_id_pattern.as_deref().filter(|pattern| !pattern.is_empty());
        let pattern = pattern.map(compile).transpose().map_err(|error| {
            let reason = format!("the pattern for transactional ids is invalid: {error}");
            Rejection::new(ErrorCode::InvalidRegularExpression, reason)
        })?;
        let mut states = Vec::new();
        let mut unknown = Vec::new();
        for name in &request.state_filters {
            match TransactionState::from_name(name) {
                Some(state) => states.push(state),
                None if unknown.contains(name) => {}
                None => unknown.push(name.clone()),
            }
        }
        let now_ms = ctx.wall.millis();
        let mut listed = Vec::new();
        for (id, metadata) in self.shards.iter().flat_map(|owned| &owned.state) {
            let current = &metadata.current;
            let producers = &request.producer_id_filters;
            let is_wanted = (producers.is_empty() || producers.contains(&ProducerId(current.producer_id)))
                && (request.state_filters.is_empty() || states.contains(&current.state))
                && (request.duration_filter < 0
                    || now_ms.saturating_sub(current.start_ms) > request.duration_filter)
                && pattern.as_ref().is_none_or(|pattern| pattern.is_match(id));
            if is_wanted {
                listed.push(
                    list_transactions_response::TransactionState::default()
                        .with_transactional_id(TransactionalId(id.clone()))
                        .with_producer_id(ProducerId(current.producer_id))
                        .with_transaction_state(StrBytes::from_static_str(current.state.name())),
                );
            }
        }
        Ok(ListTransactionsResponse::default()
            .with_unknown_state_filters(unknown)
            .with_transaction_states(listed))
    }

    /// Describes a transactional id.
    ///
    /// # Errors
    ///
    /// Returns an error if this broker does not coordinate such an id.
    pub fn describe(
        &mut self,
        transactional_id: &TransactionalId,
    ) -> Result<describe_transactions_response::TransactionState, Rejection> {
        if transactional_id.is_empty() {
            return Err(rejections::empty_transactional_id());
        }
        let Some(metadata) = self.transaction(transactional_id)?.1 else {
            return Err(
                rejections::unknown_id(transactional_id).with_code(ErrorCode::TransactionalIdNotFound)
            );
        };
        let current = &metadata.current;
        let mut topics: SortedMap<&StrBytes, Vec<i32>> = SortedMap::new();
        for partition in &current.partitions {
            topics.entry(&partition.topic).or_default().push(partition.partition);
        }
        let topics = topics.into_iter().map(|(topic, partitions)| {
            TopicData::default().with_topic(TopicName(topic.clone())).with_partitions(partitions)
        });
        let topics = topics.collect();
        Ok(describe_transactions_response::TransactionState::default()
            .with_transactional_id(transactional_id.clone())
            .with_producer_id(ProducerId(current.producer_id))
            .with_producer_epoch(current.producer_epoch)
            .with_transaction_state(StrBytes::from_static_str(current.state.name()))
            .with_transaction_timeout_ms(current.timeout_ms)
            .with_transaction_start_time_ms(current.start_ms)
            .with_topics(topics))
    }
}
