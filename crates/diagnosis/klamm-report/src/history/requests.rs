//! The requests of external clients, and their outcomes.

use std::cmp::Reverse;

use bytes::Bytes;
use klamm_common::{ConnectionId, IN_PROCESS_HOST, NodeId, TopicPartition, TraceKind};
use klamm_sorted::{DynSort as _, SortedMap};
use klamm_wire::api::api_of;
use klamm_wire::{BatchIter, Request, Response, StrBytes};
use klamm_world::FaultedRequest;
use klamm_world::request_list::{FetchSessions, RequestFilter, Resources};
use klamm_world::{ClientRequest, Input, Output, ResponseCorruption};
use serde::Serialize;

use super::attribution::ended_unaffected;
use super::decoded::{DecodedPayloads, Part};
use super::export::{Details, Location};
use super::record::Content;
use super::summary::{self, Commit, Span};
use super::{AppliedFault, Instant, SentRequest, fields, millis, partition_of};

/// The maximum number of requests to keep. Routine requests are dropped first, and failed ones
/// last.
pub(super) const MAX_REQUESTS: usize = 20_000;
/// The maximum size of the fields of all requests, in bytes. They are omitted in the same order.
const MAX_FIELD_BYTES: usize = 16 << 20;
/// The maximum size of the previews of all records that were sent and not appended, in bytes.
const MAX_UNWRITTEN_BYTES: usize = 4 << 20;

/// How a request ended.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
#[serde(into = "String")]
enum Outcome {
    Pending,
    Responded,
    /// A fault truncated or corrupted the response.
    Damaged,
    /// The broker sent no response, as for `acks=0`.
    NoResponse,
    ClosedByBroker,
    ClosedByClient,
}

impl From<Outcome> for String {
    fn from(outcome: Outcome) -> Self {
        Self::from(match outcome {
            Outcome::Pending => "pending",
            Outcome::Responded => "responded",
            Outcome::Damaged => "damaged",
            Outcome::NoResponse => "no-response",
            Outcome::ClosedByBroker => "closed-by-broker",
            Outcome::ClosedByClient => "closed-by-client",
        })
    }
}

/// What the list of requests shows.
#[derive(Debug, Serialize)]
struct Row {
    id: u32,
    moment: u32,
    at_ms: f64,
    end_moment: Option<u32>,
    end_ms: Option<f64>,
    client: String,
    broker: i32,
    api: &'static str,
    version: i16,
    request: String,
    response: String,
    outcome: Outcome,
    /// The names of the error codes in the response.
    errors: Vec<String>,
    /// The effects of the faults that fired at this request.
    fault: Option<String>,
    /// Whether the request only keeps a client running, such as a heartbeat or an empty fetch.
    routine: bool,
    /// The records that were appended or fetched.
    records: Vec<Span>,
    /// The offsets of an OffsetCommit request.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    commits: Vec<Commit>,
}

/// A request as the report reads it.
#[derive(Serialize)]
pub(super) struct ExportedRow<'a> {
    #[serde(flatten)]
    row: &'a Row,
    /// The fields of the request and of its response, unless they are omitted.
    fields: Option<Location>,
    /// The records that the broker did not append, unless there are none or they are omitted.
    #[serde(skip_serializing_if = "Option::is_none")]
    unwritten: Option<Location>,
}

/// The start of a record that a broker did not append.
#[derive(Serialize)]
struct Unwritten {
    partition: String,
    key: Option<String>,
    value: Option<String>,
}

#[derive(Debug)]
struct Exchange {
    row: Row,
    request: Request,
    response: Option<Response>,
    /// The batches that had not been appended when the request ended.
    unwritten: Vec<Unappended>,
    /// Empty unless the requests are filtered.
    resources: Resources,
    faults: Vec<AppliedFault>,
}

/// Returns a key that is higher for the requests that are more likely to explain a failure.
fn rank(Exchange { row, .. }: &Exchange) -> (bool, bool, u32) {
    let is_normal = matches!(row.outcome, Outcome::Responded | Outcome::NoResponse | Outcome::ClosedByClient);
    (!is_normal || !row.errors.is_empty() || row.fault.is_some(), !row.routine, row.id)
}

/// A batch of a Produce request that is still in flight, and has not been appended.
#[derive(Debug)]
struct Unappended {
    id: u32,
    broker: NodeId,
    partition: TopicPartition,
    batches: Bytes,
}

