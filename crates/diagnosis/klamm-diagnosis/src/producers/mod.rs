//! Tracks each batch that a producer sends: whether it was appended, and what the producer
//! received.

#[cfg(feature = "activity")]
mod activity;
mod findings;
mod inputs;
mod retries;

use klamm_common::{ConnectionId, NodeId, TopicPartition};
use klamm_sorted::SortedMap;
use klamm_wire::messages::ResponseKind;
use klamm_wire::record::inspect::DECOMPRESSED_LIMIT;
use klamm_wire::{BatchHeader, BatchIter, ErrorCode, Request, Response, StrBytes};
use klamm_world::World;

use crate::logs::{Content, EntryId, Logs};
use crate::observer::{Model, error_of, partition_of};
use crate::text::printable;
use klamm_history::FaultRef;
use klamm_history::Moment;
use klamm_history::Sent;

/// What a producer received for a batch.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Outcome {
    Pending,
    Acknowledged,
    Rejected(ErrorCode),
    /// The request ended without a response. With `acks=0`, that is the normal outcome.
    NoResponse,
}

/// The records for one partition in one Produce request.
#[derive(Debug)]
pub(crate) struct Attempt {
    pub(crate) client: StrBytes,
    pub(crate) connection: ConnectionId,
    broker: NodeId,
    pub(crate) partition: TopicPartition,
    acks: i16,
    /// The header of the first batch, or `None` if the records cannot be decoded.
    pub(crate) header: Option<BatchHeader>,
    pub(crate) records: Vec<Content>,
    pub(crate) sent: Moment,
    pub(crate) outcome: Outcome,
    /// The error for another partition of the request, if the client's library therefore treats
    /// these acknowledged records as failed.
    other_error: Option<ErrorCode>,
    pub(crate) ended: Moment,
    pub(crate) fault: Option<FaultRef>,
    /// The log entry of each record. Empty if nothing was appended.
    pub(crate) appended: Vec<EntryId>,
}

impl Attempt {
    pub(crate) fn producer_id(&self) -> i64 {
        self.header.as_ref().map_or(-1, |header| header.producer_id)
    }

    fn is_transactional(&self) -> bool {
        self.header.as_ref().is_some_and(BatchHeader::is_transactional)
    }

    pub(crate) const fn error(&self) -> Option<ErrorCode> {
        match self.outcome {
            Outcome::Rejected(error) => Some(error),
            _ => None,
        }
    }

    /// Returns `true` if the records are acknowledged, or need no acknowledgement.
    pub(crate) fn has_succeeded(&self) -> bool {
        self.outcome == Outcome::Acknowledged || self.acks == 0
    }

    /// Returns `true` if `entries` starts with this attempt's records.
    fn matches(&self, logs: &Logs, entries: &[EntryId]) -> bool {
        let is_same = |(record, id): (&Content, &EntryId)| {
            logs[*id].content.hash == record.hash && logs[*id].producer_id == self.producer_id()
        };
        (1..=entries.len()).contains(&self.records.len()) && self.records.iter().zip(entries).all(is_same)
    }
}

/// The attempts of all producers.
#[derive(Debug, Default)]
pub(crate) struct Producers {
    /// The attempts in the order in which they were sent.
    attempts: Vec<Attempt>,
    /// The indexes of the attempts that a broker may still append.
    unappended: SortedMap<(TopicPartition, NodeId), Vec<usize>>,
    transactional_ids: SortedMap<i64, StrBytes>,
}

impl Producers {
    /// Returns the attempts in the order in which they were sent.
    pub(crate) fn attempts(&self) -> &[Attempt] {
        &self.attempts
    }

    /// Returns the transactional id with which a producer id has written records.
    pub(crate) fn transactional_id(&self, producer_id: i64) -> Option<&StrBytes> {
        self.transactional_ids.get(&producer_id)
    }

    pub(crate) fn on_request(&mut self, world: &World, sent: &Sent) {
        let Request::Produce(request) = &sent.request else { return };
        for topic in &request.topic_data {
            for data in &topic.partition_data {
                let (mut header, mut records) = (None, Vec::new());
                for batch in BatchIter::new(data.records.clone().unwrap_or_default()).map_while(Result::ok) {
                    let Ok(decoded) = batch.records(DECOMPRESSED_LIMIT) else { break };
                    records.extend(decoded.iter().map_while(Result::ok).map(|record| {
                        let header = |name: &str| {
                            record.headers.iter().filter(|header| header.key == name.as_bytes()).last()?.value
                        };
                        let headers = record.headers.iter().map(|header| (header.key, header.value));
                        let mut content =
                            Content::new(world, record.key, record.value, header).with_headers(headers);
                        content.timestamp =
                            Some(batch.header.base_timestamp.wrapping_add(record.timestamp_delta));
                        content
                    }));
                    header.get_or_insert(batch.header);
                }
                if let (Some(header), Some(id)) = (&header, &request.transactional_id) {
                    self.transactional_ids.insert(header.producer_id, id.0.clone());
                }
                let partition = partition_of(world, &topic.name, topic.topic_id, data.index);
                self.unappended
                    .entry((partition.clone(), sent.broker))
                    .or_default()
                    .push(self.attempts.len());
                self.attempts.push(Attempt {
                    client: sent.client.clone(),
                    connection: sent.connection,
                    broker: sent.broker,
                    partition,
                    acks: request.acks,
                    header,
                    records,
                    sent: sent.at,
                    outcome: Outcome::Pending,
                    other_error: None,
                    ended: sent.at,
                    fault: None,
                    appended: Vec::new(),
                });
            }
        }
    }

