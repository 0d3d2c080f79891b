//! Every record that a leader appended to a topic, and whether it survived.

use std::hash::{DefaultHasher, Hash as _, Hasher as _};
use std::ops::{Index, Range};

use klamm_common::trace::cause::DeletionCause;
use klamm_common::{NodeId, TopicPartition};
use klamm_sorted::{DynSort as _, SortedMap};
use klamm_wire::StrBytes;
use klamm_wire::messages::DeleteRecordsResponse;
use klamm_world::{World, is_internal_topic};

use crate::fix::Fix;
use crate::schemas::{Encoded, Schemas, VALUE_ID_HEADER, has_schema_id};
use crate::text::Excerpt;
use klamm_history::FaultRef;
use klamm_history::{ElectedLog, Fate, Moment};

/// Parts of the names of the headers that get a new value each time that a record is sent.
const PER_SEND_HEADERS: [&str; 11] = [
    "attempt",
    "b3",
    "baggage",
    "correlation",
    "datadog",
    "newrelic",
    "retry",
    "span",
    "sw8",
    "time",
    "trace",
];

/// Returns the hash of a key or value, unless it is null or empty.
pub(crate) fn hash_of(bytes: Option<&[u8]>) -> Option<u64> {
    let mut hasher = DefaultHasher::new();
    hasher.write(bytes.filter(|bytes| !bytes.is_empty())?);
    Some(hasher.finish())
}

/// The key and value of a record. `hash` ignores the timestamp, because some clients change it when
/// they retry.
#[derive(Debug, Clone)]
pub(crate) struct Content {
    pub(crate) hash: u64,
    /// The hashes of the key and of the value, unless they are null or empty.
    pub(crate) key: Option<u64>,
    pub(crate) value: Option<u64>,
    /// The timestamp. Only the records of a Produce request have one.
    pub(crate) timestamp: Option<i64>,
    /// The hash of the headers. Only the records of a Produce request have one.
    pub(crate) headers: Option<u64>,
    /// The same without the [`PER_SEND_HEADERS`].
    pub(crate) lasting_headers: Option<u64>,
    excerpt: Excerpt,
    encoded: Option<Encoded>,
    /// Whether there is a value, and it has no schema id.
    is_plain: bool,
}

impl Content {
    /// Creates the content of a record. `header` returns the value of its last header with a name.
    pub(crate) fn new<'a>(
        world: &World,
        key: Option<&[u8]>,
        value: Option<&[u8]>,
        header: impl Fn(&str) -> Option<&'a [u8]>,
    ) -> Self {
        let mut hasher = DefaultHasher::new();
        let (key_hash, value_hash) = (hash_of(key), hash_of(value));
        (key.is_some(), key_hash, value.is_some(), value_hash).hash(&mut hasher);
        Self {
            hash: hasher.finish(),
            key: key_hash,
            value: value_hash,
            timestamp: None,
            headers: None,
            lasting_headers: None,
            excerpt: Excerpt::new(key, value),
            is_plain: value.is_some_and(|value| !has_schema_id(value, header(VALUE_ID_HEADER))),
            encoded: Encoded::new(world, key, value, header),
        }
    }

    pub(crate) fn with_headers<'a>(
        self,
        headers: impl Iterator<Item = (&'a [u8], Option<&'a [u8]>)>,
    ) -> Self {
        let (mut all, mut lasting) = (DefaultHasher::new(), DefaultHasher::new());
        for header in headers {
            header.hash(&mut all);
            let name = String::from_utf8_lossy(header.0).to_ascii_lowercase();
            if !PER_SEND_HEADERS.iter().any(|part| name.contains(part)) {
                header.hash(&mut lasting);
            }
        }
        Self { headers: Some(all.finish()), lasting_headers: Some(lasting.finish()), ..self }
    }

    /// Formats the record on one line, in decoded form if it has a schema.
    pub(crate) fn excerpt(&self, schemas: &Schemas, topic: &str) -> String {
        self.encoded.as_ref().map_or_else(|| self.excerpt.format(), |encoded| schemas.excerpt(topic, encoded))
    }

    /// Returns the reason that the registry's deserializers cannot decode the value.
    pub(crate) fn value_problem(&self, schemas: &Schemas, topic: &str) -> Option<String> {
        match &self.encoded {
            _ if self.is_plain => schemas.has_value_subject(topic).then(|| {
                format!(
                    "the subject {topic}-value has a schema, but the value has no magic byte and schema id"
                )
            }),
            encoded => schemas.value_error(topic, encoded.as_ref()?),
        }
    }
}

