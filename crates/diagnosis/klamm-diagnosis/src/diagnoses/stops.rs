//! Diagnoses about clients that stopped working after a fault.

use std::time::Duration;

use klamm_common::ConnectionId;
use klamm_common::trace::phrases::seconds;
use klamm_sorted::SortedMap;
use klamm_wire::api::api_of;
use klamm_wire::{Request, StrBytes};

use super::reads::{FETCH_TIME, Statement};
use super::{Case, Diagnosis, Rank, Reader, between, note};
use crate::consumers::Read;
use crate::faults::FiredFault;
use crate::finding::{Finding, FindingKind};
use crate::fix::Fix;
use crate::library::Library;
use crate::producers::Attempt;
use crate::transactions::transactional_id;
use klamm_history::Moment;
use klamm_history::Sent;

/// The time before a fault, and after its last firing, in which a client's last request is linked
/// with it.
const BEFORE_FAULT: Duration = Duration::from_secs(1);
const AFTER_FAULT: Duration = Duration::from_secs(6);
/// The number of sends, and their duration, from which a producer's pause is unusual.
const STEADY_SENDS: usize = 5;
const STEADY_TIME: Duration = Duration::from_secs(1);

/// The latest request of a producer.
#[derive(Debug)]
struct LastRequest {
    api: &'static str,
    connection: ConnectionId,
    ended: Moment,
    /// Whether a transaction is open after it.
    is_in_transaction: bool,
    /// Whether the producer has sent AddOffsetsToTxn, but not the TxnOffsetCommit that must follow.
    owes_offsets: bool,
}

/// The latest request of each producer, by `client.id`.
#[derive(Debug, Default)]
pub(super) struct Senders(SortedMap<StrBytes, LastRequest>);

impl Senders {
    /// Observes the start or the end of a request.
    pub(super) fn observe(&mut self, sent: &Sent, now: Moment) {
        let is_transactional = transactional_id(&sent.request).is_some();
        if is_transactional || matches!(sent.request, Request::Produce(_)) {
            let ends_transaction = matches!(sent.request, Request::EndTxn(_) | Request::InitProducerId(_));
            let owes_offsets = match sent.request {
                Request::AddOffsetsToTxn(_) => true,
                // The client sends the transaction's records in the background.
                Request::Produce(_) | Request::AddPartitionsToTxn(_) => {
                    self.0.get(&sent.client).is_some_and(|last| last.owes_offsets)
                }
                _ => false,
            };
            let request = LastRequest {
                api: api_of(&sent.request).name,
                connection: sent.connection,
                ended: now,
                is_in_transaction: is_transactional && !ends_transaction,
                owes_offsets,
            };
            self.0.insert(sent.client.clone(), request);
        }
    }
}

/// Returns the longest pause of a producer that sends steadily, or `None` for any other.
fn longest_steady_pause(attempts: &[&Attempt]) -> Option<Duration> {
    let duration = between(attempts.first()?.sent, attempts.last()?.sent);
    let pause = attempts.windows(2).map(|pair| between(pair[0].sent, pair[1].sent)).max()?;
    (attempts.len() >= STEADY_SENDS && duration >= STEADY_TIME && pause * 2 <= duration).then_some(pause)
}

