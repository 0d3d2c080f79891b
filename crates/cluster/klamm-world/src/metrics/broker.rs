//! Broker metrics: replicas, groups and metadata.

use klamm_broker::{Broker, TopicMetrics};
use klamm_common::NodeId;
use klamm_common::state::{GroupState, GroupType};
use klamm_sorted::DynSort as _;

use super::table::*;
use super::{Collector, MetricValue, Series};
use crate::world::World;

/// The name of the listener that clients use.
const LISTENER: &str = "PLAINTEXT";

impl World {
    pub(super) fn broker_metrics(&self, id: NodeId, broker: &Broker, now_ms: i64, to: &mut Collector) {
        let all = broker.counts();
        topic(to, &all, &[]);
        to.add(&REPLICATION_BYTES_IN, &[], all.replication_bytes_in);
        to.add(&REPLICATION_BYTES_OUT, &[], all.replication_bytes_out);
        to.add(&ISR_EXPANDS, &[], all.isr_expands);
        to.add(&ISR_SHRINKS, &[], all.isr_shrinks);
        to.add(&FAILED_ISR_UPDATES, &[], all.failed_isr_updates);
        for (name, counts) in broker.counts_by_topic() {
            topic(to, &counts, &[("topic", &name)]);
        }
        replicas(to, broker, now_ms);
        groups(to, broker);
        delayed(to, broker);
        clients(to, broker, now_ms);
        transactions(to, broker, now_ms);
        for (group, counts) in broker.dead_letter_counts() {
            let tags = [("group", group as &dyn ToString)];
            to.add(&DEAD_LETTER_RECORDS, &tags, counts.records);
            to.add(&DEAD_LETTER_REQUESTS, &tags, counts.requests);
            to.add(&FAILED_DEAD_LETTER_REQUESTS, &tags, counts.failed);
        }

        to.add(&OFFLINE_LOG_DIRECTORY_COUNT, &[], broker.offline_directories());
        for volume in self.volumes(id) {
            let tags = [("path", &volume.path() as &dyn ToString)];
            to.add(&DISK_CAPACITY, &tags, volume.capacity.bytes);
            to.add(&DISK_USABLE, &tags, volume.free());
        }
        let state = match (broker.is_starting(), broker.is_ready()) {
            (true, _) => 1,
            (false, true) => 3,
            (false, false) => 6,
        };
        to.add(&BROKER_STATE, &[], state);
        let listener = [("listener", &LISTENER as &dyn ToString), ("networkProcessor", &0)];
        to.add(&CONNECTION_COUNT, &listener, self.connections.count_for(id));
        if let Some(slot) = self.slot(id) {
            to.add(&CONNECTION_CREATION_TOTAL, &listener, self.slots[slot].requests.connections);
        }

        let metadata = broker.metadata_position();
        to.add(&LAST_APPLIED_RECORD_OFFSET, &[], broker.applied_metadata() - 1);
        to.0.push(Series { metric: &CURRENT_STATE, tags: Vec::new(), value: MetricValue::Text("observer") });
        to.add(&CURRENT_LEADER, &[], metadata.leader);
        to.add(&CURRENT_VOTE, &[], -1);
        to.add(&CURRENT_EPOCH, &[], metadata.epoch);
        to.add(&HIGH_WATERMARK, &[], metadata.high_watermark);
        to.add(&RAFT_LOG_END_OFFSET, &[], metadata.log_end);
        to.add(&NUMBER_OF_VOTERS, &[], self.voters(broker.image()));
        to.add(&APPEND_RECORDS_RATE, &[], 0);
        to.add(&FETCH_RECORDS_RATE, &[], broker.metadata_fetch_rate(now_ms));
    }
}

