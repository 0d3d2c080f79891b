//! `kafka-console-consumer` (`ConsoleConsumer`). It uses the offsets of a group, but does not join
//! it.

use std::io::Write as _;
use std::path::PathBuf;
use std::time::{Duration, Instant};

use anyhow::{bail, ensure};
use clap::Parser;

use super::admin;
use super::session::Session;
use crate::consume::{Consumer, ConsumerRecord};
use crate::groups::requests;
use crate::output;

/// Print the records of a topic
#[derive(Parser)]
pub(super) struct Arguments {
    /// Comma-separated list of bootstrap brokers
    #[arg(long, value_name = "HOST:PORT")]
    bootstrap_server: String,
    /// Client properties file; the security settings, group.id and auto.offset.reset apply
    #[arg(long, visible_alias = "consumer.config", value_name = "FILE")]
    command_config: Option<PathBuf>,
    /// Set a client property, which overrides the file; can be repeated
    #[arg(long, visible_alias = "consumer-property", value_name = "KEY=VALUE", value_parser = super::key_value)]
    command_property: Vec<(String, String)>,
    /// Continue from this group's offsets, and commit them; the group must have no members
    #[arg(long, conflicts_with = "partition")]
    group: Option<String>,
    /// Topic to read
    #[arg(long)]
    topic: String,
    /// Start at the earliest offset instead of the latest
    #[arg(long)]
    from_beginning: bool,
    /// Read only this partition
    #[arg(long)]
    partition: Option<i32>,
    /// Start position in that partition: earliest, latest, or an offset
    #[arg(long, requires = "partition", conflicts_with = "from_beginning")]
    offset: Option<String>,
    /// Exit after this many records
    #[arg(long, value_name = "N")]
    max_messages: Option<u64>,
    /// Exit if no record arrives within this time
    #[arg(long, value_name = "MS")]
    timeout_ms: Option<u64>,
    /// Set print.timestamp, print.partition, print.offset, print.headers, print.key, print.value,
    /// key.separator, line.separator, headers.separator or null.literal; can be repeated
    #[arg(long, visible_alias = "property", value_name = "KEY=VALUE", value_parser = super::key_value)]
    formatter_property: Vec<(String, String)>,
}

