//! A simple consumer that fetches when a step requests it, once or at an interval.

use std::sync::Arc;
use std::time::Duration;

use klamm_common::{NodeId, Timestamp, TopicPartition};
use klamm_sim_client::rules::fetch::{self, FetchConfig};
use klamm_sim_client::rules::millis;
use klamm_sorted::SortedMap;
use klamm_wire::{ApiKey, ErrorCode, FetchPartition, Response};

use super::requests;
use super::result_lines::count_records;
use super::step_error::StepError;
use crate::SuppliedRecords;
use crate::backend::{RequestOutcome, Ticket, Transport};
use crate::report::{ClientOutcome, ClientResult, Operation, ReadRecord};
use crate::step::{Consume, ConsumerSpec};

#[derive(Debug, Clone)]
pub(crate) struct Consumer {
    spec: ConsumerSpec,
    supplied: Arc<SuppliedRecords>,
    client: u32,
    partitions: SortedMap<TopicPartition, Position>,
    reading: Option<Reading>,
    /// The read that is repeated in the background.
    repetition: Option<Repetition>,
    /// The background reads since the last report, as one.
    unreported: Option<FinishedRead>,
    results: Vec<ClientResult>,
}

#[derive(Debug, Clone)]
struct Repetition {
    step_spec: Consume,
    /// The earliest start of the next read.
    next: Timestamp,
}

#[derive(Debug, Clone)]
struct FinishedRead {
    partition: TopicPartition,
    broker: Option<NodeId>,
    /// The number of records.
    read: usize,
    error: StepError,
}

/// The consumer's progress in one partition.
#[derive(Debug, Clone, Default)]
pub(crate) struct Position {
    pub(crate) next: i64,
    /// The offsets and values read, in order.
    pub(crate) records: Vec<(i64, String)>,
    /// The error of the last read.
    pub(crate) error: Option<StepError>,
}

#[derive(Debug, Clone)]
struct Reading {
    step_spec: Consume,
    until: Timestamp,
    read: usize,
    is_repeated: bool,
    state: State,
}

#[derive(Debug, Clone)]
enum State {
    Start,
    Locating(Ticket, usize),
    Fetching(Ticket),
}

impl super::clients::Client for Consumer {
    fn is_idle(&self) -> bool {
        self.next_deadline().is_none() && self.results.is_empty()
    }
}

impl Consumer {
    pub(crate) const fn new(client: u32, spec: ConsumerSpec, supplied: Arc<SuppliedRecords>) -> Self {
        Self {
            spec,
            supplied,
            client,
            partitions: SortedMap::new(),
            reading: None,
            repetition: None,
            unreported: None,
            results: Vec::new(),
        }
    }

    pub(crate) fn consume(&mut self, step_spec: &Consume, now: Timestamp) {
        // The records of an unfinished background read have moved the position.
        if self.reading.as_ref().is_some_and(|reading| reading.is_repeated) {
            self.finish(StepError::NONE);
        }
        let repeated = self.take_background_result();
        self.results.extend(repeated);
        let position = self.partitions.entry(step_spec.partition.clone()).or_default();
        if let Some(from) = step_spec.from {
            position.next = from;
        }
        position.error = None;
        self.start_reading(step_spec.clone(), now, false);
    }

    fn start_reading(&mut self, step_spec: Consume, now: Timestamp, is_repeated: bool) {
        self.repetition =
            step_spec.every.map(|every| Repetition { step_spec: step_spec.clone(), next: now + every });
        let until = now + self.spec.request_timeout;
        self.reading = Some(Reading { step_spec, until, read: 0, is_repeated, state: State::Start });
    }

    /// Takes one result for all background reads since the last call.
    pub(crate) fn take_background_result(&mut self) -> Option<ClientResult> {
        let finished = self.unreported.take()?;
        Some(self.result(&finished))
    }

    pub(crate) fn position(&self, partition: &TopicPartition) -> Option<&Position> {
        self.partitions.get(partition)
    }

    /// Returns the maximum duration of a read: a Metadata request to each broker, then one Fetch.
    pub(crate) fn read_timeout(&self, brokers: usize) -> Duration {
        self.spec.request_timeout * u32::try_from(brokers + 1).unwrap_or(u32::MAX)
    }

    /// Returns the client number, its `request.timeout.ms`, and whether it uses `read_committed`.
    pub(crate) const fn request_settings(&self) -> (u32, Duration, bool) {
        (self.client, self.spec.request_timeout, self.spec.read_committed)
    }

    /// Returns whether the read that a step has started is still in progress.
    pub(crate) fn is_reading(&self) -> bool {
        self.reading.as_ref().is_some_and(|reading| !reading.is_repeated)
    }

