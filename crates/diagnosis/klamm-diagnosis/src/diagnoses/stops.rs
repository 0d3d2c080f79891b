//! Diagnoses about clients that stopped working after a fault.

use std::time::Duration;

use klamm_common::trace::phrases::seconds;
use klamm_history::{ClosedBy, Connection, Moment, SentRequest};
use klamm_sorted::{DynSort as _, SortedMap};
use klamm_wire::{ApiKey, StrBytes};

use super::reads::{FETCH_TIME, Statement};
use super::{Case, Diagnosis, Rank, Reader, between, note};
use crate::consumers::Read;
use crate::faults::FiredFault;
use crate::finding::{Finding, FindingKind};
use crate::fix::Fix;
use crate::library::Library;

/// The time before a fault, and after its last firing, in which a client's last request is linked
/// with it.
const BEFORE_FAULT: Duration = Duration::from_secs(1);
const AFTER_FAULT: Duration = Duration::from_secs(6);

/// The requests with which a producer starts, continues or ends a transaction.
const TRANSACTION_APIS: [ApiKey; 6] = [
    ApiKey::InitProducerId,
    ApiKey::AddPartitionsToTxn,
    ApiKey::Produce,
    ApiKey::AddOffsetsToTxn,
    ApiKey::TxnOffsetCommit,
    ApiKey::EndTxn,
];

impl<'a> Case<'a> {
    /// Returns the latest fault between `from` and `to`, if it fired around the time `stop`.
    fn fault_around(&self, stop: Moment, from: Moment, to: Moment) -> Option<FiredFault> {
        let (fault, last_fired) = self.model.faults.latest_between(from.max(self.model.test_start), to)?;
        let is_near =
            (stop.time + BEFORE_FAULT).as_millis() >= fault.at_ms && stop.time <= last_fired + AFTER_FAULT;
        is_near.then_some(fault)
    }

    /// Finds a consumer whose last Fetch request was around a fault, and that has records left.
    pub(super) fn consumer_stopped(&self, read: &Read<'a>) -> Option<Diagnosis> {
        let (model, end) = (self.model, self.end_of(read));
        let stop = read.connections.iter().map(|id| model.history.last_fetching(*id)).max()?;
        let fault = self.fault_around(stop, read.started, end)?;
        let mut records = self.unreceived(Reader::of(read), read.log, model.now());
        records.retain(|record| {
            record.readable.is_some_and(|at| between(at.max(stop), model.now()) >= FETCH_TIME)
        });
        // A write after the last fetch shows that the partition has had a leader since.
        let has_recovered = records.last()?.appended > stop;
        let (rank, cause) = if read.disconnected.is_some_and(|at| between(at, model.now()) >= FETCH_TIME) {
            (Rank::Possible, "it disconnected, possibly because of an error")
        } else {
            (Rank::Likely, "possibly it stopped polling after an error, or it has not reconnected")
        };
        let statement = Statement {
            kind: FindingKind::ConsumerStopped,
            at: stop,
            predicate: format!(
                "stopped fetching after {}, and has not received {}",
                fault.label(),
                self.describe(read.log, &records)
            ),
            cause: format!(
                "it has sent no Fetch request for {}; {cause}",
                seconds(between(stop, model.now()))
            ),
            fix: has_recovered.then_some(Fix::KeepPolling),
        };
        let finding = self.about(read, &records, statement);
        Some((rank, Finding { fault: Some(fault), ..finding }))
    }

    pub(super) fn stopped_producers(&self) -> Vec<Diagnosis> {
        let mut clients: SortedMap<&StrBytes, Vec<&Connection>> = SortedMap::new();
        for (_, connection) in self.model.history.connections() {
            clients.entry(connection.identity.name()).or_default().push(connection);
        }
        clients.retain(|_, connections| connections.iter().any(|it| it.transactional_id.is_some()));
        clients
            .iter()
            .filter_map(|(client, connections)| self.producer_stopped(client, connections))
            .collect()
    }

    /// Finds a producer that has sent nothing for its open transaction since a fault.
    fn producer_stopped(&self, client: &StrBytes, connections: &[&Connection]) -> Option<Diagnosis> {
        let mut requests: Vec<(&SentRequest, &Connection)> = Vec::new();
        for &connection in connections {
            let all = connection.finished().chain(connection.pending());
            requests.extend(all.filter(|it| TRANSACTION_APIS.contains(&it.api)).map(|it| (it, connection)));
        }
        requests.dyn_sort_by_key(|(request, _)| request.sent);
        let &(last, connection) = requests.last()?;
        let exit = connection.closed.filter(|close| close.by == ClosedBy::Client);
        let end = exit.map_or_else(|| self.model.now(), |close| close.at);
        let silence = end.time.since(last.responded.or_else(|| Some(connection.closed?.at.time))?);
        if silence < FETCH_TIME || matches!(last.api, ApiKey::EndTxn | ApiKey::InitProducerId) {
            return None;
        }
        let (fault, _) =
            self.model.faults.latest_between(self.clients.by_id.get(client)?.first_request, end)?;
        // The client sends the transaction's records in the background.
        let step =
            requests.iter().rfind(|(it, _)| !matches!(it.api, ApiKey::Produce | ApiKey::AddPartitionsToTxn));
        let owes_offsets = step.is_some_and(|(request, _)| request.api == ApiKey::AddOffsetsToTxn);
        let cause = if owes_offsets && self.model.library(client) == Library::Librdkafka {
            "its transaction is open, and it never sent the offsets; librdkafka can block in \
             send_offsets_to_transaction when the group coordinator moves (its issues 5511 and 5456), \
             so possibly this is a defect of the client library"
        } else {
            "its transaction is open, so possibly it is blocked in the client library, or it has failed \
             without aborting"
        };
        let message = format!(
            "{client} stopped sending after {}, and nothing followed its last {:?} request for {}",
            fault.label(),
            last.api,
            seconds(silence)
        );
        let finding =
            note(FindingKind::ProducerStopped, last.sent, &message, cause, None).with_client(client);
        Some((Rank::Likely, Finding { fault: Some(fault), ..finding }))
    }
}
