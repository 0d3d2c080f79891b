//! `klamm groups`: lists, describes and deletes consumer groups.

use std::collections::{BTreeMap, BTreeSet};

use clap::{Args, Subcommand};
use kafka_protocol::protocol::StrBytes;
use klamm_net_client::client::{CONSUMER_PROTOCOL_TYPE, OFFSETS_TOPIC, assigned_partitions, lag};
use klamm_wire::ErrorCode;
use klamm_wire::messages::consumer_group_describe_response::DescribedGroup as ConsumerGroup;
use klamm_wire::messages::describe_groups_response::DescribedGroup;
use klamm_wire::messages::{
    ConsumerGroupDescribeRequest, DeleteGroupsRequest, DescribeGroupsRequest, GroupId, ListGroupsRequest,
    OffsetFetchRequest,
};
use serde_json::json;

use crate::client::{ClientOptions, Cluster, Connection, check_error};
use crate::errors::for_each_reporting;
use crate::output::{self, Table};

/// List, describe and delete consumer groups in any Kafka cluster
#[derive(Args)]
pub(crate) struct Arguments {
    #[command(flatten)]
    client: ClientOptions,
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
    let mut cluster = arguments.client.connect()?;
    match arguments.action.unwrap_or(Action::List) {
        Action::List => list(&mut cluster, json),
        Action::Describe { group } => describe(&mut cluster, &group, json),
        Action::Delete { groups } => for_each_reporting(groups, |group| {
            let result = cluster.retry(|cluster| delete(cluster, &group));
            output::report_deletion("group", &group, result, json)
        }),
    }
}

/// Prints the groups, then fails if some are missing because they have no coordinator.
fn list(cluster: &mut Cluster, json: bool) -> anyhow::Result<()> {
    cluster.retry(list_coordinated)?.print(json)?;
    let topics =
        cluster.retry(|cluster| cluster.metadata(Some(vec![OFFSETS_TOPIC.to_owned()]), false))?.topics;
    let partitions = topics.iter().flat_map(|topic| &topic.partitions);
    let offline = partitions.filter(|partition| partition.leader_id.0 < 0).count();
    anyhow::ensure!(
        offline == 0,
        "groups may be missing from the list: {OFFSETS_TOPIC} has no leader for {offline} of its partitions; \
         run `klamm doctor` for details"
    );
    Ok(())
}

fn list_coordinated(cluster: &mut Cluster) -> anyhow::Result<Table> {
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

/// A group as its coordinator describes it.
struct Description {
    coordinator: i32,
    group: DescribedGroup,
    /// The details of a group that uses the consumer protocol.
    consumer: Option<ConsumerGroup>,
    /// The committed offset of each partition.
    committed: BTreeMap<(String, i32), i64>,
}

fn fetch_description(cluster: &mut Cluster, name: &str) -> anyhow::Result<Description> {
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
    let response = cluster.broker(coordinator)?.send(7, &request)?;
    check_error(response.error_code, None)?;
    let mut committed = BTreeMap::new();
    for topic in response.topics {
        for partition in topic.partitions {
            check_error(partition.error_code, None)?;
            if partition.committed_offset >= 0 {
                committed
                    .insert((topic.name.to_string(), partition.partition_index), partition.committed_offset);
            }
        }
    }
    Ok(Description { coordinator, group, consumer, committed })
}

fn describe(cluster: &mut Cluster, name: &str, json: bool) -> anyhow::Result<()> {
    let Description { coordinator, group, consumer, committed } =
        cluster.retry(|cluster| fetch_description(cluster, name))?;
    let (kind, state, members, owners) = match &consumer {
        None => ("classic", &group.group_state, group.members.len(), owners(&group)),
        Some(group) => ("consumer", &group.group_state, group.members.len(), consumer_owners(group)),
    };
    let partitions: BTreeSet<_> = committed.keys().chain(owners.keys()).collect();
    let (mut rows, mut logs) = (Vec::new(), BTreeMap::new());
    for key @ (topic, index) in partitions {
        let ranges = logs.entry(topic).or_insert_with(|| {
            cluster.offset_ranges(topic).unwrap_or_else(|error| {
                output::warn(&format!("the lag in {topic} is unknown: {error:#}"));
                BTreeMap::new()
            })
        });
        let (committed, log) = (committed.get(key).copied(), ranges.get(index));
        let (end, lag) = (log.map(|log| log.end), log.and_then(|log| lag(committed, log.start, log.end)));
        // In a table, an unassigned partition has an empty member cell, whereas a missing number is
        // a dash.
        let owner = owners.get(key).cloned();
        let owner = if json { owner.into() } else { owner.unwrap_or_default().into() };
        rows.push(vec![
            topic.as_str().into(),
            (*index).into(),
            committed.into(),
            end.into(),
            lag.into(),
            owner,
        ]);
    }
    let columns = &["topic", "partition", "committed", "end", "lag", "member"];
    let table = Table { columns, rows };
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
    let summary = format!("{name}: {kind}, {state}, {members} members{epochs}, coordinator {coordinator}");
    output::line(&output::sanitize(&summary))?;
    table.print(false)
}

/// Describes a group that uses the consumer protocol. Returns `None` if there is no such group or
/// the broker does not support ConsumerGroupDescribe.
fn describe_consumer(broker: &mut Connection, id: &GroupId) -> anyhow::Result<Option<ConsumerGroup>> {
    if broker.version::<ConsumerGroupDescribeRequest>(0).is_err() {
        return Ok(None);
    }
    let request = ConsumerGroupDescribeRequest::default().with_group_ids(vec![id.clone()]);
    let mut described = broker.send(0, &request)?.groups.into_iter();
    let group = described.find(|group| group.error_code != ErrorCode::GroupIdNotFound.code());
    group
        .map(|group| check_error(group.error_code, group.error_message.as_deref()).map(|()| group))
        .transpose()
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
    if group.protocol_type.as_str() != CONSUMER_PROTOCOL_TYPE {
        return owners;
    }
    for member in &group.members {
        let label = format!("{} {}", member.client_id, member.client_host);
        let Some(assignment) = assigned_partitions(&member.member_assignment) else {
            output::warn(&format!("the assignment of member {} is malformed", member.member_id));
            continue;
        };
        for (topic, partitions) in assignment {
            owners.extend(partitions.into_iter().map(|index| ((topic.clone(), index), label.clone())));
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
