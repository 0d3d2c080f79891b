//! Collects long-running and hanging transactions.

use std::collections::{BTreeMap, BTreeSet};
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use kafka_protocol::protocol::StrBytes;
use klamm_wire::messages::describe_producers_request::TopicRequest;
use klamm_wire::messages::describe_transactions_response::TransactionState;
use klamm_wire::messages::{
    DescribeProducersRequest, DescribeTransactionsRequest, ListTransactionsRequest, ProducerId, TopicName,
};

use super::rights::{lacking_on_topics, lacks, sees_transactions};
use super::{Desk, Node};
use crate::client::{Connection, check};
use crate::observed::{Gap, PartitionId, Transaction};

/// The internal topic in which coordinators store transaction state.
const TRANSACTIONS: &str = "__transaction_state";
/// The states of a transaction that has not completed.
const OPEN: [&str; 3] = ["Ongoing", "PrepareCommit", "PrepareAbort"];
/// Maximum number of partitions per request.
const BATCH: usize = 1_000;

/// An open transaction in a partition: the partition, the producer id and the start offset.
type Place = (PartitionId, i64, i64);

impl Desk {
    /// Collects transactions that have been open for longer than `max_age`, and hanging
    /// transactions.
    pub(super) fn look_at_transactions(&mut self, long: Duration) {
        if !self.seen.topics.iter().any(|topic| topic.name == TRANSACTIONS) {
            return;
        }
        let filter = i64::try_from(long.as_millis()).unwrap_or(i64::MAX);
        let told = self.everywhere(|node| listed(node, &[], filter));
        let open = self.taken(told).0;
        self.seen.transactions.extend(open.into_iter().map(|told| Transaction::Long {
            id: told.transactional_id.to_string(),
            state: told.transaction_state.to_string(),
            since: (told.transaction_start_time_ms > 0).then_some(told.transaction_start_time_ms),
            partitions: partitions(&told).collect(),
        }));
        self.look_for_hanging();
    }

