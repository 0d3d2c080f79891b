//! `kafka-consumer-groups` (`ConsumerGroupCommand`).

use anyhow::{Context as _, ensure};
use clap::{ArgGroup, Parser};
use klamm_sorted::{SortedMap, SortedSet};

use super::admin::AdminOptions;
use super::session::Session;
use crate::client::Cluster;
use crate::groups::requests;
use crate::output;

/// The minimum width of most columns.
const WIDTH: usize = 15;

/// List, describe or delete consumer groups, or reset their offsets
#[derive(Parser)]
#[command(group(ArgGroup::new("action").required(true)), group(ArgGroup::new("groups")))]
#[command(group(ArgGroup::new("topics")), group(ArgGroup::new("position")))]
pub(super) struct Arguments {
    #[command(flatten)]
    admin: AdminOptions,
    /// List the groups
    #[arg(long, group = "action")]
    list: bool,
    /// Show the offsets and the lag of groups
    #[arg(long, group = "action", requires = "groups")]
    describe: bool,
    /// Delete groups without members
    #[arg(long, group = "action", requires = "groups")]
    delete: bool,
    /// Show new offsets for groups without members; --execute commits them
    #[arg(long, group = "action", requires_all = ["groups", "topics", "position"])]
    reset_offsets: bool,
    /// Group id; can be repeated
    #[arg(long, group = "groups")]
    group: Vec<String>,
    /// Use all groups
    #[arg(long, group = "groups")]
    all_groups: bool,
    /// Topic to reset, optionally with partitions, such as orders:0,1; can be repeated
    #[arg(long, group = "topics", requires = "reset_offsets")]
    topic: Vec<String>,
    /// Reset all partitions for which the group has offsets
    #[arg(long, group = "topics", requires = "reset_offsets")]
    all_topics: bool,
    /// Reset to the earliest offsets
    #[arg(long, group = "position")]
    to_earliest: bool,
    /// Reset to the latest offsets
    #[arg(long, group = "position")]
    to_latest: bool,
    /// Reset to this offset, or to the nearest one in the log
    #[arg(long, group = "position", value_name = "OFFSET")]
    to_offset: Option<i64>,
    /// Commit the new offsets
    #[arg(long, requires = "reset_offsets")]
    execute: bool,
    /// Only show the new offsets, which is the default
    #[arg(long, conflicts_with = "execute")]
    dry_run: bool,
}

pub(super) fn run(arguments: Arguments, session: &mut Session<'_>) -> anyhow::Result<()> {
    let cluster = &mut arguments.admin.connect(session)?;
    let mut groups = arguments.group.clone();
    if groups.is_empty() {
        let listed = cluster.retry(requests::list)?.into_iter().map(|(group, _)| group);
        let consumers = listed.filter(|group| matches!(group.protocol_type.as_str(), "" | "consumer"));
        groups.extend(consumers.map(|group| group.group_id.to_string()));
    }
    if arguments.delete {
        for group in &groups {
            cluster
                .retry(|cluster| requests::delete(cluster, group))
                .with_context(|| format!("group {group}"))?;
        }
        return session.line(&format!(
            "Deletion of requested consumer groups ('{}') was successful.",
            groups.join("', '")
        ));
    }
    groups.iter().try_for_each(|group| match (arguments.list, arguments.describe) {
        (true, _) => session.line(group),
        (_, true) => describe(cluster, group, session),
        _ => arguments.reset(cluster, group, session),
    })
}

