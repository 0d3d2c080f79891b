//! Collects long-running and hanging transactions.

use std::time::{Duration, SystemTime, UNIX_EPOCH};

use kafka_protocol::protocol::StrBytes;
use klamm_common::state::TransactionState;
use klamm_net::client::blocking::{Connection, check_error};
use klamm_sorted::{SortedMap, SortedSet};
use klamm_wire::ErrorCode;
use klamm_wire::messages::describe_producers_request::TopicRequest;
use klamm_wire::messages::describe_transactions_response::TransactionState as DescribedTransaction;
use klamm_wire::messages::{
    DescribeProducersRequest, DescribeTransactionsRequest, ListTransactionsRequest, ProducerId,
};

use super::authorization::{check_all_transactions_visible, check_topic_authorization};
use super::{Collector, Node, topic_name};
use crate::doctor::findings::Area;
use crate::doctor::observed::{Gap, PartitionId, Transaction};

/// The internal topic in which coordinators store transaction state.
const TRANSACTION_STATE_TOPIC: &str = "__transaction_state";
/// The states of a transaction that has not completed.
const OPEN_STATES: [TransactionState; 3] =
    [TransactionState::Ongoing, TransactionState::PrepareCommit, TransactionState::PrepareAbort];
/// Maximum number of partitions per request.
const BATCH_SIZE: usize = 1_000;

/// An open transaction in a partition: the partition, the producer id and the start offset.
type OpenTransaction = (PartitionId, i64, i64);

impl Collector {
    /// Collects transactions that have been open for longer than `max_age`, and hanging
    /// transactions.
    pub(super) fn collect_transactions(&mut self, max_age: Duration) {
        if self.observed.topic(TRANSACTION_STATE_TOPIC).is_none() {
            return;
        }
        let prepared = check_all_transactions_visible(&mut self.bootstrap_connection);
        // Without one coordinator, its transactions would be missed, or mistaken for hanging ones.
        let prepared = prepared
            .and_then(|()| self.refresh_leaders())
            .and_then(|()| self.check_coordinators(TRANSACTION_STATE_TOPIC));
        if let Err(error) = &prepared {
            for what in ["long-running transactions", "hanging transactions"] {
                self.observed.gaps.push(Gap::of_error(Area::Transactions, what, error));
            }
        }
        let filter = i64::try_from(max_age.as_millis()).unwrap_or(i64::MAX);
        let reported = self.on_all_brokers(|node| listed(node, &[], filter));
        let open = self.merge_results(reported).0;
        self.observed.transactions.extend(open.into_iter().map(|reported| Transaction::LongRunning {
            id: reported.transactional_id.to_string(),
            state: reported.transaction_state.to_string(),
            since: (reported.transaction_start_time_ms > 0).then_some(reported.transaction_start_time_ms),
            partitions: partitions(&reported).collect(),
        }));
        if prepared.is_ok() {
            self.find_hanging();
        }
    }

    /// Finds hanging transactions.
    ///
    /// A transaction that is open in a partition both before and after querying the coordinators
    /// was also open in between. If no coordinator lists that partition for it, its marker will
    /// never be written.
    fn find_hanging(&mut self) {
        let before = self.open_in_logs();
        if before.is_empty() {
            return;
        }
        let producers: SortedSet<i64> = before.keys().map(|(_, producer, _)| *producer).collect();
        let producers: Vec<i64> = producers.into_iter().collect();
        let reported = self.on_all_brokers(|node| listed(node, &producers, -1));
        let (known, is_complete) = self.merge_results(reported);
        // A coordinator that did not respond may know all of them.
        if !is_complete {
            return;
        }
        let known: SortedSet<(PartitionId, i64)> = known
            .iter()
            .flat_map(|reported| partitions(reported).map(|partition| (partition, reported.producer_id.0)))
            .collect();
        let after = self.open_in_logs();
        for ((partition, producer, start_offset), last) in before {
            let id = (partition.clone(), producer);
            if !known.contains(&id) && after.contains_key(&(partition.clone(), producer, start_offset)) {
                let since = (last > 0).then_some(last);
                self.observed.transactions.push(Transaction::Hanging {
                    partition,
                    producer,
                    start_offset,
                    since,
                });
            }
        }
    }

    /// Returns every transaction that is open in a partition, with the timestamp of its last
    /// record.
    fn open_in_logs(&mut self) -> SortedMap<OpenTransaction, i64> {
        let mut by_leader: SortedMap<i32, Vec<PartitionId>> = SortedMap::new();
        for partition in self.leaders.keys() {
            match self.connected_leader(partition) {
                Ok(leader) => by_leader.entry(leader).or_default().push(partition.clone()),
                Err(_) => {
                    let what = "hanging transactions in some partitions";
                    let reason = "they have no reachable leader";
                    self.observed.gaps.push(Gap::new(Area::Transactions, what, reason));
                }
            }
        }
        let reported = self.on_all_brokers(|node| {
            let (mut open, mut errors) = (SortedMap::new(), SortedMap::new());
            let mut batches = by_leader.get(&node.id).map_or(&[][..], Vec::as_slice).chunks(BATCH_SIZE);
            let result = batches
                .try_for_each(|batch| describe_producers(&mut node.connection, batch, &mut open, &mut errors))
                .and_then(|()| check_topic_authorization("Read", errors.into_values().collect()));
            (open, result.map_err(|error| node.gap(Area::Transactions, "producers", &error)))
        });
        let mut open = SortedMap::new();
        for (broker_open, result) in reported {
            open.extend(broker_open);
            self.observed.gaps.extend(result.err());
        }
        open
    }