/// Adds the `BrokerTopicMetrics` of one topic, or the totals if `tags` is empty.
fn topic(to: &mut Collector, counts: &TopicMetrics, tags: &[(&'static str, &dyn ToString)]) {
    to.add(&MESSAGES_IN, tags, counts.messages_in);
    to.add(&BYTES_IN, tags, counts.bytes_in);
    to.add(&BYTES_OUT, tags, counts.bytes_out);
    to.add(&BYTES_REJECTED, tags, counts.bytes_rejected);
    to.add(&PRODUCE_REQUESTS, tags, counts.produce_requests);
    to.add(&FAILED_PRODUCE_REQUESTS, tags, counts.failed_produce_requests);
    to.add(&FETCH_REQUESTS, tags, counts.fetch_requests);
    to.add(&FAILED_FETCH_REQUESTS, tags, counts.failed_fetch_requests);
}

fn replicas(to: &mut Collector, broker: &Broker, now_ms: i64) {
    let mut replicas: Vec<_> = broker
        .inspect()
        .map(|replica| (replica.name().clone(), broker.replica_state(&replica, now_ms)))
        .collect();
    replicas.dyn_sort_by(|(a, _), (b, _)| a.cmp(b));
    let offline = broker.offline_replicas();
    let count =
        |is: fn(&klamm_broker::ReplicaState) -> bool| replicas.iter().filter(|(_, state)| is(state)).count();
    to.add(&LEADER_COUNT, &[], count(|state| state.leads));
    to.add(&PARTITION_COUNT, &[], replicas.len() + offline);
    to.add(&OFFLINE_REPLICA_COUNT, &[], offline);
    to.add(&UNDER_REPLICATED_PARTITIONS, &[], count(|state| state.under_replicated));
    to.add(&UNDER_MIN_ISR_PARTITION_COUNT, &[], count(|state| state.under_min_isr));
    to.add(&AT_MIN_ISR_PARTITION_COUNT, &[], count(|state| state.at_min_isr));
    to.add(&REASSIGNING_PARTITIONS, &[], count(|state| state.reassigning));
    to.add(&LATE_TRANSACTIONS, &[], count(|state| state.late_transaction));
    to.add(&PRODUCER_ID_COUNT, &[], replicas.iter().map(|(_, state)| state.producers).sum::<usize>());
    for (name, state) in &replicas {
        let tags = [("topic", &name.topic as &dyn ToString), ("partition", &name.partition)];
        let at_leader = |count: usize| if state.leads { count } else { 0 };
        to.add(&UNDER_REPLICATED, &tags, state.under_replicated);
        to.add(&IN_SYNC_REPLICAS_COUNT, &tags, at_leader(state.in_sync));
        to.add(&UNDER_MIN_ISR, &tags, state.under_min_isr);
        to.add(&AT_MIN_ISR, &tags, state.at_min_isr);
        to.add(&REPLICAS_COUNT, &tags, at_leader(state.replicas));
        to.add(&LAST_STABLE_OFFSET_LAG, &tags, state.last_stable_lag);
        to.add(&NUM_LOG_SEGMENTS, &tags, state.segments);
        to.add(&LOG_START_OFFSET, &tags, state.log_start);
        to.add(&LOG_END_OFFSET, &tags, state.log_end);
        to.add(&SIZE, &tags, state.size);
    }
}

fn delayed(to: &mut Collector, broker: &Broker) {
    for delayed in broker.purgatory_metrics() {
        let tags = [("delayedOperation", &delayed.kind as &dyn ToString)];
        to.add(&PURGATORY_SIZE, &tags, delayed.watched);
        to.add(&NUM_DELAYED_OPERATIONS, &tags, delayed.operations);
    }
    to.add(&MAX_LAG, &[("clientId", &"Replica")], broker.max_lag());
}

/// Adds the per-client quota metrics, which exist only while quotas are configured.
fn clients(to: &mut Collector, broker: &Broker, now_ms: i64) {
    for client in broker.client_quota_usage(now_ms) {
        let (rate, throttle_time) = match client.quota {
            "Produce" => (&PRODUCE_BYTE_RATE, &PRODUCE_THROTTLE_TIME),
            "Fetch" => (&FETCH_BYTE_RATE, &FETCH_THROTTLE_TIME),
            _ => (&REQUEST_TIME, &REQUEST_THROTTLE_TIME),
        };
        // JMX has no empty tags.
        let tags = [("user", &client.tags.user), ("client-id", &client.tags.client_id)];
        let tags: Vec<_> = tags
            .into_iter()
            .filter(|(_, value)| !value.is_empty())
            .map(|(name, value)| (name, value as &dyn ToString))
            .collect();
        to.add(rate, &tags, client.rate);
        to.add(throttle_time, &tags, client.throttle_ms.unwrap_or(f64::NAN));
    }
}

fn transactions(to: &mut Collector, broker: &Broker, now_ms: i64) {
    let counts = broker.transaction_counts(now_ms);
    to.add(&UNKNOWN_DESTINATION_QUEUE_SIZE, &[], counts.markers_without_leader);
    to.add(&LOG_APPEND_RETRY_QUEUE_SIZE, &[], counts.completions_to_retry);
    // As in Kafka, the value is NaN if nothing was loaded recently.
    let (average, max) = counts.load_times.unwrap_or((f64::NAN, f64::NAN));
    to.add(&PARTITION_LOAD_TIME_AVG, &[], average);
    to.add(&PARTITION_LOAD_TIME_MAX, &[], max);
}

fn groups(to: &mut Collector, broker: &Broker) {
    let groups = broker.groups();
    let mut classic_states = Vec::new();
    for group in groups.values() {
        if GroupType::from_name(group.kind) == Some(GroupType::Classic) {
            classic_states.push(GroupState::from_name(group.state));
        }
    }
    let classic = |wanted| classic_states.iter().filter(|state| **state == Some(wanted)).count();
    to.add(&NUM_GROUPS, &[], classic_states.len());
    to.add(&NUM_OFFSETS, &[], groups.values().map(|group| group.offsets.len()).sum::<usize>());
    to.add(&NUM_GROUPS_PREPARING_REBALANCE, &[], classic(GroupState::PreparingRebalance));
    to.add(&NUM_GROUPS_COMPLETING_REBALANCE, &[], classic(GroupState::CompletingRebalance));
    to.add(&NUM_GROUPS_STABLE, &[], classic(GroupState::Stable));
    to.add(&NUM_GROUPS_EMPTY, &[], classic(GroupState::Empty));
}
