//! `klamm consume`: prints a topic's records.

use std::io::Write as _;

use anyhow::{Context as _, bail};
use clap::Args;
use kafka_protocol::protocol::StrBytes;
use klamm_common::{printable, printable_lines};
use klamm_server::records::record::to_json;
use klamm_sorted::SortedMap;
use klamm_wire::messages::fetch_request::{FetchPartition, FetchTopic};
use klamm_wire::messages::fetch_response::PartitionData;
use klamm_wire::messages::{BrokerId, FetchRequest, TopicName};
use klamm_wire::record::batch::BatchIter;
use klamm_wire::{ErrorCode, Record};

use crate::client::{ClientOptions, Cluster, OffsetSpec, Partition, check_error};
use crate::errors::UsageError;
use crate::help::{Group, HelpLayout as _};
use crate::schemas::{Decoded, Decoder, RegistryOptions};

/// Maximum decompressed size of a batch.
const MAX_DECOMPRESSED_BYTES: usize = 1 << 30;

/// The headings of `--help`.
const OPTION_GROUPS: &[Group] = &[
    Group { heading: "Records", members: &["from", "from_beginning", "partition", "count", "exit"] },
    Group {
        heading: "Connection",
        members: &["bootstrap", "command_config", "retry_timeout", "schema_registry"],
    },
];

/// Print the records of a topic in any Kafka cluster, and wait for new ones until Ctrl-C
#[derive(Args)]
#[command(option_groups = OPTION_GROUPS)]
#[command(main_options = &["from", "count", "exit", "json", "bootstrap", "command_config"])]
#[command(examples = &[
    "klamm consume orders --exit         # print all records, and exit",
    "klamm consume orders --from latest  # wait for new records",
])]
pub(crate) struct Arguments {
    #[command(flatten)]
    client: ClientOptions,
    /// Topic to read
    topic: String,
    /// Start position: earliest, latest, or an offset
    #[arg(long, default_value = "earliest")]
    from: String,
    /// Start at the earliest offset; same as `--from earliest`
    #[arg(long, conflicts_with = "from")]
    from_beginning: bool,
    /// Read only this partition
    #[arg(long)]
    partition: Option<i32>,
    /// Exit after this many records
    #[arg(long)]
    count: Option<u64>,
    /// Exit at the end of the topic
    #[arg(long, short = 'e')]
    exit: bool,
    /// Print one JSON object per line; data that is not UTF-8 is also given as base64
    #[arg(long)]
    json: bool,
    /// Print only the raw bytes of each value, followed by a newline
    #[arg(long, conflicts_with_all = ["json", "schema_registry"])]
    raw: bool,
    #[command(flatten)]
    registry: RegistryOptions,
}

/// The output format for records.
#[derive(Clone, Copy)]
enum OutputFormat {
    /// Partition, offset, key and value.
    Text,
    /// One JSON object per record.
    Json,
    /// Only the value's bytes.
    Raw,
}

pub(crate) fn run(arguments: &Arguments) -> anyhow::Result<()> {
    let (mut cluster, config) = arguments.client.connect_with_config()?;
    let name = &arguments.topic;
    let format = match (arguments.json, arguments.raw) {
        (true, _) => OutputFormat::Json,
        (false, true) => OutputFormat::Raw,
        (false, false) => OutputFormat::Text,
    };
    let partitions = cluster.topic(name, false)?.partitions;
    let mut decoder = Decoder::new(&arguments.registry, &config, arguments.client.retry_timeout, name)?
        .filter(|_| !arguments.raw);
    let print = Box::new(move |fetched: &ConsumerRecord<'_>| {
        let decoded = decoder.as_mut().map(|decoder| decoder.decode(&fetched.record)).transpose()?;
        format.print(fetched, decoded.unwrap_or_default())
    });
    let mut consumer = Consumer::new(name, partitions, arguments.partition, print)?;
    consumer.remaining = arguments.count.unwrap_or(u64::MAX);
    consumer.seek(&mut cluster, if arguments.from_beginning { "earliest" } else { &arguments.from })?;
    let ends = if arguments.exit { Some(consumer.offsets(&mut cluster, OffsetSpec::Latest)?) } else { None };
    while consumer.remaining > 0 && !ends.as_ref().is_some_and(|ends| consumer.has_reached(ends)) {
        consumer.poll(&mut cluster)?;
    }
    Ok(())
}

