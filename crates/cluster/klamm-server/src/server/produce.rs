//! Encodes, partitions and produces the records of a test.

use std::borrow::Cow;
use std::sync::atomic::{AtomicI64, Ordering};
use std::time::{Duration, Instant};

use klamm_common::{TopicPartition, describe_unknown_name};
use klamm_sorted::{Entry, SortedMap};
use klamm_types::{Error, ErrorKind};
use klamm_wire::BatchBuilder;

use super::Server;
use super::records::RecordBatch;
use crate::records::record::{ProducerRecord, now};
use crate::records::{BATCH_BYTES, Encoder, Field, SchemaChoice};

/// The most bytes that the framing adds to a record, and to each of its headers.
const RECORD_OVERHEAD: usize = 32;
const HEADER_OVERHEAD: usize = 10;

/// A record whose key and value may still have to be encoded.
#[derive(Debug, Clone, Default)]
pub struct NewRecord {
    pub record: ProducerRecord<'static>,
    /// The schema for a key that is text, or `None` for one that is sent as it is.
    pub key_schema: Option<SchemaChoice>,
    /// Like `key_schema`, for the value.
    pub value_schema: Option<SchemaChoice>,
}

/// The position of a produced record.
#[derive(Debug, Clone, Copy, Default)]
pub struct Position {
    pub partition: i32,
    pub offset: i64,
}

/// Record batches, each with the indexes of its records in the input.
pub type Batches = Vec<(RecordBatch, Vec<usize>)>;

/// A producer id that no call is using, and its next epoch.
///
/// Each call has a new epoch, in which its sequence numbers start at 0. It therefore does not
/// depend on what became of the records of an earlier call.
#[derive(Debug, Clone, Copy)]
pub(crate) struct IdleProducer {
    id: i64,
    epoch: i16,
}

impl IdleProducer {
    /// Chooses an id without InitProducerId, which would consume a test's faults and producer ids.
    /// The microseconds since 1970 are far above the ids that the controller assigns, and differ
    /// from those in a data directory.
    fn new() -> Self {
        static LATEST: AtomicI64 = AtomicI64::new(0);
        LATEST.fetch_max(now().saturating_mul(1000), Ordering::Relaxed);
        Self { id: LATEST.fetch_add(1, Ordering::Relaxed), epoch: 0 }
    }
}

/// The encoders that the records of one call have needed.
struct EncoderCache<'a> {
    server: &'a Server,
    topic: &'a str,
    encoders: SortedMap<(Field, SchemaChoice), Option<Encoder>>,
}

impl EncoderCache<'_> {
    fn encode(
        &mut self,
        field: Field,
        choice: Option<SchemaChoice>,
        data: &mut Option<Cow<'_, [u8]>>,
    ) -> Result<(), String> {
        let (Some(choice), Some(text)) = (choice, data) else { return Ok(()) };
        let encoder = match self.encoders.entry((field, choice.clone())) {
            Entry::Occupied(entry) => entry.into_mut(),
            Entry::Vacant(entry) => entry.insert(Encoder::find(self.server, self.topic, field, &choice)?),
        };
        if let Some(encoder) = encoder {
            *text = encoder.encode_text(text)?.into();
        }
        Ok(())
    }
}

fn max_size(record: &ProducerRecord<'_>) -> usize {
    let mut size =
        RECORD_OVERHEAD + record.key.iter().chain(&record.value).map(|data| data.len()).sum::<usize>();
    for (key, value) in &record.headers {
        size += HEADER_OVERHEAD + key.len() + value.as_ref().map_or(0, Vec::len);
    }
    size
}

impl Server {
    /// Produces records idempotently with `acks=all`, and returns their positions in the same
    /// order.
    ///
    /// # Errors
    ///
    /// See [`Server::build_batches`] and [`Server::append`]. The batches before a rejected one
    /// remain.
    pub async fn produce_records(
        &self,
        topic: &str,
        records: Vec<NewRecord>,
        deadline: Duration,
    ) -> Result<Vec<Position>, Error> {
        let (started, mut positions) = (Instant::now(), vec![Position::default(); records.len()]);
        let idle = self.core.driver.inspect("produce", |state| state.idle_producers.pop());
        let producer = idle.unwrap_or_else(IdleProducer::new);
        for (batch, indexes) in self.build(topic, records, Some(producer))? {
            let base_offset = self.append(&batch, deadline.saturating_sub(started.elapsed())).await?;
            for (offset, index) in (base_offset..).zip(indexes) {
                positions[index] = Position { partition: batch.partition.partition, offset };
            }
        }
        let next = producer.epoch.checked_add(1).map(|epoch| IdleProducer { epoch, ..producer });
        self.core.driver.inspect("produce", |state| state.idle_producers.extend(next));
        Ok(positions)
    }

