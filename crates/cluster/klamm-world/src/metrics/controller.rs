//! Controller metrics: the cluster and the metadata quorum.

use klamm_common::state::QuorumState;
use klamm_controller::Controller;

use super::table::*;
use super::{Collector, MetricValue, Series};
use crate::world::World;

impl World {
    pub(super) fn controller_metrics(&self, controller: &Controller, now_ms: i64, to: &mut Collector) {
        let (counts, image) = (controller.metrics(now_ms), controller.image());
        let brokers = |is: fn(&klamm_metadata::BrokerRegistration) -> bool| {
            image.cluster.brokers().filter(|broker| is(broker)).count()
        };
        to.add(&ACTIVE_CONTROLLER_COUNT, &[], controller.is_active());
        to.add(&ACTIVE_BROKER_COUNT, &[], brokers(|broker| !broker.fenced));
        to.add(&FENCED_BROKER_COUNT, &[], brokers(|broker| broker.fenced));
        to.add(&CONTROLLED_SHUTDOWN_BROKER_COUNT, &[], brokers(|broker| broker.in_controlled_shutdown));
        to.add(&GLOBAL_TOPIC_COUNT, &[], image.topics.iter().count());
        to.add(
            &GLOBAL_PARTITION_COUNT,
            &[],
            image.topics.iter().map(|topic| topic.iter().len()).sum::<usize>(),
        );
        to.add(&OFFLINE_PARTITIONS_COUNT, &[], counts.offline_partitions);
        to.add(&PREFERRED_REPLICA_IMBALANCE_COUNT, &[], counts.imbalanced_partitions);
        to.add(&CONTROLLER_LAST_APPLIED, &[], counts.applied - 1);
        to.add(&UNCLEAN_LEADER_ELECTIONS, &[], counts.unclean_elections);
        to.add(&ELECTIONS_FROM_ELR, &[], counts.elections_from_elr);

        let quorum = controller.quorum_view();
        to.add(&CONTROLLER_LAST_COMMITTED, &[], (quorum.high_watermark - 1).max(-1));
        let state = match QuorumState::from_name(quorum.state) {
            Some(QuorumState::Leader) => "leader",
            Some(QuorumState::Candidate) => "candidate",
            Some(QuorumState::Prospective) if quorum.voted_for.is_some() => "prospective-voted",
            Some(QuorumState::Prospective) => "prospective",
            Some(QuorumState::Follower) => "follower",
            _ if quorum.voted_for.is_some() => "unattached-voted",
            _ => "unattached",
        };
        to.0.push(Series { metric: &CURRENT_STATE, tags: Vec::new(), value: MetricValue::Text(state) });
        to.add(&CURRENT_LEADER, &[], quorum.leader.0);
        to.add(&CURRENT_VOTE, &[], quorum.voted_for.map_or(-1, |id| id.0));
        to.add(&CURRENT_EPOCH, &[], quorum.epoch);
        to.add(&HIGH_WATERMARK, &[], quorum.high_watermark);
        to.add(&RAFT_LOG_END_OFFSET, &[], quorum.log_end);
        to.add(&NUMBER_OF_VOTERS, &[], controller.voters().len());
        to.add(&APPEND_RECORDS_RATE, &[], counts.append_rate);
        to.add(&FETCH_RECORDS_RATE, &[], counts.fetch_rate);
        // As in Kafka, the value is NaN if nothing was committed recently.
        let (average, max) = counts.commit_latency.unwrap_or((f64::NAN, f64::NAN));
        to.add(&COMMIT_LATENCY_AVG, &[], average);
        to.add(&COMMIT_LATENCY_MAX, &[], max);
    }
}