impl Case<'_> {
    /// Returns the latest fault between `from` and `to`, if it fired around the time `stop`.
    fn fault_around(&self, stop: Moment, from: Moment, to: Moment) -> Option<FiredFault> {
        let (fault, last_fired) = self.model.faults.latest_between(from.max(self.model.test_start), to)?;
        let is_near =
            (stop.time + BEFORE_FAULT).as_millis() >= fault.at_ms && stop.time <= last_fired + AFTER_FAULT;
        is_near.then_some(fault)
    }

    /// Finds a consumer whose last Fetch request was around a fault, and that has records left.
    pub(super) fn consumer_stopped(&self, read: &Read<'_>) -> Option<Diagnosis> {
        let (model, end) = (self.model, self.end_of(read));
        let stop = read.connections.iter().map(|id| model.history.last_fetching(*id)).max()?;
        let fault = self.fault_around(stop, read.started, end)?;
        let mut records = self.unreceived(Reader::of(read), read.log, model.now());
        records.retain(|record| {
            record.readable.is_some_and(|at| between(at.max(stop), model.now()) >= FETCH_TIME)
        });
        // A write after the last fetch shows that the partition has had a leader since.
        let has_recovered = records.last()?.appended > stop;
        let due = records.first()?.readable?.max(stop);
        let member = read.group.and_then(|group| self.latest_member(group, read.client));
        // A consumer that is closed long after the records were due had stopped for another reason.
        let has_left =
            member.and_then(|member| member.left).is_some_and(|left| between(due, left) < FETCH_TIME);
        let is_member = member.is_some_and(|member| {
            member.end(&model.history) == model.now()
                && model.history.closed_by(member.heartbeat_connection).is_none()
        });
        let has_closed =
            !is_member && read.disconnected.is_some_and(|at| between(at, model.now()) >= FETCH_TIME);
        let (rank, cause) = match (has_left, has_closed) {
            (_, true) => (Rank::Possible, "it disconnected, possibly because of an error"),
            (true, false) => (Rank::Likely, "it left its group, possibly because of an error"),
            (false, false) if has_recovered => (
                Rank::Likely,
                "possibly it stopped polling after an error, or it is still waiting to reconnect",
            ),
            (false, false) => {
                (Rank::Likely, "possibly it stopped polling after an error, or it cannot reach a leader")
            }
        };
        let statement = Statement {
            kind: FindingKind::ConsumerStopped,
            at: stop,
            predicate: format!(
                "stopped fetching after {}, and has not received {}",
                fault.occasion(),
                self.describe(read.log, &records)
            ),
            cause: format!(
                "it has sent no Fetch request for {}; {cause}",
                seconds(between(stop, model.now()))
            ),
            fix: has_recovered.then_some(Fix::KeepPolling),
        };
        let finding = self.about(read, &records, statement);
        let (rank, finding) = match self.obstacle(read.client, read.group, read.log, due) {
            Some(obstacle) => (Rank::Likely, obstacle.explain(model, finding)),
            None => (rank, finding),
        };
        Some((rank, Finding { fault: Some(fault), ..finding }))
    }

    pub(super) fn stopped_producers(&self) -> Vec<Diagnosis> {
        let senders = self.evidence.senders.0.iter();
        senders.filter_map(|(client, last)| self.producer_stopped(client, last)).collect()
    }

    /// Every producer sends a last record. So this also needs a sign that it had more to send.
    fn producer_stopped(&self, client: &StrBytes, last: &LastRequest) -> Option<Diagnosis> {
        let model = self.model;
        let started = self.evidence.clients.by_id.get(client)?.first_request;
        let end = model.history.closed_by_client(last.connection).unwrap_or_else(|| model.now());
        let silence = between(last.ended, end);
        if silence < FETCH_TIME || model.history.has_request_in_flight(last.connection) {
            return None;
        }
        let attempts = self.producers.attempts().iter();
        let attempts: Vec<_> =
            attempts.filter(|it| it.client == *client && self.is_in_test(it.sent)).collect();
        let failed = attempts.last().filter(|attempt| !attempt.has_succeeded() && !last.is_in_transaction);
        let (rank, fault, cause) = if last.is_in_transaction {
            let (fault, _) = model.faults.latest_between(started, end)?;
            let is_known_hang = last.owes_offsets && model.library(client) == Library::Librdkafka;
            let cause = if is_known_hang {
                "its transaction is open, and it never sent the offsets; librdkafka can block in \
                 send_offsets_to_transaction when the group coordinator moves (its issues 5511 and 5456), \
                 so possibly this is a defect of the client library"
            } else {
                "its transaction is open, so possibly it is blocked in the client library, or it has failed \
                 without aborting"
            };
            (Rank::Likely, fault, cause.to_owned())
        } else if let Some(attempt) = failed {
            let cause =
                "its last send was not acknowledged, and possibly it did not continue after that error";
            (Rank::Possible, model.faults.get(attempt.fault)?, cause.to_owned())
        } else {
            let pause = longest_steady_pause(&attempts).filter(|pause| silence >= *pause * 3)?;
            let cause = format!(
                "until then, it had sent at least every {}; either it had nothing more to send, or it is blocked or has failed",
                seconds(pause)
            );
            (Rank::Possible, self.fault_around(last.ended, started, end)?, cause)
        };
        let message = format!(
            "{client} stopped sending after {}, and nothing followed its last {} request for {}",
            fault.occasion(),
            last.api,
            seconds(silence)
        );
        let finding =
            note(FindingKind::ProducerStopped, last.ended, &message, &cause, None).with_client(client);
        Some((rank, Finding { fault: Some(fault), ..finding }))
    }
}