/// A request that is in flight.
#[derive(Debug)]
struct InFlight {
    correlation_id: i32,
    api: &'static str,
    /// The request's id, unless the filter omits it.
    id: Option<u32>,
    /// The ids of the faults that have fired at it.
    faults: Vec<u32>,
}

#[derive(Debug)]
struct Connection {
    broker: NodeId,
    is_closed: bool,
    pending: Vec<InFlight>,
}

/// A filter, with the state that it needs during a replay.
#[derive(Debug)]
struct Selection {
    filter: RequestFilter,
    sessions: FetchSessions,
}

/// The requests of a run.
#[derive(Debug, Default)]
pub(super) struct Requests {
    /// The requests that are kept, ordered by id.
    kept: Vec<Exchange>,
    count: u32,
    /// The filter of a test's list. A report has none.
    selection: Option<Selection>,
    connections: SortedMap<ConnectionId, Connection>,
    unappended: Vec<Unappended>,
    /// The transactional id of each producer id that has sent a transactional batch.
    transactional_ids: SortedMap<i64, StrBytes>,
}

fn find(kept: &mut [Exchange], id: u32) -> Option<&mut Exchange> {
    let index = kept.binary_search_by_key(&id, |exchange| exchange.row.id).ok()?;
    kept.get_mut(index)
}

impl Requests {
    /// Creates a table of only the matching requests, without klamm's own in-process calls.
    pub(super) fn matching(filter: RequestFilter) -> Self {
        Self { selection: Some(Selection { filter, sessions: FetchSessions::default() }), ..Self::default() }
    }

    /// Observes the input of an instant, and the faults that fired in it.
    pub(super) fn observe_request(&mut self, instant: &Instant<'_>) {
        match instant.input {
            Some(Input::Connect { host, .. })
                if self.selection.is_some() && *host.host == *IN_PROCESS_HOST => {}
            Some(Input::Connect { connection, broker, .. }) => {
                let opened = Connection { broker: *broker, is_closed: false, pending: Vec::new() };
                self.connections.insert(*connection, opened);
            }
            Some(Input::Request(request)) => self.add(instant, request),
            _ => {}
        }
        for event in instant.events {
            if let TraceKind::FaultFired { fault, .. } = &event.kind
                && let Some(fired) = instant.world.fired_request(event.id)
            {
                self.attribute(*fault, fired, instant.outputs);
            }
        }
    }

    fn add(&mut self, instant: &Instant<'_>, sent: &ClientRequest) {
        let Some(connection) = self.connections.get_mut(&sent.connection) else { return };
        let (id, broker, world) = (self.count, connection.broker, instant.world);
        let api = api_of(&sent.request).name;
        let resources = match &mut self.selection {
            Some(Selection { filter, sessions }) => {
                let resources = Resources::of(world, broker, sent, sessions);
                filter.matches(world, broker, sent, &resources).then_some(resources)
            }
            None => Some(Resources::default()),
        };
        connection.pending.push(InFlight {
            correlation_id: sent.correlation_id,
            api,
            id: resources.is_some().then_some(id),
            faults: Vec::new(),
        });
        let Some(resources) = resources else { return };
        self.count += 1;
        if let Request::Produce(request) = &sent.request {
            for topic in &request.topic_data {
                self.unappended.extend(topic.partition_data.iter().map(|data| Unappended {
                    id,
                    broker,
                    partition: partition_of(world, &topic.name, topic.topic_id, data.index),
                    batches: data.records.clone().unwrap_or_default(),
                }));
            }
            if let Some(name) = &request.transactional_id {
                let partitions = request.topic_data.iter().flat_map(|topic| &topic.partition_data);
                let batches =
                    partitions.filter_map(|data| BatchIter::new(data.records.clone()?).next()?.ok());
                for batch in batches.filter(|batch| batch.header.is_transactional()) {
                    self.transactional_ids.insert(batch.header.producer_id, name.0.clone());
                }
            }
        }
        let row = Row {
            id,
            moment: instant.moment,
            at_ms: millis(world.now()),
            end_moment: None,
            end_ms: None,
            client: sent.client_id.as_deref().unwrap_or_default().to_owned(),
            broker: broker.0,
            api,
            version: sent.api_version,
            request: summary::request(world, &sent.request, instant.decoded),
            response: String::new(),
            outcome: Outcome::Pending,
            errors: Vec::new(),
            fault: None,
            routine: summary::is_routine(&sent.request),
            records: Vec::new(),
            commits: summary::commits(world, &sent.request),
        };
        self.kept.push(Exchange {
            row,
            request: sent.request.clone(),
            response: None,
            unwritten: Vec::new(),
            resources,
            faults: Vec::new(),
        });
        // The request raced with a close by the broker, and is dropped.
        if connection.is_closed {
            self.close(instant, sent.connection, Outcome::ClosedByBroker);
        }
        if self.kept.len() >= 2 * MAX_REQUESTS {
            self.prune();
        }
    }

