//! Summarizes client activity between two timeline entries.

use bytes::Bytes;
use klamm_common::trace::phrases;
use klamm_common::{ClientTraceEvent, ConnectionId, Timestamp, TopicPartition, TraceEvent, TraceKind};
use klamm_sorted::{SortedMap, SortedSet};
use klamm_wire::messages::ResponseKind;
use klamm_wire::{BatchHeader, BatchIter, ErrorCode, Request, Response, Uuid};
use klamm_world::{ClientRequest, Output, World};

use crate::report::{ClientOutcome, ClientResult, Operation};
use crate::run::step_error::StepError;

/// Maximum number of lines about clients per entry.
const MAX_LINES: usize = 20;

/// A client id, an activity and a partition.
type ActivityKey = (String, Activity, String);

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Activity {
    Produced,
    Read,
}

/// An in-flight request: its client id, and for Produce the record count of each partition.
#[derive(Debug)]
struct InFlightRequest {
    client: String,
    records: SortedMap<(Uuid, String, i32), u64>,
}

/// An error that a client has received for one activity and partition.
#[derive(Debug)]
struct RepeatedError {
    client: String,
    /// The description, without the client's name.
    predicate: String,
    error: ErrorCode,
    times: u64,
}

impl RepeatedError {
    fn result(&self) -> ClientResult {
        let Self { client, predicate, error, times } = self;
        let summary = if *times == 1 { predicate.clone() } else { format!("{predicate} ({times} times)") };
        let outcome =
            ClientOutcome::new(client, Operation::Other, &summary).with_error(&StepError::Kafka(*error));
        ClientResult::new(format!("{client} {summary}"), outcome)
    }
}

#[derive(Debug, Default)]
pub(super) struct ClientActivity {
    open: SortedMap<(ConnectionId, i32), InFlightRequest>,
    activity: SortedMap<ActivityKey, u64>,
    errors: SortedMap<String, RepeatedError>,
    /// The errors that the previous entry reported.
    reported_errors: SortedSet<String>,
    last_activity_at: Timestamp,
    /// The log end offsets. Used to count produced records when client requests are not observed.
    ends: SortedMap<TopicPartition, i64>,
    observes_requests: bool,
}

impl ClientActivity {
    /// Returns the time of the last client activity.
    pub(super) const fn last_activity_at(&self) -> Timestamp {
        self.last_activity_at
    }

    pub(super) fn has_activity(&self) -> bool {
        !self.activity.is_empty() || !self.errors.is_empty()
    }

    /// Records appends, and the activity of simulated clients.
    pub(super) fn on_event(&mut self, event: &TraceEvent) {
        match &event.kind {
            TraceKind::Appended { partition, from, to } if !self.observes_requests => {
                // The leader appends first; followers append the same offsets.
                let end = self.ends.entry(partition.clone()).or_insert(*from);
                let written = u64::try_from(*to - (*end).max(*from)).unwrap_or_default();
                *end = (*end).max(*to);
                self.add(event.at, ("Clients", Activity::Produced, &partition.to_string()), written);
            }
            TraceKind::LogTruncated { partition, to, .. } => {
                self.ends.insert(partition.clone(), *to);
            }
            TraceKind::Client(ClientTraceEvent::ClientAcked { client, partition, records, .. })
                if self.observes_requests =>
            {
                self.add(event.at, (client, Activity::Produced, &partition.to_string()), *records as u64);
            }
            TraceKind::Client(ClientTraceEvent::ClientConsumed { client, partition, .. }) => {
                self.add(event.at, (client, Activity::Read, &partition.to_string()), 1);
            }
            _ => {}
        }
    }

    fn add(&mut self, at: Timestamp, (client, activity, partition): (&str, Activity, &str), records: u64) {
        if records > 0 {
            *self.activity.entry((client.to_owned(), activity, partition.to_owned())).or_insert(0) += records;
            self.last_activity_at = at;
        }
    }

