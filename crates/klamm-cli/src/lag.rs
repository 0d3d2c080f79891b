//! `klamm lag`: the lag of every consumer group, and its growth rate.

use std::collections::BTreeSet;
use std::time::Duration;

use anyhow::{bail, ensure};
use clap::Args;
use klamm_doctor::observed::{Group, Observed, PartitionId, Place};
use klamm_doctor::{Wishes, look_at_groups};
use serde_json::{Value, json};

use crate::client::Bootstrap;
use crate::doctor::time;
use crate::output::{self, Table};

/// Show consumer group lag and its growth rate in any Kafka cluster
#[derive(Args)]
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
    #[arg(long = "for", default_value = "3s", value_name = "TIME", value_parser = time)]
    watched: Duration,
    /// Timeout for connecting to a broker and for each request
    #[arg(long, default_value = "5s", value_name = "TIME", value_parser = time)]
    timeout: Duration,
    /// Print one JSON object per group, one per line
    #[arg(long)]
    json: bool,
}

/// A `--topic` filter. An empty `partitions` matches all partitions.
struct Wanted {
    topic: String,
    partitions: BTreeSet<i32>,
}

impl Wanted {
    fn parse(text: &str) -> anyhow::Result<Self> {
        let (topic, partitions) = text.split_once(':').unwrap_or((text, ""));
        let numbers = partitions.split(',').filter(|number| !number.is_empty());
        let partitions: Result<_, _> = numbers.map(str::parse).collect();
        let Ok(partitions) = partitions else {
            bail!("invalid --topic {text:?}: partitions must be numbers, as in orders:0,2");
        };
        Ok(Self { topic: topic.to_owned(), partitions })
    }

    fn has(&self, partition: &PartitionId) -> bool {
        self.topic == partition.topic
            && (self.partitions.is_empty() || self.partitions.contains(&partition.index))
    }
}

pub(crate) fn run(arguments: &Arguments) -> anyhow::Result<()> {
    ensure!(!arguments.timeout.is_zero(), "--timeout must be greater than 0s");
    let wanted = arguments.topic.iter().map(|text| Wanted::parse(text)).collect::<Result<Vec<_>, _>>()?;
    let (at, access) = arguments.bootstrap.place()?;
    let wishes = Wishes {
        access,
        patience: arguments.timeout,
        watch: arguments.watched,
        groups: arguments.group.iter().cloned().collect(),
        ..Wishes::default()
    };
    let mut seen = look_at_groups(&at, &wishes)?;
    for broker in &seen.brokers {
        if let Some(why) = &broker.unreachable {
            eprintln!(
                "klamm: broker {} is unreachable, so its groups and partitions are missing: {why}",
                broker.id
            );
        }
    }
    for gap in &seen.gaps {
        eprintln!("klamm: not inspected: {}: {}", gap.what, gap.why);
    }
    check(&seen, &wishes.groups, &wanted)?;
    if !wanted.is_empty() {
        for group in seen.groups.iter_mut().flat_map(|look| &mut look.groups) {
            group.positions.retain(|partition, _| wanted.iter().any(|wanted| wanted.has(partition)));
        }
    }
    let mut groups: Vec<_> = seen.groups_now().iter().collect();
    groups.retain(|group| wanted.is_empty() || !group.positions.is_empty());
    groups.sort_by_key(|group| std::cmp::Reverse(group.lag()));
    if arguments.json {
        return groups.iter().try_for_each(|group| output::line(&object(&seen, group).to_string()));
    }
    overview(&seen, &groups).print(false)?;
    if groups.iter().any(|group| !group.positions.is_empty()) {
        output::line("")?;
        partitions(&seen, &groups).print(false)?;
    }
    Ok(())
}

/// Checks that the groups, topics and partitions named on the command line exist.
fn check(seen: &Observed, groups: &BTreeSet<String>, topics: &[Wanted]) -> anyhow::Result<()> {
    for name in groups {
        ensure!(seen.groups_now().iter().any(|group| group.name == *name), "group {name} does not exist");
    }
    for wanted in topics {
        let topic = seen.topics.iter().find(|topic| topic.name == wanted.topic);
        let Some(topic) = topic else { bail!("topic {} does not exist", wanted.topic) };
        for index in &wanted.partitions {
            let has = topic.partitions.iter().any(|partition| partition.index == *index);
            let (name, number) = (&topic.name, topic.partitions.len());
            ensure!(has, "topic {name} has no partition {index} (partition count: {number})");
        }
    }
    Ok(())
}

/// Returns the lag growth in records per second, rounded to one decimal place.
fn growth(seen: &Observed, group: &Group, partition: Option<&PartitionId>) -> Option<f64> {
    // Adding 0.0 turns -0.0 into 0.0.
    seen.growth(group, partition).map(|growth| (growth * 10.0).round() / 10.0 + 0.0)
}

/// Formats a growth rate for a table.
fn rate(growth: Option<f64>) -> Value {
    growth
        .map_or(Value::Null, |growth| if growth == 0.0 { "0".into() } else { format!("{growth:+}/s").into() })
}

fn overview(seen: &Observed, groups: &[&Group]) -> Table {
    let row = |group: &&Group| {
        vec![
            output::plain(&group.name).into(),
            group.kind.as_str().into(),
            group.state.as_str().into(),
            group.members.len().into(),
            group.lag().into(),
            rate(growth(seen, group, None)),
        ]
    };
    let columns = &["group", "type", "state", "members", "lag", "growth"];
    Table { columns, rows: groups.iter().map(row).collect() }
}

fn partitions(seen: &Observed, groups: &[&Group]) -> Table {
    let row = |group: &Group, partition: &PartitionId, place: &Place| {
        vec![
            output::plain(&group.name).into(),
            partition.topic.as_str().into(),
            partition.index.into(),
            place.committed.into(),
            place.end.into(),
            place.lag.into(),
            rate(growth(seen, group, Some(partition))),
            output::plain(place.member.as_deref().unwrap_or_default()).into(),
        ]
    };
    let rows = groups
        .iter()
        .flat_map(|group| group.positions.iter().map(move |(partition, place)| row(group, partition, place)));
    let columns = &["group", "topic", "partition", "committed", "end", "lag", "growth", "member"];
    Table { columns, rows: rows.collect() }
}

fn object(seen: &Observed, group: &Group) -> Value {
    let partition = |(partition, place): (&PartitionId, &Place)| {
        json!({
            "topic": partition.topic, "partition": partition.index, "committed": place.committed, "end": place.end,
            "lag": place.lag, "growth": growth(seen, group, Some(partition)), "member": place.member,
        })
    };
    json!({
        "group": group.name, "type": group.kind, "state": group.state, "members": group.members.len(),
        "coordinator": group.coordinator, "lag": group.lag(), "growth": growth(seen, group, None),
        "partitions": group.positions.iter().map(partition).collect::<Vec<_>>(),
    })
}
