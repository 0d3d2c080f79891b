//! `klamm groups`: lists, describes and deletes consumer groups.

use std::collections::BTreeMap;

use clap::{Args, Subcommand};
use kafka_protocol::protocol::StrBytes;
use klamm_doctor::collect::assigned_partitions;
use klamm_wire::messages::consumer_group_describe_response::DescribedGroup as ConsumerGroup;
use klamm_wire::messages::describe_groups_response::DescribedGroup;
use klamm_wire::messages::{
    ConsumerGroupDescribeRequest, DeleteGroupsRequest, DescribeGroupsRequest, GroupId, ListGroupsRequest,
    OffsetFetchRequest,
};
use serde_json::json;

use crate::client::{Bootstrap, Cluster, Connection, OffsetSpec, check_error};
use crate::errors::for_each_reporting;
use crate::output::{self, Table};

/// List, describe and delete consumer groups in any Kafka cluster
#[derive(Args)]
pub(crate) struct Arguments {
    #[command(flatten)]
    bootstrap: Bootstrap,
    /// Print one JSON object per line
    #[arg(long, global = true)]
    json: bool,
    #[command(subcommand)]
    action: Option<Action>,
}

#[derive(Subcommand)]
enum Action {
    /// List all groups (default)
    List,
    /// Show a group's partition assignments, committed offsets and lag
    Describe {
        /// Group id
        group: String,
    },
    /// Delete empty groups
    Delete {
        /// Group ids
        #[arg(required = true)]
        groups: Vec<String>,
    },
}

pub(crate) fn run(arguments: Arguments) -> anyhow::Result<()> {
    let json = arguments.json;
    let mut cluster = arguments.bootstrap.connect()?;
    match arguments.action.unwrap_or(Action::List) {
        Action::List => list(&mut cluster)?.print(json),
        Action::Describe { group } => describe(&mut cluster, &group, json),
        Action::Delete { groups } => for_each_reporting(groups, |group| {
            let result = delete(&mut cluster, &group);
            output::report_deletion("group", &group, result, json)
        }),
    }
}

fn list(cluster: &mut Cluster) -> anyhow::Result<Table> {
    let mut groups = Vec::new();
    for broker in cluster.broker_ids()? {
        // Version 5 added the group type. With older versions, every group is a classic group.
        let response = cluster.broker(broker)?.send(5, &ListGroupsRequest::default())?;
        check_error(response.error_code, None)?;
        groups.extend(response.groups.into_iter().map(|group| (group, broker)));
    }
    groups.sort_by(|(a, _), (b, _)| a.group_id.cmp(&b.group_id));
    let rows = groups.into_iter().map(|(group, coordinator)| {
        let kind = if group.group_type.is_empty() { "classic" } else { group.group_type.as_str() };
        vec![
            group.group_id.as_str().into(),
            kind.into(),
            group.group_state.as_str().into(),
            group.protocol_type.as_str().into(),
            coordinator.into(),
        ]
    });
    let columns = &["group", "type", "state", "protocol", "coordinator"];
    Ok(Table { columns, rows: rows.collect() })
}

