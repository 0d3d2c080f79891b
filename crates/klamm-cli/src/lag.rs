//! `klamm lag`: the lag of every consumer group, and its growth rate.

use std::time::Duration;

use anyhow::{bail, ensure};
use clap::Args;
use klamm_remote::doctor::findings::Area;
use klamm_remote::doctor::observed::{Group, GroupPosition, Observed, PartitionId};
use klamm_remote::doctor::{CollectOptions, collect_groups};
use klamm_sorted::{DynSort as _, SortedMap, SortedSet};
use serde_json::{Value, json};

use crate::client::Bootstrap;
use crate::duration::parse_up_to_a_day;
use crate::help::HelpLayout as _;
use crate::output::{self, Table};

/// Show consumer group lag and its growth rate in any Kafka cluster
#[derive(Args)]
#[command(examples = &[
    "klamm lag --bootstrap-server kafka:9092",
    "klamm lag --group billing --for 30s",
])]
pub(crate) struct Arguments {
    #[command(flatten)]
    bootstrap: Bootstrap,
    /// Show only this group; can be repeated
    #[arg(long, value_name = "GROUP")]
    group: Vec<String>,
    /// Show only this topic, or only some partitions as in orders:0,2; can be repeated
    #[arg(long, value_name = "TOPIC")]
    topic: Vec<String>,
    /// How long to sample; 0s takes one sample and omits the growth rate
    #[arg(long = "for", default_value = "3s", value_name = "DURATION", value_parser = parse_up_to_a_day)]
    watched: Duration,
    /// Timeout for connecting to a broker and for each request
    #[arg(long, default_value = "5s", value_name = "DURATION", value_parser = parse_up_to_a_day)]
    timeout: Duration,
    /// Print one JSON object per group, one per line
    #[arg(long)]
    json: bool,
}

/// A `--topic` filter. An empty `partitions` matches all partitions.
struct TopicFilter {
    topic: String,
    partitions: SortedSet<i32>,
}

impl TopicFilter {
    fn parse(text: &str) -> anyhow::Result<Self> {
        let (topic, partitions) = text.split_once(':').unwrap_or((text, ""));
        let numbers = partitions.split(',').filter(|number| !number.is_empty());
        let partitions: Result<_, _> = numbers.map(str::parse).collect();
        let Ok(partitions) = partitions else {
            bail!("invalid --topic {text:?}: partitions must be numbers, as in orders:0,2");
        };
        Ok(Self { topic: topic.to_owned(), partitions })
    }

    fn matches(&self, partition: &PartitionId) -> bool {
        self.topic == partition.topic
            && (self.partitions.is_empty() || self.partitions.contains(&partition.index))
    }
}

pub(crate) fn run(arguments: &Arguments) -> anyhow::Result<()> {
    ensure!(!arguments.timeout.is_zero(), "--timeout must be greater than 0s");
    let filter =
        arguments.topic.iter().map(|text| TopicFilter::parse(text)).collect::<Result<Vec<_>, _>>()?;
    let (servers, security) = arguments.bootstrap.resolve()?;
    let options = CollectOptions {
        security,
        timeout: arguments.timeout,
        sample_duration: arguments.watched,
        groups: arguments.group.iter().cloned().collect(),
        ..CollectOptions::default()
    };
    let mut observed = collect_groups(&servers, &options)?;
    for gap in &observed.gaps {
        output::warn(&format!("not inspected: {}: {}", gap.what, gap.reason));
    }
    ensure_exist(&observed, &options.groups, &filter)?;
    if !filter.is_empty() {
        for group in observed.groups.iter_mut().flat_map(|sample| &mut sample.groups) {
            group.positions.retain(|partition, _| filter.iter().any(|filter| filter.matches(partition)));
        }
    }
    let mut groups: Vec<_> = observed.latest_groups().iter().collect();
    groups.retain(|group| filter.is_empty() || !group.positions.is_empty() || group.error.is_some());
    groups.dyn_sort_by_key(|group| std::cmp::Reverse(group.known_lag()));
    if arguments.json {
        groups.iter().try_for_each(|group| output::line(&object(&observed, group).to_string()))?;
    } else {
        overview(&observed, &groups).print(false)?;
        if groups.iter().any(|group| !group.positions.is_empty()) {
            output::line("")?;
            partitions(&observed, &groups).print(false)?;
        }
    }
    let is_complete = observed.gaps.iter().all(|gap| gap.area != Area::Groups);
    ensure!(is_complete, "the output is incomplete; run `klamm doctor` for details");
    Ok(())
}