/// A fetched record.
pub(crate) struct ConsumerRecord<'a> {
    pub(crate) partition: i32,
    pub(crate) offset: i64,
    pub(crate) timestamp: i64,
    pub(crate) is_log_append_time: bool,
    pub(crate) record: Record<'a>,
}

/// A function that prints a record.
type Printer = Box<dyn FnMut(&ConsumerRecord<'_>) -> anyhow::Result<()>>;

/// A consumer of one topic, without a group.
pub(crate) struct Consumer {
    name: String,
    /// The partitions to read.
    partitions: Vec<Partition>,
    /// Whether a request has failed since the leaders were looked up.
    has_stale_leaders: bool,
    /// The offset of the next record to print in each partition.
    pub(crate) positions: SortedMap<i32, i64>,
    /// The number of records that may still be printed.
    pub(crate) remaining: u64,
    print: Printer,
}

impl Consumer {
    /// Creates a consumer of all `partitions`, or of the partition `only`.
    pub(crate) fn new(
        name: &str,
        mut partitions: Vec<Partition>,
        only: Option<i32>,
        print: Printer,
    ) -> Result<Self, UsageError> {
        if let Some(only) = only {
            partitions.retain(|partition| partition.index == only);
            if partitions.is_empty() {
                return Err(UsageError(format!("topic {name} has no partition {only}")));
            }
        }
        let (name, positions) = (name.to_owned(), SortedMap::new());
        Ok(Self { name, partitions, has_stale_leaders: false, positions, remaining: u64::MAX, print })
    }

    /// Prints the records of one fetch from every leader.
    pub(crate) fn poll(&mut self, cluster: &mut Cluster) -> anyhow::Result<()> {
        self.retry(cluster, Self::fetch)
    }

    /// Runs an operation, and after a retriable error repeats it with the current leaders.
    fn retry<T>(
        &mut self,
        cluster: &mut Cluster,
        operation: impl Fn(&mut Self, &mut Cluster) -> anyhow::Result<T>,
    ) -> anyhow::Result<T> {
        cluster.retry(|cluster| {
            if self.has_stale_leaders {
                let topic = cluster.fetch_topic(&self.name, false)?;
                for partition in &mut self.partitions {
                    partition.leader = topic.partition(partition.index).map_or(-1, |current| current.leader);
                }
            }
            let result = operation(self, cluster);
            self.has_stale_leaders = result.is_err();
            result
        })
    }

    fn offsets(
        &mut self,
        cluster: &mut Cluster,
        position: OffsetSpec,
    ) -> anyhow::Result<SortedMap<i32, i64>> {
        self.retry(cluster, |consumer, cluster| {
            cluster.offsets(&consumer.name, &consumer.partitions, position)
        })
    }

    /// Moves to `earliest`, `latest` or an offset.
    pub(crate) fn seek(&mut self, cluster: &mut Cluster, from: &str) -> anyhow::Result<()> {
        self.positions = match from {
            "earliest" => self.offsets(cluster, OffsetSpec::Earliest)?,
            "latest" => self.offsets(cluster, OffsetSpec::Latest)?,
            offset => {
                let Ok(offset) = offset.parse::<i64>() else {
                    let message = format!(
                        "invalid value {offset:?} for --from: expected earliest, latest or an offset"
                    );
                    return Err(UsageError(message).into());
                };
                self.partitions.iter().map(|partition| (partition.index, offset)).collect()
            }
        };
        Ok(())
    }

    fn has_reached(&self, ends: &SortedMap<i32, i64>) -> bool {
        ends.iter()
            .all(|(partition, end)| self.positions.get(partition).is_none_or(|position| position >= end))
    }

    /// Fetches once from every leader.
    fn fetch(&mut self, cluster: &mut Cluster) -> anyhow::Result<()> {
        let mut by_leader: SortedMap<i32, Vec<FetchPartition>> = SortedMap::new();
        for partition in &self.partitions {
            let position = self.positions.get(&partition.index).copied().unwrap_or(0);
            let fetch_partition = FetchPartition::default()
                .with_partition(partition.index)
                .with_fetch_offset(position)
                .with_partition_max_bytes(1 << 20);
            by_leader.entry(partition.require_leader(&self.name)?).or_default().push(fetch_partition);
        }
        // With several leaders, a long poll on one would delay the others.
        let wait = if by_leader.len() == 1 { 1_000 } else { 100 };
        for (leader, partitions) in by_leader {
            let request = FetchRequest::default()
                .with_replica_id(BrokerId(-1))
                .with_max_wait_ms(wait)
                .with_min_bytes(1)
                .with_max_bytes(32 << 20)
                .with_topics(vec![
                    FetchTopic::default()
                        .with_topic(TopicName(StrBytes::from_string(self.name.clone())))
                        .with_partitions(partitions),
                ]);
            let response = cluster.broker(leader)?.send(12, &request)?;
            check_error(response.error_code, None)?;
            for partition in response.responses.into_iter().flat_map(|topic| topic.partitions) {
                self.handle_partition(partition)?;
            }
        }
        Ok(())
    }

    /// Prints the records fetched from one partition.
    fn handle_partition(&mut self, data: PartitionData) -> anyhow::Result<()> {
        let index = data.partition_index;
        if data.error_code == ErrorCode::OffsetOutOfRange.code() {
            let position = self.positions.get(&index).copied().unwrap_or(0);
            bail!("offset {position} is out of range for {}-{index}", self.name);
        }
        check_error(data.error_code, None)
            .with_context(|| format!("cannot fetch from {}-{index}", self.name))?;
        for batch in BatchIter::new(data.records.unwrap_or_default()) {
            let batch = batch?;
            if self.remaining == 0 {
                break;
            }
            let position = self.positions.entry(index).or_insert(0);
            let start_offset = *position;
            *position = batch.header.next_offset().max(start_offset);
            if batch.header.is_control() {
                continue;
            }
            let records = batch.records(MAX_DECOMPRESSED_BYTES)?;
            for record in records.iter() {
                let record = record?;
                let offset = batch.header.base_offset + i64::from(record.offset_delta);
                if offset >= start_offset && self.remaining > 0 {
                    self.remaining -= 1;
                    if self.remaining == 0 {
                        self.positions.insert(index, offset + 1);
                    }
                    let is_log_append_time = batch.header.is_log_append_time();
                    let timestamp = match is_log_append_time {
                        true => batch.header.max_timestamp,
                        false => batch.header.base_timestamp + record.timestamp_delta,
                    };
                    (self.print)(&ConsumerRecord {
                        partition: index,
                        offset,
                        timestamp,
                        is_log_append_time,
                        record,
                    })?;
                }
            }
        }
        Ok(())
    }
}

impl OutputFormat {
    /// Prints a record. `decoded` has its key and its value, if they have a schema id.
    fn print(self, fetched: &ConsumerRecord<'_>, decoded: [Option<Decoded<'_>>; 2]) -> anyhow::Result<()> {
        let &ConsumerRecord { partition, offset, timestamp, ref record, .. } = fetched;
        let mut stdout = crate::output::stdout();
        match self {
            Self::Json => {
                // The fields are joined as text, because a `Value` would sort Avro fields.
                let json = to_json(partition, offset, timestamp, record);
                let plain = json.as_object().into_iter().flatten();
                let mut fields =
                    SortedMap::from_iter(plain.map(|(name, value)| (name.clone(), value.to_string())));
                for (name, decoded) in ["key", "value"].into_iter().zip(decoded) {
                    fields.extend(decoded.into_iter().flat_map(|decoded| decoded.fields(name)));
                }
                let fields = Vec::from_iter(fields.iter().map(|(name, value)| format!("\"{name}\":{value}")));
                writeln!(stdout, "{{{}}}", fields.join(","))?;
            }
            Self::Raw if stdout.is_terminal() => {
                let value = String::from_utf8_lossy(record.value.unwrap_or_default());
                writeln!(stdout, "{}", printable_lines(&value))?;
            }
            Self::Raw => {
                stdout.write_all(record.value.unwrap_or_default())?;
                stdout.write_all(b"\n")?;
            }
            Self::Text => {
                let [key, value] = decoded.map(|decoded| decoded.map(|decoded| decoded.to_string().into()));
                let key =
                    key.or_else(|| record.key.map(String::from_utf8_lossy)).unwrap_or_else(|| "-".into());
                let value = value
                    .or_else(|| record.value.map(String::from_utf8_lossy))
                    .unwrap_or_else(|| "(tombstone)".into());
                // A pipe gets the exact text.
                if stdout.is_terminal() {
                    writeln!(stdout, "{partition}:{offset}\t{}\t{}", printable(&key), printable(&value))?;
                } else {
                    writeln!(stdout, "{partition}:{offset}\t{key}\t{value}")?;
                }
            }
        }
        Ok(crate::output::ensure_open()?)
    }
}