pub(super) fn run(arguments: Arguments, session: &mut Session<'_>) -> anyhow::Result<()> {
    let formatter = MessageFormatter::new(arguments.formatter_property)?;
    let (config, properties) = (arguments.command_config.as_deref(), &arguments.command_property);
    let mut cluster = session.connect(&arguments.bootstrap_server, config, properties)?;
    if admin::property("isolation.level", config, properties)?.is_some_and(|level| level == "read_committed")
    {
        bail!("klamm's version of kafka-console-consumer does not support isolation.level=read_committed");
    }
    let partitions = cluster.topic(&arguments.topic, true)?.partitions;
    let print = Box::new(move |record: &ConsumerRecord<'_>| formatter.print(record));
    let mut consumer = Consumer::new(&arguments.topic, partitions, arguments.partition, print)?;
    let is_earliest =
        admin::property("auto.offset.reset", config, properties)?.is_some_and(|reset| reset == "earliest");
    let start = if arguments.from_beginning || is_earliest { "earliest" } else { "latest" };
    consumer.seek(&mut cluster, arguments.offset.as_deref().unwrap_or(start))?;
    let group = arguments
        .group
        .or(admin::property("group.id", config, properties)?)
        .filter(|_| arguments.partition.is_none());
    if let Some(group) = &group
        && let Some(description) = cluster.retry(|cluster| requests::describe(cluster, group))?
    {
        ensure!(
            description.members == 0,
            "group {group} has members, and klamm's version of this tool cannot join it"
        );
        for ((topic, index), offset) in &description.committed {
            if *topic == arguments.topic {
                consumer.positions.insert(*index, *offset);
            }
        }
    }
    let mut committed = None;

    let limit = arguments.max_messages.unwrap_or(u64::MAX);
    let timeout = arguments.timeout_ms.map_or(Duration::MAX, Duration::from_millis);
    let mut last_record = Instant::now();
    consumer.remaining = limit;
    while consumer.remaining > 0 {
        let remaining = consumer.remaining;
        consumer.poll(&mut cluster)?;
        if let Some(group) = group.as_ref().filter(|_| committed.as_ref() != Some(&consumer.positions)) {
            cluster
                .retry(|cluster| requests::commit(cluster, group, &arguments.topic, &consumer.positions))?;
            committed = Some(consumer.positions.clone());
        }
        if consumer.remaining < remaining {
            last_record = Instant::now();
        } else if last_record.elapsed() >= timeout {
            // Kafka's tool also exits with code 0.
            output::warn(&format!("no record arrived within {timeout:?}"));
            break;
        }
    }
    eprintln!("Processed a total of {} messages", limit - consumer.remaining);
    Ok(())
}

/// The output format (`DefaultMessageFormatter`).
struct MessageFormatter {
    /// Whether each of [`Self::COLUMNS`] is printed.
    prints: [bool; 6],
    key_separator: String,
    line_separator: String,
    headers_separator: String,
    null_literal: String,
}

impl MessageFormatter {
    const COLUMNS: [&str; 6] =
        ["print.timestamp", "print.partition", "print.offset", "print.headers", "print.key", "print.value"];

    fn new(properties: Vec<(String, String)>) -> anyhow::Result<Self> {
        let mut formatter = Self {
            prints: Self::COLUMNS.map(|column| column == "print.value"),
            key_separator: "\t".to_owned(),
            line_separator: "\n".to_owned(),
            headers_separator: ",".to_owned(),
            null_literal: "null".to_owned(),
        };
        for (key, value) in properties {
            match (&*key, Self::COLUMNS.iter().position(|column| *column == key)) {
                (_, Some(column)) => formatter.prints[column] = value.trim().eq_ignore_ascii_case("true"),
                ("key.separator", _) => formatter.key_separator = value,
                ("line.separator", _) => formatter.line_separator = value,
                ("headers.separator", _) => formatter.headers_separator = value,
                ("null.literal", _) => formatter.null_literal = value,
                _ => bail!(
                    "klamm's version of kafka-console-consumer does not support the property {key}; see \
                     `kafka-console-consumer --help`"
                ),
            }
        }
        Ok(formatter)
    }

    fn print(&self, fetched: &ConsumerRecord<'_>) -> anyhow::Result<()> {
        let record = &fetched.record;
        let or_null = |bytes: Option<&[u8]>| bytes.unwrap_or(self.null_literal.as_bytes()).to_vec();
        let headers: Vec<_> =
            record.headers.iter().map(|it| [it.key, b":", &or_null(it.value)].concat()).collect();
        let timestamp_type = if fetched.is_log_append_time { "LogAppendTime" } else { "CreateTime" };
        let columns = [
            format!("{timestamp_type}:{}", fetched.timestamp).into_bytes(),
            format!("Partition:{}", fetched.partition).into_bytes(),
            format!("Offset:{}", fetched.offset).into_bytes(),
            if headers.is_empty() {
                b"NO_HEADERS".to_vec()
            } else {
                headers.join(self.headers_separator.as_bytes())
            },
            or_null(record.key),
            or_null(record.value),
        ];
        let columns: Vec<_> =
            columns.into_iter().zip(self.prints).filter_map(|(it, prints)| prints.then_some(it)).collect();
        let mut stdout = output::stdout();
        if !columns.is_empty() {
            stdout.write_all(&columns.join(self.key_separator.as_bytes()))?;
            stdout.write_all(self.line_separator.as_bytes())?;
        }
        stdout.flush()?;
        Ok(output::ensure_open()?)
    }
}
