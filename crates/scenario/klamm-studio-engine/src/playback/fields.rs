//! The decisive fields of the messages that write and replicate a partition.

use bytes::Bytes;
use klamm_common::{NodeId, TopicPartition};
use klamm_diagnosis::report::history::error_name;
use klamm_scenario::report::{Record, json};
use klamm_wire::messages::{BrokerId, FetchRequest, ResponseKind};
use klamm_wire::record::inspect::DECOMPRESSED_LIMIT;
use klamm_wire::{ApiKey, BatchHeader, BatchIter, FetchResponse, Request, Response, StrBytes, Uuid};
use klamm_world::observer::{ObservedMessage, Payload, Requester};
use klamm_world::{StoredRecord, World};
use serde::Serialize;
use serde_json::Value;

/// The maximum number of records that a message lists.
const MAX_RECORDS: usize = 6;

/// What a message states about one partition.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub(super) struct Part {
    #[serde(skip)]
    pub(super) name: TopicPartition,
    partition: String,
    #[serde(flatten)]
    pub(super) fields: Fields,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
#[serde(tag = "kind", rename_all = "kebab-case")]
pub(super) enum Fields {
    Produce {
        records: RecordList,
        acks: i16,
        /// The sequence number of the first record, if the producer is idempotent.
        sequence: Option<i32>,
    },
    ProduceResult {
        offset: i64,
        error: Option<String>,
    },
    /// `last_epoch` is the leader epoch of the record before `offset`.
    Fetch {
        offset: i64,
        last_epoch: Option<i32>,
    },
    FetchResult {
        records: RecordList,
        high_watermark: i64,
        /// Only a consumer uses it.
        last_stable_offset: Option<i64>,
        diverging: Option<EpochEnd>,
        error: Option<String>,
    },
    IsrProposal {
        isr: Vec<i32>,
    },
    IsrResult {
        isr: Vec<i32>,
        error: Option<String>,
    },
    /// The partition's state that a broker has applied from the metadata log.
    Metadata {
        leader: Option<i32>,
        leader_epoch: i32,
        isr: Option<Vec<i32>>,
        /// The followers that the leader does not wait for, since they are fenced or shutting down.
        inactive: Vec<i32>,
    },
    Marker {
        is_commit: bool,
    },
    MarkerResult {
        error: Option<String>,
    },
}

/// The records of a message.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize)]
pub(super) struct RecordList {
    pub(super) count: usize,
    /// The first records. Those of a Produce request have no offset or epoch yet.
    first: Vec<Value>,
    /// The offset after the last batch.
    next_offset: Option<i64>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
pub(super) struct EpochEnd {
    epoch: i32,
    end_offset: i64,
}

/// Returns whether [`parts`] reads this API.
pub(super) const fn has_parts(api: ApiKey) -> bool {
    matches!(api, ApiKey::Produce | ApiKey::Fetch | ApiKey::AlterPartition | ApiKey::WriteTxnMarkers)
}

/// Returns what a message states about these partitions.
pub(super) fn parts(
    world: &World,
    message: &ObservedMessage<'_>,
    partitions: &[TopicPartition],
) -> Vec<Part> {
    let mut reader = PartReader { world, partitions, parts: Vec::new() };
    match message.payload {
        Payload::Request { request: Request::Fetch(fetch), .. } => {
            reader.read_fetch(fetch);
            if let Requester::Node(follower) = message.requester
                && fetch.session_epoch > 0
            {
                reader.add_session_partitions(follower, message.responder);
            }
        }
        Payload::Request { request, .. } => reader.read_request(request),
        Payload::Response(Response::Fetch(fetch)) => reader.read_fetch_response(fetch, message.requester),
        Payload::Response(Response::Other(response)) => reader.read_response(response),
    }
    reader.parts
}

/// Returns the metadata that a broker has of these partitions. Only a leader uses the ISR.
pub(super) fn applied_metadata(world: &World, broker: NodeId, partitions: &[TopicPartition]) -> Vec<Part> {
    let mut parts = Vec::new();
    for name in partitions {
        let Some(view) = world.replica_view(broker, name) else { continue };
        let isr = view.leading.is_some().then(|| view.isr.iter().map(|id| id.0).collect());
        let leader = Some(view.leader.0).filter(|leader| *leader >= 0);
        let mut inactive: Vec<i32> = Vec::new();
        for follower in view.leading.iter().flat_map(|leading| &leading.followers) {
            if world.regards_as_inactive(broker, follower.id) {
                inactive.push(follower.id.0);
            }
        }
        let fields = Fields::Metadata { leader, leader_epoch: view.leader_epoch, isr, inactive };
        parts.push(Part { name: name.clone(), partition: name.to_string(), fields });
    }
    parts
}

/// Returns the offset of a follower's last fetch from a leader.
pub(super) fn known_offset(
    world: &World,
    leader: NodeId,
    follower: NodeId,
    partition: &TopicPartition,
) -> Option<i64> {
    let followers = world.replica_view(leader, partition)?.leading?.followers;
    Some(followers.iter().find(|known| known.id == follower)?.log_end)
}

struct PartReader<'a> {
    world: &'a World,
    partitions: &'a [TopicPartition],
    parts: Vec<Part>,
}