    /// Encodes records, and collects them in batches that fit into `max.message.bytes`. A key
    /// selects the partition as in the Java client, and records without one take turns.
    ///
    /// # Errors
    ///
    /// Returns an error if a partition does not exist, or a record does not match its schema.
    pub fn build_batches(&self, topic: &str, records: Vec<NewRecord>) -> Result<Batches, Error> {
        self.build(topic, records, None)
    }

    fn build(
        &self,
        topic: &str,
        records: Vec<NewRecord>,
        producer: Option<IdleProducer>,
    ) -> Result<Batches, Error> {
        let partitions = self.existing_partitions(topic)?;
        let partition = |index| TopicPartition::new(topic.to_owned(), index);
        let unkeyed = records.iter().filter(|new| new.record.key.is_none() && new.record.partition.is_none());
        let (mut number, max_bytes) = self.core.driver.inspect("produce", |state| {
            let first = state.unkeyed_records;
            state.unkeyed_records += unkeyed.count() as u64;
            let limit = state.world.log_config(&partition(0)).map(|config| config.max_message_bytes as usize);
            (first, limit.map_or(BATCH_BYTES, |limit| limit.min(BATCH_BYTES)))
        });
        let timestamp = self.inspect(|world| world.settings().wall_epoch.millis())
            + i64::try_from(self.elapsed().as_millis()).unwrap_or_default();

        let is_alone = records.len() == 1;
        let mut cache = EncoderCache { server: self, topic, encoders: SortedMap::new() };
        let mut builders: SortedMap<i32, Vec<(BatchBuilder, Vec<usize>)>> = SortedMap::new();
        for (index, NewRecord { mut record, key_schema, value_schema }) in records.into_iter().enumerate() {
            let error = |kind, reason: String| {
                let which = if is_alone { String::new() } else { format!(" record {}", index + 1) };
                Error::new(kind, format!("cannot produce{which} to {topic}: {reason}"))
            };
            cache
                .encode(Field::Key, key_schema, &mut record.key)
                .and_then(|()| cache.encode(Field::Value, value_schema, &mut record.value))
                .map_err(|reason| error(ErrorKind::InvalidInput, reason))?;
            let chosen = record.partition.unwrap_or_else(|| {
                let chosen = record.default_partition(number, partitions as usize);
                number += u64::from(record.key.is_none());
                chosen as i32
            });
            if !(0..partitions).contains(&chosen) {
                let reason =
                    format!("it has no partition {chosen}; its partitions are 0 to {}", partitions - 1);
                return Err(error(ErrorKind::NotFound, reason));
            }
            let batches = builders.entry(chosen).or_default();
            let (batch, indexes) = match batches.last_mut() {
                Some(last) if last.0.size() + max_size(&record) <= max_bytes => last,
                _ => batches.push_mut((BatchBuilder::new(), Vec::new())),
            };
            record.timestamp.get_or_insert(timestamp);
            record.push_to(batch, &[]);
            indexes.push(index);
        }

        let mut batches = Vec::new();
        for (index, builders) in builders {
            let mut sequence = 0;
            for (mut builder, indexes) in builders {
                if let Some(IdleProducer { id, epoch }) = producer {
                    builder = builder.producer(id, epoch, sequence);
                    sequence += indexes.len() as i32;
                }
                let invalid = |error| format!("cannot produce to {topic}: {error}");
                let batch =
                    builder.build().map_err(|error| Error::new(ErrorKind::InvalidInput, invalid(error)))?;
                let (bytes, source) = (batch.to_bytes(), "produce".to_owned());
                batches.push((
                    RecordBatch { partition: partition(index), bytes, source, offset: None },
                    indexes,
                ));
            }
        }
        Ok(batches)
    }

    /// Returns the number of a topic's partitions, or an error that suggests an existing topic.
    pub(super) fn existing_partitions(&self, topic: &str) -> Result<i32, Error> {
        self.inspect(|world| {
            let known = world.last_known_metadata().and_then(|image| image.topics.by_name(topic));
            known.map(|known| known.iter().len() as i32).ok_or_else(|| {
                let topics = world.topics();
                let message = describe_unknown_name("topic", topic, topics.keys().map(|name| &**name));
                Error::new(ErrorKind::NotFound, message)
            })
        })
    }
}