    /// Merges the coordinators' results and records the gaps. Also returns whether every
    /// coordinator responded.
    fn merge_results(
        &mut self,
        reported: Vec<Result<Vec<DescribedTransaction>, Gap>>,
    ) -> (Vec<DescribedTransaction>, bool) {
        let (mut all, mut is_complete) = (Vec::new(), true);
        for reported in reported {
            match reported {
                Ok(reported) => all.extend(reported),
                Err(gap) => {
                    is_complete = false;
                    self.observed.gaps.push(gap);
                }
            }
        }
        (all, is_complete)
    }
}

/// Returns the open transactions that a broker coordinates and that are older than `max_age`
/// milliseconds. An empty `producers` matches all producers.
fn listed(node: &mut Node, producers: &[i64], max_age: i64) -> Result<Vec<DescribedTransaction>, Gap> {
    describe(&mut node.connection, producers, max_age)
        .map_err(|error| node.gap(Area::Transactions, "transactions", &error))
}

fn describe(
    connection: &mut Connection,
    producers: &[i64],
    max_age: i64,
) -> anyhow::Result<Vec<DescribedTransaction>> {
    // Since version 1, the coordinator filters by duration using its own clock.
    let by_coordinator = connection.version::<ListTransactionsRequest>(1)? >= 1;
    let request = ListTransactionsRequest::default()
        .with_state_filters(OPEN_STATES.map(|state| StrBytes::from_static_str(state.name())).to_vec())
        .with_producer_id_filters(producers.iter().map(|id| ProducerId(*id)).collect())
        .with_duration_filter(if by_coordinator { max_age } else { -1 });
    let listed = connection.query(1, &request)?;
    check_error(listed.error_code, None)?;
    if listed.transaction_states.is_empty() {
        return Ok(Vec::new());
    }
    let ids = listed.transaction_states.into_iter().map(|listed| listed.transactional_id).collect();
    let described =
        connection.query(0, &DescribeTransactionsRequest::default().with_transactional_ids(ids))?;
    let mut open = described.transaction_states;
    open.retain(|reported| reported.error_code != ErrorCode::TransactionalIdNotFound.code());
    open.iter().try_for_each(|reported| check_error(reported.error_code, None))?;
    open.retain(|reported| {
        let state = TransactionState::from_name(&reported.transaction_state);
        state.is_some_and(|state| OPEN_STATES.contains(&state))
    });
    if !by_coordinator && max_age >= 0 {
        let now = SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default().as_millis();
        let now = i64::try_from(now).unwrap_or(i64::MAX);
        open.retain(|reported| now.saturating_sub(reported.transaction_start_time_ms) > max_age);
    }
    Ok(open)
}

fn partitions(reported: &DescribedTransaction) -> impl Iterator<Item = PartitionId> {
    reported.topics.iter().flat_map(|topic| {
        let id = |index: &i32| PartitionId { topic: topic.topic.to_string(), index: *index };
        topic.partitions.iter().map(id)
    })
}

fn describe_producers(
    connection: &mut Connection,
    partitions: &[PartitionId],
    open: &mut SortedMap<OpenTransaction, i64>,
    errors: &mut SortedMap<String, anyhow::Error>,
) -> anyhow::Result<()> {
    let mut topics: SortedMap<&str, Vec<i32>> = SortedMap::new();
    for partition in partitions {
        topics.entry(&partition.topic).or_default().push(partition.index);
    }
    let topic = |(name, indexes): (&str, Vec<i32>)| {
        TopicRequest::default().with_name(topic_name(name)).with_partition_indexes(indexes)
    };
    let request = DescribeProducersRequest::default().with_topics(topics.into_iter().map(topic).collect());
    for topic in connection.query(0, &request)?.topics {
        for partition in topic.partitions {
            if let Err(error) = check_error(partition.error_code, None) {
                errors.insert(topic.name.to_string(), error);
            }
            for producer in partition.active_producers {
                if producer.current_txn_start_offset >= 0 {
                    let id = PartitionId { topic: topic.name.to_string(), index: partition.partition_index };
                    let key = (id, producer.producer_id.0, producer.current_txn_start_offset);
                    open.insert(key, producer.last_timestamp);
                }
            }
        }
    }
    Ok(())
}