    pub(crate) fn take_results(&mut self) -> Vec<ClientResult> {
        std::mem::take(&mut self.results)
    }

    pub(crate) fn next_deadline(&self) -> Option<Timestamp> {
        let repeats_at = self.repetition.as_ref().map(|repetition| repetition.next);
        self.reading.as_ref().map(|reading| reading.until).or(repeats_at)
    }

    pub(crate) fn poll(&mut self, transport: &mut impl Transport) {
        while self.step(transport) {}
        let now = transport.now();
        if self.reading.is_none()
            && let Some(due) = self.repetition.take_if(|repetition| repetition.next <= now)
        {
            self.start_reading(due.step_spec, now, true);
            while self.step(transport) {}
        }
    }

    fn step(&mut self, transport: &mut impl Transport) -> bool {
        let Some(reading) = &mut self.reading else { return false };
        match &reading.state {
            // Try the next broker for the metadata.
            State::Locating(ticket, broker_index)
                if reading.until <= transport.now() && broker_index + 1 < transport.brokers().len() =>
            {
                let (ticket, broker_index) = (*ticket, *broker_index);
                reading.until = transport.now() + self.spec.request_timeout;
                transport.cancel(ticket);
                self.locate(broker_index + 1, transport)
            }
            _ if reading.until <= transport.now() => {
                if let State::Locating(ticket, _) | State::Fetching(ticket) = reading.state {
                    transport.cancel(ticket);
                }
                self.finish(ErrorCode::RequestTimedOut.into())
            }
            State::Start => match reading.step_spec.broker {
                Some(broker) => self.fetch(broker, transport),
                None => self.locate(0, transport),
            },
            State::Locating(ticket, broker_index) => {
                let broker_index = *broker_index;
                let Some(reply) = transport.poll_response(*ticket) else { return false };
                let RequestOutcome::Response(response) = reply else {
                    return self.locate(broker_index + 1, transport);
                };
                match requests::leader(&response, reading.step_spec.partition.partition) {
                    Ok(leader) => self.fetch(leader, transport),
                    Err(error) => self.finish(error),
                }
            }
            State::Fetching(ticket) => {
                let Some(reply) = transport.poll_response(*ticket) else { return false };
                let RequestOutcome::Response(response) = reply else {
                    return self.finish(StepError::Disconnected);
                };
                self.on_fetch_response(*response, transport)
            }
        }
    }

    fn locate(&mut self, broker_index: usize, transport: &mut impl Transport) -> bool {
        let Some(broker) = transport.brokers().get(broker_index).copied() else {
            return self.finish(StepError::Disconnected);
        };
        let Some(reading) = &mut self.reading else { return false };
        let (key, version) = requests::METADATA;
        let ticket = transport.send(
            self.client,
            broker,
            key,
            version,
            requests::metadata(&reading.step_spec.partition.topic, false),
        );
        reading.state = State::Locating(ticket, broker_index);
        true
    }

    fn fetch(&mut self, broker: NodeId, transport: &mut impl Transport) -> bool {
        let Some(reading) = &mut self.reading else { return false };
        let position = self.partitions.entry(reading.step_spec.partition.clone()).or_default();
        let Consume { partition, epoch, last_epoch, max_wait, .. } = &reading.step_spec;
        let requested = fetch::partition(partition.partition, position.next, fetch::MAX_PARTITION_BYTES)
            .with_current_leader_epoch(epoch.unwrap_or(-1))
            .with_last_fetched_epoch(last_epoch.unwrap_or(-1));
        let config = FetchConfig {
            min_bytes: i32::from(!max_wait.is_zero()),
            rack: self.spec.rack.clone().unwrap_or_default().into(),
            ..FetchConfig::new(millis(*max_wait), self.spec.read_committed)
        };
        let request = config.request(vec![fetch::topic(&partition.topic, vec![requested])]);
        let (key, version) = (ApiKey::Fetch, fetch::TOPIC_NAME_VERSION);
        reading.step_spec.broker = Some(broker);
        reading.state = State::Fetching(transport.send(self.client, broker, key, version, request));
        true
    }

