//! The metrics of `kafka_exporter` (<https://github.com/danielqsj/kafka_exporter>), which queries a
//! cluster as a client.

use klamm_common::TopicPartition;
use klamm_sorted::SortedMap;

use super::Collector;
use super::table::*;
use crate::world::World;

pub(super) fn gather(world: &World, to: &mut Collector) {
    let brokers = world
        .metadata()
        .map_or(0, |metadata| metadata.cluster.brokers().filter(|broker| !broker.fenced).count());
    to.add(&BROKERS, &[], brokers);
    for broker in world.metadata().into_iter().flat_map(|metadata| metadata.cluster.brokers()) {
        let address = broker.endpoints.first().map(|at| klamm_common::host_port(&at.host, at.port));
        let address = address.unwrap_or_default();
        to.add(&BROKER_INFO, &[("address", &address as &dyn ToString), ("id", &broker.id)], 1);
    }
    let mut ends: SortedMap<TopicPartition, i64> = SortedMap::new();
    for (topic, count) in world.topics() {
        to.add(&TOPIC_PARTITIONS, &[("topic", &topic)], count);
        for index in 0..count {
            let Some(partition) = world.partition(&topic, index) else { continue };
            let tags = [("partition", &index as &dyn ToString), ("topic", &topic)];
            to.add(&PARTITION_LEADER, &tags, partition.leader.map_or(-1, |leader| leader.0));
            to.add(&PARTITION_REPLICAS, &tags, partition.replicas.len());
            to.add(&PARTITION_IN_SYNC_REPLICA, &tags, partition.isr.len());
            let is_preferred =
                partition.leader.is_some() && partition.leader == partition.replicas.first().copied();
            to.add(&PARTITION_LEADER_IS_PREFERRED, &tags, is_preferred);
            to.add(&PARTITION_UNDER_REPLICATED, &tags, partition.isr.len() < partition.replicas.len());
            // The offsets of a partition without a leader cannot be queried.
            if let Some(log) = partition.leader.and_then(|leader| partition.logs.get(&leader)) {
                to.add(&PARTITION_CURRENT_OFFSET, &tags, log.high_watermark);
                to.add(&PARTITION_OLDEST_OFFSET, &tags, log.log_start);
                ends.insert(TopicPartition::new(topic.clone(), index), log.high_watermark);
            }
        }
    }
    for (id, status) in world.groups() {
        to.add(&GROUP_MEMBERS, &[("consumergroup", &id)], status.group.members.len());
        let mut sums: SortedMap<_, (i64, i64)> = SortedMap::new();
        for (topic_partition, offset) in &status.group.offsets {
            let tags = [
                ("consumergroup", &id as &dyn ToString),
                ("partition", &topic_partition.partition),
                ("topic", &topic_partition.topic),
            ];
            to.add(&GROUP_CURRENT_OFFSET, &tags, *offset);
            let sum = sums.entry(&topic_partition.topic).or_default();
            sum.0 += offset;
            if let Some(end) = ends.get(topic_partition) {
                let lag = (end - offset).max(0);
                to.add(&GROUP_LAG, &tags, lag);
                sum.1 += lag;
            }
        }
        for (topic, (offsets, lag)) in sums {
            let tags = [("consumergroup", &id as &dyn ToString), ("topic", topic)];
            to.add(&GROUP_CURRENT_OFFSET_SUM, &tags, offsets);
            to.add(&GROUP_LAG_SUM, &tags, lag);
        }
    }
}