/// Checks that the groups, topics and partitions named on the command line exist.
fn ensure_exist(
    observed: &Observed,
    groups: &SortedSet<String>,
    topics: &[TopicFilter],
) -> anyhow::Result<()> {
    for name in groups {
        if let Some(reason) = observed.unavailable_groups.get(name) {
            bail!("cannot inspect group {name}: {reason}");
        }
        ensure!(
            observed.latest_groups().iter().any(|group| group.name == *name),
            "group {name} does not exist"
        );
    }
    for filter in topics {
        let Some(topic) = observed.topic(&filter.topic) else {
            let or_hidden = if observed.has_hidden_topics {
                ", or this client lacks Describe permission on it"
            } else {
                ""
            };
            bail!("topic {} does not exist{or_hidden}", filter.topic)
        };
        for index in &filter.partitions {
            let exists = topic.partitions.iter().any(|partition| partition.index == *index);
            let (name, number) = (&topic.name, topic.partitions.len());
            ensure!(exists, "topic {name} has no partition {index} (partition count: {number})");
        }
    }
    Ok(())
}

/// Returns the lag growth in records per second, rounded to one decimal place.
fn growth(observed: &Observed, group: &Group, partition: Option<&PartitionId>) -> Option<f64> {
    // Adding 0.0 turns -0.0 into 0.0.
    observed.growth(group, partition).map(|growth| (growth * 10.0).round() / 10.0 + 0.0)
}

/// Formats a growth rate for a table.
fn rate(growth: Option<f64>) -> Value {
    growth
        .map_or(Value::Null, |growth| if growth == 0.0 { "0".into() } else { format!("{growth:+}/s").into() })
}

fn member_count(group: &Group) -> Option<usize> {
    group.members.as_ref().map(SortedMap::len)
}

/// Formats a group's total lag for a table, as a lower bound if part of it is unknown.
fn total(group: &Group) -> Value {
    match (group.lag(), group.known_lag()) {
        (None, known @ 1..) => format!(">={known}").into(),
        (lag, _) => lag.into(),
    }
}

fn overview(observed: &Observed, groups: &[&Group]) -> Table {
    let row = |group: &&Group| {
        vec![
            group.name.as_str().into(),
            group.kind.as_str().into(),
            group.state.as_str().into(),
            member_count(group).into(),
            total(group),
            rate(growth(observed, group, None)),
        ]
    };
    let columns = &["group", "type", "state", "members", "lag", "growth"];
    Table { columns, rows: groups.iter().map(row).collect() }
}

fn partitions(observed: &Observed, groups: &[&Group]) -> Table {
    let row = |group: &Group, partition: &PartitionId, position: &GroupPosition| {
        vec![
            group.name.as_str().into(),
            partition.topic.as_str().into(),
            partition.index.into(),
            position.committed.into(),
            position.log.map(|log| log.end).into(),
            position.lag.into(),
            rate(growth(observed, group, Some(partition))),
            position.status_name().into(),
            position.member.as_deref().unwrap_or_default().into(),
        ]
    };
    let rows = groups.iter().flat_map(|group| {
        group.positions.iter().map(move |(partition, position)| row(group, partition, position))
    });
    let columns = &["group", "topic", "partition", "committed", "end", "lag", "growth", "status", "member"];
    Table { columns, rows: rows.collect() }
}

fn object(observed: &Observed, group: &Group) -> Value {
    let partition = |(partition, position): (&PartitionId, &GroupPosition)| {
        json!({
            "topic": partition.topic, "partition": partition.index, "committed": position.committed,
            "start": position.log.map(|log| log.start), "end": position.log.map(|log| log.end),
            "last_stable": position.log.map(|log| log.last_stable), "status": position.status_name(),
            "lag": position.lag, "growth": growth(observed, group, Some(partition)), "member": position.member,
        })
    };
    json!({
        "group": group.name, "type": group.kind, "state": group.state, "members": member_count(group),
        "coordinator": group.coordinator, "lag": group.lag(), "growth": growth(observed, group, None),
        "known_lag": group.known_lag(), "error": group.error,
        "partitions": group.positions.iter().map(partition).collect::<Vec<_>>(),
    })
}
