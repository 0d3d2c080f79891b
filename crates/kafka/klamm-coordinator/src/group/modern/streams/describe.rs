//! StreamsGroupDescribe (Kafka's `StreamsGroup.asDescribedGroup`).

use klamm_common::Rejection;
use klamm_sorted::{DynSort as _, SortedMap};
use klamm_wire::StrBytes;
use klamm_wire::internal::offsets::streams_group_topology_value::TopicInfo as StoredTopic;
use klamm_wire::messages::streams_group_describe_response::{
    Assignment, DescribedGroup, Endpoint, KeyValue, Member, Subtopology, TaskIds, TaskOffset, TopicInfo,
    Topology,
};
use klamm_wire::messages::{GroupId, TopicName};

use super::assignor;
use super::group::StreamsGroup;
use super::member::StreamsMember;
use super::tasks::{Task, by_subtopology};
use crate::group::rejections::not_of_type;
use crate::group::shard::Shard;

impl Shard {
    /// Describes a streams group.
    pub(crate) fn describe_streams(&self, id: &StrBytes) -> Result<DescribedGroup, Rejection> {
        let Some(group) = self.groups.streams(id) else {
            return Err(not_of_type(id, "streams", self.groups.contains(id)));
        };
        Ok(DescribedGroup::default()
            .with_group_id(GroupId::from(id.clone()))
            .with_assignor_name(Some(StrBytes::from_static_str(assignor::NAME)))
            .with_group_epoch(group.metadata.epoch)
            .with_group_state(StrBytes::from_static_str(group.state().name()))
            .with_assignment_epoch(group.target.0)
            .with_topology(topology(group))
            .with_members(group.members().map(|member| described(group, member)).collect()))
    }
}

/// Describes the topology with resolved partition counts, or as the members reported it while
/// topics are missing.
fn topology(group: &StreamsGroup) -> Option<Topology> {
    let reported = group.topology.as_ref()?;
    let ready = group.transient.configured.as_ref().and_then(|configured| configured.ready());
    let subtopologies: Vec<Subtopology> = match ready {
        Some(subtopologies) => subtopologies
            .iter()
            .map(|(id, subtopology)| {
                Subtopology::default()
                    .with_subtopology_id(id.clone())
                    .with_source_topics(names(subtopology.source_topics.iter()))
                    .with_repartition_sink_topics(names(subtopology.repartition_sinks.iter()))
                    .with_repartition_source_topics(topics(subtopology.repartition_sources.values()))
                    .with_state_changelog_topics(topics(subtopology.changelogs.values()))
            })
            .collect(),
        None => reported
            .subtopologies
            .iter()
            .map(|(id, subtopology)| {
                Subtopology::default()
                    .with_subtopology_id(id.clone())
                    .with_source_topics(names(subtopology.source_topics.iter()))
                    .with_repartition_sink_topics(names(subtopology.repartition_sink_topics.iter()))
                    .with_repartition_source_topics(topics(subtopology.repartition_source_topics.iter()))
                    .with_state_changelog_topics(topics(subtopology.state_changelog_topics.iter()))
            })
            .collect(),
    };
    Some(Topology::default().with_epoch(reported.epoch).with_subtopologies(Some(subtopologies)))
}

fn names<'t>(topics: impl Iterator<Item = &'t StrBytes>) -> Vec<TopicName> {
    let mut names: Vec<TopicName> = topics.cloned().map(TopicName).collect();
    names.dyn_sort();
    names
}

fn topics<'t>(topics: impl Iterator<Item = &'t StoredTopic>) -> Vec<TopicInfo> {
    let described = topics.map(|topic| {
        let configs = topic.topic_configs.iter();
        TopicInfo::default()
            .with_name(TopicName(topic.name.clone()))
            .with_partitions(topic.partitions)
            .with_replication_factor(topic.replication_factor)
            .with_topic_configs(configs.map(|config| pair(&config.key, &config.value)).collect())
    });
    let mut described: Vec<TopicInfo> = described.collect();
    described.dyn_sort_by(|a, b| a.name.cmp(&b.name));
    described
}

fn pair(key: &StrBytes, value: &StrBytes) -> KeyValue {
    KeyValue::default().with_key(key.clone()).with_value(value.clone())
}

fn described(group: &StreamsGroup, member: &StreamsMember) -> Member {
    let target = group.target_of(&member.id);
    let reported = group.transient.offsets.get(&member.id).cloned().unwrap_or_default();
    let endpoint = member.endpoint.clone();
    Member::default()
        .with_member_id(member.id.clone())
        .with_member_epoch(member.epoch)
        .with_instance_id(member.instance_id.clone())
        .with_rack_id(member.rack_id.clone())
        .with_client_id(member.client_id.clone())
        .with_client_host(member.client_host.clone())
        .with_topology_epoch(member.topology_epoch)
        .with_process_id(member.process_id.clone())
        .with_user_endpoint(endpoint.map(|(host, port)| Endpoint::default().with_host(host).with_port(port)))
        .with_client_tags(member.tags.iter().map(|(key, value)| pair(key, value)).collect())
        .with_task_offsets(offsets(&reported.positions))
        .with_task_end_offsets(offsets(&reported.end_offsets))
        .with_assignment(
            Assignment::default()
                .with_active_tasks(tasks(member.assigned.active.keys()))
                .with_standby_tasks(tasks(&member.assigned.standby)),
        )
        .with_target_assignment(
            Assignment::default()
                .with_active_tasks(tasks(&target.active))
                .with_standby_tasks(tasks(&target.standby)),
        )
}

fn tasks<'t>(tasks: impl IntoIterator<Item = &'t Task>) -> Vec<TaskIds> {
    let ids = by_subtopology(tasks)
        .map(|(id, partitions)| TaskIds::default().with_subtopology_id(id).with_partitions(partitions));
    ids.collect()
}

fn offsets(reported: &SortedMap<Task, i64>) -> Vec<TaskOffset> {
    let offsets = reported.iter().map(|((subtopology, partition), offset)| {
        TaskOffset::default()
            .with_subtopology_id(subtopology.clone())
            .with_partition(*partition)
            .with_offset(*offset)
    });
    offsets.collect()
}
