//! Builds the endpoint-to-partitions map for interactive queries (Kafka's
//! `EndpointToPartitionsManager`). Members advertise an endpoint, and every member receives the
//! partitions hosted at each one.

use klamm_sorted::{SortedMap, SortedSet};
use klamm_wire::StrBytes;
use klamm_wire::messages::TopicName;
use klamm_wire::messages::streams_group_heartbeat_response::{
    Endpoint, EndpointToPartitions, TopicPartition,
};

use super::internal_topics::{ConfiguredSubtopology, ConfiguredTopology};
use super::member::StreamsMember;
use super::tasks::Task;
use crate::host::Host;

/// Returns the endpoint and task partitions of each member that has an endpoint.
pub(super) fn endpoints<'m>(
    host: &dyn Host,
    configured: &ConfiguredTopology,
    members: impl Iterator<Item = &'m StreamsMember>,
) -> Vec<EndpointToPartitions> {
    let none = SortedMap::new();
    let subtopologies = configured.subtopologies.as_ref().unwrap_or(&none);
    let described = members.filter_map(|member| {
        let (name, port) = member.endpoint.clone()?;
        Some(
            EndpointToPartitions::default()
                .with_user_endpoint(Endpoint::default().with_host(name).with_port(port))
                .with_active_partitions(partitions(host, subtopologies, member.assigned.active.keys()))
                .with_standby_partitions(partitions(host, subtopologies, member.assigned.standby.iter())),
        )
    });
    described.collect()
}

fn partitions<'t>(
    host: &dyn Host,
    subtopologies: &SortedMap<StrBytes, ConfiguredSubtopology>,
    tasks: impl Iterator<Item = &'t Task>,
) -> Vec<TopicPartition> {
    let mut topics: SortedMap<&StrBytes, Vec<i32>> = SortedMap::new();
    for (subtopology, number) in tasks {
        let Some(subtopology) = subtopologies.get(subtopology) else { continue };
        let sources: SortedSet<&StrBytes> =
            subtopology.source_topics.iter().chain(subtopology.repartition_sources.keys()).collect();
        for topic in sources {
            // A topic with fewer partitions than tasks has no partition for the last tasks.
            if host.topic(topic).is_some_and(|topic| *number < topic.partitions) {
                topics.entry(topic).or_default().push(*number);
            }
        }
    }
    let topics = topics.into_iter().map(|(topic, partitions)| {
        TopicPartition::default().with_topic(TopicName(topic.clone())).with_partitions(partitions)
    });
    topics.collect()
}