fn describe(cluster: &mut Cluster, name: &str, json: bool) -> anyhow::Result<()> {
    let coordinator = cluster.coordinator(name)?;
    let id = GroupId(StrBytes::from_string(name.to_owned()));
    let request = DescribeGroupsRequest::default().with_groups(vec![id.clone()]);
    let described = cluster.broker(coordinator)?.send(5, &request)?.groups.into_iter().next();
    let Some(group) = described else {
        anyhow::bail!("the coordinator's response does not contain group {name}")
    };
    check_error(group.error_code, group.error_message.as_deref())?;
    // DescribeGroups reports a non-classic group as `Dead`.
    let consumer = match group.group_state.as_str() {
        "Dead" => describe_consumer(cluster.broker(coordinator)?, &id)?,
        _ => None,
    };
    if consumer.is_none() && group.group_state.as_str() == "Dead" {
        anyhow::bail!("no classic or consumer group named {name}");
    }
    let request = OffsetFetchRequest::default().with_group_id(id).with_topics(None);
    let committed = cluster.broker(coordinator)?.send(7, &request)?;
    check_error(committed.error_code, None)?;
    let (kind, state, members, mut owners) = match &consumer {
        None => ("classic", &group.group_state, group.members.len(), owners(&group)),
        Some(group) => ("consumer", &group.group_state, group.members.len(), consumer_owners(group)),
    };
    let mut rows = Vec::new();
    for topic in committed.topics {
        let topic_name = topic.name.to_string();
        let mut partitions =
            cluster.topic(&topic_name, false).map(|topic| topic.partitions).unwrap_or_default();
        partitions.retain(|partition| partition.leader >= 0);
        let ends = cluster.offsets(&topic_name, &partitions, OffsetSpec::Latest).unwrap_or_default();
        for partition in topic.partitions {
            let index = partition.partition_index;
            let owner = owners.remove(&(topic_name.clone(), index));
            let end = ends.get(&index).copied();
            let lag = end.map(|end| (end - partition.committed_offset).max(0));
            rows.push((topic_name.clone(), index, Some(partition.committed_offset), end, lag, owner));
        }
    }
    rows.extend(
        owners
            .into_iter()
            .map(|((topic, partition), owner)| (topic, partition, None, None, None, Some(owner))),
    );
    rows.sort();
    let row = |(topic, partition, committed, end, lag, owner): (
        String,
        i32,
        Option<i64>,
        Option<i64>,
        Option<i64>,
        Option<String>,
    )| {
        // In a table, an unassigned partition has an empty member cell, whereas a missing number is
        // a dash.
        let owner = if json { owner.into() } else { owner.unwrap_or_default().into() };
        vec![topic.into(), partition.into(), committed.into(), end.into(), lag.into(), owner]
    };
    let columns = &["topic", "partition", "committed", "end", "lag", "member"];
    let table = Table { columns, rows: rows.into_iter().map(row).collect() };
    if json {
        let object = json!({
            "group": name, "type": kind, "state": state.as_str(), "members": members, "coordinator": coordinator,
            "partitions": table.objects(),
        });
        return output::line(&object.to_string());
    }
    let epochs = consumer.as_ref().map_or_else(String::new, |group| {
        let (epoch, target) = (group.group_epoch, group.assignment_epoch);
        format!(", group epoch {epoch}, assignment epoch {target}, {}", group.assignor_name)
    });
    output::line(&format!("{name}: {kind}, {state}, {members} members{epochs}, coordinator {coordinator}"))?;
    table.print(false)
}

/// Describes a group that uses the consumer protocol. Returns `None` if there is no such group or
/// the broker does not support ConsumerGroupDescribe.
fn describe_consumer(broker: &mut Connection, id: &GroupId) -> anyhow::Result<Option<ConsumerGroup>> {
    if broker.version::<ConsumerGroupDescribeRequest>(0).is_err() {
        return Ok(None);
    }
    let request = ConsumerGroupDescribeRequest::default().with_group_ids(vec![id.clone()]);
    let described = broker.send(0, &request)?.groups.into_iter().next();
    Ok(described.filter(|group| group.error_code == 0))
}

/// Maps each partition to its member in a consumer-protocol group. Includes the member epoch,
/// because the member may still be reconciling.
fn consumer_owners(group: &ConsumerGroup) -> BTreeMap<(String, i32), String> {
    let mut owners = BTreeMap::new();
    for member in &group.members {
        let label = format!("{} {} epoch {}", member.client_id, member.client_host, member.member_epoch);
        for topic in &member.assignment.topic_partitions {
            for partition in &topic.partitions {
                owners.insert((topic.topic_name.to_string(), *partition), label.clone());
            }
        }
    }
    owners
}

/// Maps each partition to its member in a classic group.
fn owners(group: &DescribedGroup) -> BTreeMap<(String, i32), String> {
    let mut owners = BTreeMap::new();
    for member in &group.members {
        let label = format!("{} {}", member.client_id, member.client_host);
        for partition in assigned_partitions(&member.member_assignment) {
            owners.insert((partition.topic, partition.index), label.clone());
        }
    }
    owners
}

fn delete(cluster: &mut Cluster, group: &str) -> anyhow::Result<()> {
    let coordinator = cluster.coordinator(group)?;
    let id = GroupId(StrBytes::from_string(group.to_owned()));
    let request = DeleteGroupsRequest::default().with_groups_names(vec![id]);
    let results = cluster.broker(coordinator)?.send(2, &request)?.results;
    results.iter().try_for_each(|result| check_error(result.error_code, None))
}
