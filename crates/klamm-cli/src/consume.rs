//! `klamm consume`: prints a topic's records.

use std::io::Write as _;

use anyhow::{Context as _, bail};
use clap::Args;
use kafka_protocol::protocol::StrBytes;
use klamm_common::{printable, printable_lines};
use klamm_net::client::blocking::is_retriable;
use klamm_server::records::record::to_json;
use klamm_sorted::{SortedMap, SortedSet};
use klamm_wire::messages::fetch_request::{FetchPartition, FetchTopic};
use klamm_wire::messages::fetch_response::PartitionData;
use klamm_wire::messages::{BrokerId, FetchRequest, TopicName};
use klamm_wire::record::batch::BatchIter;
use klamm_wire::{ErrorCode, Record};

use crate::client::{ClientOptions, Cluster, OffsetSpec, Partition, check_error};
use crate::errors::UsageError;
use crate::help::{Group, HelpLayout as _};
use crate::output;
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
    consumer.ends = arguments.exit.then(SortedMap::new);
    consumer.seek(&mut cluster, if arguments.from_beginning { "earliest" } else { &arguments.from })?;
    while consumer.remaining > 0 && consumer.unfinished().next().is_some() {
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
    /// The partitions without a leader that a warning has named.
    reported: SortedSet<i32>,
    /// The start of a partition that has no position yet, because it has had no leader.
    start: OffsetSpec,
    /// The offset of the next record to print in each partition.
    pub(crate) positions: SortedMap<i32, i64>,
    /// With `--exit`, the end offset of each partition when it first had a leader.
    ends: Option<SortedMap<i32, i64>>,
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
        Ok(Self {
            name: name.to_owned(),
            partitions,
            has_stale_leaders: false,
            reported: SortedSet::new(),
            start: OffsetSpec::Earliest,
            positions: SortedMap::new(),
            ends: None,
            remaining: u64::MAX,
            print,
        })
    }

    /// Prints the records of one fetch from every leader.
    pub(crate) fn poll(&mut self, cluster: &mut Cluster) -> anyhow::Result<()> {
        self.retry(cluster, Self::fetch)
    }

    /// Runs an operation on the available partitions, and after a retriable error repeats it with
    /// the current leaders.
    fn retry(
        &mut self,
        cluster: &mut Cluster,
        operation: impl Fn(&mut Self, &mut Cluster, &[Partition]) -> anyhow::Result<()>,
    ) -> anyhow::Result<()> {
        cluster.retry(|cluster| {
            if self.has_stale_leaders || self.unfinished().any(|partition| partition.leader < 0) {
                let topic = cluster.fetch_topic(&self.name, false)?;
                for partition in &mut self.partitions {
                    partition.leader = topic.partition(partition.index).map_or(-1, |current| current.leader);
                }
            }
            let available = self.available()?;
            let result = operation(self, cluster, &available);
            self.has_stale_leaders = result.is_err();
            result
        })
    }

    /// Iterates over the partitions that have not been read to their end.
    fn unfinished(&self) -> impl Iterator<Item = &Partition> {
        self.partitions.iter().filter(|Partition { index, .. }| {
            let end = self.ends.as_ref().and_then(|ends| ends.get(index));
            self.positions.get(index).zip(end).is_none_or(|(position, end)| position < end)
        })
    }

    /// Returns the unfinished partitions that have a leader, and names the others in a warning.
    /// Returns a retriable error if only partitions without a leader remain.
    fn available(&mut self) -> anyhow::Result<Vec<Partition>> {
        let (available, offline): (Vec<_>, Vec<_>) =
            self.unfinished().cloned().partition(|partition| partition.leader >= 0);
        if let Some(partition) = offline.first().filter(|_| available.is_empty()) {
            partition.require_leader(&self.name)?;
        }
        let offline = SortedSet::from_iter(offline.iter().map(|partition| partition.index));
        for index in offline.iter().filter(|index| !self.reported.contains(*index)) {
            output::warn(&format!("{}-{index} has no leader, and is read when it has one", self.name));
        }
        self.reported = offline;
        Ok(available)
    }

    /// Moves to `earliest`, `latest` or an offset.
    pub(crate) fn seek(&mut self, cluster: &mut Cluster, from: &str) -> anyhow::Result<()> {
        match (from, from.parse::<i64>()) {
            ("earliest", _) => self.start = OffsetSpec::Earliest,
            ("latest", _) => self.start = OffsetSpec::Latest,
            (_, Ok(offset)) => {
                self.positions = self.partitions.iter().map(|partition| (partition.index, offset)).collect();
            }
            _ => {
                let message =
                    format!("invalid value {from:?} for --from: expected earliest, latest or an offset");
                return Err(UsageError(message).into());
            }
        }
        self.retry(cluster, Self::list_missing_offsets)
    }

    /// Looks up the positions and the ends that are not known yet.
    fn list_missing_offsets(&mut self, cluster: &mut Cluster, available: &[Partition]) -> anyhow::Result<()> {
        let mut complete = |known: &mut SortedMap<i32, i64>, position| {
            let missing = available.iter().filter(|partition| !known.contains_key(&partition.index));
            let missing = Vec::from_iter(missing.cloned());
            cluster.offsets(&self.name, &missing, position).map(|offsets| known.extend(offsets))
        };
        complete(&mut self.positions, self.start)?;
        self.ends.as_mut().map_or(Ok(()), |ends| complete(ends, OffsetSpec::Latest))
    }

    /// Fetches once from every leader. A leader that fails does not hold up the others.
    fn fetch(&mut self, cluster: &mut Cluster, available: &[Partition]) -> anyhow::Result<()> {
        self.list_missing_offsets(cluster, available)?;
        let mut by_leader: SortedMap<i32, Vec<FetchPartition>> = SortedMap::new();
        for partition in available {
            let position = self.positions.get(&partition.index).copied().unwrap_or(0);
            let fetch_partition = FetchPartition::default()
                .with_partition(partition.index)
                .with_fetch_offset(position)
                .with_partition_max_bytes(1 << 20);
            by_leader.entry(partition.leader).or_default().push(fetch_partition);
        }
        // With several leaders, a long poll on one would delay the others.
        let wait = if by_leader.len() == 1 { 1_000 } else { 100 };
        let mut result = Ok(());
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
            match self.fetch_from(cluster, leader, &request) {
                Err(error) if !is_retriable(&error) => return Err(error),
                fetched => result = result.and(fetched),
            }
        }
        result
    }

    fn fetch_from(
        &mut self,
        cluster: &mut Cluster,
        leader: i32,
        request: &FetchRequest,
    ) -> anyhow::Result<()> {
        let connection = cluster.broker(leader)?;
        let response = connection.send(12, request)?;
        connection.throttle(response.throttle_time_ms);
        check_error(response.error_code, None)?;
        for partition in response.responses.into_iter().flat_map(|topic| topic.partitions) {
            self.handle_partition(partition)?;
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
        let mut stdout = output::stdout();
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
        Ok(output::ensure_open()?)
    }
}
