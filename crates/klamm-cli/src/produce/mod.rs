//! `klamm produce`: sends each line of standard input as a record.

use std::time::Duration;

use anyhow::Context as _;
use clap::{ArgGroup, Args, ValueEnum};
use kafka_protocol::protocol::StrBytes;
use klamm_net::client::blocking::{error_code, is_retriable};
use klamm_server::records::format::{self, Format};
use klamm_server::records::lines::{CR_ENDINGS, Lines};
use klamm_server::records::record::{Header, ProducerRecord};
use klamm_server::records::{BATCH_BYTES, Encoders};
use klamm_sorted::SortedMap;
use klamm_wire::messages::produce_request::{PartitionProduceData, TopicProduceData};
use klamm_wire::messages::{InitProducerIdRequest, ProduceRequest, TopicName};
use klamm_wire::{BatchBuilder, Compression, ErrorCode, RecordBatch};

use crate::client::{ClientOptions, Cluster, Partition, Topic, check_error};
use crate::errors::UsageError;
use crate::help::{Group, HelpLayout as _};
use crate::output;
use crate::schemas::SubjectOptions;

/// How long to wait for a producer id before producing without idempotence.
const PRODUCER_ID_TIMEOUT: Duration = Duration::from_secs(2);

/// The headings of `--help`.
const OPTION_GROUPS: &[Group] = &[
    Group { heading: "Input", members: &["key", "null_marker", "header", "json"] },
    Group { heading: "Producer", members: &["partition", "acks", "compression"] },
    Group { heading: "Connection", members: &["bootstrap", "command_config", "retry_timeout"] },
    Group {
        heading: "Schema Registry",
        members: &[
            "schema_registry",
            "value_subject",
            "value_version",
            "value_message",
            "key_subject",
            "key_version",
            "key_message",
        ],
    },
];

/// Produce each line of standard input as a record to a topic in any Kafka cluster
#[derive(Args)]
#[command(group(ArgGroup::new("keys").args(["key", "json"]).multiple(true)))]
#[command(option_groups = OPTION_GROUPS)]
#[command(main_options = &["key", "header", "json", "bootstrap", "command_config"])]
#[command(examples = &[
    "echo hello | klamm produce orders",
    "klamm produce orders --key : < keys-and-values.txt",
])]
pub(crate) struct Arguments {
    #[command(flatten)]
    client: ClientOptions,
    /// Topic to write to; created if it does not exist and the cluster allows auto-creation
    topic: String,
    /// Split each line into key and value at this separator
    ///
    /// Its first occurrence counts. Escapes such as \t and \x01 are supported.
    #[arg(long, value_name = "SEPARATOR", value_parser = format::separator)]
    key: Option<String>,
    /// Treat this string as null in keys and values (a null value is a tombstone)
    #[arg(long, value_name = "TEXT")]
    null_marker: Option<String>,
    /// Add this header to every record; can be repeated
    #[arg(long, short = 'H', value_name = "NAME=VALUE", value_parser = format::header)]
    header: Vec<Header>,
    /// Read each line as a JSON record
    ///
    /// The format is that of `klamm consume --json`, where only "value" is required, or of `kcat
    /// -J`.
    #[arg(long, conflicts_with_all = ["key", "null_marker"])]
    json: bool,
    /// Produce only to this partition [default: the JSON record's partition, else by key hash, else
    /// round-robin]
    #[arg(long)]
    partition: Option<i32>,
    /// Replicas that must acknowledge each record
    #[arg(long, value_enum, default_value_t = Acks::All)]
    acks: Acks,
    /// Compression codec: none, gzip, snappy, lz4 or zstd
    #[arg(long, default_value = "none", value_name = "CODEC")]
    compression: String,
    #[command(flatten)]
    subjects: SubjectOptions,
}

#[derive(Clone, Copy, ValueEnum)]
enum Acks {
    /// Only the leader
    #[value(name = "1")]
    Leader,
    /// All in-sync replicas
    All,
}

pub(crate) fn run(arguments: &Arguments) -> anyhow::Result<()> {
    let Some(codec) = Compression::from_name(&arguments.compression) else {
        let codec = &arguments.compression;
        return Err(UsageError(format!(
            "unknown compression codec {codec:?}: expected none, gzip, snappy, lz4 or zstd"
        ))
        .into());
    };
    let waits_for_all = matches!(arguments.acks, Acks::All);
    let (cluster, config) = arguments.client.connect_with_config()?;
    let encoders = arguments.subjects.load(&config, arguments.client.retry_timeout)?;
    let mut producer = Producer::new(cluster, &arguments.topic, waits_for_all, codec)?;
    producer.encoders = encoders;
    let topic = &producer.topic;
    if let Some(partition) = arguments.partition
        && topic.partition(partition).is_none()
    {
        let count = topic.partitions.len();
        let name = &arguments.topic;
        return Err(UsageError(format!(
            "topic {name} has no partition {partition} (partition count: {count})"
        ))
        .into());
    }
    let format = if arguments.json {
        Format::Json
    } else {
        let separator = arguments.key.clone().unwrap_or_default().into_bytes();
        Format::Text { separator, null: arguments.null_marker.clone(), requires_key: false }
    };
    producer.headers.clone_from(&arguments.header);
    producer.fixed_partition = arguments.partition;
    producer.produce_lines(&format, std::io::stdin())?;
    if producer.may_have_duplicates {
        output::warn("records may be duplicated, because a request was retried without idempotence");
    }
    output::line(&format!("produced {} records to {}", producer.count, arguments.topic))
}