    /// Finds hanging transactions.
    ///
    /// A transaction that is open in a partition both before and after querying the coordinators
    /// was also open in between. If no coordinator lists that partition for it, its marker will
    /// never be written.
    fn look_for_hanging(&mut self) {
        let before = self.open_in_logs();
        if before.is_empty() {
            return;
        }
        let what = "hanging transactions".to_owned();
        let why = match self.seed.mend().and_then(|()| sees_transactions(&mut self.seed)) {
            Ok(true) => None,
            Ok(false) => Some(lacks("Describe", "all transactional ids")),
            Err(error) => Some(format!("{error:#}")),
        };
        if let Some(why) = why {
            return self.seen.gaps.push(Gap { what, why });
        }
        let producers: BTreeSet<i64> = before.keys().map(|(_, producer, _)| *producer).collect();
        let producers: Vec<i64> = producers.into_iter().collect();
        let told = self.everywhere(|node| listed(node, &producers, -1));
        let (known, is_complete) = self.taken(told);
        // A coordinator that did not respond may know all of them.
        if !is_complete || self.seen.brokers.iter().any(|broker| broker.unreachable.is_some()) {
            return;
        }
        let known: BTreeSet<(PartitionId, i64)> = known
            .iter()
            .flat_map(|told| partitions(told).map(|partition| (partition, told.producer_id.0)))
            .collect();
        let after = self.open_in_logs();
        for ((partition, producer, start_offset), last) in before {
            let id = (partition.clone(), producer);
            if !known.contains(&id) && after.contains_key(&(partition.clone(), producer, start_offset)) {
                let since = (last > 0).then_some(last);
                self.seen.transactions.push(Transaction::Hanging {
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
    fn open_in_logs(&mut self) -> BTreeMap<Place, i64> {
        let mut led: BTreeMap<i32, Vec<PartitionId>> = BTreeMap::new();
        for (partition, leader) in self.leaders() {
            led.entry(leader).or_default().push(partition);
        }
        let told = self.everywhere(|node| {
            let (mut open, mut errors) = (BTreeMap::new(), BTreeMap::new());
            let mut batches = led.get(&node.id).map_or(&[][..], Vec::as_slice).chunks(BATCH);
            let asked = batches
                .try_for_each(|batch| open_in(&mut node.connection, batch, &mut open, &mut errors))
                .and_then(|()| lacking_on_topics("Read", errors.into_values()));
            (open, asked.map_err(|error| node.gap("producers", &error)))
        });
        let mut open = BTreeMap::new();
        for (of_one, asked) in told {
            open.extend(of_one);
            self.seen.gaps.extend(asked.err());
        }
        open
    }

    /// Merges the coordinators' results and records the gaps. Also returns whether every
    /// coordinator responded.
    fn taken(&mut self, told: Vec<Result<Vec<TransactionState>, Gap>>) -> (Vec<TransactionState>, bool) {
        let (mut all, mut is_complete) = (Vec::new(), true);
        for told in told {
            match told {
                Ok(told) => all.extend(told),
                Err(gap) => {
                    is_complete = false;
                    self.seen.gaps.push(gap);
                }
            }
        }
        (all, is_complete)
    }
}

/// Returns the open transactions that a broker coordinates and that are older than `max_age`
/// milliseconds. An empty `producers` matches all producers.
fn listed(node: &mut Node, producers: &[i64], long: i64) -> Result<Vec<TransactionState>, Gap> {
    describe(&mut node.connection, producers, long).map_err(|error| node.gap("transactions", &error))
}

fn describe(
    connection: &mut Connection,
    producers: &[i64],
    long: i64,
) -> anyhow::Result<Vec<TransactionState>> {
    // Since version 1, the coordinator filters by duration using its own clock.
    let by_coordinator = connection.version::<ListTransactionsRequest>(1)? >= 1;
    let request = ListTransactionsRequest::default()
        .with_state_filters(OPEN.map(StrBytes::from_static_str).to_vec())
        .with_producer_id_filters(producers.iter().map(|id| ProducerId(*id)).collect())
        .with_duration_filter(if by_coordinator { long } else { -1 });
    let listed = connection.ask(1, &request)?;
    check(listed.error_code, None)?;
    if listed.transaction_states.is_empty() {
        return Ok(Vec::new());
    }
    let ids = listed.transaction_states.into_iter().map(|listed| listed.transactional_id).collect();
    let described = connection.ask(0, &DescribeTransactionsRequest::default().with_transactional_ids(ids))?;
    let mut open = described.transaction_states;
    open.retain(|told| told.error_code == 0 && OPEN.contains(&told.transaction_state.as_str()));
    if !by_coordinator && long >= 0 {
        let now = SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default().as_millis();
        let now = i64::try_from(now).unwrap_or(i64::MAX);
        open.retain(|told| now.saturating_sub(told.transaction_start_time_ms) > long);
    }
    Ok(open)
}

fn partitions(told: &TransactionState) -> impl Iterator<Item = PartitionId> {
    told.topics.iter().flat_map(|topic| {
        let id = |index: &i32| PartitionId { topic: topic.topic.to_string(), index: *index };
        topic.partitions.iter().map(id)
    })
}

fn open_in(
    connection: &mut Connection,
    partitions: &[PartitionId],
    open: &mut BTreeMap<Place, i64>,
    errors: &mut BTreeMap<String, i16>,
) -> anyhow::Result<()> {
    let mut topics: BTreeMap<&str, Vec<i32>> = BTreeMap::new();
    for partition in partitions {
        topics.entry(&partition.topic).or_default().push(partition.index);
    }
    let topic = |(name, indexes): (&str, Vec<i32>)| {
        TopicRequest::default()
            .with_name(TopicName(StrBytes::from_string(name.to_owned())))
            .with_partition_indexes(indexes)
    };
    let request = DescribeProducersRequest::default().with_topics(topics.into_iter().map(topic).collect());
    for topic in connection.ask(0, &request)?.topics {
        for partition in topic.partitions {
            errors.insert(topic.name.to_string(), partition.error_code);
            for producer in partition.active_producers {
                if producer.current_txn_start_offset >= 0 {
                    let id = PartitionId { topic: topic.name.to_string(), index: partition.partition_index };
                    let place = (id, producer.producer_id.0, producer.current_txn_start_offset);
                    open.insert(place, producer.last_timestamp);
                }
            }
        }
    }
    Ok(())
}
