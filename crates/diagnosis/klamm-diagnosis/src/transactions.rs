//! Findings about transactions: those left open, and producers that did not recover from fencing.

use klamm_common::state::TransactionState;
use klamm_common::trace::cause::TransactionCause;
use klamm_common::{ConnectionId, TransactionEvent};
use klamm_sorted::SortedMap;
use klamm_wire::messages::ResponseKind;
use klamm_wire::{ErrorCode, Request, Response, StrBytes};

use crate::cause::Cause;
use crate::finding::{Finding, FindingKind, Severity};
use crate::fix::Fix;
use crate::observer::{Model, error_of};
use klamm_history::FaultRef;
use klamm_history::Moment;
use klamm_history::{ClosedBy, Sent};

/// The state of one transactional id.
#[derive(Debug, Default)]
struct Transactional {
    /// The client and connection of the latest request to the transaction coordinator.
    producer: Option<(StrBytes, ConnectionId)>,
    /// The start of the ongoing transaction.
    open_since: Option<Moment>,
    /// The transactions that the coordinator aborted because of a timeout.
    timeouts: Vec<(Moment, Option<FaultRef>)>,
    /// Whether the current producer epoch ended with a timeout.
    has_timed_out: bool,
    /// The first fencing error since the producer last initialized or ended a transaction.
    fenced: Option<Fenced>,
}

#[derive(Debug)]
struct Fenced {
    client: StrBytes,
    at: Moment,
    error: ErrorCode,
    fault: Option<FaultRef>,
}

/// The state of all transactional ids.
#[derive(Debug, Default)]
pub(crate) struct Transactions(SortedMap<StrBytes, Transactional>);

impl Transactions {
    pub(crate) fn on_request(&mut self, sent: &Sent) {
        if let Some(id) = transactional_id(&sent.request)
            && !matches!(sent.request, Request::Produce(_) | Request::TxnOffsetCommit(_))
        {
            self.0.entry(id.clone()).or_default().producer = Some((sent.client.clone(), sent.connection));
        }
    }

    pub(crate) fn on_event(&mut self, model: &Model, event: &TransactionEvent, fault: Option<FaultRef>) {
        let TransactionEvent::TransactionState { transactional_id, to, cause, .. } = event else {
            return;
        };
        let Some(state) = self.0.get_mut(transactional_id) else { return };
        if TransactionState::from_name(to) == Some(TransactionState::Ongoing) {
            state.open_since.get_or_insert_with(|| model.now());
        } else if state.open_since.take().is_some() && *cause == TransactionCause::TimedOut {
            state.timeouts.push((model.now(), fault));
            state.has_timed_out = true;
        }
    }

    pub(crate) fn on_outcome(&mut self, model: &Model, sent: &Sent, response: Option<&Response>) {
        let state = transactional_id(&sent.request).and_then(|id| self.0.get_mut(id));
        let (Some(state), Some(Response::Other(response))) = (state, response) else { return };
        match first_error(response) {
            None if matches!(sent.request, Request::InitProducerId(_) | Request::EndTxn(_)) => {
                // The transactions of a successor do not show that its predecessor has recovered.
                let is_own = state.has_timed_out || matches!(sent.request, Request::InitProducerId(_));
                state.fenced.take_if(|fenced| is_own || fenced.fault.is_some());
                state.has_timed_out = false;
            }
            Some(error)
                if matches!(error, ErrorCode::ProducerFenced | ErrorCode::InvalidProducerEpoch)
                    || (state.has_timed_out && error == ErrorCode::InvalidTxnState) =>
            {
                let client = sent.client.clone();
                state.fenced.get_or_insert(Fenced { client, at: model.now(), error, fault: sent.fault });
            }
            _ => {}
        }
    }

    pub(crate) fn findings(&self, model: &Model) -> Vec<Finding> {
        let of_id = |(id, state): (&StrBytes, &Transactional)| {
            let findings = [state.timed_out(model, id), state.still_open(model, id), state.fenced(model, id)];
            findings.map(|finding| Some(Finding { transactional_id: Some(id.to_string()), ..finding? }))
        };
        self.0.iter().flat_map(of_id).flatten().collect()
    }
}