    pub(super) fn on_request(&mut self, request: &ClientRequest) {
        self.observes_requests = true;
        let mut records = SortedMap::new();
        if let Request::Produce(produce) = &request.request {
            for topic in &produce.topic_data {
                for partition in &topic.partition_data {
                    let batches = partition.records.clone().map(BatchIter::new).into_iter().flatten();
                    let count = batches.map_while(Result::ok).map(|batch| count(&batch.header)).sum::<u64>();
                    records.insert((topic.topic_id, topic.name.to_string(), partition.index), count);
                }
            }
        }
        let client = request.client_id.as_deref().filter(|id| !id.is_empty()).unwrap_or("a client");
        let in_flight = InFlightRequest { client: client.to_owned(), records };
        self.open.insert((request.connection, request.correlation_id), in_flight);
    }

    /// Records the responses to clients. Returns the errors that are new.
    pub(super) fn on_outputs(&mut self, outputs: &[Output], world: &World) -> Vec<String> {
        let mut new_errors = Vec::new();
        for output in outputs {
            match output {
                Output::Response { connection, correlation_id, response, .. } => {
                    if let Some(in_flight) = self.open.remove(&(*connection, *correlation_id)) {
                        self.on_response(in_flight, response, world, &mut new_errors);
                    }
                }
                Output::NoResponse { connection, correlation_id } => {
                    if let Some(in_flight) = self.open.remove(&(*connection, *correlation_id)) {
                        for ((id, name, index), records) in &in_flight.records {
                            let partition = name_of(world, name, *id, *index);
                            self.add(
                                world.now(),
                                (&in_flight.client, Activity::Produced, &partition),
                                *records,
                            );
                        }
                    }
                }
                Output::Close { connection } => {
                    self.open.retain(|(open, _), _| open != connection);
                }
                _ => {}
            }
        }
        new_errors
    }

    fn on_response(
        &mut self,
        in_flight: InFlightRequest,
        response: &Response,
        world: &World,
        new_errors: &mut Vec<String>,
    ) {
        let InFlightRequest { client, records } = in_flight;
        let now = world.now();
        let mut record_error = |clients: &mut Self, activity: &str, partition: &str, code: i16| {
            let error = ErrorCode::from_code(code).unwrap_or(ErrorCode::UnknownServerError);
            let predicate = format!("{activity} {partition}: {}", error.name());
            let line = format!("{client} {predicate}");
            if !clients.reported_errors.contains(&line) && !clients.errors.contains_key(&line) {
                new_errors.push(line.clone());
            }
            let first = || RepeatedError { client: client.clone(), predicate, error, times: 0 };
            clients.errors.entry(line).or_insert_with(first).times += 1;
            clients.last_activity_at = now;
        };
        match response {
            Response::Fetch(fetch) => {
                for topic in &fetch.topics {
                    for part in &topic.partitions {
                        let partition = name_of(world, &topic.topic, topic.topic_id, part.partition);
                        if part.error_code == ErrorCode::None {
                            self.add(
                                now,
                                (&client, Activity::Read, &partition),
                                count_records(&part.records),
                            );
                        } else {
                            record_error(self, "reads", &partition, part.error_code.code());
                        }
                    }
                }
            }
            Response::Other(kind) => match &**kind {
                ResponseKind::Produce(produce) => {
                    for topic in &produce.responses {
                        for part in &topic.partition_responses {
                            let partition = name_of(world, &topic.name, topic.topic_id, part.index);
                            if part.error_code == 0 {
                                let at = (topic.topic_id, topic.name.to_string(), part.index);
                                let records = records.get(&at).copied().unwrap_or_default();
                                self.add(now, (&client, Activity::Produced, &partition), records);
                            } else {
                                record_error(self, "produces to", &partition, part.error_code);
                            }
                        }
                    }
                }
                ResponseKind::OffsetCommit(commit) => {
                    for topic in &commit.topics {
                        for part in topic.partitions.iter().filter(|part| part.error_code != 0) {
                            let partition = name_of(world, &topic.name, topic.topic_id, part.partition_index);
                            record_error(self, "commits an offset for", &partition, part.error_code);
                        }
                    }
                }
                _ => {}
            },
        }
    }