impl PartReader<'_> {
    /// Adds a part if its partition is selected. A message names a topic by its name or its id.
    fn add(&mut self, topic: &StrBytes, topic_id: Uuid, index: i32, fields: impl FnOnce() -> Fields) {
        let metadata = self.world.last_known_metadata();
        for name in self.partitions.iter().filter(|name| name.partition == index) {
            let has_id = metadata.and_then(|image| image.topics.id(&name.topic)) == Some(topic_id);
            if has_id || name.topic == *topic {
                return self.parts.push(Part {
                    name: name.clone(),
                    partition: name.to_string(),
                    fields: fields(),
                });
            }
        }
    }

    fn read_fetch(&mut self, fetch: &FetchRequest) {
        for topic in &fetch.topics {
            for part in &topic.partitions {
                let last_epoch = Some(part.last_fetched_epoch).filter(|epoch| *epoch >= 0);
                self.add(&topic.topic, topic.topic_id, part.partition, || Fields::Fetch {
                    offset: part.fetch_offset,
                    last_epoch,
                });
            }
        }
    }

    /// Adds the partitions that an incremental fetch omits, because the leader's fetch session
    /// already has their offset (KIP-227).
    fn add_session_partitions(&mut self, follower: NodeId, leader: NodeId) {
        for name in self.partitions {
            let Some(own) = self.world.replica_view(follower, name) else { continue };
            let is_listed = self.parts.iter().any(|part| part.name == *name);
            let is_in_session =
                own.leader == leader && known_offset(self.world, leader, follower, name) == Some(own.log_end);
            if is_in_session && !is_listed {
                let fields = Fields::Fetch {
                    offset: own.log_end,
                    last_epoch: own.epochs.last().map(|entry| entry.epoch),
                };
                self.parts.push(Part { name: name.clone(), partition: name.to_string(), fields });
            }
        }
    }

    fn read_fetch_response(&mut self, fetch: &FetchResponse, requester: Requester) {
        let is_for_consumer = matches!(requester, Requester::Client(_));
        for topic in &fetch.topics {
            for part in &topic.partitions {
                let diverging = part.diverging_epoch.as_ref();
                self.add(&topic.topic, topic.topic_id, part.partition, || Fields::FetchResult {
                    records: RecordList::of(part.records.concat().into()),
                    high_watermark: part.high_watermark,
                    last_stable_offset: Some(part.last_stable_offset)
                        .filter(|offset| is_for_consumer && *offset >= 0),
                    diverging: diverging.map(|end| EpochEnd { epoch: end.epoch, end_offset: end.end_offset }),
                    error: error_name(part.error_code.code()),
                });
            }
        }
    }

    fn read_request(&mut self, request: &Request) {
        match request {
            Request::Produce(produce) => {
                for topic in &produce.topic_data {
                    for part in &topic.partition_data {
                        self.add(&topic.name, topic.topic_id, part.index, || Fields::Produce {
                            records: RecordList::of(part.records.clone().unwrap_or_default()),
                            acks: produce.acks,
                            sequence: part.records.as_deref().and_then(first_sequence),
                        });
                    }
                }
            }
            Request::AlterPartition(alter) => {
                for topic in &alter.topics {
                    for part in &topic.partitions {
                        let mut isr = ids(&part.new_isr);
                        isr.extend(part.new_isr_with_epochs.iter().map(|member| member.broker_id.0));
                        self.add(&StrBytes::new(), topic.topic_id, part.partition_index, || {
                            Fields::IsrProposal { isr }
                        });
                    }
                }
            }
            Request::WriteTxnMarkers(write) => {
                for marker in &write.markers {
                    for topic in &marker.topics {
                        for index in &topic.partition_indexes {
                            self.add(&topic.name, Uuid::nil(), *index, || Fields::Marker {
                                is_commit: marker.transaction_result,
                            });
                        }
                    }
                }
            }
            _ => {}
        }
    }

    fn read_response(&mut self, response: &ResponseKind) {
        match response {
            ResponseKind::Produce(produce) => {
                for topic in &produce.responses {
                    for part in &topic.partition_responses {
                        self.add(&topic.name, topic.topic_id, part.index, || Fields::ProduceResult {
                            offset: part.base_offset,
                            error: error_name(part.error_code),
                        });
                    }
                }
            }
            ResponseKind::AlterPartition(alter) => {
                for topic in &alter.topics {
                    for part in &topic.partitions {
                        self.add(&StrBytes::new(), topic.topic_id, part.partition_index, || {
                            Fields::IsrResult { isr: ids(&part.isr), error: error_name(part.error_code) }
                        });
                    }
                }
            }
            ResponseKind::WriteTxnMarkers(write) => {
                for topic in write.markers.iter().flat_map(|marker| &marker.topics) {
                    for part in &topic.partitions {
                        self.add(&topic.name, Uuid::nil(), part.partition_index, || Fields::MarkerResult {
                            error: error_name(part.error_code),
                        });
                    }
                }
            }
            _ => {}
        }
    }
}