/// A producer of the lines of standard input.
pub(crate) struct Producer {
    cluster: Cluster,
    name: String,
    topic: Topic,
    /// The partitions for records without a key: those that have a leader, or else all.
    available: Vec<i32>,
    acks: i16,
    /// The producer id and epoch, if the producer is idempotent.
    producer_id: Option<(i64, i16)>,
    /// The sequence number of the next record in each partition.
    sequences: SortedMap<i32, i32>,
    /// Whether a batch was retried without idempotence.
    may_have_duplicates: bool,
    codec: Compression,
    /// Headers added to every record.
    headers: Vec<Header>,
    encoders: Encoders,
    /// The partition given with `--partition`.
    fixed_partition: Option<i32>,
    /// The number of records added so far.
    count: u64,
    batches: SortedMap<i32, BatchBuilder>,
}

impl Producer {
    /// Creates a producer, and the topic if the cluster auto-creates topics. `waits_for_all`
    /// selects `acks=all` instead of `acks=1`.
    pub(crate) fn new(
        mut cluster: Cluster,
        name: &str,
        waits_for_all: bool,
        codec: Compression,
    ) -> anyhow::Result<Self> {
        let topic = cluster.topic(name, true)?;
        // As in the Java producer, idempotence requires acks=all.
        let (acks, producer_id) =
            if waits_for_all { (-1, init_producer_id(&mut cluster)) } else { (1, None) };
        Ok(Self {
            cluster,
            name: name.to_owned(),
            available: available_partitions(name, &topic),
            topic,
            acks,
            producer_id,
            sequences: SortedMap::new(),
            may_have_duplicates: false,
            codec,
            headers: Vec::new(),
            encoders: Encoders::default(),
            fixed_partition: None,
            count: 0,
            batches: SortedMap::new(),
        })
    }

    pub(crate) fn produce_lines(&mut self, format: &Format, input: impl std::io::Read) -> anyhow::Result<()> {
        let mut lines = Lines::new(BATCH_BYTES, input);
        let mut line = Vec::new();
        let mut batched = 0;
        while lines.next(&mut line)? {
            if lines.has_cr_endings() {
                output::warn(&format!("the input is one record, because {CR_ENDINGS}"));
            }
            if format.skips(&line, &self.encoders) {
                continue;
            }
            if let Err(error) = format.parse(&line, &self.encoders).and_then(|record| self.add(&record)) {
                self.flush()?;
                let (number, produced) = (lines.count(), self.count);
                return Err(
                    UsageError(format!("line {number}: {error} ({produced} records were produced)")).into()
                );
            }
            batched += line.len() + 16;
            // If no input is buffered, the next read may block. Flush, so that an interactive
            // user's line is produced when they press Enter.
            if batched >= BATCH_BYTES || lines.may_block() {
                self.flush()?;
                batched = 0;
            }
        }
        self.flush()
    }

    /// Adds a record to its partition's batch. The error is human-readable.
    fn add(&mut self, record: &ProducerRecord<'_>) -> Result<(), String> {
        let partition = match self.fixed_partition.or(record.partition) {
            Some(partition) if self.topic.partition(partition).is_some() => partition,
            Some(partition) => {
                let (name, count) = (&self.name, self.topic.partitions.len());
                return Err(format!(
                    "topic {name} has no partition {partition} (partition count: {count}); use \
                     --partition to send all records to one partition"
                ));
            }
            None if record.key.is_none() => {
                self.available[record.default_partition(self.count, self.available.len())]
            }
            None => {
                self.topic.partitions[record.default_partition(self.count, self.topic.partitions.len())].index
            }
        };
        let sequence = self.sequences.entry(partition).or_default();
        let batch = self.batches.entry(partition).or_insert_with(|| {
            let batch = BatchBuilder::new().compression(self.codec, None);
            match self.producer_id {
                Some((id, epoch)) => batch.producer(id, epoch, *sequence),
                None => batch,
            }
        });
        record.push_to(batch, &self.headers);
        *sequence = sequence.checked_add(1).unwrap_or(0);
        self.count += 1;
        Ok(())
    }

