//! The requests of external clients, and their outcomes.

use std::cmp::Reverse;

use bytes::Bytes;
use klamm_common::{NodeId, TopicPartition, TraceKind};
use klamm_history::{
    ClientEvent, ClientRequest, ClosedBy, Ending, Event, History, Host, Retention, Sequence,
};
use klamm_sorted::{DynSort as _, SortedMap};
use klamm_wire::api::api_of;
use klamm_wire::{BatchIter, Request, Response, StrBytes};
use klamm_world::FaultedRequest;
use klamm_world::request_list::{FetchSessions, RequestFilter, Resources};
use serde::Serialize;

use super::decoded::{DecodedPayloads, Part};
use super::export::{Details, Location};
use super::record::Content;
use super::summary::{self, CommitRow, Span};
use super::{AppliedFault, Instant, SentRequest, fields, millis, partition_of};

/// The maximum number of requests to keep. Routine requests are dropped first, and failed ones
/// last.
pub(super) const MAX_REQUESTS: usize = 20_000;
/// The maximum size of the fields of all requests, in bytes. They are omitted in the same order.
const MAX_FIELD_BYTES: usize = 16 << 20;
/// The maximum size of the previews of all records that were sent and not appended, in bytes.
const MAX_UNWRITTEN_BYTES: usize = 4 << 20;

/// Returns the name of a request's outcome in a report or a list.
const fn outcome_name(ending: Option<Ending>) -> &'static str {
    match ending {
        None => "pending",
        Some(Ending::Responded) => "responded",
        Some(Ending::Damaged) => "damaged",
        Some(Ending::NoResponse) => "no-response",
        Some(Ending::Closed(ClosedBy::Broker)) => "closed-by-broker",
        Some(Ending::Closed(ClosedBy::Client)) => "closed-by-client",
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
    outcome: &'static str,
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
    commits: Vec<CommitRow>,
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
    sent: Sequence,
    ending: Option<Ending>,
    request: Request,
    response: Option<Response>,
    /// The batches that had not been appended when the request ended.
    unwritten: Vec<Unappended>,
    /// Empty unless the requests are filtered.
    resources: Resources,
    faults: Vec<AppliedFault>,
}

/// Returns a key that is higher for the requests that are more likely to explain a failure.
fn rank(Exchange { row, ending, .. }: &Exchange) -> (bool, bool, u32) {
    let is_normal =
        matches!(ending, Some(Ending::Responded | Ending::NoResponse | Ending::Closed(ClosedBy::Client)));
    (!is_normal || !row.errors.is_empty() || row.fault.is_some(), !row.routine, row.id)
}

/// A batch of a Produce request that is still in flight, and has not been appended.
#[derive(Debug)]
struct Unappended {
    id: u32,
    sent: Sequence,
    broker: NodeId,
    partition: TopicPartition,
    batches: Bytes,
}

/// A filter, with the state that it needs during a replay.
#[derive(Debug)]
struct Selection {
    filter: RequestFilter,
    sessions: FetchSessions,
}

/// The requests of a run.
#[derive(Debug)]
pub(super) struct Requests {
    /// The requests that are kept, ordered by id.
    kept: Vec<Exchange>,
    count: u32,
    /// The filter of a test's list. A report has none.
    selection: Option<Selection>,
    history: History,
    unappended: Vec<Unappended>,
    /// The transactional id of each producer id that has sent a transactional batch.
    transactional_ids: SortedMap<i64, StrBytes>,
}

/// A request that has ended in the current instant.
pub(super) struct Ended<'a> {
    sent: Sequence,
    ending: Ending,
    response: Option<&'a Response>,
}

fn find(kept: &mut [Exchange], sent: Sequence) -> Option<&mut Exchange> {
    let index = kept.binary_search_by_key(&sent, |exchange| exchange.sent).ok()?;
    kept.get_mut(index)
}

impl Default for Requests {
    fn default() -> Self {
        Self {
            kept: Vec::new(),
            count: 0,
            selection: None,
            history: History::new(Retention::Complete),
            unappended: Vec::new(),
            transactional_ids: SortedMap::new(),
        }
    }
}

impl Requests {
    /// Creates a table of only the matching requests, without klamm's own in-process calls.
    pub(super) fn matching(filter: RequestFilter) -> Self {
        Self { selection: Some(Selection { filter, sessions: FetchSessions::default() }), ..Self::default() }
    }