impl Transactional {
    fn timed_out(&self, model: &Model, id: &str) -> Option<Finding> {
        let ((client, connection), (at, fault)) = (self.producer.as_ref()?, self.timeouts.first()?);
        let message =
            format!("the coordinator aborted an open transaction of {id}, which belonged to {client}");
        let fix = match model.history.closed_by_client(*connection) {
            _ if fault.is_some() || model.has_faults() => None,
            Some(closed) if closed < *at => Some(Fix::EndTransaction),
            _ => Some(Fix::TransactionTimeout),
        };
        let finding = Finding::new(FindingKind::TransactionLeftOpen, Severity::Warning, *at, &message, fix);
        let finding = finding.with_cause(Cause::TransactionTimedOut, model.faults.get(*fault));
        Some(finding.with_client(client).with_count(self.timeouts.len()))
    }

    fn still_open(&self, model: &Model, id: &str) -> Option<Finding> {
        let ((client, connection), since) = (self.producer.as_ref()?, self.open_since?);
        let (severity, cause, fix) = match model.history.closed_by(*connection) {
            Some(ClosedBy::Client) => (
                Severity::Warning,
                Cause::TransactionAbandoned,
                // After a fault, the producer may have been blocked or killed.
                (!model.faults.has_fired_since(since)).then_some(Fix::EndTransaction),
            ),
            _ => (Severity::Note, Cause::TransactionOngoing, None),
        };
        let message =
            format!("{client} has an open transaction of {id}, which blocks read_committed consumers");
        let finding = Finding::new(FindingKind::TransactionLeftOpen, severity, since, &message, fix);
        Some(finding.with_client(client).with_cause(cause, None))
    }

    fn fenced(&self, model: &Model, id: &str) -> Option<Finding> {
        let Fenced { client, at, error, fault } = self.fenced.as_ref()?;
        let recreate = Fix::ReplaceProducer;
        let (severity, cause, fault, fix) = match self.timeouts.last() {
            _ if fault.is_some() => (Severity::Warning, Cause::FencedByFault, *fault, recreate),
            Some((_, fault)) if self.has_timed_out => {
                (Severity::Warning, Cause::FencedByTimeout, *fault, recreate)
            }
            // Fencing a predecessor is the purpose of a transactional id.
            _ => (Severity::Note, Cause::FencedBySuccessor, None, Fix::OwnTransactionalId),
        };
        let message = format!("{client} received {} for {id}, and has not recovered", error.name());
        let finding = Finding::new(FindingKind::ProducerFenced, severity, *at, &message, Some(fix));
        Some(finding.with_client(client).with_cause(cause, model.faults.get(fault)))
    }
}

pub(crate) fn transactional_id(request: &Request) -> Option<&StrBytes> {
    let id = match request {
        Request::InitProducerId(request) => request.transactional_id.as_ref()?,
        Request::Produce(request) => request.transactional_id.as_ref()?,
        Request::AddPartitionsToTxn(request) => &request.v3_and_below_transactional_id,
        Request::AddOffsetsToTxn(request) => &request.transactional_id,
        Request::TxnOffsetCommit(request) => &request.transactional_id,
        Request::EndTxn(request) => &request.transactional_id,
        _ => return None,
    };
    Some(&id.0)
}

fn first_error(response: &ResponseKind) -> Option<ErrorCode> {
    match response {
        ResponseKind::InitProducerId(response) => error_of(response.error_code),
        ResponseKind::AddOffsetsToTxn(response) => error_of(response.error_code),
        ResponseKind::EndTxn(response) => error_of(response.error_code),
        ResponseKind::Produce(response) => response
            .responses
            .iter()
            .flat_map(|topic| &topic.partition_responses)
            .find_map(|it| error_of(it.error_code)),
        ResponseKind::AddPartitionsToTxn(response) => {
            let topics = response.results_by_topic_v3_and_below.iter();
            topics
                .flat_map(|topic| &topic.results_by_partition)
                .find_map(|it| error_of(it.partition_error_code))
        }
        ResponseKind::TxnOffsetCommit(response) => {
            response.topics.iter().flat_map(|topic| &topic.partitions).find_map(|it| error_of(it.error_code))
        }
        _ => None,
    }
}