impl RecordList {
    /// Reads the complete batches. A receiver ignores a truncated last one too.
    fn of(batches: Bytes) -> Self {
        let mut list = Self::default();
        for batch in BatchIter::new(batches).map_while(Result::ok) {
            let header = &batch.header;
            list.count += usize::try_from(header.records_count).unwrap_or(0);
            list.next_offset = Some(header.next_offset());
            let wanted = MAX_RECORDS - list.first.len();
            if wanted == 0 {
                continue;
            }
            let Ok(records) = batch.records(DECOMPRESSED_LIMIT) else { continue };
            for record in records.iter().map_while(Result::ok).take(wanted) {
                let stored = StoredRecord {
                    offset: header.base_offset + i64::from(record.offset_delta),
                    leader_epoch: header.partition_leader_epoch,
                    producer_id: header.producer_id,
                    control: header.is_control(),
                    key: record.key.map(Bytes::copy_from_slice),
                    value: record.value.map(Bytes::copy_from_slice),
                };
                list.first.push(json::record(&Record::from(stored).shortened()));
            }
        }
        list
    }
}

fn first_sequence(batches: &[u8]) -> Option<i32> {
    Some(BatchHeader::read(batches)?.base_sequence).filter(|sequence| *sequence >= 0)
}

fn ids(brokers: &[BrokerId]) -> Vec<i32> {
    brokers.iter().map(|broker| broker.0).collect()
}
