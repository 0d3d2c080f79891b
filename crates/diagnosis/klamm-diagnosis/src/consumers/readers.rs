//! Follows the fetches of each connection. The history decides which group a fetch belongs
//! to, and which request it follows from.

use klamm_common::{ConnectionId, TopicPartition};
use klamm_history::{self as history, FetchOrigin, FetchStart};
use klamm_sim_client::rules::offsets::LATEST;
use klamm_sorted::{SortedMap, SortedSet};
use klamm_wire::messages::{ListOffsetsRequest, ListOffsetsResponse};
use klamm_wire::{BatchIter, Compression, ErrorCode, FetchResponse, Request, StrBytes};
use klamm_world::World;

use super::progress::{Delivery, Move};
use super::{Consumers, Owner};
use crate::logs::LogId;
use crate::observer::{Model, partition_of};
use klamm_history::FaultRef;
use klamm_history::Moment;
use klamm_history::Sent;

/// A consumer's position in one partition.
#[derive(Debug)]
struct Reader {
    owner: Owner,
    /// The latest fetch offset. Incremental fetch requests omit it while it does not change.
    position: i64,
    /// The offset after the records that were returned for `position`.
    next: i64,
    /// Whether `position` is below the log start offset.
    is_below_start: bool,
    /// The fault that has only claimed that.
    injected: Option<FaultRef>,
}

/// The readers of all partitions.
#[derive(Debug, Default)]
pub(super) struct Readers {
    readers: SortedMap<LogId, SortedMap<ConnectionId, Reader>>,
    /// The connections that each owner has used. Some have since passed their position on.
    by_owner: SortedMap<(Owner, LogId), SortedSet<ConnectionId>>,
    /// The offsets that each client has received as the end of a log.
    latest_offsets: SortedSet<(StrBytes, LogId, i64)>,
}

impl Readers {
    pub(super) fn on_list_offsets(
        &mut self,
        model: &Model,
        sent: &Sent,
        (request, response): (&ListOffsetsRequest, &ListOffsetsResponse),
    ) {
        for topic in &response.topics {
            let requested = request.topics.iter().filter(|requested| requested.name == topic.name);
            let requested = requested.flat_map(|requested| &requested.partitions);
            let latest = requested.filter(|data| data.timestamp == LATEST).map(|data| data.partition_index);
            let latest = SortedSet::from_iter(latest);
            for data in topic.partitions.iter().filter(|data| latest.contains(&data.partition_index)) {
                let partition = TopicPartition::new(topic.name.0.clone(), data.partition_index);
                let Some(log) = model.logs.find(&partition) else { continue };
                self.latest_offsets.insert((sent.client.clone(), log, data.offset));
            }
        }
    }

    pub(super) fn is_latest_offset(&self, client: &StrBytes, log: LogId, offset: i64) -> bool {
        self.latest_offsets.contains(&(client.clone(), log, offset))
    }

    /// Iterates over the connections on which `owner` has read a partition.
    pub(super) fn connections(&self, owner: &Owner, log: LogId) -> impl Iterator<Item = ConnectionId> {
        let readers = self.readers.get(&log);
        let used = self.by_owner.get(&(owner.clone(), log)).into_iter().flatten().copied();
        used.filter(move |id| {
            readers.and_then(|readers| readers.get(id)).is_some_and(|it| it.owner == *owner)
        })
    }

    /// Returns the time at which the clients closed the last connection on which `owner` read a
    /// partition, unless one is still open.
    pub(super) fn stopped(&self, model: &Model, owner: &Owner, log: LogId) -> Option<Moment> {
        self.connections(owner, log)
            .try_fold(Moment::default(), |last, id| Some(last.max(model.history.closed_by_client(id)?)))
    }
}

impl Consumers {
    pub(super) fn on_fetch_request(&mut self, model: &Model, world: &World, sent: &Sent) {
        for start in &sent.fetch_starts {
            if let Some(log) = start.partition.name(world).and_then(|partition| model.logs.find(&partition)) {
                self.on_fetch(model, sent, log, start);
            }
        }
    }