    fn flush(&mut self) -> anyhow::Result<()> {
        for (partition, batch) in std::mem::take(&mut self.batches) {
            self.send_or_split(partition, &batch.build()?)
                .with_context(|| format!("cannot produce to {}-{partition}", self.name))?;
        }
        Ok(())
    }

    /// Sends a batch, or its halves if it is too large for the topic (KIP-126).
    fn send_or_split(&mut self, partition: i32, batch: &RecordBatch) -> anyhow::Result<()> {
        let Err(error) = self.send(partition, batch) else { return Ok(()) };
        let is_too_large =
            matches!(error_code(&error), Some(ErrorCode::MessageTooLarge | ErrorCode::RecordListTooLarge));
        if !is_too_large || batch.header.last_offset_delta == 0 {
            return Err(error);
        }
        for half in halves(batch)? {
            self.send_or_split(partition, &half)?;
        }
        Ok(())
    }

    fn send(&mut self, partition: i32, batch: &RecordBatch) -> anyhow::Result<()> {
        let data = PartitionProduceData::default().with_index(partition).with_records(Some(batch.to_bytes()));
        let topic = TopicProduceData::default()
            .with_name(TopicName(StrBytes::from_string(self.name.clone())))
            .with_partition_data(vec![data]);
        let request = ProduceRequest::default()
            .with_acks(self.acks)
            .with_timeout_ms(30_000)
            .with_topic_data(vec![topic]);
        let mut is_retry = false;
        self.cluster.retry(|cluster| {
            if std::mem::replace(&mut is_retry, true) {
                // Keep the partition count, so that a key stays in its partition.
                let current = cluster.fetch_topic(&self.name, false)?;
                for known in &mut self.topic.partitions {
                    known.leader = current.partition(known.index).map_or(-1, |current| current.leader);
                }
            }
            let target = self.topic.partition(partition).context("the partition does not exist")?;
            let leader = cluster.broker(target.require_leader(&self.name)?)?;
            let result = leader.send(9, &request).and_then(|response| {
                leader.throttle(response.throttle_time_ms);
                let mut results = response.responses.iter().flat_map(|topic| &topic.partition_responses);
                let result = results.next().context("the response does not contain the partition")?;
                check_error(result.error_code, result.error_message.as_deref())
            });
            result.inspect_err(|error| {
                self.may_have_duplicates |= self.producer_id.is_none() && may_be_written(error)
            })
        })
    }
}

/// Returns the partitions that have a leader, or else all (`BuiltInPartitioner`). A warning names
/// those that it omits.
fn available_partitions(name: &str, topic: &Topic) -> Vec<i32> {
    let has_leader = topic.partitions.iter().any(|partition| partition.leader >= 0);
    let mut available = Vec::new();
    for Partition { index, leader } in &topic.partitions {
        if *leader >= 0 || !has_leader {
            available.push(*index);
        } else {
            output::warn(&format!("{name}-{index} has no leader, so records without a key avoid it"));
        }
    }
    available
}

/// Splits a batch of several records into two. Each record keeps its sequence number.
fn halves(batch: &RecordBatch) -> anyhow::Result<Vec<RecordBatch>> {
    let records = batch.records(usize::MAX)?;
    let records = records.iter().collect::<Result<Vec<_>, _>>()?;
    let (mut header, mut halves) = (batch.header, Vec::new());
    for records in records.chunks(records.len().div_ceil(2)) {
        let mut half = BatchBuilder::from_header(&header);
        for (offset_delta, record) in (0..).zip(records) {
            half.push_record(offset_delta, header.base_timestamp, record);
        }
        let half = halves.push_mut(half.build()?);
        if header.has_producer_id() {
            header.base_sequence = half.header.last_sequence().checked_add(1).unwrap_or(0);
        }
    }
    Ok(halves)
}

/// Returns whether a batch may be in the log although its request failed with a retriable error.
fn may_be_written(error: &anyhow::Error) -> bool {
    use ErrorCode::{NotEnoughReplicas, UnknownTopicOrPartition};
    is_retriable(error) && !matches!(error_code(error), Some(NotEnoughReplicas | UnknownTopicOrPartition))
}

/// Returns a producer id and epoch, with which the broker discards a batch that is sent twice.
/// Returns `None` if the cluster cannot provide one, as when it has no controller.
fn init_producer_id(cluster: &mut Cluster) -> Option<(i64, i16)> {
    let request =
        InitProducerIdRequest::default().with_transactional_id(None).with_transaction_timeout_ms(i32::MAX);
    let response = cluster.retry_within(
        |_| PRODUCER_ID_TIMEOUT,
        |cluster| {
            let response = cluster.send(4, &request)?;
            check_error(response.error_code, None).map(|()| response)
        },
    );
    response.ok().map(|response| (response.producer_id.0, response.producer_epoch))
}