    /// Attributes a fault to its request.
    fn attribute(&mut self, fault: u32, fired: FaultedRequest, outputs: &[Output]) -> Option<()> {
        let pending = &mut self.connections.get_mut(&fired.connection)?.pending;
        // A fault fires once per request. Prefer the oldest request that it can have affected.
        let request = pending
            .iter_mut()
            .filter(|request| {
                request.api == klamm_wire::api::Api::of(fired.api).name && !request.faults.contains(&fault)
            })
            .min_by_key(|request| ended_unaffected(fired, request.correlation_id, outputs))?;
        request.faults.push(fault);
        let exchange = find(&mut self.kept, request.id?)?;
        exchange.faults.push(AppliedFault { id: fault, effect: fired.effect() });
        let effects: Vec<_> = exchange.faults.iter().map(|fault| fault.effect.as_str()).collect();
        exchange.row.fault = Some(effects.join("; "));
        Some(())
    }

    /// Observes the responses and the closed connections of an instant.
    pub(super) fn observe_responses(&mut self, instant: &Instant<'_>) {
        for output in instant.outputs {
            if let Some(selection) = &mut self.selection {
                selection.sessions.observe_output(output);
            }
            let (connection, correlation_id, outcome, response) = match output {
                Output::Response { connection, correlation_id, response, .. } => {
                    (connection, correlation_id, Outcome::Responded, Some(response))
                }
                Output::Damaged { connection, correlation_id, response, .. } => {
                    (connection, correlation_id, Outcome::Damaged, Some(response))
                }
                Output::NoResponse { connection, correlation_id } => {
                    (connection, correlation_id, Outcome::NoResponse, None)
                }
                Output::Close { connection } => {
                    self.close(instant, *connection, Outcome::ClosedByBroker);
                    continue;
                }
                _ => continue,
            };
            if let Some(Connection { pending, .. }) = self.connections.get_mut(connection)
                && let Some(index) =
                    pending.iter().position(|request| request.correlation_id == *correlation_id)
                && let Some(id) = pending.remove(index).id
            {
                self.end(instant, id, outcome, response);
            }
            // The broker closes the connection after a truncated response, with no other output.
            if let Output::Damaged { damage: ResponseCorruption::Truncate { .. }, .. } = output {
                self.close(instant, *connection, Outcome::ClosedByBroker);
            }
        }
        if let Some(Input::Disconnect { connection }) = instant.input {
            self.close(instant, *connection, Outcome::ClosedByClient);
            self.connections.remove(connection);
        }
    }

    fn close(&mut self, instant: &Instant<'_>, connection: ConnectionId, outcome: Outcome) {
        let Some(connection) = self.connections.get_mut(&connection) else { return };
        connection.is_closed = true;
        for id in std::mem::take(&mut connection.pending).into_iter().filter_map(|request| request.id) {
            self.end(instant, id, outcome, None);
        }
    }

    fn end(&mut self, instant: &Instant<'_>, id: u32, outcome: Outcome, response: Option<&Response>) {
        let unwritten = self.unappended.extract_if(.., |batch| batch.id == id).collect();
        let Some(exchange) = find(&mut self.kept, id) else { return };
        exchange.unwritten = unwritten;
        let row = &mut exchange.row;
        (row.outcome, row.end_moment, row.end_ms) =
            (outcome, Some(instant.moment), Some(millis(instant.world.now())));
        if let Some(response) = response {
            let summary = summary::response(instant.world, &exchange.request, response);
            row.routine &= summary.fetched.is_empty();
            (row.response, row.errors) = (summary.text, summary.errors);
            row.records.extend(summary.fetched);
            exchange.response = Some(response.clone());
        }
    }