    fn on_fetch(&mut self, model: &Model, sent: &Sent, log: LogId, start: &FetchStart) {
        let owner = start.group.clone().map_or_else(|| Owner::Client(sent.client.clone()), Owner::Group);
        let readers = self.readers.readers.entry(log).or_default();
        let group = owner.group().and_then(|group| self.members.group(model, group));
        let progress = self.progress.entry((owner.clone(), log)).or_default();
        let position = |offset: i64| (offset, offset <= model.logs[log].end);
        let kind = match &start.origin {
            FetchOrigin::Lookup { committed, member } => {
                let resume = Move::Resume { has_commit: committed.is_some() };
                progress.on_fetch(model, sent, position(committed.unwrap_or(start.offset)), resume, group);
                progress.member.clone_from(member);
                committed
                    .filter(|committed| *committed != start.offset)
                    .map(|_| Move::Reset { injected: None })
            }
            FetchOrigin::Fetch { connection, step } => Some(match (step, readers.remove(connection)) {
                (history::Move::Continue, _) => Move::Continue,
                (history::Move::Retry, _) => Move::Retry,
                (history::Move::Jump, Some(Reader { is_below_start: true, injected, .. })) => {
                    Move::Reset { injected }
                }
                (history::Move::Jump, _) => Move::Seek,
            }),
            FetchOrigin::Unknown { group } => {
                progress.assigned_group.clone_from(group);
                Some(Move::Resume { has_commit: false })
            }
        };
        if let Some(kind) = kind {
            progress.on_fetch(model, sent, position(start.offset), kind, group);
        }
        self.readers.by_owner.entry((owner.clone(), log)).or_default().insert(sent.connection);
        let reader = Reader {
            owner,
            position: start.offset,
            next: start.offset,
            is_below_start: false,
            injected: None,
        };
        readers.insert(sent.connection, reader);
    }

    pub(super) fn on_fetch_response(
        &mut self,
        model: &Model,
        world: &World,
        sent: &Sent,
        response: &FetchResponse,
    ) {
        let Request::Fetch(request) = &sent.request else { return };
        for topic in &response.topics {
            for data in &topic.partitions {
                let partition = partition_of(world, &topic.topic, topic.topic_id, data.partition);
                let Some(log) = model.logs.find(&partition) else { continue };
                let reader = self.readers.readers.get_mut(&log).and_then(|of| of.get_mut(&sent.connection));
                let Some(reader) = reader else { continue };
                reader.is_below_start =
                    data.error_code == ErrorCode::OffsetOutOfRange && reader.position < model.logs[log].end;
                reader.injected = sent.fault.filter(|_| {
                    let status = world.partition(&partition.topic, partition.partition);
                    status.is_some_and(|status| {
                        status.logs.get(&sent.broker).is_some_and(|log| log.log_start <= reader.position)
                    })
                });
                let (mut entries, mut codec) = (Vec::new(), None);
                for batch in BatchIter::new(data.records.concat().into()).map_while(Result::ok) {
                    // The first batch can start before the fetch offset.
                    let offsets = batch.header.base_offset.max(reader.position)..batch.header.next_offset();
                    reader.next = reader.next.max(offsets.end);
                    codec = codec
                        .or_else(|| batch.header.compression().filter(|codec| *codec != Compression::None));
                    entries.extend(model.logs.in_epoch(log, offsets, batch.header.partition_leader_epoch));
                }
                let group = reader.owner.group().and_then(|group| self.members.group(model, group));
                // A fetch can still get a response after its consumer has left.
                if group.is_some_and(|group| group.history.emptied > Some(sent.at)) {
                    continue;
                }
                let delivery = Delivery {
                    log_start: data.log_start_offset,
                    codec,
                    is_stale: group.is_some_and(|group| group.history.rebalanced > sent.at),
                    client: &sent.client,
                    entries,
                    next: reader.next,
                    is_uncommitted: request.isolation_level == 0,
                };
                self.progress.entry((reader.owner.clone(), log)).or_default().on_delivery(model, delivery);
            }
        }
    }
}