fn describe(cluster: &mut Cluster, name: &str, session: &mut Session<'_>) -> anyhow::Result<()> {
    let Some(group) = cluster.retry(|cluster| requests::describe(cluster, name))? else {
        // Kafka's tool also exits with code 0.
        return session.line(&format!("\nError: Consumer group '{name}' does not exist."));
    };
    if group.members == 0 && matches!(session, Session::Process) {
        output::warn(&format!("Consumer group '{name}' has no active members."));
    }
    let header = "GROUP TOPIC PARTITION CURRENT-OFFSET LOG-END-OFFSET LAG CONSUMER-ID HOST CLIENT-ID";
    let mut rows = Vec::new();
    for key @ (topic, index) in SortedSet::from_iter(group.committed.keys().chain(group.owners.keys())) {
        let end = cluster.retry(|cluster| cluster.offset_ranges(topic))?.get(index).map(|log| log.end);
        let committed = group.committed.get(key).copied();
        let numbers = [committed, end, end.zip(committed).map(|(end, committed)| end - committed)];
        let owner = group.owners.get(key).map(|owner| [&owner.member_id, &owner.host, &owner.client_id]);
        let mut row = vec![name.to_owned(), topic.clone(), index.to_string()];
        row.extend(numbers.map(|number| number.map_or_else(|| "-".to_owned(), |number| number.to_string())));
        row.extend(owner.map_or(["-"; 3], |names| names.map(|name| name.as_str())).map(str::to_owned));
        rows.push(row);
    }
    if rows.is_empty() { Ok(()) } else { session.line(&table(header, rows)) }
}

impl Arguments {
    fn reset(&self, cluster: &mut Cluster, name: &str, session: &mut Session<'_>) -> anyhow::Result<()> {
        let group = cluster.retry(|cluster| requests::describe(cluster, name))?;
        if let Some(group) = &group {
            let state = &group.state;
            ensure!(
                group.members == 0,
                "Assignments can only be reset if the group '{name}' is inactive, but the current state is {state}."
            );
        }
        // An empty set stands for all partitions.
        let mut selected: SortedMap<&str, SortedSet<i32>> = SortedMap::new();
        for (topic, index) in
            group.iter().filter(|_| self.all_topics).flat_map(|group| group.committed.keys())
        {
            selected.entry(topic).or_default().insert(*index);
        }
        for text in &self.topic {
            let (topic, indexes) = text.split_once(':').unwrap_or((text, ""));
            let indexes: Result<Vec<i32>, _> = indexes.split_terminator(',').map(str::parse).collect();
            selected
                .entry(topic)
                .or_default()
                .extend(indexes.with_context(|| format!("invalid partitions in {text}"))?);
        }
        let mut rows = Vec::new();
        for (topic, indexes) in selected {
            cluster.topic(topic, false)?;
            let mut logs = cluster.retry(|cluster| cluster.offset_ranges(topic))?;
            ensure!(
                indexes.iter().all(|index| logs.contains_key(index)),
                "topic {topic} lacks one of the partitions {indexes:?}"
            );
            logs.retain(|index, _| indexes.is_empty() || indexes.contains(index));
            let target = self.to_offset.unwrap_or(if self.to_latest { i64::MAX } else { 0 });
            let offsets = SortedMap::from_iter(
                logs.into_iter().map(|(index, log)| (index, target.min(log.end).max(log.start))),
            );
            if self.execute {
                cluster.retry(|cluster| requests::commit(cluster, name, topic, &offsets))?;
            }
            rows.extend(offsets.iter().map(|(index, offset)| {
                vec![name.to_owned(), topic.to_owned(), index.to_string(), offset.to_string()]
            }));
        }
        session.line(&table("GROUP TOPIC PARTITION NEW-OFFSET", rows))
    }
}

/// Formats a table as Kafka's tool does, with an empty line first. The third column is narrower.
fn table(header: &str, mut rows: Vec<Vec<String>>) -> String {
    rows.insert(0, header.split(' ').map(str::to_owned).collect());
    let width = |column: usize| {
        rows.iter().map(|row| row[column].len()).fold(if column == 2 { 10 } else { WIDTH }, usize::max)
    };
    let line = |row: &Vec<String>| {
        let cells = row.iter().enumerate().map(|(column, cell)| format!("{cell:0$}", width(column)));
        format!("\n{}", Vec::from_iter(cells).join(" ").trim_end())
    };
    rows.iter().map(line).collect()
}