/// A record in a log. Control records have no entry.
#[derive(Debug)]
pub(crate) struct Entry {
    pub(crate) offset: i64,
    pub(crate) producer_id: i64,
    pub(crate) content: Content,
    pub(crate) appended: Moment,
    /// The time at which the high watermark passed the record.
    pub(crate) readable: Option<Moment>,
    /// Whether the record's transaction was aborted.
    pub(crate) aborted: bool,
    /// The time of its transaction's marker.
    pub(crate) decided: Option<Moment>,
    /// The time at which the test emptied the record's topic.
    pub(crate) cleared: Option<Moment>,
    /// A loss has the election of the leader that does not have the record.
    pub(crate) fate: Fate<Election>,
}

impl Entry {
    /// Returns `true` if the record is neither lost nor aborted.
    pub(crate) const fn survives(&self) -> bool {
        !self.aborted && !self.fate.is_lost()
    }
}

/// The start of a leader epoch.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Election {
    pub(crate) at: Moment,
    pub(crate) leader: NodeId,
    pub(crate) epoch: i32,
    /// Whether the leader was in the ISR before it was elected, or was the previous leader.
    pub(crate) leader_was_in_isr: bool,
    pub(crate) fault: Option<FaultRef>,
    /// The setting that would have kept the committed records that this leader does not have.
    pub(crate) remedy: Option<Fix>,
}

impl Election {
    pub(crate) fn new(
        world: &World,
        partition: &TopicPartition,
        logs: &Logs,
        (leader, epoch): (NodeId, i32),
        at: Moment,
        fault: Option<FaultRef>,
    ) -> Self {
        let status = (epoch > 0).then(|| world.partition(&partition.topic, partition.partition)).flatten();
        let remedy = match status {
            Some(status) if status.replicas.len() == 1 => Some(Fix::Replicate),
            Some(_) if allows_unclean_elections(world, &partition.topic) => Some(Fix::CleanElections),
            _ => None,
        };
        let leader_was_in_isr =
            logs.find(partition).is_none_or(|log| !logs[log].joined_isr_as_leader.contains(&leader));
        Self { at, leader, epoch, leader_was_in_isr, fault, remedy }
    }
}