    /// Returns a one-line summary of the client activity, or `None` if there was none.
    pub(super) fn summary(&self) -> Option<String> {
        let mut parts = Vec::from_iter(self.errors.values().take(1).map(|error| error.result().text));
        if self.errors.len() > 1 {
            parts.push(phrases::count(self.errors.len() - 1, "other error"));
        }
        parts.extend(
            [Activity::Produced, Activity::Read].into_iter().filter_map(|activity| self.total(activity)),
        );
        (!parts.is_empty()).then(|| parts.join("; "))
    }

    /// Describes one activity of all clients in all partitions, unless there was none.
    fn total(&self, wanted: Activity) -> Option<String> {
        let (mut clients, mut partitions, mut records) = (SortedSet::new(), SortedSet::new(), 0);
        for ((client, _, partition), count) in
            self.activity.iter().filter(|((_, activity, _), _)| *activity == wanted)
        {
            clients.insert(client);
            partitions.insert(partition);
            records += count;
        }
        let name = |names: &SortedSet<&String>, noun: &str| match names.len() {
            1 => names.iter().next().map(ToString::to_string),
            number => (number > 0).then(|| phrases::count(number, noun)),
        };
        Some(
            activity_line(&name(&clients, "client")?, wanted, &name(&partitions, "partition")?, records).text,
        )
    }

    /// Takes the client activity since the last call, one line per item.
    pub(super) fn take(&mut self) -> Vec<ClientResult> {
        let mut lines = self.lines();
        let more = lines.len().saturating_sub(MAX_LINES);
        if more > 0 {
            lines.truncate(MAX_LINES);
            lines.push(format!("{more} more lines of client activity omitted").into());
        }
        self.activity.clear();
        self.reported_errors = std::mem::take(&mut self.errors).into_keys().collect();
        lines
    }

    fn lines(&self) -> Vec<ClientResult> {
        let activity = self.activity.iter();
        let activity = activity.map(|((client, activity, partition), count)| {
            activity_line(client, *activity, partition, *count)
        });
        self.errors.values().map(RepeatedError::result).chain(activity).collect()
    }
}

fn activity_line(client: &str, activity: Activity, partition: &str, records: u64) -> ClientResult {
    let count = records as usize;
    let records = phrases::count(count, "record");
    let (operation, summary) = match activity {
        Activity::Produced => (Operation::Send, format!("produced {records} to {partition}")),
        Activity::Read => {
            (Operation::Read { count, records: Vec::new() }, format!("read {records} from {partition}"))
        }
    };
    ClientResult::new(
        format!("{client} {summary}"),
        ClientOutcome::new(client, operation, summary).succeeded(),
    )
}

/// Returns a partition's name. Newer request versions identify the topic by id.
fn name_of(world: &World, name: &str, id: Uuid, partition: i32) -> String {
    let known = || Some(world.metadata()?.topics.by_id(id)?.name.to_string());
    let name = if name.is_empty() { known().unwrap_or_else(|| id.to_string()) } else { name.to_owned() };
    format!("{name}-{partition}")
}

fn count(header: &BatchHeader) -> u64 {
    if header.is_control() { 0 } else { u64::try_from(header.records_count).unwrap_or_default() }
}

/// Counts the records in slices that together form batches. A batch header never spans two slices.
fn count_records(slices: &[Bytes]) -> u64 {
    let (mut records, mut rest) = (0, 0);
    for slice in slices {
        let mut slice = &slice[..];
        loop {
            let known = slice.len().min(rest);
            (slice, rest) = (&slice[known..], rest - known);
            let Some(header) = BatchHeader::read(slice) else { break };
            records += count(&header);
            rest = header.size();
        }
    }
    records
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn summary_counts_the_records_of_all_partitions() {
        let mut clients = ClientActivity::default();
        for (partition, records) in [("orders-0", 27), ("orders-1", 40), ("orders-2", 34)] {
            clients.add(Timestamp::default(), ("shop", Activity::Produced, partition), records);
        }
        clients.add(Timestamp::default(), ("billing", Activity::Read, "orders-0"), 1);
        let expected = "shop produced 101 records to 3 partitions; billing read 1 record from orders-0";
        assert_eq!(clients.summary().as_deref(), Some(expected));
    }
}