    fn on_fetch_response(&mut self, response: Response, transport: &mut impl Transport) -> bool {
        let Response::Fetch(mut response) = response else {
            return self.finish(
                requests::authentication_error(&response).map_or(StepError::Disconnected, StepError::Kafka),
            );
        };
        let partition = response.topics.pop().and_then(|mut topic| topic.partitions.pop());
        let Some(partition) = partition else {
            let broker = self.reading.as_ref().and_then(|reading| reading.step_spec.broker);
            return match (broker, response.throttle_time_ms) {
                // The broker delays the next fetch by the throttle time.
                (Some(broker), by) if by > 0 => {
                    self.results
                        .push(ClientResult::info(&self.spec.name, format!("is throttled for {by} ms")));
                    self.fetch(broker, transport)
                }
                _ => self.finish(response.error_code.into()),
            };
        };
        if partition.error_code != ErrorCode::None {
            return self.finish(partition.error_code.into());
        }
        if let Some(end) = partition.diverging_epoch.as_ref().filter(|end| end.epoch >= 0) {
            let (name, summary) =
                (&self.spec.name, format!("epoch {} ends at offset {}", end.epoch, end.end_offset));
            let text = format!("{name}: {summary}");
            self.results.push(ClientResult::new(text, ClientOutcome::new(name, Operation::Other, summary)));
            return self.finish(StepError::DivergingEpoch);
        }
        let preferred = NodeId(partition.preferred_read_replica.0);
        if preferred.0 >= 0
            && self.reading.as_ref().is_some_and(|reading| reading.step_spec.broker != Some(preferred))
        {
            self.results
                .push(ClientResult::info(&self.spec.name, format!("is redirected to broker {preferred}")));
            return self.fetch(preferred, transport);
        }
        if let Some(result) = self.read(&partition) {
            return self.finish(result.into());
        }
        let broker = self.reading.as_ref().and_then(|reading| reading.step_spec.broker);
        broker.is_some_and(|broker| self.fetch(broker, transport))
    }

    /// Stores the records of a response. Returns the result of the read, or `None` if more records
    /// may follow. As in `CompletedFetch`, the position stays in front of a corrupt batch.
    fn read(&mut self, reply: &FetchPartition) -> Option<ErrorCode> {
        let reading = self.reading.as_mut()?;
        let position = self.partitions.entry(reading.step_spec.partition.clone()).or_default();
        let before = position.next;
        for fetched in fetch::batches(reply, self.spec.read_committed) {
            let Some(fetched) = fetched.ok().filter(|fetched| fetched.batch.crc_holds()) else {
                return Some(ErrorCode::CorruptMessage);
            };
            if fetched.is_visible {
                let decoded = fetched.for_each_record(position.next, |offset, record| {
                    let value = self.supplied.name_of(record.value.unwrap_or_default()).into_owned();
                    position.records.push((offset, value));
                    reading.read += 1;
                });
                if decoded.is_err() {
                    return Some(ErrorCode::CorruptMessage);
                }
            }
            position.next = position.next.max(fetched.batch.header.next_offset());
        }
        (position.next == before).then_some(ErrorCode::None)
    }

    fn finish(&mut self, error: StepError) -> bool {
        let Some(reading) = self.reading.take() else { return false };
        let position = self.partitions.entry(reading.step_spec.partition.clone()).or_default();
        position.error = Some(error.clone());
        let Consume { partition, broker, .. } = reading.step_spec;
        let mut finished = FinishedRead { partition, broker, read: reading.read, error };
        if reading.is_repeated {
            finished.read += self.unreported.take().map_or(0, |earlier| earlier.read);
            self.unreported = Some(finished);
        } else {
            self.results.push(self.result(&finished));
        }
        false
    }

    fn result(&self, finished: &FinishedRead) -> ClientResult {
        let FinishedRead { partition, broker, read, error } = finished;
        let position = &self.partitions[partition];
        let (name, read, next) = (&self.spec.name, *read, position.next);
        let on = broker.map(|broker| format!(" on broker {broker}")).unwrap_or_default();
        let outcome = |request: &str| match (error.is_none(), read) {
            (true, _) => format!("read {} from {partition}{on}", count_records(read)),
            (false, 0) => format!("{request} from {partition}{on} failed with {error}"),
            (false, _) => {
                format!("{request} from {partition}{on} failed with {error} after {}", count_records(read))
            }
        };
        // A read that is still in progress has stored the latest records.
        let end = position.records.len() - self.reading.as_ref().map_or(0, |reading| reading.read);
        let records = position.records[end - read..end].iter();
        let records = records.map(|(offset, _)| ReadRecord {
            partition: partition.clone(),
            offset: *offset,
            epoch: None,
        });
        // The course shows the summary before it has introduced fetches.
        let summary = format!("{}, next offset {next}", outcome("read"));
        ClientResult {
            text: format!("{name}: {}, next offset {next}", outcome("fetch")),
            outcome: Some(ClientOutcome::new(name, Operation::read(records), summary).with_error(error)),
        }
    }
}
