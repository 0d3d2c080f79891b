//! `klamm groups`: lists, describes and deletes consumer groups.

pub(crate) mod requests;

use clap::{Args, Subcommand};
use klamm_common::lag::partition_lag;
use klamm_common::state::GroupType;
use klamm_net::client::blocking::OFFSETS_TOPIC;
use klamm_sorted::{SortedMap, SortedSet};
use serde_json::json;

use self::requests::{Description, Owner};
use crate::client::{ClientOptions, Cluster};
use crate::errors::for_each_reporting;
use crate::help::HelpLayout as _;
use crate::output::{self, Table};

/// List, describe and delete consumer groups in any Kafka cluster
#[derive(Args)]
#[command(examples = &[
    "klamm groups --bootstrap-server kafka:9092",
    "klamm groups describe billing",
])]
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
    #[command(examples = &["klamm groups list --json"])]
    List,
    /// Show a group's partition assignments, committed offsets and lag
    #[command(examples = &["klamm groups describe billing"])]
    Describe {
        /// Group id
        group: String,
    },
    /// Delete empty groups
    #[command(examples = &["klamm groups delete billing"])]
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
            let result = cluster.retry(|cluster| requests::delete(cluster, &group));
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
    let rows = requests::list(cluster)?.into_iter().map(|(group, coordinator)| {
        let kind =
            if group.group_type.is_empty() { GroupType::Classic.name() } else { group.group_type.as_str() };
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
    let Some(Description { coordinator, state, members, owners, consumer, committed }) =
        cluster.retry(|cluster| requests::describe(cluster, name))?
    else {
        anyhow::bail!("no classic or consumer group named {name}");
    };
    let kind = if consumer.is_some() { GroupType::Consumer.name() } else { GroupType::Classic.name() };
    let partitions: SortedSet<_> = committed.keys().chain(owners.keys()).collect();
    let (mut rows, mut logs) = (Vec::new(), SortedMap::new());
    for key @ (topic, index) in partitions {
        let ranges = logs.entry(topic).or_insert_with(|| {
            cluster.offset_ranges(topic).unwrap_or_else(|error| {
                output::warn(&format!("the lag in {topic} is unknown: {error:#}"));
                SortedMap::new()
            })
        });
        let (committed, log) = (committed.get(key).copied(), ranges.get(index));
        let (end, lag) =
            (log.map(|log| log.end), log.and_then(|log| partition_lag(committed, log.start..log.end)));
        // In a table, an unassigned partition has an empty member cell, whereas a missing number is
        // a dash.
        let owner = owners.get(key).map(label);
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
    output::line(&output::printable(&summary))?;
    table.print(false)
}

/// Names a member. The epoch shows whether it is still reconciling.
fn label(Owner { client_id, host, epoch, .. }: &Owner) -> String {
    format!("{client_id} {host}{}", epoch.map(|epoch| format!(" epoch {epoch}")).unwrap_or_default())
}