    pub(super) const fn transactional_ids(&self) -> &SortedMap<i64, StrBytes> {
        &self.transactional_ids
    }

    /// Returns the oldest batches for a partition that a broker has received and not appended.
    pub(super) fn unappended(&self, broker: NodeId, partition: &TopicPartition) -> Option<Bytes> {
        let found = self.unappended.iter().find(|it| it.broker == broker && it.partition == *partition);
        found.map(|found| found.batches.clone())
    }

    /// Finds the request whose records start with one that a broker appended at this offset and
    /// epoch. Returns its id, and the offset after its records.
    pub(super) fn claim(
        &mut self,
        broker: NodeId,
        partition: &TopicPartition,
        (offset, epoch): (i64, i32),
        first: &Content,
    ) -> Option<(u32, i64)> {
        let is_first = |sent: &Content| sent.key == first.key && sent.value == first.value;
        let index = self.unappended.iter().position(|it| {
            it.broker == broker
                && it.partition == *partition
                && Content::decode(&it.batches, 1).iter().any(is_first)
        })?;
        let Unappended { id, batches, .. } = self.unappended.remove(index);
        let end = offset + summary::count(BatchIter::new(batches));
        if let Some(exchange) = find(&mut self.kept, id) {
            exchange.row.records.push(Span::new(partition, offset..end, epoch));
        }
        Some((id, end))
    }

    /// Drops the least relevant requests that exceed the limit.
    pub(super) fn prune(&mut self) {
        let mut ranks: Vec<_> = self.kept.iter().map(rank).collect();
        if let Some(excess) = ranks.len().checked_sub(MAX_REQUESTS) {
            let lowest = *ranks.select_nth_unstable(excess).1;
            self.kept.retain(|exchange| rank(exchange) >= lowest);
        }
    }

    /// Returns the number of requests that were dropped.
    pub(super) const fn omitted(&self) -> usize {
        self.count as usize - self.kept.len()
    }

    /// Returns the number of requests, including those that were dropped.
    pub(super) const fn count(&self) -> u64 {
        self.count as u64
    }

    /// Returns the requests in order, for a test.
    pub(super) fn into_list(self) -> Vec<SentRequest> {
        let mut list = Vec::new();
        for Exchange { row, resources, faults, .. } in self.kept {
            list.push(SentRequest {
                at_ms: row.at_ms,
                client: row.client,
                broker: row.broker,
                api: row.api.to_owned(),
                version: row.version,
                topics: resources.topics(),
                partitions: resources.partitions.iter().map(ToString::to_string).collect(),
                summary: row.request,
                outcome: row.outcome.into(),
                errors: row.errors,
                faults,
            });
        }
        list
    }

    /// Returns the requests in order, and adds their fields and unwritten records to `details`.
    pub(super) fn export(
        &self,
        decoded: &DecodedPayloads,
        details: &mut Details<'_>,
    ) -> Vec<ExportedRow<'_>> {
        let mut rows = Vec::from_iter(self.kept.iter().map(|kept| ExportedRow {
            row: &kept.row,
            fields: None,
            unwritten: None,
        }));
        let mut ranked = Vec::from_iter(self.kept.iter().zip(&mut rows));
        ranked.dyn_sort_by_key(|(exchange, _)| Reverse(rank(exchange)));
        let mut size = 0;
        for (exchange, row) in ranked.iter_mut().filter(|(exchange, _)| !exchange.unwritten.is_empty()) {
            let mut records = Vec::new();
            for Unappended { partition, batches, .. } in &exchange.unwritten {
                for content in Content::decode(batches, usize::MAX) {
                    let [key, value] = [Part::Key, Part::Value].map(|part| decoded.preview(&content, part));
                    size += size_of::<Unwritten>() + key.iter().chain(&value).map(String::len).sum::<usize>();
                    records.push(Unwritten { partition: partition.to_string(), key, value });
                }
            }
            row.unwritten = Some(details.push(&records));
            if size > MAX_UNWRITTEN_BYTES {
                break;
            }
        }
        let mut size = 0;
        for (exchange, row) in ranked {
            let request = fields::of_request(&exchange.request);
            let response = exchange.response.as_ref().map(fields::of_response);
            size += request.len() + response.as_ref().map_or(0, String::len);
            if size > MAX_FIELD_BYTES {
                break;
            }
            row.fields = Some(details.push(&(request, response)));
        }
        rows
    }
}