/// Returns `true` if a topic, or else the cluster's static configuration, enables unclean
/// elections.
fn allows_unclean_elections(world: &World, topic: &StrBytes) -> bool {
    const KEY: &str = "unclean.leader.election.enable";
    let configs = world.metadata().into_iter().flat_map(|metadata| metadata.configs.iter());
    let mut own = configs.filter(|(resource, _)| resource.name == *topic);
    match own.find_map(|(_, values)| values.get(KEY.as_bytes())) {
        Some(value) => value.eq_ignore_ascii_case("true"),
        None => world.settings().config.get(KEY).is_some_and(|value| value.eq_ignore_ascii_case("true")),
    }
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct EntryId(usize);

/// The id of a log. A topic that is deleted and created again has new logs.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct LogId(usize);

/// The history of one partition.
#[derive(Debug)]
pub(crate) struct Log {
    pub(crate) partition: TopicPartition,
    pub(crate) created: Moment,
    pub(crate) deleted: Option<Moment>,
    /// The offset up to which segments were deleted.
    pub(crate) start: i64,
    /// The time of the latest deletion by retention, and its configuration key.
    pub(crate) expiry: Option<(Moment, &'static str)>,
    /// The log end offset of the latest leader.
    pub(crate) end: i64,
    pub(crate) election: Election,
    /// The brokers that consider themselves the leader.
    leaders: Vec<NodeId>,
    /// The brokers that have replaced the whole ISR, until one of them starts to lead.
    joined_isr_as_leader: Vec<NodeId>,
    /// The records by offset and leader epoch.
    entries: SortedMap<(i64, i32), EntryId>,
    /// The records since each producer's last transaction marker.
    undecided: SortedMap<i64, Vec<EntryId>>,
}

/// The histories of all partitions.
#[derive(Debug, Default)]
pub(crate) struct Logs {
    logs: Vec<Log>,
    entries: Vec<Entry>,
    /// The latest log of each partition. Tests delete their topics before a failure is diagnosed.
    latest: SortedMap<TopicPartition, LogId>,
}

impl Logs {
    pub(crate) fn find(&self, partition: &TopicPartition) -> Option<LogId> {
        self.find_latest(partition).filter(|log| self[*log].deleted.is_none())
    }

    /// Like [`Logs::find`], also for a deleted topic.
    pub(crate) fn find_latest(&self, partition: &TopicPartition) -> Option<LogId> {
        self.latest.get(partition).copied()
    }

    /// Iterates over the latest log of each partition, including those of deleted topics.
    pub(crate) fn latest(&self) -> impl Iterator<Item = LogId> {
        self.latest.values().copied()
    }

    /// Like [`Logs::latest`], for one topic.
    pub(crate) fn of_topic(&self, topic: &StrBytes) -> impl Iterator<Item = LogId> + use<'_> {
        let partition = |index| TopicPartition::new(topic.clone(), index);
        self.latest.range(partition(0)..=partition(i32::MAX)).map(|(_, log)| *log)
    }

    /// Returns whether a topic exists, or was deleted after a time.
    pub(crate) fn has_existed_since(&self, topic: &StrBytes, time: Moment) -> bool {
        self.of_topic(topic).any(|log| self[log].deleted.is_none_or(|at| at > time))
    }

    /// Iterates over all records from an offset on, including lost and aborted ones.
    pub(crate) fn appended(&self, log: LogId, from: i64) -> impl Iterator<Item = &Entry> {
        self[log].entries.range((from, i32::MIN)..).map(|(_, id)| &self[*id])
    }

    /// Iterates over the records at these offsets that are neither lost nor aborted.
    pub(crate) fn surviving(&self, log: LogId, offsets: Range<i64>) -> impl Iterator<Item = EntryId> {
        let range = (offsets.start, i32::MIN)..(offsets.end.max(offsets.start), i32::MIN);
        self[log].entries.range(range).map(|(_, id)| *id).filter(|id| self[*id].survives())
    }

    /// Iterates over the records at these offsets that were appended in a leader epoch.
    pub(crate) fn in_epoch(
        &self,
        log: LogId,
        offsets: Range<i64>,
        epoch: i32,
    ) -> impl Iterator<Item = EntryId> {
        let range = (offsets.start, i32::MIN)..(offsets.end.max(offsets.start), i32::MIN);
        self[log].entries.range(range).filter(move |((_, of), _)| *of == epoch).map(|(_, id)| *id)
    }

    /// Returns the given records, sorted by offset and without repetitions.
    pub(crate) fn sorted(&self, ids: impl IntoIterator<Item = EntryId>) -> Vec<&Entry> {
        let mut ids: Vec<_> = ids.into_iter().collect();
        ids.dyn_sort_by_key(|id| (self[*id].offset, *id));
        ids.dedup();
        ids.into_iter().map(|id| &self[id]).collect()
    }

    pub(crate) fn on_topic_deleted(&mut self, topic: &StrBytes, at: Moment) {
        for log in Vec::from_iter(self.of_topic(topic)) {
            self.logs[log.0].deleted.get_or_insert(at);
        }
    }

    pub(crate) fn on_isr_change(&mut self, partition: &TopicPartition, from: &[NodeId], to: &[NodeId]) {
        if let Some(log) = self.find(partition)
            && to.iter().all(|broker| !from.contains(broker) && *broker != self[log].election.leader)
        {
            self.logs[log.0].joined_isr_as_leader = to.to_vec();
        }
    }

    pub(crate) fn on_follower(&mut self, partition: &TopicPartition, broker: NodeId) {
        if let Some(log) = self.find(partition) {
            self.logs[log.0].leaders.retain(|leader| *leader != broker);
        }
    }

    /// Compares the known records with the log of a new leader, which ends at `end`. Returns the
    /// first offset that is lost, if any.
    pub(crate) fn on_leader(
        &mut self,
        world: &World,
        partition: &TopicPartition,
        election: Election,
        end: i64,
    ) -> Option<(LogId, i64)> {
        if is_internal_topic(&partition.topic) {
            return None;
        }
        let id = self.find(partition).unwrap_or_else(|| {
            let (leaders, entries, undecided) = Default::default();
            let (partition, created) = (partition.clone(), election.at);
            self.logs.push(Log {
                partition,
                created,
                deleted: None,
                start: 0,
                expiry: None,
                end,
                election,
                leaders,
                joined_isr_as_leader: Vec::new(),
                entries,
                undecided,
            });
            LogId(self.logs.len() - 1)
        });
        self.latest.insert(partition.clone(), id);
        let log = &mut self.logs[id.0];
        if !log.leaders.contains(&election.leader) {
            log.leaders.push(election.leader);
        }
        if election.epoch < log.election.epoch {
            return None;
        }
        (log.election, log.end) = (election, end);
        log.joined_isr_as_leader.clear();
        let elected = ElectedLog::read(world, election.leader, partition, end)?;
        let mut first_lost = None;
        for (&(offset, epoch), entry) in &log.entries {
            let fate = &mut self.entries[entry.0].fate;
            if fate.update(elected.presence(offset, epoch), election) && fate.is_lost() {
                first_lost.get_or_insert((id, offset));
            }
        }
        first_lost
    }

    /// Reads and returns the records that a broker appended, unless it is a follower. If the broker
    /// has crashed in the same instant, they are taken from `sent`: the producer id and the records
    /// of the request that it was handling.
    pub(crate) fn on_append(
        &mut self,
        world: &World,
        (partition, broker): (&TopicPartition, NodeId),
        offsets: Range<i64>,
        at: Moment,
        sent: impl FnOnce() -> Option<(i64, Vec<Content>)>,
    ) -> Vec<EntryId> {
        let log = self.find(partition).map(|log| &mut self.logs[log.0]);
        let Some(log) = log.filter(|log| log.leaders.contains(&broker)) else { return Vec::new() };
        if broker == log.election.leader {
            log.end = offsets.end;
        }
        let stored = world.stored_log_from(broker, &partition.topic, partition.partition, offsets.start);
        let mut records = Vec::new();
        if let Some(stored) = stored {
            // A header can hold a schema id. This read has the same records, with their headers.
            let limit = if world.has_schema_registry() { stored.records.len() } else { 0 };
            let with_headers = (limit > 0)
                .then(|| world.records(broker, &partition.topic, partition.partition, offsets.start, limit));
            let with_headers = with_headers.flatten().unwrap_or_default();
            let stored = stored.records.iter().enumerate();
            for (index, record) in stored.filter(|(_, record)| !record.control && record.offset < offsets.end)
            {
                let header = |name: &str| {
                    with_headers
                        .get(index)?
                        .headers
                        .iter()
                        .rfind(|header| header.key == name)?
                        .value
                        .as_deref()
                };
                let content = Content::new(world, record.key.as_deref(), record.value.as_deref(), header);
                records.push((record.offset, record.leader_epoch, record.producer_id, content));
            }
        } else if let Some((producer_id, contents)) = sent() {
            let epoch = log.election.epoch;
            records
                .extend(offsets.zip(contents).map(|(offset, content)| (offset, epoch, producer_id, content)));
        }
        let mut appended = Vec::new();
        for (offset, leader_epoch, producer_id, content) in records {
            let id = EntryId(self.entries.len());
            self.entries.push(Entry {
                offset,
                producer_id,
                content,
                appended: at,
                readable: None,
                aborted: false,
                decided: None,
                cleared: None,
                fate: Fate::of_append(broker != log.election.leader, log.election),
            });
            log.entries.insert((offset, leader_epoch), id);
            if producer_id >= 0 {
                log.undecided.entry(producer_id).or_default().push(id);
            }
            appended.push(id);
        }
        appended
    }

    /// Returns the log of a partition if this broker is its leader.
    fn led_by(&self, (partition, broker): (&TopicPartition, NodeId)) -> Option<LogId> {
        self.find(partition).filter(|log| self[*log].election.leader == broker)
    }

    pub(crate) fn on_high_watermark(
        &mut self,
        replica: (&TopicPartition, NodeId),
        offsets: Range<i64>,
        at: Moment,
    ) {
        let passed = self.led_by(replica).into_iter().flat_map(|log| self.surviving(log, offsets.clone()));
        for id in Vec::from_iter(passed) {
            self.entries[id.0].readable.get_or_insert(at);
        }
    }

    pub(crate) fn on_deletion(
        &mut self,
        replica: (&TopicPartition, NodeId),
        start: i64,
        cause: DeletionCause,
        at: Moment,
    ) {
        if let Some(log) = self.led_by(replica).map(|log| &mut self.logs[log.0]) {
            let is_retention = match cause {
                DeletionCause::RetentionBytes | DeletionCause::RetentionMs => true,
                DeletionCause::BelowLogStart => false,
            };
            (log.start, log.expiry) = (start, is_retention.then_some((at, cause.as_str())));
        }
    }

    /// Observes the response to a request with which the test has emptied a topic.
    pub(crate) fn on_cleared(&mut self, response: &DeleteRecordsResponse, at: Moment) {
        for topic in &response.topics {
            for result in &topic.partitions {
                let partition = TopicPartition::new(topic.name.0.clone(), result.partition_index);
                let Some(log) = self.find(&partition) else { continue };
                for (_, id) in self.logs[log.0].entries.range(..(result.low_watermark, i32::MIN)).rev() {
                    if self.entries[id.0].cleared.is_some() {
                        break;
                    }
                    self.entries[id.0].cleared = Some(at);
                }
            }
        }
    }

    /// Applies a transaction marker to the producer's records.
    pub(crate) fn on_marker(
        &mut self,
        partition: &TopicPartition,
        producer_id: i64,
        committed: bool,
        at: Moment,
    ) {
        let Some(log) = self.find(partition) else { return };
        for id in self.logs[log.0].undecided.remove(&producer_id).unwrap_or_default() {
            self.entries[id.0].aborted = !committed;
            self.entries[id.0].decided = Some(at);
        }
    }
}

impl Index<EntryId> for Logs {
    type Output = Entry;

    fn index(&self, id: EntryId) -> &Entry {
        &self.entries[id.0]
    }
}

impl Index<LogId> for Logs {
    type Output = Log;

    fn index(&self, id: LogId) -> &Log {
        &self.logs[id.0]
    }
}