    /// Returns the indexes of a request's attempts.
    fn attempts_of(&self, sent: &Sent) -> std::ops::Range<usize> {
        let start = self.attempts.partition_point(|attempt| attempt.sent < sent.at);
        start..self.attempts.partition_point(|attempt| attempt.sent <= sent.at)
    }

    pub(crate) fn on_fault(&mut self, sent: &Sent) {
        for index in self.attempts_of(sent) {
            self.attempts[index].fault = sent.fault;
        }
    }

    /// Returns the producer id and the records of the oldest pending attempt that a broker may have
    /// appended as this many records.
    pub(crate) fn pending(&self, at: (&TopicPartition, NodeId), count: i64) -> Option<(i64, Vec<Content>)> {
        let mut candidates =
            self.unappended.get(&(at.0.clone(), at.1))?.iter().map(|index| &self.attempts[*index]);
        let attempt = candidates
            .find(|it| it.outcome == Outcome::Pending && Ok(it.records.len()) == count.try_into())?;
        Some((attempt.producer_id(), attempt.records.clone()))
    }

    /// Matches the records that a leader appended with the attempts that carried them.
    pub(crate) fn on_append(&mut self, logs: &Logs, at: (&TopicPartition, NodeId), mut entries: &[EntryId]) {
        let Some(candidates) = self.unappended.get_mut(&(at.0.clone(), at.1)) else { return };
        while !entries.is_empty() {
            // A delayed request can be appended after its connection has closed, but that is rare.
            let matching =
                candidates.iter().copied().filter(|index| self.attempts[*index].matches(logs, entries));
            // A retry on another connection overtakes a request that a fault delays.
            let is_overtaken = |attempt: &Attempt| {
                attempt.fault.is_some()
                    && matching
                        .clone()
                        .map(|index| &self.attempts[index])
                        .any(|other| other.sent > attempt.sent && other.connection != attempt.connection)
            };
            let priority = |attempt: &Attempt| (attempt.outcome != Outcome::Pending, is_overtaken(attempt));
            let Some(index) = matching.clone().min_by_key(|index| priority(&self.attempts[*index])) else {
                entries = &entries[1..];
                continue;
            };
            candidates.retain(|other| *other != index);
            let attempt = &mut self.attempts[index];
            let (own, rest) = entries.split_at(attempt.records.len());
            (attempt.appended, entries) = (own.to_vec(), rest);
        }
    }

    pub(crate) fn on_outcome(
        &mut self,
        model: &Model,
        world: &World,
        sent: &Sent,
        response: Option<&Response>,
    ) {
        let mut errors = SortedMap::new();
        if let Some(Response::Other(response)) = response
            && let ResponseKind::Produce(response) = &**response
        {
            for topic in &response.responses {
                for result in &topic.partition_responses {
                    let partition = partition_of(world, &topic.name, topic.topic_id, result.index);
                    errors.insert(partition, error_of(result.error_code));
                }
            }
        }
        let fails_whole_request = model.library(&sent.client).fails_whole_request();
        let first_error = errors.values().find_map(|error| *error).filter(|_| fails_whole_request);
        for index in self.attempts_of(sent) {
            let attempt = &mut self.attempts[index];
            attempt.outcome = match errors.get(&attempt.partition) {
                Some(Some(error)) => Outcome::Rejected(*error),
                Some(None) => Outcome::Acknowledged,
                None => Outcome::NoResponse,
            };
            attempt.other_error = first_error.filter(|_| attempt.outcome == Outcome::Acknowledged);
            (attempt.ended, attempt.fault) = (model.now(), sent.fault);
            if attempt.outcome == Outcome::Rejected(ErrorCode::NotLeaderOrFollower) {
                let log = model.logs.find(&attempt.partition);
                attempt.fault = sent.fault.or_else(|| model.logs[log?].election.fault);
            }
            if response.is_some()
                && let Some(candidates) =
                    self.unappended.get_mut(&(attempt.partition.clone(), attempt.broker))
            {
                candidates.retain(|other| *other != index);
            }
        }
    }

    /// Returns the reason why findings about producers may be missing, if there is one.
    pub(crate) fn incomplete(&self) -> Option<String> {
        let unread = self
            .attempts
            .iter()
            .find(|attempt| attempt.outcome == Outcome::Acknowledged && attempt.header.is_none())?;
        Some(printable(&format!(
            "the records that {} sent to {} cannot be decoded",
            unread.client, unread.partition
        )))
    }
}