    /// Observes the requests of an instant, and the faults that fired at them. Returns those that
    /// have ended, for [`Requests::observe_ends`].
    pub(super) fn observe_requests<'a>(&mut self, instant: &Instant<'a>) -> Vec<Ended<'a>> {
        let mut ended = Vec::new();
        for event in instant.events.events() {
            match event {
                Event::Trace(event) => {
                    if let TraceKind::FaultFired { fault, .. } = &event.kind
                        && let Some(fired) = instant.world.fired_request(event.id)
                    {
                        self.attribute(*fault, fired);
                    }
                }
                Event::Client(connection, event) => {
                    let changes = self.history.follow_client(instant.world, connection, event, None);
                    let mut response = None;
                    match event {
                        ClientEvent::Request(request) => self.add(instant, request),
                        ClientEvent::Response { response: received, .. } => response = Some(&**received),
                        _ => {}
                    }
                    for (sent, ending) in changes.ended {
                        ended.push(Ended { sent: sent.at.sequence, ending, response });
                    }
                }
            }
        }
        ended
    }

    fn add(&mut self, instant: &Instant<'_>, sent: &ClientRequest) {
        let Some(connection) = self.history.connection(sent.connection) else { return };
        let sequence = self.history.now().sequence;
        let (id, broker, world) = (self.count, connection.broker, instant.world);
        let api = api_of(&sent.request).name;
        let resources = match &mut self.selection {
            Some(_) if connection.identity.host == Host::InProcess => None,
            Some(Selection { filter, sessions }) => {
                let resources = Resources::of(world, broker, sent, sessions);
                filter.matches(world, broker, sent, &resources).then_some(resources)
            }
            None => Some(Resources::default()),
        };
        let Some(resources) = resources else { return };
        self.count += 1;
        if let Request::Produce(request) = &sent.request {
            for topic in &request.topic_data {
                self.unappended.extend(topic.partition_data.iter().map(|data| Unappended {
                    id,
                    sent: sequence,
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
            outcome: outcome_name(None),
            errors: Vec::new(),
            fault: None,
            routine: summary::is_routine(&sent.request),
            records: Vec::new(),
            commits: summary::commits(world, &sent.request),
        };
        self.kept.push(Exchange {
            row,
            sent: sequence,
            ending: None,
            request: sent.request.clone(),
            response: None,
            unwritten: Vec::new(),
            resources,
            faults: Vec::new(),
        });
        if self.kept.len() >= 2 * MAX_REQUESTS {
            self.prune();
        }
    }

    /// Attributes a fault to its request.
    fn attribute(&mut self, fault: u32, fired: FaultedRequest) -> Option<()> {
        let mut in_flight = self.history.in_flight(fired.connection);
        let sent = in_flight.find(|sent| Some(sent.correlation_id) == fired.correlation_id)?;
        let exchange = find(&mut self.kept, sent.at.sequence)?;
        exchange.faults.push(AppliedFault { id: fault, effect: fired.effect() });
        let effects: Vec<_> = exchange.faults.iter().map(|fault| fault.effect.as_str()).collect();
        exchange.row.fault = Some(effects.join("; "));
        Some(())
    }

    /// Completes the requests that have ended, once the logs have claimed their records.
    pub(super) fn observe_ends(&mut self, instant: &Instant<'_>, ended: Vec<Ended<'_>>) {
        if let Some(selection) = &mut self.selection {
            instant.outputs.iter().for_each(|output| selection.sessions.observe_output(output));
        }
        for ended in ended {
            self.end(instant, ended);
        }
    }

    fn end(&mut self, instant: &Instant<'_>, Ended { sent, ending, response }: Ended<'_>) {
        let unwritten = self.unappended.extract_if(.., |batch| batch.sent == sent).collect();
        let Some(exchange) = find(&mut self.kept, sent) else { return };
        (exchange.unwritten, exchange.ending) = (unwritten, Some(ending));
        let row = &mut exchange.row;
        (row.outcome, row.end_moment, row.end_ms) =
            (outcome_name(Some(ending)), Some(instant.moment), Some(millis(instant.world.now())));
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
        let Unappended { id, sent, batches, .. } = self.unappended.remove(index);
        let end = offset + summary::count(BatchIter::new(batches));
        if let Some(exchange) = find(&mut self.kept, sent) {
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
                outcome: row.outcome.to_owned(),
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
